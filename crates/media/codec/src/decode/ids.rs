//! The ids of the decoders, and of *pixel engines*.
//!
//! Peers check a filtered picture (a *version*) by making it again from its original, and comparing the pixels. That works only
//! with the same decoder and the same filters. So each version names both in its pixel engine, such as
//! `zune-jpeg-0.5.15/calotype-2`.

use filters::PIXEL_ENGINE;

use super::Probe;
use crate::media::Media;

/// The ids of all decoders: the crate with its exact version. A test compares them with Cargo.lock.
///
/// A suffix with `+` stands for work that calotype does on top of the crate. A kind of file gets such a suffix if earlier
/// releases of calotype read it differently, or not at all. Without it, these releases would make other pixels of such a file,
/// and conclude that an honest version of it is false.
pub const DECODERS: &[&str] = &[
    "zune-jpeg-0.5.15",
    "png-0.18.1",
    "gif-0.14.2",
    "image-webp-0.2.4",
    "image-0.25.10",
    "tiff-0.11.3",
    RAW_DECODER,
    LATE_METADATA_DECODER,
    SCANNED_TIFF_DECODER,
    GIF_CLIP_DECODER,
    WEBP_CLIP_DECODER,
    #[cfg(feature = "heic")]
    decoder_id(Media::Heic),
    MORE_RAW_DECODER,
    EARLIER_HDR_PNG_DECODER,
    #[cfg(feature = "heic")]
    EARLIER_HDR_HEIC_DECODER,
    RAW_PREVIEW_DECODER,
    HDR_PNG_DECODER,
    #[cfg(feature = "heic")]
    HDR_HEIC_DECODER,
    OTHER_RAW_JPEG_DECODER,
    OTHER_RAW_PREVIEW_DECODER,
    COLOUR_IDS[0].1,
    COLOUR_IDS[1].1,
    COLOUR_IDS[2].1,
    COLOUR_IDS[3].1,
    COLOUR_IDS[4].1,
    COLOUR_IDS[5].1,
    COLOUR_IDS[6].1,
    COLOUR_IDS[7].1,
    #[cfg(feature = "heic")]
    COLOUR_IDS[8].1,
    PREMULTIPLIED_TIFF_DECODER,
    COLOUR_IDS[9].1,
    CMYK_JPEG_DECODER,
    CMYK_TIFF_DECODER,
];
/// Decoders, each with its id for a file whose colour space is not that of an embedded profile. The pixels are the same, but a
/// version of such a file contains a profile that earlier releases would not write.
const COLOUR_IDS: [(&str, &str); 10] = [
    (decoder_id(Media::Jpeg), "zune-jpeg-0.5.15+colour"),
    (decoder_id(Media::Png), "png-0.18.1+colour"),
    (decoder_id(Media::Webp), "image-webp-0.2.4+colour"),
    (decoder_id(Media::Tiff), "tiff-0.11.3+colour"),
    (LATE_METADATA_DECODER, "png-0.18.1+late+colour"),
    (RAW_DECODER, "zune-jpeg-0.5.15+raw+colour"),
    (MORE_RAW_DECODER, "zune-jpeg-0.5.15+more-raw+colour"),
    (OTHER_RAW_JPEG_DECODER, "zune-jpeg-0.5.15+raw-2+colour"),
    (decoder_id(Media::Heic), "heic-decoder-0.1.1+colour"),
    (PREMULTIPLIED_TIFF_DECODER, "tiff-0.11.3+alpha+colour"),
];
/// CMYK pictures, converted to sRGB by their profile.
pub(super) const CMYK_JPEG_DECODER: &str = "zune-jpeg-0.5.15+cmyk";
pub(super) const CMYK_TIFF_DECODER: &str = "tiff-0.11.3+cmyk";
/// HDR pictures, converted to sRGB.
pub(super) const HDR_PNG_DECODER: &str = "png-0.18.1+hdr-2";
pub(super) const HDR_HEIC_DECODER: &str = "heic-decoder-0.1.1+hdr-2";
/// The same by the curve of earlier releases. It serves only to check their versions.
pub(super) const EARLIER_HDR_PNG_DECODER: &str = "png-0.18.1+hdr";
pub(super) const EARLIER_HDR_HEIC_DECODER: &str = "heic-decoder-0.1.1+hdr";
/// The JPEG or the preview in a RAW of which earlier releases show another part, such as a mask.
pub(super) const OTHER_RAW_JPEG_DECODER: &str = "zune-jpeg-0.5.15+raw-2";
pub(super) const OTHER_RAW_PREVIEW_DECODER: &str = "tiff-0.11.3+raw-2";
/// All frames of an animation. Earlier releases read only the first one.
pub(crate) const GIF_CLIP_DECODER: &str = "gif-0.14.2+clip";
pub(crate) const WEBP_CLIP_DECODER: &str = "image-webp-0.2.4+clip";
/// The JPEG in a camera's RAW.
pub(super) const RAW_DECODER: &str = "zune-jpeg-0.5.15+raw";
/// The same for the makers whose RAW earlier releases refuse.
pub(super) const MORE_RAW_DECODER: &str = "zune-jpeg-0.5.15+more-raw";
/// The preview in a RAW without a JPEG.
pub(super) const RAW_PREVIEW_DECODER: &str = "tiff-0.11.3+raw";
/// A PNG with EXIF or XMP behind its pixels.
pub(super) const LATE_METADATA_DECODER: &str = "png-0.18.1+late";
/// A TIFF of the kinds in [`crate::scanned_tiff`], or with a long colour profile.
pub(super) const SCANNED_TIFF_DECODER: &str = "tiff-0.11.3+scans";
/// A TIFF whose colours are multiplied by their alpha. Earlier releases took them as they are stored.
pub(super) const PREMULTIPLIED_TIFF_DECODER: &str = "tiff-0.11.3+alpha";

