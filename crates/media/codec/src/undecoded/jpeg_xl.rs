//! Reads the size and the date of a JPEG XL (ISO/IEC 18181), without decoding it.
//!
//! The coded picture is the *codestream*, whose header has the size. A file is either the bare codestream, or a sequence of
//! *boxes*, each named by four letters: these hold the codestream, and EXIF or XMP with the date.

use containers::blocks::Container;
use containers::boxes::find_box;
use containers::{Budget, Pieces};

use super::{UndecodedFile, UndecodedMedia, cut_off_message};
use crate::decode::FirstBlocks;
use crate::moment::Moment;

/// How a codestream begins.
const SIGNATURE: [u8; 2] = [0xff, 0x0a];

/// The error says what is wrong with the file.
pub(super) fn probe_jpeg_xl(bytes: &[u8]) -> Result<UndecodedFile, &'static str> {
    let (mut codestream, mut taken, mut damaged) = (bytes, None, None);
    if !bytes.starts_with(&SIGNATURE) {
        let whole = find_box(bytes, b"jxlc");
        // If the codestream is split over several boxes, each has a number of 4 bytes before its share.
        let first_share = || find_box(bytes, b"jxlp")?.get(4..);
        codestream = whole.or_else(first_share).ok_or("it has no picture")?;
        taken = date(bytes);
        // Only boxes state their lengths, so a bare codestream that was cut off goes unnoticed.
        damaged = cut_off_message(bytes);
    }
    let (width, height) = jpeg_xl_size(codestream).ok_or("its header is damaged")?;
    Ok(UndecodedFile { kind: UndecodedMedia::JpegXl, width, height, taken, damaged })
}

fn date(bytes: &[u8]) -> Option<Moment> {
    let file = Pieces::of_file(std::io::Cursor::new(bytes), Budget::METADATA).ok()?;
    // A picture is good without its metadata. The reader of its words names what cannot be unpacked.
    FirstBlocks::of(Container::JpegXl, &file).dates().best()
}

/// Width and height from the header of a codestream, as the picture is shown. `None` if the header ends early, or is none.
fn jpeg_xl_size(codestream: &[u8]) -> Option<(u32, u32)> {
    /// Ratios of width to height that the header can name instead of the width.
    const RATIOS: [(u64, u64); 7] = [(1, 1), (12, 10), (4, 3), (3, 2), (16, 9), (5, 4), (2, 1)];
    let mut bits = BitReader { bytes: codestream.strip_prefix(&SIGNATURE)?, position: 0 };
    let is_small = bits.read(1)? == 1;
    let read_side = |bits: &mut BitReader| -> Option<u64> {
        if is_small {
            // A multiple of 8 pixels, up to 256.
            return Some((bits.read(5)? + 1) * 8);
        }
        // Two bits say how many bits the number has.
        let bit_count = [9, 13, 18, 30][bits.read(2)? as usize];
        Some(bits.read(bit_count)? + 1)
    };
    let height = read_side(&mut bits)?;
    let width = match bits.read(3)? as usize {
        0 => read_side(&mut bits)?,
        ratio => height * RATIOS[ratio - 1].0 / RATIOS[ratio - 1].1,
    };
    let is_on_its_side = read_orientation(&mut bits)? >= 5;
    let (width, height) = (u32::try_from(width).ok()?, u32::try_from(height).ok()?);
    Some(if is_on_its_side { (height, width) } else { (width, height) })
}

/// Reads the orientation, which follows the size. It is numbered as in EXIF: 1 is upright, and 5 to 8 lie on their side.
fn read_orientation(bits: &mut BitReader) -> Option<u64> {
    let has_only_defaults = bits.read(1)? == 1;
    let has_extra_fields = !has_only_defaults && bits.read(1)? == 1;
    // The first extra field is the orientation less 1.
    Some(if has_extra_fields { bits.read(3)? + 1 } else { 1 })
}

/// Reads bits, beginning with the lowest bit of each byte.
struct BitReader<'a> {
    bytes: &'a [u8],
    /// The number of bits that were read.
    position: usize,
}

impl BitReader<'_> {
    /// Reads a number of `count` bits.
    fn read(&mut self, count: usize) -> Option<u64> {
        (0..count).try_fold(0, |number, n| {
            let byte = self.bytes.get(self.position / 8)?;
            let bit = u64::from(byte >> (self.position % 8) & 1);
            self.position += 1;
            Some(number | bit << n)
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_date_is_found_behind_any_offset() {
        // One directory with one entry, DateTimeOriginal, whose 20 bytes follow at offset 26.
        let exif = b"MM\0*\0\0\0\x08\0\x01\x90\x03\0\x02\0\0\0\x14\0\0\0\x1a\0\0\0\x002020:01:02 03:04:05\0";
        let boxed =
            |name: &[u8], content: &[u8]| [&(content.len() as u32 + 8).to_be_bytes(), name, content].concat();
        let eight_by_eight = boxed(b"jxlc", &[0xff, 0x0a, 0x41, 0x02]);
        for (offset, between) in [(0_u32, &b""[..]), (0, b"Exif\0\0"), (6, b"Exif\0\0"), (3, b"abc")] {
            let exif_box = boxed(b"Exif", &[&offset.to_be_bytes(), between, exif].concat());
            let file = probe_jpeg_xl(&[exif_box, eight_by_eight.clone()].concat()).unwrap();
            assert_eq!((file.width, file.height, file.taken.is_some()), (8, 8, true), "{offset}");
        }
    }
}
