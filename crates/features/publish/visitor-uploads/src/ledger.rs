//! What the publisher's home keeps of a link's answers: its secrets, what became of each answer, and what visitors were offered.

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use publish_format::Random;
use rand::Rng as _;
use serde::{Deserialize, Serialize};

use crate::{Allowance, Outcome, Secrets, Sender, Waiting, WaitingFile};

/// How many answers that have arrived are remembered, so that a copy of their pieces adds nothing.
const ARRIVED_MAX: usize = 100_000;
/// Refusals are counted apart, because anybody can cause any number of them.
const REFUSED_MAX: usize = 1_000;
/// How many of those that have arrived have a receipt in the offer.
const ARRIVED_RECEIPTS_MAX: usize = 4_000;
/// How many refused files are remembered by name.
const NAMED_REFUSALS_MAX: usize = 100;

/// It has the private key: without it, what waits in the storage cannot be read.
#[derive(Serialize, Deserialize)]
pub struct Ledger {
    pub(crate) secrets: Secrets,
    /// The folder below `in/` to which senders write, unless the storage is a bucket.
    pub(crate) folder: String,
    /// By id, with a number that grows with each.
    settled: BTreeMap<String, (u64, Outcome)>,
    last_number: u64,
    pub(crate) waiting: Waiting,
    pub(crate) counts: Counts,
    pub(crate) offered: Offered,
    /// When the link was opened or last had a new piece, in milliseconds since 1970 by this computer's clock.
    pub(crate) active_at: u64,
    #[serde(default)]
    refusals: Vec<Refusal>,
}

/// A file that did not get into the album. Its texts are as the visitor has sent them.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// The name that its sender has typed.
    pub sender: String,
    /// The name of the file.
    pub name: String,
    /// Why it was refused.
    pub reason: Outcome,
}

/// What a link has taken in so far.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Counts {
    /// Photos and films that have arrived.
    pub files: u64,
    /// What those count against the allowance.
    pub bytes: u64,
    /// Comments and hearts that have arrived.
    pub comments: u64,
    /// Answers that were refused.
    pub refused: u64,
}

/// What the offer in the storage tells visitors.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Offered {
    pub allowance: Allowance,
    /// The link's own end, as it was then.
    pub until_ms: Option<u64>,
    /// In seconds since 1970 by the storage's clock.
    pub closes: u64,
    pub sets: Vec<SlotSet>,
    /// A digest of the key that has signed the sets, and has passed the probe.
    pub signed_by: String,
    /// In milliseconds since 1970 by this computer's clock. 0 asks for a renewal.
    pub renewed_at: u64,
    /// Whether the storage lacks some of this, or some receipts.
    pub is_outdated: bool,
}

/// The signatures of all slots of a bucket for one week.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct SlotSet {
    /// Its name in the link's folder.
    pub file: String,
    /// In seconds since 1970.
    pub from: u64,
    pub query: String,
}

