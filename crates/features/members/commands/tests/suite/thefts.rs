//! After a theft, the honest work of the stolen computer comes back, and nobody is let in whom the owner has not seen.

use std::fs;
use std::net::TcpListener;

use serde_json::{Value, json};

use crate::staying_out::laptop_with_trip;
use testkit::accounts::{recover, words};
use testkit::members::{access_of, add_photo, assert_stays_out, end_all, has_photo};
use testkit::vaults::{assert_has, recover_from};
use testkit::{Home, Up, World, copy, wait_for};

const REVOKE: [&str; 5] = ["revoke-device", "alice", "--yes", "--password-file", "pw"];

/// All that a command has printed, on one line.
fn printed(home: &Home<'_>, line: &[&str]) -> String {
    let run = home.run(line, "");
    (run.out + &run.err).split_whitespace().collect::<Vec<_>>().join(" ")
}

fn members(home: &Home<'_>) -> Vec<String> {
    let list = home.json(&["members", "--album", "trip"])["members"].take();
    let describe =
        |member: &Value| format!("{} {}", member["user"].as_str().unwrap(), member["role"].as_str().unwrap());

    let mut members: Vec<String> = list.as_array().unwrap().iter().map(describe).collect();
    members.sort();
    members
}

/// What people see of `trip`.
fn contents(home: &Home<'_>) -> Value {
    let mut photos = serde_json::Map::new();
    for image in home.json(&["get-images", "--album", "trip"])["images"].as_array().unwrap() {
        let name = image["name"].as_str().unwrap();
        let comments = home.json(&["comments", name, "--album", "trip"])["comments"].take();
        let texts: Vec<&Value> =
            comments.as_array().unwrap().iter().map(|comment| &comment["text"]).collect();

        photos.insert(
            name.to_owned(),
            json!([image["hash"], image["caption"], image["tags"], image["rating"], texts]),
        );
    }

    let trash = home.json(&["trash", "--album", "trip"])["images"].take();
    let mut trash: Vec<String> =
        trash.as_array().unwrap().iter().map(|image| image["name"].to_string()).collect();
    trash.sort();
    json!({"photos": photos, "trash": trash, "members": members(home)})
}

/// The id of the held command that lets this user in.
fn invitation_of(home: &Home<'_>, user: &str) -> Option<String> {
    let list = home.json(&["held", "--album", "trip"]);
    let mut commands = list["did"].as_object()?.iter();

    let (id, _) = commands.find(|(_, did)| did[0]["kind"] == "member-added" && did[0]["user"] == user)?;
    Some(id[..8].to_owned())
}

/// Alice shares `trip` with Bob and Eve, and it has a vault. Only the vault gets what she does afterwards.
fn begin(world: &World) -> Home<'_> {
    let peers = world.trip(&["alice", "bob", "eve"]);
    let alice = world.home("alice");
    words(world, &alice);
    world.home("dave").ok(&["register", "dave", "--password-file", "pw"]);

    add_photo(world, &alice, "old.bmp", 1);
    add_photo(world, &alice, "blurred.bmp", 2);
    alice.ok(&["caption", "old.bmp", "first try"]);
    alice.ok(&["rate-image", "old.bmp", "2"]);
    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);

    world.sync(&["alice", "bob", "eve"]);
    end_all(peers);
    alice
}

fn work_on_holiday(world: &World, alice: &Home<'_>) {
    add_photo(world, alice, "lake.bmp", 3);
    add_photo(world, alice, "thumb.bmp", 4);
    for line in [
        "remove-user eve --yes", "add-user dave", "set-role bob viewer", "caption lake.bmp Pond",
        "caption lake.bmp Lake", "caption old.bmp Harbour", "comment lake.bmp cold",
        "comment lake.bmp clear", "tag water lake.bmp", "tag wrong lake.bmp", "untag wrong lake.bmp",
        "rate-image lake.bmp 5", "rate-image old.bmp 4", "filter lake.bmp grayscale",
        "remove-image blurred.bmp", "remove-image thumb.bmp",
    ] {
        alice.ok(&line.split(' ').collect::<Vec<_>>());
    }
    alice.run(&["sync", "--timeout", "3s"], "");
}

