//! An album is handed over, or goes on without its owner.

use std::process::Stdio;
use std::time::Duration;

use serde_json::{Value, json};

use testkit::accounts::{recover, words};
use testkit::heirs::{add, free_the_lake, has_file, owners, wait_for_note, wait_for_owner};
use testkit::output::Capture as _;
use testkit::set_ups::{files_in, refused};
use testkit::{Home, Up, World, bmp, wait_for};

pub(super) fn wait_for_names(home: &Home<'_>, expected: &[&str]) {
    wait_for(&format!("{expected:?}"), || {
        let mut names = home.names();
        names.sort();
        (names == expected).then_some(())
    });
}

#[test]
fn members_follow_two_hand_overs_and_the_first_owner_quits() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let mut peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    add(&world, "alice", "lake.bmp", 1);
    add(&world, "bob", "mistake.bmp", 2);
    bob.ok(&["caption", "mistake.bmp", "a secret"]);
    world.sync(&users);
    free_the_lake(&world, "carol");

    refused(&bob, &["set-role", "carol", "owner", "--password-file", "pw"], "denied");
    refused(&alice, &["set-role", "bob", "owner"], "auth");
    refused(&alice, &["continue-album"], "usage");

    // Carol is away, and goes on in the old album.
    carol.ok(&["offline"]);
    add(&world, "carol", "late.bmp", 3);
    alice.ok(&["set-role", "bob", "owner", "--all-albums", "--password-file", "pw"]);
    wait_for_note(&bob, "alice has handed trip over to you");
    assert!(refused(&alice, &["quit-album", "--yes"], "denied").contains("you can quit once bob has typed"));
    assert_eq!(bob.json(&["continue-album", "--all-albums"])["albums"][0]["handed_over"], true);
    wait_for_owner(&alice, "bob");
    carol.ok(&["online"]);
    wait_for_owner(&carol, "bob");
    wait_for_names(&bob, &["lake.bmp", "late.bmp", "mistake.bmp"]);
    world.sync(&users);

    assert!(!has_file(&world, "carol", 1), "a freed original has come again");
    assert_eq!(alice.json(&["status"])["role"], "curator");
    assert!(refused(&alice, &["undo"], "not_found").contains("from the old album cannot be undone"));
    assert_eq!(alice.json(&["get-images", "--all-albums"])["images"].as_array().unwrap().len(), 3);
    assert!(carol.ok(&["log"]).contains("alice added lake.bmp"));
    assert!(carol.ok(&["why", "lake.bmp"]).contains("before that: lake.bmp is in trip@alice"));
    assert!(
        refused(&alice, &["add-image", "lake.bmp", "--album", "trip@alice"], "denied").contains("trip@bob")
    );

    // A freed file that is added by hand is kept again.
    assert_eq!(carol.json(&["status"])["previews_only"], 1);
    std::fs::create_dir(world.path("card")).unwrap();
    world.image("card/lake.bmp", 1);
    carol.ok(&["add-image", "card"]);
    wait_for("the lake is back", || has_file(&world, "carol", 1).then_some(()));

    // The archive neither keeps a purged file nor fetches it again, although the others still have it.
    bob.ok(&["purge", "mistake.bmp", "--yes"]);
    wait_for("the purge", || (!has_file(&world, "bob", 2)).then_some(()));
    for line in [&["log"][..], &["why", "mistake.bmp"], &["get-or-set"], &["log", "--album", "trip@alice"]] {
        assert!(!bob.ok(line).contains("a secret"), "{line:?}");
    }
    assert_eq!(peers.remove(1).end(), 0);
    peers.push(world.up("bob", &[]));
    bob.ok(&["sync", "--album", "trip@alice"]);
    assert!(!has_file(&world, "bob", 2));

    bob.ok(&["set-role", "carol", "owner", "--password-file", "pw"]);
    wait_for_note(&carol, "bob has handed trip over to you");
    carol.ok(&["continue-album"]);
    wait_for_owner(&alice, "carol");
    wait_for_owner(&bob, "carol");
    world.sync(&users);
    wait_for_names(&alice, &["lake.bmp", "late.bmp"]);
    assert!(!has_file(&world, "bob", 2));

    assert!(has_file(&world, "carol", 1), "an original that was added again has been freed");

    // The first album still shows the photo that was purged in the second, but it has not stayed behind.
    assert_eq!(bob.json(&["status"])["successions"], Value::Null);

    assert_eq!(alice.json(&["quit-album", "--yes"])["set_aside"], json!([]));
    assert_eq!(files_in(&world.path("alice/blobs")), 0);
    assert_eq!(alice.json(&["list"])["albums"], json!([]));
}

