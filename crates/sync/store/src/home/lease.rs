//! The *lease*: a file that keeps a second computer out of a home on a shared disk. The home's lock cannot do that, since sshfs,
//! NFS with `nolock` and others show a lock only to the computer that took it. Two writers would overwrite each other's photos.
//!
//! Whoever has the lock creates the file `lease`, which fails if it exists, and removes it at the end. A process that finds the
//! file has to learn whether its *holder* still runs:
//!
//! 1. If the lock would have kept it out, the holder has ended ([`Holder::has_surely_ended`]). So a crash on an ordinary disk,
//!    and a copy of a home, cost no time.
//! 2. Otherwise it *knocks*, by changing the first byte of the file. The holder reads the file regularly, and answers a knock by
//!    raising a counter in it. So an idle home writes nothing, and no two clocks are ever compared.
//! 3. A holder that does not answer for [`SILENCE_MAX`] loses the lease.
//!
//! That holder may only be asleep. So it reads the lease before and after each write ([`Lease::write`]), and acknowledges nothing
//! once the file is no longer its own. It may even have fallen asleep in the middle of a write. So the new holder replaces the
//! database by a copy, and the rest of that write goes to files that nobody reads.

use std::fs::File;
use std::hash::{BuildHasher as _, RandomState};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};

use parking_lot::Mutex;
use platform::disk;

use super::holder::Holder;
use crate::files;

/// The name of the file in the home.
pub(super) const FILE: &str = "lease";
/// How often the holder reads the file.
const READ_INTERVAL: Duration = Duration::from_secs(1);
/// The same on a disk of this computer, where hardly anybody knocks, after [`QUICK_READS`] reads that found no knock.
const QUIET_READ_INTERVAL: Duration = Duration::from_secs(5);
const QUICK_READS: u64 = 15;
/// After so many reads in a row that found no home, it counts as gone. A disk that is mounted again at once ends nothing.
const READS_WITHOUT_HOME_MAX: u32 = 3;
/// How long a holder may leave a knock unanswered.
const SILENCE_MAX: Duration = Duration::from_secs(15);
/// How long an incomplete file on a disk of this computer is watched. Its holder is writing it now, or lost power then.
const INCOMPLETE_WAIT: Duration = Duration::from_millis(500);
/// How often the file is read while waiting for an answer.
const WATCH_INTERVAL: Duration = Duration::from_millis(50);
/// The first byte of the file while a knock waits for its answer.
const KNOCK: u8 = b'?';
/// The length of the first line, which has that byte and the counter. The holder's description follows. The length of the file
/// never changes, because network file systems keep an old length for some time.
const FIRST_LINE_BYTES: usize = 10;
/// The most that is read of the file.
const FILE_BYTES_MAX: u64 = 8192;

/// Why a lease was not taken.
pub(super) enum Refusal {
    /// Its holder has answered. `None` if its description cannot be read.
    Held(Option<Holder>),
    Io(io::Error),
}

impl From<io::Error> for Refusal {
    fn from(error: io::Error) -> Self {
        Refusal::Io(error)
    }
}

/// The lease of a home, while this process has it. Dropping it removes the file.
#[derive(Debug)]
pub(super) struct Lease {
    file: Arc<OwnFile>,
    /// Locked during each write, so that the lease is not given up in the middle of one.
    writing: Mutex<()>,
    /// Dropping this ends the thread that answers knocks.
    _stop_answering: mpsc::Sender<()>,
}

#[derive(Debug)]
struct OwnFile {
    path: PathBuf,
    /// What follows the first line. No other lease has the same.
    description: Vec<u8>,
    is_on_local_disk: bool,
    /// Whether the file was seen to be gone or another's. This is never cleared.
    is_lost: AtomicBool,
    is_released: AtomicBool,
    /// Whether the last reads have found no home at its path.
    is_home_gone: AtomicBool,
}

impl Lease {
    /// Takes the lease of a home whose lock the caller has. Returns `None` if a disk of this computer has no room for the file:
    /// a full home must still open, so that something can be deleted.
    pub(super) fn take(home: &Path, lock: &File) -> Result<Option<Lease>, Refusal> {
        let me = Holder::this_process(home, lock)?;
        let path = home.join(FILE);
        // Each `RandomState` has random keys.
        let random_number = RandomState::new().hash_one(std::process::id());
        let description = format!("{}{random_number:016x}\n", me.to_text()).into_bytes();

        let deadline = Instant::now() + 2 * SILENCE_MAX;
        let mut was_holder_silent = false;
        loop {
            match create(&path, &description, me.is_on_local_disk) {
                Ok(()) => break,
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists && Instant::now() < deadline => {}
                Err(error) if files::is_full(&error) && me.is_on_local_disk => return Ok(None),
                Err(error) => return Err(error.into()),
            }
            was_holder_silent |= remove_if_abandoned(&path, &me)?;
        }

        let lease = Lease::start_answering(OwnFile {
            path,
            description,
            is_on_local_disk: me.is_on_local_disk,
            is_lost: AtomicBool::new(false),
            is_released: AtomicBool::new(false),
            is_home_gone: AtomicBool::new(false),
        })?;
        if was_holder_silent {
            // Another process may have waited for the same holder, and be replacing our file just now.
            std::thread::sleep(READ_INTERVAL);
            lease.replace_database(home)?;
        }
        Ok(Some(lease))
    }

