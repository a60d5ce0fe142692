//! The one set of signed revocations that a computer keeps, for all users.
//!
//! A revocation is signed by its user's root key, so it can be believed whoever passes it on. It counts only for that user's
//! certificate of the device. Otherwise anybody could shut out another person's computer by naming its key.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::space::{IfUnreadable, Space};
use crdt::id::{PublicKey, UserId};
use crdt::keys::Revocation;
use store::Db;

use crate::news;
use crate::run::{Node, clock_ms};

/// The database's space of the user's own revocations, by device.
pub const OWN_REVOCATIONS: Space<PublicKey, Revocation> = Space::json("revoked", IfUnreadable::Absent);
/// The space of the times at which this computer first knew of the user's own revocations, by device.
pub(crate) const OWN_TIMES: Space<PublicKey, u64> = Space::json("revoked-since", IfUnreadable::Absent);
/// The space of other users' revocations, by user and device.
pub(crate) const OF_OTHERS: Space<(UserId, PublicKey), Revocation> =
    Space::json("revoked-of-others", IfUnreadable::Absent);
/// Most revocations of other users. When the set is full, a further one can only take the place of a less deserving one.
const REVOCATIONS_MAX: usize = 4_096;
/// Most revocations that are checked in one turn of the node's loop. The rest comes again with the central's next answer.
const CHECKS_PER_TURN_MAX: usize = 512;

#[derive(Clone, Default)]
pub(super) struct Revocations(BTreeMap<UserId, BTreeMap<PublicKey, Revocation>>);

pub(super) fn load_own_times(db: &Db) -> Result<BTreeMap<PublicKey, u64>, store::ReadError> {
    Ok(OWN_TIMES.try_scan(db, &())?.into_iter().collect())
}

/// What a further revocation needs in order to be kept.
#[derive(Debug, PartialEq, Eq)]
enum Room {
    Free,
    InPlaceOf(UserId, PublicKey),
    None,
}

impl Revocations {
    pub(super) fn load(db: &Db) -> Result<Self, store::ReadError> {
        let mut revocations = Revocations::default();
        let own = OWN_REVOCATIONS.try_scan(db, &())?.into_iter().map(|(_, revocation)| revocation);
        let of_others = OF_OTHERS.try_scan(db, &())?.into_iter().map(|(_, revocation)| revocation);
        for revocation in own.chain(of_others).filter(Revocation::is_valid) {
            revocations.insert(revocation);
        }
        Ok(revocations)
    }

    fn insert(&mut self, revocation: Revocation) {
        self.0.entry(revocation.user()).or_default().insert(revocation.device, revocation);
    }

    fn remove(&mut self, user: &UserId, device: &PublicKey) {
        if let Some(of_user) = self.0.get_mut(user) {
            of_user.remove(device);
        }
        self.0.retain(|_, of_user| !of_user.is_empty());
    }

    pub(super) fn get(&self, user: &UserId, device: &PublicKey) -> Option<&Revocation> {
        self.0.get(user)?.get(device)
    }

    pub(super) fn devices(&self) -> impl Iterator<Item = (UserId, PublicKey)> {
        self.0.iter().flat_map(|(user, of_user)| of_user.keys().map(|device| (*user, *device)))
    }

    /// Anybody can make up users and devices without end. So strangers give up their places first, and then the member who has the
    /// most. `me` never does.
    fn find_room(&self, user: &UserId, me: Option<UserId>, members: &BTreeSet<UserId>) -> Room {
        let of_others = || self.0.iter().filter(|(other, _)| Some(**other) != me);
        if Some(*user) == me || of_others().map(|(_, of_user)| of_user.len()).sum::<usize>() < REVOCATIONS_MAX
        {
            return Room::Free;
        }

        let excess = |user: &UserId, count: usize| (!members.contains(user), count);
        let own_excess = excess(user, self.0.get(user).map_or(0, BTreeMap::len) + 1);
        let greediest = of_others().max_by_key(|(other, of_user)| excess(other, of_user.len()));

        match greediest {
            Some((other, of_user)) if excess(other, of_user.len()) > own_excess => {
                of_user.keys().next().map_or(Room::None, |device| Room::InPlaceOf(*other, *device))
            }
            _ => Room::None,
        }
    }
}

impl Node {
    /// Takes in revocations that a peer or the central has passed on. Returns how many of them were not signed by their root key.
    pub fn take_revocations(&mut self, revocations: Vec<Revocation>) -> u64 {
        let mut new_ones = revocations;
        new_ones.retain(|revocation| {
            self.shut_out.revocations.get(&revocation.user(), &revocation.device).is_none()
        });
        new_ones.truncate(CHECKS_PER_TURN_MAX);

        let (valid, forged): (Vec<_>, Vec<_>) = new_ones.into_iter().partition(Revocation::is_valid);
        for revocation in self.keep_revocations(valid) {
            if Some(revocation.user()) == self.user() {
                self.warn_of_revocation(&revocation.device);
            }
        }
        forged.len() as u64
    }

