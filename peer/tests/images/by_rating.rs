//! `--rating`, which is also the example of a flag that was added to released commands.

use crate::world::terminal::Person;
use crate::world::{Home, World};

fn selected(home: &Home<'_>, flags: &str) -> String {
    let words: Vec<&str> = ["get-images", "--sort", "name"].into_iter().chain(flags.split(' ')).collect();
    let list = home.json(&words);
    let names = list["images"].as_array().unwrap().iter().map(|image| image["name"].as_str().unwrap());
    names.collect::<Vec<_>>().join(" ")
}

#[test]
fn poor_and_unrated_photos_are_chosen_but_no_part_of_a_good_one() {
    let world = World::new();
    let _nodes = world.trip(&["alice"]);
    let alice = world.home("alice");
    for (seed, name) in (1..).zip(["a.bmp", "b.bmp", "c.bmp", "d.bmp", "e.bmp"]) {
        world.image(name, seed);
        alice.ok(&["add-image", name]);
    }
    alice.ok(&["filter", "c.bmp", "sepia", "--as", "c2.png"]);
    alice.ok(&["filter", "e.bmp", "sepia", "--as", "e2.png"]);
    for (name, stars) in [("a.bmp", "0"), ("b.bmp", "2"), ("c2.png", "5"), ("e.bmp", "1"), ("e2.png", "4")] {
        alice.ok(&["rate-image", name, stars]);
    }

    assert_eq!(selected(&alice, "--rating ..2"), "a.bmp b.bmp");
    assert_eq!(selected(&alice, "--rating 4.."), "c2.png e2.png");
    assert_eq!(selected(&alice, "--rating 2 --all-albums"), "b.bmp");
    assert_eq!(selected(&alice, "--rating none"), "d.bmp");
    assert_eq!(selected(&alice, "--rating ..2 --name b*"), "b.bmp");

    assert_eq!(alice.run(&[], "/removeImage --rating ..2\n/removeImage --rating none").code, 0);
    alice.ok(&["restore", "--rating", "2"]);
    assert_eq!(selected(&alice, "--name *"), "b.bmp c.bmp c2.png e.bmp e2.png");

    let run = alice.run(&["get-images", "--rating", "2", "--min-rating", "1"], "");
    assert!(run.code == 2 && run.err.contains("--min-rating"), "{run:?}");

    let mut person = Person::sit(&world, "alice");
    person.until("the prompt", |screen| screen.has("alice@trip"));
    person.types("/getImages --rating 4.. --limit 1\r");
    person.until("the first page", |screen| screen.has("c2.png") && screen.has("Next: /more"));
    person.types("/more\r");
    person.until("the next page", |screen| screen.has("e2.png"));
}
