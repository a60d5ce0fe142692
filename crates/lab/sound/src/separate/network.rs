//! Loads and runs one neural network in the ONNX format, for [`Separator`](crate::Separator), by the library `rten`.
//!
//! The network is either built into the program or a user's own file. Input and outputs are flat lists of floats with fixed
//! [`Shapes`]; a network whose output has another shape is an error.

use std::fmt::Display;
use std::path::PathBuf;

use rten::{Model, NodeId, RunOptions, Value};

use crate::{Error, Result};

/// The shapes of a network's input and outputs. docs/lab/sound.md explains the dimensions.
pub(super) struct Shapes {
    pub(super) input: &'static [usize],
    /// Of each output.
    pub(super) output: &'static [usize],
    /// A name for each output. If the network's outputs have other names, their order counts.
    pub(super) output_names: &'static [&'static str],
}

/// A network that is ready to run.
pub(super) struct Network {
    model: Model,
    shapes: &'static Shapes,
    is_built_in: bool,
}

impl Network {
    pub(super) fn built_in(bytes: &'static [u8], shapes: &'static Shapes) -> Result<Network> {
        let model = Model::load_static_slice(bytes).map_err(|error| model_error(&error))?;
        Ok(Network { model, shapes, is_built_in: true })
    }

    /// Loads a user's network. It is run once, with zeros, so that a wrong one is reported now and not in the middle of a song.
    pub(super) fn load_file(path: PathBuf, shapes: &'static Shapes) -> Result<Network> {
        let file_error =
            |error: &dyn Display| Error::Models(format!("cannot use {}: {error}", path.display()));
        let model = Model::load_file(&path).map_err(|error| file_error(&error))?;
        let network = Network { model, shapes, is_built_in: false };
        let zeros = vec![0.0; shapes.input.iter().product()];
        network.run(zeros, &RunOptions::default()).map_err(|error| file_error(&error))?;
        Ok(network)
    }

    pub(super) fn is_built_in(&self) -> bool {
        self.is_built_in
    }

    /// Runs the network once, and returns an output for each of [`Shapes::output_names`].
    pub(super) fn run(&self, input: Vec<f32>, options: &RunOptions) -> Result<Vec<Vec<f32>>> {
        let input = Value::from_shape(self.shapes.input, input).map_err(|error| model_error(&error))?;
        let input_id = self.model.input_ids().first().ok_or_else(|| model_error(&"it has no input"))?;
        let outputs =
            self.model.run(vec![(*input_id, input.into())], &self.output_ids()?, Some(options.clone()));
        let read_output = |output: Value| {
            let (shape, data) = output.into_shape_vec::<f32, 4>().map_err(|error| model_error(&error))?;
            let right_shape = self.shapes.output;
            match shape == *right_shape {
                true => Ok(data),
                false => Err(model_error(&format!(
                    "its output has the shape {shape:?} instead of {right_shape:?}"
                ))),
            }
        };
        outputs.map_err(|error| model_error(&error))?.into_iter().map(read_output).collect()
    }

    fn output_ids(&self) -> Result<Vec<NodeId>> {
        let (ids, names) = (self.model.output_ids(), self.shapes.output_names);
        let Some(first_ids) = ids.get(..names.len()) else {
            return Err(model_error(&format!("it needs {} outputs and has {}", names.len(), ids.len())));
        };
        let named_id = |name: &&str| self.model.find_node(name).filter(|id| first_ids.contains(id));
        Ok(names.iter().map(named_id).collect::<Option<_>>().unwrap_or_else(|| first_ids.to_vec()))
    }
}

fn model_error(error: &dyn Display) -> Error {
    Error::Models(error.to_string())
}
