//! Lists the folders of an import and reads their sidecars, whether these are on the disk, in an archive, or were sent by a browser.
//! Paths are those that people know: `takeout-1.zip/Takeout/a.jpg`.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use parking_lot::Mutex;
use serde::{Deserialize, Serialize};

use super::Archives;
use super::exports::{self, ExportFolder};
use super::sidecar_files::Listing;

/// What a browser tells of the folders that its files come from. The sender's paths are never looked up on this disk.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct SentFolders {
    /// For each received file, the sender's path.
    pub origins: BTreeMap<PathBuf, PathBuf>,
    /// For received films, a frame as a JPEG in base64.
    #[serde(default)]
    pub frames: BTreeMap<PathBuf, String>,
    /// The texts of sidecars, by the sender's paths.
    pub sidecars: BTreeMap<PathBuf, String>,
}

/// Where the sidecars of an import are, besides in its archives.
pub enum Surroundings {
    /// On the disk. These are the folders that the user has named.
    Disk(Vec<PathBuf>),
    Sent(SentFolders),
}

impl Default for Surroundings {
    fn default() -> Self {
        Surroundings::Disk(Vec::new())
    }
}

/// Keeps what was found out about each folder.
pub(super) struct ByFolder<T>(Mutex<BTreeMap<PathBuf, T>>);

impl<T> Default for ByFolder<T> {
    fn default() -> Self {
        ByFolder(Mutex::default())
    }
}

impl<T: Clone> ByFolder<T> {
    pub(super) fn get_or(&self, folder: &Path, find: impl FnOnce() -> T) -> T {
        self.0.lock().entry(folder.to_owned()).or_insert_with(find).clone()
    }
}

#[derive(Default)]
pub(super) struct Folders {
    archives: Arc<Archives>,
    surroundings: Surroundings,
    /// The folders of exports that are not on the disk.
    in_exports: BTreeMap<ExportFolder, Vec<PathBuf>>,
    listings: ByFolder<Arc<Listing>>,
    tops_near: ByFolder<Arc<[PathBuf]>>,
    in_all_parts: ByFolder<Arc<[Arc<Listing>]>>,
}

impl Folders {
    pub(super) fn new(archives: Arc<Archives>, surroundings: Surroundings) -> Folders {
        let sent = match &surroundings {
            Surroundings::Sent(sent) => sent.origins.values().chain(sent.sidecars.keys()).cloned().collect(),
            Surroundings::Disk(_) => Vec::new(),
        };
        let mut listings = BTreeMap::new();
        for path in archives.paths().chain(sent) {
            let Some((folder, name)) = path.parent().zip(path.file_name()) else { continue };
            listings.entry(folder.to_owned()).or_insert_with(|| Listing::empty(folder)).add(name);
        }
        let mut folders = Folders { archives, surroundings, ..Folders::default() };
        for (folder, listing) in listings {
            folders.listings.get_or(&folder, || Arc::new(listing));
            if let Some((_, in_export)) = ExportFolder::of(&folder) {
                folders.in_exports.entry(in_export).or_default().push(folder);
            }
        }
        folders
    }

    /// Where a file comes from that the import reads.
    pub(super) fn origin(&self, file: &Path) -> PathBuf {
        match (self.archives.origin(file), &self.surroundings) {
            (Some((archive, inside)), _) => archive.join(inside),
            (None, Surroundings::Sent(sent)) => {
                sent.origins.get(file).map_or(file, PathBuf::as_path).to_owned()
            }
            (None, Surroundings::Disk(_)) => file.to_owned(),
        }
    }

    pub(super) fn are_sent(&self) -> bool {
        matches!(self.surroundings, Surroundings::Sent(_))
    }

    /// A folder, and after it the same folder in the other parts of its export. Elsewhere the same path is that of other photos.
    pub(super) fn in_all_parts(&self, folder: &Path) -> Arc<[Arc<Listing>]> {
        self.in_all_parts.get_or(folder, || {
            let (mut all, mut seen) = (vec![folder.to_owned()], BTreeSet::new());
            if let Some((top, in_export)) = ExportFolder::of(folder) {
                all.extend(self.in_exports.get(&in_export).into_iter().flatten().cloned());
                if let Surroundings::Disk(named) = &self.surroundings {
                    let tops = self.tops_near.get_or(top, || exports::tops_near(top, named).into());
                    let is_same = |other: &PathBuf| {
                        ExportFolder::of(other).is_some_and(|(_, it)| it == in_export) && other.is_dir()
                    };
                    all.extend(tops.iter().map(|top| top.join(in_export.inside())).filter(is_same));
                }
            }
            all.iter().filter(|folder| seen.insert(*folder)).map(|folder| self.listing(folder)).collect()
        })
    }

    fn listing(&self, folder: &Path) -> Arc<Listing> {
        self.listings.get_or(folder, || match self.surroundings {
            Surroundings::Disk(_) => Arc::new(Listing::of_folder(folder)),
            Surroundings::Sent(_) => Arc::new(Listing::empty(folder)),
        })
    }

    /// The beginning of a sidecar.
    pub(super) fn read(&self, path: &Path, bytes_max: usize) -> io::Result<Vec<u8>> {
        self.archives.read_sidecar(path, bytes_max as u64).unwrap_or_else(|| {
            let mut bytes = Vec::new();
            match &self.surroundings {
                Surroundings::Sent(sent) => {
                    bytes.extend(sent.sidecars.get(path).map_or("", String::as_str).bytes().take(bytes_max))
                }
                // Opening a pipe would wait for its writer.
                Surroundings::Disk(_) if !path.is_file() => {}
                Surroundings::Disk(_) => {
                    _ = File::open(path)?.take(bytes_max as u64).read_to_end(&mut bytes)?
                }
            }
            Ok(bytes)
        })
    }
}
