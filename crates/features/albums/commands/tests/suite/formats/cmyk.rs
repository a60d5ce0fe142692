//! CMYK pictures with a profile. ImageMagick writes them, and says by Little CMS which colours they have.

use std::process::Command;

use super::album;
use crate::readers::{are_installed, output_of};
use testkit::World;
use testkit::formats::cmyk::write_cmyk_files;
use testkit::formats::colour_spaces::{assert_has_colour, preview_file};
use testkit::formats::{put, read};

#[test]
fn previews_edits_and_exports_have_the_colours_of_the_profile_when_read_back() {
    if !are_installed(&["convert"]) {
        return;
    }
    let world = World::new();
    let home = album(&world);
    put(&world, "srgb.icc", &moxcms::ColorProfile::new_srgb().encode().unwrap());

    for name in write_cmyk_files(&world) {
        let words = "-crop 1x1+0+0 -black-point-compensation -profile srgb.icc -depth 8 rgb:-";
        let expected =
            output_of(Command::new("convert").arg(name).args(words.split(' ')).current_dir(world.path(".")));
        let expected: [u8; 3] = expected.try_into().unwrap();
        assert!(expected[2] > 60, "the plain formula gives a blue of 30, and this test must tell them apart");

        home.ok(&["add-image", name]);
        assert_has_colour(&world, &format!("the preview of {name}"), &preview_file(&home, name), expected);

        home.ok(&["export", &format!("{name}.out"), "--size", "100", "--name", name]);
        assert_has_colour(
            &world,
            name,
            &std::fs::read(only_file_in(&world, &format!("{name}.out"))).unwrap(),
            expected,
        );

        let edit = home.json(&["filter", name, "flip:h"])["image"]["name"].as_str().unwrap().to_owned();
        home.ok(&["save", &edit, &format!("{name}.edit")]);
        assert_has_colour(&world, &edit, &read(&world, &format!("{name}.edit")), expected);
        assert!(home.ok(&["verify", &edit, "--json"]).contains("+cmyk/"));
    }
}

#[test]
fn a_damaged_profile_gives_the_plain_formula_or_other_colours_and_never_an_error() {
    if !are_installed(&["convert"]) {
        return;
    }
    let world = World::new();
    let file = read(&world, write_cmyk_files(&world)[0]);
    let table = testkit::formats::position(&file, b"mft2");

    // The position and the length of the table, its type, and its numbers of channels and of points.
    for offset in (table - 8..table + 12).chain(table + 48..table + 52) {
        for value in [0, 1, 2, 255] {
            let mut damaged = file.clone();
            damaged[offset] = value;
            assert!(codec::decode(&damaged, &codec::Limits::default()).is_ok(), "{value} at {offset}");
        }
    }
}

fn only_file_in(world: &World, folder: &str) -> std::path::PathBuf {
    let mut paths = std::fs::read_dir(world.path(folder)).unwrap().map(|entry| entry.unwrap().path());
    paths.find(|path| path.extension().is_some_and(|ending| ending == "jpg")).unwrap()
}
