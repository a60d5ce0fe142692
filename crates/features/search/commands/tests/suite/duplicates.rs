//! `duplicates` and `keep-best`.

use std::collections::BTreeSet;

use cli::api::Command as _;
use cli::api::KeepCopies;
use serde_json::{Value, json};

use testkit::stacks::add_stacks;
use testkit::{Home, World, bitmap, wait_for};

/// Grey squares of 4 pixels. Each seed gives others.
fn scene(seed: u32, x: u32, y: u32) -> u8 {
    blake3::hash(&[seed, x / 4, y / 4].map(u32::to_le_bytes).concat()).as_bytes()[0]
}

/// Writes a BMP whose width is a multiple of 4.
fn draw(world: &World, name: &str, (width, height): (u32, u32), grey: impl Fn(u32, u32) -> u8) {
    let mut bytes = bitmap(width, height);
    bytes.truncate(54);
    bytes.extend((0..width * height).flat_map(|at| [grey(at % width, at / width); 3]));
    std::fs::write(world.path(name), bytes).unwrap();
}

/// Writes `NAME.bmp`, the shrunk `NAME-small.bmp`, and the shrunk and turned `NAME-turned.bmp`.
pub(crate) fn draw_copies(world: &World, name: &str, seed: u32) {
    draw(world, &format!("{name}.bmp"), (160, 128), |x, y| scene(seed, x, y));
    draw(world, &format!("{name}-small.bmp"), (80, 64), |x, y| scene(seed, 2 * x, 2 * y));
    draw(world, &format!("{name}-turned.bmp"), (32, 40), |x, y| scene(seed, 4 * y, 127 - 4 * x));
}

fn add(home: &Home<'_>, names: &[&str]) {
    for name in names {
        home.ok(&["add-image", name]);
    }
}

pub(crate) fn groups(home: &Home<'_>, words: &[&str]) -> Value {
    home.json(&[&["duplicates"], words].concat())["groups"].take()
}

/// All that the album says of its images.
fn described(home: &Home<'_>) -> Value {
    let describe = |name: String| {
        let image = home.json(&["info", &name])["image"].take();
        let comments = image["comments"].as_array().unwrap().iter().map(|it| it["text"].clone());
        let words = json!([image["rating"]["mine"], image["caption"], image["taken"], image["tags"]]);
        (name, json!({"words": words, "comments": Value::from_iter(comments)}))
    };
    Value::Object(home.names().into_iter().map(describe).collect())
}

#[test]
fn copies_are_listed_with_the_best_first_and_stacks_are_not() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    assert_eq!(groups(&home, &[]), json!([]));
    draw_copies(&world, "sea", 1);
    draw_copies(&world, "hill", 2);
    draw(&world, "alone.bmp", (160, 128), |x, y| scene(3, x, y));
    draw(&world, "white.bmp", (64, 64), |_, _| 255);
    draw(&world, "grey.bmp", (64, 64), |_, _| 200);
    add(&home, &["sea-turned.bmp", "sea.bmp", "hill-small.bmp", "alone.bmp", "white.bmp", "grey.bmp"]);
    home.ok(&["filter", "alone.bmp", "sepia", "--as", "alone-sepia.jpg"]);
    assert_eq!(groups(&home, &[]), json!([["sea.bmp", "sea-turned.bmp"]]));

    add(&home, &["hill.bmp", "sea-small.bmp"]);
    let (sea, hill) = (["sea.bmp", "sea-small.bmp", "sea-turned.bmp"], ["hill.bmp", "hill-small.bmp"]);
    let all = home.json(&["duplicates"]);
    assert_eq!(all["groups"], json!([sea, hill]));
    assert_eq!(all["compared"], json!({"images": 6, "waiting": 0, "blank": 2, "stopped": false}));
    assert_eq!((&all["images"][1]["name"], &all["images"][1]["width"]), (&json!(sea[1]), &json!(80)));
    assert_eq!(all["spare_bytes"], 3 * 54 + 3 * (2 * 80 * 64 + 32 * 40));
    assert_eq!(groups(&home, &["sea-small.bmp"]), json!([sea]));
    assert_eq!(groups(&home, &["--name", "h*"]), json!([hill]));
    assert_eq!(groups(&home, &["--sort", "name", "--limit", "1"]), json!([hill]));
    assert_eq!(groups(&home, &["--offset", "1"]), json!([hill]));
    assert!(home.run(&["duplicates", "alone.bmp"], "").err.contains("none of 2 groups"));
    assert!(home.run(&["duplicates"], "").err.contains("2 photos not compared"));
    assert_eq!(home.names().len(), 9, "nothing was removed");

    // Two versions of one original stay apart when it is gone.
    home.ok(&["filter", "alone.bmp", "grayscale", "--as", "alone-grey.jpg"]);
    home.ok(&["remove-image", "alone.bmp", "--no-stacks"]);
    add_stacks(&world, &home);
    assert_eq!(groups(&home, &["alone*", "DSC_1.NEF", "IMG_1.MOV", "dusk.jpg"]), json!([]));
}

