//! Hands waiting jobs to a worker that asks for some. The worker gets a *lease* on each: until the time in the column
//! `due`, no other worker gets that job.
//!
//! A job can be taken if it has not ended (`state = 0`) and `due` has passed. This also covers a job whose last worker has
//! died, as that worker's lease has run out. Jobs with the same needs of memory and tags form a *lane*. The worker gets the
//! job that stands first in all lanes that it can run.

use super::lane::can_run;
use super::rounds::{ListWorkers, Round};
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
    take_jobs_among(sql, worker, jobs_max, &TakeRules::default(), &|_| Ok(Vec::new()))
}

/// What a caller that watches its workers knows better than the queue.
#[derive(Clone, Copy, Debug, Default)]
pub struct TakeRules<'a> {
    /// Jobs that one of these workers can run are left to them, unless a worker has failed at them.
    pub leave_to: &'a [Worker],
    /// The caller calls [`release_worker`](super::release_worker) for each worker that it loses. So a lease that merely ran out
    /// says that the caller was away, not the worker, and does not count as an attempt.
    pub spare_expired_leases: bool,
}

/// As [`take_jobs`], with further rules. A job that this worker has failed at is left to the connected workers that have not.
pub fn take_jobs_among(
    sql: &mut dyn Sql,
    worker: &Worker,
    jobs_max: usize,
    rules: &TakeRules<'_>,
    list_workers: ListWorkers<'_>,
) -> Result<TakenJobs, DbError> {
    let rounds = Round::list(sql)?;
    let connected = if rounds.is_empty() { Vec::new() } else { list_workers(sql)? };

    let mut taken = TakenJobs::default();
    let mut free_memory = worker.memory;
    while taken.leases.len() < jobs_max {
        let worker_with_room = Worker { memory: free_memory, ..worker.clone() };
        let mut candidates = first_of_each_lane(sql, &worker_with_room, rules.leave_to)?;
        candidates.extend(first_of_each_round(sql, &worker_with_room, &rounds, &connected)?);

        let first = candidates.into_iter().min_by_key(|candidate| candidate.position);
        let Some(Candidate { job, begins_round, .. }) = first else { break };
        if begins_round {
            Round::begin_next(sql, &job.id)?;
        }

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

/// Of the jobs that nobody has failed at, the first one in each lane that the worker can run.
fn first_of_each_lane(
    sql: &mut dyn Sql,
    worker: &Worker,
    leave_to: &[Worker],
) -> Result<Vec<Candidate>, DbError> {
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
        WHERE state = 0 AND lane = $1 AND due <= now_ms() AND failed_by IS NULL
        ORDER BY rank, turn, id LIMIT 1 /*skip locked*/"
    );
    let mut candidates = Vec::new();
    for lane in sql.query(select_lanes, &[])? {
        let lane = lane.text(0)?;
        if !can_run(worker, &lane) || leave_to.iter().any(|other| can_run(other, &lane)) {
            continue;
        }
        if let Some(row) = sql.query(&select_first, &[Value::from(&lane)])?.first() {
            candidates.push(Candidate::from_row(row)?);
        }
    }
    Ok(candidates)
}

/// Of the jobs that have failed, the first one in each round that the worker may get now. None of these is left to a less busy
/// worker, as that may be the one that has failed.
fn first_of_each_round(
    sql: &mut dyn Sql,
    worker: &Worker,
    rounds: &[Round],
    connected: &[Worker],
) -> Result<Vec<Candidate>, DbError> {
    let mut candidates = Vec::new();

    for round in rounds.iter().filter(|round| can_run(worker, &round.lane)) {
        let begins_round = !round.is_open_to(worker);
        if begins_round && !round.is_over(connected) {
            continue;
        }

        let after_pause = if begins_round { "AND COALESCE(retry_at, 0) <= now_ms()" } else { "" };
        let select_first = format!(
            "SELECT {OPEN_JOB_COLUMNS}, rank, turn FROM job
            WHERE state = 0 AND failed_by = $1 AND lane = $2 AND due <= now_ms() {after_pause}
            ORDER BY rank, turn, id LIMIT 1 /*skip locked*/"
        );
        let rows = sql.query(&select_first, &[Value::from(&round.failed_by), Value::from(&round.lane)])?;
        if let Some(row) = rows.first() {
            candidates.push(Candidate { begins_round, ..Candidate::from_row(row)? });
        }
    }
    Ok(candidates)
}

/// A job that the worker may get.
struct Candidate {
    job: OpenJob,
    position: LinePosition,
    /// All workers have failed at it, so taking it begins its next round.
    begins_round: bool,
}

impl Candidate {
    /// Reads the [`OPEN_JOB_COLUMNS`], and after them the rank and the turn.
    fn from_row(row: &Row) -> Result<Candidate, DbError> {
        let position = LinePosition { rank: row.int(11)?, turn: row.int(12)? };
        Ok(Candidate { job: OpenJob::from_row(row)?, position, begins_round: false })
    }
}

/// Where a job stands among all that wait. The lower rank (priority) comes first, then the lower turn (number in the line).
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct LinePosition {
    rank: i64,
    turn: i64,
}
