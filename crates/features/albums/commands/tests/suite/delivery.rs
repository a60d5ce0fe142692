//! A delivery: `export --as`, `--credit` and `--quality`, and a second export into the same folder.

use std::fs;
use std::process::Command;

use serde_json::{Value, json};

use crate::readers::{are_installed, output_of};
use testkit::World;
use testkit::set_ups::{album, refused};

pub(super) fn names_in(world: &World, folder: &str) -> Vec<String> {
    let entries = fs::read_dir(world.path(folder)).unwrap();
    let mut names: Vec<String> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// Runs a program in the world's folder, and returns what it prints.
fn run(world: &World, program: &str, words: &[&str]) -> Vec<u8> {
    output_of(Command::new(program).args(words).current_dir(world.path(".")))
}

#[test]
fn numbered_files_have_their_captions_and_credits_when_read_back() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let author = "Zo\u{eb} \"Z\" <z&z> \u{1f4f7}";
    let captions = ["../../up \"there\" & 'here'", "<b>1 < 2</b> ]]> \u{1f3d4}"];

    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    world.image("c.bmp", 3);
    alice.ok(&["apply", "b.bmp", "b.jpg", "invert"]);
    run(&world, "exiftool", &["-q", "-overwrite_original", &format!("-XMP:Creator={author}"), "b.jpg"]);
    bob.ok(&["add-image", "a.bmp", "b.jpg"]);
    alice.ok(&["add-image", "c.bmp"]);
    world.sync(&["alice", "bob"]);
    alice.ok(&["caption", "a.bmp", captions[0]]);
    alice.ok(&["caption", "b.jpg", captions[1]]);
    // The credit goes by the photo, and not by its edit.
    alice.ok(&["filter", "a.bmp", "invert", "--show"]);
    for (name, stars) in [("b.jpg", "5"), ("c.bmp", "4"), ("a.bmp", "3")] {
        alice.ok(&["rate-image", name, stars]);
    }

    let digest = alice.digest();
    let export = ["export", "paper", "--size", "100", "--sort", "rating", "--as", "weekend-##"];
    let read_back = |group: &str| {
        let (caption, creator) =
            if group == "XMP" { ("Description", "Creator") } else { ("ImageDescription", "Artist") };
        let tags = [caption, creator].map(|tag| format!("-{group}:{tag}"));
        let found =
            run(&world, "exiftool", &["-q", "-json", "-fileOrder", "FileName", &tags[0], &tags[1], "paper"]);
        let files: Vec<Value> = serde_json::from_slice(&found).unwrap();
        Value::from_iter(files.iter().map(|file| json!([file[caption], file[creator]])))
    };

    alice.ok(&export);
    assert_eq!(names_in(&world, "paper"), ["weekend-01.jpg", "weekend-02.jpg", "weekend-03.jpg"]);
    assert_eq!(read_back("XMP"), json!([[captions[1], author], [null, null], [captions[0], null]]));

    alice.ok(&[&export[..], &["--credit"]].concat());
    for group in ["XMP", "EXIF"] {
        assert_eq!(
            read_back(group),
            json!([[captions[1], author], [null, "alice"], [captions[0], "bob"]]),
            "{group}"
        );
    }
    assert_eq!(alice.digest(), digest, "nothing is renamed in the album");

    // Another program has dropped the photographer's name.
    world.image("retouched.bmp", 4);
    alice.ok(&["add-image", "retouched.bmp", "--version-of", "b.jpg", "--show"]);
    alice.ok(&[&export[..], &["--credit"]].concat());
    assert_eq!(read_back("XMP")[0], json!([captions[1], author]));

    // Without the original, the picture would name the member who added it.
    let original = testkit::set_ups::stored_file(&world, "alice", &fs::read(world.path("b.jpg")).unwrap());
    fs::remove_file(&original).unwrap();
    fs::create_dir(&original).unwrap();
    let run = alice.run(&["export", "unread", "--size", "100", "--credit", "--name", "b.jpg"], "");
    assert_ne!(run.code, 0, "{}", run.out);
    assert!(!world.path("unread/b.jpg").exists());

    for pattern in ["../out-#", "/tmp/out-#", "..\\out-#"] {
        refused(&alice, &["export", "never", "--as", pattern], "usage");
    }
    assert!(!world.path("never").exists());
}

