//! What is known of one linked peer as a source of *blobs*, the bytes of images and previews. For each blob that is
//! *wanted* here (an album names it, and it is not here) the peer is in one [`State`]:
//!
//! ```text
//! ToAsk --question sent--> Asking --"yes"--> Holds --fetch starts--> Fetching --wrong bytes--> Banned
//!   ^                         |                                          |
//!   +----- "no", no answer ---+------------- the fetch failed -----------+
//! ```
//!
//! After each "no" the next question waits twice as long. But a peer that has answered `stock` is not asked again: its
//! "no" leads to `Lacks`, and its news to `HoldsPart` or `Holds`. The blob's record is dropped when the blob is here or no
//! longer wanted. A question (a `have` request) is about many blobs of one album, and each album has one under way at
//! most.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, BlobHash};
use crdt::shared::{SharedMap, SharedSet};

use super::named::Rank;
use super::stock::OpenStock;
use super::window::Window;
use super::{FetchCounts, WantedBlob};
use crate::event::Outcome;
use crate::limits::{FETCH_RETRY_MS, HAVE_MAX, HAVE_RETRY_MAX_MS, HAVE_RETRY_MS, SMALL_BYTES};
use crate::wire::Holding;

/// What is known of one peer.
#[derive(Default, Clone)]
pub(crate) struct Holder {
    /// Albums here that it may read.
    pub(crate) albums: BTreeSet<AlbumId>,
    /// Albums about which it has refused the last question, as a member does who has not followed a successor.
    pub(super) refused: BTreeSet<AlbumId>,
    /// What is known about each wanted blob.
    records: SharedMap<BlobHash, BlobRecord>,
    /// An index over `records`: the blobs in [`State::Holds`] and [`State::HoldsPart`], in the order of fetching.
    held_blobs: SharedSet<(Rank, BlobHash)>,
    /// An index over `records`: the blobs in [`State::ToAsk`], by the album under which the peer is asked, and the time
    /// to ask.
    to_ask: BTreeMap<AlbumId, Queue>,
    /// Blobs that are here and that the peer may hold too. It is asked about them when there is no question about a
    /// wanted blob. From the answers people learn of which images theirs is the only copy (`status`).
    pub(crate) to_check: BTreeMap<AlbumId, SharedSet<BlobHash>>,
    /// The blobs of the `have` request under way, by album.
    pub(crate) asking: BTreeMap<AlbumId, Vec<BlobHash>>,
    /// Number of transfers from it that are under way.
    pub(crate) fetches: FetchCounts,
    /// How many bytes may be asked of it at a time.
    pub(super) window: Window,
    /// The albums about which it has not answered the request `stock` yet. Once it has, it tells what it gets.
    pub(super) open_stocks: BTreeMap<AlbumId, OpenStock>,
    /// What it has told of single chunks, of blobs that are wanted or here.
    pub(super) parts: BTreeMap<BlobHash, Holding>,
}

/// Blobs by the time to ask about them. The time 0 means at once.
type Queue = SharedSet<(u64, Rank, BlobHash)>;

/// What is known of one peer about one wanted blob.
#[derive(Clone, Copy)]
struct BlobRecord {
    state: State,
    /// Under which it stands in the indices.
    rank: Rank,
    /// Milliseconds from its last no to the next question. 0 as long as it never said that it lacks the blob.
    retry_ms: u64,
    /// The peer left it out among small blobs, or did not send its chunks. So the album may state a false size, and it is next
    /// fetched whole and by itself.
    is_by_itself: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum State {
    /// It is to be asked at that time, in the milliseconds of [`crate::Engine::handle`]. A peer is asked about a blob
    /// under an album that names it.
    ToAsk(AlbumId, u64),
    /// It was asked and has not answered yet.
    Asking,
    /// It holds the blob.
    Holds,
    /// It holds chunks that are missing here.
    HoldsPart,
    /// It has nothing of the blob to give, and will tell when it has.
    Lacks,
    /// The whole blob is being fetched from it.
    Fetching,
    /// It sent wrong bytes. It is not asked for this blob again over this link.
    Banned,
}

impl Holder {
    /// Sets a blob's state, keeps the rest of its record, and updates both indices.
    pub(crate) fn set_state(&mut self, blob: BlobHash, want: &WantedBlob, state: State) {
        let rank = want.rank;
        if let Some(record) = self.records.get_mut(&blob) {
            let before = std::mem::replace(record, BlobRecord { state, rank, ..*record });
            self.unlist(&blob, before);
        } else {
            self.records.insert(blob, BlobRecord { state, rank, retry_ms: 0, is_by_itself: false });
        }
        match state {
            State::ToAsk(album, at) => drop(self.to_ask.entry(album).or_default().insert((at, rank, blob))),
            State::Holds | State::HoldsPart => drop(self.held_blobs.insert((rank, blob))),
            State::Asking | State::Lacks | State::Fetching | State::Banned => {}
        }
    }

    pub(super) fn state(&self, blob: &BlobHash) -> Option<State> {
        self.records.get(blob).map(|record| record.state)
    }

