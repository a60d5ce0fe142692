//! Makes a copy for playing without ffmpeg, of an MP4 or MOV whose pictures are H.264 already.
//!
//! A place can stand in many parts of a film: in its metadata, a track of data, unused space, or notes between the pictures. So
//! nothing is sought and removed. A new file is written of the pictures, the sound, and the boxes that a player needs (`index`).

mod index;

use std::fs::File;
use std::io::{self, BufWriter, ErrorKind, Read, Seek, SeekFrom, Write};
use std::path::Path;

use codec::UndecodedMedia;
use containers::boxes::{find_in, make_box, read_number};
use containers::{Budget, Pieces, Source as _};
use messages::{Code, Failure};

use self::index::{Index, Sample};
use crate::Result;
use crate::playing_copy::{HINT, Report, no_room, stopped};

/// Largest index that is read. That of an hour has about 4 MB.
const INDEX_BYTES_MAX: u64 = 32 << 20;

/// `report` gets numbers of samples.
pub(crate) fn make(film: &Path, copy: &Path, bytes_max: u64, report: Report<'_>) -> Result<()> {
    let written =
        File::open(film).and_then(|film| write(film, BufWriter::new(File::create(copy)?), bytes_max, report));
    written.map_err(|error| match error.kind() {
        ErrorKind::Unsupported => {
            let why = "this video needs a copy for playing, but ffmpeg is not installed where calotype runs";
            Failure::new(Code::NotFound, why, "it plays once ffmpeg is installed there")
        }
        ErrorKind::StorageFull => no_room(),
        ErrorKind::Interrupted => stopped(),
        ErrorKind::InvalidData | ErrorKind::UnexpectedEof => {
            Failure::new(Code::Damaged, "this video is damaged", HINT)
        }
        _ => Failure::new(Code::Internal, format!("this video cannot be copied: {error}"), HINT),
    })
}

fn write(
    mut film: impl Read + Seek,
    mut copy: impl Write + Seek,
    bytes_max: u64,
    report: Report<'_>,
) -> io::Result<()> {
    let (file_type, moov) = read_start(&mut film).ok_or(ErrorKind::Unsupported)?;
    let mut index = Index::read(&moov).ok_or(ErrorKind::Unsupported)?;
    // The length of the index does not depend on its values. The last box may state 0 as its length.
    let start = |index: &Index<'_>| [&file_type[..], &index.to_box(), b"\0\0\0\0mdat"].concat();
    let data_start = copy.seek(SeekFrom::Start(start(&index).len() as u64))?;
    let mut samples: Vec<_> = index.samples_mut().collect();
    // In the film's order, pictures and sound of the same time stay near each other.
    samples.sort_by_key(|(sample, _)| sample.offset);
    let sample_bytes: u64 = samples.iter().map(|(sample, _)| u64::from(sample.len)).sum();
    if sample_bytes > film.seek(SeekFrom::End(0))? {
        return Err(ErrorKind::InvalidData.into());
    } else if data_start + sample_bytes >= bytes_max {
        return Err(ErrorKind::StorageFull.into());
    }
    let (total, mut position, mut bytes) = (samples.len() as u64, data_start, Vec::new());
    for (done, (sample, length_bytes)) in (0..).zip(samples) {
        if report(done, total).is_break() {
            return Err(ErrorKind::Interrupted.into());
        }
        bytes.resize(sample.len as usize, 0);
        film.seek(SeekFrom::Start(sample.offset))?;
        film.read_exact(&mut bytes)?;
        if let Some(length_bytes) = length_bytes {
            bytes = only_pictures(&bytes, length_bytes).ok_or(ErrorKind::InvalidData)?;
        }
        copy.write_all(&bytes)?;
        *sample = Sample { offset: position, len: bytes.len() as u32 };
        position += bytes.len() as u64;
    }
    copy.rewind()?;
    copy.write_all(&start(&index))?;
    if let Ok(len) = u32::try_from(position - data_start + 8) {
        copy.seek(SeekFrom::Start(data_start - 8))?;
        copy.write_all(&len.to_be_bytes())?;
    }
    copy.flush()
}

/// The first box of the copy, and the content of the film's index.
fn read_start(film: impl Read + Seek) -> Option<(Vec<u8>, Vec<u8>)> {
    let budget = Budget { bytes: 2 * INDEX_BYTES_MAX, piece_bytes_max: INDEX_BYTES_MAX, ..Budget::METADATA };
    let film = Pieces::of_file(film, budget).ok()?;
    // QuickTime describes sound in its own way, which players know by the brand.
    let brands: &[u8] = match UndecodedMedia::sniff(&film.up_to(0, codec::HEAD_BYTES)?)? {
        UndecodedMedia::Mp4 => b"isom\0\0\0\0isomavc1",
        UndecodedMedia::Mov => b"qt  \0\0\0\0qt  ",
        _ => return None,
    };
    let moov = film.bytes_at(find_in(&film, 0..film.size(), b"moov")?)?.into_owned();
    Some((make_box(b"ftyp", brands), moov))
}

/// Keeps the units of an H.264 frame that are slices, parameters or delimiters (ITU-T H.264, table 7-1). Camcorders and drones have
/// their place in those of type 6. Each unit begins with its length, in `length_bytes` bytes.
fn only_pictures(mut frame: &[u8], length_bytes: usize) -> Option<Vec<u8>> {
    let mut kept = Vec::with_capacity(frame.len());
    while let Some(len) = read_number(frame, 0, length_bytes) {
        let (unit, rest) = frame.split_at_checked(length_bytes.checked_add(len.try_into().ok()?)?)?;
        if unit.get(length_bytes).is_some_and(|head| matches!(head & 0x1f, 1..=5 | 7..=11)) {
            kept.extend_from_slice(unit);
        }
        frame = rest;
    }
    Some(kept)
}

#[cfg(test)]
mod tests {
    use std::io::Cursor;
    use std::ops::ControlFlow;

    use super::*;

    const FILM: &[u8] = include_bytes!("../../../codec/tests/media/h264-rotated.mp4");

    fn copy_of(film: &[u8], bytes_max: u64) -> io::Result<Vec<u8>> {
        let mut copy = Cursor::new(Vec::new());
        write(Cursor::new(film), &mut copy, bytes_max, &mut |_, _| ControlFlow::Continue(()))?;
        Ok(copy.into_inner())
    }

    #[test]
    fn a_copy_is_its_own_copy_and_stays_below_its_limit() {
        let copy = copy_of(FILM, u64::MAX).unwrap();
        assert_eq!(copy_of(&copy, copy.len() as u64 + 1).unwrap(), copy);
        assert_eq!(copy_of(&copy, copy.len() as u64).unwrap_err().kind(), ErrorKind::StorageFull);
    }

    #[test]
    fn a_cut_film_is_refused_and_no_wrong_byte_makes_a_large_copy() {
        let film = copy_of(FILM, u64::MAX).unwrap();
        // The index and the first frame.
        for position in 0..2000 {
            assert!(copy_of(&film[..position], u64::MAX).is_err(), "{position}");
            for byte in [0, 1, 0xff] {
                let mut wrong = film.clone();
                wrong[position] = byte;
                assert!(copy_of(&wrong, u64::MAX).unwrap_or_default().len() < 3 * film.len(), "{position}");
            }
        }
    }
}
