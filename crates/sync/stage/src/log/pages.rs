//! Copies the stage's list of events from one device to another, in pages that each fit into one message.
//!
//! Events are numbered, and each has a hash over itself and all events before it. A device asks with the number of its events and
//! their hash. The other one answers with [`Log::page`], and the asker takes that in with [`Log::merge`]. The sender is the
//! authority: where the lists differ, the asker drops its own events.
//!
//! ```text
//! the sender has    the asker has    the page has            the asker
//! A B C D           A B              C D                     appends C D
//! A B C D           A B X            the start, A B C D      keeps A B, drops X, appends C D
//! ```
//!
//! A list only goes back to the opening of the present stage. Its start ([`ListStart`]) sums up the events before that.

use std::collections::BTreeSet;

use crdt::id::{Digest, UserId};
use serde::{Deserialize, Serialize};

use super::{EventFault, ListStart, Log, LoggedEvent};
use crate::event::{Entry, StageEvent};
use crate::limits::EVENTS_BYTES;

/// Some events in their order.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Page {
    /// What came before the first event; `None` if the asker has the events before this page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start: Option<ListStart>,
    /// Number of the first event.
    pub from: u64,
    /// Hash over all events before it.
    pub after: Digest,
    pub entries: Vec<Entry>,
}

/// What [`Log::merge`] made of a [`Page`].
#[derive(Debug, Default)]
pub(crate) struct MergeReport {
    /// Events that are new here.
    pub new_events: Vec<StageEvent>,
    /// Events that were shown here and do not count any more.
    pub dropped_count: usize,
    /// Why the rest of the page was not accepted.
    pub fault: Option<EventFault>,
    /// Whether the page does not continue our list: we lack events before it, or have different ones. Nothing was merged.
    pub has_gap: bool,
}

impl Log {
    /// The events from number `from` on, as many as fit into one message. `after` is the asker's hash over the events before
    /// them; if ours is another, the page begins with the opening.
    pub(crate) fn page(&self, from: u64, after: Digest) -> Page {
        let (start, from, after) = match self.chain_before(from) == Some(after) {
            true => (None, from, after),
            false => (Some(self.start.clone()), self.start.index, self.start.chain),
        };
        let first = self.position_of(from);
        let mut bytes = 0;
        let entries = self.events.iter().skip(first).map(|logged| logged.entry.clone()).take_while(|entry| {
            bytes += serde_json::to_vec(entry).map_or(0, |text| text.len());
            bytes <= EVENTS_BYTES
        });
        Page { start, from, after, entries: entries.collect() }
    }

    /// Takes over the events of another device. Where ours differ, they are replaced. `members` are the users whose acts count.
    pub(crate) fn merge(&mut self, page: Page, members: &BTreeSet<UserId>) -> MergeReport {
        let mut report = MergeReport::default();
        let mut known_count = 0;
        match page.start {
            // The page contradicts itself: one with a start must begin there.
            Some(start) if start.index != page.from || start.chain != page.after => {
                return MergeReport { fault: Some(EventFault::Invalid), ..report };
            }
            // Our events do not lead to the start of the sender's list, so that list replaces ours.
            Some(start) if self.chain_before(start.index) != Some(start.chain) => {
                // A list that begins after ours drops nothing: the next stage was opened.
                report.dropped_count = if start.index < self.len() { self.events.len() } else { 0 };
                *self = Self::begin(self.album, start);
            }
            _ if self.chain_before(page.from) != Some(page.after) => {
                return MergeReport { has_gap: true, ..report };
            }
            // Both lists are the same up to the page. Ours stays as far as it agrees with the page too.
            _ => {
                let first = self.position_of(page.from);
                let pairs = self.events.iter().skip(first).zip(&page.entries);
                known_count = pairs.take_while(|(ours, theirs)| ours.entry == **theirs).count();
                let agreed_count = first + known_count;
                if known_count < page.entries.len() && agreed_count < self.events.len() {
                    report.dropped_count = self.events.len() - agreed_count;
                    self.truncate(agreed_count, members);
                }
            }
        }
        for entry in page.entries.into_iter().skip(known_count) {
            match self.push(entry, members) {
                Ok(event) => report.new_events.push(event.clone()),
                Err(fault) => {
                    report.fault = Some(fault);
                    break;
                }
            }
        }
        report
    }

    /// Keeps only the first `count` events. They are applied anew, which gives the state of the stage that they lead to.
    fn truncate(&mut self, count: usize, members: &BTreeSet<UserId>) {
        let events = std::mem::take(&mut self.events);
        *self = Self::begin(self.album, self.start.clone());
        for LoggedEvent { entry, act, .. } in events.into_iter().take(count) {
            // These events were accepted before, so their authors were members, even if they no longer are.
            let authors = act.iter().map(|act| act.user).chain(members.iter().copied()).collect();
            if self.push_verified(entry, act, &authors).is_err() {
                return;
            }
        }
    }

    /// The hash over all events before this number, if it is still known.
    fn chain_before(&self, number: u64) -> Option<Digest> {
        let index = usize::try_from(number.checked_sub(self.start.index)?).ok()?;
        match index {
            0 => Some(self.start.chain),
            _ => self.events.get(index - 1).map(|logged| logged.chain),
        }
    }

    /// Where the event with this number stands in `events`. It must not lie before the start of the list.
    fn position_of(&self, number: u64) -> usize {
        usize::try_from(number - self.start.index).unwrap_or(usize::MAX)
    }
}
