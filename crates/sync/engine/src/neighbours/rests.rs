//! Leaves a device of a large album alone for a while after its link has ended, and longer each time. It may have closed the link
//! because it has enough, and would close the next one too.

use std::collections::BTreeMap;

use crdt::id::PublicKey;

use crate::limits::{REST_MAX_MS, REST_MS};

/// For each device, when its rest ends and how long that is.
#[derive(Default, Clone)]
pub(super) struct Rests(BTreeMap<PublicKey, (u64, u64)>);

impl Rests {
    pub(super) fn begin(&mut self, now: u64, device: PublicKey) {
        self.0.retain(|_, (until, _)| now < *until + REST_MAX_MS);
        let length = self.0.get(&device).map_or(REST_MS, |(_, length)| (2 * length).min(REST_MAX_MS));
        self.0.insert(device, (now + length, length));
    }

    pub(super) fn is_resting(&self, now: u64, device: &PublicKey) -> bool {
        self.0.get(device).is_some_and(|(until, _)| now < *until)
    }
}
