//! Saves what is intact in a damaged pack.
//!
//! The cipher checks segments of 64 KiB, and one segment may hold several photos. So a segment that fails its check is decrypted
//! all the same, and each blob is then judged by its own hash. A changed byte thus costs only the photo that it is in.

use std::ops::Range;

use rand::{CryptoRng, Rng};

use crate::{Name, Pack, Piece};

/// What could be read of a pack's file.
pub struct Salvage {
    plain: Vec<u8>,
    pieces: Vec<SavedPiece>,
}

struct SavedPiece {
    piece: Piece,
    place: Range<usize>,
    /// False for a part of a long blob in a damaged segment. It has no hash of its own, so only the blob's chunk list can tell.
    is_verified: bool,
}

impl Salvage {
    /// Reads a pack's file, which may be changed or cut anywhere.
    pub fn of(pack: &Pack, file: Vec<u8>) -> Salvage {
        let (plain, damaged_ranges) = pack.key.open_damaged(file, pack.file_bytes() as usize);

        let mut pieces = Vec::new();
        for (piece, place) in pack.places() {
            let Some(bytes) = plain.get(place.clone()) else { continue };

            if piece.is_whole() {
                if Name::of(bytes).0.0 == piece.blob.0 {
                    pieces.push(SavedPiece { piece, place, is_verified: true });
                }
            } else {
                let overlaps =
                    |damaged: &Range<usize>| damaged.start < place.end && place.start < damaged.end;
                let is_verified = !damaged_ranges.iter().any(overlaps);
                pieces.push(SavedPiece { piece, place, is_verified });
            }
        }

        Salvage { plain, pieces }
    }

    /// The pieces that may be intact. The caller has to check the parts of a long blob against its chunk list.
    pub fn pieces(&self) -> Vec<(Piece, &[u8])> {
        self.pieces.iter().map(|saved| (saved.piece, &self.plain[saved.place.clone()])).collect()
    }

    /// Makes a new pack of the wanted pieces that are surely intact. `None` if there is none.
    pub fn repack(
        &self,
        is_wanted: impl Fn(&Piece) -> bool,
        rng: &mut (impl Rng + CryptoRng),
    ) -> Option<(Pack, Vec<u8>)> {
        let kept: Vec<&SavedPiece> =
            self.pieces.iter().filter(|saved| saved.is_verified && is_wanted(&saved.piece)).collect();

        // `Pack::seal` asks for the pieces in their order.
        let mut places = kept.iter().map(|saved| saved.place.clone());
        let append_next = |_: &Piece, to: &mut Vec<u8>| {
            to.extend_from_slice(&self.plain[places.next()?]);
            Some(())
        };

        Pack::seal(kept.iter().map(|saved| saved.piece).collect(), append_next, rng)
    }
}
