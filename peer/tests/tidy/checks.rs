//! Holds the table of checks, `scripts/checks.toml`, against the repository: no test and no checking script may be in no group.

use std::collections::BTreeSet;
use std::process::Command;

use serde_json::Value;

use super::{read_toml, root};

/// The tiers that a release must pass.
const FULL: [&str; 2] = ["gate", "full"];

/// The folders of `scripts/` that hold checks of the built program.
const SCRIPT_FOLDERS: [&str; 6] = ["e2e", "faults", "net", "phone", "publish", "vault"];

/// The scripts in those folders that only the nightly tier runs. A script that is not listed here or below must be in `full`.
const NIGHTLY_SCRIPTS: [&str; 14] = [
    "e2e/find_real_model.sh", "e2e/lab_api.sh", "e2e/old_cpu.sh", "e2e/owner_gone.sh", "e2e/phone_folder.sh",
    "e2e/spleeter_conversion.py", "e2e/with_release.sh", "faults/disk_full.sh", "faults/fsync_error.sh",
    "faults/last_copy", "faults/under_load.sh", "net/three_machines.sh", "phone/connections.sh",
    "publish/old_browser.py",
];

/// The scripts in those folders that are no group of their own, each with the file that uses it.
const HELPER_SCRIPTS: [(&str, &str); 16] = [
    ("e2e/any_system.sh", ".github/workflows/check.yml"),
    ("e2e/decoder_memory.sh", "scripts/ports.sh"),
    ("e2e/windows_names.sh", "scripts/ports.sh"),
    ("e2e/windows_package.sh", "scripts/ports.sh"),
    ("e2e/windows_prompt.sh", "scripts/ports.sh"),
    ("net/three_systems.sh", "scripts/ports.sh"),
    ("publish/leave_answers.py", "peer/tests/released/web_space.rs"),
    ("publish/member_judge.py", "scripts/publish/outsiders.py"),
    ("publish/page_client.py", "scripts/publish/outsiders.py"),
    ("publish/reader.py", "scripts/publish/story.py"),
    ("publish/sender.py", "scripts/publish/answers.py"),
    ("publish/web_server.py", "scripts/publish/answers.py"),
    ("vault/custody", "scripts/vault/losses.py"),
    ("vault/mock_bucket.py", "scripts/vault/outages.py"),
    ("vault/storages.py", "scripts/vault/apart.py"),
    ("vault/with_released.py", "scripts/e2e/with_release.sh"),
];

/// The commands of all groups in these tiers.
fn commands_of(tiers: &[&str]) -> Vec<String> {
    let table = read_toml("scripts/checks.toml");

    let mut commands = Vec::new();
    for tier in tiers {
        for group in table[*tier].as_table().unwrap().values() {
            commands.push(group["command"].as_str().unwrap().to_owned());
        }
    }
    commands
}

/// A program of tests that Cargo can build, or the doctests of a library.
#[derive(Debug)]
struct TestProgram {
    package: String,
    /// Whether plain `cargo test` takes its package.
    is_default_member: bool,
    kind: Kind,
}

#[derive(Debug, PartialEq)]
enum Kind {
    /// The tests inside a library or a binary.
    Unit,
    Integration {
        name: String,
        runs_by_default: bool,
    },
    Doc,
}

/// All test programs of the workspace, as Cargo lists them.
fn test_programs() -> Vec<TestProgram> {
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["metadata", "--no-deps", "--offline", "--format-version=1"]).current_dir(root());

    let output = cargo.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));

    let metadata: Value = serde_json::from_slice(&output.stdout).unwrap();
    let default_members = metadata["workspace_default_members"].as_array().unwrap();

    let mut programs = Vec::new();
    for package in metadata["packages"].as_array().unwrap() {
        for kind in package["targets"].as_array().unwrap().iter().flat_map(kinds_of_tests) {
            programs.push(TestProgram {
                package: package["name"].as_str().unwrap().to_owned(),
                is_default_member: default_members.contains(&package["id"]),
                kind,
            });
        }
    }
    programs
}

/// The test programs that Cargo makes of one target.
fn kinds_of_tests(target: &Value) -> Vec<Kind> {
    let runs_by_default = target["test"] == true;

    let mut kinds = Vec::new();
    if target["kind"][0] == "test" {
        kinds.push(Kind::Integration { name: target["name"].as_str().unwrap().to_owned(), runs_by_default });
    } else if runs_by_default {
        kinds.push(Kind::Unit);
    }
    if target["doctest"] == true {
        kinds.push(Kind::Doc);
    }
    kinds
}

