//! Runs the small networks that look at a picture: one describes its style, one finds a person. Each reads a picture of a fixed
//! size.
//!
//! They compute with floats and still give the same result on every machine: each sum is added up in a fixed order,
//! multiplications and additions are not fused, and no function of the C library is used.
//!
//! A network is a list of operations on *tensors*: pictures with any number of channels. Tensor 0 is the picture, tensor n the
//! result of the n-th operation. The list comes from a little-endian file that `scripts/assets/painting_weights.py` writes. There an
//! operation is a code and the numbers of the tensors that it reads (all u16); a [`Convolution`] is followed by its weights.

use crate::convolution::Convolution;
use crate::light;
use crate::tensor::{Tensor, combine, double, mean};
use crate::weights::NumberReader;

/// A network: its operations, in order. The last one gives the result.
pub(crate) struct Graph {
    operations: Vec<Operation>,
    /// For each tensor the last operation that reads it. After that the tensor's memory is freed.
    last_readers: Vec<usize>,
}

impl Graph {
    /// Reads a whole file. Its weights have `N` bytes each, which `weight_from_bytes` turns into a float.
    pub(crate) fn read<const N: usize>(
        file: &mut NumberReader<'_>,
        weight_from_bytes: impl Fn([u8; N]) -> f32 + Copy,
    ) -> Graph {
        let mut operations = Vec::new();
        while !file.is_empty() {
            operations.push(Operation::read(file, weight_from_bytes));
        }
        let mut last_readers = vec![0; operations.len() + 1];
        for (i, operation) in operations.iter().enumerate() {
            for source in operation.sources() {
                last_readers[source] = i;
            }
        }
        Graph { operations, last_readers }
    }

    /// Runs all operations on a picture and returns the result of the last one.
    pub(crate) fn run(&self, picture: Tensor) -> Tensor {
        let mut tensors = vec![picture];
        for (i, operation) in self.operations.iter().enumerate() {
            let result = match operation {
                Operation::Convolve(source, convolution) => convolution.run(&tensors[*source]),
                Operation::Map(source, function) => {
                    let source = &tensors[*source];
                    Tensor { size: source.size, data: source.data.iter().map(|x| function(*x)).collect() }
                }
                Operation::Add([a, b]) => combine(&tensors[*a], &tensors[*b], |a, b| a + b),
                Operation::Multiply([a, b]) => combine(&tensors[*a], &tensors[*b], |a, b| a * b),
                Operation::Mean(source) => mean(&tensors[*source]),
                Operation::Double(source) => double(&tensors[*source]),
            };
            for source in operation.sources() {
                if self.last_readers[source] == i {
                    tensors[source].data = Vec::new();
                }
            }
            tensors.push(result);
        }
        tensors.pop().expect("a network has operations")
    }
}

/// An operation of a network. Each `usize` is the number of a tensor that the operation reads.
enum Operation {
    Convolve(usize, Convolution),
    /// Applies a function to each number.
    Map(usize, fn(f32) -> f32),
    Add([usize; 2]),
    /// Multiplies number by number. If one tensor has a single pixel, that pixel multiplies each pixel of the other.
    Multiply([usize; 2]),
    /// One pixel: the mean of all pixels.
    Mean(usize),
    /// Doubles width and height, with linear interpolation.
    Double(usize),
}

impl Operation {
    /// Reads the next operation of a file.
    fn read<const N: usize>(
        file: &mut NumberReader<'_>,
        weight_from_bytes: impl Fn([u8; N]) -> f32,
    ) -> Operation {
        let code = file.take_u16();
        let source = file.take_u16();
        match code {
            0 | 1 => {
                let transposed = code == 1;
                Operation::Convolve(source, Convolution::read(file, transposed, weight_from_bytes))
            }
            // ReLU.
            2 => Operation::Map(source, |x| x.max(0.0)),
            // Hard swish.
            3 => Operation::Map(source, |x| x * (x * (1.0 / 6.0) + 0.5).clamp(0.0, 1.0)),
            // The logistic function, from a table of integers.
            4 => Operation::Map(source, |x| {
                f32::from(light::logistic((x * light::ONE as f32) as i32)) / 65_535.0
            }),
            5 => Operation::Add([source, file.take_u16()]),
            6 => Operation::Multiply([source, file.take_u16()]),
            7 => Operation::Mean(source),
            8 => Operation::Double(source),
            // ReLU6.
            9 => Operation::Map(source, |x| x.clamp(0.0, 6.0)),
            _ => unreachable!("the files have no other operations"),
        }
    }

    /// The tensors that the operation reads, twice the same if there is only one.
    fn sources(&self) -> [usize; 2] {
        match self {
            Operation::Add(sources) | Operation::Multiply(sources) => *sources,
            Operation::Convolve(source, _)
            | Operation::Map(source, _)
            | Operation::Mean(source)
            | Operation::Double(source) => [*source; 2],
        }
    }
}
