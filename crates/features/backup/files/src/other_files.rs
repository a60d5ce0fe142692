//! The files of a home besides its database, account and images: links, what phones have sent, what is set aside, and anything else.
//!
//! Their names may not suit the backup's disk. So the backup names each by a number or a hash, and a list has their paths.

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::UNIX_EPOCH;

use crdt::id::BlobHash;
use node::loading::restored::RESTORED_RECORD;
use platform::names::Style;
use serde::{Deserialize, Serialize};
use store::Home;
use store::backup::{Backup, BackupError, FileState, NewBackup, OnProgress};

use crate::LackingImage;
use crate::contents::{GALLERY, Kind, kind_of};

/// The list, in a state of the backup.
const LIST: &str = "files.json";
/// How far an entry of a damaged list is read. It is more than the longest path takes.
const ENTRY_BYTES_MAX: usize = 8192;

#[derive(Serialize, Deserialize)]
struct ListedFile {
    /// From the home, with `/` between its parts.
    path: String,
    #[serde(flatten)]
    stored: Stored,
}

#[derive(Clone, Copy, Serialize, Deserialize)]
#[serde(untagged)]
enum Stored {
    /// In the state, as `file-NUMBER`.
    Record { number: usize },
    /// Among the blobs. The time is in nanoseconds since 1970.
    Content { hash: BlobHash, bytes: u64, modified: Option<u64> },
}

/// Adds those files to a backup.
pub(super) struct OtherFiles {
    home: PathBuf,
    verify: bool,
    earlier: BTreeMap<String, Stored>,
    listed: Vec<ListedFile>,
    pub not_taken: Vec<LackingImage>,
    /// How many were damaged in the backup.
    pub damaged: u64,
    pub is_stopped: bool,
}

impl OtherFiles {
    pub(crate) fn new(backup: &NewBackup, home: &Home, verify: bool) -> Self {
        let earlier =
            backup.read_earlier(LIST).and_then(|json| serde_json::from_slice::<Vec<ListedFile>>(&json).ok());

        OtherFiles {
            home: home.real_path(),
            verify,
            earlier: earlier.into_iter().flatten().map(|file| (file.path, file.stored)).collect(),
            listed: Vec::new(),
            not_taken: Vec::new(),
            damaged: 0,
            is_stopped: false,
        }
    }

    /// Comes before the database is copied. Files move from here into albums, so one that moves meanwhile is in either place.
    pub(crate) fn add_gallery(
        &mut self,
        backup: &mut NewBackup,
        progress: OnProgress<'_>,
    ) -> Result<(), BackupError> {
        self.add_all(backup, vec![GALLERY.to_owned()], progress)
    }

    /// Comes after the images, since files move from albums to where they are set aside. It also writes the list.
    pub(crate) fn add_rest(
        &mut self,
        backup: &mut NewBackup,
        progress: OnProgress<'_>,
    ) -> Result<(), BackupError> {
        let mut paths =
            self.paths_in("").map_err(|source| BackupError::Io { path: self.home.clone(), source })?;
        paths.retain(|path| path != GALLERY);
        self.add_all(backup, paths, progress)?;

        backup
            .add_text(LIST, &serde_json::to_string_pretty(&self.listed).expect("plain data has a JSON text"))
    }

    fn add_all(
        &mut self,
        backup: &mut NewBackup,
        mut paths: Vec<String>,
        progress: OnProgress<'_>,
    ) -> Result<(), BackupError> {
        while let Some(path) = paths.pop().filter(|_| !self.is_stopped) {
            if matches!(kind_of(&path), Kind::TakenElsewhere | Kind::Cache) {
                continue;
            }

            let added = match fs::symlink_metadata(self.home.join(&path)) {
                Ok(about) if about.is_dir() => {
                    self.paths_in(&format!("{path}/")).map(|inner| paths.extend(inner))
                }
                Ok(about) if about.is_file() => self.add_file(backup, &path, &about, progress)?,
                Ok(about) if about.is_symlink() => Err(io::Error::other("a symbolic link")),
                // Sockets and pipes hold nothing.
                other => other.map(drop),
            };

            // The node is running, so a file may be gone by now.
            if let Some(error) = added.err().filter(|error| error.kind() != ErrorKind::NotFound) {
                self.note_not_taken(path, error.to_string());
            }
        }
        Ok(())
    }

