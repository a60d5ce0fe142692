//! Links through a relay (docs/internals/protocol.md §15), for two peers that cannot reach each other. Both connect to the relay
//! and show the same ticket. From then on the relay passes their bytes on, and the two use the connection like any other,
//! with TLS between them.
//!
//! One side *calls* the other to such a meeting. The call itself goes over the central server, outside this crate.
//!
//! - The calling side: while `dial.rs` tries a peer's addresses, [`call_while_unlinked`] asks [`Relays::call`] for a meeting,
//!   goes there, and speaks first.
//! - The called side: the program hears of the call, and passes it to [`Net::answer_call`].
//!
//! A direct link replaces a relayed one. The [`Route`] of a link says which it is.

use std::net::{IpAddr, SocketAddr};
use std::pin::Pin;
use std::sync::Arc;

use crdt::id::PublicKey;
use tokio::io::AsyncWriteExt as _;
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout_at};

use crate::dial::{Backoff, connect_error, sleep_until_some, start_link};
use crate::state::Shared;
use crate::{DialError, Net, link, transport};

/// The first bytes of a connection to a relay; the ticket follows.
pub const GREETING: &[u8; 17] = b"calotype relay 1\n";

/// An appointment of two devices at a relay.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Meeting {
    /// The relay, `HOST:PORT`.
    pub relay: String,
    /// The ticket that both show there.
    pub ticket: [u8; 32],
}

/// Knows the relays, and calls peers to them.
pub trait Relays: Send + Sync + 'static {
    /// Calls a peer to a meeting, which the peer answers by [`Net::answer_call`]. `None` if no relay is connected with the
    /// peer.
    fn call(&self, peer: PublicKey) -> Pin<Box<dyn Future<Output = Option<Meeting>> + Send + '_>>;
}

/// Where a connection leads: to the peer itself, or to a relay.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Route {
    /// The other end of the connection: the peer's address, or the relay's.
    pub(crate) address: SocketAddr,
    pub(crate) relayed: bool,
    /// This machine's own address on the connection.
    pub(crate) own_address: Option<IpAddr>,
}

impl Route {
    /// Adds this machine's own address on the connection.
    pub(crate) fn with_own_address(self, tcp: &TcpStream) -> Self {
        Self { own_address: tcp.local_addr().ok().map(|address| address.ip().to_canonical()), ..self }
    }
}

impl From<SocketAddr> for Route {
    /// The route of a direct connection.
    fn from(address: SocketAddr) -> Self {
        Self { address, relayed: false, own_address: None }
    }
}

impl Net {
    /// Uses these relays from now on, and soon calls the peers without a link. Use this function again whenever the relays
    /// reach other peers than before.
    pub fn use_relays(&self, relays: Arc<dyn Relays>) {
        self.shared.relays.send_replace(Some(relays));
    }

    /// Goes to a meeting to which a peer has called this one. If `crate::limits::RELAYED_AT_ONCE_MAX` calls are being
    /// answered already, this one is ignored, and the peer calls again.
    pub fn answer_call(&self, meeting: Meeting) {
        if let Ok(permit) = self.shared.relay_answer_permits.clone().try_acquire_owned() {
            let shared = self.shared.clone();
            self.shared.tasks.spawn(async move {
                let established = tokio::select! {
                    () = shared.stop.cancelled() => return,
                    established = go_to_meeting(&shared, &meeting) => established,
                };
                drop(permit);
                match established {
                    Some(established) => link::run_link(shared, established).await,
                    None => shared.counters.add("dial_failed"),
                }
            });
        }
    }
}

/// Connects to the relay, and makes a link with the peer that has called.
async fn go_to_meeting(shared: &Shared, meeting: &Meeting) -> Option<link::EstablishedLink> {
    let deadline = Instant::now() + shared.times.handshake;
    let (tcp, route) = connect_to_relay(shared, meeting, deadline).await.ok()?;
    // Set by `answer_peer`, also if that fails later.
    let mut proved_key = None;
    match timeout_at(deadline, link::answer_peer(shared, tcp, route, &mut proved_key)).await {
        Ok(Ok(established)) => Some(established),
        Ok(Err(error)) => {
            shared.report_refusal(error.kind(), proved_key, format!("through {}: {error}", meeting.relay));
            None
        }
        Err(_) => None,
    }
}

/// Calls a peer to a relay whenever there is no link with it, again and again.
pub(crate) async fn call_while_unlinked(shared: &Arc<Shared>, peer: PublicKey) {
    let (mut link_changes, mut relays) = (shared.peers.changes(), shared.relays.subscribe());
    let mut backoff = Backoff::new(&shared.times);
    // When to call next; `None` while there is a link, the peer is refused, or there are no relays.
    let mut next_call = None;
    loop {
        link_changes.mark_unchanged();
        if relays.borrow_and_update().is_none() || !shared.peers.is_allowed_and_unlinked(&peer) {
            (next_call, backoff) = (None, Backoff::new(&shared.times));
        } else if next_call.is_none() {
            // First leave some time for the peer's own addresses.
            next_call = Some(Instant::now() + backoff.next_wait());
        }
        tokio::select! {
            () = sleep_until_some(next_call) => {
                if let Err(error) = call_peer(shared, peer).await {
                    tracing::debug!(%peer, %error, "dial by relay");
                }
                next_call = Some(Instant::now() + backoff.next_wait());
            }
            change = link_changes.changed() => if change.is_err() { return },
            change = relays.changed() => {
                if change.is_err() {
                    return;
                }
                // The new relays may reach the peer, so the waits begin anew with the shortest.
                (next_call, backoff) = (None, Backoff::new(&shared.times));
            }
        }
    }
}

/// Calls a peer once. If it comes, the link runs in its own task.
async fn call_peer(shared: &Arc<Shared>, peer: PublicKey) -> Result<(), DialError> {
    let relays = shared.relays.borrow().clone();
    let call = async { relays.as_ref()?.call(peer).await };
    let meeting = timeout_at(Instant::now() + shared.times.handshake, call).await.ok().flatten();
    let meeting = meeting.ok_or_else(|| DialError::NoWay("no relay has the peer".to_owned()))?;
    let deadline = Instant::now() + shared.times.handshake;
    let (tcp, route) = connect_to_relay(shared, &meeting, deadline).await?;
    start_link(deadline, shared, tcp, peer, route).await
}

/// Connects to a relay and shows the ticket. The relay itself answers nothing: the next bytes are the peer's.
async fn connect_to_relay(
    shared: &Shared,
    meeting: &Meeting,
    deadline: Instant,
) -> Result<(TcpStream, Route), DialError> {
    let connection = async {
        let mut tcp = TcpStream::connect(&meeting.relay).await?;
        transport::tune(&tcp, shared.times.tcp_user)?;
        tcp.write_all(&[&GREETING[..], &meeting.ticket].concat()).await?;
        let address = tcp.peer_addr()?;
        Ok((tcp, Route { relayed: true, ..address.into() }))
    };
    timeout_at(deadline, connection).await.map_err(|_| DialError::Silent)?.map_err(connect_error)
}
