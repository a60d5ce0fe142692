//! Only `node::custody` counts the places of a file, so that no feature can call a photo safe by a rule of its own.

use super::{crate_folders, read_toml, root, sources};

/// Calls that say where a file is, without the rule.
const RAW_QUESTIONS: [&str; 5] =
    [".copies_in(", ".count_elsewhere(", ".holds(", ".may_be_in_vault(", ".is_vault_near("];

/// The sources that have a node at hand.
fn checked_folders() -> Vec<String> {
    let has_node = |folder: &String| {
        let manifest = read_toml(&format!("{folder}/Cargo.toml"));
        manifest.get("dependencies").is_some_and(|dependencies| dependencies.get("node").is_some())
    };
    let users = crate_folders().into_iter().filter(has_node);
    users.chain(["crates/sync/node", "peer"].map(str::to_owned)).map(|folder| folder + "/src").collect()
}

/// Which files may make which call; an empty text stands for all.
const ALLOWED: [(&str, &str); 3] = [
    ("crates/sync/node/src/custody", ""),
    // `fsck` runs without a node, and only explains why a file is absent.
    ("crates/sync/node/src/integrity/missing.rs", ".holds("),
    // A vault has to know what is left to send.
    ("crates/features/vaults/sync/src", ".holds("),
];

#[test]
fn nothing_but_custody_counts_copies() {
    let mut files = Vec::new();
    for folder in checked_folders() {
        sources(&root().join(folder), &mut files);
    }

    let mut offences = Vec::new();
    let mut allowed_calls = 0;
    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        for call in RAW_QUESTIONS.iter().filter(|call| text.contains(**call)) {
            if ALLOWED
                .iter()
                .any(|(path, allowed)| file.starts_with(root().join(path)) && call.contains(allowed))
            {
                allowed_calls += 1;
            } else {
                offences.push(format!("{}: {call}", file.display()));
            }
        }
    }

    assert!(allowed_calls > 0, "the calls have other names now");
    assert!(offences.is_empty(), "ask node::custody::Custody instead:\n{}", offences.join("\n"));
}
