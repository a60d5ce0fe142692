//! The route `GET /music/ID/FILE`, for listening to a song that was taken apart, and for downloading it. `FILE` is one of
//! its *stems* (vocals, drums, bass, other) or `mix`, with the ending `.wav` or `.flac`.
//!
//! No such file is stored. The WAV file is computed while it is sent (`listening`), and a FLAC file is encoded from that.

use std::ops::Range;

use axum::body::Bytes;
use axum::extract::{Path, Query, State};
use axum::http::header::{self, HeaderMap};
use axum::response::Response;
use messages::Code;
use sound::STEMS;
use tokio::sync::mpsc;

use super::SongNumber;
use crate::error::{self, Error, Result};
use crate::http::AccountOrLocal;
use crate::http::download::{FileHeaders, body_from_pieces};
use crate::listening::{self, SoundFile, Voice};
use crate::songs::{self, SongInfo, Status};
use crate::state::Lab;

/// How many pieces of a file are made ahead of its listener.
const PIECES_AHEAD: usize = 2;
/// The loudest that a stem can be in a mix, in percent: twice as loud as in the song.
const PERCENT_MAX: i32 = 200;

/// Sends a stem or a mix, as WAV or FLAC. The query of a mix may set the loudness of each stem in percent: `?drums=100&bass=80`.
pub(crate) async fn listen(
    State(lab): State<Lab>,
    AccountOrLocal(account): AccountOrLocal,
    Path((SongNumber(id), file)): Path<(SongNumber, String)>,
    Query(percents): Query<Vec<(String, i32)>>,
    headers: HeaderMap,
) -> Result<Response> {
    let song = lab.run(move |sql| songs::song_info(sql, &account, id)).await?;
    let (stem_or_mix, format) = file
        .split_once('.')
        .filter(|(_, format)| ["wav", "flac"].contains(format))
        .ok_or_else(unknown_stem)?;
    let voices = choose_voices(&song, stem_or_mix, &percents)?;
    if song.status != Status::Done {
        return Err(error::new(
            Code::NotFound,
            "this song is not ready yet",
            "GET /music/ID shows how far it is",
        ));
    }
    let title = if song.band.is_empty() { song.name } else { format!("{} - {}", song.band, song.name) };
    let name = format!("{title} ({stem_or_mix}).{format}");
    // The ETag must change with the sound: with the stems and their loudness, and with each new run of the work on the song.
    let voices_in_tag: Vec<(i64, i32)> = voices.iter().map(|voice| (voice.stem, voice.percent)).collect();
    let tag = format!("{id}-{}-{voices_in_tag:?}", song.run).replace(' ', "");
    let sound_file = SoundFile { song: id, frames: song.frames, voices };
    if format == "wav" {
        let size = Some(sound_file.size());
        let file_headers = FileHeaders { name: &name, media: "audio/wav", tag: &tag, size };
        return Ok(
            file_headers.answer(&headers, |range| body_from_pieces(wav_pieces(lab, sound_file, range)))
        );
    }
    // The size of a FLAC file is known only when it is encoded. So for a range it is encoded twice.
    let mut size = None;
    if headers.contains_key(header::RANGE) {
        let (mut pieces, size) = (flac_pieces(lab.clone(), sound_file.clone()), size.insert(0));
        while let Some(piece) = pieces.recv().await {
            *size += piece?.len();
        }
    }
    let file_headers = FileHeaders { name: &name, media: "audio/flac", tag: &tag, size };
    Ok(file_headers
        .answer(&headers, |range| body_from_pieces(only_range(flac_pieces(lab, sound_file), range))))
}

/// Passes on a range of the bytes that come through a channel.
fn only_range(
    mut all: mpsc::Receiver<std::io::Result<Bytes>>,
    range: Range<usize>,
) -> mpsc::Receiver<std::io::Result<Bytes>> {
    let (sender, pieces) = mpsc::channel(PIECES_AHEAD);
    tokio::spawn(async move {
        let mut position = 0;
        while position < range.end
            && let Some(piece) = all.recv().await
        {
            let part = piece.map(|piece| {
                let [start, end] =
                    [range.start, range.end].map(|at| at.saturating_sub(position).min(piece.len()));
                position += piece.len();
                piece.slice(start..end)
            });
            if sender.send(part).await.is_err() {
                return;
            }
        }
    });
    pieces
}

/// Starts to compute a range of the WAV file's bytes. Returns the channel through which they come.
fn wav_pieces(
    lab: Lab,
    sound_file: SoundFile,
    range: Range<usize>,
) -> mpsc::Receiver<std::io::Result<Bytes>> {
    let (sender, pieces) = mpsc::channel(PIECES_AHEAD);
    tokio::spawn(async move {
        if let Err(error) = sound_file.send(lab, range, sender.clone()).await {
            tracing::warn!("a song was not sent whole: {}", error.0);
            let _ = sender.send(Err(std::io::Error::other(error.0.message))).await;
        }
    });
    pieces
}

/// Starts to encode the samples of the WAV file as FLAC. Returns the channel through which the whole FLAC file comes.
fn flac_pieces(lab: Lab, sound_file: SoundFile) -> mpsc::Receiver<std::io::Result<Bytes>> {
    let (frames, size) = (sound_file.frames, sound_file.size());
    let (sender, pieces) = mpsc::channel(PIECES_AHEAD);
    let samples = wav_pieces(lab, sound_file, listening::WAV_HEADER_BYTES..size);
    tokio::task::spawn_blocking(move || {
        // The usual reason is a listener that has closed the connection, so this is no warning.
        if let Err(error) = listening::flac::write(frames, samples, sender.clone()) {
            tracing::debug!("a FLAC file was not finished: {}", error.0);
            let _ = sender.blocking_send(Err(std::io::Error::other(error.0.message)));
        }
    });
    pieces
}

/// Chooses what is heard: one stem, or the stems of a mix. For a mix, `percents` may name the stems.
fn choose_voices(song: &SongInfo, stem_or_mix: &str, percents: &[(String, i32)]) -> Result<Vec<Voice>> {
    let stem_number = |name: &str| STEMS.iter().position(|stem| *stem == name).map(|index| index as i64 + 1);
    if stem_or_mix != "mix" {
        return Ok(vec![Voice { stem: stem_number(stem_or_mix).ok_or_else(unknown_stem)?, percent: 100 }]);
    }
    if percents.is_empty() {
        return Ok(song.stems_in_mix().into_iter().map(|stem| Voice { stem, percent: 100 }).collect());
    }
    let parse_voice = |(name, percent): &(String, i32)| {
        let stem = stem_number(name).filter(|_| (0..=PERCENT_MAX).contains(percent))?;
        Some(Voice { stem, percent: *percent })
    };
    let wrong_percents = || {
        error::new(
            Code::Usage,
            "the parts are vocals, drums, bass and other, each with 0 to 200 percent",
            "for example ?drums=80&bass=100",
        )
    };
    percents.iter().map(parse_voice).collect::<Option<_>>().ok_or_else(wrong_percents)
}

fn unknown_stem() -> Error {
    error::new(
        Code::NotFound,
        "a song has vocals, drums, bass, other and mix, each as .wav and .flac",
        "for example /music/ID/drums.wav",
    )
}
