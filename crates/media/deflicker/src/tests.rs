//! Steadies drawn films whose scene is known, and compares the results with that scene.

use std::ops::Range;

use filters::{Channels, Samples};

use super::*;

/// Neither is a multiple of a cell's side.
const WIDTH: i32 = 99;
const HEIGHT: i32 = 61;
const FRAMES: i32 = 30;

/// The brightness at `x` and `y` in a frame, without noise.
type Scene = fn(frame: i32, x: i32, y: i32) -> i32;

/// Stripes whose contrast grows from top to bottom. As in a photo, some parts are calm and some are busy.
fn landscape(x: i32, y: i32) -> i32 {
    let stripe = (x + y / 3).rem_euclid(14);
    100 + (stripe - 7).abs() * y / 6
}

/// A number from `-strength` to `strength` that looks random.
fn noise(seed: i32, strength: i32) -> i32 {
    let mut mixed = (seed as u32).wrapping_mul(0x9e37_79b9);
    mixed = (mixed ^ (mixed >> 15)).wrapping_mul(0x85eb_ca6b);
    mixed = (mixed ^ (mixed >> 13)).wrapping_mul(0xc2b2_ae35);
    (mixed >> 16) as i32 % (2 * strength + 1) - strength
}

/// Films a scene. Black and white have no noise, as in a real film.
fn film(scene: Scene, noise_strength: i32) -> Vec<Raster> {
    let sample_count = WIDTH * HEIGHT * 3;
    let frame = |number: i32| {
        let sample = |at: i32| match scene(number, at / 3 % WIDTH, at / 3 / WIDTH) {
            ..=0 => 0,
            255.. => 255,
            level => (level + noise(number * sample_count + at, noise_strength)).clamp(0, 255) as u8,
        };
        let samples = Samples::U8((0..sample_count).map(sample).collect());
        Raster::new(WIDTH as u32, HEIGHT as u32, Channels::Rgb, samples).unwrap()
    };
    (0..FRAMES).map(frame).collect()
}

struct FrameList<'a>(std::slice::Iter<'a, Raster>);

impl Frames for FrameList<'_> {
    fn next(&mut self) -> Result<Option<(&Raster, u32)>, VersionError> {
        Ok(self.0.next().map(|frame| (frame, 40)))
    }

    fn damaged(&self) -> Option<String> {
        None
    }
}

fn read_for(recipe: &str, frames: &[Raster]) -> Vec<Raster> {
    let mut source = FrameList(frames.iter());
    let mut steady_frames = SteadyFrames::new(&mut source, &recipe.parse().unwrap());

    let mut results = Vec::new();
    while let Some((frame, frame_ms)) = steady_frames.next().unwrap() {
        assert_eq!(frame_ms, 40);
        results.push(frame.clone());
    }
    assert_eq!(results.len(), frames.len());
    results
}

fn steadied(frames: &[Raster]) -> Vec<Raster> {
    read_for("style:starry", frames)
}

fn samples(frame: &Raster) -> &[u8] {
    let Samples::U8(samples) = &frame.samples else { unreachable!("all frames here have 8 bits") };
    samples
}

/// The differences of all samples in a rectangle.
fn differences(first: &Raster, second: &Raster, columns: Range<i32>, rows: Range<i32>) -> Vec<f64> {
    let places = rows.flat_map(|y| (y * WIDTH + columns.start) * 3..(y * WIDTH + columns.end) * 3);
    places
        .map(|at| f64::from(samples(first)[at as usize]) - f64::from(samples(second)[at as usize]))
        .collect()
}

fn mean(numbers: &[f64]) -> f64 {
    numbers.iter().sum::<f64>() / numbers.len() as f64
}

/// The mean absolute difference of two frames.
fn distance(first: &Raster, second: &Raster) -> f64 {
    let distances: Vec<f64> =
        differences(first, second, 0..WIDTH, 0..HEIGHT).into_iter().map(f64::abs).collect();
    mean(&distances)
}

/// The largest distance between successive frames.
fn flicker(frames: &[Raster]) -> f64 {
    frames.windows(2).map(|pair| distance(&pair[0], &pair[1])).fold(0.0, f64::max)
}

#[test]
fn a_still_scene_loses_most_of_its_flicker_at_any_strength_of_noise() {
    for strength in [1, 4, 10, 20] {
        let frames = film(|_, x, y| landscape(x, y), strength);
        let (before, after) = (flicker(&frames), flicker(&steadied(&frames)));
        assert!(after < before / 10.0, "{strength}: {before} became {after}");
    }
}

#[test]
fn black_bars_and_a_moving_thing_do_not_hide_the_noise() {
    let scene: Scene = |frame, x, y| match x {
        ..48 => 0,
        _ if y < 8 && (x + frame * 3) % 20 < 10 => 220,
        _ => landscape(x, y),
    };
    let frames = film(scene, 12);
    let results = steadied(&frames);

    let last_step = |frames: &[Raster]| {
        let step = differences(&frames[28], &frames[29], 56..WIDTH, 16..HEIGHT);
        step.into_iter().map(f64::abs).sum::<f64>()
    };
    assert!(last_step(&results) < last_step(&frames) / 10.0);
}

/// Whether a pixel lies in a square that moves to the right by 3 pixels a frame.
fn is_in_square(side: i32, frame: i32, x: i32, y: i32) -> bool {
    (0..side).contains(&(x - 3 * frame)) && (20..20 + side).contains(&y)
}

