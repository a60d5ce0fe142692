//! Holds the *coefficients* of one row of a JPEG while it is being decoded: the 64 numbers that the file stores for each block
//! of 8 × 8 samples. `scan` fills them in through [`ComponentRow::block`]; then [`ComponentRow::write_samples`] turns them into
//! samples.
//!
//! The row is one *MCU* high. An MCU is the smallest set of blocks that covers the same pixels in all *components* (brightness
//! and two for colour). It has 1 or 2 blocks of brightness across and down, and one of each other component.
//!
//! [`LANES`] blocks that stand side by side form a *group*, in which each has its own *lane*. Their coefficients are
//! interleaved, so that the compiler can transform the whole group with vector instructions:
//!
//! ```text
//!             lane 0     lane 1    …  lane 7
//! group[0]    mean       mean      …  mean
//! group[1]    2nd        2nd       …  2nd coefficient
//! …
//! ```

use super::for_several_instruction_sets;
use super::headers::{Component, Picture};
use super::transform::{fill_with_means, transform};

/// Blocks that are transformed at once.
pub(super) const LANES: usize = 8;
/// The coefficients of that many blocks, by their position in a block.
pub(super) type Blocks = [[i16; LANES]; 64];

/// The first 10 coefficients in the order of the file all lie in the first four rows and columns of a block (T.81, figure A.6).
const COEFFICIENTS_IN_4_ROWS: u8 = 10;

/// The blocks of all components in a row of MCUs.
pub(super) struct BlockRow {
    pub components: Vec<ComponentRow>,
}

/// The blocks of one component in a row of MCUs.
pub(super) struct ComponentRow {
    /// Blocks in an MCU.
    pub blocks_across: usize,
    pub blocks_down: usize,
    /// All blocks of the uppermost row, then those of the next. A row is padded to a multiple of [`LANES`].
    groups: Vec<Blocks>,
    groups_across: usize,
    /// For each group, the most coefficients that one of its blocks has, without the zeros at the end.
    ends: Vec<u8>,
}

impl BlockRow {
    pub(crate) fn new(picture: &Picture) -> BlockRow {
        let sampling = [picture.luma_blocks, (1, 1), (1, 1)];
        let components = sampling.into_iter().take(picture.components.len());
        let components = components.map(|(blocks_across, blocks_down)| {
            let groups_across = (picture.mcus_across() * blocks_across).div_ceil(LANES);
            ComponentRow {
                blocks_across,
                blocks_down,
                groups: vec![[[0; LANES]; 64]; groups_across * blocks_down],
                groups_across,
                ends: vec![0; groups_across * blocks_down],
            }
        });
        BlockRow { components: components.collect() }
    }
}

impl ComponentRow {
    /// Samples in a row of pixels, with the padding.
    pub(crate) fn samples_across(&self) -> usize {
        8 * LANES * self.groups_across
    }

    /// Finds the block at `x`, `y`, counted in blocks. Returns its group, its lane there, and the group's item of `ends`, which
    /// the caller must raise to the block's own number of coefficients.
    #[inline(always)]
    pub(crate) fn block(&mut self, x: usize, y: usize) -> (&mut Blocks, usize, &mut u8) {
        let group = y * self.groups_across + x / LANES;
        (&mut self.groups[group], x % LANES, &mut self.ends[group])
    }

    /// The groups of each row of blocks.
    pub(crate) fn rows_of_groups(&mut self) -> impl Iterator<Item = &mut [Blocks]> {
        self.groups.chunks_mut(self.groups_across)
    }

    /// Writes the samples of all blocks row by row, and sets their coefficients to 0.
    pub(crate) fn write_samples(&mut self, component: &Component, samples: &mut [u8]) {
        write_samples(self, component, samples);
    }
}

for_several_instruction_sets! {
    /// The loop of [`ComponentRow::write_samples`]. It is a free function so that it can be compiled for several processors.
    fn write_samples(row: &mut ComponentRow, component: &Component, samples: &mut [u8]) {
        let samples_across = row.samples_across();
        let groups = row.groups.chunks_mut(row.groups_across).zip(row.ends.chunks_mut(row.groups_across));
        for ((groups, ends), samples) in groups.zip(samples.chunks_mut(8 * samples_across)) {
            for (x, (blocks, end)) in groups.iter_mut().zip(ends).enumerate() {
                let samples = &mut samples[8 * LANES * x..];
                // The fewer coefficients a group has, the less of the transform it needs.
                match *end {
                    0..=1 => fill_with_means(blocks, component.steps[0], samples, samples_across),
                    2..=COEFFICIENTS_IN_4_ROWS => transform::<4>(blocks, &component.steps, samples, samples_across),
                    _ => transform::<8>(blocks, &component.steps, samples, samples_across),
                }
                *end = 0;
            }
        }
    }
}
