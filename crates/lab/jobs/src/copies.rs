//! Copies of slow jobs, so that one slow machine does not hold up the end of a task.
//!
//! Normally one worker has a job: it holds the job's *lease*, which is noted in the table `job` and runs out at `job.due`
//! unless the worker renews it. When nothing else is left for an idle worker, [`copy_slow_job`] gives it a *copy* of a job
//! that has been running on another machine for some time. A copy is a second lease of the same attempt, and a row of the
//! table `copy`.
//!
//! ```text
//! job    id 7    attempt 1   worker slow   begun (when it was taken)   due (both workers renew it)
//! copy   job 7   attempt 1   worker idle
//! ```
//!
//! The first result counts, and the other worker is told to stop when it renews its lease. If either of the two fails or
//! dies, the other one has the job alone: the row in `copy` is deleted, and if it was `slow` that dropped out, `idle` takes its
//! place in `job`. The rules in [`queue`](crate::queue) call the other functions here for that.
//!
//! That costs no attempt. So a job at which a worker has failed or died is never copied again, or two workers could take turns at it
//! for ever. Its `error` marks it, which is empty after a death.
//!
//! In the statements, `state = 0` is a job that has not ended, and `lease_key` gives `$1`, `$2` and `$3`: the job's id, the
//! number of the attempt and the worker's name. All run in the caller's transaction.

use crate::db::{DbError, Sql, Value};
use crate::queue::{LEASE_MS, Lease, OPEN_JOB_COLUMNS, OpenJob, Worker, can_run, lease_key};

/// How long a job must have been running before it is copied, in milliseconds.
pub const SLOW_MS: i64 = 3_000;
/// How many slow jobs are looked at to find one that the worker can run.
const CANDIDATES_MAX: i64 = 16;

/// Leases a copy of the job that has been running the longest on another machine, if there is a slow one.
pub fn copy_slow_job(sql: &mut dyn Sql, worker: &Worker) -> Result<Option<Lease>, DbError> {
    // Removes copies whose job has ended or is in another attempt.
    let delete_finished = "DELETE FROM copy WHERE NOT EXISTS
        (SELECT 1 FROM job WHERE job.id = copy.job AND job.attempt = copy.attempt AND job.state = 0)";
    sql.execute(delete_finished, &[])?;
    // Jobs that have been running on another machine ($2) for `SLOW_MS` ($1), and have no copy and no error yet.
    let select_slow = format!(
        "SELECT {OPEN_JOB_COLUMNS} FROM job
        WHERE state = 0 AND worker IS NOT NULL AND due > now_ms() AND begun <= now_ms() - $1 AND machine <> $2
            AND error IS NULL AND NOT EXISTS (SELECT 1 FROM copy WHERE copy.job = job.id)
        ORDER BY begun LIMIT $3"
    );
    let parameters: [Value; 3] = [SLOW_MS.into(), Value::from(&worker.machine), CANDIDATES_MAX.into()];
    for row in sql.query(&select_slow, &parameters)? {
        let job = OpenJob::from_row(&row)?;
        // A job's *lane* says what a worker needs for it.
        if can_run(worker, &job.lane) {
            let attempt = job.attempt;
            let lease = job.into_lease(attempt, worker);
            let insert = "INSERT INTO copy (job, attempt, worker, machine) VALUES ($1, $2, $3, $4)
                ON CONFLICT DO NOTHING";
            let [id, attempt, worker_name] = lease_key(&lease);
            let values = [id, attempt, worker_name, Value::from(&worker.machine)];
            // A job has one copy at most, as `copy.job` is the primary key. Another worker may have got it meanwhile.
            return Ok((sql.execute(insert, &values)? == 1).then_some(lease));
        }
    }
    Ok(None)
}

/// Whether this lease is that of a copy.
pub(crate) fn is_copy(sql: &mut dyn Sql, lease: &Lease) -> Result<bool, DbError> {
    let select_copy = "SELECT 1 FROM copy WHERE job = $1 AND attempt = $2 AND worker = $3";
    Ok(!sql.query(select_copy, &lease_key(lease))?.is_empty())
}

/// Renews the job's lease for the worker that has the copy. So the job stays leased as long as one of the two is alive.
/// Returns `false` if this worker has no copy of an open job.
pub(crate) fn renew_copy(sql: &mut dyn Sql, lease: &Lease) -> Result<bool, DbError> {
    let renew = "UPDATE job SET due = now_ms() + $4 WHERE id = $1 AND attempt = $2 AND state = 0
        AND EXISTS (SELECT 1 FROM copy WHERE job = $1 AND attempt = $2 AND worker = $3)";
    let [id, attempt, worker] = lease_key(lease);
    Ok(sql.execute(renew, &[id, attempt, worker, LEASE_MS.into()])? == 1)
}

/// Called for a worker that fails at a job or gives it back. If a second worker has the job, leaves it to that one and
/// returns `true`.
pub(crate) fn leave_to_other(sql: &mut dyn Sql, lease: &Lease) -> Result<bool, DbError> {
    let key = lease_key(lease);
    // If this worker has the copy, the job counts as just begun, and the copy is removed. So the next copy is made after `SLOW_MS`
    // at the earliest. Otherwise a worker that gives the job back would get it again at once.
    let restart_time = "UPDATE job SET begun = now_ms() WHERE id = $1 AND attempt = $2 AND state = 0
        AND EXISTS (SELECT 1 FROM copy WHERE job = $1 AND attempt = $2 AND worker = $3)";
    sql.execute(restart_time, &key)?;
    if sql.execute("DELETE FROM copy WHERE job = $1 AND attempt = $2 AND worker = $3", &key)? == 1 {
        return Ok(true);
    }
    // If this worker has the job's own lease, the worker with the copy gets that lease.
    let hand_over = "UPDATE job
        SET (worker, machine) = (SELECT worker, machine FROM copy WHERE copy.job = job.id), begun = now_ms()
        WHERE id = $1 AND attempt = $2 AND worker = $3 AND state = 0
            AND EXISTS (SELECT 1 FROM copy WHERE copy.job = job.id AND copy.attempt = job.attempt)";
    let is_handed_over = sql.execute(hand_over, &key)? == 1;
    if is_handed_over {
        sql.execute("DELETE FROM copy WHERE job = $1", &key[..1])?;
    }
    Ok(is_handed_over)
}

/// Called for a worker that has ended or fallen silent. Leaves each of its jobs that has a second worker to that one.
pub(crate) fn leave_all_to_others(sql: &mut dyn Sql, worker: &str) -> Result<(), DbError> {
    let mark = "UPDATE job SET error = '' WHERE error IS NULL AND state = 0
        AND id IN (SELECT job FROM copy) AND (worker = $1 OR id IN (SELECT job FROM copy WHERE worker = $1))";
    sql.execute(mark, &[worker.into()])?;
    sql.execute("DELETE FROM copy WHERE worker = $1", &[worker.into()])?;
    let hand_over = "UPDATE job
        SET (worker, machine) = (SELECT worker, machine FROM copy WHERE copy.job = job.id)
        WHERE worker = $1 AND state = 0
            AND EXISTS (SELECT 1 FROM copy WHERE copy.job = job.id AND copy.attempt = job.attempt)";
    sql.execute(hand_over, &[worker.into()])?;
    // The second workers now have the jobs' own leases, so the copies are removed.
    let delete_handed_over = "DELETE FROM copy WHERE EXISTS
        (SELECT 1 FROM job WHERE job.id = copy.job AND job.attempt = copy.attempt AND job.worker = copy.worker)";
    sql.execute(delete_handed_over, &[]).map(drop)
}
