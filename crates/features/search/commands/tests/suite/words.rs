//! `search` without the model: by name, caption, tag, comment, member, place, camera and date.

use serde_json::json;

use crate::places::MARIENPLATZ;
use crate::readers::are_installed;
use testkit::places::{COLOSSEUM, listed, photo};
use testkit::{Home, World};

fn search(home: &Home<'_>, text: &str) -> Vec<String> {
    listed(home, &["search", text])
}

#[test]
fn all_that_is_known_of_a_photo_finds_it() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let canon = ["-Make=Canon", "-Model=Canon EOS R6", "-DateTimeOriginal=2019:05:03 10:00:00"];
    photo(&world, "IMG_2041.jpg", &[&COLOSSEUM[..], &canon].concat());
    photo(&world, "beach-day.jpg", &[&MARIENPLATZ[..], &["-DateTimeOriginal=2024:07:14 10:00:00"]].concat());
    photo(&world, "scan.jpg", &[]);
    alice.ok(&["add-image", "IMG_2041.jpg", "beach-day.jpg"]);
    bob.ok(&["add-image", "scan.jpg"]);
    bob.ok(&["caption", "scan.jpg", "Café in der Hauptstraße, 東京タワー"]);
    world.sync(&["alice", "bob"]);
    alice.ok(&["tag", "Família", "beach-day.jpg"]);
    alice.ok(&["comment", "IMG_2041.jpg", "Какой вид!"]);

    for (text, name, matched) in [
        ("2041", "IMG_2041.jpg", &["name"][..]),
        ("BEA", "beach-day.jpg", &["name"]),
        ("cafe hauptstrasse", "scan.jpg", &["caption"]),
        ("タワー", "scan.jpg", &["caption"]),
        ("familia", "beach-day.jpg", &["tag"]),
        ("КАКОЙ", "IMG_2041.jpg", &["comment"]),
        ("photos by Bob", "scan.jpg", &["member"]),
        ("münchen", "beach-day.jpg", &["place"]),
        ("celio italia", "IMG_2041.jpg", &["place"]),
        ("eos r6", "IMG_2041.jpg", &["camera"]),
        ("july 2024", "beach-day.jpg", &["date"]),
        ("Rome 2019", "IMG_2041.jpg", &["place", "date"]),
    ] {
        let found = alice.json(&["search", text]);
        let first = &found["images"][0];
        assert_eq!(
            json!([found["total"], first["name"], first["matched"]]),
            json!([1, name, matched]),
            "{text}"
        );
    }
    for text in ["Rome 2024", "july 2019", "each", "bob canon"] {
        assert!(search(&alice, text).is_empty(), "{text}");
    }
}

#[test]
fn the_best_come_first_and_each_change_shows_at_once() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    for (name, seed) in [("a.bmp", 1), ("b.bmp", 2), ("c.bmp", 3), ("dogwood.bmp", 4)] {
        world.image(name, seed);
        alice.ok(&["add-image", name]);
    }
    alice.ok(&["comment", "a.bmp", "whose dog?"]);
    alice.ok(&["caption", "b.bmp", "A dog"]);
    alice.ok(&["tag", "dog", "c.bmp"]);
    assert_eq!(search(&alice, "dog"), ["c.bmp", "b.bmp", "a.bmp", "dogwood.bmp"]);

    for (change, expected) in [
        (&["untag", "dog", "c.bmp"][..], &["b.bmp", "a.bmp", "dogwood.bmp"][..]),
        (&["rename-image", "dogwood.bmp", "tree.bmp"], &["b.bmp", "a.bmp"]),
        (&["caption", "b.bmp", "A cat"], &["a.bmp"]),
        (&["undo"], &["b.bmp", "a.bmp"]),
        (&["remove-image", "a.bmp"], &["b.bmp"]),
        (&["purge", "b.bmp", "--yes"], &[]),
    ] {
        alice.ok(change);
        assert_eq!(search(&alice, "dog"), expected, "after {change:?}");
    }
    alice.ok(&["set-date", "c.bmp", "--to", "1987-03-09"]);
    assert_eq!(search(&alice, "9 March 1987"), ["c.bmp"]);
    alice.ok(&["create-album", "other"]);
    assert!(listed(&alice, &["search", "bmp", "--album", "other"]).is_empty());
}

