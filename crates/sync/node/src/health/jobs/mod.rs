//! The health of background jobs: vaults, published links, phones, followed and watched folders, and indexes.
//!
//! Each job reports a [`JobHealth`], and `rule` decides what that means. `/status`, `/doctor`, `/sync`, the gallery and notices
//! read only this list. It is kept in the database, because a day of failure spans many runs of the program. It is written when
//! a job begins or ceases to fail or to lack something, so an idle node writes nothing.
//!
//! To add a job, give it a [`JobKind`], and call [`Jobs::report`] after each try and [`Jobs::end`] when it is over:
//!
//! ```text
//! let job = Job::new(JobKind::Index, "photos");
//! match result {
//!     Ok(()) => handle.jobs().succeeded(job),
//!     Err(error) => handle.jobs().report(job, JobHealth::failed(error)),
//! }
//! ```
//!
//! A feature that stores the state of its jobs anyway hands over all of them when it is asked, by [`Jobs::replace`].

mod rule;
mod watched_folders;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use crate::space::{IfUnreadable, Space};
use crdt::id::AlbumId;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};

use crate::run::{Handle, clock_ms};
use rule::Alarm;
pub use rule::{DAY_MS, JobHealth, JobState};
pub use watched_folders::NotAdded;
pub(crate) use watched_folders::WatchedFolders;

/// By the JSON of each job's key.
pub(crate) const RECORDS: Space<Vec<u8>, Record> = Space::json("jobs", IfUnreadable::Remade);
/// A success alone is written only if the stored one is this much older.
const SUCCESS_STORED_EVERY_MS: u64 = 60 * 60 * 1000;
/// A job that runs in another process leaves the list if it has not reported for this long.
pub const SILENCE_MAX: Duration = Duration::from_secs(20);
/// The id of the job that keeps the folder of the setting `export_folder`. Unlike other exports, it runs in the node.
pub const EXPORT_FOLDER_JOB: &str = "export_folder";

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum JobKind {
    Vault,
    /// A published link.
    Link,
    /// A connection of a phone's app or of a file manager.
    Phone,
    /// The folder of `export --follow`, or of the setting `export_folder`.
    Export,
    /// A watched folder.
    Watch,
    Index,
    /// The home of a person in the household, which this one keeps running.
    Home,
}

impl JobKind {
    /// Whether such a job runs in the process where its command was typed, which may be killed without a word to the node.
    fn runs_outside(self) -> bool {
        matches!(self, JobKind::Export | JobKind::Watch)
    }
}

/// Says which job reports.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Job {
    pub kind: JobKind,
    /// Tells it from the other jobs of its kind and album, in every run of the program.
    pub id: String,
    /// What people call it.
    pub name: String,
    /// The album with which the job ends.
    pub album: Option<AlbumId>,
}

type Key = (JobKind, Option<AlbumId>, String);

impl Job {
    /// A job of the whole home, which is called by its id.
    pub fn new(kind: JobKind, id: &str) -> Self {
        Job { kind, id: id.to_owned(), name: id.to_owned(), album: None }
    }

    fn key(&self) -> Key {
        (self.kind, self.album, self.id.clone())
    }
}

/// A way by which notices reach a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Channel {
    Desktop,
    Ntfy,
}

#[derive(Serialize, Deserialize)]
pub(crate) struct Record {
    job: Job,
    health: JobHealth,
    /// The notices that were delivered since the job was last well.
    told: BTreeSet<(Channel, Alarm)>,
    /// The health that the database has.
    #[serde(skip)]
    stored: JobHealth,
    /// When the job last reported to this run of the node.
    #[serde(skip)]
    heard_at: Option<Instant>,
}

impl Record {
    /// The record of an outside job outlasts its process, so that a day of failure is counted across restarts.
    fn is_listed(&self) -> bool {
        if self.job.kind == JobKind::Export && self.job.id == EXPORT_FOLDER_JOB {
            return self.heard_at.is_some();
        }
        !self.job.kind.runs_outside() || self.heard_at.is_some_and(|time| time.elapsed() < SILENCE_MAX)
    }
}

/// The records of all jobs of a home. Clones share them.
#[derive(Clone)]
pub(crate) struct JobRecords(Arc<Mutex<BTreeMap<Key, Record>>>);

impl JobRecords {
    /// Leaves out records that it cannot read, such as those of a newer program's kinds.
    pub(crate) fn load(db: &store::Db) -> Self {
        let mut records = BTreeMap::new();
        for (_, mut record) in RECORDS.scan(db, &()) {
            record.stored = record.health.clone();
            records.insert(record.job.key(), record);
        }
        JobRecords(Arc::new(Mutex::new(records)))
    }
}

