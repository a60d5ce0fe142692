//! How people name images: without the ending, several at once for `filter`, and with mistakes.

use crate::world::{Home, World};

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

fn add_images(world: &World, home: &Home<'_>, names: &[&str]) {
    for (seed, name) in (1..).zip(names) {
        world.image(name, seed);
    }
    home.ok(&[&["add-image"], names].concat());
}

#[test]
fn an_ending_may_be_left_out_except_to_delete() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_images(&world, &alice, &["sunset.bmp", "moon.bmp", "moon.png", "été.bmp", "sea", "sea.bmp"]);
    alice.ok(&words("create-album other"));
    alice.ok(&words("enter-album trip"));

    for line in [
        "show sunset",
        "info sunset",
        "tag red sunset e\u{301}te\u{301}",
        "caption sunset moon and sea",
        "turn sunset 90",
        "save sunset out.bmp",
        "filter sunset sepia",
        "copy-image sunset --to other",
    ] {
        alice.ok(&words(line));
    }
    assert!(alice.ok(&words("why sunset")).contains("moon and sea"));
    let captioned = alice.json(&["caption", "sunset", "été", "Our trip", "--yes"]);
    assert_eq!(captioned["changed"].as_array().unwrap().len(), 2, "{captioned}");
    assert_eq!(alice.json(&words("rate sunset 5"))["name"], "sunset.bmp");
    assert_eq!(alice.json(&words("rate sunset.sepia 5"))["name"], "sunset.sepia.webp");
    assert_eq!(alice.json(&words("rate sea 5"))["name"], "sea", "a whole name goes first");

    let ambiguous = alice.run(&words("rate moon 5"), "");
    assert!(
        ambiguous.code != 0 && ambiguous.err.contains("give one of: moon.bmp, moon.png"),
        "{ambiguous:?}"
    );
    assert_eq!(alice.run(&words("rate sun 5"), "").code, 4, "only the ending may be left out");

    let before = alice.names();
    for line in [
        "rm sunset", "purge sunset --yes", "move-image sunset --to other", "free-space sunset",
        "keep-best sunset --yes",
    ] {
        let run = alice.run(&words(line), "");
        let is_explained = run.err.contains("needs its extension") && run.err.contains(" sunset.bmp");
        assert!(run.code == 4 && is_explained, "{line}: {run:?}");
    }
    assert_eq!(alice.names(), before);

    alice.ok(&words("rm été.bmp"));
    assert!(alice.ok(&words("why été")).contains("alice removed it"));
    alice.ok(&words("restore été"));
    assert!(alice.names().contains(&"été.bmp".to_owned()));
}

#[test]
fn filter_takes_several_names_and_patterns() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_images(&world, &alice, &["a1.bmp", "a2.bmp", "b.bmp", "c[1].bmp"]);
    let made = |line: &str| -> Vec<String> {
        let reply = alice.json(&words(line));
        reply["made"]
            .as_array()
            .unwrap()
            .iter()
            .map(|image| image["name"].as_str().unwrap().to_owned())
            .collect()
    };

    assert_eq!(made("filter a1.bmp b invert"), ["a1.invert.webp", "b.invert.webp"]);
    alice.ok(&["undo"]);
    assert_eq!(alice.names().len(), 4, "one undo takes both back");

    assert_eq!(made("filter a* sepia"), ["a1.sepia.webp", "a2.sepia.webp"]);
    assert_eq!(made("filter a* sepia"), [""; 0], "a pattern does not mean its own results");
    assert_eq!(made("filter *.webp invert --limit 1").len(), 1);
    assert_eq!(made("filter a2.sepia.webp b.bmp edges").len(), 2);
    assert_eq!(alice.json(&words("filter c[1].bmp sepia"))["source"], "c[1].bmp");

    let before = alice.names();
    for (line, code, expected) in [
        ("filter b.bmp", 2, "no filter is named for b.bmp"),
        ("filter a1.bmp b.bmp", 2, "as in calotype filter b.bmp sepia"),
        ("filter a1.bmp b.bmp pencil --as x.png", 2, "--as fits one image only"),
        ("filter b.bmp nowhere.bmp pencil", 4, "nowhere.bmp"),
        ("filter z* pencil", 4, "matches"),
    ] {
        let run = alice.run(&words(line), "");
        assert!(run.code == code && run.err.contains(expected), "{line}: {run:?}");
    }
    assert_eq!(alice.names(), before);
}

#[test]
fn an_entry_without_a_file_takes_any_word_for_its_hash_and_names_a_wrong_size() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");

    let run = alice.run(&[], "/addImage cat.jpg abc123 1024\n/addImage dog.jpg q/8+x= 7\n");
    assert!(run.code == 0 && run.out.contains("an entry without a file"), "{run:?}");
    assert_eq!(alice.json(&["add-image", "same.jpg", "abc123", "1024"])["already"][0]["name"], "cat.jpg");
    let run = alice.run(&["add-image", "img", &"ab".repeat(32), "100kB"], "");
    assert!(run.code == 4 && run.err.contains("\"100kB\" is not a size"), "{run:?}");

    // Files may have such names.
    add_images(&world, &alice, &["img", "hash", "100"]);
    assert_eq!(alice.names().len(), 5);
}

#[test]
fn an_entry_without_a_file_never_takes_the_name_of_a_file_that_is_here() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("cat.bmp", 1);
    world.image("dog.bmp", 2);
    let hash = blake3::hash(&std::fs::read(world.path("dog.bmp")).unwrap()).to_hex();

    let run = alice.run(&[], &format!("/addImage dog.bmp {} 7\n", "ab".repeat(32)));
    assert!(run.code != 0 && run.err.contains("dog.bmp adds the file"), "{run:?}");

    let run = alice.run(&[], "/addImage cat.bmp Summer 2026\n");
    assert!(run.code != 0 && run.err.contains("cat.bmp adds the file"), "{run:?}");
    assert!(alice.names().is_empty());

    let run = alice.run(&[], &format!("/addImage cat.bmp\n/addImage dog.bmp {hash} 7\n"));
    assert!(run.code == 0 && !run.out.contains("without a file"), "{run:?}");
    assert_eq!(alice.json(&["add-image", "cat.bmp", "dog.bmp"])["already"].as_array().unwrap().len(), 2);
    assert_eq!(alice.names().len(), 2);
}

#[test]
fn why_and_get_or_set_write_dots_alike_and_name_the_images() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    add_images(&world, &alice, &["a.bmp"]);
    alice.ok(&words("rate a.bmp 4"));

    // The page has only the rating, not the image that it is about.
    let page = alice.ok(&words("get-or-set --limit 1"));
    let rating = page.lines().find(|line| line.contains("rating")).unwrap();
    assert!(rating.contains("a.bmp  4 stars"), "{page}");

    let dot = rating.split(' ').next().unwrap();
    let story = alice.ok(&words("why a.bmp"));
    assert!(dot.starts_with("alice/") && story.contains(&format!("dot {dot})")), "{dot}: {story}");
}
