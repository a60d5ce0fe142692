//! Published links among members: who may make and end one, and how it follows the album. `scripts/publish/story.py` decrypts them.

use std::path::PathBuf;

use rand::rngs::StdRng;
use rand::{Rng as _, SeedableRng as _};
use serde_json::Value;

use testkit::output::Capture as _;
use testkit::vaults::{assert_fails, begin, files_in};
use testkit::{Home, World, wait_eagerly, wait_for};

/// Nothing can listen on port 0.
const PUBLISH: [&str; 4] = ["publish", "space", "--url", "http://127.0.0.1:0"];

fn publish(home: &Home<'_>, flags: &[&str]) -> String {
    home.json(&[&PUBLISH, flags].concat())["id"].as_str().unwrap().to_owned()
}

fn link(home: &Home<'_>) -> Value {
    home.json(&["published"])["links"][0].clone()
}

fn wait_for_images(home: &Home<'_>, count: usize) {
    wait_for("a current link", || {
        Some(link(home)).filter(|it| it["state"] == "current" && it["images"] == count)
    });
}

fn pieces(world: &World) -> Vec<PathBuf> {
    files_in(&world.path("space")).into_iter().filter(|path| path.file_name().unwrap().len() == 31).collect()
}

fn assert_ends(world: &World, home: &Home<'_>) {
    wait_for("the end of the link", || link(home).is_null().then_some(()));
    assert!(pieces(world).is_empty());
    for folder in std::fs::read_dir(world.path("space")).unwrap() {
        let folder = folder.unwrap().path();
        assert!(
            folder.join("index.html").is_file() && folder.join("root/main").is_file(),
            "they tell of the end"
        );
    }
}

#[test]
fn members_see_a_link_fill_it_and_end_it() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let id = publish(&bob, &["--tag", "best"]);
    (1..=2).for_each(|seed| world.image(&format!("{seed}.bmp"), seed));
    alice.ok(&["add-image", "1.bmp", "2.bmp"]);
    alice.ok(&["tag", "best", "1.bmp"]);
    wait_for_images(&bob, 1);
    assert_eq!(alice.json(&["members"])["published"][0]["by"], "bob");
    alice.ok(&["purge", "1.bmp", "--yes"]);
    wait_for_images(&bob, 0);
    assert!(pieces(&world).is_empty());
    alice.ok(&["published", "--end", &id]);
    assert_ends(&world, &bob);

    publish(&bob, &[]);
    alice.ok(&["set-role", "bob", "viewer"]);
    assert_ends(&world, &bob);
    assert_eq!(bob.run(&PUBLISH, "").code, 5);
    let id = publish(&alice, &[]);
    world.sync(&["alice", "bob"]);
    assert_eq!(bob.run(&["published", "--end", &id], "").code, 5);
}

#[test]
fn no_undo_brings_back_a_link_that_was_ended() {
    let world = World::new();
    let alice = begin(&world);
    let id = publish(&alice, &[]);
    alice.ok(&["published", "--end", &id]);
    assert_ends(&world, &alice);

    let log = alice.json(&["log"]);
    let entries = log["entries"].as_array().unwrap();
    let endings: Vec<&Value> = entries.iter().filter(|entry| entry["did"][0]["kind"] == "unnoted").collect();
    assert!(!endings.is_empty(), "{log}");
    for ending in endings {
        assert_fails(&alice, &["undo", ending["id"].as_str().unwrap()], "cannot be brought back");
    }
    assert!(alice.json(&["members"])["published"].is_null());
}

#[test]
fn recovering_from_a_vault_names_the_links_that_stay_behind() {
    let world = World::new();
    let alice = begin(&world);
    publish(&alice, &[]);
    alice.ok(&["add-vault", "stick"]);

    let recover = ["recover", "alice", "--vault", "stick", "--words-file", "words", "--password-file", "pw"];
    let run = world.home("new").run(&recover, "");
    assert!(
        run.code == 0 && run.err.contains("does not bring published links back: alice's link"),
        "{run:?}"
    );
}

#[test]
fn while_offline_a_link_is_not_updated_but_can_be_ended() {
    let world = World::new();
    let alice = begin(&world);
    publish(&alice, &[]);
    let before = pieces(&world).len();

    alice.ok(&["offline"]);
    alice.ok(&["add-image", "photo1.bmp"]);
    assert_fails(&alice, &["published", "--update"], "offline");
    assert_eq!(pieces(&world).len(), before);
    assert_ne!(link(&alice)["state"], "current");

    alice.ok(&["online"]);
    alice.ok(&["published", "--update"]);
    assert!(pieces(&world).len() > before);

    alice.ok(&["offline"]);
    alice.ok(&["published", "--end", "all"]);
    assert_ends(&world, &alice);
}

