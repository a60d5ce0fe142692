//! The convolutions of the networks that [`graph`](crate::graph) runs in floats. (The networks that paint have their own, in
//! integers.)
//!
//! Each channel of a result pixel is an *output*: a bias, plus a weighted sum of the source pixels under a square kernel. The
//! channels of the source are the *inputs*. Each sum is added up in a fixed order, so every machine gets the same floats.

use multiversion::multiversion;

use crate::tensor::Tensor;
use crate::weights::NumberReader;

/// The shape and the weights of one convolution.
pub(crate) struct Convolution {
    /// Channels of the result.
    outputs: usize,
    /// Channels that each output reads; 1 if `depthwise`.
    inputs: usize,
    /// Rows and columns of the kernel.
    side: usize,
    /// By how many source pixels the kernel moves from one result pixel to the next.
    stride: usize,
    /// Zeros around the picture: rows above and columns to the left, then rows below and columns to the right.
    pads: [usize; 2],
    /// Depthwise: each output reads only the channel of its own number.
    depthwise: bool,
    /// Transposed: each pixel becomes `side` by `side` pixels.
    transposed: bool,
    /// One for each output.
    bias: Vec<f32>,
    /// By row, column, input and output.
    weights: Vec<f32>,
}

impl Convolution {
    /// Reads its shape (u16), a factor and a bias for each output (f32), and the weights. A weight has `N` bytes in the file: an
    /// integer, which `weight_from_bytes` reads, and which is multiplied by the factor of its output.
    pub(crate) fn read<const N: usize>(
        file: &mut NumberReader<'_>,
        transposed: bool,
        weight_from_bytes: impl Fn([u8; N]) -> f32,
    ) -> Convolution {
        let [outputs, inputs, side, stride, pad_before, pad_after, depthwise] =
            std::array::from_fn(|_| file.take_u16());
        let scales = file.take(outputs, f32::from_le_bytes);
        let bias = file.take(outputs, f32::from_le_bytes);
        let mut weights = file.take(side * side * inputs * outputs, weight_from_bytes);
        for weights in weights.chunks_exact_mut(outputs) {
            weights.iter_mut().zip(&scales).for_each(|(weight, scale)| *weight *= scale);
        }
        Convolution {
            outputs,
            inputs,
            side,
            stride,
            pads: [pad_before, pad_after],
            depthwise: depthwise == 1,
            transposed,
            bias,
            weights,
        }
    }

    /// Convolves `source`.
    pub(crate) fn run(&self, source: &Tensor) -> Tensor {
        let [height, width, _] = source.size;
        let result_side = |side: usize| match self.transposed {
            true => side * self.side,
            false => (side + self.pads[0] + self.pads[1] - self.side) / self.stride + 1,
        };
        let size = [result_side(height), result_side(width), self.outputs];
        let mut result = Tensor { size, data: vec![0.0; size.iter().product()] };
        match self.transposed {
            true => convolve_transposed(self, source, &mut result),
            false => convolve(self, source, &mut result),
        }
        result
    }

    /// The weights at one place of the kernel, by input and output.
    #[inline(always)]
    fn weights_at(&self, row: usize, column: usize) -> &[f32] {
        let len = self.inputs * self.outputs;
        &self.weights[(row * self.side + column) * len..][..len]
    }
}

/// The ordinary convolution. AVX2 works on more outputs at once, but each output is still added up in the same order: by row,
/// column and input.
#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
fn convolve(convolution: &Convolution, source: &Tensor, result: &mut Tensor) {
    let ([height, width, channels], [_, result_width, _]) = (source.size, result.size);
    for (i, out) in result.data.chunks_exact_mut(convolution.outputs).enumerate() {
        let (result_y, result_x) = (i / result_width, i % result_width);
        let (top, left) = (result_y * convolution.stride, result_x * convolution.stride);
        out.copy_from_slice(&convolution.bias);
        for row in 0..convolution.side {
            // Positions above and to the left of the picture wrap around to huge numbers, and so are outside as well.
            let y = (top + row).wrapping_sub(convolution.pads[0]);
            for column in 0..convolution.side {
                let x = (left + column).wrapping_sub(convolution.pads[0]);
                if y >= height || x >= width {
                    continue;
                }
                let pixel = &source.data[(y * width + x) * channels..][..channels];
                let weights = convolution.weights_at(row, column);
                if convolution.depthwise {
                    for ((out, input), weight) in out.iter_mut().zip(pixel).zip(weights) {
                        *out += input * weight;
                    }
                } else {
                    for (input, weights) in pixel.iter().zip(weights.chunks_exact(convolution.outputs)) {
                        for (out, weight) in out.iter_mut().zip(weights) {
                            *out += input * weight;
                        }
                    }
                }
            }
        }
    }
}

/// A transposed convolution whose stride is the side of its kernel: each pixel becomes a square of pixels of its own.
fn convolve_transposed(convolution: &Convolution, source: &Tensor, result: &mut Tensor) {
    let ([_, width, channels], [_, result_width, _]) = (source.size, result.size);
    let side = convolution.side;
    for (i, out) in result.data.chunks_exact_mut(convolution.outputs).enumerate() {
        let (y, x) = (i / result_width, i % result_width);
        let pixel = &source.data[(y / side * width + x / side) * channels..][..channels];
        let weights = convolution.weights_at(y % side, x % side);
        out.copy_from_slice(&convolution.bias);
        for (input, weights) in pixel.iter().zip(weights.chunks_exact(convolution.outputs)) {
            for (out, weight) in out.iter_mut().zip(weights) {
                *out += input * weight;
            }
        }
    }
}
