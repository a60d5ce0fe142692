//! Which devices have a file, and what to tell a person for whom it is not here.

use node::custody::{Custody, HomePlace, Location, is_in_any_vault, was_removed_from};
use node::images::view::Losses;

use super::recoverable::Recoverable;
use crate::prelude::*;

/// Most machines that a line names. `--json` has all.
const HOLDERS_SHOWN: usize = 4;

/// What to do about a lost image.
pub const LOST_HINT: &str =
    "`calotype backup DIR` gets it from a backup; from a memory card, \0/addImage FILE puts it back";

/// What to do about an image whose original no member has, in a reply that has not looked into the backups.
pub const WITHOUT_ORIGINAL_HINT: &str = "\0/status says whether a backup has it, and how to get it back";

/// Members who have left an album for a successor. Their copies do not count in it, but may well exist.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GoneOn {
    pub album: String,
    #[serde(default)]
    pub album_id: Hex<AlbumId>,
    pub users: Vec<String>,
    /// Of `status`: whether some of its `unlocated_images` are in this album.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_unlocated_images: bool,
    /// Of `status`: whether this album has photos of which only this computer's copy counts.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub has_photos_only_here: bool,
}

impl GoneOn {
    /// What to do about an original of which no copy is known.
    pub fn advice(&self) -> String {
        let users = human::list_names(&self.users, 5);
        format!("{users} went on in another album and may have a copy: ask them, or follow them")
    }
}

/// For a user who has stayed in an album: the members who have gone on in a successor, if there are any.
pub fn gone_on_from(node: &Snapshot, album: &Album) -> Option<GoneOn> {
    let me = node.user()?;
    if !album.knows_succession() || node.followed(album.id()) != album.id() {
        return None;
    }

    let mut followers = album.followers();
    followers.retain(|user, followed| *user != me && *followed != album.id());
    let mut users: Vec<String> = followers.keys().map(|user| node.name_of(user)).collect();
    users.sort();

    (!users.is_empty()).then(|| GoneOn {
        album: album.name().to_owned(),
        album_id: album.id().into(),
        users,
        has_unlocated_images: false,
        has_photos_only_here: false,
    })
}

/// Those who have quit an album or were removed from it. Their computers keep an original that no member has: a quit sets it aside.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct FormerMembers {
    pub album: String,
    pub users: Vec<String>,
}

impl FormerMembers {
    /// Also those whom an heir has left out.
    pub fn of(node: &Snapshot, album: &Album) -> Option<Self> {
        let mut users = node::albums::quitters(album);

        let archive_ids = node.predecessors_of(album.id());
        for known in archive_ids.iter().filter_map(|id| node.engine.album(id)).chain([album]) {
            let ever_members = known.members().map(|member| member.user);
            users.extend(ever_members.filter(|user| !album.lists(user)));
        }
        users.retain(|user| Some(*user) != node.user());

        let mut users: Vec<String> = users.iter().map(|user| node.name_of(user)).collect();
        users.sort();
        (!users.is_empty()).then(|| FormerMembers { album: album.name().to_owned(), users })
    }

    /// What to do first about a lost original.
    pub fn advice(&self) -> String {
        format!(
            "{} left {} and may still have a copy, in the album or in the folder set-aside: ask them first",
            human::list_names(&self.users, 5),
            shorten(&self.album, IMAGE_NAME_COLUMNS)
        )
    }
}

/// [`LOST_HINT`], after the former members who may have the original.
pub fn lost_hint_of(node: &Snapshot, album: &Album) -> String {
    match FormerMembers::of(node, album) {
        Some(former) => format!("{}; {LOST_HINT}", former.advice()),
        None => LOST_HINT.to_owned(),
    }
}

