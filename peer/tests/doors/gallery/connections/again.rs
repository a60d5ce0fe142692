//! Files that come a second time, and what a client states of a file.

use containers::boxes::make_box;
use serde_json::{Value, json};

use super::super::acts::alone;
use super::super::curl::text;
use super::clients::{nextcloudcmd, rclone};
use super::{Phone, camera};
use crate::readers::are_installed;
use crate::world::{Home, World, bmp, wait_for};
use testkit::coloured_photos::{ROME, exif, photo};
use testkit::films::write_film;

const MAKE_FOLDERS: &str = "X-NC-WebDAV-Auto-Mkcol: 1";

fn trash(home: &Home<'_>) -> String {
    home.ok(&["trash", "-a", "camera"])
}

/// The photo as Android gives it to an app that may not read places.
fn with_hidden_place(photo: &[u8]) -> Vec<u8> {
    let block = exif(ROME.unwrap());
    let start = photo.windows(block.len()).position(|bytes| bytes == block).unwrap();
    let mut hidden = photo.to_vec();
    for values in [36..38, 60..62, 80..128] {
        hidden[start..][values].fill(0);
    }
    hidden
}

#[test]
fn a_cut_file_gives_way_to_the_whole_one_and_other_overwritten_files_stay() {
    if !are_installed(&["curl", "rclone"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);
    photo(&world, "a.jpg", [200, 0, 0], 50, None);
    photo(&world, "b.jpg", [0, 200, 0], 50, None);
    write_film(&world.path("film.mp4"), 100_000);
    let [a, b, film] = ["a.jpg", "b.jpg", "film.mp4"].map(|name| std::fs::read(world.path(name)).unwrap());

    phone.ask(201, "PUT F/a.jpg", &a[..a.len() - 40]);
    phone.ask(201, "PUT F/film.mp4", &film[..12]);
    phone.ask(201, "PUT F/other.bmp", &bmp(1));
    let entry = phone.settled(&alice, 3);
    assert_eq!(entry["kept"], 1, "{entry}");
    assert!(
        entry["warnings"][0].as_str().unwrap().starts_with("1 picture that the album refused"),
        "{entry}"
    );
    assert!(camera(&alice).contains_key("a.jpg"));

    rclone(&world, &phone, &["copy", "a.jpg", ":webdav:"]);
    phone.ask(204, "PUT F/film.mp4", &film);
    phone.ask(204, "PUT F/other.bmp", &bmp(2));
    phone.ask(201, "PUT F/b.jpg", &b[..b.len() - 40]);
    phone.ask(204, "PUT F/b.jpg", &b);
    wait_for("nothing kept", || (phone.settled(&alice, 8)["kept"] == 0).then_some(()));

    let images = camera(&alice);
    assert_eq!(images.len(), 5, "{:?}", images.keys());
    for (name, bytes) in [("a.jpg", &a), ("b.jpg", &b), ("film.mp4", &film)] {
        assert_eq!(images[name]["hash"], blake3::hash(bytes).to_string(), "{name}");
    }
    let trash = trash(&alice);
    assert!(trash.contains("a.jpg") && trash.contains("b.jpg") && !trash.contains("other"), "{trash}");
    assert_eq!(phone.settled(&alice, 8)["warnings"], json!([]));
}

#[test]
fn a_photo_that_comes_again_with_its_place_is_the_same_photo() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);
    let mut photos = Vec::new();
    for (name, red) in [("kept.jpg", 0), ("removed.jpg", 100), ("purged.jpg", 200)] {
        photo(&world, name, [red, 0, 0], 50, ROME);
        let bytes = std::fs::read(world.path(name)).unwrap();
        phone.ask(201, &format!("PUT F/{name}"), &with_hidden_place(&bytes));
        photos.push((name, bytes));
    }
    phone.settled(&alice, 3);
    assert!(!alice.ok(&["info", "kept.jpg", "-a", "camera"]).contains("41.89"));
    alice.ok(&["remove-image", "removed.jpg", "-a", "camera"]);
    alice.ok(&["purge", "purged.jpg", "-a", "camera", "--yes"]);

    for (name, bytes) in &photos {
        phone.ask(204, &format!("PUT F/{name}"), bytes);
    }
    assert_eq!(phone.settled(&alice, 6)["kept"], 0);
    assert!(camera(&alice).keys().eq(["kept.jpg"]));
    let info = alice.ok(&["info", "kept.jpg", "-a", "camera"]);
    assert!(info.contains("41.89"), "{info}");
}

#[test]
fn a_film_that_comes_again_with_its_place_is_the_same_film() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);

    // The sample ends with a box of this length in `moov/udta`, which is where Android's cameras write the place.
    let place = b"\xa9xyz\0\x17\x15\xc7+41.89000+012.4900+021/";
    let sample = include_bytes!("../../../../../crates/media/codec/tests/media/h264-rotated.mp4");
    let beginning = &sample[..sample.len() - place.len()];
    let film = |kind: &[u8], content: &[u8], name: &str| {
        [beginning, kind, content, &make_box(b"free", name.as_bytes())].concat()
    };

    let films = [("free.mp4", b"free"), ("zeros.mp4", b"\0\0\0\0"), ("purged.mp4", b"\0\0\0\0")];
    for (name, kind) in films {
        phone.ask(201, &format!("PUT F/{name}"), &film(kind, &vec![0; place.len() - 4], name));
    }
    assert_eq!(phone.settled(&alice, 3)["kept"], 0);
    assert!(!alice.ok(&["info", "free.mp4", "-a", "camera"]).contains("41.89"));
    alice.ok(&["purge", "purged.mp4", "-a", "camera", "--yes"]);

    for (name, _) in films {
        phone.ask(204, &format!("PUT F/{name}"), &film(&place[..4], &place[4..], name));
    }
    assert_eq!(phone.settled(&alice, 6)["kept"], 0);
    assert!(camera(&alice).keys().eq(["free.mp4", "zeros.mp4"]));
    for name in ["free.mp4", "zeros.mp4"] {
        let info = alice.ok(&["info", name, "-a", "camera"]);
        assert!(info.contains("41.89"), "{info}");
    }
}

