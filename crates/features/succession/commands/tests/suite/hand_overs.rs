//! Members are removed, let in and given other roles beside a hand-over, by computers that have not heard of it.
//!
//! A command on a home that is off reaches the central server and whoever is on.

use serde_json::{Value, json};

use testkit::heirs::{wait_for_note, wait_for_owner};
use testkit::members::{access_of, add_photo, assert_stays_out, end_all};
use testkit::members::{let_in_alone, status_of, trip_with_curator, wait_for_photo, wait_for_status};
use testkit::vaults::begin;
use testkit::{Home, Up, World, wait_for};

const USERS: [&str; 4] = ["alice", "bob", "carol", "dave"];

fn start(world: &World, users: &[&str]) -> Vec<Up> {
    users.iter().map(|user| world.home(user).up(&[])).collect()
}

/// The owner names an heir, who hears of it. Both are off afterwards.
fn name_heir(world: &World, owner: &str, heir: &str) {
    let peers = start(world, &[owner, heir]);
    world.home(owner).ok(&["set-role", heir, "owner", "--password-file", "pw"]);
    wait_for_note(&world.home(heir), "over to you");
    end_all(peers);
}

/// Alice has named Bob, and Carol is a curator. All are off.
fn named(world: &World) -> [Home<'_>; 4] {
    trip_with_curator(world, &USERS, "carol");
    name_heir(world, "alice", "bob");
    USERS.map(|user| world.home(user))
}

/// As [`named`], and Bob has continued the album. Nobody has followed yet.
fn continued(world: &World) -> [Home<'_>; 4] {
    let homes = named(world);
    world.home("bob").ok(&["continue-album"]);
    homes
}

fn role_of(home: &Home<'_>, user: &str) -> Value {
    let members = home.json(&["members"])["members"].take();
    let member = members.as_array().unwrap().iter().find(|member| member["user"] == user);
    member.map_or(Value::Null, |member| member["role"].clone())
}

/// Waits until a home's own copy of the successor has the removal, so that nobody is merely paused.
fn wait_for_removal(home: &Home<'_>, user: &str) {
    let is_removed = || role_of(home, user).is_null() && access_of(home)["paused"].get(0).is_none();
    wait_for("the removal in the successor", || is_removed().then_some(()));
}

#[test]
fn a_curator_who_follows_repeats_her_removal() {
    let world = World::new();
    let [_, bob, carol, _] = continued(&world);
    carol.ok(&["remove-user", "dave"]);

    let _peers = start(&world, &["carol", "bob", "dave"]);
    wait_for_owner(&carol, "bob");
    add_photo(&world, &carol, "lake.bmp", 1);
    wait_for_photo(&world, "bob", 1);
    assert_stays_out(&world, "dave", "lake.bmp", 1);

    wait_for_removal(&bob, "dave");
    wait_for_status(&carol, "dave is removed from trip on 2 of 3 computers");
    assert_eq!(access_of(&carol)["receipts"].as_array().unwrap().len(), 1);
}

#[test]
fn the_heir_hears_of_a_removal_from_the_central_and_may_keep_the_member() {
    let world = World::new();
    let [_, bob, carol, dave] = continued(&world);
    carol.ok(&["remove-user", "dave"]);

    let _peers = start(&world, &["bob", "dave"]);
    add_photo(&world, &bob, "lake.bmp", 1);
    assert_stays_out(&world, "dave", "lake.bmp", 1);
    assert!(status_of(&bob).contains("carol has removed dave from the album that trip continues"));

    bob.ok(&["add-user", "dave"]);
    wait_for("dave to enter", || {
        (dave.run(&["enter-album", "trip@bob", "--yes"], "").code == 0).then_some(())
    });
    wait_for_photo(&world, "dave", 1);

    // Carol's computer does not undo his answer.
    let _carol = carol.up(&[]);
    wait_for_owner(&carol, "bob");
    add_photo(&world, &carol, "hill.bmp", 2);
    wait_for_photo(&world, "dave", 2);
}

#[test]
fn a_member_of_whom_the_heir_has_only_heard_stays_a_member() {
    let world = World::new();
    let [_, bob, ..] = named(&world);
    let_in_alone(&world, "alice", "erin", 1);
    bob.ok(&["continue-album"]);
    assert_eq!(role_of(&bob, "erin"), "contributor");

    let _peers = start(&world, &["bob", "erin"]);
    wait_for_owner(&world.home("erin"), "bob");
    add_photo(&world, &bob, "hill.bmp", 2);
    wait_for_photo(&world, "erin", 2);
}

