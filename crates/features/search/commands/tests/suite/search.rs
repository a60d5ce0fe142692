//! `search`, `similar` and `--place` as people type them. The model is the tiny one, which knows four colours.

use serde_json::{Value, json};

use testkit::coloured_photos::{ROME, photo};
use testkit::terminal::Person;
use testkit::{Home, Up, World};

pub(crate) const RED: [u8; 3] = [220, 30, 30];
pub(crate) const BLUE: [u8; 3] = [30, 30, 220];
pub(crate) const PARIS: Option<(u32, u32)> = Some((48_858, 2_294));

/// Alice's album, without the model. From `a` to `c` ever more is red; `d` is blue, and only its caption says red.
fn album(world: &World) -> (Home<'_>, Up) {
    let alice = world.home("alice").with_test_model();
    let up = alice.up(&["--user", "alice", "--password-file", "pw", "--register"]);
    alice.ok(&["create-album", "trip"]);
    photo(world, "a.jpg", RED, 20, ROME);
    photo(world, "b.jpg", RED, 40, ROME);
    photo(world, "c.jpg", RED, 90, PARIS);
    photo(world, "d.jpg", BLUE, 90, ROME);
    alice.ok(&["add-image", "a.jpg", "b.jpg", "c.jpg", "d.jpg"]);
    alice.ok(&["set-date", "a.jpg", "c.jpg", "d.jpg", "--to", "2019-05-04"]);
    alice.ok(&["set-date", "b.jpg", "--to", "2021-07-01"]);
    alice.ok(&["caption", "d.jpg", "Red wine at the Café, 東京"]);
    (alice, up)
}

pub(super) fn install_model(world: &World, home: &Home<'_>) {
    std::fs::create_dir(world.path("model")).unwrap();
    siglip::tiny::write(&world.path("model")).unwrap();
    home.ok(&["index", "--models", "model"]);
}

fn words(line: &str) -> Vec<&str> {
    line.split(' ').collect()
}

/// The images of a list, as `a b` for `a.jpg` and `b.jpg`.
pub(crate) fn names(home: &Home<'_>, line: &str) -> String {
    let list = home.json(&words(line));
    let names = list["images"].as_array().unwrap().iter().map(|image| image["name"].as_str().unwrap());
    names.map(|name| name.trim_end_matches(".jpg")).collect::<Vec<_>>().join(" ")
}

fn error(home: &Home<'_>, args: &[&str]) -> Value {
    let run = home.run(&[args, &["--json"]].concat(), "");
    assert_ne!(run.code, 0, "{run:?}");
    serde_json::from_str::<Value>(&run.out).unwrap()["error"].take()
}

#[test]
fn guesses_follow_the_hits_by_words_within_the_place_and_date() {
    let world = World::new();
    let (alice, _up) = album(&world);
    install_model(&world, &alice);
    for (line, expected) in [
        ("search red", "d c b a"),
        ("search red --words-only", "d"),
        ("search red Rome", "d b a"),
        ("search red Rome 2019", "d a"),
        ("search blue Paris", ""),
        ("search red 1999", ""),
        ("search yellow", ""),
        ("search red -wine", "c b a"),
        ("search red without blue", "c b a"),
        ("search red -Rome", "c"),
        ("search red before 2020", "d c a"),
        ("search Rome -blue --sort name", "a b"),
        ("search Rome -blue --words-only --sort name", "a b d"),
        ("search yellow or blue", "d"),
        ("search red or blue Paris or 2021", "c b"),
        ("search red --reverse", "a b c d"),
        ("search red --offset 1 --limit 2", "c b"),
        ("search red --sort name --limit 3", "a b c"),
        ("search red --taken 2019", "d c a"),
        ("search red --taken 2019 --reverse --offset 1", "c d"),
        ("search red --place Italy --limit 2", "d b"),
    ] {
        assert_eq!(names(&alice, line), expected, "{line}");
    }

    let (found, listed) = (alice.json(&words("search red Rome --limit 2")), alice.json(&["get-images"]));
    assert_eq!(
        (&found["total"], &found["indexed"]),
        (&json!(3), &json!({"model": true, "images": 4, "of": 4}))
    );
    let (by_words, guess) = (&found["images"][0], &found["images"][1]);
    assert_eq!((&by_words["matched"], &by_words["score"]), (&json!(["caption", "place"]), &Value::Null));
    assert_eq!(guess["matched"], json!(["place", "content"]));
    assert!(guess["score"].as_f64().unwrap() >= 0.05, "{guess}");
    for (ours, theirs) in [(&found, &listed), (guess, &listed["images"][0])] {
        assert!(theirs.as_object().unwrap().keys().all(|key| ours.get(key).is_some()), "{ours} {theirs}");
    }

    let nothing = alice.run(&["search", "yellow"], "");
    assert_eq!((nothing.code, nothing.out.as_str()), (0, ""));
    assert_eq!(nothing.err, "no good match among 4 files in trip\n--more adds 4 weaker guesses\n");

    // The hits by words stay, and so do the guesses for the words that the model can read.
    for (line, expected) in [("search 東京", "d"), ("search 狗", ""), ("search blue 狗", "d")] {
        let found = alice.json(&words(line));
        let word = line.rsplit(' ').next().unwrap();
        assert_eq!(found["content_failure"], format!("the model cannot read {word}; try it in English"));
        assert_eq!((names(&alice, line).as_str(), found.get("unmatched")), (expected, None), "{line}");
    }
    alice.ok(&["remove-image", "c.jpg"]);
    assert_eq!(names(&alice, "search red"), "d b a");
}

