//! `index` and the index itself: the download from a local server, spare time, damage, and what must leave it. The model is the tiny
//! one, which knows four colours.

use std::fs;
use std::path::Path;
use std::process::Command;

use codec::{PIECE_BYTES_MAX, PIECES_MAX};
use node::Periods;
use serde_json::{Value, json};
use std::time::Duration;

use crate::hub::{Behaviour, Hub};
use crate::readers::{are_installed, output_of, system_program};
use testkit::places::{COLOSSEUM, listed};
use testkit::terminal::Person;
use testkit::{Home, Up, World, bitmap, wait_for};

const RED: [u8; 3] = [220, 30, 30];
const BLUE: [u8; 3] = [30, 30, 220];
const TABLES: [&str; 3] = ["cameras", "fingerprints", "vectors-colours"];
pub(super) const SOON: Periods = Periods { spare_work: Duration::from_millis(20), ..Periods::USUAL };
pub(super) const NEVER: Periods = Periods { spare_work: Duration::from_hours(1), ..Periods::USUAL };

/// Writes a photo of a colour with a grey patch, whose size is its own for each `seed`. Returns its hash.
fn photo(world: &World, name: &str, colour: [u8; 3], seed: usize) -> [u8; 32] {
    let is_grey = |pixel: usize| pixel / 100 < 10 + seed && pixel % 100 < 30;
    let pixels = (0..100 * 100).flat_map(|pixel| if is_grey(pixel) { [128; 3] } else { colour });
    let raster =
        filters::Raster::new(100, 100, filters::Channels::Rgb, filters::Samples::U8(pixels.collect()));
    let file = codec::encode_as(codec::Media::Jpeg, &raster.unwrap(), &codec::Metadata::default()).unwrap();
    fs::write(world.path(name), &file.bytes).unwrap();
    blake3::hash(&file.bytes).into()
}

/// Alice with a red `1.jpg` and a blue `2.jpg`. The model's files are in the folder `files`, but not installed.
fn album(world: &World, periods: Periods) -> (Home<'_>, Up, [[u8; 32]; 2]) {
    album_with(world, periods, &[])
}

fn album_with<'a>(
    world: &'a World,
    periods: Periods,
    environment: &[(&str, &str)],
) -> (Home<'a>, Up, [[u8; 32]; 2]) {
    let alice = world.home("alice").with_test_model();
    let up = alice
        .with_periods(periods)
        .up_with(&["--user", "alice", "--password-file", "pw", "--register"], environment);
    siglip::tiny::write(&world.path("files")).unwrap();
    alice.ok(&["create-album", "trip"]);
    let hashes = [photo(world, "1.jpg", RED, 1), photo(world, "2.jpg", BLUE, 2)];
    alice.ok(&["add-image", "1.jpg", "2.jpg"]);
    (alice, up, hashes)
}

pub(super) fn failure(home: &Home<'_>, args: &[&str]) -> Value {
    let run = home.run(&[args, &["--json"]].concat(), "");
    assert_ne!(run.code, 0, "{run:?}");
    serde_json::from_str::<Value>(&run.out).unwrap()["error"].take()
}

/// In how many files of a home's index a hash stands.
fn tables_with(world: &World, home: &str, hash: &[u8; 32]) -> usize {
    let files = fs::read_dir(world.path(&format!("{home}/index"))).into_iter().flatten().flatten();
    let contents = files.map(|file| fs::read(file.path()).unwrap_or_default());
    contents.filter(|bytes| bytes.windows(32).any(|window| window == hash)).count()
}

fn all_of_trip(count: u64) -> Value {
    json!([{"album": "trip", "indexed": count, "failed": 0, "of": count}])
}

