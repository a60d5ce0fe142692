//! Turns the four inks of a CMYK picture into sRGB, by the picture's colour profile.
//!
//! A printer's profile has a *table*: a grid of four dimensions with the colour of each mix of inks, and a curve for each channel
//! before and after it (ICC.1:2022, §10.10 and §10.11). Its colours are CIELAB. The darkest colour that the press prints becomes
//! black, as in Photoshop and Little CMS ("black point compensation").
//!
//! Versions must come out the same on every machine. Libraries for profiles do not promise that, so the table is read here, and
//! only the basic operations on numbers are used.

use containers::boxes::read_number;

use super::hdr::srgb;
use crate::profile::value_of_tag;

const INK_COUNT: usize = 4;
/// The white of all profiles (D50), as X, Y and Z.
const WHITE: [f32; 3] = [0.9642, 1.0, 0.8249];
/// From X, Y and Z under that white to the light of sRGB's red, green and blue.
const TO_SRGB: [[f32; 3]; 3] = [
    [3.133_856, -1.616_867, -0.490_615],
    [-0.978_768, 1.916_142, 0.033_454],
    [0.071_945, -0.228_991, 1.405_243],
];
/// The number of steps in which light is looked up on the curve of sRGB.
const LIGHT_STEPS: usize = 16_384;

/// The table of a profile. Each of its numbers is a share from 0 to 1.
pub(super) struct InkTable {
    /// The number of grid points along each ink.
    side: usize,
    /// The curves of the four inks, one after the other.
    ink_curves: Vec<f32>,
    /// Three numbers for each grid point. Cyan changes slowest, and black fastest.
    grid: Vec<f32>,
    /// The curves of L*, a* and b*.
    colour_curves: Vec<f32>,
    /// What the largest share stands for, in steps of 8 bits. It is a little more than 255 in a table of 16 bits.
    full_scale: f32,
}

impl InkTable {
    /// `None` if the profile is not for CMYK, is damaged, or has its table in the rarer form `mAB`.
    pub(super) fn of_profile(icc: &[u8]) -> Option<InkTable> {
        if icc.get(16..24)? != b"CMYKLab " {
            return None;
        }
        // This is the table for photographs, which every such profile must have.
        let value = value_of_tag(icc, b"A2B0")?;
        let &[4, 3, side @ 2..=u8::MAX] = value.get(8..11)? else { return None };
        let side = usize::from(side);

        let count_at = |position| {
            read_number(value, position, 2).map(|count| count as usize).filter(|count| *count >= 2)
        };
        let (number_bytes, start, ink_points, colour_points) = match value.get(..4)? {
            b"mft1" => (1, 48, 256, 256),
            b"mft2" => (2, 52, count_at(48)?, count_at(50)?),
            _ => return None,
        };

        let mut rest = value.get(start..)?;
        let mut take_shares = |count: usize| {
            let bytes = rest.split_off(..count.checked_mul(number_bytes)?)?;
            // A number of one byte is repeated, so that 255 becomes 65,535.
            let share = |number: &[u8]| {
                f32::from(u16::from_be_bytes([number[0], number[number_bytes - 1]])) / 65_535.0
            };
            Some(bytes.chunks_exact(number_bytes).map(share).collect::<Vec<f32>>())
        };
        Some(InkTable {
            side,
            ink_curves: take_shares(INK_COUNT * ink_points)?,
            grid: take_shares(side.checked_pow(4)?.checked_mul(3)?)?,
            colour_curves: take_shares(3 * colour_points)?,
            full_scale: if number_bytes == 1 { 255.0 } else { 65_535.0 / 256.0 },
        })
    }

    /// Turns four samples for each pixel, where 255 is full ink, into three, in the same memory.
    pub(super) fn convert(&self, mut samples: Vec<u8>) -> Vec<u8> {
        let level = |step: usize| (srgb(step as f64 / LIGHT_STEPS as f64) * 255.0 + 0.5) as u8;
        let levels: Vec<u8> = (0..=LIGHT_STEPS).map(level).collect();
        // The limit keeps a nonsensical profile from causing a division by zero.
        let darkest = self.shares_of_white([255; INK_COUNT])[1].clamp(0.0, 0.2);

        let pixel_count = samples.len() / INK_COUNT;
        for pixel in 0..pixel_count {
            let inks = std::array::from_fn(|ink| samples[pixel * INK_COUNT + ink]);
            let shares = self.shares_of_white(inks).map(|share| (share - darkest) / (1.0 - darkest));
            let [x, y, z] = [0, 1, 2].map(|axis| shares[axis] * WHITE[axis]);

            for (channel, row) in TO_SRGB.iter().enumerate() {
                let light = (row[0] * x + row[1] * y + row[2] * z).clamp(0.0, 1.0);
                samples[pixel * 3 + channel] = levels[(light * LIGHT_STEPS as f32 + 0.5) as usize];
            }
        }
        samples.truncate(pixel_count * 3);
        samples
    }

    /// X, Y and Z of a mix of inks, each as a share of white's.
    fn shares_of_white(&self, inks: [u8; INK_COUNT]) -> [f32; 3] {
        let places = std::array::from_fn(|ink| {
            let share = on_curve(&self.ink_curves, INK_COUNT, ink, f32::from(inks[ink]) / 255.0);
            between_points(share, self.side)
        });
        let colour = self.in_grid(places);
        let [l, a, b] = [0, 1, 2]
            .map(|channel| on_curve(&self.colour_curves, 3, channel, colour[channel]) * self.full_scale);

        // The formulas of CIELAB, backwards.
        let y = (l * (100.0 / 255.0) + 16.0) / 116.0;
        let roots = [y + (a - 128.0) / 500.0, y, y - (b - 128.0) / 200.0];
        roots.map(
            |root| if root > 6.0 / 29.0 { root * root * root } else { (root - 4.0 / 29.0) * (108.0 / 841.0) },
        )
    }

    /// The weighted mean of the 16 grid points around a place.
    fn in_grid(&self, places: [(usize, f32); INK_COUNT]) -> [f32; 3] {
        let mut sum = [0.0; 3];
        for corner in 0..1 << INK_COUNT {
            let (mut point, mut weight) = (0, 1.0);
            for (ink, (below, beyond)) in places.into_iter().enumerate() {
                let is_above = corner >> ink & 1 == 1;
                point = point * self.side + below + usize::from(is_above);
                weight *= if is_above { beyond } else { 1.0 - beyond };
            }
            for (sum, value) in sum.iter_mut().zip(&self.grid[3 * point..]) {
                *sum += weight * value;
            }
        }
        sum
    }
}

/// Where a share lies among evenly spread points: the point below it, which is never the last, and how far it is to the next.
fn between_points(share: f32, point_count: usize) -> (usize, f32) {
    let position = share * (point_count - 1) as f32;
    let below = (position as usize).min(point_count - 2);
    (below, position - below as f32)
}

/// The value of one of `curve_count` curves that lie one after the other.
fn on_curve(curves: &[f32], curve_count: usize, curve: usize, share: f32) -> f32 {
    let point_count = curves.len() / curve_count;
    let (below, beyond) = between_points(share, point_count);
    let first = curve * point_count + below;
    curves[first] + beyond * (curves[first + 1] - curves[first])
}
