//! What is hard to get at inside a file: the packed metadata of a JPEG XL, and the preview of a RAW without a JPEG.

use std::process::Command;

use serde_json::json;

use super::{added, album, jpeg, tiff};
use crate::readers::are_installed;
use testkit::World;
use testkit::formats::{position, put, read};

fn run(world: &World, program: &str, words: &str) -> String {
    // cjxl and djxl report their work as if it were an error.
    let output =
        Command::new(program).args(words.split_whitespace()).current_dir(world.path(".")).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn a_packed_jpeg_xl_tells_date_place_and_words_and_can_lose_its_place() {
    if !are_installed(&["exiftool", "cjxl", "djxl"]) {
        return;
    }
    let world = World::new();
    put(&world, "a.jpg", &jpeg(1, &codec::Metadata::default()));
    let tags = "-q -DateTimeOriginal=2023:07:14T18:30:00 -GPSLatitude*=41.8902 -GPSLongitude*=12.4922 -XMP:City=Rome -IPTC:City=Rome \
                -XMP:Subject=arena -EXIF:ImageDescription=Evening a.jpg";
    run(&world, "exiftool", tags);
    run(&world, "cjxl", "a.jpg a.jxl");
    let packed = read(&world, "a.jxl");
    put(&world, "b.jxl", &packed);
    let home = album(&world);
    home.ok(&["add-image", "a.jxl"]);
    assert!(!home.ok(&["add-image", "b.jxl", "--strip-gps"]).contains("may still tell"));
    for (name, has_place) in [("a.jxl", true), ("b.jxl", false)] {
        let info = home.json(&["info", name]).to_string();
        assert!(["2023-07-14T18:30:00", "arena", "Evening"].iter().all(|it| info.contains(it)), "{info}");
        assert_eq!(info.contains("Italy"), has_place, "{info}");
    }

    home.ok(&["export", "out"]);
    assert_eq!(run(&world, "exiftool", "-s3 -a -GPS* -City -Subject out/b.jxl").trim(), "arena");
    for words in ["a.jxl a.ppm", "out/b.jxl b.ppm", "a.jxl again-a.jpg", "out/b.jxl again-b.jpg"] {
        run(&world, "djxl", words);
    }
    assert!(read(&world, "a.ppm") == read(&world, "b.ppm"));
    // IPTC lies only in the box from which djxl makes the JPEG again.
    assert_eq!(run(&world, "exiftool", "-T -IPTC:City again-a.jpg again-b.jpg"), "Rome\n-\n");

    let mut damaged = packed.clone();
    damaged[position(&packed, b"brobExif") + 8] = 0x11;
    let stripped = codec::strip_location(&damaged, &codec::Limits::default()).unwrap();
    assert!(stripped.unread.is_empty() && !stripped.bytes.unwrap().windows(8).any(|it| it == b"brobExif"));
}

/// A DNG on its side. Its first directory has the sensor's data, and its second a preview of 48×32 pixels.
fn dng(bits: u32, compression: u32, pixels: &[u8]) -> Vec<u8> {
    let sensor = [(256, 96), (257, 64), (262, 32_803), (274, 6), (330, 208), (0xc612, 0x0401)];
    let preview = [
        (254, 1),
        (256, 48),
        (257, 32),
        (258, bits),
        (259, compression),
        (262, 2),
        (273, 400),
        (277, 3),
        (278, 32),
        (279, pixels.len() as u32),
    ];
    let mut file = tiff(b"II*\0", &sensor, &[(0x9003, "2023:07:14 18:30:00")]);
    file.resize(200, 0);
    file.extend(tiff(b"II*\0", &preview, &[]));
    file.resize(400, 0);
    [&file, pixels].concat()
}

#[test]
fn a_raw_without_a_jpeg_shows_its_plain_preview() {
    let world = World::new();
    let red_above_blue = [[200, 0, 0].repeat(48 * 16), [0, 0, 200].repeat(48 * 16)].concat();
    let deep: Vec<u8> = red_above_blue.iter().flat_map(|sample| [*sample; 2]).collect();
    put(&world, "card/a.dng", &dng(8, 1, &red_above_blue));
    put(&world, "card/deep.dng", &dng(16, 1, &deep));
    // These bytes are no Deflate.
    put(&world, "odd.dng", &dng(8, 8, &red_above_blue));
    let home = album(&world);
    let reply = home.json(&["add-image", "card"]);
    home.ok(&["export", "--web", "site"]);
    for name in ["a.dng", "deep.dng"] {
        let entry = added(&reply, name);
        assert_eq!(
            json!([entry["width"], entry["height"], entry["taken"]]),
            json!([32, 48, "2023-07-14T18:30:00"])
        );
        assert_eq!(home.json(&["show", name])["image"]["preview"], true, "{name}");
        home.ok(&["filter", name, "invert"]);
    }
    assert!(home.ok(&["verify", "a.invert.jpg", "--json"]).contains("tiff-0.11.3+raw/"));
    let blue_beside_red = [[0, 0, 200].repeat(16), [200, 0, 0].repeat(16)].concat().repeat(48);
    let decoded = codec::decode(&read(&world, "card/a.dng"), &codec::Limits::default()).unwrap();
    assert!(decoded.raster.samples == filters::Samples::U8(blue_beside_red));

    home.ok(&["add-image", "odd.dng"]);
    assert_eq!(home.json(&["show", "odd.dng"])["image"]["preview"], false);
}
