//! A phone adds to an album that others see only after its user has agreed to that.

use super::super::acts::alone;
use super::super::curl::text;
use super::{Phone, camera};
use crate::readers::are_installed;
use crate::world::{Home, Up, World, bmp, wait_for};

const UNSURE: &str = "adds to camera (seen by anybody whom another of your computers may have let in)";

/// Waits until Alice's server has tried in vain to add the phone's files.
fn wait_for_attempt(world: &World, phone: &Phone) {
    let summary = world.path(&format!("alice/gallery/connections/{}/summary.json", phone.told("id")));
    wait_for("the attempt", || {
        let summary: serde_json::Value = serde_json::from_slice(&std::fs::read(&summary).ok()?).ok()?;
        summary["problem"].is_string().then_some(())
    });
}

fn is_held(home: &Home<'_>) -> bool {
    home.json(&["connections"])["connections"][0]["is_held"] == true
}

/// Alice's second computer, once it has all of her album `camera`.
fn laptop_with_camera(world: &World) -> (Home<'_>, Up) {
    let (alice, laptop) = (world.home("alice"), world.home("laptop"));
    let words = alice.json(&["recovery-words", "--password-file", "pw"]);
    std::fs::write(world.path("words"), text(&words, "recovery_words")).unwrap();
    laptop.ok(&["recover", "alice", "--words-file", "words", "--password-file", "pw"]);

    let up = laptop.up(&[]);
    laptop.ok(&["enter-album", "camera"]);
    wait_for_same_log(world);
    (laptop, up)
}

/// The ids of the commands in `camera`, the newest first.
fn camera_log(home: &Home<'_>) -> Option<Vec<String>> {
    let log = home.run(&["log", "--album", "camera", "--json"], "");
    let log: serde_json::Value = serde_json::from_str(&log.out).ok()?;
    Some(log["entries"].as_array()?.iter().map(|entry| text(entry, "id").to_owned()).collect())
}

fn wait_for_same_log(world: &World) {
    wait_for("the sync", || {
        (camera_log(&world.home("alice"))? == camera_log(&world.home("laptop"))?).then_some(())
    });
}

#[test]
fn another_computer_asks_before_it_shares_the_album_of_a_phone() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    alice.ok(&["connect", "phone"]);
    let (laptop, _laptop_up) = laptop_with_camera(&world);
    assert!(
        laptop.ok(&["log", "--album", "camera"]).contains("noted that phones or folders add to the album")
    );
    assert!(!is_held(&alice));

    // The phone's computer would hear of none of these in time.
    alice.ok(&["offline"]);
    let log = camera_log(&laptop);
    for line in ["invite", "add-user bob", "guest-link", "publish web --url http://127.0.0.1:0/"] {
        let words: Vec<&str> = line.split(' ').chain(["--album", "camera"]).collect();
        let unasked = laptop.run(&words, "");
        assert!(
            unasked.code == 2 && unasked.err.contains("camera is set up for phones or folders"),
            "{unasked:?}"
        );
    }
    assert_eq!(camera_log(&laptop), log);

    // Nobody has joined, and the code is known only to the laptop.
    let invitation = laptop.json(&["invite", "--album", "camera", "--yes"]);
    alice.ok(&["online"]);
    wait_for_same_log(&world);
    assert!(
        alice.ok(&["connections"]).contains("adds to camera (seen by whoever has an invitation from alice)")
    );
    assert!(!is_held(&alice));
    let unnamed = alice.run(&["connect", "phone"], "");
    assert!(unnamed.err.contains("adds to camera 2 (only you)"), "{unnamed:?}");

    // Only the end of the code makes the album private again.
    let undone = laptop.run(&["undo", &camera_log(&laptop).unwrap()[0], "--album", "camera"], "");
    assert!(undone.code != 0 && undone.err.contains("does not end an invitation code"), "{undone:?}");
    laptop.ok(&["invite", "--cancel", &invitation["number"].to_string()]);
    wait_for_same_log(&world);
    assert!(alice.ok(&["connections"]).contains("adds to camera (only you)"));

    // One yes on the laptop is enough, also for who joins.
    let invitation = laptop.json(&["invite", "--album", "camera", "--yes"]);
    world.home("bob").ok(&["join", text(&invitation, "code")]);
    laptop.ok(&["guest-link", "--album", "camera", "--yes"]);
    wait_for_same_log(&world);
    assert!(alice.ok(&["connections"]).contains("seen by bob, and whoever has alice's guest link"));
    assert!(!is_held(&alice));
}

