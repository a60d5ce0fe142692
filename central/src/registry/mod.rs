//! The *registry* is all that the central server knows, in memory, as a state machine without input or output. The handlers of
//! requests call it. This file has its data, loads it, and applies changes; the methods for each topic are in a file of their
//! own:
//!
//! - `accounts`, `naming`, `devices`: the users and their devices.
//! - `strangers`: who may have an account at the built-in central.
//! - `sessions`: the connections on which a device is logged in.
//! - `presence`: the addresses at which devices can be reached.
//! - `albums`: the signed *lists* of albums' members, and the signed ops about them.
//! - `mailboxes`, `mailbox`: invitation codes. Each has a *mailbox*, through which the invited reach a device of the inviters.
//!
//! Durable changes have two steps. A method `plan_…` returns the [`Change`] to write, or why it is refused. Once the
//! change is written, [`Registry::apply`] applies it. Nothing else is planned in between. Time is an argument:
//! milliseconds of any clock that never goes back.

mod accounts;
mod albums;
mod change;
mod devices;
mod mailbox;
mod mailboxes;
mod naming;
mod presence;
mod sessions;
mod strangers;

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::{Certificate, Revocation, user_id};

use self::accounts::{Account, Device};
use self::albums::{Album, KeptOps};
use self::mailboxes::Mailboxes;
use self::presence::Presence;
use self::strangers::Strangers;
use crate::bucket::{Buckets, Rate};
use crate::limits::{
    ATTEMPTS_BURST, ATTEMPTS_INTERVAL_MS, ATTEMPTS_KEYS_MAX, REGISTRATIONS_BURST, REGISTRATIONS_INTERVAL_MS,
};
use crate::names;
use crate::proto::{Failure, Push};

pub(crate) use self::albums::{ListPlan, VerifiedList};
pub use self::change::{AccountRow, Change, DeviceRow, Rows};
pub use self::mailbox::{Guess, GuessId, MailboxRow, Taken};
pub use self::mailboxes::Letter;
pub(crate) use self::presence::check_addresses;
pub(crate) use self::sessions::ShutOut;
pub use self::strangers::Application;
pub(crate) use self::strangers::refusal_of_stranger;

type Result<T, E = Failure> = std::result::Result<T, E>;

/// The number that the server gives a connection. The session on this connection, if there is one, has the same number.
pub type SessionId = u64;
/// Stands for no connection, in what the central does by itself.
pub const NOBODY: SessionId = 0;

/// A *push* (a message that the central sends without being asked), and the sessions that get it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Delivery {
    /// The sessions.
    pub to: Vec<SessionId>,
    /// The push.
    pub push: Push,
}

#[derive(Debug)]
struct Session {
    user: UserId,
    cert: Certificate,
}

/// Everything the central knows.
#[derive(Debug)]
pub struct Registry {
    /// Accounts by name.
    accounts: BTreeMap<String, Account>,
    /// The name of each user's account.
    names: BTreeMap<UserId, String>,
    /// Finds names that read alike: from the form that [`names::caseless`] gives, to the name of the account. Several old
    /// accounts may share a form; then this has the first.
    similar_names: BTreeMap<String, String>,
    albums: BTreeMap<AlbumId, Album>,
    /// For each user, the albums whose lists name them.
    albums_of_user: BTreeMap<UserId, BTreeSet<AlbumId>>,
    /// How many albums each user owns.
    owned_album_counts: BTreeMap<UserId, usize>,
    /// Text of all lists together, in bytes.
    lists_bytes: usize,
    member_ops: KeptOps,
    sessions: BTreeMap<SessionId, Session>,
    sessions_of_user: BTreeMap<UserId, BTreeSet<SessionId>>,
    sessions_of_device: BTreeMap<PublicKey, BTreeSet<SessionId>>,
    /// The addresses that each user's device has announced last.
    presence: BTreeMap<(UserId, PublicKey), Presence>,
    /// Limits failed logins, for each account and address.
    attempts: Buckets<(String, Option<IpAddr>)>,
    /// Limits new accounts, for each address.
    registrations: Buckets<IpAddr>,
    mailboxes: Mailboxes,
    strangers: Strangers,
}

