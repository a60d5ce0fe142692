//! What devices tell each other so that nobody has to poll (docs/internals/protocol.md §19): which blobs they hold, and who is
//! online. These are the parts of the requests `stock` and `tell`.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use crdt::id::BlobHash;
use serde::{Deserialize, Serialize};

use super::Bits;

/// How much of a blob a device holds now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Holding {
    /// The blob.
    pub blob: BlobHash,
    /// Whether all of it is stored.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub whole: bool,
    /// The pieces that are there, each one chunk unless the blob has more than 256 MiB.
    /// If the blob is whole: those that were given out since it was the only copy.
    #[serde(default, skip_serializing_if = "is_absent")]
    pub chunks: Bits,
}

fn is_absent(bits: &Bits) -> bool {
    bits.room() == 0
}

/// Which blobs of one bucket a device holds.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum BucketStock {
    /// All or none.
    Each(bool),
    /// Those at these positions, in the order of their hashes.
    Some(Bits),
}

/// The first bytes of a device's key or a user's id.
pub(crate) type Short = [u8; 6];

pub(crate) fn short(id: &[u8; 32]) -> Short {
    std::array::from_fn(|index| id[index])
}

/// What a device says about itself to all members of a large album. Neighbours pass it on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Mark {
    /// A [`MarkKind`]. Unknown kinds are passed on too.
    pub(crate) kind: u8,
    pub(crate) device: Short,
    /// The device's user for [`MarkKind::Online`], the device that is called for [`MarkKind::Call`], else zeros.
    pub(crate) other: Short,
}

/// What a [`Mark`] says of its device.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MarkKind {
    /// It runs and has the album.
    Online,
    /// It shares work.
    Helper,
    /// It takes part in the stage.
    OnStage,
    /// A stage is open there.
    StageOpen,
    /// It wants a link with another device, and has not reached it alone.
    Call,
}

/// A mark, and over how many links the sender hears it; `None` if it does not any more.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct MarkNews(pub Mark, pub Option<u8>);

/// In place of the number of links: the mark is gone.
const GONE: u8 = u8::MAX;

/// As 14 bytes in base64url: kind, device, other, links.
impl Serialize for MarkNews {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let MarkNews(Mark { kind, device, other }, hops) = self;
        let bytes = [&[*kind][..], device, other, &[hops.unwrap_or(GONE)]].concat();
        serializer.serialize_str(&URL_SAFE_NO_PAD.encode(bytes))
    }
}

impl<'de> Deserialize<'de> for MarkNews {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = URL_SAFE_NO_PAD.decode(String::deserialize(deserializer)?).ok();
        let bytes: Option<[u8; 14]> = bytes.and_then(|bytes| bytes.try_into().ok());
        let bytes = bytes.ok_or_else(|| serde::de::Error::custom("not a mark"))?;
        let short_at = |first: usize| std::array::from_fn(|index| bytes[first + index]);
        let mark = Mark { kind: bytes[0], device: short_at(1), other: short_at(7) };
        Ok(MarkNews(mark, Some(bytes[13]).filter(|hops| *hops != GONE)))
    }
}
