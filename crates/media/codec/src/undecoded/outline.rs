//! Reads a film of any length into an *outline*: a small MP4 or MOV that has the film's metadata, but neither its pictures and
//! sound nor their tables. [`probe_undecoded`](super::probe_undecoded) says the same of it as of the film.
//! The outline of a film in another format is its beginning.

use std::io::{self, Read, Seek};
use std::ops::Range;

use containers::boxes::boxes_in;
use containers::{Budget, Part, Pieces, Source};

use super::UndecodedMedia;
use super::stream::START_BYTES;
use crate::location::HOLDERS;

/// Boxes that tell neither size, date nor location: pictures and sound, unused space, and tables of samples and fragments.
const LEFT_OUT: [&[u8; 4]; 11] =
    [b"mdat", b"free", b"skip", b"minf", b"edts", b"sidx", b"mfra", b"mfhd", b"tfhd", b"tfdt", b"trun"];
/// Bytes of the outline up to which it takes further boxes. Those of the index (`moov`) may have as many again.
const BYTES_MAX: u64 = 4 << 20;
/// Most boxes that are walked: enough for ten hours with a fragment for each frame.
const BOXES_MAX: u64 = 1 << 24;
/// The outline itself limits the bytes.
const BUDGET: Budget = Budget {
    reads: BOXES_MAX,
    pieces: BOXES_MAX,
    bytes: u64::MAX,
    piece_bytes_min: 8 << 10,
    piece_bytes_max: 2 * BYTES_MAX,
};
/// How deep boxes within boxes are walked.
const DEPTH_MAX: u32 = 8;

/// The outline of a film.
#[derive(Default)]
pub struct FilmOutline {
    bytes: Vec<u8>,
}

impl FilmOutline {
    /// Reads the outline of a film of `size` bytes, from its first byte on.
    pub fn read(mut film: impl Read + Seek, size: u64) -> io::Result<FilmOutline> {
        let mut bytes = Vec::new();
        film.by_ref().take(crate::HEAD_BYTES).read_to_end(&mut bytes)?;
        if UndecodedMedia::sniff(&bytes).is_some_and(UndecodedMedia::is_stream) {
            film.take(START_BYTES as u64 - crate::HEAD_BYTES).read_to_end(&mut bytes)?;
            return Ok(FilmOutline { bytes });
        }
        let film = Pieces::of_file(film, BUDGET)?;
        if film.size() < size {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let mut outline = FilmOutline::default();
        let is_whole = outline.add_boxes(&film, 0..size, 0, BYTES_MAX);
        if film.is_over_budget() {
            return Err(io::Error::new(io::ErrorKind::InvalidData, "it has more parts than any video"));
        }
        film.finish()?;
        if !is_whole {
            // A box that is longer than the file.
            outline.bytes.extend(b"\0\0\0\x10mdat");
        }
        Ok(outline)
    }

    /// The outline as a file.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Adds the boxes in `range`. Returns whether the last one is whole.
    fn add_boxes(&mut self, film: &Pieces<'_>, range: Range<u64>, depth: u32, bytes_max: u64) -> bool {
        let mut is_whole = true;
        for found in boxes_in(film, range) {
            if found.start == 0 && found.kind != *b"ftyp" {
                // QuickTime's old format is known by its first box, which may be one that is left out.
                self.bytes.extend(b"\0\0\0\x08wide");
            }
            is_whole = found.is_whole;
            self.add_box(film, found, depth, bytes_max);
        }
        is_whole
    }

    /// Adds one box or leaves it out.
    fn add_box(&mut self, film: &Pieces<'_>, Part { kind, body, .. }: Part, depth: u32, bytes_max: u64) {
        let bytes_max = if depth == 0 && kind == *b"moov" { 2 * BYTES_MAX } else { bytes_max };
        let (is_holder, len) = (HOLDERS.contains(&&kind) && depth < DEPTH_MAX, body.end - body.start);
        let fits = (self.bytes.len() as u64).saturating_add(if is_holder { 0 } else { len }) <= bytes_max;
        if LEFT_OUT.contains(&&kind) || !fits {
            return;
        }
        let head = self.bytes.len();
        self.bytes.extend([[0; 4], kind].as_flattened());
        if is_holder {
            self.add_boxes(film, body, depth + 1, bytes_max);
            // Nothing is left of most fragments, and a film may have millions.
            if self.bytes.len() == head + 8 && matches!(&kind, b"moof" | b"traf") {
                self.bytes.truncate(head);
                return;
            }
        } else {
            // `read` fails at its end if these bytes could not be read.
            self.bytes.extend_from_slice(&film.bytes_at(body).unwrap_or_default());
        }
        let len = (self.bytes.len() - head) as u32;
        self.bytes[head..head + 4].copy_from_slice(&len.to_be_bytes());
    }
}