#[test]
fn an_album_that_another_computer_may_have_shared_is_not_private() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    alice.ok(&["create-album", "camera"]);
    let (laptop, _laptop_up) = laptop_with_camera(&world);

    // No phone is connected, so the laptop has nothing to ask.
    alice.ok(&["offline"]);
    laptop.ok(&["add-user", "bob", "--album", "camera"]);

    let unasked = alice.run(&["connect", "phone", "--album", "camera"], "");
    assert!(unasked.code == 2 && unasked.err.contains("another of your computers"), "{unasked:?}");
    let unnamed = alice.run(&["connect", "phone"], "");
    assert!(unnamed.err.contains("adds to camera 2 (only you)"), "{unnamed:?}");

    let agreed = alice.run(&["connect", "phone", "--album", "camera", "--yes"], "");
    assert!(agreed.err.contains(UNSURE), "{agreed:?}");

    // The yes has not made the album private, for this phone or for the next.
    assert!(alice.ok(&["connections"]).contains(UNSURE));
    assert_eq!(alice.run(&["connect", "phone", "--album", "camera"], "").code, 2);
    let unnamed = alice.run(&["connect", "phone"], "");
    assert!(unnamed.err.contains("adds to camera 2 (only you)"), "{unnamed:?}");

    alice.ok(&["online"]);
    wait_for("Bob", || alice.ok(&["connections"]).contains("adds to camera (seen by bob)").then_some(()));

    // The new album stays the one for phones.
    alice.ok(&["connections", "--end", "all"]);
    let next = alice.run(&["connect", "phone"], "");
    assert!(next.err.contains("adds to camera 2 (only you)"), "{next:?}");
}

#[test]
fn an_album_is_private_once_the_other_computer_has_told_of_its_codes() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice"]), world.home("alice"));
    alice.ok(&["create-album", "camera"]);
    let (laptop, _laptop_up) = laptop_with_camera(&world);

    // The album has no trace of this code, so equal logs say nothing about it.
    let invitation = laptop.json(&["invite", "--album", "camera"]);
    laptop.ok(&["offline"]);
    alice.ok(&["connect", "phone", "--album", "camera", "--yes"]);
    assert!(alice.ok(&["connections"]).contains(UNSURE));
    assert!(!is_held(&alice));

    laptop.ok(&["online"]);
    wait_for("the answer", || {
        let list = alice.ok(&["connections"]);
        assert!(!list.contains("only you"), "{list}");
        list.contains("adds to camera (seen by whoever has an invitation from alice)").then_some(())
    });
    assert!(is_held(&alice));

    laptop.ok(&["invite", "--cancel", &invitation["number"].to_string()]);
    wait_for("the end", || alice.ok(&["connections"]).contains("adds to camera (only you)").then_some(()));
    assert!(!is_held(&alice));
}

#[test]
fn a_revoked_computer_leaves_neither_a_code_nor_a_doubt() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice"]), world.home("alice"));
    alice.ok(&["connect", "phone"]);
    let (laptop, laptop_up) = laptop_with_camera(&world);
    laptop.ok(&["invite", "--album", "camera", "--yes"]);
    wait_for_same_log(&world);
    laptop_up.end();

    alice.ok(&["connect", "phone", "--album", "trip", "--yes"]);
    let list = alice.ok(&["connections"]);
    assert!(list.contains("an invitation from alice") && list.contains("may have let in"), "{list}");

    alice.ok(&["revoke-device", "laptop", "--yes", "--password-file", "pw"]);
    let list = alice.ok(&["connections"]);
    assert!(list.contains("camera (only you)") && list.contains("trip (only you)"), "{list}");
}

