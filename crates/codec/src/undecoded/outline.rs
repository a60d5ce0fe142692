//! Reads a film of any length into an *outline*: a small MP4 or MOV that has the film's metadata, but neither its pictures and
//! sound nor their tables. [`probe_undecoded`](super::probe_undecoded) and [`strip_location`](crate::strip_location) say the same
//! of it as of the film. What the latter changes in the outline is then changed in the film while that is read.
//! The outline of a film in another format is its beginning.

use std::collections::BTreeSet;
use std::io::{self, Read, Seek};
use std::ops::Range;

use containers::boxes::boxes_in;
use containers::{Budget, Part, Pieces, Source};

use super::UndecodedMedia;
use super::stream::START_BYTES;
use crate::location::{HOLDERS, readable};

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
/// Most kinds of unread boxes that are named.
const UNREAD_MAX: usize = 8;
/// How deep boxes within boxes are walked.
const DEPTH_MAX: u32 = 8;

/// The outline of a film.
#[derive(Default)]
pub struct FilmOutline {
    bytes: Vec<u8>,
    /// Sections of `bytes` that are copies, each with its position in the film. They are in the film's order.
    copies: Vec<(Range<usize>, u64)>,
    unread: BTreeSet<String>,
}

impl FilmOutline {
    /// Reads the outline of a film of `size` bytes, from its first byte on.
    pub fn read(mut film: impl Read + Seek, size: u64) -> io::Result<FilmOutline> {
        let mut bytes = Vec::new();
        film.by_ref().take(crate::HEAD_BYTES).read_to_end(&mut bytes)?;
        if UndecodedMedia::sniff(&bytes).is_some_and(UndecodedMedia::is_stream) {
            film.take(START_BYTES as u64 - crate::HEAD_BYTES).read_to_end(&mut bytes)?;
            return Ok(FilmOutline { bytes, ..FilmOutline::default() });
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

    /// Names the boxes that were too large for the outline. They may tell the location.
    pub fn unread(&self) -> impl Iterator<Item = String> {
        self.unread.iter().cloned()
    }

    /// What to change in the film so that its outline becomes `changed`, which has the same boxes.
    pub fn changes(&self, changed: &[u8]) -> FilmChanges {
        let change = |(range, position): &(Range<usize>, u64)| {
            let bytes = changed.get(range.clone()).filter(|bytes| **bytes != self.bytes[range.clone()])?;
            Some((*position, bytes.to_vec()))
        };
        FilmChanges(self.copies.iter().filter_map(change).collect())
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
    fn add_box(
        &mut self,
        film: &Pieces<'_>,
        Part { kind, start, body, .. }: Part,
        depth: u32,
        bytes_max: u64,
    ) {
        let bytes_max = if depth == 0 && kind == *b"moov" { 2 * BYTES_MAX } else { bytes_max };
        let (is_holder, len) = (HOLDERS.contains(&&kind) && depth < DEPTH_MAX, body.end - body.start);
        let fits = (self.bytes.len() as u64).saturating_add(if is_holder { 0 } else { len }) <= bytes_max;
        if LEFT_OUT.contains(&&kind) || !fits {
            if !LEFT_OUT.contains(&&kind) && self.unread.len() < UNREAD_MAX {
                self.unread.insert(format!("a large block of data ({})", readable(&kind)));
            }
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
            self.bytes.extend_from_slice(&film.bytes_at(body.clone()).unwrap_or_default());
            self.copies.extend([(head + 4..head + 8, start + 4), (head + 8..self.bytes.len(), body.start)]);
        }
        let len = (self.bytes.len() - head) as u32;
        self.bytes[head..head + 4].copy_from_slice(&len.to_be_bytes());
    }
}

/// New bytes for sections of a film, by their positions. They are in order, and do not overlap.
#[derive(Default)]
pub struct FilmChanges(Vec<(u64, Vec<u8>)>);

impl FilmChanges {
    /// Reads the changed film. `film` is the original, from its first byte on.
    pub fn apply<R: Read>(&self, film: R) -> impl Read {
        ChangedFilm { film, position: 0, changes: &self.0 }
    }
}

struct ChangedFilm<'a, R> {
    film: R,
    position: u64,
    /// Those that end behind `position`.
    changes: &'a [(u64, Vec<u8>)],
}

impl<R: Read> Read for ChangedFilm<'_, R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let len = self.film.read(out)?;
        let (start, end) = (self.position, self.position + len as u64);
        while let Some(((position, bytes), later)) = self.changes.split_first().filter(|(it, _)| it.0 < end) {
            let change_end = position + bytes.len() as u64;
            let (from, to) = (start.max(*position), end.min(change_end));
            let new_bytes = &bytes[(from - position) as usize..(to - position) as usize];
            out[(from - start) as usize..(to - start) as usize].copy_from_slice(new_bytes);
            if change_end > end {
                break;
            }
            self.changes = later;
        }
        self.position = end;
        Ok(len)
    }
}
