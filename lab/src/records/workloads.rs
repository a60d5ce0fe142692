//! The records of workloads: creates, describes, lists and cancels them, for the HTTP routes. A *workload* is a filter
//! recipe, such as `blur:2`, and the pictures that it is applied to. It belongs to one account.
//!
//! It is a row of the table `workload`. Its uploaded pictures (`original`) and their results (`filtered`) are rows of
//! `image`, and its unfinished work is jobs in the queue. Each function runs in the caller's transaction.

use jobs::{Sql, Value, queue};
use lab_client::{WaitReason, Workload, WorkloadStatus};
use messages::Code;
use serde::Serialize;

use super::missing::add_missing_files;
use crate::error::{self, Error, Result};
use crate::needs;
use crate::worker_list::{self, WorkerInfo};

/// A new workload: what should be done with its pictures.
#[derive(Clone, Debug, Default)]
pub(crate) struct NewWorkload {
    pub id: String,
    pub account: String,
    /// If empty, the workload is in no list.
    pub name: String,
    pub recipe: String,
    /// The recipe as the user wrote it, if they did.
    pub given: String,
    /// Only workers with all of these get its jobs.
    pub tags: Vec<String>,
    /// The results are for an album. The column is called `versions`, as an album calls a filtered picture a version.
    pub is_for_album: bool,
    pub background: Option<Background>,
    /// The names of the files that are to come, if the user has given them.
    pub files: Vec<String>,
}

/// The picture that a workload's recipe has as its background.
#[derive(Clone, Debug)]
pub(crate) struct Background {
    pub hash: String,
    /// Memory that it takes in a job, in bytes.
    pub memory: u64,
}

/// What the table `workload` has about a workload.
pub(super) struct StoredWorkload {
    name: String,
    given: String,
    pub recipe: String,
    pub tags: Vec<String>,
    pub background_memory: u64,
    pub is_cancelled: bool,
    pub is_for_album: bool,
}

/// What the routes say about a workload.
#[derive(Serialize)]
pub(crate) struct WorkloadState {
    #[serde(flatten)]
    pub workload: Workload,
    /// The recipe in full: `blur:2`, where `filter` is `blur`.
    recipe: String,
    tags: Vec<String>,
    /// How many results it has.
    done: i64,
    /// How many of the files that it was created with the service has not got, and how many of those it has refused.
    missing: i64,
    refused: i64,
    /// Of the films and clips that are being worked on.
    frames: i64,
    frames_done: i64,
    #[serde(flatten)]
    reason: WaitReason,
}

/// Whether a description lists the ids of the results. They can be 100,000.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Ids {
    Listed,
    LeftOut,
}

/// Records a workload, unless there is one with this id already.
pub(crate) fn add_workload(sql: &mut dyn Sql, new_workload: &NewWorkload) -> Result<()> {
    let insert = "INSERT INTO workload (id, account, name, recipe, versions, given, tags, background_memory, created, cancelled)
        VALUES ($1, $2, $3, $4, $5, $6, $7, $8, now_ms(), 0) ON CONFLICT DO NOTHING";
    let NewWorkload { id, account, name, recipe, given, tags, is_for_album, background, files } =
        new_workload;
    let (is_for_album, tags) = (Value::from(i64::from(*is_for_album)), Value::Text(tags.join(",")));
    let memory = Value::Int(background.as_ref().map_or(0, |it| it.memory as i64));
    let values =
        [id.into(), account.into(), name.into(), recipe.into(), is_for_album, given.into(), tags, memory];
    if sql.execute(insert, &values)? == 0 {
        return Ok(());
    }

    if let Some(Background { hash, .. }) = background {
        sql.execute("INSERT INTO part (task, hash) VALUES ($1, $2)", &[background_task(id), hash.into()])?;
    }
    add_missing_files(sql, id, files)
}

