//! Keeps the computer from falling asleep while photos travel between it and other members.

use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use platform::machine::StayAwake;

/// How often it is checked whether the transfers go on.
const CHECK_INTERVAL: Duration = Duration::from_secs(60);
/// The computer stays awake while this many bytes move in each interval. A few previews or requests are no reason for it.
const BYTES_MIN: u64 = 1 << 20;

/// Clones share their state.
#[derive(Clone, Default)]
pub(super) struct TransferWatch(Arc<Mutex<Activity>>);

#[derive(Default)]
struct Activity {
    bytes_since_check: u64,
    is_awake: bool,
}

impl Activity {
    /// Returns whether the computer has to be kept awake from now on.
    fn begins_with(&mut self, bytes: u64) -> bool {
        self.bytes_since_check += bytes;
        let begins = !self.is_awake && self.bytes_since_check >= BYTES_MIN;
        if begins {
            *self = Activity { bytes_since_check: 0, is_awake: true };
        }
        begins
    }

    /// Ends an interval, and returns whether the computer still has to stay awake.
    fn goes_on(&mut self) -> bool {
        self.is_awake = std::mem::take(&mut self.bytes_since_check) >= BYTES_MIN;
        self.is_awake
    }
}

impl TransferWatch {
    /// Notes that bytes of images were sent or received.
    pub(super) fn count(&self, bytes: usize) {
        if !self.0.lock().begins_with(bytes as u64) {
            return;
        }

        let watch = self.clone();
        platform::tasks::spawn(async move {
            let _awake = StayAwake::new("exchanging photos with members");
            loop {
                tokio::time::sleep(CHECK_INTERVAL).await;
                if !watch.0.lock().goes_on() {
                    break;
                }
            }
        });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_computer_stays_awake_only_while_enough_bytes_move() {
        let mut activity = Activity::default();
        assert!(!activity.begins_with(BYTES_MIN - 1));
        assert!(activity.begins_with(1));

        assert!(!activity.begins_with(BYTES_MIN), "it is awake already");
        assert!(activity.goes_on());

        assert!(!activity.begins_with(BYTES_MIN - 1));
        assert!(!activity.goes_on());
        assert!(activity.begins_with(BYTES_MIN));
    }
}
