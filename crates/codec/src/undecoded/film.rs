//! Reads the size and the date of a film in MP4 or MOV (ISO/IEC 14496-12, and Apple's QuickTime format).
//!
//! The file consists of nested *boxes*, each named by four letters. Those that are read here all lie in the film's *index*:
//!
//! ```text
//! moov            the index
//!   mvhd          its head, with a time in UTC
//!   trak          one for each track: pictures, sound and so on
//!     tkhd        the track's head, with its size and turn
//!     mdia/hdlr   the type of the track
//!   meta, udta    metadata, which may have the local time
//! ```

use super::{UndecodedFile, UndecodedMedia, cut_off_message};
use crate::boxes::{IsoBox, boxes, boxes_in_meta, find_box, find_box_by_path, read_number};
use crate::moment::Moment;

/// Reads the index of a film (`moov`): the size of its first track of pictures, and the date.
pub(super) fn probe_film(kind: UndecodedMedia, bytes: &[u8]) -> Result<UndecodedFile, &'static str> {
    let index =
        find_box(bytes, b"moov").ok_or("it has no index: it was cut off, or is still being written")?;
    let mut tracks = boxes(index).filter(|found| found.kind == *b"trak");
    let size = tracks.find_map(|track| track_size(track.body));
    let (width, height) = size.ok_or("it has no picture, only sound")?;
    Ok(UndecodedFile { kind, width, height, taken: film_time(index), damaged: cut_off_message(bytes) })
}

/// Width and height of a track as it is shown; `None` if it has no pictures.
fn track_size(track: &[u8]) -> Option<(u32, u32)> {
    let handler = find_box_by_path(track, &[b"mdia", b"hdlr"])?;
    if handler.get(8..12)? != b"vide" {
        return None;
    }
    let head = find_box(track, b"tkhd")?;
    // Where the matrix that turns the picture begins. The box's first byte is its version; from 1 on, the times before the matrix
    // are longer.
    let matrix = if head.first()? == &0 { 40 } else { 52 };
    // The matrix has 3 × 3 numbers of 4 bytes. Width and height follow it, with 16 bits after the point.
    let (width, height) =
        (read_number(head, matrix + 36, 4)? >> 16, read_number(head, matrix + 40, 4)? >> 16);
    // After a quarter turn, the first two numbers on the diagonal are 0.
    let is_on_its_side = read_number(head, matrix, 4)? == 0 && read_number(head, matrix + 16, 4)? == 0;
    let (width, height) = (width as u32, height as u32);
    Some(if is_on_its_side { (height, width) } else { (width, height) })
}

/// When a film was taken, by its index. Apple's phones write it with the time zone, in either of two positions. The head of the
/// index has only a time in UTC, which is often 0.
fn film_time(index: &[u8]) -> Option<Moment> {
    /// Seconds from 1904, where the index starts to count, to 1970.
    const TO_1970: i64 = 2_082_844_800;
    let creation_date = || {
        let metadata = [find_box(index, b"meta"), find_box_by_path(index, &[b"udta", b"meta"])];
        let mut metadata = metadata.into_iter().flatten().map(boxes_in_meta);
        metadata.find_map(|metadata| quicktime_value(metadata, b"com.apple.quicktime.creationdate"))
    };
    let day = || find_box_by_path(index, &[b"udta", b"\xa9day"])?.get(4..);
    let head_time = || {
        let head = find_box(index, b"mvhd")?;
        let seconds = read_number(head, 4, if head.first()? == &0 { 4 } else { 8 })?;
        Moment::from_unix(i64::try_from(seconds).ok().filter(|seconds| *seconds > 0)? - TO_1970)
    };
    let creation_time = creation_date().and_then(Moment::read);
    creation_time.or_else(|| Moment::read(day()?)).or_else(head_time)
}

/// The value for a key in QuickTime's metadata. One list has the keys; another has the values, each marked with the number of its
/// key.
fn quicktime_value<'a>(metadata: &'a [u8], key: &[u8]) -> Option<&'a [u8]> {
    // The keys follow 8 bytes of version, flags and count. A value's box has the number of its key, from 1, in place of a name.
    let keys = boxes(find_box(metadata, b"keys")?.get(8..)?);
    let key_number = 1 + u32::try_from(keys.take_while(|found| found.body != key).count()).ok()?;
    let has_this_key = |value: &IsoBox| value.kind == key_number.to_be_bytes();
    let value = boxes(find_box(metadata, b"ilst")?).find(has_this_key)?;
    // The value follows 8 bytes that give its type and language.
    find_box(value.body, b"data")?.get(8..)
}
