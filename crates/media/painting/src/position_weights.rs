//! Restates the weights of a layer's convolution in the terms of [`Kernel`], once, when the layer is made.
//!
//! A layer's weights say how one result pixel follows from the square of source pixels around it. A `Kernel` knows no pixels. At
//! each *position* in a row it reads one run of samples from each source row, and gives a list of sums. A position covers one
//! result pixel or two neighbouring ones, so its run spans the source pixels that either of them reads.
//!
//! With weights u, v, w in one row of a 3 × 3 square:
//!
//! ```text
//!                  two pixels, same size     two pixels, doubled
//! source pixels    a   b   c   d             a   b     c          (doubled: a a b b c c)
//! first pixel      u   v   w   0             u   v+w   0
//! second pixel     0   u   v   w             0   u+v   w
//! ```
//!
//! So a layer that doubles its source never makes the doubled picture: weights that fall on the same source pixel are added.

use crate::kernel::Kernel;
use crate::layer::Scale;

/// The kernel for positions of `pixels` pixels. `outputs` and `inputs` are the channels of a result pixel and of a source pixel.
/// `weights` are in the order output, row, column, input.
pub(crate) fn arrange_weights(
    scale: Scale,
    pixels: usize,
    [outputs, inputs]: [usize; 2],
    weights: &[i16],
) -> Kernel {
    let side = scale.kernel_side();
    let weight = |output: usize, row: usize, column: usize, input: usize| {
        weights[((output * side + row) * side + column) * inputs + input]
    };
    // Source columns that a position reads, and columns from one position to the next.
    let (columns, step) = match scale {
        Scale::Same(_) => (side + pixels - 1, pixels),
        Scale::Half => (side, 2),
        Scale::Double => (3, 1),
    };
    let weight_at_position = |output_at_position: usize, row: usize, sample: usize| {
        let (pixel, output) = (output_at_position / outputs, output_at_position % outputs);
        let (source_column, input) = (sample / inputs, sample % inputs);
        match scale {
            Scale::Double => {
                // The first pixel's columns fall on the source pixels 0, 1, 1, and the second one's on 1, 1, 2.
                let on_this_pixel = (0..side).filter(|column| (pixel + column).div_ceil(2) == source_column);
                on_this_pixel.map(|column| weight(output, row, column, input)).sum()
            }
            // The square of the second pixel begins one source column later.
            _ => match source_column.checked_sub(pixel).filter(|column| *column < side) {
                Some(column) => weight(output, row, column, input),
                None => 0,
            },
        }
    };
    Kernel::new([outputs * pixels, side, columns * inputs], step * inputs, weight_at_position)
}
