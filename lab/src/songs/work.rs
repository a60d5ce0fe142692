//! Takes a song through its work, in the database: it is taken apart into four *stems* (vocals, drums, bass and the rest).
//! Each function runs in the caller's transaction, together with the changes to the job queue.
//!
//! 1. [`start_work`] queues one job, which reads the song's file and cuts its sound into *blocks* of some twelve seconds.
//! 2. [`accept_output`] records these blocks, decides what takes them apart, and queues the jobs for that.
//! 3. [`accept_output`] records the stems of each block. After the last one the song is done.
//!
//! All these jobs are one *task* of the queue. A song that has failed or was cancelled can be started again; each such
//! *run* is a new task.
//!
//! The table `piece` lists a song's stored bytes by hash: the pieces of its file, and the stems of each block. The table
//! `part` lists the bytes that workers have stored for a running task.

use jobs::queue::{self, Lease, Stage};
use jobs::{Sql, Value};
use messages::Code;

use super::{BLOCK_STEMS, SONG_FILE, SongInfo, Status, add_piece, piece_hashes, reserve_numbers, song_info};
use crate::error::{self, Result, internal};
use crate::kinds::{NextStage, SongTask, separate};
use crate::separator_choice::SeparatorChoice;
use crate::worker_list;

/// For [`piece_hashes`], to get the pieces from the first one on.
const FIRST_PIECE: i64 = 0;
/// The first stage of the work on a song: one job reads the file and cuts it into blocks.
const CUT_STAGE: i64 = 0;
/// The second and last stage: each job takes one block apart, or a few.
const BLOCKS_STAGE: i64 = 1;
/// The priority of songs in the queue: after the pictures that somebody is waiting for, which have 0.
const RANK: i64 = 1;
/// The ids of songs' tasks in the queue begin with this.
const TASK_PREFIX: &str = "song-";

/// Queues the work on a song. `wanted` has the numbers of the stems that the user wants to hear. If the work is done or has
/// begun already, only these change. `separator` is the one that the user has asked for, if any.
pub(crate) fn start_work(
    sql: &mut dyn Sql,
    account: &str,
    id: i64,
    wanted: &[i64],
    separator: Option<&SeparatorChoice>,
) -> Result<()> {
    let song = song_info(sql, account, id)?;
    let wanted: Vec<String> = wanted.iter().map(ToString::to_string).collect();
    let set_wanted = "UPDATE song SET wanted = $2 WHERE id = $1";
    sql.execute(set_wanted, &[id.into(), Value::Text(wanted.join(","))])?;
    if matches!(song.status, Status::Running | Status::Done) {
        return separator.map_or(Ok(()), |separator| require_same_separator(&song, separator));
    }
    if let Some(separator) = separator {
        separator.require_offered(&worker_list::list(sql)?)?;
    }

    let run = song.run + 1;
    delete_blocks(sql, id)?;
    let set_running =
        "UPDATE song SET run = $2, state = 'running', note = NULL, separator = $3 WHERE id = $1";
    let separator_name = separator.map_or(Value::Null, |separator| separator.name().into());
    sql.execute(set_running, &[id.into(), run.into(), separator_name])?;

    let pieces = piece_hashes(sql, id, SONG_FILE, FIRST_PIECE)?;
    let task = SongTask { id: task_id(id, run), pieces, separator: None };
    add_stage(sql, account, &task, CUT_STAGE, &[])
}

/// Starting again with another separator would delete stems that the user may have been told are ready.
fn require_same_separator(song: &SongInfo, separator: &SeparatorChoice) -> Result<()> {
    if song.separator.as_deref() == Some(separator.name()) {
        return Ok(());
    }

    let why = "the separator of a song cannot be changed once the work on it has begun";
    Err(error::new(Code::Exists, why, "upload the song again, and name the separator when you start it"))
}

/// Takes the output of a job. Returns whether the work on the song has ended, as it also has if the song was removed.
///
/// The job is always one of the song's last run: when a run is cancelled, its jobs are deleted, and the queue refuses
/// what comes late.
pub(crate) fn accept_output(
    sql: &mut dyn Sql,
    id: i64,
    lease: &Lease,
    output: &serde_json::Value,
) -> Result<bool> {
    let stage_is_done = queue::finish_job(sql, lease, &output.to_string())?.is_some();
    let select = "SELECT account, separator FROM song WHERE id = $1";
    let rows = sql.query(select, &[id.into()])?;
    let Some(row) = rows.first() else { return Ok(true) };
    let account = row.text(0)?;
    if lease.stage == CUT_STAGE {
        let cut_song = separate::parse_cut_song(output)?;
        let workers = worker_list::list(sql)?;
        let separator = match row.text(1)?.as_str() {
            "" => SeparatorChoice::by_default(&workers, cut_song.models_tag.clone()),
            asked_for => SeparatorChoice::from_name(asked_for),
        };
        record_blocks(sql, id, &cut_song, &separator)?;

        // The file's pieces are needed only in the first stage.
        let task = SongTask { id: lease.task.clone(), pieces: Vec::new(), separator: Some(separator) };
        add_stage(sql, &account, &task, BLOCKS_STAGE, std::slice::from_ref(output))?;
        return Ok(false);
    }
    for result in separate::parse_block_results(output)? {
        record_stems(sql, id, &lease.task, &result)?;
    }
    if stage_is_done {
        sql.execute("UPDATE song SET state = 'done' WHERE id = $1", &[id.into()])?;
        delete_task_data(sql, &lease.task)?;
    }
    Ok(stage_is_done)
}

