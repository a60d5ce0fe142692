//! Follows a box back through a step that moves pixels.

use crate::angle::Rotation;
use crate::bicubic::{POSITION_BITS, Warp};
use crate::filter::{Filter, Picture};
use crate::{Crop, Flip, Rotate, Shape, Step, Turn};

/// How many pixels to each side `resize` reads, counted in the coarser of its two pictures.
const LANCZOS_REACH: i64 = 3;
/// How many pixels to each side a rotation and `unskew` read.
const BICUBIC_REACH: i64 = 2;

/// A box in the source of a step. It has every pixel from which the step makes a pixel of `area`, so it never covers less.
/// `area` begins within the result.
pub(super) fn box_before(step: &Step, source: Shape, result: Shape, area: Crop) -> Crop {
    let (right, bottom) =
        ((area.x + area.width).min(result.width) - 1, (area.y + area.height).min(result.height) - 1);

    // All these steps keep straight lines straight, so the corners enclose the rest.
    let corners = [(area.x, area.y), (right, area.y), (right, bottom), (area.x, bottom)];
    let pixels = corners.map(|(x, y)| pixel_before(step, source, result, x, y));
    let reach = reach_of(step, source, result);

    let span = |axis: usize, side: u32| {
        let along = pixels.map(|pixel| pixel[axis]);
        let within = |position: i64| position.clamp(0, i64::from(side) - 1) as u32;

        let first = within(along.into_iter().fold(i64::MAX, i64::min) - reach);
        let last = within(along.into_iter().fold(i64::MIN, i64::max) + reach);
        (first, last - first + 1)
    };
    let ((x, width), (y, height)) = (span(0, source.width), span(1, source.height));
    Crop { x, y, width, height }
}

/// The same part of a copy of the picture that has another size.
pub(super) fn scaled(area: Crop, picture: Shape, copy: Shape) -> Crop {
    let span = |start: u32, length: u32, side: u32, new_side: u32| {
        let scale = |position: u32| {
            ((u64::from(position) * u64::from(new_side) + u64::from(side / 2)) / u64::from(side)) as u32
        };
        let first = scale(start).min(new_side - 1);
        (first, scale(start + length).max(first + 1) - first)
    };
    let (x, width) = span(area.x, area.width, picture.width, copy.width);
    let (y, height) = span(area.y, area.height, picture.height, copy.height);
    Crop { x, y, width, height }
}

/// Whether `outer` has all of `inner`.
pub(super) fn contains(outer: &Crop, inner: &Crop) -> bool {
    outer.x <= inner.x
        && outer.y <= inner.y
        && outer.x + outer.width >= inner.x + inner.width
        && outer.y + outer.height >= inner.y + inner.height
}

/// The source pixel around which a pixel of the result is sampled.
fn pixel_before(step: &Step, source: Shape, result: Shape, x: u32, y: u32) -> [i64; 2] {
    let picture = Picture { source, result, bits: 8 };
    let in_pixels = |position: [i32; 2]| position.map(|fine| i64::from(fine >> POSITION_BITS));
    let (column, row) = (i64::from(x), i64::from(y));
    let (width, height) = (i64::from(source.width), i64::from(source.height));

    match step {
        Step::Crop(crop) => [column + i64::from(crop.x), row + i64::from(crop.y)],
        Step::Flip(Flip::Horizontal) => [width - 1 - column, row],
        Step::Flip(Flip::Vertical) => [column, height - 1 - row],
        Step::Rotate(Rotate::Turn(Turn::Quarter)) => [row, height - 1 - column],
        Step::Rotate(Rotate::Turn(Turn::Half)) => [width - 1 - column, height - 1 - row],
        Step::Rotate(Rotate::Turn(Turn::ThreeQuarters)) => [width - 1 - row, column],
        Step::Rotate(Rotate::By(angle)) => Rotation::new(*angle, source, result).source_pixel(x, y),
        Step::Straighten(straighten) => in_pixels(straighten.make_tables(&picture).position(x, y)),
        Step::Unskew(unskew) => in_pixels(unskew.make_tables(&picture).position(x, y)),
        _ => [
            (2 * column + 1) * width / (2 * i64::from(result.width)),
            (2 * row + 1) * height / (2 * i64::from(result.height)),
        ],
    }
}

/// How many source pixels to each side of [`pixel_before`] have a share in the result.
fn reach_of(step: &Step, source: Shape, result: Shape) -> i64 {
    match step {
        Step::Resize(_) => {
            let factor = source.width.div_ceil(result.width).max(source.height.div_ceil(result.height));
            LANCZOS_REACH * i64::from(factor)
        }
        Step::Rotate(Rotate::By(_)) | Step::Straighten(_) | Step::Unskew(_) => BICUBIC_REACH,
        _ => 0,
    }
}
