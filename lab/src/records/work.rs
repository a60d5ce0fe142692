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
//! 5. [`retry_file`] begins anew with a picture that has no result, and [`cancel_file`] ends the work early.

use jobs::queue::{self, Lease, Stage};
use jobs::{Sql, Value};
use lab_client::{AlgorithmCall, File};
use messages::Code;

use super::files::{find_file, image_not_found};
use super::workloads::{StoredWorkload, reopen_workload, split_tags, stored_workload};
use crate::error::{self, Result, internal};
use crate::kinds::{self, Motion, NextStage, PictureResult, PictureTask, frames};
use crate::state::new_id;

/// The number of a task's first stage.
const FIRST_STAGE: i64 = 0;
// The queue takes lower ranks first.
/// The rank of jobs whose result somebody is waiting for.
const AWAITED_RANK: i64 = 0;
const NORMAL_RANK: i64 = 1;

/// An uploaded picture, and how it should be worked on.
#[derive(Clone, Debug)]
pub(crate) struct Upload {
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

/// What the header of a picture's file says. Of a film only the type is known.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PictureHeader {
    pub media: &'static str,
    pub width: u32,
    pub height: u32,
    /// Size of the decoded pixels, in bytes.
    pub decoded_bytes: u64,
    /// It has more than one frame or page.
    pub has_more_frames: bool,
}

/// Records a picture and queues its first jobs. Repeating the same upload changes nothing.
pub(crate) fn add_image(sql: &mut dyn Sql, upload: &Upload) -> Result<()> {
    let workload = stored_workload(sql, &upload.account, &upload.workload)?;
    require_open(&workload)?;
    // The memory that a worker needs, estimated: the decoder's planes, the pixels and the result take about four times the pixels.
    let memory = upload.header.decoded_bytes * 4 + upload.size as u64;
    // The file of a filtered clip grows in memory, and can be many times as large as a lossy source.
    let clip_bytes = (upload.size as u64 * 16).min(versions::clip::BYTES_MAX as u64);
    let memory = if upload.header.has_more_frames { memory + clip_bytes } else { memory };
    let motion = match motion_of(upload.header.media) {
        Motion::Film if workload.is_for_album || AlgorithmCall::is_in(&workload.recipe) => {
            return Err(error::new(
                Code::NotAnImage,
                "this is a video, and only pictures can be used here",
                "use a picture; calotype filters an album's video itself, without a job service",
            ));
        }
        Motion::Clip if !upload.header.has_more_frames || workload.is_for_album || upload.is_awaited => {
            Motion::None
        }
        motion => motion,
    };
    let StoredWorkload { recipe, is_for_album, tags, background_memory, .. } = workload;
    let (id, hash, bands) = (upload.id.clone(), upload.hash.clone(), upload.bands);
    let task = PictureTask { id, hash, recipe, is_for_album, bands, memory, background_memory, tags, motion };
    let kind = kinds::kind_for_task(&task).name;
    let is_new = insert_original(sql, upload, kind, memory)?;
    let rank = if upload.is_awaited { AWAITED_RANK } else { NORMAL_RANK };
    let (account, workload, name) = (upload.account.clone(), upload.workload.clone(), upload.name.clone());
    if is_new {
        begin(sql, &Original { account, workload, name, kind: kind.into(), task }, rank)
    } else {
        Ok(())
    }
}

/// Fails unless the workload takes uploads.
pub(super) fn require_open(workload: &StoredWorkload) -> Result<()> {
    if workload.is_cancelled {
        return Err(error::new(
            Code::Denied,
            "this workload was cancelled",
            "POST /workloads creates another",
        ));
    }
    Ok(())
}

/// How the frames of a file of this type are shared among workers, if it has several.
fn motion_of(media: &str) -> Motion {
    match media {
        "image/gif" | "image/webp" => Motion::Clip,
        _ if media.starts_with("video/") => Motion::Film,
        _ => Motion::None,
    }
}

/// Queues the first stage.
fn begin(sql: &mut dyn Sql, original: &Original, rank: i64) -> Result<()> {
    let Original { account, workload, task, kind, .. } = original;
    // Every kind of work has jobs in its first stage.
    if let NextStage::Jobs(jobs) = (kinds::kind_named(kind).plan)(task, FIRST_STAGE, &[])? {
        let stage = Stage { owner: account, workload, task: &task.id, number: FIRST_STAGE, rank };
        queue::add_jobs(sql, &stage, &jobs)?;
    }
    Ok(())
}

