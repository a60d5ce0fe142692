//! Compares `equalize` and `clahe` with what OpenCV 5.0 makes of the same picture.
//!
//! `tests/opencv/*.raw` are the samples of OpenCV's results; 16-bit samples are little-endian. The files were made in
//! Python by `cv2.equalizeHist(gray)` and `cv2.createCLAHE(clip, (tiles, tiles)).apply(gray)`. For colour pictures,
//! these were applied to plane 0 of `COLOR_RGB2YCrCb`, and the result converted back by `COLOR_YCrCb2RGB`.

use std::ops::ControlFlow;

use filters::{Channels, Raster, Recipe, Samples};

/// Red, green and blue of each pixel: ramps with noise.
fn picture(width: u32, height: u32) -> Vec<[u32; 3]> {
    let pixel = |x: u32, y: u32| {
        let noise = (x * 7919 + y * 104_729).wrapping_mul(2_654_435_761) >> 28;
        [40 + x * 2 + noise, 30 + y * 3 + noise * 2, 90 + x * y / 9 % 100 - noise]
    };
    (0..height).flat_map(|y| (0..width).map(move |x| pixel(x, y))).collect()
}

fn gray(width: u32, height: u32) -> Raster {
    let samples = picture(width, height).iter().map(|p| p[2] as u8).collect();
    Raster::new(width, height, Channels::Gray, Samples::U8(samples)).unwrap()
}

fn rgb(width: u32, height: u32) -> Raster {
    let samples = picture(width, height).iter().flatten().map(|s| *s as u8).collect();
    Raster::new(width, height, Channels::Rgb, Samples::U8(samples)).unwrap()
}

fn deep(width: u32, height: u32) -> Raster {
    let sample = |p: &[u32; 3]| (p[2] * 257 - p[2] % 7) as u16;
    let samples = picture(width, height).iter().map(sample).collect();
    Raster::new(width, height, Channels::Gray, Samples::U16(samples)).unwrap()
}

/// The number of samples that differ from OpenCV's, and the largest difference.
fn differences_to_opencv(recipe: &str, source: &Raster, opencvs: &[u8]) -> (usize, u32) {
    let recipe: Recipe = recipe.parse().unwrap();
    let made = recipe.apply(source, &mut |_| ControlFlow::Continue(())).unwrap();
    assert_ne!(made, *source, "it does something");
    let pairs: Vec<(u32, u32)> = match made.samples {
        Samples::U8(samples) => {
            assert_eq!(samples.len(), opencvs.len());
            samples.iter().zip(opencvs).map(|(a, b)| ((*a).into(), (*b).into())).collect()
        }
        Samples::U16(samples) => {
            assert_eq!(samples.len() * 2, opencvs.len());
            let words = opencvs.as_chunks::<2>().0.iter().map(|pair| u16::from_le_bytes([pair[0], pair[1]]));
            samples.iter().zip(words).map(|(a, b)| ((*a).into(), b.into())).collect()
        }
    };
    let differences = pairs.iter().map(|(a, b)| a.abs_diff(*b)).filter(|by| *by > 0);
    (differences.clone().count(), differences.max().unwrap_or(0))
}

#[test]
fn equalize_is_opencvs_bit_for_bit() {
    assert_eq!(differences_to_opencv("equalize", &gray(43, 30), include_bytes!("equalize-gray.raw")), (0, 0));
    assert_eq!(differences_to_opencv("equalize", &rgb(43, 30), include_bytes!("equalize-rgb.raw")), (0, 0));
}

#[test]
fn clahe_is_opencvs_where_its_floats_are_exact() {
    // Tiles of 8 x 4 pixels.
    assert_eq!(differences_to_opencv("clahe:3,4", &gray(32, 16), include_bytes!("clahe-even.raw")), (0, 0));
}

#[test]
fn clahe_is_within_one_of_opencvs_elsewhere() {
    // 43 and 30 cannot be divided by 8: the picture is mirrored at its edges.
    let (count, most) = differences_to_opencv("clahe", &gray(43, 30), include_bytes!("clahe-gray.raw"));
    assert!(count < 40 && most <= 1, "{count} of 1290 by {most}");
    let (count, most) = differences_to_opencv("clahe", &rgb(43, 30), include_bytes!("clahe-rgb.raw"));
    assert!(count < 120 && most <= 1, "{count} of 3870 by {most}");
    let (count, most) = differences_to_opencv("clahe:4,3", &deep(43, 30), include_bytes!("clahe-deep.raw"));
    assert!(count < 129 && most <= 1, "{count} of 1290 by {most}");
}
