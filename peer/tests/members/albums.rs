//! Albums are renamed, described, quit and deleted.

use rustix::process::Signal;
use serde_json::{Value, json};

use crate::world::set_ups::{files_in, refused};
use crate::world::terminal::Person;
use crate::world::{Home, World, wait_for};

fn albums(home: &Home<'_>) -> Vec<String> {
    let list = home.json(&["list"]);
    list["albums"]
        .as_array()
        .unwrap()
        .iter()
        .map(|album| album["name"].as_str().unwrap().to_owned())
        .collect()
}

fn members(home: &Home<'_>) -> Vec<String> {
    let about = home.json(&["get-metadata"]);
    let members = about["members"].as_array().unwrap().iter();
    let mut names: Vec<String> = members.map(|member| member["user"].as_str().unwrap().to_owned()).collect();
    names.sort();
    names
}

/// Number of files in a folder and the folders in it.
fn wait_until_heard(home: &Home<'_>) {
    wait_for("a member to hear of it", || home.json(&["list"])["quitting"].is_null().then_some(()));
}

#[test]
fn the_owner_renames_and_describes_for_all_and_the_former_name_keeps_working() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob, carol) = (world.home("alice"), world.home("bob"), world.home("carol"));
    carol.ok(&["register", "carol", "--password-file", "pw"]);
    alice.ok(&["add-user", "carol"]);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    assert_eq!(alice.ok(&["rename-album", "Summer", "in", "Rome"]), "renamed trip to Summer in Rome\n");
    // Carol has not entered it, so she has the name from the central server.
    wait_for("the new name at the central", || (albums(&carol) == ["Summer in Rome"]).then_some(()));
    assert_eq!(alice.run(&[], "/describeAlbum Anna's and Bob's \"week\"\n/setCover a.bmp\n").code, 0);
    world.sync(&["alice", "bob"]);
    for about in [bob.json(&["get-metadata", "--album", "trip"]), bob.json(&["list"])["albums"][0].clone()] {
        assert_eq!(
            (&about["description"], &about["cover"]),
            (&json!("Anna's and Bob's \"week\""), &json!("a.bmp"))
        );
    }
    assert!(bob.ok(&["list"]).contains("cover a.bmp; Anna's"));
    assert_eq!(bob.json(&["enter-album", "summer", "IN", "rome"])["album"], "Summer in Rome");
    for words in [["rename-album", "mine"], ["describe-album", "mine"], ["set-cover", "a.bmp"]] {
        assert!(refused(&bob, &words, "denied").contains("only its owner"));
    }
    alice.ok(&["describe-album", &"x".repeat(2000)]);
    refused(&alice, &["describe-album", &"x".repeat(2001)], "too_large");
    assert_eq!(alice.json(&["describe-album", "--clear"])["description"], Value::Null);
    assert!(alice.ok(&["log"]).contains("made a.bmp the cover"));
    (0..5).for_each(|_| drop(alice.ok(&["undo"])));
    let about = alice.json(&["get-metadata"]);
    assert_eq!(
        [&about["album"], &about["description"], &about["cover"]],
        [&json!("trip"), &Value::Null, &Value::Null]
    );
    wait_for("the old name at the central", || (albums(&carol) == ["trip"]).then_some(()));
    // A name belongs to the album that has it now.
    alice.ok(&["create-album", "Summer", "in", "Rome"]);
    assert_eq!(alice.json(&["get-images", "--album", "Summer in Rome"])["total"], 0);
    refused(&alice, &["rename-album", "trip"], "exists");
}

#[test]
fn a_viewer_quits_frees_the_room_and_is_let_in_again() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for (name, seed) in [("a.bmp", 1), ("b.bmp", 2), ("c.bmp", 3)] {
        world.image(name, seed);
    }
    bob.ok(&["create-album", "mine"]);
    bob.ok(&["add-image", "b.bmp"]);
    let own_files = files_in(&world.path("bob/blobs"));
    bob.ok(&["enter-album", "trip"]);
    alice.ok(&["set-role", "bob", "viewer"]);
    alice.ok(&["add-image", "a.bmp", "b.bmp", "c.bmp"]);
    world.sync(&["alice", "bob"]);
    alice.ok(&["remove-image", "c.bmp"]);
    bob.ok(&["rate-image", "a.bmp", "4"]);
    assert!(refused(&alice, &["quit-album", "--yes"], "denied").contains("delete-album"));
    assert!(refused(&bob, &["quit-album"], "usage").contains("--yes"));
    assert!(files_in(&world.path("bob/blobs")) > own_files);

    let quit = bob.json(&["quit-album", "--yes"]);
    assert_eq!((&quit["album"], &quit["last_copies"]), (&json!("trip"), &json!([])));
    assert!(quit["bytes"].as_u64() > Some(0));
    wait_until_heard(&bob);
    wait_for("the files to go", || (files_in(&world.path("bob/blobs")) == own_files).then_some(()));
    bob.ok(&["save", "b.bmp", "saved.bmp", "--album", "mine"]);
    wait_for("the membership to end", || (members(&alice) == ["alice"]).then_some(()));
    assert!(alice.ok(&["log"]).contains("noted that bob has quit the album"));
    // What the device did by itself does not stand in the way of an undo.
    assert!(alice.ok(&["undo"]).starts_with("undid in trip: removed c.bmp"));
    assert_eq!(peers.pop().unwrap().end(), 0);
    let _bob_up = world.up("bob", &[]);
    assert_eq!(albums(&bob), ["mine"]);

    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(bob.json(&["get-images", "--name", "a.bmp"])["images"][0]["rating"]["mine"], 4);
    bob.ok(&["rate-image", "b.bmp", "5"]);
    world.sync(&["alice", "bob"]);
    assert_eq!((members(&alice).len(), &alice.json(&["held"])["held"]), (2, &json!([])));
}

