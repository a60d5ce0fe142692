//! `remove-user`: removes a member from an album, or from all albums.
//!
//! Effects of `remove-user`: ends a place, ends a right.

use crate::people::membership::{Membership, change_role_of};
use commands_core::common::absent_albums;
use commands_core::common::named::albums_in_use;
use commands_core::common::removals::{find_removals, may_remove};
use commands_core::common::shut_out_receipt::ShutOutReceipt;
use commands_core::prelude::*;
use commands_core::selection::all_albums::ALL_ALBUMS;
use storage_commands::last_copies::{CutOff, LastCopiesConsent, secure_last_copies};

/// How many albums a note names. `--json` has all.
const ALBUMS_NAMED: usize = 10;

/// Remove a member from the album
///
/// What the member has added so far stays in the album, if it has already reached this computer. What they add from now on
/// has no effect. They keep their own copies.
///
/// If only this member has some images, the command offers to download them first, and --yes does so. The output
/// lists the members' computers that have not learned of the removal yet, and your other albums that the member is still in.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype remove-user bob
  /removeUser bob --all-albums")]
pub struct RemoveUser {
    /// Account name
    pub user: String,
    /// Remove them from every album in which you may do that
    #[arg(long)]
    pub all_albums: bool,
    #[arg(skip)]
    pub last_copies: LastCopiesConsent,
}

/// What a removal says about the other albums here.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct OtherAlbums {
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

impl Typed for RemoveUser {
    arguments_are!([One(Member)].deleting());

    asks_as_typed!();
}

impl RemoveUser {
    pub fn new(user: impl Into<String>) -> Self {
        Self { user: user.into(), ..Self::default() }
    }
}

impl Command for RemoveUser {
    const NAME: &str = "remove-user";
    const ACCESS: Access = Access::Paired;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    changes_album!();

    const FROM_PAGE: &[PageRule] = &[PageRule::at_home("remove-user", |page| {
        let (album, user) = (page.album()?, page.get("user")?);
        Ok(RemoveUser { user, all_albums: false, last_copies: LastCopiesConsent::GoOn }
            .in_album(album)
            .into())
    })
    .with_details()];

    type Scope = OfAlbum;
    type Reply = Membership;

    fn agree(&mut self) {
        self.last_copies = LastCopiesConsent::FetchAndGoOn;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let label = if self.all_albums { Some(ALL_ALBUMS.into()) } else { call.album.clone() };

        let mut shortfall = None;
        if self.all_albums {
            let consequence = format!("{} may still be a member there", self.user);
            shortfall = absent_albums::shortfall_of_change(call.node, &consequence).await?;
        }

        let reply = Box::pin(self.remove(label, &call)).await;
        match (reply, shortfall) {
            (Ok(reply), Some(shortfall)) => Err(shortfall.with_reply(reply)),
            // The member may be only in an album that is missing.
            (Err(failure), Some(shortfall)) if failure.code == Code::NotFound => Err(Failure {
                message: format!("{} on this computer; {}", failure.message, shortfall.message),
                ..shortfall
            }),
            (reply, _) => reply,
        }
    }
}

impl RemoveUser {
    async fn remove(self, label: Option<AlbumLabel>, call: &Call<'_>) -> Result<Membership> {
        let who = CutOff::Member { album: label.clone(), user: self.user.clone() };
        let request_with =
            |last_copies| RemoveUser { last_copies, ..self.clone() }.in_album(call.album.clone()).into();
        secure_last_copies(who, self.last_copies, request_with, call.node, call.progress).await?;

        let find = move |node: &mut Node| find_removals(node, label.as_deref(), &self.user);
        let (user, albums) = call.node.with(find).await??;

        let mut removals = Vec::new();
        for album in albums {
            let removed = Box::pin(change_role_of(call.node, album, user, Role::None)).await;
            let (membership, shut_out) = removed.map_err(|failure| after_removals(failure, &removals))?;
            removals.push(FurtherRemoval { membership, shut_out });
        }

        let FurtherRemoval { membership, shut_out } = removals.remove(0);
        let mut others = call.node.with(move |node| OtherAlbums::with_member(node, user)).await?;
        others.also_removed = removals;

        let other_albums = (others != OtherAlbums::default()).then_some(others);
        Ok(Membership { shut_out, other_albums, ..membership })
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
        for album in albums_in_use(node).into_iter().filter(|album| album.lists(&user)) {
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
                "{shown} is still in {albums}; to remove them there too: \0/removeUser {name} --all-albums\n"
            );
        }
        if !self.needs_higher_role.is_empty() {
            let albums = human::list_names(&self.needs_higher_role, ALBUMS_NAMED);
            page.notes +=
                &format!("{shown} is still in {albums}, where your role does not allow removing them\n");
        }
    }
}