#[test]
fn the_heir_can_leave_out_a_member_of_whom_he_has_only_heard() {
    let world = World::new();
    let [_, bob, ..] = named(&world);
    let_in_alone(&world, "alice", "erin", 1);

    assert_eq!(bob.json(&["continue-album", "--without", "erin"])["albums"][0]["left_out"], json!(["erin"]));
    assert_eq!(role_of(&bob, "erin"), Value::Null);
}

#[test]
fn a_computer_that_was_off_follows_with_a_newcomer() {
    let world = World::new();
    let [_, _, carol, _] = continued(&world);
    let_in_alone(&world, "bob", "erin", 1);

    let _peers = start(&world, &["erin", "carol"]);
    wait_for_owner(&carol, "bob");
    wait_for_photo(&world, "carol", 1);
    add_photo(&world, &carol, "hill.bmp", 2);
    wait_for_photo(&world, "erin", 2);
}

#[test]
fn entering_the_successor_by_hand_does_not_deny_the_hand_over() {
    let world = World::new();
    let [_, _, carol, _] = continued(&world);
    let_in_alone(&world, "bob", "erin", 1);

    let _erin = world.home("erin").up(&[]);
    let entered = carol.run(&["enter-album", "trip@bob"], "");
    assert!(entered.code == 0 && !entered.out.contains("has not handed it over"), "{entered:?}");
    wait_for_owner(&carol, "bob");
}

#[test]
fn the_heir_is_told_of_somebody_who_was_let_into_the_old_album_afterwards() {
    let world = World::new();
    let [_, bob, ..] = continued(&world);
    let_in_alone(&world, "carol", "erin", 1);

    let _bob = bob.up(&[]);
    wait_for_note(&bob, "erin was let into trip@alice, but is no member of yours");
    bob.ok(&["add-user", "erin"]);
    assert!(!status_of(&bob).contains("erin was let into"));

    let _erin = world.home("erin").up(&[]);
    add_photo(&world, &bob, "hill.bmp", 2);
    wait_for_photo(&world, "erin", 2);
}

#[test]
fn the_heir_is_told_of_a_member_whose_readmission_has_not_arrived() {
    let world = World::new();
    let [alice, bob, ..] = named(&world);
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["remove-user", "dave"]);
    alice.ok(&["add-user", "dave"]);

    assert_eq!(bob.json(&["continue-album"])["albums"][0]["left_out"], json!(["dave"]));
}

#[test]
fn a_demotion_and_an_appointment_of_which_the_heir_has_heard_go_along() {
    let world = World::new();
    let [alice, bob, ..] = named(&world);
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["set-role", "carol", "viewer"]);
    alice.ok(&["set-role", "dave", "curator"]);

    bob.ok(&["continue-album"]);
    assert_eq!([role_of(&bob, "carol"), role_of(&bob, "dave")], ["viewer", "curator"]);
}

#[test]
fn the_former_owners_removal_of_a_curator_holds_until_the_heir_answers() {
    let world = World::new();
    let [alice, bob, ..] = continued(&world);
    alice.ok(&["remove-user", "carol"]);

    let _peers = start(&world, &["alice", "bob", "carol"]);
    wait_for_owner(&alice, "bob");
    add_photo(&world, &alice, "lake.bmp", 1);
    wait_for_photo(&world, "bob", 1);
    assert_stays_out(&world, "carol", "lake.bmp", 1);
    assert!(status_of(&alice).contains("ask bob to type"), "{}", status_of(&alice));

    bob.ok(&["remove-user", "carol", "--yes"]);
    wait_for_removal(&alice, "carol");
}

#[test]
fn a_former_owner_who_was_left_out_pauses_nobody() {
    let world = World::new();
    let [alice, bob, _, dave] = named(&world);
    let _dave = dave.up(&[]);
    bob.ok(&["continue-album", "--without", "alice"]);
    let _bob = bob.up(&[]);
    wait_for_owner(&dave, "bob");

    let _alice = alice.up(&[]);
    alice.ok(&["remove-user", "dave", "--yes"]);
    wait_for_note(&bob, "dave was removed from trip@alice, but is a member of yours");
    add_photo(&world, &bob, "lake.bmp", 1);
    wait_for_photo(&world, "dave", 1);
}