    /// `folder` is empty, or ends with a slash.
    fn paths_in(&mut self, folder: &str) -> io::Result<Vec<String>> {
        let mut paths = Vec::new();
        for entry in fs::read_dir(self.home.join(folder))? {
            match entry?.file_name().into_string() {
                Ok(name) => paths.push(format!("{folder}{name}")),
                Err(name) => self.note_not_taken(
                    format!("{folder}{}", name.display()),
                    "the name is not Unicode".to_owned(),
                ),
            }
        }
        Ok(paths)
    }

    fn note_not_taken(&mut self, path: String, why: String) {
        // What an earlier backup has of it can still be restored.
        let folder = format!("{path}/");
        let inside = self.earlier.range(folder.clone()..).take_while(|(inner, _)| inner.starts_with(&folder));
        for (path, stored) in inside.chain(self.earlier.get_key_value(&path)) {
            if matches!(stored, Stored::Content { .. }) {
                self.listed.push(ListedFile { path: path.clone(), stored: *stored });
            }
        }

        self.not_taken.push(LackingImage {
            album: "the home".to_owned(),
            name: path,
            hash: String::new(),
            why,
        });
    }

    /// The inner error concerns only this file.
    fn add_file(
        &mut self,
        backup: &mut NewBackup,
        path: &str,
        about: &fs::Metadata,
        progress: OnProgress<'_>,
    ) -> Result<io::Result<()>, BackupError> {
        let from = self.home.join(path);

        let stored = if kind_of(path) == Kind::Record {
            let number = self.listed.len();
            match backup.add_file(&format!("file-{number}"), &from) {
                Err(BackupError::Io { path, source }) if path == from => Err(source),
                added => Ok(added?.then_some(Stored::Record { number })),
            }
        } else {
            self.add_content(backup, path, about, progress)?
        };

        Ok(stored.map(|stored| {
            self.listed.extend(stored.map(|stored| ListedFile { path: path.to_owned(), stored }))
        }))
    }

    /// `None` if the user has stopped the backup.
    fn add_content(
        &mut self,
        backup: &NewBackup,
        path: &str,
        about: &fs::Metadata,
        progress: OnProgress<'_>,
    ) -> Result<io::Result<Option<Stored>>, BackupError> {
        let bytes = about.len();
        let since_1970 = about.modified().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
        let modified = since_1970.map(|time| time.as_nanos() as u64);

        if let Some(&Stored::Content { hash, modified: earlier_time @ Some(_), .. }) = self.earlier.get(path)
            && earlier_time == modified
        {
            if self.verify {
                self.damaged += backup.verify_blobs(&[hash.0], progress)?.unwrap_or(0);
            }
            if fs::metadata(backup.path_of_blob(&hash.0)).is_ok_and(|copy| copy.len() == bytes) {
                return Ok(Ok(Some(Stored::Content { hash, bytes, modified })));
            }
        }

        let added = backup.add_by_content(&self.home.join(path), progress)?;
        self.is_stopped = added.is_none();
        Ok(added
            .transpose()
            .map(|hash| hash.map(|hash| Stored::Content { hash: BlobHash(hash), bytes, modified })))
    }
}