#[test]
fn a_link_outlasts_an_absent_or_damaged_web_space_but_not_its_time() {
    let world = World::new();
    let alice = begin(&world);
    assert_fails(&alice, &["publish", "space", "--url", "http://example.invalid"], "https://");
    assert_fails(&alice, &["publish", "no/space", "--url", PUBLISH[3]], "not there");
    assert_fails(&alice, &[&PUBLISH[..], &["--password"]].concat(), "--password-file");
    assert!(link(&alice).is_null() && alice.json(&["members"])["published"].is_null());

    assert_eq!(alice.run(&["--password-file", "pw"], &format!("/{}\n", PUBLISH.join(" "))).code, 0);
    assert_eq!(link(&alice)["has_password"], false, "that is the account's password");
    let rename = |from, to| std::fs::rename(world.path(from), world.path(to)).unwrap();
    rename("space", "away");
    assert!(alice.run(&["add-image", "photo1.bmp"], "").err.contains("is out of date"));
    assert_eq!(link(&alice)["state"], "failed");
    rename("away", "space");
    alice.ok(&["sync"]);
    let cut = pieces(&world);
    cut.iter().for_each(|path| std::fs::write(path, "half").unwrap());
    alice.ok(&["published", "--update"]);
    assert!(pieces(&world).len() == 3 && !cut.iter().any(|path| path.exists()));

    rename("space", "away");
    assert_fails(&alice, &["published", "--end", "all"], "not there");
    assert_eq!(link(&alice)["state"], "ending");
    alice.ok(&["published", "--end", "all", "--forget"]);
    // On a slow machine its time is over before the command is.
    alice.run(&[&PUBLISH[..], &["--for", "2s"]].concat(), "");
    assert_ends(&world, &alice);
    alice.ok(&["undo"]);
    assert!(alice.json(&["members"])["published"].is_null());
}

#[test]
fn random_changes_and_kills_leave_the_albums_photos_and_nothing_else() {
    let world = World::with_processes();
    let (alice, mut random) = (begin(&world), StdRng::seed_from_u64(testkit::number("SEED", 1)));
    let status = world.path(&format!("alice/gallery/published-{}.status", publish(&alice, &[])));
    let (mut shown, mut up) = (Vec::new(), alice.up(&[]));
    for seed in 10..22 {
        let (name, before) = (format!("{seed}.bmp"), std::fs::read(&status).unwrap());
        world.image(&name, seed);
        alice.ok(&["add-image", &name]);
        shown.push(name);
        if random.gen_bool(0.4) {
            let mut sync = alice.command(&["sync"]).capture_output().spawn().unwrap();
            wait_eagerly("an update", || {
                (std::fs::read(&status).unwrap() != before || sync.try_wait().unwrap().is_some())
                    .then_some(())
            });
            up.kill();
            sync.wait().unwrap();
            up = alice.up(&[]);
        }
        if random.gen_bool(0.5) {
            let name = shown.swap_remove(random.gen_range(0..shown.len()));
            alice.ok(&[["remove-image", "purge"][random.gen_range(0..2)], &name, "--yes"]);
        }
    }
    alice.ok(&["sync"]);
    alice.ok(&["remove-image", &shown.pop().unwrap()]);
    wait_for_images(&alice, shown.len());
    assert_eq!(
        pieces(&world).len(),
        2 * shown.len() + usize::from(!shown.is_empty()),
        "two pictures each, and a part"
    );
}

#[test]
fn the_original_of_a_video_is_sent_again_when_it_is_turned() {
    let world = World::new();
    let alice = begin(&world);
    let film = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../media/codec/tests/media/h264-rotated.mp4");
    alice.ok(&["add-image", film, "--as", "a.mp4"]);
    let id = publish(&alice, &["--originals"]);
    let originals = || -> Vec<String> {
        let path = world.path(&format!("alice/gallery/published-{id}.ledger"));
        let ledger: Value = serde_json::from_slice(&std::fs::read(path).unwrap()).unwrap();
        let sources = ledger["made"].as_object().unwrap().keys();
        sources.filter(|source| source.contains(" Original ")).cloned().collect()
    };

    let before = originals();
    alice.ok(&["turn", "a.mp4", "90"]);
    alice.ok(&["published", "--update"]);
    assert!(originals().iter().any(|source| !before.contains(source)));
}

#[test]
fn originals_that_an_earlier_release_has_masked_are_replaced_once() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp"]);
    let id = publish(&alice, &["--originals"]);

    // The release has given such an original the edition 0.
    let path = world.path(&format!("alice/gallery/published-{id}.ledger"));
    let mut ledger: Value = serde_json::from_slice(&std::fs::read(&path).unwrap()).unwrap();
    let made = ledger["made"].as_object_mut().unwrap();
    let source = made.keys().find(|source| source.contains(" Original ")).unwrap().clone();
    let original = made.remove(&source).unwrap();
    made.insert(format!("{} 0", source.rsplit_once(' ').unwrap().0), original);
    std::fs::write(&path, ledger.to_string()).unwrap();

    let before = pieces(&world);
    alice.ok(&["published", "--update"]);
    let after = pieces(&world);
    assert!(before.iter().any(|piece| !piece.exists()) && after.iter().any(|piece| !before.contains(piece)));

    alice.ok(&["published", "--update"]);
    assert!(after.iter().all(|piece| piece.exists()));
}
