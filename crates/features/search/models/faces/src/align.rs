//! Cuts a face out for SFace: turned, scaled and moved so that its eyes, nose and mouth lie where the network expects them.

use crate::detect::Points;
use crate::network::Tensor;
use crate::picture::Picture;

const SIDE: usize = 112;
/// Those of OpenCV's `FaceRecognizerSF`.
const EXPECTED: Points =
    [[38.2946, 51.6963], [73.5318, 51.5014], [56.0252, 71.7366], [41.5493, 92.3655], [70.7299, 92.2041]];

/// Red, green and blue from 0 to 255, in whole numbers as OpenCV has them.
pub(crate) fn align(picture: &Picture, points: &Points) -> Tensor {
    let (source_of, mut face) = (fit(points), Tensor::zeros(SIDE, SIDE, 3));
    for (index, pixel) in face.numbers.as_chunks_mut().0.iter_mut().enumerate() {
        *pixel = interpolate(picture, source_of([(index % SIDE) as f32, (index / SIDE) as f32]));
    }
    face
}

/// Finds the turn, scale and shift that bring `points` nearest to the expected ones, by least squares. Returns its inverse.
fn fit(points: &Points) -> impl Fn([f32; 2]) -> [f32; 2] {
    let centre = |points: &Points| {
        [0, 1].map(|axis| points.iter().map(|point| point[axis]).sum::<f32>() / points.len() as f32)
    };
    let (from, to) = (centre(points), centre(&EXPECTED));
    let (mut along, mut across, mut spread) = (0.0, 0.0, 0.0);
    for (point, expected) in points.iter().zip(EXPECTED) {
        let (x, y, u, v) = (point[0] - from[0], point[1] - from[1], expected[0] - to[0], expected[1] - to[1]);
        along += x * u + y * v;
        across += x * v - y * u;
        spread += x * x + y * y;
    }
    let [cosine, sine] = [along, across].map(|sum| sum * spread / (along * along + across * across));
    move |[u, v]| {
        let (u, v) = (u - to[0], v - to[1]);
        [from[0] + cosine * u + sine * v, from[1] - sine * u + cosine * v]
    }
}

fn interpolate(picture: &Picture, [x, y]: [f32; 2]) -> [f32; 3] {
    let (left, top, mut colour) = (x.floor(), y.floor(), [0.0; 3]);
    for (row, row_share) in [(top, 1.0 - (y - top)), (top + 1.0, y - top)] {
        for (column, share) in [(left, 1.0 - (x - left)), (left + 1.0, x - left)] {
            for (sum, sample) in colour.iter_mut().zip(picture.pixel(column as isize, row as isize)) {
                *sum += f32::from(sample) * share * row_share;
            }
        }
    }
    colour.map(f32::round)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tilted_face_is_set_upright() {
        let tilt = |[x, y]: [f32; 2]| [1.6 * x - 1.2 * y + 300.0, 1.2 * x + 1.6 * y + 20.0];
        let (found, wanted) = (fit(&EXPECTED.map(tilt))([5.0, 100.0]), tilt([5.0, 100.0]));
        assert!((found[0] - wanted[0]).hypot(found[1] - wanted[1]) < 0.01, "{found:?}");
    }
}
