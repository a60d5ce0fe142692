//! Who may delete. Clippy forbids all deletion but by a permit or as a scratch file; these tests keep that from being passed by.

use std::collections::BTreeSet;

use super::{root, shipped_code};

/// The files below `crates/` that make a permit. Before you add one, check that its reason holds after a crash at any step.
const MAKERS_OF_PERMITS: &[&str] = &[
    "answers/src/mailbox/mod.rs",
    "answers/src/mailbox/taking.rs",
    "commands-albums/src/images/export_web/folder.rs",
    "commands-albums/src/images/writing/delivery.rs",
    "commands-albums/src/images/writing/followed/leftovers.rs",
    "commands-members/src/keep/delete_set_aside.rs",
    "commands-sharing/src/phones/sent_files.rs",
    "commands-sharing/src/published/answering/intake.rs",
    "commands-sharing/src/published/space.rs",
    "dav/src/chunks.rs",
    "dav/src/tree/folder.rs",
    "dav/src/tree/state.rs",
    "household/src/remove.rs",
    "node/src/keep/aside.rs",
    "node/src/keep/deleting.rs",
    "node/src/vaults/copies.rs",
    "node/src/vaults/deleting.rs",
    "node/src/vaults/unlogged.rs",
    "store/src/backup/comparing.rs",
    "store/src/blobs/lent.rs",
    "store/src/blobs/uploads.rs",
    "web/src/uploads/inbox.rs",
];

#[test]
fn permits_are_made_only_where_their_reasons_are_known() {
    let makers = shipped_code().into_iter().filter(|(_, code)| code.contains("Permit::because"));
    let found: BTreeSet<String> = makers.map(|(path, _)| path).collect();
    let listed: BTreeSet<String> = MAKERS_OF_PERMITS.iter().map(|path| format!("crates/{path}")).collect();

    let difference: Vec<_> = found.symmetric_difference(&listed).collect();
    assert!(difference.is_empty(), "the list and the code differ in {difference:?}");
}

/// Clippy sees only the code for the system that it runs on.
#[test]
fn nothing_else_deletes_a_file() {
    let helpers = [
        "crates/platform/src/deleting.rs",
        "crates/platform/src/scratch.rs",
        "crates/platform/src/disk/",
        "crates/remote/src/folder.rs",
    ];

    for (path, code) in shipped_code() {
        let is_helper = helpers.iter().any(|helper| path.starts_with(helper));
        for call in ["fs::remove_file", "remove_dir_all", "disk::remove_f"] {
            assert!(
                is_helper || !code.contains(call),
                "{path}: use a permit or platform::scratch, not {call}"
            );
        }
    }
}

/// A crate's own clippy.toml replaces that of the workspace.
#[test]
fn each_configuration_of_clippy_forbids_deleting() {
    let crates = [root(), root().join("crates")].into_iter().flat_map(|folder| folder.read_dir().unwrap());
    let folders = crates.map(|entry| entry.unwrap().path()).chain([root()]);
    let files: Vec<_> =
        folders.map(|folder| folder.join("clippy.toml")).filter(|file| file.exists()).collect();
    assert!(files.len() > 1);

    for file in files {
        let settings: toml::Table = std::fs::read_to_string(&file).unwrap().parse().unwrap();
        let forbidden = settings["disallowed-methods"].as_array().unwrap();
        for path in ["std::fs::remove_file", "std::fs::remove_dir_all"] {
            assert!(
                forbidden.iter().any(|method| method["path"].as_str() == Some(path)),
                "{file:?} allows {path}"
            );
        }
    }
}