#[test]
fn a_quit_without_anybody_online_warns_survives_a_kill_and_brings_the_last_edits() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    world.image("last.bmp", 2);
    bob.ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(peers.remove(0).end(), 0);
    alice.ok(&["add-image", "last.bmp"]);
    alice.ok(&["rate-image", "a.bmp", "5"]);

    let mut person = Person::sit(&world, "alice");
    person.line("");
    person.tab("/quitAlbum t", "/quitAlbum trip");
    person.types("/quitAlbum\r");
    person.above("Last copies: no other member is known to have 1 file (last.bmp)");
    person.until("the question", |screen| screen.text(screen.row).ends_with("Type yes:"));
    person.does("no", "nothing was changed");
    person.types("/quit\r");
    assert_eq!(person.ends(), 0);

    // Entering it again takes a quit back.
    assert_eq!(alice.json(&["quit-album", "--yes"])["last_copies"], json!(["last.bmp"]));
    assert_eq!(files_in(&world.path("alice/blobs")), 0);
    alice.ok(&["enter-album", "trip"]);
    wait_for("the line to go", || (alice.json(&["chat"])["total"] == 0).then_some(()));

    assert_eq!(alice.json(&["quit-album", "--yes"])["pending"], true);
    peers.remove(0).kill();
    let _alice_up = world.up("alice", &[]);
    assert_eq!((albums(&alice).len(), &alice.json(&["list"])["quitting"]), (0, &json!(["trip"])));
    let _bob_up = world.up("bob", &[]);
    wait_until_heard(&alice);
    wait_for("the membership to end", || (members(&bob) == ["bob"]).then_some(()));
    assert_eq!(bob.json(&["get-images", "--name", "a.bmp"])["images"][0]["rating"]["mean"], 5.0);
    wait_for("the files to go", || (files_in(&world.path("alice/blobs")) == 0).then_some(()));
    assert!(albums(&alice).is_empty());
}

#[test]
fn a_quit_that_was_confirmed_while_its_machine_was_off_comes_to_an_end() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "carol", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    // Alice's process runs the central server. Carol is linked with Bob, but neither she nor Alice can tell him what they have.
    alice.ok(&["block", "bob"]);
    peers[1].signal(Signal::STOP);
    assert_eq!(bob.json(&["quit-album", "--yes"])["pending"], true);
    peers.pop().unwrap().kill();
    peers[1].signal(Signal::CONT);
    // The line may have been lost with the link.
    alice.run(&["remove-user", "bob"], "");
    assert_eq!(members(&alice), ["alice", "carol"]);
    world.sync(&["alice", "carol"]);
    let _bob_up = world.up("bob", &[]);
    wait_until_heard(&bob);
}