#[test]
fn without_the_owner_each_member_chooses_between_two_heirs() {
    let world = World::new();
    let users = ["olga", "alice", "bob", "carol"];
    let _peers = world.trip(&users);
    let [olga, alice, bob, carol] = users.map(|user| world.home(user));
    add(&world, "olga", "lake.bmp", 1);
    world.sync(&users);
    words(&world, &alice);
    let laptop = recover(&world, "laptop");
    let _laptop = laptop.up(&[]);
    wait_for_owner(&laptop, "olga");

    let old_id = olga.json(&["list"])["albums"][0]["album_id"].clone();
    olga.ok(&["offline"]);
    bob.ok(&["continue-album"]);
    carol.ok(&["continue-album", "--without", "bob"]);
    wait_for_note(&alice, "bob continued trip; 1 of 4");
    wait_for_note(&alice, "carol continued trip; 1 of 4");
    refused(&bob, &["continue-album", "--without", "carol"], "exists");

    // A purge in an heir's album would delete the heir's copy.
    let holders = alice.json(&["holders"])["images"][0]["holders"].to_string();
    assert!(!holders.contains("\"bob\"") && !holders.contains("\"carol\""), "{holders}");

    // Nothing moves without a yes.
    let asked = alice.run(&["enter-album", "trip@carol"], "");
    assert!(asked.out.contains("left out: bob") && asked.err.contains("--yes"), "{}{}", asked.out, asked.err);
    refused(&alice, &["enter-album", "--all-albums", "--yes"], "ambiguous");
    assert_eq!(alice.json(&["enter-album", "trip"])["owner"], "olga");
    assert_eq!(owners(&alice), ["olga"]);

    // Her look at the offer has brought her its ops. Her copy counts only once she has followed.
    let counts_alice = || carol.json(&["holders"])["images"][0]["holders"].to_string().contains("\"alice\"");
    assert!(!counts_alice());

    // One yes counts for both computers, and her own photo changes over with her.
    alice.ok(&["enter-album", "trip@carol", "--yes"]);
    wait_for_owner(&laptop, "carol");
    wait_for("her copy counts", || counts_alice().then_some(()));
    add(&world, "alice", "mine.bmp", 2);
    alice.ok(&["enter-album", "trip@bob", "--all-albums", "--yes"]);
    wait_for_owner(&laptop, "bob");
    wait_for_names(&bob, &["lake.bmp", "mine.bmp"]);

    // The owner returns. She is told, and nothing that she does to photos reaches the successor by itself.
    add(&world, "olga", "behind.bmp", 3);
    olga.ok(&["remove-image", "lake.bmp"]);
    olga.ok(&["online"]);
    wait_for_note(&olga, "bob continued trip; 2 of 4");
    for command in ["status", "holders"] {
        let gone = olga.json(&[command])["gone_on"][0].clone();
        assert_eq!((&gone["album_id"], &gone["has_unlocated_images"]), (&old_id, &Value::Null));

        let users = gone["users"].to_string();
        assert!(users.contains("alice") && users.contains("bob"), "{command}: {users}");
    }
    olga.ok(&["remove-user", "carol", "--yes"]);
    wait_for("the pause", || (bob.json(&["status"])["access"]["paused"][0]["user"] == "carol").then_some(()));
    wait_for_note(&bob, "has 1 file that trip lacks");
    wait_for("a second copy of her photo", || has_file(&world, "bob", 3).then_some(()));
    bob.ok(&["sync"]);
    wait_for("a photo that only followers have got counts as sent", || {
        (olga.json(&["status"])["to_send"]["bytes"] == 0).then_some(())
    });
    let status = olga.run(&["status"], "").out;
    assert!(status.contains("only one copy that counts, here"), "{status}");
    assert!(!status.contains("you may switch off"), "{status}");
    assert_eq!(olga.json(&["status"])["gone_on"][0]["has_photos_only_here"], true);
    assert!(status.contains("members have left trip for another album"), "{status}");

    // Alice's archive would go with her album.
    wait_for("the question of a quit names her photo", || {
        alice.run(&["quit-album"], "").err.contains("behind.bmp").then_some(())
    });

    let again = bob.json(&["continue-album"]);
    assert_eq!(
        (&again["albums"][0]["carried"], &again["albums"][0]["removed"]),
        (&json!(1), &json!(["carol"]))
    );
    bob.ok(&["add-user", "carol"]);
    assert_eq!(bob.json(&["status"])["successions"], Value::Null);
    wait_for_names(&alice, &["behind.bmp", "lake.bmp", "mine.bmp"]);

    // The old album has lost the lake. Alice's own photo would go back with her.
    wait_for("the question counts the lake", || {
        alice.run(&["enter-album", "trip@olga"], "").out.contains("it lacks 1 file of").then_some(())
    });

    assert!(alice.run(&["enter-album", "trip@olga"], "").out.contains("you go back to an earlier one"));

    olga.ok(&["enter-album", "trip@bob", "--yes"]);
    wait_for_names(&bob, &["behind.bmp", "mine.bmp"]);
    alice.ok(&["enter-album", "trip@olga", "--yes"]);
    wait_for_owner(&laptop, "olga");
}

