//! The file that is started when a test needs `calotype` as a process.
//!
//! Cargo builds that program only for the tests in `peer/tests`. But each test program has all of its code, and *stands in* for it if
//! it is started under its name. A node in the test's process relies on that too, since it starts its own file as a decoder.

use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode};
use std::sync::OnceLock;

use node::Periods;

use crate::periods;

const NAME: &str = "calotype";
/// Tells a stand-in its periods.
const PERIODS_VARIABLE: &str = "TESTKIT_PERIODS";

static BUILT_PROGRAM: OnceLock<PathBuf> = OnceLock::new();

/// As in the program, where it bounds the memory of a decoder.
#[global_allocator]
static ALLOCATOR: platform::process::CountingAllocator = platform::process::CountingAllocator;

/// From now on, all commands and peers of all worlds are processes of this program.
pub fn test_processes_of(program: &str) {
    BUILT_PROGRAM.set(program.into()).unwrap();
}

pub(crate) fn is_built_one_tested() -> bool {
    BUILT_PROGRAM.get().is_some()
}

/// The path of a `calotype`.
pub fn program() -> PathBuf {
    BUILT_PROGRAM.get().cloned().unwrap_or_else(stand_in)
}

/// A `calotype` with these periods, and with an empty environment. The built one cannot be given any periods.
pub(crate) fn command(periods: Periods) -> Command {
    let has_usual_periods = periods == Periods::USUAL;
    let mut command = Command::new(if has_usual_periods { program() } else { stand_in() });

    command.env_clear();
    if !has_usual_periods {
        command.env(PERIODS_VARIABLE, periods::to_text(periods));
    }
    command
}

/// A link to this test program that has the name of the real one. It lies in Cargo's folder, beside the test program.
fn stand_in() -> PathBuf {
    let own_file = std::env::current_exe().unwrap();
    let folder = own_file.with_extension("stand-in");
    std::fs::create_dir_all(&folder).unwrap();

    let link = folder.join(NAME);
    let target = Path::new("..").join(own_file.file_name().unwrap());
    if let Err(error) = std::os::unix::fs::symlink(target, &link) {
        assert_eq!(error.kind(), ErrorKind::AlreadyExists, "{error}");
    }
    link
}

/// Runs before `main`, which belongs to the test harness.
#[ctor::ctor(unsafe)]
fn be_the_program_if_named_so() {
    let started_as = PathBuf::from(std::env::args_os().next().unwrap_or_default());
    if !started_as.ends_with(NAME) {
        return;
    }

    ignore_broken_pipes();
    let periods = std::env::var(PERIODS_VARIABLE).map_or(Periods::USUAL, |text| periods::from_text(&text));
    let exit_code = peer::main(periods);

    // `ExitCode` does not give its number away.
    let number = (0..=u8::MAX).find(|number| ExitCode::from(*number) == exit_code).unwrap();
    std::process::exit(number.into());
}

/// Rust does this just before `main`, so that writing to a closed pipe is an error and does not end the process.
#[allow(unsafe_code, reason = "std has no function for it")]
fn ignore_broken_pipes() {
    // SAFETY: it installs no handler.
    unsafe { libc::signal(libc::SIGPIPE, libc::SIG_IGN) };
}
