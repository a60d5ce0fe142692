//! Divides spectra into 128 bands, spaced as the ear hears them. How loud each band is, is the input of the network for drums, bass
//! and the rest. A spectrum has [`BINS`] frequencies, called bins.

use crate::grid::SPECTRA;
use crate::spectrum::BINS;

/// How many bands a spectrum is divided into.
pub(crate) const BANDS: usize = 128;

/// The first bin of each band, and after them the end of the last band. Up to 700 Hz a band is one bin; above, an octave has
/// about 13 bands. `scripts/assets/train_sound.py` reads the numbers from here.
const EDGES: [u16; BANDS + 1] = [
    0, 1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26, 27, 28,
    29, 30, 31, 32, 33, 34, 35, 36, 37, 38, 39, 40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 53, 54,
    55, 56, 57, 58, 59, 60, 61, 62, 63, 64, 68, 71, 75, 79, 84, 89, 94, 99, 104, 110, 116, 123, 129, 137,
    144, 152, 161, 170, 179, 189, 200, 211, 222, 235, 248, 262, 276, 292, 308, 325, 343, 362, 382, 404, 426,
    450, 475, 501, 529, 559, 590, 622, 657, 694, 732, 773, 816, 861, 909, 960, 1013, 1070, 1129, 1192, 1258,
    1329, 1402, 1481, 1563, 1650, 1742, 1839, 1941, 2049,
];

/// The band of each bin.
pub(crate) fn band_of_bin() -> Vec<usize> {
    let bands = EDGES.windows(2).enumerate();
    bands.flat_map(|(band, edges)| (edges[0]..edges[1]).map(move |_| band)).collect()
}

/// How loud each band is in each spectrum, band by band, as a logarithm. `energies` has the energy of each bin, spectrum by
/// spectrum. docs/lab/sound.md has the formula, for people who train their own network.
pub(crate) fn loudness(energies: &[f32]) -> Vec<f32> {
    let loudness_at = |position: usize| {
        let (band, spectrum) = (position / SPECTRA, &energies[position % SPECTRA * BINS..]);
        let bins = &spectrum[usize::from(EDGES[band])..usize::from(EDGES[band + 1])];
        ((bins.iter().sum::<f32>() * 2.0 * bins.len() as f32).sqrt() / 1024.0 + 1e-4).log10()
    };
    (0..BANDS * SPECTRA).map(loudness_at).collect()
}
