//! Tests of [`Crew`] in a simulated world: its devices are slow, crash, freeze, lose their link, are busy or send wrong results. Each
//! seed gives another world, and always the same one.

use std::collections::{BTreeMap, VecDeque};

use crdt::id::PublicKey;
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;

use crate::limits::*;
use crate::{Action, Crew, Event, PartId};

/// The world goes on in steps of this many milliseconds.
const TICK_MS: u64 = 100;
/// Interval between two signs of life of a device, in milliseconds.
const PROGRESS_INTERVAL_MS: u64 = 500;
/// Parts that a device takes at once.
const PARTS_AT_ONCE: usize = 2;
/// Longest check of a result, in milliseconds. It is longer than a device may be silent.
const CHECK_MS_MAX: u64 = SILENCE_MAX_MS + 1_000;

#[derive(Debug, Clone, Copy, PartialEq)]
enum Behaviour {
    Honest,
    /// It ends at this time. If its link does not end with it, the crew only notices the silence.
    Crashes {
        at_ms: u64,
        ends_link: bool,
    },
    /// It is silent for a time, and then continues where it stopped.
    Freezes {
        from_ms: u64,
        until_ms: u64,
    },
    /// Its link ends at one time and comes back at the other.
    LosesLink {
        from_ms: u64,
        until_ms: u64,
    },
    /// On average one of this many answers breaks off.
    BreaksOff {
        one_in: u32,
    },
    /// On average one of this many results is wrong.
    Lies {
        one_in: u32,
    },
    /// It says until this time that it is busy.
    IsBusy {
        until_ms: u64,
    },
}

struct Device {
    behaviour: Behaviour,
    /// Pixels that it makes in a millisecond.
    speed: u64,
    /// Parts that it has got, each with the pixels that are still to be made.
    queue: VecDeque<(PartId, u64)>,
}

/// A result that the crew has accepted.
struct AcceptedResult {
    maker: PublicKey,
    is_right: bool,
}

struct World {
    rng: ChaCha8Rng,
    now_ms: u64,
    crew: Crew,
    devices: BTreeMap<PublicKey, Device>,
    /// The size of each part.
    pixels: BTreeMap<PartId, u64>,
    accepted: BTreeMap<PartId, AcceptedResult>,
    /// Results that came, and whether they are right. The crew decides which of them count.
    arrived: BTreeMap<(PartId, PublicKey), bool>,
    /// The results that are being checked, each with the time at which its check ends.
    checks: BTreeMap<(PartId, PublicKey), u64>,
}

impl World {
    /// A world with this many parts, and with one device for each behaviour and speed.
    fn new(seed: u64, parts: u64, devices: &[(Behaviour, u64)]) -> World {
        let mut rng = ChaCha8Rng::seed_from_u64(seed);
        let mut world = World {
            now_ms: 0,
            crew: Crew::new(),
            devices: BTreeMap::new(),
            pixels: (0..parts).map(|part| (part, rng.gen_range(20_000..200_000))).collect(),
            accepted: BTreeMap::new(),
            arrived: BTreeMap::new(),
            checks: BTreeMap::new(),
            rng,
        };
        for (part, pixels) in world.pixels.clone() {
            world.handle(Event::PartAdded { part, pixels });
        }
        for (number, (behaviour, speed)) in devices.iter().enumerate() {
            let key = PublicKey([number as u8; 32]);
            let device = Device { behaviour: *behaviour, speed: *speed, queue: VecDeque::new() };
            world.devices.insert(key, device);
            world.join(key);
        }
        world
    }

    fn join(&mut self, device: PublicKey) {
        self.handle(Event::DeviceJoined { device, parts_at_once: PARTS_AT_ONCE, is_own: false });
    }

