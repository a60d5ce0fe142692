//! Finds the preview of a RAW that has no JPEG. Phones, scanners and old cameras store it as a picture of the TIFF structure.

use containers::tiff::Tiff;

use super::{HEIGHT, PHOTOMETRIC, WIDTH, directories, number};

/// Its value is 1 for a smaller copy of the main picture. Masks and depth maps have others.
const SUBFILE_TYPE: u16 = 254;
// Values of `PHOTOMETRIC`.
const GRAY: u32 = 1;
const RGB: u32 = 2;
const YCBCR: u32 = 6;
/// The tags that say how pixels are stored (TIFF 6.0, appendix A), and that of the colour profile.
const PIXEL_TAGS: [u16; 20] =
    [256, 257, 258, 259, 262, 273, 277, 278, 279, 284, 317, 322, 323, 324, 325, 338, 339, 347, 530, 34_675];

/// A copy of the file that is a plain TIFF of its largest preview, as that is stored.
pub(crate) fn preview_as_tiff(bytes: &[u8]) -> Option<Vec<u8>> {
    let tiff = Tiff::new(bytes)?;
    let value = |ifd: &usize, tag| number(&tiff, *ifd, tag);
    let is_preview = |ifd: &usize| {
        matches!(
            (value(ifd, PHOTOMETRIC), value(ifd, SUBFILE_TYPE)),
            (Some(RGB | YCBCR | GRAY), Some(1)) | (Some(RGB | YCBCR), None | Some(0))
        )
    };
    let ifd = directories(&tiff)
        .into_iter()
        .filter(is_preview)
        .max_by_key(|ifd| (value(ifd, WIDTH), value(ifd, HEIGHT)))?;
    // It gets a new first directory at its end, without the RAW's own entries, which are too long for the decoder.
    let entries: Vec<&[u8]> = PIXEL_TAGS
        .iter()
        .filter_map(|tag| tiff.find(ifd, *tag))
        .map(|it| &bytes[it.value_field - 8..it.value_field + 4])
        .collect();
    let mut count = [0; 2];
    tiff.write(&mut count, entries.len() as u64);
    let mut copy = [bytes, &count, &entries.concat(), &[0; 4]].concat();
    tiff.write(&mut copy[4..8], u32::try_from(bytes.len()).ok()?.into());
    Some(copy)
}
