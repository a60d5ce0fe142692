//! Reads tensors of 32-bit floats from a file in the format safetensors: the length of a header, the header in JSON, and the data.

use std::collections::HashMap;
use std::fs::File;
use std::io::{self, Read as _};
use std::ops::Range;
use std::path::Path;

use serde::Deserialize;

const FLOAT_BYTES: usize = size_of::<f32>();

/// An open file of weights, whose checksum was found right.
pub(crate) struct Weights {
    file: File,
    data_start: u64,
    tensors: HashMap<String, Tensor>,
}

/// The entry `__metadata__` has none of these fields.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Tensor {
    shape: Vec<usize>,
    data_offsets: [u64; 2],
}

impl Weights {
    pub(crate) fn open(path: &Path) -> io::Result<Weights> {
        let (mut file, mut length) = (File::open(path)?, [0; 8]);
        file.read_exact(&mut length)?;
        let mut header = Vec::new();
        (&file).take(u64::from_le_bytes(length)).read_to_end(&mut header)?;
        let data_start = (length.len() + header.len()) as u64;
        Ok(Weights { file, data_start, tensors: serde_json::from_slice(&header)? })
    }

    /// The size of a tensor's first dimension; 0 if there is no such tensor.
    pub(super) fn rows(&self, name: &str) -> usize {
        self.tensors.get(name).and_then(|tensor| tensor.shape.first().copied()).unwrap_or(0)
    }

    pub(super) fn read(&self, name: &str) -> io::Result<Vec<f32>> {
        self.read_rows(name, 0..self.rows(name))
    }

    pub(super) fn read_rows(&self, name: &str, rows: Range<usize>) -> io::Result<Vec<f32>> {
        let tensor = self.tensors.get(name).ok_or_else(|| io::Error::other(format!("it has no {name}")))?;
        let row_bytes = tensor.shape.iter().skip(1).product::<usize>() * FLOAT_BYTES;
        let start = self.data_start + tensor.data_offsets[0] + (rows.start * row_bytes) as u64;
        let mut bytes = vec![0; rows.len() * row_bytes];
        platform::disk::read_exact_at(&self.file, &mut bytes, start)?;
        Ok(bytes.as_chunks::<FLOAT_BYTES>().0.iter().map(|float| f32::from_le_bytes(*float)).collect())
    }
}
