//! A newcomer to a successor has no album to leave, and so writes no choice. Their devices say instead that they use it. That
//! moves nobody. It only tells them from a member of the old album who has looked at the successor.

use std::collections::BTreeSet;

use super::records::{Record, Statement};
use crate::album::Album;
use crate::id::{PublicKey, UserId};

impl Statement {
    /// Says whether the device that writes it uses the album.
    pub fn about_use(in_use: bool, at: u64) -> Self {
        Statement::of(&Record::Newcomer { in_use, at })
    }
}

impl Album {
    /// The devices whose last word is that they use this album. Each speaks only of itself, so its rights do not matter.
    pub fn devices_of_newcomers(&self) -> BTreeSet<(UserId, PublicKey)> {
        let mut records: Vec<_> = self.succession.all.iter().collect();
        records.sort_by_key(|(fact, _)| self.graph.order(*fact));

        let mut devices = BTreeSet::new();
        for (fact, record) in records {
            let Record::Newcomer { in_use, .. } = record else { continue };
            let writer = (self.graph.author(fact.op), self.graph.intro(fact.op).device);

            if *in_use {
                devices.insert(writer);
            } else {
                devices.remove(&writer);
            }
        }
        devices
    }
}
