//! A computer goes by all that it has heard about a hand-over, and not only by its copy of the old album.

use testkit::heirs::{owners, wait_for_note, wait_for_owner};
use testkit::members::{
    access_of, add_photo, assert_stays_out, end_all, status_of, wait_for_photo, wait_for_status,
};
use testkit::vaults::assert_fails;
use testkit::{Home, Up, World, accounts, wait_for};

/// Alice has named Bob as her heir, and all know that. All are off.
pub(crate) fn named<'a>(world: &'a World, users: &[&str]) -> Home<'a> {
    let peers = world.trip(users);
    let alice = world.home("alice");
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    world.sync(users);
    end_all(peers);
    alice
}

/// Gives a user a second computer, `desk`, which has the album. Returns the peer of the first one.
fn with_desk(world: &World, user: &str) -> Up {
    let (first, desk) = (world.home(user), world.home("desk"));
    let peer = first.up(&[]);
    accounts::words(world, &first);
    desk.ok(&["recover", user, "--words-file", "words", "--password-file", "pw"]);
    desk.ok(&["enter-album", "trip"]);
    peer
}

/// Alice removes a member while nobody else is on. The photo before it keeps others from placing the removal in their copies.
fn remove_alone(world: &World, user: &str) {
    let alice = world.home("alice");
    add_photo(world, &alice, "hill.bmp", 1);
    alice.ok(&["remove-user", user, "--yes"]);
}

#[test]
fn nobody_who_has_heard_of_the_heirs_removal_follows_him() {
    let world = World::new();
    let alice = named(&world, &["alice", "bob", "carol"]);
    let (bob, carol) = (world.home("bob"), world.home("carol"));

    // The photo before the removal keeps Carol from placing the removal in her copy.
    add_photo(&world, &alice, "hill.bmp", 1);
    alice.ok(&["remove-user", "bob", "--yes"]);
    let carols_peer = carol.up(&[]);
    wait_for("the pause", || access_of(&carol)["paused"].get(0).cloned());
    end_all(vec![carols_peer]);

    bob.ok(&["continue-album"]);
    let _peers = [bob.up(&[]), carol.up(&[])];
    carol.run(&["sync", "--timeout", "3s"], "");
    carol.run(&["enter-album", "trip@bob", "--yes"], "");
    carol.ok(&["enter-album", "trip@alice"]);

    add_photo(&world, &carol, "lake.bmp", 2);
    assert_stays_out(&world, "bob", "lake.bmp", 2);
    assert!(owners(&carol).contains(&"alice".into()));
    assert_eq!(access_of(&carol)["paused"][0]["user"], "bob");
}

#[test]
fn the_heirs_other_computer_begins_no_second_successor() {
    let world = World::new();
    named(&world, &["alice", "bob", "carol"]);
    let [bob, carol, desk] = ["bob", "carol", "desk"].map(|name| world.home(name));

    let bobs_peer = with_desk(&world, "bob");
    wait_for_note(&desk, "over to you");

    let carols_peer = carol.up(&[]);
    bob.ok(&["continue-album"]);
    wait_for_owner(&carol, "bob");
    end_all(vec![bobs_peer, carols_peer]);

    assert_fails(&desk, &["continue-album"], "on another computer");
    assert_fails(&desk, &["continue-album"], "calotype quit-album");

    let _peers = [bob.up(&[]), carol.up(&[]), desk.up(&[])];
    wait_for_owner(&desk, "bob");
    add_photo(&world, &desk, "lake.bmp", 1);
    wait_for_photo(&world, "carol", 1);
}

#[test]
fn a_hand_over_of_all_albums_names_one_that_is_not_here_and_fails() {
    let world = World::new();
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    accounts::words(&world, &alice);
    let laptop = accounts::recover(&world, "laptop");
    laptop.ok(&["enter-album", "trip"]);
    alice.ok(&["create-album", "rome", "--members-of", "trip"]);
    end_all(peers);

    let run = laptop.run(&["set-role", "bob", "owner", "--all-albums", "--password-file", "pw"], "");
    assert!(run.code == 7 && run.out.contains("bob may take over trip"), "{run:?}");
    assert!(run.err.contains("your album rome"), "{run:?}");
}

