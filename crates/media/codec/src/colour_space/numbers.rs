//! A colour space that is described by numbers, and the ICC profile for it.
//!
//! The profile must have the same bytes on every computer. So only the basic operations on numbers are used, whose results
//! IEEE 754 defines exactly.

use crate::profile;

/// A colour without its brightness: x and y of CIE 1931.
type Point = [f64; 2];
type Vector = [f64; 3];
/// Row by row.
type Matrix = [Vector; 3];

const D65: Point = [0.3127, 0.3290];
/// The white to which all profiles refer, as X, Y and Z.
const D50: Vector = [0.9642, 1.0, 0.8249];
/// From X, Y and Z to the responses of the eye, by which colours are adapted to another white (ICC.1:2022, annex E).
const BRADFORD: Matrix = [[0.8951, 0.2664, -0.1614], [-0.7502, 1.7135, 0.0367], [0.0389, -0.0685, 1.0296]];
/// Points that differ by less than this in x and in y count as the same.
const POINT_TOLERANCE: f64 = 0.005;
/// Real primaries have no X, Y or Z beyond this.
const COMPONENT_MAX: f64 = 4.0;

/// Which red, green, blue and white the samples mean.
#[derive(Clone, Copy, PartialEq)]
pub(super) struct Primaries {
    /// Red, green and blue.
    pub colours: [Point; 3],
    pub white: Point,
}

/// How a sample becomes light.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Curve {
    Srgb,
    /// The sample is raised to this power.
    Gamma(f64),
}

#[derive(Clone, Copy, PartialEq)]
pub(super) struct ColourSpace {
    pub primaries: Primaries,
    pub curve: Curve,
}

impl ColourSpace {
    pub(crate) const SRGB: ColourSpace = ColourSpace { primaries: Primaries::SRGB, curve: Curve::Srgb };
    pub(crate) const ADOBE_RGB: ColourSpace =
        ColourSpace { primaries: Primaries::ADOBE_RGB, curve: Curve::Gamma(563.0 / 256.0) };

    /// By the codes of ITU-T H.273 for the primaries and the curve. `None` if they say nothing, or something that is not known
    /// here. HDR is among the latter, because its samples are converted instead.
    pub(crate) fn from_codes(codes: (u16, u16)) -> Option<ColourSpace> {
        const UNSPECIFIED: u16 = 2;
        if codes == (UNSPECIFIED, UNSPECIFIED) {
            return None;
        }

        let primaries = match codes.0 {
            // 5 and 6 are the primaries of old televisions, which are nearly those of sRGB.
            1 | UNSPECIFIED | 5 | 6 => Primaries::SRGB,
            9 => Primaries::BT_2020,
            11 => Primaries { white: [0.314, 0.351], ..Primaries::DISPLAY_P3 },
            12 => Primaries::DISPLAY_P3,
            _ => return None,
        };
        let curve = match codes.1 {
            // 13 is sRGB. The others are the curve of video cameras, whose pictures are meant for ordinary screens as they are.
            1 | UNSPECIFIED | 6 | 13 | 14 | 15 => Curve::Srgb,
            4 => Curve::Gamma(2.2),
            5 => Curve::Gamma(2.8),
            8 => Curve::Gamma(1.0),
            _ => return None,
        };
        Some(ColourSpace { primaries, curve })
    }

    /// `None` for sRGB, which needs no profile, and for primaries that cannot be real.
    pub(crate) fn profile(self) -> Option<Vec<u8>> {
        if self == ColourSpace::SRGB {
            return None;
        }

        let [red, green, blue] = self.primaries.in_d50()?.map(|xyz| tag_value(b"XYZ \0\0\0\0", &xyz));
        let curve = self.curve.tag_value();
        Some(profile::of_colours([&red, &green, &blue], [&curve, &curve, &curve]))
    }

