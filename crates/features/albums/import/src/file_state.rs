//! Notices that another program is still writing a file that is being imported, as when photos are being copied from a camera.
//! The import notes the file's [`FileState`] before it reads the file, and compares afterwards. So half a photo never gets into an
//! album as a damaged one.

use std::path::Path;
use std::time::{Duration, Instant, SystemTime};

use messages::Code;

use crate::{FailedFile, failed_file};

/// A file's length and the time of the last write to it; `None` if it could not be read.
#[derive(Clone, PartialEq)]
pub(super) struct FileState(Option<(u64, SystemTime)>);

impl FileState {
    pub(super) fn of(path: &Path) -> FileState {
        FileState(std::fs::metadata(path).and_then(|meta| Ok((meta.len(), meta.modified()?))).ok())
    }

    /// Whether another program has written to the file since it had this state.
    pub(super) fn has_changed(&self, path: &Path) -> bool {
        FileState::of(path) != *self
    }

    /// Whether the last write was so recent that a copy over Wi-Fi may only have paused.
    pub(super) fn may_be_paused_copy(&self) -> bool {
        const PAUSE_MAX: Duration = Duration::from_secs(120);

        // The clock of a network share may be a little ahead.
        let distance = |time: SystemTime| time.elapsed().unwrap_or_else(|ahead| ahead.duration());
        self.0.is_some_and(|(_, last_write)| distance(last_write) < PAUSE_MAX)
    }

    /// Whether an incomplete file is still being copied here. If it was written to a few seconds ago, this waits a second for the
    /// next write.
    pub(super) async fn is_incomplete_copy(&self, path: &Path) -> bool {
        /// Longest time between two writes of a program that copies a file over a slow network.
        const WRITE_INTERVAL_MAX: Duration = Duration::from_secs(1);
        /// A file that nobody has written to for this long is not being copied.
        const SILENCE_MIN: Duration = Duration::from_secs(10);
        const CHECK_INTERVAL: Duration = Duration::from_millis(50);
        let last_write = self.0.map(|(_, time)| time);
        let began = Instant::now();
        loop {
            if self.has_changed(path) {
                return true;
            }
            let since_last_write = last_write.and_then(|time| time.elapsed().ok());
            let was_just_written = since_last_write.is_some_and(|since| since < SILENCE_MIN);
            if !was_just_written || began.elapsed() > WRITE_INTERVAL_MAX {
                return false;
            }
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
    }
}

pub(super) fn still_copied(path: &Path) -> FailedFile {
    let (message, hint) = ("it is still being copied", "add it again when all of it is there");
    failed_file(path, Code::Busy, message.into(), hint)
}
