//! Decides when the next *round* starts: the comparison of an album with one peer, by which this device gets the *ops*
//! (signed edits) that it has missed. A round begins with a `hello`, in which both tell their *roots*, hashes of their
//! copies of the album.
//!
//! | after | the next round starts |
//! |---|---|
//! | a sign of a difference, or a new link | when the caller of [`Engine::sync_by`] says |
//! | a round that brought new ops | at once |
//! | any other round | after about [`ROUND_MS`], together with those of other albums |
//! | a failed round | after about [`RETRY_MS`], doubled with each failure up to [`ROUND_MS`] |
//!
//! A round has two times. `due_at` is when it should start. `not_before` holds it back while the peer is *left alone*:
//! after a failure, or after several rounds that found a difference and brought nothing. So a broken or lying peer
//! cannot keep this device busy.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, Digest, PublicKey};

use super::{HeadsRoots, Round};
use crate::Engine;
use crate::limits::{FREE_ROUNDS, RETRY_MS, ROUND_MS, SETTLE_MS};
use crate::membership::Membership;
use crate::replica::Roots;

/// Most rounds with one peer that are planned for the same moment. Other requests wait behind them.
const ROUNDS_TOGETHER_MAX: usize = 32;

/// One of the `planned` times that a further round can share, so that idle devices do not wake each other for each album. It is
/// [`ROUND_MS`] from now, ± a quarter.
fn shared_time(now: u64, planned: impl Iterator<Item = u64>) -> Option<u64> {
    let allowed = (now + ROUND_MS * 3 / 4)..=(now + ROUND_MS * 5 / 4);

    let mut counts: BTreeMap<u64, usize> = BTreeMap::new();
    for time in planned.filter(|time| allowed.contains(time)) {
        *counts.entry(time).or_default() += 1;
    }
    counts.into_iter().rfind(|(_, count)| *count < ROUNDS_TOGETHER_MAX).map(|(time, _)| time)
}

impl Engine {
    /// Starts the rounds that are due. Those with former members are dropped.
    pub(crate) fn sync_due(&mut self, now: u64) {
        for (peer, album) in self.links.due_rounds(now) {
            match self.membership(&peer, &album) {
                Some(Membership::Member | Membership::Unknown) => self.send_hello(now, peer, album),
                Some(Membership::Former) | None => self.links.forget_round(&peer, album),
            }
        }
    }

    /// Plans a round with this peer at `time` at the latest, or as soon as the peer is no longer left alone.
    pub(crate) fn sync_by(&mut self, time: u64, album: AlbumId, peer: PublicKey) {
        if !self.config.anti_entropy {
            return;
        }
        if let Some(round) = self.links.round_or_new(&peer, album) {
            let time = time.max(round.not_before);
            round.due_at = Some(round.due_at.map_or(time, |due_at| due_at.min(time)));
        }
    }

    /// Plans a round with every linked member now, and starts to ask them for image files.
    pub(crate) fn sync_with_members(&mut self, now: u64, album: AlbumId) {
        for peer in self.linked_members(&album) {
            self.sync_by(now, album, peer);
            self.start_sharing(now, peer, album);
        }
    }

    /// Compares with every linked member now, even with those that are left alone, and asks them again for missing
    /// image files. [`Engine::standing`] tells how it goes.
    pub fn compare(&mut self, now: u64, album: AlbumId) {
        for peer in self.linked_members(&album) {
            if let Some(round) = self.links.round(&peer, album) {
                round.not_before = 0;
            }
            self.sync_by(now, album, peer);
            if let Some(round) = self.links.round(&peer, album) {
                round.needs_comparison = true;
            }
            self.start_sharing(now, peer, album);
        }
        self.ask_again(now, album);
        self.sync_due(now);
        self.fetch_due(now);
    }

    /// Makes sure that there are rounds with a linked peer which is known to have the album. An owner needs this when only the
    /// beginning of the history has arrived: it gives them their role, but does not name the peer's user yet. Returns `false` if
    /// the peer is not linked or no member any more.
    pub fn keep_pulling(&mut self, now: u64, album: AlbumId, peer: PublicKey) -> bool {
        if matches!(self.membership(&peer, &album), Some(Membership::Former) | None) {
            return false;
        }
        if self.links.round_state(&peer, &album).is_none() {
            self.sync_by(now, album, peer);
            self.sync_due(now);
        }
        true
    }

