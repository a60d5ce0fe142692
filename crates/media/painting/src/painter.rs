//! Takes the rows of a picture through the layers of a painting network, without ever holding a whole layer's result.
//!
//! Each layer has a small buffer with the newest rows of its source. To paint a row, the last layer says which rows of its
//! source it needs. Those that its buffer lacks are computed by the layer before, which first fills its own buffer in the same
//! way, and so on back to the picture:
//!
//! ```text
//! picture ─▶ buffers[0] ─layer 0─▶ buffers[1] ─layer 1─▶ … buffers[last] ─last layer─▶ painted row
//! ```
//!
//! All that the layers must know of the whole picture and of the style is in the [`Look`].

use std::ops::Range;

use crate::kernel::Lanes;
use crate::layer::{Activation, Scale};
use crate::look::Look;
use crate::network::{Network, WIDE_REACH};
use crate::rows::Rows;

/// Rows that are kept for the first and the last layer: as many as their kernels have.
const ROWS_FOR_WIDE_KERNEL: u32 = 2 * WIDE_REACH + 1;
/// Rows that are kept for the layers between: the 3 that their kernels have, and one to spare.
const ROWS_FOR_SMALL_KERNEL: u32 = 4;

/// Paints a picture row by row, from the top or from any row on.
pub struct Painter {
    network: &'static Network,
    /// The newest rows of the picture, then those of the result of each layer but the last.
    buffers: Vec<Rows>,
    /// The row below the one that was painted last. What is in the buffers can be used again only for this one.
    next_row: u32,
    /// Memory for the sums of a convolution, which all layers use in turn.
    scratch: Vec<Lanes>,
}

impl Painter {
    pub(crate) fn new(network: &'static Network, size: [u32; 2]) -> Painter {
        let buffers = network.buffers(size, |layer, _| match layer.scale {
            Scale::Same(WIDE_REACH) => ROWS_FOR_WIDE_KERNEL,
            _ => ROWS_FOR_SMALL_KERNEL,
        });
        Painter { network, buffers, next_row: 0, scratch: Vec::new() }
    }

    /// Paints row `y` into `out`.
    ///
    /// `read_row` must write a row of the picture: red, green and blue of each pixel, up to `SAMPLE_MAX`.
    /// It is called for the rows of [`Style::source_rows`](crate::Style::source_rows), and only once for each if the rows are
    /// painted from top to bottom.
    pub fn paint_row(
        &mut self,
        look: &Look,
        y: u32,
        read_row: &mut dyn FnMut(u32, &mut [i16]),
        out: &mut [[u16; 3]],
    ) {
        if y != self.next_row {
            self.buffers.iter_mut().for_each(Rows::clear);
        }
        self.next_row = y + 1;
        let last = self.network.layers.len() - 1;
        let layer = &self.network.layers[last];
        let needed_rows = layer.source_rows(&(y..y + 1), self.buffers[last].height);
        self.fill_buffer(last, look, needed_rows, read_row);
        layer.compute_colors(&look.0[last], &self.buffers[last], y, &mut self.scratch, |x, colors| {
            // The halving layers round up, so the result can be up to 3 pixels wider than the picture.
            if let Some(pixel) = out.get_mut(x) {
                *pixel = colors.map(crate::light::logistic);
            }
        });
    }

    /// Computes the rows `rows` that layer `i` reads, as far as they are not in its buffer yet.
    fn fill_buffer(
        &mut self,
        i: usize,
        look: &Look,
        rows: Range<u32>,
        read_row: &mut dyn FnMut(u32, &mut [i16]),
    ) {
        for y in self.buffers[i].missing_rows(&rows) {
            // The first layer reads the picture, each other one the result of the layer before it.
            let Some(layer_before) = i.checked_sub(1) else {
                read_row(y, self.buffers[0].pixels_mut(y));
                self.buffers[0].fill_border(y);
                continue;
            };
            let source_height = self.buffers[layer_before].height;
            let needed_rows = self.network.layers[layer_before].source_rows(&(y..y + 1), source_height);
            self.fill_buffer(layer_before, look, needed_rows, read_row);
            self.compute_row(layer_before, look, y);
        }
    }

    /// Computes row `y` of the result of layer `i` into the next layer's buffer. The rows that it reads must be in its own.
    fn compute_row(&mut self, i: usize, look: &Look, y: u32) {
        let layer = &self.network.layers[i];
        let (sources, results) = self.buffers.split_at_mut(i + 1);
        // The second layer of a residual block adds what the first one read.
        let block_source = (layer.activation == Activation::Residual).then(|| &sources[i - 1]);
        layer.compute_row(&look.0[i], &sources[i], block_source, y, &mut self.scratch, &mut results[0]);
    }
}
