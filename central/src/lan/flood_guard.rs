//! Notices when somebody floods the local network with announcements. Once its cache is full, `mdns-sd` ignores new services for
//! up to 75 minutes, so its daemon is asked how many records it holds.
//!
//! A question wakes the daemon's thread, which an idle process should avoid. So the guard asks only when there may be new records:
//! the daemon has reported something, or the process uses more memory than ever before. It sets no timer for the answer, and reads
//! that when it is next called.

use std::time::Duration;

use mdns_sd::{Metrics, Receiver, ServiceDaemon, TryRecvError};
use platform::process::Memory;
use tokio::time::Instant;

use super::RECORDS_MAX;

/// How often the guard is called while the daemon reports nothing. Records that name no service fill its memory without any report.
/// A resting node wakes at this period anyway, for the heartbeats of its links.
pub(super) const QUIET_INTERVAL: Duration = Duration::from_secs(3);
/// Shortest time between two questions to the daemon.
const QUESTION_INTERVAL_MIN: Duration = Duration::from_millis(250);
/// After this long the daemon is asked even if nothing points to new records.
const QUESTION_INTERVAL_MAX: Duration = Duration::from_secs(60);
/// How long the daemon may take to answer. In a flood it may be too busy to answer at all.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct FloodGuard {
    memory: Memory,
    asked_at: Option<Instant>,
    /// The peak of the process's memory at the last question. `None` on systems that do not tell it.
    peak_when_asked: Option<u64>,
    /// Whether the daemon has reported anything since the last question.
    has_new_events: bool,
    awaited_answer: Option<Receiver<Metrics>>,
}

impl FloodGuard {
    pub(super) fn new() -> Self {
        Self {
            memory: Memory::of_this_process(),
            asked_at: None,
            peak_when_asked: None,
            has_new_events: false,
            awaited_answer: None,
        }
    }

    pub(super) fn note_event(&mut self) {
        self.has_new_events = true;
    }

    /// Reads the daemon's last answer, and asks again if that is due. A daemon that has ended counts as flooded. Never waits.
    pub(super) fn is_flooded(&mut self, daemon: &ServiceDaemon) -> bool {
        let since_question = self.asked_at.map_or(Duration::MAX, |asked_at| asked_at.elapsed());

        match self.awaited_answer.as_ref().map(Receiver::try_recv) {
            None => {}
            Some(Ok(metrics)) if count_records(&metrics) <= RECORDS_MAX => self.awaited_answer = None,
            Some(Ok(_) | Err(TryRecvError::Disconnected)) => return true,
            Some(Err(TryRecvError::Empty)) => return since_question > ANSWER_TIMEOUT,
        }
        if since_question < QUESTION_INTERVAL_MIN {
            return false;
        }

        let peak = self.memory.peak();
        let may_have_grown = self.has_new_events || peak.is_none() || peak != self.peak_when_asked;
        if !may_have_grown && since_question < QUESTION_INTERVAL_MAX {
            return false;
        }

        self.asked_at = Some(Instant::now());
        self.peak_when_asked = peak;
        self.has_new_events = false;
        self.awaited_answer = daemon.get_metrics().ok();
        self.awaited_answer.is_none()
    }
}

/// `mdns-sd` has a counter for each type of record that it holds: `cached-ptr`, `cached-srv` and so on.
fn count_records(metrics: &Metrics) -> i64 {
    metrics.iter().filter(|(name, _)| name.starts_with("cached-")).map(|(_, count)| count).sum()
}
