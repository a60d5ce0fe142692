//! The documents and the program say the same: every command, flag, key and code is in both, and every link leads somewhere.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

#[cfg(unix)]
use crate::world::World;

const REFERENCE: &str = include_str!("../../../docs/reference/command-line.md");
const ERRORS: &str = include_str!("../../../docs/reference/errors.md");

const USER_FOLDERS: [&str; 6] =
    ["docs", "docs/start", "docs/guide", "docs/troubleshooting", "docs/reference", "docs/lab"];

/// Pages about `calotype-lab`. Its flags are its own, and a word behind a slash is a route there.
const LAB_PAGES: [&str; 2] = ["docs/lab/job-service.md", "docs/lab/sound.md"];

/// Only `calotype demo` knows these. `doors/story_files.rs` plays the examples that have them.
const STORY_COMMANDS: [&str; 12] = [
    "split", "lose", "repeat", "reorder", "delay", "seed", "heal", "kill", "restart", "strategy", "burst",
    "saveStory",
];

/// `scripts/book/commands_page.py` writes this page from the help, and the gate checks it against the program.
const GENERATED_PAGE: &str = "docs/reference/commands.md";

fn repository() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_owned()
}

fn read(page: &str) -> String {
    std::fs::read_to_string(repository().join(page)).unwrap_or_else(|error| panic!("{page}: {error}"))
}

/// The Markdown files directly in a folder, as paths from the top of the repository.
fn pages_in(folder: &str) -> Vec<String> {
    let entries = std::fs::read_dir(repository().join(folder)).unwrap();
    let names = entries.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let pages = names.filter(|name| Path::new(name).extension().is_some_and(|ending| ending == "md"));
    pages.map(|name| format!("{folder}/{name}")).collect()
}

/// The pages for users that are written by hand.
fn user_pages() -> Vec<String> {
    let mut pages = vec!["README.md".to_owned()];
    pages.extend(USER_FOLDERS.into_iter().flat_map(pages_in));
    pages.retain(|page| page != GENERATED_PAGE);
    pages
}

/// What is written as code: the spans of a text, and the lines of its blocks.
fn code(text: &str) -> Vec<String> {
    let mut all = Vec::new();
    let mut block = false;
    for line in text.lines() {
        if line.trim_start().starts_with("```") {
            block = !block;
        } else if block {
            // What is typed stands behind a prompt, or begins with a slash.
            let behind_prompt = line.split_once("$ ").or(line.split_once(" > ")).map(|(_, typed)| typed);
            let typed = behind_prompt.or(line.starts_with('/').then_some(line));
            all.extend(typed.map(|typed| typed.trim().to_owned()));
        } else {
            // A bar inside a span is written \| in a table.
            all.extend(line.split('`').skip(1).step_by(2).map(|span| span.replace("\\|", "|")));
        }
    }
    assert!(!block, "a block is never closed");
    all
}

/// A command of the shell or the prompt in a piece of code, without what is around it.
fn command(code: &str) -> Option<&str> {
    let code = code.split("   #").next().unwrap_or_default();
    let code = code.split(" | ").next().unwrap_or_default().trim();
    let code = code.split(" > ").next().unwrap_or_default().split(" < ").next().unwrap_or_default();
    let name = code.split(' ').next().unwrap_or_default();
    let is_slash = name
        .strip_prefix('/')
        .is_some_and(|name| name.chars().all(char::is_alphanumeric) && !name.is_empty());
    (name == "calotype" || is_slash).then_some(code)
}

fn long_flags(command: &clap::Command, all: &mut BTreeSet<String>) {
    all.extend(command.get_arguments().filter_map(|arg| Some(format!("--{}", arg.get_long()?))));
    command.get_subcommands().for_each(|command| long_flags(command, all));
}

fn flags() -> BTreeSet<String> {
    let mut all = BTreeSet::new();
    long_flags(&cli::shell_parser(), &mut all);
    long_flags(&cli::prompt_parser(), &mut all);
    all
}

/// The command that words name, such as `stage` and `open`.
fn find<'a>(parser: &'a clap::Command, words: &[impl AsRef<str>]) -> Option<&'a clap::Command> {
    words.iter().try_fold(parser, |command, word| command.find_subcommand(word.as_ref()))
}