    /// Notes that the peer does not hold the whole blob, and tells what it gets. It may hold chunks that are missing here.
    pub(super) fn note_part(&mut self, blob: BlobHash, want: &WantedBlob) {
        let part = self.parts.get(&blob).filter(|part| !part.whole);
        let is_of_use = part.is_some_and(|part| want.missing_pieces().any(|it| part.chunks.contains(it)));
        self.set_state(blob, want, if is_of_use { State::HoldsPart } else { State::Lacks });
    }

    pub(super) fn has_at_most_part(&self, blob: &BlobHash) -> bool {
        matches!(self.state(blob), Some(State::HoldsPart | State::Lacks))
    }

    pub(super) fn is_fetched_or_banned(&self, blob: &BlobHash) -> bool {
        matches!(self.state(blob), Some(State::Fetching | State::Banned))
    }

    /// Whether what the peer tells of a blob changes its state. Its news do not shorten the wait after a failed fetch.
    pub(super) fn takes_news(&self, now: u64, blob: &BlobHash) -> bool {
        match self.state(blob) {
            Some(State::ToAsk(album, at)) => at <= now || self.open_stocks.contains_key(&album),
            Some(State::Fetching | State::Banned) | None => false,
            Some(_) => true,
        }
    }

    /// Whether it tells of an album's blobs when it gets or loses them.
    pub(super) fn tells_of(&self, album: &AlbumId) -> bool {
        self.albums.contains(album) && !self.open_stocks.contains_key(album)
    }

    pub(super) fn awaits_stock(&self, album: &AlbumId) -> bool {
        self.open_stocks.get(album).is_some_and(|stock| stock.retry_ms == 0)
    }

    /// Drops a blob's record, and its entry in an index.
    pub(crate) fn forget(&mut self, blob: &BlobHash) {
        if let Some(record) = self.records.remove(blob) {
            self.unlist(blob, record);
        }
    }

    /// What [`Holder::recheck`] does to each blob when no album is shared any more, all at once.
    pub(super) fn forget_offers(&mut self) {
        (self.held_blobs, self.to_ask) = Default::default();
        for (blob, record) in std::mem::take(&mut self.records).iter() {
            if matches!(record.state, State::Fetching | State::Banned) {
                self.records.insert(*blob, *record);
            }
        }
    }

    pub(super) fn has_questions(&self) -> bool {
        !self.to_ask.is_empty()
    }

    fn unlist(&mut self, blob: &BlobHash, BlobRecord { state, rank, .. }: BlobRecord) {
        match state {
            State::ToAsk(album, at) => {
                if let Some(queue) = self.to_ask.get_mut(&album) {
                    queue.remove(&(at, rank, *blob));
                    if queue.is_empty() {
                        self.to_ask.remove(&album);
                    }
                }
            }
            State::Holds | State::HoldsPart => drop(self.held_blobs.remove(&(rank, *blob))),
            State::Asking | State::Lacks | State::Fetching | State::Banned => {}
        }
    }

    /// An album that names the blob and that the peer may read. One that it refuses comes last.
    pub(crate) fn common_album(&self, want: &WantedBlob) -> Option<AlbumId> {
        let common = want.albums.iter().filter(|album| self.albums.contains(album));
        common.min_by_key(|album| self.refused.contains(album)).copied()
    }

    /// Whether the peer refuses this album, but may give the blob under another.
    pub(super) fn has_better_album(&self, album: &AlbumId, want: &WantedBlob) -> bool {
        self.refused.contains(album) && self.common_album(want).is_some_and(|it| !self.refused.contains(&it))
    }

    /// Plans to ask the peer about a blob at this time, if they share an album that names it.
    pub(crate) fn ask_at(&mut self, at: u64, blob: BlobHash, want: &WantedBlob) {
        match self.common_album(want) {
            Some(album) => self.set_state(blob, want, State::ToAsk(album, at)),
            None => self.forget(&blob),
        }
    }

    /// Plans to ask about a blob now, unless something is known or under way.
    pub(crate) fn ask_about(&mut self, blob: BlobHash, want: &WantedBlob) {
        // The peer says that it lacks a blob as long as no album that both have names it.
        if matches!(self.state(&blob), None | Some(State::Lacks)) {
            self.ask_at(0, blob, want);
        }
    }