/// The name under which the table `part` keeps a workload's background from the clean-up. The id alone can also be that of a
/// picture, if both came with the same Idempotency-Key.
fn background_task(workload: &str) -> Value {
    Value::Text(format!("background of {workload}"))
}

pub(crate) fn find_workload(sql: &mut dyn Sql, account: &str, id: &str, ids: Ids) -> Result<WorkloadState> {
    let workers = worker_list::list(sql)?;
    describe(sql, account, id, ids, &workers)
}

/// An account's workloads, newest first, as ids sort by time. Only an id that is derived from a client's Idempotency-Key
/// header may stand anywhere.
pub(crate) fn list_workloads(
    sql: &mut dyn Sql,
    account: &str,
    listed_max: i64,
    ids: Ids,
) -> Result<Vec<WorkloadState>> {
    let select = "SELECT id FROM workload WHERE account = $1 AND name <> '' ORDER BY id DESC LIMIT $2";
    let (rows, workers) = (sql.query(select, &[account.into(), listed_max.into()])?, worker_list::list(sql)?);
    rows.iter().map(|row| describe(sql, account, &row.text(0)?, ids, &workers)).collect()
}

/// Describes a workload. Its status is not stored, but follows from its jobs and pictures.
fn describe(
    sql: &mut dyn Sql,
    account: &str,
    id: &str,
    ids: Ids,
    workers: &[WorkerInfo],
) -> Result<WorkloadState> {
    let StoredWorkload { name, given, recipe, tags, is_cancelled, .. } = stored_workload(sql, account, id)?;
    let jobs = queue::count_jobs(sql, id)?;
    let count = "SELECT count(*), count(CASE WHEN state = 'failed' THEN 1 END), count(result),
            count(CASE WHEN state IN ('queued', 'running') THEN 1 END),
            CAST(COALESCE(sum(CASE WHEN state = 'running' THEN frames END), 0) AS BIGINT),
            CAST(COALESCE(sum(CASE WHEN state = 'running' THEN frames_done END), 0) AS BIGINT),
            (SELECT count(*) FROM missing_file WHERE workload = $1),
            (SELECT count(missing_file.error) FROM missing_file WHERE workload = $1)
        FROM image WHERE workload = $1 AND type = 'original'";
    let counts = sql.query(count, &[id.into()])?;
    let count = |column| counts.first().map_or(Ok(0), |row| row.int(column));
    let (images, failed, done, unfinished) = (count(0)?, count(1)?, count(2)?, count(3)?);
    let (frames, frames_done, missing, refused) = (count(4)?, count(5)?, count(6)?, count(7)?);
    let select_results = "SELECT id FROM image WHERE workload = $1 AND type = 'filtered' ORDER BY id";
    let results = if ids == Ids::Listed { sql.query(select_results, &[id.into()])? } else { Vec::new() };
    let status = if is_cancelled {
        WorkloadStatus::Cancelled
    } else if unfinished == 0 && images > 0 {
        WorkloadStatus::Completed
    } else if jobs.running == 0 && done == 0 && frames == 0 {
        WorkloadStatus::Scheduling
    } else {
        WorkloadStatus::Running
    };
    let mut reason = WaitReason::default();
    if jobs.waiting > 0 {
        reason = why_jobs_wait(sql, id, workers)?;
    } else if images == 0 && refused == 0 && !is_cancelled {
        let tags = tags.iter().cloned().chain(needs::tag_for_recipe(&recipe)).collect();
        reason.waiting_for = needs::missing_worker(&queue::Needs { memory: 0, tags }, workers);
    }
    let workload = Workload {
        workload_id: id.to_owned(),
        filter: if given.is_empty() { recipe.clone() } else { given },
        workload_name: name,
        status,
        running_jobs: if status == WorkloadStatus::Completed { 0 } else { jobs.running },
        filtered_images: results.iter().map(|row| row.text(0)).collect::<Result<_, _>>()?,
        images,
        failed,
    };
    Ok(WorkloadState { workload, recipe, tags, done, missing, refused, frames, frames_done, reason })
}

