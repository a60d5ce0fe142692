//! A quit deletes only what others prove, and a machine that has deleted does not count.

use serde_json::{Value, json};

use testkit::set_ups::{files_in, refused};
use testkit::terminal::Person;
use testkit::{Home, Up, World, bmp, wait_for};

/// The album `trip` with `lake.bmp` on the machines of all users.
fn lake_for_all(world: &World, users: &[&str]) -> Vec<Up> {
    let peers = world.trip(users);
    world.image("lake.bmp", 1);
    world.home(users[0]).ok(&["add-image", "lake.bmp"]);
    world.sync(users);
    users.iter().for_each(|user| wait_for_copies(&world.home(user), "trip", users.len()));
    peers
}

fn wait_for_copies(home: &Home<'_>, album: &str, count: usize) {
    let copies = || home.json(&["get-images", "--album", album])["images"][0]["copies"].clone();
    wait_for(&format!("a count of {count} in {album}"), || (copies() == count).then_some(()));
}

fn assert_lake_is_set_aside(quit: &Value, folder: &str) {
    let [file] = &quit["set_aside"].as_array().unwrap()[..] else { panic!("{quit}") };
    let path = file["path"].as_str().unwrap();
    assert!(file["name"] == "lake.bmp" && path.ends_with(&format!("set-aside/{folder}/lake.bmp")), "{file}");
    assert_eq!(std::fs::read(path).unwrap(), bmp(1));
}

#[test]
fn an_old_receipt_deletes_nothing_and_what_is_set_aside_can_be_added_again_or_deleted() {
    let world = World::new();
    let mut peers = lake_for_all(&world, &["alice", "carol", "bob"]);
    let (alice, carol) = (world.home("alice"), world.home("carol"));
    alice.ok(&["free-space", "--yes"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    wait_for_copies(&carol, "trip", 2);
    assert!(refused(&carol, &["quit-album"], "usage").contains("1 file (lake.bmp) unconfirmed"));
    assert_lake_is_set_aside(&carol.json(&["quit-album", "--yes"]), "trip");
    assert_eq!(files_in(&world.path("carol/blobs")), 0);

    let folder = &carol.json(&["storage"])["set_aside"][0];
    assert_eq!((&folder["files"], &folder["days_left"]), (&json!(["lake.bmp"]), &json!(30)));
    assert!(carol.run(&["storage"], "").err.contains("calotype delete-set-aside trip --yes"));
    carol.ok(&["create-album", "mine"]);
    carol.ok(&["add-image", folder["path"].as_str().unwrap()]);
    assert_eq!(carol.names(), ["lake.bmp"]);
    assert!(refused(&carol, &["delete-set-aside"], "usage").contains("lake.bmp"));
    assert_eq!(carol.json(&["delete-set-aside", "trip", "--yes"])["deleted"], json!(["lake.bmp"]));
    assert_eq!(files_in(&world.path("carol/set-aside")), 0);
}

#[test]
fn a_damaged_copy_of_a_member_who_is_online_is_no_proof() {
    let world = World::new();
    let _peers = lake_for_all(&world, &["alice", "bob"]);
    let hash = blake3::hash(&bmp(1)).to_hex();
    std::fs::write(world.path(&format!("alice/blobs/{}/{hash}", &hash[..2])), bmp(2)).unwrap();
    assert_lake_is_set_aside(&world.home("bob").json(&["quit-album", "--yes"]), "trip");
}

#[test]
fn the_trash_of_the_album_that_a_photo_was_moved_from_does_not_keep_it() {
    let world = World::new();
    let _peers = lake_for_all(&world, &["alice"]);
    let alice = world.home("alice");
    for (album, is_emptied) in [("first", false), ("second", true)] {
        alice.ok(&["create-album", album]);
        alice.ok(&["move-image", "lake.bmp", "--album", "trip", "--to", album]);
        if is_emptied {
            alice.ok(&["empty-trash", "--album", "trip", "--yes"]);
        }
        alice.ok(&["delete-album", album]);
        assert!(refused(&alice, &["quit-album", album], "usage").contains("last known copy of 1 file"));
        assert_lake_is_set_aside(&alice.json(&["quit-album", album, "--yes"]), album);
        if !is_emptied {
            alice.ok(&["restore", "lake.bmp", "--album", "trip"]);
        }
    }
    assert_eq!(files_in(&world.path("alice/blobs")), 0);
}

#[test]
fn the_trash_goes_by_proofs_too() {
    let world = World::new();
    let _peers = lake_for_all(&world, &["alice", "bob", "carol"]);
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));
    alice.ok(&["free-space", "--yes"]);
    wait_for_copies(&bob, "trip", 2);
    alice.ok(&["remove-image", "lake.bmp"]);
    world.sync(&["alice", "bob", "carol"]);
    assert_eq!(carol.json(&["quit-album", "--yes"])["set_aside"], json!([]));
    assert_eq!(files_in(&world.path("carol/blobs")), 0);
    let quit = bob.json(&["quit-album", "--yes"]);
    assert_eq!(quit["last_copies"], json!(["lake.bmp"]));
    assert_lake_is_set_aside(&quit, "trip-trash");
}

