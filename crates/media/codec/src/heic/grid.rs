//! The kind of HEIC that phones write: a *grid* of *tiles*, each a small picture that is decoded by itself.
//!
//! The crate heic-decoder would first put all tiles together, then turn the result once for each quarter, and then convert its
//! colours, each time in new memory. That takes as long as the decoding itself. So `strips` and `reduced` take single tiles from
//! it, through the crate's feature `internals`. All other kinds of HEIC are left to the crate.

use heic_decoder::bitreader::strip_emulation_prevention;
use heic_decoder::hevc::ctu::Picture;
use heic_decoder::hevc::nal::{NAL_SPS, parse_nal_header};
use heic_decoder::hevc::params::{Sps, parse_sps};
use heic_decoder::isobmff::{ResolvedImage, Transform};
use heic_decoder::{ChromaSampling, DecodedImage, RgbOptions};

use filters::{Channels, Raster, Samples};

use super::{hdr_of, rgb_options, to_codec_error};
use crate::error::CodecError;
use crate::orient;

/// The number by which ITU-T H.265 says that four pixels share a sample of colour (4:2:0).
const CHROMA_420: u32 = 1;
/// The same if each pixel has its own (4:4:4).
const CHROMA_444: u32 = 3;

/// A picture of equal tiles in 4:2:0, without transparency, crop or HDR.
pub(crate) struct Grid {
    /// Still coded, row by row.
    pub(super) tiles: Vec<ResolvedImage>,
    pub(super) columns: usize,
    /// Width and height of the picture before it is turned. The last tiles may reach beyond it.
    pub(super) size: (usize, usize),
    /// How it is turned upright, in the numbers of EXIF.
    pub(super) orientation: u8,
    pub(super) format: TileFormat,
    /// Where the samples of colour lie among the pixels.
    sampling: ChromaSampling,
    rgb_options: RgbOptions,
}

/// What all tiles have in common.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) struct TileFormat {
    /// A multiple of 8, as is the height.
    pub width: usize,
    pub height: usize,
    luma_bits: u32,
    chroma_bits: u32,
}

/// Samples, row by row: brightness (*luma*), and the two differences of colour (*chroma*).
pub(super) type Planes = [Vec<i32>; 3];

/// How many samples of chroma some [`Planes`] have.
#[derive(Clone, Copy)]
pub(super) enum Chroma {
    /// As in the file: half as many across and down.
    Halved,
    ForEachPixel,
}

impl Grid {
    /// `None` for any other kind of HEIC, and for one whose headers are damaged.
    pub(super) fn read(bytes: &[u8]) -> Option<Grid> {
        let parsed = heic_decoder::isobmff::parse(bytes).ok()?;
        let layout = parsed.grid?;
        let stated_colours = parsed.metadata.color_info;
        let is_hdr = stated_colours.and_then(hdr_of).is_some();
        if is_hdr || parsed.alpha.is_some() || parsed.reference_image.is_some() {
            return None;
        }

        let first = sequence_parameters(parsed.images.first()?)?;
        let format = TileFormat::of(&first)?;
        let has_format = |tile| sequence_parameters(tile).as_ref().and_then(TileFormat::of) == Some(format);
        if !parsed.images.iter().all(has_format) {
            return None;
        }

        let size = (layout.output_width as usize, layout.output_height as usize);
        let columns = layout.columns as usize;
        let rows = layout.rows as usize;
        if size.0.div_ceil(format.width) != columns || size.1.div_ceil(format.height) != rows {
            return None;
        }

        let turns: Option<Vec<u8>> = parsed.transforms.iter().map(orientation_of).collect();
        Some(Grid {
            tiles: parsed.images,
            columns,
            size,
            orientation: orient::combine(&turns?),
            format,
            sampling: chroma_sampling(first.chroma_location),
            rgb_options: rgb_options(stated_colours.or(first.color_info)),
        })
    }

    pub(super) fn pixel_count(&self) -> u64 {
        self.size.0 as u64 * self.size.1 as u64
    }