/// What one call of `cargo test` selects.
#[derive(Default)]
struct TestRun {
    whole_workspace: bool,
    packages: Vec<String>,
    excluded_packages: Vec<String>,
    /// `--tests`
    all_default_programs: bool,
    /// `--test NAME`
    named_programs: Vec<String>,
    /// `--doc`
    doctests: bool,
    /// Whether assertions and overflow checks are on in all crates.
    is_checked: bool,
    /// If there are any, only tests whose name contains one of them run.
    filters: Vec<String>,
    /// Tests whose name contains one of these do not run.
    skipped: Vec<String>,
}

impl TestRun {
    /// `None` for a command that runs no Rust tests. An unknown flag fails the test, because it might leave tests out.
    fn parse(command: &str) -> Option<TestRun> {
        let arguments = command
            .strip_prefix("cargo test")
            .or_else(|| command.strip_prefix("scripts/lib/run_tests.sh"))?;
        let (cargo_arguments, test_arguments) = arguments.split_once(" -- ").unwrap_or((arguments, ""));
        let mut run = TestRun::default();

        let mut words = cargo_arguments.split_whitespace().map(str::to_owned);
        while let Some(word) = words.next() {
            match word.as_str() {
                "--workspace" => run.whole_workspace = true,
                "--package" => run.packages.extend(words.next()),
                "--exclude" => run.excluded_packages.extend(words.next()),
                "--tests" => run.all_default_programs = true,
                "--test" => run.named_programs.extend(words.next()),
                "--doc" => run.doctests = true,
                "--config" => run.is_checked = words.next().unwrap() == ".config/checked.toml",
                "--locked" | "--quiet" | "--no-default-features" => {}
                _ => panic!("this test does not know what {word} does in: {command}"),
            }
        }

        let mut words = test_arguments.split_whitespace().map(str::to_owned);
        while let Some(word) = words.next() {
            match word.as_str() {
                "--skip" => run.skipped.extend(words.next()),
                _ => run.filters.push(word),
            }
        }
        Some(run)
    }

    fn starts(&self, program: &TestProgram) -> bool {
        let takes_package = if self.whole_workspace {
            !self.excluded_packages.contains(&program.package)
        } else if self.packages.is_empty() {
            program.is_default_member
        } else {
            self.packages.contains(&program.package)
        };

        let names_no_kind = !self.all_default_programs && !self.doctests && self.named_programs.is_empty();
        let takes_defaults = names_no_kind || self.all_default_programs;
        let takes_kind = match &program.kind {
            Kind::Unit => takes_defaults,
            Kind::Integration { name, runs_by_default } => {
                self.named_programs.contains(name) || (*runs_by_default && takes_defaults)
            }
            Kind::Doc => names_no_kind || self.doctests,
        };

        takes_package && takes_kind
    }
}

/// Whether these runs together leave no test of the program out. One of them must take all its tests, or all but those that others
/// ask for by name.
fn runs_whole(program: &TestProgram, runs: &[TestRun]) -> bool {
    let starting: Vec<&TestRun> = runs.iter().filter(|run| run.starts(program)).collect();
    let is_asked_for =
        |name: &String| starting.iter().any(|run| run.skipped.is_empty() && run.filters.contains(name));

    starting.iter().any(|run| run.filters.is_empty() && run.skipped.iter().all(is_asked_for))
}

fn test_runs(commands: &[impl AsRef<str>]) -> Vec<TestRun> {
    commands.iter().filter_map(|command| TestRun::parse(command.as_ref())).collect()
}

#[test]
fn every_test_program_runs_whole_in_the_tier_full() {
    let runs = test_runs(&commands_of(&FULL));
    let mut programs = test_programs();
    assert!(programs.len() > 50, "Cargo listed only {} test programs", programs.len());

    programs.retain(|program| !runs_whole(program, &runs));
    assert!(programs.is_empty(), "add these to a group in scripts/checks.toml: {programs:#?}");
}

#[test]
fn crates_without_overflow_checks_are_also_tested_with_them() {
    let checked_config = read_toml(".config/checked.toml");
    let checked_crates = checked_config["profile"]["dev"]["package"].as_table().unwrap();

    let mut runs = test_runs(&commands_of(&FULL));
    runs.retain(|run| run.is_checked);

    let mut programs = test_programs();
    programs.retain(|program| checked_crates.contains_key(&program.package) && program.kind != Kind::Doc);
    assert!(programs.len() >= checked_crates.len());

    programs.retain(|program| !runs_whole(program, &runs));
    assert!(programs.is_empty(), "add these to the group `checked` in scripts/checks.toml: {programs:#?}");
}

