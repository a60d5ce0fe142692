//! Only `node::custody` counts the places of a file, so that no feature can call a photo safe by a rule of its own. Likewise only
//! `node::photos` counts photos.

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

/// These count photos that come from somewhere else than an album's entries: a link, a choice on a screen, a report on safety.
const OTHER_COUNTS_OF_PHOTOS: [&str; 13] = [
    "command/core/src/changes/activity.rs",
    "command/core/src/common/safety.rs",
    "albums/commands/src/images/export_web/mod.rs",
    "editing/commands/src/editing/filter/report.rs",
    "editing/commands/src/viewing/browse_album.rs",
    "publish/commands/src/change_link.rs",
    "publish/commands/src/list_published.rs",
    "publish/commands/src/view_link.rs",
    "search/commands/src/duplicates.rs",
    "status/commands/src/notices/wording.rs",
    "ui/browse/src/view/bars.rs",
    "ui/gallery-api/src/page_command/photos/report.rs",
    "sync/node/src/photos/count.rs",
];

#[test]
fn a_message_counts_photos_by_their_type_or_else_says_files() {
    let mut allowed_count = 0;
    for (path, code) in
        super::shipped_code_in(&["crates/command", "crates/features", "crates/sync", "crates/ui", "peer"])
    {
        let code: String = code.split_whitespace().collect();
        assert!(!code.contains(r#""image","images""#), "{path}: use PhotoCount, or human::files");

        if code.contains(r#""photo","photos""#) {
            assert!(
                OTHER_COUNTS_OF_PHOTOS.iter().any(|allowed| path.ends_with(allowed)),
                "{path}: use PhotoCount"
            );
            allowed_count += 1;
        }
    }
    assert_eq!(allowed_count, OTHER_COUNTS_OF_PHOTOS.len());
}