#[test]
fn folders_become_tags_and_only_sensible_dates_count() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &["--label", "Mia"]);
    let files = [
        ("InstantUpload/Screenshots/2024/07/early.bmp", 1),
        ("People/Anna/late.bmp", 4_000_000_000_u64),
        ("IMG-20240714-WA0001.bmp", 1_720_981_805),
        ("IMG-20240101-WA0001.bmp", 1_720_981_805),
    ];
    for (seed, (path, time)) in (1..).zip(files) {
        phone.ask(201, &format!("PUT F/{path}|{MAKE_FOLDERS}|X-OC-Mtime: {time}"), &bmp(seed));
    }
    assert!(phone.settled(&alice, 4)["last_file"].is_string());

    let images = camera(&alice);
    assert_eq!(images["early.bmp"]["tags"].as_array().unwrap().len(), 2);
    assert_eq!([&images["early.bmp"]["taken"], &images["late.bmp"]["taken"]], [&Value::Null; 2]);
    assert_eq!(images["IMG-20240714-WA0001.bmp"]["taken"], "2024-07-14T18:30:05");
    assert_eq!(images["IMG-20240101-WA0001.bmp"]["taken"], "2024-01-01T00:00:00");
    let tags = alice.ok(&["tags", "-a", "camera"]);
    assert!(["Screenshots", "Anna", "phone/Mia"].iter().all(|tag| tags.contains(tag)), "{tags}");

    let link = alice.json(&["guest-link", "-a", "camera", "--names", "--yes"]);
    for (tag, count) in [("Screenshots", 1), ("Anna", 1), ("phone/Mia", 0)] {
        let seen = phone.curl.get(&format!("{}api/tiles?tag={tag}", text(&link, "url"))).json();
        assert_eq!(seen["tiles"].as_array().unwrap().len(), count, "{tag}");
    }
}

#[test]
fn a_moved_photo_is_still_read_and_its_late_film_follows_it() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let _up = alice.up(&[]);
    let phone = Phone::connect(&world, &alice, &[]);
    phone.ask(201, "PUT F/IMG_1.bmp|X-OC-Mtime: 1720981805", &bmp(7));
    phone.settled(&alice, 1);
    alice.ok(&["move-image", "IMG_1.bmp", "--to", "trip", "-a", "camera"]);
    assert!(phone.ask(200, "GET F/IMG_1.bmp", b"").body == bmp(7));
    let preview = phone.ask(200, "GET /index.php/apps/files/api/v1/thumbnail/128/128/IMG_1.bmp", b"");
    assert_eq!(preview.head("content-type"), "image/jpeg");

    write_film(&world.path("film.mp4"), 100_000);
    phone.ask(201, "PUT F/IMG_1.mp4|X-OC-Mtime: 1720981805", &std::fs::read(world.path("film.mp4")).unwrap());
    phone.settled(&alice, 2);
    assert!(camera(&alice).is_empty());
    assert!(alice.ok(&["get-metadata", "-a", "trip"]).contains("IMG_1.mp4"));

    // If it comes again, it stays where it is.
    phone.ask(201, "PUT F/again.bmp", &bmp(7));
    phone.settled(&alice, 3);
    assert!(camera(&alice).is_empty());
    assert!(phone.ask(200, "GET F/again.bmp", b"").body == bmp(7));
}

#[test]
fn a_renewed_connection_has_a_new_password_and_address_and_sends_nothing_again() {
    if !are_installed(&["curl", "nextcloudcmd", "rclone"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let up = alice.up(&[]);
    let old = Phone::connect(&world, &alice, &[]);
    std::fs::create_dir(world.path("sender")).unwrap();
    world.image("sender/a.bmp", 1);
    nextcloudcmd(&world, &old).unwrap();
    old.settled(&alice, 1);

    let renewed = Phone::connect(&world, &alice, &["--renew", old.told("id")]);
    wait_for("the old password's end", || {
        (old.curl.ask(old.told("dav"), &["-u", &old.account()]).status == 401).then_some(())
    });
    nextcloudcmd(&world, &renewed).unwrap();
    up.end();

    let alice = alice.in_lan();
    let _up = alice.up(&[]);
    let moved = Phone::connect(&world, &alice, &["--renew", old.told("id")]);
    assert!(moved.told("url").starts_with("https://127.0.0.2:") && moved.told("user") == old.told("user"));
    assert!(!rclone(&world, &moved, &["copy", "--exclude=.*", "sender", ":webdav:"]).contains("Copied"));
    moved.settled(&alice, 1);
    assert_eq!(alice.run(&["connect", "folder", "--renew", old.told("id")], "").code, 4);
}
