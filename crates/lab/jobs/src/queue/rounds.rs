//! Retries for a caller that knows which workers are connected, so that a broken worker cannot use up a job's attempts.
//!
//! A failed job is tried in *rounds*. In a round each worker that can run it gets it at most once, and the job waits for such
//! a worker even if that one is busy. When all have failed, the job pauses, and then the next round begins. A worker that
//! connects during the pause gets it at once. After the third round the job is given up.
//!
//! | column of `job` | meaning |
//! |---|---|
//! | `failed_by` | the workers that have failed at it in this round, a line each |
//! | `retry_at` | when the next round may begin; nothing unless a failure of this round may go away by itself |
//! | `rounds_done` | how many rounds came before this one |
//!
//! Such failures do not count towards [`ATTEMPTS_MAX`](super::ATTEMPTS_MAX), which limits only the workers that are lost.

use super::lane::can_run;
use super::tables::{first_row, give_up_task, lease_key};
use super::{FailureOutcome, Lease, LeaseError, Worker, release_worker};
use crate::copies;
use crate::db::{DbError, Sql, Value};

/// The pause after each round but the last, in quarters of the time over which all rounds are spread.
const PAUSE_QUARTERS: [i64; 2] = [1, 3];
/// Most workers that get a job in one round. If so many fail, the job is more likely to blame than all of them.
const WORKERS_PER_ROUND_MAX: usize = 8;

/// Lists the connected workers, each with the memory that it has when it is idle. It is called only if a job has failed.
pub type ListWorkers<'a> = &'a dyn Fn(&mut dyn Sql) -> Result<Vec<Worker>, DbError>;

/// Whether another attempt at a failed job makes sense.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Retry {
    /// The job is to blame.
    Never,
    /// This worker would fail again, but another one may succeed.
    Elsewhere,
    /// Any worker may succeed, also this one after a while.
    Anywhere {
        /// The time over which the rounds are spread, in milliseconds.
        within_ms: i64,
    },
}

/// Notes that a job failed, and why. [`take_jobs_among`](super::take_jobs_among) then hands it to other workers first.
pub fn fail_job_among(
    sql: &mut dyn Sql,
    lease: &Lease,
    error: &str,
    retry: Retry,
    list_workers: ListWorkers<'_>,
) -> Result<FailureOutcome, LeaseError> {
    let has_second_worker = copies::leave_to_other(sql, lease)?;
    if !has_second_worker {
        let put_back = "UPDATE job SET due = now_ms(), worker = NULL, spared = spared + 1
            WHERE id = $1 AND attempt = $2 AND worker = $3 AND state = 0";
        if sql.execute(put_back, &lease_key(lease))? == 0 {
            return Err(LeaseError::Late);
        }
    }

    let note_failure = "UPDATE job SET failed_by = COALESCE(failed_by, '') || $2, error = $3 WHERE id = $1
        RETURNING lane, failed_by, rounds_done, CASE WHEN retry_at IS NULL THEN 0 ELSE 1 END";
    let rows = sql.query(note_failure, &[Value::from(&lease.id), line_for(&lease.worker), error.into()])?;
    if has_second_worker {
        return Ok(FailureOutcome::WillRetry);
    }

    let row = first_row(&rows)?;
    let round = Round { lane: row.text(0)?, failed_by: row.text(1)? };
    let pause_quarters = PAUSE_QUARTERS.get(row.int(2)? as usize);
    let mut has_next_round = row.int(3)? == 1;

    if let (Retry::Anywhere { within_ms }, Some(quarters)) = (retry, pause_quarters) {
        let set_pause = "UPDATE job SET retry_at = now_ms() + $2 WHERE id = $1";
        sql.execute(set_pause, &[Value::from(&lease.id), Value::Int(within_ms / 4 * quarters)])?;
        has_next_round = true;
    }

    if retry != Retry::Never && (has_next_round || !round.is_over(&list_workers(sql)?)) {
        return Ok(FailureOutcome::WillRetry);
    }

    give_up_task(sql, &lease.id, &lease.task, error)?;
    Ok(FailureOutcome::Dead)
}

/// As [`release_worker`], for a worker that has crashed or fallen silent. If it is called `NAME#ID`, its jobs go to workers with
/// another `NAME` first: one that keeps crashing comes back each time with a new `ID`.
pub fn release_lost_worker(sql: &mut dyn Sql, worker: &str, error: &str) -> Result<(), DbError> {
    release_worker(sql, worker)?;

    let note_loss = "UPDATE job SET failed_by = COALESCE(failed_by, '') || $2, error = $3 WHERE worker = $1 AND state = 0";
    sql.execute(note_loss, &[worker.into(), line_for(name_without_id(worker)), error.into()]).map(drop)
}

/// The last error of one of the workload's jobs that wait for another attempt, if there is such a job.
pub fn error_before_retry(sql: &mut dyn Sql, workload: &str) -> Result<Option<String>, DbError> {
    // Joining the empty text keeps the database from using the index of workloads, which may list 100,000 jobs.
    let select = "SELECT error FROM job
        WHERE state = 0 AND failed_by IS NOT NULL AND workload || '' = $1 AND due <= now_ms()
        ORDER BY failed_by LIMIT 1";
    sql.query(select, &[workload.into()])?.first().map(|row| row.text(0)).transpose()
}

fn line_for(worker: &str) -> Value {
    Value::Text(format!("{worker}\n"))
}

fn name_without_id(worker: &str) -> &str {
    worker.rsplit_once('#').map_or(worker, |(name, _)| name)
}

/// The present round of all jobs in a lane at which the same workers have failed.
pub(super) struct Round {
    pub lane: String,
    pub failed_by: String,
}

impl Round {
    /// The rounds of all jobs that have failed and not ended. Usually there are none.
    pub(crate) fn list(sql: &mut dyn Sql) -> Result<Vec<Round>, DbError> {
        let select = "SELECT DISTINCT failed_by, lane FROM job WHERE state = 0 AND failed_by IS NOT NULL
            ORDER BY failed_by, lane";
        let rows = sql.query(select, &[])?;
        rows.iter().map(|row| Ok(Round { failed_by: row.text(0)?, lane: row.text(1)? })).collect()
    }

    /// Whether this worker may still get the jobs in this round.
    pub(crate) fn is_open_to(&self, worker: &Worker) -> bool {
        let names = [worker.name.as_str(), name_without_id(&worker.name)];
        let has_failed = self.failed_by.lines().any(|line| names.contains(&line));
        let is_full = self.failed_by.lines().count() >= WORKERS_PER_ROUND_MAX;

        can_run(worker, &self.lane) && !has_failed && !is_full
    }

    pub(crate) fn is_over(&self, connected: &[Worker]) -> bool {
        !connected.iter().any(|worker| self.is_open_to(worker))
    }

    /// Lets all workers have a job again. The round that ends counts only if a pause followed it.
    pub(crate) fn begin_next(sql: &mut dyn Sql, job: &str) -> Result<(), DbError> {
        let update = "UPDATE job SET failed_by = NULL, retry_at = NULL,
            rounds_done = rounds_done + CASE WHEN retry_at IS NULL THEN 0 ELSE 1 END WHERE id = $1";
        sql.execute(update, &[job.into()]).map(drop)
    }
}
