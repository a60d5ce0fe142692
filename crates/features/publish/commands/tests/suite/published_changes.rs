//! Links after they were made: every member sees that an album has one, a curator ends it, and its maker changes it.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde_json::{Value, json};

use testkit::vaults::{assert_fails, begin, files_in};
use testkit::{Home, World, wait_for};

/// Nothing can listen on port 0.
const PUBLISH: [&str; 4] = ["publish", "space", "--url", "http://127.0.0.1:0"];

fn publish(home: &Home<'_>, flags: &[&str]) -> String {
    home.json(&[&PUBLISH, flags].concat())["id"].as_str().unwrap().to_owned()
}

fn change(home: &Home<'_>, id: &str, flags: &[&str]) -> Value {
    home.json(&[&["published", "--change", id], flags].concat())
}

fn pieces(world: &World) -> BTreeSet<PathBuf> {
    files_in(&world.path("space")).into_iter().filter(|path| path.file_name().unwrap().len() == 31).collect()
}

fn marks(home: &Home<'_>) -> Vec<Value> {
    home.json(&["list"])["albums"][0]["links"].as_array().cloned().unwrap_or_default()
}

#[test]
fn an_album_is_public_until_the_computer_of_its_last_link_confirms_the_end() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    let bob = world.home("bob");

    let published = publish(&bob, &[]);
    let for_guests = bob.json(&["guest-link"])["id"].as_str().unwrap().to_owned();
    wait_for("both marks", || (marks(&alice).len() == 2).then_some(()));

    let links = "bob's guest link, bob's link at 127.0.0.1:0";
    assert!(alice.ok(&["list"]).contains(&format!("public: {links}")));
    assert!(alice.ok(&["status"]).contains(&format!("trip, by {links}")));
    world.image("1.bmp", 1);
    assert!(alice.run(&["add-image", "1.bmp"], "").err.contains(&format!("are seen by whoever has {links}")));
    wait_for("the photo's pieces", || (pieces(&world).len() == 3).then_some(()));

    peers.pop().unwrap().end();
    for id in [&published, &for_guests] {
        assert!(alice.ok(&["published", "--end", id]).contains("it works until its computer hears"));
    }
    assert_eq!(Vec::from_iter(marks(&alice).iter().map(|link| link["is_ending"] == true)), [true, true]);
    world.image("2.bmp", 2);
    assert!(alice.json(&["add-image", "2.bmp"])["seen_by"].is_null(), "an ending link gets no new photo");

    let _bob = world.up("bob", &[]);
    wait_for("the confirmations", || marks(&alice).is_empty().then_some(()));
    assert!(pieces(&world).is_empty());
    assert_eq!(bob.json(&["guest-links"])["links"], json!([]));
}

#[test]
fn a_link_follows_its_rating() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp", "photo2.bmp", "photo3.bmp"]);
    alice.ok(&["rate-image", "photo1.bmp", "3"]);
    alice.ok(&["rate-image", "photo2.bmp", "5"]);

    // Each command starts a node of its own, which reads the stored link.
    let id = publish(&alice, &["--rating", "2..3"]);
    let shown = || alice.ok(&["published", "--view", &id]).trim().to_owned();
    assert_eq!(shown(), "photo1.bmp");
    assert!(alice.ok(&["published"]).contains("only --rating 2..3"));

    alice.ok(&["rate-image", "photo1.bmp", "4"]);
    alice.ok(&["rate-image", "photo3.bmp", "2"]);
    assert_eq!(shown(), "photo3.bmp");

    change(&alice, &id, &["--label", "grandma"]);
    assert_eq!(shown(), "photo3.bmp");

    // The two flags about stars replace each other.
    change(&alice, &id, &["--min-rating", "5"]);
    assert_eq!(shown(), "photo2.bmp");
    change(&alice, &id, &["--rating", "4"]);
    assert_eq!(shown(), "photo1.bmp");
}

