//! What was removed stays removed, until somebody who has a say in it brings it back.

use std::process::Stdio;
use std::time::SystemTime;

use serde_json::Value;
use testkit::{Home, Up, World, bmp, wait_for};

const ALL: [&str; 3] = ["alice", "bob", "carol"];

/// Runs a command that the user has no right to, and returns what they are told.
fn denied(home: &Home<'_>, args: &[&str]) -> String {
    let run = home.run(args, "");
    assert_eq!(run.code, 5, "{args:?}: {run:?}");
    run.err
}

/// Alice owns the album, Bob took the photo, and Carol is another contributor.
#[test]
fn an_image_is_restored_by_who_added_or_removed_it_and_by_curators() {
    let world = World::new();
    let mut peers = world.trip(&ALL);
    let [alice, bob, carol] = ALL.map(|name| world.home(name));
    world.image("b.bmp", 1);
    world.image("c.bmp", 2);
    for (home, name) in [(&bob, "b.bmp"), (&carol, "c.bmp")] {
        home.ok(&["add-image", name]);
        home.ok(&["remove-image", name]);
    }
    world.sync(&ALL);
    let told = denied(&carol, &["restore", "b.bmp"]);
    assert!(told.contains("only who added b.bmp (bob)") && told.contains("ask bob or alice"), "{told}");
    assert!(denied(&carol, &["restore", "*"]).contains("you cannot restore 1 of these 2"));
    assert_eq!(carol.names(), [""; 0], "all or none");

    // The owner brings it back. It is still Bob's photo, also after a restart, but only her entry.
    assert_eq!(alice.json(&["restore", "b.bmp"])["restored"][0]["author"], "bob");
    world.sync(&ALL);
    assert_eq!(peers.pop().unwrap().end(), 0);
    peers.push(carol.up(&[]));
    for list in ["get-images", "get-metadata"] {
        let image = &carol.json(&[list, "--by", "bob"])["images"][0];
        assert_eq!((&image["author"], &image["restored_by"]), (&"bob".into(), &"alice".into()), "{image}");
        assert!(carol.ok(&[list]).contains("restored by alice"));
    }
    let told = denied(&bob, &["remove-image", "b.bmp"]);
    assert!(told.contains("you added b.bmp, but alice restored it") && told.contains("ask alice"), "{told}");

    // Carol removes it while she is a curator. That lets her restore it later, and then it is her entry.
    alice.ok(&["set-role", "carol", "curator"]);
    world.sync(&ALL);
    carol.ok(&["remove-image", "b.bmp"]);
    let removal = carol.json(&["trash"])["images"][0]["removal"].as_str().unwrap().to_owned();
    world.sync(&ALL);
    alice.ok(&["set-role", "carol", "contributor"]);
    world.sync(&ALL);
    carol.ok(&["restore", "b.bmp"]);
    carol.ok(&["undo"]);
    world.sync(&ALL);

    // Bob restores what he took, and can remove it again. Carol's old removal gives her no way around that.
    assert_eq!(bob.json(&["trash"])["images"][0]["author"], "bob");
    assert_eq!(bob.json(&["restore", "b.bmp"])["restored"][0]["restored_by"], Value::Null);
    bob.ok(&["remove-image", "b.bmp"]);
    world.sync(&ALL);
    denied(&carol, &["restore", "b.bmp"]);
    assert_eq!(carol.json(&["undo", &removal])["left"][0]["why"], "unwanted");
    assert_eq!(carol.names(), [""; 0]);
}

/// Bob's folder is watched. He removes one photo and Alice another; then their files move about.
#[test]
fn a_removed_image_stays_removed_when_its_watched_file_moves() {
    let world = World::with_processes();
    let users = ["alice", "bob"];
    let mut peers = world.trip(&users);
    let [alice, bob] = users.map(|name| world.home(name));
    std::fs::create_dir_all(world.path("phone/june")).unwrap();
    for (path, seed) in [("stays.bmp", 1), ("touched.bmp", 2), ("moved.bmp", 3), ("june/in.bmp", 4)] {
        world.image(&format!("phone/{path}"), seed);
    }
    let watch = || {
        let log = std::fs::File::create(world.path("log")).unwrap();
        Up::not_ready(
            bob.command(&["watch-folder", "phone", "--yes"])
                .stdout(Stdio::null())
                .stderr(log)
                .spawn()
                .unwrap(),
        )
    };
    let watching = watch();
    wait_for("all four", || (alice.names().len() == 4).then_some(()));
    bob.ok(&["remove-image", "touched.bmp"]);
    alice.ok(&["remove-image", "moved.bmp", "in.bmp"]);
    world.sync(&users);
    let wait_until_left_out = |paths: &[&str]| {
        wait_for("the files to be looked at", || {
            assert_eq!(bob.names(), ["stays.bmp"]);
            let log = std::fs::read_to_string(world.path("log")).unwrap();
            paths.iter().all(|path| log.contains(&format!("phone/{path}; calotype restore"))).then_some(())
        })
    };
    let touched = std::fs::File::options().write(true).open(world.path("phone/touched.bmp")).unwrap();
    touched.set_modified(SystemTime::UNIX_EPOCH).unwrap();
    std::fs::rename(world.path("phone/moved.bmp"), world.path("phone/june/other.bmp")).unwrap();
    wait_until_left_out(&["touched.bmp", "june/other.bmp"]);

    watching.kill();
    assert_eq!(peers.pop().unwrap().end(), 0);
    std::fs::rename(world.path("phone/june"), world.path("phone/july")).unwrap();
    peers.push(bob.up(&[]));
    let _watching = watch();
    wait_until_left_out(&["july/in.bmp", "july/other.bmp"]);
}

#[test]
fn a_folder_is_added_without_removed_images_and_a_named_file_is_added() {
    let world = World::new();
    let users = ["alice", "bob"];
    let _peers = world.trip(&users);
    let [alice, bob] = users.map(|name| world.home(name));
    std::fs::create_dir(world.path("card")).unwrap();
    std::fs::write(world.path("card/a.bmp"), bmp(1)).unwrap();
    std::fs::write(world.path("card/b.bmp"), bmp(2)).unwrap();
    // An import that was taken back can be done again.
    alice.ok(&["add-image", "card"]);
    alice.ok(&["undo"]);
    alice.ok(&["add-image", "card"]);
    alice.ok(&["remove-image", "b.bmp"]);

    let run = alice.run(&["add-image", "card"], "");
    assert!(run.code == 0 && run.out.contains("1 left out as removed"), "{run:?}");
    assert!(run.err.contains("card/b.bmp; calotype restore b.bmp brings it back"), "{run:?}");
    world.sync(&users);
    // Bob may not restore it, so he is told the other way.
    assert_eq!(bob.json(&["add-image", "card"])["removed"][0]["removed_by"], "alice");
    let run = bob.run(&["add-image", "card"], "");
    assert!(
        run.err.contains("as alice removed it") && run.err.contains("card/b.bmp adds it again"),
        "{run:?}"
    );
    assert_eq!(bob.names(), ["a.bmp"]);
    bob.ok(&["add-image", "card/b.bmp"]);
    assert_eq!(bob.names(), ["a.bmp", "b.bmp"]);
    assert_eq!(bob.json(&["add-image", "card"])["already"].as_array().unwrap().len(), 2);
}
