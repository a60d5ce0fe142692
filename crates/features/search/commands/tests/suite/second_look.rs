//! Which pictures are copies of each other, and which copy `keep-best` keeps.

use std::process::Command;

use codec::Media;
use serde_json::json;

use crate::duplicates::groups;
use crate::readers::{are_installed, output_of};
use testkit::places::COLOSSEUM;
use testkit::{World, wait_for};

type Colour = [f32; 3];
/// The colour at each point of a picture, and its width and height.
type Drawing<'a> = (&'a dyn Fn(u32, u32) -> Colour, (u32, u32));

const SIZE: (u32, u32) = (240, 160);
const CAMERA: [&str; 4] =
    ["-Model=Phone", "-DateTimeOriginal=2023:07:14 18:30:00", COLOSSEUM[0], COLOSSEUM[1]];

fn draw(world: &World, name: &str, (width, height): (u32, u32), colour: impl Fn(u32, u32) -> Colour) {
    let samples =
        (0..width * height).flat_map(|at| colour(at % width, at / width).map(|it| it.round() as u8));
    let raster =
        filters::Raster::new(width, height, filters::Channels::Rgb, filters::Samples::U8(samples.collect()));
    let media = if name.ends_with("png") { Media::Png } else { Media::Jpeg };
    let file = codec::encode_as(media, &raster.unwrap(), &codec::Metadata::default()).unwrap();
    std::fs::create_dir_all(world.path("in")).unwrap();
    std::fs::write(world.path("in").join(name), file.bytes).unwrap();
}

fn tag(world: &World, name: &str, tags: &[&str]) {
    output_of(
        Command::new("exiftool")
            .args(["-q", "-overwrite_original"])
            .args(tags)
            .arg(world.path("in").join(name)),
    );
}

fn chance(seed: u32, x: u32, y: u32) -> f32 {
    let mixed = (seed << 24 | x << 12 | y).wrapping_mul(0x9E37_79B1);
    ((mixed ^ mixed >> 15).wrapping_mul(0x85EB_CA6B) >> 24) as f32 / 255.0
}

/// Coloured squares with a fine grain.
fn photo(seed: u32, x: u32, y: u32) -> Colour {
    [0, 1, 2]
        .map(|channel| 30.0 + 140.0 * chance(3 * seed + channel, x / 13, y / 13) + 40.0 * chance(0, x, y))
}

/// The weighted mean of the square of pixels that begins at `x` and `y`.
fn mean(weights: &[f32], x: u32, y: u32, colour: impl Fn(u32, u32) -> Colour) -> Colour {
    let mut sum = [0.0; 3];
    for (y, down) in (y..).zip(weights) {
        for (x, across) in (x..).zip(weights) {
            sum.iter_mut().zip(colour(x, y)).for_each(|(sum, value)| *sum += value * down * across);
        }
    }
    sum
}

fn halved(colour: impl Fn(u32, u32) -> Colour) -> impl Fn(u32, u32) -> Colour {
    move |x, y| mean(&[0.5; 2], 2 * x, 2 * y, &colour)
}

/// Lines of signs of 6 × 10 pixels. `number` changes a single one.
fn ticket(number: u32, x: u32, y: u32) -> Colour {
    let (column, line) = (x / 8, y / 20);
    let is_sign = x % 8 < 6 && y % 20 < 10 && (column as f32) < 5.0 + 30.0 * chance(9, 0, line);
    let seed = if (column, line) == (3, 12) { number } else { 0 };
    [if is_sign && chance(seed, x / 2, y / 2) > 0.5 { 20.0 } else { 245.0 }; 3]
}

#[test]
fn tickets_that_differ_in_one_sign_are_no_duplicates_and_each_finds_its_copy() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    for number in 1..=6 {
        draw(&world, &format!("{number}.png"), (320, 600), |x, y| ticket(number, x, y));
        draw(&world, &format!("{number}.jpg"), (300, 160), halved(|x, y| ticket(number, y, 599 - x)));
    }
    home.ok(&["add-image", "in"]);
    let expected = Vec::from_iter((1..=6).map(|it| [format!("{it}.png"), format!("{it}.jpg")]));
    assert_eq!(groups(&home, &["--sort", "name"]), json!(expected));
    home.ok(&["keep-best", "--all"]);
    assert_eq!((home.names().len(), groups(&home, &[])), (6, json!([])));
}

