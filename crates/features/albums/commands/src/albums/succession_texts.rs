//! What replies say about albums that go on under another owner.

use commands_core::prelude::*;
use commands_core::selection::page_image::PageImage;

/// Something that the user can or should do about a succession.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SuccessionNote {
    pub kind: SuccessionKind,
    /// The album that the user uses.
    pub album: String,
    pub album_id: Hex<AlbumId>,
    /// The member whom it is about.
    pub user: String,
    /// Of an offer: the successor, and how many of the old album's members have followed it.
    pub next_id: Option<Hex<AlbumId>>,
    pub followers: u64,
    pub members: u64,
    pub text: String,
    pub fix: String,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum SuccessionKind {
    /// The owner has named this user as heir.
    HandedOver,
    /// This user has named an heir, who has not continued the album yet.
    AwaitsHeir,
    Offered,
    /// An album that this user has left has another successor too.
    Rival,
    LeftOut,
    /// A member of this user's successor was removed from the old album.
    Removed,
    /// Somebody was let into the old album, and is no member of this user's successor.
    MemberBehind,
    /// Photos are only in an archive, or in its vault.
    StayedBehind,
    /// Links of other computers, or invitations, still lead to the old album.
    LinksBehind,
    /// Photos that this user purged in an archive are in the successor, or in its trash.
    PurgedBehind,
    /// Members use another album instead, and keep there what is purged in this one.
    PurgeOutOfReach,
    /// A former member has let this user into an album of the same name, which could pass for the one that they share.
    Namesake,
    /// This user has followed somebody who is no member of the old album now. `next_id` is that album.
    HeirRemoved,
    /// This user has followed one heir, but the owner has named `user`, whose album is `next_id`.
    OtherHeirNamed,
    /// One heir has continued an album twice, and `user` uses the other successor. It is `next_id` if this user should go there.
    ContinuedTwice,
}

impl SuccessionKind {
    /// Whether such a note only explains a line of the list of albums. `status` and the notices leave it out.
    pub fn is_only_for_list(self) -> bool {
        matches!(self, SuccessionKind::Rival | SuccessionKind::Namesake)
    }
}

impl SuccessionNote {
    /// The text with its fix. Whoever prints it must clean it.
    pub(crate) fn sentence(&self) -> String {
        format!("{}; {}", self.text, self.fix)
    }

    pub fn line(&self) -> String {
        format!("{}; {}\n", clean(&self.text), clean_advice(&self.fix))
    }
}

/// What it means to use one album instead of another.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct FollowedAlbum {
    pub album: String,
    pub album_id: Hex<AlbumId>,
    pub owner: String,
    pub former_owner: String,
    /// This user's role there.
    pub role: String,
    /// Whether the former owner has named the new one as heir.
    pub handed_over: bool,
    pub left_out: Vec<String>,
    pub new: Vec<String>,
    /// When this computer was last linked with one of the former owner's.
    pub owner_heard: Option<String>,
    /// How many photos of the album that is left it lacks, if any. Those that go along with this user do not count.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lacks: Option<u64>,
    /// The names of the photos that leave it, because the user has removed or purged them in the album that is left.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub removes: Vec<String>,
    /// Whether the user returns to an album that the present one continues.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub goes_back: bool,
    /// If the user goes back: the photos that `lacks` counts, so that they can be copied to another album first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_behind: Vec<PageImage>,
    /// Whether the former owner has deleted the album that is left.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub was_deleted: bool,
    /// Whether its owner has deleted the album that the user would use.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_deleted: bool,
}

impl FollowedAlbum {
    pub fn lines(&self) -> String {
        // Nobody is left off these lists, since the user decides by them.
        let all = |names: &[String]| match names {
            [] => "nobody".to_owned(),
            names => human::list_names(names, names.len()),
        };
        let (album, owner, former) = (clean(&self.album), clean(&self.owner), clean(&self.former_owner));

        let word = match (self.handed_over, &self.owner_heard) {
            _ if self.goes_back => "keeps the later album, and you go back to an earlier one".to_owned(),
            _ if self.was_deleted => "has deleted it".to_owned(),
            _ if owner == former => "owns both albums".to_owned(),
            (true, _) => "has handed it over".to_owned(),
            (false, None) => "has not handed it over".to_owned(),
            (false, Some(time)) => {
                let day = time.split('T').next().unwrap_or_default();
                format!("has not handed it over, and was last heard here on {}", clean(day))
            }
        };
        let lacks = self.lacks.map_or_else(String::new, |count| {
            format!("  it lacks {} of the album that you leave\n", human::files(count))
        });
        let removes = match self.removes.as_slice() {
            [] => String::new(),
            names => format!(
                "  your removals go along, and take out of it for all members: {}\n",
                human::list_names(names, 20)
            ),
        };
        format!(
            "{album}: owned by {owner} instead of {former}, with you as {}\n  {former} {word}\n  left out: {}; new: {}\n{lacks}{removes}",
            clean(&self.role),
            all(&self.left_out),
            all(&self.new)
        )
    }
}