#[test]
fn the_model_is_fetched_with_consent_and_despite_a_bad_server() {
    let (world, hub) = (World::new(), Hub::start());
    let (alice, _up, _) = album(&world, Periods::USUAL);
    // Mirror and proxy are those of the command, and the running node has neither. The hub is no proxy, and refuses.
    let route = [("HF_ENDPOINT", "https://hub.test"), ("HTTPS_PROXY", hub.url())];
    let said =
        String::from_utf8(alice.command(&["index", "--yes"]).envs(route).output().unwrap().stderr).unwrap();
    assert!(said.contains("hub.test") && said.contains(hub.url()), "{said}");
    world.hub.set(hub.url().into()).unwrap();
    let unasked = failure(&alice, &["index"]);
    let size = terminal::human::bytes(siglip::tiny::files().iter().map(|file| file.1.len() as u64).sum());
    assert!(unasked["code"] == "usage" && unasked["message"].as_str().unwrap().contains(&size), "{unasked}");
    assert_eq!(failure(&alice, &["index", "--yes", "--album", "trap"])["code"], "not_found");
    assert!(hub.requests().is_empty());

    for (behaviour, code) in [
        (Behaviour::Refuse(403), "denied"),
        (Behaviour::Wrong, "damaged"),
        (Behaviour::CutAt(1000), "unreachable"),
    ] {
        hub.behave(behaviour);
        assert_eq!(failure(&alice, &["index", "--yes"])["code"], code, "{behaviour:?}");
        assert_eq!(alice.json(&["search", "red"])["indexed"], json!({"model": false, "images": 0, "of": 2}));
    }
    hub.behave(Behaviour::Honest);
    let report = alice.json(&["index", "--yes"]);
    assert_eq!(hub.requests().last(), Some(&("model.safetensors".to_owned(), 1000)));
    assert_eq!(report["downloaded_bytes"], siglip::tiny::files()[1].1.len() - 1000);
    assert_eq!(report["albums"], all_of_trip(2));
    assert_eq!(listed(&alice, &["search", "red"]), ["1.jpg"]);

    let requests = hub.requests().len();
    assert_eq!(alice.json(&["index"])["downloaded_bytes"], 0);
    assert_eq!(hub.requests().len(), requests);
}

#[test]
fn at_the_prompt_it_asks_and_goes_on_after_ctrl_c() {
    let (world, hub) = (World::new(), Hub::start());
    let (_alice, _up, _) = album_with(&world, Periods::USUAL, &[("HF_ENDPOINT", hub.url())]);
    // A command that names no mirror gets that of the node.
    world.hub.set(String::new()).unwrap();
    let mut person = Person::sit(&world, "alice");
    person.line("");
    let answer = |person: &mut Person, answer: &str| {
        person.blank();
        person.types("/index\r");
        person.until("the question", |screen| screen.has("Download it?") && screen.has(hub.url()));
        person.types(answer);
    };
    answer(&mut person, "no\r");
    person.above("nothing was downloaded");
    person.line("");
    assert!(hub.requests().is_empty());

    hub.behave(Behaviour::StallAt(1000));
    answer(&mut person, "yes\r");
    person.until("the bar", |screen| screen.has("downloading the model"));
    person.types("\x03");
    person.above("stopped before the model was here");
    person.line("");

    hub.behave(Behaviour::Honest);
    answer(&mut person, "yes\r");
    person.above("trip: 2 of 2 files indexed");
}

#[test]
fn later_photos_follow_in_spare_time_but_only_with_the_model() {
    let world = World::new();
    let (alice, _up, [first, _]) = album(&world, SOON);
    let reaches =
        |hash, count| wait_for("rows", || (tables_with(&world, "alice", &hash) == count).then_some(()));
    reaches(first, 3);
    assert_eq!(alice.json(&["index", "--models", "files"])["albums"], all_of_trip(2));
    let later = photo(&world, "3.jpg", RED, 3);
    alice.ok(&["add-image", "3.jpg"]);
    reaches(later, 4);
    fs::remove_dir_all(world.path("alice/index")).unwrap();
    [first, later].into_iter().for_each(|hash| reaches(hash, 4));

    assert_ne!(alice.json(&["index", "--remove-model"])["freed_bytes"], 0);
    assert_eq!(alice.json(&["search", "red"])["indexed"]["model"], false);
    assert_eq!(listed(&alice, &["similar", "1.jpg"]), ["3.jpg"]);
}

