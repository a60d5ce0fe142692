//! Finds the preview of a RAW that has no JPEG. Phones, scanners and old cameras store it as a picture of the TIFF structure.

use containers::tiff::Tiff;

use super::{COMPRESSION, HEIGHT, PHOTOMETRIC, SUBFILE_TYPE, WIDTH, directories, number};

// Values of `PHOTOMETRIC`.
const GRAY: u32 = 1;
const RGB: u32 = 2;
const YCBCR: u32 = 6;
/// The tags that say how pixels are stored (TIFF 6.0, appendix A), and that of the colour profile.
const PIXEL_TAGS: [u16; 20] =
    [256, 257, 258, 259, 262, 273, 277, 278, 279, 284, 317, 322, 323, 324, 325, 338, 339, 347, 530, 34_675];

/// A directory of a RAW whose picture can be shown as it is stored.
pub(super) struct Preview {
    /// The position of the directory.
    pub directory: usize,
    /// 0 for a side that it does not state.
    pub size: (u32, u32),
    pub compression: Option<u32>,
}

/// The previews that the directories of a RAW list, the widest last.
pub(super) fn previews(bytes: &[u8]) -> Vec<Preview> {
    let Some(tiff) = Tiff::new(bytes) else { return Vec::new() };
    let value = |ifd: usize, tag| number(&tiff, ifd, tag);
    let is_preview = |ifd: &usize| {
        matches!(
            (value(*ifd, PHOTOMETRIC), value(*ifd, SUBFILE_TYPE)),
            (Some(RGB | YCBCR | GRAY), Some(1)) | (Some(RGB | YCBCR), None | Some(0))
        )
    };
    let describe = |ifd: usize| Preview {
        directory: ifd,
        size: (value(ifd, WIDTH).unwrap_or(0), value(ifd, HEIGHT).unwrap_or(0)),
        compression: value(ifd, COMPRESSION),
    };

    let mut previews: Vec<Preview> =
        directories(&tiff).into_iter().filter(is_preview).map(describe).collect();
    previews.sort_by_key(|preview| preview.size);
    previews
}

/// A copy of the file that is a plain TIFF of the preview in the directory at `ifd`, as that is stored.
pub(crate) fn preview_as_tiff(bytes: &[u8], ifd: usize) -> Option<Vec<u8>> {
    let tiff = Tiff::new(bytes)?;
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
