//! What can happen to a job after a worker has taken it: the worker renews its *lease* (its right to the job for a limited
//! time), delivers a result, gives the job back, or is gone. `rounds.rs` deals with failures.
//!
//! A lease is known by the job's id, the number of the attempt and the worker's name. `lease_key` gives these as
//! `$1`, `$2` and `$3`, so a message under an older lease matches no row and has no effect. `state = 0` is `OPEN`: the job has
//! not ended. `due` is the time from which another worker may take it.
//!
//! A slow job may have a second worker, which runs a *copy* (`copies.rs`). Then the first result counts, and if one of the
//! two drops out, the other keeps the job.

use super::tables::{DONE, OPEN, lease_key};
use super::{LEASE_MS, Lease};
use crate::copies;
use crate::db::{DbError, Sql, Value};

/// Makes a lease last [`LEASE_MS`] from now. Returns `false` if the worker has lost the lease and should stop.
pub fn renew_lease(sql: &mut dyn Sql, lease: &Lease) -> Result<bool, DbError> {
    let renew =
        "UPDATE job SET due = now_ms() + $4 WHERE id = $1 AND attempt = $2 AND worker = $3 AND state = 0";
    let [id, attempt, worker] = lease_key(lease);
    let is_renewed = sql.execute(renew, &[id, attempt, worker, LEASE_MS.into()])? == 1;
    // If the job's row names another worker, this one may still have the copy.
    Ok(is_renewed || copies::renew_copy(sql, lease)?)
}

/// Stores the result of a job. A *task* is all jobs for one request, and a *stage* is those of them that can run at the same
/// time. If this was the last result of its stage, returns the outputs of the stage, in the order of its jobs.
///
/// A lease that ran out still counts as long as no other worker has taken the job.
pub fn finish_job(sql: &mut dyn Sql, lease: &Lease, output: &str) -> Result<Option<Vec<String>>, LeaseError> {
    // If two workers finish the last two jobs at once, each could see the other's job as open, and nobody would end the stage.
    // So one must wait here for the other: on PostgreSQL, `/*for update*/` becomes a lock on the rows of the stage.
    let select_stage = "SELECT id, state, attempt, worker, output FROM job WHERE task = $1 AND stage = $2
        ORDER BY place /*for update*/";
    let jobs = sql.query(select_stage, &[Value::from(&lease.task), lease.stage.into()])?;
    let [id_column, state_column, attempt_column, worker_column, output_column] = [0, 1, 2, 3, 4];
    let mut outputs = Vec::new();
    let mut all_others_done = true;
    let mut is_lease_valid = false;
    for job in &jobs {
        let (id, state) = (job.text(id_column)?, job.int(state_column)?);
        if id == lease.id {
            let (attempt, worker) = (job.int(attempt_column)?, job.text(worker_column)?);
            is_lease_valid = state == OPEN
                && attempt == lease.attempt
                && (worker == lease.worker || copies::is_copy(sql, lease)?);
            outputs.push(output.to_owned());
        } else {
            all_others_done &= state == DONE;
            outputs.push(job.text(output_column)?);
        }
    }
    if !is_lease_valid {
        return Err(LeaseError::Late);
    }
    let store_output = "UPDATE job SET state = $2, output = $3, error = NULL WHERE id = $1";
    sql.execute(store_output, &[Value::from(&lease.id), DONE.into(), output.into()])?;
    Ok(all_others_done.then_some(outputs))
}

/// Gives a job back undone, for example when a worker is told to end. The lease does not count as an attempt.
pub fn give_back_job(sql: &mut dyn Sql, lease: &Lease) -> Result<(), DbError> {
    if copies::leave_to_other(sql, lease)? {
        return Ok(());
    }
    let put_back = "UPDATE job SET due = now_ms(), worker = NULL, attempt = attempt - 1
        WHERE id = $1 AND attempt = $2 AND worker = $3 AND state = 0";
    sql.execute(put_back, &lease_key(lease)).map(drop)
}

/// Frees all jobs of a worker that is gone, and returns how many. If the worker comes back before another one takes a
/// job, its result still counts.
pub fn release_worker(sql: &mut dyn Sql, worker: &str) -> Result<u64, DbError> {
    copies::leave_all_to_others(sql, worker)?;
    sql.execute(
        "UPDATE job SET due = now_ms(), begun = NULL WHERE worker = $1 AND state = 0 AND due > now_ms()",
        &[worker.into()],
    )
}

/// Why a worker's message about a job is refused.
#[derive(Debug, thiserror::Error)]
pub enum LeaseError {
    /// Another worker has the job now, or the job is done or cancelled.
    #[error("the lease is over: another worker has the job, or it was cancelled")]
    Late,
    /// The database failed.
    #[error(transparent)]
    Db(#[from] DbError),
}

/// What the queue does with a job that failed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FailureOutcome {
    /// There will be another attempt.
    WillRetry,
    /// There will be no further attempt, and the task has ended.
    Dead,
}
