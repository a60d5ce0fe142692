//! `filter --show`, `like:NAME` and `filter --separate`, and that no edit brings back by accident what another has left out.
//! `scripts/e2e/finished_files.py` has other programs read the files.

use serde_json::json;

use super::{album, files, names_in};
use testkit::stacks::add_stacks;
use testkit::stacks::{recipe_of, run};
use testkit::{Home, World};

pub(super) fn refuses(home: &Home<'_>, line: &str, why: &str) {
    let run = home.run(&Vec::from_iter(line.split(' ')), "");
    assert!(run.code != 0 && run.err.contains(why), "{line}: {}", run.err);
}

pub(super) fn add_two(world: &World, home: &Home<'_>) {
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);
    run(home, "add-image a.bmp b.bmp");
}

#[test]
fn an_edit_of_many_keeps_each_crop_in_one_recipe() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);

    for (line, of_a, of_b) in [
        ("filter a crop:1,0,3,2 --show", "crop:1,0,3,2", ""),
        ("filter --all invert --show", "crop:1,0,3,2+invert", "invert"),
        ("filter *.bmp invert --show", "crop:1,0,3,2+invert", "invert"),
        ("undo", "crop:1,0,3,2", ""),
        ("filter a.bmp sepia+flip:h --show", "crop:1,0,3,2+flip:h+look:sepia", ""),
        ("filter --all like:a.bmp --show", "crop:1,0,3,2+flip:h+look:sepia", "look:sepia"),
        ("filter --all grayscale", "crop:1,0,3,2+flip:h+look:sepia", "look:sepia"),
        ("set-top --filter grayscale --rating none", "crop:1,0,3,2+flip:h+look:sepia", "grayscale"),
        ("set-top *.bmp", "crop:1,0,3,2+flip:h+look:sepia", ""),
    ] {
        run(&home, line);
        assert_eq!([recipe_of(&home, "a.bmp"), recipe_of(&home, "b.bmp")], [of_a, of_b], "{line}");
    }

    refuses(&home, "filter a.bmp like:b.bmp", "shows no edit");
    run(&home, "filter a.bmp crop:1,0,3,2");
    refuses(&home, "filter b.bmp like:a.crop-1-0-3-2.webp", "only crops");
    refuses(&home, "filter a.bmp like", "takes the name of a photo");
    refuses(&home, "filter a.grayscale.webp invert --show", "leaves out of a.bmp");
    assert_eq!(run(&home, "set-top --filter grayscale")["kept_edits"], json!(["a.bmp"]));

    run(&home, "set-top a.grayscale.webp --yes");
    assert_eq!(recipe_of(&home, "a.bmp"), "grayscale");

    run(&home, "set-top a.bmp --yes");
    refuses(&home, "filter a.bmp hide:0,0,1,2+crop:1,0,3,2 --show", "nothing is hidden");
}

#[test]
fn steps_past_the_limit_of_a_recipe_go_on_from_the_shown_version() {
    let world = World::new();
    let home = album(&world);
    add_two(&world, &home);

    let full = run(&home, &format!("filter a.bmp crop:1,0,3,2{} --show", "+invert".repeat(15)));
    let next = run(&home, "filter a.bmp curve:9 --show");
    assert_eq!(next["image"]["version_of"], full["image"]["hash"]);
    assert_eq!(run(&home, "set-top a*.bmp")["kept_edits"], json!(["a.bmp"]));
}

#[test]
fn a_separate_photo_is_in_no_stack_even_if_its_version_exists() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);
    run(&home, "filter a.bmp crop:0,0,3,2 --show");

    run(&home, "filter a.bmp crop:0,0,3,2 --separate --as left.webp");
    run(&home, "filter a.bmp crop:3,0,1,2 --separate --as right.webp");
    assert_eq!(run(&home, "filter a.bmp crop:3,0,1,2 --separate")["new"], false);
    assert_eq!(
        names_in(&run(&home, "get-images --stacks")["images"]),
        ["a.bmp", "b.bmp", "left.webp", "right.webp"]
    );

    refuses(&home, "filter a.bmp sepia --separate", "start from the edit");
    assert_eq!(run(&home, "filter *.bmp sepia --separate --sort name")["made"][0]["width"], 3);
}

#[test]
fn taking_a_crop_back_asks_only_while_outsiders_see_the_album() {
    let world = World::new();
    let (_peers, home) = (world.trip(&["alice", "bob"]), world.home("alice"));
    add_two(&world, &home);
    let lines = ["undo", "set-top a.bmp", "remove-image crop.webp"];

    // Bob can open the original anyway.
    for line in lines {
        run(&home, "filter a.bmp crop:1,0,3,2 --show --as crop.webp");
        run(&home, line);
        assert_eq!(recipe_of(&home, "a.bmp"), "", "{line}");
    }

    run(&home, "guest-link");
    run(&home, "filter a.bmp crop:1,0,3,2 --show --as crop.webp");
    for line in lines {
        refuses(&home, line, "what crop.webp leaves out of a.bmp");
    }

    // For a copy it matters who sees the album that gets it.
    for line in ["create-album private", "create-album public", "guest-link --album public"] {
        run(&home, line);
    }
    refuses(&home, "copy-image a.bmp --no-stacks --album trip --to public", "leaves out of a.bmp");
    run(&home, "copy-image a.bmp --no-stacks --album trip --to private");
}

