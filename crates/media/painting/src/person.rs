//! Finds people in a picture, so that a filter can change only what is behind them.
//!
//! A neural network reads a small copy of the picture (a [`Sketch`]) and gives a mask of 256 by 256 pixels. The filter `backdrop`
//! then asks for the mask row by row, stretched to the picture's size by linear interpolation.

use std::sync::LazyLock;

use crate::graph::Graph;
use crate::sketch::Sketch;
use crate::tensor::network_input;
use crate::weights::NumberReader;

/// Width and height of the mask, in pixels. It is stretched over the whole picture.
const SIDE: usize = 256;

/// A mask that says how much each part of a picture belongs to a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PersonMask {
    /// From 0 (background) to 65535 (person).
    mask: Vec<u16>,
    /// Width and height of the picture.
    size: [u32; 2],
}

impl PersonMask {
    /// Finds the people in a picture. `sketch` comes from [`PersonMask::new_sketch`] and has all rows of the picture.
    pub fn find(sketch: &Sketch) -> PersonMask {
        static NETWORK: LazyLock<Graph> = LazyLock::new(|| {
            let mut file = NumberReader::new(include_bytes!("../weights/person.bin"));
            Graph::read(&mut file, |bytes| f32::from(i16::from_le_bytes(bytes)))
        });
        let shares = NETWORK.run(network_input(sketch)).data;
        let mask = shares.iter().map(|share| (share * 65_535.0) as u16).collect();
        PersonMask { mask, size: sketch.source() }
    }

    /// An empty sketch for a picture of this width and height in which people will be searched.
    pub fn new_sketch(source: [u32; 2]) -> Sketch {
        Sketch::with_size(source, source.map(|side| side.min(SIDE as u32)))
    }

    /// How much each pixel of row `y` belongs to a person, from 0 to 65535.
    pub fn row(&self, y: u32) -> impl Iterator<Item = u32> {
        let [width, height] = self.size;
        let mask_rows = Neighbours::of(y, height);
        (0..width).map(move |x| {
            let mask_columns = Neighbours::of(x, width);
            let in_row =
                |row: usize| mask_columns.interpolate(|column| u64::from(self.mask[row * SIDE + column]));
            // Each of the two interpolations multiplies by 256.
            (mask_rows.interpolate(in_row) >> 16) as u32
        })
    }
}

/// The two rows, or columns, of the mask between which a row or column of the picture lies.
struct Neighbours {
    first: usize,
    second: usize,
    /// The share of the second in the interpolated value, of 256.
    second_share: u64,
}

impl Neighbours {
    /// For row or column `position` of a picture with `side` of them.
    fn of(position: u32, side: u32) -> Neighbours {
        // In 1/256 of a pixel of the mask, from the middle of its first pixel.
        let in_mask = (2 * i64::from(position) + 1) * SIDE as i64 * 128 / i64::from(side) - 128;
        let in_mask = in_mask.clamp(0, (SIDE as i64 - 1) * 256);
        let first = (in_mask / 256) as usize;
        Neighbours { first, second: (first + 1).min(SIDE - 1), second_share: (in_mask % 256) as u64 }
    }

    /// 256 times the interpolated value.
    fn interpolate(&self, value_at: impl Fn(usize) -> u64) -> u64 {
        value_at(self.first) * (256 - self.second_share) + value_at(self.second) * self.second_share
    }
}