/// Recovers the account from Bob's old copy, and revokes the first computer. Bob is off again afterwards.
fn revoke_against_old_copy(world: &World) -> Home<'_> {
    let bobs_peer = world.home("bob").up(&[]);
    let desk = recover(world, "desk");
    desk.ok(&["enter-album", "trip"]);
    desk.ok(&REVOKE);

    assert_eq!(bobs_peer.end(), 0);
    desk
}

#[test]
fn the_words_and_the_vault_give_all_back_if_the_vault_is_read_before_revoking() {
    let world = World::new();
    let alice = begin(&world);
    work_on_holiday(&world, &alice);

    let desk = world.home("desk");
    assert!(desk.json(&recover_from("shelf")).get("on_hold").is_none());
    desk.ok(&REVOKE);

    assert_eq!(contents(&desk), contents(&alice));
    assert_has(&world, &desk, "trip", "lake.bmp");
}

#[test]
fn the_words_and_the_vault_give_all_back_if_the_vault_is_read_after_revoking() {
    let world = World::new();
    let alice = begin(&world);
    work_on_holiday(&world, &alice);
    let expected = contents(&alice);
    assert_eq!(expected["photos"]["lake.bmp"][4], json!(["cold", "clear"]), "{expected}");
    assert_eq!(expected["members"], json!(["alice owner", "bob viewer", "dave contributor"]));

    let desk = revoke_against_old_copy(&world);
    let recovered = printed(&desk, &recover_from("shelf"));
    assert!(
        recovered.contains("on hold in trip: 18 changes of a revoked computer, with 3 files"),
        "{recovered}"
    );
    assert!(printed(&desk, &["get-images"]).contains("3 files on hold"));
    assert!(printed(&desk, &["status"]).contains("not show"));

    let listed = printed(&desk, &["held"]);
    for change in
        ["removed eve from the album", "let dave in as contributor (only by its id)", "made bob viewer"]
    {
        assert!(listed.contains(change), "{listed}");
    }

    desk.ok(&["held", "accept", "alice", &invitation_of(&desk, "dave").unwrap()]);
    assert_eq!(contents(&desk), expected);
    assert_has(&world, &desk, "trip", "lake.bmp");

    // Bob hears that it is settled too.
    let _peers = [desk.up(&[]), world.home("bob").up(&[])];
    world.sync(&["desk", "bob"]);
    for home in [&desk, &world.home("bob")] {
        assert_eq!(home.json(&["held"])["held"], json!([]));
        assert!(!printed(home, &["get-images"]).contains("on hold"));

        let status = printed(home, &["status"]);
        assert!(!status.contains("not show") && !status.contains("gets nothing"), "{status}");
    }

    let digest = desk.digest();
    assert_eq!(desk.run(&["held", "accept", "alice"], "").code, 4);
    assert_eq!(desk.digest(), digest);

    desk.ok(&["restore", "thumb.bmp"]);
    assert_has(&world, &desk, "trip", "thumb.bmp");
}

/// Alice revokes her computer on a new one that has no album yet, and that reaches no central server. The thief then goes on with
/// the old computer. Returns the new one, and what `trip` showed at the revocation.
fn revoke_before_the_album_arrives(world: &World) -> (Home<'_>, Value) {
    let alice = begin(world);
    alice.ok(&["remove-image", "blurred.bmp"]);
    add_photo(world, &alice, "lake.bmp", 3);
    let honest = contents(&alice);

    let desk = recover(world, "desk");
    desk.ok(&["devices"]);
    let silent_server = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = silent_server.local_addr().unwrap().to_string();
    let revoked = desk.json(&[&REVOKE[..], &["--central", &address]].concat());
    assert_eq!(revoked["albums"], json!([]), "{revoked}");

    // The removal states no time, and builds on nothing that is late.
    alice.ok(&["remove-image", "old.bmp"]);
    alice.ok(&["add-user", "dave", "--role", "curator"]);
    add_photo(world, &alice, "thief.bmp", 4);
    alice.run(&["sync", "--timeout", "3s"], "");
    (desk, honest)
}

fn assert_the_thiefs_work_is_on_hold(world: &World, desk: &Home<'_>, honest: &Value) {
    assert_eq!(contents(desk), *honest);
    assert_eq!(desk.json(&["held"])["held"].as_array().unwrap().len(), 3);
    assert!(invitation_of(desk, "dave").is_some());

    let status = printed(desk, &["status"]);
    assert!(status.contains("3 of your changes in trip do not show"), "{status}");

    add_photo(world, desk, "hill.bmp", 5);
    world.home("dave").run(&["enter-album", "trip"], "");
    assert_stays_out(world, "dave", "hill.bmp", 5);
}

