//! Groups the chunks of a blob into *pieces*, by which peers tell what they hold and choose what to fetch. A piece is one chunk,
//! except in a film of more than 256 MiB. So no message and no choice has more than [`PIECES_MAX`] entries for a blob.

use std::ops::Range;

use crate::limits::{CHUNK_BYTES, CHUNKS_MAX, PIECES_MAX, SMALL_BYTES};
use crate::wire::Bits;

/// How a blob is divided.
#[derive(Clone, Copy)]
pub(super) struct Pieces {
    size: u64,
    /// 0 if the blob is not fetched by chunks.
    chunk_count: u32,
    chunks_each: u32,
}

impl Pieces {
    pub(super) fn of(size: u64) -> Pieces {
        let chunk_count = u32::try_from(size.div_ceil(CHUNK_BYTES)).ok();
        let chunk_count = chunk_count.filter(|count| size > SMALL_BYTES && *count <= CHUNKS_MAX).unwrap_or(0);
        Pieces { size, chunk_count, chunks_each: chunk_count.div_ceil(PIECES_MAX).next_power_of_two() }
    }

    pub(super) fn chunk_count(self) -> u32 {
        self.chunk_count
    }

    pub(super) fn all(self) -> Range<u32> {
        0..self.chunk_count.div_ceil(self.chunks_each)
    }

    pub(super) fn chunks(self, piece: u32) -> Range<u32> {
        piece * self.chunks_each..((piece + 1) * self.chunks_each).min(self.chunk_count)
    }

    /// The pieces in which these chunks lie.
    pub(super) fn around(self, chunks: Range<u32>) -> Range<u32> {
        let end = chunks.end.min(self.chunk_count);
        if chunks.start < end {
            chunks.start / self.chunks_each..end.div_ceil(self.chunks_each)
        } else {
            0..0
        }
    }

    /// The pieces of which all chunks are among these.
    pub(super) fn complete_in(self, chunks: &Bits) -> Bits {
        self.all().filter(|piece| chunks.absent(self.chunks(*piece)).next().is_none()).collect()
    }

    pub(super) fn bytes(self, piece: u32) -> u64 {
        let start = |chunk: u32| (u64::from(chunk) * CHUNK_BYTES).min(self.size);
        start(self.chunks(piece).end) - start(self.chunks(piece).start)
    }

    /// Bytes of these chunks, none of which lies beyond the blob.
    pub(super) fn bytes_of_chunks(self, chunks: &Bits) -> u64 {
        let has_last = self.chunk_count > 0 && chunks.contains(self.chunk_count - 1);
        let shortfall = if has_last { u64::from(self.chunk_count) * CHUNK_BYTES - self.size } else { 0 };
        u64::from(chunks.count()) * CHUNK_BYTES - shortfall
    }
}