    fn start_answering(file: OwnFile) -> io::Result<Lease> {
        let file = Arc::new(file);
        let (stop_answering, stop) = mpsc::channel();
        let lease = Lease { file: file.clone(), writing: Mutex::new(()), _stop_answering: stop_answering };

        let answer_knocks = move || {
            let mut answer_count = 0;
            let mut quiet_reads = 0;
            let mut reads_without_home = 0_u32;
            while stop.recv_timeout(file.read_interval(quiet_reads)) == Err(RecvTimeoutError::Timeout) {
                quiet_reads += 1;
                let text = file.read_if_own();

                if text.as_ref().is_err_and(is_gone) {
                    quiet_reads = 0;
                    reads_without_home = reads_without_home.saturating_add(1);
                } else {
                    reads_without_home = 0;
                }
                file.is_home_gone.store(reads_without_home >= READS_WITHOUT_HOME_MAX, Ordering::SeqCst);

                // After an error the knock stays in the file, and is answered at the next turn.
                if text.is_ok_and(|text| text.is_some_and(|text| text[0] == KNOCK)) {
                    quiet_reads = 0;
                    answer_count += 1;
                    let _ = overwrite_start(&file.path, first_line(answer_count).as_bytes());
                }
            }
        };
        std::thread::Builder::new().name("home-lease".into()).spawn(answer_knocks)?;
        Ok(lease)
    }

    /// Replaces the files of the database by copies. A crash in between does no harm, as the bytes stay the same.
    fn replace_database(&self, home: &Path) -> Result<(), Refusal> {
        for name in ["calotype.db-wal", "calotype.db"] {
            let path = home.join(name);
            let copy = match copy_into(&path, &home.join("tmp")) {
                Ok(copy) => copy,
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                // A full home must still open. The checks around each write remain.
                Err(error) if files::is_full(&error) => return Ok(()),
                Err(error) => return Err(error.into()),
            };
            if self.file.read_if_own()?.is_none() {
                return Err(Refusal::Held(holder_of(home)));
            }
            disk::persist(copy, &path)?;
        }

        // SQLite builds this index of its log anew.
        files::remove_if_there(&home.join("calotype.db-shm"))?;
        Ok(())
    }

    /// Calls `write` if the lease is still ours, and returns its result only if the lease is ours afterwards too.
    pub(super) fn write<T>(&self, write: impl FnOnce() -> T) -> io::Result<T> {
        let _writing = self.writing.lock();
        self.require_own()?;
        let result = write();
        self.require_own()?;
        Ok(result)
    }

    fn require_own(&self) -> io::Result<()> {
        // On a disk of this computer the lock still holds. So the last writes of a process that ends are let through there, and so
        // are those for which the file cannot be read, for example because too many files are open.
        let is_released = self.file.is_released.load(Ordering::SeqCst);
        match self.file.read_if_own() {
            Ok(Some(_)) => Ok(()),
            Ok(None) if is_released && self.file.is_on_local_disk && !self.is_lost() => Ok(()),
            Ok(None) => Err(io::Error::other("another calotype has taken this home over")),
            Err(_) if self.file.is_on_local_disk => Ok(()),
            Err(error) => Err(error),
        }
    }

    /// Whether another process has taken the lease. This reads no file, and may be a second late.
    pub(super) fn is_lost(&self) -> bool {
        self.file.is_lost.load(Ordering::SeqCst)
    }

    /// Whether the home is no longer at its path. This reads no file, and may be some seconds late.
    pub(super) fn is_home_gone(&self) -> bool {
        self.file.is_home_gone.load(Ordering::SeqCst)
    }

    /// Removes the file, if it is still ours. Does nothing while a write is under way.
    pub(super) fn release(&self) {
        let Some(_writing) = self.writing.try_lock() else { return };
        if let Ok(Some(_)) = self.file.read_if_own() {
            self.file.is_released.store(true, Ordering::SeqCst);
            // If this fails, the next process finds a holder that has ended.
            let _ = platform::scratch::remove_file(&self.file.path);
        }
    }
}

impl Drop for Lease {
    fn drop(&mut self) {
        self.release();
    }
}

