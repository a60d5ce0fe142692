//! The painted frames of a film or a clip, so that people can watch them come. They are in the table `frame` until the task has ended.

use jobs::{Sql, Value};
use messages::Code;
use serde::Serialize;

use super::files::image_not_found;
use crate::error::{self, Result};
use crate::kinds::frames::FrameNews;

/// How many frames [`FrameProgress::last`] names.
const LAST_FRAMES: i64 = 6;

#[derive(Serialize)]
pub(crate) struct FrameProgress {
    /// 0 until the file is read, and for a still picture.
    frames: i64,
    frames_done: i64,
    /// The highest numbers of frames that can be fetched now, from low to high.
    last: Vec<i64>,
}

pub(super) fn record_news(sql: &mut dyn Sql, task: &str, news: FrameNews) -> Result<()> {
    match news {
        FrameNews::Counted(count) => {
            sql.execute("UPDATE image SET frames = $2 WHERE id = $1", &[task.into(), count.into()])?
        }
        FrameNews::Painted(frames) => {
            let count = Value::Int(frames.len() as i64);
            for (number, hash) in frames {
                let insert =
                    "INSERT INTO frame (task, number, hash) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
                sql.execute(insert, &[task.into(), number.into(), Value::Text(hash)])?;
            }
            let add =
                "UPDATE image SET frames_done = frames_done + $2, progress = 95 * (frames_done + $2) / frames
                WHERE id = $1 AND frames >= frames_done + $2 AND frames > 0";
            sql.execute(add, &[task.into(), count])?
        }
    };
    Ok(())
}

pub(crate) fn frame_progress(sql: &mut dyn Sql, account: &str, id: &str) -> Result<FrameProgress> {
    let rows = sql.query(
        "SELECT frames, frames_done FROM image WHERE id = $1 AND account = $2",
        &[id.into(), account.into()],
    )?;
    let row = rows.first().ok_or_else(|| image_not_found(id))?;
    let select_last = "SELECT number FROM frame WHERE task = $1 ORDER BY number DESC LIMIT $2";
    let last = sql.query(select_last, &[id.into(), LAST_FRAMES.into()])?;
    let last = last.iter().rev().map(|row| row.int(0)).collect::<std::result::Result<_, _>>()?;
    Ok(FrameProgress { frames: row.int(0)?, frames_done: row.int(1)?, last })
}

/// The hash of a painted frame's PNG file.
pub(crate) fn find_frame(sql: &mut dyn Sql, account: &str, id: &str, number: i64) -> Result<String> {
    let select = "SELECT frame.hash FROM frame JOIN image ON image.id = frame.task
        WHERE frame.task = $1 AND frame.number = $2 AND image.account = $3";
    let rows = sql.query(select, &[id.into(), number.into(), account.into()])?;
    let hint = "a frame is there from when it is painted until the result is ready";
    Ok(rows
        .first()
        .ok_or_else(|| error::new(Code::NotFound, format!("there is no frame {number}"), hint))?
        .text(0)?)
}
