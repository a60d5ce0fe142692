//! Decodes a large JPEG at a half, a quarter or an eighth of its size, for a preview. The crate jpeg-decoder can compute fewer
//! pixels from each block of the file, which saves most of the time and memory.

use std::panic::catch_unwind;

use filters::{Channels, Raster, Samples};
use jpeg_decoder::{Decoder, PixelFormat};

use super::{Headers, scan_check};

/// Decodes a picture at a half, a quarter or an eighth of its size, the smallest whose long side has at least `side_min` pixels.
///
/// `None` if the picture is too small for that, if it is CMYK, or if this decoder finds an error. Then the whole picture must be
/// decoded.
pub(crate) fn reduced(bytes: &[u8], headers: &Headers, side_min: u16) -> Option<Raster> {
    let (width, height) = headers.size;
    if headers.cmyk || width.max(height).div_ceil(2) < side_min.into() {
        return None;
    }
    // No panic of this decoder is known, but it would be treated like any other error.
    catch_unwind(|| decode_reduced(bytes, headers, side_min)).ok().flatten()
}

/// Decodes the picture at the size that `side_min` asks for.
fn decode_reduced(bytes: &[u8], headers: &Headers, side_min: u16) -> Option<Raster> {
    let mut decoder = Decoder::new(bytes);
    decoder.read_info().ok()?;
    let info = decoder.info()?;
    let expected = if headers.channels == Channels::Gray { PixelFormat::L8 } else { PixelFormat::RGB24 };
    if (info.width.into(), info.height.into()) != headers.size || info.pixel_format != expected {
        return None;
    }
    let (width, height) = decoder.scale(side_min, side_min).ok()?;
    decoder.set_max_decoding_buffer_size(usize::from(width) * usize::from(height) * headers.channels.count());
    Raster::new(width.into(), height.into(), headers.channels, Samples::U8(decoder.decode().ok()?)).ok()
}

/// Whether [`reduced`] can decode the file in little memory, although the whole picture is too large.
pub(crate) fn is_reducible(bytes: &[u8], headers: &Headers) -> bool {
    !headers.cmyk && scan_check::is_sequential(bytes)
}

/// The size at which [`reduced`] decodes a picture: an eighth, a quarter or a half, the smallest whose long side has at least
/// `side_min` pixels.
pub(crate) fn reduced_size((width, height): (u32, u32), side_min: u16) -> (u32, u32) {
    let scale = |side: u32, eighths: u32| (u64::from(side) * u64::from(eighths)).div_ceil(8) as u32;
    let sizes = [1, 2, 4].map(|eighths| (scale(width, eighths), scale(height, eighths)));
    let is_enough = |(width, height): &(u32, u32)| *width.max(height) >= u32::from(side_min);
    sizes.into_iter().find(is_enough).unwrap_or((width, height))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::jpeg::{headers, pixels};

    /// Smooth shapes and an edge, as a JPEG of each kind: gray or colours, at each sampling, progressive or not.
    fn kinds() -> Vec<(String, Vec<u8>)> {
        use jpeg_encoder::{ColorType, Encoder, SamplingFactor};
        let (width, height) = (133_u16, 75_u16);
        let at = |x: u16, y: u16| {
            let disc = if x.abs_diff(60).pow(2) + y.abs_diff(30).pow(2) < 500 { 90 } else { 0 };
            [x + disc, 2 * y + disc / 2, 160 - x].map(|c| c.min(255) as u8)
        };
        let rgb: Vec<u8> = (0..height).flat_map(|y| (0..width).flat_map(move |x| at(x, y))).collect();
        let gray: Vec<u8> = rgb.iter().step_by(3).copied().collect();
        let mut files = Vec::new();
        for (name, color, samples) in [("gray", ColorType::Luma, &gray), ("rgb", ColorType::Rgb, &rgb)] {
            for sampling in [SamplingFactor::R_4_4_4, SamplingFactor::R_4_2_2, SamplingFactor::R_4_2_0] {
                for (progressive, restart) in [(false, 0), (false, 3), (true, 0)] {
                    let mut bytes = Vec::new();
                    let mut encoder = Encoder::new(&mut bytes, 95);
                    encoder.set_sampling_factor(sampling);
                    encoder.set_progressive(progressive);
                    if restart > 0 {
                        encoder.set_restart_interval(restart);
                    }
                    encoder.encode(samples, width, height, color).unwrap();
                    files.push((format!("{name} {sampling:?} {progressive} {restart}"), bytes));
                }
            }
        }
        files
    }

    /// Peak signal-to-noise ratio of two pictures with 8 bits, in decibels.
    fn psnr(a: &[u8], b: &[u8]) -> f64 {
        let squares: u64 = a.iter().zip(b).map(|(a, b)| u64::from(a.abs_diff(*b)).pow(2)).sum();
        10.0 * (255.0 * 255.0 * a.len() as f64 / squares as f64).log10()
    }

    #[test]
    fn a_reduced_picture_looks_like_the_whole_one() {
        for (name, bytes) in kinds() {
            let headers = headers(&bytes).unwrap();
            let whole = pixels(&bytes, &headers).unwrap().samples;
            let count = headers.channels.count();
            for (side, factor) in [(60, 2), (30, 4), (10, 8), (67, 2), (17, 8)] {
                let raster = reduced(&bytes, &headers, side).expect(&name);
                assert_eq!(
                    (raster.width, raster.height),
                    (133_u32.div_ceil(factor), 75_u32.div_ceil(factor))
                );
                assert_eq!((raster.width, raster.height), reduced_size(headers.size, side));
                assert_eq!(raster.channels, headers.channels);
                // Means of blocks that are whole.
                let (factor, across) = (factor as usize, raster.width as usize);
                let Samples::U8(found) = &raster.samples else { panic!("8 bits") };
                let (mut means, mut same) = (Vec::new(), Vec::new());
                for (y, x) in (0..75 / factor).flat_map(|y| (0..133 / factor).map(move |x| (y, x))) {
                    for c in 0..count {
                        let block = (0..factor * factor).map(|i| {
                            let (y, x) = (y * factor + i / factor, x * factor + i % factor);
                            u32::from(whole[(y * 133 + x) * count + c])
                        });
                        means.push((block.sum::<u32>() / (factor * factor) as u32) as u8);
                        same.push(found[(y * across + x) * count + c]);
                    }
                }
                assert!(psnr(&means, &same) > 30.0, "{name} / {factor}: {}", psnr(&means, &same));
            }
            // More than a half is not reduced.
            assert_eq!(reduced(&bytes, &headers, 68), None);
        }
    }

    #[test]
    fn cut_or_flipped_a_picture_is_reduced_or_not_but_never_a_panic() {
        for (name, bytes) in kinds() {
            let headers = headers(&bytes).unwrap();
            for cut in (2..bytes.len()).step_by(7) {
                reduced(&bytes[..cut], &headers, 20);
                let mut flipped = bytes.clone();
                flipped[cut] ^= 0x55;
                let found = std::panic::catch_unwind(|| decode_reduced(&flipped, &headers, 20));
                assert!(found.is_ok(), "{name}: byte {cut} upsets the decoder");
            }
        }
    }
}
