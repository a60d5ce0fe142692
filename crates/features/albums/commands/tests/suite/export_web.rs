//! `export --web`: what its files tell, and what further exports into the same folder do. A browser tries the page itself, in
//! `crates/ui/gallery-server/tests/export.spec.js`.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use testkit::{Home, World};

fn album<'a>(world: &'a World, pictures: &[&str]) -> Home<'a> {
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    for (seed, name) in (1..).zip(pictures) {
        world.image(name, seed);
        home.ok(&["add-image", name]);
    }
    home
}

fn copy_sample(world: &World, name: &str) {
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../media/codec/tests/media");
    std::fs::copy(samples.join(name), world.path(name)).unwrap();
}

/// The images that the page in `site` lists.
fn listed(world: &World) -> Vec<Value> {
    let script = std::fs::read_to_string(world.path("site/index_files/album.js")).unwrap();
    assert!(script.is_ascii());
    let list = script.strip_prefix("window.album = ").unwrap().strip_suffix(";\n").unwrap();
    serde_json::from_str::<Value>(list).unwrap()["images"].as_array().unwrap().clone()
}

fn listed_names(world: &World) -> Vec<String> {
    listed(world).iter().map(|image| image["name"].as_str().unwrap().to_owned()).collect()
}

/// The pictures and films in `site`, after a check that they are exactly those that the page lists.
fn media_files(world: &World) -> BTreeSet<PathBuf> {
    let files = world.path("site/index_files");
    let entries =
        |dir: PathBuf| std::fs::read_dir(dir).into_iter().flatten().map(|entry| entry.unwrap().path());
    let there: BTreeSet<PathBuf> = entries(files.clone()).flat_map(entries).collect();
    let images = listed(world);
    let named = images.iter().flat_map(|image| [&image["small"], &image["large"], &image["film"]["file"]]);
    assert_eq!(there, named.filter_map(|file| Some(files.join(file.as_str()?))).collect());
    there
}

/// How many files were written, were there already, and were deleted.
fn export(home: &Home<'_>, flags: &[&str]) -> Value {
    let report = home.json(&[&["export", "--web", "site"], flags].concat());
    json!([report["written"], report["already"], report["web"]["deleted"]])
}

