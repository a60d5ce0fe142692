//! A folder of this machine: on a stick, on a network disk, or one that another program syncs. It may vanish or hang at any time,
//! and may have no links, owners or locks.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Read as _, Seek as _, SeekFrom, Write as _};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::time::Duration;

use messages::{Code, Failure};
use parking_lot::Mutex;
use platform::disk;
use tokio::sync::{Semaphore, oneshot};

use crate::silence::Progress;
use crate::{Bytes, Entry, FILES_MAX, Page, Part, Result};

/// The most calls at a time, with those that hang, that all folders beside each other share. Each folder has one more for itself,
/// because its neighbour may be another disk.
const SHARED_THREADS_MAX: usize = 16;
const PIECE_BYTES: usize = 1 << 20;
/// Files are written in the top folder under names that begin so, and then moved.
const UNFINISHED: &str = ".calotype-unfinished-";
/// A younger unfinished file may be one that another machine is writing.
const ABANDONED_AFTER: Duration = Duration::from_secs(24 * 3600);

/// Limits of threads, by path. Each lives as long as a store or a hanging call has it, so opening a folder again gives no more.
type Limits = Mutex<BTreeMap<PathBuf, Weak<Semaphore>>>;
static LIMITS_BY_FOLDER: Limits = Mutex::new(BTreeMap::new());
static LIMITS_BY_PARENT: Limits = Mutex::new(BTreeMap::new());

fn limit_for(limits: &Limits, path: &Path, threads: usize) -> Arc<Semaphore> {
    let mut limits = limits.lock();
    if let Some(limit) = limits.get(path).and_then(Weak::upgrade) {
        return limit;
    }

    limits.retain(|_, limit| limit.strong_count() > 0);
    let limit = Arc::new(Semaphore::new(threads));
    limits.insert(path.to_owned(), Arc::downgrade(&limit));
    limit
}

pub(crate) struct Folder {
    top: PathBuf,
    silence: Duration,
    own_thread: Arc<Semaphore>,
    shared_threads: Arc<Semaphore>,
    has_written: AtomicBool,
}

impl Folder {
    pub(crate) fn new(top: &Path, silence: Duration) -> Folder {
        Folder {
            top: top.to_owned(),
            silence,
            own_thread: limit_for(&LIMITS_BY_FOLDER, top, 1),
            shared_threads: limit_for(&LIMITS_BY_PARENT, top.parent().unwrap_or(top), SHARED_THREADS_MAX),
            has_written: AtomicBool::new(false),
        }
    }

    pub(crate) async fn create(&self) -> Result<()> {
        self.run("make", |top, _| make_folder(top)).await
    }

    pub(crate) async fn put(&self, name: &str, bytes: Bytes) -> Result<()> {
        self.make_file(name, move |path, progress| write(path, &bytes, progress)).await
    }

    /// A hard link takes no room. It is safe because files are replaced here, and never changed in place.
    pub(crate) async fn copy_from(&self, source: &Folder, name: &str) -> Result<()> {
        let from = source.top.join(name);
        let link_or_copy = move |to: &Path, progress: &Progress| {
            fs::hard_link(&from, to).or_else(|_| copy(&from, to, progress))
        };

        self.make_file(name, link_or_copy).await
    }

    /// Has `fill` make a file at a hidden path, and then gives it its name.
    async fn make_file(
        &self,
        name: &str,
        fill: impl FnOnce(&Path, &Progress) -> io::Result<()> + Send + 'static,
    ) -> Result<()> {
        let (name, is_first) = (name.to_owned(), !self.has_written.swap(true, Ordering::Relaxed));
        self.run("write to", move |top, progress| {
            if is_first {
                remove_abandoned(top);
            }
            for (slash, _) in name.match_indices('/') {
                make_folder(&top.join(&name[..slash]))?;
            }
            let (unfinished, path) =
                (top.join(format!("{UNFINISHED}{:016x}", rand::random::<u64>())), top.join(name));
            let written = fill(&unfinished, progress).and_then(|()| disk::rename(&unfinished, &path));

            // A rename onto another link to the same file succeeds, and leaves both names.
            if written.is_err() || unfinished.exists() {
                let _ = platform::scratch::remove_file(&unfinished);
            }
            written.and_then(|()| sync_name(&path))
        })
        .await
    }

    pub(crate) async fn read(&self, name: &str, part: Part) -> Result<Option<Bytes>> {
        let (path, (start, bytes)) = (self.top.join(name), part.start_and_bytes());
        self.run("read", move |top, progress| {
            let Some(mut file) = if_there(top, File::open(&path))? else {
                return if icloud_stub(&path).exists() { Err(ErrorKind::Deadlock.into()) } else { Ok(None) };
            };
            let length = file.metadata()?.len();
            let bytes = bytes.min(length.saturating_sub(start));
            file.seek(SeekFrom::Start(start.min(length)))?;
            let (mut rest, mut read) = (file.take(bytes), crate::buffer_for(bytes));
            while rest.by_ref().take(PIECE_BYTES as u64).read_to_end(&mut read)? > 0 {
                progress.report();
            }
            Ok(Some(read.into()))
        })
        .await
    }

