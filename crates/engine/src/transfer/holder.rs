//! What is known of one linked peer as a source of *blobs*, the bytes of images and previews. For each blob that is
//! *wanted* here (an album names it, and it is not here) the peer is in one [`State`]:
//!
//! ```text
//! ToAsk --question sent--> Asking --"yes"--> Holds --fetch starts--> Fetching --wrong bytes--> Banned
//!   ^                         |                                          |
//!   +----- "no", no answer ---+------------- the fetch failed -----------+
//! ```
//!
//! After each "no" the next question waits twice as long. The blob's record is dropped when the blob is here or no
//! longer wanted. A question (a `have` request) is about many blobs of one album, and each album has one under way at
//! most.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, BlobHash};

use super::{FetchCounts, WantedBlob};
use crate::limits::{
    FETCH_BYTES_PER_S, FETCHES_PER_PEER, HAVE_MAX, HAVE_RETRY_MAX_MS, HAVE_RETRY_MS, SMALL_BYTES,
};

/// What is known of one peer.
#[derive(Default)]
pub(crate) struct Holder {
    /// Albums here that it may read.
    pub(crate) albums: BTreeSet<AlbumId>,
    /// What is known about each wanted blob.
    records: BTreeMap<BlobHash, BlobRecord>,
    /// An index over `records`: the blobs in [`State::Holds`]. Each stands behind whether it is an original, so
    /// previews come first.
    held_blobs: BTreeSet<(bool, BlobHash)>,
    /// An index over `records`: the blobs in [`State::ToAsk`], by the album under which the peer is asked, and the time
    /// to ask.
    to_ask: BTreeMap<AlbumId, BTreeSet<(u64, BlobHash)>>,
    /// Blobs that are here and that the peer may hold too. It is asked about them when there is no question about a
    /// wanted blob. From the answers people learn of which images theirs is the only copy (`status`).
    pub(crate) to_check: BTreeMap<AlbumId, BTreeSet<BlobHash>>,
    /// The blobs of the `have` request under way, by album.
    pub(crate) asking: BTreeMap<AlbumId, Vec<BlobHash>>,
    /// Number of transfers from it that are under way.
    pub(crate) fetches: FetchCounts,
    /// Bytes per second at which larger blobs came from it last; 0 before the first.
    pub(crate) bytes_per_s: u64,
}

/// What is known of one peer about one wanted blob.
#[derive(Clone, Copy)]
struct BlobRecord {
    state: State,
    /// Milliseconds from its last no to the next question. 0 as long as it never said that it lacks the blob.
    retry_ms: u64,
    /// Small blobs are fetched many at once, and the peer left this one out. So it may be longer than the album states.
    was_left_out: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum State {
    /// It is to be asked at that time, in the milliseconds of [`crate::Engine::handle`]. A peer is asked about a blob
    /// under an album that names it.
    ToAsk(AlbumId, u64),
    /// It was asked and has not answered yet.
    Asking,
    /// It holds the blob, which is an original or a preview.
    Holds { is_original: bool },
    /// The blob is being fetched from it.
    Fetching,
    /// It sent wrong bytes. It is not asked for this blob again over this link.
    Banned,
}

impl Holder {
    /// Sets a blob's state, keeps the rest of its record, and updates both indices.
    pub(crate) fn set_state(&mut self, blob: BlobHash, state: State) {
        let new_record = BlobRecord { state, retry_ms: 0, was_left_out: false };
        let record = self.records.get(&blob).map_or(new_record, |record| BlobRecord { state, ..*record });
        self.forget(&blob);
        self.records.insert(blob, record);
        match state {
            State::ToAsk(album, at) => drop(self.to_ask.entry(album).or_default().insert((at, blob))),
            State::Holds { is_original } => drop(self.held_blobs.insert((is_original, blob))),
            State::Asking | State::Fetching | State::Banned => {}
        }
    }

    /// Drops a blob's record, and its entry in an index.
    pub(crate) fn forget(&mut self, blob: &BlobHash) {
        match self.records.remove(blob).map(|record| record.state) {
            Some(State::ToAsk(album, at)) => {
                if let Some(queue) = self.to_ask.get_mut(&album) {
                    queue.remove(&(at, *blob));
                    if queue.is_empty() {
                        self.to_ask.remove(&album);
                    }
                }
            }
            Some(State::Holds { is_original }) => drop(self.held_blobs.remove(&(is_original, *blob))),
            Some(State::Asking | State::Fetching | State::Banned) | None => {}
        }
    }

