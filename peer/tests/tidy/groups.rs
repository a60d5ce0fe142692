//! Holds which crates may use which, as the first table of `crates/README.md` states it.

use std::collections::BTreeMap;
use std::path::Path;

use super::{read_toml, root};

/// A row of that table. Its folders are below `crates/`, or at the top level.
struct Row<'a> {
    folders: Vec<&'a str>,
    uses: Vec<&'a str>,
}

fn names_in(cell: &str) -> Vec<&str> {
    cell.split('`').skip(1).step_by(2).collect()
}

fn stated_rows(readme: &str) -> Vec<Row<'_>> {
    let lines = readme.lines().skip_while(|line| !line.starts_with("| folder |")).skip(2);

    let mut rows = Vec::new();
    for line in lines.take_while(|line| !line.is_empty()) {
        let cells: Vec<&str> = line.split('|').collect();
        rows.push(Row { folders: names_in(cells[1]), uses: names_in(cells[2]) });
    }
    rows
}

/// The folder of each library of the workspace, by its name.
fn own_libraries() -> BTreeMap<String, String> {
    let manifest = read_toml("Cargo.toml");
    let all = manifest["workspace"]["dependencies"].as_table().unwrap();

    all.iter()
        .filter_map(|(name, entry)| Some((name.clone(), entry.get("path")?.as_str()?.to_owned())))
        .collect()
}

/// What a crate depends on, on any system. Its tests may use more.
fn dependencies_of(folder: &str) -> Vec<String> {
    let manifest = toml::Value::Table(read_toml(&format!("{folder}/Cargo.toml")));
    let targets = manifest.get("target").and_then(toml::Value::as_table);

    let mut names = Vec::new();
    for section in targets.into_iter().flat_map(toml::Table::values).chain([&manifest]) {
        for list in ["dependencies", "build-dependencies"].into_iter().filter_map(|kind| section.get(kind)) {
            names.extend(list.as_table().unwrap().keys().cloned());
        }
    }
    names
}

fn is_within(crate_folder: &str, folder: &str) -> bool {
    Path::new(crate_folder.trim_start_matches("crates/")).starts_with(folder)
}

#[test]
fn every_crate_uses_only_what_its_folder_may() {
    let readme = std::fs::read_to_string(root().join("crates/README.md")).unwrap();
    let rows = stated_rows(&readme);
    let libraries = own_libraries();

    for folder in libraries.values().filter(|folder| folder.starts_with("crates/")) {
        let named = rows.iter().flat_map(|row| row.folders.iter().map(move |named| (named, row)));
        let around = named.filter(|(named, _)| is_within(folder, named));
        let (_, row) = around.max_by_key(|(named, _)| named.len()).expect("a crate is in no group");
        let allowed = [&["base"], row.folders.as_slice(), row.uses.as_slice()].concat();

        for used in dependencies_of(folder).iter().filter_map(|name| libraries.get(name)) {
            let is_allowed = allowed.iter().any(|allowed| is_within(used, allowed));
            assert!(is_allowed, "{folder} uses {used}, against the table in crates/README.md");
        }
    }
}
