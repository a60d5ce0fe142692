//! CMYK pictures with a profile. ImageMagick writes them, and says by Little CMS which colours they have.

use std::process::Command;

use super::colour_spaces::{assert_has_colour, preview_file};
use super::{album, put, read};
use crate::readers::{are_installed, output_of};
use crate::world::World;

/// The profile of a press with dull inks and a grey black. Its table has numbers of one or two bytes.
fn ink_profile(number_bytes: usize) -> Vec<u8> {
    let number = |share: f64| match number_bytes {
        1 => vec![(share * 255.0).round() as u8],
        _ => ((share * 65_535.0).round() as u16).to_be_bytes().to_vec(),
    };
    let curves = |count: usize, exponent: f64| -> Vec<u8> {
        let curve: Vec<u8> =
            (0..256).flat_map(|step| number((f64::from(step) / 255.0).powf(exponent))).collect();
        curve.repeat(count)
    };

    let mut table = format!("mft{number_bytes}\0\0\0\0\x04\x03\x03\0").into_bytes();
    table.extend([1_u32, 0, 0, 0, 1, 0, 0, 0, 1].iter().flat_map(|value| (value << 16).to_be_bytes()));
    if number_bytes == 2 {
        table.extend([1, 0, 1, 0]);
    }
    table.extend(curves(4, 0.7));
    for point in 0..81 {
        let [cyan, magenta, yellow, black] = [27, 9, 3, 1].map(|stride| f64::from(point / stride % 3) / 2.0);
        let lightness = 0.99 - 0.2 * cyan - 0.25 * magenta - 0.05 * yellow - 0.4 * black;
        let red = 0.5 - 0.1 * cyan + 0.15 * magenta - 0.05 * yellow;
        let yellow = 0.5 - 0.15 * cyan - 0.05 * magenta + 0.2 * yellow;
        table.extend([lightness, red, yellow].into_iter().flat_map(number));
    }
    table.extend(curves(3, 1.0));

    let mut profile = vec![0; 128];
    profile[..4].copy_from_slice(&(144 + table.len() as u32).to_be_bytes());
    profile[8..24].copy_from_slice(b"\x02\x10\0\0prtrCMYKLab ");
    profile[36..40].copy_from_slice(b"acsp");
    profile[68..80].copy_from_slice(b"\0\0\xf6\xd6\0\x01\0\0\0\0\xd3\x2d");
    profile.extend(b"\0\0\0\x01A2B0\0\0\0\x90");
    profile.extend((table.len() as u32).to_be_bytes());
    profile.extend(table);
    profile
}

/// Writes files of one colour, and returns their names.
pub(crate) fn write_cmyk_files(world: &World) -> [&'static str; 2] {
    [("press.jpg", 2), ("press.tif", 1)].map(|(name, number_bytes)| {
        put(world, "inks.icc", &ink_profile(number_bytes));
        let words = "-size 520x264 xc:cmyk(30,170,220,40) -colorspace cmyk -depth 8 -profile inks.icc";
        output_of(Command::new("convert").args(words.split(' ')).arg(name).current_dir(world.path(".")));
        name
    })
}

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
    let table = super::position(&file, b"mft2");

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
