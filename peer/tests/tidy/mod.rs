//! The house's walls: how files open, how long they are, what the pure crates may stand on.

mod checks;
mod counting;
mod deleting;
mod effects;
mod floors;
mod groups;
mod page_list;
mod requests;
mod spaces;
mod ways_back;
mod wording;

use std::collections::BTreeSet;
use std::path::{MAIN_SEPARATOR, Path, PathBuf};

/// Lines a source file may have.
const LINES_MAX: usize = 800;

/// What each pure crate may depend on, and nothing else.
const WALLS: [(&str, &[&str]); 9] = [
    (
        "crates/features/publish/format",
        &[
            "blake3", "crdt", "data-encoding", "futures-util", "messages", "rand", "ring", "serde",
            "serde_json", "unicode-normalization",
        ],
    ),
    (
        "crates/features/vaults/format",
        &[
            "aead-stream", "base64", "blake3", "chacha20poly1305", "crdt", "crypto_box", "rand", "serde",
            "serde_json",
        ],
    ),
    (
        "crdt",
        &[
            "base64", "blake3", "crdts", "data-encoding", "ed25519-dalek", "serde", "serde_json",
            "thiserror", "unicode-normalization", "zeroize",
        ],
    ),
    ("crates/sync/engine", &["base64", "crdt", "rand", "rand_chacha", "serde", "serde_json", "thiserror"]),
    ("crates/sync/stage", &["blake3", "crdt", "serde", "serde_json", "thiserror"]),
    ("crates/sync/shared-work", &["blake3", "crdt", "serde", "serde_json"]),
    (
        "crates/media/filters",
        &["blake3", "bytemuck", "multiversion", "painting", "parking_lot", "rayon", "strsim", "thiserror"],
    ),
    (
        "crates/features/search/find",
        &[
            "caseless", "country-boundaries", "crdt", "flate2", "jiff", "serde", "serde_json", "thiserror",
            "unicode-normalization",
        ],
    ),
    ("crates/media/painting", &["multiversion"]),
];

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap().to_path_buf()
}

pub(crate) fn sources(dir: &Path, found: &mut Vec<PathBuf>) {
    for entry in std::fs::read_dir(dir).unwrap().map(Result::unwrap) {
        let (path, name) = (entry.path(), entry.file_name());
        let name = name.to_string_lossy();
        if name.starts_with('.') || name.starts_with("target") || name == "node_modules" {
            continue;
        }
        if path.is_dir() {
            sources(&path, found);
        } else if name.ends_with(".rs") {
            found.push(path);
        }
    }
}

#[test]
fn every_source_file_says_what_lives_in_it_and_is_short_enough_to_read() {
    let mut files = Vec::new();
    sources(&root(), &mut files);
    assert!(files.len() > 50, "the walk found the sources");
    let mut complaints = Vec::new();
    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        if !text.starts_with("//! ") {
            complaints.push(format!("{}: does not open with //!", file.display()));
        }
        let lines = text.lines().count();
        if lines > LINES_MAX {
            complaints.push(format!("{}: {lines} lines", file.display()));
        }
    }
    assert!(complaints.is_empty(), "{}", complaints.join("\n"));
}

#[test]
fn the_pure_crates_stand_on_what_their_walls_name() {
    for (name, allowed) in WALLS {
        let manifest = std::fs::read_to_string(root().join(name).join("Cargo.toml")).unwrap();
        let manifest: toml::Table = manifest.parse().unwrap();
        let found: Vec<&String> = manifest["dependencies"].as_table().unwrap().keys().collect();
        assert!(!found.is_empty());
        for dependency in found {
            assert!(allowed.contains(&dependency.as_str()), "{name} depends on {dependency}");
        }
    }
}

