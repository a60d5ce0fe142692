//! Brings along what other programs know of the files of an import: captions, keywords, stars, dates, places and turns.
//!
//! [`WordsReader`] reads them from each file and its sidecars while the import reads that file; the crate `metadata` knows the
//! formats. [`Archives`] lets the import take its files out of ZIP files. `rules` decides where they disagree. The command turns the words into facts.
//!
//! The reader also decides, for every way of adding, which photos their owner has hidden or deleted ([`Withheld`]).

mod apple_lists;
mod archives;
mod camcorder;
mod exports;
mod folders;
mod namesakes;
mod rules;
mod sidecar_files;
mod zip_names;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use codec::{Moment, UndecodedMedia};
use metadata::limits::{JSON_BYTES_MAX, XMP_BYTES_MAX};
use metadata::{Unreadable, Words};
use parking_lot::Mutex;

use crate::{LIBRARY_WARNING, library_around};

use apple_lists::AppleLists;
pub use apple_lists::lacks_apple_list;
pub use archives::{Archives, Batch, archives_at};
pub(crate) use exports::{NOT_OF_PHOTOS, is_other_google_service};
pub use exports::{Withheld, is_in_export};
use exports::{is_google_photos, letters, name_of};
use folders::{ByFolder, Folders};
pub use folders::{SentFolders, Surroundings};
use namesakes::{Claim, names_ending};
pub use rules::FileWords;
use rules::{OfExport, OfSidecars, stated_date};
use sidecar_files::{GoogleSidecars, caseless, is_of_another};

/// Why a photo of Google's export is not added.
pub(crate) const WITHHELD: &str = "in Google's trash or Locked Folder";
/// So much of a text, in bytes, and of a list is kept until the import ends: enough for the command to see that it is past its limit.
const KEPT_BYTES_MAX: usize = 4 * crdt::limits::WORDS_BYTES_MAX + 8;
const KEPT_ITEMS_MAX: usize = 1_000;

/// What was read during an import.
#[derive(Default)]
pub struct FoundWords {
    /// A file of which nothing is said may be missing.
    pub files: BTreeMap<PathBuf, FileWords>,
    /// The sidecars that belong to one of the files.
    pub sidecars: BTreeSet<PathBuf>,
    /// The files and sidecars whose words cannot be read, and why.
    pub unreadable: BTreeMap<PathBuf, String>,
    /// By the files' paths.
    claims: BTreeMap<PathBuf, Claim>,
}

impl FoundWords {
    /// A file's words, however its claim is settled.
    fn either_way(&mut self, path: &Path) -> impl Iterator<Item = &mut FileWords> {
        self.files.get_mut(path).into_iter().chain(self.claims.get_mut(path).map(|it| &mut it.otherwise))
    }
}

