//! How a newcomer finds and understands a command: the help, the aliases and the suggestions.

use std::collections::BTreeSet;

use cli::command_line::{self, TypedLine};
use cli::names::{Spelling, to_camel_case};
use cli::ui::Paint;
use cli::ui::help::HelpPages;

use crate::retired_words::corrections;
use crate::world::World;

/// Everyday wishes, each with a newcomer's first guess and the commands that fulfil it.
const WISHES: [(&str, &str, &[&str]); 20] = [
    ("look at my photos", "/view", &["/browse", "/show"]),
    ("rotate a photo", "/rotate a.bmp 90", &["/turn"]),
    ("open the album in a browser", "/open", &["/gallery"]),
    ("list the members", "/who", &["/members"]),
    ("edit a photo", "/edit a.bmp", &["/filter"]),
    ("give a photo stars", "/star a.bmp 5", &["/rateImage"]),
    ("delete a photo", "/delete a.bmp", &["/removeImage"]),
    ("share the album with a friend", "/share", &["/invite"]),
    ("download the photos", "/download", &["/save", "/export"]),
    ("list the photos", "/ls", &["/getImages"]),
    ("put photos in", "/upload a.bmp", &["/addImage"]),
    ("make an album", "/newAlbum trip", &["/createAlbum"]),
    ("see which albums I have", "/albums", &["/list"]),
    ("go to another album", "/cd trip", &["/enterAlbum"]),
    ("make a photo sepia", "/sepia a.bmp", &["/filter"]),
    ("find photos of something", "/find beach", &["/search"]),
    ("write a caption", "/caption a.bmp hello", &["/caption"]),
    ("get a deleted photo back", "/undelete a.bmp", &["/restore"]),
    ("change my password", "/password", &["/changePassword"]),
    ("remove somebody from the album", "/kick bob", &["/removeUser"]),
];

fn words_of(line: &str) -> Vec<String> {
    line.trim_start_matches('/').split(' ').map(str::to_owned).collect()
}

/// The hint for a line of the prompt that is not understood.
fn hint_for(line: &str) -> String {
    let words = words_of(line);
    let error = cli::parse_line(&words).expect_err(line);
    messages::marks::without_marks(&cli::usage::failure_of_line(&error, &words, Spelling::Slash).hint)
}

fn page(spelling: Spelling, topic: &[&str]) -> String {
    HelpPages::new(spelling, Paint::Plain, 80).topic(topic).unwrap()
}

#[test]
fn the_first_guess_or_its_suggestion_leads_to_the_command() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    alice.ok(&["add-image", "a.bmp"]);

    let mut missed = Vec::new();
    for (wish, guess, commands) in WISHES {
        let run = alice.run(&[], &format!("{guess}\n"));

        let has_led_there = if run.code == 0 {
            let has_run = cli::prompt_command(&words_of(guess)[0]).unwrap().get_name();
            commands.contains(&format!("/{}", to_camel_case(has_run)).as_str())
        } else {
            let hint = run.err.lines().find(|line| line.starts_with("hint: ")).unwrap();
            hint.split([' ', '?']).any(|word| commands.contains(&word))
        };
        if !has_led_there {
            missed.push(format!("{wish}: {guess}: {run:?}"));
        }
    }
    assert!(missed.is_empty(), "{missed:#?}");
}

