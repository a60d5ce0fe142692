//! Only `node::custody` counts the places of a file, so that no feature can call a photo safe by a rule of its own.

use super::{root, sources};

/// Calls that say where a file is, without the rule.
const RAW_QUESTIONS: [&str; 5] =
    [".copies_in(", ".count_elsewhere(", ".holds(", ".may_be_in_vault(", ".is_vault_near("];

/// The code that has a node at hand.
const CHECKED: [&str; 12] = [
    "crates/node/src", "crates/commands-core/src", "crates/commands-albums/src",
    "crates/commands-editing/src", "crates/commands-members/src", "crates/commands-sharing/src",
    "crates/commands-upkeep/src", "crates/commands-gallery/src", "crates/commands/src",
    "crates/household/src", "crates/web/src", "peer/src",
];

/// Which files may make which call; an empty text stands for all.
const ALLOWED: [(&str, &str); 2] = [
    ("crates/node/src/custody", ""),
    // A vault has to know what is left to send.
    ("crates/node/src/vaults", ".holds("),
];

#[test]
fn nothing_but_custody_counts_copies() {
    let mut files = Vec::new();
    for folder in CHECKED {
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