/// Reads the words of the files of one import.
#[derive(Default)]
pub struct WordsReader {
    folders: Folders,
    apple_lists: AppleLists,
    google_sidecars: GoogleSidecars,
    album_titles: ByFolder<Option<String>>,
    libraries: ByFolder<Option<PathBuf>>,
    found: Mutex<FoundWords>,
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
        let mut found = std::mem::take(&mut *self.found.lock());
        found.sidecars.extend(self.apple_lists.take_paths());
        found
    }

    /// See [`FileWords::date_entry`].
    pub(crate) fn date_entry(&self, path: &Path, changed: Option<Moment>) -> Option<Moment> {
        self.found.lock().files.entry(path.to_owned()).or_default().date_entry(path, changed)
    }

    /// See [`FileWords::own_date`].
    pub(crate) fn own_date(&self, path: &Path, decoded: Option<Moment>) -> Option<Moment> {
        self.found.lock().files.get(path).unwrap_or(&FileWords::default()).own_date(decoded)
    }

    /// Whether a sidecar gives the file a place.
    pub(crate) fn tells_place(&self, path: &Path) -> bool {
        self.found.lock().either_way(path).any(|told| told.place.is_some())
    }

    /// See [`FileWords::compare_place`].
    pub(crate) fn compare_place(&self, path: &Path, own: (f64, f64)) {
        self.found.lock().either_way(path).for_each(|told| told.compare_place(own));
    }

    pub(crate) fn forget_place(&self, path: &Path) {
        self.found.lock().either_way(path).for_each(|told| told.place = None);
    }

    /// Why a file is not for others to see. The file itself need not be there. It blocks.
    pub fn withheld(&self, path: &Path) -> Option<Withheld> {
        self.read_export(&self.folders.origin(path)).err()
    }

    /// What Google's or Apple's export says of a file.
    fn read_export(&self, origin: &Path) -> Result<OfExport, Withheld> {
        let mut told = OfExport::default();
        let Some((folder, name)) = origin.parent().zip(origin.file_name()) else { return Ok(told) };
        // A search has left such folders out already. A browser sends all that was dropped, with paths that begin there.
        if self.folders.are_sent() && folder.ancestors().any(is_other_google_service) {
            return Err(Withheld::NotOfPhotos);
        }

        let read_title = |json: &Path| {
            let bytes = self.folders.read(json, JSON_BYTES_MAX + 1).ok()?;
            metadata::read_google(&bytes).ok()?.about.filter(|title| title.len() <= KEPT_BYTES_MAX)
        };
        let parts = self.folders.in_all_parts(folder);
        if let Some(sidecar) = self.google_sidecars.find(&parts, name, read_title) {
            told.google = self.read_sidecar(&sidecar, |bytes| {
                if let Some(mut words) = metadata::read_immich_go(bytes) {
                    if words.taken.take().is_some() {
                        self.note_unreadable(&sidecar, "its date cannot be read");
                    }
                    told.is_of_immich = true;
                    return Ok(words);
                }
                told.is_dated_by_upload = metadata::is_dated_by_upload(bytes);
                metadata::read_google(bytes)
            });
            if told.google.is_withheld {
                return Err(if told.is_of_immich { Withheld::AtImmich } else { Withheld::AtGoogle });
            }
            if told.google.about.take().is_some_and(|title| is_of_another(&sidecar, &title)) {
                self.note_unreadable(&sidecar, "its title is that of another photo");
                told.google = Words::default();
            }
        }
        if let Some(withheld) = Withheld::by_folder(folder) {
            return Err(withheld);
        }
        if let Some(row) = self.apple_lists.row(&self.folders, folder, name)? {
            told.icloud.rating = row.is_favourite.then_some(5.0);
            told.icloud.taken_utc =
                row.taken_utc.map_err(|why| self.note_unreadable(origin, why)).unwrap_or_default();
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
                self.found.lock().sidecars.insert(path);
                title
            })
        };
        let parts = self.folders.in_all_parts(folder);
        // The file is named in the account's language. Those of photos have two endings.
        let files = parts.iter().flat_map(|part| part.sidecars_ending(".json"));
        let title = files.filter(|path| name_of(path).matches('.').count() == 1).find_map(title_in);
        title.or_else(|| folder.file_name().filter(|_| is_googles).map(node::images::name_text::name_as_text))
    }

    /// The album at Google that a file is in. For a file that was read, it does not block.
    pub fn google_album(&self, path: &Path) -> Option<String> {
        let origin = self.folders.origin(path);
        let folder = origin.parent()?;
        self.album_titles.get_or(folder, || self.album_title(folder))
    }

    /// The library of another program in which a file lies. For a file that was read, it does not block.
    pub fn library_of(&self, path: &Path) -> Option<PathBuf> {
        let origin = self.folders.origin(path);
        let folder = origin.parent()?;

        self.libraries.get_or(folder, || {
            // The user may have named a link that leads into a library.
            let target = (!self.folders.are_sent()).then(|| folder.canonicalize().ok()).flatten();
            let library = library_around(folder).or_else(|| library_around(target.as_ref()?))?;
            self.note_unreadable(library, LIBRARY_WARNING);
            Some(library.to_owned())
        })
    }

    /// Reads the words of a file, and keeps them. It blocks.
    pub fn read(&self, path: &Path) -> Result<(), Withheld> {
        let origin = self.folders.origin(path);
        let Some((folder, name)) = origin.parent().zip(origin.file_name()) else { return Ok(()) };
        let of_export = self.read_export(&origin)?;
        self.google_album(path);
        self.library_of(path);
        // Opening a pipe would wait for its writer.
        let Some(file) = path.is_file().then(|| File::open(path).ok()).flatten() else { return Ok(()) };
        let embedded = metadata::read_embedded(file);
        if let Some(why) = &embedded.unreadable {
            self.note_unreadable(path, why);
        }
        let parts = self.folders.in_all_parts(folder);
        let mut in_parts = parts.iter().map(|part| (part.folder(), part.xmp_sidecars(name)));
        let (folder, sidecars) =
            in_parts.find(|(_, found)| !found.is_empty()).unwrap_or((folder, Vec::new()));
        let weigh = |said: OfSidecars| {
            let media = || UndecodedMedia::sniff(&decoder::explain::read_head(path).unwrap_or_default());
            let is_film = said.words.taken.is_some() && media().is_some_and(UndecodedMedia::is_film);
            FileWords::weigh(&origin, said, &of_export, &embedded, is_film)
        };
        let moi = parts.iter().find_map(|part| part.camcorder_sidecar(name));
        let mut said =
            OfSidecars { other_date: moi.and_then(|moi| self.read_moi(&moi)), ..OfSidecars::default() };
        for found in sidecars {
            let sidecar = folder.join(found.name);
            let mut more = self.read_xmp(&sidecar);
            let is_named = more.words.about.as_deref().and_then(|about| names_ending(about, &origin));
            // A JPEG that was made of a RAW is upright, whatever the RAW needs.
            let may_be_of_another = found.is_short && !is_named.unwrap_or(!found.is_shared);
            more.words.orientation.take_if(|_| may_be_of_another);
            let is_in_doubt = (found.is_shared || may_be_of_another) && said.words.exported.is_none();
            let mut otherwise = said.clone();
            said = said.or(more);
            if is_in_doubt {
                if is_named == Some(false) {
                    std::mem::swap(&mut said, &mut otherwise);
                }
                let claim = Claim { sidecar, is_named, otherwise: weigh(otherwise) };
                self.found.lock().claims.insert(path.to_owned(), claim);
            }
        }
        let told = weigh(said);
        if told != FileWords::default() {
            self.found.lock().files.insert(path.to_owned(), told);
        }
        Ok(())
    }

    fn read_moi(&self, path: &Path) -> Option<Moment> {
        self.found.lock().sidecars.insert(path.to_owned());
        let head = self.folders.read(path, camcorder::HEAD_BYTES).unwrap_or_default();
        let date = camcorder::date_in_moi(&head);
        if date.is_none() {
            self.note_unreadable(path, "its date cannot be read");
        }
        date
    }

    fn read_xmp(&self, path: &Path) -> OfSidecars {
        let mut other_date = None;
        let mut words = self.read_sidecar(path, |bytes| {
            metadata::read_xmp(bytes).inspect(|_| other_date = codec::capture_time_in_xmp(bytes))
        });
        let bad_date = words.taken.take_if(|text| stated_date(text).is_none());
        // Programs write zeros for a date that they do not know.
        if bad_date.is_some_and(|text| !text.starts_with("0000")) {
            self.note_unreadable(path, "its date cannot be read");
        }
        OfSidecars { words, other_date }
    }

    /// One that cannot be read is noted, and has no words.
    fn read_sidecar(&self, path: &Path, parse: impl FnOnce(&[u8]) -> Result<Words, Unreadable>) -> Words {
        self.found.lock().sidecars.insert(path.to_owned());
        let words = match self.folders.read(path, XMP_BYTES_MAX + 1) {
            Ok(bytes) if bytes.trim_ascii().iter().all(|byte| *byte == 0) => Err("it is empty".to_owned()),
            Ok(bytes) => parse(&bytes).map_err(|why| why.to_string()).inspect(|words| {
                if words.has_bad_position {
                    self.note_unreadable(path, "its place cannot be read");
                } else if metadata::is_encoding_guessed(&bytes) {
                    self.note_unreadable(
                        path,
                        "it is not UTF-8, so letters beyond Windows-1252 came garbled",
                    );
                }
            }),
            Err(error) => Err(format!("it cannot be read: {error}")),
        };
        words.map_err(|why| self.note_unreadable(path, why)).unwrap_or_default()
    }

    fn note_unreadable(&self, path: &Path, why: impl ToString) {
        self.found.lock().unreadable.insert(path.to_owned(), why.to_string());
    }
}
