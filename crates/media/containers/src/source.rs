//! What the readers read from, and the ranges that they give.

use std::borrow::Cow;
use std::ops::Range;

/// Bytes that can be read at any position.
pub trait Source {
    /// How many there are.
    fn size(&self) -> u64;

    /// Exactly these bytes. `None` if they are not all there, or cannot be read.
    fn bytes_at(&self, range: Range<u64>) -> Option<Cow<'_, [u8]>>;

    /// Where they begin in their file. `None` for bytes in memory, such as unpacked ones.
    fn position(&self) -> Option<u64> {
        None
    }

    /// `len` bytes from `start` on, or fewer at the end.
    fn up_to(&self, start: u64, len: u64) -> Option<Cow<'_, [u8]>> {
        self.bytes_at(start..start.saturating_add(len).min(self.size()))
    }

    /// All bytes.
    fn whole(&self) -> Option<Cow<'_, [u8]>> {
        self.bytes_at(0..self.size())
    }

    /// An unsigned big-endian number of `width` bytes; 0 if `width` is 0.
    fn number_at(&self, start: u64, width: u64) -> Option<u64> {
        let bytes = self.bytes_at(start..start.checked_add(width)?)?;
        Some(bytes.iter().fold(0, |number, byte| number << 8 | u64::from(*byte)))
    }
}

impl Source for [u8] {
    #[inline]
    fn size(&self) -> u64 {
        self.len() as u64
    }

    #[inline]
    fn bytes_at(&self, range: Range<u64>) -> Option<Cow<'_, [u8]>> {
        self.get(in_memory(&range)).map(Cow::Borrowed)
    }
}

pub(crate) fn array<const N: usize>(file: &(impl Source + ?Sized), start: u64) -> Option<[u8; N]> {
    file.bytes_at(start..start.checked_add(N as u64)?)?.first_chunk().copied()
}

/// A range of a source as one of a slice.
#[inline]
pub fn in_memory(range: &Range<u64>) -> Range<usize> {
    let index = |position| usize::try_from(position).unwrap_or(usize::MAX);
    index(range.start)..index(range.end)
}

/// A range of a source as a source of its own, whose positions count from 0.
pub struct Section<'a, S: ?Sized> {
    source: &'a S,
    start: u64,
    size: u64,
}

impl<'a, S: Source + ?Sized> Section<'a, S> {
    /// As much of the range as the source has.
    pub fn new(source: &'a S, range: Range<u64>) -> Self {
        Section { source, start: range.start, size: range.end.min(source.size()).saturating_sub(range.start) }
    }
}

impl<S: Source + ?Sized> Source for Section<'_, S> {
    fn size(&self) -> u64 {
        self.size
    }

    fn position(&self) -> Option<u64> {
        self.source.position()?.checked_add(self.start)
    }

    fn bytes_at(&self, range: Range<u64>) -> Option<Cow<'_, [u8]>> {
        if range.start > range.end || range.end > self.size {
            return None;
        }
        self.source.bytes_at(self.start + range.start..self.start + range.end)
    }
}

/// A box or a chunk, by its positions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Part {
    /// Four letters, such as `moov`.
    pub kind: [u8; 4],
    /// Where its head begins.
    pub start: u64,
    /// Its content, as far as that is there.
    pub body: Range<u64>,
    /// Whether all of its content is there.
    pub is_whole: bool,
}

impl Part {
    /// A part that claims `body`, within something that ends at `end`.
    pub(crate) fn new(kind: [u8; 4], start: u64, body: Range<u64>, end: u64) -> Part {
        Part { kind, start, is_whole: body.end <= end, body: body.start..body.end.min(end) }
    }
}
