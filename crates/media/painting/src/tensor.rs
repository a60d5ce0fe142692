//! [`Tensor`]: what the small networks of [`graph`](crate::graph) compute with, and their simple operations.
//!
//! A tensor is a picture with any number of channels. A network's first tensor is made from a [`Sketch`], a small copy of the
//! real picture. The order of all additions is fixed, so that every machine gets the same floats.

use crate::sketch::Sketch;

/// Width and height of the picture that a network reads, in pixels.
pub(crate) const INPUT_SIDE: u32 = 256;

/// Numbers in rows, columns and channels.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Tensor {
    /// How many rows, columns and channels there are.
    pub size: [usize; 3],
    /// Row by row, pixel by pixel, channel by channel.
    pub data: Vec<f32>,
}

/// The input of a network: the sketch stretched to a square of [`INPUT_SIDE`] pixels a side, with samples from 0 to 1.
pub(crate) fn network_input(sketch: &Sketch) -> Tensor {
    let ([width, height], samples) = (sketch.size(), sketch.samples());
    let mut data = Vec::new();
    for y in 0..INPUT_SIDE {
        for x in 0..INPUT_SIDE {
            let pixel = y * height / INPUT_SIDE * width + x * width / INPUT_SIDE;
            let colors = &samples[3 * pixel as usize..][..3];
            data.extend(colors.iter().map(|color| f32::from(*color) / f32::from(crate::SAMPLE_MAX)));
        }
    }
    Tensor { size: [INPUT_SIDE as usize, INPUT_SIDE as usize, 3], data }
}

/// Combines two tensors number by number. If one of them has a single pixel, it is combined with each pixel of the other.
pub(crate) fn combine(a: &Tensor, b: &Tensor, function: impl Fn(f32, f32) -> f32) -> Tensor {
    let (larger, smaller) = if a.data.len() < b.data.len() { (b, a) } else { (a, b) };
    let pairs = larger.data.iter().zip(smaller.data.iter().cycle());
    Tensor { size: larger.size, data: pairs.map(|(a, b)| function(*a, *b)).collect() }
}

/// A single pixel: the mean of all pixels.
pub(crate) fn mean(source: &Tensor) -> Tensor {
    let [height, width, channels] = source.size;
    let mut sums = vec![0.0; channels];
    for pixel in source.data.chunks_exact(channels) {
        sums.iter_mut().zip(pixel).for_each(|(sum, x)| *sum += x);
    }
    let count = (height * width) as f32;
    Tensor { size: [1, 1, channels], data: sums.iter().map(|sum| sum / count).collect() }
}

/// Doubles width and height, with linear interpolation.
pub(crate) fn double(source: &Tensor) -> Tensor {
    let [height, width, channels] = source.size;
    let mut data = Vec::with_capacity(4 * source.data.len());
    // Returns the old row or column that contains a new one, and the nearest other one. They weigh 3/4 and 1/4, because the
    // middle of the new one lies a quarter of an old pixel from the middle of the first.
    let neighbours = |new: usize, side: usize| {
        let (own, is_even) = (new / 2, new.is_multiple_of(2));
        (own, if is_even { own.saturating_sub(1) } else { (own + 1).min(side - 1) })
    };
    for new_y in 0..2 * height {
        let (y, other_y) = neighbours(new_y, height);
        for new_x in 0..2 * width {
            let (x, other_x) = neighbours(new_x, width);
            let sample = |y: usize, x: usize, c: usize| source.data[(y * width + x) * channels + c];
            for c in 0..channels {
                let in_own_row = sample(y, x, c) * 0.75 + sample(y, other_x, c) * 0.25;
                let in_other_row = sample(other_y, x, c) * 0.75 + sample(other_y, other_x, c) * 0.25;
                data.push(in_own_row * 0.75 + in_other_row * 0.25);
            }
        }
    }
    Tensor { size: [2 * height, 2 * width, channels], data }
}
