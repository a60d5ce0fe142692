//! Words the failures of output files (`platform::disk::Destination`) for the commands that run in the door's process.

use std::path::Path;

use platform::disk::{Destination, OutputFile};

use cli::api::{Code, Failure, Result};

/// Refuses a destination that is taken, before any work is done.
pub(super) fn check_destination(to: &Destination) -> Result<()> {
    to.check().map_err(|error| write_failure(&to.path, &error))
}

/// Gives a file its name. Returns its size in bytes.
pub(super) fn finish_file(file: OutputFile) -> Result<u64> {
    let path = file.path().to_owned();
    let finish = || {
        let size = file.as_file().metadata()?.len();
        file.finish()?;
        Ok(size)
    };
    finish().map_err(|error| write_failure(&path, &error))
}

/// The failure for a file that cannot be written.
pub(super) fn write_failure(to: &Path, error: &std::io::Error) -> Failure {
    let (code, hint) = match error.kind() {
        std::io::ErrorKind::AlreadyExists => {
            let message = format!("{} exists already", to.display());
            return Failure::new(Code::Exists, message, "choose another name, or replace it with --force");
        }
        std::io::ErrorKind::NotFound => (Code::NotFound, "create its folder first"),
        std::io::ErrorKind::StorageFull => (Code::DiskFull, "free some space and try again"),
        _ => (Code::Denied, "choose a file that you may write"),
    };
    // `tempfile` adds the temporary name to its errors. That name means nothing to the user.
    let text = error.to_string();
    let cause = text.split_once(" at path ").map_or(text.as_str(), |(cause, _)| cause);
    Failure::new(code, format!("cannot write {}: {cause}", to.display()), hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_names_the_wanted_file_and_not_the_temporary_one() {
        let folder = tempfile::tempdir().unwrap();
        let to = Destination::new(folder.path().join("missing/a.jpg"), false);
        let failure = write_failure(&to.path, &to.write(b"").unwrap_err());
        assert_eq!(failure.code, Code::NotFound);
        assert!(failure.message.contains("missing/a.jpg") && !failure.message.contains(".calotype-"));
    }
}
