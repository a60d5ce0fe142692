//! Pictures that a browser may keep, and small pictures of what filters make.

use std::ops::ControlFlow;

use filters::{Recipe, Samples};

use super::Gallery;
use super::acts::{alone, these};
use crate::readers::mean_error;
use crate::world::{self, World};

#[test]
fn a_browser_keeps_a_picture_until_it_is_turned_or_purged() {
    let world = World::new();
    let alice = alone(&world);
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let hash = these(&alice, &["a.bmp"])[0]["hash"].as_str().unwrap().to_owned();
    let paths = [
        "small/#",
        "large/#",
        "large/#?side=4096",
        "filtered/#?recipe=sepia&side=160",
        "filtered/#?recipe=invert&side=160",
    ];
    let paths = paths.map(|path| path.replace('#', &hash));
    let tags = paths.each_ref().map(|path| format!("If-None-Match: {}", browser.get(path).head("etag")));
    let statuses = |shift: usize| {
        [0, 1, 2, 3, 4].map(|at| browser.get_with(&paths[at], &[&tags[(at + shift) % 5]]).status)
    };
    assert_eq!((statuses(0), statuses(1)), ([304; 5], [200; 5]));
    alice.ok(&["turn", "a.bmp", "90"]);
    assert_eq!(statuses(0), [200; 5]);
    alice.ok(&["purge", "a.bmp", "--yes"]);
    assert_eq!(statuses(0), [404; 5]);
}

#[test]
fn a_small_filtered_picture_looks_like_the_result() {
    let world = World::new();
    let alice = alone(&world);
    // Squares of 100 pixels, which a radius that is not scaled would wipe out.
    let mut file = world::bitmap(1600, 1000);
    for (index, byte) in file[54..].iter_mut().enumerate() {
        *byte = if (index / 3 % 1600 / 100 + index / 4800 / 100) % 2 == 0 { 40 } else { 210 };
    }
    std::fs::write(world.path("a.bmp"), &file).unwrap();
    alice.ok(&["add-image", "a.bmp"]);
    let gallery = Gallery::start(&alice, &[]);
    let browser = gallery.enter();
    let hash = these(&alice, &["a.bmp"])[0]["hash"].as_str().unwrap().to_owned();
    let get = |recipe: &str, side: u32| {
        browser.get(&format!("filtered/{hash}?recipe={}&side={side}", recipe.replace('+', "%2B")))
    };
    let decode = |bytes: &[u8]| codec::decode(bytes, &codec::Limits::default()).unwrap().raster;
    let photo = decode(&file);
    for (recipe, side) in [
        ("invert", 160),
        ("blur:20", 160),
        ("box:2+pixelate:150", 160),
        ("crop:250,150,800,500+box:20", 160),
        ("resize:400+blur:5+rotate:90", 160),
        ("blur:20", 800),
    ] {
        let exact: Recipe = format!("{recipe}+resize:{side}").parse().unwrap();
        let (exact, shown) = (
            exact.apply(&photo, &mut |_| ControlFlow::Continue(())).unwrap(),
            decode(&get(recipe, side).body),
        );
        assert_eq!((shown.width, shown.height), (exact.width, exact.height), "{recipe}");
        let (Samples::U8(exact), Samples::U8(shown)) = (exact.samples, shown.samples) else {
            unreachable!()
        };
        assert!(mean_error(&exact, &shown) < 6.0, "{recipe}: {}", mean_error(&exact, &shown));
    }
    let statuses = [("sepia", 159), ("sepia", 2048), ("sepia", 2049), ("crop:1,1,1600,9", 160)]
        .map(|(recipe, side)| get(recipe, side).status);
    assert_eq!(statuses, [400, 200, 400, 400]);
}