#[test]
fn files_wait_while_the_other_computers_cannot_know_of_the_phone() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice"]), world.home("alice"));
    let phone = Phone::connect(&world, &alice, &[]);
    let (laptop, _laptop_up) = laptop_with_camera(&world);

    // This leaves the album as 0.1.3 has written it, without the note.
    alice.ok(&["undo", &camera_log(&alice).unwrap()[0], "--album", "camera"]);
    phone.ask(201, "PUT F/a.bmp", &bmp(1));
    wait_for_attempt(&world, &phone);
    assert!(camera(&alice).is_empty());
    assert!(alice.ok(&["connections"]).contains("another computer may have shared its album"));

    alice.ok(&["connections", "--agree", phone.told("id"), "--yes"]);
    phone.settled(&alice, 1);
    assert!(camera(&alice).contains_key("a.bmp"));
    wait_for_same_log(&world);
    assert_eq!(laptop.run(&["guest-link", "--album", "camera"], "").code, 2);
}

#[test]
fn an_album_with_a_link_is_not_private() {
    let world = World::new();
    let alice = alone(&world);
    alice.ok(&["create-album", "camera"]);
    alice.ok(&["guest-link", "--album", "camera"]);

    let unnamed = alice.run(&["connect", "phone"], "");
    assert!(unnamed.code == 0 && unnamed.err.contains("adds to camera 2 (only you)"), "{unnamed:?}");

    let unasked = alice.run(&["connect", "phone", "--album", "camera"], "");
    let audience = "seen by whoever has alice's guest link";
    assert!(unasked.code == 2 && unasked.err.contains(audience), "{unasked:?}");
    assert!(!alice.ok(&["connections"]).contains(audience));

    alice.ok(&["connect", "phone", "--album", "camera", "--yes"]);
    assert!(alice.ok(&["connections"]).contains(&format!("adds to camera ({audience})")));
}

#[test]
fn files_wait_after_a_member_has_shared_the_album() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob", "carol"]), world.home("alice"));
    let phone = Phone::connect(&world, &alice, &[]);

    let bob = world.home("bob");
    alice.ok(&["add-user", "bob", "--role", "curator", "--album", "camera", "--yes"]);
    bob.ok(&["enter-album", "camera"]);
    wait_for("the link", || bob.run(&["guest-link", "--album", "camera"], "").code.eq(&0).then_some(()));
    wait_for("the news of the link", || alice.ok(&["connections"]).contains("guest link").then_some(()));

    phone.ask(201, "PUT F/a.bmp", &bmp(1));
    let id = phone.told("id");
    wait_for_attempt(&world, &phone);
    assert!(camera(&alice).is_empty());

    // Another password is no consent.
    alice.ok(&["connect", "phone", "--renew", id]);
    let list = alice.ok(&["connections"]);
    assert!(
        list.contains(&format!(" --agree {id} lets them in")) && !list.contains("; /connections"),
        "{list}"
    );

    // Neither is an option that names nobody.
    let unasked = alice.run(&["connections", "--agree", id], "");
    let audience = "seen by bob, and whoever has bob's guest link";
    assert!(unasked.code == 2 && unasked.err.contains(audience) && is_held(&alice), "{unasked:?}");
    assert_eq!(alice.run(&["connections", "--agree", "all"], "").code, 4);

    assert!(!alice.ok(&["connections", "--agree", id, "--yes"]).contains("its new files wait"));
    phone.settled(&alice, 1);
    assert!(camera(&alice).contains_key("a.bmp"));

    // The yes was for that link alone.
    for line in [["guest-link", "--album", "camera"].as_slice(), &["add-user", "carol", "--album", "camera"]]
    {
        bob.ok(line);
        wait_for("the hold", || is_held(&alice).then_some(()));
        alice.ok(&["connections", "--agree", id, "--yes"]);
        assert!(!is_held(&alice));
    }
}