#[test]
fn what_a_thief_does_after_the_revocation_is_on_hold_in_an_album_that_comes_from_a_vault() {
    let world = World::new();
    let (desk, honest) = revoke_before_the_album_arrives(&world);

    let recovered = printed(&desk, &recover_from("shelf"));
    assert!(recovered.contains("on hold in trip: 3 changes of a revoked computer"), "{recovered}");

    let _desk = desk.up(&[]);
    assert_the_thiefs_work_is_on_hold(&world, &desk, &honest);
}

#[test]
fn what_a_thief_does_after_the_revocation_is_on_hold_in_an_album_that_comes_from_a_member() {
    let world = World::new();
    let (desk, honest) = revoke_before_the_album_arrives(&world);

    let (thiefs_peer, _bob) = (world.home("alice").up(&[]), world.home("bob").up(&[]));
    world.sync(&["alice", "bob"]);
    assert_eq!(thiefs_peer.end(), 0);

    let _desk = desk.up(&[]);
    desk.ok(&["enter-album", "trip"]);
    world.sync(&["desk", "bob"]);
    desk.ok(&REVOKE);

    world.sync(&["desk", "bob"]);
    assert_eq!(members(&world.home("bob")), members(&desk));
    assert_the_thiefs_work_is_on_hold(&world, &desk, &honest);
}

#[test]
fn a_repeated_edit_does_not_uncover_what_another_member_has_hidden() {
    let world = World::new();
    let alice = begin(&world);
    let shown = |home: &Home<'_>, name: &str| {
        let images = home.json(&["get-images", "--album", "trip"])["images"].take();
        let photo = images.as_array().unwrap().iter().find(|image| image["name"] == name).cloned();
        photo.unwrap()["stack"]["top"].take()
    };

    let bob = world.home("bob");
    bob.ok(&["filter", "old.bmp", "hide:0,0,1,1", "--show"]);
    for photo in ["old.bmp", "blurred.bmp"] {
        alice.ok(&["filter", photo, "invert", "--show"]);
    }
    alice.run(&["sync", "--timeout", "3s"], "");

    let desk = revoke_against_old_copy(&world);
    desk.ok(&recover_from("shelf"));
    let accepted = printed(&desk, &["held", "accept", "alice"]);
    assert!(accepted.contains("the album keeps another edit of old.bmp, without"), "{accepted}");

    assert!(shown(&bob, "old.bmp").is_string() && shown(&alice, "blurred.bmp").is_string());
    assert_eq!(shown(&desk, "old.bmp"), shown(&bob, "old.bmp"));
    assert_eq!(shown(&desk, "blurred.bmp"), shown(&alice, "blurred.bmp"));
}

#[test]
fn a_thiefs_invitation_and_purge_are_not_accepted_with_the_rest() {
    let world = World::new();
    let alice = begin(&world);
    add_photo(&world, &alice, "lake.bmp", 3);
    add_photo(&world, &alice, "hill.bmp", 4);
    alice.ok(&["caption", "old.bmp", "Harbour"]);
    alice.run(&["sync", "--timeout", "3s"], "");
    copy(&world.path("shelf"), &world.path("drawer"));

    // The thief has a drive of the vault too.
    alice.ok(&["add-user", "dave"]);
    alice.ok(&["purge", "hill.bmp", "old.bmp", "--yes"]);
    alice.run(&["sync", "--timeout", "3s"], "");

    let desk = revoke_against_old_copy(&world);
    desk.ok(&["caption", "old.bmp", "written since"]);
    desk.ok(&recover_from("drawer"));
    assert_eq!(invitation_of(&desk, "dave"), None);

    // The invitation arrives between the look at the list and the accept.
    desk.run(&recover_from("shelf"), "");
    let accepted = printed(&desk, &["held", "accept", "alice", "--yes"]);
    assert!(accepted.contains("let dave in as contributor (only by its id)"), "{accepted}");
    assert!(accepted.contains("3 commands still on hold"), "{accepted}");
    let again = desk.run(&["held", "accept", "alice", "--yes"], "");
    assert!(again.code == 4 && again.err.contains("nothing else is left"), "{again:?}");

    assert_eq!(members(&desk), ["alice owner", "bob contributor", "eve contributor"]);
    assert_eq!(desk.names(), ["old.bmp", "blurred.bmp", "lake.bmp"]);
    assert_eq!(contents(&desk)["photos"]["old.bmp"][1], "written since");

    let list = desk.json(&["held"])["held"].take();
    let purged_photo = list.as_array().unwrap().iter().find(|entry| entry["names"] == json!(["hill.bmp"]));
    desk.ok(&["held", "accept", purged_photo.unwrap()["id"].as_str().unwrap()]);
    assert_has(&world, &desk, "trip", "hill.bmp");
}

