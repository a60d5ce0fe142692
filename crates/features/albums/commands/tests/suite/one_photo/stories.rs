//! Single stories about undo, the trash, the history, favourites and captions.

use testkit::World;
use testkit::set_ups::refused;
use testkit::stacks::add_stacks;

use super::{json, names, says, words};

#[test]
fn undo_takes_back_a_copy_to_a_shared_album_and_only_its_author_finds_it_in_the_trash() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    says(&alice, "create-album camera");
    add_stacks(&world, &alice);
    says(&alice, "copy-image DSC_1.JPG --to trip");

    assert!(says(&alice, "undo").contains("in trip"));
    assert_eq!(names(&alice, "get-images --stacks --album camera").len(), 3);
    says(&alice, "enter-album trip");
    world.sync(&["alice", "bob"]);

    assert_eq!(json(&alice, "trash --all-albums")["removed"], 1);
    for line in ["trash", "trash --all-albums", "get-images"] {
        assert!(!says(&bob, line).contains("DSC_1"), "{line}");
    }
    assert!(says(&alice, "storage").contains("  trash") && !says(&bob, "storage").contains("  trash"));
}

#[test]
fn undo_goes_back_through_all_albums_unless_one_is_named() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    world.image("x.bmp", 101);
    for line in [
        "create-album small", "add-image x.bmp", "tag one * --album trip", "tag two x.bmp",
        "tag three * --album trip",
    ] {
        says(&alice, line);
    }

    assert!(says(&alice, "undo --album small").contains("two"));
    assert!(says(&alice, "undo").contains("three"));
    assert!(says(&alice, "undo").contains("one"));
    assert!(says(&alice, "undo").contains("x.bmp"));

    // The import into trip came before the album was made.
    assert!(refused(&alice, &["undo"], "not_found").contains("made, joined or quit an album"));
    assert_eq!(names(&alice, "get-images --album trip").len(), 3);
}

#[test]
fn every_count_is_of_photos_and_the_trash_counts_no_replaced_edit() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_stacks(&world, &alice);

    says(&alice, "filter DSC_1.JPG IMG_1.JPG look:golden --show");
    assert!(says(&alice, "log -n 1").contains("edited DSC_1.JPG and IMG_1.JPG"));
    says(&alice, "undo");
    assert!(says(&alice, "log -n 1").contains("took back the edit of DSC_1.JPG and IMG_1.JPG"));

    for line in ["list", "enter-album trip", "members", "status"] {
        assert!(says(&alice, line).contains("3 photos"), "{line}");
    }

    says(&alice, "filter DSC_1.JPG look:golden --show");
    for line in [
        "create-album other",
        "enter-album trip",
        "copy-image DSC_1.JPG --to other",
        "remove-image DSC_1.JPG",
    ] {
        assert!(!says(&alice, line).contains("golden"), "{line}");
    }

    assert_eq!(json(&alice, "trash --all-albums")["removed"], 1);
}

#[test]
fn no_reply_names_a_version_that_goes_with_its_photo_even_after_it_has_left() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    says(&alice, "create-album other");
    says(&alice, "enter-album trip");
    says(&alice, "tag old a.bmp");
    says(&alice, "filter a.bmp invert --show");

    for line in [
        "untag old a.bmp", "tag best a.bmp", "move-image a.bmp --to other", "undo", "log --album other",
        "remove-image a.bmp", "restore a.bmp", "remove-image a.bmp",
    ] {
        let reply = says(&alice, line);
        assert!(reply.contains("a.bmp") && !reply.contains("a.invert"), "{line}: {reply}");
    }

    assert!(says(&alice, "empty-trash --yes").contains("from trip: a.bmp\n"));
    for line in ["log -n 1", "purges"] {
        let reply = says(&alice, line);
        assert!(reply.contains("purged a.bmp") && !reply.contains("a.invert"), "{line}: {reply}");
    }
}

#[test]
fn taking_a_look_off_removes_no_photo() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    says(&alice, "filter a.bmp b.bmp look:golden --show");
    says(&alice, "filter a.bmp b.bmp look:golden,0 --show");

    assert!(says(&alice, "log -n 1").contains("took the look off a.bmp and b.bmp"));
    assert_eq!(json(&alice, "trash --all-albums")["removed"], 0);
}

#[test]
fn a_timeline_of_files_says_so() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    says(&alice, "filter a.bmp invert");

    let (files, photos) = (says(&alice, "timeline"), says(&alice, "timeline --stacks"));
    assert!(files.contains("none    4") && files.contains("these are files"), "{files}");
    assert!(photos.contains("none    3") && !photos.contains("files"), "{photos}");
}

