//! Collects news until there is a pause, so that an import or a sync becomes one summary.

use std::time::Duration;

use tokio::time::Instant;

use cli::api::Notice;

/// For so long a little news waits for more.
pub(crate) const SHORT_PAUSE: Duration = Duration::from_millis(100);
/// More notices than this are the beginning of a flood, whose parts may be further apart.
const FLOOD_MIN: usize = 3;
const FLOOD_PAUSE: Duration = Duration::from_millis(700);
/// The longest that any notice waits for the end of a flood.
const FLOOD_TIME_MAX: Duration = Duration::from_secs(15);

#[derive(Default)]
pub(crate) struct Burst {
    pub notices: Vec<Notice>,
    /// When the first and the last of them came.
    times: Option<(Instant, Instant)>,
}

impl Burst {
    pub(crate) fn push(&mut self, notice: Notice) {
        let now = Instant::now();
        self.times = Some((self.times.map_or(now, |(first, _)| first), now));
        self.notices.push(notice);
    }

    pub(crate) fn last_arrival(&self) -> Option<Instant> {
        self.times.map(|(_, last)| last)
    }

    /// When the notices are to be shown, unless more come before. `None` while none has come.
    pub(crate) fn due(&self) -> Option<Instant> {
        let (first, last) = self.times?;

        if self.notices.len() > FLOOD_MIN {
            Some((last + FLOOD_PAUSE).min(first + FLOOD_TIME_MAX))
        } else {
            Some(first + SHORT_PAUSE)
        }
    }
}
