//! Who may delete. Clippy forbids all deletion but by a permit or as a scratch file; these tests keep that from being passed by.

use std::collections::BTreeSet;

use super::{crate_folders, root, shipped_code};

/// The files below `crates/` that make a permit. Before you add one, check that its reason holds after a crash at any step.
const MAKERS_OF_PERMITS: &[&str] = &[
    "features/albums/commands/src/images/export_web/folder.rs",
    "features/albums/commands/src/images/writing/delivery.rs",
    "features/albums/commands/src/images/writing/followed/leftovers.rs",
    "features/phones/commands/src/sent_files.rs",
    "features/phones/dav/src/chunks.rs",
    "features/phones/dav/src/tree/folder.rs",
    "features/phones/dav/src/tree/state.rs",
    "features/publish/commands/src/answering/intake.rs",
    "features/publish/commands/src/space.rs",
    "features/publish/visitor-uploads/src/mailbox/mod.rs",
    "features/publish/visitor-uploads/src/mailbox/taking.rs",
    "features/storage/commands/src/delete_set_aside.rs",
    "features/vaults/sync/src/copies.rs",
    "features/vaults/sync/src/deleting.rs",
    "features/vaults/sync/src/unlogged.rs",
    "sync/node/src/keep/aside.rs",
    "sync/node/src/keep/deleting.rs",
    "sync/store/src/backup/comparing.rs",
    "sync/store/src/blobs/lent.rs",
    "sync/store/src/blobs/uploads.rs",
    "ui/gallery-server/src/uploads/inbox.rs",
    "ui/household/src/remove.rs",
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
        "crates/base/platform/src/deleting.rs",
        "crates/base/platform/src/scratch.rs",
        "crates/base/platform/src/disk/",
        "crates/sync/remote/src/folder.rs",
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
    let at_top = root().read_dir().unwrap().map(|entry| entry.unwrap().path());
    let libraries = crate_folders().into_iter().map(|folder| root().join(folder));
    let folders = at_top.chain(libraries).chain([root()]);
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
