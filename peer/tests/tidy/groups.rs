//! Holds the groups of crates, as the first table of `crates/README.md` states them.

use std::collections::BTreeMap;

use super::{read_toml, root};

/// A row of that table.
struct Group<'a> {
    name: &'a str,
    crates: Vec<&'a str>,
    /// The groups that it may use besides itself and "base", and single crates from outside `crates/`.
    uses: Vec<&'a str>,
}

fn names_in(cell: &str) -> Vec<&str> {
    cell.split(',').map(|name| name.trim().trim_matches('`')).collect()
}

fn stated_groups(readme: &str) -> Vec<Group<'_>> {
    let rows = readme.lines().skip_while(|line| !line.starts_with("| group |")).skip(2);

    let mut groups = Vec::new();
    for row in rows.take_while(|line| !line.is_empty()) {
        let cells: Vec<&str> = row.split('|').collect();
        groups.push(Group { name: cells[1].trim(), crates: names_in(cells[2]), uses: names_in(cells[3]) });
    }
    groups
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

#[test]
fn every_crate_is_on_the_map_and_uses_only_what_its_group_may() {
    let readme = std::fs::read_to_string(root().join("crates/README.md")).unwrap();
    let groups = stated_groups(&readme);
    let libraries = own_libraries();

    for (name, folder) in &libraries {
        let Some(folder) = folder.strip_prefix("crates/") else { continue };
        let group_count = groups.iter().filter(|group| group.crates.contains(&name.as_str())).count();

        assert_eq!(group_count, 1, "{name} must be in one group of crates/README.md");
        assert!(readme.contains(&format!("\n| `{folder}` |")), "crates/README.md does not describe {name}");
    }

    for (index, group) in groups.iter().enumerate() {
        // Only earlier rows count, so the groups cannot form a cycle.
        let used_groups =
            groups[..index].iter().filter(|other| other.name == "base" || group.uses.contains(&other.name));

        let mut allowed = [group.crates.as_slice(), group.uses.as_slice()].concat();
        allowed.extend(used_groups.flat_map(|other| &other.crates));

        for name in &group.crates {
            for used in dependencies_of(&libraries[*name]) {
                let is_allowed = !libraries.contains_key(&used) || allowed.contains(&used.as_str());
                assert!(is_allowed, "{name} uses {used}, which the group \"{}\" may not", group.name);
            }
        }
    }
}
