//! The central server's answers to requests about the connection, accounts and a user's devices. Each type `…Ok` is what an answer
//! has under the key `ok`; `ask.rs` has the requests.
//!
//! An account belongs to a user's *root* key, which signs a certificate for each of their devices. A device signs the connection's
//! random *nonce* to make the connection its *session*. Passwords travel as messages of OPAQUE, a protocol by which the central
//! never learns them. A root key *in escrow* is kept at the central, *sealed* (encrypted) under the user's password.

use crdt::id::{PublicKey, Signature, UserId};
use crdt::keys::Certificate;
use serde::{Deserialize, Serialize};

use super::{Bytes, Nonce, Ticket};

/// `ok` of `hello`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelloOk {
    /// [`VERSION`](super::VERSION).
    pub v: u64,
    /// Name and release of the central's program, for people.
    pub server: String,
    /// Session signatures on this connection must cover this nonce.
    pub nonce: Nonce,
    /// The central's wall clock, in milliseconds since 1970. It only serves to warn people whose clock differs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now_ms: Option<u64>,
    /// Whether the central is a relay: it joins the connections of devices that cannot reach each other.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub relay: bool,
}

/// `ok` of `register-start` and `login-start`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartOk {
    /// OPAQUE registration or credential response.
    pub response: Bytes,
}

/// `ok` of `register-finish`, `login-finish` and `resume`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionOk {
    /// The account's name.
    pub name: String,
}

/// `ok` of `lookup`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LookupOk {
    /// The account's name.
    pub name: String,
    /// Its root key.
    pub root: PublicKey,
    /// The user id of this root.
    pub user: UserId,
}

/// `ok` of `announce`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnounceOk {
    /// How long the announcement counts, in milliseconds.
    pub expires_ms: u64,
}

/// `ok` of `devices`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DevicesOk {
    /// The devices: those in use first, then the revoked ones, each in the order of their keys.
    pub devices: Vec<DeviceEntry>,
    /// Whether a sealed root key is in escrow at the central.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub escrow: bool,
}

/// One device of the session's user, in the answer to `devices`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceEntry {
    /// Its certificate, signed by the root.
    pub cert: Certificate,
    /// Its name, as it last announced it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// If it was revoked: the root's signature of the revocation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Signature>,
    /// Milliseconds since it last announced itself. Absent if it cannot be reached.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_ms: Option<u64>,
    /// Where it can be reached. Empty if it cannot.
    pub addresses: Vec<String>,
}

/// `ok` of `escrow-open`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EscrowOk {
    /// The sealed key, as it was put there.
    #[serde(rename = "box")]
    pub sealed: Bytes,
}

/// `ok` of `relay`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RelayOk {
    /// The ticket that the new connection must show.
    pub ticket: Ticket,
}