#[test]
fn an_export_of_what_is_shown_has_one_file_for_each_photo() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_stacks(&world, &home);
    assert_eq!(run(&home, "filter --all invert --show")["total"], 3);

    assert_eq!(run(&home, "export out --shown")["written"], 3);
    assert_eq!(files(&world, "out"), ["DSC_1.JPG", "IMG_1.JPG", "single.png"]);
    assert_eq!(run(&home, "export out --shown")["already"], 3);

    run(&home, "filter single.bmp crop:1,0,3,2 --show --as crop.webp");
    assert_eq!(run(&home, "export out --shown")["written"], 1, "a second export updates its own file");
    run(&home, "remove-image crop.webp --yes");
    refuses(&home, "export other --shown", "not written: single.bmp");
    assert_eq!(files(&world, "other"), ["DSC_1.JPG", "IMG_1.JPG"]);
}

#[test]
fn an_export_as_small_jpegs_keeps_crops_and_adds_nothing_to_the_album() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);
    run(&home, "filter a.bmp resize:400x400+crop:0,0,200,100 --show --as crop.webp");
    let images_before = run(&home, "get-images")["images"].clone();

    let size_of = |path: &str| {
        let probe =
            codec::probe(&std::fs::read(world.path(path)).unwrap(), &codec::Limits::default()).unwrap();
        assert_eq!(probe.media, codec::Media::Jpeg, "{path}");
        (probe.width, probe.height)
    };

    run(&home, "export whole --jpeg");
    assert_eq!(files(&world, "whole"), ["a.jpg", "b.jpg"]);
    assert_eq!(size_of("whole/a.jpg"), (200, 100));

    run(&home, "export small --size 50");
    assert_eq!(size_of("small/a.jpg"), (50, 25));
    assert_eq!(size_of("small/b.jpg"), size_of("whole/b.jpg"), "a small picture is not enlarged");
    assert_eq!(run(&home, "export small --size 50")["already"], 2);
    assert_eq!(run(&home, "get-images")["images"], images_before);

    run(&home, "remove-image crop.webp --yes");
    refuses(&home, "export other --size 50", "not written: a.bmp");
    refuses(&home, "export other --size 50 --follow", "cannot be used with");
}

#[test]
fn save_gives_what_the_album_shows_and_an_archive_what_it_stores() {
    let world = World::new();
    let (_peer, home) = (world.trip(&["alice"]), world.home("alice"));
    add_two(&world, &home);
    run(&home, "filter a.bmp hide:0,0,3,2 --show --as hidden.webp");
    run(&home, "filter b.bmp crop:1,0,3,2 --as crop.webp");

    let read = |path: &str| std::fs::read(world.path(path)).unwrap();
    let pixels = |path: &str| codec::decode(&read(path), &codec::Limits::default()).unwrap().raster;

    for line in
        ["save a.bmp one/", "save *.bmp two/ --no-stacks", "save a.bmp a.bmp.bmp", "export shown --shown"]
    {
        run(&home, line);
    }
    assert_eq!(files(&world, "one"), ["a.png"]);
    assert_eq!(files(&world, "two"), ["a.png", "b.bmp"]);
    assert_ne!(pixels("one/a.png"), pixels("a.bmp"));
    assert!(["two/a.png", "a.bmp.png", "shown/a.png"].iter().all(|path| read(path) == read("one/a.png")));
    assert_eq!(read("two/b.bmp"), read("b.bmp"));

    run(&home, "save a.bmp typed.jpg");
    assert!(read("typed.jpg").starts_with(b"\xff\xd8"));
    refuses(&home, "save a.bmp typed.jpg", "--force");
    run(&home, "save a.bmp typed.jpg --force");

    for words in [&["save", "a.bmp", "stored/", "--original"][..], &["export", "archive"]] {
        assert_eq!(home.run(words, "").err, "", "an archive has no warning");
    }
    assert!(read("stored/a.bmp") == read("a.bmp") && read("archive/a.bmp") == read("a.bmp"));

    run(&home, "remove-image hidden.webp --yes");
    refuses(&home, "save a.bmp uncovered.bmp", "--original");
}

#[test]
fn a_crop_that_has_lost_withholds_its_photo_until_somebody_chooses() {
    let (world, both) = (World::new(), ["alice", "bob"]);
    let _peers = world.trip(&both);
    let [alice, bob] = both.map(|name| world.home(name));
    add_two(&world, &alice);
    run(&alice, "filter b.bmp crop:1,0,3,2 --show");
    world.sync(&both);

    run(&bob, "offline");
    run(&alice, "filter a.bmp crop:1,0,3,2 --show --as crop.webp");
    run(&alice, "filter b.bmp sepia --show");
    for stars in 1..=5 {
        run(&bob, &format!("rate-image a.bmp {stars}"));
    }
    run(&bob, "filter --all invert --show");
    run(&bob, "online");
    world.sync(&both);
    assert_eq!(recipe_of(&alice, "a.bmp"), "invert");

    // Both edits of b.bmp have its crop.
    let link = run(&alice, "publish space --url http://127.0.0.1:0");
    let view = || run(&alice, &format!("published --view {}", link["id"].as_str().unwrap()));
    assert_eq!(names_in(&view()["photos"]), ["b.bmp"]);

    // None of these is a choice between the two.
    refuses(&alice, "filter --all grayscale --show", "set-top crop.webp");
    run(&alice, "set-top a.inv*");
    run(&alice, "create-album best");
    run(&alice, "enter-album trip");
    refuses(&alice, "copy-image a.bmp --to best", "crop.webp leaves out");
    assert_eq!(names_in(&view()["withheld"]), ["a.bmp"]);

    run(&alice, "set-top a.invert.webp --yes");
    assert_eq!(names_in(&view()["photos"]), ["a.bmp", "b.bmp"]);

    world.sync(&both);
    let hidden = run(&bob, "filter a.bmp hide:0,0,3,2 --show");
    assert_eq!(hidden["links_of_others"], json!([]), "Alice's program keeps boxes from outsiders");
}
