//! Tells which of two copies shows more, by how strong their fine waves are. An enlarged or blurred copy has the pixels for
//! fine waves, but not the waves.

use std::array;
use std::cmp::Ordering;
use std::f32::consts::PI;

use super::plane::{Size, dot};

/// Pixels in a piece of a line, and so the number of waves that it can have.
const WAVES: usize = 64;
/// How many rows are read, and how many columns.
const LINES: usize = 96;
/// The power of rounding and of faint noise, which is no detail.
const NOISE: f32 = 0.3;
/// With less noise than this, the finest waves of the smaller copy are not its encoder's.
const CLEAN: f32 = 1.1;
/// A copy is blurred if some waves have this many times the power in the other. Usual sharpening gives less.
const BLURRED_TIMES: f32 = 8.0;
/// From here on one was blurred or the other sharpened.
const RETOUCHED_TIMES: f32 = 2.0;
/// A copy may be enlarged if the power falls this many times where the waves of the smaller one end.
const ENLARGED_TIMES: f32 = 6.0;
/// Up to this ratio of their sides, the waves do not tell whether one copy was enlarged or the other shrunk.
const NEAR_SIZE: f32 = 1.06;

pub(super) struct Spectrum {
    /// The mean power of each cosine, from the flat one to the finest.
    powers: [f32; WAVES],
    /// The side of a square with as many pixels as the picture.
    side: f32,
}

impl Spectrum {
    pub(super) fn of(brightness: &[u8], (width, height): Size) -> Spectrum {
        // Under Hann's window, or the ends of a piece would count as edges.
        let cosine = |wave: usize, at: usize| {
            let angle = PI * (at as f32 + 0.5) / WAVES as f32;
            (angle * wave as f32).cos() * angle.sin().powi(2) / (3.0 * WAVES as f32 / 16.0).sqrt()
        };
        let cosines: [[f32; WAVES]; WAVES] = array::from_fn(|wave| array::from_fn(|at| cosine(wave, at)));
        let (mut sums, mut count) = ([0.0; WAVES], 0_usize);
        for line in 0..LINES {
            let place = |length: usize| (2 * line + 1) * length / (2 * LINES);
            for (first, step, length) in [(place(height) * width, 1, width), (place(width), width, height)] {
                let line: Vec<f32> = (0..length).map(|at| brightness[first + at * step].into()).collect();
                for piece in line.windows(WAVES).step_by(WAVES / 2) {
                    sums.iter_mut()
                        .zip(&cosines)
                        .for_each(|(sum, cosine)| *sum += dot(piece, cosine).powi(2));
                    count += 1;
                }
            }
        }
        Spectrum { powers: sums.map(|sum| sum / count.max(1) as f32), side: ((width * height) as f32).sqrt() }
    }

    /// `Greater` if this copy shows more than the other, or the other was enlarged from it. `None` if either may be an edit of the
    /// other. `noise` is how far their pixels usually differ; waves that weak may be an encoder's.
    pub(super) fn compare(&self, other: &Spectrum, noise: f32) -> Option<Ordering> {
        if self.side < other.side {
            return other.compare(self, noise).map(Ordering::reverse);
        }
        let floor = NOISE + noise * noise;
        let large = |from, to| floor + self.power(other, from, to);
        let small = |from, to| floor + other.power(other, from, to);
        let gain = |from: f32| large(from, from + 0.2) / small(from, from + 0.2);
        let gains = [0.1, 0.2, 0.3, 0.45, 0.6].map(gain);
        let is_softer = |times: f32| gains.iter().any(|gain| gain * times < 1.0);
        let is_sharper = |times: f32| gains.iter().any(|gain| *gain > times);
        if is_softer(BLURRED_TIMES) {
            return Some(Ordering::Less);
        }
        if self.side < NEAR_SIZE * other.side {
            if is_sharper(BLURRED_TIMES) {
                return Some(Ordering::Greater);
            }
            let is_retouched = is_softer(RETOUCHED_TIMES) || is_sharper(RETOUCHED_TIMES);
            let is_scaled = self.side > other.side;
            return (!is_retouched && !is_scaled).then_some(Ordering::Equal);
        }
        let finer = large(1.15, 1.5);
        let fall = small(0.6, 0.9) / finer;
        let has_finer_waves = self.side > 1.6 * other.side && finer > 5.0 * floor && fall < ENLARGED_TIMES;
        // A soft photo has no finer waves than its shrunk copy either. But any scaling weakens the finest waves that both have.
        let is_weakened =
            (fall > ENLARGED_TIMES / 2.0 && gain(0.8) < 0.75) || (noise < CLEAN && gain(0.8) < 0.95);
        if has_finer_waves || !is_weakened {
            return Some(Ordering::Greater);
        }
        // A shrunk copy that was sharpened has stronger waves too, but also the coarse ones.
        (fall > ENLARGED_TIMES && gain(0.8) < 0.6 * gain(0.2).min(1.0)).then_some(Ordering::Less)
    }

    /// The mean power of a band of waves, as it would be in the `smaller` copy. Its finest wave is 1.
    fn power(&self, smaller: &Spectrum, from: f32, to: f32) -> f32 {
        let scale = smaller.side / self.side;
        let wave = |share: f32| ((share * scale * WAVES as f32).round() as usize).min(WAVES - 1);
        let band = &self.powers[wave(from)..=wave(to)];
        scale * band.iter().sum::<f32>() / band.len() as f32
    }
}