#[test]
fn suggestions_know_filters_two_words_and_descriptions() {
    for (typed, meant) in [
        ("/blur a.jpg", "/filter a.jpg blur:2"),
        ("/greyscale", "/filter NAME grayscale"),
        ("/new album trip", "/createAlbum trip"),
        ("/cp a.jpg other", "/copyImage a.jpg --to other"),
        ("/cd ..", "/leaveAlbum"),
        ("/applyFilter sepia a.jpg", "/filter a.jpg sepia"),
        ("/star a.jpg", "/rateImage a.jpg 5"),
        ("/delete a.jpg", "/removeImage a.jpg"),
        ("/applyFilter a.jpg sepia", "/filter a.jpg sepia"),
        ("/album list", "/list"),
        ("/list members", "/members"),
        ("/listAlbums", "/list"),
        ("/showAlbums", "/list"),
        ("/rotatePhoto", "/turn"),
        ("/donwload", "/save or /export"),
        ("/removeTag", "/untag"),
        ("/setPassword", "/changePassword"),
        ("/cover", "/setCover"),
        ("/camera", "/info"),
        ("/sort rating", "/getImages --sort BY"),
        ("/trash empty", "/emptyTrash"),
        ("/dup", "/duplicates"),
    ] {
        assert_eq!(hint_for(typed), format!("did you mean {meant}? /help lists the commands"), "{typed}");
    }
}

#[test]
fn a_suggested_line_keeps_a_name_with_spaces_together() {
    for (typed, meant) in [
        ("/tagImage beach day.jpg holiday", "/tag holiday 'beach day.jpg'"),
        ("/tagImage holiday a.jpg", "/tag holiday a.jpg"),
        ("/download beach day.jpg", "/save 'beach day.jpg' PATH or /export"),
        ("/showImage beach day.jpg", "/show 'beach day.jpg'"),
        ("/star beach day.jpg", "/rateImage 'beach day.jpg' 5"),
        ("/star 4 a.jpg", "/rateImage a.jpg 4"),
        ("/sepia beach day.jpg", "/filter 'beach day.jpg' sepia"),
        ("/cp beach day.jpg other", "/copyImage 'beach day.jpg' --to other"),
        ("/exportAlbum out/Summer Trip", "/export 'out/Summer Trip'"),
        ("/joinAlbum Summer Trip", "/join CODE or /enterAlbum"),
    ] {
        assert_eq!(hint_for(typed), format!("did you mean {meant}? /help lists the commands"), "{typed}");
    }
}

#[test]
fn nothing_is_suggested_rather_than_something_far_off() {
    for typed in [
        "/print", "/hello", "/clear", "/stolen", "/way", "/good", "/again", "/renameUser", "/deleteCaption",
        "/写真",
    ] {
        assert_eq!(hint_for(typed), "/help lists the commands", "{typed}");
    }
}

#[test]
fn aliases_run_in_the_shell_and_in_scripts() {
    let world = World::new();
    let _peers = world.trip(&["alice"]);
    let alice = world.home("alice");
    world.image("a.bmp", 1);
    world.image("b.bmp", 2);

    alice.ok(&["add", "a.bmp"]);
    alice.ok(&["rate", "a.bmp", "4"]);
    let script = alice.run(&[], "/add b.bmp\n/rotate a.bmp 90\n/rm b.bmp\n/ls\n/albums\n");
    assert_eq!(script.code, 0, "{script:?}");

    let images = alice.json(&["ls"]);
    assert_eq!(images, alice.json(&["get-images"]));
    assert_eq!(alice.names(), ["a.bmp"]);
    assert_eq!(images["images"][0]["rating"]["mine"], 4);
    assert_eq!(images["images"][0]["turn"], 90);
    assert_eq!(alice.json(&["albums"])["albums"][0]["name"], "trip");

    // Without a slash these are ordinary words.
    assert_eq!(alice.run(&[], "add some more please\nalbums are fun\n").code, 0);
    assert!(alice.ok(&["chat"]).contains("albums are fun"));

    let completions = alice.ok(&["completions", "fish"]);
    for (alias, _) in cli::aliases::ALIASES {
        assert!(completions.contains(&format!("-a \"{alias}\"")), "{alias}");
    }
}