#[test]
fn a_newcomer_to_the_successor_hears_of_a_removal_from_the_old_album() {
    let world = World::new();
    let [_, _, carol, _] = continued(&world);
    let_in_alone(&world, "bob", "erin", 1);
    carol.ok(&["remove-user", "dave"]);

    let (_peers, erin) = (start(&world, &["carol", "erin"]), world.home("erin"));
    wait_for_removal(&erin, "dave");
    let _dave = world.home("dave").up(&[]);
    add_photo(&world, &erin, "hill.bmp", 2);
    assert_stays_out(&world, "dave", "hill.bmp", 2);
}

#[test]
fn a_member_whose_removal_was_repeated_can_be_let_in_again() {
    let world = World::new();
    let [_, bob, carol, dave] = continued(&world);
    let daves_peers = start(&world, &["bob", "dave"]);
    wait_for_owner(&dave, "bob");
    end_all(daves_peers);
    carol.ok(&["remove-user", "dave"]);

    let _peers = start(&world, &["bob", "carol", "dave"]);
    wait_for_removal(&bob, "dave");
    carol.ok(&["add-user", "dave"]);
    add_photo(&world, &bob, "lake.bmp", 1);
    wait_for_photo(&world, "dave", 1);
}

#[test]
fn a_removal_holds_after_two_hand_overs_and_a_crash() {
    let world = World::with_processes();
    let [alice, _, carol, _] = continued(&world);
    let peers = start(&world, &["alice", "bob"]);
    wait_for_owner(&alice, "bob");
    end_all(peers);
    name_heir(&world, "bob", "alice");
    alice.ok(&["continue-album"]);

    carol.ok(&["remove-user", "dave"]);
    let alices_peer = alice.up(&[]);
    wait_for_status(&alice, "carol has removed dave from the album that trip continues");
    alices_peer.kill();

    let _peers = start(&world, &["alice", "dave"]);
    add_photo(&world, &alice, "lake.bmp", 1);
    assert_stays_out(&world, "dave", "lake.bmp", 1);
}

#[test]
fn a_void_removal_from_the_old_album_ends_its_pause_in_the_successor() {
    let world = World::new();
    let [alice, bob, carol, _] = continued(&world);
    let _alice = alice.up(&[]);
    alice.ok(&["offline"]);
    alice.ok(&["set-role", "carol", "viewer"]);
    carol.ok(&["remove-user", "dave"]);

    let _peers = start(&world, &["bob", "dave"]);
    wait_for_status(&bob, "carol has removed dave");
    alice.ok(&["online"]);
    add_photo(&world, &bob, "lake.bmp", 1);
    wait_for_photo(&world, "dave", 1);
}

#[test]
fn a_removal_beside_a_hand_over_holds_among_members_who_meet_only_in_a_vault() {
    let world = World::new();
    let alice = begin(&world);
    alice.ok(&["add-vault", "stick"]);
    let [bob, dave] = ["bob", "dave"].map(|user| {
        let link = alice.ok(&["invite", "--link"]);
        world.home(user).ok(&[
            "join",
            link.trim(),
            "--user",
            user,
            "--password-file",
            "pw",
            "--vault",
            "stick",
        ]);
        alice.ok(&["sync"]);
        world.home(user).ok(&["sync"]);
        world.home(user)
    });
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    bob.ok(&["continue-album"]);
    dave.ok(&["sync"]);
    wait_for_owner(&dave, "bob");

    // Alice removes Dave while the stick is away.
    std::fs::rename(world.path("stick"), world.path("drawer")).unwrap();
    alice.ok(&["remove-user", "dave", "--yes"]);
    std::fs::rename(world.path("drawer"), world.path("stick")).unwrap();
    alice.ok(&["sync"]);

    add_photo(&world, &bob, "lake.bmp", 9);
    bob.ok(&["sync"]);
    assert_stays_out(&world, "dave", "lake.bmp", 9);
    wait_for_removal(&bob, "dave");
}

