//! The quick ways for HEICs in tiles, as phones write them.

use codec::Limits;
use decoder::{Decoder, Decoding, RowsPiece};
use filters::{Raster, Samples};

use crate::readers::are_installed;
use testkit::World;
use testkit::formats::{ffmpeg, heic_of_tiles, iso_box, read, whole_box};

/// Different tiles with much colour, coded by x265.
struct Tiles {
    side: u16,
    coding: Vec<u8>,
    frames: Vec<Vec<u8>>,
}

impl Tiles {
    /// `format` is one of ffmpeg's, and `settings` are those of x265.
    fn new(side: u16, count: usize, format: &str, settings: &str) -> Tiles {
        let world = World::new();
        let source = format!("-f lavfi -i testsrc2=size={side}x{side} -vf hue=h=47*n -frames:v {count}");
        let x265 = format!("-c:v libx265 -preset ultrafast -x265-params log-level=none:keyint=1:{settings}");
        ffmpeg(&world, &format!("{source} -pix_fmt {format} {x265} tiles.mp4"));
        let mp4 = read(&world, "tiles.mp4");

        // Each unit begins with its length. Those of a type below 32 are pictures.
        let mut frames = Vec::new();
        let mut rest = &whole_box(&mp4, b"mdat")[8..];
        while let Some(length) = rest.first_chunk() {
            let unit;
            (unit, rest) = rest.split_at(4 + u32::from_be_bytes(*length) as usize);
            if unit[4] >> 1 < 32 {
                frames.push(unit.to_vec());
            }
        }
        assert_eq!(frames.len(), count);
        Tiles { side, coding: whole_box(&mp4, b"hvcC").to_vec(), frames }
    }

    /// A picture that has as many tiles as it needs. They repeat if there are too few.
    fn heic(&self, size: (u16, u16), properties: &[Vec<u8>], references: &[u8]) -> Vec<u8> {
        let count = usize::from(size.0.div_ceil(self.side) * size.1.div_ceil(self.side));
        let frames: Vec<&[u8]> = self.frames.iter().map(Vec::as_slice).cycle().take(count).collect();
        let properties = [&[bt_601()], properties].concat();
        heic_of_tiles(&self.coding, &frames, self.side, size, &properties, references)
    }
}

fn bt_601() -> Vec<u8> {
    iso_box(b"colr", b"nclx\0\x01\0\x0d\0\x06\x80")
}

fn turn(quarters: u8) -> Vec<u8> {
    iso_box(b"irot", &[quarters])
}

/// What the crate makes of the whole file. Versions in albums were made of these samples.
fn samples_by_the_crate(file: &[u8]) -> Samples {
    Samples::U8(heic_decoder::decode(file).unwrap().to_rgb8().unwrap().data)
}

fn decibels_between(one: &Raster, other: &Raster) -> f64 {
    let as_preview = |raster| {
        let preview = codec::preview_within(raster, 256).unwrap();
        codec::decode(&preview, &Limits::default()).unwrap().raster
    };
    codec::compare(&as_preview(one), &as_preview(other)).unwrap().psnr.unwrap_or(f64::INFINITY)
}

#[test]
fn tile_by_tile_gives_the_pixels_of_the_whole_in_each_orientation() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let kinds = [("yuv420p", "sao=1"), ("yuv420p", "chromaloc=1"), ("yuv420p10le", "chromaloc=5")];
    for (format, settings) in kinds {
        let tiles = Tiles::new(64, 12, format, settings);
        for size in [(256, 192), (193, 129), (250, 131), (63, 64)] {
            for orientation in 0..8 {
                let mut properties = vec![turn(orientation % 4)];
                if orientation >= 4 {
                    properties.push(iso_box(b"imir", &[size.0 as u8 % 2]));
                }
                let file = tiles.heic(size, &properties, &[]);
                let case = format!("{format} {settings} {size:?} {orientation}");
                assert!(codec::open_rows(&file, &Limits::default()).is_some(), "{case}");
                let decoded = codec::decode(&file, &Limits::default()).unwrap();
                assert!(decoded.raster.samples == samples_by_the_crate(&file), "{case}");
            }
        }
    }
}

/// The picture is large enough for several threads, which must fit into the decoder's address space.
#[tokio::test(flavor = "multi_thread")]
async fn the_decoder_sends_a_large_heic_in_rows_and_never_holds_all_of_it() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let file = Tiles::new(256, 5, "yuv420p", "qp=40").heic((4032, 3024), &[turn(3)], &[]);
    let decoder = Decoder::new(testkit::program(), decoder::Limits::default());
    let Decoding::InRows(mut rows) = decoder.start_decoding(&file).await.unwrap() else {
        panic!("it came as a whole")
    };

    let mut samples = Vec::new();
    let peak_bytes = loop {
        match rows.next().await.unwrap() {
            RowsPiece::Samples(piece) => samples.extend(piece),
            RowsPiece::End { peak_bytes } => break peak_bytes,
            RowsPiece::Void => panic!("the rows were taken back"),
        }
    };
    // The crate by itself takes more than 200 MB for it.
    assert!(peak_bytes.is_none_or(|bytes| bytes < 100 << 20), "{peak_bytes:?}");
    assert!(Samples::U8(samples) == samples_by_the_crate(&file));
}

#[test]
fn an_import_checks_each_tile_but_makes_only_a_small_picture() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let limits = Limits::default();
    for settings in ["wpp=1:pools=2:sao=1", "wpp=0"] {
        let mut tiles = Tiles::new(256, 7, "yuv420p", settings);
        let file = tiles.heic((1600, 400), &[turn(3)], &[]);
        let checked = codec::check_for_preview(&file, &limits).unwrap();
        assert_eq!((checked.probe.width, checked.probe.height), (400, 1600));
        assert_eq!((checked.raster.width, checked.raster.height), (200, 800));
        let decibels = decibels_between(&checked.raster, &codec::decode(&file, &limits).unwrap().raster);
        assert!(decibels > 30.0, "{settings}: {decibels}");

        let last_tile = tiles.frames.last_mut().unwrap();
        let middle = last_tile.len() / 2;
        last_tile[middle..].fill(0x55);
        let damaged = tiles.heic((1600, 400), &[turn(3)], &[]);
        let error = codec::decode(&damaged, &limits).unwrap_err();
        assert_eq!(codec::check_for_preview(&damaged, &limits).unwrap_err(), error);
    }
}

#[test]
fn a_thumbnail_stands_in_only_if_it_is_large_and_has_the_shape_of_the_picture() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let limits = Limits::default();
    let first_tile_as_thumbnail = iso_box(b"thmb", &[0, 2, 0, 1, 0, 1]);
    for (tile_side, size, expected_width) in
        [(512, (600, 600), 512), (512, (600, 500), 600), (504, (600, 600), 600)]
    {
        let file = Tiles::new(tile_side, 1, "yuv420p", "qp=40").heic(size, &[], &first_tile_as_thumbnail);
        assert_eq!(
            codec::decode_small(&file, &limits).unwrap().width,
            expected_width,
            "{tile_side} {size:?}"
        );
        // A thumbnail says nothing about damage in the picture.
        assert_eq!(codec::check_for_preview(&file, &limits).unwrap().raster.width, 600);
    }
}