#[test]
fn an_original_does_not_go_for_its_edit() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    for (seed, name) in (1..).zip(["a.jpg", "b.jpg", "c.png", "IMG_1234.jpg", "e.jpg"]) {
        draw(&world, name, SIZE, |x, y| photo(seed, x, y));
    }
    let padded =
        |seed| move |x: u32, y: u32| photo(seed, x.clamp(2, SIZE.0 + 1) - 2, y.clamp(2, SIZE.1 + 1) - 2);
    let grey = |[red, green, blue]: Colour| [0.299 * red + 0.587 * green + 0.114 * blue; 3];
    let cubic = [[-0.0234, 0.2266, 0.8672, -0.0704], [-0.0704, 0.8672, 0.2266, -0.0234]];
    let enlarged = |x: u32, y: u32| {
        let taps = |at: u32| (at.div_ceil(2)..).zip(cubic[at as usize % 2]);
        let parts = taps(x).flat_map(|(x, across): (u32, f32)| {
            taps(y).map(move |(y, down)| padded(3)(x, y).map(|it| it * across * down))
        });
        parts.fold([0.0; 3], |sum, part| [0, 1, 2].map(|at| sum[at] + part[at]))
    };
    draw(&world, "a2.png", SIZE, |x, y| grey(photo(1, x, y)));
    draw(&world, "a3.png", SIZE, |x, y| grey(photo(1, x, y)).map(|it| it * 1.15));
    draw(&world, "b2.png", SIZE, |x, y| mean(&[0.1, 0.25, 0.3, 0.25, 0.1], x, y, padded(2)));
    draw(&world, "c2.png", (2 * SIZE.0, 2 * SIZE.1), enlarged);
    draw(&world, "IMG_E1234.png", SIZE, |x, y| photo(4, x, y).map(|it| it * 1.15));
    draw(&world, "e2.png", SIZE, |x, y| photo(5, x, y).map(|it| it * 1.15));
    home.ok(&["add-image", "in"]);
    let said = home.run(&["keep-best", "--all"], "").err;
    assert!(said.contains("e2.png and e.jpg look alike, but both stay: one was edited"), "{said}");
    let mut names = home.names();
    names.sort();
    assert_eq!(names, ["IMG_1234.jpg", "a.jpg", "b.jpg", "c.png", "e.jpg", "e2.png"], "{said}");
}

#[test]
fn a_scan_does_not_go_for_a_copy_that_is_a_few_percent_larger() {
    if !are_installed(&["convert"]) {
        return;
    }
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    let percents = [101, 102, 103, 104];
    for percent in percents {
        draw(&world, &format!("scan{percent}.png"), (600, 400), |x, y| photo(percent % 100, x / 2, y / 2));
        let words = format!("scan{percent}.png -resize {percent}% larger{percent}.png");
        output_of(Command::new("convert").args(words.split(' ')).current_dir(world.path("in")));
    }
    home.ok(&["add-image", "in"]);

    let said = home.run(&["keep-best", "--all"], "").err;
    assert!(said.contains("look alike, but both stay"), "{said}");
    let names = home.names();
    assert!(percents.iter().all(|percent| names.contains(&format!("scan{percent}.png"))), "{names:?}");
}

#[test]
fn the_copy_with_place_and_camera_is_best_and_another_inherits_its_place() {
    if !are_installed(&["exiftool"]) {
        return;
    }
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    for (seed, name) in [(1, "camera.jpg"), (1, "sent.png"), (2, "large.jpg")] {
        draw(&world, name, SIZE, |x, y| photo(seed, x, y));
    }
    draw(&world, "small.jpg", (SIZE.0 / 2, SIZE.1 / 2), halved(|x, y| photo(2, x, y)));
    tag(&world, "camera.jpg", &CAMERA);
    tag(&world, "small.jpg", &CAMERA);
    tag(&world, "sent.png", &["-DateTimeOriginal=2024:01:01 10:00:00"]);
    home.ok(&["add-image", "in"]);
    let found = home.json(&["duplicates"]);
    assert_eq!(found["groups"], json!([["camera.jpg", "sent.png"]]));
    assert_eq!(found["undecided"], json!([{"names": ["small.jpg", "large.jpg"], "why": "loss"}]));

    home.ok(&["keep-best", "--keep", "sent.png"]);
    assert!(home.ok(&["get-images", "--place", "Rome"]).contains("sent.png"));
    assert_eq!(home.json(&["info", "sent.png"])["image"]["comments"], json!([]));
    assert!(home.ok(&["trash"]).contains("camera.jpg"));
}