    /// An album that names the blob and that the peer may read.
    pub(crate) fn common_album(&self, want: &WantedBlob) -> Option<AlbumId> {
        want.albums.iter().find(|album| self.albums.contains(album)).copied()
    }

    /// Plans to ask the peer about a blob at this time, if they share an album that names it.
    pub(crate) fn ask_at(&mut self, at: u64, blob: BlobHash, want: &WantedBlob) {
        match self.common_album(want) {
            Some(album) => self.set_state(blob, State::ToAsk(album, at)),
            None => self.forget(&blob),
        }
    }

    /// Plans to ask about a blob now, unless something is known or under way.
    pub(crate) fn ask_about(&mut self, now: u64, blob: BlobHash, want: &WantedBlob) {
        if !self.records.contains_key(&blob) {
            self.ask_at(now, blob, want);
        }
    }

    /// Plans to ask about a blob now, as if the peer had never said that it lacks it.
    pub(crate) fn ask_again(&mut self, now: u64, blob: BlobHash, want: &WantedBlob) {
        self.ask_at(now, blob, want);
        if let Some(record) = self.records.get_mut(&blob) {
            record.retry_ms = 0;
        }
    }

    /// Checks what is known of a blob after fewer albums name it, or the peer may read fewer. A question is moved to
    /// an album that both still share, or dropped.
    pub(crate) fn recheck(&mut self, now: u64, blob: BlobHash, want: &WantedBlob) {
        match self.records.get(&blob).map(|record| record.state) {
            Some(State::Fetching | State::Banned) | None => {}
            Some(State::ToAsk(album, at)) => {
                if !(want.albums.contains(&album) && self.albums.contains(&album)) {
                    self.ask_at(at, blob, want);
                }
            }
            Some(State::Asking | State::Holds { .. }) if self.common_album(want).is_none() => {
                self.forget(&blob)
            }
            // The question was sent under an album that is gone by now, so its answer will be ignored.
            Some(State::Asking) if !self.asking.values().flatten().any(|asked| *asked == blob) => {
                self.ask_at(now, blob, want);
            }
            Some(State::Asking | State::Holds { .. }) => {}
        }
    }

    /// Notes that the peer does not hold the blob. It is asked again, less and less often.
    pub(crate) fn note_missing(&mut self, now: u64, blob: BlobHash, want: &WantedBlob) {
        let last_retry_ms = self.records.get(&blob).map_or(0, |record| record.retry_ms);
        let retry_ms = (last_retry_ms * 2).clamp(HAVE_RETRY_MS, HAVE_RETRY_MAX_MS);
        self.ask_at(now + retry_ms, blob, want);
        if let Some(record) = self.records.get_mut(&blob) {
            record.retry_ms = retry_ms;
        }
    }

    /// Notes that the peer did not send a blob that it had said it holds. `size` is the one by which it was fetched.
    pub(crate) fn note_left_out(&mut self, blob: &BlobHash, size: u64) {
        if let Some(record) = self.records.get_mut(blob) {
            record.was_left_out = size <= SMALL_BYTES;
        }
    }

    /// The size by which to fetch a blob from this peer. One that was left out among small ones is fetched by itself,
    /// as if it were large.
    pub(crate) fn size_to_fetch(&self, blob: &BlobHash, stated_size: u64) -> u64 {
        match self.records.get(blob).is_some_and(|record| record.was_left_out) {
            true => stated_size.max(SMALL_BYTES + 1),
            false => stated_size,
        }
    }

    /// The wanted blobs that it says it holds, previews first.
    pub(crate) fn held_blobs(&self) -> impl Iterator<Item = BlobHash> {
        self.held_blobs.iter().map(|(_, blob)| *blob)
    }

    /// As [`Holder::held_blobs`], but the originals begin at `first` and wrap around.
    pub(crate) fn held_blobs_from(&self, first: BlobHash) -> impl Iterator<Item = BlobHash> {
        let lowest = (true, BlobHash([0; 32]));
        let previews = self.held_blobs.range(..lowest);
        let originals =
            self.held_blobs.range((true, first)..).chain(self.held_blobs.range(lowest..(true, first)));
        previews.chain(originals).map(|(_, blob)| *blob)
    }

