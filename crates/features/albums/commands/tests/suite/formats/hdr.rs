//! The colours of HDR photos and films, and of the films that `apply` writes.

use std::os::unix::fs::PermissionsExt as _;
use std::process::Command;

use codec::Limits;
use filters::Samples;

use super::{album, json_with};
use crate::readers::{are_installed, output_of};
use testkit::World;
use testkit::formats::hdr::{DAYLIGHT, assert_has_daylight, light_of, write_hdr_files};
use testkit::formats::{ffmpeg, put, read, shown};

/// In sRGB, as stripes from top to bottom.
const COLOURS: [[u8; 3]; 4] = [[197, 48, 48], [40, 60, 220], [255, 255, 255], [30, 30, 30]];

/// [`COLOURS`] after the way to HDR and back. All above a quarter of white's light is darker, to leave room for what is above white.
const SQUEEZED_COLOURS: [[u8; 3]; 4] = [[182, 44, 44], [34, 52, 193], [207, 207, 207], [30, 30, 30]];

#[test]
fn light_above_white_keeps_its_shades_and_its_hue() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    for name in ["pq", "hlg"] {
        write_hdr_files(&world, name, DAYLIGHT);
        for ending in ["mov", "hif", "png"] {
            let file = format!("{name}.{ending}");
            home.ok(&["add-image", &file]);
            assert_has_daylight(&file, &shown(&home, &file));
        }

        let film = world.path(&format!("{name}.mov"));
        let go_on = &mut |_, _| std::ops::ControlFlow::Continue(());
        video::make_playing_copy(&film, "mov", &world.path("copy.mp4"), 1 << 20, go_on).unwrap();
        ffmpeg(
            &world,
            "-i copy.mp4 -vf scale=in_color_matrix=bt709:flags=accurate_rnd+full_chroma_int copy.bmp",
        );
        let copy = codec::decode(&read(&world, "copy.bmp"), &Limits::default()).unwrap();
        assert_has_daylight("the copy for playing", &copy.raster);
    }
}

/// Compares the middle of each stripe of a picture in RGB. A JPEG is less exact.
fn assert_has_colours(what: &str, samples: &[u8], width: usize, colours: [[u8; 3]; 4]) {
    let height = samples.len() / 3 / width;
    for (number, colour) in colours.iter().enumerate() {
        let found = &samples[3 * ((2 * number + 1) * height / 8 * width + width / 2)..][..3];
        let error_max = if colour[0] == 255 || what.ends_with(".jpg") { 12 } else { 5 };
        assert!(
            found.iter().zip(colour).all(|(a, b)| a.abs_diff(*b) <= error_max),
            "{what}: {found:?} for {colour:?}"
        );
    }
}

fn assert_file_has_colours(world: &World, name: &str) {
    let raster =
        codec::shown(&codec::decode(&read(world, name), &Limits::default()).unwrap().raster).unwrap();
    let Samples::U8(samples) = raster.samples else { unreachable!() };
    assert_has_colours(name, &samples, raster.width as usize, SQUEEZED_COLOURS);
}

#[test]
fn hdr_has_its_colours_in_previews_versions_and_apply() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    for name in ["pq", "hlg"] {
        write_hdr_files(&world, name, COLOURS.map(|colour| colour.map(light_of)));
        let plain = read(&world, "plain.png");

        for ending in ["mov", "hif", "png"] {
            let (source, result) = (format!("{name}.{ending}"), format!("{name}-{ending}.webp"));
            home.ok(&["apply", &source, &result, "flip:h"]);
            assert_file_has_colours(&world, &result);
            home.ok(&["add-image", &source]);
            let shown = home.json(&["show", &source]);
            assert_file_has_colours(
                &world,
                shown["image"]["path"].as_str().unwrap_or_else(|| panic!("{shown}")),
            );
        }
        home.ok(&["filter", &format!("{name}.hif"), "invert+invert", "--as", &format!("{name}-version.jpg")]);
        home.ok(&["save", &format!("{name}-version.jpg"), ".", "--original"]);
        assert_file_has_colours(&world, &format!("{name}-version.jpg"));

        // Earlier releases read the samples as they are, and their versions are checked by those.
        let decode = |file: &[u8]| codec::decode(file, &Limits::default()).unwrap();
        let photo = read(&world, &format!("{name}.hif"));
        let (converted, mut as_stored) = (decode(&photo), decode(&codec::without_hdr_mark(&photo)));
        codec::forget_found_colour_space(&mut as_stored);
        assert_eq!(
            [converted.probe.decoder, as_stored.probe.decoder],
            ["heic-decoder-0.1.1+hdr-2", "heic-decoder-0.1.1"]
        );
        assert_eq!(codec::without_hdr_mark(&read(&world, &format!("{name}.png"))), plain);
    }
}

/// The source is HD that does not name its matrix, with pixels that are not square. `ffmpeg` here lacks an option, as 4.4 does.
#[test]
fn a_written_film_has_its_colours_and_its_shape_when_read_back() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    put(&world, "stripes", &COLOURS.map(|colour| colour.repeat(48 * 180)).concat());
    ffmpeg(
        &world,
        "-f rawvideo -pix_fmt rgb24 -s 48x720 -i stripes -vf scale=out_color_matrix=bt709,setsar=4/3,setparams=colorspace=unknown -pix_fmt yuv420p -qp 0 in.mp4",
    );
    let path = std::env::var("PATH").unwrap();
    let script =
        format!("#!/bin/sh\ncase \"$*\" in *-fps_mode*) exit 1 ;; esac\nPATH='{path}' exec ffmpeg \"$@\"\n");
    put(&world, "bin/ffmpeg", script.as_bytes());
    std::fs::set_permissions(world.path("bin/ffmpeg"), std::fs::Permissions::from_mode(0o755)).unwrap();
    let path = format!("{}:{path}", world.path("bin").display());
    json_with(&world.home("nobody"), &["apply", "in.mp4", "out.mp4", "flip:h"], ("PATH", &path));

    let mut ffprobe = Command::new("ffprobe");
    ffprobe.args(["-v", "error", "-of", "csv=p=0", "-show_entries"]);
    ffprobe.arg("stream=width,height,sample_aspect_ratio,color_space,color_transfer,color_primaries");
    let stated = String::from_utf8(output_of(ffprobe.arg(world.path("out.mp4")))).unwrap();
    assert_eq!(stated.trim(), "64,720,1:1,bt709,bt709,bt709");
    let frame =
        ffmpeg(&world, "-i out.mp4 -vf scale=in_color_matrix=bt709 -frames:v 1 -f rawvideo -pix_fmt rgb24 -");
    assert_has_colours("out.mp4", &frame, 64, COLOURS);
}
