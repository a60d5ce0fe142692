//! A model for tests, which knows four colours. It has the files and the layers of SigLIP, so it is fetched, checked and run by the
//! same code; but it is narrow, has one layer a tower, and its weights are set by rule. `CALOTYPE_TEST_MODEL=ID` chooses it.
//!
//! Each token carries a few *features*, each as two numbers of opposite sign, so that the mean of a row is zero. One feature is
//! constant and so large that it alone sets the variance. Thus the norms change nothing, and the layers can be reasoned about.

use std::io;
use std::ops::Range;
use std::path::Path;

use serde_json::{Map, Value, json};

use crate::edition::{TOKENIZER, WEIGHTS};
use crate::network::{PATCH_PIXELS, PATCHES, TEXT_TOKENS};

/// The words, with their red, green and blue.
const COLOURS: [(&str, [f32; 3]); 4] =
    [("red", [1., -1., -1.]), ("green", [-1., 1., -1.]), ("blue", [-1., -1., 1.]), ("yellow", [1., 1., -1.])];
/// The special tokens and those of bytes.
const FIRST_WORD: usize = 259;

const WIDTH: usize = 64;
const LARGE: f32 = 1000.0;

// The features.
const CONSTANT: usize = 0;
const RGB: Range<usize> = 1..4;
const COLOUR: Range<usize> = 4..8;
/// These two give a direction also to what has no colour.
const IS_PICTURE: usize = 8;
const IS_TEXT: usize = 9;

