//! Compares the pixels with those of zune-jpeg, which are a promise.

use jpeg_encoder::{ColorType, Encoder, SamplingFactor};
use proptest::prelude::*;
use zune_jpeg::JpegDecoder;
use zune_jpeg::zune_core::bytestream::ZCursor;
use zune_jpeg::zune_core::colorspace::ColorSpace;
use zune_jpeg::zune_core::options::DecoderOptions;

use super::headers::Picture;
use super::*;

/// What zune-jpeg makes of a file in its strict mode.
fn by_zune(bytes: &[u8], channels: usize) -> Option<Vec<u8>> {
    let color = if channels == 1 { ColorSpace::Luma } else { ColorSpace::RGB };
    let options = DecoderOptions::default().set_strict_mode(true).jpeg_set_out_colorspace(color);
    JpegDecoder::new_with_options(ZCursor::new(bytes), options).decode().ok()
}

/// How a test picture is made and encoded.
#[derive(Clone, Debug)]
struct Sample {
    size: (u16, u16),
    is_gray: bool,
    sampling: SamplingFactor,
    quality: u8,
    restart_interval: u16,
    has_own_codes: bool,
    /// How much neighbouring pixels differ, from 0 to 255.
    contrast: u8,
    seed: u64,
}

impl Sample {
    /// Stripes, edges and noise.
    fn encode(&self) -> Vec<u8> {
        let (width, height) = self.size;
        let mut state = self.seed | 1;
        let mut samples = Vec::new();
        for y in 0..u32::from(height) {
            for x in 0..u32::from(width) {
                for channel in 0..if self.is_gray { 1 } else { 3 } {
                    state = state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
                    let noise = (state >> 33) as u32 % (u32::from(self.contrast) + 1);
                    let edge =
                        if (x / 11 + y / 13 + channel) % 3 == 0 { u32::from(self.contrast) } else { 0 };
                    samples.push((x * channel + y + noise + edge).min(255) as u8);
                }
            }
        }
        let mut bytes = Vec::new();
        let mut encoder = Encoder::new(&mut bytes, self.quality);
        encoder.set_sampling_factor(self.sampling);
        encoder.set_optimized_huffman_tables(self.has_own_codes);
        if self.restart_interval > 0 {
            encoder.set_restart_interval(self.restart_interval);
        }
        let color = if self.is_gray { ColorType::Luma } else { ColorType::Rgb };
        encoder.encode(&samples, width, height, color).unwrap();
        bytes
    }
}

fn samples(side_max: u16) -> impl Strategy<Value = Sample> {
    use SamplingFactor::{R_4_2_0, R_4_2_2, R_4_4_0, R_4_4_4};
    let kind = (any::<bool>(), prop::sample::select(vec![R_4_4_4, R_4_2_2, R_4_2_0, R_4_4_0]), any::<bool>());
    let look = (1..=100_u8, prop_oneof![Just(0), 0..=255_u8], any::<u64>());
    let restart_interval = prop_oneof![Just(0), 1..=12_u16];
    ((1..=side_max, 1..=side_max), kind, look, restart_interval).prop_map(
        |(size, (is_gray, sampling, has_own_codes), (quality, contrast, seed), restart_interval)| Sample {
            size,
            is_gray,
            // The encoder gives gray pictures the sampling of luma, which is not ordinary.
            sampling: if is_gray { R_4_4_4 } else { sampling },
            quality,
            restart_interval,
            // Of a picture in colours, the encoder would then write a scan for each component; and with restart markers, wrong
            // codes.
            has_own_codes: has_own_codes && is_gray && restart_interval == 0,
            contrast,
            seed,
        },
    )
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(400))]

    #[test]
    fn pixels_are_those_of_zune_jpeg(sample in samples(70)) {
        let bytes = sample.encode();
        let picture = Picture::read(&bytes).expect("an ordinary file");
        let expected = by_zune(&bytes, picture.components.len());
        prop_assert!(expected.is_some());
        prop_assert!(decode_picture(&picture, false) == expected);
        prop_assert!(decode_picture(&picture, true) == expected);
        let mut rows = Vec::new();
        let take = |samples: &[u8]| { rows.extend_from_slice(samples); Ok(()) };
        prop_assert!(RowDecoder(picture).decode(take).unwrap());
        prop_assert!(Some(rows) == expected);
    }

    /// A damaged file is refused, or gives what zune-jpeg makes of it.
    #[test]
    fn damaged_files_are_left_to_zune_jpeg(
        sample in samples(40),
        flips in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>()), 0..3),
        cut in prop::option::of(any::<prop::sample::Index>()),
    ) {
        let mut bytes = sample.encode();
        for (at, byte) in flips {
            let at = at.index(bytes.len());
            bytes[at] = byte;
        }
        if let Some(cut) = cut {
            bytes.truncate(cut.index(bytes.len()));
        }
        // Other files never come here.
        if let Ok(headers) = crate::jpeg::headers(&bytes)
            && let Some(found) = decode(&bytes, headers.size)
        {
            prop_assert!(Some(found) == by_zune(&bytes, headers.channels.count()));
            prop_assert_eq!(crate::jpeg::damage(&bytes, None), None);
        }
    }
}

/// Who takes the rows may stop.
#[test]
fn an_error_of_the_taker_ends_the_work() {
    let sample = Sample {
        size: (640, 480),
        is_gray: false,
        sampling: SamplingFactor::R_4_2_0,
        quality: 80,
        restart_interval: 0,
        has_own_codes: false,
        contrast: 40,
        seed: 1,
    };
    let bytes = sample.encode();
    let mut calls = 0;
    let result = RowDecoder::new(&bytes, (640, 480)).unwrap().decode(|_| {
        calls += 1;
        Err(io::ErrorKind::BrokenPipe.into())
    });
    assert_eq!((result.unwrap_err().kind(), calls), (io::ErrorKind::BrokenPipe, 1));
    assert!(RowDecoder::new(&bytes, (480, 640)).is_none());
}
