//! Keeps the single commands of other members out of the news that people read.
//!
//! Each such command connects for a moment, and would print "bob is online" and "bob is offline". So the first of these is held
//! back for some seconds, and both are dropped if the device leaves by then. Programs that read JSON get every notice.
//!
//! If news of what Bob has done comes in that time, "bob is online" is left out too, because it would come after that news.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use cli::api::{News, Notice, Result};
use cli::control::NewsStream;

/// How long a device has to stay. A single command waits up to two seconds before its work, and as long after it.
const STAY_MIN: Duration = Duration::from_secs(5);

pub(crate) struct LastingNews {
    stream: NewsStream,
    /// The oldest first. There is at most one for each connected device.
    arrivals: VecDeque<HeldArrival>,
    on_held_back: Option<Arc<Notify>>,
}

struct HeldArrival {
    device: String,
    due: Instant,
    /// `None` if other news has already shown that the user is there.
    notice: Option<Notice>,
}

impl LastingNews {
    pub(crate) fn new(stream: NewsStream) -> Self {
        LastingNews { stream, arrivals: VecDeque::new(), on_held_back: None }
    }

    /// Has `waker` notified of each notice that is held back or dropped, so that a count of peers can follow at once.
    pub(crate) fn waking(self, waker: Arc<Notify>) -> Self {
        LastingNews { on_held_back: Some(waker), ..self }
    }

    /// As [`NewsStream::next`]. No notice is lost if the future is dropped.
    pub(crate) async fn next(&mut self) -> Result<Option<Notice>> {
        loop {
            let due = self.arrivals.front().map(|arrival| arrival.due);
            let notice = tokio::select! {
                // The notice that a device has left may be waiting, and has to be read before its arrival is told.
                biased;
                notice = self.stream.next() => notice?,
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {
                    match self.arrivals.pop_front().and_then(|arrival| arrival.notice) {
                        Some(notice) => return Ok(Some(notice)),
                        None => continue,
                    }
                }
            };
            let Some(notice) = notice else { return Ok(None) };

            match &notice.news {
                News::PeerJoined { device, .. } => {
                    let device = device.clone();
                    self.arrivals.retain(|arrival| arrival.device != device);

                    let due = Instant::now() + STAY_MIN;
                    self.arrivals.push_back(HeldArrival { device, due, notice: Some(notice) });
                }
                News::PeerLeft { device, .. } if self.is_held(device) => {
                    self.arrivals.retain(|arrival| arrival.device != *device);
                }
                news => {
                    if let Some(user) = acting_user(news) {
                        self.leave_out_arrival_of(user);
                    }
                    return Ok(Some(notice));
                }
            }

            if let Some(waker) = &self.on_held_back {
                waker.notify_one();
            }
        }
    }

    /// The arrival stays in the queue, so that the device's leaving is dropped as well if it comes soon. An arrival that names one
    /// of several devices is still told, because the other news does not say which device is online.
    fn leave_out_arrival_of(&mut self, name: &str) {
        for arrival in &mut self.arrivals {
            arrival.notice.take_if(|notice| {
                matches!(&notice.news, News::PeerJoined { user, label: None, .. } if user.as_str() == name)
            });
        }
    }

    fn is_held(&self, device: &str) -> bool {
        self.arrivals.iter().any(|arrival| arrival.device == device)
    }
}

/// The member whose action the news reports, for the news that shows them to be online.
pub(super) fn acting_user(news: &News) -> Option<&str> {
    match news {
        News::ImageAdded { author: user, .. }
        | News::ImageRemoved { by: user, .. }
        | News::Rated { by: user, .. }
        | News::Noted { by: user, .. }
        | News::MemberAdded { by: user, .. }
        | News::RoleChanged { by: user, .. }
        | News::MemberRemoved { by: user, .. }
        | News::AlbumRenamed { by: user, .. }
        | News::MoreChanges { by: user, .. }
        | News::Chat { user, .. }
        | News::StageOpened { user, .. } => Some(user.as_str()),
        _ => None,
    }
}
