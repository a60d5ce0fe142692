//! The line around a piece of land: what is inside it, and how far away it is.

use std::ops::RangeInclusive;

use super::position::{KM_PER_DEGREE, Position};

/// Degrees east and north.
pub(super) type Point = [f32; 2];

/// A *stretch* is this many edges in a row.
const STRETCH_EDGES: usize = 16;

/// It does not cross the date line.
pub(super) struct Outline {
    /// The last is the first again.
    points: Vec<Point>,
    least: Point,
    greatest: Point,
    /// Of each stretch. A ray meets few of them.
    latitudes: Vec<RangeInclusive<f32>>,
}

impl Outline {
    pub(super) fn new(points: Vec<Point>) -> Self {
        let latitudes_of = |some: &[Point]| corner(some, f32::min)[1]..=corner(some, f32::max)[1];
        let latitudes = (0..points.len().div_ceil(STRETCH_EDGES))
            .map(|number| latitudes_of(stretch(&points, number)))
            .collect();
        Self { least: corner(&points, f32::min), greatest: corner(&points, f32::max), latitudes, points }
    }

    /// The whole degrees of longitude and of latitude that it spans, and one more on each side.
    pub(super) fn degrees_around(&self) -> [RangeInclusive<i16>; 2] {
        [0, 1].map(|axis| self.least[axis].floor() as i16 - 1..=self.greatest[axis].floor() as i16 + 1)
    }

    /// A ray from a point inside crosses the line an odd number of times.
    pub(super) fn contains(&self, position: Position) -> bool {
        let (x, y) = (position.longitude as f32, position.latitude as f32);
        let crosses = |&[[x1, y1], [x2, y2]]: &[Point; 2]| {
            (y1 > y) != (y2 > y) && x < x1 + (y - y1) / (y2 - y1) * (x2 - x1)
        };
        let met = self.latitudes.iter().enumerate().filter(|(_, latitudes)| latitudes.contains(&y));
        (self.least[0]..=self.greatest[0]).contains(&x)
            && (self.least[1]..=self.greatest[1]).contains(&y)
            && met.flat_map(|(number, _)| edges(stretch(&self.points, number))).filter(crosses).count() % 2
                == 1
    }

    /// Over some tens of km the Earth is flat enough.
    pub(super) fn distance_km(&self, position: Position) -> f64 {
        let narrowing = position.latitude.to_radians().cos() as f32;
        let from_here =
            |[x, y]: Point| [(x - position.longitude as f32) * narrowing, y - position.latitude as f32];
        let squared = |[start, end]: [Point; 2]| {
            let ([x, y], [end_x, end_y]) = (from_here(start), from_here(end));
            let (dx, dy) = (end_x - x, end_y - y);
            let along = (-(x * dx + y * dy) / (dx * dx + dy * dy).max(f32::MIN_POSITIVE)).clamp(0.0, 1.0);
            (x + along * dx).powi(2) + (y + along * dy).powi(2)
        };
        f64::from(edges(&self.points).map(squared).fold(f32::INFINITY, f32::min).sqrt()) * KM_PER_DEGREE
    }
}

fn corner(points: &[Point], pick: fn(f32, f32) -> f32) -> Point {
    [0, 1].map(|axis| points.iter().map(|point| point[axis]).reduce(pick).unwrap_or_default())
}

fn stretch(points: &[Point], number: usize) -> &[Point] {
    &points[number * STRETCH_EDGES..points.len().min((number + 1) * STRETCH_EDGES + 1)]
}

fn edges(points: &[Point]) -> impl Iterator<Item = [Point; 2]> {
    points.windows(2).map(|ends| [ends[0], ends[1]])
}
