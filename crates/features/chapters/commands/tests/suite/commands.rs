//! What members type, and what the lists, the history and exports then have.

use testkit::World;
use testkit::set_ups::refused;
use testkit::stacks::run;

use crate::{add_photos, listed, says};

#[test]
fn a_title_and_a_date_may_be_typed_without_quotes() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_photos(&world, &alice, "ab");

    let refusal = alice.run(&["chapter", "Old", "days", "b"], "").err;
    assert!(refusal.contains("'Old days' b"), "{refusal}");
    let dated = alice.ok(&["set-date", "a.bmp", "--to", "3", "March", "2019", "14:30"]);
    assert!(dated.contains("2019-03-03 14:30"), "{dated}");
}

#[test]
fn chapters_are_made_filled_moved_renamed_removed_and_undone() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_photos(&world, &alice, "abcde");

    says(&alice, "chapter Hills d.bmp e.bmp --text Steep");
    says(&alice, "chapter Sea --taken 2024-07-02..2024-07-03");
    assert_eq!(listed(&alice, ""), "bcdea", "a new chapter stands by its date");
    assert_eq!([listed(&alice, "--chapter sea"), listed(&alice, "--chapter none")], ["bc", "a"]);
    assert_eq!([listed(&alice, "--sort date"), listed(&alice, "--reverse -n 2 --offset 1")], ["abcde", "ed"]);
    assert_eq!(run(&alice, "get-images")["images"][2]["chapter"], "Hills");
    assert_eq!(["search hills", "search steep"].map(|line| run(&alice, line)["total"].clone()), [2, 2]);

    let before = run(&alice, "log")["entries"][0]["id"].as_str().unwrap().to_owned();
    says(&alice, "chapter Hills --before Sea");
    says(&alice, "chapter Hills --rename Alps");
    says(&alice, "arrange a.bmp --after d.bmp");
    says(&alice, "chapter Sea --remove");
    assert_eq!([listed(&alice, ""), listed(&alice, &format!("--at {before}"))], ["daebc", "bcdea"]);
    assert_eq!(
        run(&alice, "chapter")["chapters"],
        serde_json::json!([{"title": "Alps", "text": "Steep", "photos": 3}])
    );

    let log = says(&alice, "log");
    for told in [
        "made the chapter Sea; put",
        "moved the chapter Hills",
        "renamed the chapter Hills to Alps",
        "removed the chapter Sea",
    ] {
        assert!(log.contains(told), "{told}: {log}");
    }
    assert!(says(&alice, "why a.bmp").contains("to a place in Alps"));
    assert!(says(&alice, "why b.bmp").contains("into Sea, by date, but that chapter is removed"));
    assert!(says(&alice, &format!("diff {before}")).contains("position  Alps/"));

    for _ in 0..6 {
        says(&alice, "undo");
    }
    assert_eq!(listed(&alice, ""), "abcde");
    assert_eq!(run(&alice, "get-images").get("chapters"), None);
}

#[test]
fn typed_names_keep_their_order_in_a_move_an_export_and_a_renaming() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_photos(&world, &alice, "abcd");

    says(&alice, "arrange d b.bmp c.bmp --first");
    assert_eq!(listed(&alice, ""), "dbca");
    says(&alice, "export all --as p-#");
    says(&alice, "export some c.bmp a.bmp --as p-#");

    let read = |path: &str| std::fs::read(world.path(path)).unwrap();
    for (exported, photo) in [("all/p-1", "d"), ("all/p-4", "a"), ("some/p-1", "c"), ("some/p-2", "a")] {
        assert_eq!(read(&format!("{exported}.bmp")), read(&format!("{photo}.bmp")), "{exported}");
    }

    says(&alice, "rename-image c.bmp a.bmp #");
    assert_eq!(listed(&alice, ""), "db12");
    says(&alice, "arrange * --reset");
    assert_eq!(listed(&alice, "--sort album"), "2b1d");
}