#[test]
fn the_wire_of_peers_and_the_net_of_peers_stay_where_they_belong() {
    let mut files = Vec::new();
    sources(&root(), &mut files);
    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        let inside = |folder: &str| file.starts_with(root().join(folder));
        if !inside("crates/sync/net") && !file.ends_with("tidy/mod.rs") {
            for foreign in ["zeromq::", "yamux::"] {
                assert!(!text.contains(foreign), "{}: {foreign} outside crates/sync/net", file.display());
            }
        }
        // Their tests open the database as another program does.
        let holds = ["node/src/run/disk_failure_tests.rs", "node/src/loading/migration.rs"]
            .iter()
            .any(|path| file.ends_with(path));
        // Today's store would migrate a recorded database, which has to stay in the release's format.
        let is_recording = file.ends_with("peer/tests/released/moving.rs");
        let stores = ["crates/sync/store", "crates/lab/jobs", "central"];
        if !stores.into_iter().any(inside) && !file.ends_with("tidy/mod.rs") && !holds && !is_recording {
            assert!(!text.contains("rusqlite::"), "{}: SQLite outside the stores", file.display());
        }
    }
}

/// The shipped code of the album program and its libraries: each file's path from the root, and its text without its tests.
fn shipped_code() -> Vec<(String, String)> {
    shipped_code_in(&["central", "crates", "crdt", "peer"])
}

/// Whether a file of the shipped code is in a crate that defines or runs commands.
fn has_commands(path: &str) -> bool {
    let others = ["crates/command/core/", "crates/ui/cli/", "crates/ui/gallery-api/"];
    path.contains("/commands/src/") || others.iter().any(|folder| path.starts_with(folder))
}

/// The folders of all crates in `crates/`, from the root.
fn crate_folders() -> Vec<String> {
    let manifest = read_toml("Cargo.toml");
    let entries = manifest["workspace"]["dependencies"].as_table().unwrap().values();

    let folders = entries.filter_map(|entry| entry.get("path")?.as_str());
    folders.filter(|folder| folder.starts_with("crates/")).map(str::to_owned).collect()
}

fn shipped_code_in(folders: &[&str]) -> Vec<(String, String)> {
    let mut files = Vec::new();
    for folder in folders {
        sources(&root().join(folder), &mut files);
    }
    let read = |file: PathBuf| {
        let path = file.strip_prefix(root()).unwrap().to_str().unwrap().replace(MAIN_SEPARATOR, "/");
        let text = std::fs::read_to_string(file).unwrap();
        let code = text.split("#[cfg(test)]\nmod tests {").next().unwrap().lines();
        let code: Vec<&str> = code.filter(|line| !line.trim_start().starts_with("//")).collect();
        (path, code.join("\n"))
    };
    let is_shipped =
        |path: &str| path.contains("/src/") && !path.contains("/tests/") && !path.ends_with("tests.rs");
    files.into_iter().map(read).filter(|(path, _)| is_shipped(path)).collect()
}

/// Such a path is a dependency that Cargo does not know, so it could point the wrong way. Tests may share files.
#[test]
fn no_crate_includes_a_file_of_another_crate() {
    let crate_of = |file: &Path| {
        let folder = file.ancestors().find(|folder| folder.join("Cargo.toml").exists());
        folder.unwrap().canonicalize().unwrap()
    };

    let mut checked_count = 0;
    for (path, code) in shipped_code() {
        let source = root().join(&path);
        let calls = ["include_str!(", "include_bytes!(", "include!("].map(|call| code.split(call).skip(1));

        for arguments in calls.into_iter().flatten() {
            // A path that is put together by `concat!` cannot be followed here.
            let Some(quoted) = arguments.trim_start().strip_prefix('"') else { continue };
            let relative = quoted.split_once('"').unwrap().0;
            let owner = crate_of(&source.with_file_name(relative).canonicalize().unwrap());

            // The docs and the scripts belong to no crate.
            let is_in_no_crate = owner == root().canonicalize().unwrap();
            assert!(is_in_no_crate || owner == crate_of(&source), "{path} includes {relative}");
            checked_count += 1;
        }
    }
    assert!(checked_count > 10, "only {checked_count} included files were found");
}