#[test]
fn every_way_to_ask_gives_the_same_help() {
    let world = World::new();
    let home = world.home("alice");

    let overview = home.ok(&["help"]);
    assert_eq!(home.ok(&["--help"]), overview);
    assert_eq!(home.ok(&["-h"]), overview);
    assert!(overview.contains("  add-image, add    Add photos"), "{overview}");

    let of_command = home.ok(&["help", "rate-image"]);
    for words in
        [&["rate-image", "--help"][..], &["-a", "list", "rate", "a.jpg", "-h"], &["help", "rateImage"]]
    {
        assert_eq!(home.ok(words), of_command, "{words:?}");
    }
    assert_eq!(home.json(&["help", "rate"])["help"], of_command.as_str());

    assert!(home.ok(&["stage", "open", "--help"]).contains("Usage: calotype stage open [OPTIONS] <NAME>"));
    assert!(home.run(&[], "/help stage open\n").out.contains("Usage: /stage open [OPTIONS] <NAME>"));
    assert!(home.ok(&["help", "flags"]).contains("--keep-going"));
    assert!(home.ok(&["help", "selecting"]).contains("--min-rating STARS"));
    assert!(!world.path("alice").exists(), "the help makes no home");
}

#[test]
fn the_help_of_each_command_begins_with_examples_and_fits_80_columns() {
    for (spelling, parser) in
        [(Spelling::Shell, cli::shell_parser()), (Spelling::Slash, cli::prompt_parser())]
    {
        for command in parser.get_subcommands() {
            let help = page(spelling, &[command.get_name()]);
            let sections: Vec<&str> = help.split("\n\n").collect();
            assert!(sections[1].starts_with("Examples:\n  "), "{help}");

            // Examples are not broken, so that they can be copied.
            let lines = sections
                .iter()
                .filter(|section| !section.starts_with("Examples:"))
                .flat_map(|section| section.lines());
            assert!(lines.into_iter().all(|line| line.chars().count() <= 80), "{help}");

            let shown_flags =
                command.get_arguments().filter(|flag| !flag.is_global_set() && !flag.is_hide_set());
            for flag in shown_flags.filter_map(clap::Arg::get_long).filter(|flag| *flag != "help") {
                assert!(help.contains(&format!("--{flag}")), "--{flag} is not in\n{help}");
            }
        }

        for topic in [&[][..], &["all"], &["flags"], &["selecting"]] {
            let help = page(spelling, topic);
            assert!(help.lines().all(|line| line.chars().count() <= 80), "{help}");
        }
    }

    let help = page(Spelling::Slash, &["rateImage"]);
    assert!(help.lines().count() <= 30, "{help}");
}

#[test]
fn on_a_terminal_the_help_of_each_command_fits_one_screen_and_its_examples_can_be_typed() {
    for (spelling, parser) in
        [(Spelling::Shell, cli::shell_parser()), (Spelling::Slash, cli::prompt_parser())]
    {
        let pages = HelpPages::new(spelling, Paint::Plain, 80).brief();
        let mut topics = Vec::new();
        for command in parser.get_subcommands() {
            topics.push(vec![command.get_name()]);
            topics.extend(command.get_subcommands().map(|inner| vec![command.get_name(), inner.get_name()]));
        }

        for topic in &topics {
            // The line that was typed and the next prompt take the other two lines.
            let help = pages.topic(topic).unwrap();
            assert!(cli::ui::fold::fold(&help, 80).lines().count() <= 24 - 2, "{help}");
            assert!(help.ends_with(" -v\n") || help.ends_with(" flags\n"), "{help}");

            let examples = help.split("\n\n").nth(1).unwrap().strip_prefix("Examples:\n").unwrap();
            for example in examples.lines().map(str::trim).filter(|line| !line.contains(['|', '>'])) {
                let is_understood = match spelling {
                    Spelling::Shell => cli::parse_shell(command_line::split(example).unwrap()).is_ok(),
                    Spelling::Slash => match command_line::read(example) {
                        Ok(TypedLine::Command(words)) => cli::parse_line(&words).is_ok(),
                        _ => false,
                    },
                };
                assert!(is_understood, "{example}");
            }
        }
    }
}

