//! The tables of the job queue, and small helpers that its other files share to read and change rows.
//!
//! Each job is a row of `job`. A *task* is what a person waits for; it is done in stages of one or more jobs. A worker that
//! takes a job has a *lease* on it, for a limited time.
//!
//! | column of `job` | meaning |
//! |---|---|
//! | `workload`, `task`, `stage`, `place` | the group of tasks, the task, its stage, and the job's position in that stage |
//! | `lane` | what a worker must have to run the job (`lane.rs`) |
//! | `rank`, `turn` | its priority, and its position in the line among jobs of that priority; lower comes first |
//! | `due` | from when a worker may take it: at once, after a pause, or when its lease runs out |
//! | `attempt`, `worker`, `machine` | the number of its last lease, and who got that |
//! | `begun` | since when it counts as running; nothing once its worker was released |
//! | `spared` | how many of its leases do not count as attempts |
//! | `failed_by`, `retry_at`, `rounds_done` | who may get it after a failure, and when (`rounds.rs`) |
//!
//! The table `line` has the last turn of each user, and `copy` has the second leases of slow jobs (`copies.rs`). Times are
//! in milliseconds since 1970.

use super::lane::memory_of;
use super::{Lease, Worker};
use crate::db::{Db, DbError, Row, Sql, Value};

// Values of the column `state`. The SQL statements of this crate also have them as plain numbers.
/// The job waits or is leased. `due` tells which.
pub(super) const OPEN: i64 = 0;
/// The job has a result.
pub(super) const DONE: i64 = 1;
/// The job failed for good.
const DEAD: i64 = 2;
/// The job was cancelled before it had a result.
pub(super) const CANCELLED: i64 = 3;

/// The migrations of the queue's tables, oldest first. A released one must never change.
const MIGRATIONS: &[&str] = &[
    "
    CREATE TABLE job (
        id TEXT PRIMARY KEY,
        workload TEXT NOT NULL,
        task TEXT NOT NULL,
        stage BIGINT NOT NULL,
        place BIGINT NOT NULL,
        kind TEXT NOT NULL,
        input TEXT NOT NULL,
        output TEXT,
        lane TEXT NOT NULL,
        rank BIGINT NOT NULL,
        turn BIGINT NOT NULL,
        state BIGINT NOT NULL,
        due BIGINT NOT NULL,
        attempt BIGINT NOT NULL,
        worker TEXT,
        error TEXT
    );
    CREATE INDEX job_line ON job (lane, rank, turn, id) WHERE state = 0;
    CREATE INDEX job_turn ON job (turn) WHERE state = 0 AND worker IS NULL;
    CREATE INDEX job_worker ON job (worker) WHERE state = 0 AND worker IS NOT NULL;
    CREATE INDEX job_task ON job (task, stage, place);
    CREATE INDEX job_workload ON job (workload, state);
    CREATE TABLE line (owner TEXT PRIMARY KEY, turn BIGINT NOT NULL)
",
    "
    ALTER TABLE job ADD COLUMN begun BIGINT;
    ALTER TABLE job ADD COLUMN machine TEXT;
    CREATE TABLE copy (job TEXT PRIMARY KEY, attempt BIGINT NOT NULL, worker TEXT NOT NULL)
",
    "ALTER TABLE copy ADD COLUMN machine TEXT",
    "ALTER TABLE job ADD COLUMN spared BIGINT NOT NULL DEFAULT 0",
    "
    ALTER TABLE job ADD COLUMN failed_by TEXT;
    ALTER TABLE job ADD COLUMN retry_at BIGINT;
    ALTER TABLE job ADD COLUMN rounds_done BIGINT NOT NULL DEFAULT 0;
    CREATE INDEX job_failed ON job (failed_by, lane, rank, turn, id) WHERE state = 0 AND failed_by IS NOT NULL
",
];

/// Creates the queue's tables, or brings them up to date.
pub fn prepare(db: &dyn Db) -> Result<(), DbError> {
    db.migrate("queue", MIGRATIONS)
}

/// The columns of a query that [`OpenJob::from_row`] reads.
pub(crate) const OPEN_JOB_COLUMNS: &str =
    "id, attempt, workload, task, stage, kind, input, lane, error, spared,
    CASE WHEN worker IS NOT NULL AND begun IS NOT NULL THEN 1 ELSE 0 END";

/// A job that waits or is leased.
pub(crate) struct OpenJob {
    pub(crate) id: String,
    /// Number of the last attempt. 0 if there was none.
    pub(crate) attempt: i64,
    workload: String,
    pub(super) task: String,
    stage: i64,
    kind: String,
    input: String,
    pub(crate) lane: String,
    /// Error of the last attempt that failed. Empty if none has.
    pub(super) error: String,
    pub(super) spared: i64,
    /// Its last lease did not end by a failure, by being given back, or by the release of its worker.
    pub(super) is_unreleased: bool,
}

impl OpenJob {
    /// Reads the [`OPEN_JOB_COLUMNS`], which must be the first ones of the row.
    pub(crate) fn from_row(row: &Row) -> Result<OpenJob, DbError> {
        Ok(OpenJob {
            id: row.text(0)?,
            attempt: row.int(1)?,
            workload: row.text(2)?,
            task: row.text(3)?,
            stage: row.int(4)?,
            kind: row.text(5)?,
            input: row.text(6)?,
            lane: row.text(7)?,
            error: row.text(8)?,
            spared: row.int(9)?,
            is_unreleased: row.int(10)? == 1,
        })
    }

    /// A lease of this job for a worker.
    pub(crate) fn into_lease(self, attempt: i64, worker: &Worker) -> Lease {
        Lease {
            id: self.id,
            attempt,
            worker: worker.name.clone(),
            workload: self.workload,
            task: self.task,
            stage: self.stage,
            kind: self.kind,
            input: self.input,
            memory: memory_of(&self.lane),
        }
    }
}

/// What a lease is known by: the job's id, the number of the attempt and the worker's name.
pub(crate) fn lease_key(lease: &Lease) -> [Value; 3] {
    [Value::from(&lease.id), lease.attempt.into(), Value::from(&lease.worker)]
}

pub(super) fn first_row(rows: &[Row]) -> Result<&Row, DbError> {
    rows.first().ok_or_else(|| DbError::Failed("no row where there is always one".into()))
}

/// Marks a job as failed for good, and cancels the other open jobs of its task.
pub(super) fn give_up_task(sql: &mut dyn Sql, job: &str, task: &str, error: &str) -> Result<(), DbError> {
    let set_dead = "UPDATE job SET state = $2, error = $3 WHERE id = $1";
    sql.execute(set_dead, &[job.into(), DEAD.into(), error.into()])?;
    let cancel = "UPDATE job SET state = $2 WHERE task = $1 AND state = 0";
    sql.execute(cancel, &[task.into(), CANCELLED.into()]).map(drop)
}
