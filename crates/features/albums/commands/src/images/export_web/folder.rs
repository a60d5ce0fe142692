//! The folder of an exported page: `index.html`, and all else in `index_files/`. Other files in it stay as they are.
//!
//! A file gets its name only when it is whole and on the disk, and its name says what it was made of. So a name that is there
//! needs no further look.

use std::io::{self, Read as _, Write as _};
use std::path::Path;

use parking_lot::Mutex;
use platform::deleting::{Permit, Reason};
use platform::disk::{self, Destination, IfExists};
use store::{BlobError, sync_user_dir};
use tempfile::NamedTempFile;

use super::WebPage;
use super::entry::is_file_of_an_entry;
use super::page::{self, Heading};
use crate::images::export::ExportReport;
use crate::images::files::write_failure;
use crate::images::writing::create_folder;
use commands_core::prelude::*;

/// For what an earlier export has made for the page's visitors. No original is written here, and what has left the album must not
/// stay in a folder that is put on the web.
const MADE_FOR_VISITORS: Permit = Permit::because(Reason::NoOriginal);

const PAGE: &str = album_import::PAGE;
const FILES: &str = album_import::PAGE_FILES;
/// How the names of `ordinary_temp_file` begin.
const UNFINISHED: &str = ".calotype-";
/// An `index.html` says within so many bytes whose it is.
const PAGE_HEAD_BYTES: u64 = 1024;

pub(super) struct WebFolder {
    dir: PathBuf,
    /// The images' files of earlier exports that stay, as paths from `index_files/`.
    found: BTreeSet<String>,
    /// Those that were deleted.
    deleted: BTreeSet<String>,
    /// Those of this export.
    written: Mutex<BTreeSet<String>>,
}

impl WebFolder {
    /// Makes the folder if it does not exist, and deletes the images' files that are not `wanted`, which makes room for others.
    /// Errors: `exists` if it has another page than this album's.
    pub(crate) fn open(dir: PathBuf, heading: &Heading, wanted: &BTreeSet<String>) -> Result<Self> {
        create_folder(&dir)?;
        let (page_path, files) = (dir.join(PAGE), dir.join(FILES));
        let taken = |path: &Path, whose: &str| {
            let message = format!("{} is there already, and {whose}", path.display());
            Failure::new(Code::Exists, message, "name another folder, or move it away")
        };
        match read_head(&page_path) {
            Ok(head) if heading.owns_page(&head) => {}
            Ok(head) if head.contains(page::MARK_START) => {
                return Err(taken(&page_path, "shows another album"));
            }
            Ok(_) => return Err(taken(&page_path, "calotype did not write it")),
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                return Err(io_failure(&page_path, error));
            }
            Err(_) if files.exists() => return Err(taken(&files, "belongs to no page of this album")),
            // It marks the folder as this album's, should the export end early.
            Err(_) => write_file(&page_path, page::html(heading, "").as_bytes())?,
        }
        create_folder(&files)?;
        let there = find_files(&dir).map_err(|error| io_failure(&files, error))?;
        let (found, deleted): (BTreeSet<_>, BTreeSet<_>) =
            there.into_iter().partition(|file| wanted.contains(file));
        for path in deleted.iter().map(|file| files.join(file)) {
            MADE_FOR_VISITORS.remove_file(&path).map_err(|error| io_failure(&path, error))?;
        }
        Ok(WebFolder { dir, found, deleted, written: Mutex::default() })
    }

    pub(crate) fn page_path(&self) -> PathBuf {
        self.dir.join(PAGE)
    }

    pub(crate) fn has(&self, file: &str) -> bool {
        self.found.contains(file) || self.written.lock().contains(file)
    }

    /// Errors: `disk_full` if the folder's disk has less room than `bytes` for the file `name`.
    pub(crate) fn require_room(&self, name: &str, bytes: u64) -> Result<()> {
        if disk::space(&self.dir).is_none_or(|space| space.free_bytes >= bytes) {
            return Ok(());
        }
        let message = format!("the disk of {} has too little space for {name}", self.dir.display());
        Err(Failure::new(Code::DiskFull, message, "free some space and export again; what is written stays"))
    }

    /// An empty file, which [`WebFolder::keep`] names when it is filled.
    pub(crate) fn new_file(&self) -> Result<NamedTempFile> {
        let files = self.dir.join(FILES);
        platform::private::ordinary_temp_file(&files).map_err(|error| io_failure(&files, error))
    }

    pub(crate) fn keep(&self, temp: NamedTempFile, file: String) -> Result<()> {
        let path = self.dir.join(FILES).join(&file);
        create_folder(path.parent().unwrap_or(&self.dir))?;
        let named = disk::sync(temp.as_file()).and_then(|()| disk::persist(temp, &path));
        named.map_err(|error| io_failure(&path, error))?;
        self.written.lock().insert(file);
        Ok(())
    }

    pub(crate) fn write(&self, file: String, bytes: &[u8]) -> Result<()> {
        let mut temp = self.new_file()?;
        temp.as_file_mut().write_all(bytes).map_err(|error| io_failure(&self.dir, error))?;
        self.keep(temp, file)
    }

    /// Writes the page with its `list` of images.
    pub(crate) fn write_page(&self, heading: &Heading, list: &str) -> Result<()> {
        let (files, written) = (self.dir.join(FILES), self.written.lock());
        for (name, text) in page::files().into_iter().chain([(page::LIST_FILE, list.to_owned())]) {
            write_file(&files.join(name), text.as_bytes())?;
        }
        write_file(&self.page_path(), page::html(heading, list).as_bytes())?;
        let changed = written.iter().chain(&self.deleted).filter_map(|file| file.split_once('/'));
        let changed: BTreeSet<PathBuf> = changed.map(|(folder, _)| files.join(folder)).collect();
        for folder in changed.iter().chain([&files, &self.dir]) {
            sync_user_dir(folder).map_err(|error| io_failure(folder, error))?;
        }
        Ok(())
    }

    pub(crate) fn count_files(&self, report: &mut ExportReport, web: &mut WebPage) {
        let written = self.written.lock();
        report.written = written.len() as u64;
        report.already = self.found.difference(&written).count() as u64;
        web.deleted = self.deleted.len() as u64;
    }
}

