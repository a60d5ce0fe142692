//! Counts what this node has refused from others, by sender and by *kind*, a word such as `op_signature` (see `kind_lists`).
//!
//! Every part of the node reports to [`Node::note_refusal`]. That counts the refusal, writes a line to the log now and then, and
//! disconnects a device that sends too many *faults*: the kinds that no honest program causes. Faults work like a leaky bucket: 64
//! fit in, and one drains each second. Commands read the counts by [`Refusals::totals`] and [`Node::refused_from`].
//!
//! A member may ask for bytes at full speed, with eight requests at once. An honest program whose bug looks like a fault is
//! disconnected too, and is kept away for an hour after the third time.

mod kind_lists;

use std::collections::BTreeMap;

use crdt::id::PublicKey;
use serde::{Deserialize, Serialize};

use crate::run::Node;
use kind_lists::{CENTRAL_KINDS, FAULTS, MISUNDERSTANDINGS, UNENTERED, is_worth_warning};

pub use kind_lists::{is_harmless, kinds};

/// How often each kind was refused from one device, as replies show it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RefusedFrom {
    pub user: String,
    /// Device key, hex.
    pub device: String,
    pub kinds: BTreeMap<String, u64>,
}

/// Largest number of devices to count separately. What others send is counted without a sender.
const DEVICES_MAX: usize = 256;
/// How many faults a device may send in a row. After one more it is disconnected.
const FAULTS_BURST: u64 = 64;
/// One fault is forgiven in this time, in milliseconds.
const FAULT_FORGIVEN_MS: u64 = 1000;

#[derive(Default)]
pub struct Refusals {
    /// Under `None` is what came from strangers, from the central, and from devices that are too many to count apart.
    senders: BTreeMap<Option<PublicKey>, SenderCounts>,
    /// What the network layer (`net::Net`, the *guard*) has counted during earlier logins. Each login starts a new one, at zero.
    ended_guards: BTreeMap<&'static str, u64>,
    /// Counts of the [`MISUNDERSTANDINGS`], also for devices that were strangers then.
    misunderstandings: BTreeMap<PublicKey, BTreeMap<&'static str, u64>>,
}

/// What was refused from one sender.
#[derive(Default)]
struct SenderCounts {
    kinds: BTreeMap<&'static str, u64>,
    /// Faults that were not forgiven yet at `forgiven_until_ms`.
    faults: u64,
    forgiven_until_ms: u64,
    /// The device was disconnected and is not linked again. Messages that were still on their way then do not count as
    /// further faults.
    is_cut: bool,
}

impl SenderCounts {
    /// Adds to the count of a kind. Returns the new count if it is the first, or has more digits than before.
    fn add(&mut self, kind: &'static str, count: u64) -> Option<u64> {
        let total = self.kinds.entry(kind).or_default();
        let total_before = *total;
        *total += count;
        let has_more_digits = total_before == 0 || total_before.ilog10() < total.ilog10();
        has_more_digits.then_some(*total)
    }

    /// Forgives one fault for each whole [`FAULT_FORGIVEN_MS`] that has passed.
    fn forgive_faults(&mut self, now_ms: u64) {
        let forgiven = now_ms.saturating_sub(self.forgiven_until_ms) / FAULT_FORGIVEN_MS;
        self.faults = self.faults.saturating_sub(forgiven);
        self.forgiven_until_ms += forgiven * FAULT_FORGIVEN_MS;
    }
}

/// What has to be done about a refusal.
#[derive(Debug, PartialEq, Eq)]
struct Consequence {
    /// The count so far, if it is worth a line in the log: the first time, and each power of ten.
    count_to_log: Option<u64>,
    /// Whether this was one fault too many, so that the device has to be disconnected.
    must_cut: bool,
}

