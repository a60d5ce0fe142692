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

use containers::boxes::{XMP_UUID, boxes, find_box, find_box_by_path, read_number};
use containers::quicktime::{keyed_value, named_text};

use super::stream_dates::exif_date_within;
use super::{UndecodedFile, UndecodedHeader, UndecodedMedia, cut_off_message};
use crate::location::find;
use crate::moment::Moment;
use crate::xmp;

/// Reads the index of a film (`moov`): the size of its first track of pictures, and the date.
pub(super) fn probe_film(kind: UndecodedMedia, bytes: &[u8]) -> Result<UndecodedHeader, &'static str> {
    let index =
        find_box(bytes, b"moov").ok_or("it has no index: it was cut off, or is still being written")?;
    let mut tracks = boxes(index).filter(|found| found.kind == *b"trak");
    let size = tracks.find_map(|track| track_size(track.body));
    let (width, height) = size.ok_or("it has no picture, only sound")?;

    let utc = stated_times(index).find_map(Moment::read).or_else(|| head_time(index, 0));
    let local = local_time(bytes, index).or_else(|| time_in_xmp(bytes, index, utc.as_ref()));
    let is_utc = local.is_none();
    let taken = local.or(utc);

    let file = UndecodedFile { kind, width, height, taken, damaged: cut_off_message(bytes) };
    Ok(UndecodedHeader { file, is_utc, stated_bytes: None })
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

/// What the camera's clock showed, which each maker says in another way.
fn local_time(film: &[u8], index: &[u8]) -> Option<Moment> {
    let user_data = find_box(index, b"udta").unwrap_or_default();
    let is_local = |text: &&[u8]| !text.contains(&b'Z') && !text.ends_with(b"UTC") && !text.ends_with(b"GMT");
    let by_sony = || {
        let (xml, before) = (find_box(film, b"meta")?, b"<CreationDate value=\"");
        let text = xml[find(xml, before)? + before.len()..].split(|byte| *byte == b'"').next();
        Moment::read(text.filter(is_local)?)
    };
    let by_samsung =
        || head_time(index, offset_seconds(keyed_value(index, b"com.samsung.android.utc_offset")?)?);
    // A GoPro has its own clock in the head, unless it states a zone: 4 bytes for the type, then the minutes.
    let by_gopro = || {
        find_box(user_data, b"FIRM")?;
        let minutes = find(user_data, b"TZONs").and_then(|start| read_number(user_data, start + 8, 2));
        head_time(index, 60 * i64::from(minutes.unwrap_or(0) as i16))
    };
    let stated = stated_times(index).filter(is_local).find_map(Moment::read);
    // Canon, Nikon, Panasonic, Olympus and others put EXIF or the like into the user data.
    stated.or_else(by_sony).or_else(by_samsung).or_else(by_gopro).or_else(|| exif_date_within(user_data))
}

/// The date that a photo program has written as XMP. An MP4 has that in a box of its own, and a MOV in its user data.
fn time_in_xmp(film: &[u8], index: &[u8], utc: Option<&Moment>) -> Option<Moment> {
    let mut own_boxes = boxes(film).filter(|found| found.kind == *b"uuid");
    let in_own_box = own_boxes.find_map(|found| found.body.strip_prefix(&XMP_UUID[..]));
    let packet = in_own_box.or_else(|| find_box_by_path(index, &[b"udta", b"XMP_"]))?;

    match utc {
        // Editors note the day of their export as the file's date, and some programs only repeat the time in UTC.
        Some(utc) => xmp::date(packet, xmp::TAKEN).filter(|taken| taken.second != utc.second),
        None => xmp::capture_time(packet),
    }
}

/// The dates in words: that of Apple's phones, then that of QuickTime, iTunes and ffmpeg. They mostly end with the time zone, and
/// outlast a conversion, which the time in the head does not.
fn stated_times(index: &[u8]) -> impl Iterator<Item = &[u8]> {
    /// The length of `2011-08-06`.
    const DAY_LEN: usize = 10;
    let texts = [
        keyed_value(index, b"com.apple.quicktime.creationdate"),
        named_text(index, b"\xa9day"),
        keyed_value(index, b"date"),
    ];

    // A day without a time says less than the head, if that has the same day.
    let in_head = head_time(index, 0);
    texts.into_iter().flatten().filter(move |text| {
        let dates = Moment::read(text).zip(in_head.as_ref());
        let is_same_day = dates.is_some_and(|(day, head)| day.second[..DAY_LEN] == head.second[..DAY_LEN]);
        text.len() > DAY_LEN || !is_same_day
    })
}

/// The time in the head of the index, moved by some seconds. It should be UTC, and is often 0.
fn head_time(index: &[u8], offset: i64) -> Option<Moment> {
    /// Seconds from 1904, where the index starts to count, to 1970.
    const TO_1970: i64 = 2_082_844_800;
    let head = find_box(index, b"mvhd")?;
    let seconds = read_number(head, 4, if head.first()? == &0 { 4 } else { 8 })?;
    Moment::from_unix(
        (i64::try_from(seconds).ok().filter(|seconds| *seconds > 0)? - TO_1970).checked_add(offset)?,
    )
}

/// Reads a time zone: `-0700`, `+05:30`.
fn offset_seconds(text: &[u8]) -> Option<i64> {
    let number: i16 = str::from_utf8(text).ok()?.replace([':', '\0'], "").parse().ok()?;
    Some(i64::from(number / 100) * 3600 + i64::from(number % 100) * 60)
}