#[test]
fn the_owner_accepts_the_invitation_of_a_curators_revoked_computer_only_by_its_id() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    world.home("dave").ok(&["register", "dave", "--password-file", "pw"]);
    bob.ok(&["set-role", "alice", "curator"]);
    world.sync(&["bob", "alice"]);

    let desk = laptop_with_trip(&world);
    desk.ok(&["offline"]);
    add_photo(&world, &alice, "lake.bmp", 1);
    alice.ok(&["add-user", "dave"]);
    world.sync(&["bob", "alice"]);
    end_all(peers.split_off(1));

    desk.ok(&REVOKE);
    desk.ok(&["online"]);
    let _desk = desk.up(&[]);
    let invitation = wait_for("the revocation", || invitation_of(&bob, "dave"));

    bob.ok(&["held", "accept", "alice"]);
    assert_eq!(bob.names(), ["lake.bmp"]);
    assert_eq!(members(&bob), ["alice curator", "bob owner"]);

    bob.ok(&["held", "accept", &invitation]);
    assert_eq!(members(&bob), ["alice curator", "bob owner", "dave contributor"]);
}

#[test]
fn a_merge_repeats_all_but_an_invitation() {
    let world = World::new();
    let alice = begin(&world);
    work_on_holiday(&world, &alice);
    alice.ok(&["backup", "stick"]);
    let expected = contents(&alice);

    let desk = revoke_against_old_copy(&world);
    let merged = desk.json(&["restore-backup", "stick"])["merged"].take();
    assert_eq!(merged["removed_again"], json!(["eve in trip", "bob in trip"]), "{merged}");
    assert_eq!([&merged["added_again"], &merged["trashed_again"]], [3, 2], "{merged}");
    assert_eq!(merged["on_hold_in"], json!(["trip"]));
    assert_eq!(members(&desk), ["alice owner", "bob viewer"]);

    desk.ok(&["held", "accept", &invitation_of(&desk, "dave").unwrap()]);
    assert_eq!(contents(&desk), expected);
    assert!(has_photo(&world, "desk", 3) && has_photo(&world, "desk", 4));

    let digest = desk.digest();
    assert_eq!(desk.json(&["restore-backup", "stick"])["merged"]["on_hold_in"], json!([]));
    assert_eq!(desk.digest(), digest);
}

#[test]
fn a_second_merge_undoes_nothing_for_a_member_who_is_not_the_owner() {
    let world = World::new();
    let peers = world.trip(&["bob", "alice"]);
    let alice = world.home("alice");
    let laptop = laptop_with_trip(&world);
    end_all(peers);

    add_photo(&world, &alice, "lake.bmp", 1);
    add_photo(&world, &alice, "thumb.bmp", 2);
    alice.ok(&["caption", "lake.bmp", "Lake"]);
    alice.ok(&["comment", "lake.bmp", "cold"]);
    alice.ok(&["remove-image", "thumb.bmp"]);
    alice.ok(&["backup", "stick"]);

    laptop.ok(&REVOKE);
    laptop.ok(&["restore-backup", "stick"]);
    assert_eq!(contents(&laptop), contents(&alice));

    laptop.ok(&["caption", "lake.bmp", "written since"]);
    laptop.ok(&["restore", "thumb.bmp"]);
    let decided = contents(&laptop);
    laptop.ok(&["restore-backup", "stick"]);
    assert_eq!(contents(&laptop), decided);
}

