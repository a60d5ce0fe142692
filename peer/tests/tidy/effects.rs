//! No command stays out of the model of losses. Each declares its effects in `crates/commands/src/registry/effects.toml`, and one
//! that has any needs a step in `scripts/vault/custody/steps`. That the step really gives it is checked by `scripts/vault/losses.py`.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use toml::{Table, Value};

const VERBS: [&str; 3] = ["adds", "moves", "ends"];
const OBJECTS: [&str; 3] = ["a file", "a place", "a right"];

/// The three lists that must agree.
struct Lists {
    existing: BTreeSet<String>,
    declared: Table,
    drawn: BTreeSet<String>,
}

impl Lists {
    fn read(shell: &clap::Command) -> Self {
        let repository = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
        let registry = repository.join("crates/commands/src/registry");

        let mut existing = untyped_requests(&fs::read_to_string(registry.join("mod.rs")).unwrap());
        existing.extend(command_names(shell));
        existing.extend(command_names(&commands::prompt_parser()));

        let tables: Table =
            toml::from_str(&fs::read_to_string(registry.join("effects.toml")).unwrap()).unwrap();
        let declared = tables.values().flat_map(|table| table.as_table().unwrap().clone()).collect();

        Lists { existing, declared, drawn: drawn_commands(&repository.join("scripts/vault/custody/steps")) }
    }

    fn complaints(&self) -> Vec<String> {
        let names: BTreeSet<&String> = self.existing.iter().chain(self.declared.keys()).collect();
        names.into_iter().filter_map(|name| Some(format!("{name} {}", self.complaint_about(name)?))).collect()
    }

    fn complaint_about(&self, name: &str) -> Option<&'static str> {
        if !self.existing.contains(name) {
            return Some("is in effects.toml, but is no command");
        }

        match self.declared.get(name) {
            None => Some("needs a line in effects.toml"),
            Some(Value::String(whole)) => {
                (!self.drawn.contains(whole)).then_some("is a part of a command that the model does not draw")
            }
            Some(Value::Array(effects)) if effects.iter().all(is_effect) => {
                let is_missing = !effects.is_empty() && !self.drawn.contains(name);
                is_missing.then_some("needs a step in scripts/vault/custody/steps")
            }
            Some(_) => Some("has an unknown effect"),
        }
    }
}

fn is_effect(value: &Value) -> bool {
    let words = value.as_str().and_then(|text| text.split_once(' '));
    words.is_some_and(|(verb, object)| VERBS.contains(&verb) && OBJECTS.contains(&object))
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

/// The requests on those lines of the registry's list that have no typed command.
fn untyped_requests(source: &str) -> BTreeSet<String> {
    let list = source.split_once("\ncommands! {").unwrap().1.split_once("\n}").unwrap().0;

    let mut requests = BTreeSet::new();
    for line in list.lines() {
        let words: Vec<&str> = line.trim_end_matches(';').split_whitespace().collect();
        if words.iter().any(|word| ["//", "typed", "plain", "in_album"].contains(word)) {
            continue;
        }

        let pairs = words.windows(2).filter(|pair| ["asks", "changes", "says"].contains(&pair[0]));
        requests.extend(pairs.map(|pair| pair[1].to_owned()));
    }
    requests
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
    let complaints = Lists::read(&commands::shell_parser()).complaints();
    assert!(complaints.is_empty(), "see crates/commands/src/registry/effects.toml: {complaints:#?}");
}

#[test]
fn a_new_command_that_deletes_fails_until_the_model_draws_it() {
    let mut lists = Lists::read(&commands::shell_parser().subcommand(clap::Command::new("shred")));
    assert!(lists.complaints().contains(&"shred needs a line in effects.toml".to_owned()));

    lists.declared.insert("shred".to_owned(), Value::from(vec!["ends a file"]));
    assert_eq!(lists.complaint_about("shred"), Some("needs a step in scripts/vault/custody/steps"));

    lists.drawn.insert("shred".to_owned());
    assert_eq!(lists.complaint_about("shred"), None);
}
