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
const SAME_ORIGIN_MAX: usize = 256;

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

    /// How often a fact was said again in this album, as by a restore. Copies that several devices inherited count as one.
    pub(super) fn times_again(&self, origin: Origin) -> u64 {
        let mut own_count = 0;
        let mut inherited = None;
        for fact in self.facts(origin) {
            match stated_times_again(self.album, fact) {
                None => own_count += 1,
                stated => inherited = inherited.max(stated),
            }
        }

        let times = inherited.map_or(u64::saturating_sub(own_count, 1), |again| again + own_count);
        times.min(SAME_ORIGIN_MAX as u64)
    }
}

/// That number as the label of an inherited fact states it.
pub(super) fn stated_times_again(album: &Album, fact: FactPosition) -> Option<u64> {
    match album.graph.label_of(fact)?.way {
        Way::Inherited { again, .. } => Some(again),
        Way::Copied { .. } => None,
    }
}
