//! What was released keeps working: commands, flags, exit codes, JSON keys, settings, stored homes and centrals.
//!
//! Everything here looks at the program from the outside, as a process. Each folder beside
//! this file is a release, named after its commit. `scripts/record_release.sh` writes it with that release's own program:
//!
//! | file | what it is |
//! |---|---|
//! | `flags.txt` | a line for each spelling of each command, with all of its flags; only in the newest release |
//! | `calls.txt` | what people type, from the first account on; written by hand |
//! | `calls.json` | how each of these lines ended, and the keys that its command answered with; only in the newest release |
//! | `homes/` | what the release had on its disk at the end of `calls.txt`: homes, the central's data, exported images, a backup, a browser's cookie, a vault, a published link, a phone's account, a household with its vault for all albums, a link with answers, a continued album, set-aside files, a tree of all albums, a remembered backup, a watched folder, a revocation, a paused member, a rehearsed vault, merged edits, a removal at the central, the consent for a phone, noted exports |
//! | `looks.txt` | what people type to look at all of that; written by hand |
//! | `looks.json` | the answers |
//! | `files/` | what these lines speak of: generated pictures, a password, a settings file with every key |
//!
//! The tests type the newest release's calls into today's program, and each release's looks into it over that release's homes.
//! More than was recorded is always fine; what is missing fails. Where a result
//! was wrong and is corrected, its answer in the JSON files is corrected by hand; `"…"` stands for any value. It is also written by
//! hand for the `bytes` of a published link, which depend on how well its pictures are compressed, for its `files`, which count
//! the page's scripts, and for its `problem`, which is in the system's words. What changes as a recording ages is taken out of
//! `looks.json` too: the `warnings` of a silent phone, what members are told of a guest link that will have ended, and the `copies`
//! of an image, which leave out a computer that has been silent for 180 days.
//! What a guest link `gets` is `"…"`, since a later program may give guests less. The `audience_changes` of `vaults` are taken out
//! of `calls.json`: the running node lets a guest in by itself, either during that command or before it.
//!
//! This module has what the tests share. They are in `homes.rs`, which is quick, and in `calls.rs` and
//! `going_on.rs`, which are slow.

#![allow(dead_code, reason = "each test program uses a part of it")]

pub(crate) mod answers;
mod browser;
pub(crate) mod moving;
mod phone;
pub(crate) mod play;
pub(crate) mod stage;
pub(crate) mod stored;
mod web_space;

use std::path::{Path, PathBuf};

use answers::Answers;

/// Where the releases are.
pub(crate) const RELEASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");
/// Names the folder of a release that is to be written, instead of being compared.
const RECORD: &str = "CALOTYPE_RECORD_RELEASE";

/// The folders of all releases, or the one that is being written.
pub(crate) fn releases() -> Vec<PathBuf> {
    if let Some(name) = recorded() {
        return vec![name];
    }
    let entries = std::fs::read_dir(RELEASES).unwrap().map(|entry| entry.unwrap().path());
    let releases: Vec<PathBuf> = entries.filter(|path| path.join("calls.txt").is_file()).collect();
    assert!(!releases.is_empty(), "no release in {RELEASES}");
    releases
}

/// The folder of the release whose calls are played, or of the one that is being written.
pub(crate) fn newest_release() -> PathBuf {
    let name = include_str!("../../../scripts/lib/newest_release.txt").trim();
    recorded().unwrap_or_else(|| Path::new(RELEASES).join(name))
}

pub(crate) fn recorded() -> Option<PathBuf> {
    let name = std::env::var_os(RECORD)?;
    Some(Path::new(RELEASES).join(name))
}

pub(crate) fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Writes what was answered, or compares it with what the release answered.
pub(crate) fn settle(release: &Path, name: &str, answers: &Answers) {
    let file = release.join(name);
    if recorded().is_some() {
        return std::fs::write(file, answers.to_text()).unwrap();
    }
    let gone = Answers::from_text(&read(&file)).missing_in(answers);
    assert!(
        gone.is_empty(),
        "scripts written for release {} no longer work:\n{}",
        release.file_name().unwrap().display(),
        gone.join("\n")
    );
}
