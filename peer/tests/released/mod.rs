//! What was released keeps working: commands, flags, exit codes, JSON keys, settings, stored homes and centrals, and the public
//! functions of the libraries.
//!
//! Everything here looks from the outside: at the program as a process, at the libraries by their public names. Each folder beside
//! this file is a release, named after its commit. `scripts/record_release.sh` writes it with that release's own program:
//!
//! | file | what it is |
//! |---|---|
//! | `flags.txt` | a line for each spelling of each command, with all of its flags |
//! | `calls.txt` | what people type, from the first account on; written by hand |
//! | `calls.json` | how each of these lines ended, and the keys that its command answered with |
//! | `homes/` | what the release had on its disk at the end of `calls.txt`: homes, the central's data, exported images, a backup, a browser's cookie, a vault, a published link, a phone's account, a household with its vault for all albums, a link with answers |
//! | `looks.txt` | what people type to look at all of that; written by hand |
//! | `looks.json` | the answers |
//! | `files/` | what these lines speak of: generated pictures, a password, a settings file with every key |
//!
//! The tests type the same lines into today's program. More than was recorded is always fine; what is missing fails. Where a result
//! was wrong and is corrected, its answer in the JSON files is corrected by hand; `"…"` stands for any value. It is also written by
//! hand for the `bytes` of a published link, which depend on how well its pictures are compressed.

mod answers;
mod browser;
mod libraries;
mod moving;
mod phone;
mod play;
mod stage;
mod web_space;

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use answers::Answers;
use play::play;
use stage::{Stage, run};

/// Where the releases are.
const RELEASES: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released");
/// Names the folder of a release that is to be written, instead of being compared.
const RECORD: &str = "CALOTYPE_RECORD_RELEASE";

/// The folders of all releases, or the one that is being written.
fn releases() -> Vec<PathBuf> {
    if let Some(name) = recorded() {
        return vec![name];
    }
    let entries = std::fs::read_dir(RELEASES).unwrap().map(|entry| entry.unwrap().path());
    let releases: Vec<PathBuf> = entries.filter(|path| path.join("calls.txt").is_file()).collect();
    assert!(!releases.is_empty(), "no release in {RELEASES}");
    releases
}

fn recorded() -> Option<PathBuf> {
    let name = std::env::var_os(RECORD)?;
    Some(Path::new(RELEASES).join(name))
}

fn read(path: &Path) -> String {
    std::fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

/// Names and bytes of the files in a folder.
fn files(folder: &Path) -> BTreeMap<OsString, Vec<u8>> {
    let entries = std::fs::read_dir(folder).unwrap().map(Result::unwrap);
    entries.map(|entry| (entry.file_name(), std::fs::read(entry.path()).unwrap())).collect()
}

/// Writes what was answered, or compares it with what the release answered.
fn settle(release: &Path, name: &str, answers: &Answers) {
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

/// Every spelling, flag and named value is understood. `--help` stands last in each line, so nothing is done.
#[test]
#[ignore = "slow; to run all tests: cargo test --workspace -- --include-ignored"]
fn every_command_takes_the_words_it_took() {
    for release in releases() {
        let stage = Stage::new(&release);
        let flags = read(&release.join("flags.txt"));
        let (at_prompt, of_shell): (Vec<&str>, Vec<&str>) =
            flags.lines().partition(|line| line.starts_with('/'));
        let mut refused = Vec::new();
        for line in of_shell {
            let mut command = stage.command("alice");
            command.args(line.split(' '));
            let run = run(command, "");
            if run.code != 0 {
                refused.push(format!("calotype {line}\n  {}{}", run.out, run.err));
            }
        }
        let mut command = stage.command("alice");
        command.arg("--keep-going");
        let run = run(command, &(at_prompt.join("\n") + "\n"));
        if run.code != 0 {
            refused.push(run.err);
        }
        let name = release.file_name().unwrap().display();
        assert!(refused.is_empty(), "release {name} took these words:\n{}", refused.join("\n"));
    }
}

/// Every command is called as it was, from the first account on, in new homes.
#[test]
#[ignore = "slow; to run all tests: cargo test --workspace -- --include-ignored"]
fn every_call_ends_as_it_did_and_its_json_has_the_same_keys() {
    for release in releases() {
        let stage = Stage::new(&release);
        let calls = read(&release.join("calls.txt"));
        let mut answers = play(&stage, &calls);
        if recorded().is_some() {
            stage.keep(&release.join("homes"));
            answers.keep_what_is_alike(&play(&Stage::new(&release), &calls));
        }
        settle(&release, "calls.json", &answers);
    }
}

/// The release's homes and central are opened: everything in them is shown as the release showed it. Then two of the homes meet,
/// and what is new in one comes to the other.
#[test]
fn old_homes_open_whole_and_go_on() {
    for release in releases() {
        let look = || {
            let stage = Stage::new(&release);
            stage.unpack(&release.join("homes"));
            let answers = play(&stage, &read(&release.join("looks.txt")));
            assert_eq!(files(&stage.path("exported-now")), files(&stage.path("exported")));
            answers
        };
        let mut answers = look();
        if recorded().is_some() {
            answers.keep_what_is_alike(&look());
        }
        settle(&release, "looks.json", &answers);
    }
}