#[test]
fn a_member_who_stays_is_told_that_a_photo_may_never_be_fetched() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|user| world.home(user));
    add(&world, "alice", "lake.bmp", 1);
    world.sync(&users);

    bob.ok(&["continue-album", "--yes"]);
    bob.ok(&["purge", "lake.bmp", "--yes"]);

    wait_for("the reason why her photo is not sent", || {
        alice.ok(&["status"]).contains("never download what they have purged there").then_some(())
    });
    assert!(has_file(&world, "alice", 1));
}

#[test]
fn a_command_that_is_killed_again_and_again_makes_one_successor() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add(&world, "alice", "lake.bmp", 1);
    add(&world, "alice", "old.bmp", 2);
    alice.ok(&["remove-image", "old.bmp"]);
    world.sync(&["alice", "bob"]);
    free_the_lake(&world, "bob");
    bob.ok(&["offline"]);
    assert_eq!(peers.remove(1).end(), 0);

    // Each run lives a little longer. Wherever it dies, one whole album shows.
    let mut life = Duration::from_millis(20);
    wait_for("a run that gets through", || {
        let mut run =
            bob.command(&["continue-album"]).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
        std::thread::sleep(life);
        life += life / 5;
        run.kill().unwrap();

        let has_finished = run.wait().unwrap().success();
        assert_eq!(bob.names(), ["lake.bmp"]);
        has_finished.then_some(())
    });
    assert_eq!(owners(&bob), ["bob"]);

    let _bob = world.up("bob", &[]);
    bob.ok(&["online"]);
    wait_for_note(&alice, "bob continued trip");
    assert_eq!(alice.json(&["list"])["albums"].as_array().unwrap().len(), 2);
    assert_eq!(alice.ok(&["chat"]).matches("This album goes on as trip@bob").count(), 1);
    assert_eq!(alice.json(&["export", "tree", "--all-albums"])["not_entered"], json!([]));

    // Only Alice has the original, and she refuses all questions about the successor.
    wait_for("her copy is named, and not counted", || {
        let status = bob.json(&["status"]);
        let is_named =
            status["cautions"].to_string().contains("old_album") && status["unlocated_images"] == 0;
        let verdicts = json!([{"places": 0, "safe": false, "in_old_album": true}]);
        (is_named && bob.json(&["holders"])["verdicts"] == verdicts).then_some(())
    });
    bob.ok(&["save", "lake.bmp", "saved.bmp"]);
    assert_eq!(std::fs::read(world.path("saved.bmp")).unwrap(), bmp(1));

    // The heir has neither added nor removed what he carried.
    let log = bob.ok(&["log"]);
    assert!(log.contains("bob brought along") && !log.contains("bob added"), "{log}");
    assert_eq!(bob.json(&["trash"])["images"][0]["removed_by"], "alice");
    std::fs::create_dir(world.path("card")).unwrap();
    world.image("card/old.bmp", 2);
    let import = bob.run(&["add-image", "card"], "");
    assert!(import.err.contains("as alice removed it"), "{}{}", import.out, import.err);

    let carrying = log.lines().find(|line| line.contains("bob brought along")).unwrap();
    assert!(refused(&bob, &["undo", &carrying[..8]], "denied").contains("old album"));

    let story = bob.json(&["why", "old.bmp"]);
    let removal = story["events"].as_array().unwrap().iter().find(|event| event["kind"] == "removed");
    assert_eq!(removal.unwrap()["user"], "alice");
    bob.ok(&["trash", "--expire", "30d"]);
    assert!(bob.run(&["trash"], "").err.contains("the old album's trash stays"));

    // While Alice stays behind, her purge does not reach Bob's album.
    wait_for_note(&alice, "1 of 2 members went along");
    let purged = alice.json(&["purge", "old.bmp", "lake.bmp", "--yes"]);
    assert_eq!(purged["successions"][0]["kind"], "purge-out-of-reach");
    let state_of_bob =
        || alice.json(&["purges", "--album", "trip@alice"])["purges"][0]["devices"][1]["state"].clone();
    assert_eq!(state_of_bob(), "elsewhere");
    assert!(alice.ok(&["purges"]).contains("uses another album, which may still have it"));

    // Bob is known to have switched, so there is nobody whom an old release could hide.
    let note = alice.json(&["purges"])["successions"].to_string();
    assert!(note.contains("does not reach that album") && !note.contains("0.1.0"), "{note}");

    // When she follows, her computer repeats it, for the album and for its trash.
    alice.ok(&["enter-album", "trip@bob", "--yes"]);
    wait_for("the repeated purge", || (bob.json(&["purges"])["total"] == 1).then_some(()));
    assert!(bob.names().is_empty());
    assert_eq!(bob.json(&["trash"])["images"], json!([]));
    assert_eq!(alice.json(&["purges"])["successions"], Value::Null);
    assert_ne!(state_of_bob(), "elsewhere");
    let why = alice.ok(&["why", "old.bmp"]);
    assert!(why.contains("alice removed") && !why.contains("a member"), "{why}");

    // The heir calls it back. A new role makes her computer read the old album again, but it only warns.
    bob.ok(&["restore", "lake.bmp"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["set-role", "alice", "viewer"]);
    wait_for_note(&alice, "ask bob to purge it there");
    bob.ok(&["set-role", "alice", "contributor"]);
    wait_for_note(&alice, "lake.bmp deletes it there too");
    world.sync(&["alice", "bob"]);
    wait_for_note(&alice, "still in trip: lake.bmp");
    bob.ok(&["remove-image", "lake.bmp"]);
    wait_for_note(&alice, "still in the trash of trip: lake.bmp");

    alice.ok(&["purge", "lake.bmp", "--yes"]);
    assert_eq!(alice.json(&["purges"])["successions"], Value::Null);

    // An heir who was removed is not asked to take the album on. She learns of it when she tries to sync.
    bob.ok(&["set-role", "alice", "owner", "--password-file", "pw"]);
    wait_for_note(&alice, "bob has handed trip over to you");
    bob.ok(&["remove-user", "alice", "--yes"]);
    wait_for("the note goes", || {
        alice.run(&["sync", "--timeout", "1s"], "");
        (!alice.run(&["status"], "").out.contains("has handed trip over")).then_some(())
    });
}