/// Begins the work on a picture anew, with all its attempts, if it was given up or cancelled. Otherwise nothing changes.
pub(crate) fn retry_file(sql: &mut dyn Sql, account: &str, id: &str) -> Result<()> {
    let original = find_original(sql, id)?.filter(|original| original.account == account);
    let original = original.ok_or_else(|| image_not_found(id))?;
    let set_queued =
        "UPDATE image SET state = 'queued', progress = 0, error = NULL, frames = 0, frames_done = 0
        WHERE id = $1 AND state IN ('failed', 'cancelled')";
    if sql.execute(set_queued, &[id.into()])? == 0 {
        return Ok(());
    }
    reopen_workload(sql, &original.workload)?;
    queue::forget_task(sql, id)?;
    begin(sql, &original, NORMAL_RANK)
}

/// [`retry_file`] for all pictures of a workload.
pub(crate) fn retry_workload(sql: &mut dyn Sql, account: &str, id: &str) -> Result<()> {
    // This fails unless the workload is the account's.
    stored_workload(sql, account, id)?;
    let select = "SELECT id FROM image WHERE workload = $1 AND type = 'original' AND state IN ('failed', 'cancelled') ORDER BY id";
    sql.query(select, &[id.into()])?.iter().try_for_each(|row| retry_file(sql, account, &row.text(0)?))
}

/// Cancels the work on one uploaded picture, if that has not ended. With `forget`, also removes the picture and its result.
pub(crate) fn cancel_file(sql: &mut dyn Sql, account: &str, id: &str, forget: bool) -> Result<File> {
    let select = "SELECT 1 FROM image WHERE id = $1 AND account = $2 AND type = 'original'";
    if sql.query(select, &[id.into(), account.into()])?.is_empty() {
        let message = format!("you have uploaded no original {id:?}");
        return Err(error::new(Code::NotFound, message, "GET /workloads/ID/files lists the originals"));
    }

    delete_task_data(sql, id)?;
    let set_cancelled =
        "UPDATE image SET state = 'cancelled' WHERE id = $1 AND state IN ('queued', 'running')";
    sql.execute(set_cancelled, &[id.into()])?;

    let file = find_file(sql, account, id)?;
    if forget {
        for row_id in file.result_id.iter().chain([&file.file_id]) {
            sql.execute("DELETE FROM image WHERE id = $1", &[Value::from(row_id)])?;
        }
    }
    Ok(file)
}

