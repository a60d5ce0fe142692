//! Brings along what other programs know of the files of an import: captions, keywords, stars, dates and turns.
//!
//! [`WordsReader`] reads them from each file and its sidecars while the import reads that file; the crate `metadata` knows the
//! formats. [`Archives`] lets the import take its files out of ZIP files. The command turns the words into facts.
//!
//! The reader also decides, for every way of adding, which photos their owner has hidden or deleted ([`Withheld`]).

mod apple_lists;
mod archives;
mod dates;
mod exports;
mod folders;
mod sidecar_files;
mod zip_names;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use codec::{Moment, UndecodedMedia};
use metadata::limits::{JSON_BYTES_MAX, XMP_BYTES_MAX};
use metadata::{Unreadable, Words};

use apple_lists::AppleLists;
pub use apple_lists::lacks_apple_list;
pub use archives::{Archives, Batch, archives_at};
use dates::{local_time, stated_date};
pub use exports::{Withheld, is_in_export};
use exports::{is_google_photos, letters, name_of};
use folders::{ByFolder, Folders};
pub use folders::{SentFolders, Surroundings};
use sidecar_files::{caseless, google_sidecar};

/// Why a photo of Google's export is not added.
pub const WITHHELD: &str = "in Google's trash or Locked Folder";
/// So much of a text, in bytes, and of a list is kept until the import ends: enough for the command to see that it is past its limit.
const KEPT_BYTES_MAX: usize = 4 * crdt::limits::WORDS_BYTES_MAX + 8;
const KEPT_ITEMS_MAX: usize = 1_000;