#[test]
fn a_freed_photo_that_is_purged_in_the_successor_is_kept_for_who_stayed_and_not_called_lost() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add(&world, "alice", "lake.bmp", 1);
    world.sync(&["alice", "bob"]);
    free_the_lake(&world, "alice");

    bob.ok(&["continue-album", "--yes"]);
    wait_for_note(&alice, "bob continued trip");
    let purged = bob.ok(&["purge", "lake.bmp", "--yes"]);
    assert!(purged.contains("stayed behind in an earlier one"), "{purged}");
    wait_for("it leaves the store", || (!has_file(&world, "bob", 1)).then_some(()));
    assert_eq!(std::fs::read(world.path("bob/set-aside/trip-purged/lake.bmp")).unwrap(), bmp(1));

    let (holders, status) = (alice.run(&["holders"], "").out, alice.run(&["status"], "").out);
    assert!(holders.contains("bob went on in another album"), "{holders}");
    assert!(!status.contains("LOST"), "{status}");
    assert!(status.contains("members who switched to another album may have one"), "{status}");
}

#[test]
fn a_newcomer_counts_another_newcomer_but_no_old_member_who_was_let_in_later_and_only_looked() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let _newcomers = ["carol", "dave"].map(|user| world.up(user, &["--register"]));
    let [alice, bob, carol, dave] = ["alice", "bob", "carol", "dave"].map(|user| world.home(user));
    add(&world, "alice", "lake.bmp", 1);
    world.sync(&["alice", "bob"]);

    bob.ok(&["continue-album", "--without", "alice", "--yes"]);
    for user in ["alice", "carol", "dave"] {
        bob.ok(&["add-user", user]);
    }
    wait_for_note(&alice, "bob continued trip");
    wait_for("her look", || alice.run(&["enter-album", "trip@bob"], "").err.contains("--yes").then_some(()));
    carol.ok(&["enter-album", "trip"]);
    dave.ok(&["enter-album", "trip"]);

    let counts = |user: &str| {
        let holders = carol.json(&["holders"])["images"][0]["holders"].to_string();
        holders.contains(&format!("\"{user}\""))
    };
    wait_for("the other newcomer counts", || counts("dave").then_some(()));
    carol.ok(&["sync", "--timeout", "30s"]);
    assert!(!counts("alice"));

    alice.ok(&["enter-album", "trip@bob", "--yes"]);
    wait_for("her copy counts", || counts("alice").then_some(()));
}

