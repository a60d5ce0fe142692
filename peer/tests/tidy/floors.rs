//! Holds the order of the folders in `crates/commands`, which a table at the top of its `lib.rs` states.
//!
//! No import can hide behind a re-export. The crate's root and `api` gather from all folders, so only the top floor may use them.
//! Every other re-export, as those of the prelude, is checked as an import of the folder where it stands.

use std::collections::{BTreeMap, BTreeSet};

use super::{root, shipped_code};

const SOURCES: &str = "crates/commands/src/";

/// The enums of `registry` that have a variant for the commands of every feature. The last two are parts of `DoorTask`.
const OPEN_TO_ALL: [&str; 5] = ["Request", "Reply", "DoorTask", "PasswordCommand", "LocalAnswer"];

/// The rank of the crate's root and of the top floor.
const TOP: usize = usize::MAX;

/// The rank of each folder. A folder may use those of its own rank and below.
fn stated_ranks() -> BTreeMap<String, usize> {
    let text = std::fs::read_to_string(root().join(SOURCES).join("lib.rs")).unwrap();
    let rows = text.lines().filter_map(|line| line.strip_prefix("//! | ")?.split_once(" | "));

    let mut ranks = BTreeMap::new();
    for (floor, folders) in rows {
        for folder in folders.split('`').skip(1).step_by(2) {
            let rank = match floor {
                "bottom: the core" => 0,
                "top" => TOP,
                _ => ranks.len(),
            };
            assert!(ranks.insert(folder.to_owned(), rank).is_none(), "{folder} is listed twice");
        }
    }
    ranks
}

/// Cuts code into words and single signs.
fn tokens(code: &str) -> Vec<&str> {
    let mut found = Vec::new();
    let mut word_start = 0;

    for (at, sign) in code.match_indices(|c: char| !c.is_alphanumeric() && c != '_') {
        found.extend([&code[word_start..at], sign]);
        word_start = at + sign.len();
    }
    found.push(&code[word_start..]);

    found.retain(|token| !token.trim().is_empty());
    found
}

/// Takes a path, or a tree of paths in braces, from the front of `rest`. It is relative to `path`; the results start at the root.
fn take_paths<'a>(rest: &mut &[&'a str], mut path: Vec<&'a str>) -> Vec<Vec<&'a str>> {
    match *rest.split_off_first().unwrap() {
        "{" => return take_branches(rest, &path),
        "crate" => path.clear(),
        "super" => path.truncate(path.len().saturating_sub(1)),
        "self" => {}
        name => path.push(name),
    }

    match *rest {
        [":", ":", after @ ..] => {
            *rest = after;
            return take_paths(rest, path);
        }
        ["as", _, after @ ..] => *rest = after,
        _ => {}
    }
    vec![path]
}

/// As `take_paths`, after an opening brace.
fn take_branches<'a>(rest: &mut &[&'a str], path: &[&'a str]) -> Vec<Vec<&'a str>> {
    let mut paths = Vec::new();

    while rest[0] != "}" {
        paths.extend(take_paths(rest, path.to_vec()));
        *rest = rest.strip_prefix(&[","]).unwrap_or(rest);
    }

    *rest = &rest[1..];
    paths
}

/// The path of the module in a file such as `images/writing/mod.rs`.
fn module_of(file: &str) -> Vec<&str> {
    file.trim_end_matches(".rs").trim_end_matches("/mod").split('/').collect()
}

/// The paths in a file that lead to a higher rank than its own, in imports and anywhere else.
fn upward_paths(file: &str, code: &str, ranks: &BTreeMap<String, usize>) -> Vec<String> {
    let module = module_of(file);
    let tokens = tokens(code);

    let mut paths = Vec::new();
    let mut rest = tokens.as_slice();
    while !rest.is_empty() {
        if matches!(rest, ["crate" | "super", ":", ":", ..] | ["crate" | "super", "as", ..]) {
            paths.extend(take_paths(&mut rest, module.clone()));
        } else {
            rest = &rest[1..];
        }
    }

    let rank_of = |path: &[&str]| path.first().and_then(|folder| ranks.get(*folder)).copied().unwrap_or(TOP);
    let is_open = |path: &[&str]| matches!(path, ["registry", name, ..] if OPEN_TO_ALL.contains(name));

    paths.retain(|path| rank_of(path) > rank_of(&module) && !is_open(path));
    paths.iter().map(|path| format!("{file} uses crate::{}", path.join("::"))).collect()
}

#[test]
fn the_folders_of_commands_import_only_downwards() {
    let ranks = stated_ranks();
    let mut folders = BTreeSet::new();
    let mut complaints = Vec::new();

    for (path, code) in shipped_code() {
        let Some(file) = path.strip_prefix(SOURCES) else { continue };
        folders.insert(module_of(file)[0].to_owned());
        complaints.extend(upward_paths(file, &code, &ranks));
    }

    assert!(folders.remove("lib"), "the sources were not found");
    assert_eq!(folders, ranks.into_keys().collect(), "the table in {SOURCES}lib.rs must list every folder");
    assert!(complaints.is_empty(), "against the order in {SOURCES}lib.rs:\n{}", complaints.join("\n"));
}

#[test]
fn an_upward_import_is_found_however_it_is_written() {
    let ranks = stated_ranks();

    for (file, code) in [
        ("images/save.rs", "use crate::history::undo::Undo;"),
        ("images/save.rs", "use crate::{\n    edits::{self as e, Edit},\n    history::undo,\n};"),
        ("images/save.rs", "let undo = crate::history::undo::Undo::default();"),
        ("images/save.rs", "use crate::api::Undo;"),
        ("images/save.rs", "use crate::registry::{Reply, types::Undo};"),
        ("images/save.rs", "use crate::gallery::Details;"),
        ("images/save.rs", "use crate::*;"),
        ("images/save.rs", "use crate as all;"),
        ("images/save.rs", "use super::super::history;"),
        ("images/mod.rs", "use super::history;"),
        ("prelude.rs", "pub use crate::history::undo::Undo;"),
        ("command.rs", "$crate::api::Undo"),
    ] {
        assert_eq!(upward_paths(file, code, &ranks).len(), 1, "{file}: {code}");
    }

    let allowed = "pub(crate) use crate::{images::save, registry::Reply}; use super::log;";
    assert!(upward_paths("history/undo.rs", allowed, &ranks).is_empty());
}
