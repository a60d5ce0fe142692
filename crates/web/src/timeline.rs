//! The handlers by which the page reads an album's timeline: `api/months`, `api/tiles` and `api/position/HASH`.

use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query, State};
use serde::Deserialize;

use super::in_album::InAlbum;
use super::limits::PAGE_TILES_MAX;
use super::responses::{Answer, json_response, refuse_query};
use super::{Gallery, GalleryState};
use commands::api::{Months, Tiles, TilesFrom, TimelineView};

/// Number of tiles in an answer if the request does not say how many.
const TILES_DEFAULT: usize = 100;

type ViewQuery = Result<Query<TimelineView>, QueryRejection>;

#[derive(Deserialize)]
pub struct PageQuery {
    #[serde(default)]
    offset: usize,
    limit: Option<usize>,
}

pub async fn count_months(State(gallery): GalleryState, InAlbum(album): InAlbum, view: ViewQuery) -> Answer {
    match view {
        Ok(Query(view)) => json_response(gallery.node.ask(Months { album: Some(album), view }.into()).await),
        Err(rejection) => refuse_query(&rejection.body_text()),
    }
}

pub async fn list_tiles(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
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
pub async fn find_position(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
    Path(hash): Path<String>,
    view: ViewQuery,
) -> Answer {
    send_tiles(&gallery, album, view, TilesFrom::File(hash), 0).await
}

async fn send_tiles(
    gallery: &Gallery,
    album: String,
    view: ViewQuery,
    from: TilesFrom,
    limit: usize,
) -> Answer {
    match view {
        Ok(Query(view)) => {
            json_response(gallery.node.ask(Tiles { album: Some(album), view, from, limit }.into()).await)
        }
        Err(rejection) => refuse_query(&rejection.body_text()),
    }
}
