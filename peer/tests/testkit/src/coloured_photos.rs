//! Photos of one colour, which the tiny model can tell apart.

use crate::World;

/// North and east, in thousandths of a degree.
pub const ROME: Option<(u32, u32)> = Some((41_890, 12_492));

/// EXIF with nothing but a position.
pub fn exif((north, east): (u32, u32)) -> Vec<u8> {
    let entry = |tag: u16, kind: u16, count: u32, value: u32| {
        [&tag.to_le_bytes()[..], &kind.to_le_bytes(), &count.to_le_bytes(), &value.to_le_bytes()].concat()
    };
    let directory =
        |entries: &[Vec<u8>]| [&[entries.len() as u8, 0][..], &entries.concat(), &[0; 4]].concat();
    let degrees = |thousandths| [thousandths, 1_000, 0, 1, 0, 1].map(u32::to_le_bytes).concat();
    let gps =
        [entry(1, 2, 2, b'N'.into()), entry(2, 5, 3, 80), entry(3, 2, 2, b'E'.into()), entry(4, 5, 3, 104)];
    let first = directory(&[entry(0x8825, 4, 1, 26)]);
    [b"II*\0\x08\0\0\0".to_vec(), first, directory(&gps), degrees(north), degrees(east)].concat()
}

/// Writes a grey photo of which so many per cent have a colour.
pub fn photo(world: &World, name: &str, colour: [u8; 3], per_cent: usize, position: Option<(u32, u32)>) {
    let pixels = (0..100 * 100).flat_map(|pixel| if pixel / 100 < per_cent { colour } else { [128; 3] });
    let raster =
        filters::Raster::new(100, 100, filters::Channels::Rgb, filters::Samples::U8(pixels.collect()));
    let metadata = codec::Metadata { exif: position.map(exif), ..codec::Metadata::default() };
    let file = codec::encode_as(codec::Media::Jpeg, &raster.unwrap(), &metadata).unwrap();
    std::fs::write(world.path(name), file.bytes).unwrap();
}