/// The decoder for most files of a type.
pub(crate) const fn decoder_id(media: Media) -> &'static str {
    match media {
        Media::Jpeg => "zune-jpeg-0.5.15",
        Media::Png => "png-0.18.1",
        Media::Gif => "gif-0.14.2",
        Media::Webp => "image-webp-0.2.4",
        Media::Bmp => "image-0.25.10",
        Media::Tiff => "tiff-0.11.3",
        Media::Heic => "heic-decoder-0.1.1",
        Media::Dng | Media::Cr2 | Media::Cr3 | Media::Nef | Media::Arw | Media::Raf => RAW_DECODER,
        Media::Orf | Media::Rw2 | Media::Pef | Media::Srw | Media::Crw | Media::OtherRaw => MORE_RAW_DECODER,
    }
}

/// The id of this decoder for a file whose colour space is not that of an embedded profile. `None` for decoders that convert
/// colours, and for those whose files state none.
pub(super) fn with_colour_suffix(decoder: &str) -> Option<&'static str> {
    COLOUR_IDS.iter().find(|(plain, _)| *plain == decoder).map(|(_, with_suffix)| *with_suffix)
}

/// The reverse of [`with_colour_suffix`].
pub(super) fn without_colour_suffix(decoder: &str) -> Option<&'static str> {
    COLOUR_IDS.iter().find(|(_, with_suffix)| *with_suffix == decoder).map(|(plain, _)| *plain)
}

impl Probe {
    /// Whether the file's colour space is another one than earlier releases took it for.
    pub fn has_found_colour_space(&self) -> bool {
        without_colour_suffix(self.decoder).is_some()
    }

    /// Whether the colours in the file have to be divided by their alpha.
    pub(super) fn is_premultiplied(&self) -> bool {
        without_colour_suffix(self.decoder).unwrap_or(self.decoder) == PREMULTIPLIED_TIFF_DECODER
    }

    /// Whether the file is CMYK, and its pixels are converted by its profile.
    pub fn has_ink_profile(&self) -> bool {
        [CMYK_JPEG_DECODER, CMYK_TIFF_DECODER].contains(&self.decoder)
    }

    /// Whether the file is HDR, so that its pixels are converted.
    pub fn is_hdr(&self) -> bool {
        [HDR_PNG_DECODER, HDR_HEIC_DECODER, EARLIER_HDR_PNG_DECODER, EARLIER_HDR_HEIC_DECODER]
            .contains(&self.decoder)
    }

    /// The pixel engine for versions of this file: the decoder and the filters that their pixels depend on.
    pub fn pixel_engine(&self) -> String {
        engine_with(self.decoder)
    }
}

/// The pixel engine for a type of file: the decoder and the filters that the pixels of a version depend on, as in
/// `zune-jpeg-0.5.15/calotype-2`. A single file may need another one; [`Probe::pixel_engine`] tells.
pub fn pixel_engine(media: Media) -> String {
    engine_with(decoder_id(media))
}

/// All pixel engines of this program.
pub fn pixel_engines() -> Vec<String> {
    DECODERS.iter().map(|decoder| engine_with(decoder)).collect()
}

/// The pixel engine that consists of this decoder and the filters of this program.
fn engine_with(decoder: &str) -> String {
    format!("{decoder}/{PIXEL_ENGINE}")
}
