//! `rotate:DEG`: turns the picture clockwise. For right angles nothing is resampled; [`angle`](crate::angle) has the
//! others.

use crate::angle::{Angle, FULL_TURN, Rotation};
use crate::filter::*;
use crate::view::copy_pixels;

/// A clockwise rotation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Rotate {
    /// By 90°, 180° or 270°: nothing is resampled.
    Turn(Turn),
    /// By any other angle: the picture is resampled. Only by 0° it stays as it is.
    By(Angle),
}

impl Filter for Rotate {
    const INFO: FilterInfo = FilterInfo {
        name: "rotate",
        parameters: "DEG (-360 to 360, clockwise)",
        example: "rotate:90",
        description: "turns it; new corners are transparent, or else white",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] = &[
        ("rotate:90", [0x3d4f_2841_df01_6833, 0xf1e7_edd9_f09e_6422, 0x9159_6e28_885e_5039]),
        ("rotate:7.5", [0x01a0_8ca7_a9d1_dfdb, 0xf9ab_9b69_435b_8590, 0x13e4_f3b6_3824_5d1f]),
    ];
    /// What is computed once for a picture: `None` for a right angle.
    type Tables = Option<Rotation>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("one parameter, DEG", 1..=1)?;
        let thousandths = parameters.signed_decimal(0, "angle", FULL_TURN)?;
        Ok(match thousandths.rem_euclid(FULL_TURN) {
            90_000 => Self::Turn(Turn::Quarter),
            180_000 => Self::Turn(Turn::Half),
            270_000 => Self::Turn(Turn::ThreeQuarters),
            _ => Self::By(Angle::new(thousandths)),
        })
    }

    fn parameters_text(&self) -> String {
        match self {
            Self::Turn(turn) => turn.degrees().to_string(),
            Self::By(angle) => angle.to_string(),
        }
    }

    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        match self {
            Self::Turn(turn) => Ok(turn.shape(source)),
            Self::By(angle) => angle.shape(source),
        }
    }

    fn make_tables(&self, picture: &Picture) -> Option<Rotation> {
        match self {
            Self::Turn(_) => None,
            Self::By(angle) => Some(Rotation::new(*angle, picture.source, picture.result)),
        }
    }

    fn source_rows(&self, rotation: &Option<Rotation>, source: Shape, rows: Range<u32>) -> Range<u32> {
        match (self, rotation) {
            (Self::Turn(turn), _) => turn.source_rows(source, rows),
            (Self::By(_), Some(rotation)) => rotation.source_rows(rows),
            (Self::By(_), None) => unreachable!("make_tables made it"),
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(
        &self,
        rotation: &Option<Rotation>,
        source: &View<T>,
        rows: Range<u32>,
        out: &mut [T],
    ) {
        match (self, rotation) {
            (Self::Turn(turn), _) => turn.apply(source, rows, out),
            (Self::By(_), Some(rotation)) => rotation.apply(source, rows, out),
            (Self::By(_), None) => unreachable!("make_tables made it"),
        }
    }
}

/// A clockwise rotation by a right angle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Turn {
    /// A quarter turn to the right.
    Quarter,
    /// Upside down.
    Half,
    /// A quarter turn to the left.
    ThreeQuarters,
}

impl Turn {
    /// 90, 180 or 270.
    pub fn degrees(self) -> u32 {
        match self {
            Turn::Quarter => 90,
            Turn::Half => 180,
            Turn::ThreeQuarters => 270,
        }
    }

    pub(crate) fn shape(self, source: Shape) -> Shape {
        match self {
            Turn::Half => source,
            _ => Shape { width: source.height, height: source.width, ..source },
        }
    }

    /// Source rows that the result rows `rows` come from. After a quarter turn, a result row is a column of the source,
    /// which has pixels in all rows.
    pub(crate) fn source_rows(self, source: Shape, rows: Range<u32>) -> Range<u32> {
        match self {
            Turn::Half => source.height - rows.end..source.height - rows.start,
            _ => 0..source.height,
        }
    }

    pub(crate) fn apply<T: Copy>(self, source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let shape = source.shape;
        let count = shape.channels.count();
        let len = self.shape(shape).row_len();
        for (y, out) in rows.zip(out.chunks_exact_mut(len)) {
            match self {
                Turn::Half => {
                    let row = source.row(shape.height - 1 - y).rchunks_exact(count);
                    copy_pixels(out, count, row);
                }
                // Result row y is source column y, read upwards.
                Turn::Quarter => {
                    let rows = (0..shape.height).rev().map(|row| source.row(row));
                    copy_pixels(out, count, rows.map(|row| &row[y as usize * count..][..count]));
                }
                // Result row y is the y-th source column from the right, read downwards.
                Turn::ThreeQuarters => {
                    let x = (shape.width - 1 - y) as usize;
                    let rows = (0..shape.height).map(|row| source.row(row));
                    copy_pixels(out, count, rows.map(|row| &row[x * count..][..count]));
                }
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
        // 1 2 3
        // 4 5 6
        let shape = Shape { width: 3, height: 2, channels: Channels::Gray };
        let turned = |turn: Turn| {
            let mut out = [0; 6];
            turn.apply(&View::new(shape, 0, &[1, 2, 3, 4, 5, 6]), 0..turn.shape(shape).height, &mut out);
            out
        };
        assert_eq!(turned(Turn::Quarter), [4, 1, 5, 2, 6, 3]);
        assert_eq!(turned(Turn::Half), [6, 5, 4, 3, 2, 1]);
        assert_eq!(turned(Turn::ThreeQuarters), [3, 6, 2, 5, 1, 4]);
    }
}
