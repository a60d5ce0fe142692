//! Films in other formats than MP4.

use serde_json::{Value, json};

use super::{added, album, json_with};
use crate::readers::are_installed;
use testkit::formats::{ffmpeg, iso_box, position, put, read};
use testkit::{World, wait_for};

/// The name, how ffmpeg writes it, and its media type.
const FILMS: [(&str, &str, &str); 10] = [
    ("a.AVI", "-c:v mjpeg -metadata date=2009-03-10", "video/x-msvideo"),
    ("b.mkv", "-c:v mpeg4 -metadata creation_time=2009-03-10T15:04:43Z", "video/x-matroska"),
    ("c.webm", "-c:v libvpx", "video/webm"),
    ("00000.MTS", "-c:v libx264 -pix_fmt yuv420p -f mpegts -mpegts_m2ts_mode 1", "video/mp2t"),
    ("e.ts", "-c:v mpeg2video", "video/mp2t"),
    ("f.mpg", "", "video/mpeg"),
    ("MOV001.MOD", "-f vob", "video/mpeg"),
    ("h.wmv", "-metadata creation_time=2009-03-10T15:04:43Z", "video/x-ms-wmv"),
    ("i.flv", "", "video/x-flv"),
    (
        "j.dv",
        "-s 720x576 -aspect 4:3 -pix_fmt yuv420p -metadata creation_time=2009-03-10T15:04:43Z",
        "video/dv",
    ),
];

fn write_films(world: &World) {
    std::fs::create_dir(world.path("card")).unwrap();
    let outputs = FILMS.map(|(name, words, _)| format!("{words} card/{name}")).join(" ");
    ffmpeg(world, &format!("-f lavfi -i testsrc=size=96x64:rate=25:duration=0.2 {outputs}"));
}

#[test]
fn films_of_all_formats_are_shared_with_a_picture() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    write_films(&world);
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let reply = alice.json(&["add-image", "card"]);
    world.sync(&["alice", "bob"]);
    for (name, _, media) in FILMS {
        let entry = added(&reply, name);
        // The pixels of DV are not square.
        let (width, height) = if name == "j.dv" { (768, 576) } else { (96, 64) };
        assert_eq!(
            json!([entry["media"], entry["width"], entry["height"], entry["damaged"]]),
            json!([media, width, height, false])
        );
        wait_for(name, || (bob.run(&["save", name, name], "").code == 0).then_some(()));
        assert_eq!(read(&world, name), read(&world, &format!("card/{name}")));
        assert_eq!(alice.json(&["show", name])["image"]["preview"], true, "{name}");
    }
    alice.ok(&["apply", "card/00000.MTS", "out.mp4", "invert"]);
}

#[test]
fn without_ffmpeg_the_files_tell_size_date_and_damage() {
    if !are_installed(&["ffmpeg"]) {
        return;
    }
    let world = World::new();
    write_films(&world);
    let mut camcorder = read(&world, "card/00000.MTS");
    // Over the text that x264 writes of itself. A 3 follows the two zeros of 15:00:00.
    let notes = b"MDPM\x03\x18\x02\x20\x09\x03\x19\x10\x15\x00\x00\x03\x01\0\0\0\0";
    let start = position(&camcorder, b"x264");
    camcorder[start..start + notes.len()].copy_from_slice(notes);
    put(&world, "card/00000.MTS", &camcorder);
    let avi = read(&world, "card/a.AVI");
    let list = position(&avi, b"movi") - 8;
    put(
        &world,
        "card/canon.avi",
        &[&avi[..list], b"IDIT\x1a\0\0\0TUE MAR 10 15:04:43 2009\n\0", &avi[list..]].concat(),
    );
    // Long enough to be read in pieces.
    put(&world, "card/long.avi", &[avi, vec![0; 9 << 20]].concat());
    for name in ["a.AVI", "b.mkv", "h.wmv"] {
        let film = read(&world, &format!("card/{name}"));
        put(&world, &format!("card/cut-{name}"), &film[..film.len() - 500]);
    }
    ffmpeg(
        &world,
        "-f lavfi -i testsrc=size=96x64:duration=0.2 -c:v mjpeg plain.mov -f lavfi -i sine=duration=0.1 -map 1 card/song.wma",
    );
    let mut old = read(&world, "plain.mov");
    let first_box = iso_box(b"pnot", &vec![0; usize::from(old[3]) - 8]);
    old[..first_box.len()].copy_from_slice(&first_box);
    put(&world, "card/old.MOV", &old);

    // A video whose place cannot be removed does not reach the members.
    let home = album(&world);
    let refused = home.run(&["add-image", "card/b.mkv", "--strip-gps"], "");
    assert!(refused.code == 7 && refused.err.contains("without --strip-gps"), "{refused:?}");
    assert_eq!(home.json(&["get-images"])["total"], 0);

    let reply = json_with(&home, &["add-image", "card"], ("PATH", "/nowhere"));
    let (time, none) = (json!("2009-03-10T15:04:43"), Value::Null);
    for (name, width, taken) in [
        ("a.AVI", Some(96), &json!("2009-03-10T00:00:00")),
        ("long.avi", Some(96), &json!("2009-03-10T00:00:00")),
        ("canon.avi", Some(96), &time),
        ("b.mkv", Some(96), &time),
        ("c.webm", Some(96), &none),
        ("00000.MTS", None, &json!("2009-03-10T15:00:00")),
        ("e.ts", Some(96), &none),
        ("f.mpg", Some(96), &none),
        ("h.wmv", Some(96), &time),
        ("i.flv", None, &none),
        ("j.dv", Some(720), &time),
        ("old.MOV", Some(96), &none),
    ] {
        let entry = added(&reply, name);
        assert_eq!(
            json!([entry["width"], entry["taken"], entry["damaged"]]),
            json!([width, taken, false]),
            "{name}"
        );
    }
    for name in ["cut-a.AVI", "cut-b.mkv", "cut-h.wmv"] {
        assert_eq!(added(&reply, name)["damaged"], true, "{name}");
    }
    assert_eq!(reply["skipped"], 1, "the song");
}
