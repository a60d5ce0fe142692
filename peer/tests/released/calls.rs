//! What people typed into the newest release is typed into today's program.

use crate::released::play::play;
use crate::released::stage::{Stage, run};
use crate::released::stored::{QUICK_RELEASE, check_homes};
use crate::released::{newest_release, read, recorded, releases, settle};

/// Every spelling, flag and named value is understood. `--help` stands last in each line, so nothing is done.
#[test]
fn every_command_takes_the_words_it_took() {
    let release = newest_release();
    let stage = Stage::new(&release);
    let flags = read(&release.join("flags.txt"));
    let (at_prompt, of_shell): (Vec<&str>, Vec<&str>) = flags.lines().partition(|line| line.starts_with('/'));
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

/// Every command is called as it was, from the first account on, in new homes.
#[test]
fn every_call_ends_as_it_did_and_its_json_has_the_same_keys() {
    let release = newest_release();
    let stage = Stage::new(&release);
    let calls = read(&release.join("calls.txt"));
    let mut answers = play(&stage, &calls);
    if recorded().is_some() {
        stage.keep(&release.join("homes"));
        answers.keep_what_is_alike(&play(&Stage::new(&release), &calls));
    }
    settle(&release, "calls.json", &answers);
}

#[test]
fn old_homes_open_whole_and_go_on() {
    for release in releases() {
        if recorded().is_some() || !release.ends_with(QUICK_RELEASE) {
            check_homes(&release);
        }
    }
}
