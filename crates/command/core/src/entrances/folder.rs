//! The folder `gallery/` of a home, which only its user can read. Several processes use it at once: each replaces a file as a
//! whole, and holds a lock from reading the record until it has written it.

use std::fs::{self, File, TryLockError};
use std::io::{self, ErrorKind};
use std::path::Path;
use std::time::Instant;

use platform::disk::{self, Readers, Synced};
use platform::private;

use super::Record;
use crate::prelude::*;

const RECORD: &str = "record.json";
/// An empty file, once the user has shown that they have their recovery words.
const WORDS_KEPT: &str = "words-kept";
/// How long a change waits for that of another process.
const LOCK_WAIT: Duration = Duration::from_secs(20);
const LOCK_RETRY: Duration = Duration::from_millis(5);

/// All methods block.
#[derive(Debug, Clone, PartialEq)]
pub struct GalleryFolder(PathBuf);

impl GalleryFolder {
    pub fn of_home(home: &Path) -> Self {
        GalleryFolder(home.join("gallery"))
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    /// Where the files of the connection with this id are.
    pub fn connection(&self, id: &str) -> PathBuf {
        self.path("connections").join(id)
    }

    /// The text of the record; empty if there is none.
    pub fn read_text(&self) -> Result<Vec<u8>> {
        match fs::read(self.path(RECORD)) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            text => text.map_err(|error| self.failure(&error)),
        }
    }

    /// Errors: `damaged`.
    pub fn parse(&self, text: &[u8]) -> Result<Record> {
        if text.is_empty() {
            return Ok(Record::default());
        }
        let record = serde_json::from_slice::<Record>(text).map_err(|error| error.to_string());
        let is_sound = |record: &Record| record.path.bytes().all(|byte| byte.is_ascii_hexdigit());
        let record =
            record.and_then(|it| if is_sound(&it) { Ok(it) } else { Err("the path is not hex".to_owned()) });
        record.map_err(|error| {
            let why = format!("{} is damaged: {error}", self.path(RECORD).display());
            Failure::new(
                Code::Damaged,
                why,
                "delete it; then pair your browsers and make your guest links and connections again",
            )
        })
    }

    pub fn read(&self) -> Result<Record> {
        self.parse(&self.read_text()?)
    }

    /// Changes the record, durably. If `change` fails or changes nothing, nothing is written.
    pub fn change<T>(&self, change: impl FnOnce(&mut Record) -> Result<T>) -> Result<T> {
        let _lock = self.lock()?;
        let before = self.read()?;
        let mut record = before.clone();
        let result = change(&mut record)?;
        if record != before {
            record.tidy(clock_ms());
            self.write(RECORD, &serde_json::to_vec(&record).expect("plain data has a JSON text"))?;
        }
        Ok(result)
    }

    pub fn are_words_kept(&self) -> bool {
        self.path(WORDS_KEPT).exists()
    }

    pub fn note_words_kept(&self) -> Result<()> {
        self.lock().and_then(|_lock| self.write(WORDS_KEPT, b""))
    }

    /// Replaces a file, durably.
    pub fn write(&self, name: &str, bytes: &[u8]) -> Result<()> {
        disk::write_whole(&self.path(name), bytes, Readers::Owner, Synced::ContentAndName)
            .map_err(|error| self.failure(&error))
    }

    /// Keeps other processes from changing the record and from taking a port, until the file is dropped.
    pub fn lock(&self) -> Result<File> {
        let file = self.open_lock("record.lock").map_err(|error| self.failure(&error))?;
        let deadline = Instant::now() + LOCK_WAIT;
        loop {
            match file.try_lock() {
                Ok(()) => return Ok(file),
                Err(TryLockError::Error(error)) => return Err(self.failure(&error)),
                Err(TryLockError::WouldBlock) if Instant::now() < deadline => std::thread::sleep(LOCK_RETRY),
                Err(TryLockError::WouldBlock) => {
                    let why = "another calotype of this home is changing the gallery, and does not finish";
                    return Err(Failure::new(Code::Busy, why, "if it is paused, let it go on or end it"));
                }
            }
        }
    }

    pub fn open_lock(&self, name: &str) -> io::Result<File> {
        match private::folder().create(&self.0) {
            Ok(()) => self.0.parent().map_or(Ok(()), disk::sync_folder)?,
            Err(error) if error.kind() == ErrorKind::AlreadyExists => {}
            Err(error) => return Err(error),
        }
        private::file().read(true).create(true).truncate(false).open(self.path(name))
    }

    pub fn failure(&self, error: &io::Error) -> Failure {
        let why = format!("cannot use {}: {error}", self.0.display());
        match error.kind() {
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                Failure::new(Code::DiskFull, why, "free some space and try again")
            }
            _ => Failure::new(Code::Internal, why, "check that the folder is yours and can be written"),
        }
    }
}
