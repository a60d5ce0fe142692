//! Looks up an account's songs for the HTTP routes. Nothing here changes the database.
//!
//! Users upload a song to have it taken apart into four *stems*: vocals, drums, bass and the rest. For that the song is cut
//! into *blocks* of some twelve seconds, each a row of the table `block`. Its column `seconds` is how long the work on it
//! took, and NULL until it is done.
//!
//! The HTTP interface is that of an older service. It calls a song *music*, a stem a *track*, and a block a *job*.

use jobs::{Row, Sql};
use lab_client::WaitReason;
use messages::Code;
use sound::STEMS;

use super::work::task_id;
use crate::error::{self, Error, Result};
use crate::records::why_jobs_wait;
use crate::worker_list;

/// Most songs in a list.
const LISTED_MAX: i64 = 1_000;

/// What is known about a song.
#[derive(Clone, Debug)]
pub(crate) struct SongInfo {
    pub id: i64,
    pub name: String,
    /// The artist.
    pub band: String,
    /// The numbers of the stems that the user wants to hear, from 1. Empty if the user named none.
    pub wanted: Vec<i64>,
    /// Each time the work on it is started is a *run*. This is the number of the last one, and 0 before the first.
    pub run: i64,
    pub status: Status,
    /// Its length, in frames of which a second has [`sound::RATE`]. 0 until it is known.
    pub frames: u64,
    pub blocks: i64,
    pub blocks_done: i64,
    /// Why the work failed, or a remark about the song.
    pub note: Option<String>,
    /// The name of what takes it apart. `None` until that is decided, and for a song of a version that did not record it.
    pub separator: Option<String>,
    /// What holds it up while it runs.
    pub reason: WaitReason,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Status {
    /// Uploaded, but nobody has had it taken apart.
    New,
    Running,
    Done,
    Failed,
    Cancelled,
}

impl SongInfo {
    /// How many of its blocks are done, in percent. It is 100 only when all stems can be heard.
    pub(crate) fn progress(&self) -> i64 {
        match self.status {
            Status::Done => 100,
            _ => (100 * self.blocks_done / self.blocks.max(1)).min(99),
        }
    }

    /// The numbers of the stems that the user is shown: the wanted ones, or all.
    pub(crate) fn shown_stems(&self) -> Vec<i64> {
        if self.wanted.is_empty() { (1..=STEMS.len() as i64).collect() } else { self.wanted.clone() }
    }

    /// The numbers of the stems in its mix: the wanted ones, or drums and bass.
    pub(crate) fn stems_in_mix(&self) -> Vec<i64> {
        let is_drums_or_bass = |stem: &i64| ["drums", "bass"].contains(&STEMS[*stem as usize - 1]);
        if self.wanted.is_empty() {
            self.shown_stems().into_iter().filter(is_drums_or_bass).collect()
        } else {
            self.wanted.clone()
        }
    }
}

/// The columns that [`song_from_row`] reads. The last two count all blocks, and those that are done.
const SELECT_SONG: &str = "SELECT id, name, band, wanted, run, state, frames, note, separator,
    (SELECT count(*) FROM block WHERE block.song = song.id),
    (SELECT count(*) FROM block WHERE block.song = song.id AND seconds IS NOT NULL) FROM song";

pub(crate) fn song_info(sql: &mut dyn Sql, account: &str, id: i64) -> Result<SongInfo> {
    let select = format!("{SELECT_SONG} WHERE id = $1 AND account = $2");
    let rows = sql.query(&select, &[id.into(), account.into()])?;
    rows.first().map_or_else(|| Err(song_not_found()), |row| song_from_row(sql, row))
}

/// An account's songs, newest first.
pub(crate) fn list_songs(sql: &mut dyn Sql, account: &str) -> Result<Vec<SongInfo>> {
    let select = format!("{SELECT_SONG} WHERE account = $1 ORDER BY id DESC LIMIT $2");
    let rows = sql.query(&select, &[account.into(), LISTED_MAX.into()])?;
    rows.iter().map(|row| song_from_row(sql, row)).collect()
}

fn song_from_row(sql: &mut dyn Sql, row: &Row) -> Result<SongInfo> {
    let mut song = SongInfo {
        id: row.int(0)?,
        name: row.text(1)?,
        band: row.text(2)?,
        wanted: row.text(3)?.split(',').filter_map(|stem| stem.parse().ok()).collect(),
        run: row.int(4)?,
        status: match row.text(5)?.as_str() {
            "new" => Status::New,
            "running" => Status::Running,
            "failed" => Status::Failed,
            "cancelled" => Status::Cancelled,
            // `done` is the only other word that is ever stored.
            _ => Status::Done,
        },
        frames: row.int(6)? as u64,
        note: Some(row.text(7)?).filter(|note| !note.is_empty()),
        separator: Some(row.text(8)?).filter(|name| !name.is_empty()),
        blocks: row.int(9)?,
        blocks_done: row.int(10)?,
        reason: WaitReason::default(),
    };
    if song.status == Status::Running {
        let workers = worker_list::list(sql)?;
        song.reason = why_jobs_wait(sql, &task_id(song.id, song.run), &workers)?;
    }
    Ok(song)
}

/// The error for a song that does not exist, or belongs to another account.
fn song_not_found() -> Error {
    error::new(Code::NotFound, "Music not found.", "GET /music lists your songs")
}

/// What `GET /job/{id}` says about a job: a block of a song.
#[derive(Clone, Debug, serde::Serialize)]
pub(crate) struct JobInfo {
    pub job_id: i64,
    /// Size of the block's sound, in bytes.
    pub size: i64,
    /// How long the work took, in seconds. 0 until it is done.
    pub time: i64,
    pub music_id: i64,
    pub track_id: Vec<i64>,
}

/// The numbers of an account's jobs: the blocks of its songs.
pub(crate) fn job_ids(sql: &mut dyn Sql, account: &str) -> Result<Vec<i64>> {
    let select = "SELECT block.id FROM block JOIN song ON song.id = block.song WHERE song.account = $1 ORDER BY block.id";
    sql.query(select, &[account.into()])?.iter().map(|row| Ok(row.int(0)?)).collect()
}

pub(crate) fn job_info(sql: &mut dyn Sql, account: &str, id: i64) -> Result<JobInfo> {
    let select =
        "SELECT block.size, COALESCE(block.seconds, 0), song.id FROM block JOIN song ON song.id = block.song
        WHERE block.id = $1 AND song.account = $2";
    let rows = sql.query(select, &[id.into(), account.into()])?;
    let row = rows
        .first()
        .ok_or_else(|| error::new(Code::NotFound, "Job not found.", "GET /job lists your jobs"))?;
    let track_id = song_info(sql, account, row.int(2)?)?.shown_stems();
    Ok(JobInfo { job_id: id, size: row.int(0)?, time: row.int(1)?, music_id: row.int(2)?, track_id })
}
