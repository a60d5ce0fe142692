//! Finds *centrals* (the servers that introduce peers to each other) and peers in the local network, so that two people in one
//! room need not type an address. They announce themselves by multicast DNS (RFC 6762 and 6763); `announcement` has the format.
//!
//! A [`Lan`] announces this machine, listens for others, or both.
//!
//! The crate `mdns-sd` sends and receives the packets, on a thread of its own that it calls the *daemon*.
//!
//! Announcements may be hostile: anybody in the network can send any number of them, with any content. So none is
//! believed. We only try to connect to the address in an announcement, and TLS then proves who is there: a central by
//! the key that the caller expects, a peer by its device key.

mod address_watch;
mod announcement;
mod flood_guard;

use mdns_sd::{IfKind, Receiver, ServiceDaemon, ServiceEvent, ServiceInfo};
use platform::wakeups::Ticks;
use tokio::task::JoinSet;

use self::announcement::{ReceivedAnnouncement, parse_announcement};
use self::flood_guard::{FloodGuard, QUIET_INTERVAL};

pub use announcement::{
    ADDRESSES_MAX, Announcement, CENTRALS, FoundCentral, FoundPeer, Heard, PEERS, VALUE_BYTES_MAX,
    VALUES_MAX, mark,
};

/// Most entries that one search returns. A central has an entry for each of its addresses.
pub const CENTRALS_MAX: usize = 16;
/// Most records that the daemon may hold, well below the 10,000 that fill its cache. If there are more, somebody is flooding
/// the network.
pub(crate) const RECORDS_MAX: i64 = 4_096;

/// Multicast DNS cannot be used here.
#[derive(Debug, thiserror::Error)]
#[error("multicast dns: {0}")]
pub struct LanError(String);

impl From<mdns_sd::Error> for LanError {
    fn from(error: mdns_sd::Error) -> Self {
        Self(error.to_string())
    }
}

/// Announces in the local network, listens there, or both, until it is dropped.
pub struct Lan {
    daemon: ServiceDaemon,
    events: Option<Receiver<ServiceEvent>>,
    flood_guard: FloodGuard,
    _address_watch: JoinSet<()>,
}

impl Lan {
    /// Announces, or listens for services of a type, or both. Sends packets from now on.
    pub fn start(announcement: Option<&Announcement>, listen_for: Option<&str>) -> Result<Self, LanError> {
        let daemon = ServiceDaemon::new()?;
        let _address_watch = address_watch::start(&daemon);
        let mut lan = Self { daemon, events: None, flood_guard: FloodGuard::new(), _address_watch };
        // A server that listens at 0.0.0.0 cannot be reached by IPv6.
        lan.daemon.disable_interface(vec![IfKind::IPv6, IfKind::LoopbackV4])?;
        if let Some(announcement) = announcement {
            lan.announce(announcement)?;
        }
        lan.events = listen_for.map(|service_type| lan.daemon.browse(service_type)).transpose()?;
        Ok(lan)
    }

    /// Announces one more service, until this is dropped.
    pub fn announce(&self, announcement: &Announcement) -> Result<(), LanError> {
        // A random name, which says nothing about the machine or its user.
        let instance = format!("{:016x}", rand::random::<u64>());
        let host = format!("calotype-{instance}.local.");
        let Announcement { service_type, listen_address, txt_values } = announcement;
        let txt: Vec<(&str, &str)> = txt_values.iter().map(|(key, value)| (*key, value.as_str())).collect();
        let (ip, port) = (listen_address.ip(), listen_address.port());
        let service = match ip.is_unspecified() {
            // A server that listens at all addresses of this machine is announced at all of them.
            true => ServiceInfo::new(service_type, &instance, &host, (), port, &txt[..])?.enable_addr_auto(),
            false => ServiceInfo::new(service_type, &instance, &host, ip, port, &txt[..])?,
        };
        Ok(self.daemon.register(service)?)
    }

    /// Makes a name such as `x.local` stand for the address of a web server, until this is dropped.
    pub fn announce_name(&self, name: &str, server: std::net::SocketAddr) -> Result<(), LanError> {
        // The daemon answers only for the hosts of services.
        let (instance, host) = (format!("{:016x}", rand::random::<u64>()), format!("{name}."));
        let service =
            ServiceInfo::new("_calotypeweb._tcp.local.", &instance, &host, server.ip(), server.port(), None)?;
        Ok(self.daemon.register(service)?)
    }

    /// Waits for the next announcement. Returns `None` if the network is flooded or the daemon has ended. Then drop
    /// this, and do not listen again for a while. Also `None` if this only announces. Cancel-safe.
    pub async fn next(&mut self) -> Option<Heard> {
        let events = self.events.clone()?;
        let mut quiet_ticks = Ticks::every(QUIET_INTERVAL);

        // The guard comes first, because in a flood there is always another announcement to read.
        while !self.flood_guard.is_flooded(&self.daemon) {
            let event = tokio::select! {
                event = events.recv_async() => event,
                () = quiet_ticks.tick() => continue,
            };
            self.flood_guard.note_event();

            match event {
                Ok(ServiceEvent::ServiceResolved(service)) => {
                    if let Some(heard) = parse_announcement(&ReceivedAnnouncement::from(&*service)) {
                        return Some(heard);
                    }
                }
                Ok(_) => {}
                // The daemon closes the channel if we read too slowly, as in a flood.
                Err(_) => break,
            }
        }
        tracing::warn!("the local network is flooded with announcements");
        None
    }
}

impl Drop for Lan {
    fn drop(&mut self) {
        // This also withdraws our announcements.
        if let Err(error) = self.daemon.shutdown() {
            tracing::debug!(%error, "multicast dns");
        }
    }
}