impl Refusals {
    fn note(
        &mut self,
        now_ms: u64,
        kind: &'static str,
        sender: Option<PublicKey>,
        count: u64,
    ) -> Consequence {
        debug_assert!(kinds().any(|known| known == kind), "{kind}");
        let is_counted_apart = self.senders.len() < DEVICES_MAX || self.senders.contains_key(&sender);
        let sender = sender.filter(|_| is_counted_apart);
        let counts = self.senders.entry(sender).or_default();
        let count_to_log = counts.add(kind, count);
        counts.forgive_faults(now_ms);
        if sender.is_none() || counts.is_cut || !FAULTS.contains(&kind) {
            return Consequence { count_to_log, must_cut: false };
        }
        counts.faults += count;
        counts.is_cut = counts.faults > FAULTS_BURST;
        Consequence { count_to_log, must_cut: counts.is_cut }
    }

    /// Called when a device is linked: its faults are counted from zero.
    pub(crate) fn reset_faults(&mut self, device: PublicKey) {
        if let Some(counts) = self.senders.get_mut(&Some(device)) {
            (counts.faults, counts.is_cut) = (0, false);
        }
    }

    /// Called at a logout, with the last counts of the guard that ends.
    pub(crate) fn add_ended_guard(&mut self, counters: &BTreeMap<&'static str, u64>) {
        for kind in net::REFUSED_KINDS {
            if let Some(count) = counters.get(kind) {
                *self.ended_guards.entry(kind).or_default() += count;
            }
        }
    }

    /// How often each kind was refused. The guard counts all that it refuses, but reports only some of it to the node. So its own
    /// kinds are taken from its counters (`present_guard`), and all others from what was noted here.
    pub fn totals(&self, present_guard: &BTreeMap<&'static str, u64>) -> BTreeMap<String, u64> {
        let count_of = |kind| match net::REFUSED_KINDS.contains(&kind) {
            true => {
                [&self.ended_guards, present_guard].into_iter().filter_map(|counts| counts.get(kind)).sum()
            }
            false => self.senders.values().filter_map(|counts| counts.kinds.get(kind)).sum(),
        };
        kinds().map(|kind| (kind.to_owned(), count_of(kind))).filter(|(_, count)| *count > 0).collect()
    }
}

/// What was refused by kind and by device, without the misunderstandings with devices that are members' by now.
pub fn refusals(node: &Node) -> (BTreeMap<String, u64>, Vec<RefusedFrom>) {
    let counters = node.net.as_ref().map(net::Net::counters).unwrap_or_default();
    let (mut totals, mut from) = (node.refusals.totals(&counters), node.refused_from());
    totals.remove(UNENTERED);
    for (device, counts) in &node.refusals.misunderstandings {
        let known = node.known_devices.get(device);
        if known.is_some_and(|known| node.gate.admits(&known.certificate) && !node.is_blocked(device, known))
        {
            for (kind, count) in counts {
                totals.entry((*kind).to_owned()).and_modify(|total| *total = total.saturating_sub(*count));
            }
            for from in from.iter_mut().filter(|from| from.device == device.hex()) {
                from.kinds.retain(|kind, _| !counts.contains_key(&**kind));
            }
        }
    }
    totals.retain(|_, count| *count > 0);
    from.retain(|from| !from.kinds.is_empty());
    (totals, from)
}

