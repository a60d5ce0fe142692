//! `browse` as a person has it: on a pseudo-terminal, with keys typed and the screen read.

mod pixels;
mod restoring;

use serde_json::Value;

use crate::world::terminal::Person;
use crate::world::{World, wait_for};

/// Alice adds `0.bmp`, `1.bmp` and so on, two for each day. The browser shows them in this order.
fn add_photos(world: &World, count: u8) {
    let mut script = String::new();
    for number in 0..count {
        world.image(&format!("{number}.bmp"), number + 1);
        let taken = format!("2024-07-{}T{}:00:00", 28 - number / 2, 20 - number % 2);
        script += &format!("/addImage {number}.bmp\n/setDate {number}.bmp --to {taken}\n");
    }
    let run = world.home("alice").run(&[], &script);
    assert_eq!(run.code, 0, "{run:?}");
}

/// A browser of 80 × 24 with half blocks, for which the terminal is asked nothing.
fn browse(world: &World, home: &str, arguments: &[&str]) -> Person {
    let mut command = world.home(home).command(&[&["browse"], arguments].concat());
    Person::start(command.env("CALOTYPE_GRAPHICS", "blocks"), 80, 24)
}

fn sees(person: &mut Person, text: &str) {
    person.until(text, |screen| screen.has(text));
}

fn types_and_sees(person: &mut Person, keys: &str, text: &str) {
    person.types(keys);
    sees(person, text);
}

fn image(world: &World, name: &str) -> Value {
    world.home("alice").json(&["info", name])["image"].clone()
}

#[test]
fn photos_are_rated_removed_and_brought_back_by_single_keys() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    add_photos(&world, 8);

    let mut alice = browse(&world, "alice", &[]);
    sees(&mut alice, "1 of 8");
    sees(&mut alice, "▀▀▀▀");
    assert!(alice.screen.has("Sun 28 Jul 2024 ──") && alice.screen.has("Sat 27 Jul 2024"));

    // Nothing was done here yet, so the import is out of reach.
    types_and_sees(&mut alice, "u", "nothing more to undo here");

    // All these keys come at once.
    types_and_sees(&mut alice, "50xx", "removed 3.bmp");
    sees(&mut alice, "3 of 6");
    assert!(alice.screen.has("★★★★★") && alice.screen.has("0★"));
    types_and_sees(&mut alice, "Gu", "3 of 7");
    sees(&mut alice, "3.bmp · Sat 27 Jul 2024 19:00 · by alice");

    types_and_sees(&mut alice, "\x1b[C \x1b[C ", "2 selected");
    types_and_sees(&mut alice, "3", "rated 2 photos 3 stars");
    types_and_sees(&mut alice, "?", "/rateImage");

    // The last key before the end is not lost.
    alice.types(" gr4q");
    assert_eq!(alice.ends(), 0);
    assert!(!world.home("alice").names().contains(&"2.bmp".to_owned()));
    for (name, stars) in [("0.bmp", 4), ("1.bmp", 0), ("4.bmp", 3), ("6.bmp", 3)] {
        assert_eq!(image(&world, name)["rating"]["mine"], stars, "{name}");
    }
    assert_eq!(image(&world, "0.bmp")["turn"], 90);
}

#[test]
fn a_photo_is_found_filtered_and_looked_at_from_the_prompt() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    add_photos(&world, 3);
    world.home("alice").ok(&["caption", "2.bmp", "the harbour"]);

    let mut alice = Person::sit(&world, "alice");
    alice.line("");
    types_and_sees(&mut alice, "/show\r", "1 of 3");
    sees(&mut alice, "o or /gallery shows them sharp");
    types_and_sees(&mut alice, "/nowhere\r", "Nothing found");
    types_and_sees(&mut alice, "/harbour\r", "1 of 1");

    types_and_sees(&mut alice, "\rf", "improves a dark");
    types_and_sees(&mut alice, "jjj", "makes it darker");
    types_and_sees(&mut alice, "\r", "v shows 1 more");
    types_and_sees(&mut alice, "i", "(exposure:-0.7)");
    types_and_sees(&mut alice, "iv", "versions of 2.bmp");
    sees(&mut alice, "1 of 2");

    // Back to the picture, the hits, the album and the prompt, which gets what was typed ahead.
    alice.types("qqqq/tags\r");
    alice.until("the prompt", |screen| !screen.is_alternate() && screen.has("> /tags"));
    assert_eq!(world.home("alice").names().len(), 4);
}

#[test]
fn what_others_do_appears_at_once_and_stays_text() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    let bob = world.home("bob");

    let mut alice = browse(&world, "alice", &[]);
    sees(&mut alice, "No photos here yet");
    world.image("*.bmp", 1);
    bob.ok(&["add-image", "*.bmp"]);
    sees(&mut alice, "bob added *.bmp");
    sees(&mut alice, "▀▀▀▀");

    bob.ok(&["rate-image", "*.bmp", "4"]);
    sees(&mut alice, "★★★★");
    bob.ok(&["say", "what \u{202e}a view"]);
    sees(&mut alice, "what a view");
    assert!(!String::from_utf8_lossy(&alice.bytes).contains('\u{202e}'));

    types_and_sees(&mut alice, "clogin will hunter2secret\r", "was not sent");
    alice.types("it is\r");
    wait_for("alice's line", || bob.ok(&["chat"]).contains("alice: it is").then_some(()));
    assert!(!bob.ok(&["chat"]).contains("hunter2"));
    types_and_sees(&mut alice, "\x1b", "q quit");

    // The name of the first photo is a pattern for both.
    world.image("b.bmp", 2);
    bob.ok(&["add-image", "b.bmp"]);
    bob.ok(&["add-image", "far.jpg", &"ab".repeat(32), "100"]);
    sees(&mut alice, "3 of 3");
    sees(&mut alice, "an entry without a file");
    types_and_sees(&mut alice, "x", "removed *.bmp");
    assert_eq!(world.home("alice").names(), ["b.bmp", "far.jpg"]);
}