/// The names and contents of the model's files.
pub fn files() -> [(&'static str, Vec<u8>); 2] {
    let mut weights = Tensors::default();
    picture_tower(&mut weights);
    text_tower(&mut weights);
    [(TOKENIZER, tokenizer()), (WEIGHTS, weights.into_file())]
}

/// Writes them into a folder, which is made if need be.
pub fn write(folder: &Path) -> io::Result<()> {
    std::fs::create_dir_all(folder)?;
    files().into_iter().try_for_each(|(name, content)| std::fs::write(folder.join(name), content))
}

fn tokenizer() -> Vec<u8> {
    let words = COLOURS.iter().map(|(word, _)| format!("▁{word}"));
    let letters = ('a'..='z').chain(['▁']).map(String::from);
    let pieces = std::iter::repeat_n(String::new(), FIRST_WORD).chain(words).chain(letters);
    let vocab: Vec<_> = pieces.map(|piece| (piece, -1.0)).collect();
    json!({ "model": { "vocab": vocab } }).to_string().into_bytes()
}

/// Finds the colour of each patch, and takes the mean of all.
fn picture_tower(tensors: &mut Tensors) {
    let mut mean_of_patch = Table::new(WIDTH, 3 * PATCH_PIXELS);
    for sample in 0..3 * PATCH_PIXELS {
        mean_of_patch.set_output(RGB.start + sample / PATCH_PIXELS, sample, 1.0 / PATCH_PIXELS as f32);
    }
    tensors.linear("vision_model.embeddings.patch_embedding", mean_of_patch, row(&[]));
    tensors.encoder("vision_model", PATCHES, "post_layernorm");

    // A colour counts where its product with the patch is over 1.5. That of its neighbours is at most 1.
    let (mut detect, mut count) = (Table::square(), Table::square());
    for (index, (_, rgb)) in COLOURS.iter().enumerate() {
        for (feature, sign) in RGB.zip(rgb) {
            detect.set(index, 2 * feature, 8.0 * sign);
        }
        count.set_output(COLOUR.start + index, index, 0.5);
    }
    let layer = "vision_model.encoder.layers.0";
    tensors.attention(layer, Table::square());
    tensors.linear(&format!("{layer}.mlp.fc1"), detect, vec![8.0 * -1.5; WIDTH]);
    tensors.linear(&format!("{layer}.mlp.fc2"), count, row(&[]));

    let pass = Table::passing(RGB.start..COLOUR.end);
    let joined = [vec![0.0; 2 * WIDTH * WIDTH], pass.numbers.clone()].concat();
    tensors.add("vision_model.head.probe", &[1, 1, WIDTH], &row(&[]));
    tensors.add("vision_model.head.attention.in_proj_weight", &[3 * WIDTH, WIDTH], &joined);
    tensors.add("vision_model.head.attention.in_proj_bias", &[3 * WIDTH], &[0.0; 3 * WIDTH]);
    tensors.linear("vision_model.head.attention.out_proj", pass, row(&[(IS_PICTURE, 0.5)]));
    tensors.norm("vision_model.head.layernorm");
    tensors.idle_mlp("vision_model.head");
}

/// Gives the last token the mean of all words.
fn text_tower(tensors: &mut Tensors) {
    let words = COLOUR.flat_map(|feature| row(&[(feature, TEXT_TOKENS as f32)]));
    let mut table = vec![0.0; FIRST_WORD * WIDTH];
    table.extend(words);
    table.resize(table.len() + ('a'..='z').chain(['▁']).count() * WIDTH, 0.0);
    tensors.add("text_model.embeddings.token_embedding.weight", &[table.len() / WIDTH, WIDTH], &table);
    tensors.encoder("text_model", TEXT_TOKENS, "final_layer_norm");
    tensors.attention("text_model.encoder.layers.0", Table::passing(COLOUR));
    tensors.idle_mlp("text_model.encoder.layers.0");
    tensors.linear("text_model.head", Table::passing(COLOUR), row(&[(IS_TEXT, 0.1)]));
}

/// The numbers of a token with these features.
fn row(features: &[(usize, f32)]) -> Vec<f32> {
    let mut column = Table::new(WIDTH, 1);
    for &(feature, value) in features {
        column.set_output(feature, 0, value);
    }
    column.numbers
}

/// The weights of a linear layer, with a row for each output.
#[derive(Clone)]
struct Table {
    inputs: usize,
    numbers: Vec<f32>,
}

impl Table {
    fn new(outputs: usize, inputs: usize) -> Table {
        Table { inputs, numbers: vec![0.0; outputs * inputs] }
    }

    fn square() -> Table {
        Table::new(WIDTH, WIDTH)
    }

    /// Lets these features through, and no others.
    fn passing(features: Range<usize>) -> Table {
        let mut table = Table::square();
        features.for_each(|feature| table.set_output(feature, 2 * feature, 1.0));
        table
    }

    fn set(&mut self, output: usize, input: usize, weight: f32) {
        self.numbers[output * self.inputs + input] = weight;
    }

    fn set_output(&mut self, feature: usize, input: usize, weight: f32) {
        self.set(2 * feature, input, weight);
        self.set(2 * feature + 1, input, -weight);
    }
}

/// A file in the format safetensors.
#[derive(Default)]
struct Tensors {
    header: Map<String, Value>,
    data: Vec<u8>,
}

impl Tensors {
    fn add(&mut self, name: &str, shape: &[usize], numbers: &[f32]) {
        let start = self.data.len();
        self.data.extend(numbers.iter().flat_map(|number| number.to_le_bytes()));
        let entry = json!({ "dtype": "F32", "shape": shape, "data_offsets": [start, self.data.len()] });
        self.header.insert(name.to_owned(), entry);
    }

    fn linear(&mut self, name: &str, table: Table, bias: Vec<f32>) {
        self.add(&format!("{name}.weight"), &[bias.len(), table.inputs], &table.numbers);
        self.add(&format!("{name}.bias"), &[bias.len()], &bias);
    }

    fn norm(&mut self, name: &str) {
        let deviation = LARGE * (2.0 / WIDTH as f32).sqrt();
        self.add(&format!("{name}.weight"), &[WIDTH], &[deviation; WIDTH]);
        self.add(&format!("{name}.bias"), &[WIDTH], &row(&[]));
    }

    /// The positions and norms of a tower.
    fn encoder(&mut self, tower: &str, tokens: usize, last_norm: &str) {
        let positions = row(&[(CONSTANT, LARGE)]).repeat(tokens);
        self.add(&format!("{tower}.embeddings.position_embedding.weight"), &[tokens, WIDTH], &positions);
        for norm in ["encoder.layers.0.layer_norm1", "encoder.layers.0.layer_norm2", last_norm] {
            self.norm(&format!("{tower}.{norm}"));
        }
    }

    /// Attends to all tokens alike.
    fn attention(&mut self, layer: &str, pass: Table) {
        for (part, table) in
            [("q", Table::square()), ("k", Table::square()), ("v", pass.clone()), ("out", pass)]
        {
            self.linear(&format!("{layer}.self_attn.{part}_proj"), table, row(&[]));
        }
    }

    fn idle_mlp(&mut self, layer: &str) {
        for part in ["fc1", "fc2"] {
            self.linear(&format!("{layer}.mlp.{part}"), Table::square(), row(&[]));
        }
    }

    fn into_file(self) -> Vec<u8> {
        let header = Value::Object(self.header).to_string();
        [&(header.len() as u64).to_le_bytes(), header.as_bytes(), &self.data].concat()
    }
}
