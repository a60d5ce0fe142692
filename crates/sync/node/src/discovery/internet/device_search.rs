//! Finds a member's device across the internet, in whichever networks the two devices are. The network layer calls
//! [`Way::reach`] for a known device with which it has no *link* (connection).
//!
//! Each device leaves its addresses at a *meeting point*: a key in the public DHT that only the two can compute, another one for
//! each writer and each day. A search repeats three steps: read the other's addresses, store its own, and *knock* at the
//! other's for a while. To knock is to try to connect from one port again and again, until both home routers let a connection
//! through ([`net::punch`]).
//!
//! A device also names its *open port* (`open_port`). The other one dials that like any address.

use std::net::SocketAddr;
use std::time::Duration;

use crdt::id::PublicKey;
use crdt::keys::KeyPair;
use dht::Dht;
use net::punch::{Punch, may_knock_at};
use net::{Linker, ReachFuture, Way};
use tokio::time::{Instant, sleep, sleep_until};
use tokio_util::task::AbortOnDropHandle;

use super::meeting_points::{LastStored, MeetingPoint, Whereabouts, allowed_relays, days_at};
use super::{Internet, addresses_for_others};
use crate::run::{Handle, clock_ms};

/// Largest number of devices to search for at the same time; the others wait for their turn.
pub(crate) const SEARCHES_MAX: usize = 16;
/// How long to search for a device before another one has its turn.
const SEARCH_DURATION: Duration = Duration::from_secs(30 * 60);
/// Interval between two checks for the other device's addresses in the DHT, at the beginning of a search.
const EARLY_CHECK_INTERVAL: Duration = Duration::from_secs(4);
/// How long that interval applies.
const EARLY_CHECKS_FOR: Duration = Duration::from_secs(3 * 60);
/// The interval after that. Also the pause after a search that could not begin.
const LATE_CHECK_INTERVAL: Duration = Duration::from_secs(30);
/// How long to knock at the other device's addresses. It is longer than both intervals, so that both sides knock at the
/// same time.
const KNOCK_DURATION: Duration = Duration::from_secs(40);
/// Interval after which our addresses are stored again. DHT nodes may drop them, and the other device knocks anew for each
/// new copy.
const STORE_AGAIN_AFTER: Duration = Duration::from_secs(10 * 60);

/// How long a search goes on before the device counts as out of reach, so that the router is asked for a port. Most devices are
/// linked by then.
const OUT_OF_REACH_AFTER: Duration = Duration::from_secs(4);
/// Pause between two attempts to connect to the other device's open port.
const DIAL_PAUSE: Duration = Duration::from_secs(2);

/// The way to a known device through both home routers.
pub(crate) struct DeviceSearch {
    pub handle: Handle,
    pub internet: Internet,
    /// The key of this device.
    pub device: KeyPair,
}

impl Way for DeviceSearch {
    fn reach<'a>(&'a self, linker: &'a Linker, peer: PublicKey) -> ReachFuture<'a> {
        Box::pin(async move {
            let Some(_permit) = self.internet.begin_search().await else { return };
            if !matches!(self.handle.with(|node| node.searches_internet()).await, Ok(true)) {
                return sleep(LATE_CHECK_INTERVAL).await;
            }
            let Some(dht) = self.internet.dht(&self.handle).await else {
                return sleep(LATE_CHECK_INTERVAL).await;
            };
            match Punch::open() {
                Ok(punch) => self.search(linker, peer, dht, punch).await,
                Err(error) => {
                    tracing::debug!(%error, "no port to knock from");
                    sleep(LATE_CHECK_INTERVAL).await;
                }
            }
        })
    }
}

