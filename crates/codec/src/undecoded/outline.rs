//! Reads a film of any length into an *outline*: a small MP4 or MOV that has the film's metadata, but neither its pictures and
//! sound nor their tables. [`probe_undecoded`](super::probe_undecoded) and [`strip_location`](crate::strip_location) say the same
//! of it as of the film. What the latter changes in the outline is then changed in the film while that is read.
//! The outline of a film in another format is its beginning.

use std::collections::BTreeSet;
use std::io::{self, BufReader, Read, Seek};
use std::ops::Range;

use super::UndecodedMedia;
use super::stream::START_BYTES;
use crate::location::{HOLDERS, readable};

/// Boxes that tell neither size, date nor location: pictures and sound, unused space, and tables of samples and fragments.
const LEFT_OUT: [&[u8; 4]; 11] =
    [b"mdat", b"free", b"skip", b"minf", b"edts", b"sidx", b"mfra", b"mfhd", b"tfhd", b"tfdt", b"trun"];
/// Bytes of the outline up to which it takes further boxes. Those of the index (`moov`) may have as many again.
const BYTES_MAX: u64 = 4 << 20;
/// Most boxes that are walked: enough for ten hours with a fragment for each frame.
const BOXES_MAX: u32 = 1 << 24;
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
    box_count: u32,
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
        film.rewind()?;
        let mut outline = FilmOutline::default();
        let is_whole = outline.add_boxes(&mut BufReader::new(film), 0..size, 0, BYTES_MAX)?;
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

    /// Adds the boxes in `range`, from whose start to whose end `film` moves. Returns whether the last one is whole.
    fn add_boxes<R: Read + Seek>(
        &mut self,
        film: &mut BufReader<R>,
        range: Range<u64>,
        depth: u32,
        bytes_max: u64,
    ) -> io::Result<bool> {
        let (mut position, mut is_whole) = (range.start, true);
        while range.end - position >= 8 {
            self.box_count += 1;
            if self.box_count > BOXES_MAX {
                return Err(io::Error::new(io::ErrorKind::InvalidData, "it has more parts than any video"));
            }
            let (start, left) = (position, range.end - position);
            let (short_len, kind) = (u32::from_be_bytes(read_array(film)?), read_array(film)?);
            // See `Boxes` for these forms of a length.
            let (head_len, len) = match short_len {
                0 => (8, left),
                1 if left >= 16 => (16, u64::from_be_bytes(read_array(film)?)),
                len => (8, len.into()),
            };
            position += head_len;
            if len < head_len {
                break;
            }
            if start == 0 && kind != *b"ftyp" {
                // QuickTime's old format is known by its first box, which may be one that is left out.
                self.bytes.extend(b"\0\0\0\x08wide");
            }
            is_whole = len <= left;
            let body = position..start + len.min(left);
            position = body.end;
            self.add_box(film, (kind, start), body, depth, bytes_max)?;
        }
        skip(film, range.end - position).map(|()| is_whole)
    }

    /// Adds one box or leaves it out. `film` moves from the start of its `body` to the end.
    fn add_box<R: Read + Seek>(
        &mut self,
        film: &mut BufReader<R>,
        (kind, start): ([u8; 4], u64),
        body: Range<u64>,
        depth: u32,
        bytes_max: u64,
    ) -> io::Result<()> {
        let bytes_max = if depth == 0 && kind == *b"moov" { 2 * BYTES_MAX } else { bytes_max };
        let (is_holder, len) = (HOLDERS.contains(&&kind) && depth < DEPTH_MAX, body.end - body.start);
        let fits = (self.bytes.len() as u64).saturating_add(if is_holder { 0 } else { len }) <= bytes_max;
        if LEFT_OUT.contains(&&kind) || !fits {
            if !LEFT_OUT.contains(&&kind) && self.unread.len() < UNREAD_MAX {
                self.unread.insert(format!("a large block of data ({})", readable(&kind)));
            }
            return skip(film, len);
        }
        let head = self.bytes.len();
        self.bytes.extend([[0; 4], kind].as_flattened());
        if is_holder {
            self.add_boxes(film, body, depth + 1, bytes_max)?;
            // Nothing is left of most fragments, and a film may have millions.
            if self.bytes.len() == head + 8 && matches!(&kind, b"moof" | b"traf") {
                self.bytes.truncate(head);
                return Ok(());
            }
        } else {
            self.bytes.resize(head + 8 + len as usize, 0);
            film.read_exact(&mut self.bytes[head + 8..])?;
            self.copies.extend([(head + 4..head + 8, start + 4), (head + 8..self.bytes.len(), body.start)]);
        }
        let len = (self.bytes.len() - head) as u32;
        self.bytes[head..head + 4].copy_from_slice(&len.to_be_bytes());
        Ok(())
    }
}

fn read_array<const N: usize>(film: &mut impl Read) -> io::Result<[u8; N]> {
    let mut bytes = [0; N];
    film.read_exact(&mut bytes).map(|()| bytes)
}

fn skip<R: Seek>(film: &mut BufReader<R>, bytes: u64) -> io::Result<()> {
    film.seek_relative(i64::try_from(bytes).map_err(io::Error::other)?)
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
