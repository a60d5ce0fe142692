//! An outside program that a worker runs for its jobs: an algorithm for pictures (`algorithms.rs`), or a separator for songs
//! (`separator.rs`).
//!
//! The command is split into arguments once, at the start. Paths and a user's text are put into these afterwards, and no shell
//! reads them. So each value stays within one argument, whatever is in it.

use std::ffi::{OsStr, OsString};
use std::path::Path;

use lab_client::ALGORITHM_REFUSES;
use messages::Code;

use super::guard::Guard;
use crate::error::{self, Result, internal};
use crate::time_limit::TimeLimit;

pub(super) const INPUT: &str = "{input}";
pub(super) const OUTPUT: &str = "{output}";
/// The exit code by which a program says that its input is wrong, so that it is not asked again. It is `EX_DATAERR` of
/// sysexits.h.
const REFUSED: i32 = 65;

#[derive(Clone, Debug)]
pub(super) struct Program {
    /// The name under which the worker offers it.
    pub name: String,
    /// The program and its arguments, with the placeholders. It is never empty.
    words: Vec<String>,
}

/// A program that has ended with success. Its folder is deleted when this is dropped.
pub(super) struct FinishedProgram {
    _guard: Guard,
    /// The last line of its error messages after a colon, or nothing.
    pub message: String,
}

impl Program {
    /// Reads a command. If it has none of the `placeholders`, they become its last arguments.
    pub(crate) fn parse(name: String, command: &str, placeholders: &[&str]) -> Result<Program, String> {
        let words = shlex::split(command).ok_or("a quote in the command is not closed")?;
        if words.is_empty() {
            return Err("the command is empty".into());
        }

        let mut program = Program { name, words };
        if !placeholders.iter().any(|placeholder| program.has(placeholder)) {
            program.words.extend(placeholders.iter().map(ToString::to_string));
        }

        if !program.has(OUTPUT) {
            return Err(format!("the command must name what it writes as {OUTPUT}"));
        }
        if !is_installed(&program.words[0]) {
            return Err(format!("there is no program {}", program.words[0]));
        }
        Ok(program)
    }

    pub(crate) fn words(&self) -> &[String] {
        &self.words
    }

    pub(crate) fn has(&self, placeholder: &str) -> bool {
        self.words.iter().any(|word| word.contains(placeholder))
    }

    /// Runs the program with these values for its placeholders. Its files are in the temporary `folder`. If this is dropped, the
    /// program is killed.
    pub(crate) async fn run(
        &self,
        folder: &Path,
        values: &[(&str, &OsStr)],
        time_limit: TimeLimit,
    ) -> Result<FinishedProgram> {
        let name = &self.name;
        let cannot_start = |error: std::io::Error| internal(format!("cannot start {name}: {error}"));

        let arguments = self.words[1..].iter().map(|word| fill(word, values));
        let mut guard = Guard::start(folder, &self.words[0], arguments).map_err(cannot_start)?;

        let (status, message) = tokio::select! {
            ending = guard.wait() => ending.map_err(cannot_start)?,
            time = time_limit.expired() => {
                let why = format!("{name} was stopped after {}", humantime::format_duration(time));
                // By this code it is not tried again on this worker.
                return Err(error::new(Code::TooLarge, why, ""));
            }
        };
        let message = message.replace(&format!("{}/", folder.display()), "");

        if status.code() == Some(REFUSED) {
            return Err(error::new(Code::Usage, format!("{name} {ALGORITHM_REFUSES}{message}"), ""));
        }
        if !status.success() {
            return Err(internal(format!("{name} failed ({status}){message}")));
        }
        Ok(FinishedProgram { _guard: guard, message })
    }
}

/// Makes the folder for the files of one run.
pub(super) fn temporary_folder() -> std::io::Result<tempfile::TempDir> {
    tempfile::Builder::new().prefix("calotype-lab-").tempdir()
}

fn is_installed(program: &str) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    match program.contains('/') {
        true => Path::new(program).is_file(),
        false => std::env::split_paths(&path).any(|folder| folder.join(program).is_file()),
    }
}

/// Puts the values in place of their placeholders. A placeholder within a value stays as it is.
fn fill(mut word: &str, values: &[(&str, &OsStr)]) -> OsString {
    let mut filled = OsString::new();
    while let Some((at, placeholder, value)) =
        values.iter().filter_map(|(name, value)| Some((word.find(name)?, name, value))).min()
    {
        filled.push(&word[..at]);
        filled.push(value);
        word = &word[at + placeholder.len()..];
    }
    filled.push(word);
    filled
}