#[test]
fn the_owners_accept_doubles_nothing_that_a_member_has_repeated() {
    let world = World::new();
    let peers = world.trip(&["bob", "alice"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let laptop = laptop_with_trip(&world);
    end_all(peers);

    for (name, seed) in [("lake.bmp", 1), ("thumb.bmp", 2), ("hill.bmp", 3)] {
        add_photo(&world, &alice, name, seed);
    }
    for line in
        ["caption lake.bmp Pond", "caption lake.bmp Lake", "comment lake.bmp cold", "remove-image thumb.bmp"]
    {
        alice.ok(&line.split(' ').collect::<Vec<_>>());
    }
    alice.ok(&["backup", "stick"]);

    laptop.ok(&REVOKE);
    laptop.ok(&["restore-backup", "stick"]);
    laptop.ok(&["remove-image", "hill.bmp"]);
    let decided = contents(&laptop);

    let _peers = [&bob, &laptop].map(|home| home.up(&[]));
    wait_for("the held work", || printed(&bob, &["held"]).contains("thumb.bmp").then_some(()));
    world.sync(&["bob", "laptop"]);

    bob.ok(&["held", "accept", "alice"]);
    world.sync(&["bob", "laptop"]);
    assert_eq!(contents(&laptop), decided);
    assert_eq!(printed(&bob, &["held"]), "nothing is on hold in trip");
    assert!(!printed(&bob, &["get-images"]).contains("on hold"));
    assert!(printed(&bob, &["log"]).contains("it was written again"));
}

/// While Bob is off, Alice removes Eve, lets Dave in and adds a photo, which these users get. She then loses her computer, and
/// revokes it on a new one, where Bob's old copy arrives first. Returns the peers of the new computer and of Bob.
fn lose_the_only_computer(world: &World, witnesses: &[&str]) -> [Up; 2] {
    let mut peers = world.trip(&[&["alice", "eve", "bob"], witnesses].concat());
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    words(world, &alice);
    end_all(peers.drain(1..3).collect());

    peers.push(world.up("dave", &["--register"]));
    alice.ok(&["remove-user", "eve"]);
    alice.ok(&["add-user", "dave"]);
    world.home("dave").ok(&["enter-album", "trip"]);
    add_photo(world, &alice, "lake.bmp", 1);
    for user in [&["dave"], witnesses].concat() {
        wait_for("a copy", || has_photo(world, user, 1).then_some(()));
    }
    end_all(peers);

    let desk = recover(world, "desk");
    let desks_peer = desk.up(&[]);
    assert_eq!(desk.json(&REVOKE)["shut_out"]["awaited_albums"], json!(["trip"]));
    assert!(printed(&desk, &["status"]).contains("albums that have not arrived: trip"));

    let bobs_peer = bob.up(&[]);
    wait_for("the revocation", || printed(&bob, &["log"]).contains("revoked the device").then_some(()));
    assert!(access_of(&desk)["receipts"][0].get("awaited_albums").is_none());
    [desks_peer, bobs_peer]
}

fn assert_dave_is_in_and_eve_is_out(world: &World) {
    let members = members(&world.home("desk")).join(", ");
    assert!(members.contains("dave contributor") && !members.contains("eve"), "{members}");

    wait_for("the photo at bob's", || has_photo(world, "bob", 1).then_some(()));
    add_photo(world, &world.home("bob"), "hill.bmp", 2);
    wait_for("bob's photo at dave's", || has_photo(world, "dave", 2).then_some(()));

    assert_stays_out(world, "eve", "lake.bmp", 1);
    assert_stays_out(world, "eve", "hill.bmp", 2);
}

#[test]
fn eve_stays_out_and_an_accept_brings_dave_and_the_photo_back() {
    let world = World::new();
    let _peers = lose_the_only_computer(&world, &["carol"]);
    let _others = ["carol", "dave", "eve"].map(|user| world.home(user).up(&[]));
    let desk = world.home("desk");

    wait_for("the photo on hold", || printed(&desk, &["held"]).contains("lake.bmp").then_some(()));
    desk.ok(&["held", "accept", "alice", &invitation_of(&desk, "dave").unwrap()]);
    assert_dave_is_in_and_eve_is_out(&world);
}

#[test]
fn work_that_only_the_invited_person_has_arrives_once_they_are_let_in() {
    let world = World::new();
    let _peers = lose_the_only_computer(&world, &[]);
    let _others = ["dave", "eve"].map(|user| world.home(user).up(&[]));
    let desk = world.home("desk");

    for command in ["held", "status"] {
        let advice = "add-user dave --role contributor --album trip";
        wait_for("the invitation", || printed(&desk, &[command]).contains(advice).then_some(()));
    }
    desk.ok(&["add-user", "dave", "--role", "contributor", "--album", "trip"]);

    wait_for("the photo on hold", || printed(&desk, &["held"]).contains("lake.bmp").then_some(()));
    desk.ok(&["held", "accept", "alice"]);
    assert_eq!(printed(&desk, &["held"]), "nothing is on hold in trip");
    assert_dave_is_in_and_eve_is_out(&world);
}

/// The words of the line in backticks that has this text, without the program's name.
fn offered_line<'a>(text: &'a str, part: &str) -> Vec<&'a str> {
    let line = text.split('`').skip(1).step_by(2).filter(|line| line.contains(part)).last();
    line.unwrap_or_else(|| panic!("no {part} in {text}")).split(' ').skip(1).collect()
}

