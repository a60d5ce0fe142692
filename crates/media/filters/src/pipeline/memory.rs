//! [`Memory`]: what a step of a recipe keeps from one band of rows to the next.
//!
//! A picture is filtered in bands of a few rows, and neighbouring bands need many of the same intermediate results. Each thread
//! has one `Memory` for each step ([`bands`](crate::bands)) and passes it to the step's filter with every band. It only saves
//! time: an empty one gives the same pixels. Most filters ignore it.

use crate::blur::FirstPassRows;
use crate::blur_sample::BlurSample;

/// Intermediate results of the last band. `T` is the type of the picture's samples, `u8` or `u16`.
#[derive(Default)]
pub(crate) struct Memory<T: BlurSample> {
    /// For `style`: holds the newest rows of each layer of its neural network.
    pub painter: Option<painting::Painter>,
    /// For a Gaussian blur of a picture without alpha: the rows that are blurred horizontally already.
    pub plain: FirstPassRows<T>,
    /// The same for a picture with alpha. Its colours are multiplied by alpha first, which always gives 16 bits.
    pub premultiplied: FirstPassRows<u16>,
}