impl Ledger {
    /// That of a link which has taken no answers yet.
    pub fn new(random: &mut dyn Random) -> Self {
        Ledger {
            secrets: Secrets::new(random),
            folder: HEXLOWER.encode(&random.r#gen::<[u8; 16]>()),
            settled: BTreeMap::new(),
            last_number: 0,
            waiting: Waiting::default(),
            counts: Counts::default(),
            offered: Offered::default(),
            active_at: 0,
            refusals: Vec::new(),
        }
    }

    /// Reads what [`crate::Recipient::keep_ledger`] was given. `None` if that is damaged.
    pub fn parse(json: &[u8]) -> Option<Self> {
        serde_json::from_slice::<Ledger>(json).ok().filter(|ledger| ledger.secrets.lock().is_some())
    }

    /// What has come so far.
    pub fn counts(&self) -> Counts {
        self.counts
    }

    /// The files of which pieces were in the storage at the last visit.
    pub fn waiting(&self) -> &Waiting {
        &self.waiting
    }

    /// When the link stops taking answers unless it is visited again, in milliseconds since 1970.
    pub fn closes_ms(&self) -> u64 {
        self.offered.closes.saturating_mul(1000)
    }

    /// When the link was opened or last had a new piece, in milliseconds since 1970.
    pub fn active_at(&self) -> u64 {
        self.active_at
    }

    /// The files that were refused last, the oldest first.
    pub fn refusals(&self) -> &[Refusal] {
        &self.refusals
    }

    /// What each of the complete files would cost that wait because the allowance has no room for them.
    pub fn over_limit(&self) -> impl Iterator<Item = u64> {
        let complete =
            self.waiting.files().values().filter(|file| file.is_complete() && file.allowed_bytes > 0);
        complete.filter(|file| !self.has_room_for(file, 0)).map(WaitingFile::cost)
    }

    /// Whether the allowance has room for a complete file, if `reserved` bytes of it are about to be used.
    pub(crate) fn has_room_for(&self, file: &WaitingFile, reserved: u64) -> bool {
        file.cost() <= file.allowed_bytes.saturating_sub(self.counts.bytes + reserved)
    }

    pub(crate) fn note_refusal(&mut self, sender: &Sender, name: &str, reason: Outcome) {
        if self.refusals.len() >= NAMED_REFUSALS_MAX {
            self.refusals.remove(0);
        }
        self.refusals.push(Refusal { sender: sender.name.clone(), name: name.to_owned(), reason });
    }

    pub(crate) fn is_settled(&self, id: &str) -> bool {
        self.settled.contains_key(id)
    }

    pub(crate) fn settle(&mut self, id: &str, outcome: Outcome) {
        self.last_number += 1;
        self.settled.insert(id.to_owned(), (self.last_number, outcome));
        self.counts.refused += u64::from(outcome != Outcome::Arrived);
        self.offered.is_outdated = true;
    }

    /// Forgets the oldest of what is too much.
    pub(crate) fn trim(&mut self) {
        let is_kept = self.newest(ARRIVED_MAX);
        self.settled.retain(|_, entry| is_kept(*entry));
    }

    pub(crate) fn receipts(&self) -> BTreeMap<&str, Outcome> {
        let is_told = self.newest(ARRIVED_RECEIPTS_MAX);
        let told = self.settled.iter().filter(|(_, entry)| is_told(**entry));
        told.map(|(id, (_, outcome))| (id.as_str(), *outcome)).collect()
    }

    /// Tells whether an entry is among the newest `arrived_max` that have arrived, or the newest refusals.
    fn newest(&self, arrived_max: usize) -> impl Fn((u64, Outcome)) -> bool + use<> {
        let first_number = |has_arrived: bool, count: usize| {
            let alike =
                self.settled.values().filter(|(_, outcome)| (*outcome == Outcome::Arrived) == has_arrived);
            let mut numbers: Vec<u64> = alike.map(|(number, _)| *number).collect();
            numbers.sort_unstable();
            numbers.len().checked_sub(count).map_or(0, |position| numbers[position])
        };
        let first_arrived = first_number(true, arrived_max);
        let first_refused = first_number(false, REFUSED_MAX);

        move |(number, outcome)| {
            number >= if outcome == Outcome::Arrived { first_arrived } else { first_refused }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flood_of_refusals_pushes_out_no_receipt_of_what_has_arrived() {
        let mut ledger = Ledger::new(&mut rand::rngs::OsRng);
        for number in 0..=ARRIVED_MAX {
            ledger.settle(&format!("arrived {number}"), Outcome::Arrived);
        }
        for number in 0..=REFUSED_MAX {
            ledger.settle(&format!("refused {number}"), Outcome::NoPicture);
        }
        ledger.trim();

        assert!(!ledger.is_settled("arrived 0") && ledger.is_settled("arrived 1"));
        assert!(!ledger.is_settled("refused 0") && ledger.is_settled("refused 1"));
        let receipts = ledger.receipts();
        assert_eq!(receipts.len(), ARRIVED_RECEIPTS_MAX + REFUSED_MAX);
        assert_eq!(receipts[format!("arrived {ARRIVED_MAX}").as_str()], Outcome::Arrived);
    }
}
