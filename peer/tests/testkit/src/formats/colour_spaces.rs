//! Files of one known green, which state their colour space in different ways.

use std::process::Command;

use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};
use moxcms::ColorProfile;

use super::{ffmpeg, heic, iso_box, position, put, read};
use crate::World;
use crate::readers::output_of;

/// The samples of all pixels in these files.
const GREEN: [u8; 3] = [120, 168, 70];

/// What they come to in sRGB if they mean other colours, by the published matrices and curves.
const FROM_DISPLAY_P3: [u8; 3] = [105, 170, 51];

const FROM_ADOBE_RGB: [u8; 3] = [92, 170, 59];

pub const FROM_LINEAR: [u8; 3] = [182, 212, 143];

pub const ADOBE_POINTS: [u32; 8] = [31_270, 32_900, 64_000, 33_000, 21_000, 71_000, 15_000, 6000];

pub struct Case {
    pub name: &'static str,
    pub file: Vec<u8>,
    /// Its colour in sRGB.
    pub colour: [u8; 3],
    /// The profile that the release 1196c062 finds in it, and writes into its versions.
    pub released_profile: Option<Vec<u8>>,
}

impl Case {
    fn new(name: &'static str, file: Vec<u8>, colour: [u8; 3]) -> Case {
        Case { name, file, colour, released_profile: None }
    }
}

/// A green picture that is too large to be its own preview.
pub fn green(media: Media, metadata: &Metadata) -> Vec<u8> {
    let raster = Raster::new(520, 264, Channels::Rgb, Samples::U8(GREEN.repeat(520 * 264))).unwrap();
    codec::encode_as(media, &raster, metadata).unwrap().bytes
}

pub fn profile(colours: &ColorProfile) -> Vec<u8> {
    codec::shortened_profile(&colours.encode().unwrap()).unwrap()
}

pub fn with_chunks(png: &[u8], chunks: &[(&[u8; 4], Vec<u8>)]) -> Vec<u8> {
    let mut file = png[..33].to_vec();
    for (kind, content) in chunks {
        let checked = [&kind[..], &content[..]].concat();
        file.extend((content.len() as u32).to_be_bytes());
        file.extend(&checked);
        file.extend(crc32fast::hash(&checked).to_be_bytes());
    }
    file.extend(&png[33..]);
    file
}

pub fn numbers(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_be_bytes()).collect()
}

/// EXIF with the field ColorSpace, and the index for interoperability.
pub fn exif(colour_space: u8, index: &[u8; 4]) -> Metadata {
    let parts: [&[u8]; 8] = [
        b"II*\0\x08\0\0\0",
        &[1, 0, 0x69, 0x87, 4, 0, 1, 0, 0, 0, 26, 0, 0, 0, 0, 0, 0, 0],
        &[2, 0, 0x01, 0xa0, 3, 0, 1, 0, 0, 0],
        &[colour_space, if colour_space == 0xff { 0xff } else { 0 }, 0, 0],
        &[0x05, 0xa0, 4, 0, 1, 0, 0, 0, 56, 0, 0, 0, 0, 0, 0, 0],
        &[1, 0, 1, 0, 2, 0, 4, 0, 0, 0],
        index,
        &[0; 4],
    ];
    Metadata { exif: Some(parts.concat()), ..Metadata::default() }
}

/// A HEIC of four green tiles. Only these have the property `colours`, as in the photos of iOS 11.
fn heic_with_colours_on_tiles(world: &World, colours: &[u8]) -> Vec<u8> {
    put(world, "green.rgb", &GREEN.repeat(64 * 64));
    ffmpeg(
        world,
        "-f rawvideo -pix_fmt rgb24 -s 64x64 -i green.rgb -sws_flags accurate_rnd -pix_fmt yuv420p -c:v libx265 \
         -x265-params log-level=none:lossless=1 green.mp4",
    );
    let mut file = heic(&read(world, "green.mp4"), 2, &[iso_box(b"colr", colours)], &[]);

    // The list of who has which property is the last box. Behind its first 12 bytes, the whole picture gives up the fourth
    // property, and each tile gets it.
    let list_start = position(&file, b"ipma") + 12;
    file.truncate(list_start);
    file.extend([0, 1, 1, 3]);
    for tile in 2..=5 {
        file.extend([0, tile, 3, 1, 2, 4]);
    }
    for kind in [b"meta", b"iprp", b"ipma"] {
        let start = position(&file, kind) - 4;
        let len = (file.len() - start) as u32;
        file[start..start + 4].copy_from_slice(&len.to_be_bytes());
    }
    file
}