#[test]
fn weak_guesses_are_offered_and_similar_photos_leave_out_their_own_stack() {
    let world = World::new();
    let (alice, _up) = album(&world);
    install_model(&world, &alice);
    // One of the model's 14 × 14 patches.
    let is_speck = |pixel| pixel % 224 < 16 && pixel / 224 < 16;
    let pixels = (0..224 * 224).flat_map(|pixel| if is_speck(pixel) { [18, 242, 18] } else { [128; 3] });
    let raster =
        filters::Raster::new(224, 224, filters::Channels::Rgb, filters::Samples::U8(pixels.collect()));
    let file = codec::encode_as(codec::Media::Png, &raster.unwrap(), &codec::Metadata::default()).unwrap();
    std::fs::write(world.path("speck.png"), file.bytes).unwrap();
    alice.ok(&["add-image", "speck.png"]);
    let run = alice.run(&["search", "green"], "");
    assert!(run.out.is_empty() && run.err.contains("--more adds 5 weaker guesses\n"), "{run:?}");
    assert_eq!(names(&alice, "search green --more --limit 1"), "speck.png");
    assert_eq!(alice.json(&words("search green --place Rome"))["weaker"], 3);

    alice.ok(&words("filter c.jpg blur:1 --as soft.jpg"));
    assert_eq!(names(&alice, "similar c.jpg"), "b a");
    assert_eq!(names(&alice, "similar c.jpg --taken 2019"), "a");
    assert_eq!(names(&alice, "similar d.jpg"), "");
    assert!(names(&alice, "search red").contains("soft"));
    assert_eq!(names(&alice, "search red --stacks"), "d c b a");
    assert_eq!(error(&alice, &["similar", "cc.jpg"])["hint"], "did you mean c.jpg?");
}

#[test]
fn without_the_model_words_are_found_and_odd_queries_get_an_answer() {
    let world = World::new();
    let (alice, _up) = album(&world);
    let run = alice.run(&["search", "red"], "");
    assert!(run.out.starts_with("d.jpg") && run.out.lines().count() == 1, "{run:?}");
    assert_eq!(run.err, "");
    assert!(alice.run(&["search", "zebra"], "").err.contains("pictures show too, run calotype index\n"));
    assert_eq!(
        alice.run(&words("search Rome 2019"), "").err,
        "\"Rome\": the place Rome\n\"2019\": taken in 2019\n"
    );
    for line in ["search red --words-only", "search a.jpg"] {
        assert_eq!(alice.run(&words(line), "").err, "", "{line}");
    }
    assert!(error(&alice, &["similar", "a.jpg"])["hint"].as_str().unwrap().contains("calotype index"));

    install_model(&world, &alice);
    for (line, expected) in [("search CAFE", "d"), ("search 東京", "d"), ("search собака 🐕", "")] {
        assert_eq!(names(&alice, line), expected, "{line}");
    }
    for empty in [&["search"][..], &["search", ""], &["search", " ", "\t"]] {
        assert_eq!(error(&alice, empty)["code"], "usage", "{empty:?}");
    }
    assert_eq!(error(&alice, &[vec!["search"], vec!["red"; 10_000]].concat())["code"], "too_large");
}

