//! Turns the graph of an ONNX file into layers. Weights become floats, and norms and activations join the layer before them.

use std::collections::HashMap;
use std::io;
use std::path::Path;

use rten_onnx::onnx::{AttributeProto, DataType, GraphProto, ModelProto, NodeProto, TensorProto};

use super::convolution::{Convolution, Finish, Window};
use super::{Layer, Network, Operator};

impl Network {
    pub(crate) fn read(path: &Path) -> io::Result<Network> {
        let graph = ModelProto::parse_buf(&std::fs::read(path)?).ok().and_then(|model| model.graph);
        graph.and_then(|graph| translate(&graph)).ok_or_else(|| io::Error::other("its network is not known"))
    }
}

fn translate(graph: &GraphProto) -> Option<Network> {
    let constants =
        graph.initializer.iter().filter_map(|it| Some((it.name.as_deref()?, Constant::read(it)?)));
    let tensors = HashMap::from([(graph.input.first()?.name.as_deref()?, 0)]);
    let mut builder = Builder { constants: constants.collect(), tensors, layers: Vec::new(), channels: 3 };
    graph.node.iter().try_for_each(|node| builder.add(node))?;
    let outputs = graph.output.iter().map(|output| builder.tensors.get(output.name.as_deref()?).copied());
    Some(Network { outputs: outputs.collect::<Option<_>>()?, layers: builder.layers })
}

struct Constant {
    /// The size of its first dimension.
    rows: usize,
    numbers: Vec<f32>,
}

impl Constant {
    /// `None` for shapes, which are not needed.
    fn read(tensor: &TensorProto) -> Option<Constant> {
        let numbers = match (tensor.data_type?, tensor.raw_data.as_ref().map(|bytes| bytes.take())) {
            (DataType::FLOAT, None) => tensor.float_data.clone(),
            (DataType::FLOAT, Some(bytes)) => {
                bytes.as_chunks().0.iter().map(|it| f32::from_le_bytes(*it)).collect()
            }
            (DataType::INT8, Some(bytes)) => bytes.iter().map(|it| f32::from(it.cast_signed())).collect(),
            _ => return None,
        };
        Some(Constant { rows: *tensor.dims.first()? as usize, numbers })
    }

    /// Each block of numbers has a scale and a zero of its own.
    fn dequantise(mut self, scales: &[f32], zeros: &[f32]) -> Constant {
        let block_length = self.numbers.len() / scales.len();
        for ((block, scale), zero) in self.numbers.chunks_mut(block_length).zip(scales).zip(zeros) {
            block.iter_mut().for_each(|number| *number = (*number - zero) * scale);
        }
        self
    }
}

struct Builder<'a> {
    /// Each is used once.
    constants: HashMap<&'a str, Constant>,
    tensors: HashMap<&'a str, usize>,
    layers: Vec<Layer>,
    /// Of the last layer.
    channels: usize,
}

impl<'a> Builder<'a> {
    fn add(&mut self, node: &'a NodeProto) -> Option<()> {
        let (kind, output) = (node.op_type.as_deref()?, node.output.first()?.as_str());
        let inputs: Vec<usize> =
            node.input.iter().filter_map(|name| self.tensors.get(name.as_str()).copied()).collect();
        let mut constants: Vec<Constant> =
            node.input.iter().filter_map(|name| self.constants.remove(name.as_str())).collect();
        match (kind, &inputs[..]) {
            ("Constant", []) => {}
            ("Reshape", []) => _ = self.constants.insert(output, constants.pop()?),
            ("DequantizeLinear", []) => {
                let [weights, scales, zeros] = <[Constant; 3]>::try_from(constants).ok()?;
                self.constants.insert(output, weights.dequantise(&scales.numbers, &zeros.numbers));
            }
            // The channels are last already, and `Gemm` is read as a convolution.
            ("Dropout" | "Flatten" | "Reshape" | "Transpose", [input]) => {
                _ = self.tensors.insert(output, *input)
            }
            _ => {
                match self.operator(kind, node, &constants) {
                    Some(operator) => self.layers.push(Layer { operator, inputs }),
                    None => extend(self.open_finish(inputs)?, kind, node, &constants)?,
                }
                self.tensors.insert(output, self.layers.len());
            }
        }
        Some(())
    }

    fn operator(&mut self, kind: &str, node: &NodeProto, constants: &[Constant]) -> Option<Operator> {
        let number = |name| {
            attribute(node, name).and_then(|it| it.ints.first().copied().or(it.i)).map(|it| it as usize)
        };
        let window = match (kind, constants) {
            ("MaxPool", _) => return Some(Operator::Halve),
            ("Resize", _) => return Some(Operator::Double),
            ("Add", []) => return Some(Operator::Add),
            ("Sigmoid", _) => return Some(Operator::Sigmoid),
            ("Conv", _) => {
                Window { side: number("kernel_shape")?, stride: number("strides")?, padding: number("pads")? }
            }
            // Its one window is all of the input.
            ("Gemm", [weights, ..]) => Window {
                side: (weights.numbers.len() / weights.rows / self.channels).isqrt(),
                stride: 1,
                padding: 0,
            },
            _ => return None,
        };
        let weights = constants.first()?;
        let mut convolution =
            Convolution::new(window, weights.rows, number("group") > Some(1), &weights.numbers);
        if let Some(biases) = constants.get(1) {
            convolution.finish.then_shift(1.0, &biases.numbers);
        }
        self.channels = weights.rows;
        Some(Operator::Convolve(Box::new(convolution)))
    }

    /// The finish to which a step after the last layer can be added.
    fn open_finish(&mut self, inputs: Vec<usize>) -> Option<&mut Finish> {
        if inputs != [self.layers.len()] {
            return None;
        }
        if !self.last_finish().is_some_and(|finish| finish.is_linear()) {
            self.layers.push(Layer { operator: Operator::Finish(Finish::new(self.channels)), inputs });
        }
        self.last_finish()
    }

    fn last_finish(&mut self) -> Option<&mut Finish> {
        match &mut self.layers.last_mut()?.operator {
            Operator::Convolve(convolution) => Some(&mut convolution.finish),
            Operator::Finish(finish) => Some(finish),
            _ => None,
        }
    }
}

fn extend(finish: &mut Finish, kind: &str, node: &NodeProto, constants: &[Constant]) -> Option<()> {
    match (kind, constants) {
        ("Sub", [shifts]) => finish.then_shift(-1.0, &shifts.numbers),
        ("Mul", [factors]) => finish.then_scale(&factors.numbers),
        ("Relu", []) => finish.then_activate(&[0.0]),
        ("PRelu", [slopes]) => finish.then_activate(&slopes.numbers),
        ("BatchNormalization", [factors, shifts, means, variances]) => {
            let epsilon = attribute(node, "epsilon")?.f?;
            let factors = factors
                .numbers
                .iter()
                .zip(&variances.numbers)
                .map(|(it, variance)| it / (variance + epsilon).sqrt());
            finish.then_shift(-1.0, &means.numbers);
            finish.then_scale(&factors.collect::<Vec<f32>>());
            finish.then_shift(1.0, &shifts.numbers);
        }
        _ => return None,
    }
    Some(())
}

fn attribute<'a>(node: &'a NodeProto, name: &str) -> Option<&'a AttributeProto> {
    node.attribute.iter().find(|attribute| attribute.name.as_deref() == Some(name))
}
