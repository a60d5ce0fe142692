//! Chooses a device's *neighbours* in a large album: the few devices with which it keeps links.
//!
//! All devices stand in three *rings*, each in another order that follows from their keys. In each ring and each direction, a device
//! wants links with the next ones, up to the first that answers. That makes a random graph in which each has six neighbours and
//! any two are few links apart (Law and Siu, Distributed Construction of Random Expander Networks, 2003).
//!
//! Nothing is negotiated, and both ends of a link want it, which a way through two home routers needs. The devices in between stay
//! wanted, so one that comes back is found, and a cut heals. The third ring changes with the clock, so that cheats cannot
//! keep a device to themselves.

use crdt::id::PublicKey;

use crate::limits::{ALONE_REACH_MS, REACH_MS, RING_MS};

const RINGS: usize = 3;

#[derive(Default, Clone)]
pub(super) struct Rings {
    /// The other devices in each ring's order, beginning after this one.
    rings: [Vec<PublicKey>; RINGS],
    /// For which period of the clock the last ring was made; `None` if the rings have to be made.
    period: Option<u64>,
    /// For each ring, both directions.
    walks: [[Walk; 2]; RINGS],
}

/// The search for a neighbour in one direction.
#[derive(Default, Clone, Copy)]
struct Walk {
    /// How many devices are tried.
    reach: usize,
    /// When that was set.
    since: u64,
}

/// A device's place in the ring with this salt: the finaliser of SplitMix64 over the first eight bytes of its key.
fn place(salt: u64, device: &PublicKey) -> u64 {
    let key = u64::from_le_bytes(std::array::from_fn(|index| device.0[index]));
    let mixed = key ^ salt.wrapping_mul(0x9e37_79b9_7f4a_7c15);
    let mixed = (mixed ^ (mixed >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    mixed ^ (mixed >> 31)
}

impl Rings {
    pub(super) fn on_other_devices(&mut self) {
        self.period = None;
    }

    /// Puts the devices in order, if they or the period have changed.
    pub(super) fn arrange(&mut self, me: &PublicKey, devices: &[PublicKey], wall_ms: u64) {
        let period = wall_ms / RING_MS;
        match self.period.replace(period) {
            Some(before) if before == period => return,
            Some(_) => self.walks[RINGS - 1] = Default::default(),
            None => {}
        }
        for (ring, salt) in self.rings.iter_mut().zip([0, 1, 2 + period]) {
            *ring = devices.to_vec();
            ring.sort_by_cached_key(|device| place(salt, device).wrapping_sub(place(salt, me)));
        }
    }

    /// The devices in an order that differs from device to device.
    pub(super) fn in_order(&self) -> &[PublicKey] {
        &self.rings[0]
    }

    /// Adds the wanted devices, and returns whether each search has ended. `is_alone`: no linked device answers.
    pub(super) fn walk(
        &mut self,
        now: u64,
        is_alone: bool,
        answers: impl Fn(&PublicKey) -> bool,
        wanted: &mut Vec<PublicKey>,
    ) -> bool {
        let mut have_ended = true;
        for (ring, walks) in self.rings.iter().zip(&mut self.walks) {
            for (walk, is_forward) in walks.iter_mut().zip([true, false]) {
                let device_at = |step: usize| ring[if is_forward { step } else { ring.len() - 1 - step }];
                walk.reach = walk.reach.min(ring.len());
                match (0..walk.reach).position(|step| answers(&device_at(step))) {
                    Some(step) => *walk = Walk { reach: step + 1, since: now },
                    None if walk.reach == ring.len() => {}
                    None => {
                        have_ended = false;
                        let wait = if is_alone { ALONE_REACH_MS } else { REACH_MS };
                        if walk.reach == 0 || now >= walk.since + wait {
                            *walk = Walk { reach: (2 * walk.reach).clamp(1, ring.len()), since: now };
                        }
                    }
                }
                wanted.extend((0..walk.reach).map(device_at));
            }
        }
        have_ended
    }
}
