//! Receives a peer's gossip: carries messages from its publishing ZeroMQ socket (PUB) to our subscribing one (SUB). Each link to
//! a peer runs [`follow`] once. The topic of a message is an album.
//!
//! ```text
//! our SUB  -- handshake -->           -- handshake, subscriptions -->
//!                             follow                                    the peer's PUB
//! our SUB  <-- messages --            <-- handshake, messages --
//! ```
//!
//! 1. The handshakes of the two sockets are checked and passed on.
//! 2. We subscribe to the albums that are wanted here and that the peer may read: only those who may read an album may gossip
//!    about it. This is done again whenever wishes or rights change.
//! 3. We also subscribe to a *probe*, a reserved topic with a fresh number. The peer answers on it once all subscriptions before
//!    it are active.
//! 4. Each message passes if it comes within the allowed rate, and if its album is wanted and allowed.

use std::collections::BTreeSet;
use std::convert::Infallible;

use crdt::id::{AlbumId, PublicKey};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::watch;
use tokio::time::sleep_until;

use super::outbox::Outbox;
use super::{GossipEnd, READ_BUFFER_BYTES, bytes_by_peer, bytes_by_socket, local_error};
use crate::limits;
use crate::rate::Bucket;
use crate::state::Shared;
use crate::transport::Stream;
use crate::zmtp::{
    Downstream, Handshake, Probe, SocketKind, Verdict, probe_topic, put_subscribe, put_unsubscribe,
};

/// Carries what the peer publishes to our SUB. `gossip_active` becomes `true` once our first subscriptions are active in the
/// peer's PUB. This function returns only to say why it ended.
pub(crate) async fn follow(
    shared: &Shared,
    peer: PublicKey,
    stream: Stream,
    topics_max: usize,
    gossip_active: &watch::Sender<bool>,
) -> Result<Infallible, GossipEnd> {
    let (mut sub_read, mut sub_write) =
        tokio::io::split(shared.bus.connect_sub().await.map_err(local_error)?);
    let (mut peer_read, mut peer_write) = tokio::io::split(stream);
    let (mut sub_buffer, mut peer_buffer) = (vec![0; READ_BUFFER_BYTES], vec![0; READ_BUFFER_BYTES]);
    let mut rights_changes = shared.rights_changes.subscribe();
    let mut follower = Follower {
        shared,
        peer,
        sub_handshake: Handshake::new(SocketKind::Sub),
        downstream: Downstream::new(peer.0),
        message_rate: MessageRate::new(),
        to_peer: Outbox::new(limits::UPSTREAM_WAITING_BYTES_MAX),
        to_sub: Outbox::new(usize::MAX),
        subscriptions: BTreeSet::new(),
        topics_max,
        has_subscribed: false,
        own_probe: shared.peers.new_number(),
        gossip_active,
    };

    loop {
        let stall_time = follower.to_peer.last_progress + shared.times.progress;
        tokio::select! {
            read = sub_read.read(&mut sub_buffer) => {
                let n = bytes_by_socket(read, "sub hung up")?;
                follower.on_sub_bytes(&sub_buffer[..n])?;
            }
            read = peer_read.read(&mut peer_buffer), if follower.to_sub.is_empty() => {
                let n = bytes_by_peer(read)?;
                follower.on_peer_bytes(&peer_buffer[..n])?;
            }
            written = peer_write.write(follower.to_peer.unsent()), if !follower.to_peer.is_empty() => {
                follower.to_peer.on_sent(bytes_by_peer(written)?);
            }
            written = sub_write.write(follower.to_sub.unsent()), if !follower.to_sub.is_empty() => {
                follower.to_sub.on_sent(bytes_by_socket(written, "sub takes nothing")?);
            }
            change = rights_changes.changed(), if follower.has_subscribed => {
                change.map_err(|_| local_error("stopped"))?;
                follower.update_subscriptions();
            }
            () = sleep_until(stall_time), if !follower.to_peer.is_empty() => return Err(GossipEnd::Stalled),
        }
        if !follower.has_subscribed && follower.are_handshakes_done() {
            rights_changes.mark_unchanged();
            follower.subscribe_first_time();
        }
        follower.to_peer.check()?;
    }
}

/// The state of [`follow`], without its input and output.
struct Follower<'a> {
    shared: &'a Shared,
    peer: PublicKey,
    /// Checks what our SUB sends.
    sub_handshake: Handshake,
    /// Checks what the peer's PUB sends.
    downstream: Downstream,
    message_rate: MessageRate,
    to_peer: Outbox,
    /// Needs no limit: we read from the peer only while it is empty.
    to_sub: Outbox,
    /// The albums to which we are subscribed at the peer.
    subscriptions: BTreeSet<AlbumId>,
    topics_max: usize,
    has_subscribed: bool,
    /// The number of our probe.
    own_probe: u64,
    /// Set when the peer answers that probe.
    gossip_active: &'a watch::Sender<bool>,
}