impl Node {
    /// Notes that something was refused: counts it, warns the first time, and disconnects a device that sends too many
    /// faults.
    pub fn note_refusal(&mut self, kind: &'static str, sender: Option<PublicKey>, count: u64, detail: &str) {
        let misunderstandings = &mut self.refusals.misunderstandings;
        if let Some(device) = sender.filter(|_| MISUNDERSTANDINGS.contains(&kind))
            && (misunderstandings.len() < DEVICES_MAX || self.readable.known_devices.contains_key(&device))
        {
            *misunderstandings.entry(device).or_default().entry(kind).or_default() += count;
        }
        // Strangers can use any number of keys, so only members' devices are counted by name.
        let sender = sender.filter(|device| self.known_devices.contains_key(device));
        let consequence = self.refusals.note(self.now(), kind, sender, count);
        if let Some(count) = consequence.count_to_log {
            let who = match sender {
                Some(device) => self.name_of_device(&device),
                None if CENTRAL_KINDS.contains(&kind) => "the central".to_owned(),
                None => "somebody".to_owned(),
            };
            match is_worth_warning(kind, count) {
                true => tracing::warn!("refused {kind} from {who} ({count} so far) {detail}"),
                false => tracing::debug!("refused {kind} from {who} ({count} so far) {detail}"),
            }
        }
        if consequence.must_cut
            && let (Some(peer), Some(net)) = (sender, &self.net)
        {
            net.cut(peer, &format!("more than {FAULTS_BURST} faults, the last {kind}"));
        }
    }

    /// Counts what the engine has refused since the last call.
    pub(crate) fn note_engine_refusals(&mut self) {
        for ((kind, from), count) in self.engine.take_refused() {
            self.note_refusal(kind, from, count, "");
        }
    }

    /// What was refused by device, the worst first.
    pub fn refused_from(&self) -> Vec<RefusedFrom> {
        let devices = self.refusals.senders.iter().filter_map(|(device, counts)| Some(((*device)?, counts)));
        let refused_from = devices.map(|(device, counts)| RefusedFrom {
            user: self.name_of_device(&device),
            device: device.hex(),
            kinds: counts.kinds.iter().map(|(kind, count)| ((*kind).to_owned(), *count)).collect(),
        });
        let mut refused_from: Vec<RefusedFrom> = refused_from.collect();
        refused_from.sort_by_key(|from| std::cmp::Reverse(from.kinds.values().sum::<u64>()));
        refused_from
    }

