//! Fuzz target: recipes. They are parsed, written as text again, and applied to a small picture.

use std::ops::ControlFlow;

use filters::limits::{HIDDEN_BOXES_MAX, RECIPE_BYTES_MAX, STEPS_MAX};
use filters::{Channels, Draft, Palette, Raster, Recipe, Rotate, Samples, Step, catalog};

use crate::{Seed, seed};

/// Longest side that a recipe may ask for, in pixels.
const SIDE_MAX: u32 = 64;

/// Longest text of a step `hide` that does not count towards the recipe's length, with its `+`.
const BOX_BYTES_MAX: usize = 49;

pub fn run(data: &[u8]) {
    let Ok(text) = std::str::from_utf8(data) else {
        return;
    };
    // If the recipe names a picture to take colours from, it gets these.
    let palette = Palette { mean: [60_500, -2000, 31_153], deviation: [20_125, 3_001, 0] };
    let draft = text.parse::<Draft>();
    let style_count = draft.as_ref().map_or(0, |draft| draft.styles().count());
    let recipe = match draft.and_then(|draft| draft.finish(|_| Ok(palette))) {
        Ok(recipe) => recipe,
        Err(error) => {
            assert!(
                !error.to_string().contains(char::is_control) && !error.hint().contains(char::is_control)
            );
            return;
        }
    };
    let boxes = recipe.steps().iter().filter(|step| matches!(step, Step::Hide(_))).count();
    assert!(boxes <= HIDDEN_BOXES_MAX && recipe.steps().len() - boxes <= STEPS_MAX);
    assert!(text.len() <= RECIPE_BYTES_MAX + boxes * BOX_BYTES_MAX);
    let canonical = recipe.to_string();
    assert!(style_count > 0 || canonical.len() <= text.len(), "longer than it was written");
    let again: Recipe = canonical.parse().expect("its own text is read");
    assert_eq!((&again, again.to_string()), (&recipe, canonical), "not a fixed point");
    apply_twice(&recipe);
}

fn apply_twice(recipe: &Recipe) {
    let is_small = |step: &Step| match step {
        Step::Resize(fit) => fit.width.max(fit.height) <= SIDE_MAX,
        Step::Blur(it) => it.sigma <= 5_000,
        Step::Sharpen(it) => it.sigma <= 5_000,
        Step::Pencil(it) => it.sigma <= 5_000,
        _ => true,
    };
    // Turning by an angle that is not a right one makes the picture larger, up to twice as wide. Allow that once.
    let is_tilt = |step: &&Step| matches!(step, Step::Rotate(Rotate::By(_)));
    if !recipe.steps().iter().all(is_small) || recipe.steps().iter().filter(is_tilt).count() > 1 {
        return;
    }
    let samples = (0..7 * 5 * 4).map(|n: u32| (n * 37 % 256) as u8).collect();
    let source = Raster::new(7, 5, Channels::Rgba, Samples::U8(samples)).unwrap();
    let apply_recipe = || recipe.apply(&source, &mut |_| ControlFlow::Continue(()));
    match apply_recipe() {
        Ok(result) => {
            let pixels = result.width as usize * result.height as usize;
            assert!(pixels > 0 && result.width.max(result.height) <= 2 * SIDE_MAX);
            assert_eq!(result.samples.len(), pixels * result.channels.count());
            assert_eq!(apply_recipe().unwrap().pixel_hash(), result.pixel_hash());
        }
        Err(error) => assert!(!error.to_string().is_empty()),
    }
}

pub fn seeds() -> Vec<Seed> {
    let mut seeds: Vec<Seed> = catalog().iter().map(|info| seed(info.name, info.example)).collect();
    seeds.push(seed(
        "chain",
        "grayscale+sepia+invert+brightness:20+contrast:15+blur:2+sharpen:0.5,2+edges+rotate:90+crop:10,10,300,200+resize:1024",
    ));
    seeds.push(seed("palette", "transfer:60.5,-2,31.153,20,3,0+transfer:a.jpg"));
    seeds.push(seed("untidy", " GrayScale + blur: 2.50 +crop:01,2,3,1+resize: 40 X 30"));
    seeds.push(seed("defaults", "sharpen:1.0,1.000+sharpen:0.5,1+brightness:-0+rotate:270"));
    seeds.push(seed("edges-of-ranges", "brightness:-255+contrast:100+blur:0.1+sharpen:10,50+resize:1000000"));
    seeds
}

pub fn large() -> Vec<Vec<u8>> {
    vec!["sepia+".repeat(1 << 17).into_bytes(), vec![b'1'; 1 << 20], vec![b','; 250]]
}
