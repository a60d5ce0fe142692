//! The routes for songs: uploading them, having them taken apart into *stems* (vocals, drums, bass and the rest), and
//! listening to these.
//!
//! Paths and answers are those of an older service, so that its clients work with this one. It calls a song *music*, a stem
//! a *track*, and the work on one block of a song (some twelve seconds) a *job*. Its clients know no login, so requests
//! from this machine need no token ([`AccountOrLocal`]).
//!
//! A route that adds or cancels work then rings a *bell*: a notice to all services, so that their workers react at once.

mod song_download;
mod song_upload;

use axum::Json;
use axum::extract::{Path, Query, Request, State};
use axum::http::StatusCode;
use axum::http::header::HeaderMap;
use axum::response::{IntoResponse as _, Response};
use messages::Code;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sound::STEMS;

pub(crate) use self::song_download::listen;
pub(crate) use self::song_upload::upload;
use super::AccountOrLocal;
use super::upload::{header_text, read_body};
use super::workloads::CancelQuery;
use crate::error::{self, Result};
use crate::separator_choice::SeparatorChoice;
use crate::songs::{self, JobInfo, SongInfo, Status};
use crate::state::{JOBS_CANCELLED, Lab, NEW_JOBS};

/// Longest body of a request that has no song in it, in bytes.
const TEXT_BYTES_MAX: u64 = 64 << 10;

#[derive(Serialize)]
pub(crate) struct Music {
    music_id: i64,
    name: String,
    band: String,
    tracks: Vec<Track>,
}

#[derive(Serialize)]
struct Track {
    name: &'static str,
    track_id: i64,
}

impl From<SongInfo> for Music {
    fn from(song: SongInfo) -> Music {
        let tracks = (1..).zip(STEMS).map(|(track_id, name)| Track { name, track_id }).collect();
        Music { music_id: song.id, name: song.name, band: song.band, tracks }
    }
}

#[derive(Deserialize)]
pub(crate) struct ListQuery {
    /// Add to each song what `GET /music/{id}` says.
    #[serde(default)]
    progress: bool,
}

/// `GET /music`: the account's songs.
pub(crate) async fn list(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    Query(query): Query<ListQuery>,
    headers: HeaderMap,
) -> Result<Json<Vec<Value>>> {
    let songs = lab.run(move |sql| songs::list_songs(sql, &account)).await?;
    let describe = |song: SongInfo| {
        let mut description = if query.progress { progress(&song, &headers) } else { json!({}) };
        // Both are JSON objects, and they are merged into one.
        if let (Value::Object(fields), Ok(Value::Object(music))) =
            (&mut description, serde_json::to_value(Music::from(song)))
        {
            fields.extend(music);
        }
        description
    };
    Ok(Json(songs.into_iter().map(describe).collect()))
}

/// The number of a song or a job in a path. Anything else becomes 0, which none has, so the answer is "Music not found." or
/// "Job not found."
pub(crate) struct SongNumber(pub i64);

impl<'de> Deserialize<'de> for SongNumber {
    fn deserialize<D: serde::Deserializer<'de>>(from: D) -> std::result::Result<SongNumber, D::Error> {
        Ok(SongNumber(String::deserialize(from)?.parse().unwrap_or(0)))
    }
}

#[derive(Deserialize)]
pub(crate) struct StartQuery {
    /// The name of what is to take the song apart. Without it the service chooses.
    separator: Option<String>,
}