/// Restores those files, and adds the paths of damaged ones to `damaged`. Returns false if it was stopped.
pub(super) fn restore(
    backup: &Backup,
    home: &Home,
    damaged: &mut Vec<String>,
    progress: OnProgress<'_>,
) -> Result<bool, BackupError> {
    let files = read_list(backup).unwrap_or_else(|| {
        damaged.push(LIST.to_owned());
        salvage(backup)
    });
    let size_of = |file: &ListedFile| if let Stored::Content { bytes, .. } = file.stored { bytes } else { 0 };
    let total = files.iter().map(size_of).fold(0, u64::saturating_add);

    let record = home.path().join(GALLERY).join(RESTORED_RECORD);
    if files.iter().any(|file| matches!(file.stored, Stored::Record { .. })) {
        make_folders_for(&record, home)?;
        let made = platform::private::file().create(true).truncate(true).open(&record);
        made.map_err(|source| BackupError::Io { path: record.clone(), source })?;
    }

    let mut done = 0_u64;
    for file in files {
        let dest = if file.path == "gallery/record.json" {
            Some(record.clone())
        } else {
            place_in(home, &file.path)
        };
        let Some(dest) = dest else {
            damaged.push(file.path);
            continue;
        };

        make_folders_for(&dest, home)?;
        let state = match file.stored {
            Stored::Record { number } => backup.restore_file(&format!("file-{number}"), &dest)?,
            Stored::Content { hash, .. } => backup.restore_by_content(&hash.0, home, &dest)?,
        };

        done = done.saturating_add(size_of(&file));
        if state != FileState::Good {
            damaged.push(file.path);
        }
        if !progress(done, total) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// The paths of those files that a restore would not bring. `is_whole` reads a blob. It writes nothing.
pub(super) fn damaged_in(backup: &Backup, is_whole: &mut dyn FnMut(&store::Hash) -> bool) -> Vec<String> {
    if backup.check_file(LIST) == FileState::Absent {
        return Vec::new();
    }

    let json = fs::read(backup.state_folder().join(LIST)).unwrap_or_default();
    let Ok(mut files) = serde_json::from_slice::<Vec<ListedFile>>(&json) else {
        return vec![LIST.to_owned()];
    };

    files.retain(|file| match file.stored {
        Stored::Record { number } => backup.check_file(&format!("file-{number}")) != FileState::Good,
        Stored::Content { hash, .. } => !is_whole(&hash.0),
    });
    files.into_iter().map(|file| file.path).collect()
}

/// How many of the files that were set aside, or that phones had sent, a home does not have. Blocks.
pub(super) fn count_lacking(backup: &Backup, home: &Home) -> u64 {
    let files = salvage(backup);
    let is_photo = |file: &&ListedFile| file.path.starts_with("set-aside/") || file.path.starts_with(GALLERY);
    let is_lacking = |file: &&ListedFile| !place_in(home, &file.path).is_some_and(|path| path.exists());

    files.iter().filter(is_photo).filter(is_lacking).count() as u64
}

/// `None` if the list is damaged. A backup of an earlier release has none.
fn read_list(backup: &Backup) -> Option<Vec<ListedFile>> {
    match backup.check_file(LIST) {
        FileState::Absent => Some(Vec::new()),
        FileState::Good => serde_json::from_slice(&fs::read(backup.state_folder().join(LIST)).ok()?).ok(),
        FileState::Damaged => None,
    }
}

/// The entries that can still be read in a damaged list, since they may name last copies. Their hashes vouch for their content.
/// Records are left out: one under a wrong path could give a link the keys of another.
fn salvage(backup: &Backup) -> Vec<ListedFile> {
    #[derive(Deserialize)]
    struct Entry {
        path: String,
        hash: BlobHash,
    }

    let list = fs::read(backup.state_folder().join(LIST)).unwrap_or_default();
    let starts = list.iter().enumerate().filter(|(_, byte)| **byte == b'{');
    let entries = starts.filter_map(|(start, _)| {
        let text = &list[start..list.len().min(start + ENTRY_BYTES_MAX)];
        Entry::deserialize(&mut serde_json::Deserializer::from_slice(text)).ok()
    });

    entries
        .filter(|entry| kind_of(&entry.path) == Kind::Content)
        .map(|Entry { path, hash }| ListedFile {
            path,
            stored: Stored::Content { hash, bytes: 0, modified: None },
        })
        .collect()
}

/// `None` for a path that no backup lists, such as one that leads out of the home.
fn place_in(home: &Home, path: &str) -> Option<PathBuf> {
    let is_plain = path.split('/').all(|part| !matches!(part, "" | "." | ".."));
    let is_listable = is_plain && matches!(kind_of(path), Kind::Record | Kind::Content);

    // The backup may come from a system that allows other names.
    let inner: PathBuf = path.split('/').map(|part| Style::HERE.file_name(part)).collect();
    is_listable.then(|| home.path().join(inner))
}

fn make_folders_for(file: &Path, home: &Home) -> Result<(), BackupError> {
    let Some(folder) = file.parent().filter(|folder| !folder.is_dir()) else { return Ok(()) };

    let make = || {
        platform::private::folder().recursive(true).create(folder)?;
        folder
            .ancestors()
            .take_while(|outer| outer.starts_with(home.path()))
            .try_for_each(store::sync_user_dir)
    };
    make().map_err(|source| BackupError::Io { path: folder.to_owned(), source })
}