/// Files whose colour space the release 1196c062 does not find.
pub fn cases(world: &World) -> Vec<Case> {
    let png = green(Media::Png, &Metadata::default());
    let adobe_profile = profile(&ColorProfile::new_adobe_rgb());
    let adobe_png = green(Media::Png, &Metadata { icc: Some(adobe_profile.clone()), ..Metadata::default() });
    let p3_property = [&b"prof"[..], &profile(&ColorProfile::new_display_p3())].concat();

    let adobe_chunks = [(b"gAMA", numbers(&[45_471])), (b"cHRM", numbers(&ADOBE_POINTS))];
    let p3_codes = [(b"cICP", vec![12, 13, 0, 1])];
    vec![
        Case::new("camera.jpg", green(Media::Jpeg, &exif(0xff, b"R03\0")), FROM_ADOBE_RGB),
        Case::new("tiles.heic", heic_with_colours_on_tiles(world, &p3_property), FROM_DISPLAY_P3),
        Case::new(
            "codes.heic",
            heic_with_colours_on_tiles(world, b"nclx\0\x0c\0\x0d\0\x06\0"),
            FROM_DISPLAY_P3,
        ),
        Case::new("linear.png", with_chunks(&png, &[(b"gAMA", numbers(&[100_000]))]), FROM_LINEAR),
        Case::new("primaries.png", with_chunks(&png, &adobe_chunks), FROM_ADOBE_RGB),
        Case::new("codes.png", with_chunks(&png, &p3_codes), FROM_DISPLAY_P3),
        Case {
            released_profile: Some(adobe_profile),
            ..Case::new("both.png", with_chunks(&adobe_png, &p3_codes), FROM_DISPLAY_P3)
        },
    ]
}

/// Checks the colour in sRGB of the first pixel of a file. A JPEG is not exact, and the conversion magnifies its errors.
pub fn assert_has_colour(world: &World, what: &str, file: &[u8], expected: [u8; 3]) {
    put(world, "judged", file);
    put(world, "srgb.icc", &ColorProfile::new_srgb().encode().unwrap());

    let mut convert = Command::new("convert");
    convert.current_dir(world.path("."));
    convert.args(["judged", "-crop", "1x1+0+0", "-profile", "srgb.icc", "-depth", "8", "rgb:-"]);
    let found = output_of(&mut convert);

    let is_close = found.len() == 3 && found.iter().zip(expected).all(|(a, b)| a.abs_diff(b) <= 6);
    assert!(is_close, "{what}: {found:?} for {expected:?}");
}

/// The file that `show` gives for an image.
pub fn preview_file(home: &crate::Home, name: &str) -> Vec<u8> {
    std::fs::read(home.json(&["show", name])["image"]["path"].as_str().unwrap()).unwrap()
}

/// Writes green AVIFs and JPEG XLs of 520×264 pixels as they are shown, and returns their names and colours.
pub fn write_undecoded_files(world: &World) -> [(&'static str, [u8; 3]); 7] {
    let adobe = Metadata { icc: Some(profile(&ColorProfile::new_adobe_rgb())), ..Metadata::default() };
    put(world, "adobe.png", &green(Media::Png, &adobe));
    put(world, "plain.png", &green(Media::Png, &Metadata::default()));
    ffmpeg(world, "-i plain.png -vf transpose on-its-side.png");
    ffmpeg(world, "-i plain.png -vf pad=600:300:60:8:red framed.png");

    for line in [
        "avifenc --speed 10 adobe.png profile.avif",
        "avifenc --speed 10 --cicp 12/13/6 plain.png codes.avif",
        "avifenc --speed 10 --grid 2x2 adobe.png tiles.avif",
        "avifenc --speed 10 --irot 1 on-its-side.png turned.avif",
        "avifenc --speed 10 --crop 60,8,520,264 framed.png cropped.avif",
        "cjxl -e 3 -d 0.5 adobe.png lossy.jxl",
        "cjxl -e 1 -d 0 adobe.png lossless.jxl",
    ] {
        // cjxl reports its work as if it were an error.
        let words: Vec<&str> = line.split(' ').collect();
        let output = Command::new(words[0]).args(&words[1..]).current_dir(world.path(".")).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    }
    [
        ("profile.avif", FROM_ADOBE_RGB),
        ("codes.avif", FROM_DISPLAY_P3),
        ("tiles.avif", FROM_ADOBE_RGB),
        ("turned.avif", GREEN),
        ("cropped.avif", GREEN),
        ("lossy.jxl", FROM_ADOBE_RGB),
        ("lossless.jxl", FROM_ADOBE_RGB),
    ]
}
