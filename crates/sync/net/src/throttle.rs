//! Holds the bytes of all answers together to the rates that the user has set.

use std::num::NonZeroU64;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::{Instant, sleep_until};

use crate::Net;

/// How much unused time counts for the next bytes. Without any, each late timer would lower the rate.
const SLACK: Duration = Duration::from_millis(100);

/// Most bytes a second, on average over some seconds; `None` for no limit. Gossip and heartbeats are not held back.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct RateLimits {
    /// For answers to peers.
    pub upload: Option<NonZeroU64>,
    /// For answers of peers.
    pub download: Option<NonZeroU64>,
}

/// One direction: its rate, and when the bytes so far are paid for.
#[derive(Debug, Default)]
pub(crate) struct Throttle(Mutex<Option<(NonZeroU64, Instant)>>);

impl Throttle {
    pub(crate) fn is_set(&self) -> bool {
        self.0.lock().is_some()
    }

    /// Counts bytes, and returns when they are paid for.
    pub(crate) fn count(&self, bytes: usize) -> Option<Instant> {
        let mut state = self.0.lock();
        let (rate, paid_at) = state.as_mut()?;
        let now = Instant::now();
        *paid_at = (*paid_at).max(now.checked_sub(SLACK).unwrap_or(now));
        *paid_at += Duration::from_secs_f64(bytes as f64 / rate.get() as f64);
        Some(*paid_at)
    }

    pub(crate) async fn pay(&self, bytes: usize) {
        if let Some(paid_at) = self.count(bytes).filter(|at| *at > Instant::now()) {
            sleep_until(paid_at).await;
        }
    }
}

impl Net {
    /// Sets the limits for all links together.
    pub fn limit_rates(&self, limits: RateLimits) {
        for (throttle, rate) in
            [(&self.shared.upload, limits.upload), (&self.shared.download, limits.download)]
        {
            *throttle.0.lock() = rate.map(|rate| (rate, Instant::now()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn bytes_wait_for_their_time_and_a_pause_saves_none_up() {
        let throttle = Throttle(Mutex::new(NonZeroU64::new(1000).map(|rate| (rate, Instant::now()))));
        let start = Instant::now();
        tokio::join!(throttle.pay(1500), throttle.pay(500));
        assert_eq!(start.elapsed().as_millis(), 2000);
        tokio::time::advance(Duration::from_secs(3600)).await;
        assert_eq!(throttle.count(1000), Some(Instant::now() + Duration::from_secs(1) - SLACK));
        assert_eq!(Throttle::default().count(usize::MAX), None);
    }
}