    fn name_of_device(&self, device: &PublicKey) -> String {
        let user = self.known_devices.get(device).map(|known| known.certificate.user());
        user.map_or_else(|| device.hex(), |user| self.name_of(&user))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::access::refused::kind_lists::{EXPECTED, EXPECTED_MAX};

    const BOB: Option<PublicKey> = Some(PublicKey([7; 32]));

    /// A user who reads a kind in `/status` finds it in docs/reference/errors.md, which has no other.
    #[test]
    fn every_kind_is_documented_once() {
        let text = std::fs::read_to_string(concat!(
            env!("CARGO_MANIFEST_DIR"),
            "/../../../docs/reference/errors.md"
        ))
        .unwrap();
        let (_, table) = text.split_once("## What was refused").unwrap();
        let (table, _) = table.split_once("\n## ").unwrap_or((table, ""));
        let rows = table.lines().filter_map(|line| line.strip_prefix("| `"));
        let mut documented: Vec<&str> = rows.map(|row| row.split('`').next().unwrap()).collect();
        let mut known: Vec<&str> = kinds().collect();
        documented.sort_unstable();
        known.sort_unstable();
        assert_eq!(documented, known);
        known.dedup();
        assert_eq!(documented.len(), known.len(), "one vocabulary");
        assert!(FAULTS.iter().all(|fault| known.contains(fault)));
        let is_word = |c: char| c.is_ascii_lowercase() || c == '_';
        assert!(known.iter().all(|kind| kind.chars().all(is_word)));
    }

    #[test]
    fn a_kind_is_logged_once_and_then_at_each_power_of_ten() {
        let mut refusals = Refusals::default();
        let mut count_to_log = |count| refusals.note(0, "gossip_denied", BOB, count).count_to_log;
        assert_eq!(count_to_log(1), Some(1));
        assert_eq!((0..8).filter_map(|_| count_to_log(1)).count(), 0);
        assert_eq!(count_to_log(1), Some(10));
        assert_eq!(count_to_log(89), None);
        assert_eq!(count_to_log(1), Some(100));
        // Another device, or an unknown sender, is counted separately.
        assert_eq!(refusals.note(0, "gossip_denied", None, 3).count_to_log, Some(3));
        assert_eq!(refusals.totals(&BTreeMap::new())["gossip_denied"], 103);
    }

    /// Two peers that start one after the other refuse each other for a moment. That is no warning; an attack goes on.
    #[test]
    fn refusals_that_every_start_causes_are_no_warning_until_they_go_on() {
        let mut refusals = Refusals::default();
        let mut warned = |kind, count| {
            let sum = refusals.note(0, kind, BOB, count).count_to_log;
            sum.is_some_and(|sum| is_worth_warning(kind, sum))
        };
        assert!(!warned("unknown_key", 1) && !warned("unknown_key", EXPECTED_MAX - 1));
        assert!(warned("unknown_key", 1), "one past it");
        assert!(!warned("request_denied", 1));
        assert!(warned("op_signature", 1));
        assert!(EXPECTED.iter().all(|kind| !FAULTS.contains(kind) && kinds().any(|known| known == *kind)));
    }

    #[test]
    fn one_fault_after_sixty_four_ends_the_link() {
        let mut refusals = Refusals::default();
        let bob = BOB.unwrap();
        let cut = |refusals: &mut Refusals, now, kind, count| refusals.note(now, kind, BOB, count).must_cut;
        assert!(!cut(&mut refusals, 0, "op_signature", FAULTS_BURST));
        // One fault is forgiven after a second. What a newer program may send is no fault.
        assert!(!cut(&mut refusals, FAULT_FORGIVEN_MS, "op_signature", 1));
        assert!(!cut(&mut refusals, FAULT_FORGIVEN_MS, "op_version", 1_000_000));
        assert!(cut(&mut refusals, FAULT_FORGIVEN_MS, "gossip_form", 1));
        // The messages that were still on their way cause one disconnection, not three; the next connection begins from
        // zero.
        assert!(!cut(&mut refusals, FAULT_FORGIVEN_MS, "op_signature", 1000));
        refusals.reset_faults(bob);
        assert!(!cut(&mut refusals, FAULT_FORGIVEN_MS, "op_signature", FAULTS_BURST));
        assert!(cut(&mut refusals, FAULT_FORGIVEN_MS, "op_signature", 1));
        // An unknown sender cannot be disconnected.
        assert!(!refusals.note(0, "op_signature", None, 1000).must_cut);
    }

    #[test]
    fn only_so_many_devices_are_counted_apart() {
        let mut refusals = Refusals::default();
        let device = |n: usize| {
            let mut key = [1; 32];
            key[..8].copy_from_slice(&n.to_be_bytes());
            Some(PublicKey(key))
        };
        for n in 0..=DEVICES_MAX {
            refusals.note(0, "gossip_denied", device(n), 1);
        }
        assert!(refusals.senders.contains_key(&device(DEVICES_MAX - 1)));
        assert!(!refusals.senders.contains_key(&device(DEVICES_MAX)), "one past is counted without a name");
        assert_eq!(refusals.totals(&BTreeMap::new())["gossip_denied"], DEVICES_MAX as u64 + 1);
        refusals.note(0, "gossip_denied", device(3), 1);
        assert_eq!(refusals.senders[&device(3)].kinds["gossip_denied"], 2);
    }

    /// Logging out and in again starts a new guard; what the former counted stays.
    #[test]
    fn the_counts_of_an_ended_guard_stay() {
        let mut refusals = Refusals::default();
        let counted = BTreeMap::from([("hello", 3), ("dial_failed", 9)]);
        refusals.note(0, "hello", None, 1);
        assert_eq!(refusals.totals(&counted), BTreeMap::from([("hello".to_owned(), 3)]));
        refusals.add_ended_guard(&counted);
        let counted = BTreeMap::from([("hello", 2)]);
        assert_eq!(refusals.totals(&counted)["hello"], 5);
    }
}