impl DeviceSearch {
    /// Searches until the future is dropped because there is a link, or until the search's time is over.
    async fn search(&self, linker: &Linker, peer: PublicKey, dht: &Dht, mut punch: Punch) {
        let own_key = self.device.public();
        let search_began = Instant::now();
        let mut stored = LastStored::default();
        // When the other device wrote the newest addresses that were read, by its own clock.
        let mut newest_read_ms = 0;
        let mut knock_until = None;
        let mut port_need = None;
        let mut _dialling = None;
        while search_began.elapsed() < SEARCH_DURATION {
            if port_need.is_none() && search_began.elapsed() >= OUT_OF_REACH_AFTER {
                port_need = Some(self.internet.open_port().need());
            }
            // Around midnight the other device may have another date.
            let (today, neighbouring_day) = days_at(clock_ms());
            for day in std::iter::once(today).chain(neighbouring_day) {
                let writer = &peer;
                let Some(point) = MeetingPoint::of_pair(&self.device, &peer, writer, day) else { return };
                let whereabouts = point.read(dht).await;
                if let Some(mut theirs) = whereabouts.filter(|theirs| theirs.written_ms > newest_read_ms) {
                    newest_read_ms = theirs.written_ms;
                    theirs.addresses.retain(|address| Some(*address) != theirs.open);
                    _dialling = theirs.open.filter(may_knock_at).map(|address| {
                        AbortOnDropHandle::new(platform::tasks::spawn(dial_open_port(
                            self.handle.clone(),
                            peer,
                            address,
                        )))
                    });
                    punch.knock(&theirs.addresses);
                    let relays = theirs.relays;
                    self.handle.enqueue(move |node| node.learn_relays(peer, relays));
                    knock_until = Some(Instant::now() + KNOCK_DURATION);
                }
            }
            // This comes after the query above, as only the DHT's answers tell our outer address.
            self.store_own_addresses(peer, dht, punch.port(), today, &mut stored).await;
            let is_early = search_began.elapsed() < EARLY_CHECKS_FOR;
            let check_interval = if is_early { EARLY_CHECK_INTERVAL } else { LATE_CHECK_INTERVAL };
            link_connections(linker, (own_key, peer), &mut punch, Instant::now() + check_interval).await;
            if knock_until.is_some_and(|until| Instant::now() >= until) {
                // The next attempt uses another port, as routers remember a failed one for a while.
                knock_until = None;
                let Ok(new_punch) = Punch::open() else { return };
                punch = new_punch;
            }
        }
    }

    /// Leaves this device's addresses with `port` for `peer`, if they or the day have changed, or were stored long ago.
    async fn store_own_addresses(
        &self,
        peer: PublicKey,
        dht: &Dht,
        port: u16,
        day: u64,
        stored: &mut LastStored,
    ) {
        let relays = self.handle.with(|node| node.central.relays.addresses()).await.unwrap_or_default();
        let open = self.internet.open_address(&self.handle).await;
        let addresses = addresses_for_others(dht, port);
        let own = Whereabouts { addresses, relays: allowed_relays(relays), open, ..Whereabouts::default() };
        let writer = self.device.public();
        let Some(point) = MeetingPoint::of_pair(&self.device, &peer, &writer, day) else { return };
        stored.renew(dht, &point, own, STORE_AGAIN_AFTER).await;
    }
}

/// Dials a device's open port until there is a link, for as long as one would knock.
async fn dial_open_port(handle: Handle, peer: PublicKey, address: SocketAddr) {
    let Ok(Some(net)) = handle.with(|node| node.net.clone()).await else { return };
    let attempts = async {
        while let Err(error) = net.try_once(peer, address).await {
            tracing::debug!(%peer, %address, %error, "the open port");
            sleep(DIAL_PAUSE).await;
        }
    };
    let _ = tokio::time::timeout(KNOCK_DURATION, attempts).await;
}

/// Turns new connections into links, until the time `until`. The device with the lower key speaks first.
async fn link_connections(
    linker: &Linker,
    (own_key, peer): (PublicKey, PublicKey),
    punch: &mut Punch,
    until: Instant,
) {
    loop {
        tokio::select! {
            (tcp, address) = punch.next() => match own_key < peer {
                // The other side may be another machine: local addresses are not unique.
                true => if let Err(error) = linker.greet_peer(peer, tcp, address).await {
                    tracing::debug!(%peer, %address, %error, "knocked");
                },
                false => linker.answer_peer(tcp, address),
            },
            () = sleep_until(until) => return,
        }
    }
}
