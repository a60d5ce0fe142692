//! How requests, replies and stored values name albums, users and files.
//!
//! The types of `crdt::id` are written in base64url, as the wire has them. People, scripts and pages read ids in hex.

use std::fmt;
use std::ops::Deref;
use std::str::FromStr;

use crdt::id::{AlbumId, BlobHash, UserId};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// An id that is written in hex, in JSON and for people.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Hex<T>(pub T);

/// The ids that [`Hex`] can hold.
pub trait Id: Copy {
    fn from_bytes(bytes: [u8; 32]) -> Self;
    fn to_hex(&self) -> String;
}

macro_rules! impl_id {
    ($($name:ident),*) => {$(
        impl Id for $name {
            fn from_bytes(bytes: [u8; 32]) -> Self {
                $name(bytes)
            }

            fn to_hex(&self) -> String {
                self.hex()
            }
        }
    )*};
}
impl_id!(AlbumId, BlobHash, UserId);

#[derive(Debug, thiserror::Error)]
#[error("not 64 hex digits")]
pub struct NotHex;

impl<T: Id> FromStr for Hex<T> {
    type Err = NotHex;

    fn from_str(text: &str) -> Result<Self, NotHex> {
        let bytes = BlobHash::from_hex(text).ok_or(NotHex)?.0;
        Ok(Hex(T::from_bytes(bytes)))
    }
}

impl<T: Id> fmt::Display for Hex<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0.to_hex())
    }
}

impl<T: Id> Serialize for Hex<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&self.0.to_hex())
    }
}

impl<'de, T: Id> Deserialize<'de> for Hex<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        String::deserialize(deserializer)?.parse().map_err(serde::de::Error::custom)
    }
}

/// All zeros, which names nothing. It lets a reply begin as `..Default::default()`.
impl<T: Id> Default for Hex<T> {
    fn default() -> Self {
        Hex(T::from_bytes([0; 32]))
    }
}

impl<T: Id> From<T> for Hex<T> {
    fn from(id: T) -> Self {
        Hex(id)
    }
}

impl<T: Id> From<&T> for Hex<T> {
    fn from(id: &T) -> Self {
        Hex(*id)
    }
}

impl<T> Deref for Hex<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

/// What a person or a page calls an album: its name, `NAME~OWNER`, or its id or the beginning of that. It may fit no album, or
/// several. `Snapshot::album` finds the one that it means.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AlbumLabel(String);

impl From<String> for AlbumLabel {
    fn from(typed: String) -> Self {
        AlbumLabel(typed)
    }
}

impl From<&str> for AlbumLabel {
    fn from(typed: &str) -> Self {
        AlbumLabel(typed.to_owned())
    }
}

impl From<AlbumId> for AlbumLabel {
    fn from(id: AlbumId) -> Self {
        AlbumLabel(id.hex())
    }
}

impl From<Hex<AlbumId>> for AlbumLabel {
    fn from(id: Hex<AlbumId>) -> Self {
        id.0.into()
    }
}

impl Deref for AlbumLabel {
    type Target = str;

    fn deref(&self) -> &str {
        &self.0
    }
}

impl fmt::Display for AlbumLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl fmt::Debug for AlbumLabel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

/// For `#[serde(with)]` on an optional id whose documented form is an empty text, and not `null`, when there is none.
pub mod or_empty {
    use super::*;

    pub fn serialize<T: Id, S: Serializer>(id: &Option<Hex<T>>, serializer: S) -> Result<S::Ok, S::Error> {
        match id {
            Some(id) => id.serialize(serializer),
            None => serializer.serialize_str(""),
        }
    }

    pub fn deserialize<'de, T: Id, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Hex<T>>, D::Error> {
        match String::deserialize(deserializer)?.as_str() {
            "" => Ok(None),
            text => text.parse().map(Some).map_err(serde::de::Error::custom),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_is_hex_in_json_and_nothing_else_is_read_as_one() {
        let hash = Hex(BlobHash([0xa7; 32]));
        let json = serde_json::to_string(&hash).unwrap();
        assert_eq!(json, format!("\"{}\"", "a7".repeat(32)));
        assert_eq!(serde_json::from_str::<Hex<BlobHash>>(&json).unwrap(), hash);

        let base64 = serde_json::to_string(&hash.0).unwrap();
        for wrong in ["\"\"", "\"a7\"", &base64] {
            assert!(serde_json::from_str::<Hex<BlobHash>>(wrong).is_err(), "{wrong}");
        }
    }
}