#[test]
fn fsck_does_not_miss_a_photo_of_the_trash_that_the_heir_never_had() {
    let world = World::new();
    let alice = named(&world, &["alice", "bob"]);
    let bob = world.home("bob");
    add_photo(&world, &alice, "never.bmp", 1);
    alice.ok(&["remove-image", "never.bmp"]);

    let peers = vec![alice.up(&[]), bob.up(&[])];
    world.sync(&["alice", "bob"]);
    add_photo(&world, &bob, "own.bmp", 2);
    bob.ok(&["remove-image", "own.bmp"]);
    end_all(peers);

    bob.ok(&["continue-album"]);
    bob.ok(&["fsck"]);

    // One that he has added to the old album is still missed.
    std::fs::remove_file(testkit::set_ups::stored_file(&world, "bob", &testkit::bmp(2))).unwrap();
    let run = bob.run(&["fsck"], "");
    let said = format!("{}{}", run.out, run.err);
    assert!(run.code == 1 && said.contains("own.bmp") && !said.contains("never.bmp"), "{run:?}");
}

pub(crate) const NO_CENTRAL: [&str; 2] = ["--central", "127.0.0.1:1"];

#[test]
fn without_a_central_the_heir_continues_only_while_his_other_computer_is_on() {
    let world = World::new();
    named(&world, &["alice", "bob"]);
    let (bob, desk) = (world.home("bob"), world.home("desk"));
    let bobs_peer = with_desk(&world, "bob");
    wait_for_note(&desk, "over to you");
    end_all(vec![bobs_peer]);

    assert_fails(&desk, &["continue-album", NO_CENTRAL[0], NO_CENTRAL[1]], "cannot be asked now");
    assert_eq!(owners(&desk), ["alice"]);

    let _peers = [bob.up(&[]), desk.up(&[])];
    desk.ok(&["continue-album"]);
    wait_for_owner(&bob, "bob");
}

#[test]
fn an_heir_who_has_lost_his_other_computer_continues_after_the_hint() {
    let world = World::new();
    named(&world, &["alice", "bob"]);
    let desk = world.home("desk");
    let bobs_peer = with_desk(&world, "bob");
    wait_for_note(&desk, "over to you");
    end_all(vec![bobs_peer]);

    let continuing = ["continue-album", NO_CENTRAL[0], NO_CENTRAL[1]];
    let refusal = desk.run(&continuing, "").err;
    let mut words = refusal.split_whitespace().skip_while(|word| *word != "revoke-device");
    let lost = words.nth(1).unwrap().trim_matches('`');

    desk.ok(&["revoke-device", lost, "--password-file", "pw", "--yes"]);
    desk.ok(&continuing);
    assert_eq!(owners(&desk), ["bob"]);
}

#[test]
fn a_member_whom_a_late_curator_has_removed_and_added_again_only_waits() {
    let world = World::new();
    let users = ["alice", "bob", "carol", "dave"];
    let peers = world.trip(&users);
    let [alice, bob, carol, dave] = users.map(|user| world.home(user));
    alice.ok(&["set-role", "carol", "curator"]);
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    world.sync(&users);
    end_all(peers);

    // She cannot hear of the hand-over, since it has not happened yet.
    add_photo(&world, &carol, "hill.bmp", 1);
    let without_news = ["continue-album", NO_CENTRAL[0], NO_CENTRAL[1]];
    carol.ok(&["remove-user", "dave", "--yes"]);
    carol.ok(&["add-user", "dave"]);
    bob.ok(&without_news);

    let _bob = bob.up(&[]);
    wait_for_status(&bob, "dave was removed from trip and let in again");
    let _dave = dave.up(&[]);
    dave.run(&["sync", "--timeout", "3s"], "");
    assert!(!status_of(&dave).contains("no longer a member"));

    let _carol = carol.up(&[]);
    add_photo(&world, &bob, "lake.bmp", 2);
    wait_for_photo(&world, "dave", 2);
}

