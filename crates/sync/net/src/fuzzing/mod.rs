//! Entry points for the fuzz targets in `proptests/fuzz/`. The code that reads a peer's bytes is private to this crate; these
//! functions run it on bytes in memory, and return what it made of them. The program itself does not call them.
//!
//! - `framed`: frames with a length, and the JSON messages by which two peers greet each other.
//! - `gossip`: the filters between a peer and the local ZeroMQ sockets.
//! - `whole_link`: a whole connection with its many streams.

mod framed;
mod gossip;
mod whole_link;

use std::time::Duration;

pub use framed::{control, frames, hello};
pub use gossip::{Heard, downstream, message, probe_topic, subscription, upstream};
pub use whole_link::{Linked, link};

/// The timeout that the reader of frames demands. It never passes, as all bytes are there from the beginning.
const READ_TIMEOUT: Duration = Duration::from_secs(3600);

/// Runs async code to its end on the calling thread, so that the entry points can be plain functions.
fn run_without_sockets<T>(work: impl Future<Output = T>) -> T {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_time().build();
    runtime.expect("a runtime without sockets").block_on(work)
}