#[test]
fn a_small_picture_is_about_as_large_as_that_of_libjpeg_when_read_back() {
    if !are_installed(&["convert", "cjpeg", "identify"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    let sample = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../../samples/perched-osprey.webp");
    run(&world, "convert", &[sample, "-resize", "601x601", "-strip", "-write", "bird.ppm", "bird.png"]);
    home.ok(&["add-image", "bird.png"]);

    for (flags, quality, sampling) in
        [(&[][..], "85", "2x2"), (&["--quality", "40"], "40", "2x2"), (&["--quality", "95"], "95", "1x1")]
    {
        home.ok(&[&["export", "out", "--name", "bird.png", "--size", "601", "--force"], flags].concat());
        let ours = fs::metadata(world.path("out/bird.jpg")).unwrap().len() as f64;
        let theirs =
            run(&world, "cjpeg", &["-quality", quality, "-sample", sampling, "bird.ppm"]).len() as f64;
        assert!((0.95..1.05).contains(&(ours / theirs)), "{ours} and {theirs} bytes at quality {quality}");

        let found = run(&world, "identify", &["-format", "%Q %[jpeg:sampling-factor]", "out/bird.jpg"]);
        assert_eq!(String::from_utf8(found).unwrap(), format!("{quality} {sampling},1x1,1x1"));
    }
}

#[test]
fn a_second_export_updates_only_its_own_unchanged_files() {
    let world = World::new();
    let home = album(&world);
    let read = |name: &str| fs::read(world.path("out").join(name)).unwrap();
    let export = ["export", "out", "--shown"];
    home.ok(&export);

    // A file follows its photo to a new name.
    home.ok(&["rename-image", "c.bmp", "lake.bmp"]);
    assert_eq!(home.json(&export)["deleted"], json!(["c.bmp"]));
    assert_eq!(names_in(&world, "out"), ["a.bmp", "b.bmp", "lake.bmp"]);

    let numbered = ["export", "out", "--jpeg", "--sort", "name", "--as", "n-#"];
    home.ok(&numbered);
    let before = ["n-1.jpg", "n-3.jpg"].map(read);
    fs::write(world.path("out/n-2.jpg"), "retouched").unwrap();
    fs::write(world.path("out/n-4.jpg"), "added").unwrap();
    for name in ["a.bmp", "b.bmp"] {
        home.ok(&["filter", name, "invert", "--show"]);
    }
    let run = home.run(&[&numbered[..], &["--json"]].concat(), "");
    let report: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(
        (run.code, &report["written"], &report["clashes"]),
        (7, &json!(1), &json!(["n-2.jpg"])),
        "{run:?}"
    );
    assert!(read("n-1.jpg") != before[0] && read("n-3.jpg") == before[1]);

    // Numbers that are no longer used go, but not for an empty selection, and not if somebody has worked on the file.
    home.run(&[&numbered[..], &["--min-rating", "5"]].concat(), "");
    assert_eq!(home.json(&[&numbered[..], &["--limit", "1"]].concat())["deleted"], json!(["n-3.jpg"]));
    assert_eq!(names_in(&world, "out"), ["a.bmp", "b.bmp", "lake.bmp", "n-1.jpg", "n-2.jpg", "n-4.jpg"]);
    assert_eq!([read("n-2.jpg"), read("n-4.jpg")], [&b"retouched"[..], b"added"]);

    // Another album's files are not this one's to replace.
    let first = read("n-1.jpg");
    home.ok(&["create-album", "other"]);
    home.ok(&["add-image", "c.bmp", "--album", "other"]);
    assert_eq!(home.run(&[&numbered[..], &["--album", "other"]].concat(), "").code, 7);
    assert!(read("n-1.jpg") == first);
}

#[test]
fn an_export_of_the_same_photos_under_other_names_replaces_the_earlier_one() {
    let world = World::new();
    let home = album(&world);
    home.ok(&["export", "out", "--jpeg", "--as", "old-#"]);
    home.ok(&["export", "out", "--jpeg", "--as", "new-#"]);
    assert_eq!(names_in(&world, "out"), ["new-1.jpg", "new-2.jpg", "new-3.jpg"]);

    let best = home.json(&["export", "out", "--jpeg", "--as", "best-#", "--limit", "1"]);
    assert_eq!(best["not_updated"], json!(["new-1.jpg", "new-2.jpg", "new-3.jpg"]));
    assert_eq!(names_in(&world, "out").len(), 4);
}

#[test]
fn an_export_that_was_killed_still_knows_its_files() {
    let world = World::new();
    let home = album(&world);
    for number in 0..12 {
        fs::write(world.path(&format!("{number}.bmp")), testkit::bitmap(900 + number, 900)).unwrap();
        home.ok(&["add-image", &format!("{number}.bmp")]);
    }

    let export = ["export", "out", "--size", "800", "--as", "n-##"];
    let mut killed = home.command(&export).spawn().unwrap();
    testkit::wait_for("a file", || world.path("out/n-01.jpg").exists().then_some(()));
    killed.kill().unwrap();
    killed.wait().unwrap();

    home.ok(&["caption", "*", "New"]);
    assert_eq!(home.json(&export)["written"], 15);
}

#[test]
fn a_members_photos_do_not_include_those_that_they_have_edited() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    for (user, seed) in [("alice", 1), ("bob", 2)] {
        world.image(&format!("{user}.bmp"), seed);
        world.home(user).ok(&["add-image", &format!("{user}.bmp")]);
    }
    world.sync(&["alice", "bob"]);
    let alice = world.home("alice");
    alice.ok(&["filter", "bob.bmp", "invert", "--show"]);

    for (folder, flag, value) in [("flag", "--by", "alice"), ("search", "--match", "by alice")] {
        alice.ok(&["export", folder, "--jpeg", flag, value]);
        assert_eq!(names_in(&world, folder), ["alice.jpg"]);
    }
}

#[test]
fn an_excluded_name_that_nearly_matches_is_asked_about() {
    let world = World::new();
    let home = album(&world);
    fs::create_dir_all(world.path("card/Private")).unwrap();
    world.image("card/Private/bank.bmp", 7);

    for command in ["add-image", "watch-folder"] {
        let run = home.run(&[command, "card", "--exclude", "privat"], "");
        assert!(run.code == 2 && run.err.contains("\"privat\"") && run.err.contains("--yes"), "{run:?}");
        assert!(run.err.contains("\"Private\" is not left out"), "{run:?}");
    }
    let look = home.json(&["add-image", "card", "--exclude", "privat", "--dry-run"]);
    assert!(look["match_doubts"][0].as_str().unwrap().contains("privat"), "{look}");
    assert_eq!(home.names().len(), 3);

    home.ok(&["add-image", "card", "--exclude", "privat", "--yes"]);
    assert_eq!(home.names().len(), 4);
}

#[test]
fn an_exported_file_that_may_be_the_last_of_its_photo_is_not_replaced() {
    let world = World::new();
    let home = album(&world);
    let export = ["export", "out", "--sort", "name", "--as", "n-#"];
    home.ok(&export);

    // The original is lost, and nobody has asked for that.
    let original = fs::read(world.path("a.bmp")).unwrap();
    for path in testkit::vaults::files_in(&world.path("alice/blobs")) {
        if fs::read(&path).unwrap() == original {
            fs::remove_file(path).unwrap();
        }
    }
    home.run(&["fsck"], "");
    home.ok(&["remove-image", "a.bmp", "--yes"]);

    assert_eq!(home.run(&export, "").code, 7);
    assert!(fs::read(world.path("out/n-1.bmp")).unwrap() == original);
    assert!(fs::read(world.path("out/n-2.bmp")).unwrap() == fs::read(world.path("c.bmp")).unwrap());
}

#[test]
fn apply_takes_the_setting_strip_gps_for_the_flag() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    home.ok(&["apply", "a.bmp", "placed.jpg", "invert"]);
    run(&world, "exiftool", &["-q", "-GPSLatitude=46.9", "-GPSLongitude=7.4", "placed.jpg"]);

    for (setting, tells_place) in [("false", true), ("true", false)] {
        home.ok(&["config", "set", "strip_gps", setting]);
        for result in ["applied.jpg", "applied.png", "applied.webp"] {
            home.ok(&["apply", "placed.jpg", result, "invert", "--force"]);
            let found = run(&world, "exiftool", &["-GPSLatitude", result]);
            assert_eq!(!found.is_empty(), tells_place, "{result} with strip_gps = {setting}");
        }
    }
}