#[test]
fn a_move_into_an_album_with_its_own_edit_keeps_both_edits() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    for line in [
        "create-album other",
        "copy-image a.bmp --to other --album trip",
        "filter a.bmp sepia --show",
        "enter-album trip",
        "filter a.bmp invert --show",
        "move-image a.bmp --to other",
    ] {
        says(&alice, line);
    }
    let shown_in = |album: &str| {
        let list = json(&alice, &format!("get-images --stacks --name a.bmp --album {album}"));
        list["images"][0]["stack"]["shows"]["name"].clone()
    };

    assert_eq!(names(&alice, "get-images --album other"), ["a.bmp", "a.invert.webp", "a.sepia.webp"]);
    assert_eq!(shown_in("other"), "a.sepia.webp");

    says(&alice, "undo");
    assert_eq!(shown_in("trip"), "a.invert.webp");
}

#[test]
fn favourites_are_your_own_and_outlast_one_of_their_albums() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    for (seed, name) in (1..).zip(["a.bmp", "b.bmp"]) {
        testkit::members::add_photo(&world, &alice, name, seed);
    }
    for line in ["create-album camera", "add-image a.bmp", "enter-album trip", "rate-image a.bmp 5"] {
        says(&alice, line);
    }
    world.sync(&["alice", "bob"]);
    says(&bob, "rate-image a.bmp 1");
    says(&bob, "rate-image b.bmp 5");
    world.sync(&["bob", "alice"]);

    for search in ["favourites", "5 stars by me"] {
        assert_eq!(names(&alice, &format!("search {search}")), ["a.bmp"]);
        assert_eq!(names(&bob, &format!("search {search}")), ["b.bmp"]);
    }
    assert_eq!(names(&alice, "search 4 stars by bob"), ["b.bmp"]);

    says(&alice, "remove-image a.bmp");
    assert_eq!(names(&alice, "search favourites --all-albums"), ["a.bmp"]);
    says(&alice, "rate-image a.bmp none --all-albums");
    assert_eq!(
        json(&alice, "search a.bmp --all-albums")["images"][0]["rating"]["mine"],
        serde_json::Value::Null
    );
}

#[test]
fn a_caption_for_many_asks_before_it_replaces_the_caption_of_one() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_stacks(&world, &alice);
    says(&alice, "caption DSC_1.JPG Grandma");

    for flag in ["--album=trip", "--all-albums"] {
        let asked = alice.run(&words(&format!("caption * Picnic {flag}")), "");
        assert!(asked.code != 0 && asked.err.contains("replace the caption of 1 photo"), "{asked:?}");
    }

    alice.ok(&["caption", "*", "Picnic", "--match", "no caption"]);
    assert_eq!(names(&alice, "search Picnic --stacks"), ["IMG_1.JPG", "single.bmp"]);
    says(&alice, "caption * Hike --yes");
    assert_eq!(names(&alice, "search Hike --stacks").len(), 3);
}

#[test]
fn a_shift_in_all_albums_asks_before_it_tells_a_private_date() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    testkit::members::add_photo(&world, &alice, "a.bmp", 1);
    for line in ["create-album camera", "add-image a.bmp", "set-date a.bmp --to 2001-02-03T04:05"] {
        says(&alice, line);
    }

    let shift = "set-date a.bmp --shift 1h --all-albums";
    let asked = alice.run(&words(shift), "");
    assert!(asked.code != 0 && asked.err.contains("tell the members of trip"), "{asked:?}");

    let reply = says(&alice, &format!("{shift} --yes"));
    assert!(
        reply.contains("changed the date of 1 photo") && reply.contains("trip: 1 photo, shared with bob"),
        "{reply}"
    );

    // Now both albums have one date.
    says(&alice, shift);
}

#[test]
fn a_change_after_one_from_a_wrong_clock_wins_and_is_logged_when_it_was_made() {
    let world = World::new();
    let alice = testkit::set_ups::album(&world);
    let a_year = std::time::Duration::from_hours(365 * 24);
    world.image("x.bmp", 101);
    says(&alice, "add-image x.bmp");
    says(&world.home("alice").later(a_year), "caption x.bmp early");
    let wrong_time = json(&alice, "log -n 1")["entries"][0].clone();

    says(&alice, "caption x.bmp late");
    assert_eq!(names(&alice, "search late"), ["x.bmp"]);
    let entry = &json(&alice, "log -n 1")["entries"][0];
    assert!(
        entry["at"].is_null() && entry["seen"].as_str().unwrap() < wrong_time["at"].as_str().unwrap(),
        "{entry}"
    );
}