    /// Stores and enforces valid revocations, as far as there is room. Returns those that are new here.
    pub(crate) fn keep_revocations(&mut self, revocations: Vec<Revocation>) -> Vec<Revocation> {
        if revocations.is_empty() {
            return revocations;
        }
        let me = self.user();
        let members: BTreeSet<UserId> = self.members_of_all_albums().map(|(user, _)| user).collect();

        let mut kept = Vec::new();
        for revocation in revocations {
            let (user, device) = (revocation.user(), revocation.device);
            if self.shut_out.revocations.get(&user, &device).is_some() {
                continue;
            }

            match self.shut_out.revocations.find_room(&user, me, &members) {
                Room::None => continue,
                Room::Free => {}
                Room::InPlaceOf(other, its_device) => {
                    Arc::make_mut(&mut self.shut_out.revocations).remove(&other, &its_device);
                    self.queue(OF_OTHERS.delete(&(other, its_device)));
                }
            }

            if Some(user) == me {
                let since_ms = clock_ms();
                Arc::make_mut(&mut self.shut_out.own_times).insert(device, since_ms);
                self.queue(OWN_TIMES.put(&device, &since_ms));
                self.queue(OWN_REVOCATIONS.put(&device, &revocation));
                self.revocations.insert(device, revocation.clone());
            } else {
                self.queue(OF_OTHERS.put(&(user, device), &revocation));
            }
            Arc::make_mut(&mut self.shut_out.revocations).insert(revocation.clone());
            kept.push(revocation);
        }

        if !kept.is_empty() {
            self.access_changed();
        }
        kept
    }

    /// When this computer first knew that the user has revoked a device, in ms since 1970. Earlier releases did not note that.
    pub(crate) fn revoked_since(&self, device: &PublicKey) -> Option<u64> {
        self.shut_out.own_times.get(device).copied()
    }

    /// Fills [`crate::run::Snapshot::revocations`] from the stored set.
    pub(crate) fn list_own_revocations(&mut self) {
        let own = self.user().and_then(|me| self.shut_out.revocations.0.get(&me).cloned());
        self.revocations = own.unwrap_or_default();
    }

    fn warn_of_revocation(&mut self, device: &PublicKey) {
        let text = if Some(*device) == self.device() {
            "this device was revoked on another of yours: nobody accepts what it adds, and no member connects with it. Its albums \
             stay here to be read; \0/export saves them"
                .to_owned()
        } else {
            let label = self.known_devices.get(device).and_then(|known| known.label.as_deref());
            format!("{} was revoked; it is no longer your device", label.unwrap_or("a device of yours"))
        };
        news::warn(self, text);
    }
}

#[cfg(test)]
mod tests {
    use crdt::id::Signature;

    use super::*;

    /// The set does not check signatures, so these have none.
    fn revocation(user: usize, device: usize) -> Revocation {
        let key = |number: usize| PublicKey(*blake3::hash(&number.to_le_bytes()).as_bytes());
        Revocation { root: key(user), device: key(device), sig: Signature([0; 64]) }
    }

    #[test]
    fn a_full_set_takes_a_members_revocation_in_place_of_a_flooders() {
        let [me, bob, mallory, stranger] = [1, 2, 3, 4].map(|user| revocation(user, 0).user());
        let members = BTreeSet::from([me, bob, mallory]);
        let room_for = |set: &Revocations, user| set.find_room(&user, Some(me), &members);

        let mut set = Revocations::default();
        (1..REVOCATIONS_MAX).for_each(|device| set.insert(revocation(3, device)));
        assert_eq!(room_for(&set, stranger), Room::Free, "at the limit");

        set.insert(revocation(3, 0));
        assert_eq!(room_for(&set, mallory), Room::None, "one past");
        assert_eq!(room_for(&set, stranger), Room::None);
        assert_eq!(room_for(&set, me), Room::Free);
        assert!(matches!(room_for(&set, bob), Room::InPlaceOf(user, _) if user == mallory));
    }

    #[test]
    fn made_up_users_do_not_keep_a_members_revocation_out() {
        let bob = revocation(0, 0).user();
        let mut set = Revocations::default();
        set.insert(revocation(0, 1));
        (1..REVOCATIONS_MAX).for_each(|user| set.insert(revocation(user, 0)));

        let room = set.find_room(&bob, None, &BTreeSet::from([bob]));
        assert!(matches!(room, Room::InPlaceOf(user, _) if user != bob));
    }

    #[test]
    fn naming_the_key_of_another_users_device_does_not_revoke_it() {
        let (of_bob, of_mallory) = (revocation(1, 7), revocation(2, 7));
        let mut set = Revocations::default();
        set.insert(of_mallory);

        assert!(set.get(&of_bob.user(), &of_bob.device).is_none());
    }
}
