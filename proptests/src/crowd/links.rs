//! Dials and closes links as the engines plan, with the waits and limits of the real network layer.

use std::collections::BTreeSet;

use engine::{Event, Outcome};

use super::{Crowd, Input, LATENCY_MS};
use crate::world::people;

/// TCP, TLS and the hellos.
const HANDSHAKE_MS: u64 = 6 * LATENCY_MS;
const DIAL_WAIT_MS: std::ops::RangeInclusive<u64> = 1_000..=60_000;

impl Crowd {
    /// The members with which one has links.
    pub fn neighbours(&self, at: usize) -> Vec<usize> {
        self.members[at].links.keys().copied().collect()
    }

    /// Separates these members from the others. With none, heals the cut.
    pub fn cut(&mut self, side: impl IntoIterator<Item = usize>) {
        self.apart = side.into_iter().collect();
        for at in self.apart.clone() {
            for other in self.neighbours(at) {
                if !self.apart.contains(&other) {
                    self.unlink(at, other);
                }
            }
        }
    }

    pub(super) fn plan(&mut self, at: usize) {
        let now = self.now;
        let member = &mut self.members[at];
        let Some(engine) = &mut member.engine else { return };
        // The clocks differ by up to a minute.
        let plan = engine.plan_links(now, people::AT + now + (at as u64 * 7_919) % 60_000);
        let wanted: BTreeSet<usize> = plan.dial.iter().map(|key| self.by_key[key]).collect();
        let close: Vec<usize> = plan.close.iter().map(|key| self.by_key[key]).collect();
        member.dials.retain(|other, _| wanted.contains(other));
        let mut due = Vec::new();
        for other in wanted {
            let (try_at, wait) = member.dials.entry(other).or_insert((now, *DIAL_WAIT_MS.start()));
            if member.links.contains_key(&other) {
                *wait = *DIAL_WAIT_MS.start();
            } else if *try_at <= now {
                (*try_at, *wait) = (now + *wait, (2 * *wait).min(*DIAL_WAIT_MS.end()));
                due.push(other);
            }
        }
        self.drain(at);
        for other in due {
            self.counts.dials += 1;
            self.schedule(HANDSHAKE_MS, Input::Connect(at, other));
        }
        close.into_iter().for_each(|other| self.unlink(at, other));
        self.counts.links_max = self.counts.links_max.max(self.members[at].links.len());
    }

    pub(super) fn connect(&mut self, from: usize, to: usize) {
        let (dialler, answerer) = (&self.members[from], &self.members[to]);
        let has_room = |it: &super::Member| it.links.len() < 250;
        let is_possible = answerer.engine.is_some()
            && self.apart.contains(&from) == self.apart.contains(&to)
            && (!self.needs_both_sides || answerer.dials.contains_key(&from))
            && has_room(dialler)
            && has_room(answerer);
        if !is_possible || !dialler.dials.contains_key(&to) || dialler.links.contains_key(&to) {
            return;
        }
        let link = self.number();
        self.members[from].links.insert(to, link);
        self.members[to].links.insert(from, link);
        for (at, other) in [(from, to), (to, from)] {
            let (peer, certificate) = (self.key(other), self.members[other].author.certificate.clone());
            self.feed(at, Event::LinkUp { peer, certificate, is_dialled: at == from });
        }
    }

    pub(super) fn unlink(&mut self, a: usize, b: usize) {
        if self.members[a].links.remove(&b).and(self.members[b].links.remove(&a)).is_some() {
            self.feed(a, Event::LinkDown { peer: self.key(b) });
            self.feed(b, Event::LinkDown { peer: self.key(a) });
            let over_link =
                self.fetches.iter().filter(|(_, it)| [(a, b), (b, a)].contains(&(it.from, it.to)));
            for number in over_link.map(|(number, _)| *number).collect::<Vec<_>>() {
                self.end_fetch(number, Outcome::Broken);
            }
        }
    }
}
