//! How long films last. An album does not state that, so it is read from the files that are here.

use std::collections::HashMap;
use std::fs::File;
use std::time::Instant;

use containers::boxes::find_in;
use containers::{Budget, Pieces, Section, Source};
use crdt::id::BlobHash;
use parking_lot::Mutex;
use store::Blobs;

/// The lengths that were read, in milliseconds. `None` for a film that does not tell.
#[derive(Default)]
pub struct FilmLengths(Mutex<HashMap<BlobHash, Option<u64>>>);

impl FilmLengths {
    /// The length of an MP4 or MOV, in milliseconds. It blocks while it reads the file, which it begins only before `deadline`.
    pub fn get(&self, blobs: &Blobs, film: BlobHash, deadline: Instant) -> Option<u64> {
        let known = || self.0.lock();
        if let Some(length) = known().get(&film) {
            return *length;
        }
        if Instant::now() >= deadline {
            return None;
        }
        let file = File::open(blobs.path(&film.0)?).ok()?;
        let length = length_ms(&Pieces::of_file(file, Budget::METADATA).ok()?);
        known().insert(film, length);
        length
    }
}

/// Reads the movie header (ISO/IEC 14496-12, 8.2.2). A film in fragments states 0 there.
fn length_ms(film: &Pieces<'_>) -> Option<u64> {
    let header = Section::new(film, find_in(film, find_in(film, 0..film.size(), b"moov")?, b"mvhd")?);
    let number = |start, width| header.number_at(start, width);
    let (ticks_per_second, ticks) = match number(0, 1)? {
        0 => (number(12, 4)?, number(16, 4).filter(|ticks| *ticks != u64::from(u32::MAX))?),
        _ => (number(20, 4)?, number(24, 8)?),
    };
    ticks.checked_mul(1000)?.checked_div(ticks_per_second).filter(|ms| *ms > 0)
}
