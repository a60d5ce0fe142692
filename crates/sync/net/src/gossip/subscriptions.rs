//! Keeps track of the albums whose gossip one peer wants from us, and of those that it may have. The loop in `serve.rs` hands
//! over each subscription of the peer's subscribing ZeroMQ socket (SUB); this file writes what our publishing socket (PUB) is
//! told.
//!
//! A peer may ask for an album that the [`crate::Policy`] does not let it read, since honest peers learn of a membership at
//! different times. The wish is kept, and takes effect at a later [`PeerSubscriptions::recheck`].
//!
//! ZeroMQ does not confirm subscriptions. *Probes*, empty messages on reserved and numbered topics, do that:
//!
//! 1. After its albums, the peer subscribes to a probe topic, say number 7.
//! 2. We subscribe at our PUB to a probe topic of our own, say number 31. All links share that PUB, so the number must be ours.
//! 3. `serve.rs` has our PUB publish on 31 again and again, until such a message comes through.
//! 4. The PUB handles subscriptions in order, so the albums are active by then. `serve.rs` tells the peer by a message on 7.

use std::collections::BTreeSet;

use crdt::id::{AlbumId, PublicKey};

use super::GossipEnd;
use crate::limits;
use crate::rate::Bucket;
use crate::state::Shared;
use crate::zmtp::{SubscriptionChange, Verdict, probe_number, probe_topic, put_subscribe, put_unsubscribe};

/// What a peer's SUB wants from our PUB.
pub(super) struct PeerSubscriptions {
    peer: PublicKey,
    /// The topics for which the peer has asked.
    wanted: BTreeSet<AlbumId>,
    /// Those of `wanted` that the peer may read. Our PUB was told of these only.
    active: BTreeSet<AlbumId>,
    topics_max: usize,
    probe: Option<ProbePair>,
    /// How fast subscriptions may come.
    change_rate: Bucket,
}

/// A probe of ours under way, and the probe of the peer that is answered when ours has come through.
struct ProbePair {
    own_number: u64,
    number_of_peer: u64,
}

impl PeerSubscriptions {
    pub(super) fn new(peer: PublicKey, topics_max: usize) -> Self {
        let burst = limits::SUBSCRIPTION_FRAMES_BURST * (topics_max / limits::SUBSCRIPTIONS_MAX) as u32;
        Self {
            peer,
            wanted: BTreeSet::new(),
            active: BTreeSet::new(),
            topics_max,
            probe: None,
            change_rate: Bucket::new(burst, limits::SUBSCRIPTION_FRAMES_PER_S),
        }
    }

    /// Whether a message of our PUB reaches the peer. Asked for every message: rights may have just changed.
    pub(super) fn judge(&self, shared: &Shared, topic: &[u8; 32]) -> Verdict {
        let topic = AlbumId(*topic);
        if self.active.contains(&topic) && shared.policy.may_read(&self.peer, &topic) {
            Verdict::Pass
        } else {
            shared.counters.add("gossip_withheld");
            Verdict::Drop
        }
    }

    /// Handles a subscription of the peer, or the end of one. The bytes for our PUB go to `out`.
    pub(super) fn on_change(
        &mut self,
        shared: &Shared,
        change: SubscriptionChange,
        out: &mut Vec<u8>,
    ) -> Result<(), GossipEnd> {
        if !self.change_rate.take() {
            return Err(GossipEnd::SubscriptionFlood);
        }
        match change {
            SubscriptionChange::Subscribe(topic) => match probe_number(&topic) {
                Some(number_of_peer) => self.start_probe(shared, number_of_peer, out),
                None => self.subscribe(shared, AlbumId(topic), out)?,
            },
            SubscriptionChange::Unsubscribe(topic) => {
                self.wanted.remove(&AlbumId(topic));
                if self.active.remove(&AlbumId(topic)) {
                    put_unsubscribe(out, &topic);
                }
            }
        }
        Ok(())
    }

    fn subscribe(&mut self, shared: &Shared, topic: AlbumId, out: &mut Vec<u8>) -> Result<(), GossipEnd> {
        if !self.wanted.contains(&topic) && self.wanted.len() >= self.topics_max {
            return Err(GossipEnd::Subscriptions(self.topics_max));
        }
        if self.wanted.insert(topic) {
            if shared.policy.may_read(&self.peer, &topic) {
                self.active.insert(topic);
                put_subscribe(out, &topic.0);
            } else {
                shared.counters.add("subscription_refused");
            }
        }
        Ok(())
    }

    /// Begins a probe of ours, in place of one that is under way.
    fn start_probe(&mut self, shared: &Shared, number_of_peer: u64, out: &mut Vec<u8>) {
        let own_number = shared.peers.new_number();
        if let Some(previous) = self.probe.take() {
            put_unsubscribe(out, &probe_topic(previous.own_number));
        }
        self.probe = Some(ProbePair { own_number, number_of_peer });
        put_subscribe(out, &probe_topic(own_number));
    }

    pub(super) fn is_probing(&self) -> bool {
        self.probe.is_some()
    }

    /// Asks the policy again about every topic that the peer wants.
    pub(super) fn recheck(&mut self, shared: &Shared, out: &mut Vec<u8>) {
        for topic in &self.wanted {
            let may_read = shared.policy.may_read(&self.peer, topic);
            if may_read && self.active.insert(*topic) {
                put_subscribe(out, &topic.0);
            } else if !may_read && self.active.remove(topic) {
                put_unsubscribe(out, &topic.0);
            }
        }
    }

    /// Has our PUB publish the probe under way once more.
    pub(super) fn publish_probe(&self, shared: &Shared) {
        if let Some(probe) = &self.probe {
            shared.bus.publish_probe(probe.own_number);
        }
    }

    /// A probe of our PUB came through. Returns the number of the peer's probe, if that is to be answered now.
    pub(super) fn on_probe(&mut self, own_number: u64) -> Option<u64> {
        self.probe.take_if(|probe| probe.own_number == own_number).map(|probe| probe.number_of_peer)
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    /// Takes as many subscriptions as the burst allows, and refuses the next.
    #[tokio::test(start_paused = true)]
    async fn subscriptions_have_a_rate() {
        let mut change_rate =
            PeerSubscriptions::new(PublicKey([1; 32]), limits::SUBSCRIPTIONS_MAX).change_rate;
        let burst = limits::SUBSCRIPTION_FRAMES_BURST as usize;
        assert_eq!((0..=burst).filter(|_| change_rate.take()).count(), burst);
        tokio::time::advance(Duration::from_secs(1)).await;
        let per_second = limits::SUBSCRIPTION_FRAMES_PER_S as usize;
        assert_eq!((0..=per_second).filter(|_| change_rate.take()).count(), per_second);
    }
}
