//! Uses where each stem stands between the loudspeakers: a multichannel Wiener filter (Duong, Vincent and Gribonval, 2010).
//!
//! From the shares that the networks found, [`Directions::measure`] learns how each stem is spread over the two channels at each
//! frequency: a matrix R. [`Directions::divide`] then gives a stem with the share s this part of a *bin* x, one frequency of one
//! spectrum: s·R·(Σ s·R)⁻¹·x. If all stems stand in one place, that is s·x.

use super::Shares;
use crate::spectrum::{BINS, Bin, energy};

/// A stem's place is averaged over so many frequencies to each side, as an instrument has one place for all its tones. Of 0
/// and the powers of four from 4 to 1,024, it was best on rendered songs.
const NEIGHBOURS: usize = 256;
/// The part of a stem that is taken to come from everywhere. It keeps the matrices invertible. Of the powers of ten from 0.001
/// to 1, it was best on rendered songs.
const SPREAD: f32 = 0.001;

/// A Hermitian matrix of 2 × 2: the energies of left and right, and left times the conjugate of right (real, imaginary).
type Matrix = [f32; 4];

/// For each frequency, the matrix of each of the four stems.
pub(super) struct Directions(Vec<[Matrix; 4]>);

impl Directions {
    pub(super) fn measure(spectra: &[Bin], shares: &[Shares]) -> Directions {
        let mut sums = vec![[Matrix::default(); 4]; BINS];
        for (spectrum, shares) in spectra.chunks(BINS).zip(shares.chunks(BINS)) {
            for ((&[left, right], shares), sums) in spectrum.iter().zip(shares).zip(&mut sums) {
                let [re, im] = multiply(left, [right[0], -right[1]]);
                for (sum, share) in sums.iter_mut().zip(of_four_stems(shares)) {
                    // The stem is about s·x, so its energies are s² times the bin's.
                    add(sum, [energy(left), energy(right), re, im], share * share);
                }
            }
        }
        let matrix_at = |index: usize, stem: usize| {
            let mut sum = Matrix::default();
            let neighbours = &sums[index.saturating_sub(NEIGHBOURS)..BINS.min(index + NEIGHBOURS + 1)];
            neighbours.iter().for_each(|sums| add(&mut sum, sums[stem], 1.0));
            let mut matrix = [SPREAD, SPREAD, 0.0, 0.0];
            add(&mut matrix, sum, 1.0 / (sum[0] + sum[1] + 1e-12));
            matrix
        };
        Directions((0..BINS).map(|index| [0, 1, 2, 3].map(|stem| matrix_at(index, stem))).collect())
    }

    /// The parts of vocals, drums and bass in a bin of the frequency `index`.
    pub(super) fn divide(&self, index: usize, bin: Bin, shares: &Shares) -> [Bin; 3] {
        let (matrices, shares) = (&self.0[index], of_four_stems(shares));
        let mut sum = Matrix::default();
        matrices.iter().zip(shares).for_each(|(&matrix, share)| add(&mut sum, matrix, share));
        let [left, right, re, im] = sum;
        let scale = 1.0 / (left * right - re * re - im * im);
        let whitened = apply([right, left, -re, -im].map(|entry| entry * scale), bin);
        [0, 1, 2].map(|stem| apply(matrices[stem].map(|entry| entry * shares[stem]), whitened))
    }
}

/// The shares of all four stems, for both channels together.
fn of_four_stems([left, right]: &Shares) -> [f32; 4] {
    let [vocals, drums, bass] = [0, 1, 2].map(|stem| (left[stem] + right[stem]) / 2.0);
    [vocals, drums, bass, (1.0 - vocals - drums - bass).max(0.0)]
}

fn add(sum: &mut Matrix, matrix: Matrix, factor: f32) {
    sum.iter_mut().zip(matrix).for_each(|(sum, entry)| *sum += entry * factor);
}

fn multiply([a, b]: [f32; 2], [c, d]: [f32; 2]) -> [f32; 2] {
    [a * c - b * d, a * d + b * c]
}

/// The matrix times the two channels of a bin.
fn apply([of_left, of_right, re, im]: Matrix, [left, right]: Bin) -> Bin {
    let (from_right, from_left) = (multiply([re, im], right), multiply([re, -im], left));
    [[0, 1].map(|i| of_left * left[i] + from_right[i]), [0, 1].map(|i| of_right * right[i] + from_left[i])]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The vocals stand on the left. The drums are on both sides, a quarter of a wave later on the right.
    #[test]
    fn stems_that_sound_together_are_told_apart_by_their_places() {
        let (vocals, drums): (Bin, Bin) = ([[0.0, 2.0], [0.0, 0.0]], [[1.0, 0.0], [0.0, 1.0]]);
        let spectra = [[vocals; BINS], [drums; BINS]].concat();
        let shares = [[[[1.0, 0.0, 0.0]; 2]; BINS], [[[0.0, 1.0, 0.0]; 2]; BINS]].concat();
        let both = [[1.0, 2.0], [0.0, 1.0]];
        let parts = Directions::measure(&spectra, &shares).divide(7, both, &[[0.5, 0.5, 0.0]; 2]);
        for (found, right) in parts.iter().zip([vocals, drums, Bin::default()]) {
            let mut pairs = found.as_flattened().iter().zip(right.as_flattened());
            assert!(pairs.all(|(found, right)| (found - right).abs() < 0.15), "{parts:?}");
        }
    }
}