#[test]
fn a_model_that_fails_leaves_the_hits_by_words() {
    let world = World::new();
    let (alice, _up) = album(&world);
    install_model(&world, &alice);
    // Texts have a process of their own, which has not started yet.
    let weights = world.path("alice.models/tiny/model.safetensors");
    std::fs::write(&weights, vec![0; std::fs::read(&weights).unwrap().len()]).unwrap();
    let run = alice.run(&["search", "red"], "");
    assert!(run.code == 0 && run.out.starts_with("d.jpg") && run.out.lines().count() == 1, "{run:?}");
    assert!(run.err.starts_with("the search by what the pictures show is incomplete: "), "{run:?}");
}

/// A command that forgot `selects_by!` would not look the place up, and fail as `internal`.
#[test]
fn every_command_that_selects_looks_up_the_place_and_the_search() {
    let world = World::new();
    let (alice, _up) = album(&world);
    // Nothing can listen on port 0.
    let link = alice.json(&words("publish linked --url http://127.0.0.1:0"));
    let change_link = format!("--change {}", link["id"].as_str().unwrap());

    let arguments = |name: &str| match name {
        "rate-image" => "4",
        "filter" => "sepia",
        "save" | "export" => "out/",
        "copy-image" | "move-image" => "--to trip",
        "caption" | "comment" | "tag" | "untag" | "search" | "rename-image" => "word",
        "name-person" | "unname-person" | "split-person" => "Anna",
        "publish" => "space --url http://localhost",
        "published" => change_link.as_str(),
        "similar" => "a.jpg",
        "set-place" => "--clear",
        "set-date" => "--to 2020",
        "turn" => "90",
        "chapter" => "Sea",
        "arrange" => "--first",
        _ => "",
    };
    let parser = cli::shell_parser();
    let selects =
        |command: &&clap::Command| command.get_arguments().any(|flag| flag.get_long() == Some("place"));
    let commands = parser.get_subcommands().filter(selects).map(clap::Command::get_name);
    // It needs a terminal, so `doors::browse` tries its `--place`.
    let commands = commands.filter(|name| *name != "browse");
    let mut lines: Vec<String> = commands.map(|name| format!("{name} {}", arguments(name))).collect();
    assert!(lines.len() > 20, "{lines:?}");
    lines.extend(["export --zip out.zip", "export --web site"].map(str::to_owned));
    for line in lines {
        let error = error(&alice, &words(&format!("{} --yes --place Itally", line.trim())));
        assert!(
            error["code"] == "not_found" && error["hint"].as_str().unwrap().contains("Italy"),
            "{line}: {error}"
        );

        // Those that neither share nor delete go on after a typo. `--min-rating` leaves them nothing to change.
        let harmless = "get-images get-metadata timeline search similar duplicates holders rate-image caption comment \
            tag untag rename-image name-person unname-person split-person set-place set-date set-top turn filter pin unpin chapter arrange";
        let run = alice.run(&words(&format!("{} --match -bets --min-rating 5 --json", line.trim())), "");
        let is_asked = run.code == 2 && run.out.contains("bets") && run.out.contains("--yes");
        let is_harmless = harmless.split_whitespace().any(|name| line.starts_with(&format!("{name} ")));
        assert!(is_asked != is_harmless && !run.out.contains("internal"), "{line}: {run:?}");
    }

    assert_eq!(names(&alice, "get-images --place rome"), "a b d");
    alice.ok(&words("remove-image --place Rome --taken 2019"));
    assert_eq!(names(&alice, "get-images"), "b c");
    alice.ok(&words("remove-image --place France"));
    alice.ok(&words("restore --place Rome"));
    assert_eq!(names(&alice, "get-images --sort name"), "a b d");
    alice.ok(&words("purge --place Paris --yes"));
    assert_eq!(names(&alice, "trash"), "");
}

#[test]
fn per_applies_the_limit_to_each_group_and_keeps_the_groups_in_order() {
    let world = World::new();
    let (alice, _up) = album(&world);
    for line in ["rate-image b.jpg 5", "rate-image c.jpg 4", "set-date d.jpg --to 2019"] {
        alice.ok(&words(line));
    }

    for (line, expected) in [
        ("get-images --sort rating --limit 1 --per month", "c b"),
        ("get-images --sort rating --limit 1 --per day --all-albums", "c b"),
        ("get-images --limit 3 --per year", "a c d b"),
        ("get-images --limit 2 --per member", "a b"),
        ("search Rome --words-only --sort name --limit 1 --per year", "a b"),
    ] {
        assert_eq!(names(&alice, line), expected, "{line}");
    }
    assert_eq!(alice.json(&words("get-images --limit 1 --per year"))["total"], 2);
    assert_eq!(error(&alice, &words("keep-best --limit 1 --per year --yes"))["code"], "usage");
}

