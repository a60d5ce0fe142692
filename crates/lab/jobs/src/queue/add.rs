//! Adds jobs to the queue, and keeps the queue fair between users.
//!
//! Each job gets a *turn*: its number in the line. Among jobs of the same priority, workers take the lowest turn first. The
//! jobs of one user get consecutive turns, but different users may have the same turns.
//!
//! Say that Ann has added 100,000 jobs, with the turns 1 to 100,000, and the workers have got to turn 500. If Ben adds two
//! jobs now, they get the turns 501 and 502. So he does not wait for all of hers.

use super::lane::lane_for;
use super::tables::first_row;
use super::{Job, Stage};
use crate::db::{DbError, Sql, Value};

/// Adds the jobs of one stage of a task, in this order. Workers may take them at once.
pub fn add_jobs(sql: &mut dyn Sql, stage: &Stage<'_>, jobs: &[Job]) -> Result<(), DbError> {
    let first_turn = reserve_turns(sql, stage.owner, jobs.len())?;
    for (position, job) in (0..).zip(jobs) {
        let insert = "INSERT INTO job
            (id, workload, task, stage, place, kind, input, lane, rank, turn, state, due, attempt)
            VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, 0, now_ms(), 0) ON CONFLICT DO NOTHING";
        let values = [
            Value::from(&job.id),
            stage.workload.into(),
            stage.task.into(),
            stage.number.into(),
            Value::Int(position),
            Value::from(&job.kind),
            Value::from(&job.input),
            Value::Text(lane_for(&job.needs)),
            stage.rank.into(),
            Value::Int(first_turn + position),
        ];
        sql.execute(insert, &values)?;
    }
    Ok(())
}

/// Reserves `count` consecutive turns for a user, and returns the first.
///
/// They come after the user's last turn, but not before the head of the line. Otherwise a user who was away for long
/// would have low turns, and get all workers for as long.
fn reserve_turns(sql: &mut dyn Sql, owner: &str, count: usize) -> Result<i64, DbError> {
    // The head of the line is the lowest turn of a job that no worker has (state 0: not ended). If there is no such job, it
    // is the highest turn ever given.
    let select_head = "SELECT COALESCE((SELECT min(turn) FROM job WHERE state = 0 AND worker IS NULL),
        (SELECT max(turn) FROM line), 0)";
    let head = first_row(&sql.query(select_head, &[])?)?.int(0)?;
    // The table `line` has each user's last turn. It becomes max(last turn, head) + count.
    let update_last = "INSERT INTO line (owner, turn) VALUES ($1, CAST($2 AS BIGINT) + CAST($3 AS BIGINT))
        ON CONFLICT (owner) DO UPDATE SET turn = CASE WHEN line.turn > $2 THEN line.turn ELSE $2 END + $3
        RETURNING turn";
    let count = count as i64;
    let last = first_row(&sql.query(update_last, &[owner.into(), head.into(), count.into()])?)?.int(0)?;
    Ok(last - count + 1)
}
