//! Deleting for good with real processes: what is on the disks afterwards, who may do it, and what the commands say.

use std::path::Path;

use serde_json::Value;
use testkit::terminal::Person;
use testkit::{Home, World, bitmap, wait_for};

const ALL: [&str; 3] = ["alice", "bob", "carol"];

/// Counts the files in a folder of a home, and in the folders below it.
fn count_files(folder: &Path) -> usize {
    let paths = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    paths.map(|path| if path.is_dir() { count_files(&path) } else { 1 }).sum()
}

fn blob_count(world: &World, home: &str) -> usize {
    count_files(&world.path(home).join("blobs"))
}

/// Sets `purge_delay` for the nodes that start from now on.
fn set_delay(world: &World, delay: &str) {
    std::fs::create_dir_all(world.path(".config/calotype")).unwrap();
    std::fs::write(world.path(".config/calotype/config.toml"), format!("purge_delay = {delay}\n")).unwrap();
}

/// Runs a command that must fail with this exit code, and returns what the user is told.
fn fails(home: &Home<'_>, args: &[&str], code: i32) -> String {
    let run = home.run(args, "");
    assert_eq!(run.code, code, "{args:?}: {run:?}");
    run.err
}

/// The states of the devices in the newest purge.
fn states(home: &Home<'_>) -> Vec<String> {
    let list = home.json(&["purges"]);
    let devices = list["purges"][0]["devices"].as_array().unwrap().iter();
    devices.map(|device| device["state"].as_str().unwrap().to_owned()).collect()
}

fn names_in(list: &Value) -> Vec<&str> {
    list.as_array().unwrap().iter().map(|image| image["name"].as_str().unwrap()).collect()
}

/// Bob took the photo, Carol made a version of it, and Alice owns the album.
#[test]
fn a_purge_hides_at_once_can_be_called_back_and_deletes_after_the_delay() {
    let world = World::with_processes();
    let mut peers = world.trip(&ALL);
    let [alice, bob, carol] = ALL.map(|name| world.home(name));
    std::fs::create_dir(world.path("card")).unwrap();
    std::fs::write(world.path("card/b.bmp"), bitmap(64, 48)).unwrap();
    bob.ok(&["add-image", "card"]);
    world.sync(&ALL);
    carol.ok(&["filter", "b.bmp", "invert", "--as", "v.png"]);
    carol.ok(&["add-image", "card/b.bmp", "--as", "mine.bmp"]);
    world.sync(&ALL);
    let all_blobs = blob_count(&world, "bob");
    assert!(all_blobs >= 4, "each has a preview");

    let told = fails(&carol, &["purge", "mine.bmp", "--yes"], 5);
    assert!(told.contains("only who first added mine.bmp (bob)"), "{told}");
    assert!(fails(&bob, &["purge", "b.bmp"], 2).contains("--yes"));
    // There may be no viewer here; the copy for it is made all the same.
    bob.command(&["open", "b.bmp"]).env("PATH", "").output().unwrap();
    assert_eq!(count_files(&world.path("bob/opened")), 1);
    let hash = bob.json(&["why", "b.bmp"])["hash"].as_str().unwrap().to_owned();
    std::fs::create_dir_all(world.path("bob/bad")).unwrap();
    for left_over in [format!("bob/bad/{hash}"), format!("bob/parts/{hash}.part")] {
        std::fs::write(world.path(&left_over), "BM").unwrap();
    }

    let run = bob.run(&["purge", "b.bmp", "--yes"], "");
    assert!(run.out.contains("b.bmp and mine.bmp\n  with the version v.png"), "{run:?}");
    assert!(run.err.contains("cannot be promised"), "{run:?}");
    for folder in ["blobs", "opened", "bad", "parts"] {
        assert_eq!(count_files(&world.path("bob").join(folder)), 0, "{folder}");
    }
    world.sync(&ALL);
    wait_for("both to hide it", || (states(&bob) == ["deleted", "hidden", "hidden"]).then_some(()));
    assert_eq!((carol.names().len(), &carol.json(&["trash"])["total"]), (0, &0.into()));
    assert_eq!(blob_count(&world, "carol"), all_blobs);
    assert!(carol.ok(&["why", "v.png"]).contains("bob purged the image that it was made of"));
    assert!(carol.ok(&["log", "--limit", "1"]).contains("bob purged "));
    assert_eq!(bob.json(&["add-image", "card"])["removed"][0]["removed_by"], "bob");

    assert!(fails(&carol, &["restore", &hash], 5).contains("only they and curators"));
    assert_eq!(names_in(&alice.json(&["restore", "b.bmp"])["restored"]), ["b.bmp", "mine.bmp", "v.png"]);
    world.sync(&ALL);
    wait_for("the files to return", || (blob_count(&world, "bob") == all_blobs).then_some(()));
    assert!(bob.ok(&["why", "b.bmp"]).contains("alice called the purge back"));

    // It is Alice's entry now, and still Bob's photo. His undo calls a purge back too.
    bob.ok(&["purge", "b.bmp", "--yes"]);
    bob.ok(&["undo"]);
    assert_eq!(bob.names().len(), 3);
    bob.ok(&["purge", "b.bmp", "--yes"]);
    world.sync(&ALL);
    set_delay(&world, "\"1s\"");
    peers.pop().unwrap().kill();
    peers.push(carol.up(&[]));
    wait_for("carol to delete", || (states(&bob) == ["deleted", "hidden", "deleted"]).then_some(()));
    assert_eq!((blob_count(&world, "carol"), blob_count(&world, "alice")), (0, all_blobs));
    assert!(fails(&carol, &["restore", "b.bmp"], 4).contains("the time to call that back is over"));

    // What was confirmed is remembered. And a file that a crash has left is deleted at the next start.
    peers.into_iter().for_each(|peer| assert_eq!(peer.end(), 0));
    let blob = world.path(&format!("bob/blobs/{}/{hash}", &hash[..2]));
    std::fs::write(&blob, bitmap(64, 48)).unwrap();
    assert_eq!((bob.names().len(), blob.exists()), (0, false));
    assert_eq!(states(&bob), ["deleted", "hidden", "deleted"]);
    bob.ok(&["add-image", "card/b.bmp"]);
    assert_eq!((bob.names().len(), blob.exists()), (1, true));
}