#[test]
fn a_removal_ends_the_yes_to_a_member() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob", "carol"]), world.home("alice"));
    let id = alice.json(&["connect", "phone"])["id"].take();
    let bob = world.home("bob");
    alice.ok(&["add-user", "bob", "--role", "curator", "--album", "camera", "--yes"]);
    bob.ok(&["enter-album", "camera"]);

    // Carol comes by an invitation at first, and then by Alice's yes to her name.
    let invitation = alice.json(&["invite", "--album", "camera", "--yes"]);
    world.home("carol").ok(&["join", text(&invitation, "code")]);
    for _ in 0..2 {
        wait_for("Carol", || alice.ok(&["connections"]).contains("bob and carol").then_some(()));
        assert!(!is_held(&alice));
        alice.ok(&["remove-user", "carol", "--album", "camera", "--yes"]);
        wait_for("the removal", || (camera_log(&alice)? == camera_log(&bob)?).then_some(()));

        bob.ok(&["add-user", "carol", "--album", "camera"]);
        wait_for("the hold", || is_held(&alice).then_some(()));
        alice.ok(&["connections", "--agree", id.as_str().unwrap(), "--yes"]);
    }

    alice.ok(&["remove-user", "carol", "--album", "camera", "--yes"]);
    alice.ok(&["add-user", "carol", "--album", "camera", "--yes"]);
    assert!(!is_held(&alice));
}

#[test]
fn a_yes_to_a_selection_ends_when_a_member_widens_the_link() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    let bob = world.home("bob");
    world.image("a.bmp", 1);
    bob.ok(&["add-image", "a.bmp"]);
    let link = bob.json(&["publish", "web", "--url", "http://127.0.0.1:0/", "--name", "a*"]);
    wait_for("the link", || alice.json(&["members"])["published"].is_array().then_some(()));

    let agreed = alice.run(&["connect", "phone", "--album", "trip", "--yes"], "");
    assert!(agreed.err.contains("(a selection)") && !is_held(&alice), "{agreed:?}");
    bob.ok(&["published", "--change", text(&link, "id"), "--all-photos", "--yes"]);
    wait_for("the hold", || is_held(&alice).then_some(()));

    // Less than was agreed needs no new yes.
    let id = alice.json(&["connections"])["connections"][0]["id"].take();
    alice.ok(&["connections", "--agree", id.as_str().unwrap(), "--yes"]);
    bob.ok(&["published", "--change", text(&link, "id"), "--name", "*.bmp"]);
    wait_for("the selection", || alice.ok(&["connections"]).contains("(a selection)").then_some(()));
    assert!(!is_held(&alice));
}

#[test]
fn a_members_invitation_link_is_named_and_stays_closed_once_it_has_closed() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    let bob = world.home("bob");
    alice.ok(&["set-role", "bob", "curator"]);
    alice.ok(&["add-vault", "stick"]);
    alice.ok(&["connect", "phone", "--album", "trip", "--yes"]);
    alice.ok(&["invite", "--link", "--yes"]);

    alice.ok(&["sync"]);
    bob.ok(&["add-vault", "stick"]);
    bob.ok(&["invite", "--link"]);
    wait_for("the hold", || is_held(&alice).then_some(()));
    assert!(alice.ok(&["connections"]).contains("whoever has an invitation from alice and bob)"));

    for role in ["contributor", "curator"] {
        alice.ok(&["set-role", "bob", role]);
        assert!(alice.ok(&["connections"]).contains("whoever has an invitation from alice)"), "{role}");
        assert!(!is_held(&alice));
    }
}

