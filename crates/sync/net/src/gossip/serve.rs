//! Sends our gossip to a peer: carries messages from our publishing ZeroMQ socket (PUB) to its subscribing one (SUB). Each link
//! to a peer runs [`serve`] once. The topic of a message is an album.
//!
//! ```text
//! our PUB  <-- handshake, allowed subscriptions --           <-- handshake, subscriptions --
//!                                                     serve                                    the peer's SUB
//! our PUB  -- handshake, messages, probes -->                -- handshake, allowed messages -->
//! ```
//!
//! [`PeerSubscriptions`] decides what is allowed. *Probes* are messages of our PUB on reserved, numbered topics. They are meant
//! for this loop and are not passed on. There are two kinds:
//!
//! - A *marker* (topic [`PACE_PROBE`]) follows every few hundred messages. Our PUB then waits until each link reports that it has
//!   written all messages before the marker to its peer ([`crate::pace`]).
//! - Any other probe shows that the peer's subscriptions have become active in our PUB. The peer waits to hear that, so we send
//!   it an empty message on the topic that it named for this.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::time::Duration;

use crdt::id::PublicKey;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::time::{MissedTickBehavior, interval, sleep_until};

use super::outbox::Outbox;
use super::subscriptions::PeerSubscriptions;
use super::{GossipEnd, READ_BUFFER_BYTES, bytes_by_peer, bytes_by_socket, local_error};
use crate::limits;
use crate::pace::{PACE_PROBE, PacedLink};
use crate::state::Shared;
use crate::transport::Stream;
use crate::zmtp::{Downstream, Probe, Upstream, probe_topic, put_message, put_subscribe, put_unsubscribe};

/// Time between two probes of our PUB while a subscription is becoming active.
const PROBE_INTERVAL: Duration = Duration::from_millis(2);

/// Carries what our PUB publishes to the peer's SUB, as far as the peer may read it. This function returns only to say why it
/// ended.
pub(crate) async fn serve(
    shared: &Shared,
    peer: PublicKey,
    link_id: u64,
    topics_max: usize,
    stream: Stream,
) -> Result<Infallible, GossipEnd> {
    let (mut pub_read, mut pub_write) =
        tokio::io::split(shared.bus.connect_pub().await.map_err(local_error)?);
    let mut server = Server::new(shared, peer, link_id, topics_max);
    let (mut peer_read, mut peer_write) = tokio::io::split(stream);
    let (mut pub_buffer, mut peer_buffer) = (vec![0; READ_BUFFER_BYTES], vec![0; READ_BUFFER_BYTES]);
    let mut rights_changes = shared.rights_changes.subscribe();
    let mut probe_ticks = interval(PROBE_INTERVAL);
    probe_ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);

    loop {
        let stall_time = server.to_peer.last_progress + shared.times.progress;
        tokio::select! {
            // Always read: our PUB keeps what it cannot hand over, up to 100,000 messages of any size, and then drops some.
            read = pub_read.read(&mut pub_buffer) => {
                let n = bytes_by_socket(read, "pub hung up")?;
                server.on_pub_bytes(&pub_buffer[..n])?;
            }
            read = peer_read.read(&mut peer_buffer), if server.to_pub.len() < READ_BUFFER_BYTES => {
                let n = bytes_by_peer(read)?;
                server.on_peer_bytes(&peer_buffer[..n])?;
            }
            written = peer_write.write(server.to_peer.unsent()), if !server.to_peer.is_empty() => {
                server.to_peer.on_sent(bytes_by_peer(written)?);
            }
            written = pub_write.write(server.to_pub.unsent()), if !server.to_pub.is_empty() => {
                server.to_pub.on_sent(bytes_by_socket(written, "pub takes nothing")?);
            }
            change = rights_changes.changed() => {
                change.map_err(|_| local_error("stopped"))?;
                server.subscriptions.recheck(shared, server.to_pub.buffer());
            }
            _ = probe_ticks.tick(), if server.subscriptions.is_probing() => {
                server.subscriptions.publish_probe(shared);
            }
            () = sleep_until(stall_time), if !server.to_peer.is_empty() => return Err(GossipEnd::Stalled),
        }
        server.report_carried_markers();
        server.to_peer.check()?;
    }
}

