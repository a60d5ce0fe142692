//! The layers of a transformer. Each takes and returns a flat list of rows, one for each token.

use std::io;

use rayon::prelude::*;
use rten_gemm::{BiasVector, GemmExecutor, GemmInputA, GemmInputB, GemmOptions, PackedBMatrix};
use rten_simd::{SimdOp as _, SimdUnaryOp as _};
use rten_tensor::Matrix;
use rten_vecmath::{ApproxGelu, Normalize, NormalizeOptions, Softmax, Sum, SumSquareSub};

use super::Weights;

/// Each head of attention sees so many numbers of a row.
const HEAD_WIDTH: usize = 64;
const NORM_EPSILON: f32 = 1e-6;

/// Positions, layers, and a last norm.
pub(super) struct Encoder {
    positions: Vec<f32>,
    layers: Vec<Layer>,
    norm: Norm,
}

struct Layer {
    attention_norm: Norm,
    attention: Attention,
    mlp_norm: Norm,
    mlp: Mlp,
}

impl Encoder {
    pub(super) fn load(weights: &Weights, tower: &str, last_norm: &str) -> io::Result<Encoder> {
        let names = (0..).map(|index| format!("{tower}.encoder.layers.{index}"));
        let names = names.take_while(|name| weights.rows(&format!("{name}.layer_norm1.bias")) > 0);
        let load_layer = |name: String| {
            Ok(Layer {
                attention_norm: Norm::load(weights, &format!("{name}.layer_norm1"))?,
                attention: Attention::load(weights, &format!("{name}.self_attn"))?,
                mlp_norm: Norm::load(weights, &format!("{name}.layer_norm2"))?,
                mlp: Mlp::load(weights, &format!("{name}.mlp"))?,
            })
        };
        Ok(Encoder {
            positions: weights.read(&format!("{tower}.embeddings.position_embedding.weight"))?,
            layers: names.map(load_layer).collect::<io::Result<_>>()?,
            norm: Norm::load(weights, &format!("{tower}.{last_norm}"))?,
        })
    }

    pub(super) fn run(&self, mut rows: Vec<f32>) -> Vec<f32> {
        add(&mut rows, &self.positions);
        for layer in &self.layers {
            let normal = layer.attention_norm.run(&rows);
            add(&mut rows, &layer.attention.run(&normal, &normal));
            let normal = layer.mlp_norm.run(&rows);
            add(&mut rows, &layer.mlp.run(&normal));
        }
        self.norm.run(&rows)
    }
}

pub(super) struct Attention {
    query: Linear,
    key: Linear,
    value: Linear,
    output: Linear,
}

impl Attention {
    fn load(weights: &Weights, name: &str) -> io::Result<Attention> {
        let load = |part| Linear::load(weights, &format!("{name}.{part}_proj"));
        Ok(Attention { query: load("q")?, key: load("k")?, value: load("v")?, output: load("out")? })
    }

    /// For a layer that has query, key and value in one tensor.
    pub(super) fn load_joined(weights: &Weights, name: &str) -> io::Result<Attention> {
        let output = Linear::load(weights, &format!("{name}.out_proj"))?;
        let width = output.bias.len();
        let load = |third: usize| {
            let read = |part| {
                weights.read_rows(&format!("{name}.in_proj_{part}"), third * width..(third + 1) * width)
            };
            io::Result::Ok(Linear::new(&read("weight")?, read("bias")?))
        };
        Ok(Attention { query: load(0)?, key: load(1)?, value: load(2)?, output })
    }

    /// Gives each of the `asking` rows a mixture of the `known` ones.
    pub(super) fn run(&self, asking: &[f32], known: &[f32]) -> Vec<f32> {
        let (queries, keys, values) = (self.query.run(asking), self.key.run(known), self.value.run(known));
        let width = self.output.bias.len();
        let (asking_count, known_count) = (asking.len() / width, known.len() / width);
        let run_head = |head: usize| {
            let [queries, keys, values] = [&queries, &keys, &values].map(|rows| {
                let shape = [rows.len() / width, HEAD_WIDTH];
                matrix(&rows[head * HEAD_WIDTH..], shape, [width, 1])
            });
            let scaled = GemmOptions { alpha: (HEAD_WIDTH as f32).sqrt().recip(), ..GemmOptions::default() };
            let mut shares = multiply(queries, GemmInputB::Unpacked(keys.transposed()), scaled);
            for row in shares.chunks_mut(known_count) {
                Softmax::new_mut(row).dispatch();
            }
            let shares = Matrix::from_data([asking_count, known_count], &shares[..]);
            multiply(shares, GemmInputB::Unpacked(values), GemmOptions::default())
        };
        let heads: Vec<Vec<f32>> = (0..width / HEAD_WIDTH).into_par_iter().map(run_head).collect();
        let mut joined = Vec::with_capacity(asking.len());
        for row in 0..asking_count {
            for head in &heads {
                joined.extend_from_slice(&head[row * HEAD_WIDTH..][..HEAD_WIDTH]);
            }
        }
        self.output.run(&joined)
    }
}

