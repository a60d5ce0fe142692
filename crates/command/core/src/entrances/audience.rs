//! Who sees an album besides its user. Every "private", "only you" and "public" is read from an [`AlbumAudience`].

use super::announcements::{Publication, links_text};
use crate::prelude::*;

/// How many members a line names.
pub(super) const NAMED_MAX: usize = 4;

/// What the outsiders of each kind learn of a photo besides its picture, by the keys of `info --json`. The maker of a link may
/// also grant originals, and the names of people with the tags. Only the link's own computer knows that.
pub const GUESTS_GET: &[&str] = &["name", "taken", "caption", "rating", "recipe"];
pub const VISITORS_GET: &[&str] = &["name", "taken", "caption"];
pub(super) const TVS_GET: &[&str] = &["taken", "caption"];

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct AlbumAudience {
    /// The names of the other members, who get all of the album.
    pub others: Vec<String>,
    /// The links and TVs that are not known to be closed, the oldest first.
    pub links: Vec<Publication>,
}

pub(crate) fn other_members(album: &Album, me: Option<UserId>) -> impl Iterator<Item = UserId> {
    let others = album.members().filter(move |member| member.is_listed() && Some(member.user) != me);
    others.map(|member| member.user)
}

impl AlbumAudience {
    pub fn of(node: &Snapshot, album: &Album) -> Self {
        Self::at(album, node.user(), clock_ms(), &|user| node.name_of(user))
    }

    /// Pure.
    fn at(album: &Album, me: Option<UserId>, now: u64, name_of: &dyn Fn(&UserId) -> String) -> Self {
        AlbumAudience {
            others: other_members(album, me).map(|user| name_of(&user)).collect(),
            links: Publication::all_of(album, now, name_of),
        }
    }

    /// Those who may see a photo that is added now. The computer of a link that is to end learns of the end before it gets the photo.
    pub fn of_new_photos(node: &Snapshot, album: &Album) -> Self {
        let mut audience = Self::of(node, album);
        audience.links.retain(|link| !link.is_ending && !link.is_chosen);
        audience
    }

    pub fn is_empty(&self) -> bool {
        self.others.is_empty() && self.links.is_empty()
    }

    /// `bob, and whoever has alice's guest link`
    pub fn text(&self) -> String {
        let members = human::list_names(&self.others, NAMED_MAX);
        let outsiders = format!("whoever has {}", links_text(&self.links));

        match (self.others.is_empty(), self.links.is_empty()) {
            (true, true) => "only you".to_owned(),
            (true, false) => outsiders,
            (false, true) => members,
            (false, false) => format!("{members}, and {outsiders}"),
        }
    }
}
