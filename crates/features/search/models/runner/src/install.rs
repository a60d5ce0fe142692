//! Brings the model's files into their folder. A file grows under another name, and gets its own only when its hash is right.

use std::fs::TryLockError;
use std::io::{self, ErrorKind, SeekFrom};
use std::path::{Path, PathBuf};

use data_encoding::HEXLOWER;
use messages::{Code, Failure};
use ring::digest::{Context, SHA256};
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _, AsyncWriteExt as _};

use crate::download::Server;
use crate::files::{Files, ModelFile};

/// Files are read, and progress is told, in steps of this size.
const STEP_BYTES: usize = 1 << 20;
/// The model leaves this much of a disk free, so that albums on it can still be changed.
const SPARE_BYTES: u64 = 64 << 20;

/// Where the files come from.
#[derive(Clone, Copy)]
pub(crate) enum Source<'a> {
    Servers { hub: &'a Server<'a>, publisher: Option<&'a Server<'a>> },
    Folder(&'a Path),
}

pub(crate) fn is_installed(folder: &Path, file: &ModelFile) -> bool {
    size_of_file(&folder.join(file.name)) == file.bytes
}

pub(crate) fn missing_bytes(folder: &Path, files: &[ModelFile]) -> u64 {
    let missing = files.iter().filter(|file| !is_installed(folder, file));
    missing.map(|file| file.bytes.saturating_sub(size_of_file(&partial_path(folder, file)))).sum()
}

fn size_of_file(path: &Path) -> u64 {
    path.metadata().map_or(0, |metadata| metadata.len())
}

fn partial_path(folder: &Path, file: &ModelFile) -> PathBuf {
    folder.join(format!("{}.part", file.name))
}

/// Installs the files that are not installed.
pub(crate) async fn install(
    model: &Files,
    source: Source<'_>,
    mut progress: impl FnMut(u64, u64) + Send,
) -> Result<(), Failure> {
    let (folder, files) = (model.folder(), &model.files);
    if model.is_installed() {
        return Ok(());
    }
    let _lock = lock(folder)?;
    let free_bytes = platform::disk::space(folder).map_or(u64::MAX, |space| space.free_bytes);
    check_room(folder, missing_bytes(folder, files), free_bytes)?;
    let total = files.iter().map(|file| file.bytes).sum();
    let mut done = 0;
    for file in files {
        if !is_installed(folder, file) {
            let result = install_file(model, file, source, &mut |bytes| progress(done + bytes, total)).await;
            if result.as_ref().is_err_and(|failure| failure.code == Code::DiskFull) {
                // The albums need the room more.
                let _ = platform::scratch::remove_file(partial_path(folder, file));
            }
            result?;
        }
        done += file.bytes;
        progress(done, total);
    }
    Ok(())
}

async fn install_file(
    model: &Files,
    file: &ModelFile,
    source: Source<'_>,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<(), Failure> {
    let folder = model.folder();
    match source {
        Source::Servers { hub, publisher } => {
            let result = download(hub, file.at_hub, folder, file, progress).await;
            match (result, publisher.zip(file.at_publisher)) {
                (Err(first), Some((publisher, path))) if first.code != Code::DiskFull => {
                    let result = download(publisher, path, folder, file, progress).await;
                    result.map_err(|last| Failure {
                        message: format!("{}; {}", first.message, last.message),
                        ..last
                    })
                }
                (result, _) => result,
            }
        }
        Source::Folder(source) if !source.is_dir() => {
            let names: Vec<&str> = model.files.iter().rev().map(|file| file.name).collect();
            let hint = format!("name the folder that has {}", names.join(" and "));
            Err(Failure::new(Code::NotFound, format!("{} is not a folder", source.display()), hint))
        }
        Source::Folder(source) => {
            let path = source.join(file.name);
            let (server, at_server) =
                model.publisher().zip(file.at_publisher).unwrap_or(("https://huggingface.co", file.at_hub));
            let hint = format!("get it from {server}/{at_server}/{}", file.name);
            let cannot_read = |error: io::Error| {
                let code =
                    if error.kind() == ErrorKind::PermissionDenied { Code::Denied } else { Code::NotFound };
                Failure::new(code, format!("cannot read {}: {error}", path.display()), &hint)
            };
            let message = format!("{} is not the model's file", path.display());
            let bytes = fs::metadata(&path).await.map_err(cannot_read)?.len();
            if bytes != file.bytes {
                let message = format!("{message}: it has {bytes} bytes instead of {}", file.bytes);
                return Err(Failure::new(Code::Damaged, message, hint));
            }
            let mut original = File::open(&path).await.map_err(cannot_read)?;
            let mut partial = PartialFile::open(folder, file, progress).await?;
            partial.restart().await?;
            let mut buffer = vec![0; STEP_BYTES];
            while !partial.is_whole()
                && let count @ 1.. = original.read(&mut buffer).await.map_err(cannot_read)?
            {
                partial.append(&buffer[..count]).await?;
            }
            partial.finish(&message, &hint).await
        }
    }
}