#[test]
fn without_the_originals_nothing_goes() {
    let world = World::new();
    let (_peers, alice, bob) = (world.trip(&["alice", "bob"]), world.home("alice"), world.home("bob"));
    bob.ok(&["storage", "keep", "previews"]);
    draw(&world, "large.png", SIZE, |x, y| photo(1, x, y));
    draw(&world, "small.png", (SIZE.0 / 2, SIZE.1 / 2), halved(|x, y| photo(1, x, y)));
    alice.ok(&["add-image", "in"]);
    wait_for("both previews", || (bob.json(&["duplicates"])["compared"]["images"] == 2).then_some(()));
    let said = bob.run(&["keep-best", "--all"], "").err;
    assert!(said.contains("both stay: an original is not here"), "{said}");
    assert_eq!((bob.names().len(), groups(&alice, &[])), (2, json!([["large.png", "small.png"]])));
}

/// Whether the second look takes two pictures for one.
fn are_copies(pictures: [Drawing<'_>; 2]) -> bool {
    let [one, other] = pictures.map(|(colour, (width, height))| {
        let pixels = (0..width * height).map(|position| colour(position % width, position / width));
        let samples: Vec<u8> = pixels.flatten().map(|sample| sample.round() as u8).collect();
        find::duplicates::Look::of(&samples, width as usize, height as usize).unwrap()
    });
    one.compare(find::duplicates::Turn::default(), &other).is_some()
}

#[test]
fn a_copy_that_was_converted_to_srgb_is_found_and_one_in_another_colour_is_not() {
    let with_door = |door: Colour| {
        move |x: u32, y: u32| match (80..140).contains(&x) && (40..120).contains(&y) {
            true => door,
            false => [photo(1, x, y)[0]; 3],
        }
    };
    // The same green in Display P3 and in sRGB.
    let in_p3 = with_door([100.0, 200.0, 80.0]);
    let in_srgb = with_door([45.0, 203.0, 56.0]);
    assert!(are_copies([(&in_p3, SIZE), (&in_srgb, SIZE)]));
    assert!(are_copies([(&in_srgb, SIZE), (&in_p3, SIZE)]));

    let blue_and_as_bright = with_door([90.0, 170.0, 255.0]);
    assert!(!are_copies([(&in_p3, SIZE), (&blue_and_as_bright, SIZE)]));
}

#[test]
fn a_copy_is_found_whose_scaler_cut_off_its_halos() {
    // A window with thin white bars, in a soft picture.
    let soft =
        |x: f32, y: f32| 90.0 + 30.0 * (x / 9.0).sin() * (y / 7.0).cos() + 20.0 * (x * y / 900.0).sin();
    let original = |x: u32, y: u32| match (200..260).contains(&x) && (100..160).contains(&y) {
        true => [if x % 8 < 4 { 255.0 } else { 60.0 }; 3],
        false => [soft(x as f32, y as f32); 3],
    };
    // Samples above 255 are cut off when they become bytes.
    let sharp = [-0.1, 0.6, 0.6, -0.1];
    let shrunk = |x: u32, y: u32| {
        mean(&sharp, 2 * x, 2 * y, |x, y| original(x.saturating_sub(1), y.saturating_sub(1)))
    };
    assert!(are_copies([(&original, (480, 320)), (&shrunk, SIZE)]));
}

#[test]
fn a_speck_on_a_wall_is_the_same_with_and_without_grain_but_must_be_in_both() {
    let wall = |x: u32, y: u32| if (100..103).contains(&x) && (80..83).contains(&y) { 250.0 } else { 110.0 };
    let grainy = |x, y| [wall(x, y) + 20.0 * (chance(1, x, y) - 0.5); 3];
    assert!(are_copies([(&grainy, SIZE), (&|x, y| [wall(x, y); 3], SIZE)]));
    assert!(!are_copies([(&grainy, SIZE), (&|x, y| [wall(x + 30, y); 3], SIZE)]));
}