/// The state of [`serve`], without its input and output.
struct Server<'a> {
    shared: &'a Shared,
    /// Checks what the peer's SUB sends.
    upstream: Upstream,
    /// Filters what our PUB sends.
    downstream: Downstream,
    to_peer: Outbox,
    /// Needs no limit: we read from the peer only while little waits here.
    to_pub: Outbox,
    subscriptions: PeerSubscriptions,
    /// Tells our PUB which markers this link has carried.
    paced_link: PacedLink,
    has_subscribed_to_markers: bool,
    /// The markers that have not been reported yet, the oldest first.
    markers: VecDeque<PassingMarker>,
}

/// A marker of our PUB that waits until the messages before it are written to the peer.
struct PassingMarker {
    number: u64,
    /// What [`Outbox::total_sent`] will be once everything before the marker is sent.
    total_sent: u64,
}

impl<'a> Server<'a> {
    fn new(shared: &'a Shared, peer: PublicKey, link_id: u64, topics_max: usize) -> Self {
        Self {
            shared,
            upstream: Upstream::new(),
            downstream: Downstream::new(shared.own_key.0),
            to_peer: Outbox::new(limits::GOSSIP_WAITING_BYTES_MAX),
            to_pub: Outbox::new(usize::MAX),
            subscriptions: PeerSubscriptions::new(peer, topics_max),
            paced_link: shared.bus.pace.add_link(link_id),
            has_subscribed_to_markers: false,
            markers: VecDeque::new(),
        }
    }

    /// Filters bytes of our PUB into `to_peer`, and handles the probes among them.
    fn on_pub_bytes(&mut self, bytes: &[u8]) -> Result<(), GossipEnd> {
        let mut probes = Vec::new();
        let mut judge = |topic: &[u8; 32]| self.subscriptions.judge(self.shared, topic);
        let mut on_probe = |probe: Probe| probes.push(probe);
        self.downstream.push(bytes, self.to_peer.buffer(), &mut judge, &mut on_probe).map_err(local_error)?;
        for probe in probes {
            self.on_probe(probe);
        }
        Ok(())
    }

    fn on_probe(&mut self, probe: Probe) {
        // Our first subscription is that to the markers, so any probe shows that it is active.
        self.paced_link.on_markers_active();
        if probe.number == PACE_PROBE {
            let total_sent = self.to_peer.total_sent_at(probe.out_length);
            // Our PUB's markers always have a number.
            self.markers.push_back(PassingMarker { number: probe.value.unwrap_or(0), total_sent });
        } else if let Some(probe_of_peer) = self.subscriptions.on_probe(probe.number) {
            put_unsubscribe(self.to_pub.buffer(), &probe_topic(probe.number));
            put_message(self.to_peer.buffer(), &probe_topic(probe_of_peer), &self.shared.own_key.0, &[]);
        }
    }

    /// Reads bytes of the peer's SUB: its handshake, then its subscriptions.
    fn on_peer_bytes(&mut self, bytes: &[u8]) -> Result<(), GossipEnd> {
        let mut changes = Vec::new();
        self.upstream.push(bytes, self.to_pub.buffer(), &mut changes)?;
        if self.upstream.is_ready() && !self.has_subscribed_to_markers {
            self.has_subscribed_to_markers = true;
            put_subscribe(self.to_pub.buffer(), &probe_topic(PACE_PROBE));
        }
        for change in changes {
            self.subscriptions.on_change(self.shared, change, self.to_pub.buffer())?;
        }
        Ok(())
    }

    /// Reports each marker before which everything is written to the peer by now.
    fn report_carried_markers(&mut self) {
        while let Some(marker) = self.markers.front()
            && marker.total_sent <= self.to_peer.total_sent
        {
            self.paced_link.on_marker_carried(marker.number);
            self.markers.pop_front();
        }
    }
}