/// What holds up the jobs of a workload that no worker has.
pub(crate) fn why_jobs_wait(sql: &mut dyn Sql, id: &str, workers: &[WorkerInfo]) -> Result<WaitReason> {
    let wanted = queue::waiting_needs(sql, id)?;
    let waiting_for = wanted.iter().find_map(|needs| needs::missing_worker(needs, workers));
    Ok(WaitReason { waiting_for, retrying_after: queue::error_before_retry(sql, id)? })
}

/// What holds up the workload of a picture.
pub(crate) fn why_file_waits(sql: &mut dyn Sql, account: &str, id: &str) -> Result<WaitReason> {
    let select = "SELECT workload FROM image WHERE id = $1 AND account = $2";
    let rows = sql.query(select, &[id.into(), account.into()])?;
    let Some(row) = rows.first() else { return Ok(WaitReason::default()) };

    let workers = worker_list::list(sql)?;
    why_jobs_wait(sql, &row.text(0)?, &workers)
}

/// Cancels the work that is not done yet. With `forget`, also removes the workload and its pictures.
pub(crate) fn cancel_workload(
    sql: &mut dyn Sql,
    account: &str,
    id: &str,
    forget: bool,
) -> Result<WorkloadState> {
    // An account can cancel only its own workloads.
    stored_workload(sql, account, id)?;
    queue::cancel_workload(sql, id)?;
    sql.execute("UPDATE workload SET cancelled = 1 WHERE id = $1", &[id.into()])?;
    let cancel_unfinished =
        "UPDATE image SET state = 'cancelled' WHERE workload = $1 AND state IN ('queued', 'running')";
    sql.execute(cancel_unfinished, &[id.into()])?;
    // These tables list the bytes that workers have stored while they worked on a picture.
    for table in ["part", "frame"] {
        let delete = format!("DELETE FROM {table} WHERE task IN (SELECT id FROM image WHERE workload = $1)");
        sql.execute(&delete, &[id.into()])?;
    }
    let cancelled = find_workload(sql, account, id, Ids::Listed)?;
    if forget {
        sql.execute("DELETE FROM part WHERE task = $1", &[background_task(id)])?;
        sql.execute("DELETE FROM missing_file WHERE workload = $1", &[id.into()])?;
        for delete in ["DELETE FROM image WHERE workload = $1", "DELETE FROM workload WHERE id = $1"] {
            sql.execute(delete, &[id.into()])?;
        }
    }
    Ok(cancelled)
}

/// Lets a cancelled workload take new pictures. Those that were cancelled stay so.
pub(crate) fn reopen_workload(sql: &mut dyn Sql, id: &str) -> Result<()> {
    Ok(sql.execute("UPDATE workload SET cancelled = 0 WHERE id = $1", &[id.into()]).map(drop)?)
}

/// Finds an account's workload, or says that there is none.
pub(super) fn stored_workload(sql: &mut dyn Sql, account: &str, id: &str) -> Result<StoredWorkload> {
    let select = "SELECT name, recipe, cancelled, versions, given, tags, background_memory FROM workload WHERE id = $1 AND account = $2";
    let rows = sql.query(select, &[id.into(), account.into()])?;
    let row = rows.first().ok_or_else(|| workload_not_found(id))?;
    Ok(StoredWorkload {
        name: row.text(0)?,
        recipe: row.text(1)?,
        is_cancelled: row.int(2)? == 1,
        is_for_album: row.int(3)? == 1,
        given: row.text(4)?,
        tags: split_tags(&row.text(5)?),
        background_memory: row.int(6)? as u64,
    })
}

/// Reads the column `tags`.
pub(super) fn split_tags(text: &str) -> Vec<String> {
    text.split(',').filter(|tag| !tag.is_empty()).map(str::to_owned).collect()
}

fn workload_not_found(id: &str) -> Error {
    error::new(Code::NotFound, format!("you have no workload {id:?}"), "POST /workloads creates one")
}