/// Lists the images' files, and deletes the unfinished ones that a killed export has left.
fn find_files(dir: &Path) -> io::Result<BTreeSet<String>> {
    let mut found = BTreeSet::new();
    for entry in std::fs::read_dir(dir.join(FILES))? {
        let entry = entry?;
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with(UNFINISHED) {
            MADE_FOR_VISITORS.remove_file(entry.path())?;
        } else if name.len() == 1 && entry.file_type()?.is_dir() {
            for file in std::fs::read_dir(entry.path())? {
                let file = file?.file_name().to_string_lossy().into_owned();
                if is_file_of_an_entry(&file) {
                    found.insert(format!("{name}/{file}"));
                }
            }
        }
    }
    Ok(found)
}

fn read_head(path: &Path) -> io::Result<String> {
    let mut head = Vec::new();
    std::fs::File::open(path)?.take(PAGE_HEAD_BYTES).read_to_end(&mut head)?;
    Ok(String::from_utf8_lossy(&head).into_owned())
}

/// A file that has these bytes already keeps its time, so that programs which upload the folder pass over it.
fn write_file(path: &Path, bytes: &[u8]) -> Result<()> {
    if std::fs::read(path).is_ok_and(|there| there == bytes) {
        return Ok(());
    }
    let destination = Destination { path: path.to_owned(), if_exists: IfExists::Replace };
    destination.write(bytes).map_err(|error| io_failure(path, error))
}

fn io_failure(path: &Path, source: io::Error) -> Failure {
    match source.kind() {
        io::ErrorKind::StorageFull => {
            let message = format!("the disk of {} is full", path.display());
            Failure::new(Code::DiskFull, message, "free some space and export again; what is written stays")
        }
        _ => write_failure(&BlobError::Io { path: path.to_owned(), source }),
    }
}
