//! A connection's own files and folders. What its client has put there stays listed, with its size, time and ETag, until that
//! client changes it. The bytes stay only until the album has them (`queue`).

mod earlier;
mod folder;
mod kept;
mod ledger;
mod queue;
mod sides;
mod state;
mod viewing;

use std::fs::File;
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use axum::http::StatusCode;
use parking_lot::Mutex;
use platform::names::Style;
use platform::{disk, private};

pub use self::earlier::{EarlierFile, Overwritten};
pub use self::folder::{RefusedFile, Summary, TreeFolder};
pub use self::kept::KeptFile;
use self::ledger::Ledger;
pub use self::queue::{Batch, Fate, StagedFile};
use self::state::{Change, Entry, State, Upload};
use crate::incoming::Received;
use crate::limits::{OTHER_BYTES_MAX, TRANSFERS_MAX};
use crate::request::{Claims, Depth};
use crate::{Refusal, Resource, Result, Source, chunks, clock_seconds};

const FILES: &str = "files";
const CHUNKS: &str = "chunks";
const TEMPORARY: &str = "tmp";
/// How much of a name's end is kept behind the number of its file, in bytes.
const KEPT_NAME_BYTES: usize = 200;

/// An open tree. Only one process has it at a time. Its methods may block.
pub struct Tree {
    folder: TreeFolder,
    picture_endings: &'static [&'static str],
    stored: Mutex<Stored>,
    /// As it is, and as it was written last.
    summaries: Mutex<(Summary, Summary)>,
    next_upload: AtomicU64,
    is_lost: bool,
    pub(crate) id_ending: Option<Arc<str>>,
    /// New in each process. When it changes, Nextcloud's sync client sends again what is missing here instead of deleting it. That
    /// covers a disk that was set back to a snapshot while no process ran, which cannot be noticed.
    pub(crate) fingerprint: u64,
    _lock: File,
}

struct Stored {
    state: State,
    ledger: Ledger,
}

/// How a tree stood when it was closed. It must be kept in memory only, where a disk that is set back does not reach it.
#[derive(Debug, Clone, Copy)]
pub struct Closing {
    fingerprint: u64,
    serial: u64,
}

/// What a request has put at a path.
pub(crate) struct Placed {
    pub resource: Resource,
    pub is_new: bool,
}

/// Clients state 0 or 1 for a time that they do not know, and file systems 1980. A phone's clock may be a time zone ahead.
fn is_plausible(seconds: u64) -> bool {
    const YEAR_1981: u64 = 347_155_200;
    (YEAR_1981..=clock_seconds() + 24 * 60 * 60).contains(&seconds)
}

/// A client's name as one that this disk and an album take.
fn disk_name(name: &str) -> String {
    Style::HERE.file_name(&name.replace('\\', "_"))
}

