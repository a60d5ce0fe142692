//! The handlers by which the page reads an album's timeline: `api/months`, `api/tiles` and `api/position/HASH`.

use std::sync::Arc;

use crate::stored_files::PathHash;
use axum::extract::rejection::QueryRejection;
use axum::extract::{FromRequestParts, Query, State};
use axum::http::request::Parts;
use node::ids::AlbumLabel;
use serde::Deserialize;

use super::in_album::PageAlbum;
use super::limits::PAGE_TILES_MAX;
use super::responses::{Answer, detailed_response, json_response, refuse_query};
use super::{Gallery, GalleryState};
use cli::api::{Detail, Months, Tiles, TilesFrom, TimelineView};
use cli::sharing::Guest;

/// Number of tiles in an answer if the request does not say how many.
const TILES_DEFAULT: usize = 100;

/// The part of the timeline that a request's query asks for. For a guest it is limited to what the link gives.
pub(crate) struct ViewQuery(TimelineView);

impl FromRequestParts<Arc<Gallery>> for ViewQuery {
    type Rejection = Answer;

    async fn from_request_parts(parts: &mut Parts, _gallery: &Arc<Gallery>) -> Result<Self, Answer> {
        let Query(view) = Query::<TimelineView>::try_from_uri(&parts.uri)
            .map_err(|rejection| refuse_query(&rejection.body_text()))?;

        Ok(ViewQuery(match parts.extensions.get::<Guest>() {
            Some(guest) => view.for_guest(guest.grant()),
            None => TimelineView { guest: None, ..view },
        }))
    }
}

#[derive(Deserialize)]
pub(crate) struct PageQuery {
    #[serde(default)]
    offset: usize,
    limit: Option<usize>,
}

pub(crate) async fn count_months(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    ViewQuery(view): ViewQuery,
) -> Answer {
    json_response(gallery.node.ask(Months { album: Some(album), view }).await)
}

pub(crate) async fn list_tiles(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    view: ViewQuery,
    page: Result<Query<PageQuery>, QueryRejection>,
) -> Answer {
    let Ok(Query(PageQuery { offset, limit })) = page else {
        return refuse_query("offset and limit are numbers");
    };
    match limit.unwrap_or(TILES_DEFAULT) {
        limit @ 0..=PAGE_TILES_MAX => {
            send_tiles(&gallery, album, view, TilesFrom::Offset(offset), limit).await
        }
        limit => refuse_query(&format!("{limit} tiles at once; the most is {PAGE_TILES_MAX}")),
    }
}

/// Answers with an empty page of tiles, whose `offset` is the position.
pub(crate) async fn find_position(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    PathHash(hash): PathHash,
    view: ViewQuery,
) -> Answer {
    send_tiles(&gallery, album, view, TilesFrom::File(hash), 0).await
}

async fn send_tiles(
    gallery: &Gallery,
    album: AlbumLabel,
    ViewQuery(view): ViewQuery,
    from: TilesFrom,
    limit: usize,
) -> Answer {
    // The details tell members which tiles are their favourites.
    let detail = if view.guest.is_some() { Detail::Basic } else { Detail::Full };
    detailed_response(gallery.node.ask(Tiles { album: Some(album), view, from, limit }).await, detail)
}
