//! Hands waiting jobs to a worker that asks for some. The worker gets a *lease* on each: until the time in the column
//! `due`, no other worker gets that job.
//!
//! A job can be taken if it has not ended (`state = 0`) and `due` has passed. This also covers a job whose last worker has
//! died, as that worker's lease has run out. Jobs with the same needs of memory and tags form a *lane*. The worker gets the
//! job that stands first in all lanes that it can run.

use super::lane::can_run;
use super::tables::{OPEN_JOB_COLUMNS, OpenJob, give_up_task, lease_key};
use super::{ATTEMPTS_MAX, LEASE_MS, Lease, Worker};
use crate::db::{DbError, Row, Sql, Value};

/// What [`take_jobs`] found.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TakenJobs {
    /// Jobs that the worker may now run.
    pub leases: Vec<Lease>,
    /// Tasks that ended because one of their jobs had no attempt left.
    pub dead_tasks: Vec<DeadTask>,
}

/// A task that failed for good.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DeadTask {
    /// The id of the task.
    pub task: String,
    /// The last error of its dead job.
    pub error: String,
}

/// Leases up to `jobs_max` jobs to a worker, for [`LEASE_MS`].
pub fn take_jobs(sql: &mut dyn Sql, worker: &Worker, jobs_max: usize) -> Result<TakenJobs, DbError> {
    take_jobs_by(sql, worker, jobs_max, &TakeRules::default())
}

/// What a caller that watches its workers knows better than the queue.
#[derive(Clone, Copy, Debug, Default)]
pub struct TakeRules<'a> {
    /// Jobs that one of these workers can run are left to them.
    pub leave_to: &'a [Worker],
    /// The caller calls [`release_worker`](super::release_worker) for each worker that it loses. So a lease that merely ran out
    /// says that the caller was away, not the worker, and does not count as an attempt.
    pub spare_expired_leases: bool,
}

/// As [`take_jobs`], with further rules.
pub fn take_jobs_by(
    sql: &mut dyn Sql,
    worker: &Worker,
    jobs_max: usize,
    rules: &TakeRules<'_>,
) -> Result<TakenJobs, DbError> {
    let mut taken = TakenJobs::default();
    let mut free_memory = worker.memory;
    while taken.leases.len() < jobs_max {
        let worker_with_room = Worker { memory: free_memory, ..worker.clone() };
        let Some(job) = next_in_line(sql, &worker_with_room, rules.leave_to)? else { break };
        let attempt = job.attempt + 1;
        let spared = job.spared + i64::from(rules.spare_expired_leases && job.is_unreleased);
        if attempt - spared > ATTEMPTS_MAX {
            taken.dead_tasks.push(give_up(sql, job)?);
            continue;
        }
        let lease = job.into_lease(attempt, worker);
        store_lease(sql, &lease, &worker.machine, spared)?;
        free_memory = free_memory.saturating_sub(lease.memory);
        taken.leases.push(lease);
    }
    Ok(taken)
}

/// Gives up a job that has had all its attempts, and its task with it.
fn give_up(sql: &mut dyn Sql, job: OpenJob) -> Result<DeadTask, DbError> {
    let error = if job.error.is_empty() {
        format!("{ATTEMPTS_MAX} workers ended or fell silent while they had it")
    } else {
        job.error
    };
    give_up_task(sql, &job.id, &job.task, &error)?;
    Ok(DeadTask { task: job.task, error })
}

fn store_lease(sql: &mut dyn Sql, lease: &Lease, machine: &str, spared: i64) -> Result<(), DbError> {
    let update =
        "UPDATE job SET attempt = $2, worker = $3, machine = $4, begun = now_ms(), due = now_ms() + $5, spared = $6
        WHERE id = $1";
    let [id, attempt, worker] = lease_key(lease);
    sql.execute(update, &[id, attempt, worker, machine.into(), LEASE_MS.into(), spared.into()]).map(drop)
}

/// The job that a worker should get now: of the first jobs in all lanes that the worker can run, the one that comes
/// first.
fn next_in_line(sql: &mut dyn Sql, worker: &Worker, leave_to: &[Worker]) -> Result<Option<OpenJob>, DbError> {
    // This lists the lanes, as `SELECT DISTINCT lane` would, but without reading every job: each round of the recursion jumps
    // to the next lane in the index.
    let select_lanes = "WITH RECURSIVE found (lane) AS (
            SELECT min(lane) FROM job WHERE state = 0
            UNION ALL
            SELECT (SELECT min(lane) FROM job WHERE state = 0 AND lane > found.lane) FROM found WHERE found.lane IS NOT NULL
        ) SELECT lane FROM found WHERE lane IS NOT NULL";
    // On PostgreSQL `/*skip locked*/` passes over a job that another transaction is just taking.
    let select_first = format!(
        "SELECT {OPEN_JOB_COLUMNS}, rank, turn FROM job
        WHERE state = 0 AND lane = $1 AND due <= now_ms() ORDER BY rank, turn, id LIMIT 1 /*skip locked*/"
    );
    let mut next_job: Option<(LinePosition, Row)> = None;
    for lane in sql.query(select_lanes, &[])? {
        let lane = lane.text(0)?;
        if !can_run(worker, &lane) || leave_to.iter().any(|other| can_run(other, &lane)) {
            continue;
        }
        if let Some(row) = sql.query(&select_first, &[Value::from(&lane)])?.into_iter().next() {
            // These two columns follow the OPEN_JOB_COLUMNS.
            let position = LinePosition { rank: row.int(11)?, turn: row.int(12)? };
            if next_job.as_ref().is_none_or(|(next_position, _)| position < *next_position) {
                next_job = Some((position, row));
            }
        }
    }
    next_job.map(|(_, row)| OpenJob::from_row(&row)).transpose()
}

/// Where a job stands among all that wait. The lower rank (priority) comes first, then the lower turn (number in the line).
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct LinePosition {
    rank: i64,
    turn: i64,
}
