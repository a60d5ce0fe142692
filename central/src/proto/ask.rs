//! Every request that a client can send to the central server. In JSON the key `do` names the variant.
//!
//! - **Accounts.** An account belongs to a user's *root* key, which signs a certificate for each of their devices. A device
//!   signs the connection's random *nonce* to make the connection its *session* (‖ joins bytes). Passwords travel as messages of
//!   OPAQUE, a protocol by which the central never learns them ([`crate::password`]).
//! - **Finding peers.** Devices announce their addresses, and the central keeps a signed *list* of each album's members.
//! - **Invitations.** A *code* is the number of a *mailbox* and secret words. Whoever has it *knocks* there with a *guess* at
//!   the words, and a device of the inviters answers. *Sealed* bytes are encrypted, so that the central cannot read them.

use crdt::id::{AlbumId, PublicKey, Signature};
use crdt::keys::{Certificate, Revocation};
use crdt::member_ops::UncheckedOp;
use serde::{Deserialize, Serialize};

use super::mailboxes::{is_one_person, one_person};
use super::{Bytes, End, ExchangeId, Genesis, MailboxKind, SealedBox, values};

/// What a client may ask.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub enum Ask {
    /// The first request of each connection. It may be repeated to keep the connection alive; the nonce stays the same.
    Hello {
        /// [`VERSION`](super::VERSION).
        v: u64,
        /// The version of the client's program, by which a newer central can refuse it. Clients before 0.2.0 tell none.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        version: Option<String>,
    },
    /// First half of creating an account.
    RegisterStart {
        /// The account's name.
        name: String,
        /// OPAQUE registration request.
        request: Bytes,
    },
    /// Second half of creating an account. The connection then is the device's session.
    RegisterFinish {
        /// The same name as in `register-start`.
        name: String,
        /// OPAQUE registration upload.
        upload: Bytes,
        /// The device's certificate, signed by the account's root.
        cert: Certificate,
        /// The device's signature over nonce ‖ device.
        sig: Signature,
    },
    /// First half of logging in with the password.
    LoginStart {
        /// The account's name.
        name: String,
        /// OPAQUE credential request.
        request: Bytes,
    },
    /// Second half of logging in. The connection then is the device's session.
    LoginFinish {
        /// OPAQUE credential finalization.
        finalization: Bytes,
        /// The device's certificate, signed by the account's root.
        cert: Certificate,
        /// The device's signature over nonce ‖ device.
        sig: Signature,
    },
    /// Opens a session by the device key alone, without a password.
    Resume {
        /// The device's certificate, signed by the account's root.
        cert: Certificate,
        /// The device's signature over nonce ‖ device.
        sig: Signature,
        /// If the central has lost its database, and knows neither this name nor the root: the name for a new account.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
    /// Ends the session. The connection stays open.
    Logout,
    /// Asks who has a name.
    Lookup {
        /// The account's name.
        name: String,
    },
    /// Says where this device can be reached. Must be repeated before it expires.
    Announce {
        /// `IP:PORT`, the best first.
        addresses: Vec<String>,
        /// The device's name, which its user chose.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        label: Option<String>,
    },
    /// Sends the list of an album's members.
    AlbumPut {
        /// The list's text, as signed.
        list: String,
        /// The signature of the device that signed it.
        sig: Signature,
        /// The signing device's certificate.
        cert: Certificate,
        /// Proves who owns the album. Needed if the central does not know the album yet.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        genesis: Option<Genesis>,
    },
    /// Asks for the lists that name this session's user.
    Albums {
        /// For the next page: the last album of the page before.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        after: Option<AlbumId>,
    },
    /// Asks for the certificates and addresses of an album's members.
    AlbumPeers {
        /// The album. Its list must name this session's user.
        album: AlbumId,
        /// For the next page: the last device of the page before.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        after: Option<PublicKey>,
    },
    /// Asks for a page of the ops about an album's members, in the order in which they were stored.
    MemberOps {
        /// The album.
        album: AlbumId,
        /// How many ops to skip.
        from: usize,
    },
    /// Gives the central further ops about an album's members.
    MemberOpsPut {
        /// The album.
        album: AlbumId,
        /// The ops, each with its signer's certificate.
        ops: Vec<UncheckedOp>,
    },
    /// Asks for the devices of this session's user.
    Devices,
    /// Revokes a device of this session's user, for good.
    DeviceRevoke {
        /// The revocation, signed by the root.
        revocation: Revocation,
    },
    /// First half of setting a new password by the root key. Needs neither the old password nor a session. The root
    /// must prove itself already here, because the answer would help somebody who guesses passwords.
    PasswordStart {
        /// The account's name.
        name: String,
        /// OPAQUE registration request.
        request: Bytes,
        /// The root's certificate for itself.
        cert: Certificate,
        /// The root's signature over nonce ‖ root.
        sig: Signature,
    },
    /// Second half of setting a new password.
    PasswordFinish {
        /// OPAQUE registration upload.
        upload: Bytes,
    },
    /// Puts the sealed root key of this session's user in escrow, or deletes it there. The central keeps it for a
    /// machine that has nothing but the password.
    EscrowPut {
        /// The key, sealed by the user under the password. If absent, the stored one is deleted.
        #[serde(rename = "box", default, skip_serializing_if = "Option::is_none")]
        sealed: Option<Bytes>,
    },
    /// Asks for the key in escrow, by the password alone. Comes right after `login-start`.
    EscrowOpen {
        /// OPAQUE credential finalization.
        finalization: Bytes,
    },
    /// Opens a mailbox for a code. Through it, somebody who has the code reaches a device that may answer.
    MailboxOpen {
        /// What the code is for.
        kind: MailboxKind,
        /// The album, for [`MailboxKind::Album`]. Its list must call this user owner or curator.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        album: Option<AlbumId>,
        /// The devices that may answer, in the order in which they are asked.
        boxes: Vec<SealedBox>,
        /// How long the code is valid, in milliseconds.
        ttl_ms: u64,
        /// How many people the code is for. Each has one guess.
        #[serde(default = "one_person", skip_serializing_if = "is_one_person")]
        uses: u32,
        /// The number that the mailbox should have, if that is free.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        number: Option<u32>,
    },
    /// Closes a mailbox that this user opened.
    MailboxClose {
        /// Its number.
        number: u32,
    },
    /// Asks for the mailboxes that this user opened.
    Mailboxes,
    /// Asks what the code with this number is for. So a client can find the central that has the code, and the right
    /// way to use it, before it uses the code up. Needs no session.
    MailboxLook {
        /// The code's number.
        number: u32,
    },
    /// Knocks at a mailbox, with the first message of an *exchange*: all messages between whoever knocks and the device
    /// that answers. This uses one of the code's guesses.
    Knock {
        /// The code's number.
        number: u32,
        /// The first message.
        body: Bytes,
    },
    /// Sends a further message of an exchange.
    Mail {
        /// The exchange.
        exchange: ExchangeId,
        /// The message.
        #[serde(deserialize_with = "values::read_mail")]
        body: Bytes,
        /// How the exchange ended, if this is its last message. Only the side that answers says this.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        end: Option<End>,
    },
    /// Asks for a connection through this central to a device that has a session here.
    Relay {
        /// The device.
        device: PublicKey,
    },
}

impl Ask {
    /// The `hello` of this program.
    pub(crate) fn own_hello() -> Ask {
        Ask::Hello { v: super::VERSION, version: Some(env!("CARGO_PKG_VERSION").to_owned()) }
    }
}