#[test]
fn a_member_whom_the_heir_has_let_in_again_syncs_with_one_who_was_off() {
    let world = World::new();
    let users = ["alice", "bob", "carol", "dave"];
    let mut peers = world.trip(&users);
    let [alice, bob, carol, dave] = users.map(|user| world.home(user));
    end_all(vec![peers.remove(3)]);
    alice.ok(&["remove-user", "dave", "--yes"]);
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    world.sync(&users[..3]);
    end_all(peers);

    let peers = vec![bob.up(&[]), dave.up(&[])];
    bob.ok(&["continue-album"]);
    bob.ok(&["add-user", "dave"]);
    wait_for("his return", || (dave.run(&["enter-album", "trip@bob", "--yes"], "").code == 0).then_some(()));
    end_all(peers);

    let _peers = [dave.up(&[]), carol.up(&[])];
    wait_for_owner(&carol, "bob");
    add_photo(&world, &carol, "lake.bmp", 1);
    wait_for_photo(&world, "dave", 1);
}

#[test]
fn a_take_over_without_a_member_names_the_computer_that_still_sends_to_him() {
    let world = World::new();
    let users = ["alice", "bob", "carol", "dave"];
    let peers = world.trip(&users);
    world.sync(&users);
    end_all(peers);
    let [_, bob, carol, _] = users.map(|user| world.home(user));

    let _peers = [bob.up(&[]), carol.up(&[])];
    bob.ok(&["continue-album", "--without", "dave", "--yes"]);
    let names_carol = || access_of(&bob)["receipts"].to_string().contains("carol");

    // A look at the question fetches the successor, and that is not yet following it.
    wait_for_note(&carol, "bob continued trip");
    carol.run(&["enter-album", "trip@bob"], "");
    assert!(names_carol());

    carol.ok(&["enter-album", "trip@bob", "--yes"]);
    wait_for("her receipt", || (!names_carol()).then_some(()));
    assert!(access_of(&bob)["receipts"].to_string().contains("alice"));
}

#[test]
fn a_change_from_before_the_hand_over_is_a_moment() {
    let world = World::new();
    named(&world, &["alice", "bob"]);
    let bob = world.home("bob");
    add_photo(&world, &bob, "hill.bmp", 1);
    let log = bob.ok(&["log", "--limit", "1"]);
    let is_id = |word: &&str| word.len() >= 6 && word.chars().all(|c| c.is_ascii_hexdigit());
    let id = log.split_whitespace().find(is_id).unwrap();
    add_photo(&world, &bob, "lake.bmp", 2);
    bob.ok(&["continue-album"]);

    let then = bob.ok(&["get-images", "--at", id]);
    assert!(then.contains("hill.bmp") && !then.contains("lake.bmp"), "{then}");
    assert_fails(&bob, &["diff", id, "now"], "before the hand-over");
}

#[test]
fn no_album_is_handed_to_a_member_of_whose_removal_the_owner_has_heard() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob"]));
    end_all(vec![with_desk(&world, "alice")]);
    remove_alone(&world, "bob");

    let desk = world.home("desk");
    let _desk = desk.up(&[]);
    wait_for("the pause", || access_of(&desk)["paused"].get(0).cloned());
    let run = desk.run(&["set-role", "bob", "owner", "--password-file", "pw", "--yes"], "");
    assert!(run.code != 0 && !status_of(&desk).contains("has yet to take"), "{run:?}");
}

#[test]
fn a_new_album_inherits_no_member_of_whose_removal_the_computer_has_heard() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "carol"]));
    remove_alone(&world, "bob");

    let carol = world.home("carol");
    let _carol = carol.up(&[]);
    wait_for("the pause", || access_of(&carol)["paused"].get(0).cloned());
    carol.ok(&["create-album", "rome", "--members-of", "trip"]);
    let members = carol.ok(&["members", "--album", "rome"]);
    assert!(members.contains("alice") && !members.contains("bob"), "{members}");
}

