//! Cancels, deletes and counts the queue's jobs in bulk. A *task* is all jobs for one thing that a person waits for, and a
//! *workload* is a group of tasks.
//!
//! In the statements, `state = 0` is a job that waits or runs, and `state = 2` a *dead* one, which has failed for good. A
//! job runs if it has a worker whose lease ends in the future, at `due`.

use super::Needs;
use super::lane::{memory_of, tags_of};
use super::tables::{CANCELLED, first_row};
use crate::db::{DbError, Sql};

/// Cancels all unfinished jobs of a workload, and returns how many. Workers that run one of them learn it when they
/// renew their lease.
pub fn cancel_workload(sql: &mut dyn Sql, workload: &str) -> Result<u64, DbError> {
    let cancel = "UPDATE job SET state = $2 WHERE workload = $1 AND state = 0";
    sql.execute(cancel, &[workload.into(), CANCELLED.into()])
}

/// Deletes the jobs of a task whose result is stored elsewhere. Dead jobs stay, with their errors.
pub fn delete_task(sql: &mut dyn Sql, task: &str) -> Result<(), DbError> {
    sql.execute("DELETE FROM job WHERE task = $1 AND state <> 2", &[task.into()]).map(drop)
}

/// Deletes all jobs of a task, dead ones too, so that it can be added anew.
pub fn forget_task(sql: &mut dyn Sql, task: &str) -> Result<(), DbError> {
    sql.execute("DELETE FROM job WHERE task = $1", &[task.into()]).map(drop)
}

/// What the waiting jobs of a workload need, once for all that need the same.
pub fn waiting_needs(sql: &mut dyn Sql, workload: &str) -> Result<Vec<Needs>, DbError> {
    let select =
        "SELECT DISTINCT lane FROM job WHERE workload = $1 AND state = 0 AND due <= now_ms() ORDER BY lane";
    let needs =
        |lane: String| Needs { memory: memory_of(&lane), tags: tags_of(&lane).map(str::to_owned).collect() };
    sql.query(select, &[workload.into()])?.iter().map(|row| row.text(0).map(needs)).collect()
}

/// Numbers of unfinished jobs in a workload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct JobCounts {
    /// Jobs that no worker has.
    pub waiting: i64,
    /// Jobs that a worker has.
    pub running: i64,
}

/// Counts the waiting and the running jobs of a workload.
pub fn count_jobs(sql: &mut dyn Sql, workload: &str) -> Result<JobCounts, DbError> {
    let count = "SELECT count(*), count(CASE WHEN worker IS NOT NULL AND due > now_ms() THEN 1 END)
        FROM job WHERE workload = $1 AND state = 0";
    let rows = sql.query(count, &[workload.into()])?;
    let counts = first_row(&rows)?;
    let (open, running) = (counts.int(0)?, counts.int(1)?);
    Ok(JobCounts { waiting: open - running, running })
}
