//! A recipe does to a turned photo what it does to the same photo in an upright file.

use std::ops::ControlFlow;

use codec::{Media, Metadata};
use filters::{Channels, Raster, Recipe, Samples};
use serde_json::Value;

use testkit::terminal::Person;
use testkit::{Home, World, wait_for};

fn run(home: &Home<'_>, line: &str) -> Value {
    home.json(&Vec::from_iter(line.split(' ')))
}

fn write(world: &World, name: &str, raster: &Raster, recipe: &str) {
    let recipe: Recipe = recipe.parse().unwrap();
    let raster = recipe.apply(raster, &mut |_| ControlFlow::Continue(())).unwrap();
    let file = codec::encode_as(Media::Png, &raster, &Metadata::default()).unwrap();
    std::fs::write(world.path(name), file.bytes).unwrap();
}

/// Adds a portrait as `up.png`, and as `side.png`, which lies on its side and is turned. `sea.png` and `seaside.png` are such a pair too.
fn add_pictures(world: &World, home: &Home<'_>) {
    let samples = include_bytes!("../../../../../../media/painting/tests/astronaut.rgb").to_vec();
    let person = Raster::new(64, 64, Channels::Rgb, Samples::U8(samples)).unwrap();
    write(world, "up.png", &person, "crop:0,0,56,64");
    write(world, "side.png", &person, "crop:0,0,56,64+rotate:270");

    let samples = (0..56 * 64).flat_map(|index| if index < 56 * 16 { [0, 0, 255] } else { [0, 255, 0] });
    let sea = Raster::new(56, 64, Channels::Rgb, Samples::U8(samples.collect())).unwrap();
    write(world, "sea.png", &sea, "rotate:0");
    write(world, "seaside.png", &sea, "rotate:90");

    run(home, "add-image up.png side.png sea.png seaside.png");
    run(home, "turn side.png right");
    run(home, "turn seaside.png left");
}

/// The pixels that somebody sees who applies the recipe to an image.
fn seen(world: &World, home: &Home<'_>, image: &str, recipe: &str) -> Raster {
    home.ok(&["preview", "--force", image, recipe, "-o", "seen.png"]);
    let file = std::fs::read(world.path("seen.png")).unwrap();
    codec::decode(&file, &codec::Limits::default()).unwrap().raster
}

#[test]
fn steps_that_depend_on_which_way_is_up_follow_the_turn() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_pictures(&world, &home);

    for recipe in [
        "background:sea.png", "backdrop:invert+sepia", "flip:h", "resize:28x99", "flip:v+background:red",
        "flip:h+crop:2:1",
    ] {
        let expected = seen(&world, &home, "up.png", recipe);
        assert!(seen(&world, &home, "side.png", recipe) == expected, "the preview of {recipe}");

        let made = run(&home, &format!("filter side.png {recipe}"));
        let name = made["image"]["name"].as_str().unwrap();
        assert!(!name.contains("rotate"), "{name}");
        assert!(seen(&world, &home, name, "rotate:0") == expected, "{recipe}");
        assert_eq!(run(&home, &format!("verify {name}"))["verified"], true);
    }

    // Both photos get their own recipe, and a second run finds both versions.
    let many = run(&home, "filter up.png side.png background:white");
    let recipes = Vec::from_iter(many["made"].as_array().unwrap().iter().map(|image| &image["recipe"]));
    assert_eq!(recipes, ["background:white", "rotate:90+background:white+rotate:270"]);
    assert_eq!(run(&home, "filter up.png side.png background:white")["already"].as_array().unwrap().len(), 2);

    for (typed, stored) in [
        ("rotate:90+background:black+rotate:270", "rotate:90+background:black+rotate:270"),
        ("flip:h+crop:1,1,9,9", "rotate:90+flip:h+rotate:270+crop:1,46,9,9"),
        ("invert+resize:30", "invert+resize:30"),
        ("background:pink --show", "rotate:90+background:pink+rotate:270"),
    ] {
        assert_eq!(run(&home, &format!("filter side.png {typed}"))["image"]["recipe"], stored);
    }

    // The sky of a turned background stays at the top. Nobody is in the sea, so all of it is replaced.
    let replaced = seen(&world, &home, "sea.png", "invert+background:seaside.png");
    let Samples::U8(samples) = &replaced.samples else { panic!("16 bits") };
    let top_corners = [&samples[..3], &samples[55 * 3..56 * 3]];
    assert!(top_corners.iter().all(|pixel| pixel[2] > 200 && pixel[1] < 60), "{top_corners:?}");
}

#[test]
fn typed_positions_count_the_pixels_that_are_shown() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_pictures(&world, &home);
    let upright = seen(&world, &home, "up.png", "rotate:0");

    for turn in [90, 180, 270] {
        let name = format!("by-{turn}.png");
        write(&world, &name, &upright, &format!("rotate:{}+invert", 360 - turn));
        run(&home, &format!("add-image {name}"));
        run(&home, &format!("turn {name} {turn}"));

        for recipe in [
            "hide:3,5,20,10", "hide:50,60,99,99", "crop:2,7,30,41+hide:1,2,3,4", "crop:11x21",
            "flip:h+crop:1,1,9,12", "rotate:90+hide:1,2,60,4",
        ] {
            let expected = seen(&world, &home, "up.png", &format!("invert+{recipe}"));
            assert!(seen(&world, &home, &name, recipe) == expected, "the preview of {recipe} on {name}");
        }

        // Interpolation rounds differently in a picture that lies on its side.
        let unskew = "unskew:9,5,50,2,54,40,3,33";
        let both =
            [seen(&world, &home, &name, unskew), seen(&world, &home, "up.png", &format!("invert+{unskew}"))];
        let [Samples::U8(one), Samples::U8(other)] = both.map(|raster| raster.samples) else {
            panic!("16 bits")
        };
        assert!(
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| one.abs_diff(other) < 8)
        );

        // The second box counts the pixels of the cropped picture.
        run(&home, &format!("filter {name} crop:2,7,30,41 --show"));
        run(&home, &format!("filter {name} hide:1,2,9,4 --as covered-{turn}.png"));
        let expected = seen(&world, &home, "up.png", "invert+crop:2,7,30,41+hide:1,2,9,4");
        assert!(seen(&world, &home, &format!("covered-{turn}.png"), "rotate:0") == expected, "{name}");
    }

    // The file is wide enough for this box, but the picture that is shown is not.
    let outside = home.run(&["filter", "side.png", "hide:60,0,2,2"], "");
    assert!(outside.code != 0 && outside.err.contains("56"), "{outside:?}");

    // The line that is offered has the typed numbers, and not those of the file.
    let preview =
        home.command(&["preview", "side.png", "crop:1,2,30,40", "--width", "10", "--color", "never"]);
    let mut person = Person::start(&preview, 120, 40);
    person.until("the offer", |screen| screen.has("side.png crop:1,2,30,40 adds it"));
}

#[test]
fn the_stage_votes_on_the_upright_recipe_and_keeps_it() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_pictures(&world, &home);

    run(&home, "stage open side.png");
    run(&home, "stage propose sepia crop:1,2,50,60+flip:h+background:sea.png --time 10m");
    run(&home, "stage vote crop:1,2,50,60+flip:h+background:sea.png");
    wait_for("the winner", || run(&home, "stage")["style"].is_string().then_some(()));
    run(&home, "stage keep --as kept.png");

    let expected = seen(&world, &home, "up.png", "crop:1,2,50,60+flip:h+background:sea.png");
    assert!(seen(&world, &home, "kept.png", "rotate:0") == expected);
}
