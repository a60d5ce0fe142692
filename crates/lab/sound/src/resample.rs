//! Converts sound of any sampling rate to 44,100 frames a second, piece by piece. A *frame* is the left and the right sample of
//! one moment.
//!
//! Each new frame is a weighted sum of the source's frames around it, its *taps*. The weights are a sinc under a Kaiser window
//! (J. O. Smith, Digital Audio Resampling), and depend on where between two source frames the new one lies. They are computed
//! once, as a table with a *row* for each such place.
//!
//! From 48,000 frames a second, for example, 160 source frames become 147 new ones. New frame n lies at 160·n / 147 in the
//! source. The whole part of that says which source frames to add up, and the remainder chooses one of 147 rows.

use std::f64::consts::PI;

use crate::RATE;

/// How many zero crossings the sinc has on either side.
const ZERO_CROSSINGS: f64 = 32.0;
/// The Kaiser window's parameter. A higher one suppresses more above the cutoff, but makes the transition wider. 9 suppresses
/// by 90 dB.
const KAISER: f64 = 9.0;
/// The cutoff, as a share of the highest frequency that both rates can represent.
const CUTOFF: f64 = 0.95;
/// How many positions between two frames get weights of their own, at most. For positions between these, the results of the two
/// nearest are mixed.
const ROWS_MAX: u64 = 4096;

/// Converts one stretch of sound: call `push` with each piece of it, then `finish`.
pub(crate) struct Resampler {
    /// The ratio of the rates, as a fraction in lowest terms: `ratio_source` frames of the source become `ratio_new` new ones.
    ratio_source: u64,
    ratio_new: u64,
    /// Positions between two frames that have weights: `ratio_new`, or [`ROWS_MAX`] if that is less.
    rows: u64,
    /// How many frames of the source are added up for a new one; a multiple of 4.
    taps: usize,
    /// A row of `taps` weights for each position between two frames. The last row is for the next frame itself.
    weights: Vec<f32>,
    /// The frames of the source that are still needed, from number `first` on. The numbers include the silence that is put
    /// before the song.
    source: Vec<[f32; 2]>,
    first: u64,
    /// How many frames of the source have come so far, and how many new ones were computed.
    source_frames: u64,
    new_frames: u64,
}

impl Resampler {
    /// For a source with `rate` frames a second.
    pub(crate) fn new(rate: u32) -> Resampler {
        let divisor = gcd(rate, RATE);
        let (ratio_source, ratio_new) = (u64::from(rate / divisor), u64::from(RATE / divisor));
        // As a share of the highest frequency of the source. A lower cutoff stretches the sinc, and so needs more taps.
        let cutoff = CUTOFF * f64::from(RATE.min(rate)) / f64::from(rate);
        let taps = (2.0 * ZERO_CROSSINGS / cutoff / 4.0).ceil() as usize * 4;
        let rows = ratio_new.min(ROWS_MAX);
        let weights = weight_table(rows, taps, cutoff);
        // Silence before the song, so that its first frames have as many frames before them as all others.
        let source = vec![[0.0; 2]; taps / 2 - 1];
        Resampler {
            ratio_source,
            ratio_new,
            rows,
            taps,
            weights,
            source,
            first: 0,
            source_frames: 0,
            new_frames: 0,
        }
    }

    /// Takes frames of the source, and appends the new frames that can be computed by now.
    pub(crate) fn push(&mut self, frames: &[[f32; 2]], out: &mut Vec<[f32; 2]>) {
        self.source_frames += frames.len() as u64;
        self.source.extend_from_slice(frames);
        self.compute_frames(u64::MAX, out);
    }

    /// Appends the last frames, as if silence followed.
    pub(crate) fn finish(&mut self, out: &mut Vec<[f32; 2]>) {
        self.source.resize(self.source.len() + self.taps, [0.0; 2]);
        self.compute_frames((self.source_frames * self.ratio_new).div_ceil(self.ratio_source), out);
    }

