//! Measures how long this machine has known of a purge or a removal, in a way that no single wrong clock can shorten.
//!
//! Time counts while the program runs, by the engine's steady time. The time for which it was off or asleep counts once a
//! *witness*, another member's device, was asked for its clock before and after: then by the lesser of what the two clocks say.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::{HeaderHash, PublicKey};
use serde::{Deserialize, Serialize};

/// Most witnesses that are remembered.
const WITNESSES_MAX: usize = 16;
/// Differences below this many milliseconds come from the network, and are not counted as time off.
const GAP_MIN_MS: u64 = 2_000;

/// What the shell stores, as a whole, and hands back at the next start. An older state only makes the waits longer.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Timers {
    /// Milliseconds that the program has run.
    running: u64,
    /// By the op of each purge in force.
    purges: BTreeMap<HeaderHash, Timer>,
    /// Where the trash expires: by the op that says so, and by the op of each removal.
    trash: BTreeMap<HeaderHash, Timer>,
    witnesses: BTreeMap<PublicKey, Meeting>,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Timer {
    /// `running` when it began.
    since: u64,
    /// Milliseconds since then for which the program did not run.
    off: u64,
    /// Whether the purge's bytes may go.
    is_over: bool,
    /// Whether this home got the purge from another, and did not write it.
    #[serde(default)]
    is_received: bool,
}

/// `running` and both wall clocks when a witness was last asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
struct Meeting {
    running: u64,
    own_ms: u64,
    their_ms: u64,
}

impl Timers {
    pub(super) fn advance(&mut self, ms: u64) {
        self.running = self.running.saturating_add(ms);
    }

    /// Starts the timers of new ops, and forgets all others: a purge that comes into force again waits anew. Returns whether
    /// anything changed.
    pub(super) fn keep(&mut self, purges: &BTreeSet<HeaderHash>, trash: &BTreeSet<HeaderHash>) -> bool {
        let mut has_changed = false;
        for (timers, ops) in [(&mut self.purges, purges), (&mut self.trash, trash)] {
            has_changed |= !timers.keys().eq(ops);
            timers.retain(|op, _| ops.contains(op));
            for op in ops {
                timers.entry(*op).or_insert(Timer { since: self.running, ..Timer::default() });
            }
        }
        has_changed
    }

    /// Starts the timer of a purge that this home did not write, unless it has one. Returns whether it is new.
    pub(super) fn start_received(&mut self, op: HeaderHash) -> bool {
        let is_new = !self.purges.contains_key(&op);
        self.purges.entry(op).or_insert(Timer { since: self.running, is_received: true, ..Timer::default() });
        is_new
    }

    pub(super) fn is_received(&self, purge: &HeaderHash) -> bool {
        self.purges.get(purge).is_some_and(|timer| timer.is_received)
    }

    pub(super) fn purge_age(&self, op: &HeaderHash) -> u64 {
        self.age(self.purges.get(op))
    }

    pub(super) fn trash_age(&self, op: &HeaderHash) -> u64 {
        self.age(self.trash.get(op))
    }

    fn age(&self, timer: Option<&Timer>) -> u64 {
        timer.map_or(0, |timer| self.running.saturating_sub(timer.since).saturating_add(timer.off))
    }

    pub(super) fn is_over(&self, purge: &HeaderHash) -> bool {
        self.purges.get(purge).is_some_and(|timer| timer.is_over)
    }

    pub(super) fn end(&mut self, purge: &HeaderHash) {
        self.purges.entry(*purge).and_modify(|timer| timer.is_over = true);
    }

    /// Whether the time matters to anything.
    pub fn is_any_running(&self) -> bool {
        !self.trash.is_empty() || self.purges.values().any(|timer| !timer.is_over)
    }

    pub(super) fn meet(&mut self, witness: PublicKey, own_ms: u64, their_ms: u64) {
        if let Some(last) = self.witnesses.get(&witness).copied() {
            let passed = own_ms.saturating_sub(last.own_ms).min(their_ms.saturating_sub(last.their_ms));
            let off = passed.saturating_sub(self.running.saturating_sub(last.running));
            if off >= GAP_MIN_MS {
                // A timer that began after the last meeting may have begun after the gap too.
                let timers = self.purges.values_mut().chain(self.trash.values_mut());
                timers
                    .filter(|it| it.since < last.running)
                    .for_each(|it| it.off = it.off.saturating_add(off));
                // The others would testify to the same gap again.
                self.witnesses.clear();
            }
        }
        self.witnesses.insert(witness, Meeting { running: self.running, own_ms, their_ms });
        if self.witnesses.len() > WITNESSES_MAX {
            let oldest =
                self.witnesses.iter().min_by_key(|(_, meeting)| meeting.running).map(|(key, _)| *key);
            self.witnesses.retain(|key, _| Some(*key) != oldest);
        }
    }
}
