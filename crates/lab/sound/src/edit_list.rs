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

use std::io::{Read, Seek};
use std::ops::Range;

use containers::boxes::{boxes_in, find_in};
use containers::{Budget, Pieces, Source};

/// Most edits that are looked at.
const EDITS_MAX: u64 = 1000;

/// The part of a track that is played, in the track's ticks. `None` if the file does not say. `track_ticks` is the track's whole
/// length if it is known, and `ticks_per_second` its time scale.
pub(crate) fn played_ticks(
    file: &mut (impl Read + Seek),
    track_id: u32,
    track_ticks: Option<u64>,
    ticks_per_second: u32,
) -> Option<Range<u64>> {
    let file = &Pieces::of_file(file, Budget::METADATA).ok()?;
    let movie = find_in(file, 0..u64::MAX, b"moov")?;
    let movie_ticks_per_second = number_after_times(file, movie.clone(), b"mvhd")?;
    let mut tracks = boxes_in(file, movie).filter(|it| it.kind == *b"trak").map(|it| it.body);
    let track =
        tracks.find(|track| number_after_times(file, track.clone(), b"tkhd") == Some(track_id.into()))?;
    let edits = find_in(file, track, b"edts")?;
    let list = find_in(file, edits, b"elst")?.start;
    let size = if file.number_at(list, 1)? == 0 { 4 } else { 8 };
    let count = file.number_at(list + 4, 4)?;
    // An edit whose start is −1 is a pause.
    let (index, length, start) = (0..count.min(EDITS_MAX)).find_map(|index| {
        let edit = list + 8 + index * (2 * size + 4);
        let (length, start) = (file.number_at(edit, size)?, file.number_at(edit + size, size)?);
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

/// The number that follows the version and the two times in a box `mvhd` or `tkhd`.
fn number_after_times(file: &Pieces<'_>, within: Range<u64>, kind: &[u8; 4]) -> Option<u64> {
    let header = find_in(file, within, kind)?.start;
    let offset = if file.number_at(header, 1)? == 0 { 12 } else { 20 };
    file.number_at(header + offset, 4)
}
