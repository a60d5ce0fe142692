//! A layer of the neural network that repaints a picture in a painter's style. From a picture with some channels (its *inputs*) a
//! layer makes one with other channels (its *outputs*):
//! 1. A convolution gives a *sum* for each output of each pixel: the weighted inputs under a square kernel.
//! 2. A [`Norm`] normalises the sums, with a factor and an offset for each channel.
//! 3. The [`Activation`] finishes them.
//!
//! [`Kernel`] computes the sums, in groups of eight ([`Lanes`]), for one *position* after the other. A position is a place in a
//! row, and covers one pixel of the result or two neighbouring ones.
//!
//! A layer is used in two ways. To paint, [`Layer::compute_row`] does all three steps for one row ([`Layer::compute_colors`] in
//! the last layer). Before that, the factors and offsets must be measured on a small copy of the picture: there
//! [`Layer::all_sums`] does step 1 for all rows, [`Layer::moments`] measures, and [`Layer::finish_row`] does the rest.

use std::ops::Range;

use crate::kernel::{Kernel, LANES, Lanes};
use crate::moments::{Moments, SumLayout};
use crate::norm::{Affine, Norm};
use crate::position_weights::arrange_weights;
use crate::rows::{Border, Rows};

/// Positions whose sums are computed and normalised together. The sums of so many stay in the first-level cache.
const POSITIONS_AT_ONCE: usize = 64;

/// The size of a layer's result, compared with that of its source: the result of the layer before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scale {
    /// The same size. The number says how many pixels the kernel reaches to each side.
    Same(u32),
    /// The kernel of 3 by 3 stands on every other pixel.
    Half,
    /// Each pixel is first repeated as 2 by 2 pixels, then the kernel of 3 by 3 runs over them.
    Double,
}

impl Scale {
    /// Rows, and columns, of the kernel.
    pub(crate) fn kernel_side(self) -> usize {
        match self {
            Scale::Same(reach) => 2 * reach as usize + 1,
            Scale::Half | Scale::Double => 3,
        }
    }
}

/// What happens to the normalised sums.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Activation {
    /// Negative numbers become 0 (ReLU).
    Positive,
    /// This layer is the second of a *residual block*: the source of the first one is added to them.
    Residual,
    /// They are the colours of the painted picture.
    Picture,
}

/// Where the factor and the offset of each channel come from.
pub(crate) enum Normalisation {
    /// From the style, and from the mean and variance of the channel's sums in this picture. The list has a small number for each
    /// channel (epsilon), which is added to the variance. Its unit is the square of the sums' unit.
    Measured(Vec<u64>),
    /// From the weights: they are the same for every picture.
    Fixed(Vec<Affine>),
}

/// A convolution with what follows it.
pub(crate) struct Layer {
    pub scale: Scale,
    pub activation: Activation,
    /// Channels of the result.
    pub outputs: usize,
    pub normalisation: Normalisation,
    /// 1 or 2.
    pixels_per_position: usize,
    kernel: Kernel,
}

impl Layer {
    /// `weights` are in the order output, row, column, input.
    pub(crate) fn new(
        scale: Scale,
        activation: Activation,
        [outputs, inputs]: [usize; 2],
        weights: &[i16],
        normalisation: Normalisation,
    ) -> Layer {
        // A position has two pixels where both read the same samples, and in the last layer, whose 3 outputs would leave most of a
        // group of eight idle.
        let pixels_per_position =
            if scale == Scale::Double || activation == Activation::Picture { 2 } else { 1 };
        let kernel = arrange_weights(scale, pixels_per_position, [outputs, inputs], weights);
        Layer { scale, activation, outputs, normalisation, pixels_per_position, kernel }
    }

    /// The width or height of the result, where that of the source is `source_side`.
    pub(crate) fn result_side(&self, source_side: u32) -> u32 {
        match self.scale {
            Scale::Same(_) => source_side,
            Scale::Half => source_side.div_ceil(2),
            Scale::Double => source_side * 2,
        }
    }

    /// The border that this layer reads around its source.
    pub(crate) fn border(&self) -> Border {
        match self.scale {
            Scale::Same(reach) => Border { pixels: reach, mirrored: true },
            Scale::Half => Border { pixels: 1, mirrored: true },
            // The border of the doubled picture is mirrored. Before the doubling, that is the same as repeating the edge.
            Scale::Double => Border { pixels: 1, mirrored: false },
        }
    }

    /// The source rows that this layer reads to compute `rows`, where the source has `source_height` rows.
    pub(crate) fn source_rows(&self, rows: &Range<u32>, source_height: u32) -> Range<u32> {
        let (start, end) = match self.scale {
            Scale::Same(reach) => (rows.start.saturating_sub(reach), rows.end + reach),
            Scale::Half => ((2 * rows.start).saturating_sub(1), 2 * rows.end),
            Scale::Double => (rows.start.saturating_sub(1) / 2, rows.end / 2 + 1),
        };
        start..end.min(source_height)
    }