#[test]
fn a_removed_members_successor_is_listed_and_entered_with_a_warning() {
    let world = World::new();
    let users = ["alice", "bob", "dave"];
    let _peers = world.trip(&users);
    let [alice, bob, dave] = users.map(|user| world.home(user));
    world.sync(&users);

    dave.ok(&["offline"]);
    dave.ok(&["continue-album"]);
    alice.ok(&["remove-user", "dave", "--yes"]);
    world.sync(&["alice", "bob"]);
    dave.ok(&["online"]);

    wait_for("the warning in the list", || {
        bob.run(&["list"], "").err.contains("dave is no longer a member of trip").then_some(())
    });
    assert_eq!(bob.json(&["status"])["successions"], Value::Null);

    // Only the archive knows of the removal then.
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    bob.ok(&["continue-album"]);
    assert!(bob.run(&["list"], "").err.contains("dave is no longer a member of trip"));
    assert_eq!(bob.json(&["export", "tree", "--all-albums"])["not_entered"], json!(["trip@dave"]));

    let entered = bob.json(&["enter-album", "trip@dave"]);
    assert!(entered["not_followed"].as_str().unwrap().contains("removed from yours"), "{entered}");
    assert_eq!(owners(&bob), ["bob", "dave"]);
}

#[test]
fn followers_who_hear_of_the_heirs_removal_are_warned_until_they_choose() {
    const WARNING: &str = "dave is no longer a member of trip@alice, but gets what you add to trip@dave";

    let world = World::new();
    let users = ["alice", "bob", "carol", "dave"];
    let _peers = world.trip(&users);
    let [alice, bob, carol, dave] = users.map(|user| world.home(user));
    world.sync(&users);

    alice.ok(&["offline"]);
    alice.ok(&["remove-user", "dave", "--yes"]);
    dave.ok(&["continue-album"]);
    for follower in [&bob, &carol] {
        wait_for_note(follower, "dave continued trip");
        follower.ok(&["enter-album", "trip@dave", "--yes"]);
        assert_eq!(follower.json(&["status"])["successions"], Value::Null);
    }

    alice.ok(&["online"]);
    wait_for_note(&bob, WARNING);
    wait_for_note(&carol, WARNING);
    world.image("a.bmp", 1);
    let asked = carol.run(&["add-image", "a.bmp"], "");
    assert!(asked.code != 0 && (asked.out + &asked.err).contains("dave was removed"));

    // A watched folder cannot be asked, so its files wait.
    std::fs::create_dir(world.path("phone")).unwrap();
    world.image("phone/b.bmp", 2);
    let log = std::fs::File::create(world.path("log")).unwrap();
    let mut watch = carol.command(&["watch-folder", "phone", "--yes"]);
    let watcher = Up::not_ready(watch.capture_output().stderr(log).spawn().unwrap());
    let is_told = || std::fs::read_to_string(world.path("log")).unwrap().contains("new files wait");
    wait_for("the watcher's message", || is_told().then_some(()));
    drop(watcher);
    std::fs::remove_file(world.path("phone/b.bmp")).unwrap();
    assert!(carol.names().is_empty());

    for command in [&["enter-album", "trip", "--yes"][..], &["list"], &["add-image", "a.bmp", "--yes"]] {
        let run = carol.run(command, "");
        assert!(run.code == 0 && run.err.contains(WARNING), "{run:?}");
    }

    carol.ok(&["enter-album", "trip@alice", "--yes"]);
    wait_for_names(&alice, &["a.bmp"]);
    let held = alice.ok(&["held"]);
    assert!(!held.contains("chat"), "{held}");
    assert!(bob.run(&["enter-album", "trip@dave", "--yes"], "").err.contains("you stay"));

    for (follower, owner) in [(&carol, "alice"), (&bob, "dave")] {
        assert_eq!(owners(follower), [owner]);
        assert!(!follower.json(&["status"]).to_string().contains("heir-removed"));
    }
}

