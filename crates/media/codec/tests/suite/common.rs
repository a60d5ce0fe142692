//! Files made by the tests themselves: pictures in every format, EXIF blocks byte by byte.

#![allow(dead_code, reason = "each test file takes what it needs")]

use std::io::Cursor;

use codec::{Media, Metadata, encode_version};
use filters::{Channels, Raster, Samples};
use image::{DynamicImage, ImageFormat};

/// A picture whose four quarters differ, so that no turn or mirror of it is another.
pub(crate) fn quarters(width: u32, height: u32) -> Raster {
    let mut samples = Vec::new();
    for y in 0..height {
        for x in 0..width {
            samples.extend(match (x < width / 2, y < height / 2) {
                (true, true) => [250, 10, 10],
                (false, true) => [10, 250, 10],
                (true, false) => [10, 10, 250],
                (false, false) => [240, 240, 240],
            });
        }
    }
    Raster::new(width, height, Channels::Rgb, Samples::U8(samples)).unwrap()
}

/// What [`codec::describe`] must say of the file from which this picture was decoded.
pub(crate) fn description_of(decoded: &codec::Decoded) -> codec::Description {
    codec::Description {
        probe: decoded.probe.clone(),
        channels: decoded.raster.channels,
        bits: decoded.raster.samples.bits(),
        metadata: decoded.metadata.clone(),
    }
}

/// The quarter that a pixel of [`quarters`] is from: the channel that is bright, or 3 for white.
pub(crate) fn quarter(raster: &Raster, x: u32, y: u32) -> usize {
    let Samples::U8(samples) = &raster.samples else { panic!("8 bits") };
    let at = (y * raster.width + x) as usize * 3;
    let pixel = &samples[at..at + 3];
    let bright: Vec<usize> = (0..3).filter(|i| pixel[*i] > 128).collect();
    if bright.len() == 1 { bright[0] } else { 3 }
}

/// What is in the upper left, upper right, lower left and lower right.
pub(crate) fn corners(raster: &Raster) -> [usize; 4] {
    let (right, bottom) = (raster.width - 2, raster.height - 2);
    [(1, 1), (right, 1), (1, bottom), (right, bottom)].map(|(x, y)| quarter(raster, x, y))
}

/// A file of `raster` by the crate `image`.
pub(crate) fn file(raster: &Raster, format: ImageFormat) -> Vec<u8> {
    let Samples::U8(samples) = &raster.samples else { panic!("8 bits") };
    let samples = samples.clone();
    let (width, height) = (raster.width, raster.height);
    let picture: DynamicImage = match raster.channels {
        Channels::Rgb => image::RgbImage::from_raw(width, height, samples).unwrap().into(),
        Channels::Rgba => image::RgbaImage::from_raw(width, height, samples).unwrap().into(),
        Channels::Gray => image::GrayImage::from_raw(width, height, samples).unwrap().into(),
        Channels::GrayAlpha => panic!("not needed"),
    };
    let mut bytes = Cursor::new(Vec::new());
    picture.write_to(&mut bytes, format).unwrap();
    bytes.into_inner()
}

/// A JPEG by the crate's own encoder, with `exif` inserted as it is.
pub(crate) fn jpeg_with_exif(raster: &Raster, exif: &[u8]) -> Vec<u8> {
    let plain = encode_version(raster, Media::Jpeg, &Metadata::default()).unwrap().bytes;
    let body = [b"Exif\0\0", exif].concat();
    let len = u16::try_from(body.len() + 2).unwrap().to_be_bytes();
    [&plain[..2], &[0xff, 0xe1], &len, &body, &plain[2..]].concat()
}

/// The bytes that stand for an embedded thumbnail.
pub(crate) const THUMBNAIL: &[u8] = b"\xff\xd8 the unfiltered face \xff\xd9";

/// An EXIF block: orientation and a maker's name, date and pixel size in the sub-directory, a thumbnail.
pub(crate) fn exif(little: bool, orientation: u16, taken: &str) -> Vec<u8> {
    let u16s = |v: u16| if little { v.to_le_bytes() } else { v.to_be_bytes() };
    let u32s = |v: u32| if little { v.to_le_bytes() } else { v.to_be_bytes() };
    let entry = |tag: u16, kind: u16, count: u32, value: [u8; 4]| {
        [&u16s(tag)[..], &u16s(kind), &u32s(count), &value].concat()
    };
    let short = |v: u16| {
        let [a, b] = u16s(v);
        [a, b, 0, 0]
    };
    let text = format!("{taken}\0");
    assert_eq!(text.len(), 20);
    // Header 8; first directory of 3 at 8 (42 bytes); "Acme\0" is at 50; sub-directory of 3 at 56 (42); date
    // at 98; second directory of 2 at 118 (30); thumbnail at 148.
    let header: &[u8] = if little { b"II*\0" } else { b"MM\0*" };
    let first = [
        u16s(3).to_vec(),
        entry(0x010f, 2, 5, u32s(50)),
        entry(0x0112, 3, 1, short(orientation)),
        entry(0x8769, 4, 1, u32s(56)),
        u32s(118).to_vec(),
    ];
    let sub = [
        u16s(3).to_vec(),
        entry(0x9003, 2, 20, u32s(98)),
        entry(0xa002, 3, 1, short(4000)),
        entry(0xa003, 4, 1, u32s(3000)),
        u32s(0).to_vec(),
    ];
    let second = [
        u16s(2).to_vec(),
        entry(0x0201, 4, 1, u32s(148)),
        entry(0x0202, 4, 1, u32s(THUMBNAIL.len() as u32)),
        u32s(0).to_vec(),
    ];
    let out = [
        header,
        &u32s(8),
        &first.concat(),
        b"Acme\0\0",
        &sub.concat(),
        text.as_bytes(),
        &second.concat(),
        THUMBNAIL,
    ];
    let out = out.concat();
    assert_eq!(out.len(), 148 + THUMBNAIL.len());
    out
}

