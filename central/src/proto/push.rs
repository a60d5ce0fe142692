//! The messages that the central server sends to a client without being asked. In JSON the key `push` names the variant.
//!
//! The central keeps a signed *list* of each album's members, and a *mailbox* for each invitation code. Whoever has the code
//! *knocks* there, and then talks with a device of the inviters in an *exchange*. A *box* has what that device needs for this,
//! encrypted for it alone.

use crdt::id::AlbumId;
use crdt::keys::Certificate;
use serde::{Deserialize, Serialize};

use super::{Bytes, End, ExchangeId, MailboxKind, MailboxState, Ticket, to_json, values};

/// A message that the central sends without being asked. Pushes are only hints: everything in them can be asked for
/// too.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "push", rename_all = "kebab-case")]
pub enum Push {
    /// An album's list now names this user, or no longer does.
    Album {
        /// The album.
        album: AlbumId,
        /// Its name in the list.
        name: String,
        /// Name of the account whose device signed the list.
        by: String,
        /// Whether the user is no longer in the list.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        removed: bool,
    },
    /// A device of an album's member can now be reached.
    Peer {
        /// The album.
        album: AlbumId,
        /// The device's certificate.
        cert: Certificate,
        /// Where it can be reached. Without addresses, the push says that this device has removed a member or revoked a device,
        /// so that it is worth asking for the lists again.
        addresses: Vec<String>,
    },
    /// Somebody knocked at a mailbox that this device may answer for.
    Knock {
        /// The exchange. The answer must name it.
        exchange: ExchangeId,
        /// The mailbox.
        number: u32,
        /// What it is for.
        kind: MailboxKind,
        /// The album, if it is for one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        album: Option<AlbumId>,
        /// The box for this device.
        #[serde(rename = "box")]
        sealed: Bytes,
        /// The first message.
        body: Bytes,
    },
    /// A message of an exchange.
    Mail {
        /// The exchange.
        exchange: ExchangeId,
        /// The message.
        #[serde(deserialize_with = "values::read_mail")]
        body: Bytes,
        /// How the exchange ended, if this is its last message.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        end: Option<End>,
    },
    /// Another device asks for a connection through this central.
    Relay {
        /// The certificate of that device.
        cert: Certificate,
        /// The ticket that the connection must show.
        ticket: Ticket,
    },
    /// A mailbox that this user opened may have a new state.
    Mailbox {
        /// Its number.
        number: u32,
        /// Its state now.
        state: MailboxState,
    },
}

impl Push {
    /// As JSON.
    pub fn encode(&self) -> Vec<u8> {
        to_json(self)
    }
}
