//! The records of songs. Users upload a song to have it taken apart: into vocals, drums, bass and the rest.
//!
//! * A *stem* is one of these four voices of a song ([`sound::STEMS`]). The HTTP interface calls it a track.
//! * A *block* is a stretch of a song, some twelve seconds long. A job takes one block apart, or a few.
//! * A *piece* is an entry in the store of bytes: a stretch of the song's file, or the four stems of one block. So nobody ever
//!   holds a whole song in memory.
//!
//! This file has the tables, adds a song, and lists its pieces. `work.rs` takes it through the job queue, and `info.rs`
//! looks songs up.

mod info;
mod work;

use jobs::{Sql, Value};

use crate::error::Result;

pub(crate) use info::{JobInfo, SongInfo, Status, job_ids, job_info, list_songs, song_info};
pub(crate) use work::{
    accept_output, cancel_all_work, cancel_work, record_failure, song_of_task, start_work,
};

/// The tables, oldest migration first. A released migration is never changed; a new one is added at the end.
///
/// `place` is the position of a piece or a block in its song, counted from 0. `block.seconds` is how long the work on the
/// block took, and NULL until it is done. `number` has the last number that was given to a song and to a block.
/// `song.separator` is the name of what takes the song apart, and NULL until that is decided.
///
/// The stored bytes are deleted by [`Lab::sweep`](crate::state::Lab::sweep), once no table that it knows has their hash.
pub(crate) const MIGRATIONS: &[&str] = &[
    "
    CREATE TABLE song (
        id BIGINT PRIMARY KEY, request TEXT NOT NULL UNIQUE, account TEXT NOT NULL, name TEXT NOT NULL, band TEXT NOT NULL,
        size BIGINT NOT NULL, wanted TEXT NOT NULL, run BIGINT NOT NULL, state TEXT NOT NULL, frames BIGINT NOT NULL,
        note TEXT, created BIGINT NOT NULL
    );
    CREATE INDEX song_account ON song (account, id);
    CREATE TABLE piece (
        song BIGINT NOT NULL, kind BIGINT NOT NULL, place BIGINT NOT NULL, hash TEXT NOT NULL, PRIMARY KEY (song, kind, place)
    );
    CREATE INDEX piece_hash ON piece (hash);
    CREATE TABLE block (
        id BIGINT PRIMARY KEY, song BIGINT NOT NULL, place BIGINT NOT NULL, size BIGINT NOT NULL, seconds BIGINT
    );
    CREATE INDEX block_song ON block (song, place);
    CREATE TABLE number (name TEXT PRIMARY KEY, last BIGINT NOT NULL)
",
    "ALTER TABLE song ADD COLUMN separator TEXT",
];

// The values of `piece.kind`.
/// A stretch of the song's file.
const SONG_FILE: i64 = 0;
/// The four stems of a block, as [`sound::Stems`] in bytes.
const BLOCK_STEMS: i64 = 1;

/// An uploaded song.
#[derive(Clone, Debug)]
pub(crate) struct NewSong {
    /// The id of the upload. Repeating it makes no second song.
    pub request: String,
    pub account: String,
    pub name: String,
    /// The artist.
    pub band: String,
    pub size: i64,
    /// The hashes of the pieces of its file.
    pub pieces: Vec<String>,
}

/// Records a song and returns its number. A repeated upload returns the number of the first.
pub(crate) fn add_song(sql: &mut dyn Sql, song: &NewSong) -> Result<i64> {
    let earlier = sql.query("SELECT id FROM song WHERE request = $1", &[Value::from(&song.request)])?;
    if let Some(row) = earlier.first() {
        return Ok(row.int(0)?);
    }
    let id = reserve_numbers(sql, "song", 1)?;
    let insert =
        "INSERT INTO song (id, request, account, name, band, size, wanted, run, state, frames, created)
        VALUES ($1, $2, $3, $4, $5, $6, '', 0, 'new', 0, now_ms())";
    let NewSong { request, account, name, band, size, pieces } = song;
    let values = [id.into(), request.into(), account.into(), name.into(), band.into(), Value::Int(*size)];
    sql.execute(insert, &values)?;
    for (position, hash) in (0..).zip(pieces) {
        add_piece(sql, id, SONG_FILE, position, hash)?;
    }
    Ok(id)
}

fn add_piece(sql: &mut dyn Sql, song: i64, kind: i64, position: i64, hash: &str) -> Result<()> {
    let insert = "INSERT INTO piece (song, kind, place, hash) VALUES ($1, $2, $3, $4) ON CONFLICT DO NOTHING";
    Ok(sql.execute(insert, &[song.into(), kind.into(), position.into(), hash.into()]).map(drop)?)
}

/// The hashes of a song's pieces of this kind, from position `first` on.
fn piece_hashes(sql: &mut dyn Sql, song: i64, kind: i64, first: i64) -> Result<Vec<String>> {
    let select = "SELECT hash FROM piece WHERE song = $1 AND kind = $2 AND place >= $3 ORDER BY place";
    let rows = sql.query(select, &[song.into(), kind.into(), first.into()])?;
    rows.iter().map(|row| Ok(row.text(0)?)).collect()
}

/// The hashes of the stems of a song's blocks, from block `first_block` on. Unfinished blocks are left out, so use this only for
/// songs that are done.
pub(crate) fn stem_hashes(sql: &mut dyn Sql, song: i64, first_block: u64) -> Result<Vec<String>> {
    piece_hashes(sql, song, BLOCK_STEMS, first_block as i64)
}

/// Reserves `count` consecutive ids, and returns the first. `name` is `song` for songs and `job` for blocks.
fn reserve_numbers(sql: &mut dyn Sql, name: &str, count: i64) -> Result<i64> {
    let upsert = "INSERT INTO number (name, last) VALUES ($1, $2)
        ON CONFLICT (name) DO UPDATE SET last = number.last + $2 RETURNING last";
    let rows = sql.query(upsert, &[name.into(), count.into()])?;
    let last = rows.first().map_or(Ok(0), |row| row.int(0))?;
    Ok(last - count + 1)
}