#[test]
fn a_take_over_inherits_no_member_of_whose_removal_the_computer_has_heard() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob", "carol"]));
    remove_alone(&world, "bob");

    let carol = world.home("carol");
    let _carol = carol.up(&[]);
    wait_for("the pause", || access_of(&carol)["paused"].get(0).cloned());
    carol.ok(&["continue-album", "--yes"]);
    let _bob = world.home("bob").up(&[]);
    add_photo(&world, &carol, "lake.bmp", 2);
    assert_stays_out(&world, "bob", "lake.bmp", 2);
}

#[test]
fn a_change_of_photos_in_all_albums_names_an_album_that_is_not_here_and_fails() {
    let world = World::new();
    end_all(world.trip(&["alice", "bob"]));
    let (alice, desk) = (world.home("alice"), world.home("desk"));
    let peer = with_desk(&world, "alice");
    add_photo(&world, &desk, "lake.bmp", 1);
    alice.ok(&["create-album", "rome"]);
    end_all(vec![peer]);

    for line in ["caption lake.bmp ours", "remove-image lake.bmp --yes"] {
        let run = desk.run(&Vec::from_iter(line.split(' ').chain(["--all-albums"])), "");
        assert!(run.code == 7 && run.err.contains("your album rome"), "{run:?}");
    }
    assert!(desk.names().is_empty());
}

#[test]
fn the_link_of_a_curator_reads_nothing_new_where_his_demotion_has_been_heard() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    alice.ok(&["set-role", "bob", "curator"]);
    std::fs::create_dir(world.path("stick")).unwrap();
    alice.ok(&["add-vault", "stick", "--share"]);
    world.sync(&users);
    bob.ok(&["add-vault", "stick"]);
    carol.ok(&["add-vault", "stick"]);
    let link = bob.ok(&["invite", "--link"]);
    add_photo(&world, &carol, "wood.bmp", 3);
    world.sync(&users);
    end_all(peers);

    // The stick is away, so Carol hears of the demotion only from the central.
    std::fs::rename(world.path("stick"), world.path("away")).unwrap();
    add_photo(&world, &alice, "hill.bmp", 1);
    alice.ok(&["set-role", "bob", "viewer"]);
    std::fs::rename(world.path("away"), world.path("stick")).unwrap();

    let _carol = carol.up(&[]);
    wait_for("the demotion", || (!carol.ok(&["members"]).contains("curator")).then_some(()));
    add_photo(&world, &carol, "lake.bmp", 2);
    carol.run(&["sync", "--timeout", "10s"], "");
    wait_for("the photo in the vault", || {
        carol.json(&["holders", "lake.bmp"])["images"][0]["vaults"].get(0).cloned()
    });

    // Her copy lacks the photo before the demotion, and so the demotion. By that copy the link is open.
    assert_eq!(carol.names(), ["wood.bmp", "lake.bmp"]);

    // The link works, and reads what was written before the news.
    let dave = world.home("dave");
    dave.ok(&["join", link.trim(), "--user", "dave", "--password-file", "pw", "--vault", "stick"]);
    assert_stays_out(&world, "dave", "lake.bmp", 2);
    assert_eq!(dave.names(), ["wood.bmp"]);
}

#[test]
fn doctor_asks_neither_for_an_owner_who_is_gone_nor_for_those_who_have_removed_the_user() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let mut peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    alice.ok(&["remove-user", "carol", "--yes"]);
    world.sync(&users[..2]);
    wait_for("the news", || (!carol.run(&["doctor"], "").out.contains("bob")).then_some(()));

    end_all(vec![peers.remove(0)]);
    bob.ok(&["continue-album", "--yes"]);
    assert!(!bob.run(&["doctor"], "").out.contains("ask alice"));
}
