//! The table of *links*, the open connections to other devices, and of the requests to them that are under way. It only
//! keeps the books: `membership` adds and removes links, and `requests` adds and ends requests.
//!
//! For each album a link may have a [`Round`]: the state of the recurring comparison by which this device finds the
//! edits that it has missed (`sync`). A round waits for one request at most. Beside it, one request of each
//! other [`Purpose`] may be under way.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, PublicKey, UserId};

use crate::event::AskId;
use crate::replica::Replica;
use crate::sync::Round;
use crate::traffic::Kind;

/// All links, and the requests to linked peers that are under way.
#[derive(Default, Clone)]
pub(crate) struct Links {
    by_device: BTreeMap<PublicKey, Link>,
    requests: BTreeMap<AskId, SentRequest>,
    last_ask: u64,
}

#[derive(Clone)]
pub(crate) struct Link {
    user: UserId,
    /// When it began.
    pub(crate) since: u64,
    /// Whether this device dialled it.
    pub(crate) is_dialled: bool,
    rounds: BTreeMap<AlbumId, Round>,
}

/// A request that was sent to a peer and is not answered yet.
#[derive(Debug, Clone, Copy)]
pub(crate) struct SentRequest {
    pub(crate) peer: PublicKey,
    pub(crate) album: AlbumId,
    pub(crate) purpose: Purpose,
    /// The kind under which its traffic is counted.
    pub(crate) kind: Kind,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Purpose {
    /// A step of a round.
    Round,
    /// A question which image files a peer holds.
    Have,
    /// The same about all files of an album.
    Stock,
    /// News for a peer that follows an album.
    Tell,
}

impl Links {
    pub(crate) fn link(&self, peer: &PublicKey) -> Option<&Link> {
        self.by_device.get(peer)
    }

    pub(crate) fn user(&self, peer: &PublicKey) -> Option<UserId> {
        self.by_device.get(peer).map(|link| link.user)
    }

    /// As [`Links::round`], but a round is added if there is none. `None` if the peer is not linked.
    pub(crate) fn round_or_new(&mut self, peer: &PublicKey, album: AlbumId) -> Option<&mut Round> {
        self.by_device.get_mut(peer).map(|link| link.rounds.entry(album).or_default())
    }

    /// The round with this peer about this album, to be changed.
    pub(crate) fn round(&mut self, peer: &PublicKey, album: AlbumId) -> Option<&mut Round> {
        self.by_device.get_mut(peer)?.rounds.get_mut(&album)
    }

    /// As [`Links::round`], to be read.
    pub(crate) fn round_state(&self, peer: &PublicKey, album: &AlbumId) -> Option<&Round> {
        self.by_device.get(peer)?.rounds.get(album)
    }

    pub(crate) fn devices(&self) -> impl Iterator<Item = (PublicKey, UserId)> {
        self.by_device.iter().map(|(peer, link)| (*peer, link.user))
    }

    pub(crate) fn insert(&mut self, now: u64, peer: PublicKey, user: UserId, is_dialled: bool) {
        self.by_device.insert(peer, Link { user, since: now, is_dialled, rounds: BTreeMap::new() });
    }

    pub(crate) fn remove(&mut self, peer: &PublicKey) {
        self.by_device.remove(peer);
        self.requests.retain(|_, request| request.peer != *peer);
    }

    pub(crate) fn forget_album(&mut self, album: AlbumId) {
        for link in self.by_device.values_mut() {
            link.rounds.remove(&album);
        }
        self.requests.retain(|_, request| request.album != album);
    }

    /// Stops comparing this album with this peer.
    pub(crate) fn forget_round(&mut self, peer: &PublicKey, album: AlbumId) {
        if let Some(link) = self.by_device.get_mut(peer) {
            link.rounds.remove(&album);
        }
        self.end_requests(peer, album, Purpose::Round);
    }

    /// Further frames of their answers are ignored.
    pub(crate) fn end_requests(&mut self, peer: &PublicKey, album: AlbumId, purpose: Purpose) {
        self.requests.retain(|_, it| (it.peer, it.album, it.purpose) != (*peer, album, purpose));
    }

    /// Notes a new request and gives it a number.
    pub(crate) fn add_request(&mut self, request: SentRequest) -> AskId {
        self.last_ask += 1;
        let ask = AskId(self.last_ask);
        self.requests.insert(ask, request);
        ask
    }

    pub(crate) fn request(&self, ask: AskId) -> Option<SentRequest> {
        self.requests.get(&ask).copied()
    }

    /// Ends a request. Further frames of its answer are ignored.
    pub(crate) fn end_request(&mut self, ask: AskId) -> Option<SentRequest> {
        self.requests.remove(&ask)
    }

    /// When the next round is due, with whichever peer and album.
    pub(crate) fn next_due(&self) -> Option<u64> {
        self.by_device.values().flat_map(|link| link.rounds.values()).filter_map(Round::due_at).min()
    }

    /// When the next rounds with a peer are to start.
    pub(crate) fn round_times(&self, peer: PublicKey) -> impl Iterator<Item = u64> {
        let rounds = self.by_device.get(&peer).into_iter().flat_map(|link| link.rounds.values());
        rounds.filter_map(Round::due_at)
    }

    /// Rounds that are due: (peer, album).
    pub(crate) fn due_rounds(&self, now: u64) -> Vec<(PublicKey, AlbumId)> {
        let mut due_rounds = Vec::new();
        for (peer, link) in &self.by_device {
            let due = link.rounds.iter().filter(|(_, round)| round.due_at().is_some_and(|at| at <= now));
            due_rounds.extend(due.map(|(album, _)| (*peer, *album)));
        }
        due_rounds
    }

    /// Panics if requests and rounds contradict each other. For tests.
    pub(crate) fn check_invariants(&self, albums: &BTreeMap<AlbumId, Replica>) {
        for (ask, request) in &self.requests {
            assert!(albums.contains_key(&request.album), "{ask:?} belongs to no album");
            let link = self.by_device.get(&request.peer).expect("a request belongs to a link");
            if request.purpose == Purpose::Round {
                let round = link.rounds.get(&request.album).expect("a request belongs to a round");
                assert_eq!(round.pending_ask(), Some(*ask), "a round waits for one request");
            }
        }
        for (peer, link) in &self.by_device {
            for (album, round) in &link.rounds {
                assert!(albums.contains_key(album), "a round of no album");
                let is_sent = round.pending_ask().is_none_or(|ask| self.requests.contains_key(&ask));
                assert!(is_sent, "the round with {peer:?} waits for nothing");
            }
        }
        // There is at most one request of each purpose per link and album.
        assert!(self.requests.len() <= 4 * self.by_device.len() * albums.len());
    }
}
