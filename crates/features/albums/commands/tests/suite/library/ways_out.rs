//! Each format goes through add, edit, turn, a new date and place, and each way out. ExifTool, Pillow and ffprobe read it back.

use std::process::Command;

use serde_json::{Value, json};

use super::credits::{picture, read};
use super::{album, exiftool, put, sample};
use crate::readers::{are_installed, output_of};
use testkit::set_ups::refused;
use testkit::{Home, World};

/// The folder, the command that fills it, and whether the place stays.
const WAYS_OUT: [(&str, &str, bool); 6] = [
    ("saved", "save * saved", true),
    ("shown", "export shown --shown", true),
    ("zipped", "export --zip zipped.zip --shown", true),
    ("jpegs", "export jpegs --jpeg", true),
    ("stripped", "export stripped --strip-gps", false),
    ("small", "export small --size 3000", false),
];
const DATE: &str = "1984-08-17 15:00";

fn run(world: &World, program: &str, words: &str) -> Vec<u8> {
    output_of(Command::new(program).current_dir(world.path("")).args(words.split_whitespace()))
}

fn correct_all(home: &Home<'_>) {
    home.ok(&["turn", "*", "90"]);
    home.ok(&["set-date", "*", "--to", DATE]);
    home.ok(&["set-place", "*", "--to", "46.5,-7.25"]);
}

fn take_each_way_out(world: &World, home: &Home<'_>) {
    for (_, line, _) in WAYS_OUT {
        let reply = home.json(&Vec::from_iter(line.split(' ')));
        assert_eq!((&reply["turned"], &reply["uncorrected"]), (&json!(0), &Value::Null), "{line}");
    }
    run(world, "unzip", "-q zipped.zip -d zipped");
}

/// The path of the one file in a folder whose name has this stem.
fn file_in(world: &World, folder: &str, name: &str) -> String {
    let stem = format!("{}.", name.split('.').next().unwrap());
    let names = std::fs::read_dir(world.path(folder))
        .unwrap()
        .map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let found: Vec<String> = names.filter(|other| other.starts_with(&stem)).collect();
    assert_eq!(found.len(), 1, "{folder}: {name}: {found:?}");
    format!("{folder}/{}", found[0])
}

