//! Edits of one photo that members have made apart become one edit. `../merged_edits/` tries the rule on random histories.

use serde_json::{Value, json};

use testkit::stacks::{recipe_of, run};
use testkit::terminal::Person;
use testkit::{Home, World, bitmap, wait_for};

const BOTH: [&str; 2] = ["alice", "bob"];

/// Adds `a.bmp`, and has Alice and Bob run these lines while Bob is offline.
pub(super) fn edit_apart<'a>(world: &'a World, of_alice: &[&str], of_bob: &[&str]) -> [Home<'a>; 2] {
    let [alice, bob] = BOTH.map(|name| world.home(name));
    std::fs::write(world.path("a.bmp"), bitmap(64, 48)).unwrap();
    run(&alice, "add-image a.bmp");
    world.sync(&BOTH);

    run(&bob, "offline");
    for (home, lines) in [(&alice, of_alice), (&bob, of_bob)] {
        for line in lines {
            run(home, line);
        }
    }
    run(&bob, "online");
    world.sync(&BOTH);
    [alice, bob]
}

fn merges_by(home: &Home<'_>, user: &str) -> Vec<String> {
    let log = run(home, &format!("log --by {user}"));
    let ids = log["merges"].as_array().into_iter().flatten();
    ids.map(|id| id.as_str().unwrap().to_owned()).collect()
}

#[test]
fn a_look_and_a_hidden_area_become_one_edit_that_can_be_verified_and_exported() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let lines_of_alice = ["turn a.bmp 90", "filter --all classic --show"];
    let [alice, bob] = edit_apart(&world, &lines_of_alice, &["filter a.bmp hide:8,8,20,20 --show"]);

    for home in [&alice, &bob] {
        assert_eq!(recipe_of(home, "a.bmp"), "hide:8,8,20,20+look:classic");
        assert_eq!(run(home, "verify a.hide-8-8-20-20+classic.webp")["verified"], true);
        assert_eq!(run(home, "info a.bmp")["image"]["stack"]["shows"]["turn"], 90);
        assert_eq!(run(home, "log --overruled")["entries"], json!([]));
        assert!(home.ok(&["log"]).contains("merged the edits of a.bmp: classic, 1 box"));
    }
    assert_eq!(run(&alice, "export prints --shown")["written"], 1);

    // A plain undo means Alice's own look, and takes it out of the merged edit.
    let undo = run(&alice, "undo");
    assert_eq!(undo["undone"]["did"][0]["images"][0]["recipe"], "look:classic", "{undo}");
    assert_eq!(undo["taken_out_of"], json!(["a.bmp"]), "{undo}");
    assert_eq!(recipe_of(&alice, "a.bmp"), "hide:8,8,20,20");
}

#[test]
fn edits_whose_merge_was_undone_stay_a_conflict() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let homes = edit_apart(&world, &["filter a.bmp classic --show"], &["filter a.bmp warmth:20 --show"]);

    for (home, user) in homes.iter().zip(BOTH) {
        for id in merges_by(home, user) {
            run(home, &format!("undo {id}"));
        }
    }
    world.sync(&BOTH);

    let recipe = recipe_of(&homes[0], "a.bmp");
    assert!(["look:classic", "warmth:20"].contains(&recipe.as_str()), "{recipe}");
    assert_eq!(run(&homes[0], "log --overruled")["entries"].as_array().unwrap().len(), 1);
}

#[test]
fn clashes_stay_conflicts_and_keep_the_photo_from_exports() {
    let crop = "filter a.bmp crop:0,0,30,30 --show";
    let rivals: [&[&str]; 3] = [
        &["filter a.bmp crop:10,10,30,30 --show"],
        &["filter a.bmp hide:40,32,10,10 --show"],
        &["filter a.bmp crop:10,10,30,30+vivid", "set-top --filter any"],
    ];

    for lines_of_bob in rivals {
        let world = World::new();
        let _peers = world.trip(&BOTH);
        let [alice, _] = edit_apart(&world, &[crop], lines_of_bob);

        assert_eq!(run(&alice, "log")["merges"], Value::Null, "{lines_of_bob:?}");
        let export = alice.run(&["export", "prints", "--shown"], "");
        assert_eq!(export.code, 7, "{lines_of_bob:?}");

        // The edit that the hint offers lacks its rival's cut.
        assert!(export.err.contains("keeps that out but may show what"), "{export:?}");
    }
}

