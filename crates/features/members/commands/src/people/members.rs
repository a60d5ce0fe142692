//! `members`: lists who is in the album.
//!
//! Effects of `members`: none.

use commands_core::common::shut_out_receipt::VoidRemoval;
use commands_core::entrances::AlbumAudience;
use commands_core::entrances::announcements::Publication;
use commands_core::prelude::*;
use node::photos::{PhotoCount, Photos};

/// Width of a date such as `2026-11-21`. A time that cannot be read is shown as it is, and may be longer.
const DATE_COLUMNS: usize = 10;

/// List members: their role, who added them and when, who is online
///
/// The list also shows how many photos each member has added.
#[derive(Debug, Clone, Default, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype members
  /members")]
pub struct Members {}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MemberList {
    pub album: String,
    /// Empty while the album's first edit, which names the owner, has not arrived here.
    pub owner: String,
    /// The owner first, then in the order in which they were let in.
    pub members: Vec<Member>,
    /// The names of those who get nothing from this computer although the album here has them. They are not among `members`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub paused: Vec<String>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub void_removals: Vec<VoidRemoval>,
    /// Where people who are no members see the album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub published: Vec<Publication>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Member {
    pub user: String,
    pub user_id: Hex<UserId>,
    pub role: String,
    /// Whether safety words were compared (`verify-user`).
    pub verified: bool,
    /// Whether one of their devices is connected with this node, or in a large album with other members; for this user always true.
    pub online: bool,
    /// Name of the member who let them in; `null` for the owner.
    pub added_by: Option<String>,
    /// When they were let in, RFC 3339 UTC, by the clock of whoever did it; for the owner, when the album was made.
    pub added: Option<String>,
    /// The entries that they have added, and the photos among these.
    pub images: u64,
    pub photos: PhotoCount,
}

impl Typed for Members {
    asks_as_typed!();
}

impl Command for Members {
    const NAME: &str = "members";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    needs_one_album!(ReadsFacts);

    type Scope = OfAlbum;
    type Reply = MemberList;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        call.node.read_snapshot(move |node| list_members(node, call.album.as_deref())).await?
    }
}

fn list_members(node: &Snapshot, label: Option<&str>) -> Result<MemberList> {
    let album = node.album(label)?;
    let (me, owner, verified) = (node.user(), album.owner(), node.verified_users());
    let photos = Photos::of_album(node, album);
    let mut added_files: BTreeMap<UserId, Vec<crdt::id::BlobHash>> = BTreeMap::new();
    for entry in album.entry_refs() {
        added_files.entry(entry.added_by()).or_default().push(entry.file());
    }
    let mut members: Vec<_> = album
        .members()
        .map(|member| (rights::known_role(node, album, member.user), member))
        .filter(|(role, member)| *role > Role::None && !node.is_paused(album.id(), member.user))
        .map(|(role, member)| {
            let is_owner = Some(member.user) == owner;
            // There is no admission for somebody who was only given a role, and never let in.
            let (admitted_by, admitted_at) = album.admission(&member.user).unzip();
            let files = added_files.remove(&member.user).unwrap_or_default();
            let entry = Member {
                user: node.name_of(&member.user),
                user_id: member.user.into(),
                role: role.to_string(),
                verified: verified.contains(&member.user),
                online: Some(member.user) == me || node.engine.is_online(&album.id(), &member.user),
                added_by: admitted_by.filter(|_| !is_owner).map(|admitted_by| node.name_of(&admitted_by)),
                added: admitted_at.map(rfc3339),
                images: files.len() as u64,
                photos: photos.count_tops(files),
            };
            // The owner comes first, then who was let in first.
            ((!is_owner, admitted_at, entry.user.clone()), entry)
        })
        .collect();
    members.sort_by(|(a_rank, _), (b_rank, _)| a_rank.cmp(b_rank));
    let paused = node.paused_members().into_iter().filter(|paused| paused.album == album.id());
    Ok(MemberList {
        paused: paused.map(|paused| node.name_of(&paused.user)).collect(),
        void_removals: VoidRemoval::find(node, |id, _| id == album.id()),
        album: album.name().to_owned(),
        owner: owner.map(|owner| node.name_of(&owner)).unwrap_or_default(),
        members: members.into_iter().map(|(_, entry)| entry).collect(),
        published: AlbumAudience::of(node, album).links,
    })
}

impl Show for MemberList {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply("album owner members paused void_removals published"))
    }

    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let row = |member: &Member| {
            let day = member.added.as_deref().map(terminal::time::date).unwrap_or_default();
            let day = shorten(&day, DATE_COLUMNS);
            let admission = match &member.added_by {
                Some(by) => format!("added by {} {day}", shorten(by, USER_NAME_COLUMNS)),
                None if day.is_empty() => String::new(),
                None => format!("since {day}"),
            };
            let verified = if member.verified { ", verified" } else { "" };
            vec![
                left(shorten(&member.user, USER_NAME_COLUMNS)).paint(|t| paint.bold(t)),
                left(format!("{}{verified}", member.role)),
                match member.online {
                    true => left("online").paint(|t| paint.good(t)),
                    false => left("offline").paint(|t| paint.dim(t)),
                },
                right(member.photos.to_string()),
                left(admission.trim_end()).paint(|t| paint.dim(t)),
            ]
        };

        let mut notes: String = self.void_removals.iter().map(VoidRemoval::line).collect();
        if !self.paused.is_empty() {
            let names = human::list_names(&self.paused, 10);
            notes += &format!("paused, so this computer sends them nothing: {names}; \0/status says why\n");
        }
        notes.extend(self.published.iter().map(|it| it.text() + "\n"));
        Page {
            out: lay_out_rows("", &self.members.iter().map(row).collect::<Vec<_>>()),
            notes,
            next: (self.members.len() == 1).then(|| "\0/addUser NAME".to_owned()),
        }
    }
}