#[test]
fn only_platform_calls_the_operating_system() {
    const CALLS: [&str; 19] = [
        "rustix", "libc::", "std::os", "::unix", "UnixStream", "UnixListener", "sd_notify", "target_os",
        "cfg(unix", "cfg(windows", "/proc", "\"/sys/", "\"/etc/", "\"/dev/", "\"/run/", "\"XDG_", "\"HOME\"",
        ".sync_all()", ".sync_data()",
    ];
    let (platform, others): (Vec<_>, Vec<_>) =
        shipped_code().into_iter().partition(|(path, _)| path.starts_with("crates/base/platform/"));
    assert!(platform.iter().any(|(_, code)| code.contains(CALLS[0])) && others.len() > 500);
    for (path, code) in others {
        for call in CALLS {
            assert!(!code.contains(call), "{path} has {call}, which belongs in crates/base/platform");
        }
    }
}

/// The names of the public fields of `Node`, with those of the `Snapshot` to which it dereferences.
fn public_fields_of_node() -> Vec<String> {
    let state = std::fs::read_to_string(root().join("crates/sync/node/src/run/state.rs")).unwrap();

    let mut names = Vec::new();
    for head in ["pub struct Node {", "pub struct Snapshot {"] {
        let body = state.split_once(head).unwrap().1.split_once("\n}").unwrap().0;
        let public_fields = body.lines().filter_map(|line| line.strip_prefix("    pub ")?.split_once(':'));
        names.extend(public_fields.map(|(name, _)| name.to_owned()));
    }

    for name in ["net", "engine"] {
        assert!(names.iter().any(|found| found == name), "the field {name} was not found");
    }
    names
}

/// The fields are public so that commands can read them. Only `node` writes them.
#[test]
fn commands_do_not_write_the_fields_of_node() {
    const WRITES: [&str; 13] = [
        " = ", " += ", " -= ", ".insert(", ".remove(", ".take(", ".take_if(", ".clear(", ".retain(",
        ".push(", ".extend(", ".entry(", ".get_mut(",
    ];
    let fields = public_fields_of_node();
    for (path, code) in shipped_code().iter().filter(|(path, _)| has_commands(path)) {
        // A chain of calls may go over several lines.
        let code = code.split_whitespace().collect::<Vec<_>>().join(" ").replace(" .", ".");
        for field in &fields {
            let access = format!("node.{field}");
            assert!(!code.contains(&format!("&mut {access}")), "{path} borrows {access} mutably");
            for rest in code.split(&access).skip(1) {
                // The write may be to a field of the field.
                let end_of_names =
                    rest.find(|c: char| !(c.is_alphanumeric() || "_.".contains(c))).unwrap_or(0);
                let is_write = |at: usize| WRITES.iter().any(|write| rest[at..].starts_with(write));
                assert!(!(0..=end_of_names).any(is_write), "{path} writes {access}");
            }
        }
    }
}

fn read_toml(path: &str) -> toml::Table {
    std::fs::read_to_string(root().join(path)).unwrap().parse().unwrap()
}

#[test]
fn a_release_is_optimised_throughout() {
    let manifest = read_toml("Cargo.toml");

    for name in ["release", "dist"] {
        let profile = &manifest["profile"][name];
        let packages = profile.get("package").and_then(toml::Value::as_table);

        for table in packages.into_iter().flat_map(toml::Table::values).chain([profile]) {
            assert_ne!(table.get("opt-level"), Some(&0.into()), "{name}: {table:?}");
        }
    }
}

