//! The key `a`. The browser knows only the photos around the cursor, so it reads the whole list for it, page by page. Later keys
//! wait meanwhile. A photo that is added afterwards is not selected.

use std::collections::BTreeSet;

use terminal::human;

use super::{Browser, View};
use crate::actions::Target;
use crate::list::Page;
use crate::photo::Photo;

/// The most photos that `a` selects. A command names each of them in one request.
pub(super) const SELECTED_MAX: usize = 10_000;

/// The part of the list that has been read so far.
#[derive(Debug, Default)]
pub(crate) struct PendingSelection {
    targets: BTreeSet<Target>,
    pub(super) next_position: usize,
}

impl Browser {
    pub(super) fn select_all(&mut self) {
        self.view = View::Grid;
        self.drop_awaited_page();
        self.pending_selection = Some(PendingSelection::default());
    }

    pub(super) fn select_page(&mut self, mut pending: PendingSelection, page: &Page) {
        if page.total > SELECTED_MAX {
            let most = human::group_digits(SELECTED_MAX as u64);
            return self.give_up_selecting(&format!("at most {most} photos can be selected; / finds fewer"));
        }

        pending.targets.extend(page.photos.iter().map(Photo::target));
        pending.next_position = page.offset + page.photos.len();

        if pending.next_position < page.total && !page.photos.is_empty() {
            self.pending_selection = Some(pending);
        } else if pending.targets.len() == page.total {
            self.selection = pending.targets;
            self.has_selected_all = true;
        } else {
            self.give_up_selecting("the album has changed meanwhile; press a again");
        }
    }

    fn give_up_selecting(&mut self, why: &str) {
        // These keys were meant for all photos.
        self.waiting_input.clear();
        self.complain(why);
    }
}
