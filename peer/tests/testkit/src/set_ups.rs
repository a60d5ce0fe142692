//! Homes that many tests begin with, and questions that many ask of them.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::{Home, World};

/// A home that is alice's, with the album `trip` and three pictures in it.
pub fn album(world: &World) -> Home<'_> {
    let home = world.home("alice");
    home.ok(&["register", "alice", "--password-file", "pw"]);
    home.ok(&["create-album", "trip"]);
    for (name, seed) in [("a.bmp", 1), ("b.bmp", 2), ("c.bmp", 3)] {
        world.image(name, seed);
    }
    home.ok(&["add-image", "a.bmp", "b.bmp", "c.bmp"]);
    home
}

/// Whether the password in this file logs in, and whether it opens the root key.
pub fn opens(home: &Home<'_>, file: &str) -> (bool, bool) {
    let works = |command: &[&str]| {
        let run = home.run(&[command, &["--password-file", file]].concat(), "");
        assert!(matches!(run.code, 0 | 3), "{run:?}");
        run.code == 0
    };
    (works(&["login", "alice"]), works(&["recovery-words"]))
}

/// How many files there are below a folder.
pub fn files_in(folder: &Path) -> usize {
    let count = |entry: std::fs::DirEntry| if entry.path().is_dir() { files_in(&entry.path()) } else { 1 };
    std::fs::read_dir(folder).into_iter().flatten().flatten().map(count).sum()
}

/// Runs a command that must fail with this error code, and returns its message and hint.
pub fn refused(home: &Home<'_>, words: &[&str], code: &str) -> String {
    let run = home.run(&[words, &["--json"]].concat(), "");
    let error = &serde_json::from_str::<Value>(&run.out).unwrap()["error"];
    assert_eq!(error["code"], code, "{words:?}: {run:?}");
    format!("{}; {}", error["message"], error["hint"])
}

pub fn stored_file(world: &World, home: &str, bytes: &[u8]) -> PathBuf {
    let hash = blake3::hash(bytes).to_hex();
    world.path(&format!("{home}/blobs/{}/{hash}", &hash[..2]))
}

/// A folder on another disk than the homes.
pub fn other_disk() -> tempfile::TempDir {
    tempfile::tempdir_in("/dev/shm").unwrap()
}