    /// Passes an event to the crew, and carries out its actions.
    fn handle(&mut self, event: Event) {
        self.crew.handle(self.now_ms, event);
        while let Some(action) = self.crew.poll() {
            match action {
                Action::Assign { device, part } => {
                    assert!(!self.crew.has_lied(&device), "a liar gets nothing");
                    let queue = &mut self.devices.get_mut(&device).unwrap().queue;
                    queue.push_back((part, self.pixels[&part]));
                    assert!(queue.len() <= PARTS_AT_ONCE, "no more than it takes at once");
                }
                Action::Withdraw { device, part } => {
                    let queue = &mut self.devices.get_mut(&device).unwrap().queue;
                    queue.retain(|(queued, _)| *queued != part);
                    self.checks.remove(&(part, device));
                }
                Action::Accept { device, part } => {
                    let result = AcceptedResult { maker: device, is_right: self.arrived[&(part, device)] };
                    assert!(self.accepted.insert(part, result).is_none(), "part {part} twice");
                }
            }
        }
    }

    /// Whether a moment lies between the last tick and this one.
    fn has_just_come(&self, at_ms: u64) -> bool {
        self.now_ms.saturating_sub(TICK_MS) < at_ms && at_ms <= self.now_ms
    }

    /// What one device does in one tick.
    fn run_device(&mut self, key: PublicKey) {
        if self.can_work(key) {
            match self.make_pixels(key) {
                Some(part) => self.send_result(key, part),
                None if self.now_ms.is_multiple_of(PROGRESS_INTERVAL_MS) => self.send_progress(key),
                None => {}
            }
        }
    }

    /// Lets the device crash, freeze, lose its link or refuse work, if it is time for that. Returns whether it works now.
    fn can_work(&mut self, key: PublicKey) -> bool {
        let now_ms = self.now_ms;
        let behaviour = self.devices[&key].behaviour;
        match behaviour {
            Behaviour::Crashes { at_ms, ends_link } if now_ms >= at_ms => {
                if ends_link && self.has_just_come(at_ms) {
                    self.handle(Event::DeviceLeft { device: key });
                }
                false
            }
            Behaviour::Freezes { from_ms, until_ms } => !(from_ms..until_ms).contains(&now_ms),
            Behaviour::LosesLink { from_ms, until_ms } if (from_ms..until_ms).contains(&now_ms) => {
                if self.has_just_come(from_ms) {
                    self.handle(Event::DeviceLeft { device: key });
                }
                false
            }
            Behaviour::LosesLink { until_ms, .. } => {
                if self.has_just_come(until_ms) {
                    self.join(key);
                }
                true
            }
            Behaviour::IsBusy { until_ms } if now_ms < until_ms => {
                let refused = self.devices.get_mut(&key).unwrap().queue.pop_front();
                if let Some((part, _)) = refused {
                    self.handle(Event::DeviceBusy { device: key, part });
                }
                false
            }
            _ => true,
        }
    }

    /// Works on the first part in the device's queue. Returns the part if that completes it.
    fn make_pixels(&mut self, key: PublicKey) -> Option<PartId> {
        let device = self.devices.get_mut(&key).unwrap();
        let (part, pixels_left) = device.queue.front_mut()?;
        *pixels_left = pixels_left.saturating_sub(device.speed * TICK_MS);
        let completed = (*pixels_left == 0).then_some(*part);
        if completed.is_some() {
            device.queue.pop_front();
        }
        completed
    }

    fn send_progress(&mut self, key: PublicKey) {
        for (part, pixels_left) in self.devices[&key].queue.clone() {
            let thousandths = 1000 - pixels_left * 1000 / self.pixels[&part];
            self.handle(Event::Progress { device: key, part, thousandths });
        }
    }

    fn send_result(&mut self, key: PublicKey, part: PartId) {
        let behaviour = self.devices[&key].behaviour;
        if matches!(behaviour, Behaviour::BreaksOff { one_in } if self.rng.gen_ratio(1, one_in)) {
            return self.handle(Event::PartFailed { device: key, part });
        }
        let is_right = !matches!(behaviour, Behaviour::Lies { one_in } if self.rng.gen_ratio(1, one_in));
        self.arrived.insert((part, key), is_right);
        if !self.crew.must_check(&key, self.rng.r#gen()) {
            return self.handle(Event::PartMade { device: key, part });
        }
        self.checks.insert((part, key), self.now_ms + self.rng.gen_range(0..CHECK_MS_MAX));
        self.handle(Event::CheckBegun { device: key, part });
    }

