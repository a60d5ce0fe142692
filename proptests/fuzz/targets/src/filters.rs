//! Fuzz target: filters on any picture, also of one pixel, one row or one column, with odd sides, in all channels and depths.
//!
//! The first three bytes of the input are width, height and kind. Then comes a recipe up to the end of the line, then samples,
//! which are repeated as needed.

use std::ops::ControlFlow;

use ::filters::{Channels, FilterError, Raster, Recipe, Rotate, Samples, Step, catalog};

use crate::{Seed, seed};

/// Longest side of a picture, in pixels. It limits the source and the sizes in recipes.
const SIDE_MAX: u32 = 64;
/// Most steps of a recipe. All are computed twice, so more would take too long.
const STEPS_MAX: usize = 4;

pub fn run(data: &[u8]) {
    let Some((source, recipe)) = read_input(data) else {
        return;
    };
    let whole = match apply(&recipe, &source) {
        Ok(result) => result,
        Err(error) => {
            assert!(!error.to_string().contains(char::is_control));
            return;
        }
    };
    // A recipe is computed in bands that run through all steps. Each step alone on the whole picture must give the same.
    let mut result = source.clone();
    for step in recipe.steps() {
        let one_step: Recipe = step.to_string().parse().expect("a step is a recipe");
        result = apply(&one_step, &result).expect("it went well in the chain");
        check_shape(&result, &source);
    }
    assert!(result == whole, "{recipe} differs from its steps on {:?}", source.shape());
}

fn apply(recipe: &Recipe, source: &Raster) -> Result<Raster, FilterError> {
    recipe.apply(source, &mut |_| ControlFlow::Continue(()))
}

fn check_shape(result: &Raster, source: &Raster) {
    let samples = result.width as usize * result.height as usize * result.channels.count();
    assert!(samples > 0 && result.samples.len() == samples);
    assert_eq!(result.samples.bits(), source.samples.bits());
    assert!(result.channels.has_alpha() || !source.channels.has_alpha(), "alpha was dropped");
}

fn read_input(data: &[u8]) -> Option<(Raster, Recipe)> {
    let (&[width, height, kind], rest) = data.split_first_chunk()?;
    let line_end = rest.iter().position(|byte| *byte == b'\n')?;
    let recipe: Recipe = std::str::from_utf8(&rest[..line_end]).ok()?.parse().ok()?;
    let side = |byte: u8| 1 + u32::from(byte) % SIDE_MAX;
    let (width, height) = (side(width), side(height));
    let channels =
        [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba][usize::from(kind & 3)];
    let is_deep = kind & 4 != 0;
    let is_small = |step: &Step| match step {
        Step::Resize(fit) => fit.width.max(fit.height) <= SIDE_MAX,
        // A histogram of 16-bit samples is 256 KiB, one for each tile.
        Step::Clahe(it) => !is_deep || it.tiles <= 4,
        _ => true,
    };
    // Any other angle than a right one makes the picture larger.
    let is_tilt = |step: &&Step| matches!(step, Step::Rotate(Rotate::By(_)));
    let steps = recipe.steps();
    if steps.len() > STEPS_MAX || !steps.iter().all(is_small) || steps.iter().filter(is_tilt).count() > 1 {
        return None;
    }
    let values = &rest[line_end + 1..];
    let value = |i: usize| values.get(i % values.len().max(1)).copied().unwrap_or(i as u8);
    let len = width as usize * height as usize * channels.count();
    let samples = if is_deep {
        let wide_value = |i: usize| u16::from_be_bytes([value(2 * i), value(2 * i + 1)]);
        Samples::U16((0..len).map(wide_value).collect())
    } else {
        Samples::U8((0..len).map(value).collect())
    };
    let source = Raster::new(width, height, channels, samples).expect("sizes that fit");
    Some((source, recipe))
}

/// Each filter with another shape and kind of picture.
pub fn seeds() -> Vec<Seed> {
    let shapes = [(0, 0), (0, 20), (20, 0), (16, 12), (6, 30), (62, 2), (1, 1)];
    let make_input = |width: u8, height: u8, kind: u8, recipe: &str, samples: &[u8]| {
        let mut bytes = vec![width, height, kind];
        bytes.extend(recipe.as_bytes());
        bytes.push(b'\n');
        bytes.extend(samples);
        bytes
    };
    let examples = catalog().iter().zip(0_u8..).map(|(info, n)| {
        let (width, height) = shapes[usize::from(n) % shapes.len()];
        let example = match info.name {
            "resize" => "resize:33",
            "crop" => "crop:1,1,3,2",
            "hide" => "hide:0,0,3,2",
            "unskew" => "unskew:0,0,2,1,2,2,0,2",
            "transfer" => "transfer:60,-2,5,20,3,5",
            _ => info.example,
        };
        seed(info.name, make_input(width, height, n % 8, example, &[n, 255, 0, 3, 128, 77, 254]))
    });
    let mut seeds: Vec<Seed> = examples.collect();
    let chains = [
        ("chain-turned", make_input(9, 5, 3, "rotate:90+blur:3+flip:h+resize:17", b"calotype")),
        ("chain-deep", make_input(30, 1, 7, "levels:3,250,0.5+sharpen:10,20+median:3", &[1, 0, 0, 255, 9])),
        ("chain-wide", make_input(0, 63, 4, "box:500+sharpen:1+pixelate:7", &[7])),
        ("chain-clear", make_input(12, 12, 1, "invert+rotate:33.3+vignette:100", &[0, 200, 255])),
    ];
    seeds.extend(chains.map(|(name, bytes)| seed(name, bytes)));
    seeds
}

/// The costliest filters on the largest picture, and an input with more samples than its picture has. [`crate::Target`] says
/// what these inputs are for.
pub fn large() -> Vec<Vec<u8>> {
    let make_input =
        |recipe: &str, kind: u8| [&[63, 63, kind][..], recipe.as_bytes(), b"\n\x01\xff\x80"].concat();
    vec![
        make_input("blur:250+sharpen:10,250+box:500+pencil:250", 7),
        make_input("median:50+oil:20,64+kuwahara:20+cartoon:20", 3),
        make_input("clahe:40,4", 7),
        [&make_input("invert", 3)[..], &vec![9; 1 << 20]].concat(),
    ]
}