#[test]
fn the_best_gets_the_words_of_all_and_one_undo_takes_it_back() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    draw_copies(&world, "sea", 1);
    add(&alice, &["sea.bmp", "sea-small.bmp"]);
    add(&bob, &["sea-turned.bmp"]);
    for words in [
        &["filter", "sea-small.bmp", "sepia", "--as", "dusk.jpg"][..],
        &["rate-image", "sea.bmp", "2"],
        &["rate-image", "sea-small.bmp", "4"],
        &["tag", "Beach", "sea.bmp"],
        &["caption", "sea-small.bmp", "At dusk"],
        &["set-date", "sea-small.bmp", "--to", "2019-07-14T18:30:00"],
        &["set-place", "sea-small.bmp", "--to", "41.89,12.49"],
        &["set-cover", "sea-small.bmp"],
    ] {
        alice.ok(words);
    }
    for words in [
        &["rate-image", "sea-turned.bmp", "5"][..],
        &["tag", "beach", "sea-turned.bmp"],
        &["tag", "summer", "sea-turned.bmp"],
        &["caption", "sea-turned.bmp", "The sea"],
        &["comment", "sea-turned.bmp", "Cold!"],
    ] {
        bob.ok(words);
    }
    world.sync(&["alice", "bob"]);
    let before = described(&alice);

    let kept = alice.json(&["keep-best", "sea-turned.bmp"]);
    assert_eq!(kept["groups"][0]["gained"], json!(["stars", "caption", "date", "place", "tags", "cover"]));
    assert_eq!(alice.json(&["info", "sea.bmp"])["position"], json!([41.89, 12.49]));
    world.sync(&["alice", "bob"]);
    let after = described(&alice);
    let words = json!([4, "At dusk", "2019-07-14T18:30:00", ["Beach", "summer"]]);

    assert_eq!(after, json!({"sea.bmp": {"words": words, "comments": []}}));
    assert_eq!(bob.names(), ["sea.bmp"]);
    assert_eq!(bob.json(&["get-metadata"])["cover"], "sea.bmp");
    assert_eq!(groups(&alice, &[]), json!([]));

    alice.ok(&["undo"]);
    assert_eq!(described(&alice), before);
    assert_eq!(alice.json(&["get-metadata"])["cover"], "sea-small.bmp");
    assert_eq!(groups(&alice, &[]), json!([["sea.bmp", "sea-small.bmp", "sea-turned.bmp"]]));
}

#[test]
fn a_contributor_removes_only_their_own_copies() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["set-role", "bob", "contributor"]);
    draw_copies(&world, "sea", 1);
    add(&alice, &["sea.bmp", "sea-small.bmp"]);
    add(&bob, &["sea-turned.bmp"]);
    world.sync(&["alice", "bob"]);

    let kept = bob.json(&["keep-best", "--all"]);
    assert_eq!(
        (&kept["groups"][0]["removed"][0]["name"], &kept["left"]),
        (&json!("sea-turned.bmp"), &json!(["sea-small.bmp"]))
    );
    assert_eq!(bob.run(&["keep-best", "--all"], "").code, 5);
    assert_eq!(bob.names(), ["sea.bmp", "sea-small.bmp"]);
}