#[test]
fn the_trash_is_emptied_of_what_one_may_purge_and_expires_if_the_owner_says_so() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|name| world.home(name));
    for (seed, (home, name)) in (0..).zip([(&alice, "a.bmp"), (&bob, "b.bmp"), (&bob, "source.bmp")]) {
        world.image(name, seed);
        home.ok(&["add-image", name]);
    }
    bob.ok(&["filter", "source.bmp", "invert", "--as", "v.png"]);
    world.sync(&users);
    alice.ok(&["remove-image", "*.bmp", "--no-stacks"]);
    world.sync(&users);
    let emptied = bob.json(&["empty-trash", "--yes"]);
    assert_eq!((names_in(&emptied["purged"]), &emptied["left"]), (vec!["b.bmp"], &2.into()));
    assert!(bob.ok(&["empty-trash", "--yes"]).contains("nothing to purge"));
    world.sync(&users);
    assert_eq!(alice.json(&["undo"])["left"][0]["why"], "purged");
    assert_eq!(alice.names().len(), 3);
    alice.ok(&["remove-image", "*.bmp", "--no-stacks"]);

    fails(&bob, &["trash", "--expire", "30d"], 5);
    for wrong in ["30", "1m", "0s", "soon"] {
        fails(&alice, &["trash", "--expire", wrong], 2);
    }
    alice.ok(&["trash", "--expire", "30 Days"]);
    world.sync(&users);
    assert!(bob.run(&["trash"], "").err.contains("purged after 30d"));
    alice.ok(&["trash", "--expire", "1s"]);
    wait_for("the trash to expire", || {
        (names_in(&bob.json(&["trash"])["images"]) == ["source.bmp"]).then_some(())
    });
    let purge = &bob.json(&["purges"])["purges"][0];
    assert_eq!((&purge["expired"], bob.names()), (&true.into(), vec!["v.png".to_owned()]));
    alice.ok(&["trash", "--expire", "never"]);
    assert_eq!(alice.json(&["trash"])["expires_after"], Value::Null);
    let called_back = alice.json(&["purges", "--call-back", &purge["id"].as_str().unwrap()[..8]]);
    assert_eq!(names_in(&called_back["restored"]), ["a.bmp"]);
}

#[test]
fn a_purge_asks_once_and_deletes_only_what_the_question_listed() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    home.ok(&["add-image", "a.bmp"]);
    let mut alice = Person::sit(&world, "alice");
    alice.line("");
    let mut answer = |meanwhile: &dyn Fn(), keys: &str, reply: &str| {
        alice.types("/purge *.bmp\r");
        alice.until("the question", |screen| screen.text(screen.row).starts_with("Delete permanently?"));
        meanwhile();
        alice.types(keys);
        alice.above(reply);
        alice.line("");
        home.names().len()
    };
    assert_eq!(answer(&|| {}, "\r", "nothing was deleted"), 1);
    assert_eq!(
        answer(&|| drop(home.ok(&["add-image", "b.bmp"])), "yes\r", "changed while you were asked"),
        2
    );
    assert_eq!(answer(&|| {}, "Yes\r", "purged 2 files"), 0);
    assert_eq!(blob_count(&world, "alice"), 0);
}