async fn download(
    server: &Server<'_>,
    at_server: &str,
    folder: &Path,
    file: &ModelFile,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<(), Failure> {
    let mut partial = PartialFile::open(folder, file, progress).await?;
    server.fetch(at_server, &mut partial).await?;
    let hint = "try again; if HF_ENDPOINT is set, check that it names a mirror of Hugging Face";
    let message = format!("{} from {} is not the model's file", file.name, server.endpoint());
    partial.finish(&message, hint).await
}

/// Makes the folder, and keeps other processes from installing into it until the result is dropped.
fn lock(folder: &Path) -> Result<std::fs::File, Failure> {
    let file = std::fs::create_dir_all(folder).and_then(|()| std::fs::File::create(folder.join("lock")));
    let file = file.map_err(|error| cannot_write(folder, &error))?;
    match file.try_lock() {
        Err(TryLockError::WouldBlock) => {
            Err(Failure::new(Code::Busy, "the model is being fetched already", "wait until that has ended"))
        }
        // Some network file systems have no locks.
        Ok(()) | Err(TryLockError::Error(_)) => Ok(file),
    }
}

fn check_room(folder: &Path, missing_bytes: u64, free_bytes: u64) -> Result<(), Failure> {
    if missing_bytes + SPARE_BYTES <= free_bytes {
        return Ok(());
    }
    let [needed, free] = [missing_bytes + SPARE_BYTES, free_bytes].map(terminal::bytes);
    let message = format!("the model needs {needed} in {}, but only {free} are free", folder.display());
    Err(Failure::new(
        Code::DiskFull,
        message,
        "free some disk space, or name another folder in CALOTYPE_MODEL_CACHE",
    ))
}

fn cannot_write(folder: &Path, error: &io::Error) -> Failure {
    let (code, remedy) = match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => (Code::DiskFull, "free some disk space"),
        _ => (Code::Denied, "make that folder writable"),
    };
    let message = format!("cannot write the model into {}: {error}", folder.display());
    Failure::new(code, message, format!("{remedy}, or name another folder in CALOTYPE_MODEL_CACHE"))
}

/// The beginning of one of the model's files, with its hash.
pub(crate) struct PartialFile<'a> {
    folder: &'a Path,
    wanted: &'a ModelFile,
    file: File,
    bytes: u64,
    hash: Context,
    progress: &'a mut (dyn FnMut(u64) + Send),
}

impl<'a> PartialFile<'a> {
    /// Goes on with what an earlier attempt has left.
    async fn open(
        folder: &'a Path,
        wanted: &'a ModelFile,
        progress: &'a mut (dyn FnMut(u64) + Send),
    ) -> Result<PartialFile<'a>, Failure> {
        let failure = |error| cannot_write(folder, &error);
        let mut options = File::options();
        let file =
            options.read(true).write(true).create(true).truncate(false).open(partial_path(folder, wanted));
        let (file, hash) = (file.await.map_err(failure)?, Context::new(&SHA256));
        let mut partial = PartialFile { folder, wanted, file, bytes: 0, hash, progress };
        let mut buffer = vec![0; STEP_BYTES];
        while let count @ 1.. = partial.file.read(&mut buffer).await.map_err(failure)? {
            partial.hash.update(&buffer[..count]);
            partial.bytes += count as u64;
        }
        (partial.progress)(partial.bytes.min(wanted.bytes));
        Ok(partial)
    }

    pub(crate) fn wanted(&self) -> &'a ModelFile {
        self.wanted
    }

    pub(crate) fn bytes(&self) -> u64 {
        self.bytes
    }

    pub(crate) fn is_whole(&self) -> bool {
        self.bytes >= self.wanted.bytes
    }

    /// Throws away what is there.
    pub(crate) async fn restart(&mut self) -> Result<(), Failure> {
        (self.bytes, self.hash) = (0, Context::new(&SHA256));
        let emptied = self.file.set_len(0).await.and(self.file.seek(SeekFrom::Start(0)).await);
        emptied.map(drop).map_err(|error| cannot_write(self.folder, &error))
    }

    pub(crate) async fn append(&mut self, bytes: &[u8]) -> Result<(), Failure> {
        // Without the flush, tokio would still be writing when this returns.
        let written = self.file.write_all(bytes).await.and(self.file.flush().await);
        written.map_err(|error| cannot_write(self.folder, &error))?;
        self.hash.update(bytes);
        let step_before = self.bytes / STEP_BYTES as u64;
        self.bytes += bytes.len() as u64;
        if self.bytes / STEP_BYTES as u64 > step_before && !self.is_whole() {
            (self.progress)(self.bytes);
        }
        Ok(())
    }

    /// Installs the file if it is the wanted one. Otherwise removes it, and fails with these words.
    async fn finish(self, message: &str, hint: &str) -> Result<(), Failure> {
        let failure = |error| cannot_write(self.folder, &error);
        let path = partial_path(self.folder, self.wanted);
        if HEXLOWER.encode(self.hash.finish().as_ref()) != self.wanted.sha256 {
            platform::scratch::remove_file(path).map_err(failure)?;
            return Err(Failure::new(Code::Damaged, format!("{message}: its SHA-256 is wrong"), hint));
        }
        let (file, installed) = (self.file.into_std().await, self.folder.join(self.wanted.name));
        let install = move || {
            platform::disk::sync(&file)?;
            drop(file);
            platform::disk::rename(path, installed)
        };
        tokio::task::spawn_blocking(install).await.unwrap_or_else(|error| Err(error.into())).map_err(failure)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_model_does_not_fill_a_disk() {
        let folder = Path::new("models");
        assert_eq!(check_room(folder, 1000, 1000 + SPARE_BYTES), Ok(()));
        assert_eq!(check_room(folder, 1000, 999 + SPARE_BYTES).unwrap_err().code, Code::DiskFull);
        assert_eq!(cannot_write(folder, &ErrorKind::StorageFull.into()).code, Code::DiskFull);
    }
}
