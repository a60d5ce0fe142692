//! What goes into the decoding of a picture and what comes out: the [`Limits`], the header ([`Probe`]), and the pixels with
//! their metadata ([`Decoded`]).
//!
//! A picture is *upright* when it is turned as its EXIF orientation says. A *version* is a filtered picture that an album keeps
//! beside its original.

use filters::{Channels, Raster, Shape};

use crate::media::Media;

/// The largest file and picture that are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Most pixels.
    pub pixels_max: u64,
    /// Most bytes of decoded samples.
    pub decoded_bytes_max: u64,
    /// Most bytes of the file itself.
    pub file_bytes_max: u64,
}

/// 100 megapixels, 512 MiB decoded, files of 256 MiB.
impl Default for Limits {
    fn default() -> Limits {
        Limits { pixels_max: 100_000_000, decoded_bytes_max: 512 << 20, file_bytes_max: 256 << 20 }
    }
}

/// What the header of a file says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Probe {
    /// The type of the file.
    pub media: Media,
    /// Width of the upright picture, in pixels.
    pub width: u32,
    /// Height of the upright picture, in pixels.
    pub height: u32,
    /// Memory that the decoded samples take, in bytes.
    pub decoded_bytes: u64,
    /// EXIF's orientation of the stored pixels, 1 to 8; 1 if there is none.
    pub orientation: u8,
    /// Whether there are further frames or pages. Only the first one is shown.
    pub frames_ignored: bool,
    /// When it was taken, by EXIF or else XMP: `YYYY-MM-DDTHH:MM:SS` in the camera's own time.
    pub taken: Option<String>,
    /// Microseconds after that second; 0 where they are not known.
    pub taken_micros: u32,
    /// The decoder that makes the pixels, one of [`DECODERS`](crate::DECODERS).
    pub decoder: &'static str,
    /// Whether the picture has more pixels than [`Limits`] allow, so that it can only be decoded at a smaller size
    /// ([`decode_for_preview`](crate::decode_for_preview)).
    pub only_small: bool,
    /// Whether it is a WebP of the lossy kind.
    pub is_lossy_webp: bool,
}

/// The metadata that versions keep.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Metadata {
    /// The EXIF block: a TIFF structure, without the prefix `Exif\0\0`.
    pub exif: Option<Vec<u8>>,
    /// The profile of the colour space, however the file states it. `None` for sRGB, and if the pixels were converted, so that it no longer applies.
    pub icc: Option<Vec<u8>>,
    /// The XMP packet (titles, keywords and more, in XML), if it fits one segment of a JPEG: 64 KiB.
    pub xmp: Option<Vec<u8>>,
    /// The data sets of IPTC (an older form of the same), if they fit one segment of a JPEG.
    pub iptc: Option<Vec<u8>>,
}

/// All that is known of a picture before its pixels are decoded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Description {
    /// What the header says.
    pub probe: Probe,
    /// The samples of a decoded pixel.
    pub channels: Channels,
    /// Bits of a decoded sample: 8 or 16.
    pub bits: u8,
    /// The metadata that versions keep.
    pub metadata: Metadata,
}

impl Description {
    /// Size and channels of the upright picture.
    pub fn shape(&self) -> Shape {
        Shape { width: self.probe.width, height: self.probe.height, channels: self.channels }
    }
}

/// A decoded picture.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Decoded {
    /// The pixels, upright.
    pub raster: Raster,
    /// What the header said.
    pub probe: Probe,
    /// Why some of the pixels may be wrong, if so.
    pub damaged: Option<String>,
    /// What people should know, in whole sentences without a full stop.
    pub notes: Vec<String>,
    /// The metadata that versions keep.
    pub metadata: Metadata,
}