#[test]
fn a_running_peer_merges_by_itself_and_says_so() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let [alice, bob] = edit_apart(&world, &[], &[]);
    let mut person = Person::sit(&world, "alice");

    run(&bob, "filter a.bmp vivid --show");
    person.above("bob edited a.bmp");

    // No command waits for the merge here, as `online` and `sync` do.
    run(&alice, "block bob");
    run(&alice, "filter a.bmp crop:0,0,30,30 --show");
    run(&bob, "filter a.bmp golden --show");
    run(&alice, "unblock bob");

    person.above("merged the edits of a.bmp");
    wait_for("the merged edit", || (recipe_of(&bob, "a.bmp") == "crop:0,0,30,30+look:golden").then_some(()));
}

#[test]
fn an_area_that_a_removed_member_has_hidden_is_merged_in_once_it_is_accepted() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let [alice, bob] = edit_apart(&world, &[], &[]);

    run(&bob, "offline");
    run(&bob, "filter a.bmp hide:8,8,20,20 --show");
    run(&alice, "remove-user bob");
    run(&alice, "add-user bob");
    run(&bob, "online");
    world.sync(&BOTH);

    // Alice has Bob's edit, but her album does not show it.
    run(&alice, "filter a.bmp classic --show");
    assert_eq!(recipe_of(&alice, "a.bmp"), "look:classic");

    run(&alice, "held accept bob");
    wait_for("the merge", || (recipe_of(&alice, "a.bmp") == "hide:8,8,20,20+look:classic").then_some(()));
}

#[test]
fn online_tells_of_the_merge_and_counts_each_edited_photo_once() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    std::fs::write(world.path("b.bmp"), bitmap(48, 64)).unwrap();
    run(&world.home("alice"), "add-image b.bmp");
    let [alice, bob] = edit_apart(&world, &[], &[]);

    run(&bob, "offline");
    run(&bob, "filter a.bmp hide:8,8,20,20 --show");

    // A rating keeps a replaced edit in the album.
    for look in ["sepia", "vivid"] {
        run(&alice, &format!("filter b.bmp {look} --show"));
        run(&alice, &format!("rate-image b.{look}.webp 5"));
    }
    run(&alice, "filter --all classic --show");

    let reply = bob.ok(&["online"]);
    assert!(reply.contains("came  alice edited 2 photos"), "{reply}");
    assert!(reply.contains(" merged the edits of "), "{reply}");
}

#[test]
fn online_lists_the_merge_that_this_computer_makes() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol"]);
    let [alice, bob] = edit_apart(&world, &[], &[]);

    // Carol passes Bob's edit on, and has no reason to merge.
    run(&alice, "offline");
    run(&alice, "filter a.bmp classic --show");
    run(&bob, "filter a.bmp hide:8,8,20,20 --show");
    world.sync(&["bob", "carol"]);
    assert_eq!(peers.remove(1).end(), 0);

    let reply = alice.ok(&["online"]);
    assert!(reply.contains("went  alice merged the edits of a.bmp"), "{reply}");
}

#[test]
fn the_removal_of_the_shown_edit_is_told_although_a_plain_version_comes_with_it() {
    let world = World::new();
    let _peers = world.trip(&BOTH);
    let [alice, bob] = edit_apart(&world, &[], &["filter a.bmp hide:8,8,20,20 --show"]);

    run(&bob, "offline");
    run(&alice, "remove-image a.hide-* --yes");
    run(&alice, "filter a.bmp invert");

    let reply = bob.ok(&["online"]);
    assert!(reply.contains("alice removed"), "{reply}");
}

#[test]
fn an_edit_that_comes_together_with_its_merge_is_told_as_an_edit() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob", "carol"]);
    let carol = world.home("carol");
    let mut person = Person::sit(&world, "carol");
    person.until("the prompt", |screen| screen.has("carol@trip"));

    run(&carol, "offline");
    edit_apart(&world, &["filter a.bmp classic --show"], &["filter a.bmp hide:8,8,20,20 --show"]);

    let reply = carol.ok(&["online"]);
    assert!(reply.contains("came  bob edited 1 photo"), "{reply}");
    person.above("bob edited");
}
