//! A time after which something is ended, as the user gives it in an option.

use std::time::Duration;

/// A time such as `90s` or `10m`. A time of 0 means that there is no limit, as it does for `timeout` and `curl`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimeLimit(Option<Duration>);

impl TimeLimit {
    pub(crate) fn parse(text: &str) -> Result<TimeLimit, humantime::DurationError> {
        let time = humantime::parse_duration(text)?;
        Ok(TimeLimit((!time.is_zero()).then_some(time)))
    }

    /// The limit for doing the work this many times.
    pub(crate) fn times(self, count: u32) -> TimeLimit {
        TimeLimit(self.0.map(|time| time.saturating_mul(count)))
    }

    /// Waits until the time is over, and returns how long that was. Without a limit it waits for ever.
    pub(crate) async fn expired(self) -> Duration {
        let Some(time) = self.0 else { return std::future::pending().await };

        tokio::time::sleep(time).await;
        time
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The clock is paused: when there is nothing left to do but wait, it jumps to the next deadline.
    #[tokio::test(start_paused = true)]
    async fn a_time_of_zero_never_expires() {
        let a_month = Duration::from_secs(30 * 24 * 3600);

        for (text, expected) in [("0", None), ("0s", None), ("0m 0s", None), ("1ms", Some(1))] {
            let limit = TimeLimit::parse(text).unwrap();
            let expired = tokio::time::timeout(a_month, limit.expired()).await;
            assert_eq!(expired.ok(), expected.map(Duration::from_millis), "{text}");
        }
    }
}
