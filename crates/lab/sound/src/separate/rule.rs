//! A rule without a network for what is drums, bass and the rest, and how it corrects the network.
//!
//! A tone lasts and is narrow; a beat is short and covers many frequencies. So the median over neighbouring spectra measures the
//! tones in a *bin* (one frequency of one spectrum), and the median over neighbouring frequencies the beats (FitzGerald,
//! "Harmonic/Percussive Separation using Median Filtering", 2010). Low tones are the bass.
//!
//! The widths of the medians, and that their energies are compared, are as in FitzGerald's program for the book "DAFX" (2nd
//! edition, 2011), which has our window and hop.

use crate::RATE;
use crate::grid::{SPECTRA, WINDOW};
use crate::spectrum::BINS;

/// How many spectra the median for tones covers: 0.4 s.
const TONE_SPECTRA: usize = 17;
/// How many frequencies the median for beats covers: 180 Hz.
const BEAT_BINS: usize = 17;
/// The frequency at which half of a tone is bass, in Hz. It is high, as the overtones of a bass belong to it. Of the half octaves
/// from 90 to 1,000 Hz and the slopes 2, 4 and 8, this pair was best on rendered songs. The rule was scored alone there, as the
/// network knows such songs and would hide its errors.
const BASS_HZ: f32 = 350.0;
/// The power of the frequency by which the share of the bass falls above [`BASS_HZ`].
const BASS_SLOPE: i32 = 2;
/// Added to each share before the two are multiplied, so that neither network nor rule can forbid a stem alone. Of the powers of
/// ten from 0.0001 to 0.1, it was best on rendered songs.
const DOUBT: f32 = 0.001;

/// What the rule says of a block.
pub(super) struct Rule {
    /// The share of the drums in each bin, spectrum by spectrum.
    drums: Vec<f32>,
    /// The share of the bass in a tone of each frequency.
    bass: Vec<f32>,
}

impl Rule {
    /// `energies` has the energy of each bin, spectrum by spectrum.
    pub(super) fn new(energies: &[f32]) -> Rule {
        let mut drums = vec![0.0; SPECTRA * BINS];
        for (spectrum, beats) in energies.chunks(BINS).zip(drums.chunks_mut(BINS)) {
            medians(spectrum, BEAT_BINS, |index, median| beats[index] = median);
        }
        for index in 0..BINS {
            let over_time: Vec<f32> = energies[index..].iter().step_by(BINS).copied().collect();
            medians(&over_time, TONE_SPECTRA, |number, tones| {
                let share = &mut drums[number * BINS + index];
                *share /= *share + tones + 1e-20;
            });
        }
        let hz = |index: usize| index as f32 * RATE as f32 / WINDOW as f32;
        Rule {
            drums,
            bass: (0..BINS).map(|index| 1.0 / (1.0 + (hz(index) / BASS_HZ).powi(BASS_SLOPE))).collect(),
        }
    }

    /// The shares of drums, bass and the rest in the bin at this position: the geometric mean of the network's and the rule's.
    /// They count equally, as rendered songs cannot tell which is better on recorded ones.
    pub(super) fn correct(&self, position: usize, by_network: [f32; 3]) -> [f32; 3] {
        let (drums, bass) = (self.drums[position], self.bass[position % BINS]);
        let by_rule = [drums, (1.0 - drums) * bass, (1.0 - drums) * (1.0 - bass)];
        let means = [0, 1, 2].map(|stem| ((by_network[stem] + DOUBT) * (by_rule[stem] + DOUBT)).sqrt());
        let sum: f32 = means.iter().sum();
        means.map(|mean| mean / sum)
    }
}

/// Calls `handle` with each position and the median of the `width` values around it, which is odd. The values are mirrored at
/// their ends, and are not negative.
fn medians(values: &[f32], width: usize, mut handle: impl FnMut(usize, f32)) {
    let last = values.len() - 1;
    // The value at `shifted − width / 2`. Floats that are not negative are ordered as their bits are.
    let value = |shifted: usize| values[last - last.abs_diff(shifted.abs_diff(width / 2))].to_bits();
    let mut sorted: Vec<u32> = (0..width).map(value).collect();
    sorted.sort_unstable();
    let mut rest = sorted.clone();
    for position in 0..values.len() {
        handle(position, f32::from_bits(sorted[width / 2]));
        let (leaving, entering) = (value(position), value(position + width));
        // Removes the one and inserts the other without a branch, which could not be predicted.
        for (rest, pair) in rest.iter_mut().zip(sorted.windows(2)) {
            *rest = if pair[0] < leaving { pair[0] } else { pair[1] };
        }
        rest[width - 1] = u32::MAX;
        sorted[0] = rest[0].min(entering);
        for (sorted, pair) in sorted[1..].iter_mut().zip(rest.windows(2)) {
            *sorted = pair[1].min(entering).max(pair[0]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn medians_are_those_of_sorting_each_window() {
        let values: Vec<f32> = (0..60_u32).map(|n| (n.wrapping_mul(2_654_435_761) >> 28) as f32).collect();
        let mut count = 0;
        medians(&values, 9, |position, median| {
            let mirrored = |at: i64| values[if at > 59 { 118 - at } else { at.abs() } as usize];
            let mut window: Vec<f32> = (-4..=4).map(|away| mirrored(position as i64 + away)).collect();
            window.sort_by(f32::total_cmp);
            assert_eq!(median, window[4], "at {position}");
            count += 1;
        });
        assert_eq!(count, 60);
    }

    #[test]
    fn a_beat_is_drums_a_low_tone_is_bass_and_a_high_one_the_rest() {
        let is_loud = |position: usize| position / BINS == 100 || [8, 200].contains(&(position % BINS));
        let energies: Vec<f32> =
            (0..SPECTRA * BINS).map(|at| if is_loud(at) { 100.0 } else { 0.01 }).collect();
        let rule = Rule::new(&energies);
        for (stem, position) in [100 * BINS + 50, 300 * BINS + 8, 300 * BINS + 200].into_iter().enumerate() {
            let shares = rule.correct(position, [1.0 / 3.0; 3]);
            assert!(shares[stem] > 0.75, "{stem}: {shares:?}");
        }
    }
}
