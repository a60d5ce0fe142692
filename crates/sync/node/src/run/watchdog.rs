//! The watchdog is a thread that ends the process when the runtime or the node's loop hangs, so that a service starts
//! it again. A node that hangs would keep its home locked and its peers waiting for ever.
//!
//! It counts its own checks (*ticks*) instead of measuring time. While a process is stopped or its machine sleeps, there
//! are no ticks. A tick that comes much too late does not count either: it shows that the machine was away, not that the
//! runtime hangs.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

/// Exit code of a process that hung (`EX_SOFTWARE` in sysexits.h).
pub const HUNG_EXIT_CODE: u8 = 70;
/// How long the last message may take, as stderr may be what hangs.
const LAST_MESSAGE_TIMEOUT: Duration = Duration::from_secs(1);
/// A tick does not count if it comes more than this many periods after the one before.
const LATE_PERIODS: u32 = 2;

/// How often the watchdog checks, and how many checks in a row may find no sign of life.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Pace {
    /// Time between two checks, and between two signs of life.
    pub period: Duration,
    /// After this many checks without a sign of life, the process counts as hanging.
    pub ticks: u32,
}

impl Pace {
    pub const USUAL: Pace = Pace { period: Duration::from_secs(12), ticks: 5 };
}

/// Gives signs of life for one thing that is watched. Clones stand for the same thing.
#[derive(Debug, Clone, Default)]
pub(crate) struct Heartbeat(Arc<AtomicU64>);

impl Heartbeat {
    /// The count that says that the thing is not watched any more.
    const ENDED: u64 = u64::MAX;

    pub(crate) fn beat(&self) {
        let count = self.0.load(Ordering::Relaxed);
        if count != Self::ENDED {
            // If another thread has changed the count just now, that was a beat too, or the end.
            let _ = self.0.compare_exchange(count, count + 1, Ordering::Relaxed, Ordering::Relaxed);
        }
    }

    pub(crate) fn end(&self) {
        self.0.store(Self::ENDED, Ordering::Relaxed);
    }
}

/// For how long a thing that is watched has given no sign of life.
#[derive(Debug, Default)]
struct Silence {
    last_beat_count: u64,
    ticks: u32,
}

impl Silence {
    /// One tick, `since_last` after the one before. Returns whether the thing hangs.
    fn tick(&mut self, pace: Pace, since_last: Duration, beat_count: u64) -> bool {
        let is_late = since_last > pace.period * LATE_PERIODS;
        if beat_count != self.last_beat_count || beat_count == Heartbeat::ENDED {
            (self.last_beat_count, self.ticks) = (beat_count, 0);
        } else if !is_late {
            self.ticks += 1;
        }
        self.ticks >= pace.ticks
    }
}

/// A running watchdog. It ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Watchdog {
    /// Nothing is sent here. The thread ends when the channel closes.
    _running: mpsc::Sender<()>,
}

impl Watchdog {
    /// Watches these things, which are given with their names. Calls `on_hang` once, with the name of the first one that
    /// hangs.
    pub(crate) fn start(
        pace: Pace,
        watched: Vec<(&'static str, Heartbeat)>,
        on_hang: impl FnOnce(&'static str) + Send + 'static,
    ) -> std::io::Result<Self> {
        let (running, end) = mpsc::channel();
        let watch = move || {
            let mut silences: Vec<Silence> = watched.iter().map(|_| Silence::default()).collect();
            let mut last_tick = Instant::now();
            while end.recv_timeout(pace.period) == Err(RecvTimeoutError::Timeout) {
                let since_last = last_tick.elapsed();
                last_tick = Instant::now();
                for (silence, (name, heartbeat)) in silences.iter_mut().zip(&watched) {
                    if silence.tick(pace, since_last, heartbeat.0.load(Ordering::Relaxed)) {
                        return on_hang(name);
                    }
                }
            }
        };
        std::thread::Builder::new().name("watchdog".into()).spawn(watch)?;
        Ok(Self { _running: running })
    }
}

/// Says what hung and ends the process, whatever else is going on.
pub(crate) fn end_process(name: &'static str) {
    let (written_sender, written) = mpsc::channel();
    let write_message = move || {
        tracing::error!("{name} hangs; this process ends");
        terminal::write_last_message(&format!(
            "calotype: {name} hangs; ended by its watchdog, start it again\n"
        ));
        let _ = written_sender.send(());
    };
    if std::thread::Builder::new().spawn(write_message).is_ok() {
        let _ = written.recv_timeout(LAST_MESSAGE_TIMEOUT);
    }
    std::process::exit(i32::from(HUNG_EXIT_CODE));
}

#[cfg(test)]
mod tests {
    use super::*;

    const PACE: Pace = Pace { period: Duration::from_secs(1), ticks: 3 };
    const TICK: Duration = Duration::from_millis(1001);

    /// It counts as hanging exactly at the limit, not before.
    #[test]
    fn a_loop_without_a_beat_hangs_after_so_many_ticks() {
        let mut silence = Silence::default();
        assert!(!silence.tick(PACE, TICK, 7), "the first tick learns the count");
        assert!(!silence.tick(PACE, TICK, 7));
        assert!(!silence.tick(PACE, TICK, 7));
        assert!(silence.tick(PACE, TICK, 7));
    }

    #[test]
    fn a_slow_loop_that_beats_does_not_hang() {
        let mut silence = Silence::default();
        for tick in 0..1000 {
            // A sign of life only in every third tick.
            assert!(!silence.tick(PACE, TICK, 1 + tick / 3), "tick {tick}");
        }
    }

    /// A process that was stopped for a day, or a machine that starves all threads alike: late ticks do not count. A
    /// hang is still found once ticks come in time again.
    #[test]
    fn a_stopped_process_is_not_a_hung_one() {
        let mut silence = Silence::default();
        silence.tick(PACE, TICK, 7);
        silence.tick(PACE, TICK, 7);
        silence.tick(PACE, TICK, 7);
        for late in [2 * PACE.period + Duration::from_nanos(1), Duration::from_secs(86_400)] {
            for _ in 0..100 {
                assert!(!silence.tick(PACE, late, 7));
            }
        }
        assert!(silence.tick(PACE, 2 * PACE.period, 7), "late, not too late");
    }

    #[test]
    fn what_has_ended_is_not_missed() {
        let beat = Heartbeat::default();
        let mut silence = Silence::default();
        beat.beat();
        beat.end();
        beat.beat();
        for _ in 0..100 {
            assert!(!silence.tick(PACE, TICK, beat.0.load(Ordering::Relaxed)));
        }
    }

    /// The real thread: of two things one stops giving signs of life, and that one is named.
    #[test]
    fn the_watchdog_names_what_hangs() {
        let pace = Pace { period: Duration::from_millis(2), ticks: 5 };
        let (steady, hangs) = (Heartbeat::default(), Heartbeat::default());
        let (tell, told) = std::sync::mpsc::channel();
        let watched = vec![("steady", steady.clone()), ("hangs", hangs.clone())];
        hangs.beat();
        let _dog = Watchdog::start(pace, watched, move |name| tell.send(name).unwrap()).unwrap();
        let name = loop {
            steady.beat();
            match told.try_recv() {
                Ok(name) => break name,
                Err(_) => std::thread::yield_now(),
            }
        };
        assert_eq!(name, "hangs");
    }
}
