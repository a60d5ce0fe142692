//! Tests never wait for a fixed time, but for a condition with a deadline.

use std::time::{Duration, Instant};

/// How long anything may take before the test gives up.
pub const PATIENCE: Duration = Duration::from_secs(60);

/// The pause between two looks at a condition doubles from the first to the longest, since many looks start the program.
pub(crate) const FIRST_PAUSE: Duration = Duration::from_millis(5);

const LONGEST_PAUSE: Duration = Duration::from_millis(100);

/// Calls `look` until it returns something. Panics after [`PATIENCE`], with `what` in the message.
pub fn wait_for<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    poll(what, LONGEST_PAUSE, look)
}

/// Like [`wait_for`], but looks every millisecond: to answer events, or to interrupt a process as early as possible. A test must
/// also pass if the look comes late.
pub fn wait_eagerly<T>(what: &str, look: impl FnMut() -> Option<T>) -> T {
    poll(what, Duration::from_millis(1), look)
}

pub(crate) fn poll<T>(what: &str, longest_pause: Duration, mut look: impl FnMut() -> Option<T>) -> T {
    let mut pause = FIRST_PAUSE.min(longest_pause);
    let until = Instant::now() + PATIENCE;
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < until, "waited in vain for {what}");
        std::thread::sleep(pause);
        pause = (pause * 2).min(longest_pause);
    }
}
