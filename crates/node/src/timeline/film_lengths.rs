//! How long films last. An album does not state that, so it is read from the files that are here.

use std::collections::HashMap;
use std::fs::File;
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use codec::FilmOutline;
use crdt::id::BlobHash;
use store::Blobs;

/// The lengths that were read, in milliseconds. `None` for a film that does not tell.
#[derive(Default)]
pub struct FilmLengths(Mutex<HashMap<BlobHash, Option<u64>>>);

impl FilmLengths {
    /// The length of an MP4 or MOV, in milliseconds. It blocks while it reads the file, which it begins only before `deadline`.
    pub fn get(&self, blobs: &Blobs, film: BlobHash, deadline: Instant) -> Option<u64> {
        let known = || self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(length) = known().get(&film) {
            return *length;
        }
        if Instant::now() >= deadline {
            return None;
        }
        let file = File::open(blobs.path(&film.0)?).ok()?;
        let size = file.metadata().ok()?.len();
        let length = FilmOutline::read(file, size).ok().and_then(|outline| length_ms(outline.bytes()));
        known().insert(film, length);
        length
    }
}

/// Reads the movie header (ISO/IEC 14496-12, 8.2.2). A film in fragments states 0 there.
fn length_ms(outline: &[u8]) -> Option<u64> {
    let header = body_of(body_of(outline, b"moov")?, b"mvhd")?;
    let number = |start: usize, length: usize| {
        Some(header.get(start..start + length)?.iter().fold(0_u64, |sum, byte| sum << 8 | u64::from(*byte)))
    };
    let (ticks_per_second, ticks) = match header.first()? {
        0 => (number(12, 4)?, number(16, 4).filter(|ticks| *ticks != u64::from(u32::MAX))?),
        _ => (number(20, 4)?, number(24, 8)?),
    };
    ticks.checked_mul(1000)?.checked_div(ticks_per_second).filter(|ms| *ms > 0)
}

/// The body of the first box of a kind. In an outline all boxes have lengths of 32 bits.
fn body_of<'a>(mut boxes: &'a [u8], kind: &[u8; 4]) -> Option<&'a [u8]> {
    loop {
        let (first, rest) = boxes.split_at_checked(u32::from_be_bytes(*boxes.first_chunk()?) as usize)?;
        if first.get(4..8)? == kind {
            return first.get(8..);
        }
        boxes = rest;
    }
}
