//! Takes an uploaded picture through its work, in the database. Each function runs in the caller's transaction, together
//! with the changes to the job queue.
//!
//! The work on one picture is a *task* of the queue, with the id of the picture. It has *stages*, one after the other,
//! whose *jobs* can run at the same time. The task's *kind* (`kinds/`) plans the jobs of each stage.
//!
//! 1. [`add_image`] records the upload in the table `image`, and queues the first stage.
//! 2. [`record_start`] notes that a worker has taken a job.
//! 3. [`accept_output`] takes each job's output. After the last one of a stage it queues the next stage.
//! 4. After the last stage it records the result, as a second row of `image`. Or [`record_failure`] ends the task.

use jobs::queue::{self, Lease, Stage};
use jobs::{Sql, Value};
use messages::Code;

use super::workloads::stored_workload;
use crate::error::{self, Result, internal};
use crate::kinds::{self, NextStage, PictureResult, PictureTask};
use crate::state::new_id;

/// The number of a task's first stage.
const FIRST_STAGE: i64 = 0;
// The queue takes lower ranks first.
/// The rank of jobs whose result somebody is waiting for.
const AWAITED_RANK: i64 = 0;
const NORMAL_RANK: i64 = 1;

/// An uploaded picture, and how it should be worked on.
#[derive(Clone, Debug)]
pub struct Upload {
    pub id: String,
    pub workload: String,
    pub account: String,
    pub name: String,
    pub hash: String,
    pub size: i64,
    pub header: PictureHeader,
    /// Into how many bands of rows to cut it, if its kind of work can do that. The column is called `parts`.
    pub bands: i64,
    /// Somebody is waiting for the result, so it comes before other work.
    pub is_awaited: bool,
}

/// What the header of a picture's file says.
#[derive(Clone, Copy, Debug)]
pub struct PictureHeader {
    pub media: codec::Media,
    pub width: u32,
    pub height: u32,
    /// Size of the decoded pixels, in bytes.
    pub decoded_bytes: u64,
    /// It has more than one frame or page.
    pub has_more_frames: bool,
}

/// Records a picture and queues its first jobs. Repeating the same upload changes nothing.
pub fn add_image(sql: &mut dyn Sql, upload: &Upload) -> Result<()> {
    let workload = stored_workload(sql, &upload.account, &upload.workload)?;
    if workload.is_cancelled {
        return Err(error::new(
            Code::Denied,
            "this workload was cancelled",
            "POST /workloads creates another",
        ));
    }
    // The memory that a worker needs, estimated: the decoder's planes, the pixels and the result take about four times the pixels.
    let memory = upload.header.decoded_bytes * 4 + upload.size as u64;
    // The file of a filtered clip grows in memory, and can be many times as large as a lossy source.
    let clip_bytes = (upload.size as u64 * 16).min(versions::clip::BYTES_MAX as u64);
    let memory = if upload.header.has_more_frames { memory + clip_bytes } else { memory };
    let task = PictureTask {
        id: upload.id.clone(),
        hash: upload.hash.clone(),
        recipe: workload.recipe,
        is_for_album: workload.is_for_album,
        bands: upload.bands,
        memory,
    };
    let kind = kinds::kind_for_task(&task);
    let is_new = insert_original(sql, upload, kind.name, memory)?;
    if !is_new {
        return Ok(());
    }
    match (kind.plan)(&task, FIRST_STAGE, &[])? {
        NextStage::Jobs(jobs) => {
            let rank = if upload.is_awaited { AWAITED_RANK } else { NORMAL_RANK };
            let Upload { account, workload, id, .. } = upload;
            let stage = Stage { owner: account, workload, task: id, number: FIRST_STAGE, rank };
            Ok(queue::add_jobs(sql, &stage, &jobs)?)
        }
        // Every kind of work has jobs in its first stage.
        NextStage::Done(_) => Ok(()),
    }
}

/// Adds the row of an uploaded picture. Returns `false` if there is one with this id already.
fn insert_original(sql: &mut dyn Sql, upload: &Upload, kind: &str, memory: u64) -> Result<bool> {
    let header = upload.header;
    let insert = "INSERT INTO image (id, workload, account, type, name, media, hash, size, width, height, memory, kind,
            parts, state, progress, created)
        VALUES ($1, $2, $3, 'original', $4, $5, $6, $7, $8, $9, $10, $11, $12, 'queued', 0, now_ms())
        ON CONFLICT DO NOTHING";
    let values = [
        Value::from(&upload.id),
        Value::from(&upload.workload),
        Value::from(&upload.account),
        Value::from(&upload.name),
        header.media.mime().into(),
        Value::from(&upload.hash),
        upload.size.into(),
        i64::from(header.width).into(),
        i64::from(header.height).into(),
        (memory as i64).into(),
        kind.into(),
        upload.bands.into(),
    ];
    Ok(sql.execute(insert, &values)? != 0)
}

/// Records that the work on a picture has begun.
pub fn record_start(sql: &mut dyn Sql, task: &str) -> Result<()> {
    let set_running = "UPDATE image SET state = 'running' WHERE id = $1 AND state = 'queued'";
    Ok(sql.execute(set_running, &[task.into()]).map(drop)?)
}

