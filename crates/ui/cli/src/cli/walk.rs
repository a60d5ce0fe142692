//! Tests that go through all commands: each has help and an example, and can be parsed in both spellings.
//! `scripts/book/commands_page.py` writes their help into docs/reference/commands.md.

use terminal::Paint;

use crate::cli::names::{Spelling, prompt_command_names, to_camel_case};
use crate::cli::parse::{parse_line, parse_shell, prompt_parser, shell_parser};
use crate::ui::help::HelpPages;

/// Words with which each command can be parsed, without the command's own name.
fn example_arguments(name: &str) -> &'static [&'static str] {
    match name {
        "register" | "login" | "recover" | "add-user" | "remove-user" | "verify-user" | "block"
        | "unblock" => &["bob"],
        "diff" => &["bob"],
        "set-role" => &["bob", "viewer"],
        "create-album" | "enter-album" | "rename-album" | "describe-album" => &["trip"],
        "set-cover" | "set-top" => &["a.jpg"],
        "copy-image" | "move-image" => &["a.jpg", "--to", "trip"],
        "remove-image" | "show" | "open" | "why" | "restore" | "verify" | "compare" => &["a.jpg"],
        "info" | "comments" | "similar" => &["a.jpg"],
        "search" => &["dog", "Rome"],
        "name-faces" => &["Grandma", "12"],
        "keep-best" => &["--all"],
        "caption" | "comment" | "rename-image" => &["a.jpg", "sunset"],
        "tag" | "untag" => &["beach", "a.jpg"],
        "name-person" | "unname-person" => &["Anna", "a.jpg"],
        "rename-person" | "merge-people" => &["Anna", "Hanna"],
        "split-person" | "hide-person" | "forget-person" => &["Anna"],
        "set-place" => &["a.jpg", "--to", "-33.9,151.2"],
        "set-date" => &["a.jpg", "--shift", "-7h"],
        "turn" => &["a.jpg", "-90"],
        "arrange" => &["a.jpg", "--first"],
        "pin" | "unpin" => &["a.jpg"],
        "add-image" => &["a.jpg", "b.jpg"],
        "rate-image" => &["a.jpg", "5"],
        "filter" | "preview" => &["a.jpg", "sepia"],
        "save" => &["a.jpg", "out.jpg"],
        "export" | "watch-folder" => &["out"],
        "say" => &["hello", "there"],
        "join" | "link" => &["7-carpet-monkey-lamp"],
        "publish" => &["space", "--url", "https://example.org"],
        "connect" => &["phone"],
        "add-vault" | "remove-vault" => &["stick"],
        "config" => &["show"],
        "central" => &["trust", "zoo", "zoo", "zoo", "zoo", "zoo", "zoo"],
        "revoke-device" => &["laptop"],
        "escrow" => &["status"],
        _ => &[],
    }
}

#[test]
fn both_spellings_parse_in_both_doors() {
    for name in prompt_command_names() {
        for spelling in [name.clone(), to_camel_case(name)] {
            let line: Vec<&str> =
                std::iter::once(spelling.as_str()).chain(example_arguments(name).iter().copied()).collect();
            let parsed = parse_line(&line);
            assert!(parsed.is_ok(), "{line:?}: {}", parsed.unwrap_err());
            if !matches!(name.as_str(), "quit" | "more") {
                let parsed = parse_shell(std::iter::once("calotype").chain(line.iter().copied()));
                assert!(parsed.is_ok(), "{line:?}: {}", parsed.unwrap_err());
            }
        }
    }
}

#[test]
fn no_command_was_removed() {
    let promised = "register login logout list create-album enter-album leave-album get-images get-metadata get-or-set \
        add-image remove-image rate-image add-user set-role remove-user held verify-user filter filters verify preview compare members say chat peers status \
        net sync export save open show watch block unblock config doctor up central demo apply fsck man completions log why undo trash restore recover \
        recovery-words devices approve-device link revoke-device escrow";
    let present: Vec<String> = shell_parser().get_subcommands().map(|c| c.get_name().to_owned()).collect();
    for name in promised.split_whitespace() {
        assert!(present.contains(&name.to_owned()), "{name} is missing");
    }
}

