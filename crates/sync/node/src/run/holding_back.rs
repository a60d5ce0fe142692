//! Makes a computer that has been away ask for news before it sends anything.
//!
//! It reaches its peers by their remembered addresses sooner than it hears from the central or reads a vault. In that moment it would
//! give new photos to a member who was removed while it was off. So after a start, a sleep or a change of network it *holds back*:
//! the requests of peers and its own live messages wait. It goes on fetching meanwhile. The wait is short, since albums have to work
//! without a central.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use super::{Handle, Node, clock_ms};

/// The longest wait for a central that does not answer at all.
const CONNECT_WAIT: Duration = Duration::from_secs(2);
/// The longest wait for a central that is connected, and for the vaults.
const WAIT_MAX: Duration = Duration::from_secs(5);
const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// Most requests that wait. Further ones fail, and their senders try again.
const WAITING_REQUESTS_MAX: usize = 256;

/// What is being waited for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Awaited {
    Central,
    Vaults,
    #[default]
    Nothing,
}

#[derive(Default)]
pub(crate) struct HoldingBack {
    awaited: watch::Sender<Awaited>,
    /// When it last began, by the node's clock and by the wall clock.
    began: Option<(Instant, u64)>,
    requests: Vec<net::Event>,
}

impl HoldingBack {
    pub(crate) fn awaited(&self) -> Awaited {
        *self.awaited.borrow()
    }

    pub(super) fn subscribe(&self) -> watch::Receiver<Awaited> {
        self.awaited.subscribe()
    }

    /// Keeps the request of a peer for later.
    pub(super) fn put_off(&mut self, request: net::Event) {
        if self.requests.len() < WAITING_REQUESTS_MAX {
            self.requests.push(request);
        }
    }
}

impl Node {
    pub(crate) fn begin_holding_back(&mut self) {
        // Without a known device there is nobody who could have been shut out meanwhile.
        if self.known_devices.is_empty() || !self.signed_in {
            return;
        }

        self.holding_back.began = Some((Instant::now(), clock_ms()));
        self.central.request_update();
        if self.holding_back.awaited.send_replace(Awaited::Central) != Awaited::Nothing {
            return;
        }

        let handle = self.handle.clone();
        platform::tasks::spawn(async move {
            while handle.with(Node::go_on_holding_back).await.unwrap_or(false) {
                tokio::time::sleep(POLL_INTERVAL).await;
            }
        });
    }

    /// Called when the central's lists and revocations have been taken in.
    pub(crate) fn note_news_from_central(&mut self) {
        if self.holding_back.awaited() == Awaited::Central {
            self.holding_back.awaited.send_replace(Awaited::Vaults);
        }
    }

    /// Returns `false` once it has ended the wait.
    fn go_on_holding_back(&mut self) -> bool {
        let Some((began, began_ms)) = self.holding_back.began else { return false };
        let waited = began.elapsed();

        let is_central_silent = self.central.client.is_none() && waited >= CONNECT_WAIT;
        if is_central_silent || self.central.connect_error.is_some() || self.central.session_error.is_some() {
            self.note_news_from_central();
        }

        // Vaults run only while all albums are loaded.
        let are_vaults_read = self.whole_home().is_none()
            || self.handle.features.couriers().iter().all(|courier| courier.is_read_lately(began_ms));
        let has_all_news = self.holding_back.awaited() == Awaited::Vaults && are_vaults_read;
        if !has_all_news && waited < WAIT_MAX {
            return true;
        }

        // The gate hears of an op from a vault only once that is on the disk, and the waiting live messages ask the gate.
        self.gate_changed();
        self.holding_back.awaited.send_replace(Awaited::Nothing);
        for request in std::mem::take(&mut self.holding_back.requests) {
            self.on_net(request);
        }
        false
    }
}

impl Handle {
    /// Waits until the central has been asked for news, or is no longer waited for.
    pub async fn wait_for_news_from_central(&self) {
        if let Ok(mut awaited) = self.with(|node| node.holding_back.subscribe()).await {
            let _ = awaited.wait_for(|awaited| *awaited > Awaited::Central).await;
        }
    }
}