#[test]
fn no_file_of_the_page_tells_a_place_when_read_back() {
    if !are_installed(&["exiftool", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let home = album(&world, &[]);
    let exiftool = |words: &[&str]| {
        let mut command = Command::new("exiftool");
        String::from_utf8(output_of(command.current_dir(world.path("")).arg("-q").args(words))).unwrap()
    };
    let (photos, films) =
        (["motion-photo.jpg", "tenth.png", "420.heic"], ["h264-rotated.mp4", "hevc-rotated.mov"]);
    photos.iter().chain(&films).for_each(|name| copy_sample(&world, name));
    let in_photos = ["-overwrite_original", "-GPSLatitude=57.27", "-GPSLatitudeRef=N", "-XMP:City=Portree"];
    exiftool(&[&in_photos[..], &photos].concat());
    let in_films = ["-Keys:GPSCoordinates=57.27, -6.21", "-UserData:GPSCoordinates=57.27, -6.21"];
    exiftool(&[&in_photos[..1], &in_films, &in_photos[3..], &films].concat());
    let places_in = |path: &str| exiftool(&["-r", "-ee", "-a", "-n", "-*gps*", "-location:all", path]);
    for name in photos.iter().chain(&films) {
        assert!(places_in(name).contains("57.27") && places_in(name).contains("Portree"), "{name}");
        home.ok(&["add-image", name]);
    }

    export(&home, &[]);
    assert_eq!(places_in("site"), "");
    let files = media_files(&world);
    assert_eq!(files.len(), 10);
    for file in files.iter().chain([&world.path("site/index_files/album.js")]) {
        let text = String::from_utf8_lossy(&std::fs::read(file).unwrap()).into_owned();
        assert!(!text.contains("Portree") && !text.contains("57.27"), "{}", file.display());
    }
    assert_eq!(exiftool(&["-r", "-ext", "mp4", "-s3", "-CompressorID", "site"]), "avc1\navc1\n");
}

#[test]
fn another_export_makes_what_is_new_and_deletes_what_has_gone() {
    let world = World::new();
    let home = album(&world, &["a.bmp", "b.bmp", "c.bmp"]);
    home.ok(&["set-date", "a.bmp", "--to", "2019-05-01"]);
    home.ok(&["set-date", "b.bmp", "--to", "2024-07-14"]);
    home.ok(&["filter", "a.bmp", "sepia", "--as", "old.png"]);
    assert_eq!(export(&home, &[]), json!([6, 0, 0]));
    assert_eq!(listed_names(&world), ["b.bmp", "a.bmp", "c.bmp"]);
    let (first_files, id) = (media_files(&world), listed(&world)[0]["id"].clone());
    assert_eq!(export(&home, &[]), json!([0, 6, 0]));

    let (own, unfinished) =
        (world.path("site/index_files/mine.jpg"), world.path("site/index_files/.calotype-x"));
    [&own, &unfinished].into_iter().for_each(|path| std::fs::write(path, "x").unwrap());
    home.ok(&["remove-image", "c.bmp"]);
    home.ok(&["turn", "b.bmp", "90"]);
    home.ok(&["caption", "b.bmp", "</script> Grüße 🌊"]);
    assert_eq!(export(&home, &[]), json!([2, 2, 4]));
    assert_eq!(media_files(&world).intersection(&first_files).count(), 2);
    let turned = &listed(&world)[0];
    assert_eq!((&turned["id"], &turned["caption"]), (&id, &json!("</script> Grüße 🌊")));
    assert!(own.exists() && !unfinished.exists());

    assert_eq!(export(&home, &["--taken", "2019"]), json!([0, 2, 2]));
    assert_eq!(listed_names(&world), ["a.bmp"]);
    export(&home, &["--filter", "any"]);
    assert_eq!((listed_names(&world), media_files(&world).len()), (vec!["old.png".to_owned()], 2));
}

#[test]
fn another_page_in_the_folder_stays() {
    let world = World::new();
    let home = album(&world, &["a.bmp"]);
    std::fs::create_dir(world.path("blog")).unwrap();
    std::fs::write(world.path("blog/index.html"), "mine").unwrap();
    let run = home.run(&["export", "--web", "blog"], "");
    assert!(run.code != 0 && run.err.contains("calotype did not write it"), "{run:?}");
    assert_eq!(std::fs::read(world.path("blog/index.html")).unwrap(), b"mine");

    export(&home, &[]);
    home.ok(&["create-album", "other"]);
    let run = home.run(&["export", "--web", "site"], "");
    assert!(run.code != 0 && run.err.contains("shows another album"), "{run:?}");
    assert_eq!(media_files(&world).len(), 2);
    assert_eq!(home.run(&["export", "--web", "x", "--zip", "x.zip"], "").code, 2);
}

#[test]
fn what_cannot_be_shown_is_named_and_the_rest_is_written() {
    let world = World::new();
    let home = album(&world, &["a.bmp"]);
    copy_sample(&world, "h264-rotated.mp4");
    home.ok(&["add-image", "h264-rotated.mp4"]);
    home.ok(&["add-image", "elsewhere.jpg", &"ab".repeat(32), "1000"]);
    let output = home.command(&["export", "--web", "site", "--json"]).env("PATH", "").output().unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap();
    assert_eq!((output.status.code(), &report["missing"]), (Some(7), &json!(["elsewhere.jpg"])), "{report}");
    let left_out =
        json!([{"name": "h264-rotated.mp4", "why": "a video is written only if ffmpeg is installed"}]);
    assert_eq!(report["web"]["left_out"], left_out);
    assert!(listed_names(&world).contains(&"a.bmp".to_owned()));
    assert!(media_files(&world).iter().all(|file| file.extension().unwrap() == "jpg"));
}
