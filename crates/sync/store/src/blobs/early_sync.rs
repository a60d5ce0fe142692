//! Has the disk write a long file while more of it is still coming. Otherwise gigabytes would wait in the system's cache, and
//! the last sync would hold up the user and the database for as long as they take.

use std::fs::File;
use std::io;
use std::thread::{self, JoinHandle};

/// Bytes that are written between two syncs, at least.
const STEP_BYTES: usize = 32 << 20;

/// The syncs of one file.
#[derive(Default)]
pub(super) struct EarlySync {
    unsynced_bytes: usize,
    running: Option<JoinHandle<io::Result<()>>>,
}

impl EarlySync {
    /// Notes that bytes were written, and starts a sync if one is due. Fails if an earlier sync has failed.
    pub(crate) fn note_written(&mut self, file: &File, bytes: usize) -> io::Result<()> {
        self.unsynced_bytes = self.unsynced_bytes.saturating_add(bytes);
        if self.unsynced_bytes >= STEP_BYTES && self.running.as_ref().is_none_or(JoinHandle::is_finished) {
            self.wait()?;
            self.unsynced_bytes = 0;
            // Without a further descriptor or thread, the last sync does this work.
            let start = |file: File| thread::Builder::new().spawn(move || platform::disk::sync_data(&file));
            self.running = file.try_clone().and_then(start).ok();
        }
        Ok(())
    }

    /// Waits for the running sync. The system reports a failure only once, so the last sync would not show it.
    pub(crate) fn wait(&mut self) -> io::Result<()> {
        self.running.take().map_or(Ok(()), |sync| sync.join().expect("syncing does not panic"))
    }
}
