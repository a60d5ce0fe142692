//! Normalises the *sums* of a layer, the results of its convolution: gives each channel the mean and the standard deviation
//! that the style asks for (instance normalisation).
//!
//! That takes one factor and one offset for each channel ([`Affine`]), which [`moments`](crate::moments) computes once for a
//! picture. This file applies them.
//!
//! The sums come by *position*, a place in a row that covers one or two pixels. A position has 1, 2 or 4 groups of eight sums
//! ([`Lanes`]). A [`Norm`] holds its factors and offsets in the same arrangement, so that eight sums are normalised at once.

use multiversion::multiversion;

use crate::kernel::{LANES, Lanes};

/// The integer that stands for 1 in the result of every layer but the last.
pub(crate) const ONE: i64 = 512;

/// The factor and the offset of a channel: result = (sum · factor + offset) / 2³².
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Affine {
    pub factor: i32,
    pub offset: i64,
}

/// The factors and offsets of a layer's channels, in groups of eight as the sums are.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Norm {
    factors: Vec<Lanes>,
    offsets: Vec<[i64; LANES]>,
}

impl Norm {
    /// Arranges the channels in `groups` groups of eight, repeated for each of the `pixels` that a position has.
    pub(crate) fn new(channels: &[Affine], pixels: usize, groups: usize) -> Norm {
        let mut lanes: Vec<Affine> = channels.iter().copied().cycle().take(channels.len() * pixels).collect();
        lanes.resize(groups * LANES, Affine::default());
        let groups = lanes.as_chunks::<LANES>().0;
        Norm {
            factors: groups.iter().map(|group| group.map(|lane| lane.factor)).collect(),
            offsets: groups.iter().map(|group| group.map(|lane| lane.offset)).collect(),
        }
    }

    /// Moves each number 1/2^`shift` of the way towards that of `other`.
    pub(crate) fn approach(&mut self, other: &Norm, shift: u32) {
        for (factor, other) in self.factors.as_flattened_mut().iter_mut().zip(other.factors.as_flattened()) {
            *factor += ((i64::from(*other) - i64::from(*factor)) >> shift) as i32;
        }
        for (offset, other) in self.offsets.as_flattened_mut().iter_mut().zip(other.offsets.as_flattened()) {
            *offset += (other - *offset) >> shift;
        }
    }

    /// Replaces each factor and then each offset by what `change` makes of it.
    pub(crate) fn change_numbers(&mut self, change: &mut dyn FnMut(i64) -> i64) {
        self.factors.as_flattened_mut().iter_mut().for_each(|it| *it = change(i64::from(*it)) as i32);
        self.offsets.as_flattened_mut().iter_mut().for_each(|it| *it = change(*it));
    }

    /// Normalises the eight sums of group `group`.
    #[inline(always)]
    fn normalise_group(&self, group: usize, sums: &Lanes) -> Lanes {
        let (factors, offsets) = (&self.factors[group], &self.offsets[group]);
        std::array::from_fn(|i| ((i64::from(sums[i]) * i64::from(factors[i]) + offsets[i]) >> 32) as i32)
    }

    /// Normalises the sums for the next layer; negative results become 0.
    pub(crate) fn normalise_positive(&self, sums: &[Lanes], out: &mut [i16]) {
        normalise_positive(self, sums, out);
    }

    /// Normalises the sums for the next layer and adds the samples `added` to them.
    pub(crate) fn normalise_and_add(&self, sums: &[Lanes], added: &[i16], out: &mut [i16]) {
        normalise_and_add(self, sums, added, out);
    }

    /// Normalises the sums in place, for the last layer.
    pub(crate) fn normalise_in_place(&self, sums: &mut [Lanes]) {
        for position in sums.chunks_exact_mut(self.factors.len()) {
            for (group, sums) in position.iter_mut().enumerate() {
                *sums = self.normalise_group(group, sums);
            }
        }
    }
}

// These two stand outside of the `impl`, so that `multiversion` can compile them with and without AVX2.

#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
fn normalise_positive(norm: &Norm, sums: &[Lanes], out: &mut [i16]) {
    let groups = norm.factors.len();
    let out = out.as_chunks_mut::<LANES>().0.chunks_exact_mut(groups);
    for (sums, out) in sums.chunks_exact(groups).zip(out) {
        for (group, (sums, out)) in sums.iter().zip(out).enumerate() {
            *out = norm.normalise_group(group, sums).map(|sum| sum.clamp(0, i32::from(i16::MAX)) as i16);
        }
    }
}

#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
fn normalise_and_add(norm: &Norm, sums: &[Lanes], added: &[i16], out: &mut [i16]) {
    let groups = norm.factors.len();
    let added = added.as_chunks::<LANES>().0.chunks_exact(groups);
    let out = out.as_chunks_mut::<LANES>().0.chunks_exact_mut(groups);
    for ((sums, added), out) in sums.chunks_exact(groups).zip(added).zip(out) {
        for (group, ((sums, added), out)) in sums.iter().zip(added).zip(out).enumerate() {
            let normalised = norm.normalise_group(group, sums);
            *out = std::array::from_fn(|i| {
                let sample = normalised[i] + i32::from(added[i]);
                sample.clamp(i32::from(i16::MIN), i32::from(i16::MAX)) as i16
            });
        }
    }
}