#[test]
fn a_person_can_keep_another_copy_than_the_best() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let home = world.home("alice");
    draw_copies(&world, "sea", 1);
    draw_copies(&world, "hill", 2);
    home.ok(&["add-image", "sea.bmp", "sea-small.bmp", "sea-turned.bmp", "hill.bmp", "hill-small.bmp"]);
    home.ok(&["filter", "hill-small.bmp", "sepia", "--as", "dusk.jpg"]);
    let names = || BTreeSet::from_iter(home.names());
    let all = names();
    let removed = || Vec::from_iter(&all - &names());
    for (words, code) in [
        (&["keep-best"][..], 2),
        (&["keep-best", "--all", "--keep", "see.bmp"], 4),
        (&["keep-best", "--all", "--keep", "dusk.jpg"], 2),
        (&["keep-best", "hill.bmp", "--keep", "sea.bmp"], 2),
    ] {
        assert_eq!(home.run(words, "").code, code, "{words:?}");
    }
    for (words, expected) in [
        (&["--keep", "sea-small.bmp"][..], &["sea-turned.bmp", "sea.bmp"][..]),
        (
            &["--all", "--keep", "sea.bmp", "--keep", "sea-small.bmp"],
            &["dusk.jpg", "hill-small.bmp", "sea-turned.bmp"],
        ),
    ] {
        home.ok(&[&["keep-best"], words].concat());
        assert_eq!(removed(), expected, "{words:?}");
        home.ok(&["undo"]);
    }

    let keep = |groups: Value| {
        let request = KeepCopies { groups: serde_json::from_value(groups).unwrap() }.in_current_album();
        peers[0].control().ask(request.into())
    };
    let each_for_the_other = json!([["hill.bmp", "hill-small.bmp"], ["hill-small.bmp", "hill.bmp"]]);
    assert!(keep(each_for_the_other).unwrap_err().unwrap().contains("named twice"));
    let hash = home.json(&["info", "hill.bmp"])["image"]["hash"].take();
    keep(json!([["hill-small.bmp", hash]])).unwrap();
    assert_eq!(removed(), ["hill.bmp"]);

    // No copy goes for one whose original nobody has.
    peers[0].control().add("absent.jpg").unwrap();
    assert!(
        keep(json!([["absent.jpg", "sea.bmp"]])).unwrap_err().unwrap().contains("original of absent.jpg")
    );
    let reply = keep(json!([["absent.jpg", "sea.bmp"], ["sea-small.bmp", "sea-turned.bmp"]]));
    assert_eq!(reply.unwrap().take::<cli::api::KeptBest>().unwrap().skipped, ["absent.jpg"]);
    assert_eq!(removed(), ["hill.bmp", "sea-turned.bmp"]);
}

#[test]
fn one_file_that_two_members_added_is_a_duplicate_and_an_absent_one_is_counted() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("one.bmp", 1);
    world.image("other.bmp", 1);
    peers.remove(1).end();
    add(&alice, &["one.bmp"]);
    peers[0].control().add("absent.jpg").unwrap();
    peers.remove(0).end();
    let _bob = world.up("bob", &[]);
    bob.ok(&["add-image", "other.bmp", "--album", "trip"]);
    let _alice = world.up("alice", &[]);
    wait_for("all three entries", || (alice.names().len() == 3).then_some(()));

    let found = alice.json(&["duplicates"]);
    assert_eq!((found["groups"][0].as_array().unwrap().len(), &found["spare_bytes"]), (2, &json!(0)));
    assert_eq!(found["compared"]["waiting"], 1);
    alice.ok(&["keep-best", "--keep", "other.bmp"]);
    assert_eq!(BTreeSet::from_iter(alice.names()), ["absent.jpg", "other.bmp"].map(str::to_owned).into());
}

#[test]
fn a_raw_is_better_than_a_larger_copy_and_a_film_is_no_copy() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    // All these files show one picture.
    let sample =
        |name: &str| format!("{}/../../../media/codec/tests/media/{name}", env!("CARGO_MANIFEST_DIR"));
    let small =
        codec::decode(&std::fs::read(sample("tenth.png")).unwrap(), &codec::Limits::default()).unwrap();
    let filters::Samples::U8(samples) = &small.raster.samples else { panic!("it has 8 bits") };
    let grey = |x: u32, y: u32| {
        let pixel = &samples[(y * 120 + x) as usize * small.raster.channels.count()..];
        (0.3 * f32::from(pixel[0]) + 0.59 * f32::from(pixel[1]) + 0.11 * f32::from(pixel[2])) as u8
    };
    draw(&world, "export.bmp", (1320, 990), |x, y| grey(x / 11, y / 11));
    home.ok(&["add-image", "export.bmp", &sample("like-a.nef"), &sample("h264-rotated.mp4")]);
    assert_eq!(groups(&home, &[]), json!([["like-a.nef", "export.bmp"]]));
}

#[test]
fn a_gif_is_no_copy_of_a_still() {
    let world = World::new();
    let _peer = world.trip(&["alice"]);
    let home = world.home("alice");
    draw_copies(&world, "sea", 1);
    // The small copy in 128 greys. Each row begins with a clear code, so that each pixel is one byte.
    let mut gif = b"GIF89a\x50\0\x40\0\x86\0\0".to_vec();
    gif.extend((0..128).flat_map(|grey: u8| [2 * grey; 3]));
    gif.extend(b",\0\0\0\0\x50\0\x40\0\0\x07");
    for y in (0..64).rev() {
        gif.extend([81, 0x80].into_iter().chain((0..80).map(|x| scene(1, 2 * x, 2 * y) / 2)));
    }
    gif.extend(b"\x01\x81\0;");
    std::fs::write(world.path("sea.gif"), gif).unwrap();
    add(&home, &["sea.bmp", "sea-small.bmp", "sea.gif"]);
    let found = home.json(&["duplicates"]);
    assert_eq!(found["groups"], json!([["sea.bmp", "sea-small.bmp"]]));
    assert_eq!(found["compared"], json!({"images": 2, "waiting": 0, "blank": 0, "stopped": false}));
}
