//! `film/HASH` of the gallery's web server: an album's film, for the page to play.
//!
//! This is the one place where a browser gets a member's file to show. It is sent only as a type of video, which a browser hands
//! to its player and never runs. With `?copy=true` it gets a copy without metadata (`copies.rs`).

mod copies;

use std::sync::Arc;

use crate::stored_files::PathHash;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Query, State};
use axum::http::request::Parts;
use codec::UndecodedMedia;
use crdt::id::BlobHash;
use node::ids::Hex;
use serde::Deserialize;

use super::guests::names::mask_for;
use super::in_album::PageAlbum;
use super::ranges::{self, Content, Output};
use super::responses::{Outcome, usage_failure};
use super::stored_files::{RangeReader, film_kind, find_in_album};
use super::{Gallery, GalleryState};
use cli::api::{Code, Failure, Result, StoredFile};

pub(crate) use copies::Copies;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FilmQuery {
    #[serde(default)]
    copy: bool,
}

pub(crate) async fn send_film(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    PathHash(hash): PathHash,
    query: Result<Query<FilmQuery>, QueryRejection>,
    request: Parts,
) -> Outcome {
    let Query(FilmQuery { copy }) = query.map_err(|_| usage_failure("copy is true or false"))?;
    if copy {
        return send_copy(&gallery, &album, hash, &request).await;
    }

    let (file, kind) = find_film(&gallery, &album, hash).await?;
    let mask = mask_for(&request, &gallery, &album, hash, file.size).await?;
    let tag = file.hash.hex();
    let content = Content { content_type: kind.mime(), len: file.size, tag: &tag };
    let write = |range, output: Output| async move {
        output.send_all(RangeReader::new(&gallery.node, &album, hash, range).through(&mask)).await
    };
    Ok(ranges::answer(&request, content, write).await?)
}

/// Sends the copy for playing, which has no metadata. While that is made, the answer is 202 and tells how far it is.
pub(crate) async fn send_copy(
    gallery: &Arc<Gallery>,
    album: &str,
    hash: Hex<BlobHash>,
    request: &Parts,
) -> Outcome {
    let (file, kind) = find_film(gallery, album, hash).await?;
    Ok(copies::answer(gallery, album, file, kind, request).await?)
}

async fn find_film(
    gallery: &Gallery,
    album: &str,
    hash: Hex<BlobHash>,
) -> Result<(StoredFile, UndecodedMedia)> {
    let file = find_in_album(&gallery.node, album, hash).await?;
    let no_film = || Failure::new(Code::NotFound, format!("{} is not a video", file.name), "");
    let kind = film_kind(&file).ok_or_else(no_film)?;
    Ok((file, kind))
}
