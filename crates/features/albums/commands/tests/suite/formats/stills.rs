//! RAW of many makers, and whole pictures that look odd.

use codec::{Limits, Metadata};
use serde_json::json;

use super::{added, album, jpeg, tiff};
use crate::readers::are_installed;
use testkit::World;
use testkit::formats::{ffmpeg, heic, iso_box, put, read};

/// A heap of a CRW with these records.
fn heap(records: &[(u16, Vec<u8>)]) -> Vec<u8> {
    let (mut data, mut table) = (Vec::new(), (records.len() as u16).to_le_bytes().to_vec());
    for (kind, bytes) in records {
        table.extend(kind.to_le_bytes());
        table.extend([bytes.len(), data.len()].map(|number| (number as u32).to_le_bytes()).concat());
        data.extend(bytes);
    }
    [&data[..], &table, &(data.len() as u32).to_le_bytes()].concat()
}

#[test]
fn raw_of_any_maker_is_shown_by_its_jpeg_or_kept_without_one() {
    let world = World::new();
    let picture = jpeg(1, &Metadata::default());
    // Each lies on its side.
    let head = |magic, make, numbers: &[(u16, u32)]| {
        tiff(magic, &[numbers, &[(0x0112, 6)]].concat(), &[(0x010f, make), (0x9003, "2009:03:10 15:04:43")])
    };
    let raw = |magic, make, numbers| [head(magic, make, numbers), picture.clone()].concat();
    let numbers = |numbers: &[u32]| numbers.iter().flat_map(|number| number.to_le_bytes()).collect();
    let properties = heap(&[(0x180e, numbers(&[1_236_697_483])), (0x1810, numbers(&[48, 32, 0, 90]))]);
    let crw =
        [b"II\x0e\0\0\0HEAPCCDR".to_vec(), heap(&[(0x2007, picture.clone()), (0x300a, properties)])].concat();
    let bare = head(
        b"II*\0",
        "Hasselblad",
        &[(0x0100, 48), (0x0101, 32), (0x0106, 32_803), (0x0111, 0), (0x0117, 150)],
    );
    let files = [
        ("a.ORF", raw(b"IIRO", "OLYMPUS", &[]), "image/x-olympus-orf"),
        ("b.RW2", raw(b"IIU\0", "Panasonic", &[]), "image/x-panasonic-rw2"),
        ("c.pef", raw(b"II*\0", "PENTAX Corporation", &[(0x0103, 65_535)]), "image/x-pentax-pef"),
        ("d.SRW", raw(b"II*\0", "SAMSUNG", &[(0x014a, 0)]), "image/x-samsung-srw"),
        ("e.CRW", crw, "image/x-canon-crw"),
        ("f.erf", raw(b"II*\0", "SEIKO EPSON", &[(0x0106, 32_803)]), "image/x-dcraw"),
        (
            "g.mrw",
            [b"\0MRM\0\0\0\0\0TTW\0\0\0\0".to_vec(), raw(b"II*\0", "Minolta", &[])].concat(),
            "image/x-dcraw",
        ),
        ("bare.3fr", [bare.clone(), vec![0; 99]].concat(), "image/x-dcraw"),
    ];
    files.iter().for_each(|(name, bytes, _)| put(&world, &format!("card/{name}"), bytes));
    let home = album(&world);
    let reply = home.json(&["add-image", "card", "--strip-gps"]);
    for (name, _, media) in files {
        let entry = added(&reply, name);
        let found = json!([entry["media"], entry["width"], entry["height"], entry["taken"]]);
        assert_eq!(found, json!([media, 32, 48, "2009-03-10T15:04:43"]), "{name}");
        assert_eq!(home.json(&["show", name])["image"]["preview"], name != "bare.3fr", "{name}");
    }
    // The release knows the decoder of other RAW, and would call this version false as it cannot read the source.
    home.ok(&["filter", "a.ORF", "invert"]);
    assert!(home.ok(&["verify", "a.invert.jpg", "--json"]).contains("+more-raw/"));
    put(&world, "cut.3fr", &bare);
    assert!(home.run(&["add-image", "cut.3fr"], "").err.contains("damaged"));
}

#[test]
fn the_place_is_removed_from_raw_that_begins_in_its_own_way() {
    for magic in [b"IIRO", b"IIU\0"] {
        let place = [&[1, 0, 2, 0, 2, 0, 4, 0, 0, 0][..], b"46N\0", &[0; 4]].concat();
        let raw = [tiff(magic, &[(0x8825, 26)], &[]), place, jpeg(1, &Metadata::default())].concat();
        let stripped = codec::without_location(&raw, &Limits::default()).unwrap().unwrap();
        assert!(!stripped.windows(3).any(|bytes| bytes == b"46N"));
        assert_eq!(codec::probe(&stripped, &Limits::default()).unwrap().width, 48);
    }
}

#[test]
fn a_jpeg_is_whole_if_its_film_takes_the_place_of_its_end() {
    let whole = jpeg(1, &Metadata::default());
    let film = iso_box(b"ftyp", &[0; 900]);
    let samsung = [&b"\0\0\x30\x0a\x10\0\0\0MotionPhoto_Data"[..], &film].concat();
    for (missing, behind, is_damaged) in
        [(2, &film, false), (2, &samsung, false), (60, &film, true), (60, &vec![0; 900], true)]
    {
        let file = [&whole[..whole.len() - missing], behind].concat();
        let decoded = codec::decode(&file, &Limits::default()).unwrap();
        assert_eq!(decoded.damaged.is_some(), is_damaged, "{missing}: {:?}", decoded.damaged);
    }
}

#[test]
fn a_heic_with_too_many_pixels_is_seen_small() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    ffmpeg(
        &world,
        "-f lavfi -i testsrc=size=64x64 -frames:v 1 -pix_fmt yuv420p -c:v libx265 -x265-params log-level=none tile.mp4",
    );
    let file = heic(&read(&world, "tile.mp4"), 3, &[iso_box(b"irot", &[1]), iso_box(b"imir", &[0])], &[]);
    let tight = Limits { pixels_max: 10_000, ..Limits::default() };
    assert_eq!(codec::decode(&file, &tight).unwrap_err().code(), "too_large");
    let (small, whole) = (
        codec::decode_for_preview(&file, &tight).unwrap(),
        codec::decode(&file, &Limits::default()).unwrap(),
    );
    assert!(small.probe.only_small && small.probe.width == 192);
    let difference = codec::compare(&small.raster, &whole.raster).unwrap();
    assert!(difference.psnr.is_none_or(|decibels| decibels > 30.0), "{:?}", difference.psnr);

    let first_tile_as_thumbnail = iso_box(b"thmb", &[0, 2, 0, 1, 0, 1]);
    let file = heic(&read(&world, "tile.mp4"), 3, &[], &first_tile_as_thumbnail);
    let small = codec::decode_for_preview(&file, &tight).unwrap();
    assert_eq!((small.probe.width, small.raster.width), (192, 64));
}
