//! Finds out which part of an M4A file's sound is the song.
//!
//! An AAC encoder adds frames before the song and after it. The file says how many in its *edit list* (ISO 14496-12, 8.6.6), which
//! symphonia does not pass on, or, if iTunes wrote it, in the tag `iTunSMPB`. The file is made of nested *boxes*:
//!
//! ```text
//! moov ─ mvhd             the movie's ticks a second
//!      └ trak ─ tkhd      the track's id
//!             └ edts ─ elst   for each edit its length in the movie's ticks, and its start in the track's
//! ```

use std::io::{Read, Seek, SeekFrom};
use std::ops::Range;

/// Most boxes side by side that are looked at.
const BOXES_MAX: usize = 1000;

/// The part of a track that is played, in the track's ticks. `None` if the file does not say. `track_ticks` is the track's whole
/// length if it is known, and `ticks_per_second` its time scale.
pub(crate) fn played_ticks(
    file: &mut (impl Read + Seek),
    track_id: u32,
    track_ticks: Option<u64>,
    ticks_per_second: u32,
) -> Option<Range<u64>> {
    let movie = boxes(file, 0..u64::MAX, b"moov").pop()?;
    let movie_ticks_per_second = number_after_times(file, movie.clone(), b"mvhd")?;
    let mut tracks = boxes(file, movie, b"trak").into_iter();
    let track =
        tracks.find(|track| number_after_times(file, track.clone(), b"tkhd") == Some(track_id.into()))?;
    let edits = boxes(file, track, b"edts").pop()?;
    let list = boxes(file, edits, b"elst").pop()?.start;
    let size = if number(file, list, 1)? == 0 { 4 } else { 8 };
    let count = number(file, list + 4, 4)?;
    // An edit whose start is −1 is a pause.
    let (index, length, start) = (0..count.min(BOXES_MAX as u64)).find_map(|index| {
        let edit = list + 8 + index * (2 * size + 4);
        let (length, start) = (number(file, edit, size)?, number(file, edit + size, size)?);
        (start >> (8 * size - 1) == 0).then_some((index, length, start))
    })?;
    // A file that was written as a stream does not know its length. Of several edits only the first start is followed.
    if length == 0 || index + 1 < count {
        return Some(start..u64::MAX);
    }
    let in_track_ticks =
        |ticks: u64| ticks.checked_mul(ticks_per_second.into())?.checked_div(movie_ticks_per_second);
    let (end, movie_tick) = (start.checked_add(in_track_ticks(length)?)?, in_track_ticks(1)?);
    // The movie's ticks are often milliseconds. The track's own length is exact.
    Some(start..track_ticks.filter(|ticks| ticks.abs_diff(end) <= movie_tick).unwrap_or(end))
}

/// The played frames by the text of `iTunSMPB`: hexadecimal numbers, of which the second is the start and the fourth the length.
pub(crate) fn played_frames_by_itunes(text: &str) -> Option<Range<u64>> {
    let number = |index| u64::from_str_radix(text.split_whitespace().nth(index)?, 16).ok();
    let (start, length) = (number(1)?, number(3)?);
    Some(start..if length == 0 { u64::MAX } else { start.checked_add(length)? })
}

/// Where the contents of the boxes of this kind are, among those that fill `within`.
fn boxes(file: &mut (impl Read + Seek), within: Range<u64>, kind: &[u8; 4]) -> Vec<Range<u64>> {
    let mut position = within.start;
    let next_box = || {
        let size = number(file, position, 4).filter(|_| position < within.end)?;
        let is_wanted = number(file, position + 4, 4)? == u64::from(u32::from_be_bytes(*kind));
        // A size of 1 says that one of 64 bits follows; 0 that the box is the last one.
        let (header, end) = match size {
            0 => (8, within.end),
            1 => (16, position.checked_add(number(file, position + 8, 8)?.max(16))?),
            _ => (8, position + size.max(8)),
        };
        Some((is_wanted, std::mem::replace(&mut position, end) + header..end))
    };
    let all = std::iter::from_fn(next_box).take(BOXES_MAX);
    all.filter_map(|(is_wanted, contents)| is_wanted.then_some(contents)).collect()
}

/// The number that follows the version and the two times in a box `mvhd` or `tkhd`.
fn number_after_times(file: &mut (impl Read + Seek), within: Range<u64>, kind: &[u8; 4]) -> Option<u64> {
    let header = boxes(file, within, kind).pop()?.start;
    let offset = if number(file, header, 1)? == 0 { 12 } else { 20 };
    number(file, header + offset, 4)
}

/// Reads a big-endian number of up to 8 bytes.
fn number(file: &mut (impl Read + Seek), position: u64, size: u64) -> Option<u64> {
    let mut bytes = [0; 8];
    file.seek(SeekFrom::Start(position)).ok()?;
    file.read_exact(&mut bytes[8 - size as usize..]).ok()?;
    Some(u64::from_be_bytes(bytes))
}
