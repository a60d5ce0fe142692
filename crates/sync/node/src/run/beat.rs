//! Lets the tasks that look for work again and again wake up together. Waking the process costs an idle node more than the looks do.

use std::sync::LazyLock;
use std::time::Duration;

use tokio::time::Instant;

/// Such tasks wake only at multiples of this time.
pub(crate) const BEAT: Duration = Duration::from_millis(250);

/// Sleeps for `pause`, give or take half of it and half a second at most. In a loop it keeps the period.
pub async fn sleep_to_beat(pause: Duration) {
    static FIRST_BEAT: LazyLock<Instant> = LazyLock::new(Instant::now);
    tokio::time::sleep_until(*FIRST_BEAT + end_of_pause(FIRST_BEAT.elapsed(), pause)).await;
}

fn end_of_pause(now: Duration, pause: Duration) -> Duration {
    if pause < BEAT {
        return now + pause;
    }
    // Whole seconds end on a whole second and halves on a half, so that most beats have little to do.
    let beats = pause.as_millis() / BEAT.as_millis();
    let step = BEAT * (1 << beats.trailing_zeros().min(2));
    let latest = now + pause + step / 2;
    latest - Duration::from_nanos((latest.as_nanos() % step.as_nanos()) as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_that_begin_apart_end_together_and_keep_their_period() {
        let end =
            |now, pause| end_of_pause(Duration::from_millis(now), Duration::from_millis(pause)).as_millis();
        assert_eq!(
            [end(1_003, 2_000), end(1_600, 1_000), end(2_499, 1_000), end(2_410, 504), end(2_751, 250)],
            [3_000; 5]
        );
        assert_eq!(
            [250, 500, 1_000, 1_250, 5_000].map(|pause| end(3_002, pause)),
            [3_250, 3_500, 4_000, 4_250, 8_000]
        );
        assert_eq!(end(3_002, 249), 3_251);
    }
}
