//! DNG files with several pictures.

use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};

use super::{ffmpeg, put, read};
use crate::World;

// Tags of TIFF, and their values.
const SUBFILE_TYPE: u16 = 254;

const COMPRESSION: u16 = 259;

const PHOTOMETRIC: u16 = 262;

const ORIENTATION: u16 = 274;

pub const JPEG: u32 = 7;

const JPEG_XL: u32 = 52_546;

const RGB: u32 = 2;

const YCBCR: u32 = 6;

pub const LINEAR_SENSOR_DATA: u32 = 34_892;

pub const PHOTO_SIZE: (u32, u32) = (1200, 800);

pub const THUMBNAIL_SIZE: (u32, u32) = (255, 170);

/// A picture in a DNG, with the entries of its directory but for size and position.
pub struct Part {
    size: (u32, u32),
    entries: Vec<(u16, u32)>,
    data: Vec<u8>,
}

impl Part {
    fn new(size: (u32, u32), [subfile_type, compression, photometric]: [u32; 3], data: Vec<u8>) -> Part {
        let entries =
            vec![(SUBFILE_TYPE, subfile_type), (COMPRESSION, compression), (PHOTOMETRIC, photometric)];
        Part { size, entries, data }
    }

    pub fn jpeg_preview(size: (u32, u32)) -> Part {
        Part::new(size, [1, JPEG, YCBCR], file_of(Media::Jpeg, &scene(size)))
    }

    /// A black JPEG that is larger than the thumbnail.
    pub fn black_jpeg(subfile_type: u32, photometric: u32) -> Part {
        let black = Raster::new(600, 400, Channels::Gray, Samples::U8(vec![0; 600 * 400])).unwrap();
        Part::new((600, 400), [subfile_type, JPEG, photometric], file_of(Media::Jpeg, &black))
    }

    pub fn plain_preview(size: (u32, u32)) -> Part {
        let Samples::U8(samples) = scene(size).samples else { unreachable!() };
        let mut part = Part::new(size, [1, 1, RGB], samples);
        // Bits of a sample, samples of a pixel, and rows of a strip.
        part.entries.extend([(258, 8), (277, 3), (278, size.1)]);
        part
    }
}

/// A soft picture that is the same at each size. Only its left half is red.
pub fn scene((width, height): (u32, u32)) -> Raster {
    let colour = |position: u32| {
        let x = ((position % width) as f32 + 0.5) / width as f32;
        let y = ((position / width) as f32 + 0.5) / height as f32;
        let waves = (37.0 * x * y + 11.0 * x).sin()
            + (41.0 * x * x - 29.0 * y * y).sin()
            + (47.0 * y * (1.0 - x)).sin();
        [220.0 - 200.0 * x, 120.0 + 30.0 * waves, 90.0].map(|sample| sample as u8)
    };
    Raster::new(width, height, Channels::Rgb, Samples::U8((0..width * height).flat_map(colour).collect()))
        .unwrap()
}

pub fn file_of(media: Media, raster: &Raster) -> Vec<u8> {
    codec::encode_as(media, raster, &Metadata::default()).unwrap().bytes
}

/// A little-endian DNG with these parts and the sensor's data, each in a directory that links to the next.
pub fn dng(mut parts: Vec<Part>) -> Vec<u8> {
    parts.push(Part::new(PHOTO_SIZE, [0, JPEG_XL, LINEAR_SENSOR_DATA], vec![0; 100]));
    // The version of DNG.
    parts[0].entries.push((0xc612, 0x0701));

    let mut file = b"II*\0\0\0\0\0".to_vec();
    let mut link = 4;
    for Part { size, mut entries, data } in parts {
        entries.extend([(256, size.0), (257, size.1), (273, file.len() as u32), (279, data.len() as u32)]);
        entries.sort_unstable();
        file.extend(data);

        let directory = file.len() as u32;
        file[link..link + 4].copy_from_slice(&directory.to_le_bytes());
        file.extend((entries.len() as u16).to_le_bytes());
        for (tag, value) in entries {
            let kind = if u16::try_from(value).is_ok() { 3 } else { 4 };
            file.extend([&tag.to_le_bytes()[..], &[kind, 0, 1, 0, 0, 0], &value.to_le_bytes()].concat());
        }
        link = file.len();
        file.extend([0; 4]);
    }
    file
}

/// Earlier releases show its black mask.
pub fn dng_with_mask() -> Vec<u8> {
    dng(vec![Part::jpeg_preview(THUMBNAIL_SIZE), Part::black_jpeg(0x1_0004, 52_527)])
}

/// It lies on its side. Earlier releases show its thumbnail.
pub fn dng_with_jpeg_xl(world: &World) -> Vec<u8> {
    put(world, "preview.png", &file_of(Media::Png, &scene((600, 400))));
    ffmpeg(world, "-i preview.png -effort 1 preview.jxl");
    let mut thumbnail = Part::jpeg_preview(THUMBNAIL_SIZE);
    thumbnail.entries.push((ORIENTATION, 6));
    dng(vec![thumbnail, Part::new((600, 400), [1, JPEG_XL, RGB], read(world, "preview.jxl"))])
}