#[test]
fn an_invitation_link_stays_closed_when_its_removed_guest_comes_back() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice"]), world.home("alice"));
    alice.ok(&["add-vault", "stick"]);
    let link = alice.ok(&["invite", "--link", "--uses", "2"]);
    world.home("bob").ok(&[
        "join",
        link.trim(),
        "--user",
        "bob",
        "--password-file",
        "pw",
        "--vault",
        "stick",
    ]);
    alice.ok(&["sync"]);

    let state = || alice.json(&["invites"])["invites"][0]["state"].take();
    assert_eq!(state(), "open");
    alice.ok(&["remove-user", "bob", "--yes"]);
    alice.ok(&["add-user", "bob"]);
    assert_eq!(state(), "closed");
}

#[test]
fn another_computer_also_asks_about_the_successor_of_a_phones_album() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    alice.ok(&["connect", "phone"]);
    alice.ok(&["add-user", "bob", "--album", "camera", "--yes"]);
    let (laptop, _laptop_up) = laptop_with_camera(&world);

    let bob = world.home("bob");
    bob.ok(&["enter-album", "camera"]);
    alice.ok(&["set-role", "bob", "owner", "--album", "camera", "--password-file", "pw", "--yes"]);
    wait_for("the offer", || (camera_log(&alice)? == camera_log(&bob)?).then_some(()));
    bob.ok(&["continue-album", "--album", "camera", "--yes"]);
    wait_for("the successor", || {
        let members = laptop.run(&["members", "--album", "camera"], "").out;
        members.lines().any(|line| line.starts_with("bob") && line.contains("owner")).then_some(())
    });
    let unasked = laptop.run(&["guest-link", "--album", "camera"], "");
    assert!(
        unasked.code == 2 && unasked.err.contains("camera is set up for phones or folders"),
        "{unasked:?}"
    );
}

#[test]
fn files_that_wait_can_go_to_another_album() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    let phone = Phone::connect(&world, &alice, &["--album", "trip", "--yes"]);
    world.home("bob").ok(&["guest-link", "--album", "trip"]);
    wait_for("the hold", || is_held(&alice).then_some(()));
    phone.ask(201, "PUT F/a.bmp", &bmp(1));
    wait_for_attempt(&world, &phone);

    // Bob has all that is in the album, but that is not all that she has.
    std::fs::write(world.path("b.bmp"), bmp(2)).unwrap();
    alice.ok(&["add-image", "b.bmp"]);
    let caution = "uploads that wait for their album are only on this computer";
    wait_for("the caution", || alice.ok(&["status"]).contains(caution).then_some(()));

    // These are the manual's steps.
    let list = alice.json(&["connections", "--end", phone.told("id")]);
    assert!(!alice.run(&["status"], "").out.contains("--end"));
    let folder = text(&list["connections"][0], "kept_in");
    alice.ok(&["create-album", "camera"]);
    alice.ok(&["add-image", folder, "--album", "camera"]);
    std::fs::remove_dir_all(folder).unwrap();

    assert_eq!(camera(&alice).len(), 1);
    assert_eq!(alice.json(&["connections"])["connections"], serde_json::json!([]));
    assert!(!alice.run(&["status"], "").out.contains("wait"));
}