#[test]
fn a_moving_thing_leaves_no_trail() {
    let bright: Scene = |frame, x, y| if is_in_square(12, frame, x, y) { 230 } else { landscape(x, y) };
    let shadow: Scene = |frame, x, y| landscape(x, y) - 16 * i32::from(is_in_square(12, frame, x, y));
    let ball: Scene = |frame, x, y| landscape(x, y) + 90 * i32::from(is_in_square(2, frame, x, y));
    let scenes = [(bright, 12), (shadow, 12), (ball, 2)];

    for (number, (scene, side)) in scenes.into_iter().enumerate() {
        let expected = film(scene, 0);
        let results = steadied(&film(scene, 7));

        for frame in 4..FRAMES - 1 {
            let (result, expected) = (&results[frame as usize], &expected[frame as usize]);
            let left = 3 * frame;

            let behind = mean(&differences(result, expected, left - 12..left, 20..20 + side));
            // The edge of the shadow may be one frame late, which is a quarter of this area.
            assert!(behind.abs() < 4.0, "scene {number}, frame {frame}: a trail of {behind}");

            // A ball that was missed or left behind would be off by 90 levels.
            let everywhere = differences(result, expected, 0..WIDTH, 0..HEIGHT);
            assert!(everywhere.iter().all(|error| error.abs() <= 30.0), "scene {number}, frame {frame}");
        }
    }
}

#[test]
fn a_slow_change_is_followed_closely_and_without_jumps() {
    let scenes: [Scene; 2] =
        [|frame, x, y| landscape(x, y) + frame / 2, |frame, x, y| landscape(x, y) - frame];
    for scene in scenes {
        for strength in [1, 7] {
            let expected = film(scene, 0);
            let results = steadied(&film(scene, strength));

            let errors = results.iter().zip(&expected);
            let delays: Vec<f64> = errors
                .map(|(result, expected)| mean(&differences(result, expected, 0..WIDTH, 0..HEIGHT)))
                .collect();
            assert!(delays.iter().all(|delay| delay.abs() < 2.0), "{delays:?}");
            assert!(flicker(&results) < 2.0, "{}", flicker(&results));
        }
    }
}

#[test]
fn nothing_is_left_of_a_scene_after_a_cut_or_a_fade_to_black() {
    // The second scene has the brightness of the first.
    let cut = film(|frame, x, y| if frame < 9 { landscape(x, y) } else { landscape(x + 5, HEIGHT - y) }, 7);
    let results = steadied(&cut);
    assert!(results[8] != cut[8] && results[9] == cut[9]);
    assert!(flicker(&results[9..]) < flicker(&cut[9..]) / 6.0);

    let fade = film(|frame, x, y| landscape(x, y) * (28 - frame) / 28 / 8, 3);
    assert!(samples(&steadied(&fade)[29]).iter().all(|sample| *sample == 0));
}

#[test]
fn no_faint_details_are_left_after_a_slow_fade_to_a_noisy_grey() {
    let scene: Scene = |frame, x, y| 40 + (landscape(x, y) - 60) * (20 - frame).max(0) / 60;
    let error = distance(&steadied(&film(scene, 1))[29], &film(scene, 0)[29]);
    assert!(error < 1.0, "{error}");
}

#[test]
fn a_pan_is_not_taken_for_noise() {
    let frames = film(|frame, x, y| 128 + noise((x + frame) / 2 + y / 2 * 1000, 60), 2);
    assert!(steadied(&frames) == frames);
}

#[test]
fn only_recipes_that_paint_get_steadied_frames() {
    let frames = &film(|_, x, y| landscape(x, y), 4)[..3];

    for recipe in ["style:ink", "resize:40+style:starry+sepia", "backdrop:style:wave"] {
        assert!(read_for(recipe, frames) != frames, "{recipe}");
    }
    for recipe in ["sepia", "oil:2+flip:h", "backdrop:blur:2"] {
        assert!(read_for(recipe, frames) == frames, "{recipe}");
    }
}

#[test]
fn frames_of_any_shape_keep_their_transparency_and_follow_the_largest_change() {
    for channels in [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba] {
        // All sizes are in one film, so the size also changes between frames.
        let mut frames = Vec::new();
        for (width, height) in [(1, 1), (1, 17), (17, 1), (8, 8), (9, 9)] {
            let count = width * height * channels.count() as u32;
            for level in [0, 254, 254] {
                let first_seed = frames.len() as u32 * 1000;
                let sample = |at: u32| level + noise((first_seed + at) as i32, 1).unsigned_abs() as u8;
                let samples = Samples::U8((0..count).map(sample).collect());
                frames.push(Raster::new(width, height, channels, samples).unwrap());
            }
        }
        let alpha = |frame: &Raster| -> Vec<u8> {
            let pixels = samples(frame).chunks(channels.count());
            pixels.filter_map(|pixel| pixel.get(channels.colors()).copied()).collect()
        };

        for (results, frames) in steadied(&frames).chunks(3).zip(frames.chunks(3)) {
            assert_eq!(results[..2], frames[..2]);
            assert_eq!(alpha(&results[2]), alpha(&frames[2]));
        }
    }
}

/// Versions in albums are verified with these pixels. The film has noise, a change of light that ends, and a moving square.
#[test]
fn the_pixels_of_the_engine_steady_1_never_change() {
    let scene: Scene = |frame, x, y| {
        let is_in_square = (2 * frame..2 * frame + 12).contains(&x) && (20..32).contains(&y);
        if is_in_square { 230 } else { landscape(x, y) + frame.min(12) }
    };

    let mut checksum = 0_u64;
    for frame in steadied(&film(scene, 6)) {
        checksum = checksum.rotate_left(1) ^ u64::from_le_bytes(frame.pixel_hash()[..8].try_into().unwrap());
    }
    assert_eq!(checksum, 0xbf3b_f533_9270_3000, "{checksum:#x}");
}
