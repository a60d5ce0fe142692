//! Notices when somebody floods the local network with announcements. `mdns-sd` keeps every record that it hears, without a limit,
//! so its daemon is asked regularly how many it holds.
//!
//! That must not keep an idle process awake. So the guard sets no timer of its own for the answer, and reads it when it is next
//! called.

use std::time::Duration;

use mdns_sd::{Metrics, Receiver, ServiceDaemon, TryRecvError};
use tokio::time::Instant;

use super::RECORDS_MAX;

/// How often the guard is called while the daemon reports nothing. Records that name no service fill its memory without any report.
/// A resting node wakes at this period anyway, for the heartbeats of its links.
pub(super) const QUIET_INTERVAL: Duration = Duration::from_secs(3);
/// Shortest time between two questions to the daemon.
const QUESTION_INTERVAL_MIN: Duration = Duration::from_millis(250);
/// How long the daemon may take to answer. In a flood it may be too busy to answer at all.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Default)]
pub(super) struct FloodGuard {
    asked_at: Option<Instant>,
    awaited_answer: Option<Receiver<Metrics>>,
}

impl FloodGuard {
    /// Reads the daemon's last answer and asks again. A daemon that has ended counts as flooded. Never waits.
    pub(super) fn is_flooded(&mut self, daemon: &ServiceDaemon) -> bool {
        let now = Instant::now();
        let since_question = self.asked_at.map_or(Duration::MAX, |asked_at| now - asked_at);

        match self.awaited_answer.as_ref().map(Receiver::try_recv) {
            None => {}
            Some(Ok(metrics)) if count_records(&metrics) <= RECORDS_MAX => self.awaited_answer = None,
            Some(Ok(_) | Err(TryRecvError::Disconnected)) => return true,
            Some(Err(TryRecvError::Empty)) => return since_question > ANSWER_TIMEOUT,
        }

        if since_question < QUESTION_INTERVAL_MIN {
            return false;
        }
        self.asked_at = Some(now);
        self.awaited_answer = daemon.get_metrics().ok();
        self.awaited_answer.is_none()
    }
}

/// `mdns-sd` has a counter for each type of record that it holds: `cached-ptr`, `cached-srv` and so on.
fn count_records(metrics: &Metrics) -> i64 {
    metrics.iter().filter(|(name, _)| name.starts_with("cached-")).map(|(_, count)| count).sum()
}
