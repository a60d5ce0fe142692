//! Takes the files of an import out of ZIP archives, such as the parts of Google's export.
//!
//! The decoder and ffmpeg need files. So the entries are unpacked into the home's folder for unfinished files, a small [`Batch`] at a
//! time. Sidecars are never unpacked: they are read from whichever archive has them.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, BufReader, ErrorKind, Read, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};

use messages::{Code, Progress};
use parking_lot::Mutex;
use platform::names::Style;
use zip::ZipArchive;

use super::sidecar_files::is_sidecar;
use super::{exports, zip_names};
use crate::{FailedFile, FoundPath, GROUP_FILES, OWN_FOLDER, failed_file, judge_by_name, own_folders_among};
use node::ProgressSender;

/// Bytes after which a batch takes no further entry.
const BATCH_BYTES: u64 = 64 << 20;
/// So much of each entry is unpacked to tell its kind. The rest follows only for photos and videos.
const HEAD_BYTES: u64 = 64 << 10;
const PIECE_BYTES: u64 = 1 << 20;
/// The unpacking of a larger entry shows its own progress.
const REPORTED_BYTES_MIN: u64 = 256 << 20;

/// The archives that a path of `add-image` means: the ZIP file that it names, or the parts of an export in the folder that it names.
pub fn archives_at(path: &Path) -> Vec<PathBuf> {
    let is_zip =
        |path: &Path| path.extension().is_some_and(|it| it.eq_ignore_ascii_case("zip")) && path.is_file();
    if is_zip(path) {
        return vec![path.to_owned()];
    }
    let entries = std::fs::read_dir(path).into_iter().flatten().flatten();
    let parts = entries.filter(|entry| exports::is_packed_part(&entry.file_name()));
    parts.map(|entry| entry.path()).filter(|path| is_zip(path)).collect::<BTreeSet<_>>().into_iter().collect()
}

#[derive(Clone)]
struct Entry {
    archive: usize,
    index: usize,
    /// Its path in the archive, without what could lead out of a folder.
    path: PathBuf,
    size: u64,
}

/// The archives of one import. An entry is unpacked to `FOLDER/N/PATH`, where N is the number of its archive.
#[derive(Default)]
pub struct Archives {
    folder: PathBuf,
    zips: Vec<(PathBuf, Mutex<ZipArchive<BufReader<File>>>)>,
    /// All but the sidecars.
    entries: Vec<Entry>,
    /// By their paths below that of their archive.
    sidecars: BTreeMap<PathBuf, Entry>,
    /// One for each entry that is neither a folder nor in `entries`.
    not_unpacked: Vec<FoundPath>,
}

/// Some entries of one archive, unpacked. They are deleted when it is dropped.
pub struct Batch {
    pub folder: PathBuf,
    /// How many entries it stands for.
    pub entry_count: usize,
    /// The photos and videos among them.
    pub files: Vec<PathBuf>,
    pub failed: Vec<FailedFile>,
}

impl Drop for Batch {
    fn drop(&mut self) {
        // What stays is deleted at the next start.
        let _ = platform::scratch::remove_folder(&self.folder);
    }
}

impl Archives {
    /// Reads their tables of contents. `folder` is an empty one to unpack into. Also returns those that cannot be opened.
    pub fn open(paths: Vec<PathBuf>, folder: PathBuf) -> (Archives, Vec<FailedFile>) {
        let (mut archives, mut failed) = (Archives { folder, ..Archives::default() }, Vec::new());
        for path in paths {
            if let Err(error) = archives.add(&path) {
                let message = format!("it cannot be opened as a ZIP archive: {error}");
                failed.push(failed_file(
                    &path,
                    Code::Damaged,
                    message,
                    "see whether its download is complete",
                ));
            }
        }
        (archives, failed)
    }

