//! How keys, and the values that are not JSON, become bytes.

use crdt::id::{AlbumId, BlobHash, HeaderHash, Incarnation, InviteId, PublicKey, UserId, VaultId};

/// A type that is stored as bare bytes. A tuple is its parts one after another, so only its last part may vary in length.
pub trait Plain: Sized {
    fn write(&self, bytes: &mut Vec<u8>);

    /// Takes one value from the front of `bytes`.
    fn take(bytes: &mut &[u8]) -> Option<Self>;

    fn to_stored(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        self.write(&mut bytes);
        bytes
    }

    /// `None` also if bytes are left over.
    fn from_stored(mut bytes: &[u8]) -> Option<Self> {
        let value = Self::take(&mut bytes)?;
        bytes.is_empty().then_some(value)
    }
}

impl Plain for () {
    fn write(&self, _: &mut Vec<u8>) {}

    fn take(_: &mut &[u8]) -> Option<Self> {
        Some(())
    }
}

impl<const N: usize> Plain for [u8; N] {
    fn write(&self, bytes: &mut Vec<u8>) {
        bytes.extend(self);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        bytes.split_off(..N)?.try_into().ok()
    }
}

impl Plain for Vec<u8> {
    fn write(&self, bytes: &mut Vec<u8>) {
        bytes.extend(self);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        Some(std::mem::take(bytes).to_vec())
    }
}

impl Plain for String {
    fn write(&self, bytes: &mut Vec<u8>) {
        bytes.extend(self.as_bytes());
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        String::from_utf8(Plain::take(bytes)?).ok()
    }
}

impl<A: Plain, B: Plain> Plain for (A, B) {
    fn write(&self, bytes: &mut Vec<u8>) {
        self.0.write(bytes);
        self.1.write(bytes);
    }

    fn take(bytes: &mut &[u8]) -> Option<Self> {
        Some((A::take(bytes)?, B::take(bytes)?))
    }
}

macro_rules! ids {
    ($($Id:ident),+) => {$(
        impl Plain for $Id {
            fn write(&self, bytes: &mut Vec<u8>) {
                bytes.extend(self.0);
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                Plain::take(bytes).map($Id)
            }
        }
    )+};
}
ids!(AlbumId, BlobHash, HeaderHash, Incarnation, InviteId, PublicKey, UserId, VaultId);

/// The highest byte comes first, so that keys sort as their numbers do.
macro_rules! numbers {
    ($($Number:ty),+) => {$(
        impl Plain for $Number {
            fn write(&self, bytes: &mut Vec<u8>) {
                bytes.extend(self.to_be_bytes());
            }

            fn take(bytes: &mut &[u8]) -> Option<Self> {
                Plain::take(bytes).map(Self::from_be_bytes)
            }
        }
    )+};
}
numbers!(u8, u16, u32, u64);
