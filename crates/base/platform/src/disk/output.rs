//! Writes an *output file*: one that a command leaves for the user, such as an export or the result of `apply`.
//!
//! It grows under a hidden name in its folder, and gets its own name when it is complete. So it appears whole or not at all, also
//! after a crash. A file that has this name already may be the user's only copy of something, and stays unless the caller says
//! [`IfExists::Replace`].

use std::fs::File;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};

use tempfile::NamedTempFile;

use super::whole_file::folder_of;
use super::{persist, persist_without_replacing, sync};

/// What happens if something has the name of an output file already.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum IfExists {
    /// The write fails with `AlreadyExists`.
    #[default]
    Refuse,
    /// For `--force`, and for a file that calotype has written itself and nobody has changed.
    Replace,
}

/// The path of an output file, and whether it may take the place of another file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Destination {
    /// Where the file is to be.
    pub path: PathBuf,
    /// What happens if something is there.
    pub if_exists: IfExists,
}

impl Destination {
    /// The destination of a command that has the flag `--force`.
    pub fn new(path: impl Into<PathBuf>, force: bool) -> Self {
        let if_exists = if force { IfExists::Replace } else { IfExists::Refuse };
        Destination { path: path.into(), if_exists }
    }

    /// Fails with `AlreadyExists` if a write would. This lets a command refuse before its long work.
    pub fn check(&self) -> io::Result<()> {
        if self.if_exists == IfExists::Refuse && self.path.symlink_metadata().is_ok() {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        Ok(())
    }

    /// Begins the file. Its folder must exist.
    pub fn begin(&self) -> io::Result<OutputFile> {
        self.check()?;
        let temp = crate::private::ordinary_temp_file(folder_of(&self.path))?;
        Ok(OutputFile { temp, destination: self.clone() })
    }

    /// Begins the file, with this content.
    pub fn begin_with(&self, bytes: &[u8]) -> io::Result<OutputFile> {
        let mut output = self.begin()?;
        output.temp.write_all(bytes)?;
        Ok(output)
    }

    /// Writes the whole file.
    pub fn write(&self, bytes: &[u8]) -> io::Result<()> {
        self.begin_with(bytes)?.finish()
    }
}

/// An output file that does not have its name yet. Dropping it deletes it.
pub struct OutputFile {
    /// The file to write into.
    pub temp: NamedTempFile,
    destination: Destination,
}

impl OutputFile {
    /// The path that it is going to have.
    pub fn path(&self) -> &Path {
        &self.destination.path
    }

    /// The open file, to write into.
    pub fn as_file(&self) -> &File {
        self.temp.as_file()
    }

    /// Syncs the file and gives it its name. The name is durable once the folder is synced.
    pub fn finish(self) -> io::Result<()> {
        sync(self.as_file())?;
        self.finish_synced()
    }

    /// As [`OutputFile::finish`], for a caller that has synced the file.
    pub fn finish_synced(self) -> io::Result<()> {
        let Destination { path, if_exists } = self.destination;
        match if_exists {
            // A file may have appeared since the check.
            IfExists::Refuse => persist_without_replacing(self.temp, &path),
            IfExists::Replace => persist(self.temp, &path),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn a_file_is_replaced_only_by_force_even_if_it_appears_during_the_work() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a.jpg");
        let (careful, forced) = (Destination::new(&path, false), Destination::new(&path, true));

        let begun = careful.begin_with(b"result").unwrap();
        fs::write(&path, "the user's").unwrap();
        assert_eq!(begun.finish().unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(careful.write(b"result").unwrap_err().kind(), io::ErrorKind::AlreadyExists);
        assert_eq!(fs::read(&path).unwrap(), b"the user's");

        forced.write(b"result").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"result");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