/// A PNG of nothing but a header, with a right checksum: what it claims costs 33 bytes.
pub(crate) fn png_header(width: u32, height: u32, depth: u8, color: u8) -> Vec<u8> {
    let mut body = b"IHDR".to_vec();
    body.extend(width.to_be_bytes());
    body.extend(height.to_be_bytes());
    body.extend([depth, color, 0, 0, 0]);
    [&b"\x89PNG\r\n\x1a\n\0\0\0\x0d"[..], &body, &crc(&body).to_be_bytes()].concat()
}

/// CRC-32 of PNG's annex D, bit by bit.
fn crc(bytes: &[u8]) -> u32 {
    !bytes.iter().fold(u32::MAX, |crc, byte| {
        (0..8).fold(crc ^ u32::from(*byte), |crc, _| (crc >> 1) ^ if crc & 1 == 1 { 0xedb8_8320 } else { 0 })
    })
}

/// A little-endian TIFF of one strip; each entry has its tag and its values.
pub(crate) fn tiff_of(entries: &[(u16, &[u16])], data: &[u8]) -> Vec<u8> {
    let count = entries.len() + 2;
    let mut behind = Vec::new();
    let first = 8 + 2 + 12 * count + 4;
    let mut all: Vec<(u16, u16, u32, Vec<u8>)> = Vec::new();
    for (tag, values) in entries {
        let bytes: Vec<u8> = values.iter().flat_map(|value| value.to_le_bytes()).collect();
        let value = if bytes.len() <= 4 {
            [&bytes[..], &[0; 4]].concat()[..4].to_vec()
        } else {
            let at = (first + behind.len()) as u32;
            behind.extend(&bytes);
            at.to_le_bytes().to_vec()
        };
        all.push((*tag, 3, values.len() as u32, value));
    }
    all.push((273, 4, 1, ((first + behind.len()) as u32).to_le_bytes().to_vec()));
    all.push((279, 4, 1, (data.len() as u32).to_le_bytes().to_vec()));
    all.sort();
    let mut out = [&b"II*\0\x08\0\0\0"[..], &(count as u16).to_le_bytes()].concat();
    for (tag, kind, count, value) in all {
        out.extend([&tag.to_le_bytes()[..], &kind.to_le_bytes(), &count.to_le_bytes(), &value].concat());
    }
    [&out[..], &[0; 4], &behind, data].concat()
}

/// A gray JPEG of one colour, its blocks two bits each, however large.
pub(crate) fn flat_jpeg(width: u16, height: u16) -> Vec<u8> {
    let blocks = usize::from(width).div_ceil(8) * usize::from(height).div_ceil(8);
    let mut out = vec![0xff, 0xd8, 0xff, 0xdb, 0, 67, 0];
    out.extend([1; 64]);
    let ([h1, h0], [w1, w0]) = (height.to_be_bytes(), width.to_be_bytes());
    out.extend([0xff, 0xc0, 0, 11, 8, h1, h0, w1, w0, 1, 1, 0x11, 0]);
    // One code of one bit in each table: "no difference", and "nothing more in this block".
    for table in [0, 0x10] {
        out.extend([0xff, 0xc4, 0, 20, table, 1]);
        out.extend([0; 16]);
    }
    out.extend([0xff, 0xda, 0, 8, 1, 1, 0, 0, 63, 0]);
    out.resize(out.len() + (2 * blocks).div_ceil(8), 0);
    out.extend([0xff, 0xd9]);
    out
}

/// A PNG with chunks between its pixels and its end.
pub(crate) fn png_with_late(png: &[u8], chunks: &[(&[u8; 4], &[u8])]) -> Vec<u8> {
    let (before, end) = png.split_at(png.len() - 12);
    let mut out = before.to_vec();
    for (kind, data) in chunks {
        let body = [*kind, *data].concat();
        out.extend([&(data.len() as u32).to_be_bytes()[..], &body, &crc(&body).to_be_bytes()].concat());
    }
    [&out[..], end].concat()
}

/// A file of `tests/media`.
pub(crate) fn sample(name: &str) -> Vec<u8> {
    std::fs::read(std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/media").join(name)).unwrap()
}
