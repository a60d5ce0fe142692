//! An AVIF may be a *grid* of tiles, each a picture of its own (ISO/IEC 23008-12, §6.6.2.3). ffmpeg 5.1 cannot open such a file,
//! and later ones give a stream for each tile. So ffmpeg gets the tiles as the frames of a film, and a filter that joins them.

use std::io::Write as _;
use std::path::Path;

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
    orientations: Vec<u8>,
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
        Some(AvifGrid { stream, has_tiles, tile_count, size, orientations })
    }

    /// Whether [`AvifGrid::filter`] has anything to do.
    pub fn is_joined_or_turned(&self) -> bool {
        let is_turned = self.orientations.iter().any(|orientation| *orientation != 1);
        self.has_tiles || (is_turned && self.tile_count == 1)
    }

    /// Width and height before it is turned.
    pub fn size(&self) -> (u32, u32) {
        self.size
    }

    pub fn stream(&self) -> &Path {
        self.stream.path()
    }

    /// The filter that makes the upright picture of the stream. `None` if the tiles do not cover it.
    pub fn filter(&self, stream: &Track) -> Option<String> {
        let ((width, height), (tile_width, tile_height)) = (self.size, stream.size()?);
        let (columns, rows) = (width.div_ceil(tile_width), height.div_ceil(tile_height));
        let turns = self.orientations.iter().map(|orientation| format!(",{}", turning_filter(*orientation)));
        let filter = format!("tile={columns}x{rows},crop={width}:{height}:0:0{}", String::from_iter(turns));
        (columns.checked_mul(rows)? == self.tile_count).then_some(filter)
    }
}
