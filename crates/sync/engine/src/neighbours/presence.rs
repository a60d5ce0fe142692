//! Who is online in a large album, although each device has links with only a few (docs/internals/protocol.md §19).
//!
//! Each device has *marks* of its own, and tells its neighbours over how many links it hears each mark: a distance vector, as in
//! RIP (RFC 2453). When a device goes, its neighbours hear its marks only from each other. The numbers then rise with each
//! telling, and past [`HOPS_MAX`] the marks are gone. While nobody comes or goes, nothing is sent.
//!
//! Marks are not signed. A member can make them up, and so nothing in an album depends on them.

use std::collections::{BTreeMap, BTreeSet};

use crdt::id::PublicKey;

use crate::limits::{HOPS_MAX, MARKS_MAX};
use crate::wire::{Mark, MarkKind, MarkNews, Short, short};

#[derive(Default, Clone)]
pub(super) struct Presence {
    own: BTreeSet<Mark>,
    /// What each linked device has told.
    heard: BTreeMap<PublicKey, BTreeMap<Mark, u8>>,
    /// The shortest way to each mark, in links.
    hops: BTreeMap<Mark, u8>,
    /// The marks whose entry in `hops` has changed since they were last taken.
    pub(super) changed: Vec<Mark>,
}

impl Mark {
    pub(super) fn new(kind: MarkKind, device: &PublicKey, other: Option<&[u8; 32]>) -> Mark {
        Mark { kind: kind as u8, device: short(&device.0), other: other.map(short).unwrap_or_default() }
    }
}

impl Presence {
    pub(super) fn set_own(&mut self, own: BTreeSet<Mark>) {
        let changed: Vec<Mark> = own.symmetric_difference(&self.own).copied().collect();
        self.own = own;
        changed.into_iter().for_each(|mark| self.update(mark));
    }

    pub(super) fn hear(&mut self, peer: PublicKey, news: impl IntoIterator<Item = MarkNews>) {
        for MarkNews(mark, hops) in news {
            let heard = self.heard.entry(peer).or_default();
            let before = heard.remove(&mark);
            if let Some(hops) = hops.filter(|hops| *hops < HOPS_MAX && heard.len() < MARKS_MAX) {
                heard.insert(mark, hops);
            }
            if before != hops {
                self.update(mark);
            }
        }
    }

    /// Forgets what was heard from the devices for which `is_gone` holds.
    pub(super) fn forget(&mut self, is_gone: impl Fn(&PublicKey) -> bool) {
        let gone: Vec<_> = self.heard.extract_if(.., |peer, _| is_gone(peer)).collect();
        gone.into_iter().flat_map(|(_, marks)| marks.into_keys()).for_each(|mark| self.update(mark));
    }

    fn update(&mut self, mark: Mark) {
        // Others may still tell of a mark that this device has given up.
        let is_mine = self.own.first().is_some_and(|own| own.device == mark.device);
        let hops = match is_mine {
            true => self.own.contains(&mark).then_some(0),
            false => self.heard.values().filter_map(|heard| heard.get(&mark)).min().map(|hops| hops + 1),
        };
        let before = match hops {
            Some(hops) => self.hops.insert(mark, hops),
            None => self.hops.remove(&mark),
        };
        if before != hops {
            self.changed.push(mark);
        }
    }

    pub(super) fn hops(&self, mark: &Mark) -> Option<u8> {
        self.hops.get(mark).copied()
    }

    pub(super) fn marks(&self) -> impl Iterator<Item = Mark> {
        self.hops.keys().copied()
    }

    /// The other devices' marks of one kind.
    pub(super) fn of_kind(&self, kind: MarkKind) -> impl Iterator<Item = Mark> {
        self.between(kind, [0; 6], [u8::MAX; 6])
    }

    /// Another device's first mark of one kind.
    pub(super) fn of_device(&self, kind: MarkKind, device: &PublicKey) -> Option<Mark> {
        self.between(kind, short(&device.0), short(&device.0)).next()
    }

    fn between(&self, kind: MarkKind, first: Short, last: Short) -> impl Iterator<Item = Mark> {
        let mark = |device, other| Mark { kind: kind as u8, device, other };
        let marks = self.hops.range(mark(first, [0; 6])..=mark(last, [u8::MAX; 6]));
        marks.filter(|(_, hops)| **hops > 0).map(|(mark, _)| *mark)
    }

    /// With how many members' devices a linked device says that it has links.
    pub(super) fn links_of(&self, peer: &PublicKey) -> usize {
        let heard = self.heard.get(peer).into_iter().flatten();
        heard.filter(|(mark, hops)| mark.kind == MarkKind::Online as u8 && **hops == 1).count()
    }
}
