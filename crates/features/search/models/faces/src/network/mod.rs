//! Runs the two networks. It knows only the operators that they have, and their files are checked before they are read.
//!
//! rten's own engine refuses SFace's weights, takes about twice as long as onnxruntime, and would be built for this alone.

mod convolution;
mod onnx;

use convolution::{Convolution, Finish};

/// Rows of positions, each with its channels side by side.
#[derive(Clone, Default)]
pub(crate) struct Tensor {
    pub width: usize,
    pub height: usize,
    pub channels: usize,
    pub numbers: Vec<f32>,
}

impl Tensor {
    pub(crate) fn zeros(width: usize, height: usize, channels: usize) -> Tensor {
        Tensor { width, height, channels, numbers: vec![0.0; width * height * channels] }
    }

    #[inline]
    pub(crate) fn at(&self, x: usize, y: usize) -> &[f32] {
        &self.numbers[(y * self.width + x) * self.channels..][..self.channels]
    }

    /// A tensor with as many channels, which `position` gives for each x and y.
    fn build<I: Iterator<Item = f32>>(
        &self,
        width: usize,
        height: usize,
        position: impl Fn(usize, usize) -> I,
    ) -> Tensor {
        let mut numbers = Vec::with_capacity(width * height * self.channels);
        (0..height).for_each(|y| (0..width).for_each(|x| numbers.extend(position(x, y))));
        Tensor { width, height, channels: self.channels, numbers }
    }
}

/// Its tensors have numbers: 0 is the input, and each layer makes the next.
pub(crate) struct Network {
    layers: Vec<Layer>,
    outputs: Vec<usize>,
}

struct Layer {
    operator: Operator,
    inputs: Vec<usize>,
}

enum Operator {
    Convolve(Box<Convolution>),
    Finish(Finish),
    /// The largest of each 2 × 2.
    Halve,
    Double,
    Add,
    Sigmoid,
}

impl Network {
    pub(crate) fn run(&self, input: Tensor) -> Vec<Tensor> {
        let mut tensors = vec![input];
        for (index, layer) in self.layers.iter().enumerate() {
            tensors.push(layer.run(&tensors));
            let later = &self.layers[index + 1..];
            for input in layer.inputs.iter().filter(|input| !self.outputs.contains(input)) {
                if !later.iter().any(|later| later.inputs.contains(input)) {
                    tensors[*input] = Tensor::default();
                }
            }
        }
        self.outputs.iter().map(|output| std::mem::take(&mut tensors[*output])).collect()
    }
}

impl Layer {
    fn run(&self, tensors: &[Tensor]) -> Tensor {
        let input @ &Tensor { width, height, .. } = &tensors[self.inputs[0]];
        match &self.operator {
            Operator::Convolve(convolution) => convolution.run(input),
            Operator::Finish(finish) => {
                let mut output = input.clone();
                convolution::finish(finish, &mut output.numbers);
                output
            }
            Operator::Halve => input.build(width / 2, height / 2, |x, y| {
                let larger =
                    |y| input.at(2 * x, y).iter().zip(input.at(2 * x + 1, y)).map(|(a, b)| a.max(*b));
                larger(2 * y).zip(larger(2 * y + 1)).map(|(a, b)| a.max(b))
            }),
            Operator::Double => {
                input.build(2 * width, 2 * height, |x, y| input.at(x / 2, y / 2).iter().copied())
            }
            Operator::Add => input.build(width, height, |x, y| {
                input.at(x, y).iter().zip(tensors[self.inputs[1]].at(x, y)).map(|(a, b)| a + b)
            }),
            Operator::Sigmoid => {
                input.build(width, height, |x, y| input.at(x, y).iter().map(|it| 1.0 / (1.0 + (-it).exp())))
            }
        }
    }
}