    /// Converts a part of the picture, of this width and height, to RGB. The crate does that, so that its rounding applies.
    pub(super) fn to_rgb(
        &self,
        [y, cb, cr]: Planes,
        (width, height): (usize, usize),
        chroma: Chroma,
    ) -> Result<Raster, CodecError> {
        let (chroma_format_idc, sampling) = match chroma {
            Chroma::Halved => (CHROMA_420, self.sampling),
            Chroma::ForEachPixel => {
                (CHROMA_444, ChromaSampling { sub_x: 1, sub_y: 1, origin_x: 0.0, origin_y: 0.0 })
            }
        };
        let image = DecodedImage {
            alpha: None,
            width,
            height,
            bit_depth_luma: self.format.luma_bits,
            bit_depth_chroma: self.format.chroma_bits,
            chroma_format_idc,
            color_info: None,
            chroma_sampling: sampling,
            y,
            cb,
            cr,
            cb_width: width.div_ceil(sampling.sub_x as usize),
            cb_height: height.div_ceil(sampling.sub_y as usize),
            metadata: heic_decoder::Metadata::default(),
        };
        let rgb = image.to_rgb8_with_options(&self.rgb_options).map_err(to_codec_error)?;
        let samples = Samples::U8(rgb.data);
        Ok(Raster { width: width as u32, height: height as u32, channels: Channels::Rgb, samples })
    }
}

impl TileFormat {
    /// `None` unless the tile is in 4:2:0 and is shown whole.
    fn of(parameters: &Sps) -> Option<TileFormat> {
        let format = TileFormat {
            width: parameters.pic_width_in_luma_samples as usize,
            height: parameters.pic_height_in_luma_samples as usize,
            luma_bits: parameters.bit_depth_luma,
            chroma_bits: parameters.bit_depth_chroma,
        };
        let has_whole_blocks =
            [format.width, format.height].iter().all(|side| *side > 0 && side.is_multiple_of(8));
        let is_shown_whole = parameters.conformance_window == [0; 4];
        (has_whole_blocks && is_shown_whole && parameters.chroma_format_idc == CHROMA_420).then_some(format)
    }
}

/// Decodes a tile exactly.
pub(super) fn decode_tile(tile: &ResolvedImage) -> Result<Planes, CodecError> {
    let (_, picture) = heic_decoder::decode_one_image(tile).map_err(to_codec_error)?;
    Ok(planes_of(picture))
}

pub(super) fn planes_of(picture: Picture) -> Planes {
    [picture.y.into_samples(), picture.cb.into_samples(), picture.cr.into_samples()]
}

pub(super) fn sequence_parameters(tile: &ResolvedImage) -> Option<Sps> {
    parse_sps(&parameter_set(tile, NAL_SPS)?).ok()
}

/// The bytes of the first *parameter set* of a kind, which says how the tile is coded.
pub(super) fn parameter_set(tile: &ResolvedImage, kind: u8) -> Option<Vec<u8>> {
    for unit in tile.hevc_config.nalus_of_type(kind) {
        let (header, payload) = parse_nal_header(unit).ok()?;
        if header.nal_unit_type == kind && header.nuh_layer_id == 0 {
            return Some(strip_emulation_prevention(payload));
        }
    }
    None
}

/// The number that EXIF has for a turn; `None` for a crop.
fn orientation_of(transform: &Transform) -> Option<u8> {
    match transform {
        Transform::Rotate90Ccw(quarters) => Some([1, 8, 3, 6][usize::from(quarters % 4)]),
        Transform::MirrorVertical => Some(4),
        Transform::MirrorHorizontal => Some(2),
        Transform::CleanAperture(_) => None,
    }
}

/// The six positions that a sample of chroma can have among its four pixels (ITU-T H.265, figure E.1).
fn chroma_sampling(location: Option<u32>) -> ChromaSampling {
    let (origin_x, origin_y) = match location {
        Some(1) => (0.5, 0.5),
        Some(2) => (0.0, 0.0),
        Some(3) => (0.5, 0.0),
        Some(4) => (0.0, 1.0),
        Some(5) => (0.5, 1.0),
        _ => (0.0, 0.5),
    };
    ChromaSampling { sub_x: 2, sub_y: 2, origin_x, origin_y }
}
