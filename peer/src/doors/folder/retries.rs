//! Remembers the pictures of a watched folder that could not be added, and decides when each is tried again.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use cli::api::{Code, Failure};
use node::health::jobs::JobHealth;

/// The pause before another try doubles from the first of these to the second.
pub(crate) const RETRY_MIN: Duration = Duration::from_secs(2);
const RETRY_MAX: Duration = Duration::from_secs(5 * 60);

/// The longest pause of a file that only waits, as for the yes of the user, who then expects it to come.
const WAITING_RETRY_MAX: Duration = Duration::from_secs(15);

/// The pause that follows one of this length.
pub(crate) fn longer_pause(pause: Duration) -> Duration {
    (pause * 2).min(RETRY_MAX)
}

/// The pictures that failed for a reason outside of them, such as a read error or a full disk.
#[derive(Default)]
pub(super) struct Retries(BTreeMap<PathBuf, Retry>);

struct Retry {
    failure: Failure,
    /// The length of the last pause.
    pause: Duration,
    /// When the pause ends. `None` while the next try is under way.
    due: Option<Instant>,
}

impl Retries {
    /// Returns whether this is news, because the file has not just failed in the same way.
    pub(super) fn note_failure(&mut self, path: &Path, failure: Failure, now: Instant) -> bool {
        let before = self.0.remove(path);
        let mut pause = before.as_ref().map_or(RETRY_MIN, |before| longer_pause(before.pause));
        if failure.code == Code::Busy {
            pause = pause.min(WAITING_RETRY_MAX);
        }
        let is_news = before.is_none_or(|before| before.failure != failure);

        self.0.insert(path.to_owned(), Retry { failure, pause, due: Some(now + pause) });
        is_news
    }

    /// Forgets a file that is done or gone.
    pub(super) fn remove(&mut self, path: &Path) {
        self.0.remove(path);
    }

    pub(super) fn next_due(&self) -> Option<Instant> {
        self.0.values().filter_map(|retry| retry.due).min()
    }

    /// The files whose pause has ended. They count as lacking until they are removed.
    pub(super) fn take_due(&mut self, now: Instant) -> Vec<PathBuf> {
        let mut paths = Vec::new();
        for (path, retry) in &mut self.0 {
            if retry.due.take_if(|due| *due <= now).is_some() {
                paths.push(path.clone());
            }
        }
        paths
    }

    /// The health of the job. `folder_error` is why a part of the folder cannot be read, if that is so.
    pub(super) fn health(&self, folder_error: Option<Failure>) -> JobHealth {
        let file_error = self.0.values().next().map(|retry| retry.failure.clone());
        JobHealth { lacking: self.0.len() as u64, error: file_error.or(folder_error), ..JobHealth::default() }
    }
}

#[cfg(test)]
mod tests {
    use cli::api::Code;

    use super::*;

    #[test]
    fn a_failing_file_is_tried_for_ever_with_growing_pauses_and_named_once() {
        let path = Path::new("a.jpg");
        let failure = Failure::new(Code::Internal, "cannot be read", "");
        let mut retries = Retries::default();
        let mut now = Instant::now();

        for seconds in [2, 4, 8, 16, 32, 64, 128, 256, 300, 300] {
            assert_eq!(retries.note_failure(path, failure.clone(), now), seconds == 2);
            assert!(retries.take_due(now).is_empty());

            now += Duration::from_secs(seconds);
            assert_eq!(retries.next_due(), Some(now));
            assert_eq!(retries.take_due(now), [path]);
            assert_eq!(retries.health(None).lacking, 1);
        }

        retries.remove(path);
        assert_eq!(retries.health(None), JobHealth::default());
    }
}