/// Lists bytes that a worker has stored for a task in the table `part`, so that the clean-up of unused bytes spares them.
/// This does nothing if the task has ended already, which it has if none of its jobs is open (state 0).
pub fn keep_bytes_for_task(sql: &mut dyn Sql, task: &str, hash: &str) -> Result<()> {
    let insert = "INSERT INTO part (task, hash) SELECT CAST($1 AS TEXT), CAST($2 AS TEXT)
        WHERE EXISTS (SELECT 1 FROM job WHERE task = $1 AND state = 0)";
    Ok(sql.execute(insert, &[task.into(), hash.into()]).map(drop)?)
}

/// Takes the output of a job. If it was the last of its stage, queues the next stage or records the result. Returns whether the
/// work on the picture has ended.
pub fn accept_output(sql: &mut dyn Sql, lease: &Lease, output: &serde_json::Value) -> Result<bool> {
    let outputs_of_stage = queue::finish_job(sql, lease, &output.to_string())?;
    let Some(Original { account, name: original_name, task }) = find_original(sql, &lease.task)? else {
        // The picture was removed meanwhile.
        return Ok(true);
    };
    let Some(outputs) = outputs_of_stage else { return Ok(false) };
    let outputs = outputs.iter().map(|text| parse_output(text)).collect::<Result<Vec<_>>>()?;
    let kind = kinds::kind_for_task(&task);
    let next_stage = lease.stage + 1;
    match (kind.plan)(&task, next_stage, &outputs)? {
        NextStage::Jobs(jobs) => {
            let Lease { workload, task, .. } = lease;
            // The later stages of a picture must not wait behind all other pictures again.
            let rank = AWAITED_RANK;
            let stage = Stage { owner: &account, workload, task, number: next_stage, rank };
            queue::add_jobs(sql, &stage, &jobs)?;
            let progress = Value::from(100 * next_stage / kind.stages);
            sql.execute("UPDATE image SET progress = $2 WHERE id = $1", &[Value::from(task), progress])?;
            Ok(false)
        }
        NextStage::Done(result) => {
            let name = kinds::result_name(&task.recipe, &original_name, &result);
            record_result(sql, lease, &account, &name, &result)?;
            Ok(true)
        }
    }
}

/// An uploaded picture that is being worked on.
struct Original {
    account: String,
    name: String,
    task: PictureTask,
}

fn find_original(sql: &mut dyn Sql, id: &str) -> Result<Option<Original>> {
    let select = "SELECT image.account, image.name, image.hash, image.memory, image.parts, workload.recipe, workload.versions
        FROM image JOIN workload ON workload.id = image.workload WHERE image.id = $1";
    let rows = sql.query(select, &[id.into()])?;
    let Some(row) = rows.first() else { return Ok(None) };
    let task = PictureTask {
        id: id.to_owned(),
        hash: row.text(2)?,
        memory: row.int(3)? as u64,
        bands: row.int(4)?,
        recipe: row.text(5)?,
        is_for_album: row.int(6)? == 1,
    };
    Ok(Some(Original { account: row.text(0)?, name: row.text(1)?, task }))
}

fn parse_output(text: &str) -> Result<serde_json::Value> {
    serde_json::from_str(text).map_err(|error| internal(format!("a stored output is not JSON: {error}")))
}

/// Records the filtered picture.
fn record_result(
    sql: &mut dyn Sql,
    lease: &Lease,
    account: &str,
    name: &str,
    result: &PictureResult,
) -> Result<()> {
    let size = sql.query("SELECT size FROM bytes WHERE hash = $1", &[Value::from(&result.hash)])?;
    let Some(size) = size.first() else {
        return Err(internal(format!("the worker has not stored the bytes {}", result.hash)));
    };
    let result_id = new_id();
    let insert = "INSERT INTO image (id, workload, account, type, source, name, media, hash, size, width, height, memory,
            kind, parts, version, state, progress, created)
        VALUES ($1, $2, $3, 'filtered', $4, $5, $6, $7, $8, $9, $10, 0, '', 1, $11, 'done', 100, now_ms())";
    let version = result.version.as_ref().map(serde_json::to_string).and_then(std::result::Result::ok);
    let values = [
        Value::from(&result_id),
        Value::from(&lease.workload),
        account.into(),
        Value::from(&lease.task),
        name.into(),
        Value::from(&result.media),
        Value::from(&result.hash),
        size.int(0)?.into(),
        i64::from(result.width).into(),
        i64::from(result.height).into(),
        version.map_or(Value::Null, Value::Text),
    ];
    sql.execute(insert, &values)?;
    let set_done = "UPDATE image SET state = 'done', progress = 100, result = $2, error = $3 WHERE id = $1";
    let note = result.note.as_deref().map_or(Value::Null, Value::from);
    sql.execute(set_done, &[Value::from(&lease.task), Value::from(&result_id), note])?;
    delete_task_data(sql, &lease.task)
}

/// Records that the work on a picture has failed.
pub fn record_failure(sql: &mut dyn Sql, task: &str, why: &str) -> Result<()> {
    let set_failed = "UPDATE image SET state = 'failed', error = $2 WHERE id = $1 AND state <> 'done'";
    sql.execute(set_failed, &[task.into(), why.into()])?;
    delete_task_data(sql, task)
}

/// Deletes what only the work on a picture needed: its jobs, and its list of stored bytes.
fn delete_task_data(sql: &mut dyn Sql, task: &str) -> Result<()> {
    sql.execute("DELETE FROM part WHERE task = $1", &[task.into()])?;
    Ok(queue::delete_task(sql, task)?)
}
