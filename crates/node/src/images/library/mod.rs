//! Brings along what other programs know of the files of an import: captions, keywords, stars, dates and turns.
//!
//! [`WordsReader`] reads them from each file and its sidecars while the import reads that file; the crate `metadata` knows the
//! formats. [`Archives`] lets the import take its files out of ZIP files. The command turns the words into facts.

mod archives;
mod sidecar_files;

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::OsStr;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use codec::Moment;
use metadata::limits::XMP_BYTES_MAX;
use metadata::{Unreadable, Words};

pub use archives::{Archives, Batch, archives_at};
use sidecar_files::Listing;

/// Why a photo of Google's export is not added.
pub const WITHHELD: &str = "in Google's trash or Locked Folder";
/// So much of a text, in bytes, and of a list is kept until the import ends: enough for the command to see that it is past its limit.
const KEPT_BYTES_MAX: usize = 4 * crdt::limits::WORDS_BYTES_MAX + 8;
const KEPT_ITEMS_MAX: usize = 1_000;

/// What a file and its sidecars say.
#[derive(Default)]
pub struct FileWords {
    /// An XMP sidecar counts first, then Google's JSON, then the file.
    pub words: Words,
    /// By how many degrees clockwise a sidecar has it shown turned.
    pub turn: u16,
    /// What the sidecars say of when it was taken. It counts if the file does not say.
    taken: Option<Moment>,
}

impl FileWords {
    /// The date that it should have, if that is not `taken`. A sidecar that has only the year, the month or the day agrees with every
    /// time in that.
    pub fn mended_date(&self, taken: Option<&str>) -> Option<String> {
        let stated = self.words.taken.as_deref().and_then(stated_date);
        match (taken, stated) {
            (Some(taken), Some((date, known_len))) => {
                (taken.get(..known_len) != date.second.get(..known_len)).then_some(date.second)
            }
            (Some(_), None) => None,
            (None, _) => self.taken.as_ref().map(|date| date.second.clone()),
        }
    }
}

/// Reads a date of XMP. Also tells how many bytes of `YYYY-MM-DDTHH:MM:SS` it states.
fn stated_date(text: &str) -> Option<(Moment, usize)> {
    let rest = "0000-01-01".get(text.len()..).unwrap_or_default();
    let date = Moment::read(format!("{text}{rest}").as_bytes())?;
    let has_seconds = text.as_bytes().get(16) == Some(&b':');
    Some((date, text.len().min(if has_seconds { 19 } else { 16 })))
}

/// What was read during an import.
#[derive(Default)]
pub struct FoundWords {
    /// Only of the files that say something.
    pub files: BTreeMap<PathBuf, FileWords>,
    /// The sidecars that belong to one of the files.
    pub sidecars: BTreeSet<PathBuf>,
    /// The files and sidecars whose words cannot be read, and why.
    pub unreadable: BTreeMap<PathBuf, String>,
}