#[test]
fn a_viewer_is_told_why_and_keeps_the_photo_on_the_screen() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    add_photos(&world, 2);
    world.home("alice").ok(&["set-role", "bob", "viewer"]);
    world.sync(&["alice", "bob"]);

    let mut bob = browse(&world, "bob", &[]);
    sees(&mut bob, "1 of 2");
    types_and_sees(&mut bob, "x", "viewer");
    sees(&mut bob, "2 of 2");
    assert_eq!(world.home("bob").names().len(), 2);
}

#[test]
fn flags_choose_the_photos_and_mistakes_are_told_as_by_any_command() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    add_photos(&world, 5);

    let mut alice = browse(&world, "alice", &["--taken", "2024-07-27", "--reverse"]);
    sees(&mut alice, "1 of 2");
    sees(&mut alice, "3.bmp · Sat 27 Jul 2024");

    // A named photo may be removed.
    let mut alice = browse(&world, "alice", &["0.bmp", "[34].bmp"]);
    sees(&mut alice, "1 of 3");
    types_and_sees(&mut alice, "x5", "rated 3.bmp");
    types_and_sees(&mut alice, "uu", "1 of 3");

    let (text, code) = browse(&world, "alice", &["nowhere.jpg"]).last();
    assert!(code == 4 && text.contains("nowhere.jpg") && !text.contains("\x1b[?1049h"), "{text:?}");
    let (text, code) = browse(&world, "alice", &["--place", "Itally"]).last();
    assert!(code == 4 && text.contains("Itally"), "{text:?}");
    let (text, code) = browse(&world, "alice", &["--json"]).last();
    assert!(code == 2 && text.contains("prints no JSON"), "{text:?}");

    let without_terminal = world.home("alice").run(&["show"], "");
    assert!(without_terminal.code == 2 && without_terminal.err.contains("no image is named"));
}

#[test]
fn undo_leaves_what_was_done_in_another_window() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    add_photos(&world, 2);

    let mut alice = browse(&world, "alice", &[]);
    sees(&mut alice, "1 of 2");
    types_and_sees(&mut alice, "4", "rated 0.bmp");
    world.image("new.bmp", 9);
    world.home("alice").ok(&["add-image", "new.bmp"]);

    alice.types("uq");
    assert_eq!(alice.ends(), 0);
    assert!(world.home("alice").names().contains(&"new.bmp".to_owned()));
    assert_eq!(image(&world, "0.bmp")["rating"]["mine"], Value::Null);
}

#[test]
fn two_members_who_remove_one_photo_keep_its_neighbour() {
    let world = World::new();
    let _peers = world.trip(&["alice", "bob"]);
    add_photos(&world, 3);
    world.home("alice").ok(&["set-role", "bob", "curator"]);
    world.sync(&["alice", "bob"]);

    let mut alice = browse(&world, "alice", &[]);
    sees(&mut alice, "1 of 3");
    world.home("bob").ok(&["remove-image", "0.bmp"]);
    sees(&mut alice, "removed by bob");

    types_and_sees(&mut alice, "x", "bob has already removed 0.bmp");
    types_and_sees(&mut alice, "l", "1 of 2");
    assert_eq!(world.home("alice").names(), ["1.bmp", "2.bmp"]);
}

#[test]
fn the_unrated_photos_are_found_and_removed_together() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    add_photos(&world, 4);
    home.ok(&["rate-image", "0.bmp", "0"]);
    home.ok(&["filter", "0.bmp", "invert"]);

    for words in ["unrated", "unbewertet", "sin valorar", "non notées", "sem avaliação", "未评分"] {
        let found = home.ok(&["search", words]);
        assert!(found.contains("1.bmp") && !found.contains("0.bmp"), "{words}: {found}");
    }

    let mut alice = browse(&world, "alice", &[]);
    sees(&mut alice, "1 of 4");
    types_and_sees(&mut alice, "/unrated\r", "1 of 3");
    home.ok(&["rate-image", "1.bmp", "5"]);
    sees(&mut alice, "no longer in this list");

    types_and_sees(&mut alice, "ax", "Remove 2 photos for all members?");
    types_and_sees(&mut alice, "y", "removed 2 photos");
    assert!(home.names().contains(&"1.bmp".to_owned()));
    assert_eq!(home.names().len(), 3);
}

#[test]
fn a_joined_emoji_in_a_caption_stays_one() {
    const CAPTION: &str = "our 👩\u{200d}🚀";
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let home = world.home("alice");
    add_photos(&world, 1);
    home.ok(&["caption", "0.bmp", CAPTION]);

    assert!(home.ok(&["info", "0.bmp"]).contains(CAPTION));
    assert!(home.ok(&["get-images"]).contains(CAPTION));
    let mut alice = browse(&world, "alice", &[]);
    sees(&mut alice, "by alice");
    assert!(String::from_utf8_lossy(&alice.bytes).contains(CAPTION));
}

#[test]
fn an_album_is_sorted_out_by_its_ratings() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    add_photos(&world, 3);

    let mut alice = browse(&world, "alice", &["--rating", "none"]);
    sees(&mut alice, "1 of 3");
    types_and_sees(&mut alice, "152", "no longer in this list");

    let mut alice = browse(&world, "alice", &["--rating", "..2"]);
    sees(&mut alice, "1 of 2");
    types_and_sees(&mut alice, "axy", "removed 2 photos");
    sees(&mut alice, "No photo matches");
    assert_eq!(world.home("alice").names(), ["1.bmp"]);
}
