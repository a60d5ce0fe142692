//! `resize:LONGSIDE` or `resize:WxH`: scales to the largest size that fits inside, keeping the proportions.
//!
//! This file reads the parameter and works out the size of the result. [`resample`] makes the pixels, with the weights of the
//! [Lanczos kernel](crate::lanczos).

use crate::filter::*;
use crate::lanczos::Axis;
use crate::resample;

/// The box that the result must fit into, in pixels. Both sides are at least 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fit {
    /// At most this many pixels per row.
    pub width: u32,
    /// At most this many rows.
    pub height: u32,
}

impl Filter for Fit {
    const INFO: FilterInfo = FilterInfo {
        name: "resize",
        parameters: "LONGSIDE or WxH (pixels, 1-1000000)",
        example: "resize:1024",
        description: "scales it to fit inside, keeping its proportions",
    };
    // Hashes of its results for RGB, RGBA and 16-bit RGB. A test prints them for a new filter; then they never change.
    const GOLDEN: &'static [Golden] = &[
        ("resize:40", [0xe0f4_2d6c_f3f7_18d1, 0xa399_9f7d_ee64_eb9e, 0xd696_eb36_3a7b_f7b0]),
        ("resize:200x150", [0x7c37_5e9e_3e9b_8475, 0x8d61_57e9_47dd_dde2, 0x875c_5217_c8b2_2cb8]),
    ];
    /// The weights for scaling the width, and those for the height.
    type Tables = Option<[Axis; 2]>;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        let size = parameters.expect_count("one parameter, LONGSIDE or WxH", 1..=1)?.texts[0];
        let (width, height) = size.split_once(['x', 'X']).unwrap_or((size, size));
        Ok(Self {
            width: parameters.length("size", width, 1)?,
            height: parameters.length("size", height, 1)?,
        })
    }

    fn parameters_text(&self) -> String {
        let Fit { width, height } = self;
        if width == height { width.to_string() } else { format!("{width}x{height}") }
    }

    /// The shape of the result: one side exactly as asked, the other rounded half up and never 0.
    ///
    /// Small pictures are enlarged. A result beyond the limits is an error.
    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        let (w, h) = (u64::from(source.width), u64::from(source.height));
        let (fit_w, fit_h) = (u64::from(self.width), u64::from(self.height));
        let scaled = |side: u64, to: u64, from: u64| ((2 * side * to + from) / (2 * from)).max(1) as u32;
        // The side with the smaller factor decides; this compares fit_w / w with fit_h / h.
        let (width, height) = if fit_w * h <= fit_h * w {
            (self.width, scaled(h, fit_w, w))
        } else {
            (scaled(w, fit_h, h), self.height)
        };
        let shape = Shape { width, height, ..source };
        shape.check().map(|()| shape)
    }

    /// `None` for a picture that has the size already. It is copied, invisible colours included.
    fn make_tables(&self, picture: &Picture) -> Option<[Axis; 2]> {
        (picture.source != picture.result)
            .then(|| resample::axes(picture.source, picture.result, picture.bits))
    }

    fn source_rows(&self, axes: &Option<[Axis; 2]>, _: Shape, rows: Range<u32>) -> Range<u32> {
        match axes {
            Some([_, vertical]) => vertical.source_range(rows),
            None => rows,
        }
    }

    #[inline(always)]
    fn make_band<T: Depth>(
        &self,
        axes: &Option<[Axis; 2]>,
        source: &View<T>,
        rows: Range<u32>,
        out: &mut [T],
    ) {
        match axes {
            Some(axes) => resample::apply(axes, source, rows, out),
            None => out.copy_from_slice(source.rows(rows)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fit(width: u32, height: u32, from: (u32, u32)) -> Result<(u32, u32), FilterError> {
        let source = Shape { width: from.0, height: from.1, channels: Channels::Gray };
        Fit { width, height }.shape(source).map(|shape| (shape.width, shape.height))
    }

    #[test]
    fn the_size_fits_inside_and_is_never_zero() {
        assert_eq!(fit(512, 512, (4000, 3000)), Ok((512, 384)));
        assert_eq!(fit(512, 512, (3000, 4000)), Ok((384, 512)));
        assert_eq!(fit(800, 300, (4000, 3000)), Ok((400, 300)));
        assert_eq!(fit(100, 100, (20_000, 1)), Ok((100, 1)));
        assert_eq!(fit(3, 3, (2, 1)), Ok((3, 2)));
        assert_eq!(fit(10_000, 10_000, (1, 1)), Ok((10_000, 10_000)));
        assert_eq!(fit(10_001, 10_001, (1, 1)), Err(FilterError::TooLarge { width: 10_001, height: 10_001 }));
        assert_eq!(fit(1_000_000, 1_000_000, (20_000, 1)), Ok((1_000_000, 50)));
    }
}
