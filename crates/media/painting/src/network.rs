//! A network that paints: which layers it has, and how they are read from a file.
//!
//! It is the image transformation network of Johnson and others, in the small form for phones. Each [`Layer`] is a convolution:
//!
//! | layers | kernel | size of the result |
//! |---|---|---|
//! | 1 | 9 × 9 | that of the picture |
//! | 2 | 3 × 3 | halved by each |
//! | 2 for each *residual block* | 3 × 3 | a quarter of each side; the block's source is added to its result |
//! | 2 | 3 × 3 | doubled by each |
//! | 1 | 9 × 9 | that of the picture, in red, green and blue |
//!
//! After the convolution, a layer *normalises* each channel to the mean and the standard deviation that the style asks for. What it
//! needs for that is measured once for a picture ([`Look`](crate::Look)). Then a [`Painter`](crate::Painter) takes the picture's
//! rows through the layers.

use std::ops::Range;

use crate::layer::{Activation, Layer, Normalisation, Scale};
use crate::norm::Affine;
use crate::rows::Rows;
use crate::weights::NumberReader;

/// How far the kernels of the first and the last layer reach from their middle, in pixels.
pub(crate) const WIDE_REACH: u32 = 4;

/// How many layers a network has, and how many channels the result of each.
pub(crate) struct NetworkShape {
    /// Channels of the first three layers. Those of the residual blocks have as many as the third.
    pub first: [usize; 3],
    /// Number of residual blocks.
    pub blocks: usize,
    /// Channels of the two layers that double the size. The last layer of all has three: red, green and blue.
    pub last: [usize; 2],
    /// Whether the first three layers are normalised for each picture, as all others are.
    pub first_normalised: bool,
}

/// A network with its weights.
pub(crate) struct Network {
    pub layers: Vec<Layer>,
}

/// A style as the network needs it: for each normalised layer the deviation and the mean of each channel, with 16 bits after
/// the point.
pub(crate) type StyleNumbers = Vec<Vec<[i32; 2]>>;

impl Network {
    /// Reads the weights; [`weights`](crate::weights) describes the files. After each layer that is normalised for each
    /// picture, `read_styles` reads what the file has about styles there; it gets the layer's number of channels.
    pub(crate) fn read(
        shape: &NetworkShape,
        file: &mut NumberReader<'_>,
        mut read_styles: impl FnMut(&mut NumberReader<'_>, usize),
    ) -> Network {
        let mut layers = Vec::new();
        let mut inputs = 3;
        let mut read_layer = |scale: Scale, activation, outputs: usize| {
            let side = scale.kernel_side();
            let weights = file.take(outputs * side * side * inputs, i16::from_le_bytes);
            let is_first = layers.len() < shape.first.len();
            let normalisation = if is_first && !shape.first_normalised {
                let factors = file.take(outputs, i32::from_le_bytes);
                let offsets = file.take(outputs, i64::from_le_bytes);
                let channels = factors.into_iter().zip(offsets);
                Normalisation::Fixed(channels.map(|(factor, offset)| Affine { factor, offset }).collect())
            } else {
                let epsilons = file.take(outputs, u64::from_le_bytes);
                read_styles(file, outputs);
                Normalisation::Measured(epsilons)
            };
            layers.push(Layer::new(scale, activation, [outputs, inputs], &weights, normalisation));
            inputs = outputs;
        };
        read_layer(Scale::Same(WIDE_REACH), Activation::Positive, shape.first[0]);
        read_layer(Scale::Half, Activation::Positive, shape.first[1]);
        read_layer(Scale::Half, Activation::Positive, shape.first[2]);
        for _ in 0..shape.blocks {
            read_layer(Scale::Same(1), Activation::Positive, shape.first[2]);
            read_layer(Scale::Same(1), Activation::Residual, shape.first[2]);
        }
        read_layer(Scale::Double, Activation::Positive, shape.last[0]);
        read_layer(Scale::Double, Activation::Positive, shape.last[1]);
        read_layer(Scale::Same(WIDE_REACH), Activation::Picture, 3);
        Network { layers }
    }

    /// A buffer for the source of each layer: first for the picture, whose width and height are `size`, then for the result of each
    /// layer but the last. `rows_kept` says for how many rows there is room; it gets the layer that reads them, and their height.
    pub(crate) fn buffers(&self, mut size: [u32; 2], rows_kept: impl Fn(&Layer, u32) -> u32) -> Vec<Rows> {
        let mut channels = 3;
        let mut buffers = Vec::new();
        for layer in &self.layers {
            buffers.push(Rows::new(size, channels, layer.border(), rows_kept(layer, size[1])));
            size = size.map(|side| layer.result_side(side));
            channels = layer.outputs;
        }
        buffers
    }

    /// The rows of a picture of `height` rows on which the painted rows `rows` depend.
    pub(crate) fn source_rows(&self, height: u32, rows: Range<u32>) -> Range<u32> {
        // The height of the picture, then that of each layer's result.
        let mut heights = vec![height];
        for (i, layer) in self.layers.iter().enumerate() {
            heights.push(layer.result_side(heights[i]));
        }
        let layers = self.layers.iter().zip(heights).rev();
        layers.fold(rows, |rows, (layer, source_height)| layer.source_rows(&rows, source_height))
    }
}
