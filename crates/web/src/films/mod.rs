//! `film/HASH` of the gallery's web server: an album's film, for the page to play.
//!
//! This is the one place where a browser gets a member's file to show. It is sent only as a type of video, which a browser hands
//! to its player and never runs. With `?copy=true` it gets a copy without metadata (`copies.rs`).

mod copies;

use std::sync::Arc;

use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query, State};
use axum::http::request::Parts;
use codec::UndecodedMedia;
use serde::Deserialize;

use super::guests::names::mask_for;
use super::in_album::InAlbum;
use super::ranges::{self, Content};
use super::responses::{Answer, or_failure, refuse_query};
use super::stored_files::{RangeReader, film_kind, find_in_album};
use super::{Gallery, GalleryState};
use commands::api::{Code, Failure, Result, StoredFile};

pub(crate) use copies::Copies;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FilmQuery {
    #[serde(default)]
    copy: bool,
}

pub(crate) async fn send_film(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
    Path(hash): Path<String>,
    query: Result<Query<FilmQuery>, QueryRejection>,
    request: Parts,
) -> Answer {
    match query {
        Ok(Query(FilmQuery { copy: false })) => or_failure(original(gallery, album, hash, &request).await),
        Ok(_) => send_copy(State(gallery), InAlbum(album), Path(hash), request).await,
        Err(_) => refuse_query("copy is true or false"),
    }
}

/// Sends the copy for playing, which has no metadata. While that is made, the answer is 202 and tells how far it is.
pub(crate) async fn send_copy(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
    Path(hash): Path<String>,
    request: Parts,
) -> Answer {
    let answer = async {
        let (file, kind) = find_film(&gallery, &album, &hash).await?;
        copies::answer(&gallery, &album, file, kind, &request).await
    };
    or_failure(answer.await)
}

async fn original(gallery: Arc<Gallery>, album: String, hash: String, request: &Parts) -> Result<Answer> {
    let (file, kind) = find_film(&gallery, &album, &hash).await?;
    let mask = mask_for(request, &gallery, &album, &hash, file.size).await?;
    let content = Content { content_type: kind.mime(), len: file.size, tag: &file.hash };
    ranges::answer(request, content, |range, output| async move {
        output.send_all(RangeReader::new(&gallery.node, &album, &hash, range).through(&mask)).await
    })
    .await
}

async fn find_film(gallery: &Gallery, album: &str, hash: &str) -> Result<(StoredFile, UndecodedMedia)> {
    let file = find_in_album(&gallery.node, album, hash).await?;
    let no_film = || Failure::new(Code::NotFound, format!("{} is not a video", file.name), "");
    let kind = film_kind(&file).ok_or_else(no_film)?;
    Ok((file, kind))
}
