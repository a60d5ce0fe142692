//! What albums and Photos have to show, as the manual says it. It knows no files and no clocks.

use std::collections::{BTreeMap, BTreeSet};

/// The details that have one value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Single {
    Date,
    Place,
    Turn,
    Caption,
}

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Change {
    pub value: String,
    pub step: u64,
    /// The steps of the changes that its author knew of.
    pub seen: BTreeSet<u64>,
}

/// A photo in one album.
#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Held {
    pub is_in_trash: bool,
    pub changes: BTreeMap<Single, Change>,
    pub tags: BTreeSet<String>,
    pub people: BTreeSet<String>,
    pub stars: BTreeMap<&'static str, u64>,
    pub comments: Vec<String>,
    pub has_look: bool,
}

#[derive(Debug, Clone, PartialEq)]
pub(super) struct Album {
    pub name: &'static str,
    pub members: &'static [&'static str],
    /// The members who may do more than rate and comment.
    pub writers: &'static [&'static str],
    pub photos: BTreeMap<&'static str, Held>,
}

impl Album {
    pub(super) fn shown(&self) -> impl Iterator<Item = (&'static str, &Held)> {
        self.photos.iter().filter(|(_, held)| !held.is_in_trash).map(|(name, held)| (*name, held))
    }
}

/// The albums of a list: one album, or all of a user's.
pub(super) struct List<'a> {
    pub albums: Vec<&'a Album>,
}

impl<'a> List<'a> {
    pub(super) fn of_user(albums: &'a [Album], user: &str) -> Self {
        List { albums: albums.iter().filter(|album| album.members.contains(&user)).collect() }
    }

    pub(super) fn photos(&self) -> BTreeSet<&'static str> {
        self.albums.iter().flat_map(|album| album.shown()).map(|(name, _)| name).collect()
    }

    pub(super) fn trashed(&self) -> BTreeSet<&'static str> {
        let all = self.albums.iter().flat_map(|album| &album.photos);
        all.filter(|(_, held)| held.is_in_trash).map(|(name, _)| *name).collect()
    }

    fn with_trash(&self, photo: &str) -> Vec<&'a Held> {
        self.albums.iter().filter_map(|album| album.photos.get(photo)).collect()
    }

    pub(super) fn holders(&self, photo: &str) -> Vec<&'a Held> {
        self.with_trash(photo).into_iter().filter(|held| !held.is_in_trash).collect()
    }

    /// The values that no other one has seen. If there are several, any may be shown. There is none if the detail was never changed.
    pub(super) fn last_values(&self, photo: &str, detail: Single) -> BTreeSet<&'a str> {
        let changes: Vec<&Change> =
            self.holders(photo).iter().filter_map(|held| held.changes.get(&detail)).collect();
        let is_last = |change: &&&Change| !changes.iter().any(|other| other.seen.contains(&change.step));
        changes.iter().filter(is_last).map(|change| change.value.as_str()).collect()
    }

    /// What somebody who has these albums knows when they change a detail.
    pub(super) fn seen(&self, photo: &str, detail: Single) -> BTreeSet<u64> {
        let changes = self.with_trash(photo).into_iter().filter_map(|held| held.changes.get(&detail));
        changes.flat_map(|change| change.seen.iter().copied().chain([change.step])).collect()
    }

    /// The stars of an album that the photo has left count only if no other album has any of that user.
    pub(super) fn stars(&self, photo: &str, user: &str) -> Option<u64> {
        let most = |held: Vec<&Held>| held.iter().filter_map(|held| held.stars.get(user).copied()).max();
        most(self.holders(photo)).or_else(|| most(self.with_trash(photo)))
    }
}
