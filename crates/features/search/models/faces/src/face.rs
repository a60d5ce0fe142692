//! What the model says of a face: where it is, and what it looks like.

use serde::{Deserialize, Serialize};

/// What the model has found in a picture.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Found {
    /// The largest first.
    pub faces: Vec<Face>,
    /// Whether there were more than [`crate::FACES_MAX`].
    pub is_crowd: bool,
}

/// One face in one picture.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Face {
    /// In parts of the picture, from 0 to 1.
    pub area: Area,
    /// Whether it is large and certain enough for a group. The others can only be suggested for a person.
    pub is_clear: bool,
    /// What it looks like.
    pub vector: Vector,
}

impl Face {
    /// The size of a stored face.
    pub const BYTES: usize = 4 * size_of::<f32>() + 1 + Vector::LENGTH;

    /// For storing.
    pub fn to_bytes(&self) -> Vec<u8> {
        let Area { x, y, width, height } = self.area;
        [[x, y, width, height].map(f32::to_le_bytes).as_flattened(), &[self.is_clear.into()], &self.vector.0]
            .concat()
    }

    /// Reads what [`Face::to_bytes`] gave.
    pub fn from_bytes(bytes: &[u8]) -> Option<Face> {
        let (area, rest) = bytes.split_at_checked(4 * size_of::<f32>())?;
        let [x, y, width, height] = area.as_chunks().0.first_chunk()?.map(f32::from_le_bytes);
        let (is_clear, vector) = rest.split_first()?;
        Some(Face {
            area: Area { x, y, width, height },
            is_clear: *is_clear != 0,
            vector: vector.to_vec().try_into().ok()?,
        })
    }
}

/// A rectangle.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Area {
    /// Its left edge.
    pub x: f32,
    /// Its upper edge.
    pub y: f32,
    /// How far it reaches to the right.
    pub width: f32,
    /// How far it reaches down.
    pub height: f32,
}

impl Area {
    pub(crate) fn size(self) -> f32 {
        self.width * self.height
    }

    /// What both cover.
    pub(crate) fn common(self, other: Area) -> Area {
        let (x, y) = (self.x.max(other.x), self.y.max(other.y));
        let right = (self.x + self.width).min(other.x + other.width);
        let bottom = (self.y + self.height).min(other.y + other.height);
        Area { x, y, width: (right - x).max(0.0), height: (bottom - y).max(0.0) }
    }

    /// What both cover, as a part of what either covers.
    pub(crate) fn overlap(self, other: Area) -> f32 {
        let common = self.common(other).size();
        common / (self.size() + other.size() - common)
    }

    /// From pixels to parts of a picture. What is outside is cut off; `None` if that is all.
    pub(crate) fn as_parts_of(self, width: f32, height: f32) -> Option<Area> {
        let it = Some(self.common(Area { x: 0.0, y: 0.0, width, height }))
            .filter(|inside| inside.size() >= 1.0)?;
        Some(Area { x: it.x / width, y: it.y / height, width: it.width / width, height: it.height / height })
    }

    /// Where these parts of a picture are when it is turned clockwise.
    pub fn turned(self, quarter_turns: u8) -> Area {
        let turn = |it: Area, _| Area {
            x: (1.0 - it.y - it.height).max(0.0),
            y: it.x,
            width: it.height,
            height: it.width,
        };
        (0..quarter_turns % 4).fold(self, turn)
    }
}

/// A direction in the model's space. The faces of one person point about the same way. Each byte is an `i8`, and not all are zero.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "Vec<u8>")]
pub struct Vector(Vec<u8>);

/// A vector of the length 1, or a mean of such.
pub(crate) type Floats = [f32; Vector::LENGTH];

impl TryFrom<Vec<u8>> for Vector {
    type Error = &'static str;

    fn try_from(bytes: Vec<u8>) -> Result<Vector, Self::Error> {
        let is_direction = bytes.len() == Vector::LENGTH && bytes.iter().any(|byte| *byte != 0);
        is_direction.then_some(Vector(bytes)).ok_or("no vector of a face")
    }
}

impl Vector {
    pub(crate) const LENGTH: usize = 128;

    /// Rounds the model's output so that its largest number is ±127.
    pub(crate) fn from_floats(floats: &[f32]) -> Option<Vector> {
        let largest = floats.iter().fold(0.0, |largest, float| float.abs().max(largest));
        let bytes = floats.iter().map(|float| ((float / largest * 127.0).round() as i8).cast_unsigned());
        bytes.collect::<Vec<u8>>().try_into().ok()
    }

    /// For storing.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    pub(crate) fn floats(&self) -> Floats {
        let floats = std::array::from_fn(|index| f32::from(self.0[index].cast_signed()));
        let length = dot(&floats, &floats).sqrt();
        floats.map(|float| float / length)
    }
}

/// For two means, this is the mean cosine of all pairs of their faces.
pub(crate) fn dot(a: &Floats, b: &Floats) -> f32 {
    // The compiler may not reorder a sum of floats, so it vectorises only sums that are written side by side.
    let mut sums = [0.0; 8];
    for (a, b) in a.as_chunks::<8>().0.iter().zip(b.as_chunks::<8>().0) {
        sums = std::array::from_fn(|lane| sums[lane] + a[lane] * b[lane]);
    }
    sums.iter().sum()
}

/// Takes more faces into a mean. `share` is their part of all.
pub(crate) fn blend(mean: &mut Floats, more: &Floats, share: f32) {
    mean.iter_mut().zip(more).for_each(|(mean, more)| *mean += (more - *mean) * share);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_area_ends_at_the_edge_of_its_picture() {
        let parts = |x| Area { x, y: 50.0, width: 50.0, height: 100.0 }.as_parts_of(100.0, 100.0);
        assert_eq!(parts(-25.0), Some(Area { x: 0.0, y: 0.5, width: 0.25, height: 0.5 }));
        assert_eq!(parts(100.0), None);
    }
}