/// `POST /music/ID`: has a song taken apart. The body lists the tracks that the user wants to hear; without a list these
/// are all.
pub(crate) async fn start(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    Path(SongNumber(id)): Path<SongNumber>,
    Query(query): Query<StartQuery>,
    request: Request,
) -> Result<Response> {
    let headers = request.headers().clone();
    let owner = account.clone();
    // If there is no such song, say so before anything that is wrong with the body.
    lab.run(move |sql| songs::song_info(sql, &owner, id)).await?;
    let body = read_body(request.into_body(), TEXT_BYTES_MAX).await?;
    let tracks = match body.trim_ascii() {
        [] => Vec::new(),
        text => serde_json::from_slice::<Vec<Value>>(text).map_err(|_| {
            error::new(
                Code::Usage,
                "the body is not a list of tracks",
                "send a list of track_id numbers: [2, 3]",
            )
        })?,
    };
    let parse_track = |track: &Value| {
        let id = track.as_i64().or_else(|| track.as_str()?.parse().ok());
        id.filter(|id| (1..=STEMS.len() as i64).contains(id))
    };
    let Some(mut wanted_stems) = tracks.iter().map(parse_track).collect::<Option<Vec<i64>>>() else {
        let error =
            error::new(Code::NotFound, "Track not found.", "GET /music lists the tracks of each song");
        // 405, as the answers are those of the older service.
        return Ok((StatusCode::METHOD_NOT_ALLOWED, error).into_response());
    };
    wanted_stems.sort_unstable();
    wanted_stems.dedup();
    let separator = query.separator.map(|name| SeparatorChoice::from_name(&name.to_ascii_lowercase()));
    let song = lab.run(move |sql| {
        songs::start_work(sql, &account, id, &wanted_stems, separator.as_ref())?;
        songs::song_info(sql, &account, id)
    });
    let song = song.await?;
    lab.ring_bell(NEW_JOBS);
    Ok(Json(progress(&song, &headers)).into_response())
}

/// `GET /music/ID`.
pub(crate) async fn show(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    Path(SongNumber(id)): Path<SongNumber>,
    headers: HeaderMap,
) -> Result<Json<Value>> {
    let song = lab.run(move |sql| songs::song_info(sql, &account, id)).await?;
    Ok(Json(progress(&song, &headers)))
}

/// How far the work on a song is, and the addresses of its stems when they are ready.
fn progress(song: &SongInfo, headers: &HeaderMap) -> Value {
    // The addresses begin with the one that the client has used to reach this service.
    let scheme = if header_text(headers, "x-forwarded-proto") == Some("https") { "https" } else { "http" };
    let address_of = |file: &str| match header_text(headers, "host") {
        Some(host) => format!("{scheme}://{host}/music/{}/{file}.wav", song.id),
        None => format!("/music/{}/{file}.wav", song.id),
    };
    let is_done = song.status == Status::Done;
    let ready_stems = if is_done { song.shown_stems() } else { Vec::new() };
    let describe_stem = |number: i64| {
        let name = STEMS[number as usize - 1];
        json!({ "name": name, "track": address_of(name) })
    };
    json!({
        "progress": song.progress(),
        "instruments": ready_stems.into_iter().map(describe_stem).collect::<Vec<_>>(),
        "final": is_done.then(|| address_of("mix")),
        "status": song.status,
        "blocks": song.blocks,
        "blocks_done": song.blocks_done,
        "seconds": song.frames as f64 / f64::from(sound::RATE),
        "error": song.note,
        "separator": song.separator,
        "waiting_for": song.reason.waiting_for,
        "retrying_after": song.reason.retrying_after,
    })
}

/// `DELETE /music/ID`: cancels the work on a song.
pub(crate) async fn cancel(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    Path(SongNumber(id)): Path<SongNumber>,
    Query(CancelQuery { forget }): Query<CancelQuery>,
) -> Result<StatusCode> {
    lab.run(move |sql| songs::cancel_work(sql, &account, id, forget)).await?;
    lab.ring_bell(JOBS_CANCELLED);
    Ok(StatusCode::NO_CONTENT)
}

/// `POST /reset`: cancels the work on all songs of the account.
pub(crate) async fn reset(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    Query(CancelQuery { forget }): Query<CancelQuery>,
) -> Result<Json<Value>> {
    lab.run(move |sql| songs::cancel_all_work(sql, &account, forget)).await?;
    lab.ring_bell(JOBS_CANCELLED);
    Ok(Json(json!({})))
}

/// `GET /job`: the numbers of the account's jobs.
pub(crate) async fn jobs(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
) -> Result<Json<Vec<i64>>> {
    lab.run(move |sql| songs::job_ids(sql, &account)).await.map(Json)
}

/// `GET /job/ID`.
pub(crate) async fn job(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    Path(SongNumber(id)): Path<SongNumber>,
) -> Result<Json<JobInfo>> {
    lab.run(move |sql| songs::job_info(sql, &account, id)).await.map(Json)
}
