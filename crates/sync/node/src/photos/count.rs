//! A number of photos. Counting entries or files gives other numbers, so only this folder can make one.

use std::collections::BTreeSet;

use crdt::id::BlobHash;
use crdt::{Album, FactId};
use messages::News;
use serde::{Deserialize, Serialize};
use terminal::human;

use crate::stacks::Stacks;

/// It is shown as `3 photos`.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct PhotoCount(u64);

impl PhotoCount {
    pub(super) fn new(count: usize) -> Self {
        PhotoCount(count as u64)
    }

    /// The photos that have come or gone with these entries, and the files that stand for them. The entries need not be in the album.
    pub fn of_entries(album: &Album, entries: &[FactId]) -> (Self, BTreeSet<BlobHash>) {
        let (stacks, mut originals) = Stacks::of_ids(album, entries);
        originals.retain(|file| !stacks.is_beneath(file));
        (Self::new(originals.len()), originals)
    }

    /// The photos among entries that have no file, of which each tells whether it is a version. Only a recipe can put such an entry
    /// beneath another.
    pub fn of_originals(are_versions: impl Iterator<Item = bool>) -> Self {
        Self::new(are_versions.filter(|is_version| !is_version).count())
    }

    /// The photo that has come or gone with this news, if any.
    pub fn of_news(news: &News) -> Self {
        let is_photo = matches!(
            news,
            News::ImageAdded { beneath: false, .. } | News::ImageRemoved { beneath: false, .. }
        );
        PhotoCount(u64::from(is_photo))
    }

    pub fn get(self) -> u64 {
        self.0
    }

    pub fn is_zero(&self) -> bool {
        self.0 == 0
    }

    /// For something that is done with whole files: `2 photos`, `2 photos (3 files)`, or `3 files` if none of them is a photo by itself.
    pub fn with_files(self, file_count: u64) -> String {
        let files = human::files(file_count);
        match self.0 {
            photo_count if photo_count >= file_count => self.to_string(),
            0 => files,
            _ => format!("{self} ({files})"),
        }
    }
}

impl std::fmt::Display for PhotoCount {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&human::count(self.0, "photo", "photos"))
    }
}

/// The photos must be different ones.
impl std::ops::AddAssign for PhotoCount {
    fn add_assign(&mut self, other: Self) {
        self.0 = self.0.saturating_add(other.0);
    }
}
