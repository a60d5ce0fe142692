//! Keeps the single commands of other members out of the news that people read.
//!
//! Each such command connects for a moment, and would print "bob is online" and "bob is offline". So the first of these is held
//! back for some seconds, and both are dropped if the device leaves by then. Programs that read JSON get every notice.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use commands::api::{News, Notice, Result};
use commands::control::NewsStream;

/// How long a device has to stay. A single command waits up to two seconds before its work, and as long after it.
const STAY_MIN: Duration = Duration::from_secs(5);

pub struct LastingNews {
    stream: NewsStream,
    /// The oldest first. There is at most one for each connected device.
    arrivals: VecDeque<HeldArrival>,
    on_held_back: Option<Arc<Notify>>,
}

struct HeldArrival {
    device: String,
    due: Instant,
    notice: Notice,
}

impl LastingNews {
    pub fn new(stream: NewsStream) -> Self {
        LastingNews { stream, arrivals: VecDeque::new(), on_held_back: None }
    }

    /// Has `waker` notified of each notice that is held back or dropped, so that a count of peers can follow at once.
    pub fn waking(self, waker: Arc<Notify>) -> Self {
        LastingNews { on_held_back: Some(waker), ..self }
    }

    /// As [`NewsStream::next`]. No notice is lost if the future is dropped.
    pub async fn next(&mut self) -> Result<Option<Notice>> {
        loop {
            let due = self.arrivals.front().map(|arrival| arrival.due);
            let notice = tokio::select! {
                // The notice that a device has left may be waiting, and has to be read before its arrival is told.
                biased;
                notice = self.stream.next() => notice?,
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {
                    return Ok(self.arrivals.pop_front().map(|arrival| arrival.notice));
                }
            };
            let Some(notice) = notice else { return Ok(None) };

            match &notice.news {
                News::PeerJoined { device, .. } => {
                    let device = device.clone();
                    self.arrivals.retain(|arrival| arrival.device != device);
                    self.arrivals.push_back(HeldArrival { device, due: Instant::now() + STAY_MIN, notice });
                }
                News::PeerLeft { device, .. } if self.is_held(device) => {
                    self.arrivals.retain(|arrival| arrival.device != *device);
                }
                _ => return Ok(Some(notice)),
            }

            if let Some(waker) = &self.on_held_back {
                waker.notify_one();
            }
        }
    }

    fn is_held(&self, device: &str) -> bool {
        self.arrivals.iter().any(|arrival| arrival.device == device)
    }
}
