//! A turned image is seen turned, and its file stays as it is. What `rotate` makes of the file is the measure.

use super::album;
use testkit::viewer::{open, with_viewer};
use testkit::{World, bitmap};

#[test]
fn a_turned_image_and_its_versions_are_drawn_turned_and_written_as_they_are() {
    let world = World::new();
    let home = album(&world);
    // Wide and dark on the left, so that each turn looks different.
    let mut file = bitmap(32, 16);
    file[54..].iter_mut().enumerate().for_each(|(at, byte)| *byte = if at % 96 < 48 { 0 } else { 255 });
    std::fs::write(world.path("a.bmp"), &file).unwrap();
    home.ok(&["add-image", "a.bmp"]);
    home.ok(&["filter", "a.bmp", "rotate:90", "--as", "upright.png"]);
    let drawing = |words: &[&str]| {
        let out = home.ok(&[words, &["--width", "2"]].concat());
        out.trim_end().rsplit_once('\n').unwrap().0.to_owned()
    };
    let upright = drawing(&["show", "upright.png"]);
    assert_ne!(drawing(&["show", "a.bmp"]), upright);
    home.ok(&["preview", "a.bmp", "invert+rotate:90", "-o", "expected.png"]);

    home.ok(&["turn", "a.bmp", "90", "--no-stacks"]);
    assert_eq!(drawing(&["show", "a.bmp"]), upright);
    assert!(home.ok(&["show", "a.bmp"]).contains("a.bmp  16×32"));
    assert_eq!(drawing(&["preview", "a.bmp", "grayscale"]), upright);
    home.ok(&["preview", "a.bmp", "invert", "-o", "seen.png"]);
    let read = |name: &str| std::fs::read(world.path(name)).unwrap();
    assert_eq!(read("seen.png"), read("expected.png"));

    let version = home.json(&["filter", "a.bmp", "grayscale", "--as", "gray.png"]);
    assert_eq!(version["image"]["turn"], 90, "{version}");
    assert_eq!(drawing(&["show", "gray.png"]), upright);
    home.ok(&["verify", "gray.png"]);
    home.ok(&["undo"]);
    assert_eq!(home.names(), ["a.bmp", "upright.png"]);

    for words in [&["save", "a.bmp", "saved.bmp", "--original"][..], &["export", "out"]] {
        let run = home.run(words, "");
        assert_eq!(run.err.matches("shows 1 file turned; written as added: a.bmp").count(), 1, "{run:?}");
    }
    assert!(read("saved.bmp") == file && read("out/a.bmp") == file);
}

#[test]
fn the_viewer_gets_a_turned_copy_which_a_purge_deletes() {
    let world = with_viewer("printf '%s' \"$1\" > seen");
    let home = world.home("alice");
    std::fs::write(world.path("a.bmp"), bitmap(32, 16)).unwrap();
    std::fs::write(world.path("dance.gif"), testkit::clips::gif((40, 30), 2, 70)).unwrap();
    home.ok(&["add-image", "a.bmp", "dance.gif"]);
    home.ok(&["turn", "*", "left"]);
    assert!(open(&world, &["dance.gif"]).err.contains("not turned there"));
    let run = open(&world, &["a.bmp"]);
    assert!(run.code == 0 && !run.err.contains("not turned"), "{run:?}");
    let seen = std::fs::read_to_string(world.path("seen")).unwrap();
    let added = &home.json(&["add-image", &seen])["added"][0];
    assert_eq!((&added["name"], &added["width"]), (&"a.png".into(), &16.into()));
    home.ok(&["purge", "a.bmp", "--yes"]);
    assert!(!std::path::Path::new(&seen).exists());
}