impl Follower<'_> {
    /// Passes the handshake of our SUB on. After that, our SUB only says that it wants everything, which is dropped.
    fn on_sub_bytes(&mut self, mut bytes: &[u8]) -> Result<(), GossipEnd> {
        self.sub_handshake.push(&mut bytes, self.to_peer.buffer()).map_err(local_error)
    }

    /// Filters bytes of the peer's PUB into `to_sub`.
    fn on_peer_bytes(&mut self, bytes: &[u8]) -> Result<(), GossipEnd> {
        let mut judge = |topic: &[u8; 32]| {
            if self.message_rate.allows_one_more() {
                judge_incoming(self.shared, &self.peer, topic)
            } else {
                self.shared.counters.add("gossip_over");
                Verdict::Drop
            }
        };
        let mut is_probe_answered = false;
        let mut on_probe = |probe: Probe| is_probe_answered |= probe.number == self.own_probe;
        self.downstream.push(bytes, self.to_sub.buffer(), &mut judge, &mut on_probe)?;
        if self.message_rate.is_flood {
            return Err(GossipEnd::Flood);
        }
        if is_probe_answered {
            self.gossip_active.send_replace(true);
        }
        Ok(())
    }

    /// Whether both sockets have finished their handshake. Either may be the first.
    fn are_handshakes_done(&self) -> bool {
        self.sub_handshake.is_done() && self.downstream.is_ready()
    }

    fn subscribe_first_time(&mut self) {
        self.has_subscribed = true;
        self.update_subscriptions();
        put_subscribe(self.to_peer.buffer(), &probe_topic(self.own_probe));
    }

    /// Makes our subscriptions at the peer's PUB those albums that we want and that the peer may read.
    fn update_subscriptions(&mut self) {
        let (shared, peer) = (self.shared, &self.peer);
        let out = self.to_peer.buffer();
        let topics = shared.topics.borrow().clone();
        let mut wanted: BTreeSet<AlbumId> =
            topics.iter().filter(|topic| shared.policy.may_read(peer, topic)).copied().collect();
        while wanted.len() > self.topics_max {
            shared.counters.add("subscriptions_over");
            wanted.pop_last();
        }
        // First ends the subscriptions that are not wanted any more, so that the peer never counts more than the limit.
        for topic in self.subscriptions.difference(&wanted) {
            put_unsubscribe(out, &topic.0);
        }
        for topic in wanted.difference(&self.subscriptions) {
            put_subscribe(out, &topic.0);
        }
        self.subscriptions = wanted;
    }
}

/// Whether a message that the peer published reaches our SUB. A message that does not is only counted, and the link
/// stays: honest peers learn of a changed membership at different times.
fn judge_incoming(shared: &Shared, peer: &PublicKey, topic: &[u8; 32]) -> Verdict {
    let topic = AlbumId(*topic);
    if !shared.topics.borrow().contains(&topic) {
        shared.counters.add("gossip_unwanted");
        return Verdict::Drop;
    }
    if !shared.policy.may_read(peer, &topic) {
        shared.report_refusal(
            "gossip_topic",
            Some(*peer),
            format!("published on {topic}, which it may not read"),
        );
        return Verdict::Drop;
    }
    Verdict::Pass
}

/// Limits how fast a peer's messages come, by two token buckets. A message takes a token of `accepted`. If that is empty, the
/// message is dropped and takes a token of `dropped`. If that is empty too, the peer floods us.
struct MessageRate {
    accepted: Bucket,
    dropped: Bucket,
    /// Whether more messages were dropped than [`limits::GOSSIP_DROPPED_BURST`] allows.
    is_flood: bool,
}

impl MessageRate {
    fn new() -> Self {
        Self {
            accepted: Bucket::new(limits::GOSSIP_MESSAGES_BURST, limits::GOSSIP_MESSAGES_PER_S),
            dropped: Bucket::new(limits::GOSSIP_DROPPED_BURST, limits::GOSSIP_MESSAGES_PER_S),
            is_flood: false,
        }
    }

    /// Counts a message. Returns whether it is accepted; if not, it is to be dropped.
    fn allows_one_more(&mut self) -> bool {
        let is_accepted = self.accepted.take();
        self.is_flood |= !is_accepted && !self.dropped.take();
        is_accepted
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// A peer may send a burst of messages, then a fixed number a second. Further messages are dropped; if there are too many of
    /// these, the link ends.
    #[tokio::test(start_paused = true)]
    async fn messages_have_a_rate_and_a_flood_has_an_end() {
        let mut rate = MessageRate::new();
        for n in 0..limits::GOSSIP_MESSAGES_BURST {
            assert!(rate.allows_one_more(), "message {n}");
        }
        for n in 0..limits::GOSSIP_DROPPED_BURST {
            assert!(!rate.allows_one_more() && !rate.is_flood, "message {n} over the burst");
        }
        assert!(!rate.allows_one_more() && rate.is_flood, "one past");
        // A peer that sends twice as fast as allowed loses messages, but its link stays.
        let mut rate = MessageRate::new();
        let second = limits::GOSSIP_MESSAGES_PER_S;
        for _ in 0..60 {
            let taken = (0..2 * second).filter(|_| rate.allows_one_more()).count();
            assert!(taken >= second as usize && !rate.is_flood);
            tokio::time::advance(Duration::from_secs(1)).await;
        }
    }
}
