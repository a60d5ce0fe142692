//! `remove-user`: removes a member from an album, or from all albums.

use crate::common::named::albums_in_use;
use crate::common::removals::{RemoveUserFlags, find_removals, may_remove};
use crate::common::shut_out_receipt::ShutOutReceipt;
use crate::keep::last_copies::CutOff;
use crate::people::membership::{Membership, MembershipKeys, change_role_of};
use crate::prelude::*;
use crate::selection::all_albums::ALL_ALBUMS;

/// How many albums a note names. `--json` has all.
const ALBUMS_NAMED: usize = 10;

/// Remove a member from the album
///
/// What the member has added so far stays in the album, if it has already reached this computer. What they add from now on
/// has no effect. They keep their own copies.
///
/// The command lists the images that only this member has, and in a terminal you can download them first. The output also
/// lists the members' computers that have not learned of the removal yet, and your other albums that the member is still in.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype remove-user bob
  /removeUser bob --all-albums")]
#[command(args = arguments_of::<RemoveUserFlags>())]
pub struct RemoveUser {
    #[arg(skip)]
    pub album: Option<String>,
    /// Account name
    pub user: String,
}

/// What a removal says about the other albums here.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct OtherAlbums {
    /// With `--all-albums`: the further removals.
    also_removed: Vec<FurtherRemoval>,
    /// The albums that the person is still in, and from which this user may remove them.
    still_in: Vec<String>,
    /// Those from which only somebody with a higher role can.
    needs_higher_role: Vec<String>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct FurtherRemoval {
    membership: Membership,
    shut_out: Option<ShutOutReceipt>,
}

impl RemoveUser {
    arguments_are!([One(Member)].deleting());

    /// Removes a member from the current album.
    pub fn new(user: impl Into<String>) -> Self {
        Self { album: None, user: user.into() }
    }

    pub(crate) fn into_task(mut self, context: &Context<'_>) -> Result<DoorTask> {
        self.album = context.album();
        if context.flags.yes || !context.can_ask() {
            return Ok(DoorTask::Ask(self.into()));
        }
        let who = CutOff::Member { album: self.album.clone(), user: self.user.clone() };
        Ok(DoorTask::CutOff { who, request: self.into() })
    }
}

impl Command for RemoveUser {
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const GIVES_KEYS_TO_GALLERY: bool = true;

    takes_flags!();

    async fn run(self, node: &Handle, _progress_sender: &ProgressSender) -> Result<Reply> {
        let find = move |node: &mut Node| find_removals(node, self.album.as_deref(), &self.user);
        let (user, albums) = node.with(find).await??;

        let mut removals = Vec::new();
        for album in albums {
            let removed = Box::pin(change_role_of(node, album, user, Role::None)).await;
            let (membership, shut_out) = removed.map_err(|failure| after_removals(failure, &removals))?;
            removals.push(FurtherRemoval { membership, shut_out });
        }

        let FurtherRemoval { membership, shut_out } = removals.remove(0);
        let mut others = node.with(move |node| OtherAlbums::with_member(node, user)).await?;
        others.also_removed = removals;

        let other_albums = (others != OtherAlbums::default()).then_some(others);
        Ok(Reply::Membership(membership).with_keys(&MembershipKeys {
            shut_out,
            other_albums,
            ..Default::default()
        }))
    }
}

impl TakesFlags for RemoveUser {
    type Flags = RemoveUserFlags;

    fn typed_flags(line: &ParsedLine) -> Option<RemoveUserFlags> {
        line.read("remove-user")
    }

    fn apply(&mut self, flags: &RemoveUserFlags) {
        if flags.all_albums {
            self.album = Some(ALL_ALBUMS.to_owned());
        }
    }
}

/// Adds to a failure what was done before it.
fn after_removals(failure: Failure, done: &[FurtherRemoval]) -> Failure {
    let Some(first) = done.first() else { return failure };

    let albums: Vec<String> = done.iter().map(|it| it.membership.album.clone()).collect();
    let albums = human::list_names(&albums, ALBUMS_NAMED);
    let message = format!("{} is removed only from {albums}: {}", first.membership.user, failure.message);
    Failure::new(Code::Partial, message, "type the command again for the other albums")
}

impl OtherAlbums {
    fn with_member(node: &Snapshot, user: UserId) -> OtherAlbums {
        let mut others = OtherAlbums::default();
        for album in albums_in_use(node).into_iter().filter(|album| album.may(&user, Role::Viewer)) {
            match may_remove(node, album, user) {
                Ok(()) => others.still_in.push(album.name().to_owned()),
                Err(_) => others.needs_higher_role.push(album.name().to_owned()),
            }
        }
        others
    }

    pub(super) fn add_to(&self, page: &mut Page, user: &str, paint: Paint) {
        for FurtherRemoval { membership, shut_out } in &self.also_removed {
            let mut further = membership.page(paint, None);
            shut_out.iter().for_each(|receipt| receipt.add_to(&mut further));

            // Most notes are the same for each album.
            page.out += &further.out;
            let notes = further.notes.split_inclusive('\n');
            page.notes += &notes.filter(|note| !page.notes.contains(note)).collect::<String>();
        }

        let shown = clean(user);
        if !self.still_in.is_empty() {
            let (albums, name) = (human::list_names(&self.still_in, ALBUMS_NAMED), as_argument(user));
            page.notes += &format!(
                "{shown} is still in {albums}; to remove them there too: /removeUser {name} --all-albums\n"
            );
        }
        if !self.needs_higher_role.is_empty() {
            let albums = human::list_names(&self.needs_higher_role, ALBUMS_NAMED);
            page.notes +=
                &format!("{shown} is still in {albums}, where your role does not allow removing them\n");
        }
    }
}