#[test]
fn the_brief_help_begins_with_the_simplest_example() {
    let pages = HelpPages::new(Spelling::Slash, Paint::Plain, 80).brief();

    for example in [
        "/filter sunset.jpg sepia", "/show sunset.jpg", "/getImages", "/trash", "/stage open sunset.jpg",
        "/export ~/trip-backup",
    ] {
        let help = pages.topic(&words_of(example)[..1]).unwrap();
        assert!(help.contains(&format!("Examples:\n  {example}\n")), "{help}");
    }
}

#[test]
fn a_terminal_gets_the_rest_of_the_help_and_of_the_filters_with_v() {
    let world = World::new();
    let home = world.home("alice");
    let on_terminal =
        |line: &[&str]| crate::world::terminal::Person::start(&home.command(line), 80, 24).last().0;

    for (line, rare) in
        [(&["help", "filter"][..], "ffmpeg"), (&["filter", "--help"], "ffmpeg"), (&["filters"], "kuwahara")]
    {
        assert!(!on_terminal(line).contains(rare), "{line:?}");
        assert!(on_terminal(&[line, &["-v"]].concat()).contains(rare), "{line:?}");
        assert!(home.ok(line).contains(rare), "{line:?}");
    }
}

#[test]
fn each_command_is_in_one_group_and_no_group_is_named_like_a_command() {
    for (spelling, parser) in
        [(Spelling::Shell, cli::shell_parser()), (Spelling::Slash, cli::prompt_parser())]
    {
        let mut listed = Vec::new();

        for section in page(spelling, &["all"]).split("\n\n") {
            let (group, rows) = section.split_once(":\n").unwrap();
            assert!(
                parser.find_subcommand(group).is_none() && cli::prompt_command(group).is_none(),
                "{group}"
            );
            assert_eq!(page(spelling, &[group]).trim_end(), rows.trim_end());

            let first_lines = rows.lines().filter(|line| !line.starts_with("   "));
            let names =
                first_lines.map(|line| line.split_whitespace().next().unwrap().trim_start_matches('/'));
            listed.extend(names.map(cli::names::to_kebab_case));
        }

        let all: BTreeSet<String> =
            parser.get_subcommands().map(|command| command.get_name().to_owned()).collect();
        listed.sort();
        assert_eq!(listed, Vec::from_iter(all));
    }

    for (other_name, group) in
        [("albums", "album"), ("care", "details"), ("who", "persons"), ("node", "system")]
    {
        assert_eq!(page(Spelling::Slash, &[other_name]), page(Spelling::Slash, &[group]));
    }
    assert!(page(Spelling::Slash, &["sharing"]).contains("/invite "));
    assert!(page(Spelling::Slash, &["people"]).contains("Usage: /people"));
}

#[test]
fn the_first_page_has_every_command_of_the_readmes_sessions() {
    let page = World::new().home("alice").run(&[], "/help\n").out;
    let typed_lines = include_str!("../../../README.md").lines().filter_map(|line| line.split_once(" > /"));
    let commands: BTreeSet<&str> = typed_lines.filter_map(|(_, line)| line.split(' ').next()).collect();

    assert!(commands.len() > 10);
    for command in commands {
        assert!(page.contains(&format!("/{command}")), "the first page lacks /{command}");
    }
}

#[test]
fn no_page_of_the_help_has_a_retired_word() {
    let mut offences = Vec::new();

    for (spelling, parser) in
        [(Spelling::Shell, cli::shell_parser()), (Spelling::Slash, cli::prompt_parser())]
    {
        let mut topics: Vec<Vec<&str>> = vec![vec![], vec!["all"], vec!["flags"], vec!["selecting"]];
        for command in parser.get_subcommands() {
            topics.push(vec![command.get_name()]);
            for inner in command.get_subcommands() {
                topics.push(vec![command.get_name(), inner.get_name()]);
            }
        }

        for topic in &topics {
            for correction in corrections(&page(spelling, topic)) {
                offences.push(format!("help {}: {correction}", topic.join(" ")));
            }
        }
    }
    assert!(offences.is_empty(), "{offences:#?}");
}
