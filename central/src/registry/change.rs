//! The data that passes between the central server's memory (the [`super::Registry`]) and its database: each [`Change`] that is
//! written, and the [`Rows`] that are read at the start.
//!
//! An account belongs to a user's *root key*, which signs a certificate for each of their devices. The central may keep that
//! key for the user, encrypted under their password (*escrow*). A *mailbox* stands for an invitation code. It has a *box* for
//! each device that may answer, with what that device needs for this. A *guess* is somebody's attempt to use the code.

use std::sync::Arc;

use crdt::id::PublicKey;
use crdt::keys::{Certificate, Revocation};
use crdt::member_ops::MemberOp;

use super::{Application, GuessId, MailboxRow, Taken};
use crate::proto::{AlbumEntry, End};

/// A durable change.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// A new account with its first device.
    Account {
        /// Its name.
        name: String,
        /// The record by which the central checks the password, without knowing it ([`crate::password`]). `None` if the account
        /// was made anew after the central lost its database, see `super::Registry::plan_reclaim`.
        password: Option<Vec<u8>>,
        /// Certificate of the first device, signed by the root.
        cert: Certificate,
    },
    /// A new password, or the first one of an account that had none. The key in escrow is deleted, because the old
    /// password encrypted it.
    Password {
        /// The account.
        name: String,
        /// The record by which the central checks the password.
        password: Vec<u8>,
    },
    /// A new device of an account.
    Device {
        /// Its certificate, signed by the account's root.
        cert: Certificate,
    },
    /// A new name for a device.
    Label {
        /// The device.
        cert: Certificate,
        /// Its name.
        label: String,
    },
    /// A device was revoked.
    Revoke(Revocation),
    /// A new key in escrow, or none any more.
    Escrow {
        /// The account.
        name: String,
        /// The root key, encrypted by the user.
        sealed: Option<Vec<u8>>,
    },
    /// A stranger has asked for an account. This alone is not stored.
    Application(Application),
    /// The list of members of a new album, or a newer list of a known one.
    List(Box<AlbumEntry>),
    /// Further signed ops about one album's members.
    MemberOps(Vec<Arc<MemberOp>>),
    /// A new mailbox.
    MailboxOpen(Box<MailboxRow>),
    /// Somebody made a guess at a mailbox, which takes one of those that its code allows.
    MailboxTake {
        /// The mailbox.
        number: u32,
        /// Who made it.
        taken: Taken,
    },
    /// A guess was answered.
    MailboxAnswer {
        /// The guess.
        guess_id: GuessId,
    },
    /// The conversation about a guess has ended. The boxes are deleted when the last guess that the code allows has ended.
    MailboxEnd {
        /// The guess.
        guess_id: GuessId,
        /// Whether the guesser got in.
        end: End,
    },
    /// A mailbox was closed by its opener. Its boxes are deleted.
    MailboxClose {
        /// The mailbox.
        number: u32,
    },
    /// Old mailboxes are deleted, and their numbers are free again.
    MailboxForget {
        /// The mailboxes.
        numbers: Vec<u32>,
    },
}

/// The content of the database.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Rows {
    /// Accounts.
    pub accounts: Vec<AccountRow>,
    /// Their devices.
    pub devices: Vec<DeviceRow>,
    /// Revoked devices. Some may not be among `devices`.
    pub revoked: Vec<Revocation>,
    /// Album lists.
    pub albums: Vec<AlbumEntry>,
    /// The signed ops about members, in the order in which they were stored.
    pub member_ops: Vec<Arc<MemberOp>>,
    /// Mailboxes.
    pub mailboxes: Vec<MailboxRow>,
}

/// One account as stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccountRow {
    /// Its name.
    pub name: String,
    /// Its root key.
    pub root: PublicKey,
    /// The record by which the central checks the password; `None` if the account has no password.
    pub password: Option<Vec<u8>>,
    /// The root key in escrow, encrypted by its user.
    pub escrow: Option<Vec<u8>>,
}

/// A device as stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DeviceRow {
    /// Its certificate, signed by the root.
    pub cert: Certificate,
    /// Its name.
    pub label: Option<String>,
}