    /// Whether it has said that it holds the blob, which is not being fetched from it.
    pub(crate) fn offers(&self, blob: &BlobHash) -> bool {
        self.records.get(blob).is_some_and(|record| matches!(record.state, State::Holds { .. }))
    }

    /// How many larger blobs may be fetched from it at once.
    pub(crate) fn large_fetches_max(&self) -> usize {
        (self.bytes_per_s / FETCH_BYTES_PER_S).clamp(1, FETCHES_PER_PEER as u64) as usize
    }

    /// Whether it holds the blob or has not said yet.
    pub(crate) fn may_hold(&self, blob: &BlobHash) -> bool {
        self.records.get(blob).is_some_and(|record| match record.state {
            State::ToAsk(..) => record.retry_ms == 0,
            State::Asking | State::Holds { .. } | State::Fetching => true,
            State::Banned => false,
        })
    }

    pub(crate) fn is_to_ask(&self, blob: &BlobHash) -> bool {
        self.records.get(blob).is_some_and(|record| matches!(record.state, State::ToAsk(..)))
    }

    pub(crate) fn is_asked(&self, blob: &BlobHash) -> bool {
        self.records.get(blob).is_some_and(|record| record.state == State::Asking)
    }

    /// When the next question is due. An album with a question under way is left out until the answer comes.
    pub(crate) fn next_due(&self) -> Option<u64> {
        self.queues_without_question().filter_map(|(_, queue)| Some(queue.first()?.0)).min()
    }

    /// The queues of albums about which no question is under way.
    fn queues_without_question(&self) -> impl Iterator<Item = (&AlbumId, &BTreeSet<(u64, BlobHash)>)> {
        self.to_ask.iter().filter(|(album, _)| !self.asking.contains_key(album))
    }

    /// Takes the questions that are due: at most one for each album, and none for albums that have one under way.
    pub(crate) fn take_questions(&mut self, now: u64) -> Vec<(AlbumId, Vec<BlobHash>)> {
        let questions = self.queues_without_question().map(|(album, queue)| {
            let due = queue.iter().take_while(|(time, _)| *time <= now).take(HAVE_MAX);
            (*album, due.map(|(_, blob)| *blob).collect::<Vec<_>>())
        });
        let questions: Vec<_> = questions.filter(|(_, blobs)| !blobs.is_empty()).collect();
        for (album, blobs) in &questions {
            for blob in blobs {
                self.set_state(*blob, State::Asking);
            }
            self.asking.insert(*album, blobs.clone());
        }
        questions
    }

    /// Takes questions about copies of blobs that are here: one for each album that has no question under way.
    pub(crate) fn take_copy_checks(&mut self) -> Vec<(AlbumId, Vec<BlobHash>)> {
        let albums = self.to_check.keys().filter(|album| !self.asking.contains_key(album));
        let albums: Vec<AlbumId> = albums.copied().collect();
        let mut checks = Vec::new();
        for album in albums {
            let Some(queue) = self.to_check.get_mut(&album) else { continue };
            let blobs: Vec<BlobHash> = std::iter::from_fn(|| queue.pop_first()).take(HAVE_MAX).collect();
            if queue.is_empty() {
                self.to_check.remove(&album);
            }
            self.asking.insert(album, blobs.clone());
            checks.push((album, blobs));
        }
        checks
    }

    /// Panics if records and indices contradict each other. For tests.
    pub(crate) fn check_invariants(&self, wants: &BTreeMap<BlobHash, WantedBlob>) {
        for (blob, record) in &self.records {
            assert!(wants.contains_key(blob), "something is known of a blob that nobody wants");
            match record.state {
                State::ToAsk(album, at) => assert!(self.to_ask[&album].contains(&(at, *blob))),
                State::Holds { is_original } => assert!(self.held_blobs.contains(&(is_original, *blob))),
                State::Asking => assert!(self.asking.values().flatten().any(|asked| asked == blob)),
                State::Fetching | State::Banned => {}
            }
        }
        let indexed = self.held_blobs.len() + self.to_ask.values().map(BTreeSet::len).sum::<usize>();
        let states = self.records.values().map(|record| record.state);
        let expected = states.filter(|state| matches!(state, State::ToAsk(..) | State::Holds { .. })).count();
        assert_eq!(indexed, expected);
        assert!(
            self.to_ask.keys().all(|album| self.albums.contains(album)),
            "asked about an album it may not read"
        );
        assert!(self.asking.values().all(|asked| asked.len() <= HAVE_MAX));
    }
}
