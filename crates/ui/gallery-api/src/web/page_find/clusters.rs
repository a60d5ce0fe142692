//! The map's plane, and which photos lie under one mark on it.
//!
//! The plane is Web Mercator, with the world from 0 to 1 both ways. At a *level* the world is 256·2^level pixels wide. Clusters
//! are made of all photos, whatever part is in sight, so that they stay as they are while the map is moved.

use std::cmp::Reverse;
use std::f64::consts::{PI, TAU};

use ::find::places::{Area, Position};

use commands_core::prelude::*;

/// Least distance of two marks along one of the axes, in pixels.
const MARK_ROOM: f64 = 72.0;
/// Levels above this one count as this one. A pixel is then a few centimetres.
const LEVEL_MAX: u8 = 22;
/// Where the square of the map ends, in degrees.
const LATITUDE_MAX: f64 = 85.0511;

#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Point {
    pub x: f64,
    pub y: f64,
}

impl From<Position> for Point {
    fn from(position: Position) -> Self {
        let latitude = position.latitude().clamp(-LATITUDE_MAX, LATITUDE_MAX).to_radians();
        Self { x: position.longitude() / 360.0 + 0.5, y: 0.5 - latitude.tan().asinh() / TAU }
    }
}

/// A part of the plane. East and west it may reach past 0 and 1, where the world repeats.
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub struct MapBox {
    pub left: f64,
    pub top: f64,
    pub right: f64,
    pub bottom: f64,
}

impl MapBox {
    /// The smallest box around the points. It crosses the date line if it is narrower so.
    pub(super) fn around(points: &[Point]) -> Option<Self> {
        let span = |of: fn(&Point) -> f64| {
            points.iter().map(of).map(|at| (at, at)).reduce(|all, one| (all.0.min(one.0), all.1.max(one.1)))
        };
        let (usual, across) = (span(|it| it.x)?, span(|it| if it.x < 0.5 { it.x + 1.0 } else { it.x })?);
        let (left, right) = if across.1 - across.0 < usual.1 - usual.0 - 1e-9 { across } else { usual };
        span(|it| it.y).map(|(top, bottom)| Self { left, top, right, bottom })
    }

    pub(super) fn contains(&self, Point { x, y }: Point) -> bool {
        (self.top..=self.bottom).contains(&y) && (x - self.left).rem_euclid(1.0) <= self.right - self.left
    }

    pub(super) fn in_degrees(&self) -> Area {
        let latitude = |y: f64| (PI - TAU * y).sinh().atan().to_degrees();
        let longitude = |x: f64| x.rem_euclid(1.0) * 360.0 - 180.0;
        let (west, east) = match self.right - self.left < 1.0 {
            true => (longitude(self.left), longitude(self.right)),
            false => (-180.0, 180.0),
        };
        Area { south: latitude(self.bottom), west, north: latitude(self.top), east }
    }
}

/// The square of a grid in which a point lies. `side` is in pixels.
pub(super) fn cell_of(point: Point, level: u8, side: f64) -> (i64, i64) {
    let cells = pixels_at(level) / side;
    ((point.x * cells) as i64, (point.y * cells) as i64)
}

fn pixels_at(level: u8) -> f64 {
    f64::from(256_u32 << level.min(LEVEL_MAX))
}

pub(super) struct Cluster {
    pub at: Point,
    /// The indices of its points, in order.
    pub members: Vec<usize>,
}

/// Gathers points under marks that do not touch, the fullest first. The points of each cell of a grid make a heap, and the fuller
/// of two heaps that are too close takes the other.
pub(super) fn clusters(points: &[Point], level: u8) -> Vec<Cluster> {
    let mut cells: BTreeMap<(i64, i64), Vec<usize>> = BTreeMap::new();
    for (index, point) in points.iter().enumerate() {
        cells.entry(cell_of(*point, level, MARK_ROOM)).or_default().push(index);
    }
    let mut fullest: Vec<_> = cells.iter().map(|(cell, members)| (Reverse(members.len()), *cell)).collect();
    fullest.sort_unstable();
    let heap = |members: Vec<usize>| {
        let mean = |of: fn(&Point) -> f64| {
            members.iter().map(|index| of(&points[*index])).sum::<f64>() / members.len() as f64
        };
        Cluster { at: Point { x: mean(|it| it.x), y: mean(|it| it.y) }, members }
    };
    let mut heaps: BTreeMap<_, _> = cells.into_iter().map(|(cell, members)| (cell, heap(members))).collect();
    let room = MARK_ROOM / pixels_at(level);
    let gather = |(_, (column, row)): (_, (i64, i64))| {
        let mut cluster = heaps.remove(&(column, row))?;
        let Point { x, y } = cluster.at;
        for cell in (-1..=1).flat_map(|right| (-1..=1).map(move |down| (column + right, row + down))) {
            if heaps.get(&cell).is_some_and(|it| (it.at.x - x).abs().max((it.at.y - y).abs()) < room) {
                cluster.members.append(&mut heaps.remove(&cell)?.members);
            }
        }
        cluster.members.sort_unstable();
        Some(cluster)
    };
    fullest.into_iter().filter_map(gather).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(latitude: f64, longitude: f64) -> Point {
        Position::new(latitude, longitude).unwrap().into()
    }

    #[test]
    fn each_photo_is_under_one_mark_and_no_marks_touch() {
        let scattered =
            |n: u32| at(40.0 + f64::from(n * 7919 % 1009) / 100.0, f64::from(n * 6101 % 997) / 50.0);
        let points: Vec<Point> = (0..600).map(scattered).collect();
        for level in [0, 4, 6, 9, u8::MAX] {
            let marks = clusters(&points, level);
            let mut members: Vec<usize> = marks.iter().flat_map(|mark| mark.members.clone()).collect();
            members.sort_unstable();
            assert!(members.into_iter().eq(0..points.len()), "level {level}");
            for (index, one) in marks.iter().enumerate() {
                for other in &marks[..index] {
                    let distance = (one.at.x - other.at.x).abs().max((one.at.y - other.at.y).abs());
                    assert!(distance * pixels_at(level) >= MARK_ROOM, "level {level}");
                }
            }
        }
        assert_eq!([0, u8::MAX].map(|level| clusters(&points, level).len()), [1, 600]);
    }

    #[test]
    fn a_box_reaches_across_the_date_line() {
        let (fiji, samoa, rome) = (at(-18.1, 178.4), at(-13.8, -171.8), at(41.9, 12.5));
        let pacific = MapBox::around(&[fiji, samoa]).unwrap();
        assert!(pacific.contains(at(-15.0, -179.0)) && !pacific.contains(at(-15.0, 12.5)));
        let Area { south, west, east, .. } = pacific.in_degrees();
        assert!([south + 18.1, west - 178.4, east + 171.8].iter().all(|error| error.abs() < 1e-4));
        assert!(MapBox::around(&[rome, at(40.7, -74.0)]).unwrap().right < 1.0);
    }
}