/// Words of a text that are flags.
fn flags_in(text: &str) -> BTreeSet<String> {
    let is_part = |c: char| c.is_ascii_lowercase() || c == '-';
    let starts = text.match_indices("--").map(|(at, _)| at).filter(|at| !text[..*at].ends_with(is_part));
    let word = |at: usize| text[at..].split(|c| !is_part(c)).next().unwrap_or_default().to_owned();
    starts.map(word).filter(|word| word.len() > 3).collect()
}

/// Cells of the table under a heading, row by row.
fn table(text: &'static str, begins: &str) -> Vec<Vec<&'static str>> {
    let (_, table) = text.split_once(begins).unwrap_or_else(|| panic!("no table {begins}"));
    let rows = table.lines().skip(2).take_while(|line| line.starts_with('|'));
    let cells = |row: &'static str| row.trim_matches('|').split('|').map(str::trim).collect();
    rows.map(cells).collect()
}

/// The generated page has only the commands of the shell.
#[test]
fn the_reference_has_the_commands_that_only_the_prompt_has() {
    let shell = cli::shell_parser();
    let prompt = cli::prompt_parser();

    for command in prompt.get_subcommands() {
        let name = command.get_name();
        let typed = format!("`/{}`", cli::names::to_camel_case(name));
        let is_in_shell = shell.find_subcommand(name).is_some();
        assert!(is_in_shell || REFERENCE.contains(&typed), "docs/reference/command-line.md lacks {typed}");
    }
}

#[test]
fn what_the_documents_show_can_be_typed() {
    let (shell, prompt) = (cli::shell_parser(), cli::prompt_parser());
    let mut seen = 0;
    for page in user_pages() {
        for code in code(&read(&page)) {
            let Some(typed) = command(&code) else { continue };
            seen += 1;
            // A command's bare name only speaks of it, and needs no arguments.
            let (is_name, wrong) = match typed.strip_prefix('/') {
                Some(_) if LAB_PAGES.contains(&page.as_str()) => continue,
                Some(line) if STORY_COMMANDS.contains(&line.split(' ').next().unwrap()) => continue,
                Some(line) => {
                    let words = match cli::command_line::read(typed) {
                        Ok(cli::command_line::TypedLine::Command(words)) => words,
                        _ => cli::command_line::split(line).unwrap(),
                    };
                    (find(&prompt, &words).is_some(), cli::parse_line(&words).err())
                }
                None => {
                    let words = cli::command_line::split(typed).unwrap();
                    (find(&shell, &words[1..]).is_some(), cli::parse_shell(&words).err())
                }
            };
            if let Some(wrong) = wrong {
                assert!(is_name || cli::usage::is_answer(&wrong), "{page}: {typed}: {wrong}");
            }
        }
    }
    assert!(seen > 300, "{seen} commands were seen");
}

#[test]
fn the_flags_of_the_documents_are_those_of_the_program() {
    let mine = flags();
    // Those of cargo, tar, rsync, systemctl and docker.
    let foreign = [
        "--release", "--workspace", "--locked", "--path", "--git", "--strip-components", "--now", "--scale",
        "--network", "--restart", "--target", "--delete-after", "--all-targets", "--health-cmd", "--profile",
    ];
    for page in user_pages().iter().filter(|page| !LAB_PAGES.contains(&page.as_str())) {
        let unknown: Vec<_> = flags_in(&read(page))
            .into_iter()
            .filter(|flag| !mine.contains(flag) && !foreign.contains(&flag.as_str()))
            .collect();
        assert!(unknown.is_empty(), "{page} has flags that the program has not: {unknown:?}");
    }
}

/// The lines of a page outside its blocks of code.
fn prose(text: &str) -> impl Iterator<Item = &str> {
    text.split("```").step_by(2).flat_map(str::lines)
}

/// Where the links and pictures of a page lead.
fn links(text: &str) -> Vec<String> {
    let without_code = prose(text).map(|line| line.split('`').step_by(2).collect::<String>());
    let mut all = Vec::new();
    for line in without_code {
        all.extend(line.split("](").skip(1).filter_map(|rest| Some(rest.split_once(')')?.0.to_owned())));
    }
    all
}

/// The anchors of a page's headings, as GitHub makes them.
fn anchors(text: &str) -> Vec<String> {
    let anchor = |heading: &str| {
        let mut words = heading.trim_start_matches('#').trim().to_lowercase();
        words.retain(|c| c.is_alphanumeric() || " -_".contains(c));
        words.replace(' ', "-")
    };
    prose(text).filter(|line| line.starts_with('#')).map(anchor).collect()
}

#[test]
fn every_link_leads_to_a_file_and_a_heading() {
    let mut broken = Vec::new();
    let other_folders = [".", "crates", "docs/internals", "scripts"];
    for page in USER_FOLDERS.into_iter().chain(other_folders).flat_map(pages_in) {
        let own = repository().join(&page);
        for link in links(&read(&page)).iter().filter(|link| !link.contains("://")) {
            let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
            let target = if file.is_empty() { own.clone() } else { own.parent().unwrap().join(file) };
            let has_anchor = |text: String| anchors(&text).iter().any(|it| it == anchor);
            let is_there = if anchor.is_empty() {
                target.exists()
            } else {
                std::fs::read_to_string(&target).is_ok_and(has_anchor)
            };
            if !is_there {
                broken.push(format!("{page}: {link}"));
            }
        }
    }
    assert!(broken.is_empty(), "{broken:#?}");
}

#[test]
fn the_index_has_every_page() {
    let linked = links(&read("docs/SUMMARY.md"));
    for page in USER_FOLDERS.into_iter().flat_map(pages_in) {
        let name = page.strip_prefix("docs/").unwrap();
        let is_listed = linked.iter().any(|link| link == name);
        assert!(is_listed || name == "SUMMARY.md", "docs/SUMMARY.md lacks {name}");
    }
}

/// The folder of a part is named after the last word of its heading, so "The lab" is in `docs/lab`.
#[test]
fn every_page_is_in_the_folder_of_its_part() {
    let summary = read("docs/SUMMARY.md");
    let parts: Vec<&str> = summary.split("\n# ").skip(1).collect();
    assert_eq!(parts.len(), 6);

    for part in parts {
        let heading = part.lines().next().unwrap().to_lowercase();
        let folder = heading.rsplit(' ').next().unwrap();

        for page in links(part) {
            assert!(page.starts_with(&format!("{folder}/")), "docs/{page} belongs in docs/{folder}");
        }
    }
}

/// The table of settings is what `config show` lists, with the flags and variables that set them.
#[test]
#[cfg(unix)]
fn the_settings_of_the_reference_are_those_of_the_program() {
    let world = World::new();
    let shown = world.home("alice").json(&["config", "show"]);
    let keys: Vec<&str> =
        shown["settings"].as_array().unwrap().iter().map(|it| it["key"].as_str().unwrap()).collect();
    let rows = table(REFERENCE, "| key in config.toml |");
    let in_reference: Vec<&str> = rows.iter().map(|row| row[0].trim_matches('`')).collect();
    assert_eq!(in_reference, keys);
    let help = cli::shell_parser().render_long_help().to_string();
    for row in &rows {
        for variable in row[2].split(", ").filter(|cell| !cell.is_empty()).map(|cell| cell.trim_matches('`'))
        {
            let told = help.contains(variable);
            assert!(told, "{variable} is in the reference, and no help has it");
        }
    }
}

/// Codes with their exit codes: the table and the program agree, in order.
#[test]
fn the_codes_of_the_documents_are_those_of_the_program() {
    let wrong = serde_json::from_str::<cli::api::Code>("\"?\"").unwrap_err().to_string();
    let names = wrong.split_once("expected one of ").unwrap().1.split(" at line").next().unwrap();
    let codes = names.split(", ").map(|name| name.trim_matches('`'));
    let mine: Vec<(String, String)> = codes
        .map(|name| {
            let code: cli::api::Code = serde_json::from_value(name.into()).unwrap();
            (format!("`{name}`"), code.exit_code().to_string())
        })
        .collect();
    assert!(mine.len() > 10, "{wrong}");
    let rows = table(ERRORS, "| code | exit |");
    let shown: Vec<_> = rows.iter().map(|row| (row[0].to_owned(), row[1].to_owned())).collect();
    assert_eq!(shown, mine);
}