#[test]
fn a_search_waits_for_sixteen_new_photos_and_not_for_more() {
    let world = World::new();
    let (alice, _up, _) = album(&world, NEVER);
    alice.ok(&["index", "--models", "files"]);
    for (folder, seeds, images, of) in [("few", 3..19, 18, 18), ("many", 19..36, 18, 35)] {
        fs::create_dir(world.path(folder)).unwrap();
        seeds.for_each(|seed| _ = photo(&world, &format!("{folder}/{seed}.jpg"), RED, seed));
        alice.ok(&["add-image", folder]);
        let found = alice.json(&["search", "red"]);
        assert_eq!(found["indexed"], json!({"model": true, "images": images, "of": of}));
        assert_eq!(found["images"].as_array().unwrap().len(), 17);
    }
}

#[test]
fn an_index_that_is_deleted_or_damaged_is_made_anew() {
    let world = World::new();
    let (alice, _up, _) = album(&world, NEVER);
    alice.ok(&["index", "--models", "files"]);
    let harms: [fn(&Path); 4] = [
        |path| fs::remove_file(path).unwrap(),
        |path| fs::write(path, &fs::read(path).unwrap()[..50]).unwrap(),
        |path| {
            fs::write(path, fs::read(path).unwrap().iter().map(|byte| byte ^ 1).collect::<Vec<_>>()).unwrap()
        },
        |path| fs::remove_file(path).and_then(|()| fs::create_dir(path)).unwrap(),
    ];
    for harm in harms {
        TABLES.iter().for_each(|table| harm(&world.path(&format!("alice/index/{table}"))));
        assert_eq!(listed(&alice, &["search", "blue"]), ["2.jpg"]);
        assert_eq!(alice.json(&["index"])["albums"], all_of_trip(2));
    }
}

#[test]
fn a_full_disk_is_told_and_harms_no_album() {
    let world = World::new();
    let (alice, _up, _) = album(&world, NEVER);
    let digest = alice.digest();
    fs::create_dir(world.path("alice/index")).unwrap();
    for table in TABLES.map(|table| world.path(&format!("alice/index/{table}"))) {
        std::os::unix::fs::symlink("/dev/full", &table).unwrap();
        assert_eq!(failure(&alice, &["index", "--models", "files"])["code"], "disk_full");
        assert_eq!(listed(&alice, &["search", "2.jpg"]), ["2.jpg"]);
        fs::remove_file(table).unwrap();
    }
    assert_eq!(alice.json(&["index"])["albums"], all_of_trip(2));
    assert_eq!(alice.digest(), digest);
}

#[test]
fn purged_photos_and_quit_albums_leave_it_and_backups_lack_it() {
    let world = World::new();
    let (alice, _up, [purged, other]) = album(&world, Periods::USUAL);
    alice.ok(&["index", "--models", "files"]);
    fs::copy(world.path("alice/index/vectors-colours"), world.path("alice/index/vectors-older")).unwrap();
    assert_eq!(tables_with(&world, "alice", &purged), 5);
    alice.ok(&["backup", "stick"]);
    assert!(
        !output_of(system_program("find").arg(world.path("stick"))).windows(7).any(|it| it == b"vectors")
    );

    alice.ok(&["purge", "1.jpg", "--yes"]);
    assert_eq!([purged, other].map(|hash| tables_with(&world, "alice", &hash)), [0, 4]);
    alice.ok(&["delete-album", "trip", "--yes"]);
    alice.ok(&["quit-album", "trip", "--yes"]);
    wait_for("tables of zeros", || {
        let is_blank =
            |table| fs::read(world.path(&format!("alice/index/{table}"))).unwrap().iter().all(|it| *it == 0);
        TABLES.into_iter().all(is_blank).then_some(())
    });
}

