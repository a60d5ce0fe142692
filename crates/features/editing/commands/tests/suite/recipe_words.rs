//! Recipes as people type them, and lengths that grow with the photo. `filters::vocabulary` has the table of spellings.

use std::fs;

use testkit::set_ups::album;
use testkit::{Home, World, bitmap};

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// Adds `wide.bmp`, whose long side is that of a phone's photo, and the small `small.bmp`.
fn add_photos(world: &World, home: &Home<'_>) {
    fs::write(world.path("wide.bmp"), bitmap(4000, 30)).unwrap();
    fs::write(world.path("small.bmp"), bitmap(40, 30)).unwrap();
    home.ok(&words("add-image wide.bmp small.bmp"));
}

fn recipe_of(home: &Home<'_>, line: &str) -> String {
    home.json(&words(line))["image"]["recipe"].as_str().unwrap().to_owned()
}

#[test]
fn the_recipe_begins_at_the_first_word_that_names_no_image() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_photos(&world, &alice);

    for (typed, stored) in [
        ("sepia + vignette", "look:sepia+vignette:50"),
        ("brightness +20", "lightness:20"),
        ("contrast -20% then rotate left", "contrast:-20+rotate:270"),
        ("white balance", "balance"),
        ("black and white", "grayscale"),
        ("crop square", "crop:5,0,30,30"),
        ("resize 50%", "resize:20"),
        ("enhance 40%", "enhance:40"),
    ] {
        assert_eq!(recipe_of(&alice, &format!("filter small.bmp {typed}")), stored);
        assert_eq!(alice.json(&words(&format!("apply --force small.bmp out.png {typed}")))["recipe"], stored);
        assert_eq!(alice.json(&words(&format!("preview small.bmp {typed}")))["recipe"], stored);
    }

    for (typed, expected) in [
        ("rotate sideways", "rotate: angle \"sideways\""),
        ("brightness 999 sepia", "brightness: n 999 is out of range"),
        ("sepai and blur", "calotype filter small.bmp sepia+blur"),
        ("other sepia", "no image"),
        ("text hello", "unknown filter \"text\"\nhint: calotype filters lists"),
        ("border 10", "unknown filter \"border\"\nhint: calotype filters lists"),
        ("sepia out.jpg", "calotype filter small.bmp sepia --as out.jpg"),
        ("-colorspace Gray", "calotype filter small.bmp grayscale"),
    ] {
        let run = alice.run(&words(&format!("filter small.bmp {typed}")), "");
        assert!(run.code != 0 && run.err.contains(expected), "{typed}: {run:?}");
    }

    // `wave` is a style too.
    world.image("wave.bmp", 1);
    alice.ok(&words("add-image wave.bmp"));
    let both = alice.json(&words("filter small.bmp wave invert edges"));
    assert_eq!(both["recipe"], "invert+edges");
    assert_eq!(both["made"].as_array().unwrap().len(), 2);
}

#[test]
fn the_filters_of_a_photo_are_one_sheet_that_fits_the_screen() {
    let world = World::new();
    let home = album(&world);
    add_photos(&world, &home);

    let sheet = home.ok(&["filters", "small.bmp"]);
    assert!(sheet.lines().count() <= 21 && sheet.lines().all(|line| line.len() <= 80), "{sheet}");
    assert!(
        sheet.ends_with("\nsepia               black and white     cartoon             pencil\n"),
        "{sheet}"
    );

    // Each picture has a place of 20 columns, and a line of shades has no letters.
    let first_row: Vec<&str> = sheet.lines().take_while(|line| !line.contains("enhance")).collect();
    let picture_at = |start: usize| -> Vec<String> {
        first_row.iter().map(|line| format!("{line:80}")[start..start + 20].to_owned()).collect()
    };
    assert_ne!(picture_at(0), picture_at(60), "brighter changes nothing:\n{sheet}");
}

