//! One heir continues an album twice.

use testkit::heirs::{owners, wait_for_note, wait_for_owner};
use testkit::members::{add_photo, end_all, status_of, wait_for_photo};
use testkit::{World, accounts, wait_for};

use crate::heard_news::{NO_CENTRAL, named};

#[test]
fn two_successors_of_one_heir_are_told_until_all_use_the_same() {
    let world = World::new();
    let alice = named(&world, &["alice", "bob", "carol"]);
    let [bob, carol, desk] = ["bob", "carol", "desk"].map(|name| world.home(name));

    // With the longer history, the offer of this computer comes last, although the desk's album will win.
    add_photo(&world, &bob, "hill.bmp", 1);
    add_photo(&world, &bob, "wood.bmp", 2);
    accounts::words(&world, &bob);

    // Bob's first computer never hears of the desk, and tells the central nothing.
    let alices_peer = alice.up(&[]);
    desk.ok(&["recover", "bob", "--words-file", "words", "--password-file", "pw"]);
    desk.ok(&["enter-album", "trip"]);
    wait_for_note(&desk, "over to you");
    end_all(vec![alices_peer]);
    bob.ok(&["continue-album", NO_CENTRAL[0], NO_CENTRAL[1]]);
    let second = desk.json(&["continue-album"])["albums"][0]["album_id"].as_str().unwrap().to_owned();

    let _peers = [bob.up(&[]), carol.up(&[])];
    wait_for_owner(&carol, "bob");
    add_photo(&world, &carol, "lake.bmp", 3);
    wait_for_photo(&world, "bob", 3);

    let _desk = desk.up(&[]);
    wait_for_note(&carol, "continued twice, and the other album is used by bob");
    wait_for_note(&bob, "continued twice, and the other album is used by carol");
    wait_for_note(&bob, "--by carol");

    let id = &second[..8];
    assert!(status_of(&carol).contains(&format!("enter-album {id}")));
    carol.ok(&["enter-album", id, "--yes"]);

    for home in [&bob, &carol, &desk] {
        wait_for("one album with all photos", || (home.names().len() == 3).then_some(()));
        wait_for("the end of the note", || (!status_of(home).contains("continued twice")).then_some(()));
    }
}

#[test]
fn two_commands_at_once_on_one_computer_make_one_successor() {
    let world = World::new();
    named(&world, &["alice", "bob"]);
    let bob = world.home("bob");
    let _peer = bob.up(&[]);

    let continue_album = || world.home("bob").json(&["continue-album"])["albums"][0].clone();
    let (one, other) = std::thread::scope(|scope| {
        let other = scope.spawn(continue_album);
        (continue_album(), other.join().unwrap())
    });

    assert_eq!(one["album_id"], other["album_id"]);
    assert_ne!(one["created"], other["created"]);
    assert_eq!(owners(&bob), ["bob"]);
}
