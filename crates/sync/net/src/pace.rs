//! Keeps the publishing socket (PUB) from sending faster than the links carry: `zeromq` drops silently what it cannot hand over.
//! Every few hundred messages the PUB publishes a *marker*, a message with a number, and waits until all links have carried it.
//! A link (a connection to a peer) has *carried* a marker when it has written all messages before the marker to its peer.
//!
//! The PUB's task (`bus/publisher.rs`) calls [`Pace::next_marker`] and [`Pace::wait_for_marker`]. Each link (`gossip/serve.rs`)
//! reports through its [`PacedLink`].

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;

/// Number of the reserved topic on which the PUB publishes its markers ([`crate::zmtp::probe_topic`]).
pub(crate) const PACE_PROBE: u64 = u64::MAX;

/// How far each link has carried what the PUB sent.
#[derive(Debug, Default)]
pub(crate) struct Pace {
    /// By the id of the link.
    links: Mutex<BTreeMap<u64, Arc<LinkPace>>>,
    /// The last marker that was published.
    last_marker: AtomicU64,
    /// Wakes the PUB when a link has carried a marker, or is gone.
    progress: Notify,
}

#[derive(Debug, Default)]
struct LinkPace {
    /// Whether the link is known to carry markers: its subscription to them is active.
    markers_active: AtomicBool,
    /// The last marker that the link has carried.
    carried_marker: AtomicU64,
    /// Whether the link kept the PUB waiting for too long. Then the PUB does not wait for it until it has caught up.
    is_lagging: AtomicBool,
}

/// A link for which the PUB waits. Dropping it takes the link out of [`Pace`].
#[derive(Debug)]
pub(crate) struct PacedLink {
    pace: Arc<Pace>,
    id: u64,
    state: Arc<LinkPace>,
}

impl Pace {
    /// Adds a link. No other link has had this `id`.
    pub(crate) fn add_link(self: &Arc<Self>, id: u64) -> PacedLink {
        let state = Arc::new(LinkPace::default());
        self.links.lock().insert(id, state.clone());
        PacedLink { pace: self.clone(), id, state }
    }

    /// The next marker to publish, if there is a link to carry it.
    pub(crate) fn next_marker(&self) -> Option<u64> {
        let has_no_link = self.links.lock().is_empty();
        (!has_no_link).then(|| self.last_marker.fetch_add(1, Ordering::Relaxed) + 1)
    }

    /// Whether every link for which the PUB waits has carried this marker.
    fn is_carried(&self, marker: u64) -> bool {
        self.links.lock().values().all(|link| {
            !link.markers_active.load(Ordering::Acquire)
                || link.carried_marker.load(Ordering::Relaxed) >= marker
                || link.is_lagging.load(Ordering::Relaxed)
        })
    }

    /// Waits until every link that carries markers has carried this one, for `limit` at most. Links that take longer are not
    /// waited for again before they have caught up.
    pub(crate) async fn wait_for_marker(&self, marker: u64, limit: Duration) {
        let all_have_carried_it = async {
            loop {
                let progress = self.progress.notified();
                if self.is_carried(marker) {
                    return;
                }
                progress.await;
            }
        };
        if tokio::time::timeout(limit, all_have_carried_it).await.is_err() {
            for link in self.links.lock().values() {
                if link.carried_marker.load(Ordering::Relaxed) < marker {
                    link.is_lagging.store(true, Ordering::Relaxed);
                }
            }
        }
    }
}

impl PacedLink {
    /// Notes that the link carries the PUB's markers from now on, so the PUB may wait for it.
    pub(crate) fn on_markers_active(&self) {
        if !self.state.markers_active.load(Ordering::Acquire) {
            // The link may have missed the markers so far, so they count as carried.
            let last_marker = self.pace.last_marker.load(Ordering::Relaxed);
            self.state.carried_marker.fetch_max(last_marker, Ordering::Relaxed);
            self.state.markers_active.store(true, Ordering::Release);
        }
    }

    /// Notes that the link has carried everything before this marker.
    pub(crate) fn on_marker_carried(&self, marker: u64) {
        self.state.carried_marker.fetch_max(marker, Ordering::Relaxed);
        if marker >= self.pace.last_marker.load(Ordering::Relaxed) {
            self.state.is_lagging.store(false, Ordering::Relaxed);
        }
        self.pace.progress.notify_waiters();
    }
}

impl Drop for PacedLink {
    fn drop(&mut self) {
        self.pace.links.lock().remove(&self.id);
        self.pace.progress.notify_waiters();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tokio::time::Instant;

    const LIMIT: Duration = Duration::from_secs(1);

    #[tokio::test(start_paused = true)]
    async fn the_pub_waits_for_links_that_are_ready_and_keep_up() {
        let pace = Arc::new(Pace::default());
        assert_eq!(pace.next_marker(), None, "nobody to wait for");
        let (slow, quick, new) = (pace.add_link(1), pace.add_link(2), pace.add_link(3));
        slow.on_markers_active();
        quick.on_markers_active();
        let marker = pace.next_marker().unwrap();
        quick.on_marker_carried(marker);
        let start = Instant::now();
        // The slow link is waited for once, for a second. After that it is not waited for until it has caught up.
        pace.wait_for_marker(marker, LIMIT).await;
        assert_eq!(start.elapsed(), LIMIT);
        let marker = pace.next_marker().unwrap();
        quick.on_marker_carried(marker);
        pace.wait_for_marker(marker, LIMIT).await;
        assert_eq!(start.elapsed(), LIMIT);
        slow.on_marker_carried(marker);
        let marker = pace.next_marker().unwrap();
        quick.on_marker_carried(marker);
        let (waiting, ()) = tokio::join!(
            async {
                pace.wait_for_marker(marker, LIMIT).await;
                start.elapsed()
            },
            async {
                tokio::time::sleep(LIMIT / 4).await;
                slow.on_marker_carried(marker);
            }
        );
        assert_eq!(waiting, LIMIT + LIMIT / 4);
        // A link that has ended is not waited for.
        let marker = pace.next_marker().unwrap();
        quick.on_marker_carried(marker);
        tokio::join!(pace.wait_for_marker(marker, LIMIT), async { drop(slow) });
        assert_eq!(start.elapsed(), LIMIT + LIMIT / 4);
        drop((quick, new));
        assert_eq!(pace.next_marker(), None);
    }
}
