//! Which devices are the other homes of this household, and which were.
//!
//! The homes' folders tell that, so it is right at once after a restore or a move. A home that is removed may end before it has
//! told anybody of its deletions. So its copies do not count until it connects again from somewhere else.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::SystemTime;

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::{PublicKey, UserId};
use parking_lot::Mutex;
use store::CommitError;

use crate::account::Account;
use crate::household::Household;
use crate::run::Snapshot;

pub(crate) const HOUSEMATES: Single<BTreeSet<PublicKey>> =
    Space::json("node", IfUnreadable::Absent).under(b"housemates");

/// Keeps the last [`Reading`] until the household's folder changes. Clones share it.
#[derive(Clone, Default)]
pub(crate) struct Housemates(Arc<Mutex<Option<Arc<Reading>>>>);

pub(crate) struct Reading {
    folder_changed: Option<SystemTime>,
    /// The devices of the other homes, with their users.
    pub(super) present: BTreeMap<PublicKey, UserId>,
    /// Those, and the ones that have left. This is stored.
    known: BTreeSet<PublicKey>,
}

impl Reading {
    pub(crate) fn devices(&self) -> BTreeSet<PublicKey> {
        self.present.keys().copied().collect()
    }

    pub(super) fn has_left(&self, device: &PublicKey) -> bool {
        self.known.contains(device) && !self.present.contains_key(device)
    }
}

impl Housemates {
    pub(crate) fn current(&self, node: &Snapshot) -> Arc<Reading> {
        self.read(node, None)
    }

    /// A device that connects may be a new home of the household, or one that has moved out and now says what it has.
    pub(crate) fn on_link_up(&self, node: &Snapshot, device: &PublicKey) {
        self.read(node, Some(device));
    }

    fn read(&self, node: &Snapshot, just_linked: Option<&PublicKey>) -> Arc<Reading> {
        let household = Household::of(node.home.path());
        let folder_changed = household.folder().metadata().and_then(|about| about.modified()).ok();

        let mut last = self.0.lock();
        let known_before = match &*last {
            Some(last) if last.folder_changed == folder_changed && just_linked.is_none() => {
                return last.clone();
            }
            Some(last) => last.known.clone(),
            None => load(node),
        };

        let present = other_homes(node, &household);
        let mut known = known_before.clone();
        known.retain(|device| Some(device) != just_linked);
        known.extend(present.keys());
        if known != known_before {
            save(node, &known);
        }

        last.insert(Arc::new(Reading { folder_changed, present, known })).clone()
    }
}

/// Whether a user has another home of this household.
pub fn is_housemate(node: &Snapshot, user: &UserId) -> bool {
    node.housemates.current(node).present.values().any(|other| other == user)
}

fn other_homes(node: &Snapshot, household: &Household) -> BTreeMap<PublicKey, UserId> {
    let people = household.people().unwrap_or_default();
    let homes = people.iter().map(|person| person.path.as_path()).chain([household.first_home()]);
    let accounts = homes.filter(|home| *home != node.home.path()).filter_map(Account::read_confirmed);

    accounts.map(|account| (account.certificate.device, account.certificate.user())).collect()
}

fn load(node: &Snapshot) -> BTreeSet<PublicKey> {
    HOUSEMATES.value(node.db()).unwrap_or_default()
}

fn save(node: &Snapshot, known: &BTreeSet<PublicKey>) {
    let log_error = |result: Result<(), CommitError>| {
        if let Err(error) = result {
            tracing::info!("cannot store the homes of the household: {error}");
        }
    };
    node.db().commit(vec![HOUSEMATES.set(known)], Box::new(log_error));
}