#[test]
fn a_photo_moves_with_its_files_and_keeps_its_place_in_the_trash() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    testkit::stacks::add_stacks(&world, &alice);

    assert!(says(&alice, "chapter Raw dusk.jpg").contains("put DSC_1.JPG into Raw"));
    says(&alice, "arrange single.bmp --before DSC_1.NEF");
    assert_eq!([listed(&alice, "--stacks"), listed(&alice, "--chapter Raw")], ["sDI", "sDDd"]);

    says(&alice, "remove-image --chapter Raw --yes");
    says(&alice, "restore --chapter Raw");
    assert_eq!(listed(&alice, ""), "sDDdII");
}

#[test]
fn each_subfolder_becomes_a_chapter_and_a_second_import_moves_nothing() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    for (path, seed) in ["year/day 10/a.bmp", "year/day 2/deep/b.bmp", "year/c.bmp"].into_iter().zip(1..) {
        std::fs::create_dir_all(world.path(path).parent().unwrap()).unwrap();
        world.image(path, seed);
    }

    says(&alice, "add-image year --chapters");
    assert_eq!(listed(&alice, ""), "bac");
    assert_eq!(run(&alice, "chapter")["chapters"][0]["title"], "day 2");

    says(&alice, "arrange a.bmp --before b.bmp");
    says(&alice, "add-image year --chapters");
    assert_eq!(listed(&alice, ""), "abc");
}

#[test]
fn folders_become_chapters_by_date_unless_they_are_numbered() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    let photos = [
        ("year/April/IMG_20240401_120000.bmp", 1),
        ("year/March/IMG_20240301_120000.bmp", 2),
        ("book/1 End/IMG_20241201_120000.bmp", 3),
        ("book/2 Start/IMG_20240101_120000.bmp", 4),
        ("Alone/a.bmp", 5),
    ];
    for (path, seed) in photos {
        std::fs::create_dir_all(world.path(path).parent().unwrap()).unwrap();
        world.image(path, seed);
    }
    for folder in ["year", "book", "Alone"] {
        says(&alice, &format!("add-image {folder} --chapters"));
    }

    let list = run(&alice, "chapter");
    let titles: Vec<_> =
        list["chapters"].as_array().unwrap().iter().map(|chapter| &chapter["title"]).collect();
    assert_eq!(titles, ["March", "April", "1 End", "2 Start", "Alone"]);
}

#[test]
fn a_mistake_changes_nothing_and_says_why() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add_photos(&world, &alice, "ab");
    for line in ["chapter Mallorca a.bmp", "chapter Rome", "set-role bob viewer"] {
        says(&alice, line);
    }
    world.sync(&["alice", "bob"]);
    let digest = alice.digest();

    for (line, code, told) in [
        ("chapter Malorca --first", "not_found", "Mallorca"),
        ("get-images --chapter Malorca", "not_found", "Mallorca"),
        ("chapter Rome --rename mallorca", "exists", "--chapter Rome"),
        ("chapter Rome --after rome", "usage", "itself"),
        ("chapter Paris x.bmp", "not_found", "x.bmp"),
        ("arrange --first", "usage", "no image"),
    ] {
        assert!(refused(&alice, &Vec::from_iter(line.split(' ')), code).contains(told), "{line}");
    }
    refused(&bob, &["arrange", "b.bmp", "--first"], "denied");
    assert!(says(&bob, "chapter").contains("Mallorca"));
    assert_eq!(alice.digest(), digest);
}

#[test]
fn whoever_fills_a_chapter_that_was_removed_meanwhile_is_told_just_that() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    add_photos(&world, &alice, "ab");
    says(&alice, "chapter June a.bmp");
    world.sync(&["alice", "bob"]);
    assert!(says(&bob, "info a.bmp").contains("chapter   June"));

    let before = run(&bob, "log")["entries"][0]["id"].as_str().unwrap().to_owned();
    says(&bob, "offline");
    says(&alice, "chapter June --remove");
    says(&bob, "chapter June b.bmp");
    says(&bob, "online");
    world.sync(&["alice", "bob"]);

    for line in ["log", "log --image b.bmp", "info b.bmp"] {
        assert!(says(&bob, line).contains("alice removed that chapter"), "{line}");
    }
    assert!(says(&bob, &format!("diff {before}")).contains("chapter  June  (removed)"));
}