impl Tree {
    /// `picture_endings` are those of photos and films, in small letters. Errors: `WouldBlock` if it is open elsewhere.
    pub fn open(folder: TreeFolder, picture_endings: &'static [&'static str]) -> io::Result<Tree> {
        folder.make_folders()?;
        let lock_file = private::file().create(true).truncate(false).open(folder.0.join("lock"))?;
        lock_file.try_lock()?;
        platform::scratch::remove_folder(folder.0.join(TEMPORARY))?;
        folder.make_folders()?;
        chunks::delete_old(&folder.0.join(CHUNKS), TRANSFERS_MAX);
        let (summary, files) = (folder.summary(), folder.numbered_files()?);
        let (ledger, mut state) = Ledger::open(&folder.0, summary.serial)?;
        state.read_sides(&folder);
        let last_upload = files.iter().map(|(number, _)| number).chain(state.uploads.keys()).max();
        let tree = Tree {
            folder,
            picture_endings,
            next_upload: AtomicU64::new(last_upload.map_or(1, |last| last + 1)),
            is_lost: state.is_lost,
            id_ending: state.id_ending.as_deref().map(Arc::from),
            stored: Mutex::new(Stored { state, ledger }),
            summaries: Mutex::new((summary.clone(), summary)),
            fingerprint: rand::random(),
            _lock: lock_file,
        };
        // On a full disk the tree can still be listed, and this is done at the next opening.
        let _ = tree.reconcile(files);
        Ok(tree)
    }

    /// What [`Tree::resume`] needs when the tree is opened the next time.
    pub fn closing(&self) -> Closing {
        Closing { fingerprint: self.fingerprint, serial: self.serial() }
    }

    /// Tells clients that nothing was lost since `closing`, if that is so.
    pub fn resume(&mut self, closing: Closing) {
        if closing.serial == self.serial() {
            self.fingerprint = closing.fingerprint;
        }
    }

    /// Whether it may lack what its client has sent. Then it answers nothing, and only hands over the files that wait.
    pub fn is_lost(&self) -> bool {
        self.is_lost
    }

    /// Makes the ledger agree with the files that are there.
    fn reconcile(&self, files: Vec<(u64, String)>) -> Result<()> {
        let mut stored = self.stored.lock();
        let mut missing = stored.state.on_disk.clone();
        for (number, file_name) in files {
            if stored.state.uploads.get(&number).is_some_and(|upload| upload.file_name == file_name) {
                missing.remove(&number);
                continue;
            }
            let (old, path) =
                (self.folder.files().join(&file_name), file_name.split_once(' ').unwrap_or_default().1);
            let ((number, file_name), size) = (self.new_file_name(path), old.metadata()?.len());
            disk::rename(&old, self.folder.files().join(&file_name))?;
            let upload = Box::new(Upload { path: path.to_owned(), file_name, size, ..Upload::default() });
            self.commit(&mut stored, Change::Found { number, upload })?;
        }
        if missing.is_empty() {
            return Ok(());
        }
        self.commit(&mut stored, Change::Settle(missing.into_iter().map(|it| (it, Fate::Removed)).collect()))
    }

    fn new_file_name(&self, name: &str) -> (u64, String) {
        let (number, name) = (self.next_upload.fetch_add(1, Ordering::Relaxed), disk_name(name));
        (
            number,
            format!(
                "{number} {}",
                &name[name.ceil_char_boundary(name.len().saturating_sub(KEPT_NAME_BYTES))..]
            ),
        )
    }

    fn commit(&self, Stored { state, ledger }: &mut Stored, change: Change) -> Result<()> {
        state.check(&change)?;
        ledger.append(state, &change)?;
        for (name, permit) in state.apply(change) {
            let _ = permit.remove_file(self.folder.files().join(name));
        }
        Ok(())
    }

    pub(crate) fn temporary(&self) -> PathBuf {
        self.folder.0.join(TEMPORARY)
    }

    pub(crate) fn transfers(&self) -> PathBuf {
        self.folder.0.join(CHUNKS)
    }

    fn resource(&self, state: &State, name: &str, entry: &Entry) -> Resource {
        let upload = entry.upload.and_then(|number| state.uploads.get(&number));
        Resource {
            name: name.to_owned(),
            number: entry.number.max(1),
            id_ending: self.id_ending.clone(),
            sides: upload.and_then(Upload::known_sides),
            has_preview: upload.is_some_and(Upload::has_preview),
            album_hash: upload.and_then(Upload::album_hash).cloned(),
            size: entry.size,
            modified: entry.modified,
            created: upload.and_then(|upload| upload.created),
            tag: upload
                .map_or_else(|| format!("{:012x}", entry.version), |it| it.hash.chars().take(32).collect()),
            checksum: upload.and_then(|upload| upload.checksum.clone()),
            source: upload.map(|upload| match &upload.fate {
                Some(Fate::Added(hash)) if *hash == upload.hash => Source::Added(hash.clone()),
                Some(Fate::Added(_)) => Source::Gone,
                // It may have been moved to another album before it came, or restored since.
                Some(Fate::Removed) => Source::Added(upload.hash.clone()),
                _ => Source::Disk(self.folder.files().join(&upload.file_name)),
            }),
        }
    }

    fn find(&self, state: &State, path: &[String]) -> Result<Resource> {
        let entry = state.get(path).ok_or_else(Refusal::not_found)?;
        Ok(self.resource(state, path.last().map_or("", String::as_str), entry))
    }

    /// What is at a path, followed by what is in it.
    pub(crate) fn list(&self, path: &[String], depth: Depth) -> Result<Vec<Resource>> {
        let state = &self.stored.lock().state;
        let children =
            state.get(path).filter(|_| depth == Depth::One).into_iter().flat_map(|entry| &entry.children);
        let children = children.map(|(name, entry)| self.resource(state, name, entry));
        Ok([self.find(state, path)?].into_iter().chain(children).collect())
    }

    fn check_conditions(&self, state: &State, path: &[String], claims: &Claims) -> Result<()> {
        let old = self.find(state, path).ok();
        let matches = |tags: &String| old.as_ref().is_some_and(|old| tags == "*" || tags.contains(&old.tag));
        match (claims.may_replace || old.is_none()) && claims.if_match.as_ref().is_none_or(matches) {
            true => Ok(()),
            false => {
                Err(Refusal::new(StatusCode::PRECONDITION_FAILED, "another file is there than was expected"))
            }
        }
    }

    fn check_kind(&self, state: &State, path: &str, size: u64) -> Result<()> {
        let is_picture = |path: &str| {
            let name = path.rsplit('/').next().unwrap_or_default().to_ascii_lowercase();
            name.split('.').skip(1).any(|ending| self.picture_endings.contains(&ending))
        };
        let others = state.on_disk().filter(|(_, upload)| !is_picture(&upload.path));
        if is_picture(path)
            || others.fold(size, |sum, (_, upload)| sum.saturating_add(upload.size)) <= OTHER_BYTES_MAX
        {
            return Ok(());
        }
        let why = format!(
            "it is not a photo or video, and only {} GiB of other files are kept",
            OTHER_BYTES_MAX >> 30
        );
        Err(Refusal::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, why))
    }

    /// Refuses a file before its bytes come, if that can be told. Makes its folders if the client asks for that.
    pub(crate) fn prepare(&self, path: &[String], claims: &Claims) -> Result<()> {
        let mut stored = self.stored.lock();
        for parent in (1..path.len()).map(|len| &path[..len]).filter(|_| claims.makes_parents) {
            if stored.state.get(parent).is_none() {
                self.commit(
                    &mut stored,
                    Change::Folder { path: parent.to_vec(), modified: clock_seconds() },
                )?;
            }
        }
        stored.state.check_file(path)?;
        self.check_conditions(&stored.state, path, claims)?;
        self.check_kind(&stored.state, &path.join("/"), claims.size.unwrap_or(0))
    }

    /// When this returns, the file and its entry are durable.
    pub(crate) fn put(&self, path: &[String], claims: &Claims, received: Received) -> Result<Placed> {
        let Received { file, size, hash, checksum } = received;
        let (number, file_name) = self.new_file_name(path.last().map_or("", String::as_str));
        let on_disk = self.folder.files().join(&file_name);
        let made = claims.created.into_iter().chain(claims.modified).filter(|time| is_plausible(*time)).min();
        let upload = Upload {
            path: path.join("/"),
            file_name,
            size,
            hash,
            checksum,
            created: claims.created,
            made,
            ..Upload::default()
        };
        let store = || {
            disk::persist(file, &on_disk)?;
            disk::sync_folder(&self.folder.files())?;
            let mut stored = self.stored.lock();
            self.check_kind(&stored.state, &upload.path, size)?;
            let modified = claims.modified.unwrap_or_else(clock_seconds);
            let change = Change::File { path: path.to_vec(), modified, number, upload: Box::new(upload) };
            self.place(&mut stored, path, claims, change)
        };
        store().inspect_err(|_| drop(platform::scratch::remove_file(&on_disk)))
    }

    fn place(&self, stored: &mut Stored, path: &[String], claims: &Claims, change: Change) -> Result<Placed> {
        stored.state.check(&change)?;
        self.check_conditions(&stored.state, path, claims)?;
        let is_new = stored.state.get(path).is_none();
        self.commit(stored, change)?;
        Ok(Placed { resource: self.find(&stored.state, path)?, is_new })
    }

    pub(crate) fn make_folder(&self, path: &[String]) -> Result<Placed> {
        let change = Change::Folder { path: path.to_vec(), modified: clock_seconds() };
        self.place(&mut self.stored.lock(), path, &Claims::default(), change)
    }

    /// Copies to this depth, or moves if there is none.
    pub(crate) fn relocate(
        &self,
        from: Vec<String>,
        to: &[String],
        copy: Option<Depth>,
        claims: Claims,
    ) -> Result<Placed> {
        let mut stored = self.stored.lock();
        self.check_conditions(&stored.state, &from, &Claims { may_replace: true, ..claims.clone() })?;
        let change = match copy {
            Some(depth) => Change::Copy { from, to: to.to_vec(), is_deep: depth != Depth::Zero },
            None => Change::Move { from, to: to.to_vec() },
        };
        self.place(&mut stored, to, &Claims { if_match: None, ..claims }, change)
    }

    pub(crate) fn touch(&self, path: Vec<String>, modified: u64) -> Result<()> {
        self.commit(&mut self.stored.lock(), Change::Touch { path, modified })
    }

    pub(crate) fn delete(&self, path: Vec<String>, claims: &Claims) -> Result<()> {
        let mut stored = self.stored.lock();
        self.check_conditions(&stored.state, &path, claims)?;
        self.commit(&mut stored, Change::Delete { path })
    }

    /// Changes the summary in memory. It does not block.
    pub fn note(&self, change: impl FnOnce(&mut Summary)) {
        change(&mut self.summaries.lock().0);
    }

    /// Writes the summary if it has changed. Returns the number of files that wait for the album.
    pub fn publish(&self) -> u64 {
        let stored = self.stored.lock();
        let (mut summary, written) = self.summaries.lock().clone();
        let waiting = stored.state.on_disk().filter(|(_, upload)| upload.fate.is_none()).count() as u64;
        if stored.state.received > written.received {
            summary.last_file = Some(clock_seconds() * 1000);
        } else {
            summary.last_file = written.last_file;
        }
        let refused =
            stored.state.on_disk().filter(|(_, upload)| matches!(upload.fate, Some(Fate::Refused(_))));
        summary.kept_pictures = refused.count() as u64;
        (summary.serial, summary.received) = (stored.state.serial, stored.state.received);
        summary.kept = stored.state.on_disk.len() as u64 - waiting;
        summary.problem.take_if(|_| waiting == 0);
        if summary != written && self.folder.write_summary(&summary).is_ok() {
            self.summaries.lock().1 = summary;
        }
        waiting
    }
}
