//! `unskew:X1,Y1,…,X4,Y4`: cuts out a print or a page that was photographed at an angle, and makes it a rectangle again.
//!
//! The corners go clockwise, from the one that becomes the upper left. 0,0 is the outer corner of the picture, so the corners of
//! the picture itself change nothing. Each side of the result is the mean of two opposite edges. It is sampled
//! [bicubically](crate::bicubic).

use crate::bicubic::{self, POSITION_BITS, Position, Warp};
use crate::filter::*;

/// A convex shape of four corners.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unskew {
    corners: [[u32; 2]; 4],
}

impl Filter for Unskew {
    const INFO: FilterInfo = FilterInfo {
        name: "unskew",
        parameters: "X1,Y1,...,X4,Y4 (corners, clockwise from the upper left)",
        example: "unskew:9,5,90,9,95,60,2,55",
        description: "makes a photographed print a rectangle again",
    };
    const GOLDEN: &'static [Golden] = &[(
        "unskew:9,0,90,9,97,61,0,55",
        [0x73ea_219e_6e40_d160, 0x95fc_f75f_6f5d_29a2, 0xe56f_863f_37f0_13a9],
    )];
    type Tables = Projection;

    fn from_parameters(parameters: &Parameters<'_>) -> Result<Self, RecipeError> {
        parameters.expect_count("eight parameters, X and Y of four corners", 8..=8)?;
        let mut corners = [[0; 2]; 4];
        for (corner, texts) in corners.iter_mut().zip(parameters.texts.chunks(2)) {
            *corner = [parameters.length("x", texts[0], 0)?, parameters.length("y", texts[1], 0)?];
        }

        Unskew::new(corners).ok_or_else(|| {
            let wanted = "four corners in clockwise order, with edges that neither cross nor bend inwards";
            parameters.not_a_number("the shape", wanted, &parameters.texts.join(","))
        })
    }

    fn parameters_text(&self) -> String {
        self.corners.map(|[x, y]| format!("{x},{y}")).join(",")
    }

    fn shape(&self, source: Shape) -> Result<Shape, FilterError> {
        let Shape { width, height, .. } = source;
        if let Some(&[x, y]) = self.corners.iter().find(|[x, y]| *x > width || *y > height) {
            return Err(FilterError::CropOutside { x, y, crop_width: 0, crop_height: 0, width, height });
        }

        // In 256ths of a pixel.
        let length = |corner: usize| {
            let [across, down] = self.edge(corner);
            ((across * across + down * down) << 16).isqrt()
        };
        let side = |corner: usize| ((length(corner) + length(corner + 2) + 256) / 512) as u32;

        let shape = Shape { width: side(0), height: side(1), ..source };
        shape.check().map(|()| shape)
    }

    fn make_tables(&self, picture: &Picture) -> Projection {
        // In homogeneous coordinates (wx, wy, w), a projection is linear. If each corner has the bend of the opposite one as its w,
        // the four are a parallelogram there, so three of them say it all.
        let homogeneous = |corner: usize| {
            let [x, y] = self.corners[corner].map(i128::from);
            let w = i128::from(self.bend(corner + 2));
            [w * x, w * y, w]
        };
        let [upper_left, upper_right, lower_left] = [0, 1, 3].map(homogeneous);

        // A common factor changes nothing. With 2 · width · height, the steps of half a pixel are whole numbers.
        let size = [picture.result.width, picture.result.height];
        let [width, height] = size.map(i128::from);
        Projection {
            size,
            origin: upper_left.map(|coordinate| coordinate * 2 * width * height),
            half_across: [0, 1, 2].map(|i| (upper_right[i] - upper_left[i]) * height),
            half_down: [0, 1, 2].map(|i| (lower_left[i] - upper_left[i]) * width),
        }
    }

    fn source_rows(&self, projection: &Projection, source: Shape, rows: Range<u32>) -> Range<u32> {
        bicubic::source_rows(projection, source, rows)
    }

    #[inline(always)]
    fn make_band<T: Depth>(
        &self,
        projection: &Projection,
        source: &View<T>,
        rows: Range<u32>,
        out: &mut [T],
    ) {
        bicubic::make_band(projection, source, rows, out);
    }
}

impl Unskew {
    /// `None` unless the outline bends clockwise at each corner.
    fn new(corners: [[u32; 2]; 4]) -> Option<Unskew> {
        let unskew = Unskew { corners };
        (0..4).all(|corner| unskew.bend(corner) > 0).then_some(unskew)
    }

    /// The same shape in a copy of the picture that has another size. `None` if it collapses there.
    pub fn scaled(self, picture: Shape, copy: Shape) -> Option<Unskew> {
        let scale = |value: u32, side: u32, new_side: u32| {
            ((u64::from(value) * u64::from(new_side) + u64::from(side / 2)) / u64::from(side)) as u32
        };
        let moved =
            |[x, y]: [u32; 2]| [scale(x, picture.width, copy.width), scale(y, picture.height, copy.height)];
        Unskew::new(self.corners.map(moved))
    }

    /// The way from a corner to the next one.
    fn edge(&self, corner: usize) -> [i64; 2] {
        let (from, to) = (self.corners[corner % 4], self.corners[(corner + 1) % 4]);
        [0, 1].map(|i| i64::from(to[i]) - i64::from(from[i]))
    }

    /// The cross product of the edges that meet at a corner. It is positive if the outline bends clockwise there.
    fn bend(&self, corner: usize) -> i64 {
        let (before, after) = (self.edge(corner + 3), self.edge(corner));
        before[0] * after[1] - before[1] * after[0]
    }
}

/// The exact map from the result to the source, in homogeneous coordinates.
#[derive(Default)]
pub(crate) struct Projection {
    size: [u32; 2],
    /// The upper left corner.
    origin: [i128; 3],
    /// What half a pixel of the result adds, to the right and downwards.
    half_across: [i128; 3],
    half_down: [i128; 3],
}

impl Warp for Projection {
    fn size(&self) -> [u32; 2] {
        self.size
    }

    #[inline(always)]
    fn position(&self, x: u32, y: u32) -> Position {
        let (across, down) = (i128::from(2 * x + 1), i128::from(2 * y + 1));
        // Within the shape no coordinate is negative, and w is positive.
        let coordinate =
            |i: usize| (self.origin[i] + across * self.half_across[i] + down * self.half_down[i]) as u128;
        let w = coordinate(2);

        let half_pixel = 1 << (POSITION_BITS - 1);
        let divided = |i: usize| (((coordinate(i) << POSITION_BITS) + w / 2) / w) as i32 - half_pixel;
        [divided(0), divided(1)]
    }
}
