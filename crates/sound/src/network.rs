//! Loads and runs one neural network in the ONNX format, for [`Separator`](crate::Separator), by the library `rten`.
//!
//! The network is either built into the program or a user's own file. Input and output are flat lists of floats with fixed
//! [`Shapes`]; a network whose output has another shape is an error.

use std::fmt::Display;
use std::path::PathBuf;

use rten::{Model, RunOptions, Value};

use crate::{Error, Result};

/// The shapes of a network's input and output. docs/sound.md explains the dimensions.
pub(crate) struct Shapes {
    pub(crate) input: &'static [usize],
    pub(crate) output: &'static [usize],
}

/// A network that is ready to run.
pub(crate) struct Network {
    model: Model,
    shapes: &'static Shapes,
}

impl Network {
    /// Loads a network from a file, or the built-in one. That of a file is run once, with zeros, so that a wrong one is
    /// reported now and not in the middle of a song.
    pub(crate) fn load(
        file: Option<PathBuf>,
        built_in: &'static [u8],
        shapes: &'static Shapes,
    ) -> Result<Network> {
        let Some(path) = file else {
            let model = Model::load_static_slice(built_in).map_err(|error| model_error(&error))?;
            return Ok(Network { model, shapes });
        };
        let file_error =
            |error: &dyn Display| Error::Models(format!("cannot use {}: {error}", path.display()));
        let network = Network { model: Model::load_file(&path).map_err(|error| file_error(&error))?, shapes };
        let zeros = vec![0.0; shapes.input.iter().product()];
        network.run(zeros, &RunOptions::default()).map_err(|error| file_error(&error))?;
        Ok(network)
    }

    /// Runs the network once.
    pub(crate) fn run(&self, input: Vec<f32>, options: &RunOptions) -> Result<Vec<f32>> {
        let input = Value::from_shape(self.shapes.input, input).map_err(|error| model_error(&error))?;
        let output =
            self.model.run_one(input.into(), Some(options.clone())).map_err(|error| model_error(&error))?;
        let (shape, data) = output.into_shape_vec::<f32, 4>().map_err(|error| model_error(&error))?;
        let right_shape = self.shapes.output;
        match shape == *right_shape {
            true => Ok(data),
            false => {
                Err(model_error(&format!("its output has the shape {shape:?} instead of {right_shape:?}")))
            }
        }
    }
}

fn model_error(error: &dyn Display) -> Error {
    Error::Models(error.to_string())
}