#[test]
fn a_test_that_is_left_out_would_be_noticed() {
    let kind = Kind::Integration { name: "slow".to_owned(), runs_by_default: false };
    let program = TestProgram { package: "crdt".to_owned(), is_default_member: true, kind };
    let is_whole = |commands: &[&str]| runs_whole(&program, &test_runs(commands));

    assert!(is_whole(&["cargo test --test slow"]));
    assert!(is_whole(&["cargo test --test slow -- a::", "cargo test --test slow -- --skip a::"]));

    assert!(!is_whole(&["cargo test", "cargo test --workspace --tests"]));
    assert!(!is_whole(&["cargo test --package engine --test slow"]));
    assert!(!is_whole(&["cargo test --workspace --exclude crdt --test slow"]));
    assert!(!is_whole(&["cargo test --test slow -- a::"]));
    assert!(!is_whole(&["cargo test --test slow -- a::", "cargo test --test slow -- --skip a:: --skip b::"]));
}

/// The scripts in [`SCRIPT_FOLDERS`], as paths below `scripts/`. Benchmarks check nothing, and are left out.
fn checking_scripts() -> BTreeSet<String> {
    let mut scripts = BTreeSet::new();
    for folder in SCRIPT_FOLDERS {
        for entry in std::fs::read_dir(root().join("scripts").join(folder)).unwrap() {
            let name = entry.unwrap().file_name().into_string().unwrap();

            let is_benchmark = name.starts_with("bench") || name == "first_album.sh";
            let is_generated = name.starts_with('.') || name == "__pycache__";

            if !is_benchmark && !is_generated {
                scripts.insert(format!("{folder}/{name}"));
            }
        }
    }
    scripts
}

#[test]
fn every_checking_script_is_in_a_group() {
    let full_commands = commands_of(&FULL).join("\n");
    let nightly_commands = commands_of(&["nightly"]).join("\n");
    let mut scripts = checking_scripts();

    for (script, user) in HELPER_SCRIPTS {
        assert!(scripts.remove(script), "there is no scripts/{script}");

        // Python imports a file without its extension.
        let name = script.rsplit('/').next().unwrap().trim_end_matches(".py");
        let text = std::fs::read_to_string(root().join(user)).unwrap();
        assert!(text.contains(name), "{user} no longer uses scripts/{script}");
    }

    for script in NIGHTLY_SCRIPTS {
        assert!(scripts.remove(script), "there is no scripts/{script}");
        assert!(nightly_commands.contains(script), "scripts/{script} is in no nightly group");
    }

    assert!(scripts.len() > 30, "only {} scripts were found", scripts.len());
    scripts.retain(|script| !full_commands.contains(&format!("scripts/{script}")));
    assert!(scripts.is_empty(), "add these to a group in scripts/checks.toml: {scripts:#?}");
}

#[test]
fn the_gate_has_every_lint_and_the_test_command_of_the_readme() {
    let gate = commands_of(&["gate"]);
    assert!(gate.iter().any(|command| command == "cargo test"));

    for tool in ["cargo fmt ", "cargo clippy ", "cargo doc "] {
        assert!(gate.iter().any(|command| command.contains(tool)), "the gate lacks {tool}");
    }

    // The head of that script lists its kinds of lints, as in `#   scripts/lint.sh shell   shellcheck`.
    let lint_script = std::fs::read_to_string(root().join("scripts/lint.sh")).unwrap();
    let usages = lint_script.lines().filter_map(|line| line.strip_prefix("#   scripts/lint.sh "));
    let kinds: Vec<&str> = usages.filter_map(|usage| usage.split_whitespace().next()).collect();
    assert!(kinds.len() >= 6, "{kinds:?}");

    for kind in kinds {
        assert!(gate.contains(&format!("scripts/lint.sh {kind}")), "the gate lacks the lint {kind}");
    }
}

#[test]
fn github_has_a_job_for_each_part_of_the_tier_full() {
    let table = read_toml("scripts/checks.toml");
    let groups = FULL.iter().flat_map(|tier| table[*tier].as_table().unwrap().values());
    let parts: BTreeSet<&str> = groups.map(|group| group["part"].as_str().unwrap()).collect();

    let workflow = std::fs::read_to_string(root().join(".github/workflows/check.yml")).unwrap();
    let matrix = workflow.lines().find_map(|line| line.trim().strip_prefix("part: [")).unwrap();
    let jobs: BTreeSet<&str> = matrix.trim_end_matches(']').split(", ").collect();

    assert_eq!(jobs, parts);
}