    /// A peer began a round of its own and told its roots. If they differ from ours, we start one too, since a round
    /// only fetches. But not if our last round ended with just this difference: two peers would wake each other for
    /// ever.
    pub(crate) fn on_hello(&mut self, now: u64, peer: PublicKey, album: AlbumId, their_roots: Roots) {
        let Some(replica) = self.albums.get(&album) else { return };
        let our_roots = replica.roots();
        if !self.config.anti_entropy {
            return;
        }
        self.retry_sooner(now, peer, album);
        let Some(round) = self.links.round_or_new(&peer, album) else { return };
        round.their_roots = Some(their_roots);
        if our_roots == their_roots {
            round.fruitless_rounds = 0;
            round.not_before = 0;
            return self.note_equal_heads(album, peer);
        }
        let difference = HeadsRoots { ours: our_roots.heads, theirs: their_roots.heads };
        if round.last_difference != Some(difference) {
            self.sync_by(now, album, peer);
        }
    }

    /// A peer sent something about an album. If it refused us before, it may have learned meanwhile that we are a
    /// member. So the next round starts soon.
    pub(crate) fn retry_sooner(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        self.transfer.ask_stock_sooner(now, &peer, &album);
        if let Some(round) = self.links.round(&peer, album).filter(|round| round.failures > 0) {
            round.not_before = round.not_before.min(now + SETTLE_MS);
            round.due_at = round.due_at.map(|due_at| due_at.min(round.not_before));
        }
    }

    /// Ends a round that has nothing left to ask, or has asked enough, and plans the next one.
    pub(super) fn end_round(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        let own_time = now + self.jitter(ROUND_MS);
        let next_round_at = shared_time(now, self.links.round_times(peer)).unwrap_or(own_time);
        let keeps_syncing = self.keeps_syncing(&peer, &album);
        let Some(replica) = self.albums.get(&album) else { return };
        let our_heads = replica.album.heads_root();
        let Some(round) = self.links.round(&peer, album) else { return };
        round.note_end(now, our_heads);
        if round.new_ops > 0 {
            round.due_at = Some(now);
            // Other peers may lack these ops too. Without this hint they would find out only when their next round is
            // due.
            self.publish_hint(album);
        } else if keeps_syncing {
            // A round may have been asked for while this one ran.
            let asked_for_at = round.due_at.map(|due_at| due_at.max(round.not_before));
            round.due_at = Some(asked_for_at.map_or(next_round_at, |due_at| due_at.min(next_round_at)));
        } else {
            self.links.forget_round(&peer, album);
        }
    }

    /// Ends a round whose request was refused, broke off or got a bad answer, and plans the next try.
    pub(crate) fn fail_round(&mut self, now: u64, peer: PublicKey, album: AlbumId) {
        let keeps_syncing = self.keeps_syncing(&peer, &album);
        let failures = self.links.round_state(&peer, &album).map_or(0, |round| round.failures);
        // 2, 4, 8, 16 s, then as often as any round.
        let wait = self.jitter((RETRY_MS << failures.min(8)).min(ROUND_MS));
        if !keeps_syncing {
            return self.links.forget_round(&peer, album);
        }
        if let Some(round) = self.links.round(&peer, album) {
            round.request = None;
            round.failures = failures + 1;
            round.not_before = now + wait;
            round.due_at = Some(round.not_before);
        }
    }
}

impl Round {
    /// Notes how a round has ended, and whether the peer is left alone now. `our_heads` is our root after it.
    fn note_end(&mut self, now: u64, our_heads: Digest) {
        self.request = None;
        self.needs_comparison = false;
        self.failures = 0;
        self.last_difference =
            self.their_roots.map(|theirs| HeadsRoots { ours: our_heads, theirs: theirs.heads });
        let is_equal = self.their_roots.is_some_and(|theirs| theirs.heads == our_heads);
        self.fruitless_rounds = if is_equal || self.new_ops > 0 { 0 } else { self.fruitless_rounds + 1 };
        self.not_before = if self.fruitless_rounds > FREE_ROUNDS { now + RETRY_MS } else { 0 };
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_share_a_time_that_is_allowed_and_not_full() {
        assert_eq!(shared_time(1_000, [1_300, 23_499, 38_501].into_iter()), None);
        assert_eq!(shared_time(1_000, [1_300, 29_000].into_iter()), Some(29_000));
        assert_eq!(shared_time(1_000, [29_000; ROUNDS_TOGETHER_MAX].into_iter()), None);
    }
}