    /// The same for a picture in gray, for which only the curve counts.
    pub(crate) fn gray_profile(self) -> Option<Vec<u8>> {
        (self.curve != Curve::Srgb).then(|| profile::of_gray(&self.curve.tag_value()))
    }
}

impl Curve {
    /// The curve as one of a profile's formulas, whose number is the tenth byte.
    fn tag_value(self) -> Vec<u8> {
        match self {
            Curve::Gamma(gamma) => tag_value(b"para\0\0\0\0\0\0\0\0", &[gamma]),
            Curve::Srgb => tag_value(
                b"para\0\0\0\0\0\x03\0\0",
                &[2.4, 1.0 / 1.055, 0.055 / 1.055, 1.0 / 12.92, 0.040_45],
            ),
        }
    }
}

impl Primaries {
    pub(crate) const SRGB: Primaries =
        Primaries { colours: [[0.64, 0.33], [0.30, 0.60], [0.15, 0.06]], white: D65 };
    const ADOBE_RGB: Primaries =
        Primaries { colours: [[0.64, 0.33], [0.21, 0.71], [0.15, 0.06]], white: D65 };
    const DISPLAY_P3: Primaries =
        Primaries { colours: [[0.68, 0.32], [0.265, 0.69], [0.15, 0.06]], white: D65 };
    const BT_2020: Primaries =
        Primaries { colours: [[0.708, 0.292], [0.17, 0.797], [0.131, 0.046]], white: D65 };

    pub(crate) fn is_near(&self, other: &Primaries) -> bool {
        let numbers =
            |primaries: &Primaries| [primaries.colours.as_flattened(), &primaries.white[..]].concat();
        numbers(self).into_iter().zip(numbers(other)).all(|(a, b)| (a - b).abs() < POINT_TOLERANCE)
    }

    /// X, Y and Z of full red, green and blue, adapted so that together they give [`D50`].
    fn in_d50(&self) -> Option<[Vector; 3]> {
        let with_z = |[x, y]: Point| [x, y, 1.0 - x - y];
        let colours = self.colours.map(with_z);
        let white = with_z(self.white).map(|component| component / self.white[1]);

        // Each colour gets the strength with which the three add up to the white.
        let strengths = solve(transposed(colours), white);
        let (white_responses, d50_responses) = (multiply(BRADFORD, white), multiply(BRADFORD, D50));
        let adapted = [0, 1, 2].map(|colour| {
            let responses =
                multiply(BRADFORD, colours[colour].map(|component| component * strengths[colour]));
            solve(BRADFORD, [0, 1, 2].map(|n| responses[n] * d50_responses[n] / white_responses[n]))
        });

        // Degenerate primaries have led to a division by zero, whose result fails this test too.
        let is_real = adapted.as_flattened().iter().all(|component| component.abs() < COMPONENT_MAX);
        is_real.then_some(adapted)
    }
}

/// The value of a profile's tag: its head, and numbers with 16 bits behind the point.
fn tag_value(head: &[u8], numbers: &[f64]) -> Vec<u8> {
    let mut value = head.to_vec();
    for number in numbers {
        value.extend(((number * 65_536.0).round() as i32).to_be_bytes());
    }
    value
}

fn multiply(matrix: Matrix, vector: Vector) -> Vector {
    matrix.map(|row| row[0] * vector[0] + row[1] * vector[1] + row[2] * vector[2])
}

fn transposed(matrix: Matrix) -> Matrix {
    [0, 1, 2].map(|column| matrix.map(|row| row[column]))
}

fn determinant([[a, b, c], [d, e, f], [g, h, i]]: Matrix) -> f64 {
    a * (e * i - f * h) - b * (d * i - f * g) + c * (d * h - e * g)
}

/// The vector that `matrix` turns into `result`, by Cramer's rule.
fn solve(matrix: Matrix, result: Vector) -> Vector {
    [0, 1, 2].map(|column| {
        let mut columns = transposed(matrix);
        columns[column] = result;
        determinant(columns) / determinant(matrix)
    })
}