impl Registry {
    /// Loads the content of the database. Rows that contradict others are left out; the second value is their number.
    pub fn load(rows: Rows) -> (Self, usize) {
        let mut registry = Self {
            accounts: BTreeMap::new(),
            names: BTreeMap::new(),
            similar_names: BTreeMap::new(),
            albums: BTreeMap::new(),
            albums_of_user: BTreeMap::new(),
            owned_album_counts: BTreeMap::new(),
            lists_bytes: 0,
            member_ops: KeptOps::default(),
            sessions: BTreeMap::new(),
            sessions_of_user: BTreeMap::new(),
            sessions_of_device: BTreeMap::new(),
            presence: BTreeMap::new(),
            attempts: Buckets::new(
                Rate { burst: ATTEMPTS_BURST, interval_ms: ATTEMPTS_INTERVAL_MS },
                ATTEMPTS_KEYS_MAX,
            ),
            registrations: Buckets::new(
                Rate { burst: REGISTRATIONS_BURST, interval_ms: REGISTRATIONS_INTERVAL_MS },
                ATTEMPTS_KEYS_MAX,
            ),
            mailboxes: Mailboxes::new(rows.mailboxes),
            strangers: Strangers::default(),
        };
        let mut left_out = 0;
        for account in rows.accounts {
            registry.insert_account(account);
        }
        for device in rows.devices {
            left_out += usize::from(!registry.insert_device(device));
        }
        for revocation in &rows.revoked {
            left_out += usize::from(!registry.insert_revocation(revocation));
        }
        for entry in rows.albums {
            match crate::lists::read(&entry.list) {
                Ok(list) => registry.insert_album(entry, &list),
                Err(_) => left_out += 1,
            }
        }
        registry.insert_member_ops(&rows.member_ops);
        (registry, left_out)
    }

    fn account_of(&self, user: &UserId) -> Option<&Account> {
        self.accounts.get(self.names.get(user)?)
    }

    fn account_of_mut(&mut self, user: &UserId) -> Option<&mut Account> {
        self.accounts.get_mut(self.names.get(user)?)
    }

    /// Applies a change that was written to the database, and returns the pushes that follow from it. `by` is the connection
    /// that asked for the change.
    pub fn apply(&mut self, change: Change, by: SessionId, now_ms: u64) -> Vec<Delivery> {
        match change {
            // Only these five cause pushes.
            Change::MemberOps(ops) => return self.apply_member_ops(&ops, by),
            Change::List(entry) => return self.apply_list(*entry, by, now_ms),
            Change::MailboxTake { number, taken } => return self.apply_take(number, taken),
            Change::MailboxEnd { guess_id, end } => return self.apply_end(guess_id, end),
            Change::MailboxClose { number } => return self.apply_close(number),
            Change::Account { name, password, cert } => {
                self.strangers.applications.remove(&cert.user());
                self.insert_account(AccountRow { name, root: cert.root, password, escrow: None });
                self.insert_device(DeviceRow { cert, label: None });
            }
            Change::Password { name, password } => {
                if let Some(account) = self.accounts.get_mut(&name) {
                    account.password = Some(password);
                    account.escrow = None;
                }
            }
            Change::Device { cert } => {
                self.insert_device(DeviceRow { cert, label: None });
            }
            Change::Label { cert, label } => {
                let account = self.account_of_mut(&cert.user());
                if let Some(device) = account.and_then(|account| account.devices.get_mut(&cert.device)) {
                    device.label = Some(label);
                }
            }
            Change::Revoke(revocation) => {
                self.insert_revocation(&revocation);
            }
            Change::Escrow { name, sealed } => {
                if let Some(account) = self.accounts.get_mut(&name) {
                    account.escrow = sealed;
                }
            }
            Change::Application(application) => self.strangers.note(application),
            Change::MailboxOpen(row) => self.mailboxes.insert(*row),
            Change::MailboxAnswer { guess_id } => self.apply_answer(guess_id),
            Change::MailboxForget { numbers } => self.mailboxes.forget(&numbers),
        }
        Vec::new()
    }

    fn insert_account(&mut self, AccountRow { name, root, password, escrow }: AccountRow) {
        self.names.insert(user_id(&root), name.clone());
        self.similar_names.entry(names::caseless(&name)).or_insert_with(|| name.clone());
        let (devices, revoked) = (BTreeMap::new(), BTreeMap::new());
        self.accounts.insert(name, Account { root, password, escrow, devices, revoked });
    }

    /// Returns `false` if no account has its root.
    fn insert_device(&mut self, DeviceRow { cert, label }: DeviceRow) -> bool {
        let Some(account) = self.account_of_mut(&cert.user()) else { return false };
        account.devices.insert(cert.device, Device { sig: cert.sig, label });
        true
    }

    /// Returns `false` if no account has its root.
    fn insert_revocation(&mut self, revocation: &Revocation) -> bool {
        let Some(account) = self.account_of_mut(&revocation.user()) else { return false };
        account.revoked.insert(revocation.device, revocation.sig);
        true
    }
}

/// Removes a value from a key's set, and the set itself if it is then empty.
fn remove_from<K: Ord, V: Ord>(sets: &mut BTreeMap<K, BTreeSet<V>>, key: &K, value: &V) {
    if let Some(set) = sets.get_mut(key) {
        set.remove(value);
        if set.is_empty() {
            sets.remove(key);
        }
    }
}

/// A refusal that asks the client to try again after this time.
fn busy(message: &str, retry_after_ms: u64) -> Failure {
    let seconds = retry_after_ms.div_ceil(1_000);
    Failure::busy(message, &format!("try again in {seconds} s"), retry_after_ms)
}

#[cfg(test)]
mod tests;