#[test]
fn the_checked_build_turns_on_every_check_that_cargo_run_turns_off() {
    let manifest = read_toml("Cargo.toml");
    let checked = read_toml(".config/checked.toml");
    let dev = &manifest["profile"]["dev"];

    for check in ["debug-assertions", "overflow-checks"] {
        assert_eq!(dev.get(check), None);

        let packages_with = |profile: &toml::Value, is_on: bool| -> BTreeSet<String> {
            let packages = profile["package"].as_table().unwrap().iter();
            let found = packages.filter(|(_, table)| table.get(check) == Some(&is_on.into()));
            found.map(|(name, _)| name.clone()).collect()
        };

        // "*" stands for the crates of others.
        let mut turned_off = packages_with(dev, false);
        turned_off.remove("*");
        assert_eq!(turned_off, packages_with(&checked["profile"]["dev"], true), "{check}");
    }
}

/// Nothing would run it. A slow test goes into the program `slow` of its package.
#[test]
fn no_test_is_ignored() {
    let mut files = Vec::new();
    sources(&root(), &mut files);

    // Its test needs a real Windows, where .github/workflows/check.yml asks for it.
    files.retain(|file| !file.ends_with("crates/base/platform/src/local/windows.rs"));

    for file in files {
        let text = std::fs::read_to_string(&file).unwrap();
        let has_ignored_test = text.lines().any(|line| line.trim().starts_with("#[ignore"));
        assert!(!has_ignored_test, "{}: see \"Quick and slow tests\" in CONTRIBUTING.md", file.display());
    }
}

/// `undo` would take a command that is written past `Node::write_draft` for a person's.
#[test]
fn every_command_is_written_with_its_origin() {
    const CALLS: [&str; 3] = ["engine.edit(", "engine.write(", "engine.write_revision("];

    let mut files = shipped_code();
    files.retain(|(path, code)| {
        let code: String = code.split_whitespace().collect();
        !path.starts_with("crates/sync/engine/") && CALLS.iter().any(|call| code.contains(call))
    });
    let paths: BTreeSet<&str> =
        files.iter().map(|(path, _)| path.trim_start_matches("crates/sync/node/src/")).collect();

    // These write only empty ops or the user's name, which are no commands of the history.
    let without_commands = [
        "account/called.rs",
        "account/returning/mod.rs",
        "swarm/mod.rs",
        "crates/features/vaults/sync/src/lib.rs",
    ];
    assert_eq!(&paths - &without_commands.into(), ["run/origin.rs"].into());
}

/// `edits.rs` writes a new file's entry only with an `Admitted`. So no command may write past it, and only the gate may make one.
#[test]
fn photos_enter_an_album_only_through_the_gate() {
    let code = shipped_code();
    let files_with = |texts: &[&str]| -> BTreeSet<&str> {
        let above_node = code.iter().filter(|(path, _)| {
            !path.starts_with("crates/sync/node/") && !path.starts_with("crates/sync/engine/")
        });
        let files = above_node.filter(|(_, code)| texts.iter().any(|text| code.contains(text)));
        files.map(|(path, _)| path.as_str()).collect()
    };

    assert_eq!(files_with(&["Admitted::new("]), ["crates/command/core/src/admission/mod.rs"].into());
    let writing = [".write_draft(", ".write_revision(", "LargeEdit::sign("];
    // These tasks write only what the album has had before: a preview of an entry, a rescued entry, or a member.
    let without_new_files = [
        "crates/features/albums/import/src/poster/late.rs",
        "crates/features/search/index/src/duplicates/rescue.rs",
        "crates/features/vaults/sync/src/invitees.rs",
    ];
    assert_eq!(
        &files_with(&writing) - &without_new_files.into(),
        ["crates/command/core/src/edits.rs"].into()
    );
}

/// `Blobs::remove_with` has one caller among the program's crates.
#[test]
fn only_one_function_can_delete_an_original() {
    let code = shipped_code();
    let files_with = |text: &str| -> BTreeSet<&str> {
        let files = code.iter().filter(|(path, code)| !path.starts_with("lab/") && code.contains(text));
        files.map(|(path, _)| path.as_str()).collect()
    };

    let deleting = ["crates/sync/node/src/keep/deleting.rs", "crates/sync/store/src/blobs/mod.rs"];
    assert_eq!(files_with("remove_with("), deleting.into());
}
