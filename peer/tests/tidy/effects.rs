//! No command stays out of the model of losses. Each states at the head of its file what it can do to the safety of photos, with any
//! of its flags. So does each of its subcommands, and each request in a file without a typed command:
//!
//! ```text
//! //! Effects of `tags`: none.
//! //! Effects of `household add`, `household code`: adds a place, adds a right.
//! //! Effects of `ExportTree`: part of `export`.
//! ```
//!
//! An effect is "adds", "moves" or "ends", and one of these:
//!
//! - a file: an original. It moves between albums, the trash and places.
//! - a place: where originals are kept or wait, such as a home, a vault, a backup, a link's mailbox or a phone's queue.
//! - a right: to add, keep, delete or recover originals. Being allowed to look is none.
//!
//! A command that has an effect needs a step in `scripts/vault/custody/steps`. That the step really gives it is checked by
//! `scripts/vault/losses.py`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;

use super::{has_commands, root, shipped_code};

const VERBS: [&str; 3] = ["adds", "moves", "ends"];
const OBJECTS: [&str; 3] = ["a file", "a place", "a right"];

/// The three lists that must agree.
struct Lists {
    existing: BTreeSet<String>,
    /// The words after the colon, by the command's name.
    declared: BTreeMap<String, String>,
    drawn: BTreeSet<String>,
}

impl Lists {
    fn read(shell: &clap::Command) -> Self {
        let mut existing = BTreeSet::from_iter(command_names(shell));
        existing.extend(command_names(&cli::prompt_parser()));

        let mut declared = BTreeMap::new();
        for (path, code) in shipped_code().iter().filter(|(path, _)| has_commands(path)) {
            let in_file = declared_effects(&fs::read_to_string(root().join(path)).unwrap());

            // The line of a typed command covers the requests in its file.
            let has_typed_command = in_file.keys().any(|name| name.starts_with(char::is_lowercase));
            let requests = code.split("impl Command for ").skip(1).filter_map(|rest| rest.split(' ').next());
            existing.extend(
                requests.filter(|name| !has_typed_command || in_file.contains_key(*name)).map(str::to_owned),
            );
            declared.extend(in_file);
        }

        Lists { existing, declared, drawn: drawn_commands(&root().join("scripts/vault/custody/steps")) }
    }

    fn complaints(&self) -> Vec<String> {
        let names: BTreeSet<&String> = self.existing.iter().chain(self.declared.keys()).collect();
        names.into_iter().filter_map(|name| Some(format!("{name} {}", self.complaint_about(name)?))).collect()
    }

    fn complaint_about(&self, name: &str) -> Option<&'static str> {
        if !self.existing.contains(name) {
            return Some("has effects, but is no command");
        }
        let Some(effects) = self.declared.get(name) else {
            return Some("needs its effects at the head of its file");
        };

        if let Some(whole) = effects.strip_prefix("part of ") {
            let is_drawn = self.drawn.contains(whole.trim_matches('`'));
            return (!is_drawn).then_some("is a part of a command that the model does not draw");
        }
        if effects == "none" {
            return None;
        }
        if !effects.split(", ").all(is_effect) {
            return Some("has an unknown effect");
        }
        (!self.drawn.contains(name)).then_some("needs a step in scripts/vault/custody/steps")
    }
}

fn is_effect(text: &str) -> bool {
    text.split_once(' ').is_some_and(|(verb, object)| VERBS.contains(&verb) && OBJECTS.contains(&object))
}

/// The commands of a parser, and those inside them, such as `household remove`.
fn command_names(parser: &clap::Command) -> Vec<String> {
    let mut names = Vec::new();
    for command in parser.get_subcommands() {
        let name = command.get_name();
        names.push(name.to_owned());
        names.extend(command_names(command).iter().map(|inner| format!("{name} {inner}")));
    }
    names
}

fn declared_effects(source: &str) -> BTreeMap<String, String> {
    let lines = source.lines().filter_map(|line| line.strip_prefix("//! Effects of ")?.split_once(": "));

    let mut declared = BTreeMap::new();
    for (names, effects) in lines {
        for name in names.split('`').skip(1).step_by(2) {
            declared.insert(name.to_owned(), effects.trim_end_matches('.').to_owned());
        }
    }
    declared
}

/// The names in lines like `@draws("pin", "unpin", vaults=1)`.
fn drawn_commands(folder: &Path) -> BTreeSet<String> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());

    let mut names = BTreeSet::new();
    for path in paths.filter(|path| path.is_file()) {
        let source = fs::read_to_string(path).unwrap();
        for line in source.lines().filter(|line| line.starts_with("@draws(")) {
            names.extend(line.split('"').skip(1).step_by(2).map(str::to_owned));
        }
    }
    names
}

#[test]
fn every_command_declares_its_effects_and_the_model_draws_those_that_have_any() {
    let complaints = Lists::read(&cli::shell_parser()).complaints();
    assert!(complaints.is_empty(), "see the head of peer/tests/tidy/effects.rs: {complaints:#?}");
}

#[test]
fn a_new_command_that_deletes_fails_until_the_model_draws_it() {
    let mut lists = Lists::read(&cli::shell_parser().subcommand(clap::Command::new("shred")));
    assert!(lists.complaints().contains(&"shred needs its effects at the head of its file".to_owned()));

    lists.declared.insert("shred".to_owned(), "ends a file".to_owned());
    assert_eq!(lists.complaint_about("shred"), Some("needs a step in scripts/vault/custody/steps"));

    lists.drawn.insert("shred".to_owned());
    assert_eq!(lists.complaint_about("shred"), None);
}
