//! Holds the order of the folders in `crates/sync/node` and in each crate that has several, which a table at the top of its `lib.rs` states.
//! Between the crates, Cargo holds it.
//!
//! No import can hide behind a re-export. In `node`, a re-export at the root is followed to the folder that it leads to. Every other
//! re-export, as those of the prelude, is checked as an import of the folder where it stands.

use std::collections::{BTreeMap, BTreeSet};

use super::{crate_folders, root, shipped_code};

const HEADING: &str = "//! # The order of the folders";

/// The rank of the crate's root and of the top floor.
const TOP: usize = usize::MAX;

/// The rank of each folder. A folder may use those of its own rank and below.
fn stated_ranks(sources: &str) -> BTreeMap<String, usize> {
    let text = std::fs::read_to_string(root().join(sources).join("lib.rs")).unwrap();
    let section = text.split_once(HEADING).unwrap().1;
    let rows = section.lines().filter_map(|line| line.strip_prefix("//! | ")?.split_once(" | "));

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

/// The paths in a file that begin with `crate` or `super`, in imports and anywhere else. The results start at the root.
fn paths_in<'a>(file: &'a str, code: &'a str) -> Vec<Vec<&'a str>> {
    let tokens = tokens(code);
    let mut module = module_of(file);

    // Inside `mod name { … }`, `super` is the file's own module. So note at which depth of braces each such block began.
    let mut depth = 0;
    let mut block_depths = Vec::new();

    let mut paths = Vec::new();
    let mut rest = tokens.as_slice();
    while !rest.is_empty() {
        if matches!(rest, ["crate" | "super", ":", ":", ..] | ["crate" | "super", "as", ..]) {
            paths.extend(take_paths(&mut rest, module.clone()));
            continue;
        }

        match *rest {
            ["mod", name, "{", ..] => {
                module.push(name);
                block_depths.push(depth);
            }
            ["{", ..] => depth += 1,
            ["}", ..] => {
                depth -= 1;
                if block_depths.last() == Some(&depth) {
                    block_depths.pop();
                    module.pop();
                }
            }
            _ => {}
        }
        rest = &rest[1..];
    }
    paths
}

/// The rank of the folder in which a path begins.
fn rank_of(path: &[&str], ranks: &BTreeMap<String, usize>) -> usize {
    path.first().and_then(|folder| ranks.get(*folder)).copied().unwrap_or(TOP)
}

/// The paths in a file of commands that lead to a higher rank than its own.
fn upward_paths(file: &str, code: &str, ranks: &BTreeMap<String, usize>) -> Vec<String> {
    let own_rank = rank_of(&module_of(file), ranks);

    let mut paths = paths_in(file, code);
    paths.retain(|path| rank_of(path, ranks) > own_rank);
    paths.iter().map(|path| format!("{file} uses crate::{}", path.join("::"))).collect()
}

#[test]
fn the_folders_of_commands_import_only_downwards() {
    let states_order = |sources: &String| {
        std::fs::read_to_string(root().join(sources).join("lib.rs")).unwrap().contains(HEADING)
    };
    let all = crate_folders().into_iter().map(|folder| folder + "/src/");
    let ordered: Vec<String> = all.filter(|sources| sources != NODE_SOURCES).filter(states_order).collect();
    assert!(ordered.len() > 1);

    for sources in ordered {
        let ranks = stated_ranks(&sources);
        let mut folders = BTreeSet::new();
        let mut complaints = Vec::new();

        for (path, code) in shipped_code() {
            let Some(file) = path.strip_prefix(&sources) else { continue };
            folders.insert(module_of(file)[0].to_owned());
            complaints.extend(upward_paths(file, &code, &ranks));
        }

        assert!(folders.remove("lib"), "{sources} was not found");
        assert_eq!(
            folders,
            ranks.into_keys().collect(),
            "the table in {sources}lib.rs must list every folder"
        );
        assert!(complaints.is_empty(), "against the order in {sources}lib.rs:\n{}", complaints.join("\n"));
    }
}

#[test]
fn an_upward_import_is_found_however_it_is_written() {
    let ranks = stated_ranks("crates/features/albums/commands/src/");

    for (file, code) in [
        ("notes/tag.rs", "use crate::images::save::Save;"),
        ("notes/tag.rs", "use crate::{\n    albums::{self as a, list},\n    images::save,\n};"),
        ("notes/tag.rs", "let save = crate::images::save::Save::default();"),
        ("notes/tag.rs", "use crate::table::COMMANDS;"),
        ("notes/tag.rs", "use crate::*;"),
        ("notes/tag.rs", "use crate as all;"),
        ("notes/tag.rs", "use super::super::images;"),
        ("notes/mod.rs", "use super::images;"),
        ("notes/mod.rs", "$crate::images::save"),
    ] {
        assert_eq!(upward_paths(file, code, &ranks).len(), 1, "{file}: {code}");
    }

    let allowed = "pub(crate) use crate::{notes::tag, albums}; use super::export;";
    assert!(upward_paths("images/save.rs", allowed, &ranks).is_empty());
}

const NODE_SOURCES: &str = "crates/sync/node/src/";

/// What every folder of `node` may use: `run`, `feature`, the helpers in `lib.rs`, and what `lib.rs` re-exports from the crate `platform`.
const OPEN_IN_NODE: [&str; 8] = [
    "run", "feature", "ANY_PORT", "explain_home_error", "explain_read_error", "random_bytes",
    "without_duplicates", "platform",
];

/// The imports against the order of `node`: the file, and how the imported path begins. This list may only shrink.
const NODE_EXCEPTIONS: &[(&str, &str)] = &[
    // The report of a new member also warns if two people have used the same place in an invitation code.
    ("news/album_changes.rs", "invitations::answer"),
    // `doctor` explains what `discovery` has measured, while `discovery` returns its result in a type of `doctor`.
    ("health/diagnose/internet.rs", "discovery::internet::dht_silence"),
    ("health/diagnose/routes.rs", "discovery::internet::open_port"),
    // A recovered account enters the albums that its members list.
    ("account/returning/mod.rs", "albums::entering::keep_album"),
    // Signing in starts the network layer, and with it the task that answers guests.
    ("account/signing_in.rs", "invitations::hosting"),
    // Under a storage limit, a download may not be larger than the album states.
    ("storage/blobs/mod.rs", "keep::limits"),
    // A purge uses the proofs and the set-aside folder of `keep`, which tells it when they change.
    ("keep/aside.rs", "purge::own_photos::forget"),
    ("keep/proofs.rs", "purge::for_adders::note_proofs"),
    // Quitting must spare the purged photos that their adders still have to get.
    ("albums/emptying.rs", "purge::for_adders::owed_at_quit"),
    // Entering an album changes which of its successors is followed, while following one enters and quits albums.
    ("albums/entering.rs", "succession::on_entering"),
    ("albums/quitting.rs", "succession::on_entering"),
    // Invitation codes arrive through the session at the central and through the local network, which `discovery` runs.
    ("discovery/central/session.rs", "invitations::answer"),
    ("discovery/central/session.rs", "invitations::own_codes"),
    ("discovery/lan/mod.rs", "invitations::nearby"),
    // A node that was started with one album finishes its start when it has loaded the others.
    ("loading/rest.rs", "startup::start_chores"),
];

/// The code of `node` without its tests, by the path of each file in `src`.
fn code_of_node() -> BTreeMap<String, String> {
    let in_node = |(path, code): (String, String)| Some((path.strip_prefix(NODE_SOURCES)?.to_owned(), code));
    shipped_code().into_iter().filter_map(in_node).collect()
}

/// The names that the crate's root imports, each with the path that it stands for.
fn short_paths(root_code: &str) -> BTreeMap<&str, Vec<&str>> {
    let tokens = tokens(root_code);

    let mut found = BTreeMap::new();
    let mut rest = tokens.as_slice();
    while let Some(token) = rest.split_off_first() {
        if *token == "use" {
            for path in take_paths(&mut rest, Vec::new()) {
                // The word "use" also occurs in messages, where no path follows it.
                if let [_, .., name] = path[..] {
                    found.insert(name, path);
                }
            }
        }
    }
    found
}

/// The paths in a file of `node` that lead to a higher rank than its own, with the re-exports of the root written out.
fn upward_paths_in_node(
    file: &str,
    code: &str,
    root_code: &str,
    ranks: &BTreeMap<String, usize>,
) -> Vec<String> {
    let own_rank = rank_of(&module_of(file), ranks);
    let short_paths = short_paths(root_code);

    let mut upward = Vec::new();
    for mut path in paths_in(file, code) {
        // One re-export can lead to another.
        while let Some(long_path) = path.first().and_then(|name| short_paths.get(name)) {
            path = [long_path.as_slice(), &path[1..]].concat();
        }

        let is_open = path.first().is_some_and(|name| OPEN_IN_NODE.contains(name));
        if rank_of(&path, ranks) > own_rank && !is_open {
            upward.push(path.join("::"));
        }
    }
    upward
}

#[test]
fn the_folders_of_node_import_only_downwards() {
    let ranks = stated_ranks(NODE_SOURCES);
    let mut files = code_of_node();
    let root_code = files.remove("lib.rs").expect("the sources were not found");

    let mut folders = BTreeSet::new();
    let mut needed = BTreeSet::new();
    let mut complaints = Vec::new();

    for (file, code) in &files {
        folders.insert(module_of(file)[0].to_owned());

        for path in upward_paths_in_node(file, code, &root_code, &ranks) {
            let exception = NODE_EXCEPTIONS.iter().find(|(listed_file, start)| {
                *listed_file == file.as_str() && (path == *start || path.starts_with(&format!("{start}::")))
            });

            if let Some(exception) = exception {
                needed.insert(exception);
            } else {
                complaints.push(format!("{file} uses crate::{path}"));
            }
        }

        // All may use `run` and `feature`, so a re-export there would open another folder to all.
        if (file.starts_with("run/") || file.starts_with("feature/"))
            && ["pub use crate::", ") use crate::"].iter().any(|text| code.contains(text))
        {
            complaints.push(format!("{file} re-exports from another folder"));
        }
    }

    assert_eq!(
        folders,
        ranks.into_keys().collect(),
        "the table in {NODE_SOURCES}lib.rs must list every folder"
    );
    assert!(complaints.is_empty(), "against the order in {NODE_SOURCES}lib.rs:\n{}", complaints.join("\n"));

    let outdated: Vec<_> = NODE_EXCEPTIONS.iter().filter(|exception| !needed.contains(*exception)).collect();
    assert!(
        outdated.is_empty(),
        "delete these from NODE_EXCEPTIONS, as they are no longer needed: {outdated:?}"
    );
}

#[test]
fn an_upward_import_in_node_is_found_behind_a_short_path() {
    let ranks = stated_ranks(NODE_SOURCES);
    let root_code =
        "pub use integrity::fsck; pub use fsck::check; use storage::{blobs, small_blobs}; use run::slot;";
    let upward = |code: &str| upward_paths_in_node("news/held.rs", code, root_code, &ranks);

    assert_eq!(upward("use crate::keep::limits;"), ["keep::limits"]);
    assert_eq!(upward("use crate::{blobs::read_chunk, common::blocking};"), ["storage::blobs::read_chunk"]);
    assert_eq!(upward("crate::check(home)"), ["integrity::fsck::check"]);
    assert_eq!(upward("use crate::*;"), ["*"]);
    assert_eq!(upward("mod inner { use super::*; } use super::super::keep;"), ["keep"]);

    assert!(upward("use crate::{random_bytes, run::Node, slot::slot}; use super::report;").is_empty());
}
