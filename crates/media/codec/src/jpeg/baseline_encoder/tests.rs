//! Compares the bytes with those of the crate jpeg-encoder.

use std::sync::LazyLock;

use jpeg_encoder::{ColorType, Encoder, SamplingFactor};
use proptest::prelude::*;
use rayon::{ThreadPool, ThreadPoolBuilder};

use super::band::{code_band, rgb_to_ycbcr, split_channels};
use super::*;

/// The same picture by the crate jpeg-encoder.
fn write_by_crate(samples: &[u8], (width, height): (u16, u16), colors: Colors, quality: u8) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut encoder = Encoder::new(&mut bytes, quality);
    encoder.set_sampling_factor(SamplingFactor::R_4_4_4);
    encoder.add_app_segment(1, b"one".to_vec()).unwrap();
    encoder.add_app_segment(13, b"thirteen".to_vec()).unwrap();
    let color = if colors == Colors::Gray { ColorType::Luma } else { ColorType::Rgb };
    encoder.encode(samples, width, height, color).unwrap();
    bytes
}

/// Pools of 1, 2 and 5 threads.
static POOLS: LazyLock<[ThreadPool; 3]> =
    LazyLock::new(|| [1, 2, 5].map(|threads| ThreadPoolBuilder::new().num_threads(threads).build().unwrap()));

fn check(samples: &[u8], size: (u16, u16), colors: Colors, quality: u8) {
    let app_segments = [(1, b"one".to_vec()), (13, b"thirteen".to_vec())];
    let theirs = write_by_crate(samples, size, colors, quality);
    for pool in POOLS.iter() {
        let mut writer = JpegWriter::new(size, colors, quality, &app_segments);
        pool.install(|| writer.add_rows(samples));
        let ours = writer.finish();
        let difference = ours.iter().zip(&theirs).position(|(a, b)| a != b);
        assert!(
            ours == theirs,
            "{size:?}, {colors:?}, quality {quality}, {} threads: {} and {} bytes, the first difference at {difference:?}",
            pool.current_num_threads(),
            ours.len(),
            theirs.len()
        );
    }
}

/// Samples that make blocks of every kind: flat, smooth, of the two extremes, and of noise of any strength.
fn samples(len: usize, kind: u8, seed: u64) -> Vec<u8> {
    let mut state = seed | 1;
    let noise = move || {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        (state >> 33) as u8
    };
    let noise = std::iter::repeat_with(noise).take(len);
    match kind {
        0 => vec![seed as u8; len],
        1 => noise.map(|value| if value & 1 == 0 { 0 } else { 255 }).collect(),
        2 => noise.enumerate().map(|(i, value)| (i / 7) as u8 & 0xf0 | value & 7).collect(),
        3 => noise.map(|value| if value > 250 { value } else { 128 }).collect(),
        _ => noise.collect(),
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(300))]

    /// A version made here must be the bytes that its encoder's id stands for, whatever is in the picture.
    #[test]
    fn the_bytes_are_those_of_the_crate(
        (width, height) in prop_oneof![(1_u16..400, 1_u16..40), (1_u16..40, 1_u16..800)],
        gray: bool, quality in 1_u8..=100, kind in 0_u8..5, seed: u64,
    ) {
        let (colors, channels) = if gray { (Colors::Gray, 1) } else { (Colors::Rgb, 3) };
        let len = usize::from(width) * usize::from(height) * channels;
        check(&samples(len, kind, seed), (width, height), colors, quality);
    }
}

#[test]
fn blocks_that_reach_beyond_the_picture_are_those_of_the_crate() {
    for width in [1, 7, 8, 9, 127, 128, 129, 255, 256, 257, 1024 + 65] {
        for height in [1, 7, 8, 9, 17] {
            for (colors, channels, kind) in [(Colors::Gray, 1, 4), (Colors::Rgb, 3, 4), (Colors::Rgb, 3, 1)] {
                let len = usize::from(width) * usize::from(height) * channels;
                check(&samples(len, kind, 77), (width, height), colors, 92);
            }
        }
    }
}

/// A band of many rows of blocks ends where the next one begins, at any height.
#[test]
fn edges_of_bands_do_not_show() {
    let band_rows = |width: u16| 8 * (BAND_BLOCKS as u16 / width.div_ceil(8));
    for width in [1, 8, 9, 80, 161, 320, 321] {
        let band_rows = band_rows(width).max(8);
        for height in [band_rows - 1, band_rows, band_rows + 1, 2 * band_rows + 1, 6 * band_rows + 7] {
            let len = usize::from(width) * usize::from(height);
            check(&samples(len, 4, 5), (width, height), Colors::Gray, 92);
            check(&samples(len * 3, 2, 6), (width, height), Colors::Rgb, 92);
        }
    }
}

/// The functions for other instruction sets write the same bits as the plain one.
#[test]
fn the_plain_body_writes_the_same() {
    let samples = samples(300 * 50 * 3, 2, 5);
    let picture = Picture {
        rows_done: 0,
        last_means: [0; 3],
        size: (300, 50),
        quantizers: [LUMA_STEPS, CHROMA_STEPS].map(|steps| Quantizer::new(&scale_steps(&steps, 92))),
        codes: [Codes::new(&LUMA_DC, &LUMA_AC), Codes::new(&CHROMA_DC, &CHROMA_AC)],
    };
    let [plain, fast] = [false, true].map(|is_fast| {
        let mut bits = BandBits::default();
        if is_fast {
            code_rgb_band(&picture, &samples, 16..50, &mut bits);
        } else {
            code_band::<3, 3>(&picture, &samples, 16..50, &mut bits, |pixels| {
                rgb_to_ycbcr(&split_channels(pixels))
            });
        }
        let mut joiner = BandJoiner::append_to(Vec::new());
        joiner.add(0, &bits);
        joiner.finish()
    });
    assert!(plain == fast);
}
