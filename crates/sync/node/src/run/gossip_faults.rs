//! Loses, delays, repeats and reorders the gossip that arrives, for the stories of `calotype demo`. Requests and their answers are
//! left alone. Any other node has no faults, and passes its gossip straight to the engine.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, Digest, PublicKey};
use engine::Event;
use rand::{Rng as _, SeedableRng as _};
use rand_chacha::ChaCha8Rng;
use serde::{Deserialize, Serialize};

use super::Node;

/// What goes wrong with the gossip that a node gets.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GossipFaults {
    /// The share that is dropped.
    pub lost_percent: u8,
    /// The share that arrives twice.
    pub repeated_percent: u8,
    /// The share that waits until the next message of its sender has overtaken it.
    pub reordered_percent: u8,
    /// How late each message is.
    pub delay_ms: u64,
    /// Decides which messages are hit.
    pub seed: u64,
}

/// A message that the engine has not got yet.
struct Gossip {
    payload: Vec<u8>,
    /// By the node's clock. `None` while it waits to be overtaken.
    due_ms: Option<u64>,
    is_lost: bool,
    is_repeated: bool,
}

/// The album of a message, and its sender.
type Source = (AlbumId, PublicKey);

#[derive(Default)]
pub(super) struct FaultyNetwork {
    faults: Option<GossipFaults>,
    /// Each sender has its own, so the choices do not depend on who is quicker.
    dice: BTreeMap<PublicKey, ChaCha8Rng>,
    on_the_way: Vec<(Source, Gossip)>,
}

impl FaultyNetwork {
    /// Decides what happens to a message. `link_name` is the same in every run of a story, which the keys are not.
    fn send(&mut self, now: u64, source: Source, link_name: &str, payload: Vec<u8>) {
        let faults = self.faults.unwrap_or_default();
        let dice = self.dice.entry(source.1).or_insert_with(|| {
            let seed = blake3::hash(format!("{} {link_name}", faults.seed).as_bytes());
            ChaCha8Rng::from_seed(*seed.as_bytes())
        });
        let [is_lost, is_repeated, is_reordered] =
            [faults.lost_percent, faults.repeated_percent, faults.reordered_percent]
                .map(|percent| dice.gen_range(0..100_u8) < percent);

        let due_ms = Some(now.saturating_add(faults.delay_ms));
        let gossip = Gossip { payload, due_ms, is_lost, is_repeated: is_repeated && !is_lost };
        let waiting =
            self.on_the_way.iter().position(|(other, held)| *other == source && held.due_ms.is_none());

        match waiting {
            Some(position) if !is_lost => {
                let (_, overtaken) = self.on_the_way.remove(position);
                self.on_the_way.push((source, gossip));
                self.on_the_way.push((source, Gossip { due_ms, ..overtaken }));
            }
            None if is_reordered && !is_lost => {
                self.on_the_way.push((source, Gossip { due_ms: None, ..gossip }))
            }
            _ => self.on_the_way.push((source, gossip)),
        }
    }

    fn take_due(&mut self, now: u64) -> Vec<(Source, Gossip)> {
        self.on_the_way.extract_if(.., |(_, gossip)| gossip.due_ms.is_some_and(|due| due <= now)).collect()
    }

    pub(super) fn next_timer(&self) -> Option<u64> {
        self.on_the_way.iter().filter_map(|(_, gossip)| gossip.due_ms).min()
    }

    /// What is on its way ends with its link. The engine would refuse it.
    pub(super) fn on_link_down(&mut self, peer: &PublicKey) {
        self.on_the_way.retain(|((_, from), _)| from != peer);
    }
}

impl Node {
    /// `None` ends all faults: what is on its way arrives at once, and what was lost is fetched.
    pub fn set_gossip_faults(&mut self, faults: Option<GossipFaults>) {
        let network = &mut self.faulty_network;
        let old_faults = std::mem::replace(&mut network.faults, faults);
        if old_faults.map(|old| old.seed) != faults.map(|new| new.seed) {
            network.dice.clear();
        }
        if faults.is_none() {
            network.on_the_way.iter_mut().for_each(|(_, gossip)| gossip.due_ms = Some(0));
            self.deliver_due_gossip();
        }

        // Comparing when the faults begin puts the next regular comparison off, so that it does not spoil the story.
        if old_faults.is_some() != faults.is_some() {
            let now = self.now();
            self.engine.repair_losses(now);
        }
    }

    /// The [`crdt::Album::heads_root`] that each message about an album tells which was lost or is still on its way.
    pub fn unheard_heads(&self, album: AlbumId) -> Vec<Digest> {
        let on_the_way = self.faulty_network.on_the_way.iter().filter(|((id, _), _)| *id == album);
        let messages =
            on_the_way.filter_map(|(_, gossip)| engine::wire::decode_message(&gossip.payload).ok());
        messages.map(|message| message.heads).chain(self.engine.lost_heads(album)).collect()
    }

    pub(super) fn take_gossip(&mut self, album: AlbumId, from: PublicKey, payload: Vec<u8>) {
        if self.faulty_network.faults.is_none() {
            return self.feed(Event::Gossip { album, from, payload });
        }

        let sender = self.known_devices.get(&from).map(|known| known.certificate.user());
        let names: Vec<String> = sender.iter().chain(&self.user()).map(|user| self.name_of(user)).collect();

        let now = self.now();
        self.faulty_network.send(now, (album, from), &names.join(" to "), payload);
        self.deliver_due_gossip();
    }

    pub(super) fn deliver_due_gossip(&mut self) {
        let now = self.now();
        for ((album, from), gossip) in self.faulty_network.take_due(now) {
            if gossip.is_repeated {
                self.feed(Event::Gossip { album, from, payload: gossip.payload.clone() });
            }

            // The engine drops a lost message itself, so that `net --follow` shows it.
            self.engine.lose_gossip(if gossip.is_lost { 100 } else { 0 });
            self.feed(Event::Gossip { album, from, payload: gossip.payload });
            self.engine.lose_gossip(0);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A network into which so many numbered messages were sent at the time 0.
    fn network_with(faults: GossipFaults, count: u8) -> FaultyNetwork {
        let mut network = FaultyNetwork { faults: Some(faults), ..FaultyNetwork::default() };
        for number in 0..count {
            network.send(0, (AlbumId([1; 32]), PublicKey([2; 32])), "alice to bob", vec![number]);
        }
        network
    }

    fn due_numbers(network: &mut FaultyNetwork, now: u64) -> Vec<u8> {
        network.take_due(now).into_iter().map(|(_, gossip)| gossip.payload[0]).collect()
    }

    #[test]
    fn a_message_waits_for_its_delay_and_for_the_one_that_overtakes_it() {
        let faults = GossipFaults { delay_ms: 2_000, reordered_percent: 100, ..GossipFaults::default() };
        let mut network = network_with(faults, 5);

        assert!(due_numbers(&mut network, 1_999).is_empty());
        assert_eq!(network.next_timer(), Some(2_000));
        assert_eq!(due_numbers(&mut network, 2_000), [1, 0, 3, 2]);
        assert_eq!((network.next_timer(), network.on_the_way.len()), (None, 1));
    }

    #[test]
    fn the_seed_decides_which_messages_are_hit() {
        let order = |seed| {
            let faults = GossipFaults { reordered_percent: 50, seed, ..GossipFaults::default() };
            due_numbers(&mut network_with(faults, 100), 0)
        };
        assert_eq!(order(7), order(7));
        assert_ne!(order(7), order(8));
    }
}
