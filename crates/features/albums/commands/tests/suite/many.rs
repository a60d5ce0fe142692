//! Many pictures at once: chosen by names, patterns and flags, and written as files that every disk takes.

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::{Value, json};

use testkit::{Home, World, bmp};

/// Alice's album with these images, each with bytes of its own.
fn album<'a>(world: &'a World, names: &[&str]) -> Home<'a> {
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    for (seed, name) in (1..).zip(names) {
        add(world, &home, name, seed);
    }
    home
}

fn add(world: &World, home: &Home<'_>, name: &str, seed: u8) {
    world.image("new.bmp", seed);
    home.ok(&["add-image", "new.bmp", "--as", name]);
}

fn files(world: &World, folder: &str) -> BTreeSet<String> {
    let entries = std::fs::read_dir(world.path(folder)).unwrap();
    entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect()
}

fn set(names: &[&str]) -> BTreeSet<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

fn listed(value: &Value) -> BTreeSet<String> {
    let names = value.as_array().unwrap_or_else(|| panic!("{value}")).iter();
    names.map(|it| it["name"].as_str().or(it.as_str()).unwrap().to_owned()).collect()
}

#[test]
fn several_images_are_one_command() {
    let world = World::new();
    let all = ["IMG_1.jpg", "IMG_2.jpg", "img_3.jpg", "photo[1].jpg", "sunset.jpg"];
    let home = album(&world, &all);
    let names = || home.names().into_iter().collect::<BTreeSet<_>>();

    // By names, by a pattern, by a flag; each taken back as a whole.
    let removed = home.json(&["remove-image", "sunset.jpg", "IMG*"]);
    assert_eq!(listed(&removed["removed"]), set(&["IMG_1.jpg", "IMG_2.jpg", "sunset.jpg"]));
    assert_eq!(names(), set(&["img_3.jpg", "photo[1].jpg"]));
    home.ok(&["undo"]);
    assert_eq!(names(), set(&all));
    home.ok(&["remove-image", "--name", "img*", "--limit", "2", "--sort", "name"]);
    assert_eq!(names(), set(&["img_3.jpg", "photo[1].jpg", "sunset.jpg"]));
    let restored = home.json(&["restore", "*"]);
    assert_eq!(listed(&restored["restored"]), set(&["IMG_1.jpg", "IMG_2.jpg"]));
    home.ok(&["undo"]);
    home.ok(&["restore", "--by", "alice", "-n", "1"]);
    assert_eq!(names().len(), 4);
    home.ok(&["restore", "IMG*"]);

    // A name that reads like a pattern is that image's first, and a single name is answered as ever.
    let one = home.json(&["remove-image", "photo[1].jpg"]);
    assert_eq!((&one["name"], &one["removed"]), (&json!("photo[1].jpg"), &Value::Null));
    home.ok(&["undo"]);

    // All of them, or none.
    for words in [
        &["sunset.jpg", "nowhere.jpg"][..],
        &["sunset.jpg", "X*"],
        &["IMG*", "--by", "alice", "--filter", "any"],
    ] {
        for command in ["remove-image", "rate-image"] {
            let stars = if command == "rate-image" { &["5"][..] } else { &[] };
            let run = home.run(&[&[command], words, stars].concat(), "");
            assert_eq!(run.code, 4, "{command} {words:?}: {run:?}");
        }
    }
    for nothing in [
        &["remove-image"][..],
        &["remove-image", "--reverse"],
        &["restore"],
        &["rate-image", "5"],
        &["save", "out"],
    ] {
        assert_eq!(home.run(nothing, "").code, 2, "{nothing:?}");
    }
    assert_eq!(names(), set(&all));

    let rated = home.json(&["rate-image", "sunset.jpg", "--album", "trip", "img*", "4"]);
    assert_eq!((rated["rated"].as_array().unwrap().len(), &rated["stars"]), (4, &json!(4)));
    let mine = || -> Vec<Value> {
        let images = home.json(&["get-images", "--sort", "name"]);
        images["images"].as_array().unwrap().iter().map(|image| image["rating"]["mine"].clone()).collect()
    };
    assert_eq!(mine(), [json!(4), json!(4), json!(4), Value::Null, json!(4)]);
    home.ok(&["rate-image", "--min-rating", "4", "none"]);
    assert_eq!(mine(), [(); 5].map(|()| Value::Null));
    home.ok(&["undo"]);
    home.ok(&["undo"]);
    assert_eq!(mine(), [(); 5].map(|()| Value::Null));

    let saved = home.json(&["save", "IMG*", "sunset.jpg", "chosen"]);
    assert_eq!((&saved["written"], files(&world, "chosen").len()), (&json!(3), 3));
    home.ok(&["save", "sunset.jpg", "new/folder/"]);
    assert_eq!(std::fs::read(world.path("new/folder/sunset.jpg")).unwrap(), bmp(5));
}

