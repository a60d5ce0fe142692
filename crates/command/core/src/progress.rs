//! Reports the progress of long work from the node to the shell or the prompt that waits for it.

use std::ops::ControlFlow;

use messages::Progress;
use node::ProgressSender;

/// Reports that `done` of `total` units are done, as in `importing 12 of 300 images`. Breaks if the user has stopped
/// the command: then the channel is closed.
pub fn report_progress(
    progress_sender: &ProgressSender,
    activity: &str,
    done: u64,
    total: u64,
    unit: &str,
) -> ControlFlow<()> {
    // If the receiver is busy, it misses this report and gets the next one.
    let _ = progress_sender.try_send(Progress::new(activity, done, total, unit));
    if progress_sender.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
}
