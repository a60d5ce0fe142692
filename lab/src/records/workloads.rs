//! The records of workloads: creates, describes, lists and cancels them, for the HTTP routes. A *workload* is a filter
//! recipe, such as `blur:2`, and the pictures that it is applied to. It belongs to one account.
//!
//! It is a row of the table `workload`. Its uploaded pictures (`original`) and their results (`filtered`) are rows of
//! `image`, and its unfinished work is jobs in the queue. Each function runs in the caller's transaction.

use jobs::{DbError, Sql, Value, queue};
use lab_client::{Workload, WorkloadStatus};
use messages::Code;

use crate::error::{self, Error, Result};

/// A new workload: what should be done with its pictures.
#[derive(Clone, Debug)]
pub struct NewWorkload {
    pub id: String,
    pub account: String,
    /// If empty, the workload is in no list.
    pub name: String,
    pub recipe: String,
    /// The results are for an album. The column is called `versions`, as an album calls a filtered picture a version.
    pub is_for_album: bool,
}

/// What the table `workload` has about a workload.
pub(super) struct StoredWorkload {
    name: String,
    pub recipe: String,
    pub is_cancelled: bool,
    pub is_for_album: bool,
}

/// Records a workload, unless there is one with this id already, and describes it.
pub fn add_workload(sql: &mut dyn Sql, new_workload: &NewWorkload) -> Result<Workload> {
    let insert = "INSERT INTO workload (id, account, name, recipe, versions, created, cancelled)
        VALUES ($1, $2, $3, $4, $5, now_ms(), 0) ON CONFLICT DO NOTHING";
    let NewWorkload { id, account, name, recipe, is_for_album } = new_workload;
    let is_for_album = Value::from(i64::from(*is_for_album));
    sql.execute(insert, &[id.into(), account.into(), name.into(), recipe.into(), is_for_album])?;
    find_workload(sql, account, id)
}

/// Describes a workload. Its status is not stored, but follows from its jobs and pictures.
pub fn find_workload(sql: &mut dyn Sql, account: &str, id: &str) -> Result<Workload> {
    let StoredWorkload { name, recipe, is_cancelled, .. } = stored_workload(sql, account, id)?;
    let jobs = queue::count_jobs(sql, id)?;
    let select_results = "SELECT id FROM image WHERE workload = $1 AND type = 'filtered' ORDER BY id";
    let results = sql.query(select_results, &[id.into()])?;
    let count = "SELECT count(*), count(CASE WHEN state = 'failed' THEN 1 END) FROM image
        WHERE workload = $1 AND type = 'original'";
    let counts = sql.query(count, &[id.into()])?;
    let (images, failed) =
        counts.first().map_or(Ok((0, 0)), |row| Ok::<_, DbError>((row.int(0)?, row.int(1)?)))?;
    let status = if is_cancelled {
        WorkloadStatus::Cancelled
    } else if jobs.running == 0 && jobs.waiting == 0 && images > 0 {
        WorkloadStatus::Completed
    } else if jobs.running == 0 && results.is_empty() {
        WorkloadStatus::Scheduling
    } else {
        WorkloadStatus::Running
    };
    Ok(Workload {
        workload_id: id.to_owned(),
        filter: recipe,
        workload_name: name,
        status,
        running_jobs: jobs.running,
        filtered_images: results.iter().map(|row| row.text(0)).collect::<std::result::Result<_, _>>()?,
        images,
        failed,
    })
}

/// An account's workloads, newest first, as ids sort by time. Only an id that is derived from a client's Idempotency-Key
/// header may stand anywhere.
pub fn list_workloads(sql: &mut dyn Sql, account: &str, listed_max: i64) -> Result<Vec<Workload>> {
    let select = "SELECT id FROM workload WHERE account = $1 AND name <> '' ORDER BY id DESC LIMIT $2";
    let rows = sql.query(select, &[account.into(), listed_max.into()])?;
    rows.iter().map(|row| find_workload(sql, account, &row.text(0)?)).collect()
}

/// Cancels the work that is not done yet. With `forget`, also removes the workload and its pictures.
pub fn cancel_workload(sql: &mut dyn Sql, account: &str, id: &str, forget: bool) -> Result<Workload> {
    // An account can cancel only its own workloads.
    stored_workload(sql, account, id)?;
    queue::cancel_workload(sql, id)?;
    sql.execute("UPDATE workload SET cancelled = 1 WHERE id = $1", &[id.into()])?;
    let cancel_unfinished =
        "UPDATE image SET state = 'cancelled' WHERE workload = $1 AND state IN ('queued', 'running')";
    sql.execute(cancel_unfinished, &[id.into()])?;
    let cancelled = find_workload(sql, account, id)?;
    if forget {
        // `part` lists the bytes that workers have stored while they worked on a picture.
        for delete in [
            "DELETE FROM part WHERE task IN (SELECT id FROM image WHERE workload = $1)",
            "DELETE FROM image WHERE workload = $1",
            "DELETE FROM workload WHERE id = $1",
        ] {
            sql.execute(delete, &[id.into()])?;
        }
    }
    Ok(cancelled)
}

/// Lets a cancelled workload take new pictures. Those that were cancelled stay so.
pub fn reopen_workload(sql: &mut dyn Sql, id: &str) -> Result<()> {
    Ok(sql.execute("UPDATE workload SET cancelled = 0 WHERE id = $1", &[id.into()]).map(drop)?)
}

/// Finds an account's workload, or says that there is none.
pub(super) fn stored_workload(sql: &mut dyn Sql, account: &str, id: &str) -> Result<StoredWorkload> {
    let select = "SELECT name, recipe, cancelled, versions FROM workload WHERE id = $1 AND account = $2";
    let rows = sql.query(select, &[id.into(), account.into()])?;
    let row = rows.first().ok_or_else(|| workload_not_found(id))?;
    Ok(StoredWorkload {
        name: row.text(0)?,
        recipe: row.text(1)?,
        is_cancelled: row.int(2)? == 1,
        is_for_album: row.int(3)? == 1,
    })
}

fn workload_not_found(id: &str) -> Error {
    error::new(Code::NotFound, format!("you have no workload {id:?}"), "POST /workloads creates one")
}
