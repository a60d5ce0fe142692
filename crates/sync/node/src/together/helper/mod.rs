//! The helper: makes rows of filtered images for other members, in this machine's spare time. Some rows of one image are a *part*.
//!
//! A request goes through these files:
//! 1. `serve.rs` checks it, and sends the answer.
//! 2. `queue.rs` limits how many parts may wait.
//! 3. `making.rs` makes one part at a time, on threads of the lowest priority.
//! 4. `caches.rs` keeps what the next requests will probably need.
//!
//! This file has the state that they share.

mod caches;
mod making;
mod queue;
mod serve;

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, OnceLock};

use crdt::id::PublicKey;
use filters::FilterError;
use parking_lot::Mutex;
use rayon::ThreadPool;
use shared_work::{Refusal, RefusalCode, RowsRequest};
use versions::VersionError;

use self::caches::LastPicture;

/// What this machine does for others.
#[derive(Default)]
pub struct HelperService {
    /// How many parts of each device are in the queue, including the one that is being made.
    queued_parts: Mutex<BTreeMap<PublicKey, usize>>,
    /// Lets one part be made at a time.
    turn: Arc<tokio::sync::Mutex<()>>,
    /// Started for the first part. `None` if that failed.
    threads: OnceLock<Option<ThreadPool>>,
    /// The last picture, decoded: often other rows of it are asked for next.
    last_picture: Mutex<Option<LastPicture>>,
    /// Rows of stages' results (pictures that members have voted for), the oldest first. Every member's screen asks for them.
    stage_rows: Mutex<VecDeque<(RowsRequest, Arc<Vec<u8>>)>>,
}

fn refusal(code: RefusalCode, message: &str) -> Refusal {
    Refusal { code, message: message.to_owned() }
}

fn denied(message: &str) -> Refusal {
    refusal(RefusalCode::Denied, message)
}

fn refusal_of_error(error: VersionError) -> Refusal {
    match error {
        VersionError::Filter(FilterError::Cancelled) => refusal(RefusalCode::Busy, "this computer is in use"),
        // The decoder's message may quote the file, which is not meant for another machine's log.
        VersionError::Decode(_) => denied("the image cannot be decoded here"),
        other => denied(&other.to_string()),
    }
}
