//! Takes the photos that have left the list out of the selection, and so out of a question about it.
//!
//! The first page after a change of the album usually has all selected photos. If it lacks some, the whole list is searched for
//! them, page by page. Keys wait meanwhile.

use std::collections::BTreeSet;

use terminal::human;

use super::{Browser, Mode};
use crate::list::Page;

#[derive(Debug, Default)]
pub(super) struct SelectionCheck {
    /// Whether the album has changed since the last page was asked for.
    has_album_changed: bool,
    /// Whether the selection has to be compared with the page that was asked for.
    is_due: bool,
    /// The hashes of the selected photos that the search has not met yet.
    missing: BTreeSet<String>,
    pub next_position: usize,
    /// Whether the last selected photo has left since the last key. The next key may still be meant for the selection.
    pub has_emptied_selection: bool,
}

impl SelectionCheck {
    pub(super) fn album_changed(&mut self) {
        self.has_album_changed = true;
    }

    pub(super) fn page_requested(&mut self) {
        self.is_due |= std::mem::take(&mut self.has_album_changed);
    }

    /// Whether the album has changed since the last check began.
    pub(super) fn is_outdated(&self) -> bool {
        self.has_album_changed || self.is_due
    }

    pub(super) fn is_searching(&self) -> bool {
        !self.missing.is_empty()
    }

    fn note_present(&mut self, page: &Page) {
        for photo in &page.photos {
            self.missing.remove(&photo.hash);
        }
    }
}

impl Browser {
    /// Takes the page around the cursor.
    pub(super) fn start_selection_check(&mut self, page: &Page) {
        let check = &mut self.selection_check;
        if std::mem::take(&mut check.is_due) {
            check.missing = self.selection.iter().map(|target| target.hash.clone()).collect();
            check.next_position = 0;
            check.note_present(page);
        }
    }

    /// Takes a page of the search.
    pub(super) fn continue_selection_check(&mut self, page: &Page) {
        let check = &mut self.selection_check;
        check.note_present(page);
        check.next_position = page.offset + page.photos.len();

        let has_more_pages = check.next_position < page.total && !page.photos.is_empty();
        if has_more_pages || check.missing.is_empty() {
            return;
        }

        let gone = std::mem::take(&mut check.missing);
        self.selection.retain(|target| !gone.contains(&target.hash));
        check.has_emptied_selection = self.selection.is_empty();
        if self.selection.is_empty() && self.mode == Mode::ConfirmRemoval {
            self.mode = Mode::Photos;
        }

        let photos = human::count(gone.len() as u64, "selected photo has", "selected photos have");
        self.complain(&format!("{photos} left this list"));
    }
}
