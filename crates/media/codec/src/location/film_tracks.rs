//! Finds the bytes of an MP4 or MOV that are pictures or sound (ISO/IEC 14496-12, §8.7).
//!
//! A track consists of *samples*, which are stored in runs, its *chunks*. Three tables say where they are: `stco` or `co64` has
//! the position of each chunk, `stsc` how many samples each chunk has, and `stsz` the size of each sample.

use std::ops::Range;

use containers::Source;
use containers::boxes::{boxes_in, find_in, read_number};

/// Types of tracks with pictures, sound, depth or transparency, and time codes. Drones write their position into subtitles.
const PLAYED_TRACKS: [&[u8]; 4] = [b"vide", b"soun", b"auxv", b"tmcd"];
/// Most chunks of one film. Ten hours with a chunk for each frame have about half as many.
const CHUNKS_MAX: usize = 1 << 22;

struct Chunk {
    range: Range<u64>,
    is_played: bool,
}

/// `track` is the content of a box `trak`.
pub(super) fn has_pictures_or_sound(film: &impl Source, track: Range<u64>) -> bool {
    type_of(film, track).is_some_and(|kind| PLAYED_TRACKS.contains(&&kind[..]))
}

/// The ranges with pictures or sound, in order and without overlaps. `index` is the content of the box `moov`. `None` if they
/// cannot be told from the data of other tracks.
pub(super) fn played_ranges(film: &impl Source, index: Range<u64>) -> Option<Vec<Range<u64>>> {
    let tracks = || boxes_in(film, index.clone()).filter(|part| part.kind == *b"trak").map(|part| part.body);
    tracks().next()?;

    // The tables of a film in fragments are spread over the file, and are not read.
    if find_in(film, index.clone(), b"mvex").is_some() {
        let whole_film = 0..film.size();
        return tracks().all(|track| has_pictures_or_sound(film, track)).then(|| vec![whole_film]);
    }

    let mut chunks = Vec::new();
    for track in tracks() {
        let is_played = has_pictures_or_sound(film, track.clone());
        if add_chunks(film, track, is_played, &mut chunks).is_none() && is_played {
            return None;
        }
    }
    chunks.retain(|chunk| !chunk.range.is_empty());
    chunks.sort_by_key(|chunk| (chunk.range.start, chunk.is_played, chunk.range.end));

    // The size of uncompressed sound is an upper bound, so each chunk ends where the next one begins, at the latest.
    let next_starts = chunks.iter().skip(1).map(|chunk| chunk.range.start).chain([u64::MAX]);
    let played = chunks.iter().zip(next_starts).filter(|(chunk, _)| chunk.is_played);
    Some(played.map(|(chunk, next_start)| chunk.range.start..chunk.range.end.min(next_start)).collect())
}

fn find_by_path(film: &impl Source, within: Range<u64>, path: &[&[u8; 4]]) -> Option<Range<u64>> {
    path.iter().try_fold(within, |range, kind| find_in(film, range, kind))
}

fn type_of(film: &impl Source, track: Range<u64>) -> Option<Vec<u8>> {
    let handler = find_by_path(film, track, &[b"mdia", b"hdlr"])?;
    Some(film.bytes_at(handler.start + 8..handler.start + 12)?.into_owned())
}

/// `None` if a table is missing or too short. Each table begins with 4 bytes of version and flags.
fn add_chunks(film: &impl Source, track: Range<u64>, is_played: bool, chunks: &mut Vec<Chunk>) -> Option<()> {
    let tables = find_by_path(film, track.clone(), &[b"mdia", b"minf", b"stbl"])?;
    let table = |kind| film.bytes_at(find_in(film, tables.clone(), kind)?);
    let (positions, width) = table(b"stco").map(|it| (it, 4)).or_else(|| Some((table(b"co64")?, 8)))?;
    let (counts, sizes) = (table(b"stsc")?, table(b"stsz")?);

    // If this is not 0, all samples have this size, and no list of sizes follows.
    let mut common_size = read_number(&sizes, 4, 4)?;
    if common_size != 0 && type_of(film, track)? == b"soun" {
        common_size = common_size.max(sound_sample_bytes(&table(b"stsd")?)?);
    }
    let mut listed_sizes =
        sizes.get(12..)?.as_chunks::<4>().0.iter().filter_map(|size| read_number(size, 0, 4));

    // An entry names a chunk by its number, and says how many samples it and the following ones have.
    let mut entries =
        counts.get(8..)?.as_chunks::<12>().0.iter().take(read_number(&counts, 4, 4)? as usize).peekable();
    let mut sample_count = 0;

    for index in 0..read_number(&positions, 4, 4)? {
        while let Some(entry) = entries.next_if(|&entry| read_number(entry, 0, 4) <= Some(index + 1)) {
            sample_count = read_number(entry, 4, 4)?;
        }

        let start = positions.number_at(8 + index * width, width).filter(|_| chunks.len() < CHUNKS_MAX)?;
        let len = match common_size {
            0 => listed_sizes.by_ref().take(sample_count as usize).sum(),
            size => size.saturating_mul(sample_count),
        };
        chunks.push(Chunk { range: start..start.saturating_add(len), is_played });
    }
    Some(())
}

/// At most how many bytes a sample of sound has, by the table `stsd`. QuickTime may state 1 in `stsz`, whatever the true size is.
fn sound_sample_bytes(descriptions: &[u8]) -> Option<u64> {
    // The first description follows the head of the table and its own head.
    let number = |start: usize, width| read_number(descriptions, 16 + start, width);
    let (version, channels, bits) = (number(8, 2)?, number(16, 2)?, number(18, 2)?);

    let (packet_bytes, packet_samples) = match version {
        1 => (number(36, 4)?, number(28, 4)?),
        2 => (number(56, 4)?, number(60, 4)?),
        _ => (channels * bits.div_ceil(8), 1),
    };
    Some(packet_bytes.div_ceil(packet_samples.max(1)))
}