#[test]
fn every_command_has_help_and_an_example_that_parses() {
    let all_commands = shell_parser()
        .get_subcommands()
        .chain(prompt_parser().get_subcommands())
        .cloned()
        .collect::<Vec<_>>();
    for mut command in all_commands {
        let name = command.get_name().to_owned();
        let about = command.get_about().map(ToString::to_string).unwrap_or_default();
        assert!(about.len() > 8 && !about.ends_with('.'), "{name}: {about:?}");
        for arg in command.get_arguments() {
            assert!(arg.get_help().is_some(), "{name}: {} has no help", arg.get_id());
        }
        let help = command.render_long_help().to_string();
        let examples = help.split("Example:\n").nth(1).unwrap_or_else(|| panic!("{name} has no example"));
        // `peer/tests/doors/story_files.rs` plays the story that follows the examples of `demo`.
        let examples = examples.split("A story:").next().unwrap();
        let mut examples_parsed = 0;
        for example in examples.lines().map(str::trim).filter(|line| !line.is_empty()) {
            examples_parsed += 1;
            // The rest of the line is for the shell.
            let example = example.split([' ', '\t']).take_while(|word| !matches!(*word, "|" | ">"));
            let example = &example.collect::<Vec<_>>().join(" ");
            match example.strip_prefix('/') {
                Some(_) => {
                    let Ok(crate::cli::command_line::TypedLine::Command(words)) =
                        crate::cli::command_line::read(example)
                    else {
                        panic!("{example}")
                    };
                    parse_line(&words).unwrap_or_else(|e| panic!("{example}: {e}"));
                    assert_eq!(words[0], to_camel_case(&name));
                }
                None => {
                    let words = crate::cli::command_line::split(example).unwrap();
                    parse_shell(&words).unwrap_or_else(|e| panic!("{example}: {e}"));
                    assert!(words.contains(&name), "{example}");
                }
            }
        }
        assert!(examples_parsed >= 1, "{name}");
    }
}

#[test]
fn the_top_level_help_leads_with_commands() {
    let help = HelpPages::new(Spelling::Shell, Paint::Plain, 80).for_line(&[]);
    assert!(help.lines().count() <= 60, "{help}");
    let position_of = |heading: &str| help.find(&format!("\n{heading}\n")).unwrap();
    assert!(
        position_of("Examples:") < position_of("Everyday commands:")
            && position_of("Everyday commands:") < position_of("Groups:")
    );
    let examples = help.split("Examples:\n").nth(1).unwrap().split("\n\n").next().unwrap();
    for example in examples.lines() {
        // An explanation follows after two spaces.
        let typed = example.trim().split("  ").next().unwrap().split(" | ").next().unwrap();
        parse_shell(crate::cli::command_line::split(typed).unwrap())
            .map(drop)
            .or_else(|e| if crate::cli::usage::is_answer(&e) { Ok(()) } else { Err(e) })
            .unwrap();
    }
    insta::assert_snapshot!(help);
}

#[test]
fn the_prompts_help_is_a_page() {
    let pages = HelpPages::new(Spelling::Slash, Paint::Plain, 80);
    let help = |topic: &str| pages.topic(&[topic]);
    let overview = pages.for_line(&[]);
    insta::assert_snapshot!(overview);

    // It has to fit on the smallest usual terminal, 24 lines of 80 columns, together with the line that was typed and
    // the next prompt.
    let fits = |page: &str| terminal::fold::fold(page, 80).lines().count() <= 24 - 2;
    assert!(fits(&overview));
    let all = help("all").unwrap();
    for group in all.lines().filter_map(|line| line.strip_suffix(':')).filter(|group| !group.starts_with(' '))
    {
        let page = help(group).unwrap();
        assert!(fits(&page), "{page}");
    }

    let add_image_help = help("addImage").unwrap();
    assert!(
        add_image_help.contains("Usage: /addImage [OPTIONS] <PATH>...")
            && !add_image_help.contains("--password")
            && add_image_help.contains("Examples:\n  /addImage"),
        "{add_image_help}"
    );
    assert_eq!(help("/add-image"), help("addImage"));
    assert_eq!(help("exit"), help("quit"));
    assert!(help("nonsense").is_err());
}

#[test]
fn the_error_codes_are_documented() {
    use crate::api::Code;
    let doc = include_str!("../../../../../docs/reference/errors.md");
    let codes = [
        Code::Usage,
        Code::Auth,
        Code::NotFound,
        Code::Denied,
        Code::Unreachable,
        Code::Partial,
        Code::Ambiguous,
        Code::NotAnImage,
        Code::TooLarge,
        Code::Damaged,
        Code::DiskFull,
        Code::Busy,
        Code::Exists,
        Code::Internal,
    ];
    for code in codes {
        let name = serde_json::to_value(code).unwrap();
        let row = format!("| `{}` | {} |", name.as_str().unwrap(), code.exit_code());
        assert!(doc.contains(&row), "docs/reference/errors.md lacks {row}");
    }
}
