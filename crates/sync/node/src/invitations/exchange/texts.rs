//! What the two sides of a code tell each other, as JSON (docs/internals/protocol.md §11). A *code* is a number and some words. One of kind
//! `album` lets a person into an album; one of kind `device` lets a new machine into an account.
//!
//! The *joiner* has typed the code and sends the first message, which has no text. The responder sends an [`Offer`], the joiner a
//! [`Claim`], and the responder an [`Answer`]. These three are *sealed*: encrypted with a key that only the same code gives.
//! The *central* is the server that passes the messages on. Each side names its key, so that they notice if they see different ones.

use central::proto::Bytes;
use crdt::fact::Role;
use crdt::id::{AlbumId, Digest, PublicKey, Signature};
use crdt::keys::Certificate;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::invitations::MessageError;

/// Version of the sealed texts.
pub(super) const FORMAT_VERSION: u64 = 1;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Person {
    /// Any text: only the key says who it is.
    pub name: String,
    /// The root key: the key of the person's account, which certifies their devices.
    pub root: PublicKey,
}

/// The album that a code leads into.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlbumOffer {
    pub id: AlbumId,
    pub name: String,
    pub owner: Person,
    /// The joiner's role in it.
    pub role: Role,
    /// Who invited.
    pub by: Person,
}

/// The sealed text of the second message: whoever answers says what the code is for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Offer {
    pub(super) v: u64,
    /// The central's key, as the device that answers sees it. All zeros if that device has reached no central, as is possible
    /// when a guest comes across the internet.
    pub central: Digest,
    /// Who answers.
    pub cert: Certificate,
    /// The sender's signature, which ties its device key to this exchange.
    pub(super) sig: Signature,
    /// For kind `album`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub album: Option<AlbumOffer>,
    /// For kind `device`: whose account it is.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub account: Option<Person>,
}

/// The sealed text of the third message: who joins.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Claim {
    pub(super) v: u64,
    /// The central's key as the joiner sees it.
    pub central: Digest,
    /// For kind `album`: the joiner's device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cert: Option<Certificate>,
    /// For kind `device`: the key to be certified.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<PublicKey>,
    /// Name of the account; for kind `device`, of the new machine.
    pub name: String,
    /// The sender's signature, which ties its device key to this exchange.
    pub(super) sig: Signature,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Refusal {
    /// A word of docs/reference/errors.md.
    pub code: String,
    pub message: String,
}

/// The sealed text of the fourth message.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Answer {
    pub(super) v: u64,
    /// For kind `album`: the addresses of the device that answers. The joiner's membership is on disk by then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub addresses: Option<Vec<String>>,
    /// For kind `device`: the new device's certificate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cert: Option<Certificate>,
    /// For kind `device`: the root's seed, sealed under the password. It comes with every certificate; the new machine refuses
    /// an answer without it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed_root: Option<Bytes>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<Refusal>,
}

impl Answer {
    /// The answer to a joiner whose membership is on disk.
    pub fn granted(addresses: Vec<String>) -> Self {
        Self { v: FORMAT_VERSION, addresses: Some(addresses), ..Self::default() }
    }

    /// The answer to a new machine of the account.
    pub(crate) fn certified(cert: Certificate, sealed_root: Option<Bytes>) -> Self {
        Self { v: FORMAT_VERSION, cert: Some(cert), sealed_root, ..Self::default() }
    }

    pub fn refused(code: &str, message: &str) -> Self {
        let refused = Refusal { code: code.to_owned(), message: message.to_owned() };
        Self { v: FORMAT_VERSION, refused: Some(refused), ..Self::default() }
    }
}

/// The second message as JSON: the responder's SPAKE2 message, and the sealed [`Offer`].
#[derive(Serialize, Deserialize)]
pub(super) struct SecondMessage {
    pub pake: Bytes,
    #[serde(rename = "box")]
    pub sealed: Bytes,
}

/// The third or fourth message as JSON: a sealed [`Claim`] or [`Answer`].
#[derive(Serialize, Deserialize)]
pub(super) struct SealedMessage {
    #[serde(rename = "box")]
    pub sealed: Bytes,
}

pub(super) fn to_json<T: Serialize>(value: &T) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data has a JSON text")
}

pub(super) fn from_json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, MessageError> {
    serde_json::from_slice(bytes).map_err(|_| MessageError::Malformed)
}