#[test]
fn each_picture_leaves_as_the_album_shows_it_when_read_back() {
    if !are_installed(&["exiftool", "convert", "unzip", "/usr/bin/python3"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let made = ["a.jpg", "b.png", "c.webp", "scan.tif", "e.gif", "f.bmp"];
    made.iter().for_each(|name| picture(&world, &format!("in/{name}"), &[]));
    exiftool(
        &world,
        &[
            "-overwrite_original",
            "in/a.jpg",
            "-AllDates=2024:01:01 10:00:00",
            "-GPSLatitude=1",
            "-GPSLatitudeRef=N",
        ],
    );
    let samples = ["420.heic", "like-a.nef"];
    samples.iter().for_each(|name| put(&world, &format!("in/{name}"), sample(name)));
    home.ok(&["add-image", "in"]);

    // Without an edit, most keep their format.
    home.ok(&["set-date", "*", "--to", "1999-12-31 08:00"]);
    let mut uncorrected =
        home.json(&["export", "dated", "--shown"])["uncorrected"].as_array().unwrap().clone();
    uncorrected.sort_by_key(Value::to_string);
    assert_eq!(uncorrected, ["e.gif", "f.bmp", "like-a.nef"]);
    for name in ["a.jpg", "b.png", "c.webp", "scan.png", "420.jpg"] {
        assert_eq!(
            read(&world, &format!("dated/{name}"), &["EXIF:DateTimeOriginal"]),
            json!(["1999:12:31 08:00:00"]),
            "{name}"
        );
    }

    home.ok(&["filter", "*", "crop:0,0,16,8", "--show"]);
    correct_all(&home);
    take_each_way_out(&world, &home);

    let pillow = "import sys; from PIL import Image, ImageOps; print({ImageOps.exif_transpose(Image.open(path)).size for path in sys.argv[1:]})";
    for (folder, _, has_place) in WAYS_OUT {
        let paths: Vec<String> =
            made.iter().chain(&samples).map(|name| file_in(&world, folder, name)).collect();
        let sizes = output_of(
            Command::new("/usr/bin/python3").current_dir(world.path("")).args(["-c", pillow]).args(&paths),
        );
        assert_eq!(String::from_utf8(sizes).unwrap(), "{(8, 16)}\n", "{folder}");

        let all: Value =
            serde_json::from_slice(&run(&world, "exiftool", &format!("-q -j -n {}", paths.join(" "))))
                .unwrap();
        for (path, tags) in paths.iter().zip(all.as_array().unwrap()) {
            assert!(path.ends_with(&tags["FileTypeExtension"].as_str().unwrap().to_lowercase()), "{path}");
            assert_eq!(tags["DateTimeOriginal"], "1984:08:17 15:00:00", "{path}");
            assert_eq!(tags["GPSPosition"], json!(has_place.then_some("46.5 -7.25")), "{path}");
        }
    }
}

#[test]
fn what_cannot_take_a_correction_or_an_ending_is_named() {
    let world = World::new();
    let home = album(&world);
    let names = ["like-a.nef", "small.avif", "small.jxl"];
    names.iter().for_each(|name| put(&world, &format!("in/{name}"), sample(name)));
    home.ok(&["add-image", "in"]);
    home.ok(&["set-date", "*", "--to", DATE]);

    for line in
        [&["export", "shown", "--shown"][..], &["export", "stripped", "--strip-gps"], &["save", "*", "saved"]]
    {
        let mut named = home.json(line)["uncorrected"].as_array().unwrap().clone();
        named.sort_by_key(Value::to_string);
        assert_eq!(named, names, "{line:?}");
    }
    assert_eq!(home.json(&["save", "small.avif", "one.avif"])["is_uncorrected"], true);

    refused(&home, &["save", "small.avif", "out.heic"], "not_an_image");
    refused(&home, &["save", "like-a.nef", "out.gif"], "not_an_image");
    assert!(!world.path("out.heic").exists() && !world.path("out.gif").exists());
}

/// The hashes of a video's frames, after this filter.
fn frames(world: &World, path: &str, filter: &str) -> Vec<String> {
    let lines = run(
        world,
        "ffmpeg",
        &format!("-v error -i {path} -an -vf {filter} -fps_mode passthrough -f framemd5 -"),
    );
    let lines = String::from_utf8(lines).unwrap();
    lines
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(|line| line.rsplit(' ').next().unwrap().to_owned())
        .collect()
}

#[test]
fn each_mp4_and_mov_leaves_as_the_album_shows_it_when_read_back() {
    if !are_installed(&["exiftool", "ffmpeg", "ffprobe", "unzip"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let names = ["front.mp4", "behind.mov", "h264-rotated.mp4", "hevc-rotated.mov"];
    names[2..].iter().for_each(|name| put(&world, &format!("in/{name}"), sample(name)));
    let old =
        "-pix_fmt yuv420p -metadata creation_time=2024-01-01T10:00:00Z -metadata location=+11.1100+022.2200/";
    let sources = "-v error -f lavfi -i testsrc=size=64x32:duration=0.2 -f lavfi -i sine=duration=0.2";
    run(&world, "ffmpeg", &format!("{sources} {old} -movflags +faststart in/front.mp4 {old} in/behind.mov"));
    exiftool(
        &world,
        &[
            "-overwrite_original",
            "in/hevc-rotated.mov",
            "-Keys:CreationDate=2024:01:01 10:00:00+05:45",
            "-Keys:GPSCoordinates=11.11, 22.22",
        ],
    );
    home.ok(&["add-image", "in"]);

    correct_all(&home);
    take_each_way_out(&world, &home);
    for name in names {
        let turned = frames(&world, &format!("in/{name}"), "transpose=clock");
        home.ok(&["save", name, "single/"]);

        for (folder, has_place) in
            WAYS_OUT.map(|(folder, _, has_place)| (folder, has_place)).into_iter().chain([("single", true)])
        {
            let path = format!("{folder}/{name}");
            let probed =
                run(&world, "ffprobe", &format!("-v error -show_entries format_tags -of json {path}"));
            let tags = &serde_json::from_slice::<Value>(&probed).unwrap()["format"]["tags"];
            // One video states its zone, but not when small. The others have only UTC, and so are in this computer's zone, which is UTC.
            let (date, utc) = match (name, folder) {
                ("hevc-rotated.mov", _) if folder != "small" => ("1984-08-17T15:00:00+0545", "09:15:00"),
                _ => ("1984-08-17T15:00:00", "15:00:00"),
            };
            assert_eq!(
                (&tags["date"], &tags["creation_time"]),
                (&json!(date), &json!(format!("1984-08-17T{utc}.000000Z"))),
                "{path}"
            );
            assert_eq!(tags["location"], json!(has_place.then_some("+46.50000-007.25000/")), "{path}");

            if matches!(folder, "single" | "small") {
                assert_eq!(frames(&world, &path, "null"), turned, "{path}");
                let all = String::from_utf8(run(&world, "exiftool", &format!("-a -n -QuickTime:all {path}")))
                    .unwrap();
                assert!(all.contains(&format!("1984:08:17 {utc}")), "{all}");
                assert!(!all.contains("2024:") && !all.contains("11.11"), "{all}");
            }
        }
    }
    assert_eq!(home.json(&["export", "shown", "--shown"])["already"], names.len());

    // Another album reads them as this one shows them.
    home.ok(&["create-album", "again"]);
    home.ok(&["add-image", "shown/front.mp4", "shown/hevc-rotated.mov"]);
    for image in home.json(&["get-images"])["images"].as_array().unwrap() {
        assert_eq!(image["taken"], "1984-08-17T15:00:00");
    }
}

#[test]
fn a_video_that_is_only_turned_or_dated_keeps_its_own_place_when_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    put(&world, "a.mov", sample("hevc-rotated.mov"));
    exiftool(&world, &["-overwrite_original", "a.mov", "-Keys:GPSCoordinates=11.5, 22.5"]);
    home.ok(&["add-image", "a.mov"]);
    let rotation = read(&world, "a.mov", &["Composite:Rotation"])[0].as_u64().unwrap();

    home.ok(&["turn", "a.mov", "180"]);
    home.ok(&["save", "a.mov", "turned.mov"]);
    home.ok(&["set-date", "a.mov", "--to", "1965"]);
    home.ok(&["save", "a.mov", "dated.mov"]);
    for name in ["turned.mov", "dated.mov"] {
        assert_eq!(
            read(&world, name, &["Composite:Rotation", "Composite:GPSLatitude"]),
            json!([(rotation + 180) % 360, 11.5]),
            "{name}"
        );
    }
    assert_eq!(read(&world, "dated.mov", &["QuickTime:ContentCreateDate"]), json!([1965]));
}

#[test]
fn a_camcorders_video_goes_to_others_with_only_its_pictures_and_sound_when_read_back() {
    if !are_installed(&["ffmpeg", "ffprobe"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let films = [
        ("a.avi", "-c:v mjpeg -c:a pcm_s16le"),
        ("b.mkv", "-c:v mpeg4"),
        ("c.webm", "-c:v libvpx"),
        ("d.mts", "-c:v libx264 -pix_fmt yuv420p -c:a ac3 -f mpegts -mpegts_m2ts_mode 1"),
        ("e.mpg", "-c:v mpeg2video"),
        ("f.wmv", ""),
        ("g.flv", ""),
        ("h.dv", "-s 720x576 -aspect 4:3 -pix_fmt yuv420p -ar 48000 -ac 2"),
    ];
    std::fs::create_dir(world.path("in")).unwrap();
    let outputs = films.map(|(name, words)| {
        format!("{words} -metadata title=Kathmandu -metadata location=Kathmandu in/{name}")
    });
    run(
        &world,
        "ffmpeg",
        &format!(
            "-v error -f lavfi -i testsrc=size=64x48:duration=0.4 -f lavfi -i sine=duration=0.4 {}",
            outputs.join(" ")
        ),
    );
    home.ok(&["add-image", "in"]);

    assert_eq!(home.json(&["export", "small", "--size", "100"])["written"], films.len());
    assert_eq!(home.json(&["export", "small", "--size", "100"])["already"], films.len());
    for (name, _) in films {
        let path = format!("small/{name}");
        assert_eq!(frames(&world, &path, "null"), frames(&world, &format!("in/{name}"), "null"), "{name}");

        let said =
            String::from_utf8(run(&world, "ffprobe", &format!("-v error -show_format -show_streams {path}")))
                .unwrap();
        assert!(said.contains("codec_type=audio") && !said.contains("Kathmandu"), "{said}");
    }

    home.ok(&["set-date", "b.mkv", "d.mts", "--to", DATE]);
    assert_eq!(
        home.json(&["export", "dated", "b.mkv", "d.mts", "--size", "100"])["uncorrected"],
        json!(["d.mts"])
    );
}

#[test]
fn a_filtered_tiff_keeps_its_credits_when_read_back() {
    if !are_installed(&["exiftool", "convert"]) {
        return;
    }
    let world = World::new();
    picture(&world, "scan.tif", &["-EXIF:Artist=Eva Berg", "-EXIF:Copyright=Eva Berg 1965"]);

    for out in ["out.jpg", "out.png", "out.webp"] {
        world.home("alice").ok(&["apply", "scan.tif", out, "crop:0,0,40,40"]);
        assert_eq!(
            read(&world, out, &["EXIF:Artist", "EXIF:Copyright"]),
            json!(["Eva Berg", "Eva Berg 1965"]),
            "{out}"
        );
    }
}
