//! Packs: previews or originals, one behind the other in one encrypted file.

use std::ops::Range;

use crdt::id::BlobHash;
use rand::{CryptoRng, Rng};
use serde::{Deserialize, Serialize};

use crate::{Key, Name, cipher};

/// Most plain bytes of a pack.
pub const PACK_BYTES: usize = 16 << 20;
const PIECES_MAX: usize = 4096;
/// As between peers: the longest film, and the bytes for which its chunk list has one hash.
const BLOB_BYTES_MAX: u64 = 64 << 30;
const CHUNK_BYTES: u64 = 256 << 10;

/// A blob that fits into a pack, or a part of a longer one. Part 0 of that is its chunk list, by which the others are checked
/// as they come. All devices cut alike, so that any can go on with an upload.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Piece {
    /// The blob.
    pub blob: BlobHash,
    /// The size of the whole blob.
    pub size: u64,
    /// From 0.
    pub part: u32,
}

impl Piece {
    /// All pieces of a blob.
    pub fn all_of(blob: BlobHash, size: u64) -> impl Iterator<Item = Piece> {
        (0..).map(move |part| Piece { blob, size, part }).take_while(Piece::is_valid)
    }

    /// Whether it is all of its blob.
    pub fn is_whole(&self) -> bool {
        self.size <= PACK_BYTES as u64
    }

    /// The chunks of a long blob that it has. Empty for part 0.
    pub fn chunks(&self) -> Range<u32> {
        let range = self.range();
        (range.start / CHUNK_BYTES) as u32..range.end.div_ceil(CHUNK_BYTES) as u32
    }

    /// Its length.
    pub fn bytes(&self) -> usize {
        (match self.part {
            0 if self.is_whole() => self.size,
            0 => self.size.div_ceil(CHUNK_BYTES) * 32,
            _ => self.range().end - self.range().start,
        }) as usize
    }

    fn range(&self) -> Range<u64> {
        let border = |part: u32| (u64::from(part) * PACK_BYTES as u64).min(self.size);
        border(self.part.saturating_sub(1))..border(self.part)
    }

    fn is_valid(&self) -> bool {
        self.size <= BLOB_BYTES_MAX && (self.part == 0 || !(self.is_whole() || self.range().is_empty()))
    }
}

/// What a log file says of a pack.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pack {
    /// Its file.
    pub name: Name,
    pub(crate) key: Key,
    /// Its contents, in order.
    pub pieces: Vec<Piece>,
    /// The pack of which a purge has left this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rest_of: Option<Name>,
}

impl Pack {
    /// Spreads pieces over packs, in their order.
    pub fn fill(pieces: impl IntoIterator<Item = Piece>) -> Vec<Vec<Piece>> {
        let (mut packs, mut bytes) = (Vec::<Vec<Piece>>::new(), 0);
        for piece in pieces {
            bytes += piece.bytes();
            match packs.last_mut().filter(|pack| bytes <= PACK_BYTES && pack.len() < PIECES_MAX) {
                Some(pack) => pack.push(piece),
                None => {
                    packs.push(vec![piece]);
                    bytes = piece.bytes();
                }
            }
        }
        packs
    }

    /// Makes a pack's file. `read` appends a piece's bytes; one that it cannot read is left out. `None` if that leaves nothing.
    pub fn seal(
        mut pieces: Vec<Piece>,
        mut read: impl FnMut(&Piece, &mut Vec<u8>) -> Option<()>,
        rng: &mut (impl Rng + CryptoRng),
    ) -> Option<(Pack, Vec<u8>)> {
        let length = cipher::sealed_len(pieces.iter().map(Piece::bytes).sum());
        // glibc keeps freed blocks below 32 MiB, for each thread. The untouched part of a larger one costs nothing.
        let mut bytes = Vec::with_capacity(if length < PACK_BYTES / 4 { length } else { 2 * PACK_BYTES });
        pieces.retain(|piece| {
            let start = bytes.len();
            let is_read = read(piece, &mut bytes).is_some() && bytes.len() == start + piece.bytes();
            if !is_read {
                bytes.truncate(start);
            }
            is_read
        });
        let key = Key::seal(&mut bytes, rng);
        (!pieces.is_empty()).then(|| (Pack { name: Name::of(&bytes), key, pieces, rest_of: None }, bytes))
    }

    /// Makes the pack that has only some pieces of this one. `None` if the file is damaged.
    pub fn rewrite(
        &self,
        file: Vec<u8>,
        staying: Vec<Piece>,
        rng: &mut (impl Rng + CryptoRng),
    ) -> Option<(Pack, Vec<u8>)> {
        let plain = self.key.open(file, 0, self.file_bytes() as usize)?;
        let places: std::collections::BTreeMap<_, _> = self.places().collect();
        let read =
            |piece: &Piece, to: &mut Vec<u8>| plain.get(places.get(piece)?.clone()).map(|it| to.extend(it));
        let (pack, bytes) = Pack::seal(staying.clone(), read, rng)?;
        (pack.pieces == staying).then_some((Pack { rest_of: Some(self.name), ..pack }, bytes))
    }

    /// The length of its file.
    pub fn file_bytes(&self) -> u64 {
        cipher::sealed_len(self.pieces.iter().map(Piece::bytes).sum()) as u64
    }

    /// The range of its file that has the wanted pieces.
    pub fn range_of(&self, is_wanted: impl Fn(&Piece) -> bool) -> Range<u64> {
        let (range, _) = self.span(&is_wanted);
        range.start as u64..range.end as u64
    }

    /// Decrypts the bytes of [`Pack::range_of`], and hands the wanted pieces to `take`. `None` if the bytes are wrong, or a whole
    /// blob has not its hash.
    pub fn open<T>(
        &self,
        sealed: Vec<u8>,
        is_wanted: impl Fn(&Piece) -> bool,
        take: impl FnOnce(Vec<(Piece, &[u8])>) -> T,
    ) -> Option<T> {
        let (range, start) = self.span(&is_wanted);
        let plain = self.key.open(sealed, range.start, self.file_bytes() as usize)?;
        let pieces = self.places().filter(|(piece, _)| is_wanted(piece)).map(|(piece, place)| {
            let bytes = plain.get(place.start - start..place.end - start)?;
            (!piece.is_whole() || Name::of(bytes).0.0 == piece.blob.0).then_some((piece, bytes))
        });
        pieces.collect::<Option<_>>().map(take)
    }

    fn span(&self, is_wanted: &dyn Fn(&Piece) -> bool) -> (Range<usize>, usize) {
        let places = self.places().filter(|(piece, _)| is_wanted(piece)).map(|(_, place)| place);
        let plain = places.reduce(|first, last| first.start..last.end).unwrap_or_default();
        cipher::sealed_range(plain, self.file_bytes() as usize)
    }

    pub(crate) fn places(&self) -> impl Iterator<Item = (Piece, Range<usize>)> {
        self.pieces.iter().scan(0, |end, piece| {
            *end += piece.bytes();
            Some((*piece, *end - piece.bytes()..*end))
        })
    }

    pub(crate) fn is_valid(&self) -> bool {
        self.pieces.iter().all(Piece::is_valid) && Pack::fill(self.pieces.iter().copied()).len() == 1
    }
}
