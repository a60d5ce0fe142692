//! Files that state their colour space in other ways than by an embedded profile. ImageMagick, which applies profiles by Little
//! CMS, says which colours our files have.

use std::process::Command;

use codec::{Limits, Media, Metadata};
use filters::{Channels, Raster, Samples};
use moxcms::ColorProfile;

use super::{album, ffmpeg, heic, iso_box, position, put, read};
use crate::readers::{are_installed, output_of};
use crate::world::World;

/// The samples of all pixels in these files.
const GREEN: [u8; 3] = [120, 168, 70];
/// What they come to in sRGB if they mean other colours, by the published matrices and curves.
const FROM_DISPLAY_P3: [u8; 3] = [105, 170, 51];
const FROM_ADOBE_RGB: [u8; 3] = [92, 170, 59];
const FROM_LINEAR: [u8; 3] = [182, 212, 143];

/// White, red, green and blue as the chunk `cHRM` has them.
const SRGB_POINTS: [u32; 8] = [31_270, 32_900, 64_000, 33_000, 30_000, 60_000, 15_000, 6000];
const ADOBE_POINTS: [u32; 8] = [31_270, 32_900, 64_000, 33_000, 21_000, 71_000, 15_000, 6000];

pub(crate) struct Case {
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
fn green(media: Media, metadata: &Metadata) -> Vec<u8> {
    let raster = Raster::new(520, 264, Channels::Rgb, Samples::U8(GREEN.repeat(520 * 264))).unwrap();
    codec::encode_as(media, &raster, metadata).unwrap().bytes
}

fn profile(colours: &ColorProfile) -> Vec<u8> {
    codec::shortened_profile(&colours.encode().unwrap()).unwrap()
}

fn with_chunks(png: &[u8], chunks: &[(&[u8; 4], Vec<u8>)]) -> Vec<u8> {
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

fn numbers(numbers: &[u32]) -> Vec<u8> {
    numbers.iter().flat_map(|number| number.to_be_bytes()).collect()
}

/// EXIF with the field ColorSpace, and the index for interoperability.
fn exif(colour_space: u8, index: &[u8; 4]) -> Metadata {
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
pub(crate) fn cases(world: &World) -> Vec<Case> {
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
pub(crate) fn assert_has_colour(world: &World, what: &str, file: &[u8], expected: [u8; 3]) {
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
pub(crate) fn preview_file(home: &crate::world::Home, name: &str) -> Vec<u8> {
    std::fs::read(home.json(&["show", name])["image"]["path"].as_str().unwrap()).unwrap()
}

#[test]
fn previews_edits_and_apply_have_the_colours_of_the_file_when_read_back() {
    if !are_installed(&["convert", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let _up = home.up(&[]);

    for Case { name, file, colour, .. } in cases(&world) {
        put(&world, name, &file);
        home.ok(&["add-image", name]);
        assert_has_colour(&world, &format!("the preview of {name}"), &preview_file(&home, name), colour);

        let applied = format!("applied-{name}.png");
        home.ok(&["apply", name, &applied, "flip:h"]);
        assert_has_colour(&world, &applied, &read(&world, &applied), colour);

        let edit =
            home.json(&["filter", name, "flip:h", "--as", &format!("edit-{}", name.replace('.', "-"))]);
        let edit = edit["image"]["name"].as_str().unwrap();
        // Two of the files give the same edit.
        home.ok(&["save", edit, ".", "--force", "--original"]);
        assert_has_colour(&world, edit, &read(&world, edit), colour);

        // The release does not know this id, so it says that it cannot check the edit.
        let verified = home.ok(&["verify", edit, "--json"]);
        assert!(verified.contains("+colour/"), "{verified}");
    }
}

/// Versions contain these profiles. If their bytes changed, peers would call honest versions false.
#[test]
fn profiles_that_are_made_of_numbers_have_their_frozen_bytes() {
    let png = green(Media::Png, &Metadata::default());
    let adobe_chunks = [(b"gAMA", numbers(&[45_471])), (b"cHRM", numbers(&ADOBE_POINTS))];

    for (file, checksum) in [
        (green(Media::Jpeg, &exif(0xff, b"R03\0")), 0x3c67_5dce_u32),
        (with_chunks(&png, &[(b"gAMA", numbers(&[100_000]))]), 0xeb6f_925f),
        (with_chunks(&png, &adobe_chunks), 0x087e_8302),
        (with_chunks(&png, &[(b"cICP", vec![12, 13, 0, 1])]), 0x9f35_af23),
    ] {
        let profile = codec::describe(&file, &Limits::default()).unwrap().metadata.icc.unwrap();
        assert_eq!(crc32fast::hash(&profile), checksum);
    }
}

#[test]
fn files_that_mean_srgb_or_embed_their_profile_are_read_as_before() {
    let png = green(Media::Png, &Metadata::default());
    let adobe_profile = Some(profile(&ColorProfile::new_adobe_rgb()));
    let adobe_png = green(Media::Png, &Metadata { icc: adobe_profile.clone(), ..Metadata::default() });
    let p3_profile = Some(profile(&ColorProfile::new_display_p3()));
    let linear = || (b"gAMA", numbers(&[100_000]));

    let files = [
        (green(Media::Jpeg, &exif(1, b"R98\0")), None),
        (green(Media::Jpeg, &exif(0xff, b"R98\0")), None),
        (green(Media::Jpeg, &exif(1, b"R03\0")), None),
        (green(Media::Jpeg, &Metadata { icc: p3_profile.clone(), ..exif(0xff, b"R03\0") }), p3_profile),
        // ImageMagick writes these two into every PNG.
        (with_chunks(&png, &[(b"gAMA", numbers(&[45_455])), (b"cHRM", numbers(&SRGB_POINTS))]), None),
        (with_chunks(&png, &[linear(), (b"sRGB", vec![0])]), None),
        (with_chunks(&png, &[linear(), (b"cICP", vec![1, 13, 0, 1])]), None),
        (with_chunks(&png, &[(b"gAMA", numbers(&[0]))]), None),
        (with_chunks(&png, &[(b"cHRM", numbers(&[0; 8]))]), None),
        (with_chunks(&adobe_png, &[linear()]), adobe_profile.clone()),
        (with_chunks(&adobe_png, &[(b"cICP", vec![200, 200, 0, 1])]), adobe_profile),
    ];
    for (number, (file, expected)) in files.into_iter().enumerate() {
        let found = codec::describe(&file, &Limits::default()).unwrap();
        assert_eq!(found.metadata.icc, expected, "{number}");
        assert_eq!(found.probe.pixel_engine(), codec::pixel_engine(found.probe.media), "{number}");
    }
}

/// A released peer calls a clip false if its file differs, and the id of its decoder has no form with `+colour`.
#[test]
fn a_clip_gets_no_profile_from_its_exif() {
    use codec::ClipWriter as _;

    let mut file = std::io::Cursor::new(Vec::new());
    {
        let mut writer = codec::clip::WebpWriter::new(&mut file, None, exif(0xff, b"R03\0"));
        for shade in [0, 200] {
            let frame = Raster::new(8, 8, Channels::Rgb, Samples::U8(vec![shade; 192])).unwrap();
            writer.add(&frame, 100).unwrap();
        }
        writer.finish().unwrap();
    }

    let found = codec::describe(file.get_ref(), &Limits::default()).unwrap();
    assert!(found.probe.frames_ignored && found.metadata.exif.is_some());
    assert_eq!(found.metadata.icc, None);
}

#[test]
fn the_gamma_of_a_gray_png_reaches_its_preview_when_read_back() {
    if !are_installed(&["convert"]) {
        return;
    }
    let world = World::new();
    let gray = Raster::new(16, 16, Channels::Gray, Samples::U8(vec![120; 256])).unwrap();
    let png = codec::encode_as(Media::Png, &gray, &Metadata::default()).unwrap().bytes;
    put(&world, "gray.png", &with_chunks(&png, &[(b"gAMA", numbers(&[100_000]))]));

    let home = album(&world);
    home.ok(&["add-image", "gray.png"]);
    assert_has_colour(&world, "gray.png", &preview_file(&home, "gray.png"), [FROM_LINEAR[0]; 3]);
}

/// Writes green AVIFs and JPEG XLs of 520×264 pixels as they are shown, and returns their names and colours.
pub(crate) fn write_undecoded_files(world: &World) -> [(&'static str, [u8; 3]); 7] {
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

#[test]
fn avif_and_jpeg_xl_have_their_colours_and_their_size_in_an_exported_page_when_read_back() {
    if !are_installed(&["avifenc", "cjxl", "convert", "ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let files = write_undecoded_files(&world);
    let home = album(&world);
    home.ok(&[&["add-image"][..], &files.map(|(name, _)| name)].concat());
    home.ok(&["export", "--web", "site"]);

    let script = String::from_utf8(read(&world, "site/index_files/album.js")).unwrap();
    let list = script.trim_start_matches("window.album = ").trim_end_matches(";\n");
    let page: serde_json::Value = serde_json::from_str(list).unwrap();
    for (name, colour) in files {
        assert_has_colour(&world, &format!("the preview of {name}"), &preview_file(&home, name), colour);

        let image = page["images"].as_array().unwrap().iter().find(|image| image["name"] == name).unwrap();
        let large = read(&world, &format!("site/index_files/{}", image["large"].as_str().unwrap()));
        assert_has_colour(&world, name, &large, colour);
        let probe = codec::probe(&large, &Limits::default()).unwrap();
        assert_eq!((probe.width, probe.height), (520, 264), "{name}");
    }
}

/// ffmpeg 5.1 refuses many valid files. The one here refuses all of them.
#[test]
fn an_avif_whose_boxes_ffmpeg_refuses_gets_a_preview() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let folder = super::install_ffmpeg(&world, "case \"$*\" in *'-f mov'*) exit 1 ;; esac");
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/media/codec/tests/media/small.avif");

    let home = album(&world);
    super::json_with(&home, &["add-image", sample], ("PATH", &folder));
    assert_eq!(super::shown(&home, "small.avif").width, 512);
}