#[test]
fn a_member_whom_the_heir_has_removed_takes_nobody_along_from_the_old_album() {
    let world = World::new();
    let users = ["alice", "bob", "carol", "dave"];
    let _peers = world.trip(&users);
    let [alice, bob, carol, dave] = users.map(|user| world.home(user));
    world.sync(&users);

    carol.ok(&["offline"]);
    dave.ok(&["offline"]);
    alice.ok(&["set-role", "bob", "owner", "--password-file", "pw"]);
    bob.ok(&["continue-album"]);
    wait_for_owner(&alice, "bob");
    bob.ok(&["remove-user", "dave", "--yes"]);
    world.sync(&["alice", "bob"]);

    for (home, command) in [(&alice, "offline"), (&bob, "offline"), (&carol, "online"), (&dave, "online")] {
        home.ok(&[command]);
    }
    dave.ok(&["continue-album"]);
    wait_for_note(&carol, "dave continued trip");
    carol.ok(&["enter-album", "trip@dave", "--yes"]);

    // Carol cannot know of the removal, but she hears of the hand-over.
    alice.ok(&["online"]);
    bob.ok(&["online"]);
    wait_for_note(&carol, "trip@alice was handed over to bob, not to dave");
    carol.ok(&["enter-album", "trip@bob", "--yes"]);
    assert_eq!(owners(&carol), ["bob"]);
    assert!(!carol.json(&["status"]).to_string().contains("other-heir-named"));

    let list = wait_for("the warning in the list", || {
        Some(alice.run(&["list"], "").err)
            .filter(|notes| notes.contains("dave is no longer a member of trip"))
    });
    assert!(!list.contains("follows"), "{list}");
    let entered = alice.json(&["enter-album", "trip@dave", "--yes"]);
    assert!(entered["not_followed"].is_string(), "{entered}");
    assert_eq!(owners(&alice), ["bob", "dave"]);
}

/// The choice and the new lines arrive together, while the laptop still uses the later albums. Each album is one try of that race.
#[test]
fn a_laptop_that_was_off_passes_on_nothing_that_was_written_after_going_back() {
    let world = World::new();
    let _peers = world.trip(&["olga", "alice", "dave"]);
    let [olga, alice, dave] = ["olga", "alice", "dave"].map(|user| world.home(user));
    let albums = ["trip", "two", "three", "four", "five", "six"];
    for album in &albums[1..] {
        olga.ok(&["create-album", album]);
        for (user, home) in [("alice", &alice), ("dave", &dave)] {
            olga.ok(&["add-user", user]);
            home.ok(&["enter-album", album]);
        }
    }

    words(&world, &alice);
    let laptop = recover(&world, "laptop");
    let running = laptop.up(&[]);
    let wait_for_laptop = |owner: &str| wait_for(owner, || (owners(&laptop) == [owner; 6]).then_some(()));
    wait_for_laptop("olga");

    dave.ok(&["continue-album", "--all-albums"]);
    for album in albums {
        wait_for_note(&alice, &format!("dave continued {album}"));
    }
    alice.ok(&["enter-album", "--all-albums", "--yes"]);
    wait_for_laptop("dave");
    drop(running);

    for album in albums {
        alice.ok(&["enter-album", &format!("{album}@olga"), "--yes"]);
        alice.ok(&["say", "secret"]);
    }
    let _running = laptop.up(&[]);
    wait_for_laptop("olga");

    for album in albums {
        let chat = |owner: &str| laptop.ok(&["chat", "--album", &format!("{album}@{owner}")]);
        wait_for("the line", || chat("olga").contains("secret").then_some(()));
        assert!(!chat("dave").contains("secret"), "{album}");
    }
}