    /// Plans to ask about a blob now, as if the peer had never said that it lacks it.
    pub(crate) fn ask_again(&mut self, blob: BlobHash, want: &WantedBlob) {
        self.ask_at(0, blob, want);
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
            Some(_) if self.common_album(want).is_none() => self.forget(&blob),
            // The question was sent under an album that is gone by now, so its answer will be ignored.
            Some(State::Asking) if !self.asking.values().flatten().any(|asked| *asked == blob) => {
                self.ask_at(now, blob, want);
            }
            // It may have told under the album that is gone.
            Some(State::Lacks | State::HoldsPart) => self.ask_at(now, blob, want),
            Some(State::Asking | State::Holds) => {}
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

    /// Plans whether and when to ask the peer again about a wanted blob whose fetch has ended.
    ///
    /// `may_be_false_size`: the fetch relied on the size that the album states, as one of chunks or of several small blobs does.
    /// If that size is false, a peer that holds the blob answers as if it did not.
    pub(super) fn plan_after_fetch(
        &mut self,
        now: u64,
        blob: BlobHash,
        want: &WantedBlob,
        outcome: Outcome,
        may_be_false_size: bool,
    ) {
        match outcome {
            Outcome::Done => {}
            Outcome::NotThere => {
                // Either the peer lacks the blob, so it is asked again later.
                self.note_missing(now, blob, want);
                // Or the album states a false size. A fetch of the whole blob by itself finds the true one.
                if let Some(record) = self.records.get_mut(&blob) {
                    record.is_by_itself = may_be_false_size;
                }
            }
            Outcome::Wrong => self.set_state(blob, want, State::Banned),
            Outcome::Broken | Outcome::NoRoom => self.ask_at(now + FETCH_RETRY_MS, blob, want),
        }
    }

    pub(super) fn is_by_itself(&self, blob: &BlobHash) -> bool {
        self.records.get(blob).is_some_and(|record| record.is_by_itself)
    }

    /// The size by which to fetch a blob from this peer. One that was left out among small ones is fetched by itself,
    /// as if it were large.
    pub(crate) fn size_to_fetch(&self, blob: &BlobHash, stated_size: u64) -> u64 {
        match self.is_by_itself(blob) {
            true => stated_size.max(SMALL_BYTES + 1),
            false => stated_size,
        }
    }

    /// The wanted blobs of which it says it holds all or a part, in the order of fetching.
    pub(super) fn held_blobs(&self) -> impl Iterator<Item = (Rank, BlobHash)> {
        self.held_blobs.iter().copied()
    }

    /// Whether it has said that it holds the blob, which is not being fetched from it as a whole.
    pub(crate) fn offers(&self, blob: &BlobHash) -> bool {
        self.state(blob) == Some(State::Holds)
    }

    /// Whether it holds the blob or has not said yet.
    pub(crate) fn may_hold(&self, blob: &BlobHash) -> bool {
        self.records.get(blob).is_some_and(|record| match record.state {
            State::ToAsk(..) => record.retry_ms == 0,
            State::Asking | State::Holds | State::HoldsPart | State::Fetching => true,
            State::Lacks | State::Banned => false,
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
        let questions = self.queues_without_question().filter_map(|(_, queue)| Some(queue.first()?.0));
        let stocks = self.open_stocks.values().filter_map(|stock| stock.due_at);
        questions.chain(stocks).min()
    }

    /// The queues of albums about which no question is under way.
    fn queues_without_question(&self) -> impl Iterator<Item = (&AlbumId, &Queue)> {
        self.to_ask.iter().filter(|(album, _)| !self.asking.contains_key(album) && !self.awaits_stock(album))
    }

    /// Takes the questions that are due: at most one for each album, and none for albums that have one under way.
    pub(crate) fn take_questions(
        &mut self,
        now: u64,
        wants: &SharedMap<BlobHash, WantedBlob>,
    ) -> Vec<(AlbumId, Vec<BlobHash>)> {
        let questions = self.queues_without_question().map(|(album, queue)| {
            let due = queue.iter().take_while(|(time, ..)| *time <= now).take(HAVE_MAX);
            (*album, due.map(|(.., blob)| *blob).collect::<Vec<_>>())
        });
        let questions: Vec<_> = questions.filter(|(_, blobs)| !blobs.is_empty()).collect();
        for (album, blobs) in &questions {
            for (blob, want) in blobs.iter().filter_map(|blob| Some((blob, wants.get(blob)?))) {
                self.set_state(*blob, want, State::Asking);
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
    pub(crate) fn check_invariants(&self, wants: &SharedMap<BlobHash, WantedBlob>) {
        for (blob, record) in self.records.iter() {
            assert!(wants.contains_key(blob), "something is known of a blob that nobody wants");
            match record.state {
                State::ToAsk(album, at) => assert!(self.to_ask[&album].contains(&(at, record.rank, *blob))),
                State::Holds | State::HoldsPart => assert!(self.held_blobs.contains(&(record.rank, *blob))),
                State::Asking => assert!(self.asking.values().flatten().any(|asked| asked == blob)),
                State::Lacks | State::Fetching | State::Banned => {}
            }
        }
        let indexed = self.held_blobs.len() + self.to_ask.values().map(SharedSet::len).sum::<usize>();
        let states = self.records.values().map(|record| record.state);
        let expected = states
            .filter(|state| matches!(state, State::ToAsk(..) | State::Holds | State::HoldsPart))
            .count();
        assert_eq!(indexed, expected);
        assert!(
            self.to_ask.keys().all(|album| self.albums.contains(album)),
            "asked about an album it may not read"
        );
        assert!(self.asking.values().all(|asked| asked.len() <= HAVE_MAX));
        assert!(self.parts.len() <= crate::limits::PARTS_MAX);
        assert!(self.open_stocks.keys().all(|album| self.albums.contains(album)));
    }
}
