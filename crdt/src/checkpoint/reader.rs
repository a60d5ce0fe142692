//! Reads numbers and runs of bytes from the front of a checkpoint, the saved copy of an album's memory. Numbers are
//! little-endian. The bytes may be damaged, so every read fails with an error where they end too early.

use super::CheckpointError::Form;
use super::{POSITION_BYTES, Read};
use crate::graph::FactPosition;

/// The bytes that are not read yet.
pub(super) struct Reader<'a>(pub(super) &'a [u8]);

impl<'a> Reader<'a> {
    pub(super) fn take(&mut self, length: usize) -> Read<&'a [u8]> {
        let (taken, rest) = self.0.split_at_checked(length).ok_or(Form("length"))?;
        self.0 = rest;
        Ok(taken)
    }

    pub(super) fn array<const N: usize>(&mut self) -> Read<[u8; N]> {
        self.take(N)?.first_chunk().copied().ok_or(Form("length"))
    }

    pub(super) fn u32(&mut self) -> Read<u32> {
        self.array().map(u32::from_le_bytes)
    }

    pub(super) fn u64(&mut self) -> Read<u64> {
        self.array().map(u64::from_le_bytes)
    }

    /// Reads `count` parts of `N` bytes. All of them must be there, so that a wrong count never makes a caller
    /// allocate more than the checkpoint's size.
    pub(super) fn column<const N: usize>(&mut self, count: usize) -> Read<&'a [[u8; N]]> {
        let bytes = self.take(count.checked_mul(N).ok_or(Form("length"))?)?;
        Ok(bytes.as_chunks().0)
    }

    /// Reads the length of a list.
    pub(super) fn count(&mut self) -> Read<usize> {
        self.u32().map(|count| count as usize)
    }
}

/// Reads where a fact stands: the number of its op, u32, and its index among the facts of that op, u16.
pub(super) fn read_position(bytes: &[u8; POSITION_BYTES]) -> FactPosition {
    let [a, b, c, d, e, f] = *bytes;
    FactPosition { op: u32::from_le_bytes([a, b, c, d]), index: u16::from_le_bytes([e, f]) }
}