/// Reads the words of the files of one import.
#[derive(Default)]
pub struct WordsReader {
    archives: Arc<Archives>,
    listings: Mutex<BTreeMap<PathBuf, Arc<Listing>>>,
    found: Mutex<FoundWords>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl WordsReader {
    /// A file that was unpacked from these archives has its sidecars in them.
    pub fn new(archives: Arc<Archives>) -> WordsReader {
        WordsReader { archives, ..WordsReader::default() }
    }

    /// All that was read so far.
    pub fn take(&self) -> FoundWords {
        std::mem::take(&mut lock(&self.found))
    }

    /// When a file was taken, according to its sidecars.
    pub(crate) fn time_taken(&self, path: &Path) -> Option<Moment> {
        lock(&self.found).files.get(path)?.taken.clone()
    }

    /// Whether its sidecar says that a file is not for others to see.
    pub(crate) fn is_withheld(&self, path: &Path) -> bool {
        lock(&self.found).files.get(path).is_some_and(|told| told.words.is_withheld)
    }

    /// Reads the words of a file, and keeps them. It blocks.
    pub(crate) fn read(&self, path: &Path) {
        let Some((folder, name)) = path.parent().zip(path.file_name()) else { return };
        // Opening a pipe would wait for its writer.
        let Some(file) = path.is_file().then(|| File::open(path).ok()).flatten() else { return };
        let embedded = metadata::read_embedded(file);
        if let Some(why) = embedded.unreadable {
            lock(&self.found).unreadable.insert(path.to_owned(), why.to_string());
        }
        let listing = self.listing(folder);
        let (mut words, mut other_date) = (Words::default(), None);
        for sidecar in listing.xmp_sidecars(name) {
            let mut said = self.read_sidecar(folder, sidecar.name, |bytes| {
                other_date = other_date.take().or_else(|| codec::capture_time_in_xmp(bytes));
                metadata::read_xmp(bytes)
            });
            // A JPEG that was made of a RAW is upright, whatever the RAW needs.
            said.orientation.take_if(|_| sidecar.is_shared);
            words = words.or(said);
        }
        if let Some(sidecar) = listing.google_sidecar(name) {
            words = words.or(self.read_sidecar(folder, sidecar, metadata::read_google));
        }
        let mut words = words.or(embedded.words);
        words.cut_to(KEPT_BYTES_MAX, KEPT_ITEMS_MAX);
        // Programs that must have a title take the file's name.
        words.title.take_if(|title| name == title.as_str() || path.file_stem() == Some(title.as_ref()));
        let turn = match embedded.orientation.zip(words.orientation) {
            Some((stored, wanted)) => stored.turn_to(wanted),
            None => words.exported.as_ref().map(|exported| exported.turn),
        };
        let stated = words.taken.as_deref().and_then(stated_date).map(|(date, _)| date);
        let taken = stated.or(other_date).or_else(|| local_time(words.taken_utc?));
        if words != Words::default() || taken.is_some() {
            lock(&self.found)
                .files
                .insert(path.to_owned(), FileWords { words, turn: turn.unwrap_or(0), taken });
        }
    }

    fn listing(&self, folder: &Path) -> Arc<Listing> {
        self.archives.listing(folder).unwrap_or_else(|| {
            let list = || Arc::new(Listing::of_folder(folder));
            Arc::clone(lock(&self.listings).entry(folder.to_owned()).or_insert_with(list))
        })
    }

    /// One that cannot be read is noted, and has no words.
    fn read_sidecar(
        &self,
        folder: &Path,
        name: &OsStr,
        parse: impl FnOnce(&[u8]) -> Result<Words, Unreadable>,
    ) -> Words {
        let (path, bytes_max) = (folder.join(name), XMP_BYTES_MAX as u64 + 1);
        let (path, bytes) = self.archives.read_sidecar(&path, bytes_max).unwrap_or_else(|| {
            let mut bytes = Vec::new();
            let read = match path.is_file() {
                true => File::open(&path).and_then(|file| file.take(bytes_max).read_to_end(&mut bytes)),
                false => Ok(0),
            };
            (path, read.map(|_| bytes))
        });
        let words = match bytes {
            Ok(bytes) if bytes.is_empty() => Ok(Words::default()),
            Ok(bytes) => parse(&bytes).map_err(|why| why.to_string()),
            Err(error) => Err(format!("it cannot be read: {error}")),
        };
        let mut found = lock(&self.found);
        found.sidecars.insert(path.clone());
        words.map_err(|why| found.unreadable.insert(path, why)).unwrap_or_default()
    }
}

/// What the clock of this machine showed so many seconds after 1970 began.
fn local_time(seconds: i64) -> Option<Moment> {
    let utc = format!("{}Z", Moment::from_unix(seconds)?.second);
    Moment::read(format!("{}T{}", terminal::time::date(&utc), terminal::time::time_of_day(&utc)).as_bytes())
}
