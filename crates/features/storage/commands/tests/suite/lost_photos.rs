//! Photos of which there is no copy, or no second one: what people are told, and when they are not alarmed.

use testkit::{Home, World, bitmap, wait_for};

fn add_lake(world: &World, home: &Home<'_>) {
    std::fs::write(world.path("lake.bmp"), bitmap(400, 400)).unwrap();
    home.ok(&["add-image", "lake.bmp"]);
}

fn wait_for_copies(home: &Home<'_>, copies: u64) {
    wait_for("the count", || (home.json(&["get-images"])["images"][0]["copies"] == copies).then_some(()));
}

fn is_lost(home: &Home<'_>) -> bool {
    home.ok(&["status"]).starts_with("LOST")
}

#[test]
fn a_photo_is_lost_once_its_adder_has_said_no_and_until_it_is_added_again() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob", "carol"]);
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|name| world.home(name));
    alice.ok(&["storage", "copies", "1"]);
    alice.ok(&["storage", "keep", "previews"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    add_lake(&world, &bob);
    wait_for_copies(&alice, 1);
    assert_eq!(peers.pop().unwrap().end(), 0);

    // Carol hears of the photo from Alice, who does not have it.
    peers.push(carol.up(&[]));
    world.sync(&["alice", "carol"]);
    assert!(!is_lost(&alice) && !is_lost(&carol));
    assert!(carol.ok(&["status"]).contains("no copy known of 1 file"));

    let hash = blake3::hash(&bitmap(400, 400)).to_hex();
    std::fs::remove_file(world.path(&format!("bob/blobs/{}/{hash}", &hash[..2]))).unwrap();
    peers.push(bob.up(&[]));
    wait_for("all to know", || [&alice, &bob, &carol].into_iter().all(is_lost).then_some(()));
    assert_eq!(alice.json(&["status"])["lost"][0]["names"][0], "lake.bmp");
    for command in [&["get-images"][..], &["info", "lake.bmp"], &["holders"]] {
        assert!(alice.ok(command).contains("lost: no member"), "{command:?}");
    }
    assert!(carol.run(&["save", "lake.bmp", "out.bmp"], "").err.contains("it is lost"));

    add_lake(&world, &bob);
    wait_for_copies(&alice, 2);
    assert!(!is_lost(&alice));
}

#[test]
fn an_own_photo_is_not_lost_if_a_machine_that_is_off_may_have_got_it_from_a_third() {
    let world = World::new();
    let mut peers = world.trip(&["bob", "alice", "carol"]);
    let [alice, bob, carol] = ["alice", "bob", "carol"].map(|name| world.home(name));
    assert_eq!(peers.pop().unwrap().end(), 0);
    add_lake(&world, &alice);
    wait_for_copies(&alice, 2);
    alice.ok(&["free-space", "--yes"]);
    wait_for_copies(&bob, 1);
    assert_eq!(peers.pop().unwrap().end(), 0);
    let carols = carol.up(&[]);
    wait_for_copies(&bob, 2);
    bob.ok(&["free-space", "--yes"]);
    assert_eq!(carols.end(), 0);

    let _alices = alice.up(&[]);
    wait_for_copies(&alice, 0);
    assert!(!is_lost(&alice) && alice.ok(&["get-images"]).contains("on no known computer"));
    assert_eq!(peers.pop().unwrap().end(), 0);
    assert!(!is_lost(&alice));
}

#[test]
fn calling_back_the_purge_of_an_only_copy_does_not_claim_to_bring_it_back() {
    let world = World::new();
    let mut peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");
    world.image("safe.bmp", 1);
    alice.ok(&["add-image", "safe.bmp"]);
    wait_for_copies(&alice, 2);
    alice.ok(&["purge", "safe.bmp", "--yes"]);
    world.sync(&["alice", "bob"]);
    assert_eq!(peers.pop().unwrap().end(), 0);
    assert!(alice.ok(&["undo"]).contains("brought back safe.bmp") && !is_lost(&alice));

    add_lake(&world, &alice);
    for call_back in [&["undo"][..], &["restore", "lake.bmp"]] {
        assert!(alice.run(&["purge", "lake.bmp", "--yes"], "").err.contains("cannot bring that back"));
        let run = alice.run(call_back, "");
        let told = run.out + &run.err;
        assert!(told.contains("no member has the original: lake.bmp"), "{told}");
        assert!(["brought back", "restored", "coming"].iter().all(|claim| !told.contains(claim)), "{told}");
        assert!(is_lost(&alice));
    }
    alice.ok(&["remove-image", "lake.bmp"]);
    alice.ok(&["empty-trash", "--yes"]);
    assert!(alice.ok(&["undo"]).contains("no member has the original: lake.bmp"));
}

#[test]
fn one_copy_fails_while_the_others_keep_only_previews() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let (alice, bob) = (world.home("alice"), world.home("bob"));
    let one_copy = |timeout| alice.run(&["sync", "--one-copy", "--timeout", timeout], "").code;
    bob.ok(&["storage", "keep", "previews"]);
    add_lake(&world, &alice);
    assert!(alice.ok(&["sync"]).contains("not with other members yet"));
    assert_eq!(one_copy("1s"), 7);

    alice.ok(&["purge", "lake.bmp", "--yes"]);
    assert!(!alice.ok(&["undo"]).contains("brought back"));
    wait_for("bob's answer", || is_lost(&alice).then_some(()));
    assert_eq!(one_copy("30s"), 7);

    add_lake(&world, &alice);
    bob.ok(&["pin", "lake.bmp"]);
    assert_eq!(one_copy("30s"), 0);

    alice.ok(&["create-album", "alone"]);
    world.image("own.bmp", 1);
    alice.ok(&["add-image", "own.bmp"]);
    assert_eq!(one_copy("100ms"), 6);
}

#[test]
fn one_copy_fails_while_the_other_member_is_on_this_computer() {
    let world = World::on_one_computer();
    let _peers = world.trip(&["alice", "bob"]);
    let alice = world.home("alice");

    add_lake(&world, &alice);
    let sync = alice.run(&["sync", "--one-copy"], "");
    assert!(sync.code == 7 && sync.err.contains("a home on this computer does not count"), "{sync:?}");
}