/// What a file and its sidecars say.
#[derive(Default)]
pub struct FileWords {
    /// An XMP sidecar counts first, then Google's JSON or Apple's list, then the file.
    pub words: Words,
    /// By how many degrees clockwise a sidecar has it shown turned.
    pub turn: u16,
    /// What the sidecars say of when it was taken. It counts if the file does not say.
    taken: Option<Moment>,
    /// Whether the time in UTC may be one that its owner has set, and so counts against the file's.
    utc_mends: bool,
    is_film: bool,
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
    folders: Folders,
    apple_lists: AppleLists,
    album_titles: ByFolder<Option<String>>,
    found: Mutex<FoundWords>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl WordsReader {
    /// A file that was unpacked from these archives has its sidecars in them.
    pub fn new(archives: Arc<Archives>) -> WordsReader {
        WordsReader::within(archives, Surroundings::default())
    }

    /// As [`WordsReader::new`], and says where the sidecars of the other files are.
    pub fn within(archives: Arc<Archives>, surroundings: Surroundings) -> WordsReader {
        WordsReader { folders: Folders::new(archives, surroundings), ..WordsReader::default() }
    }

    /// All that was read so far.
    pub fn take(&self) -> FoundWords {
        let mut found = std::mem::take(&mut *lock(&self.found));
        found.sidecars.extend(self.apple_lists.take_paths());
        found
    }

    /// When a file was taken, according to its sidecars.
    pub(crate) fn time_taken(&self, path: &Path) -> Option<Moment> {
        lock(&self.found).files.get(path)?.taken.clone()
    }

    /// Why a file is not for others to see. The file itself need not be there. It blocks.
    pub fn withheld(&self, path: &Path) -> Option<Withheld> {
        self.read_export(&self.folders.origin(path)).err()
    }

    /// What Google's or Apple's export says of a file.
    fn read_export(&self, origin: &Path) -> Result<FileWords, Withheld> {
        let mut told = FileWords::default();
        let Some((folder, name)) = origin.parent().zip(origin.file_name()) else { return Ok(told) };
        if let Some(sidecar) = google_sidecar(&self.folders.in_all_parts(folder), name) {
            told.words = self.read_sidecar(sidecar, |bytes| {
                told.utc_mends = !metadata::is_dated_by_upload(bytes);
                metadata::read_google(bytes)
            });
        }
        if let Some(withheld) =
            told.words.is_withheld.then_some(Withheld::AtGoogle).or_else(|| Withheld::by_folder(folder))
        {
            return Err(withheld);
        }
        if let Some(row) = self.apple_lists.row(&self.folders, folder, name)? {
            let note =
                |why: Unreadable| lock(&self.found).unreadable.insert(origin.to_owned(), why.to_string());
            let taken_utc = row.taken_utc.map_err(note).unwrap_or_default();
            told.words = told.words.or(Words {
                rating: row.is_favourite.then_some(5.0),
                taken_utc,
                ..Words::default()
            });
        }
        Ok(told)
    }

    /// The title of the album at Google that a file's folder stands for. The folder's name lacks some signs, and may be cut.
    fn album_title(&self, folder: &Path) -> Option<String> {
        let is_googles = folder.parent().is_some_and(is_google_photos);
        let title_in = |path: PathBuf| {
            let title = metadata::read_google_album(&self.folders.read(&path, JSON_BYTES_MAX + 1).ok()?)?;
            let fits = is_googles
                || title.contains(char::is_alphabetic)
                    && letters(&caseless(title.as_ref())) == letters(&name_of(folder));
            (fits && title.len() <= KEPT_BYTES_MAX).then(|| {
                lock(&self.found).sidecars.insert(path);
                title
            })
        };
        let parts = self.folders.in_all_parts(folder);
        // The file is named in the account's language. Those of photos have two endings.
        let files = parts.iter().flat_map(|part| part.sidecars_ending(".json"));
        let title = files.filter(|path| name_of(path).matches('.').count() == 1).find_map(title_in);
        title.or_else(|| folder.file_name().filter(|_| is_googles).map(crate::import::name_as_text))
    }

    /// The album at Google that a file is in. For a file that was read, it does not block.
    pub fn google_album(&self, path: &Path) -> Option<String> {
        let origin = self.folders.origin(path);
        let folder = origin.parent()?;
        self.album_titles.get_or(folder, || self.album_title(folder))
    }

    /// Reads the words of a file, and keeps them. It blocks.
    pub(crate) fn read(&self, path: &Path) -> Result<(), Withheld> {
        let origin = self.folders.origin(path);
        let Some((folder, name)) = origin.parent().zip(origin.file_name()) else { return Ok(()) };
        let of_export = self.read_export(&origin)?;
        self.google_album(path);
        // Opening a pipe would wait for its writer.
        let Some(file) = path.is_file().then(|| File::open(path).ok()).flatten() else { return Ok(()) };
        let embedded = metadata::read_embedded(file);
        if let Some(why) = embedded.unreadable {
            lock(&self.found).unreadable.insert(path.to_owned(), why.to_string());
        }
        let parts = self.folders.in_all_parts(folder);
        let mut in_parts = parts.iter().map(|part| (part.folder(), part.xmp_sidecars(name)));
        let (folder, sidecars) =
            in_parts.find(|(_, found)| !found.is_empty()).unwrap_or((folder, Vec::new()));
        let (mut words, mut other_date) = (Words::default(), None);
        for sidecar in sidecars {
            let mut said = self.read_sidecar(folder.join(sidecar.name), |bytes| {
                other_date = other_date.take().or_else(|| codec::capture_time_in_xmp(bytes));
                metadata::read_xmp(bytes)
            });
            // A JPEG that was made of a RAW is upright, whatever the RAW needs.
            said.orientation.take_if(|_| sidecar.is_shared);
            words = words.or(said);
        }
        let mut words = words.or(of_export.words).or(embedded.words);
        words.cut_to(KEPT_BYTES_MAX, KEPT_ITEMS_MAX);
        // Programs that must have a title take the file's name.
        words.title.take_if(|title| name == title.as_str() || path.file_stem() == Some(title.as_ref()));
        let turn = match embedded.orientation.zip(words.orientation) {
            Some((stored, wanted)) => stored.turn_to(wanted),
            None => words.exported.as_ref().map(|exported| exported.turn),
        };
        let stated = words.taken.as_deref().and_then(stated_date).map(|(date, _)| date);
        let taken = stated.or(other_date).or_else(|| local_time(words.taken_utc?));
        let media = || UndecodedMedia::sniff(&decoder::explain::read_head(path).unwrap_or_default());
        let is_film = words.taken.is_some() && media().is_some_and(UndecodedMedia::is_film);
        if words != Words::default() || taken.is_some() {
            let told = FileWords { words, turn: turn.unwrap_or(0), taken, is_film, ..of_export };
            lock(&self.found).files.insert(path.to_owned(), told);
        }
        Ok(())
    }

    /// One that cannot be read is noted, and has no words.
    fn read_sidecar(&self, path: PathBuf, parse: impl FnOnce(&[u8]) -> Result<Words, Unreadable>) -> Words {
        let words = match self.folders.read(&path, XMP_BYTES_MAX + 1) {
            Ok(bytes) if bytes.is_empty() => Ok(Words::default()),
            Ok(bytes) => parse(&bytes).map_err(|why| why.to_string()),
            Err(error) => Err(format!("it cannot be read: {error}")),
        };
        let mut found = lock(&self.found);
        found.sidecars.insert(path.clone());
        words.map_err(|why| found.unreadable.insert(path, why)).unwrap_or_default()
    }
}
