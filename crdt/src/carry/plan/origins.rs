//! Finds the facts of one album by their origins.

use crate::album::Album;
use crate::carry::format::Way;
use crate::carry::view::Origin;
use crate::graph::FactPosition;

/// All facts of valid ops, also those that were taken out.
pub(super) struct Origins<'a> {
    album: &'a Album,
    /// Sorted. The number has the first bytes of the origin.
    slots: Vec<(u64, FactPosition)>,
}

/// How many facts with one origin are looked at. The limit keeps a cheat from making a plan slow.
pub(super) const SAME_ORIGIN_MAX: usize = 256;

impl<'a> Origins<'a> {
    pub(super) fn of(album: &'a Album) -> Self {
        let valid =
            album.all_facts().filter(|fact| album.graph.node(fact.op).valid && !album.graph.is_label(*fact));
        let mut slots: Vec<_> = valid.map(|fact| (album.origin(fact).prefix(), fact)).collect();
        slots.sort_unstable();
        Origins { album, slots }
    }

    pub(super) fn facts(&self, origin: Origin) -> impl Iterator<Item = FactPosition> + '_ {
        let prefix = origin.prefix();
        let end = self.slots.partition_point(|(other, _)| *other <= prefix);

        // The last received come first, so a plan always finds what the one before it has written.
        let alike = self.slots[..end]
            .iter()
            .rev()
            .take(SAME_ORIGIN_MAX)
            .take_while(move |(other, _)| *other == prefix);
        alike.map(|(_, fact)| *fact).filter(move |fact| self.album.origin(*fact) == origin)
    }

    pub(super) fn newest(&self, origin: Origin) -> Option<FactPosition> {
        self.facts(origin).max_by_key(|fact| self.album.graph.order(*fact))
    }

    /// How often a fact was said again, as by a restore, here or in the albums that it came from. So of two albums, the one with the
    /// higher number has the later word. Copies that several devices carried count as one.
    pub(super) fn times_again(&self, origin: Origin) -> u64 {
        let graph = &self.album.graph;
        let mut facts: Vec<FactPosition> = self.facts(origin).collect();
        facts.sort_unstable_by_key(|fact| graph.order(*fact));

        let mut times = 0;
        for (place, fact) in facts.iter().enumerate() {
            let follows_another = facts[..place].iter().any(|earlier| graph.sees(fact.op, earlier.op));
            times = match graph.label_of(*fact).map(|label| label.way) {
                Some(Way::Inherited { again, .. }) => again.max(times),
                Some(Way::Copied { .. }) => times + u64::from(follows_another),
                None => times + u64::from(place > 0),
            };
        }
        times.min(SAME_ORIGIN_MAX as u64)
    }
}
