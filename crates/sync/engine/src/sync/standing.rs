//! Tells the shell (the node) whether an album here equals that of each linked member. Commands that wait until both
//! are equal ask here.
//!
//! The answers come from the *rounds*, in which this device compares an album with a peer. In each the peer tells its
//! *roots*, hashes of its copy. Nothing here starts a round; [`Engine::compare`] does.

use crdt::id::{AlbumId, HeaderHash, PublicKey, UserId};

use super::lag::Lag;
use crate::Engine;

/// Where this device's copy of an album stands with a linked peer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Standing {
    /// The roots were equal when last told, and nothing is under way.
    Equal,
    /// The roots differ, or a round is under way, or one was asked for and has not ended.
    Unsure,
}

/// Whether this device has received a linked peer's changes to an album. Unlike [`Standing`], it says nothing about the other
/// direction.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reception {
    /// The comparison has not begun, or is still bringing changes.
    UnderWay,
    /// A comparison has ended, and has left nothing to fetch.
    Complete,
    /// The peer has refused, as it does if it lacks the album, or this device cannot store changes now.
    Failed,
}

impl Engine {
    /// How far the changes of each linked member of an album have been received.
    pub fn receptions(&self, id: &AlbumId) -> Vec<Reception> {
        let reception_from = |peer: &PublicKey| {
            let Some(round) = self.links.round_state(peer, id) else { return Reception::UnderWay };
            let is_idle = round.request.is_none();
            if self.is_receiving_paused || (round.failures > 0 && is_idle) {
                return Reception::Failed;
            }

            // The albums still differ after a round that brought nothing, if the peer lacks changes that are here.
            let Some(last_roots) = round.last_difference else { return Reception::UnderWay };
            let has_all = last_roots.ours == last_roots.theirs || (is_idle && round.new_ops == 0);
            if has_all && !round.needs_comparison { Reception::Complete } else { Reception::UnderWay }
        };
        self.linked_members(id).iter().map(reception_from).collect()
    }

    /// Where this device stands with each linked member of an album.
    pub fn standing(&self, id: &AlbumId) -> Vec<(PublicKey, Standing)> {
        let Some(replica) = self.albums.get(id) else { return Vec::new() };
        let our_roots = replica.roots();

        // Members who stay in the old album are linked for its sake and refuse the successor. Nobody waits for them.
        let mut members = self.linked_members(id);
        if replica.album.continues().is_some() {
            let followers = replica.album.followers();
            members.retain(|peer| {
                let round = self.links.round_state(peer, id);
                let refuses = round.is_some_and(|round| round.failures > 0 && round.their_roots.is_none());
                !refuses || self.links.user(peer).is_some_and(|user| followers.get(&user) == Some(id))
            });
        }

        let standing = members.into_iter().map(|peer| {
            let round = self.links.round_state(&peer, id);
            let is_equal = round.is_some_and(|round| {
                let is_settled = !round.needs_comparison && round.request.is_none();
                is_settled && round.their_roots == Some(our_roots)
            });
            (peer, if is_equal { Standing::Equal } else { Standing::Unsure })
        });
        standing.collect()
    }

    /// Whether a linked member answers requests about an album: it told its roots, and has not refused since.
    pub fn is_answered(&self, id: &AlbumId) -> bool {
        let rounds = self.linked_members(id).into_iter();
        let mut rounds = rounds.filter_map(|peer| self.links.round_state(&peer, id));
        rounds.any(|round| round.their_roots.is_some())
    }

    /// The op that had arrived here last when a device of this user last told the same heads as ours. The user has that op and all
    /// that arrived before it, as far as they have an effect. `None` if that has not happened since the album was loaded.
    pub fn last_shared_arrival(&self, album: &AlbumId, user: &UserId) -> Option<HeaderHash> {
        self.albums.get(album)?.shared_arrivals.get(user).copied()
    }

    /// Notes that a peer has told the heads which this device has now.
    pub(crate) fn note_equal_heads(&mut self, album: AlbumId, peer: PublicKey) {
        let (Some(replica), Some(user)) = (self.albums.get_mut(&album), self.links.user(&peer)) else {
            return;
        };

        // Only members are noted, so that strangers cannot fill the table.
        if let Some(op) = replica.album.last_arrival().filter(|_| replica.album.was_named(&user)) {
            replica.shared_arrivals.insert(user, op);
        }
    }

    /// How far this device and a linked peer were apart when a round last found a difference. `None` if none did since
    /// the link began.
    pub fn lag(&self, album: &AlbumId, peer: &PublicKey) -> Option<Lag> {
        self.links.round_state(peer, album)?.lag
    }
}
