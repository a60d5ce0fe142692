//! Lets a file be decoded as earlier releases did, so that the versions which they made of it can be checked.
//!
//! These releases squeezed the light of HDR in another way, took the largest JPEG of a RAW for the photo whatever it showed, left
//! the colours of a TIFF multiplied by their alpha, and ignored the profile of a CMYK picture.
//!
//! A decoder process gets nothing but a file. So the wish for the earlier reading is a mark in a copy of the file.

use super::Decoded;
use super::hdr::heic_curve_positions;
use super::ids::{
    CMYK_TIFF_DECODER, EARLIER_HDR_HEIC_DECODER, EARLIER_HDR_PNG_DECODER, MORE_RAW_DECODER,
    PREMULTIPLIED_TIFF_DECODER, RAW_DECODER, RAW_PREVIEW_DECODER, without_colour_suffix,
};
use crate::media::Media;

/// The mark at the end of any file but a HEIC.
const END_MARK: &[u8] = b"\0calotype: decode as earlier releases did\0";
/// The mark in a HEIC, whose tiles are decoded one by one: the first of the two bytes for the curve. It is 0 in real files,
/// since ITU-T H.273 has no code above 255.
pub(super) const CURVE_MARK: u8 = 1;

/// By the rules of which release a file is decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Reading {
    Current,
    Earlier,
}

impl Reading {
    /// The reading that such a file asks for, and the file without the mark.
    pub(super) fn by_end_of(file: &[u8]) -> (Reading, &[u8]) {
        match file.strip_suffix(END_MARK) {
            Some(unmarked) => (Reading::Earlier, unmarked),
            None => (Reading::Current, file),
        }
    }

    #[cfg(feature = "heic")]
    pub(super) fn of_heic(file: &[u8]) -> Reading {
        let is_marked = heic_curve_positions(file).any(|position| file[position] == CURVE_MARK);
        if is_marked { Reading::Earlier } else { Reading::Current }
    }
}

/// A copy of `file` that is decoded as earlier releases did. `None` if they decode all files of its type as this one does.
pub fn for_earlier_releases(file: &[u8]) -> Option<Vec<u8>> {
    match Media::sniff(file).ok()? {
        Media::Heic => Some(with_marked_curves(file)),
        media if matches!(media, Media::Png | Media::Jpeg | Media::Tiff) || media.is_raw() => {
            Some([file, END_MARK].concat())
        }
        _ => None,
    }
}

/// A copy of `file` that is decoded as `pixel_engine` does it. `None` if the file itself serves.
pub fn for_earlier_decoder(file: &[u8], pixel_engine: &str) -> Option<Vec<u8>> {
    let (decoder, _filters) = pixel_engine.split_once('/')?;
    match decoder {
        EARLIER_HDR_PNG_DECODER
        | EARLIER_HDR_HEIC_DECODER
        | RAW_DECODER
        | MORE_RAW_DECODER
        | RAW_PREVIEW_DECODER => for_earlier_releases(file),
        CMYK_TIFF_DECODER => None,
        _ if Media::sniff(file).ok()? == Media::Tiff && !decoder.starts_with(PREMULTIPLIED_TIFF_DECODER) => {
            for_earlier_releases(file)
        }
        _ => None,
    }
}

/// Takes from a picture the colour space that earlier releases did not find, and gives it the decoder id that they named. Its
/// pixels are the same either way.
pub fn forget_found_colour_space(picture: &mut Decoded) {
    if let Some(earlier_id) = without_colour_suffix(picture.probe.decoder) {
        picture.probe.decoder = earlier_id;
        picture.metadata.icc = None;
    }
}

fn with_marked_curves(heic: &[u8]) -> Vec<u8> {
    let mut copy = heic.to_vec();
    for position in heic_curve_positions(heic) {
        if matches!(heic[position..position + 2], [0, 16 | 18]) {
            copy[position] = CURVE_MARK;
        }
    }
    copy
}
