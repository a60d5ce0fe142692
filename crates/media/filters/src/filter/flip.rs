//! `flip:h` and `flip:v`: the mirror image, left and right or top and bottom exchanged. Nothing is resampled.

use crate::filter::*;
use crate::view::copy_pixels;

/// Which sides change places.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Flip {
    /// Left and right.
    Horizontal,
    /// Top and bottom.
    Vertical,
}

impl Filter for Flip {
    const INFO: FilterInfo = FilterInfo {
        name: "flip",
        parameters: "h or v",
        example: "flip:h",
        description: "mirrors it, left-right (h) or upside down (v)",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("flip:h", [0x6058_37af_ab67_7cd2, 0x157a_fd9c_07a9_16d0, 0x2bab_3add_1cab_39fd])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, h or v", 1..=1)?;
        match parameters.texts[0] {
            "h" | "H" => Ok(Flip::Horizontal),
            "v" | "V" => Ok(Flip::Vertical),
            other => Err(RecipeError::Direction { found: other.to_owned() }),
        }
    }

    fn parameters_text(&self) -> String {
        match self {
            Flip::Horizontal => "h",
            Flip::Vertical => "v",
        }
        .to_owned()
    }

    fn source_rows(&self, _: &(), source: Shape, rows: Range<u32>) -> Range<u32> {
        match self {
            Flip::Horizontal => rows,
            Flip::Vertical => source.height - rows.end..source.height - rows.start,
        }
    }

    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let shape = source.shape;
        let count = shape.channels.count();
        for (y, out) in rows.zip(out.chunks_exact_mut(shape.row_len())) {
            match self {
                Flip::Vertical => out.copy_from_slice(source.row(shape.height - 1 - y)),
                Flip::Horizontal => copy_pixels(out, count, source.row(y).rchunks_exact(count)),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::Channels;

    #[test]
    fn known_pictures_give_known_pixels() {
        // (1 2) (3 4)
        // (5 6) (7 8)
        let shape = Shape { width: 2, height: 2, channels: Channels::GrayAlpha };
        let flipped = |flip: Flip| {
            let mut out = [0; 8];
            flip.make_band(&(), &View::new(shape, 0, &[1_u8, 2, 3, 4, 5, 6, 7, 8]), 0..2, &mut out);
            out
        };
        assert_eq!(flipped(Flip::Horizontal), [3, 4, 1, 2, 7, 8, 5, 6]);
        assert_eq!(flipped(Flip::Vertical), [5, 6, 7, 8, 1, 2, 3, 4]);
    }
}
