//! Tells linked peers what changes here, so that they need not poll: which blobs and chunks have arrived (`transfer`), and who is
//! online (`neighbours`). A peer *follows* an album from its `stock` request until the link ends (docs/internals/protocol.md §19).
//!
//! Only the names of what has changed wait here. Their state is read when a `tell` request is sent, so it is never old, and a
//! blob that changes often is told once.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{AlbumId, BlobHash, PublicKey};

use crate::Engine;
use crate::limits::{HAVE_RETRY_MAX_MS, HAVE_RETRY_MS, MARKS_MAX, TELL_BLOBS_MAX, TELL_MARKS_MAX, TELL_MS};
use crate::links::Purpose;
use crate::membership::Membership;
use crate::wire::{Answer, Call, Holding, Mark, MarkNews, decode_answer};

/// The peers that follow albums here.
#[derive(Default)]
pub(crate) struct Followers(BTreeMap<(AlbumId, PublicKey), Follower>);

#[derive(Default)]
struct Follower {
    untold: Topics,
    /// What the request under way tells.
    telling: Option<Topics>,
    not_before: u64,
    /// Whether the answer to its `stock` request is being made. News would overtake that.
    awaits_stock: bool,
    /// Milliseconds from the last failure to the next try.
    retry_ms: u64,
}

#[derive(Default)]
struct Topics {
    blobs: BTreeSet<BlobHash>,
    marks: BTreeSet<Mark>,
}

impl Follower {
    fn due_at(&self) -> Option<u64> {
        let has_news = !self.untold.blobs.is_empty() || !self.untold.marks.is_empty();
        (has_news && self.telling.is_none() && !self.awaits_stock).then_some(self.not_before)
    }

    fn take_back(&mut self) {
        let Topics { blobs, marks } = self.telling.take().unwrap_or_default();
        self.untold.blobs.extend(blobs);
        self.untold.marks.extend(marks);
    }
}

impl Followers {
    pub(crate) fn next_due(&self) -> Option<u64> {
        self.0.values().filter_map(Follower::due_at).min()
    }

    pub(crate) fn on_link_down(&mut self, peer: &PublicKey) {
        self.0.retain(|(_, follower), _| follower != peer);
    }

    /// The requests about an album will not end any more.
    pub(crate) fn on_requests_lost(&mut self, album: AlbumId) {
        self.of_album(album).for_each(Follower::take_back);
    }

    /// Lets the news go that waited for the answer to a `stock` request, from a time on.
    pub(crate) fn on_stock_answered(&mut self, album: AlbumId, peer: PublicKey, not_before: u64) {
        if let Some(follower) = self.0.get_mut(&(album, peer)) {
            (follower.awaits_stock, follower.not_before) = (false, follower.not_before.max(not_before));
        }
    }

    /// Plans to tell one peer of these blobs, if it follows the album.
    pub(crate) fn add_blobs(
        &mut self,
        album: AlbumId,
        peer: PublicKey,
        blobs: impl Iterator<Item = BlobHash>,
    ) {
        if let Some(follower) = self.0.get_mut(&(album, peer)) {
            follower.untold.blobs.extend(blobs);
        }
    }

    fn of_album(&mut self, album: AlbumId) -> impl Iterator<Item = &mut Follower> {
        let keys = (album, PublicKey([0; 32]))..=(album, PublicKey([u8::MAX; 32]));
        self.0.range_mut(keys).map(|(_, follower)| follower)
    }
}

impl Engine {
    /// From now on what changes in an album is noted for a peer, and all marks. It is told after the answer to its `stock` request.
    pub(crate) fn add_follower(&mut self, album: AlbumId, peer: PublicKey) {
        let follower = self.followers.0.entry((album, peer)).or_default();
        follower.awaits_stock = true;
        follower.untold.marks.extend(self.neighbours.marks(&album));
    }

    /// Hands what has changed to the followers, and sends the requests that are due.
    pub(crate) fn tell_due(&mut self, now: u64) {
        for (album, blob) in self.transfer.take_news() {
            for follower in self.followers.of_album(album) {
                follower.untold.blobs.insert(blob);
            }
        }
        for (album, mark) in self.neighbours.take_news() {
            // A cheat may make up marks quicker than a follower takes them.
            for follower in self.followers.of_album(album).filter(|it| it.untold.marks.len() < 2 * MARKS_MAX)
            {
                follower.untold.marks.insert(mark);
            }
        }
        let due =
            self.followers.0.iter().filter(|(_, follower)| follower.due_at().is_some_and(|at| at <= now));
        for (album, peer) in due.map(|(key, _)| *key).collect::<Vec<_>>() {
            self.tell(now, album, peer);
        }
    }

    fn tell(&mut self, now: u64, album: AlbumId, peer: PublicKey) {
        let membership = self.membership(&peer, &album);
        let Some(follower) = self.followers.0.get_mut(&(album, peer)) else { return };
        if membership != Some(Membership::Member) {
            // The album may be read from the disk again, or the peer be let in again.
            follower.not_before = now + HAVE_RETRY_MS;
            return;
        }
        let untold = &mut follower.untold;
        let topics = Topics {
            blobs: std::iter::from_fn(|| untold.blobs.pop_first()).take(TELL_BLOBS_MAX).collect(),
            marks: std::iter::from_fn(|| untold.marks.pop_first()).take(TELL_MARKS_MAX).collect(),
        };
        follower.not_before = if untold.blobs.is_empty() { now + TELL_MS } else { now };
        let blobs = topics.blobs.iter().map(|blob| self.transfer.holding(*blob)).collect();
        let marks =
            topics.marks.iter().map(|mark| MarkNews(*mark, self.neighbours.hops(&album, mark))).collect();
        follower.telling = Some(topics);
        self.ask(peer, Purpose::Tell, &Call::Tell { album, blobs, marks });
    }

    /// A `tell` request has ended, with this frame or without any. What the peer has not taken is told again later.
    pub(crate) fn on_tell_ended(&mut self, now: u64, peer: PublicKey, album: AlbumId, frame: Option<&[u8]>) {
        let Some(follower) = self.followers.0.get_mut(&(album, peer)) else { return };
        if frame.is_some_and(|frame| matches!(decode_answer(frame), Ok(Answer::End { .. }))) {
            (follower.telling, follower.retry_ms) = (None, 0);
        } else {
            follower.take_back();
            follower.retry_ms = (2 * follower.retry_ms).clamp(2 * TELL_MS, HAVE_RETRY_MAX_MS);
            follower.not_before = now + follower.retry_ms;
        }
    }

    /// Takes in what a member's device tells.
    pub(crate) fn on_told(
        &mut self,
        now: u64,
        (peer, album): (PublicKey, AlbumId),
        blobs: Vec<Holding>,
        marks: Vec<MarkNews>,
    ) {
        let Some(replica) = self.albums.get(&album) else { return };
        // A blob that the album does not name yet is asked about when it does.
        for holding in blobs {
            if replica.album.names_blob(&holding.blob) {
                self.transfer.receipts.note(&peer, &holding.blob, holding.whole);
                self.transfer.check_if_asked(&peer, album, holding.blob);
                self.transfer.on_told(now, peer, holding);
            } else if !holding.whole {
                self.transfer.forget_copy(&peer, &holding.blob);
            }
        }
        self.neighbours.hear(album, peer, marks);
    }
}
