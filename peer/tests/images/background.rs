//! Another background behind a person: from file to file, in an album, and on the stage.

use codec::{Media, Metadata};
use filters::{Channels, Raster, Samples};

use crate::world::terminal::Person;
use crate::world::{World, wait_for};
use testkit::clips::gif;

/// Pixels of the photo: one on the astronaut's suit, and one on the wall behind her.
const PERSON: usize = 42 * 64 + 20;
const WALL: usize = 2 * 64 + 60;
const SEA: [u8; 3] = [10, 90, 200];

/// Writes `her.png` and `her.jpg`, a photo of a person, and `sea.png`, which has one colour.
fn write_pictures(world: &World) {
    let photo = include_bytes!("../../../crates/media/painting/tests/astronaut.rgb").to_vec();
    let files = [
        ("her.png", Media::Png, 64, photo.clone()),
        ("her.jpg", Media::Jpeg, 64, photo),
        ("sea.png", Media::Png, 90, SEA.repeat(90 * 64)),
    ];
    for (name, media, width, samples) in files {
        let raster = Raster::new(width, 64, Channels::Rgb, Samples::U8(samples)).unwrap();
        std::fs::write(
            world.path(name),
            codec::encode_as(media, &raster, &Metadata::default()).unwrap().bytes,
        )
        .unwrap();
    }
}

fn pixel(world: &World, file: &str, number: usize) -> Vec<u8> {
    let file = std::fs::read(world.path(file)).unwrap();
    let raster = codec::decode(&file, &codec::Limits::default()).unwrap().raster;
    let Samples::U8(samples) = raster.samples else { panic!("16 bits") };
    samples.chunks(raster.channels.count()).nth(number).unwrap().to_vec()
}

#[test]
fn apply_puts_a_picture_a_colour_or_nothing_behind_a_person() {
    let world = World::new();
    write_pictures(&world);
    let home = world.home("alice");
    for (what, behind) in [("sea.png", &SEA[..]), ("#00b140", &[0, 0xb1, 0x40]), ("none", &[0; 4])] {
        home.ok(&["apply", "--force", "her.png", "out.png", &format!("background:{what}")]);
        assert_eq!(pixel(&world, "out.png", WALL), behind, "{what}");
        assert_eq!(pixel(&world, "out.png", PERSON)[..3], pixel(&world, "her.png", PERSON), "{what}");
        std::fs::remove_file(world.path("out.png")).unwrap();
    }
    let typo = home.run(&["apply", "--force", "her.png", "out.png", "background:gren"], "");
    assert!(typo.code == 4 && typo.err.contains("did you mean green?"), "{typo:?}");
    let missing = home.run(&["apply", "--force", "her.png", "out.png", "background:lake.png"], "");
    assert!(missing.code == 4 && missing.err.contains("lake.png"), "{missing:?}");
}

#[test]
fn versions_with_another_background_are_verified_by_others() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    write_pictures(&world);
    std::fs::write(world.path("clip.gif"), gif((20, 12), 2, 50)).unwrap();
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["add-image", "her.png", "her.jpg", "sea.png", "clip.gif"]);
    let wishes = [("her.png", "sea.png"), ("her.jpg", "none"), ("her.png", "green"), ("clip.gif", "sea.png")];
    let made = wishes
        .map(|(name, what)| alice.json(&["filter", name, &format!("background:{what}")])["image"].clone());
    assert_eq!(made[0]["name"], "her.background.webp");
    world.sync(&users);
    for version in &made {
        let verdict = bob.json(&["verify", version["name"].as_str().unwrap()]);
        assert_eq!(verdict["verified"], true, "{verdict}");
    }
    bob.ok(&["export", "all"]);
    assert_eq!(
        pixel(&world, "all/her.background-none.webp", WALL)[3],
        0,
        "a JPEG's version can be transparent"
    );
    bob.ok(&["preview", "her.png", "background:sea.png", "-o", "seen.png"]);
    assert_eq!(pixel(&world, "seen.png", WALL), SEA);

    // The hash in a recipe opens no image of another album.
    alice.ok(&["create-album", "other"]);
    alice.ok(&["add-image", "her.png"]);
    let refused = alice.run(&["filter", "her.png", made[0]["recipe"].as_str().unwrap()], "");
    assert!(refused.code == 4 && refused.err.contains("not in the album"), "{refused:?}");
}

