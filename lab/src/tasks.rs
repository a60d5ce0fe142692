//! Passes on what happens to a task. The queue of jobs knows only tasks, and a task is the work on a picture or on a song, in one
//! or more jobs. So its results and failures go to the records of pictures ([`records`]) or of songs ([`songs`]). `sql` is the
//! transaction in which the queue changes too.

use jobs::Sql;
use jobs::queue::Lease;
use serde_json::Value;

use crate::error::Result;
use crate::{records, songs};

/// Finishes a job in the queue, and takes its output. Returns whether its task has ended.
pub(crate) fn accept_output(sql: &mut dyn Sql, lease: &Lease, output: &Value) -> Result<bool> {
    match songs::song_of_task(&lease.task) {
        Some(song) => songs::accept_output(sql, song, lease, output),
        None => records::accept_output(sql, lease, output),
    }
}

/// Records that a task has failed.
pub(crate) fn record_failure(sql: &mut dyn Sql, task: &str, why: &str) -> Result<()> {
    match songs::song_of_task(task) {
        Some(song) => songs::record_failure(sql, song, task, why),
        None => records::record_failure(sql, task, why),
    }
}

/// Records that the work on a task has begun.
pub(crate) fn record_start(sql: &mut dyn Sql, task: &str) -> Result<()> {
    match songs::song_of_task(task) {
        // A song counts as running from when its work is queued.
        Some(_) => Ok(()),
        None => records::record_start(sql, task),
    }
}