    fn add(&mut self, archive: &Path) -> io::Result<()> {
        let zip = ZipArchive::new(BufReader::new(File::open(archive)?))?;
        let listed = (0..zip.len()).map(|index| zip.by_index_data(index)).collect::<Result<Vec<_>, _>>()?;
        for name in zip_names::shadowed(archive, &zip)?.iter().filter(|name| !name.ends_with('/')) {
            let message = "the archive has several files of this name, and only the last is read".to_owned();
            let hint = "unpack it with a program that keeps both, and add that folder";
            self.not_unpacked.push(FoundPath::Failed(failed_file(
                &archive.join(path_inside(name)),
                Code::Damaged,
                message,
                hint,
            )));
        }

        let names = listed.iter().map(zip_names::name_of).collect::<io::Result<Vec<_>>>()?;
        let paths: Vec<PathBuf> = names.iter().map(|name| path_inside(name)).collect();
        let own_folders = own_folders_among(&paths);
        let is_in_own_folder =
            |path: &Path| path.ancestors().skip(1).any(|folder| own_folders.contains(folder));
        for folder in own_folders.iter().filter(|folder| !is_in_own_folder(folder)) {
            self.not_unpacked.push(FoundPath::PassedOver(archive.join(folder), OWN_FOLDER));
        }

        let first = self.entries.len();
        for (index, (data, name)) in listed.into_iter().zip(names).enumerate() {
            if name.ends_with('/') && data.size() == 0 {
                continue;
            }
            let entry =
                Entry { archive: self.zips.len(), index, path: path_inside(&name), size: data.size() };
            if is_in_own_folder(&entry.path) {
                continue;
            }
            let path = archive.join(&entry.path);
            if data.is_symlink() {
                self.not_unpacked.push(FoundPath::PassedOver(path, "a link in an archive"));
            } else if let Some(found) = judge_by_name(archive, &entry.path) {
                self.not_unpacked.push(found);
            } else if is_sidecar(path.as_os_str()) {
                self.not_unpacked.push(FoundPath::SideFile(path.clone()));
                self.sidecars.insert(path, entry);
            } else {
                self.entries.push(entry);
            }
        }
        self.entries[first..].sort_by(|one, other| terminal::order::compare_paths(&one.path, &other.path));
        self.zips.push((archive.to_owned(), Mutex::new(zip)));
        Ok(())
    }

    /// What a search of folders would say of the entries that are not to be unpacked.
    pub fn take_not_unpacked(&mut self) -> Vec<FoundPath> {
        std::mem::take(&mut self.not_unpacked)
    }

    /// How many entries are to be unpacked.
    pub fn entry_count(&self) -> usize {
        self.entries.len()
    }

