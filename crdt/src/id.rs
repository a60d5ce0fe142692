//! The ids and hashes of albums, users, files, and of *ops*, the signed edits of an album. Each kind is a type of its
//! own around bytes of a fixed length, so that one cannot be passed for another. The macro `ids!` gives all of them the
//! same methods; the list of the types stands behind it. They are written in unpadded base64url in JSON, and in hex for
//! people.

use std::cmp::Ordering;
use std::fmt;
use std::str::FromStr;

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// Why a text is not an id of the wanted kind.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("not {bytes} bytes of unpadded base64url")]
pub struct IdError {
    /// Length the id must have once decoded.
    pub bytes: usize,
}

/// Base64url digits of the longest id, a signature.
const DIGITS_MAX: usize = 86;

/// Decodes exactly `N` bytes of unpadded base64url (RFC 4648 §5). Each value has one spelling, as the decoder refuses padding,
/// and a last digit whose unused bits are not 0.
pub(crate) fn from_base64url<const N: usize>(digits: &[u8]) -> Option<[u8; N]> {
    let mut bytes = [0; N];
    let length = URL_SAFE_NO_PAD.decode_slice(digits, &mut bytes).ok()?;
    (length == N).then_some(bytes)
}

macro_rules! ids {
    ($($(#[$doc:meta])* $name:ident: $len:literal,)*) => {$(
        $(#[$doc])*
        #[derive(Clone, Copy, PartialEq, Eq, Hash)]
        pub struct $name(pub [u8; $len]);

        /// The order of the bytes. The first eight nearly always decide, and need no call of `memcmp`.
        impl Ord for $name {
            #[inline(always)]
            fn cmp(&self, other: &Self) -> Ordering {
                let first = |id: &Self| id.0.first_chunk().map(|first| u64::from_be_bytes(*first));
                first(self).cmp(&first(other)).then_with(|| self.0.cmp(&other.0))
            }
        }

        impl PartialOrd for $name {
            #[inline(always)]
            fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
                Some(self.cmp(other))
            }
        }

        impl $name {
            /// Length in bytes.
            pub const LEN: usize = $len;

            /// The bytes.
            pub const fn as_bytes(&self) -> &[u8; $len] {
                &self.0
            }

            /// Lower-case hex, as people see it.
            pub fn hex(&self) -> String {
                HEXLOWER.encode(&self.0)
            }

            /// Reads exactly `2 × LEN` hex digits, either case.
            pub fn from_hex(text: &str) -> Option<Self> {
                let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()?;
                bytes.try_into().ok().map(Self)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                let mut digits = [0; DIGITS_MAX];
                let length = URL_SAFE_NO_PAD.encode_slice(self.0, &mut digits).map_err(|_| fmt::Error)?;
                f.write_str(std::str::from_utf8(&digits[..length]).map_err(|_| fmt::Error)?)
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                write!(f, concat!(stringify!($name), "({})"), &self.hex()[..8])
            }
        }

        impl FromStr for $name {
            type Err = IdError;

            fn from_str(text: &str) -> Result<Self, IdError> {
                let error = IdError { bytes: $len };
                from_base64url(text.as_bytes()).map(Self).ok_or(error)
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                serializer.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                struct Text;
                impl serde::de::Visitor<'_> for Text {
                    type Value = $name;

                    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                        write!(f, "{} bytes of unpadded base64url", $len)
                    }

                    fn visit_str<E: serde::de::Error>(self, text: &str) -> Result<$name, E> {
                        text.parse().map_err(E::custom)
                    }
                }
                deserializer.deserialize_str(Text)
            }
        }
    )*};
}

ids! {
    /// A user: the hash of an Ed25519 root public key, see [`crate::keys::user_id`].
    UserId: 32,
    /// An album: the header hash of its first op, the *genesis*.
    AlbumId: 32,
    /// One writer: a device of a user in one incarnation, see [`crate::keys::actor_id`].
    ActorId: 16,
    /// Random number that tells apart two lives of one device's database, such as the original and a restored copy.
    Incarnation: 16,
    /// Random number in a genesis, so that equal names make different albums.
    AlbumSeed: 16,
    /// Random number of an invite. The op that lets the invited user in carries it.
    InviteId: 16,
    /// Random number of a vault. Copies of a vault have the same.
    VaultId: 16,
    /// Random number that a publisher of gossip draws for an album whenever it loads it, mostly at its start. The numbers of
    /// its messages begin anew then.
    Epoch: 8,
    /// BLAKE3 of an op's signed header text.
    HeaderHash: 32,
    /// First 16 bytes of a [`HeaderHash`]. By it an op names those on which it builds (its `deps`).
    HeaderRef: 16,
    /// BLAKE3 of the text of a *fact*, one of the statements in an op.
    FactHash: 32,
    /// BLAKE3 of a file's bytes.
    BlobHash: 32,
    /// Any other BLAKE3 hash: of a node of a hash tree, of a whole album, of an image's pixels.
    Digest: 32,
    /// Ed25519 public key: a root's or a device's.
    PublicKey: 32,
    /// Ed25519 signature.
    Signature: 64,
}

impl HeaderHash {
    /// The short form used in `deps`.
    pub fn short(&self) -> HeaderRef {
        HeaderRef(self.0.as_chunks().0[0])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_has_only_one_spelling() {
        let id = ActorId([0xff; 16]);
        let text = id.to_string();
        assert_eq!(text, "_____________________w");
        assert_eq!(text.parse::<ActorId>().unwrap(), id);
        // The same 16 bytes with a stray low bit in the last digit.
        assert!("_____________________x".parse::<ActorId>().is_err());
        assert!("_____________________w==".parse::<ActorId>().is_err());
        // The same digit in ordinary base64.
        assert!(text.replace('_', "/").parse::<ActorId>().is_err());
        // One byte less, and one more.
        assert!("A".repeat(20).parse::<ActorId>().is_err());
        assert!("A".repeat(23).parse::<ActorId>().is_err());
        assert!("".parse::<ActorId>().is_err());
    }

    #[test]
    fn hex_is_read_as_it_was_written() {
        let id = BlobHash([0xa7; 32]);
        assert_eq!(BlobHash::from_hex(&id.hex()), Some(id));
        assert_eq!(BlobHash::from_hex(&id.hex().to_uppercase()), Some(id));
        assert_eq!(BlobHash::from_hex("a7"), None);
        assert_eq!(BlobHash::from_hex(&"é".repeat(32)), None);
    }
}
