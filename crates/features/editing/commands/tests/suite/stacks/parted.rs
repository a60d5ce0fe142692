//! The film of an edited Live Photo shows what the edit leaves out. It stays away from outsiders also when its photo is gone.

use super::{album, names_in};
use testkit::World;
use testkit::stacks::write_shot;

#[test]
fn the_film_of_a_purged_edited_photo_is_withheld_also_in_a_successor() {
    let world = World::new();
    let _bob_up = world.up("bob", &["--register"]);
    let (alice, bob) = (album(&world), world.home("bob"));
    for (name, year) in [("IMG_1.JPG", 2021), ("IMG_1.MOV", 2021), ("IMG_2.JPG", 2022), ("IMG_2.MOV", 2022)] {
        write_shot(&world, &format!("card/{name}"), year);
    }
    alice.ok(&["add-image", "card"]);
    alice.ok(&["filter", "IMG_1.JPG", "crop:0,0,4,4", "--as", "cropped.jpg"]);
    alice.ok(&["set-top", "cropped.jpg"]);
    alice.ok(&["purge", "IMG_1.JPG", "IMG_2.JPG", "--no-stacks", "--yes"]);
    assert_eq!(alice.names(), ["IMG_1.MOV", "IMG_2.MOV"]);
    assert_eq!(names_in(&alice.json(&["guest-link"])["withheld"]), ["IMG_1.MOV"]);

    let _alice_up = alice.up(&[]);
    alice.ok(&["add-user", "bob"]);
    bob.ok(&["enter-album", "trip"]);
    world.sync(&["alice", "bob"]);
    bob.ok(&["continue-album", "--yes"]);
    assert_eq!(names_in(&bob.json(&["guest-link"])["withheld"]), ["IMG_1.MOV"]);
}
