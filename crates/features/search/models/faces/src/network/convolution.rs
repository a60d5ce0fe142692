//! Convolutions, with the norm and the activation that follow them.

use multiversion::multiversion;

use super::Tensor;
use crate::matrix::PackedRows;

/// So many positions are made and finished at a time, while they are in the processor's cache.
const BAND_POSITIONS: usize = 256;
/// Numbers for each channel are repeated to about this length, since a loop over a few channels is too short to be vectorised.
const RUN_LENGTH: usize = 256;

fn repeated(of_channels: &[f32]) -> Vec<f32> {
    of_channels.repeat(RUN_LENGTH.div_ceil(of_channels.len()))
}

/// Each channel is scaled and shifted; then what is negative is multiplied by its slope.
pub(super) struct Finish {
    scales: Vec<f32>,
    shifts: Vec<f32>,
    slopes: Vec<f32>,
}

impl Finish {
    /// Changes nothing yet.
    pub(super) fn new(channels: usize) -> Finish {
        let all = |number| repeated(&vec![number; channels]);
        Finish { scales: all(1.0), shifts: all(0.0), slopes: all(1.0) }
    }

    /// Only then can more be added.
    pub(super) fn is_linear(&self) -> bool {
        self.slopes.iter().all(|slope| *slope == 1.0)
    }

    /// Here and below, a single number holds for all channels.
    pub(super) fn then_scale(&mut self, factors: &[f32]) {
        for numbers in [&mut self.scales, &mut self.shifts] {
            numbers.iter_mut().zip(factors.iter().cycle()).for_each(|(number, factor)| *number *= factor);
        }
    }

    pub(super) fn then_shift(&mut self, sign: f32, shifts: &[f32]) {
        self.shifts.iter_mut().zip(shifts.iter().cycle()).for_each(|(shift, more)| *shift += sign * more);
    }

    pub(super) fn then_activate(&mut self, slopes: &[f32]) {
        self.slopes = slopes.repeat(self.slopes.len() / slopes.len());
    }
}

#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
pub(super) fn finish(how: &Finish, positions: &mut [f32]) {
    for run in positions.chunks_mut(how.scales.len()) {
        for (((number, scale), shift), slope) in
            run.iter_mut().zip(&how.scales).zip(&how.shifts).zip(&how.slopes)
        {
            let linear = *number * scale + shift;
            *number = linear * if linear < 0.0 { *slope } else { 1.0 };
        }
    }
}

/// The square of the input that makes one position of the output.
#[derive(Clone, Copy)]
pub(super) struct Window {
    pub side: usize,
    pub stride: usize,
    /// Zeros around the input.
    pub padding: usize,
}

pub(super) struct Convolution {
    window: Window,
    outputs: usize,
    weights: Weights,
    pub finish: Finish,
}

enum Weights {
    /// Each output sees all channels. It has a row: the window's positions, each with its channels.
    Full(PackedRows),
    /// Each output sees its own channel, in a window of 3 × 3. Each position of that has a list.
    Depthwise([Vec<f32>; 9]),
}

impl Convolution {
    /// `weights` are in ONNX's order: by output, channel, row and column.
    pub(super) fn new(window: Window, outputs: usize, is_depthwise: bool, weights: &[f32]) -> Convolution {
        let (area, row_length) = (window.side * window.side, weights.len() / outputs);
        let at = |weights: &[f32], position: usize| -> Vec<f32> {
            weights[position..].iter().step_by(area).copied().collect()
        };
        let weights = if is_depthwise {
            Weights::Depthwise(std::array::from_fn(|position| repeated(&at(weights, position))))
        } else {
            let rows = weights
                .chunks(row_length)
                .flat_map(|row| (0..area).flat_map(move |position| at(row, position)));
            Weights::Full(PackedRows::new(&rows.collect::<Vec<f32>>(), row_length))
        };
        Convolution { window, outputs, weights, finish: Finish::new(outputs) }
    }

    pub(super) fn run(&self, input: &Tensor) -> Tensor {
        let Window { side, stride, padding } = self.window;
        let [width, height] = [input.width, input.height].map(|it| (it + 2 * padding - side) / stride + 1);
        let (row_length, band_rows) = (width * self.outputs, BAND_POSITIONS.div_ceil(width));
        let (mut numbers, mut padded, mut windows) =
            (Vec::with_capacity(height * row_length), Tensor::default(), Vec::new());
        for top in (0..height).step_by(band_rows) {
            let rows = band_rows.min(height - top);
            numbers.resize((top + rows) * row_length, 0.0);
            let band = &mut numbers[top * row_length..];
            self.window.pad(input, top, rows, &mut padded);
            match &self.weights {
                Weights::Depthwise(weights) => depthwise(weights, stride, &padded, band, row_length),
                Weights::Full(weights) if side == 1 && stride == 1 => weights.multiply(&padded.numbers, band),
                Weights::Full(weights) => {
                    self.window.gather(&padded, width, rows, &mut windows);
                    weights.multiply(&windows, band);
                }
            }
            finish(&self.finish, band);
        }
        Tensor { width, height, channels: self.outputs, numbers }
    }
}

