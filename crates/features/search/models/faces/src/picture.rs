//! A picture on its way to the model.

use std::borrow::Cow;
use std::io;
use std::ops::ControlFlow;
use std::sync::Arc;

use filters::{Channels, Raster, Recipe, Samples};
use runner::wire;

use crate::tiles::{self, Tile};

/// The longest side that is sent. The smallest faces that the detector finds have about 40 pixels then.
const SIDE_MAX: u32 = 2048;
/// The longest side of a picture that is cut into tiles. It bounds their number.
const TILED_SIDE_MAX: u32 = 8192;

/// A picture, ready for [`crate::Model::find`].
pub struct Question {
    pub(crate) bytes: Vec<u8>,
    pub(crate) quarter_turns: u8,
    /// The picture itself, if it is larger than a tile.
    pub(crate) large: Option<Arc<Raster>>,
}

impl Question {
    /// The model finds no faces that lie on their side, so it sees the picture turned clockwise, as people do. The areas in its
    /// answer are those in `picture`. Takes a moment. `None` for a picture without pixels.
    pub fn new(picture: &Raster, quarter_turns: u8) -> Option<Question> {
        let quarter_turns = quarter_turns % 4;
        let bytes = encode(shrink(picture, SIDE_MAX)?, quarter_turns)?;

        let is_large = picture.width.max(picture.height) > tiles::SIDE;
        let large = if is_large { shrink(picture, TILED_SIDE_MAX) } else { None };
        Some(Question { bytes, quarter_turns, large: large.map(|large| Arc::new(large.into_owned())) })
    }
}

/// The bytes of the question about a part of a picture.
pub(crate) fn tile_question(picture: &Raster, tile: Tile, quarter_turns: u8) -> Option<Vec<u8>> {
    let Tile { x, y, width, height } = tile;
    encode(Cow::Owned(apply(&format!("crop:{x},{y},{width},{height}"), picture)?), quarter_turns)
}

fn encode(mut picture: Cow<'_, Raster>, quarter_turns: u8) -> Option<Vec<u8>> {
    if quarter_turns > 0 {
        picture = Cow::Owned(apply(&format!("rotate:{}", 90 * u16::from(quarter_turns)), &picture)?);
    }
    wire::encode_picture(&picture).ok()
}

/// A picture in the model's process.
pub(crate) struct Picture {
    pub width: usize,
    pub height: usize,
    pub rgb: Vec<u8>,
}

impl Picture {
    pub(crate) fn from_question(question: &[u8]) -> io::Result<Picture> {
        let (width, rgb) = wire::decode_picture(question)?;
        let height = rgb.len().checked_div(3 * width).ok_or(io::ErrorKind::InvalidInput)?;
        Ok(Picture { width, height, rgb: rgb.to_vec() })
    }

    pub(crate) fn shrunk(&self, side_max: u32) -> Option<Picture> {
        let (width, height) = (self.width as u32, self.height as u32);
        let raster =
            Raster { width, height, channels: Channels::Rgb, samples: Samples::U8(self.rgb.clone()) };
        let Raster { width, height, samples, .. } = shrink(&raster, side_max)?.into_owned();
        let Samples::U8(rgb) = samples else { return None };
        Some(Picture { width: width as usize, height: height as usize, rgb })
    }

    /// Black outside the picture.
    pub(crate) fn pixel(&self, x: isize, y: isize) -> [u8; 3] {
        let (x, y) = (x.cast_unsigned(), y.cast_unsigned());
        if x < self.width && y < self.height { self.rgb.as_chunks().0[y * self.width + x] } else { [0; 3] }
    }
}

fn shrink(picture: &Raster, side_max: u32) -> Option<Cow<'_, Raster>> {
    if picture.width.max(picture.height) <= side_max {
        return Some(Cow::Borrowed(picture));
    }
    apply(&format!("resize:{side_max}"), picture).map(Cow::Owned)
}

fn apply(recipe: &str, picture: &Raster) -> Option<Raster> {
    recipe.parse::<Recipe>().ok()?.apply(picture, &mut |_| ControlFlow::Continue(())).ok()
}
