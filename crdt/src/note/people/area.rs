//! Where in a picture somebody is.

use serde::{Deserialize, Serialize};

/// Into how many parts a side of the picture is divided.
const SIDE: u16 = 10_000;

/// A box around a face: left, top, width and height. It is of the picture as its file shows it, upright but not turned by a note.
/// In replies it is these four as fractions of the picture's sides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "[f64; 4]", into = "[f64; 4]")]
pub struct Area([u16; 4]);

impl Area {
    /// From fractions. A face at the edge may reach beyond it, and is cut. `None` if the box is empty or its centre is outside.
    pub fn new([x, y, width, height]: [f64; 4]) -> Option<Area> {
        let cut = |start: f64, len: f64| {
            let [from, to] =
                [start, start + len].map(|it| (it.clamp(0.0, 1.0) * f64::from(SIDE)).round() as u16);
            (from < to && (0.0..=1.0).contains(&(start + len / 2.0))).then(|| (from, to - from))
        };
        let ((x, width), (y, height)) = cut(x, width).zip(cut(y, height))?;
        Some(Area([x, y, width, height]))
    }

    /// As fractions.
    pub fn parts(self) -> [f64; 4] {
        self.0.map(|part| f64::from(part) / f64::from(SIDE))
    }

    /// A number that grows with what it covers.
    pub fn size(self) -> u32 {
        u32::from(self.0[2]) * u32::from(self.0[3])
    }

    /// Whether each has the other's centre in it. People and programs draw very different margins around one face.
    pub fn is_same_face(self, other: Area) -> bool {
        (0..2).all(|axis| {
            let twice_centre = |area: Area| 2 * area.0[axis] + area.0[axis + 2];
            twice_centre(self).abs_diff(twice_centre(other)) <= self.0[axis + 2].min(other.0[axis + 2])
        })
    }

    pub(super) fn text(self) -> String {
        self.0.map(|part| part.to_string()).join(",")
    }

    pub(super) fn read(text: &str) -> Option<Area> {
        let mut numbers = text.splitn(4, ',').map(|it| it.parse().ok().filter(|part: &u16| *part <= SIDE));
        let parts = [numbers.next()??, numbers.next()??, numbers.next()??, numbers.next()??];
        (0..2).all(|axis| parts[axis + 2] > 0 && parts[axis] + parts[axis + 2] <= SIDE).then_some(Area(parts))
    }
}

impl TryFrom<[f64; 4]> for Area {
    type Error = &'static str;

    fn try_from(parts: [f64; 4]) -> Result<Area, Self::Error> {
        Area::new(parts).ok_or("the box is empty, or outside the picture")
    }
}

impl From<Area> for [f64; 4] {
    fn from(area: Area) -> Self {
        area.parts()
    }
}
