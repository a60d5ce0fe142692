//! The fingerprint of a picture: the signs of 16 × 16 coarse waves in its brightness.
//!
//! The waves are those of Meta's PDQ hash. PDQ compares each with their median, which is near 0. Comparing with 0 itself tells
//! pictures apart as well, and lets the bits of a turned or mirrored picture follow from those of the upright one.

use std::array;
use std::f32::consts::PI;

use super::Turn;

/// Most bits in which the fingerprints of two duplicates differ. Among 1,000 different photos, the nearest two differed in 75.
pub const DISTANCE_MAX: u32 = 40;

/// How many frequencies are taken, across and down.
const WAVES: usize = 16;
/// The least amplitude of a wave whose sign outlasts another encoding, in steps of brightness from 0 to 255.
const AMPLITUDE_MIN: f32 = 0.02;

/// What a picture looks like, whatever its size and encoding. Its bits form a square, with a row for each vertical frequency and a
/// column for each horizontal one. A word holds four rows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fingerprint(pub(super) [u64; 4]);

impl Fingerprint {
    /// The length of [`Fingerprint::to_bytes`].
    pub const BYTES: usize = 32;

    /// Takes the fingerprint of a picture. `samples` are its rows from the top: grey or RGB, with or without alpha, which is ignored.
    /// A flat or tiny picture has none, since its bits would be noise. Nor has one whose samples do not fit its size.
    pub fn of(samples: &[u8], width: usize, height: usize) -> Option<Self> {
        let channels = samples.len().checked_div(width.checked_mul(height)?)?;
        if !(1..=4).contains(&channels)
            || samples.len() != width * height * channels
            || width.min(height) <= WAVES
        {
            return None;
        }
        let brightness: Vec<f32> = samples.chunks_exact(channels).map(brightness).collect();
        let (across, down) = (waves_along(width), waves_along(height));
        let rows: Vec<[f32; WAVES]> =
            brightness.chunks_exact(width).map(|row| amplitudes(row.iter().copied(), &across)).collect();
        let columns: [[f32; WAVES]; WAVES] =
            array::from_fn(|column| amplitudes(rows.iter().map(|row| row[column]), &down));
        let clear = columns.as_flattened().iter().filter(|wave| wave.abs() >= AMPLITUDE_MIN).count();
        (clear > WAVES * WAVES / 2).then(|| Self::from_fn(|row, column| columns[column][row] > 0.0))
    }

    /// `is_set` is asked for each row and column.
    pub(super) fn from_fn(is_set: impl Fn(usize, usize) -> bool) -> Self {
        let mut words = [0; 4];
        for bit in 0..WAVES * WAVES {
            words[bit / 64] |= u64::from(is_set(bit / WAVES, bit % WAVES)) << (bit % 64);
        }
        Self(words)
    }

    fn is_set(&self, row: usize, column: usize) -> bool {
        let bit = row * WAVES + column;
        (self.0[bit / 64] >> (bit % 64)) & 1 == 1
    }

    /// The form in which it is stored.
    pub fn to_bytes(self) -> [u8; Self::BYTES] {
        array::from_fn(|at| self.0[at / 8].to_le_bytes()[at % 8])
    }

    /// Reads what [`Fingerprint::to_bytes`] wrote; `None` for another length.
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (words, _) = bytes.as_chunks();
        (bytes.len() == Self::BYTES).then(|| Self(array::from_fn(|word| u64::from_le_bytes(words[word]))))
    }

    /// In how many bits two fingerprints differ, if one picture is turned and mirrored to fit the other best.
    pub fn distance(&self, other: &Self) -> u32 {
        self.turns().iter().map(|turned| turned.differing_bits(other)).fold(u32::MAX, u32::min)
    }

    /// How this picture must be turned to fit the other best.
    pub fn turn_to(&self, other: &Self) -> Turn {
        let turns = self.turns();
        Turn((0..turns.len()).min_by_key(|turn| turns[*turn].differing_bits(other)).unwrap_or(0))
    }

    pub(super) fn differing_bits(&self, other: &Self) -> u32 {
        let in_word = |word: usize| (self.0[word] ^ other.0[word]).count_ones();
        in_word(0) + in_word(1) + in_word(2) + in_word(3)
    }

    /// The fingerprints of the picture in all four quarter turns, and of their mirror images.
    pub(super) fn turns(&self) -> [Self; 8] {
        let transposed = Self::from_fn(|row, column| self.is_set(column, row));
        array::from_fn(|turn| [self, &transposed][turn / 4].mirrored(turn & 1 != 0, turn & 2 != 0))
    }

    /// A mirror changes the signs of the odd frequencies. The first frequency is 1, so these have the even places.
    fn mirrored(&self, left_to_right: bool, top_to_bottom: bool) -> Self {
        let columns = if left_to_right { 0x5555_5555_5555_5555 } else { 0 };
        let rows = if top_to_bottom { 0x0000_ffff_0000_ffff } else { 0 };
        Self(self.0.map(|word| word ^ columns ^ rows))
    }
}

/// Luma by ITU-R BT.601, as in a JPEG.
fn brightness(pixel: &[u8]) -> f32 {
    match *pixel {
        [red, green, blue, ..] => 0.299 * f32::from(red) + 0.587 * f32::from(green) + 0.114 * f32::from(blue),
        _ => f32::from(pixel[0]),
    }
}

/// For each pixel of a line, its weight in the cosines of frequencies 1 to [`WAVES`]. A weight is the cosine's integral over the
/// pixel, so that a line of any length gives the same amplitudes.
fn waves_along(length: usize) -> Vec<[f32; WAVES]> {
    let weight = |pixel: usize, wave: usize| {
        let angle = PI * (wave + 1) as f32;
        let integral_to = |edge: usize| 2.0 * (angle * edge as f32 / length as f32).sin() / angle;
        integral_to(pixel + 1) - integral_to(pixel)
    };
    (0..length).map(|pixel| array::from_fn(|wave| weight(pixel, wave))).collect()
}

/// How much of each wave a line has.
fn amplitudes(line: impl Iterator<Item = f32>, waves: &[[f32; WAVES]]) -> [f32; WAVES] {
    let mut sums = [0.0; WAVES];
    for (value, weights) in line.zip(waves) {
        for (sum, weight) in sums.iter_mut().zip(weights) {
            *sum += value * weight;
        }
    }
    sums
}
