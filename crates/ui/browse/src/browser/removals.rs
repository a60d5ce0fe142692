//! Who has removed a photo that is still under the cursor or selected. Keys pass over such a photo, and never take another for it.

use std::collections::BTreeSet;

use super::Browser;
use crate::actions::Target;

impl Browser {
    /// The member `by` has removed the file with this hash.
    pub fn photo_removed(&mut self, hash: &str, by: &str) {
        if self.list.knows(hash) || has_file(&self.selection, hash) {
            self.removers.insert(hash.to_owned(), by.to_owned());
            self.drop_awaited_page();
        }
    }

    /// The file with this hash was added, or has come back.
    pub fn photo_added(&mut self, hash: &str) {
        self.removers.remove(hash);
    }

    /// Whether only news says so far that the photo under the cursor is gone. News comes late, so the next page decides.
    pub(super) fn is_removal_unconfirmed(&self) -> bool {
        let is_told = self.list.current().is_some_and(|photo| self.removers.contains_key(&photo.hash));
        is_told && self.list.departed().is_none()
    }

    /// After a new page: forgets the removals that no key can meet, and those of files that the album still has by another name.
    pub(super) fn forget_past_removals(&mut self) {
        self.removers.retain(|hash, _| {
            let is_under_cursor = self.list.departed().is_some_and(|photo| photo.hash == *hash);
            is_under_cursor || (has_file(&self.selection, hash) && !self.list.knows(hash))
        });
    }

    /// What marks the photo under the cursor, if it has left the list.
    pub(crate) fn departure_text(&self) -> Option<String> {
        let photo = self.list.departed()?;
        Some(match self.removers.get(&photo.hash) {
            Some(remover) => format!("removed by {remover}"),
            None => "no longer in this list".to_owned(),
        })
    }

    /// Leaves out the photos that were removed. If none remains, it tells the person why the key does nothing.
    pub(super) fn without_removed(&mut self, targets: Vec<Target>) -> Vec<Target> {
        let (removed, remaining): (Vec<Target>, Vec<Target>) =
            targets.into_iter().partition(|target| self.removers.contains_key(&target.hash));

        if let Some(target) = removed.first().filter(|_| remaining.is_empty()) {
            self.complain(&format!("{} has already removed {}", self.removers[&target.hash], target.name));
        }
        remaining
    }
}

fn has_file(selection: &BTreeSet<Target>, hash: &str) -> bool {
    // Targets are ordered by their hashes first.
    let lowest = Target { hash: hash.to_owned(), name: String::new() };
    selection.range(lowest..).next().is_some_and(|target| target.hash == hash)
}
