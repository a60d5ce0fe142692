//! What other programs get of an album: copies. Whatever they do to them, the stored image stays as it is.

use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

use crate::world::{self, Run, World, bmp};
use serde_json::Value;
use testkit::viewer::{open, with_viewer};

fn is_a_copy(world: &World, path: &Path) {
    assert!(!path.starts_with(world.path("alice/blobs")), "{}", path.display());
    let mode = std::fs::metadata(path).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o400, "{}", path.display());
}

/// A viewer in which somebody rotates the picture and saves it over the old one, in both ways that programs have.
#[test]
fn a_viewer_that_saves_does_not_reach_the_album() {
    for save in [
        "chmod u+w \"$1\" && printf rotated > \"$1\"",
        "printf rotated > \"$1.new\" && mv -f \"$1.new\" \"$1\"",
    ] {
        let world = with_viewer(&format!("printf '%s' \"$1\" > seen\n{save}"));
        let home = world.home("alice");
        let name = "Hafen & 'Mole' #1 50%20.bmp";
        world.image(name, 1);
        home.ok(&["add-image", name]);
        let run = open(&world, &[name]);
        assert_eq!(run.code, 0, "{run:?}");
        let seen = PathBuf::from(std::fs::read_to_string(world.path("seen")).unwrap());
        assert_eq!(seen.file_name().unwrap(), name);
        assert_eq!(std::fs::read(&seen).unwrap(), b"rotated", "the viewer's work is kept");
        home.ok(&["save", name, "saved.bmp"]);
        assert_eq!(std::fs::read(world.path("saved.bmp")).unwrap(), bmp(1), "{save}");
        assert_eq!(home.json(&["fsck"])["bad_images"], Value::Array(Vec::new()));
    }
}

/// The system chooses a program by a file's name, and the name may come from anybody.
#[test]
fn a_name_cannot_choose_the_program() {
    let world = with_viewer("printf '%s' \"$1\" > seen");
    let home = world.home("alice");
    for (seed, name, opened) in [
        (1, "holiday.html", "holiday.html.bmp"),
        (2, "run.desktop", "run.desktop.bmp"),
        (3, "sunset", "sunset.bmp"),
    ] {
        world.image("a.bmp", seed);
        home.ok(&["add-image", "a.bmp", "--as", name]);
        assert_eq!(open(&world, &[name]).code, 0);
        let seen = PathBuf::from(std::fs::read_to_string(world.path("seen")).unwrap());
        assert_eq!(seen.file_name().unwrap(), opened);
    }
    // Two images of one name: each copy has the name that was given to both.
    for seed in [4, 5] {
        world.image("same.bmp", seed);
        home.ok(&["add-image", "same.bmp"]);
    }
    for name in home.names().iter().filter(|name| name.starts_with("same")) {
        let opened = PathBuf::from(home_path(&open(&world, &[name, "--json"])));
        assert_eq!(opened.file_name().unwrap(), "same.bmp");
        is_a_copy(&world, &opened);
    }
}

fn home_path(run: &Run) -> String {
    let value: Value = serde_json::from_str(&run.out).unwrap_or_else(|e| panic!("{e}: {run:?}"));
    value["path"].as_str().unwrap().to_owned()
}

/// Scripts edit what they are told of, so no path that is printed leads to a stored file.
#[test]
fn no_printed_path_leads_to_a_stored_file() {
    let world = with_viewer("exit 0");
    let home = world.home("alice");
    std::fs::write(world.path("a.bmp"), world::bitmap(600, 400)).unwrap();
    home.ok(&["add-image", "a.bmp"]);
    home.ok(&["filter", "a.bmp", "grayscale", "--as", "gray.png"]);
    let shown = home.json(&["show", "gray.png", "--source"]);
    for picture in [&shown["image"], &shown["source"]] {
        is_a_copy(&world, Path::new(picture["path"].as_str().unwrap()));
    }
    // Previews are JPEGs, whatever the image is.
    assert!(shown["image"]["path"].as_str().unwrap().ends_with("/gray.png.jpg"));
    is_a_copy(&world, Path::new(&home_path(&open(&world, &["a.bmp", "--json"]))));
    // What is shown in the terminal needs no copy.
    let before = std::fs::read_dir(world.path("alice/opened")).unwrap().count();
    home.ok(&["show", "gray.png"]);
    assert_eq!(std::fs::read_dir(world.path("alice/opened")).unwrap().count(), before);
}