#[test]
fn undoing_a_move_after_a_succession_leaves_no_photo_without_an_album() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let bob = world.home("bob");
    add(&world, "bob", "out.bmp", 1);
    bob.ok(&["create-album", "best"]);
    add(&world, "bob", "in.bmp", 2);
    bob.ok(&["move-image", "out.bmp", "--album", "trip", "--to", "best"]);
    bob.ok(&["move-image", "in.bmp", "--to", "trip"]);
    bob.ok(&["continue-album", "--album", "trip"]);
    bob.ok(&["enter-album", "best"]);

    let run = bob.run(&["undo"], "");
    assert!(run.code == 7 && run.err.contains("the copies are not taken out of trip"), "{run:?}");

    assert!(refused(&bob, &["undo"], "denied").contains("the move is not undone"));
    wait_for_names(&bob, &["in.bmp", "out.bmp"]);

    bob.ok(&["move-image", "out.bmp", "--to", "trip"]);
    bob.ok(&["enter-album", "trip"]);
    wait_for_names(&bob, &["in.bmp", "out.bmp"]);
}

#[test]
fn an_heir_who_inherits_the_rival_album_is_not_credited_with_its_followers() {
    let world = World::new();
    let users = ["alice", "bob", "carol"];
    let _peers = world.trip(&users);
    let [alice, bob, carol] = users.map(|user| world.home(user));
    alice.ok(&["notices", "off"]);
    world.sync(&users);

    let abandoned = carol.json(&["continue-album"])["albums"][0]["album_id"].as_str().unwrap().to_owned();
    bob.ok(&["continue-album"]);
    wait_for_note(&alice, "bob continued trip");
    wait_for("the rival", || carol.run(&["list"], "").err.contains("bob continued trip").then_some(()));
    alice.ok(&["enter-album", "trip@bob", "--yes"]);

    carol.ok(&["enter-album", "trip@bob", "--yes"]);
    bob.ok(&["set-role", "carol", "owner", "--password-file", "pw"]);
    wait_for_note(&carol, "bob has handed trip over to you");
    carol.ok(&["continue-album"]);
    wait_for_owner(&alice, "carol");

    let note = wait_for("all three have gone on", || {
        let note = alice.json(&["list"])["successions"][0].clone();
        note["text"].as_str()?.contains("and 3 went on to another album").then_some(note)
    });
    assert_eq!((&note["next_id"], &note["followers"]), (&json!(abandoned), &json!(0)));
    assert!(note["fix"].as_str().unwrap().contains(&abandoned[..8]), "{note}");

    assert_eq!(alice.json(&["notices"])["albums"][0]["on"], false, "her choice outlasts two successions");
}

#[test]
fn the_question_says_that_the_owner_has_deleted_the_album() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let [alice, bob] = ["alice", "bob"].map(|user| world.home(user));
    alice.ok(&["delete-album", "--yes"]);
    world.sync(&["alice", "bob"]);

    bob.ok(&["continue-album"]);
    wait_for("the question", || {
        alice.run(&["enter-album", "trip@bob"], "").out.contains("alice has deleted it").then_some(())
    });

    // The offered command names its album, since `--all-albums` may have been typed with another one.
    let refusal = refused(&bob, &["continue-album", "--without", "alice"], "exists");
    assert!(refusal.contains("--album trip alice"), "{refusal}");
}