#[test]
fn a_deleted_album_stays_with_each_member_until_they_quit() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice", "carol"]);
    let (owner, alice, carol) = (world.home("bob"), world.home("alice"), world.home("carol"));
    world.image("a.bmp", 1);
    owner.ok(&["add-image", "a.bmp"]);
    world.sync(&["bob", "alice", "carol"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    assert!(refused(&alice, &["delete-album"], "denied").contains("quit-album"));

    let mut person = Person::sit(&world, "alice");
    person.line("");
    owner.ok(&["delete-album"]);
    person.above("bob deleted trip. Your copy stays");
    for home in [&owner, &alice] {
        for words in
            [&["add-image", "a.bmp"][..], &["rate-image", "a.bmp", "3"], &["say", "hello"], &["invite"]]
        {
            assert!(refused(home, words, "denied").contains("deleted trip"));
        }
    }
    owner.ok(&["undo"]);
    person.above("bob took back the deletion of trip");
    alice.ok(&["rate-image", "a.bmp", "3"]);
    owner.ok(&["rename-album", "rome"]);
    person.above("bob renamed trip to rome");
    person.until("the new name", |screen| screen.text(screen.row).starts_with("alice@rome"));

    owner.ok(&["delete-album", "ROME"]);
    owner.ok(&["quit-album", "--yes"]);
    wait_until_heard(&owner);
    assert_eq!((albums(&owner).len(), files_in(&world.path("bob/blobs"))), (0, 0));
    assert!(refused(&alice, &["undo"], "denied").contains("bob has deleted rome"));
    // Carol was away, and hears of it from Alice.
    let _carol_up = world.up("carol", &[]);
    wait_for("the news", || (carol.json(&["list"])["albums"][0]["deleted"] == true).then_some(()));
    Person::sit(&world, "carol").above("bob deleted rome. Your copy stays");
    for (home, file) in [(&alice, "alice.bmp"), (&carol, "carol.bmp")] {
        home.ok(&["save", "a.bmp", file]);
        home.ok(&["quit-album", "--yes"]);
        wait_until_heard(home);
        assert!(albums(home).is_empty());
    }
    owner.ok(&["create-album", "rome"]);
    assert_eq!(owner.json(&["enter-album", "rome"])["images"], 0);
}

#[test]
fn another_machine_of_who_quits_keeps_its_copy_and_does_not_bring_the_album_back() {
    let world = World::new();
    let _peers = world.trip(&["bob", "alice"]);
    let (desk, laptop, bob) = (world.home("alice"), world.home("laptop"), world.home("bob"));
    world.image("a.bmp", 1);
    bob.ok(&["add-image", "a.bmp"]);
    let words = desk.json(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(world.path("words"), words["recovery_words"].as_str().unwrap()).unwrap();
    laptop.ok(&["recover", "alice", "--words-file", "words", "--password-file", "pw"]);
    let laptop_up = laptop.up(&[]);
    world.sync(&["bob", "alice", "laptop"]);
    // A recovered home takes up the albums that linked devices list.
    laptop.ok(&["quit-album", "--yes"]);
    wait_until_heard(&laptop);
    assert_eq!(laptop_up.end(), 0);
    assert_eq!(laptop.run(&["up", "--album", "trip"], "").code, 4);
    let _laptop_up = laptop.up(&[]);
    wait_for("the membership to end", || (members(&bob) == ["bob"]).then_some(()));
    assert_eq!((albums(&laptop).len(), files_in(&world.path("laptop/blobs"))), (0, 0));
    desk.ok(&["save", "a.bmp", "saved.bmp"]);
    desk.ok(&["quit-album", "--yes"]);
    wait_until_heard(&desk);
    assert_eq!(files_in(&world.path("alice/blobs")), 0);
}

#[test]
fn did_you_mean_knows_other_words_and_offers_no_opposite() {
    let hint =
        |typed, spelling| messages::marks::without_marks(&cli::usage::unknown_command(typed, spelling).hint);
    assert_eq!(hint("/getImages", cli::names::Spelling::Shell), "type calotype get-images");

    let at_prompt = |typed| hint(typed, cli::names::Spelling::Slash);
    for (typed, meant) in [
        ("delete", "/removeImage or /deleteAlbum"),
        ("find", "/search WORDS or /getImages --name PATTERN"),
        ("LS", "/getImages or /list"),
        ("removeAlbum", "/deleteAlbum"),
        ("erase-albun", "/deleteAlbum"),
        ("deletAlbum", "/deleteAlbum"),
        ("closealbum", "/leaveAlbum"),
        ("newAlbum", "/createAlbum"),
        ("deletePhotos", "/removeImage"),
        ("deleteUser", "/removeUser"),
        ("getImage", "/getImages"),
        ("import", "/addImage"),
        ("logoff", "/logout"),
        ("unblok", "/unblock"),
        ("blok", "/block"),
        ("upin", "/unpin"),
        ("udno", "/undo"),
        ("regsiter", "/register"),
    ] {
        assert_eq!(at_prompt(typed), format!("did you mean {meant}? /help lists the commands"), "{typed}");
    }
    for (typed, opposite) in [
        ("unregister", "/register"),
        ("deregister", "/register"),
        ("unrateImage", "/rateImage"),
        ("unverify", "/verify"),
        ("unpurge", "/purge"),
        ("undeleteAlbum", "/deleteAlbum"),
        ("unjoin", "/join"),
        ("redo", "/undo"),
        ("lock", "/unblock"),
    ] {
        assert!(!at_prompt(typed).contains(opposite), "{typed}: {}", at_prompt(typed));
    }
    let in_shell = World::new().home("alice").run(&["dir"], "").err;
    assert!(in_shell.contains("did you mean calotype get-images or calotype list?"), "{in_shell}");

    let with_album = World::new().home("alice").run(&["get-imges", "--album", "old"], "").err;
    assert!(with_album.contains("did you mean calotype get-images --album old?"), "{with_album}");
}

#[test]
fn the_copy_of_a_member_who_has_quit_does_not_count() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    world.sync(&["alice", "bob"]);
    wait_for("her receipt", || (bob.json(&["get-images"])["images"][0]["copies"] == 2).then_some(()));
    alice.ok(&["delete-album"]);
    alice.ok(&["quit-album", "--yes"]);
    wait_until_heard(&alice);
    let run = bob.run(&["quit-album"], "");
    assert!(run.err.contains("sets aside the last known copy of 1 file"), "{run:?}");
}
