//! A link to a part of an album also shows what its own visitors have sent, once that no longer waits. Their photos have none of the
//! tags or stars that the link selects by, and are not among its chosen ones.

use crdt::ImageView;

use crate::link::Link;
use commands_core::prelude::*;

impl Link {
    /// The ids of the links whose answers this one shows, whatever it selects. A new password gives a link another id.
    pub(crate) fn answer_sources(&self) -> BTreeSet<String> {
        let mut ids = self.shows_answers_of.clone();
        if self.shows_at_once() {
            ids.insert(self.id.clone());
        }
        ids
    }

    pub(crate) fn show_own_answers(&mut self) {
        if self.takes_files() {
            self.shows_answers_of.insert(self.id.clone());
        }
    }

    /// After a change, what was out stays out. Only a new selection takes answers off the link, unless they are shown at once.
    pub(crate) fn carry_answers_over(&mut self, before: &Link, has_new_selection: bool) {
        self.shows_answers_of = before.answer_sources();

        if has_new_selection && !self.shows_at_once() {
            self.shows_answers_of.clear();
        }
        if !before.takes_files() || self.shows_at_once() {
            self.show_own_answers();
        }
    }

    /// The photos that it has beside its selection. Some of them may still wait.
    pub(crate) fn own_answers(&self, node: &Snapshot, album: &Album) -> Vec<ImageView> {
        let sources = self.answer_sources();
        if sources.is_empty() || !self.is_selection() {
            return Vec::new();
        }

        let stacks = node::stacks::current(node, album);
        let mut views = Vec::new();
        for entry in album.entry_refs() {
            let guest = album.guest_behind(&entry.file(), entry.outline().at, entry.added_by());

            // Any member could write a note with this link's id.
            let is_own =
                guest.is_some_and(|guest| sources.contains(guest.link)) && entry.added_by() == self.maker.0;
            if is_own && !stacks.is_beneath(&entry.file()) {
                views.extend(entry.view());
            }
        }
        views
    }

    fn takes_files(&self) -> bool {
        self.answers.as_ref().is_some_and(|terms| terms.bytes.is_some())
    }

    fn shows_at_once(&self) -> bool {
        self.answers.as_ref().is_some_and(|terms| terms.show)
    }
}