#[test]
fn names_patterns_and_flags_select_together() {
    let world = World::new();
    let (alice, _up) = album(&world);

    for (line, expected) in [
        ("get-images c a.jpg b --taken 2019", "c a"),
        ("get-images [abc]* --sort name --reverse --offset 1 --limit 1", "b"),
        ("get-images c.jpg a* --all-albums", "c a"),
        ("get-metadata b.jpg", "b"),
    ] {
        assert_eq!(names(&alice, line), expected, "{line}");
    }
    assert_eq!(alice.json(&words("get-images *.jpg --limit 1"))["total"], 4);
    assert_eq!(alice.json(&words("timeline a b --taken 2019"))["total"], 1);

    alice.ok(&words("caption --taken 2021 Harbour weekend"));
    assert_eq!(names(&alice, "get-images --match harbour,weekend"), "b");
    assert_eq!(error(&alice, &words("caption --taken 2021 typo.jpg Harbour"))["code"], "not_found");

    // A link never falls back to the whole album.
    assert_eq!(error(&alice, &words("guest-link a.jpg --taken 2021 --yes"))["code"], "not_found");
    assert_eq!(alice.json(&words("guest-link a b c --taken 2019 --yes"))["chosen"], 2);
    assert_eq!(alice.json(&words("guest-link --taken 2021 --yes"))["chosen"], 1);
    let link = alice.json(&words("publish space a.jpg b --url http://127.0.0.1:0 --yes"));
    assert_eq!(link["chosen"], 2, "{link}");
    let without_place = words("publish a.jpg --url http://127.0.0.1:0 --yes");
    assert_eq!(error(&alice, &without_place)["code"], "usage");

    // The names are those of the link's album, whichever is entered.
    alice.ok(&words("create-album other"));
    let changed = alice.json(&["published", "--change", link["id"].as_str().unwrap(), "c", "--yes"]);
    assert_eq!(changed["link"]["chosen"], 1, "{changed}");
    assert_eq!([&changed["gained"], &changed["lost"]], [1, 2], "{changed}");
}

#[test]
fn an_empty_selection_says_what_emptied_it() {
    let world = World::new();
    let (alice, _up) = album(&world);

    alice.ok(&words("tag best b.jpg"));

    for (line, expected) in [
        ("get-images --taken 2019 --tag bets", "--tag bets (did you mean best?)"),
        ("get-images a.jpg --tag best", "--tag best"),
        ("get-images --taken 2019 --min-rating 1", "--min-rating"),
        ("get-images --match Paris,2021", "\"2021\" in --match"),
        ("search Paris 2021", "\"2021\""),
        ("export out --taken 1999", "--taken"),
        ("rate-image a.jpg 5 --taken 2021", "--taken"),
    ] {
        let run = alice.run(&words(line), "");
        assert!(run.err.contains(&format!("nothing is left after {expected}\n")), "{line}: {run:?}");
    }
    assert_eq!(alice.json(&words("get-images --taken 2019"))["emptied_by"], Value::Null);
}

#[test]
fn the_prompt_shows_hits_in_pages_and_completes_places() {
    let world = World::new();
    let (alice, _up) = album(&world);
    install_model(&world, &alice);
    let mut person = Person::start(&alice.command(&["--color", "never"]), 120, 40);
    person.line("");
    person.does("/search red --place Rome --limit 2", "photos 1 to 2 of 3");
    person.above("matched");
    person.does("/more", "photos 3 to 3 of 3");
    person.above("a.jpg");
    person.does("/search Anna's dog", "no good match among 4 photos");
    person.does("/search 'red wine' --place='Rome, Italy'", "caption");
    person.does("/places", "France");
    person.does("/info c.jpg", "Paris, France");
    person.does("/getMetadata --name b.jpg", "in Rome, Italy");
    person.tab("/getImages --place pa", "/getImages --place Paris");
    person.tab("/similar d", "/similar d.jpg");
}