    pub(crate) async fn list(&self, prefix: String) -> Result<Page> {
        self.run("read", move |top, progress| {
            let mut page = Page::default();
            for entry in if_there(top, fs::read_dir(top.join(&prefix)))?.into_iter().flatten() {
                progress.report();
                let entry = entry?;
                let Ok(name) = entry.file_name().into_string() else { continue };
                let Some(about) = if_there(top, entry.metadata())? else { continue };
                let modified = about.modified().ok();
                if let Some(name) = name.strip_prefix('.').and_then(|name| name.strip_suffix(".icloud")) {
                    page.add_file(Entry { name: format!("{prefix}{name}"), bytes: None, modified });
                } else if about.is_file() {
                    let name = format!("{prefix}{name}");
                    page.add_file(Entry { name, bytes: Some(about.len()), modified });
                } else if about.is_dir() && !["lost+found", "System Volume Information"].contains(&&*name) {
                    page.add_folder(&format!("{prefix}{name}"));
                }
                if page.files.len() > FILES_MAX {
                    break;
                }
            }
            Ok(page)
        })
        .await
    }

    #[allow(clippy::disallowed_methods, reason = "`Store` asks for the permit")]
    pub(crate) async fn delete(&self, name: &str) -> Result<()> {
        let path = self.top.join(name);
        self.run("delete in", move |top, _| {
            if_there(top, disk::remove_file(icloud_stub(&path)))?;
            if_there(top, disk::remove_file(&path))?.map_or(Ok(()), |()| sync_name(&path))
        })
        .await
    }

    /// Runs `work` on a thread of its own. One of tokio's that hangs would keep the program from ending.
    async fn run<T: Send + 'static>(
        &self,
        verb: &str,
        work: impl FnOnce(&Path, &Progress) -> io::Result<T> + Send + 'static,
    ) -> Result<T> {
        let progress = Progress::default();
        let done = async {
            let permit = tokio::select! {
                biased;
                permit = self.own_thread.clone().acquire_owned() => permit,
                permit = self.shared_threads.clone().acquire_owned() => permit,
            };
            let (top, progress, (sender, receiver)) =
                (self.top.clone(), progress.clone(), oneshot::channel());
            std::thread::Builder::new().name("folder".into()).spawn(move || {
                let _permit = permit;
                let _ = sender.send(work(&top, &progress));
            })?;
            receiver.await.map_err(io::Error::other)?
        };
        let result =
            progress.watch(self.silence, done).await.unwrap_or_else(|| Err(ErrorKind::TimedOut.into()));
        result.map_err(|error| self.failure(verb, &error))
    }

    fn failure(&self, verb: &str, error: &io::Error) -> Failure {
        let (said, connect) = (error.to_string(), "is its disk plugged in or mounted?");
        let (code, why, hint) = match error.kind() {
            ErrorKind::NotFound => (Code::Unreachable, "it, or a folder above it, is not there", connect),
            ErrorKind::TimedOut => (Code::Unreachable, "it does not answer", connect),
            // What macOS answers for a placeholder that this process may not have fetched.
            ErrorKind::Deadlock => (
                Code::Unreachable,
                "a file is only in the cloud",
                "have the program that syncs this folder keep it downloaded",
            ),
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded => {
                (Code::DiskFull, "its disk is full", "free some space there and try again")
            }
            ErrorKind::PermissionDenied | ErrorKind::ReadOnlyFilesystem => {
                (Code::Denied, &*said, "check its rights, and that its disk is not write-protected")
            }
            ErrorKind::AlreadyExists | ErrorKind::NotADirectory => {
                (Code::Usage, "there is a file where a folder is needed", "name another folder")
            }
            _ => (Code::Unreachable, &*said, connect),
        };
        Failure::new(code, format!("cannot {verb} the folder {}: {why}", self.top.display()), hint)
    }
}

/// `None` for something that is missing while the top folder is there.
fn if_there<T>(top: &Path, result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound && top.is_dir() => Ok(None),
        result => result.map(Some),
    }
}

/// What iCloud Drive leaves in place of a file that it has moved to the cloud.
fn icloud_stub(path: &Path) -> PathBuf {
    path.with_file_name(format!(".{}.icloud", path.file_name().unwrap_or_default().display()))
}

fn make_folder(path: &Path) -> io::Result<()> {
    match fs::create_dir(path) {
        Err(_) if path.is_dir() => Ok(()),
        made => made.and_then(|()| sync_name(path)),
    }
}

/// The file gets the usual rights, not private ones: other users and their programs read it.
fn write(path: &Path, bytes: &[u8], progress: &Progress) -> io::Result<()> {
    let mut file = File::create_new(path)?;
    for piece in bytes.chunks(PIECE_BYTES) {
        file.write_all(piece)?;
        progress.report();
    }
    disk::sync(&file)
}

/// `fs::copy` would report no progress, and sets rights, which some disks refuse.
fn copy(from: &Path, to: &Path, progress: &Progress) -> io::Result<()> {
    let source = File::open(from)?;
    let mut file = File::create_new(to)?;

    while io::copy(&mut (&source).take(PIECE_BYTES as u64), &mut file)? > 0 {
        progress.report();
    }
    disk::sync(&file)
}

/// Makes it durable that a name has come or gone. Network disks and FUSE may not offer that.
fn sync_name(path: &Path) -> io::Result<()> {
    match std::path::absolute(path)?.parent().map_or(Ok(()), disk::sync_folder) {
        Err(error) if matches!(error.kind(), ErrorKind::InvalidInput | ErrorKind::Unsupported) => Ok(()),
        synced => synced,
    }
}

/// Removes what a crash or a pulled stick has left.
fn remove_abandoned(top: &Path) {
    for entry in fs::read_dir(top).into_iter().flatten().map_while(io::Result::ok) {
        let age = || entry.metadata().ok()?.modified().ok()?.elapsed().ok();
        if entry.file_name().to_string_lossy().starts_with(UNFINISHED) && age() > Some(ABANDONED_AFTER) {
            let _ = platform::scratch::remove_file(entry.path());
        }
    }
}
