//! SigLIP's two towers, which turn a picture and a text into numbers (Zhai and others, "Sigmoid Loss for Language Image
//! Pre-Training", 2023). Widths and the number of layers are those of the weights.
//!
//! The towers call the kernels of `rten` directly. Run as ONNX graphs by `rten`, they would have their weights packed anew for
//! each picture, or else keep them in memory twice.

mod layers;
mod tokenizer;
mod weights;

use std::io;

use image::RgbImage;
use image::imageops::{self, FilterType};

use layers::{Attention, Encoder, Linear, Mlp, Norm, add};
pub(crate) use tokenizer::{TEXT_TOKENS, Tokenizer};
pub(crate) use weights::Weights;

/// A picture is squashed to a square with sides of so many pixels, and cut into patches.
const PICTURE_SIDE: usize = 224;
const PATCH_SIDE: usize = 16;
pub(crate) const PATCH_PIXELS: usize = PATCH_SIDE.pow(2);
pub(crate) const PATCHES: usize = (PICTURE_SIDE / PATCH_SIDE).pow(2);

pub(crate) struct PictureTower {
    patch_embedding: Linear,
    encoder: Encoder,
    /// The one token that attends to all patches in the end.
    probe: Vec<f32>,
    pooling: Attention,
    norm: Norm,
    mlp: Mlp,
}

impl PictureTower {
    pub(crate) fn load(weights: &Weights) -> io::Result<PictureTower> {
        Ok(PictureTower {
            patch_embedding: Linear::load(weights, "vision_model.embeddings.patch_embedding")?,
            encoder: Encoder::load(weights, "vision_model", "post_layernorm")?,
            probe: weights.read("vision_model.head.probe")?,
            pooling: Attention::load_joined(weights, "vision_model.head.attention")?,
            norm: Norm::load(weights, "vision_model.head.layernorm")?,
            mlp: Mlp::load(weights, "vision_model.head.mlp")?,
        })
    }

    /// Takes rows of 8-bit RGB. `None` if there is no whole one.
    pub(crate) fn run(&self, width: usize, rgb: &[u8]) -> Option<Vec<f32>> {
        let height = rgb.len().checked_div(3 * width).filter(|height| *height > 0)?;
        let picture = RgbImage::from_raw(width as u32, height as u32, rgb.to_vec())?;
        let tokens = self.encoder.run(self.patch_embedding.run(&patches(&picture)));
        let mut pooled = self.pooling.run(&self.probe, &tokens);
        let change = self.mlp.run(&self.norm.run(&pooled));
        add(&mut pooled, &change);
        Some(pooled)
    }
}

/// A row for each patch, with its red, its green and then its blue samples, from −1 to 1.
fn patches(picture: &RgbImage) -> Vec<f32> {
    // This filter is the "bicubic" of Pillow, with which the model was published.
    let square = imageops::resize(picture, PICTURE_SIDE as u32, PICTURE_SIDE as u32, FilterType::CatmullRom);
    let mut patches = vec![0.0; PATCHES * 3 * PATCH_PIXELS];
    for (x, y, pixel) in square.enumerate_pixels() {
        let (x, y) = (x as usize, y as usize);
        let patch = y / PATCH_SIDE * (PICTURE_SIDE / PATCH_SIDE) + x / PATCH_SIDE;
        let within = y % PATCH_SIDE * PATCH_SIDE + x % PATCH_SIDE;
        for (colour, sample) in pixel.0.into_iter().enumerate() {
            patches[(patch * 3 + colour) * PATCH_PIXELS + within] = f32::from(sample) / 127.5 - 1.0;
        }
    }
    patches
}

pub(crate) struct TextTower {
    /// The table of tokens stays in the file: it has 98 MB, of which a text needs a few rows.
    weights: Weights,
    encoder: Encoder,
    head: Linear,
}

impl TextTower {
    pub(crate) fn load(weights: Weights) -> io::Result<TextTower> {
        let encoder = Encoder::load(&weights, "text_model", "final_layer_norm")?;
        Ok(TextTower { encoder, head: Linear::load(&weights, "text_model.head")?, weights })
    }

    pub(crate) fn run(&self, tokens: &[usize; TEXT_TOKENS]) -> io::Result<Vec<f32>> {
        let mut rows = Vec::new();
        for &token in tokens {
            rows.extend(
                self.weights.read_rows("text_model.embeddings.token_embedding.weight", token..token + 1)?,
            );
        }
        let rows = self.encoder.run(rows);
        let last_row = &rows[rows.len() / TEXT_TOKENS * (TEXT_TOKENS - 1)..];
        Ok(self.head.run(last_row))
    }
}