#[test]
fn a_change_keeps_the_address_and_what_it_does_not_name() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-image", "photo1.bmp", "photo2.bmp", "photo3.bmp"]);
    alice.ok(&["tag", "best", "photo1.bmp", "photo2.bmp"]);
    let _up = alice.up(&[]);
    let id = publish(&alice, &["--tag", "best", "--originals", "--for", "1d"]);
    let before = alice.json(&["published"])["links"][0].take();

    assert_fails(&alice, &["published", "--change", &id], "nothing is to be changed");
    assert_fails(&alice, &["published", "--tag", "best"], "--change");
    assert_fails(&alice, &["published", "--end", "all", "--dry-run"], "--dry-run is for changing a link");
    assert_fails(&alice, &["published", "--end", &id, "--for", "30d"], "--change");
    assert_fails(&alice, &["published", "--update", "--no-originals"], "--change");
    assert_fails(&alice, &["published", "--view", &id, "--forget"], "--end");
    assert_fails(&alice, &["published", "--change", &id, "--person", "Nobody"], "Nobody");
    assert_eq!(change(&alice, &id, &["--all-photos", "--dry-run"])["gained"], 1);
    assert_eq!(pieces(&world).len(), 7, "three files of each photo, and a part");

    let narrowed = change(&alice, &id, &["--name", "photo[23]*", "--no-originals"]);
    assert_eq!((&narrowed["lost"], &narrowed["widened"]), (&json!(1), &json!([])));
    assert_eq!((&narrowed["link"]["url"], &narrowed["link"]["until"]), (&before["url"], &before["until"]));
    assert_eq!(pieces(&world).len(), 3);
    assert!(alice.ok(&["published"]).contains("--tag best"));
    assert_eq!(alice.ok(&["published", "--view", &id]).trim(), "photo2.bmp");

    let widened = alice.run(&["published", "--change", &id, "--all-photos", "--forever"], "").err;
    assert!(
        widened.contains("now get more: 2 more photos; all that is added in future; more time"),
        "{widened}"
    );
    assert!(marks(&alice)[0]["is_selection"].is_null());

    let rename = |from, to| std::fs::rename(world.path(from), world.path(to)).unwrap();
    rename("space", "away");
    assert_fails(&alice, &["published", "--change", &id, "--password-file", "pw"], "not there");
    let behind = alice.run(&["published", "--change", &id, "--tag", "best"], "");
    assert!(behind.code != 0 && behind.err.contains("still to be deleted: 1 photo"), "{}", behind.err);
    rename("away", "space");

    let old_pieces = pieces(&world);
    let locked = change(&alice, &id, &["--password-file", "pw"]);
    assert!(locked["link"]["has_password"] == true && locked["link"]["url"] != before["url"]);
    assert!(pieces(&world).len() == 5 && pieces(&world).is_disjoint(&old_pieces));
    assert_eq!(marks(&alice).len(), 1);
}

#[test]
fn an_update_replaces_the_preview_of_a_film_by_a_renewed_one() {
    if std::process::Command::new("ffmpeg").arg("-version").output().is_err() {
        return crate::skip::skip("it needs ffmpeg");
    }
    let world = World::new();
    let alice = begin(&world);
    let film = std::path::Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("../../../media/codec/tests/media/hevc-rotated.mov");
    let hash = alice.json(&["add-image", film.to_str().unwrap()])["added"][0]["hash"].take();
    publish(&alice, &[]);
    let before = pieces(&world);

    // The index keeps what it has renewed under the hash of the original.
    std::fs::create_dir_all(world.path("alice/index/previews")).unwrap();
    world.image(&format!("alice/index/previews/{}", hash.as_str().unwrap()), 7);
    alice.ok(&["sync"]);

    let after = pieces(&world);
    assert_eq!(after.difference(&before).count(), 2, "the small picture, and the part that names it");
    assert_eq!(after.len(), before.len());
}
