//! The list of connected workers, which `/status` shows. It is a table in the database, so that it covers all services that
//! share this database. The service that a worker is connected to refreshes the worker's row every second
//! (`worker_connection`). If that service crashes, the row grows old and is no longer listed.

use std::collections::BTreeSet;

use jobs::{DbError, Sql, Value, queue};
use serde::{Deserialize, Serialize};

use crate::error::Result;
use crate::needs;
use crate::rpc::MachineLoad;
use crate::state::Lab;

/// How long a worker is listed after its service has last recorded it as connected, in milliseconds. The service does so
/// every second.
const SILENT_MS_MAX: i64 = 5_000;
/// No job is left to a worker whose row is older than this, in milliseconds: its service may have been killed.
const FRESH_MS_MAX: i64 = 2_500;
/// A row that nobody has refreshed for this many milliseconds is deleted.
const ABANDONED_AFTER_MS: i64 = 3_600_000;
/// After this many failures in a row a worker counts as sick, and no other worker leaves a job to it.
pub(crate) const FAILURES_OF_SICK_WORKER: u32 = 3;

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
pub(crate) const MIGRATIONS: &[&str] = &[
    "
    CREATE TABLE worker (id TEXT PRIMARY KEY, seen BIGINT NOT NULL, info TEXT NOT NULL);
    CREATE INDEX worker_seen ON worker (seen)
",
    "
    ALTER TABLE worker ADD COLUMN busy BIGINT;
    ALTER TABLE worker ADD COLUMN memory BIGINT
",
];

/// What `/status` says about a worker.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct WorkerInfo {
    pub name: String,
    pub tags: Vec<String>,
    pub jobs_max: usize,
    pub running_jobs: Vec<String>,
    #[serde(flatten)]
    pub load: MachineLoad,
    #[serde(default)]
    pub algorithms: Vec<String>,
    #[serde(default)]
    pub abilities: Vec<String>,
    /// Bytes of memory that its jobs may take together.
    #[serde(default)]
    pub memory_for_jobs: u64,
    #[serde(flatten)]
    pub tally: JobTally,
}

impl WorkerInfo {
    fn for_queue(&self, id: String, memory: u64) -> queue::Worker {
        queue::Worker { name: id, memory, tags: needs::tags_of(self), machine: String::new() }
    }
}

/// How a worker's jobs have ended since it connected.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct JobTally {
    pub jobs_done: u64,
    pub jobs_failed: u64,
    /// The failures since its last result for which it may be to blame.
    pub failures_in_a_row: u32,
}

impl JobTally {
    pub(crate) fn is_sick(&self) -> bool {
        self.failures_in_a_row >= FAILURES_OF_SICK_WORKER
    }
}

/// Records that the worker with this id is connected now, how busy its machine is in percent, and how many bytes of memory it has
/// for further jobs.
pub(crate) fn refresh(
    sql: &mut dyn Sql,
    id: &str,
    info: &WorkerInfo,
    busy: u8,
    memory: u64,
) -> Result<(), DbError> {
    let insert_or_update =
        "INSERT INTO worker (id, seen, info, busy, memory) VALUES ($1, now_ms(), $2, $3, $4)
        ON CONFLICT (id) DO UPDATE SET seen = now_ms(), info = $2, busy = $3, memory = $4";
    let info = Value::Text(serde_json::to_string(info).unwrap_or_default());
    let memory = i64::try_from(memory).unwrap_or(i64::MAX);
    sql.execute(insert_or_update, &[id.into(), info, i64::from(busy).into(), memory.into()]).map(drop)
}

/// Another worker that could take a job.
pub(crate) struct OtherWorker {
    pub worker: queue::Worker,
    /// How busy its machine is, in percent.
    pub busy: i64,
    /// It runs fewer jobs than it can.
    pub has_room: bool,
    /// How long ago it got the newest of its running jobs, in milliseconds.
    pub last_job_ms: i64,
}

/// The healthy workers other than `id` whose machines are at most `busy_max` percent busy.
pub(crate) fn less_busy(sql: &mut dyn Sql, id: &str, busy_max: i64) -> Result<Vec<OtherWorker>, DbError> {
    let select = "SELECT worker.id, worker.info, worker.busy, worker.memory, count(job.id), COALESCE(now_ms() - max(job.begun), 0)
        FROM worker LEFT JOIN job ON job.worker = worker.id AND job.state = 0 AND job.worker IS NOT NULL
        WHERE worker.id <> $1 AND worker.busy <= $2 AND worker.seen > now_ms() - $3 GROUP BY worker.id";
    let mut others = Vec::new();
    for row in sql.query(select, &[id.into(), busy_max.into(), FRESH_MS_MAX.into()])? {
        let Ok(info) = serde_json::from_str::<WorkerInfo>(&row.text(1)?) else { continue };
        if info.tally.is_sick() {
            continue;
        }

        others.push(OtherWorker {
            worker: info.for_queue(row.text(0)?, row.int(3)? as u64),
            busy: row.int(2)?,
            has_room: row.int(4)? < info.jobs_max as i64,
            last_job_ms: row.int(5)?,
        });
    }
    Ok(others)
}

/// Removes the row of this worker, and those that crashed services have left.
pub(crate) fn remove(sql: &mut dyn Sql, id: &str) -> Result<(), DbError> {
    let delete = "DELETE FROM worker WHERE id = $1 OR seen < now_ms() - $2";
    sql.execute(delete, &[id.into(), ABANDONED_AFTER_MS.into()]).map(drop)
}

/// The workers that are connected to any of the services on this database.
pub(crate) fn list(sql: &mut dyn Sql) -> Result<Vec<WorkerInfo>, DbError> {
    let rows =
        sql.query("SELECT info FROM worker WHERE seen > now_ms() - $1 ORDER BY id", &[SILENT_MS_MAX.into()])?;
    Ok(rows.iter().filter_map(|row| serde_json::from_str(&row.text(0).ok()?).ok()).collect())
}

/// The connected workers as the queue would see them if they were idle.
pub(crate) fn list_for_queue(sql: &mut dyn Sql) -> Result<Vec<queue::Worker>, DbError> {
    let rows =
        sql.query("SELECT id, info FROM worker WHERE seen > now_ms() - $1", &[SILENT_MS_MAX.into()])?;

    let mut workers = Vec::new();
    for row in rows {
        let Ok(info) = serde_json::from_str::<WorkerInfo>(&row.text(1)?) else { continue };
        workers.push(info.for_queue(row.text(0)?, info.memory_for_jobs));
    }
    Ok(workers)
}

impl Lab {
    pub(crate) async fn workers(&self) -> Result<Vec<WorkerInfo>> {
        self.run(list).await
    }

    /// The names of the algorithms that connected workers offer.
    pub(crate) async fn algorithms(&self) -> Result<BTreeSet<String>> {
        Ok(self.workers().await?.into_iter().flat_map(|worker| worker.algorithms).collect())
    }
}