    fn end_checks(&mut self) {
        let now_ms = self.now_ms;
        // The end of one check may withdraw the parts of others, so each is looked up anew.
        while let Some((&(part, device), _)) = self.checks.iter().find(|(_, end_ms)| **end_ms <= now_ms) {
            self.checks.remove(&(part, device));
            self.handle(match self.arrived[&(part, device)] {
                true => Event::PartMade { device, part },
                false => Event::WrongResult { device },
            });
        }
    }

    /// Runs until all parts are made, and returns the time at which that was, in milliseconds.
    fn run(&mut self) -> u64 {
        while !self.crew.is_done() {
            self.now_ms += TICK_MS;
            for key in self.devices.keys().copied().collect::<Vec<_>>() {
                self.run_device(key);
            }
            self.end_checks();
            self.handle(Event::Tick);
            assert!(self.now_ms < 3_600_000, "it never ends");
        }
        assert_eq!(self.accepted.len(), self.pixels.len());
        self.now_ms
    }
}

/// Whatever the others do: with one honest device all parts are made, each counts once, and only devices that lie gave wrong results.
#[test]
fn one_honest_device_is_enough_for_a_complete_result() {
    for seed in 0..400 {
        let mut rng = ChaCha8Rng::seed_from_u64(seed ^ 0xc0ffee);
        let honest_speed = 10;
        let mut devices = vec![(Behaviour::Honest, honest_speed)];
        for _ in 0..rng.gen_range(0..6) {
            let (from_ms, duration_ms) = (rng.gen_range(0..60_000), rng.gen_range(500..30_000));
            let until_ms = from_ms + duration_ms;
            let behaviour = match rng.gen_range(0..7) {
                0 => Behaviour::Honest,
                1 => Behaviour::Crashes { at_ms: from_ms, ends_link: rng.r#gen() },
                2 => Behaviour::Freezes { from_ms, until_ms },
                3 => Behaviour::LosesLink { from_ms, until_ms },
                4 => Behaviour::BreaksOff { one_in: rng.gen_range(1..9) },
                5 => Behaviour::Lies { one_in: rng.gen_range(1..9) },
                _ => Behaviour::IsBusy { until_ms: duration_ms },
            };
            devices.push((behaviour, rng.gen_range(2..40)));
        }
        let mut world = World::new(seed, rng.gen_range(1..40), &devices);
        let took_ms = world.run();
        // At most twice the time that the honest device needs alone: the others may hold up the work.
        let alone_ms = world.pixels.values().sum::<u64>() / honest_speed;
        let is_quick = took_ms <= alone_ms * 2 + SILENCE_MAX_MS * 12;
        assert!(is_quick, "seed {seed}: {took_ms} ms, {alone_ms} alone; {devices:?}");
        for result in world.accepted.values() {
            let is_liar = matches!(world.devices[&result.maker].behaviour, Behaviour::Lies { .. });
            assert!(result.is_right || is_liar, "seed {seed}");
        }
    }
}

#[test]
fn no_result_counts_of_a_device_that_always_lies() {
    for seed in 0..50 {
        let liar = PublicKey([1; 32]);
        let devices = [(Behaviour::Honest, 10), (Behaviour::Lies { one_in: 1 }, 100)];
        let mut world = World::new(seed, 12, &devices);
        world.run();
        assert!(world.accepted.values().all(|result| result.is_right));
        assert!(world.crew.has_lied(&liar));
    }
}

#[test]
fn two_equal_devices_are_nearly_twice_as_fast_and_a_slow_one_does_not_hold_them_up() {
    for seed in 0..20 {
        let time_with = |speeds: &[u64]| {
            let devices: Vec<_> = speeds.iter().map(|speed| (Behaviour::Honest, *speed)).collect();
            World::new(seed, 60, &devices).run() as f64
        };
        let (one, two, with_slow_third) = (time_with(&[10]), time_with(&[10, 10]), time_with(&[10, 10, 1]));
        assert!(
            one / two > 1.9 && one / with_slow_third > 1.85,
            "seed {seed}: {one} {two} {with_slow_third}"
        );
    }
}
