//! Computes the *look* of a picture: the numbers that a network needs to paint this picture in one style.
//!
//! Each layer of the network normalises its channels: it moves each from the mean and the standard deviation that it has over the
//! whole picture to those that the style asks for. That is one factor and one offset for each channel. To know them, all pixels
//! must have gone through the layer. So the network first runs on a small copy of the picture, a whole layer at a time, and the
//! factors and offsets found there are the look.
//!
//! With the look fixed, a row of the real picture depends only on the rows around it, and the result is the same however the
//! picture is cut.

use crate::kernel::Lanes;
use crate::layer::{Activation, Layer, Normalisation};
use crate::network::{Network, StyleNumbers};
use crate::norm::{Affine, Norm, ONE};

/// The integer that stands for 1 in the result of the last layer; [`light`](crate::light) makes samples of it.
const PICTURE_ONE: i64 = 4096;

/// How to paint one picture in one style: the factor and the offset of each channel of each layer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Look(pub(crate) Vec<Norm>);

impl Look {
    /// `copy` is the small copy of the picture, three samples a pixel, and `size` its width and height.
    pub(crate) fn new(network: &Network, style: &StyleNumbers, size: [u32; 2], copy: &[i16]) -> Look {
        // Buffer i has all rows of the source of layer i.
        let mut buffers = network.buffers(size, |_, height| height);
        let mut scratch = Vec::new();
        for (y, row) in (0..size[1]).zip(copy.chunks_exact(3 * size[0] as usize)) {
            buffers[0].pixels_mut(y).copy_from_slice(row);
            buffers[0].fill_border(y);
        }
        let mut norms = Vec::new();
        // The style has no numbers for layers with a fixed normalisation.
        let mut style_of_layers = style.iter();
        for (i, layer) in network.layers.iter().enumerate() {
            // The result of the convolution, not yet normalised.
            let all_sums = layer.all_sums(&buffers[i], &mut scratch);
            let height = layer.result_side(buffers[i].height);
            let norm = match &layer.normalisation {
                Normalisation::Fixed(channels) => layer.norm(channels),
                Normalisation::Measured(epsilons) => {
                    let style_of_layer = style_of_layers.next().map(Vec::as_slice).unwrap_or_default();
                    layer.norm(&measure_channels(layer, &all_sums, height, epsilons, style_of_layer))
                }
            };
            // The normalised sums are the source of the next layer, if there is one.
            if layer.activation != Activation::Picture {
                let (sources, results) = buffers.split_at_mut(i + 1);
                let block_source = (layer.activation == Activation::Residual).then(|| &sources[i - 1]);
                for (y, sums) in (0..).zip(all_sums.chunks_exact(all_sums.len() / height as usize)) {
                    layer.finish_row(&norm, sums, block_source, y, &mut results[0]);
                }
            }
            norms.push(norm);
        }
        Look(norms)
    }

    /// Moves 1/2^`shift` of the way towards another look of the same style.
    pub(crate) fn approach(&mut self, other: &Look, shift: u32) {
        self.0.iter_mut().zip(&other.0).for_each(|(norm, other)| norm.approach(other, shift));
    }
}

/// The factor and the offset for each channel of a layer, from its sums for all `height` rows. `style` has the wanted deviation and
/// mean of each channel.
fn measure_channels(
    layer: &Layer,
    all_sums: &[Lanes],
    height: u32,
    epsilons: &[u64],
    style: &[[i32; 2]],
) -> Vec<Affine> {
    let one = if layer.activation == Activation::Picture { PICTURE_ONE } else { ONE };
    let moments = layer.moments(all_sums, height);
    let channels = moments.iter().zip(epsilons).zip(style);
    channels.map(|((moments, epsilon), wanted)| moments.affine(*epsilon, *wanted, one)).collect()
}