/// Records the output of the job that has cut a song: its length and its blocks, and what will take these apart.
fn record_blocks(
    sql: &mut dyn Sql,
    id: i64,
    cut_song: &separate::CutSong,
    separator: &SeparatorChoice,
) -> Result<()> {
    let note = cut_song.note.as_deref().map_or(Value::Null, Value::from);
    let set_length = "UPDATE song SET frames = $2, note = $3, separator = $4 WHERE id = $1";
    sql.execute(set_length, &[id.into(), Value::Int(cut_song.frames as i64), note, separator.name().into()])?;
    // The HTTP interface lists blocks as jobs, each with a number of its own.
    let first_id = reserve_numbers(sql, "job", cut_song.blocks.len() as i64)?;
    for (position, size) in (0..).zip(cut_song.block_sizes()) {
        let insert = "INSERT INTO block (id, song, place, size) VALUES ($1, $2, $3, $4)";
        sql.execute(insert, &[Value::Int(first_id + position), id.into(), position.into(), size.into()])?;
    }
    Ok(())
}

/// Records the result of one block, if the worker has really stored the stems that it names.
fn record_stems(sql: &mut dyn Sql, id: i64, task: &str, result: &separate::BlockResult) -> Result<()> {
    let position = result.block as i64;
    let select_stored = "SELECT 1 FROM part WHERE task = $1 AND hash = $2";
    if sql.query(select_stored, &[task.into(), Value::from(&result.stems)])?.is_empty() {
        return Err(internal(format!("the worker has not stored the bytes {}", result.stems)));
    }
    add_piece(sql, id, BLOCK_STEMS, position, &result.stems)?;
    let set_done = "UPDATE block SET seconds = $3 WHERE song = $1 AND place = $2";
    sql.execute(set_done, &[id.into(), position.into(), Value::Int(result.seconds as i64)])?;
    Ok(())
}

/// Records that the work on a song has failed. `task` is its last run, for the same reason as in [`accept_output`].
pub(crate) fn record_failure(sql: &mut dyn Sql, id: i64, task: &str, why: &str) -> Result<()> {
    let set_failed = "UPDATE song SET state = 'failed', note = $2 WHERE id = $1 AND state = 'running'";
    sql.execute(set_failed, &[id.into(), why.into()])?;
    delete_task_data(sql, task)
}

/// Cancels the work on a song, including running jobs. With `forget`, also removes the song.
pub(crate) fn cancel_work(sql: &mut dyn Sql, account: &str, id: i64, forget: bool) -> Result<()> {
    let song = song_info(sql, account, id)?;
    let task = task_id(id, song.run);
    queue::cancel_workload(sql, &task)?;
    delete_task_data(sql, &task)?;
    let set_cancelled = "UPDATE song SET state = 'cancelled' WHERE id = $1 AND state = 'running'";
    sql.execute(set_cancelled, &[id.into()])?;
    if forget {
        delete_blocks(sql, id)?;
        sql.execute("DELETE FROM piece WHERE song = $1", &[id.into()])?;
        sql.execute("DELETE FROM song WHERE id = $1", &[id.into()])?;
    }
    Ok(())
}

/// Cancels the work on all songs of an account. With `forget`, also removes them.
pub(crate) fn cancel_all_work(sql: &mut dyn Sql, account: &str, forget: bool) -> Result<()> {
    let select = "SELECT id FROM song WHERE account = $1 AND ($2 = 1 OR state = 'running')";
    let songs = sql.query(select, &[account.into(), i64::from(forget).into()])?;
    songs.iter().try_for_each(|row| cancel_work(sql, account, row.int(0)?, forget))
}

/// Queues the jobs of a stage. `outputs` are those of the stage before.
fn add_stage(
    sql: &mut dyn Sql,
    account: &str,
    task: &SongTask,
    number: i64,
    outputs: &[serde_json::Value],
) -> Result<()> {
    // Both stages have jobs, as a song without blocks is refused. Only after them would the plan be `NextStage::Done`.
    if let NextStage::Jobs(jobs) = (separate::KIND.plan)(task, number, outputs)? {
        // A song is cancelled alone, so its task is a workload (a group that is cancelled together) of its own.
        let stage = Stage { owner: account, workload: &task.id, task: &task.id, number, rank: RANK };
        queue::add_jobs(sql, &stage, &jobs)?;
    }
    Ok(())
}

/// Deletes what only the work on a song needed: its jobs, and the list of bytes that workers have stored for it.
fn delete_task_data(sql: &mut dyn Sql, task: &str) -> Result<()> {
    sql.execute("DELETE FROM part WHERE task = $1", &[task.into()])?;
    Ok(queue::delete_task(sql, task)?)
}

/// Deletes a song's blocks and their stems. The pieces of its file stay.
fn delete_blocks(sql: &mut dyn Sql, id: i64) -> Result<()> {
    sql.execute("DELETE FROM piece WHERE song = $1 AND kind = $2", &[id.into(), BLOCK_STEMS.into()])?;
    Ok(sql.execute("DELETE FROM block WHERE song = $1", &[id.into()]).map(drop)?)
}

/// The queue's id for the work on a song. When the work is started again, it gets a new one.
pub(super) fn task_id(id: i64, run: i64) -> String {
    format!("{TASK_PREFIX}{id}-{run}")
}

/// The number of the song that a task works on. `None` for tasks of pictures.
pub(crate) fn song_of_task(task: &str) -> Option<i64> {
    task.strip_prefix(TASK_PREFIX)?.split('-').next()?.parse().ok()
}
