//! The binary values in the messages between a client and the central server (`proto/mod.rs`). In JSON they are unpadded base64url.
//! Those of a fixed length borrow the serde code of a type from `crdt` that has the same length.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use crdt::id::{Incarnation, PublicKey};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::limits::{MAIL_BYTES_MAX, OPAQUE_BYTES_MAX};

/// 32 random bytes that the central chooses for each connection. A device signs them to log in, so its signature
/// is worthless on another connection.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Nonce(#[serde(with = "like_public_key")] pub [u8; 32]);

/// Names one *exchange*, the conversation between somebody with an invitation code and the device that answers:
/// 16 random bytes, chosen by the central.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ExchangeId(pub [u8; 16]);

/// The ticket that two devices show to the central, so that it joins their connections: 32 random bytes, chosen by the central.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ticket(#[serde(with = "like_public_key")] pub [u8; 32]);

/// Bytes of any length up to [`OPAQUE_BYTES_MAX`], such as the messages that prove a password. The messages of an exchange may
/// have up to [`MAIL_BYTES_MAX`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Bytes(pub Vec<u8>);

/// In JSON a nonce or a ticket looks like a public key, which has 32 bytes too.
mod like_public_key {
    use super::{Deserialize, Deserializer, PublicKey, Serialize, Serializer};

    pub(super) fn serialize<S: Serializer>(bytes: &[u8; 32], serializer: S) -> Result<S::Ok, S::Error> {
        PublicKey(*bytes).serialize(serializer)
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<[u8; 32], D::Error> {
        Ok(PublicKey::deserialize(deserializer)?.0)
    }
}

/// A ticket is a secret of two devices and the central, so no log may show it.
impl std::fmt::Debug for Ticket {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Ticket")
    }
}

impl Serialize for ExchangeId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // In JSON an exchange's id looks like an `Incarnation`, which has 16 bytes too.
        Incarnation(self.0).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for ExchangeId {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self(Incarnation::deserialize(deserializer)?.0))
    }
}

impl Serialize for Bytes {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&URL_SAFE_NO_PAD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for Bytes {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        read_bytes(deserializer, OPAQUE_BYTES_MAX)
    }
}

/// Reads a message of an exchange, which may be longer than other [`Bytes`].
pub(super) fn read_mail<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Bytes, D::Error> {
    read_bytes(deserializer, MAIL_BYTES_MAX)
}

fn read_bytes<'de, D: Deserializer<'de>>(deserializer: D, bytes_max: usize) -> Result<Bytes, D::Error> {
    use serde::de::Error as _;
    let text = String::deserialize(deserializer)?;
    let bytes = URL_SAFE_NO_PAD.decode(text).map_err(D::Error::custom)?;
    if bytes.len() > bytes_max {
        return Err(D::Error::custom(format_args!("{} bytes are too many", bytes.len())));
    }
    Ok(Bytes(bytes))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::proto::{Ask, FromCentral, Push, Request};

    /// The second message of a code for an album has its name and those of two people. If they are long, it has more
    /// than [`OPAQUE_BYTES_MAX`].
    #[test]
    fn messages_of_an_exchange_may_be_longer_than_other_bytes() {
        let exchange = ExchangeId([7; 16]);
        for (len, fits) in [(MAIL_BYTES_MAX, true), (MAIL_BYTES_MAX + 1, false)] {
            let body = Bytes(vec![0; len]);
            let push = Push::Mail { exchange, body: body.clone(), end: None };
            assert_eq!(FromCentral::decode(&push.encode()).is_ok(), fits);
            let request = Request { id: 7, ask: Ask::Mail { exchange, body, end: None } };
            assert_eq!(Request::decode(&request.encode()).is_ok(), fits);
        }
    }
}
