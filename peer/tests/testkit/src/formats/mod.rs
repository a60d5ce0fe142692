//! Writes files in the formats of cameras and phones, and reads what the program shows of them.

pub mod cmyk;
pub mod colour_spaces;
pub mod hdr;
pub mod premultiplied;
pub mod raws;

use std::process::Command;

use crate::readers::output_of;
use crate::{Home, World};

pub fn put(world: &World, name: &str, bytes: &[u8]) {
    let path = world.path(name);
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, bytes).unwrap();
}

pub fn read(world: &World, name: &str) -> Vec<u8> {
    std::fs::read(world.path(name)).unwrap()
}

/// Runs ffmpeg in the world's folder, and returns what it prints.
pub fn ffmpeg(world: &World, words: &str) -> Vec<u8> {
    let mut ffmpeg = Command::new("ffmpeg");
    output_of(
        ffmpeg
            .args(["-nostdin", "-y", "-v", "error"])
            .args(words.split_whitespace())
            .current_dir(world.path(".")),
    )
}

/// The picture that `show` gives for an image: its preview, if it has one.
pub fn shown(home: &Home, name: &str) -> filters::Raster {
    let path = home.json(&["show", name])["image"]["path"].as_str().unwrap().to_owned();
    codec::decode(&std::fs::read(path).unwrap(), &codec::Limits::default()).unwrap().raster
}

/// Red, green and blue of a pixel.
pub fn pixel(raster: &filters::Raster, x: u32, y: u32) -> [u8; 3] {
    let filters::Samples::U8(samples) = codec::shown(raster).unwrap().samples else { unreachable!() };
    *samples[3 * (y * raster.width + x) as usize..].first_chunk().unwrap()
}

pub fn iso_box(kind: &[u8], body: &[u8]) -> Vec<u8> {
    [&(body.len() as u32 + 8).to_be_bytes()[..], kind, body].concat()
}

pub fn position(bytes: &[u8], wanted: &[u8]) -> usize {
    bytes.windows(wanted.len()).position(|window| window == wanted).unwrap()
}

/// A HEIC of the only frame of an MP4 in HEVC, `side` × `side` times as tiles of 64 pixels. The whole is item 1, and has the further
/// `properties`.
pub fn heic(mp4: &[u8], side: u16, properties: &[Vec<u8>], references: &[u8]) -> Vec<u8> {
    let frames = vec![&whole_box(mp4, b"mdat")[8..]; usize::from(side * side)];
    heic_of_tiles(whole_box(mp4, b"hvcC"), &frames, 64, (side * 64, side * 64), properties, references)
}

pub fn whole_box<'a>(mp4: &'a [u8], kind: &[u8]) -> &'a [u8] {
    let start = position(mp4, kind) - 4;
    &mp4[start..][..u32::from_be_bytes(*mp4[start..].first_chunk().unwrap()) as usize]
}

/// The same of any square tiles, row by row. `coding` is their box `hvcC`.
pub fn heic_of_tiles(
    coding: &[u8],
    frames: &[&[u8]],
    tile_side: u16,
    (width, height): (u16, u16),
    properties: &[Vec<u8>],
    references: &[u8],
) -> Vec<u8> {
    let tile_count = frames.len() as u16;
    let [last_row, last_column] = [height, width].map(|side| ((side - 1) / tile_side) as u8);
    let grid = [&[0, 0, last_row, last_column][..], &width.to_be_bytes(), &height.to_be_bytes()].concat();
    let data = [grid, frames.concat()].concat();
    let start = [iso_box(b"ftyp", b"heic\0\0\0\0mif1heic"), iso_box(b"mdat", &data)].concat();
    let size = |width: u16, height: u16| {
        iso_box(b"ispe", &[0, u32::from(width), u32::from(height)].map(u32::to_be_bytes).concat())
    };
    let all_properties =
        [coding.to_vec(), size(tile_side, tile_side), size(width, height), properties.concat()].concat();
    let mut frame_start = 40;
    let count = (tile_count + 1).to_be_bytes();
    let (mut types, mut places, mut owners, mut tiles) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    for item in 1..=tile_count + 1 {
        let id = item.to_be_bytes();
        let (kind, place, own) = match item {
            1 => (b"grid", [32, 8], (3..4 + properties.len() as u8).collect()),
            _ => {
                let length = frames[usize::from(item) - 2].len() as u32;
                frame_start += length;
                (b"hvc1", [frame_start - length, length], vec![1, 2])
            }
        };
        types.extend(iso_box(b"infe", &[&[2, 0, 0, 0][..], &id, &[0, 0], kind, &[0]].concat()));
        places.extend([&id[..], &[0, 0, 0, 1], &place.map(u32::to_be_bytes).concat()].concat());
        owners.extend([&id[..], &[own.len() as u8], &own].concat());
        tiles.extend(if item == 1 { [id, tile_count.to_be_bytes()].concat() } else { id.to_vec() });
    }
    let ipma = iso_box(b"ipma", &[&[0; 6][..], &count, &owners].concat());
    let meta = [
        vec![0; 4],
        iso_box(b"hdlr", &[&[0; 8][..], b"pict", &[0; 13]].concat()),
        iso_box(b"pitm", &[0, 0, 0, 0, 0, 1]),
        iso_box(b"iinf", &[&[0; 4][..], &count, &types].concat()),
        iso_box(b"iloc", &[&[0, 0, 0, 0, 0x44, 0][..], &count, &places].concat()),
        iso_box(b"iref", &[vec![0; 4], iso_box(b"dimg", &tiles), references.to_vec()].concat()),
        iso_box(b"iprp", &[iso_box(b"ipco", &all_properties), ipma].concat()),
    ];
    [start, iso_box(b"meta", &meta.concat())].concat()
}