#[test]
fn an_owner_who_has_quit_does_not_count_also_after_a_restart() {
    let world = World::with_processes();
    let mut peers = lake_for_all(&world, &["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    // The file stays on her disk, where Bob cannot get it.
    alice.ok(&["create-album", "mine"]);
    alice.ok(&["add-image", "lake.bmp"]);
    alice.ok(&["delete-album", "trip"]);
    alice.ok(&["quit-album", "trip", "--yes"]);
    wait_for_copies(&bob, "trip", 1);
    peers.drain(..).for_each(Up::kill);
    assert_eq!(bob.json(&["status"])["safe_images"], 0);
}

#[test]
fn a_moved_photo_counts_where_its_album_was_entered_and_can_be_freed() {
    let world = World::new();
    let _peers = lake_for_all(&world, &["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    alice.ok(&["create-album", "best"]);
    alice.ok(&["add-user", "bob"]);
    alice.ok(&["move-image", "lake.bmp", "--album", "trip", "--to", "best"]);
    alice.ok(&["empty-trash", "--album", "trip", "--yes"]);
    wait_for_copies(&alice, "best", 1);
    bob.ok(&["enter-album", "best"]);
    wait_for_copies(&alice, "best", 2);
    assert_eq!(alice.json(&["free-space", "--yes", "--album", "best"])["freed"], json!(["lake.bmp"]));

    // Bob's copy does not count for an album that he is not in.
    alice.ok(&["create-album", "private"]);
    alice.ok(&["add-image", "lake.bmp", "--album", "private"]);
    let run = alice.run(&["free-space", "--yes", "--album", "best"], "");
    assert!(run.code == 7 && run.err.contains("a copy for private"), "{run:?}");
    let verdicts = json!([{"places": 1, "safe": false, "safe_in_other_album": true}]);
    assert_eq!(alice.json(&["holders", "--album", "private"])["verdicts"], verdicts);
}

#[test]
fn a_quit_that_nobody_has_heard_is_left_out_of_backup_and_status() {
    let world = World::new();
    let mut peers = lake_for_all(&world, &["alice", "bob"]);
    assert_eq!(peers.remove(0).end(), 0);
    let bob = world.home("bob");
    assert_eq!(bob.json(&["quit-album", "--yes"])["pending"], true);
    bob.ok(&["backup", "stick"]);
    let status = bob.json(&["status"]);
    assert_eq!((&status["unsafe_images"], &status["set_aside"]), (&json!(0), &json!(1)));
}

#[test]
fn the_question_names_the_users_own_originals_and_a_yes_covers_no_others() {
    let world = World::new();
    let _peers = lake_for_all(&world, &["bob", "alice"]);
    let alice = world.home("alice");
    assert!(!refused(&alice, &["quit-album"], "usage").contains("your own"));

    let mut person = Person::sit(&world, "alice");
    person.line("");
    person.types("/quitAlbum\r");
    person.until("the question", |screen| screen.text(screen.row).ends_with("Type yes:"));

    world.image("hill.bmp", 2);
    alice.ok(&["add-image", "hill.bmp"]);
    wait_for("the question to name it", || {
        refused(&alice, &["quit-album"], "usage")
            .contains("leaves your own 1 file (hill.bmp) to")
            .then_some(())
    });
    person.does("yes", "more last copies or originals of yours");

    person.types("/quitAlbum\r");
    person.above("Your own: you added 1 file (hill.bmp)");
    person.until("the question", |screen| screen.text(screen.row).ends_with("Type yes:"));
    person.types("yes\r");
    person.above("quit trip and freed");
}