/// The list of a node's jobs. No method waits for the disk.
#[derive(Clone, Copy)]
pub struct Jobs<'a>(&'a Handle);

impl Handle {
    pub fn jobs(&self) -> Jobs<'_> {
        Jobs(self)
    }
}

impl<'a> Jobs<'a> {
    /// Notes how a job is doing now.
    pub fn report(self, job: Job, health: JobHealth) {
        let now = clock_ms();
        let mut records = self.records();
        let before = records.remove(&job.key());
        let health = health.dated(before.as_ref().map(|record| &record.health), now);
        let (told, stored) = before.map(|record| (record.told, record.stored)).unwrap_or_default();
        let mut record = Record { job, health, told, stored, heard_at: Some(Instant::now()) };

        // Storage that is still away has not been well, unless it lacks nothing.
        let has_no_trouble = record.health.error.is_none() && record.health.lost == 0;
        let is_fine = record.health.state(now) == JobState::Fine && !record.health.is_remark;
        let is_well = has_no_trouble || is_fine;
        let has_recovered = is_well && !record.told.is_empty();
        if has_recovered {
            record.told.clear();
        }

        if has_recovered || record.health.differs_from(&record.stored) {
            self.store(&mut record);
        }
        records.insert(record.job.key(), record);
    }

    /// Notes that a job has just done some work, and has none left.
    pub fn succeeded(self, job: Job) {
        let now = clock_ms();
        let key = job.key();
        self.report(job, JobHealth { last_success: Some(now), ..JobHealth::default() });

        if let Some(record) = self.records().get_mut(&key)
            && record.stored.last_success.is_none_or(|time| now.abs_diff(time) >= SUCCESS_STORED_EVERY_MS)
        {
            self.store(record);
        }
    }

    /// Keeps an outside job in the list, with the health that it has reported last.
    pub fn still_runs(self, job: Job) {
        let health = self.records().get(&job.key()).map(|record| record.health.clone());
        self.report(job, health.unwrap_or_default());
    }

    /// Takes the reports of all jobs of one kind. The others of that kind have ended.
    pub fn replace(self, kind: JobKind, reports: Vec<(Job, JobHealth)>) {
        let reported: BTreeSet<Key> = reports.iter().map(|(job, _)| job.key()).collect();
        self.retain(|job| job.kind != kind || reported.contains(&job.key()));

        for (job, health) in reports {
            self.report(job, health);
        }
    }

    /// Forgets a job.
    pub fn end(self, job: &Job) {
        let key = job.key();
        if self.records().remove(&key).is_some() {
            self.delete(&key);
        }
    }

    /// Forgets the jobs for which `goes_on` is false.
    pub fn retain(self, goes_on: impl Fn(&Job) -> bool) {
        for (key, _) in self.records().extract_if(.., |_, record| !goes_on(&record.job)) {
            self.delete(&key);
        }
    }

    /// All jobs, by kind.
    pub fn list(self) -> Vec<(Job, JobHealth)> {
        self.list_where(|_| true)
    }

    /// The jobs of which a notice is still to be sent by this channel.
    pub fn untold(self, channel: Channel) -> Vec<(Job, JobHealth)> {
        let now = clock_ms();
        self.list_where(|record| {
            record.health.alarm(now).is_some_and(|alarm| !record.told.contains(&(channel, alarm)))
        })
    }

    /// Notes that a notice about a job with this health was delivered.
    pub fn note_told(self, channel: Channel, job: &Job, health: &JobHealth) {
        if let Some(alarm) = health.alarm(clock_ms())
            && let Some(record) = self.records().get_mut(&job.key())
        {
            record.told.insert((channel, alarm));
            self.store(record);
        }
    }

    fn list_where(self, is_wanted: impl Fn(&Record) -> bool) -> Vec<(Job, JobHealth)> {
        let records = self.records();
        let wanted = records.values().filter(|record| record.is_listed() && is_wanted(record));
        wanted.map(|record| (record.job.clone(), record.health.clone())).collect()
    }

    fn records(self) -> MutexGuard<'a, BTreeMap<Key, Record>> {
        self.0.job_records.0.lock()
    }

    fn store(self, record: &mut Record) {
        record.stored = record.health.clone();
        let write = RECORDS.put(&to_json(&record.job.key()), record);
        self.0.enqueue(move |node| node.queue(write));
    }

    fn delete(self, key: &Key) {
        let write = RECORDS.delete(&to_json(key));
        self.0.enqueue(move |node| node.queue(write));
    }
}

fn to_json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data has a JSON text")
}