#[test]
fn the_lines_that_a_restore_names_shut_a_stolen_computer_out() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    words(&world, &alice);
    add_photo(&world, &alice, "old.bmp", 1);
    end_all(peers);
    alice.ok(&["backup", "stick"]);

    let reply = printed(&world.home("restored"), &["restore-backup", "stick"]);
    let desk = world.home("desk");
    for (command, flags) in [
        ("recover", &["--words-file", "words", "--password-file", "pw"][..]),
        ("restore-backup", &[]),
        ("revoke-device", &["--yes", "--password-file", "pw"]),
    ] {
        let line =
            offered_line(&reply, command).join(" ").replace("DIR", "stick").replace("COMPUTER", "alice");
        let line: Vec<&str> = line.strip_prefix("--home NEW ").unwrap().split(' ').collect();
        desk.ok(&[&line, flags].concat());
    }

    let _desk = desk.up(&[]);
    assert_has(&world, &desk, "trip", "old.bmp");
    add_photo(&world, &desk, "lake.bmp", 2);
    assert_stays_out(&world, "alice", "lake.bmp", 2);
}

#[test]
fn the_lines_that_a_laptop_names_revoke_a_person_of_the_household() {
    let world = World::with_processes();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    let laptop = laptop_with_trip(&world);

    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["household", "add", "anna", "--album", "trip"]);
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    let laptops_peer = laptop.up(&[]);
    world.sync(&["alice", "alice/household/anna", "laptop"]);

    // The laptop learns of Anna's home from a link with it, or from her key in the vault. Equal digests show neither.
    for home in ["alice/household/anna", "laptop"] {
        world.home(home).ok(&["sync", "--timeout", "30s"]);
    }
    end_all(peers);

    let revoked = laptop.run(&[&REVOKE[..], &["--json"]].concat(), "");
    assert_eq!(revoked.code, 7, "{revoked:?}");
    let reply: Value = serde_json::from_str(&revoked.out).unwrap();
    let advice = reply["not_revoked"][0]["command"].as_str().unwrap().replace("PLACE", "shelf");

    laptop.ok(&[&offered_line(&advice, "--vault")[..], &["--words-file", "words", "--password-file", "pw"]]
        .concat());
    let again = laptop.json(&[&offered_line(&advice, "revoke-device")[..], &REVOKE[2..]].concat());
    assert_eq!(again["also_revoked"][0]["name"], "anna", "{again}");
    assert_eq!(access_of(&laptop)["not_revoked"], json!([]));

    add_photo(&world, &laptop, "lake.bmp", 1);
    assert_stays_out(&world, "alice/household/anna", "lake.bmp", 1);
    assert_eq!(laptops_peer.end(), 0);
}

#[test]
fn a_revocation_warns_if_the_vault_that_lists_the_household_is_away() {
    let world = World::new();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    words(&world, &alice);

    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    alice.ok(&["sync"]);
    end_all(peers);

    let desk = world.home("desk");
    desk.ok(&recover_from("shelf"));

    fs::rename(world.path("shelf"), world.path("unplugged")).unwrap();
    let warned = printed(&desk, &REVOKE);
    assert!(warned.contains("your vault could not tell who else has an account"), "{warned}");

    // The warning asks for the same command, once the vault is back.
    fs::rename(world.path("unplugged"), world.path("shelf")).unwrap();
    let again = desk.json(&REVOKE);
    assert_eq!(again["household_unread"], Value::Null, "{again}");
}