/// [`LOST_HINT`] in a reply that is about several albums. Such a reply's line has not named the album.
pub fn lost_hint_in(album: &str) -> String {
    let separator = if album.starts_with('-') { '=' } else { ' ' };
    LOST_HINT.replace("FILE", &format!("--album{separator}{} FILE", terminal::quote_if_needed(&clean(album))))
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Holder {
    pub user: String,
    /// The device's key, hex.
    pub device: String,
    /// What the device calls itself.
    pub label: Option<String>,
    pub online: bool,
    /// Whether it is another home on this computer.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub on_this_computer: bool,
    /// When it last confirmed its copies, RFC 3339 UTC.
    pub confirmed: String,
}

impl Holder {
    fn of(node: &Snapshot, holder: &HomePlace) -> Self {
        Holder {
            user: node.name_of(&holder.user),
            device: holder.device.hex(),
            label: node.known_devices.get(&holder.device).and_then(|known| known.label.clone()),
            online: holder.is_online,
            on_this_computer: !matches!(holder.location, Location::OtherComputer(_)),
            confirmed: rfc3339(holder.contact.heard_ms),
        }
    }

    /// `bob on attic (online)`, `carol (2026-11-21 08:30)`
    pub fn text(&self) -> String {
        let label = self.label.as_ref().map(|label| format!(" on {}", shorten(label, USER_NAME_COLUMNS)));
        let when =
            if self.online { "online".to_owned() } else { terminal::time::date_and_time(&self.confirmed) };
        let place =
            if self.on_this_computer { " on this computer".to_owned() } else { label.unwrap_or_default() };
        format!("{}{place} ({when})", shorten(&self.user, USER_NAME_COLUMNS))
    }
}

/// `laptop (9f86d081)`. A computer and the one that has replaced it often have the same label.
pub fn device_name(node: &Snapshot, device: &PublicKey) -> String {
    let id = human::short_id(&device.hex());
    match node.known_devices.get(device).and_then(|known| known.label.as_ref()) {
        Some(label) => format!("{label} ({id})"),
        None => id,
    }
}

/// The other homes that may still give a file. One that has long been silent is among them, with its date.
pub fn holders_in(node: &Snapshot, custody: &Custody<'_>, blob: &BlobHash) -> Vec<Holder> {
    let homes = custody.holders(blob).filter(|home| !home.contact.is_cut_off);
    let mut holders: Vec<_> = homes.map(|home| Holder::of(node, &home)).collect();
    holders.sort_by(|a, b| (b.online, &b.confirmed, &a.user).cmp(&(a.online, &a.confirmed, &b.user)));
    holders
}

/// For a file that is not here: who has it, and what to do.
pub fn holders_hint(node: &Snapshot, blob: &BlobHash) -> String {
    let albums = || node.engine.albums_and_archives().filter(|album| album.names_blob(blob));
    match &albums().flat_map(|album| holders_in(node, &Custody::of(node, album), blob)).collect::<Vec<_>>()[..]
    {
        [] if is_in_any_vault(node, blob) => {
            "a vault has it; \0/vaults shows whether that is within reach".to_owned()
        }
        [] if is_lost(node, blob) => {
            if let Some(hint) = Recoverable::hint_from_memory(node, blob) {
                return format!("no member has it, but {hint}");
            }

            let hint = node.engine.album_showing(blob).map(|album| lost_hint_of(node, album));
            format!("it is lost: {}", hint.as_deref().unwrap_or(LOST_HINT))
        }
        [] if albums().any(|album| was_removed_from(node, album)) => {
            "you were removed from its album, so its members no longer send it; ask one of them for the file"
                .to_owned()
        }
        [] if was_never_brought(node, blob) => {
            "whoever has the file brings it with \0/addImage FILE".to_owned()
        }
        [] => "\0/sync fetches what online members have".to_owned(),
        holders if holders[0].online => {
            format!("ask again; a copy is at {}", list(holders.iter().map(Holder::text)))
        }
        holders => {
            format!("a copy is at {}; try again when that is online", list(holders.iter().map(Holder::text)))
        }
    }
}

/// Whether a file belongs only to entries that were added as `NAME HASH SIZE`, and no place is known to have it.
pub fn was_never_brought(node: &Snapshot, blob: &BlobHash) -> bool {
    let albums: Vec<&Album> =
        node.engine.albums_and_archives().filter(|album| album.names_blob(blob)).collect();
    let entries: Vec<_> = albums.iter().flat_map(|album| album.images_of_blob(blob)).collect();
    let has_holder = |album: &&Album| !holders_in(node, &Custody::of(node, album), blob).is_empty();

    !entries.is_empty()
        && entries.iter().all(|entry| entry.image.shape.is_none())
        && !albums.iter().any(has_holder)
        && !is_in_any_vault(node, blob)
}

fn is_lost(node: &Snapshot, blob: &BlobHash) -> bool {
    node.engine.albums().any(|album| {
        let losses = Losses::new(&node.engine, &node.known_devices, album);
        album.images_of_blob(blob).iter().any(|view| losses.is_lost(view))
    })
}

pub fn list(texts: impl Iterator<Item = String>) -> String {
    let mut texts: Vec<String> = texts.collect();
    if texts.len() > HOLDERS_SHOWN {
        let more = texts.split_off(HOLDERS_SHOWN - 1).len();
        texts.push(format!("{more} more"));
    }
    texts.join(", ")
}
