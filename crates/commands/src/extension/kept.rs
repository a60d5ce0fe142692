//! The values of the added keys that tell of files which are kept outside an album.

use answers::Outcome;
use node::purge::keepers::{KeptFor, PurgedByOthers};
use serde::{Deserialize, Serialize};
use terminal::{as_argument, human, shorten};

/// Most columns of a name that a visitor or a member has chosen.
const NAME_COLUMNS: usize = 40;

/// The added keys that say who keeps a purged photo for whom.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct KeeperKeys {
    /// Of `status`: the user's photos that others have purged, and that this computer lacks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub purged_by_others: Vec<PurgedByOthers>,
    /// Of `storage`: the files that are set aside for other members.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub kept_for: Vec<KeptFor>,
    /// Of `status` and `holders`: the members who use a successor that the user does not follow.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub gone_on: Vec<GoneOn>,
}

/// Members who have left an album for a successor. Their copies do not count in it, but may well exist.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct GoneOn {
    pub album: String,
    #[serde(default)]
    pub album_id: String,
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
    pub(crate) fn advice(&self) -> String {
        let users = human::list_names(&self.users, 5);
        format!("{users} went on in another album and may have a copy: ask them, or follow them")
    }
}

/// The rows of `status` for one album.
pub(crate) fn purged_rows(photos: &PurgedByOthers) -> [(&'static str, String); 2] {
    let what = format!(
        "{} purged {}, which you added to {}; this computer has no copy",
        human::list_names(&photos.purged_by, 3),
        human::list_names(&photos.images, 5),
        shorten(&photos.album, NAME_COLUMNS)
    );
    let keepers = if photos.kept_by.is_empty() {
        String::from("no computer has said that it keeps one")
    } else {
        format!("{} may still have one to pass on", human::list_names(&photos.kept_by, 5))
    };

    [("purged", what), ("", format!("{keepers}; see /purges --album {}", as_argument(&photos.album)))]
}

/// What people read before they delete these files.
pub(crate) fn kept_for_text(kept: &KeptFor) -> String {
    let user = shorten(&kept.user, NAME_COLUMNS);
    format!("kept for {user}, who first added {} and may have no copy", human::list_names(&kept.files, 10))
}

/// Purged images that the member who first added them keeps.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct KeptByAdder {
    pub user: String,
    pub images: Vec<String>,
    /// Those of which this computer may have the last copy, and which it sets aside for them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub here: Vec<String>,
    /// Those of which they have confirmed a sound copy while the command waited.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub confirmed: Vec<String>,
    /// Whether they have left the album, or one of their computers may run a release that deletes them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub may_delete: bool,
}

impl KeptByAdder {
    pub(super) fn line(&self) -> String {
        let user = shorten(&self.user, NAME_COLUMNS);
        let images = human::list_names(&self.images, 5);
        if self.confirmed.len() == self.images.len() {
            return format!("{user} first added {images}, and has confirmed that they keep a copy\n");
        }

        let mut text = if self.may_delete {
            format!(
                "{user} first added {images}, and may keep no copy: they have left the album or stayed behind in an earlier one, or their computer has never connected to this one or runs calotype 0.1.0\n"
            )
        } else {
            format!(
                "{user} first added {images}, and is told: what their computers or vaults have of that is set aside, not deleted\n"
            )
        };

        if !self.here.is_empty() {
            let names = human::list_names(&self.here, 5);
            text += &format!(
                "{user} may have no copy of {names}, so this computer sets one aside, until they confirm theirs or you delete it\n"
            );
        }

        if !self.confirmed.is_empty() {
            let names = human::list_names(&self.confirmed, 5);
            text += &format!("{user} has confirmed that they keep a copy of {names}\n");
        }

        let kept_count = self.here.len() + self.confirmed.len();
        if kept_count < self.images.len() {
            let which = if kept_count == 0 { "that" } else { "the rest" };
            text += &format!("unless {user} keeps a sound copy, {which} may be gone for good\n");
        }
        text
    }
}

/// The complete files that wait in the storage of a link, because they are beyond its limit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct OverLimit {
    pub link: String,
    pub files: u64,
    pub bytes: u64,
    /// A limit with which all of them are taken in.
    pub up_to: u64,
}

/// A file that a visitor has sent, and that did not get into the album.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct RefusedAnswer {
    pub link: String,
    pub sender: String,
    pub name: String,
    pub reason: Outcome,
}

impl RefusedAnswer {
    pub(super) fn line(&self) -> String {
        let why = match self.reason {
            Outcome::NotAllowed => "the link took no files",
            Outcome::TooLarge => "it is too large",
            Outcome::NoPicture => "it cannot be read as a photo or film",
            Outcome::Removed => "a member has removed it before",
            Outcome::BadText => "the sender's name is not valid",
            Outcome::Incomplete => "it was not sent to its end",
            Outcome::Arrived => return String::new(),
        };
        format!(
            "refused {} from {}: {why}\n",
            shorten(&self.name, NAME_COLUMNS),
            shorten(&self.sender, NAME_COLUMNS)
        )
    }
}

/// The vault that an album had before it was continued.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct FormerVault {
    pub name: String,
    /// That of the old album.
    pub album_id: String,
    pub place: String,
    pub bytes: u64,
    /// How many files it still has that were purged since.
    pub purged_files: u64,
}

impl FormerVault {
    pub(crate) fn delete_command(name: &str, album_id: &str) -> String {
        format!("/removeVault {} --delete --album {}", terminal::as_argument(name), human::short_id(album_id))
    }

    pub(super) fn line(&self) -> String {
        let purged = match self.purged_files {
            0 => String::new(),
            count => format!(
                ", with {} purged since (previews are counted too)",
                human::count(count, "file", "files")
            ),
        };
        format!(
            "{} also has {} from before the album was continued{purged}; once nobody uses the old album: {}\n",
            shorten(&self.name, NAME_COLUMNS),
            human::bytes(self.bytes),
            Self::delete_command(&self.name, &self.album_id)
        )
    }
}