/// Adds the row of an uploaded picture. Returns `false` if there is one with this id already.
pub(super) fn insert_original(sql: &mut dyn Sql, upload: &Upload, kind: &str, memory: u64) -> Result<bool> {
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
        header.media.into(),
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
pub(crate) fn record_start(sql: &mut dyn Sql, task: &str) -> Result<()> {
    let set_running = "UPDATE image SET state = 'running' WHERE id = $1 AND state = 'queued'";
    Ok(sql.execute(set_running, &[task.into()]).map(drop)?)
}

/// Lists bytes that a worker has stored for a task in the table `part`, so that the clean-up of unused bytes spares them.
/// This does nothing if the task has ended already, which it has if none of its jobs is open (state 0).
pub(crate) fn keep_bytes_for_task(sql: &mut dyn Sql, task: &str, hash: &str) -> Result<()> {
    let insert = "INSERT INTO part (task, hash) SELECT CAST($1 AS TEXT), CAST($2 AS TEXT)
        WHERE EXISTS (SELECT 1 FROM job WHERE task = $1 AND state = 0)";
    Ok(sql.execute(insert, &[task.into(), hash.into()]).map(drop)?)
}

/// Takes the output of a job. If it was the last of its stage, queues the next stage or records the result. Returns whether the
/// work on the picture has ended.
pub(crate) fn accept_output(sql: &mut dyn Sql, lease: &Lease, output: &serde_json::Value) -> Result<bool> {
    let outputs_of_stage = queue::finish_job(sql, lease, &output.to_string())?;
    let Some(Original { account, name: original_name, kind, task, .. }) = find_original(sql, &lease.task)?
    else {
        // The picture was removed meanwhile.
        return Ok(true);
    };
    let has_frames = kind == frames::KIND.name;
    if has_frames && let Some(news) = frames::news_in(lease.stage, output)? {
        super::frames::record_news(sql, &lease.task, news)?;
    }
    let Some(outputs) = outputs_of_stage else { return Ok(false) };
    let outputs = outputs.iter().map(|text| parse_output(text)).collect::<Result<Vec<_>>>()?;
    let kind = kinds::kind_named(&kind);
    let next_stage = lease.stage + 1;
    match (kind.plan)(&task, next_stage, &outputs)? {
        NextStage::Jobs(jobs) => {
            let Lease { workload, task, .. } = lease;
            // The later stages of a picture must not wait behind all other pictures again. But the pieces of a film are so many that
            // all other users would wait for them.
            let rank = if has_frames && jobs.len() > 1 { NORMAL_RANK } else { AWAITED_RANK };
            let stage = Stage { owner: &account, workload, task, number: next_stage, rank };
            queue::add_jobs(sql, &stage, &jobs)?;
            if !has_frames {
                let progress = Value::from(100 * next_stage / kind.stages);
                sql.execute("UPDATE image SET progress = $2 WHERE id = $1", &[Value::from(task), progress])?;
            }
            Ok(false)
        }
        NextStage::Done(result) => {
            let name = kinds::result_name(&task.recipe, &original_name, &result);
            let Lease { workload, task: source, .. } = lease;
            let new_result = NewResult { id: &new_id(), workload, account: &account, source, name: &name };
            record_result(sql, &new_result, &result)?;
            Ok(true)
        }
    }
}

/// An uploaded picture that is being worked on.
struct Original {
    account: String,
    workload: String,
    name: String,
    /// The name of its kind of work.
    kind: String,
    task: PictureTask,
}

fn find_original(sql: &mut dyn Sql, id: &str) -> Result<Option<Original>> {
    let select = "SELECT image.account, image.name, image.hash, image.memory, image.parts, workload.recipe, workload.versions,
            workload.tags, image.media, image.workload, image.kind, workload.background_memory
        FROM image JOIN workload ON workload.id = image.workload WHERE image.id = $1";
    let rows = sql.query(select, &[id.into()])?;
    let Some(row) = rows.first() else { return Ok(None) };
    let task = PictureTask {
        id: id.to_owned(),
        hash: row.text(2)?,
        memory: row.int(3)? as u64,
        background_memory: row.int(11)? as u64,
        bands: row.int(4)?,
        recipe: row.text(5)?,
        is_for_album: row.int(6)? == 1,
        tags: split_tags(&row.text(7)?),
        motion: motion_of(&row.text(8)?),
    };
    Ok(Some(Original {
        account: row.text(0)?,
        workload: row.text(9)?,
        name: row.text(1)?,
        kind: row.text(10)?,
        task,
    }))
}

fn parse_output(text: &str) -> Result<serde_json::Value> {
    serde_json::from_str(text).map_err(|error| internal(format!("a stored output is not JSON: {error}")))
}

/// Where a result belongs, and what it is called.
pub(super) struct NewResult<'a> {
    pub id: &'a str,
    pub workload: &'a str,
    pub account: &'a str,
    /// The id of its original.
    pub source: &'a str,
    pub name: &'a str,
}

/// Records the filtered picture.
pub(super) fn record_result(
    sql: &mut dyn Sql,
    new_result: &NewResult<'_>,
    result: &PictureResult,
) -> Result<()> {
    let NewResult { id, workload, account, source, name } = *new_result;
    let size = sql.query("SELECT size FROM bytes WHERE hash = $1", &[Value::from(&result.hash)])?;
    let Some(size) = size.first() else {
        return Err(internal(format!("the worker has not stored the bytes {}", result.hash)));
    };
    let insert = "INSERT INTO image (id, workload, account, type, source, name, media, hash, size, width, height, memory,
            kind, parts, version, state, progress, created)
        VALUES ($1, $2, $3, 'filtered', $4, $5, $6, $7, $8, $9, $10, 0, '', 1, $11, 'done', 100, now_ms())";
    let version = result.version.as_ref().map(serde_json::to_string).and_then(std::result::Result::ok);
    let values = [
        id.into(),
        workload.into(),
        account.into(),
        source.into(),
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
    sql.execute(set_done, &[source.into(), id.into(), note])?;
    delete_task_data(sql, source)
}

/// Records that the work on a picture has failed.
pub(crate) fn record_failure(sql: &mut dyn Sql, task: &str, why: &str) -> Result<()> {
    let set_failed = "UPDATE image SET state = 'failed', error = $2 WHERE id = $1 AND state <> 'done'";
    sql.execute(set_failed, &[task.into(), why.into()])?;
    delete_task_data(sql, task)
}

/// Deletes what only the work on a picture needed: its jobs, and its lists of stored bytes.
fn delete_task_data(sql: &mut dyn Sql, task: &str) -> Result<()> {
    sql.execute("DELETE FROM part WHERE task = $1", &[task.into()])?;
    sql.execute("DELETE FROM frame WHERE task = $1", &[task.into()])?;
    Ok(queue::delete_task(sql, task)?)
}
