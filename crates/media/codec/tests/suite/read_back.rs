//! Other people's decoders read what we write, and find the same content: libpng, libjpeg-turbo, libwebp and Pillow.

use std::io::{Cursor, Write as _};
use std::process::Command;

use crate::readers::{
    GRAINS, Pillow, Random, are_installed, cases, high_bytes, mean_error, output_of, photo,
};
use codec::clip::{GifWriter, WebpWriter};
use codec::{ClipWriter, Media, Metadata, RowEncoder};
use filters::{Channels, Raster, Samples};
use tempfile::NamedTempFile;

const ALL_CHANNELS: [Channels; 4] = [Channels::Gray, Channels::GrayAlpha, Channels::Rgb, Channels::Rgba];
/// How far a JPEG may be from its picture, as [`mean_error`] in steps of 255. Noise comes closest to it.
const JPEG_ERROR_MAX: f64 = 10.0;
/// The same for a JPEG of a picture with little grain.
const SMOOTH_JPEG_ERROR_MAX: f64 = 2.0;
/// The same for a frame of a GIF with more than 255 colours.
const GIF_ERROR_MAX: f64 = 14.0;

/// Tiny, thin, or as large as a small photo.
fn size(random: &mut Random, side_max: u32) -> (u32, u32) {
    let (widths, heights) = match random.within(0..=5) {
        0 => (1..=17, 1..=17),
        1 => (1..=9, 1..=side_max * 10),
        2 => (1..=side_max * 10, 1..=9),
        _ => (side_max / 8..=side_max, side_max / 8..=side_max),
    };
    (random.within(widths), random.within(heights))
}

fn picture(random: &mut Random, size: (u32, u32), channels: Channels, bits: u8, grain: f32) -> Raster {
    let samples = photo(random, size, channels.count(), grain);
    let samples = if bits == 16 { Samples::U16(samples) } else { Samples::U8(high_bytes(&samples)) };
    Raster::new(size.0, size.1, channels, samples).unwrap()
}

/// The files of all our writers of this type: for an album, for other programs, and row by row.
fn written(random: &mut Random, media: Media, raster: &Raster) -> Vec<Vec<u8>> {
    let xmp = br#"<x:xmpmeta xmlns:x="adobe:ns:meta/"><rdf:RDF><rdf:Description dc:format="image"/></rdf:RDF></x:xmpmeta>"#;
    let metadata =
        Metadata { xmp: random.choose(&[None, Some(xmp)]).map(|xmp| xmp.to_vec()), ..Metadata::default() };
    let mut files = vec![
        codec::encode_as(media, raster, &metadata).unwrap().bytes,
        codec::encode_file(media, raster, &metadata).unwrap().bytes,
    ];
    if let Samples::U8(samples) = &raster.samples
        && media != Media::Webp
    {
        let mut file = Vec::new();
        let mut encoder = RowEncoder::new(media, raster.shape(), &metadata, &mut file).unwrap().unwrap();
        let piece = raster.shape().row_len() * 8 * random.within(1..=40) as usize;
        samples.chunks(piece).for_each(|rows| encoder.add_rows(rows).unwrap());
        encoder.finish().unwrap();
        files.push(file);
    }
    files.dedup();
    files
}

fn on_disk(bytes: &[u8]) -> NamedTempFile {
    let mut file = NamedTempFile::new().unwrap();
    file.write_all(bytes).unwrap();
    file
}

/// Runs a decoder that prints a picture in one of Netpbm's formats. Checks the size, and returns the samples.
fn decode_with(words: &[&str], file: &[u8], raster: &Raster) -> Vec<u8> {
    let file = on_disk(file);
    let output = output_of(Command::new(words[0]).args(&words[1..]).arg(file.path()));
    let (width, height) = (raster.width, raster.height);
    let (size, header_lines) = match output.starts_with(b"P7") {
        true => (format!("\nWIDTH {width}\nHEIGHT {height}\n"), 7),
        false => (format!("\n{width} {height}\n"), 3),
    };
    assert!(output[2..].starts_with(size.as_bytes()), "another size than {width}×{height}");
    output.splitn(header_lines + 1, |byte| *byte == b'\n').last().unwrap().to_vec()
}