impl Window {
    /// Copies what some rows of the output need of the input, with its padding.
    fn pad(self, input: &Tensor, top: usize, rows: usize, padded: &mut Tensor) {
        padded.width = input.width + 2 * self.padding;
        padded.height = (rows - 1) * self.stride + self.side;
        padded.channels = input.channels;
        padded.numbers.resize(padded.width * padded.height * padded.channels, 0.0);
        let length = input.width * input.channels;
        for (y, row) in (top * self.stride..).zip(padded.numbers.chunks_mut(padded.width * padded.channels)) {
            match y.checked_sub(self.padding).and_then(|y| input.numbers.chunks(length).nth(y)) {
                Some(source) => row[self.padding * input.channels..][..length].copy_from_slice(source),
                None => row.fill(0.0),
            }
        }
    }

    /// Lists the numbers of each window.
    fn gather(self, padded: &Tensor, width: usize, rows: usize, windows: &mut Vec<f32>) {
        windows.clear();
        for (x, y) in (0..rows).flat_map(|y| (0..width).map(move |x| (x * self.stride, y * self.stride))) {
            for row in y..y + self.side {
                let start = (row * padded.width + x) * padded.channels;
                windows.extend_from_slice(&padded.numbers[start..][..self.side * padded.channels]);
            }
        }
    }
}

#[multiversion(targets("x86_64+avx2"), dispatcher = "direct")]
fn depthwise(weights: &[Vec<f32>; 9], stride: usize, padded: &Tensor, band: &mut [f32], row_length: usize) {
    // Only without a stride do neighbours in the output come from neighbours in the input.
    let run_length = if stride == 1 { weights[0].len() } else { padded.channels };
    for (y, row) in band.chunks_mut(row_length).enumerate() {
        for (run, sums) in row.chunks_mut(run_length).enumerate() {
            for (down, [left, middle, right]) in weights.as_chunks().0.iter().enumerate() {
                let start = (y * stride + down) * padded.width * padded.channels + run * run_length * stride;
                let column = |x: usize| &padded.numbers[start + x * padded.channels..];
                let products = products(left, column(0))
                    .zip(products(middle, column(1)))
                    .zip(products(right, column(2)));
                for (sum, ((left, middle), right)) in sums.iter_mut().zip(products) {
                    *sum += left + middle + right;
                }
            }
        }
    }
}

#[inline(always)]
fn products(a: &[f32], b: &[f32]) -> impl Iterator<Item = f32> {
    a.iter().zip(b).map(|(a, b)| a * b)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_kind_gives_the_sums_of_the_definition() {
        let numbers =
            |count: usize| -> Vec<f32> { (0..count).map(|it| (it * it % 23) as f32 - 11.0).collect() };
        let input = Tensor { width: 60, height: 21, channels: 5, numbers: numbers(60 * 21 * 5) };
        for (side, stride, is_depthwise) in
            [(1, 1, false), (3, 1, false), (3, 2, false), (3, 1, true), (3, 2, true)]
        {
            let (padding, row_length) = (side / 2, side * side * if is_depthwise { 1 } else { 5 });
            let weights = numbers(5 * row_length);
            let mut convolution =
                Convolution::new(Window { side, stride, padding }, 5, is_depthwise, &weights);
            convolution.finish.then_shift(-1.0, &[0.0, 1.0, 2.0, 3.0, 4.0]);
            convolution.finish.then_scale(&[2.0]);
            convolution.finish.then_activate(&[0.5]);
            let output = convolution.run(&input);
            assert_eq!(output.numbers.len(), 60 / stride * 21_usize.div_ceil(stride) * 5);
            for (index, number) in output.numbers.iter().enumerate() {
                let (channel, x, y) = (index % 5, index / 5 % output.width, index / 5 / output.width);
                let product = |at: usize| {
                    let x = (x * stride + at % side).checked_sub(padding).filter(|x| *x < 60)?;
                    let y = (y * stride + at / side % side).checked_sub(padding).filter(|y| *y < 21)?;
                    Some(
                        weights[channel * row_length + at]
                            * input.at(x, y)[if is_depthwise { channel } else { at / side / side }],
                    )
                };
                let sum = (0..row_length).filter_map(product).sum::<f32>() - channel as f32;
                assert_eq!(*number, sum.max(2.0 * sum), "{side} {stride} {is_depthwise} at {index}");
            }
        }
    }
}
