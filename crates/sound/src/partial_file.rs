//! Writes one of the four FLAC files of [`separate_file`](crate::separate_file), so that no half-written file is ever seen
//! under its name.
//!
//! The sound goes to a hidden file such as `.vocals.flac.part`, and [`PartialFile::finish`] renames that to `vocals.flac`. If the
//! work fails or is stopped before, dropping the [`PartialFile`] removes it.

use std::fs::File;
use std::io::BufWriter;
use std::path::{Path, PathBuf};
use std::sync::mpsc::Receiver;

use crate::{Flac, Frame, Result, Tags};

/// A file that is written under a temporary name, and gets its real name when it is complete.
pub(crate) struct PartialFile {
    path: PathBuf,
    temporary_path: PathBuf,
}

impl PartialFile {
    /// Creates the file at once, so that a folder that cannot be written to is reported before the long work.
    /// `stem` is its name without `.flac`.
    pub(crate) fn new(folder: &Path, stem: &str) -> Result<PartialFile> {
        let file = PartialFile {
            path: folder.join(format!("{stem}.flac")),
            temporary_path: folder.join(format!(".{stem}.flac.part")),
        };
        File::create(&file.temporary_path).map_err(|error| {
            std::io::Error::new(error.kind(), format!("cannot write to {}: {error}", folder.display()))
        })?;
        Ok(file)
    }

    /// Writes all sound that arrives, until the channel is closed.
    pub(crate) fn write(&self, frames: Receiver<Vec<Frame>>, tags: &Tags) -> Result<()> {
        let mut flac = Flac::with_tags(BufWriter::new(File::create(&self.temporary_path)?), tags)?;
        frames.iter().try_for_each(|frames| flac.push(&frames))?;
        flac.finish()?;
        Ok(())
    }

    /// Gives the file its real name, and returns that path.
    pub(crate) fn finish(self) -> Result<PathBuf> {
        std::fs::rename(&self.temporary_path, &self.path)?;
        Ok(self.path.clone())
    }
}

impl Drop for PartialFile {
    fn drop(&mut self) {
        // After `finish` there is no such file any more.
        let _ = platform::scratch::remove_file(&self.temporary_path);
    }
}
