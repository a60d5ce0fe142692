//! Finds the forks in an album: the places at which two copies of a device's database both wrote on.

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{ActorId, HeaderHash};

pub trait Forks {
    /// Pairs of ops of one actor that both follow the same op. They are sorted, so the order of arrival does not show.
    fn forks(&self) -> Vec<(HeaderHash, HeaderHash)>;
}

impl Forks for Album {
    fn forks(&self) -> Vec<(HeaderHash, HeaderHash)> {
        let actors = self.actor_views().into_iter().map(|view| view.actor);
        let forked: BTreeSet<ActorId> = actors.filter(|actor| self.last_seq(actor).1).collect();
        if forked.is_empty() {
            return Vec::new();
        }

        let mut siblings: BTreeMap<(ActorId, Option<HeaderHash>), BTreeSet<HeaderHash>> = BTreeMap::new();
        for view in self.op_views().filter(|view| forked.contains(&view.actor)) {
            let prev = self.op(&view.hash).unwrap().header.prev;
            siblings.entry((view.actor, prev)).or_default().insert(view.hash);
        }

        let mut pairs = Vec::new();
        for hashes in siblings.values() {
            pairs.extend(hashes.iter().copied().zip(hashes.iter().copied().skip(1)));
        }
        pairs.sort_unstable();
        pairs
    }
}