    /// Computes new frames up to number `until`, as far as the source's frames are there.
    fn compute_frames(&mut self, until: u64, out: &mut Vec<[f32; 2]>) {
        while self.new_frames < until {
            // The new frame lies at `position / ratio_new` in the source. With the silence before the song, the whole part of that
            // is the number of its first tap.
            let position = self.new_frames * self.ratio_source;
            let start = (position / self.ratio_new - self.first) as usize;
            let Some(frames) = self.source.get(start..start + self.taps) else { break };
            // The remainder chooses the row: it is `row_position / ratio_new`.
            let row_position = (position % self.ratio_new) * self.rows;
            let row_start = (row_position / self.ratio_new) as usize * self.taps;
            let next_row_start = row_start + self.taps;
            let mut frame = weighted_sum(frames, &self.weights[row_start..next_row_start]);
            // How far the position is from its row to the next one. This is always 0 unless `ROWS_MAX` limits the rows.
            let fraction = (row_position % self.ratio_new) as f32 / self.ratio_new as f32;
            if fraction > 0.0 {
                let next_weights = &self.weights[next_row_start..next_row_start + self.taps];
                let next = weighted_sum(frames, next_weights);
                frame = [0, 1].map(|channel| frame[channel] * (1.0 - fraction) + next[channel] * fraction);
            }
            out.push(frame);
            self.new_frames += 1;
        }
        // Drops the source frames before the first tap of the next new frame.
        let next_first = self.new_frames * self.ratio_source / self.ratio_new;
        let unneeded = (next_first - self.first).min(self.source.len() as u64);
        self.source.drain(..unneeded as usize);
        self.first += unneeded;
    }
}

/// The weights: `rows` + 1 rows of `taps` each. In row r the new frame lies r / `rows` of a frame after tap `taps` / 2 − 1.
fn weight_table(rows: u64, taps: usize, cutoff: f64) -> Vec<f32> {
    let half = taps as f64 / 2.0;
    // The weight of a frame at this distance from the new one, in frames.
    let weight = |distance: f64| {
        let sinc =
            if distance == 0.0 { 1.0 } else { (PI * cutoff * distance).sin() / (PI * cutoff * distance) };
        let window_height = (1.0 - (distance / half).powi(2)).max(0.0).sqrt();
        (cutoff * sinc * bessel(KAISER * window_height) / bessel(KAISER)) as f32
    };
    let distance = |row: u64, tap: usize| tap as f64 - (half - 1.0) - row as f64 / rows as f64;
    (0..=rows).flat_map(|row| (0..taps).map(move |tap| weight(distance(row, tap)))).collect()
}

/// The weighted sum of frames. It adds up in four lanes, which the compiler can vectorise.
fn weighted_sum(frames: &[[f32; 2]], weights: &[f32]) -> [f32; 2] {
    let mut sums = [[0.0f32; 2]; 4];
    for (frames, weights) in frames.as_chunks::<4>().0.iter().zip(weights.as_chunks::<4>().0) {
        for lane in 0..4 {
            sums[lane][0] += frames[lane][0] * weights[lane];
            sums[lane][1] += frames[lane][1] * weights[lane];
        }
    }
    [0, 1].map(|channel| (sums[0][channel] + sums[1][channel]) + (sums[2][channel] + sums[3][channel]))
}

/// The modified Bessel function of the first kind and order 0, by its series. It gives the Kaiser window its shape.
fn bessel(x: f64) -> f64 {
    let mut term = 1.0;
    (1..40).fold(1.0, |sum, k| {
        term *= (x / 2.0 / f64::from(k)).powi(2);
        sum + term
    })
}

fn gcd(a: u32, b: u32) -> u32 {
    if b == 0 { a } else { gcd(b, a % b) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tone_keeps_its_pitch_and_loudness_at_every_rate() {
        for rate in [8000, 11_025, 22_050, 44_099, 48_000, 96_000, 192_000] {
            let tone = |at: u64, rate: u32| (at as f64 * 2.0 * PI * 1000.0 / f64::from(rate)).sin() as f32;
            let source: Vec<[f32; 2]> = (0..u64::from(rate)).map(|at| [tone(at, rate), 0.5]).collect();
            let (mut resampler, mut out) = (Resampler::new(rate), Vec::new());
            for piece in source.chunks(777) {
                resampler.push(piece, &mut out);
            }
            resampler.finish(&mut out);
            assert_eq!(out.len(), RATE as usize, "a second of {rate}");
            for (at, [left, right]) in out.iter().enumerate().take(42_000).skip(2000) {
                assert!((left - tone(at as u64, RATE)).abs() < 1e-3, "{at} of {rate}: {left}");
                assert!((right - 0.5).abs() < 1e-3, "{at} of {rate}: {right}");
            }
        }
    }
}