    /// Arranges the factors and offsets of the channels for this layer's sums.
    pub(crate) fn norm(&self, channels: &[Affine]) -> Norm {
        Norm::new(channels, self.pixels_per_position, self.kernel.groups)
    }

    /// Computes row `y` and writes it to `result`. `block_source` is what [`Activation::Residual`] adds; other layers get `None`.
    /// `scratch` is only memory for the sums, which the caller keeps from row to row.
    pub(crate) fn compute_row(
        &self,
        norm: &Norm,
        source: &Rows,
        block_source: Option<&Rows>,
        y: u32,
        scratch: &mut Vec<Lanes>,
        result: &mut Rows,
    ) {
        let out = result.pixels_mut(y);
        self.compute_sums(source, y, scratch, |x, sums| {
            let samples = x * self.outputs..x * self.outputs + sums.len() * LANES;
            let added = block_source.map(|source| &source.pixels(y)[samples.clone()]);
            normalise(norm, sums, added, &mut out[samples]);
        });
        result.fill_border(y);
    }

    /// Like [`Layer::compute_row`], from sums of the whole row that are computed already.
    pub(crate) fn finish_row(
        &self,
        norm: &Norm,
        sums: &[Lanes],
        block_source: Option<&Rows>,
        y: u32,
        result: &mut Rows,
    ) {
        normalise(norm, sums, block_source.map(|source| source.pixels(y)), result.pixels_mut(y));
        result.fill_border(y);
    }

    /// Computes row `y` of the painted picture, for the last layer. `put_pixel` gets each pixel's column and its three colours.
    pub(crate) fn compute_colors(
        &self,
        norm: &Norm,
        source: &Rows,
        y: u32,
        scratch: &mut Vec<Lanes>,
        mut put_pixel: impl FnMut(usize, [i32; 3]),
    ) {
        self.compute_sums(source, y, scratch, |x, sums| {
            norm.normalise_in_place(sums);
            // A position of the last layer has two pixels of three outputs each.
            for (i, sums) in sums.iter().enumerate() {
                put_pixel(x + 2 * i, [sums[0], sums[1], sums[2]]);
                put_pixel(x + 2 * i + 1, [sums[3], sums[4], sums[5]]);
            }
        });
    }

    /// The sums of a whole picture, row after row.
    pub(crate) fn all_sums(&self, source: &Rows, scratch: &mut Vec<Lanes>) -> Vec<Lanes> {
        let (width, height) = (self.result_side(source.width) as usize, self.result_side(source.height));
        let mut all_sums =
            Vec::with_capacity(width / self.pixels_per_position * self.kernel.groups * height as usize);
        for y in 0..height {
            self.compute_sums(source, y, scratch, |_, sums| all_sums.extend_from_slice(sums));
        }
        all_sums
    }

    /// Measures each channel, for its mean and variance. `all_sums` has the sums of all `height` rows.
    pub(crate) fn moments(&self, all_sums: &[Lanes], height: u32) -> Vec<Moments> {
        let layout = SumLayout {
            groups: self.kernel.groups,
            pixels: self.pixels_per_position,
            channels: self.outputs,
        };
        Moments::of_channels(all_sums, height, layout)
    }

    /// Computes the sums of row `y` in pieces of at most [`POSITIONS_AT_ONCE`] positions. `take_sums` gets each piece, and the
    /// column of its first pixel.
    fn compute_sums(
        &self,
        source: &Rows,
        y: u32,
        sums: &mut Vec<Lanes>,
        mut take_sums: impl FnMut(usize, &mut [Lanes]),
    ) {
        let border = self.border();
        // The source rows under the kernel. The largest kernel has 9; a smaller one leaves the others empty.
        let mut rows: [&[i16]; 9] = [&[]; 9];
        let side = self.scale.kernel_side();
        for (i, row) in rows[..side].iter_mut().enumerate() {
            let (y, i) = (i64::from(y), i as i64);
            let source_y = match self.scale {
                Scale::Same(reach) => y + i - i64::from(reach),
                Scale::Half => 2 * y + i - 1,
                Scale::Double => (y + i - 1).div_euclid(2),
            };
            *row = source.row(border.inside(source_y, source.height));
        }
        // The layers with two pixels at a position have results of even width.
        let positions = self.result_side(source.width) as usize / self.pixels_per_position;
        for start in (0..positions).step_by(POSITIONS_AT_ONCE) {
            let count = POSITIONS_AT_ONCE.min(positions - start);
            sums.clear();
            sums.resize(count * self.kernel.groups, Lanes::default());
            let samples_before = start * self.kernel.step;
            let rows = rows.map(|row| row.get(samples_before..).unwrap_or_default());
            self.kernel.add_up(&rows[..side], sums);
            take_sums(start * self.pixels_per_position, sums);
        }
    }
}

/// Normalises sums for the next layer, and adds the source of the residual block if there is one.
fn normalise(norm: &Norm, sums: &[Lanes], block_source: Option<&[i16]>, out: &mut [i16]) {
    match block_source {
        None => norm.normalise_positive(sums, out),
        Some(block_source) => norm.normalise_and_add(sums, block_source, out),
    }
}