/// Carol has missed the hand-over, and meets only Dave, who is not to get her photo.
fn assert_that_carol_hears_of_dave(world: &World) {
    let _peers = start(world, &["carol", "dave"]);
    add_photo(world, &world.home("carol"), "hill.bmp", 2);
    assert_stays_out(world, "dave", "hill.bmp", 2);
    assert!(status_of(&world.home("carol")).contains("has removed dave"));
}

#[test]
fn a_computer_that_was_off_hears_whom_the_heir_has_left_out() {
    let world = World::new();
    let [_, bob, ..] = named(&world);
    bob.ok(&["continue-album", "--without", "dave"]);

    assert!(status_of(&bob).contains("dave is removed from trip on 1 of 3 computers"));
    assert_that_carol_hears_of_dave(&world);
}

#[test]
fn whom_an_unfinished_run_was_to_leave_out_stays_out_when_the_bare_command_follows() {
    let world = World::new();
    let [_, bob, ..] = named(&world);

    // It stops at a slip, before it has written anything to an album.
    let stopped = bob.run(&["continue-album", "--without", "dave", "--without", "nobody"], "");
    assert!(stopped.err.contains("no member"), "{stopped:?}");

    assert_eq!(bob.json(&["continue-album"])["albums"][0]["left_out"], json!(["dave"]));
    assert_that_carol_hears_of_dave(&world);
}

#[test]
fn a_curator_is_told_if_her_removal_from_the_old_album_does_not_count_in_the_successor() {
    let world = World::new();
    let [_, bob, carol, _] = continued(&world);
    carol.ok(&["remove-user", "dave"]);
    bob.ok(&["set-role", "carol", "viewer"]);

    let _peers = start(&world, &["bob", "carol"]);
    wait_for_status(&carol, "your removal of dave from trip does not count");
}

#[test]
fn a_computer_that_was_off_hears_of_a_removal_by_an_heir_whom_it_never_knew() {
    let world = World::new();
    trip_with_curator(&world, &USERS, "carol");
    let_in_alone(&world, "alice", "erin", 1);
    name_heir(&world, "alice", "erin");

    let erin = world.home("erin");
    erin.ok(&["continue-album"]);
    erin.ok(&["remove-user", "dave"]);
    assert_that_carol_hears_of_dave(&world);
}

#[test]
fn the_former_owners_removal_of_a_curator_holds_after_she_has_quit() {
    let world = World::new();
    let [alice, bob, ..] = continued(&world);
    alice.ok(&["remove-user", "carol"]);

    let _peers = start(&world, &["bob", "alice"]);
    wait_for_owner(&alice, "bob");
    alice.ok(&["quit-album", "--yes"]);
    wait_for("alice to be out", || role_of(&bob, "alice").is_null().then_some(()));

    let _carol = start(&world, &["carol"]);
    add_photo(&world, &bob, "lake.bmp", 1);
    assert_stays_out(&world, "carol", "lake.bmp", 1);
}

#[test]
fn an_invitation_to_the_old_album_admits_nobody_once_its_maker_has_followed() {
    let world = World::new();
    let [alice, bob, ..] = named(&world);
    let _peers = start(&world, &["alice", "bob"]);
    let code = alice.json(&["invite", "trip"])["code"].take();

    bob.ok(&["continue-album"]);
    wait_for_owner(&alice, "bob");
    let _erin = world.up("erin", &["--register"]);
    let joined = world.home("erin").run(&["join", code.as_str().unwrap()], "");
    assert!(joined.code != 0 && joined.err.contains("new owner"), "{joined:?}");
}

#[test]
fn somebody_who_was_removed_before_the_hand_over_can_return_to_the_successor() {
    let world = World::new();
    let [_, bob, _, dave] = named(&world);
    let alices_peer = start(&world, &["alice"]);
    world.home("alice").ok(&["remove-user", "dave"]);
    let _bob = bob.up(&[]);
    wait_for_removal(&bob, "dave");
    end_all(alices_peer);
    bob.ok(&["continue-album"]);
    bob.ok(&["add-user", "dave"]);

    let _dave = dave.up(&[]);
    wait_for("dave to enter", || {
        (dave.run(&["enter-album", "trip@bob", "--yes"], "").code == 0).then_some(())
    });
    add_photo(&world, &dave, "hill.bmp", 2);
    wait_for_photo(&world, "bob", 2);
}
