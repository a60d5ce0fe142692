//! Removing a member, or revoking a device, that has the only copy of a photo.

use serde_json::{Value, json};

use testkit::accounts::{recover, words};
use testkit::terminal::Person;
use testkit::{Home, World, bitmap, wait_for};

/// `holder` adds three photos. Alice fetches only here.bmp, and removes old.bmp.
fn leave_originals_at(world: &World, holder: &str) {
    let alice = world.home("alice");
    alice.ok(&["storage", "copies", "1"]);
    alice.ok(&["storage", "keep", "previews"]);
    for (name, height) in [("here.bmp", 400), ("lake.bmp", 401), ("old.bmp", 402)] {
        std::fs::write(world.path(name), bitmap(400, height)).unwrap();
        world.home(holder).ok(&["add-image", name]);
    }
    world.sync(&[holder, "alice"]);
    alice.ok(&["pin", "here.bmp"]);
    wait_for_copies(&alice, &[2, 1, 1]);
    alice.ok(&["remove-image", "old.bmp"]);
}

fn wait_for_copies(home: &Home<'_>, copies: &[u64]) {
    wait_for("the copies to be counted", || {
        let list = home.json(&["get-images", "--sort", "name"]);
        let counts = list["images"].as_array().unwrap().iter().map(|image| image["copies"].as_u64().unwrap());
        (counts.collect::<Vec<_>>() == copies).then_some(())
    });
}

fn answer(person: &mut Person, question: &str, keys: &str) {
    person.until(question, |screen| screen.has(question));
    person.types(keys);
}

fn assert_has_lake(world: &World) {
    world.home("alice").ok(&["save", "lake.bmp", "saved.bmp"]);
    assert!(std::fs::read(world.path("saved.bmp")).unwrap() == bitmap(400, 401));
}

#[test]
fn a_script_removes_the_last_holder_only_with_yes_which_fetches_first() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob", "carol"]);
    let (alice, carol) = (world.home("alice"), world.home("carol"));
    carol.ok(&["storage", "keep", "previews"]);
    leave_originals_at(&world, "bob");
    world.sync(&["alice", "carol"]);
    carol.ok(&["pin", "lake.bmp"]);
    wait_for_copies(&alice, &[2, 2]);

    let digest = alice.digest();
    let unasked = alice.run(&["remove-user", "bob"], "");
    assert!(
        unasked.code == 2 && unasked.err.contains("old.bmp") && unasked.err.contains("--yes"),
        "{unasked:?}"
    );
    assert_eq!(alice.digest(), digest);

    // Nobody sends what is in the trash.
    let run = alice.run(&["remove-user", "bob", "--json", "--yes"], "");
    assert!(run.code == 0 && run.err.starts_with("warning: "), "{run:?}");
    assert_eq!(serde_json::from_str::<Value>(&run.out).unwrap()["last_copies"], json!(["old.bmp"]));

    assert_eq!(alice.run(&["remove-user", "carol"], "").code, 2);
    assert_eq!(alice.json(&["remove-user", "carol", "--yes"])["last_copies"], json!([]));
    assert_has_lake(&world);
}

#[test]
fn a_person_fetches_the_last_copies_before_the_removal_or_gives_it_up() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    leave_originals_at(&world, "bob");
    let remove = || Person::start(&alice.command(&["remove-user", "bob"]), 120, 40);
    let digest = alice.digest();

    let mut person = remove();
    person.above("except at bob: lake.bmp and old.bmp");
    answer(&mut person, "Fetch and pin 1 file", "\x03");
    assert_eq!(person.ends(), 130);
    let mut person = remove();
    answer(&mut person, "Fetch and pin 1 file", "n\r");
    answer(&mut person, "Go on without them?", "\r");
    assert_eq!((person.ends(), alice.digest()), (130, digest));

    alice.ok(&["restore", "old.bmp"]);
    world.sync(&["alice", "bob"]);
    wait_for_copies(&alice, &[2, 1, 1]);
    let mut person = remove();
    answer(&mut person, "Fetch and pin 2 files", "\r");
    let (said, code) = person.last();
    assert!(code == 0 && said.contains("no longer a member") && !said.contains("warning"), "{said}");
    assert_has_lake(&world);
}

#[test]
fn a_revocation_fetches_what_it_can_and_names_the_rest() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    words(&world, &alice);
    let laptop = recover(&world, "laptop");
    let _laptop = laptop.up(&[]);
    laptop.ok(&["enter-album", "trip"]);
    leave_originals_at(&world, "laptop");

    let revoke = alice.command(&["revoke-device", "laptop", "--password-file", "pw", "--json"]);
    let mut person = Person::start(&revoke, 120, 40);
    answer(&mut person, "Revoke laptop?", "yes\r");
    answer(&mut person, "Fetch and pin 1 file", "y\r");
    answer(&mut person, "Go on without them?", "yes\r");
    let (said, code) = person.last();
    assert!(code == 0 && said.contains(r#""last_copies":["old.bmp"]"#), "{said}");
    assert!(said.contains("warning: no copy of 1 file is known except at laptop: old.bmp"), "{said}");
    assert_has_lake(&world);
}
