//! Files that state their colour space in other ways than by an embedded profile. ImageMagick, which applies profiles by Little
//! CMS, says which colours our files have.

use codec::{Limits, Media, Metadata};
use filters::{Channels, Raster, Samples};
use moxcms::ColorProfile;

use super::album;
use crate::readers::are_installed;
use testkit::World;
use testkit::formats::colour_spaces::{
    ADOBE_POINTS, Case, FROM_LINEAR, assert_has_colour, cases, exif, green, numbers, preview_file, profile,
    with_chunks, write_undecoded_files,
};
use testkit::formats::{put, read};

/// White, red, green and blue as the chunk `cHRM` has them.
const SRGB_POINTS: [u32; 8] = [31_270, 32_900, 64_000, 33_000, 30_000, 60_000, 15_000, 6000];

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
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../media/codec/tests/media/small.avif");

    let home = album(&world);
    super::json_with(&home, &["add-image", sample], ("PATH", &folder));
    assert_eq!(testkit::formats::shown(&home, "small.avif").width, 512);
}
