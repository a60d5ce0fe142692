//! `crop:X,Y,W,H`: the rectangle of W × H pixels whose upper left pixel is (X, Y), counted from 0.

use crate::filter::*;

/// A rectangle, in pixels; both sides at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Crop {
    /// Left edge.
    pub x: u32,
    /// Upper edge.
    pub y: u32,
    /// Pixels per row.
    pub width: u32,
    /// Rows.
    pub height: u32,
}

impl Filter for Crop {
    const INFO: FilterInfo = FilterInfo {
        name: "crop",
        parameters: "X,Y,W,H (pixels from the upper left)",
        example: "crop:10,10,300,200",
        description: "cuts out a rectangle",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] =
        &[("crop:10,5,60,33", [0x2a8d_4bb4_3e2a_5eb1, 0x589e_12c3_ce8b_dcaa, 0x04e2_afce_c99e_a449])];
    type Tables = ();

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("four parameters, X,Y,W,H", 4..=4)?;
        let number = |i: usize, name, min| parameters.length(name, parameters.texts[i], min);
        Ok(Self {
            x: number(0, "x", 0)?,
            y: number(1, "y", 0)?,
            width: number(2, "width", 1)?,
            height: number(3, "height", 1)?,
        })
    }

    fn parameters_text(&self) -> String {
        let Crop { x, y, width, height } = self;
        format!("{x},{y},{width},{height}")
    }

    /// The shape of the result, if the rectangle is inside the picture.
    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        let fits = |from: u32, len: u32, side: u32| u64::from(from) + u64::from(len) <= u64::from(side);
        if fits(self.x, self.width, source.width) && fits(self.y, self.height, source.height) {
            return Ok(Shape { width: self.width, height: self.height, ..source });
        }
        Err(FilterError::CropOutside {
            x: self.x,
            y: self.y,
            crop_width: self.width,
            crop_height: self.height,
            width: source.width,
            height: source.height,
        })
    }

    fn source_rows(&self, _: &(), _: Shape, rows: Range<u32>) -> Range<u32> {
        self.y + rows.start..self.y + rows.end
    }

    /// Copies the rows `rows` of the rectangle to `out`.
    fn make_band<T: Depth>(&self, _: &(), source: &View<T>, rows: Range<u32>, out: &mut [T]) {
        let count = source.shape.channels.count();
        let (start, len) = (self.x as usize * count, self.width as usize * count);
        for (y, out) in rows.zip(out.chunks_exact_mut(len)) {
            out.copy_from_slice(&source.row(self.y + y)[start..][..len]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::raster::Channels;

    #[test]
    fn known_answer_and_the_edge_of_the_picture() {
        let shape = Shape { width: 3, height: 3, channels: Channels::Gray };
        let crop = Crop { x: 1, y: 1, width: 2, height: 2 };
        let mut out = [0; 4];
        crop.make_band(&(), &View::new(shape, 0, &[1_u8, 2, 3, 4, 5, 6, 7, 8, 9]), 0..2, &mut out);
        assert_eq!(out, [5, 6, 8, 9]);
        assert!(crop.shape(shape).is_ok());
        assert!(Crop { width: 3, ..crop }.shape(shape).is_err());
        assert!(Crop { y: 2, ..crop }.shape(shape).is_err());
        assert!(Crop { x: u32::MAX, ..crop }.shape(shape).is_err());
    }
}