    /// For the path of an unpacked entry: its archive, and its path in that.
    pub fn origin<'a>(&self, unpacked: &'a Path) -> Option<(&Path, &'a Path)> {
        let mut parts = unpacked.strip_prefix(&self.folder).ok()?.iter();
        let number: usize = parts.next()?.to_str()?.parse().ok()?;
        Some((&self.zips.get(number)?.0, parts.as_path()))
    }

    /// The path of each file, below that of its archive.
    pub(super) fn paths(&self) -> impl Iterator<Item = PathBuf> {
        self.entries.iter().chain(self.sidecars.values()).map(|it| self.zips[it.archive].0.join(&it.path))
    }

    /// `None` unless it is one of [`Archives::paths`].
    pub(super) fn read_sidecar(&self, path: &Path, bytes_max: u64) -> Option<io::Result<Vec<u8>>> {
        let entry = self.sidecars.get(path)?;
        let read = || {
            let mut bytes = Vec::new();
            self.zips[entry.archive]
                .1
                .lock()
                .by_index(entry.index)?
                .take(bytes_max)
                .read_to_end(&mut bytes)?;
            Ok(bytes)
        };
        Some(read())
    }

    fn unpacked_path(&self, entry: &Entry) -> PathBuf {
        self.folder.join(entry.archive.to_string()).join(&entry.path)
    }

    /// Unpacks at least one entry, beginning with that at position `first`. `find_files` gets a folder with the beginning of each, and
    /// returns those that are wanted.
    pub fn unpack_batch(
        &self,
        first: usize,
        find_files: impl FnOnce(&Path) -> Vec<PathBuf>,
        progress_sender: &ProgressSender,
    ) -> Batch {
        let archive = self.entries[first].archive;
        let folder = self.folder.join(archive.to_string());
        let mut batch = Batch { folder, entry_count: 0, files: Vec::new(), failed: Vec::new() };
        let (mut begun, mut batch_bytes) = (BTreeMap::new(), 0_u64);
        for entry in self.entries[first..].iter().take(GROUP_FILES).take_while(|it| it.archive == archive) {
            let path = self.unpacked_path(entry);
            // Two entries may have one name, at least for this disk.
            if batch_bytes > BATCH_BYTES || batch.entry_count > 0 && path.exists() {
                break;
            }
            batch.entry_count += 1;
            batch_bytes = batch_bytes.saturating_add(entry.size);
            match self.unpack(entry, &path, HEAD_BYTES, progress_sender) {
                Ok(()) => _ = begun.insert(path, entry),
                Err(error) => batch.failed.push(discard(&path, &error)),
            }
        }
        for path in if begun.is_empty() { Vec::new() } else { find_files(&batch.folder) } {
            let unfinished = begun.get(&path).filter(|entry| entry.size > HEAD_BYTES);
            match unfinished.map_or(Ok(()), |entry| self.unpack(entry, &path, entry.size, progress_sender)) {
                _ if progress_sender.is_closed() => break,
                Ok(()) => batch.files.push(path),
                Err(error) => batch.failed.push(discard(&path, &error)),
            }
        }
        batch
    }

    fn unpack(
        &self,
        entry: &Entry,
        path: &Path,
        bytes_max: u64,
        progress_sender: &ProgressSender,
    ) -> io::Result<()> {
        let len = entry.size.min(bytes_max);
        if len > store::FILM_BYTES_MAX {
            return Err(ErrorKind::FileTooLarge.into());
        }
        // The import makes a second copy.
        if platform::disk::space(&self.folder).is_some_and(|space| space.free_bytes / 2 < len) {
            return Err(ErrorKind::StorageFull.into());
        }
        let mut zip = self.zips[entry.archive].1.lock();
        let mut source = zip.by_index(entry.index)?;
        std::fs::create_dir_all(path.parent().unwrap_or(&self.folder))?;
        let (mut file, mut done, mut piece) = (File::create(path)?, 0, Vec::new());
        while done < len && !progress_sender.is_closed() {
            piece.clear();
            if (&mut source).take(PIECE_BYTES.min(len - done)).read_to_end(&mut piece)? == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
            file.write_all(&piece)?;
            done += piece.len() as u64;
            if len >= REPORTED_BYTES_MIN {
                let activity = format!("unpacking {}", path.file_name().unwrap_or_default().display());
                let _ = progress_sender.try_send(Progress::new(&activity, done, len, "bytes"));
            }
        }
        // The checksum is compared when a read meets the end.
        if done == entry.size && source.read(&mut [0])? > 0 {
            return Err(io::Error::other("it is longer than the archive says"));
        }
        // The import would wait to see whether a damaged file that is so new is still being written.
        file.set_modified(SystemTime::now() - Duration::from_secs(60))
    }
}

fn path_inside(name: &str) -> PathBuf {
    let parts = name.split('/').filter(|part| !matches!(*part, "" | "." | ".."));
    let path: PathBuf = parts.map(|part| Style::HERE.file_name(part)).collect();
    if path.as_os_str().is_empty() { "unnamed".into() } else { path }
}

/// Deletes what was unpacked of an entry that failed, and says why.
fn discard(path: &Path, error: &io::Error) -> FailedFile {
    let _ = platform::scratch::remove_file(path);
    let (code, hint) = match error.kind() {
        ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
            (Code::DiskFull, "free some space: while a file is added, it needs its size twice")
        }
        ErrorKind::FileTooLarge => (Code::TooLarge, "unpack it yourself, and cut it into shorter videos"),
        _ => (Code::Damaged, "unpack the archive with another program, or download it again"),
    };
    failed_file(path, code, format!("it cannot be unpacked: {error}"), hint)
}