pub(super) struct Mlp {
    widen: Linear,
    narrow: Linear,
}

impl Mlp {
    pub(super) fn load(weights: &Weights, name: &str) -> io::Result<Mlp> {
        let load = |part| Linear::load(weights, &format!("{name}.{part}"));
        Ok(Mlp { widen: load("fc1")?, narrow: load("fc2")? })
    }

    pub(super) fn run(&self, rows: &[f32]) -> Vec<f32> {
        let mut wide = self.widen.run(rows);
        wide.par_chunks_mut(self.widen.bias.len()).for_each(|row| ApproxGelu {}.map_mut(row));
        self.narrow.run(&wide)
    }
}

pub(super) struct Norm {
    scale: Vec<f32>,
    bias: Vec<f32>,
}

impl Norm {
    pub(super) fn load(weights: &Weights, name: &str) -> io::Result<Norm> {
        Ok(Norm {
            scale: weights.read(&format!("{name}.weight"))?,
            bias: weights.read(&format!("{name}.bias"))?,
        })
    }

    pub(super) fn run(&self, rows: &[f32]) -> Vec<f32> {
        let (mut rows, width) = (rows.to_vec(), self.bias.len());
        for row in rows.chunks_mut(width) {
            let mean = Sum::new(row).dispatch() / width as f32;
            let variance = SumSquareSub::new(row, mean).dispatch() / width as f32;
            let options = NormalizeOptions {
                pre_scale_bias: mean,
                scale: (variance + NORM_EPSILON).sqrt().recip(),
                element_scale: Some(&self.scale),
                bias: 0.0,
                element_bias: Some(&self.bias),
            };
            Normalize::new_mut(row, options).dispatch();
        }
        rows
    }
}

pub(super) struct Linear {
    /// In the order in which the kernel reads them.
    weights: PackedBMatrix<f32>,
    bias: Vec<f32>,
}

impl Linear {
    pub(super) fn load(weights: &Weights, name: &str) -> io::Result<Linear> {
        Ok(Linear::new(&weights.read(&format!("{name}.weight"))?, weights.read(&format!("{name}.bias"))?))
    }

    /// `weights` has a row for each output.
    fn new(weights: &[f32], bias: Vec<f32>) -> Linear {
        let weights = Matrix::from_data([bias.len(), weights.len() / bias.len()], weights);
        Linear { weights: <GemmExecutor>::new().prepack_b(weights.transposed()), bias }
    }

    pub(super) fn run(&self, rows: &[f32]) -> Vec<f32> {
        let weights = GemmInputB::Packed(&self.weights);
        let rows = Matrix::from_data([rows.len() / weights.rows(), weights.rows()], rows);
        multiply(
            rows,
            weights,
            GemmOptions { bias: Some(BiasVector::Row(&self.bias)), ..GemmOptions::default() },
        )
    }
}

pub(super) fn add(rows: &mut [f32], change: &[f32]) {
    for (number, change) in rows.iter_mut().zip(change) {
        *number += change;
    }
}

fn matrix(numbers: &[f32], shape: [usize; 2], strides: [usize; 2]) -> Matrix<'_, f32> {
    Matrix::from_slice_with_strides(shape, numbers, strides).expect("the weights are checked, so shapes fit")
}

fn multiply(left: Matrix<f32>, right: GemmInputB<f32>, options: GemmOptions<f32, f32, f32>) -> Vec<f32> {
    let left = GemmInputA::Unpacked(left);
    let mut product = vec![0.0; left.rows() * right.cols()];
    <GemmExecutor>::new()
        .gemm(&mut product, left, right, options)
        .expect("the weights are checked, so shapes fit");
    product
}