#[test]
fn the_delay_is_a_time_with_a_unit() {
    let world = World::new();
    for (written, shown) in [("\"36 hours\"", "36h"), ("\"1 Week\"", "7d"), ("0", "0s")] {
        set_delay(&world, written);
        let settings = world.home("alice").json(&["config", "show"]);
        let setting = settings["settings"].as_array().unwrap().iter().find(|it| it["key"] == "purge_delay");
        assert_eq!(setting.unwrap()["value"], shown);
    }
    for wrong in ["7", "\"1M\"", "\"-1d\"", "true", "\"500ms\"", "\"101y\""] {
        set_delay(&world, wrong);
        assert!(
            fails(&world.home("alice"), &["config", "show"], 2).contains("is no time for purge_delay"),
            "{wrong}"
        );
    }
}

#[test]
fn a_start_deletes_whatever_is_left_of_purged_files() {
    let world = World::new();
    let alice = world.home("alice");
    alice.ok(&["register", "alice", "--password-file", "pw"]);
    alice.ok(&["create-album", "trip"]);
    let hashes = ["aa", "bb", "cc", "dd"].map(|digits| digits.repeat(32));
    let script =
        String::from_iter(hashes.iter().map(|hash| format!("/addImage {}.jpg {hash} 1\n", &hash[..2])));
    assert_eq!(alice.run(&[], &(script + "/purge *.jpg --yes\n")).code, 0);
    let [a, b, c, d] = hashes;
    let left = [format!("blobs/aa/{a}"), format!("parts/{b}.part"), format!("bad/{c}"), format!("lists/{d}")];
    let paths = left.map(|name| world.path("alice").join(name));
    for path in &paths {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, "x").unwrap();
    }
    assert_eq!(states(&alice), ["deleted"]);
    assert_eq!(paths.map(|path| path.exists()), [false; 4]);
}

#[test]
fn broken_off_uploads_go_with_a_purge() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let (alice, photo, other) = (world.home("alice"), bitmap(100, 100), bitmap(90, 100));
    std::fs::write(world.path("a.bmp"), &photo).unwrap();
    alice.ok(&["add-image", "a.bmp"]);
    let uploads = [
        ("uploads/1/IMG_1.bmp", &photo[..20_000]),
        ("gallery/uploads/2/of a guest.bmp", &photo[..100]),
        ("uploads/3/a.bmp", &b"as it was before its place was taken out"[..]),
        ("uploads/4/b.bmp", &other[..20_000]),
    ];
    let paths = uploads.map(|(name, bytes)| {
        let path = world.path("alice").join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, bytes).unwrap();
        path
    });
    alice.ok(&["purge", "a.bmp", "--yes"]);
    assert_eq!(paths.map(|path| path.exists()), [false, false, false, true]);
}

#[test]
fn a_purge_from_the_trash_takes_nothing_of_the_album_without_a_word() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("café.bmp", 1);
    alice.ok(&["add-image", "café.bmp"]);
    alice.ok(&["remove-image", "café.bmp"]);
    world.image("café.bmp", 2);
    alice.ok(&["add-image", "café.bmp"]);
    let old = alice.json(&["trash"])["images"][0]["hash"].as_str().unwrap()[..8].to_owned();
    for name in ["café.bmp", "cafe\u{301}.bmp"] {
        let told = fails(&alice, &["purge", name, "--yes"], 1);
        assert!(told.contains(&format!("{old} (in the trash")), "{told}");
    }
    assert!(!alice.ok(&["purge", &old, "--yes"]).contains("in the album"));

    alice.ok(&["add-image", "café.bmp", "--as", "twin.bmp"]);
    alice.ok(&["remove-image", "twin.bmp"]);
    assert!(fails(&alice, &["purge", "twin.bmp", "--yes"], 1).contains("café.bmp in the album"));
    assert_eq!(alice.names(), ["café.bmp"]);
    let mut person = Person::sit(&world, "alice");
    person.line("");
    person.types("/purge twin.bmp\r");
    person.above("in the album and NOT in the trash: café.bmp");
    assert!(alice.ok(&["purge", "*.bmp", "--yes"]).contains("NOT in the trash: café.bmp\n"));
}
