//! Reads the files of weights in `weights/`, which are part of the program. `scripts/assets/painting_weights.py` writes them.
//!
//! `styles.bin` has the network that paints the named styles. All styles share its weights. They differ in the mean and the
//! standard deviation to which each channel that a layer makes (each *output*) is normalised. The file is little-endian and has
//! for each layer:
//! 1. the weights, by output, row, column and input (i16);
//! 2. for each output the epsilon that is added to its variance (u64);
//! 3. for each style the deviation of each output (i32, 16 bits after the point);
//! 4. for each style the mean of each output, in the same form.
//!
//! `any.bin` has the network that paints in the style of any picture, which 100 numbers describe ([`any_style`](crate::any_style)).
//! It also begins each layer with 1 and 2. In place of 3 it has 100 weights for each output, then a bias for each (i32), from
//! which the deviations are computed; in place of 4 the same for the means. Its first three layers are not normalised for each
//! picture: after their weights come a fixed factor (i32) and offset (i64) for each output, first all factors.

use std::sync::LazyLock;

use crate::network::{Network, NetworkShape, StyleNumbers};
use crate::styles::STYLES;

/// Reads the numbers of a file one after the other. Holds the part of the file that was not read yet.
pub(crate) struct NumberReader<'a>(&'a [u8]);

impl<'a> NumberReader<'a> {
    /// Begins to read a file.
    pub(crate) fn new(file: &'a [u8]) -> NumberReader<'a> {
        NumberReader(file)
    }

    /// Whether the whole file was read.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Reads the next `count` numbers of `N` bytes each, by a function such as `i16::from_le_bytes`. Panics if the file is too
    /// short, which cannot be: the files are part of the program.
    pub(crate) fn take<T, const N: usize>(
        &mut self,
        count: usize,
        from_bytes: impl Fn([u8; N]) -> T,
    ) -> Vec<T> {
        let (taken, rest) = self.0.split_at(count * N);
        self.0 = rest;
        taken.as_chunks::<N>().0.iter().map(|bytes| from_bytes(*bytes)).collect()
    }

    /// Reads one `u16`: a code, a count or an index.
    pub(crate) fn take_u16(&mut self) -> usize {
        usize::from(self.take(1, u16::from_le_bytes)[0])
    }
}

/// The network that paints the named styles, and the numbers of each style, in the order of [`STYLES`].
pub(crate) struct NamedStyles {
    pub network: Network,
    pub numbers: Vec<StyleNumbers>,
}

/// What `styles.bin` has.
pub(crate) static NAMED_STYLES: LazyLock<NamedStyles> = LazyLock::new(|| {
    let shape = NetworkShape { first: [32; 3], blocks: 6, last: [8, 4], first_normalised: true };
    let mut numbers = vec![StyleNumbers::new(); STYLES.len()];
    let mut file = NumberReader::new(include_bytes!("../weights/styles.bin"));
    // `Network::read` reads 1 and 2 of each layer, and leaves 3 and 4 to this closure.
    let network = Network::read(&shape, &mut file, |file, outputs| {
        let deviations = file.take(STYLES.len() * outputs, i32::from_le_bytes);
        let means = file.take(STYLES.len() * outputs, i32::from_le_bytes);
        let of_styles = deviations.chunks_exact(outputs).zip(means.chunks_exact(outputs));
        for (style, (deviations, means)) in numbers.iter_mut().zip(of_styles) {
            style.push(deviations.iter().zip(means).map(|(deviation, mean)| [*deviation, *mean]).collect());
        }
    });
    assert!(file.is_empty(), "the file has as many layers as the network");
    NamedStyles { network, numbers }
});