fn assert_libpng_reads(file: &[u8], raster: &Raster) {
    let words: &[&str] = if raster.channels.has_alpha() { &["pngtopam", "-alphapam"] } else { &["pngtopam"] };
    let expected = match &raster.samples {
        Samples::U8(samples) => samples.clone(),
        Samples::U16(samples) => samples.iter().flat_map(|sample| sample.to_be_bytes()).collect(),
    };
    assert!(decode_with(words, file, raster) == expected, "{:?}", raster.shape());
}

#[test]
fn png_is_read_back() {
    if !are_installed(&["pngtopam"]) {
        return;
    }
    for mut random in cases(24) {
        let (size, channels) = (size(&mut random, 600), random.choose(&ALL_CHANNELS));
        let (bits, grain) = (random.choose(&[8, 8, 16]), random.choose(&GRAINS));
        let raster = picture(&mut random, size, channels, bits, grain);
        written(&mut random, Media::Png, &raster).iter().for_each(|file| assert_libpng_reads(file, &raster));
    }
}

/// A large PNG has many chunks. A white sky that widens from row to row mixes runs of every length with the grain of a photo.
#[test]
fn png_of_many_chunks_is_read_back() {
    if !are_installed(&["pngtopam"]) {
        return;
    }
    for mut random in cases(3) {
        let size = (random.within(1_000..=1_400), random.within(1_000..=1_400));
        let grain = random.choose(&[12.0, 16.0, 24.0]);
        let mut samples = high_bytes(&photo(&mut random, size, 3, grain));
        for (y, row) in samples.chunks_mut(size.0 as usize * 3).enumerate() {
            let sky = row.len() * y / size.1 as usize / 6;
            row[..sky].fill(255);
        }
        let raster = Raster::new(size.0, size.1, Channels::Rgb, Samples::U8(samples)).unwrap();
        assert_libpng_reads(
            &codec::encode_file(Media::Png, &raster, &Metadata::default()).unwrap().bytes,
            &raster,
        );
    }
}

#[test]
fn jpeg_is_read_back() {
    if !are_installed(&["djpeg"]) {
        return;
    }
    for mut random in cases(24) {
        let (size, channels) = (size(&mut random, 700), random.choose(&[Channels::Gray, Channels::Rgb]));
        let grain = random.choose(&GRAINS);
        let raster = picture(&mut random, size, channels, 8, grain);
        let Samples::U8(samples) = &raster.samples else { unreachable!() };
        for file in written(&mut random, Media::Jpeg, &raster) {
            let error = mean_error(&decode_with(&["djpeg", "-strict"], &file, &raster), samples);
            // The mean of a few samples says little.
            let is_smooth = grain <= 2.0 && samples.len() > 1_000;
            assert!(error <= if is_smooth { SMOOTH_JPEG_ERROR_MAX } else { JPEG_ERROR_MAX }, "{error}");
        }
    }
}

#[test]
fn webp_is_read_back() {
    if !are_installed(&["dwebp"]) {
        return;
    }
    for mut random in cases(24) {
        let (size, channels) = (size(&mut random, 500), random.choose(&ALL_CHANNELS));
        let grain = random.choose(&GRAINS);
        let raster = picture(&mut random, size, channels, 8, grain);
        for file in written(&mut random, Media::Webp, &raster) {
            let pixels = decode_with(&["dwebp", "-quiet", "-pam", "-o", "-"], &file, &raster);
            assert!(pixels == codec::clip::rgba(&raster), "{:?}", raster.shape());
        }
    }
}