impl OwnFile {
    fn read_interval(&self, quiet_reads: u64) -> Duration {
        if self.is_on_local_disk && quiet_reads >= QUICK_READS { QUIET_READ_INTERVAL } else { READ_INTERVAL }
    }

    /// The text of the file; `None` if the lease is no longer ours.
    fn read_if_own(&self) -> io::Result<Option<Vec<u8>>> {
        if self.is_lost.load(Ordering::SeqCst) || self.is_released.load(Ordering::SeqCst) {
            return Ok(None);
        }

        match read(&self.path)? {
            Some(text) if description_in(&text) == self.description => return Ok(Some(text)),
            // The whole home was moved, or its disk is away. Nobody has taken it.
            None if !self.path.with_file_name("tmp").exists() => return Err(io::ErrorKind::NotFound.into()),
            // A file that is gone counts too: whoever took the lease may have ended already.
            _ => {}
        }
        if !self.is_released.load(Ordering::SeqCst) {
            self.is_lost.store(true, Ordering::SeqCst);
        }
        Ok(None)
    }
}

/// Who has the lease of a home, or had it last and did not give it back.
pub(super) fn holder_of(home: &Path) -> Option<Holder> {
    let text = read(&home.join(FILE)).ok()??;
    Holder::from_text(description_in(&text))
}

/// Removes the lease of another process, unless that answers. Returns whether it was removed from a holder that may only be asleep.
fn remove_if_abandoned(path: &Path, me: &Holder) -> Result<bool, Refusal> {
    let Some(first_text) = read(path)? else {
        // Its holder has just ended.
        std::thread::sleep(WATCH_INTERVAL);
        return Ok(false);
    };
    let holder = Holder::from_text(description_in(&first_text));

    let (patience, may_be_asleep) = match &holder {
        Some(holder) if holder.has_surely_ended(me) => (Duration::ZERO, false),
        None if me.is_on_local_disk => (INCOMPLETE_WAIT, false),
        _ => (SILENCE_MAX, true),
    };
    if holder.is_some() && may_be_asleep {
        overwrite_start(path, &[KNOCK])?;
    }

    // The pauses are counted instead of the time, so that a sleep of this computer does not use the patience up.
    for _ in 0..patience.as_millis() / WATCH_INTERVAL.as_millis() {
        std::thread::sleep(WATCH_INTERVAL);
        let Some(text) = read(path)? else { return Ok(false) };
        if description_in(&text) != description_in(&first_text) {
            return Ok(false);
        }
        if holder.is_some() && counter_in(&text) != counter_in(&first_text) {
            return Err(Refusal::Held(holder));
        }
    }

    files::remove_if_there(path)?;
    Ok(may_be_asleep)
}

/// Creates the file. Network file systems let their server decide whether it exists, so of two computers only one succeeds.
fn create(path: &Path, description: &[u8], is_on_local_disk: bool) -> io::Result<()> {
    let mut file = platform::private::file().create_new(true).open(path)?;
    let mut written = file.write_all(&[first_line(0).as_bytes(), description].concat());
    if written.is_ok() && !is_on_local_disk {
        written = disk::sync(&file);
    }

    drop(file);
    if written.is_err() {
        let _ = platform::scratch::remove_file(path);
    }
    written
}

/// Reads the file; `None` if there is none. It is opened each time, since only then does a network file system ask its server.
fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    let mut text = Vec::new();
    match File::open(path).and_then(|file| file.take(FILE_BYTES_MAX).read_to_end(&mut text)) {
        Ok(_) => Ok(Some(text)),
        Err(error) if is_gone(&error) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Changes the first bytes of the file, if there is one. Closing it sends them to the server.
fn overwrite_start(path: &Path, bytes: &[u8]) -> io::Result<()> {
    match File::options().write(true).open(path).and_then(|mut file| file.write_all(bytes)) {
        Err(error) if is_gone(&error) => Ok(()),
        result => result,
    }
}

fn is_gone(error: &io::Error) -> bool {
    matches!(error.kind(), io::ErrorKind::NotFound | io::ErrorKind::StaleNetworkFileHandle)
}

fn copy_into(path: &Path, folder: &Path) -> io::Result<tempfile::NamedTempFile> {
    let mut original = File::open(path)?;
    let mut copy = disk::temp_file(folder)?;
    io::copy(&mut original, copy.as_file_mut())?;
    disk::sync(copy.as_file())?;
    Ok(copy)
}

/// The first line, without a knock.
fn first_line(answer_count: u32) -> String {
    format!(" {answer_count:08x}\n")
}

fn counter_in(text: &[u8]) -> &[u8] {
    text.get(1..FIRST_LINE_BYTES).unwrap_or_default()
}

fn description_in(text: &[u8]) -> &[u8] {
    text.get(FIRST_LINE_BYTES..).unwrap_or_default()
}