#[test]
fn times_kinds_and_stars_are_understood_and_the_reading_is_told() {
    if !are_installed(&["exiftool", "ffmpeg"]) {
        return;
    }
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    photo(&world, "north.jpg", &["-DateTimeOriginal=2019:01:10 10:00:00"]);
    photo(
        &world,
        "south.jpg",
        &["-DateTimeOriginal=2019:01:10 11:00:00", "-GPSLatitude*=-33.86", "-GPSLongitude*=151.21"],
    );
    let film = ["-v", "error", "-f", "lavfi", "-i", "testsrc2=s=32x32:d=0.2"];
    crate::readers::output_of(std::process::Command::new("ffmpeg").args(film).arg(world.path("waves.mp4")));
    alice.ok(&["add-image", "north.jpg", "south.jpg", "waves.mp4"]);
    alice.ok(&["caption", "north.jpg", "our dog"]);
    alice.ok(&["rate-image", "north.jpg", "5"]);
    alice.ok(&["rate-image", "south.jpg", "4"]);
    let year: u32 = node::run::rfc3339(node::run::clock_ms())[..4].parse().unwrap();
    alice.ok(&["set-date", "waves.mp4", "--to", &format!("{}-06-01", year - 1)]);
    for (text, name) in [
        ("summer 2019", "south.jpg"),
        ("5 stars", "north.jpg"),
        ("video", "waves.mp4"),
        ("last year", "waves.mp4"),
    ] {
        assert_eq!(search(&alice, text), [name], "{text}");
    }
    let found = alice.json(&["search", "dogs", "unicorn"]);
    assert_eq!(
        [&found["read"], &found["unmatched"]],
        [&json!([{"words": "dogs", "meaning": "also dog"}]), &json!(["unicorn"])]
    );
    let told = alice.run(&["search", "enero de 2019 unicorn"], "").err;
    assert!(told.contains("\"enero de 2019\": taken in January 2019\nnothing has: unicorn"), "{told}");
}

fn sorted(home: &Home<'_>, words: &[&str]) -> String {
    let names = listed(home, &[&["search", "--sort", "name"], words].concat());
    names.join(" ").replace(".bmp", "").replace(".jpg", "")
}

#[test]
fn a_dash_leaves_a_word_out_in_the_shell_and_at_the_prompt() {
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    for (seed, (name, caption)) in
        (1..).zip([("a.bmp", "beach dog"), ("b.bmp", "beach night"), ("c.bmp", "beach red car")])
    {
        world.image(name, seed);
        alice.ok(&["add-image", name]);
        alice.ok(&["caption", name, caption]);
    }
    alice.ok(&["name-person", "Anna", "b.bmp"]);
    alice.ok(&["set-date", "a.bmp", "--to", "1987-07-09"]);

    for (words, expected) in [
        (&["beach -dog"][..], "b c"),
        (&["beach", "-dog"], "b c"),
        (&["-dog beach"], "b c"),
        (&["-dog"], "b c"),
        (&["beach", "without", "a", "dog"], "b c"),
        (&["beach", "-red car"], "a b"),
        // These begin like the flags -n, -a and -r, which still work.
        (&["beach", "-night"], "a c"),
        (&["beach", "-anna"], "a c"),
        (&["beach", "-red", "-r"], "b a"),
        (&["-n", "1", "beach", "-dog"], "b"),
        (&["beach", "-rn2", "-a", "trip"], "c b"),
        (&["beach", "-atrip"], "a b c"),
        (&["dog", "or", "Anna’s"], "a b"),
        (&["1980s"], "a"),
        (&["1987年7月的照片"], "a"),
    ] {
        assert_eq!(sorted(&alice, words), expected, "{words:?}");
    }
    let told = alice.run(&["search", "beach", "-dog"], "").err;
    assert!(told.contains("\"dog\": left out"), "{told}");

    let mut person = testkit::terminal::Person::sit(&world, "alice");
    person.line("");
    person.types("/search beach -dog -Anna's\r");
    person.until("the one hit", |screen| screen.has("c.bmp") && screen.has("left out (the person Anna)"));
}

#[test]
fn lenses_selfies_panoramas_and_screenshots_are_found() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peers, alice) = (world.trip(&["alice"]), world.home("alice"));
    photo(&world, "a.jpg", &["-LensModel=iPhone 15 front TrueDepth camera 2.69mm f/1.9"]);
    photo(&world, "b.jpg", &["-LensModel=RF24-105mm F4 L IS USM"]);
    photo(&world, "c.jpg", &["-XMP-aux:Lens=Summicron 35"]);
    photo(&world, "d.jpg", &["-UserComment=Screenshot"]);
    photo(&world, "e.jpg", &["-XMP-exif:UserComment=Screenshot"]);
    for (name, width, height) in
        [("wide.bmp", 120, 40), ("phone.bmp", 39, 85), ("Bildschirmfoto.bmp", 20, 90)]
    {
        std::fs::write(world.path(name), testkit::bitmap(width, height)).unwrap();
        alice.ok(&["add-image", name]);
    }
    alice.ok(&["add-image", "a.jpg", "b.jpg", "c.jpg", "d.jpg", "e.jpg"]);

    for (text, expected) in [
        ("24-105mm", "b"),
        ("summicron", "c"),
        ("selfies", "a"),
        ("自拍", "a"),
        ("panorama", "wide"),
        ("screenshot", "Bildschirmfoto d e"),
        ("jpg -screenshots -selfie", "b c"),
    ] {
        assert_eq!(sorted(&alice, &[text]), expected, "{text}");

        // So it is in a home whose cameras an earlier program has read.
        std::fs::remove_file(world.path("alice/index/lenses")).unwrap();
        assert_eq!(sorted(&alice, &[text]), expected, "{text}, without the table");
        alice.ok(&["search", "selfie"]);
    }
}