/// Only who may remove others' images takes them along.
#[test]
fn images_of_others_are_not_removed_with_ones_own() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add(&world, &alice, "hers.bmp", 1);
    add(&world, &bob, "his.bmp", 2);
    world.sync(&["alice", "bob"]);
    let run = bob.run(&["remove-image", "*"], "");
    assert!(run.code == 5 && run.err.contains("1 of these 2 files were added by other members"), "{run:?}");
    bob.ok(&["remove-image", "*", "--by", "bob"]);
    assert_eq!(bob.names(), ["hers.bmp"]);

    // A viewer may not remove their own either, so leaving out the others is no help.
    add(&world, &bob, "another.bmp", 3);
    world.sync(&["alice", "bob"]);
    alice.ok(&["set-role", "bob", "viewer"]);
    world.sync(&["alice", "bob"]);
    let run = bob.run(&["remove-image", "*"], "");
    assert!(run.code == 5 && !run.err.contains("--by"), "{run:?}");
    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
}

#[test]
fn an_export_goes_on_where_it_was() {
    let world = World::new();
    let home = album(&world, &["DSC_1.jpg", "DSC_2.jpg", "a:b?.jpg", "con.png", "IMG.jpg"]);
    assert_eq!(home.json(&["export", "out"])["written"], 5);
    let first = set(&["DSC_1.jpg", "DSC_2.jpg", "a_b_.jpg", "con_.png", "IMG.jpg"]);
    assert_eq!(files(&world, "out"), first);

    // Names that others have by now: what is there is known by its bytes, the new ones get digits before their ending.
    add(&world, &home, "DSC_1.jpg", 11);
    add(&world, &home, "img.JPG", 12);
    let digits = |seed| blake3::hash(&bmp(seed)).to_hex()[..6].to_owned();
    let new = [format!("DSC_1~{}.jpg", digits(11)), format!("img~{}.JPG", digits(12))];
    let again = home.json(&["export", "out"]);
    assert_eq!((&again["written"], &again["already"]), (&json!(2), &json!(5)), "{again}");
    assert_eq!(files(&world, "out"), &first | &BTreeSet::from(new.clone()));
    assert_eq!(std::fs::read(world.path("out").join(&new[0])).unwrap(), bmp(11));

    // One was edited there: it stays and is named, the others are written.
    std::fs::write(world.path("out/DSC_2.jpg"), "mine").unwrap();
    add(&world, &home, "new.jpg", 13);
    let run = home.run(&["export", "out", "--json"], "");
    let told: Value = serde_json::from_str(&run.out).unwrap();
    assert_eq!(
        (run.code, &told["clashes"], &told["written"]),
        (7, &json!(["DSC_2.jpg"]), &json!(1)),
        "{told}"
    );
    assert_eq!(std::fs::read(world.path("out/DSC_2.jpg")).unwrap(), b"mine");
    let run = home.run(&["export", "out"], "");
    assert!(run.err.contains("DSC_2.jpg") && run.err.contains("move them away"), "{run:?}");

    let zip = home.json(&["export", "--zip", "trip.zip", "--name", "*.jpg"]);
    assert_eq!(zip["written"], 7, "{zip}");
    if crate::readers::are_installed(&["unzip"]) {
        let listed = Command::new("unzip").args(["-Z1"]).arg(world.path("trip.zip")).output().unwrap();
        let listed = String::from_utf8(listed.stdout).unwrap();
        assert!(listed.lines().any(|name| name == new[0]), "{listed}");
    }
    assert_eq!(home.run(&["export", "--zip", "trip.zip"], "").code, 1, "it is there");
    assert_eq!(home.run(&["export", "out", "--zip", "other.zip"], "").code, 4, "no photo has that name");
}

/// Bytes that rotted on alice's disk come from bob while she exports.
#[test]
fn an_export_waits_for_damaged_bytes() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    for seed in 1..4 {
        add(&world, &alice, &format!("{seed}.bmp"), seed);
    }
    world.sync(&["alice", "bob"]);
    let rot = |seed| {
        let hash = blake3::hash(&bmp(seed)).to_hex().to_string();
        std::fs::write(world.path("alice/blobs").join(&hash[..2]).join(&hash), "rotten").unwrap();
    };
    rot(1);
    rot(3);
    assert_eq!(alice.json(&["export", "out"])["written"], 3);
    assert_eq!(std::fs::read(world.path("out/1.bmp")).unwrap(), bmp(1));
    rot(2);
    assert_eq!(alice.json(&["export", "--zip", "out.zip"])["written"], 3);
    let mut peers = peers.into_iter();
    let alice_up = peers.next().unwrap();
    peers.for_each(|bob| assert_eq!(bob.end(), 0));
    // Nobody has them any more.
    rot(2);
    let run = alice.run(&["export", "alone"], "");
    assert!(run.code == 7 && run.err.contains("2.bmp"), "{run:?}");
    assert_eq!(alice_up.end(), 0);
}