#[test]
fn the_place_is_read_before_an_original_is_freed() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::with_processes();
    let (mut peers, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    let raster = codec::decode(&bitmap(600, 400), &codec::Limits::default()).unwrap().raster;
    let file = codec::encode_as(codec::Media::Jpeg, &raster, &codec::Metadata::default()).unwrap();
    fs::write(world.path("a.jpg"), file.bytes).unwrap();
    let mut exiftool = Command::new("exiftool");
    output_of(exiftool.args(["-q", "-n"]).args(COLOSSEUM).arg(world.path("a.jpg")));
    alice.ok(&["add-image", "a.jpg"]);
    world.sync(&["alice", "bob"]);
    wait_for("the original to be freed", || {
        (alice.run(&["free-space", "--yes", "a.jpg"], "").code == 0).then_some(())
    });
    peers.pop().unwrap().kill();
    let image = alice.json(&["get-metadata", "--name", "a.jpg"])["images"][0].take();
    assert!(image["local"] == false && image["place"]["town"] == "Rome", "{image}");
}

#[test]
fn what_cannot_be_read_is_skipped_and_counted() {
    let world = World::new();
    // Without ffmpeg these two get no preview.
    let (alice, _up, _) = album_with(&world, NEVER, &[("PATH", "/nowhere")]);
    for name in ["small.avif", "h264-rotated.mp4"] {
        alice.ok(&[
            "add-image",
            &format!("{}/../../../media/codec/tests/media/{name}", env!("CARGO_MANIFEST_DIR")),
        ]);
    }
    // Even without the model, `index` has it tried again.
    let unread = alice.json(&["info", "small.avif"])["image"]["hash"].take();
    let unread: [u8; 32] = blake3::Hash::from_hex(unread.as_str().unwrap()).unwrap().into();
    alice.ok(&["duplicates"]);
    let before = tables_with(&world, "alice", &unread);
    assert_eq!(failure(&alice, &["index"])["code"], "usage");
    assert!(tables_with(&world, "alice", &unread) < before);

    let told = alice.ok(&["index", "--models", "files"]);
    assert!(
        told.starts_with("trip: 2 of 4 files indexed; 1 cannot be read; 1 has no preview here\n"),
        "{told}"
    );
    assert_eq!(alice.json(&["search", "red"])["indexed"], json!({"model": true, "images": 2, "of": 3}));
    assert_eq!(failure(&alice, &["similar", "small.avif"])["code"], "not_an_image");
    assert_eq!(failure(&alice, &["similar", "h264-rotated.mp4"])["code"], "not_found");
}

#[tokio::test]
async fn a_decoder_gets_only_so_much_of_a_file() {
    let world = World::new();
    fs::write(world.path("file"), vec![0; PIECE_BYTES_MAX + 1]).unwrap();
    let frame = |answer: Value| {
        let text = json!({"Ok": answer}).to_string();
        [&(text.len() as u32).to_le_bytes()[..], text.as_bytes()].concat()
    };
    let script =
        format!("#!/bin/sh\n/bin/cat {}\n/bin/cat >/dev/null; exit\n", world.path("answers").display());
    // Another process writes it: a file that a forked thread of this one has open cannot be run.
    let write = ["-c", "printf %s \"$0\" >liar; command -p chmod +x liar", &script];
    output_of(Command::new("sh").args(write).current_dir(world.path("")));
    for (pieces, len, is_allowed) in [
        (PIECES_MAX, 1, true),
        (PIECES_MAX + 1, 1, false),
        (1, PIECE_BYTES_MAX, true),
        (1, PIECE_BYTES_MAX + 1, false),
    ] {
        let wishes = frame(json!({"Piece": {"start": 0, "len": len}})).repeat(pieces);
        fs::write(world.path("answers"), [wishes, frame(json!({"Found": {}}))].concat()).unwrap();
        let decoders = decoder::Decoder::new(world.path("liar"), decoder::Limits::default()).series();
        let shot = decoders.shot(&world.path("file")).await.unwrap();
        assert_eq!(shot.is_ok(), is_allowed, "{pieces} of {len} bytes: {shot:?}");
    }
}
