//! An AVIF may be a *grid* of tiles, each a picture of its own (ISO/IEC 23008-12, §6.6.2.3). ffmpeg 5.1 cannot open such a file,
//! and later ones give a stream for each tile. So ffmpeg gets the tiles as the frames of a film, and a filter that joins them.

use std::io::Write as _;
use std::path::Path;

use containers::boxes::{boxes_in_meta, find_box, read_number};
use containers::heif::Heif;
use tempfile::NamedTempFile;

use crate::Track;
use crate::track::turning_filter;

/// Most tiles: those of 512 pixels a side then make 268 megapixels.
const TILES_MAX: usize = 1024;
/// Most bytes of the file, and of its tiles together, which may share bytes.
const BYTES_MAX: u64 = 256 << 20;
/// Stands before each frame of an AV1 stream. A tile may lack it.
const TEMPORAL_DELIMITER: &[u8] = &[0x12, 0];

/// The tiles of an AVIF, in a temporary file.
pub struct AvifGrid {
    stream: NamedTempFile,
    has_tiles: bool,
    tile_count: u32,
    /// Width and height before it is turned. The last tiles may reach beyond them.
    size: (u32, u32),
    /// The part that is shown, if the file crops its picture.
    crop: Option<Area>,
    orientations: Vec<u8>,
}

/// A rectangle of pixels.
#[derive(Clone, Copy)]
struct Area {
    left: u32,
    top: u32,
    size: (u32, u32),
}

impl AvifGrid {
    /// ffmpeg's name for the format of [`AvifGrid::stream`].
    pub const FORMAT: &str = "obu";

    /// `None` if the file is no grid. If its tiles cannot all be read, [`AvifGrid::filter`] gives nothing.
    pub fn read(path: &Path) -> Option<AvifGrid> {
        AvifGrid::read_any(path).filter(|grid| grid.has_tiles)
    }

    /// The same, but a picture without tiles counts as a grid of one tile.
    pub fn read_any(path: &Path) -> Option<AvifGrid> {
        let file = decoder::explain::read_file(path, BYTES_MAX).ok()?;
        let heif = Heif::new(&file)?;
        let mut tiles = heif.tiles();
        let has_tiles = !tiles.is_empty();
        if !has_tiles {
            tiles.push(heif.primary_item());
        }

        let (mut stream, mut room) = (NamedTempFile::new().ok()?, BYTES_MAX);
        let write = |item: &u32| {
            let tile = file.get(heif.item_range(*item)?)?;
            room = room.checked_sub(tile.len() as u64)?;
            stream.write_all(TEMPORAL_DELIMITER).ok()?;
            stream.write_all(tile.strip_prefix(TEMPORAL_DELIMITER).unwrap_or(tile)).ok()
        };
        let tile_count = tiles.iter().take(TILES_MAX).map_while(write).count() as u32;
        let (orientations, (width, height)) = (Vec::from_iter(heif.orientations()), heif.size()?);
        let is_on_its_side = orientations.iter().any(|orientation| matches!(orientation, 6 | 8));
        let size = if is_on_its_side { (height, width) } else { (width, height) };
        let crop = read_crop(&file, size);
        Some(AvifGrid { stream, has_tiles, tile_count, size, crop, orientations })
    }

    /// Whether [`AvifGrid::filter`] has anything to do.
    pub fn needs_filter(&self) -> bool {
        let is_turned = self.orientations.iter().any(|orientation| *orientation != 1);
        self.has_tiles || self.crop.is_some() || (is_turned && self.tile_count == 1)
    }

    /// Width and height of the part that is shown, before it is turned.
    pub fn size(&self) -> (u32, u32) {
        self.crop.map_or(self.size, |crop| crop.size)
    }

    pub fn stream(&self) -> &Path {
        self.stream.path()
    }

    /// The filter that makes the upright picture of the stream. `None` if the tiles do not cover it.
    pub fn filter(&self, stream: &Track) -> Option<String> {
        let ((width, height), (tile_width, tile_height)) = (self.size, stream.size()?);
        let (columns, rows) = (width.div_ceil(tile_width), height.div_ceil(tile_height));
        let turns = self.orientations.iter().map(|orientation| format!(",{}", turning_filter(*orientation)));

        let Area { left, top, size: (width, height) } =
            self.crop.unwrap_or(Area { left: 0, top: 0, size: self.size });
        let filter =
            format!("tile={columns}x{rows},crop={width}:{height}:{left}:{top}{}", String::from_iter(turns));
        (columns.checked_mul(rows)? == self.tile_count).then_some(filter)
    }
}

/// Reads the property `clap` (ISO/IEC 14496-12, §12.1.4). It has four fractions: the width, the height, and how far the middle of
/// the crop lies to the right of the picture's middle, and below it. `None` if there is none, or if it is not within `size`.
fn read_crop(file: &[u8], size: (u32, u32)) -> Option<Area> {
    let meta = boxes_in_meta(find_box(file, b"meta")?);
    let clap = find_box(find_box(find_box(meta, b"iprp")?, b"ipco")?, b"clap")?;
    let fraction = |index: usize| {
        let numerator = read_number(clap, 8 * index, 4)? as i32;
        let denominator = read_number(clap, 8 * index + 4, 4)? as f64;
        Some(f64::from(numerator) / denominator)
    };

    let start_and_length = |length: f64, shift: f64, whole: u32| {
        let start = (f64::from(whole) - length) / 2.0 + shift;
        let fits = length >= 1.0 && start >= 0.0 && start + length <= f64::from(whole);
        fits.then_some((start as u32, length as u32))
    };
    let (left, width) = start_and_length(fraction(0)?, fraction(2)?, size.0)?;
    let (top, height) = start_and_length(fraction(1)?, fraction(3)?, size.1)?;
    Some(Area { left, top, size: (width, height) })
}
