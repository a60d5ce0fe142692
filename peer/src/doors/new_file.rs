//! Writes a file of the user's so that it appears whole or not at all, also after a crash.

use std::fs::File;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use commands::api::{Code, Failure, Result};

/// Replaces a file. Even after a crash it has either its old content or all of the new one.
pub(super) fn replace_file(to: &Path, bytes: &[u8]) -> Result<()> {
    NewFile::with_bytes(to, bytes)?.finish().map(drop)
}

/// A temporary file that gets its final name once it is complete. It may replace an older file of that name.
pub(super) struct NewFile {
    to: PathBuf,
    file: NamedTempFile,
}

impl NewFile {
    /// Creates the temporary file in the folder of `to`, because a file can only be renamed within one file system.
    pub(crate) fn beside(to: &Path) -> Result<NewFile> {
        let file = platform::private::ordinary_temp_file(to.parent().unwrap_or(Path::new(".")));
        Ok(NewFile { to: to.to_path_buf(), file: file.map_err(|error| write_failure(to, &error))? })
    }

    /// As [`NewFile::beside`], with this content.
    pub(crate) fn with_bytes(to: &Path, bytes: &[u8]) -> Result<NewFile> {
        let mut new_file = NewFile::beside(to)?;
        new_file.file.write_all(bytes).map_err(|error| write_failure(to, &error))?;
        Ok(new_file)
    }

    pub(crate) fn path(&self) -> &Path {
        self.file.path()
    }

    /// A second handle of the file, to write into.
    pub(crate) fn second_handle(&self) -> std::io::Result<File> {
        self.file.as_file().try_clone()
    }

    /// Gives the file its final name. Returns its size in bytes.
    pub(crate) fn finish(self) -> Result<u64> {
        let finish = || {
            platform::disk::sync(self.file.as_file())?;
            let size = self.file.as_file().metadata()?.len();
            platform::disk::persist(self.file, &self.to)?;
            Ok(size)
        };
        finish().map_err(|error| write_failure(&self.to, &error))
    }
}

/// The failure for a file that cannot be written.
pub(super) fn write_failure(to: &Path, error: &std::io::Error) -> Failure {
    let (code, hint) = match error.kind() {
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
        let failure = NewFile::beside(&folder.path().join("missing/a.jpg")).err().unwrap();
        assert_eq!(failure.code, Code::NotFound);
        assert!(failure.message.contains("missing/a.jpg") && !failure.message.contains(".calotype-"));
    }
}