#[test]
fn a_household_that_comes_back_after_the_revocation_is_revoked_too() {
    let world = World::with_processes();
    let peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    words(&world, &alice);

    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["household", "add", "anna", "--album", "trip"]);
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    world.sync(&["alice", "alice/household/anna", "bob"]);
    end_all(peers);

    let desk = revoke_against_old_copy(&world);
    let recovered = desk.json(&recover_from("shelf"));
    assert_eq!(recovered["also_revoked"][0]["name"], "anna", "{recovered}");

    let _desk = desk.up(&[]);
    add_photo(&world, &desk, "lake.bmp", 1);
    assert_stays_out(&world, "alice/household/anna", "lake.bmp", 1);
}

#[test]
fn a_person_of_whom_only_the_spare_key_tells_is_revoked_with_the_computer() {
    let world = World::with_processes();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    words(&world, &alice);

    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["household", "add", "anna", "--album", "trip"]);
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    alice.ok(&["sync"]);
    end_all(peers);

    // The central server, which knows Anna's device, is stolen too.
    let elsewhere = World::with_processes();
    for name in ["shelf", "words"] {
        fs::rename(world.path(name), elsewhere.path(name)).unwrap();
    }
    let desk = elsewhere.home("desk");
    desk.ok(&recover_from("shelf"));
    assert_eq!(desk.json(&REVOKE)["also_revoked"][0]["name"], "anna");
}

#[test]
fn the_lines_that_are_named_for_people_with_their_own_words_settle_the_revocation() {
    let world = World::with_processes();
    let peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    words(&world, &alice);

    // Cy is in no album, so nothing will tell of her device.
    alice.ok(&["household", "add", "ben", "--album", "trip"]);
    alice.ok(&["household", "add", "cy"]);
    let mut words_files = Vec::new();
    for name in ["ben", "cy"] {
        let home = world.home(&format!("alice/household/{name}"));
        let password = format!("alice/household/{name}/first-password");

        // A test's home is otherwise a computer of its own name.
        let shown = home.json(&["recovery-words", "--password-file", &password, "--device-name", "alice"]);

        let file = world.path(&format!("words-of-{name}")).display().to_string();
        fs::write(&file, shown["recovery_words"].as_str().unwrap()).unwrap();
        home.ok(&["confirm-words", "--words-file", &file, "--device-name", "alice"]);
        words_files.push(file);
    }

    fs::create_dir(world.path("shelf")).unwrap();
    alice.ok(&["add-vault", "shelf", "--all-albums", "--password-file", "pw"]);
    alice.ok(&["sync"]);

    // This writes Ben's account file, which names his device. A running home would do that half a minute later.
    world.home("alice/household/ben").ok(&["sync", "--device-name", "alice"]);
    end_all(peers);

    // The central server is stolen too.
    let elsewhere = World::with_processes();
    for name in ["shelf", "words"] {
        fs::rename(world.path(name), elsewhere.path(name)).unwrap();
    }
    let desk = elsewhere.home("desk");
    desk.ok(&recover_from("shelf"));
    assert_eq!(desk.run(&REVOKE, "").code, 7);

    let left = access_of(&desk)["not_revoked"].take();
    for (number, name) in ["ben", "cy"].into_iter().enumerate() {
        let advice = left[number]["command"].as_str().unwrap();
        let home = elsewhere.home(&format!("desk/household/{name}"));

        // The first two words of each line name that home.
        let secrets = ["--words-file", &words_files[number], "--password-file", "pw"];
        home.ok(&[&offered_line(advice, " recover ")[2..], &secrets].concat());
        let revoked = home.run(&[&offered_line(advice, " revoke-device ")[2..], &REVOKE[2..]].concat(), "");
        assert_eq!(revoked.code == 0, name == "ben", "{revoked:?}");
    }

    let again = printed(&desk, &REVOKE);
    assert!(again.contains("remove-user cy") && !again.contains("not revoked for ben"), "{again}");
    assert_eq!(access_of(&desk)["not_revoked"], json!([]));

    // The stolen computer would get the photos of any album that she joins.
    desk.ok(&["add-user", "cy", "--album", "trip", "--yes"]);
    assert_eq!(access_of(&desk)["not_revoked"][0]["name"], "cy");

    desk.ok(&["remove-user", "cy", "--all-albums", "--yes"]);
    assert_eq!(access_of(&desk)["not_revoked"], json!([]));
}