/// Frames as RGBA. From one to the next nothing changes, or all, or a patch, which may become transparent.
fn scenes(random: &mut Random, size: (u32, u32)) -> Vec<Vec<u8>> {
    let new_scene = |random: &mut Random| {
        let grain = random.choose(&GRAINS);
        codec::clip::rgba(&picture(random, size, Channels::Rgb, 8, grain))
    };
    let mut frames = vec![new_scene(random)];
    for _ in 0..random.within(1..=7) {
        let mut frame = frames[frames.len() - 1].clone();
        match random.within(0..=4) {
            0 => {}
            1 => frame = new_scene(random),
            _ => {
                let (left, top) = (random.within(0..=size.0 - 1), random.within(0..=size.1 - 1));
                let (right, bottom) = (random.within(left + 1..=size.0), random.within(top + 1..=size.1));
                let (scene, alpha) = (new_scene(random), random.choose(&[255, 255, 200, 0]));
                for at in
                    (top..bottom).flat_map(|y| (left..right).map(move |x| (y * size.0 + x) as usize * 4))
                {
                    frame[at..at + 3].copy_from_slice(&scene[at..at + 3]);
                    frame[at + 3] = alpha;
                }
            }
        }
        frames.push(frame);
    }
    // So that some clips begin with transparency.
    if random.choose(&[true, false]) {
        frames.reverse();
    }
    frames
}

/// The colour of a pixel that cannot be seen does not count.
fn visible(frame: &[u8]) -> Vec<u8> {
    frame.as_chunks::<4>().0.iter().flat_map(|pixel| if pixel[3] == 0 { [0; 4] } else { *pixel }).collect()
}

/// Writes the frames with random times and repetitions, and checks those. Returns the frames that Pillow shows.
fn played(
    pillow: &Pillow,
    random: &mut Random,
    media: Media,
    size: (u32, u32),
    frames: &[Vec<u8>],
) -> Vec<Vec<u8>> {
    let plays = random.choose(&[None, Some(1), Some(2), Some(700)]);
    let ms: Vec<u32> = frames.iter().map(|_| random.within(2..=300) * 10).collect();
    let mut file = Cursor::new(Vec::new());
    let mut writer: Box<dyn ClipWriter> = match media {
        Media::Gif => Box::new(GifWriter::new(&mut file, plays)),
        _ => Box::new(WebpWriter::new(&mut file, plays, Metadata::default())),
    };
    for (pixels, ms) in frames.iter().zip(&ms) {
        writer.add(&codec::clip::frame(size, pixels.clone()), *ms).unwrap();
    }
    writer.finish().unwrap();
    drop(writer);
    let clip = pillow.play(on_disk(file.get_ref()).path());
    assert_eq!(
        (clip.size, clip.plays, clip.ms, clip.frames.len()),
        (size, plays.unwrap_or(0), ms, frames.len())
    );
    clip.frames.iter().map(|frame| visible(frame)).collect()
}

#[test]
fn animated_webp_is_read_back() {
    let Some(pillow) = Pillow::find() else { return };
    for mut random in cases(10) {
        let size = size(&mut random, 200);
        let frames = scenes(&mut random, size);
        for (number, shown) in played(&pillow, &mut random, Media::Webp, size, &frames).iter().enumerate() {
            assert!(*shown == visible(&frames[number]), "frame {number}");
        }
    }
}

/// A GIF is exact up to 255 colours. Its pixels are opaque or transparent.
#[test]
fn gif_is_read_back() {
    let Some(pillow) = Pillow::find() else { return };
    for mut random in cases(12) {
        let (size, has_few_colors) = (size(&mut random, 200), random.choose(&[true, false]));
        let mut frames = scenes(&mut random, size);
        if has_few_colors {
            // Six steps of each of red, green and blue.
            frames.iter_mut().flatten().for_each(|sample| *sample = *sample / 51 * 51);
        }
        for (number, shown) in played(&pillow, &mut random, Media::Gif, size, &frames).iter().enumerate() {
            let mut expected = visible(&frames[number]);
            expected
                .iter_mut()
                .skip(3)
                .step_by(4)
                .for_each(|alpha| *alpha = if *alpha > 0 { 255 } else { 0 });
            assert!(
                shown.iter().zip(&expected).skip(3).step_by(4).all(|(a, b)| a == b),
                "alpha of frame {number}"
            );
            let error = mean_error(shown, &expected);
            assert!(error <= if has_few_colors { 0.0 } else { GIF_ERROR_MAX }, "frame {number}: {error}");
        }
    }
}
