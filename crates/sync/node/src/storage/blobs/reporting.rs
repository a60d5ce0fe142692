//! Shows the progress of reading or copying a film to the user who waits for it.

use std::ops::ControlFlow;

use messages::Progress;
use store::Blobs;

use crate::ProgressSender;

/// The same blobs, whose long work is shown as `doing 1.2 GB of 4.3 GB`, and ends when the user stops the command.
pub fn reporting_bytes(blobs: &Blobs, progress_sender: ProgressSender, doing: String) -> Blobs {
    /// Bytes between two reports.
    const STEP_BYTES: u64 = 4 << 20;
    blobs.reporting(move |done, size| {
        if done % STEP_BYTES < store::CHUNK_BYTES as u64 {
            // If the receiver is busy, it misses this report and gets the next one.
            let _ = progress_sender.try_send(Progress::new(doing.clone(), done, size, "bytes"));
        }
        if progress_sender.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    })
}