#[test]
fn people_read_the_name_of_a_background_and_scripts_its_hash() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    write_pictures(&world);
    let alice = world.home("alice");
    alice.ok(&["add-image", "her.png", "sea.png"]);

    for line in [
        "filter her.png background:sea.png+sepia --as new.webp",
        "filter --all background:sea.png+sepia",
        "apply --force her.png out.png background:sea.png+sepia",
        "preview --force her.png background:sea.png+sepia -o out.png",
        "get-images",
        "info her.png",
        "verify new.webp",
        "why new.webp",
        "log",
    ] {
        let text = alice.ok(&line.split(' ').collect::<Vec<_>>());
        assert!(text.contains("background:sea.png+look:sepia"), "{line}: {text}");
    }

    let hash = blake3::hash(&std::fs::read(world.path("sea.png")).unwrap());
    let stored = alice.json(&["verify", "new.webp"])["recipe"].as_str().unwrap().to_owned();
    assert!(stored.starts_with(&format!("background:{hash},")), "{stored}");

    alice.ok(&["say", &stored]);
    assert!(alice.ok(&["chat"]).contains(&stored), "chat stays as it was written");

    alice.ok(&["remove-image", "sea.png"]);
    assert!(alice.ok(&["get-images"]).contains(&stored[..30]));
}

#[test]
fn the_reply_says_when_nobody_was_found() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    write_pictures(&world);
    let alice = world.home("alice");
    alice.ok(&["add-image", "her.png", "sea.png"]);

    for (line, is_told) in [
        ("filter sea.png background:white", true),
        ("filter sea.png backdrop:invert", true),
        ("filter her.png crop:60,0,2,2+background:none", true),
        ("apply --force sea.png out.png background:none", true),
        ("preview --force sea.png background:none -o out.png", true),
        ("filter her.png background:white", false),
        ("apply --force her.png out.png background:none", false),
        ("filter sea.png sepia", false),
    ] {
        let run = alice.run(&line.split(' ').collect::<Vec<_>>(), "");
        assert_eq!((run.code, run.err.contains("nobody was found in")), (0, is_told), "{line}: {run:?}");
    }

    let all = alice.json(&["filter", "--all", "background:red"]);
    assert_eq!(all["nobody_found"], serde_json::json!(["sea.png"]), "{all}");
}

#[test]
fn short_forms_of_a_recipe_are_stored_in_full() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    write_pictures(&world);
    let alice = world.home("alice");
    alice.ok(&["add-image", "her.png"]);

    assert_eq!(alice.json(&["filter", "her.png", "blur"])["image"]["recipe"], "blur:2");
    assert_eq!(alice.json(&["preview", "her.png", "background", "red"])["recipe"], "background:red");
    assert_eq!(
        alice.json(&["apply", "--force", "her.png", "out.png", "brightness", "-20"])["recipe"],
        "lightness:-20"
    );

    let script = alice.run(&[], "/filter her.png blur 3\n");
    assert!(script.out.contains("blur:3 of her.png"), "{script:?}");
}

/// Bob shares work, so it is his machine that paints the result.
#[test]
fn a_background_is_voted_for_on_the_stage() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = crate::faults::helpers::trip(&world, &users, &["bob"]);
    write_pictures(&world);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["add-image", "her.png", "sea.png"]);
    world.sync(&users);
    let mut prompt = Person::sit(&world, "alice");
    prompt.line("");
    alice.ok(&["stage", "open", "her.png"]);
    alice.ok(&["stage", "propose", "background:none", "background:sea.png"]);
    wait_for("the vote", || bob.json(&["stage"])["round"].is_object().then_some(()));
    let ballot = alice.ok(&["stage", "vote", "2"]);
    assert!(ballot.contains("2  background:sea.png   1 vote  your vote"), "{ballot}");
    bob.ok(&["stage", "vote", "background:sea.png"]);
    prompt.above("bob votes for background:sea.png");
    wait_for("the winner", || alice.json(&["stage"])["style"].is_string().then_some(()));
    alice.ok(&["stage", "keep", "--as", "kept.webp"]);
    let stage = alice.json(&["stage"]);
    assert_eq!(stage["made"]["by"][0]["helper"], "bob", "{stage}");
    world.sync(&users);
    assert_eq!(bob.json(&["verify", "kept.webp"])["verified"], true);
    bob.ok(&["export", "all"]);
    assert_eq!(pixel(&world, "all/kept.webp", WALL), SEA);
}