#[test]
fn an_open_invitation_counts_as_an_audience_and_a_yes_to_it_covers_who_joins() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    alice.ok(&["create-album", "camera"]);
    let invitation = alice.json(&["invite", "camera"]);

    let unasked = alice.run(&["connect", "phone", "--album", "camera"], "");
    assert!(unasked.code == 2 && unasked.err.contains("seen by whoever has an invitation"), "{unasked:?}");

    alice.ok(&["connect", "phone", "--album", "camera", "--yes"]);
    assert!(!is_held(&alice));
    world.home("bob").ok(&["join", text(&invitation, "code")]);
    wait_for("Bob", || alice.ok(&["connections"]).contains("seen by bob").then_some(()));
    assert!(!is_held(&alice));

    // A command that asks is agreed to with its yes. What another member does is not.
    alice.ok(&["guest-link", "--album", "camera", "--yes"]);
    assert!(!is_held(&alice));
    world.home("bob").ok(&["guest-link", "--album", "camera"]);
    wait_for("the hold", || is_held(&alice).then_some(()));

    let unnamed = alice.run(&["connect", "phone"], "");
    assert!(unnamed.err.contains("adds to camera 2 (only you)"), "{unnamed:?}");
}

#[test]
fn a_connection_that_was_stored_without_consent_has_none() {
    if !are_installed(&["curl"]) {
        return;
    }
    let world = World::new();
    let alice = alone(&world);
    let phone = Phone::connect(&world, &alice, &[]);
    let folder = alice.json(&["connect", "folder", "--album", "camera"]);
    alice.ok(&["guest-link", "--album", "camera", "--yes"]);
    assert!(!alice.ok(&["connections"]).contains("its new files wait"));

    // This leaves the keys that 0.1.3 has written.
    let file = world.path("alice/gallery/record.json");
    let mut record: serde_json::Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    for connection in record["connections"].as_array_mut().unwrap() {
        connection.as_object_mut().unwrap().remove("agreement").unwrap();
    }
    std::fs::write(&file, record.to_string()).unwrap();

    let _up = alice.up(&[]);
    phone.wait_until_served();
    phone.ask(201, "PUT F/a.bmp", &bmp(1));
    wait_for_attempt(&world, &phone);
    assert!(camera(&alice).is_empty());
    let status = alice.run(&["status"], "");
    for id in [phone.told("id"), text(&folder, "id")] {
        assert!(format!("{status:?}").contains(&format!(" --agree {id} lets them in")), "{status:?}");
    }

    // What it has sent is not lost if it is ended first.
    alice.ok(&["connections", "--end", phone.told("id")]);
    let way_on = format!(" --agree {} lets them in", phone.told("id"));
    assert!(format!("{:?}", alice.run(&["status"], "")).contains(&way_on));
    let list = alice.json(&["connections", "--agree", phone.told("id"), "--yes"]);
    assert_eq!(list["connections"][1]["is_held"], true, "{list}");
    wait_for("the photo", || camera(&alice).contains_key("a.bmp").then_some(()));
}

#[test]
fn each_command_that_changes_an_audience_reports_the_difference() {
    let world = World::new();
    let (_ups, alice) = (world.trip(&["alice", "bob"]), world.home("alice"));
    let differences = |line: &str, side: &str| {
        let words: Vec<&str> = line.split(' ').collect();
        let reply = alice.json(&words);
        let onlookers = reply["audience_changes"][0][side].as_array().into_iter().flatten();
        onlookers.map(|onlooker| text(onlooker, "text").to_owned()).collect::<Vec<_>>()
    };

    assert_eq!(differences("guest-link", "gained"), ["alice's guest link"]);
    assert_eq!(
        differences("publish web --url http://127.0.0.1:0/", "gained"),
        ["alice's link at 127.0.0.1:0"]
    );
    assert_eq!(differences("set-role bob viewer", "lost"), [""; 0]);
    assert_eq!(differences("guest-links --end all", "lost"), ["alice's guest link"]);
    let link = alice.json(&["published"])["links"][0]["id"].take();
    let line = format!("published --end {} --yes", link.as_str().unwrap());
    assert_eq!(differences(&line, "lost"), ["alice's link at 127.0.0.1:0"]);

    alice.ok(&["create-album", "camera"]);
    assert_eq!(differences("add-user bob", "gained"), ["bob"]);
    assert_eq!(differences("remove-user bob --yes", "lost"), ["bob"]);
}