#[test]
fn each_photo_gets_its_own_numbers() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_photos(&world, &alice);

    let reply = alice.json(&words("filter --all blur:auto+crop:1:1"));
    let mut recipes: Vec<&str> =
        reply["made"].as_array().unwrap().iter().map(|image| image["recipe"].as_str().unwrap()).collect();
    recipes.sort_unstable();
    assert_eq!(recipes, ["blur:2+crop:5,0,30,30", "blur:8+crop:1985,0,30,30"]);

    // Proportions are those that people see.
    alice.ok(&words("turn small.bmp right"));
    assert_eq!(recipe_of(&alice, "filter small.bmp crop 3:1"), "crop:15,0,10,30");

    alice.ok(&words("stage open wide.bmp"));
    let stage = alice.json(&words("stage propose black and white resize 50% blur:auto"));
    assert_eq!(stage["round"]["proposed"], serde_json::json!(["grayscale", "resize:2000", "blur:8"]));
    alice.ok(&words("stage vote half size"));
}

#[test]
fn a_length_that_was_typed_stays_and_the_reply_offers_the_stronger_line() {
    let world = World::new();
    let home = album(&world);
    add_photos(&world, &home);

    for (line, offer) in [
        ("filter wide.bmp blur 2", "calotype filter wide.bmp blur:8"),
        ("filter wide.bmp style:ink", "calotype filter wide.bmp resize:1500+style:ink"),
        ("filter --all oil 4", "oil:auto"),
        ("preview wide.bmp blur 2 -o out.png", "calotype preview wide.bmp blur:8"),
        ("apply wide.bmp new.png blur 2", "calotype apply wide.bmp new.png blur:8 --force"),
    ] {
        let run = home.run(&words(line), "");
        assert!(run.code == 0 && run.err.contains(offer), "{line}: {run:?}");
    }
    assert!(home.names().contains(&"wide.blur-2.webp".to_owned()));

    for line in ["filter small.bmp blur", "filter wide.bmp blur"] {
        assert!(home.json(&words(line)).get("hint").is_none(), "{line}");
    }
}

#[cfg(unix)]
#[test]
fn lengths_grow_at_the_interactive_prompt() {
    let world = World::new();
    let home = album(&world);
    add_photos(&world, &home);

    let mut person = testkit::terminal::Person::sit(&world, "alice");
    person.above("/help lists the commands");
    person.line("");

    person.does("/filter wide.bmp blur", "made wide.blur-8.webp");
    person.does("/filter wide.bmp sepia and box", "made wide.sepia+box-20.webp");
    person.does("/filter wide.bmp blur 3", "made wide.blur-3.webp");
    person.does("/filter wide.bmp ink", "made wide.resize-1500+style-ink.webp");
    person.does("/filter small.bmp blur", "made small.blur-2.webp");
}

#[test]
fn among_many_a_photo_that_would_not_change_is_skipped_and_counted() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");

    // `enhance` leaves a single colour as it is.
    fs::write(world.path("small.bmp"), bitmap(40, 30)).unwrap();
    alice.ok(&words("apply small.bmp plain.png contrast:-100"));
    alice.ok(&words("apply small.bmp hazy.png contrast:-60"));
    alice.ok(&words("add-image plain.png hazy.png"));

    let reply = alice.json(&words("filter --all enhance --show"));
    assert_eq!(reply["unchanged"], serde_json::json!(["plain.png"]));
    assert_eq!(reply["edited"], serde_json::json!(["hazy.png"]));
    assert_eq!(reply["left"], 0);

    // An edited photo is compared with its edit.
    let before = alice.names();
    let reply = alice.ok(&words("filter --all brightness:0 --show"));
    assert!(reply.contains("1 there already") && reply.contains("1 photo needs no change"), "{reply}");
    assert_eq!(alice.names(), before);

    // A box is recorded even where it changes no pixel.
    let hidden = alice.json(&words("filter --all hide:0,0,5,5 --show"));
    assert!(hidden.get("unchanged").is_none(), "{hidden}");
}
