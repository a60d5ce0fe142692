//! Keeps peers away. [`Peers::refusal`] is asked before each new link (an authenticated connection to a peer).
//!
//! - A peer is *blocked* by the program that uses this crate, until that unblocks it.
//! - A peer is *banned* by this crate, for [`limits::BAN`]. Each time that we cut its link because it broke a rule, it gets a
//!   *strike*; [`limits::STRIKES_MAX`] strikes within [`limits::STRIKES_WITHIN`] ban it.

use crdt::id::PublicKey;
use tokio::time::Instant;

use super::{Peers, Refusal, Table};
use crate::{Net, limits};

impl Net {
    /// Closes this peer's link and refuses every other until [`Net::unblock`]. Not kept on disk.
    pub fn block(&self, peer: PublicKey) {
        self.shared.peers.change_table(|table| {
            table.blocked.insert(peer);
            table.close_link(&peer, "blocked");
        });
    }

    /// Ends a [`Net::block`]; a dialled peer is dialled again at once.
    pub fn unblock(&self, peer: PublicKey) {
        self.shared.peers.unblock(&peer);
    }

    /// Blocks every peer, or ends that. It does not change whom [`Net::block`] has blocked.
    pub fn block_all(&self, blocks_all: bool) {
        let peers = &self.shared.peers;
        peers.change_table(|table| {
            table.blocks_all = blocks_all;

            if blocks_all {
                table.links.values().for_each(|link| link.close("offline"));
            }
            for dial in table.dials.values_mut() {
                dial.revision = peers.new_number();
            }
        });
    }
}

impl Peers {
    pub(crate) fn blocks_all(&self) -> bool {
        self.read_table(|table| table.blocks_all)
    }

    /// Why no link with this peer is possible now, if so.
    pub(crate) fn refusal(&self, peer: &PublicKey) -> Option<Refusal> {
        if *peer == self.0.own_key {
            return Some(Refusal::Myself);
        }
        self.read_table(|table| {
            if table.is_blocked(peer) {
                return Some(Refusal::Blocked);
            }
            table.banned.get(peer).filter(|until| **until > Instant::now()).map(|_| Refusal::Banned)
        })
    }

    /// Counts a strike against a peer. Returns whether the peer is banned now.
    pub(crate) fn add_strike(&self, peer: PublicKey) -> bool {
        let now = Instant::now();
        self.change_table(|table| {
            table.banned.retain(|_, until| *until > now);
            table.forget_old_strikes(now);
            if table.strikes.len() >= limits::STRIKE_PEERS_MAX && !table.strikes.contains_key(&peer) {
                table.forget_quietest_peer();
            }
            let cuts = table.strikes.entry(peer).or_default();
            cuts.push_back(now);
            if cuts.len() < limits::STRIKES_MAX {
                return false;
            }
            table.strikes.remove(&peer);
            table.banned.insert(peer, now + limits::BAN);
            table.close_link(&peer, "too many cuts");
            true
        })
    }

    pub(super) fn unblock(&self, peer: &PublicKey) {
        self.change_table(|table| {
            table.blocked.remove(peer);
            // A new revision makes the task that dials this peer try at once, and not go on with a wait from before.
            if let Some(dial) = table.dials.get_mut(peer) {
                dial.revision = self.new_number();
            }
        });
    }
}

impl Table {
    pub(super) fn is_blocked(&self, peer: &PublicKey) -> bool {
        self.blocks_all || self.blocked.contains(peer)
    }

    fn forget_old_strikes(&mut self, now: Instant) {
        self.strikes.retain(|_, cuts| {
            cuts.retain(|cut| now.duration_since(*cut) < limits::STRIKES_WITHIN);
            !cuts.is_empty()
        });
    }

    /// Forgets the strikes of the peer whose last strike is the oldest.
    fn forget_quietest_peer(&mut self) {
        let quietest = self.strikes.iter().min_by_key(|(_, cuts)| cuts.back()).map(|(peer, _)| *peer);
        if let Some(peer) = quietest {
            self.strikes.remove(&peer);
        }
    }
}
