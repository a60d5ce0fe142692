//! What an old album says about its future. A *hand-over* is the owner's word that a member shall continue it. An *offer* is a
//! member's word that they have done so. Neither takes anything from anybody.

use std::collections::{BTreeMap, BTreeSet};

use super::records::{GENESIS, Record, Statement, hand_over_bytes};
use crate::album::{Album, FactId};
use crate::fact::{Fact, Role};
use crate::id::{AlbumId, PublicKey, UserId};
use crate::keys::{Domain, KeyPair};

/// Most members whom an offer names as left out, so that it fits into a fact.
const WITHOUT_MAX: usize = 64;

/// A successor that a present member has announced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Offer {
    /// The successor.
    pub next: AlbumId,
    /// The heir.
    pub by: UserId,
    /// Members whom the heir has left out. It only spares them asking: the successor says who is in it.
    pub without: Vec<UserId>,
}

/// Why a user cannot follow an album.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unfit {
    /// It has not all arrived, or the heir has not finished it.
    Incomplete,
    /// It does not continue this album.
    Unrelated,
    /// Its owner is no member of the old album now, or began it on a device that is revoked.
    Disowned,
    /// The user is no member of it.
    LeftOut,
}

impl Album {
    /// Names an heir instead of any earlier one. It takes the root key, since with a device's key a stolen laptop could move
    /// the members for good.
    pub fn hand_over(&self, root: &KeyPair, heir: UserId, at: u64) -> Statement {
        let sig = root.sign(Domain::HandOver, &hand_over_bytes(self.id(), &heir, at));
        let name = self.name_of(&heir).unwrap_or_default();
        let text = format!("I hand this album over to {name}.");

        Statement {
            facts: vec![Fact::Chat { text, at }],
            records: vec![Record::HandOver { heir, sig, at }.to_text()],
            ..self.take_back_hand_over()
        }
    }

    /// Removes the hand-overs with their readable lines. Whoever has followed already stays where they are.
    pub fn take_back_hand_over(&self) -> Statement {
        let hand_overs = self.succession.all.iter().filter(|(_, it)| matches!(it, Record::HandOver { .. }));
        let facts = hand_overs.flat_map(|(fact, _)| self.graph.facts_of(fact.op));
        let live: BTreeSet<_> =
            facts.filter(|fact| self.is_live(*fact) && !self.graph.packed(*fact).is_member()).collect();

        Statement {
            removes: live.into_iter().map(|fact| self.fact_id(fact)).collect(),
            ..Statement::default()
        }
    }

    /// The member whom the owner has named. If two of her devices have named different ones, it is nobody.
    pub fn heir(&self) -> Option<UserId> {
        let mut named = BTreeSet::new();
        let mut taken_back = BTreeSet::new();
        for (fact, record) in self.succession.all.iter() {
            let Record::HandOver { heir, at, .. } = record else { continue };
            if self.is_live(*fact) {
                named.insert((*heir, *at));
            } else if self.removal_count(*fact) > 0 {
                taken_back.insert((*heir, *at));
            }
        }

        // A stolen device could write an old signature again, so one that was ever removed is spent.
        let heirs: BTreeSet<UserId> = named.difference(&taken_back).map(|(heir, _)| *heir).collect();
        heirs.first().copied().filter(|heir| heirs.len() == 1 && self.may(heir, Role::Viewer))
    }

    /// The heir, if this line of chat is the readable one of a hand-over or an offer.
    pub fn heir_in_line(&self, line: &FactId) -> Option<UserId> {
        let op = self.find_fact(line)?.op;
        let mut records = self.succession.all.iter().filter(|(fact, _)| fact.op == op);

        records.find_map(|(_, record)| match record {
            Record::HandOver { heir, .. } => Some(*heir),
            Record::Offer { .. } => Some(self.graph.author(op)),
            _ => None,
        })
    }

    /// Each present member's last offer. A valid op is not enough: a removal or a revocation that saw it leaves it valid.
    pub fn offers(&self) -> Vec<Offer> {
        let shut_out = self.shut_out_devices();
        let mut records: Vec<_> =
            self.succession.all.iter().filter(|(fact, _)| self.is_live(*fact)).collect();
        records.sort_by_key(|(fact, _)| self.graph.order(*fact));

        let mut offers = BTreeMap::new();
        for (fact, record) in records {
            let Record::Offer { next, without, .. } = record else { continue };
            let by = self.graph.author(fact.op);
            let device = self.graph.intro(fact.op).device;

            if self.may(&by, Role::Viewer) && !shut_out.contains(&(by, device)) && *next != self.id() {
                offers.insert(by, Offer { next: *next, by, without: without.clone() });
            }
        }
        offers.into_values().collect()
    }

    /// Announces a successor, with a line that people with older programs can read.
    pub fn offer(&self, successor: &Album, at: u64) -> Statement {
        let next = successor.id();
        let mut without = self.members_missing_in(successor);
        without.truncate(WITHOUT_MAX);

        let heir = successor.owner().and_then(|heir| successor.name_of(&heir)).unwrap_or_default();
        let text = format!(
            "This album goes on as {}@{heir}. To come along, type: /enterAlbum {}",
            successor.name(),
            &next.hex()[..12]
        );
        Statement {
            facts: vec![Fact::Chat { text, at }],
            ..Statement::of(&Record::Offer { next, without, at })
        }
    }

    /// Whether a user may go from this album to another one. It needs no offer, as a curator could remove that.
    pub fn check_successor(&self, successor: &Album, user: &UserId) -> Result<(), Unfit> {
        let heir = successor.owner().ok_or(Unfit::Incomplete)?;
        if successor.continues() != Some(self.id()) {
            return Err(Unfit::Unrelated);
        }

        // An heir who has replaced that computer since can offer the album again from another one.
        let founding_device = successor.graph.intro(GENESIS).device;
        let is_vouched_for = !self.shut_out_devices().contains(&(heir, founding_device))
            || self.offers().iter().any(|offer| offer.by == heir && offer.next == successor.id());

        if !self.may(&heir, Role::Viewer) || !is_vouched_for {
            Err(Unfit::Disowned)
        } else if !successor.is_ready() {
            Err(Unfit::Incomplete)
        } else if !successor.may(user, Role::Viewer) {
            Err(Unfit::LeftOut)
        } else {
            Ok(())
        }
    }

    /// The present members who are none of the other album.
    pub fn members_missing_in(&self, other: &Album) -> Vec<UserId> {
        self.roles().into_keys().filter(|user| !other.may(user, Role::Viewer)).collect()
    }

    pub(super) fn shut_out_devices(&self) -> BTreeSet<(UserId, PublicKey)> {
        self.revoked_devices().chain(self.inherited_revocations()).collect()
    }
}
