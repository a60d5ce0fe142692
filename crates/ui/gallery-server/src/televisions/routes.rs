//! All that a TV can ask for. No route changes an album, or gives one of its files as it is.

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Path, Query, Request, State};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderName, StatusCode};
use axum::routing::{get, post};
use axum::{Extension, Router};
use node::ids::AlbumLabel;
use serde::Deserialize;
use serde_json::{Value, json};

use super::{Admitted, television_with};
use crate::entrances::{Connection, refuse_guesser};
use crate::guard::{not_for_other_pages, single_value, text_response};
use crate::picture_routes::{PictureQuery, send_still_picture};
use crate::pictures::Size;
use crate::responses::{Answer, Outcome, plain_json, response};
use crate::{Gallery, GalleryState, films};
use cli::api::{
    CheckTvAlbum, Code, Months, Result, Tile, TileKind, TilePage, Tiles, TilesFrom, TimelineView,
};
use cli::host::run_blocking;
use cli::sharing::{Grant, Record, new_secret};
use node::run::clock_ms;

/// Number of photos in one answer. `PAGE_SIZE` in the page's `tv/album.js` is the same.
const PAGE_PHOTOS: usize = 100;
/// Header in which a TV that asks for digits sends the secret that it has. No browser sends it for another website unasked.
const SECRET: HeaderName = HeaderName::from_static("calotype-tv");

pub(crate) fn routes() -> Router<Arc<Gallery>> {
    Router::new()
        .route("/api/code", post(give_code))
        .route("/album/{secret}/state", get(show_state))
        .route("/album/{secret}/months", get(count_months))
        .route("/album/{secret}/photos", get(list_photos))
        .route("/album/{secret}/position/{hash}", get(find_position))
        .route("/album/{secret}/small/{hash}", get(send_small_picture))
        .route("/album/{secret}/large/{hash}", get(send_large_picture))
        .route("/album/{secret}/film/{hash}", get(send_film))
        .fallback(send_page_file)
}

async fn send_page_file(request: Request) -> Answer {
    let file = gallery_page::television::file(request.uri().path().trim_start_matches('/'));

    match file {
        Some(file) if request.method().is_safe() => response(file.content_type, Body::from(file.content)),
        _ => text_response(StatusCode::NOT_FOUND, String::new()),
    }
}

async fn give_code(
    State(gallery): GalleryState,
    Extension(connection): Extension<Arc<Connection>>,
    headers: HeaderMap,
) -> Outcome {
    let Some(sent_secret) = single_value(&headers, &SECRET) else { return Ok(not_for_other_pages()) };

    // Each code is a write to the disk, so each counts as a try.
    let machine = connection.peer;
    let tries = &gallery.guard.link_guesses;
    if tries.is_used_up(machine) {
        return Ok(refuse_guesser());
    }
    tries.note_wrong(machine);

    // A TV that has an album keeps its secret, and so its album until the digits are typed. Nobody else chooses a secret.
    let records = &gallery.guard.records;
    let has_album = television_with(&records.last_read(), sent_secret, &connection).is_some();
    let secret = if has_album { sent_secret.to_owned() } else { new_secret() };

    let answer = json!({"secret": secret});
    let give = move |record: &mut Record| Ok(record.televisions.give_code(&secret, machine, clock_ms()));
    let is_given = records.change(give).await?;
    Ok(if is_given { plain_json(&answer) } else { text_response(StatusCode::FORBIDDEN, String::new()) })
}

/// Tells a TV what to show: an album, digits, both or neither. It answers for any secret.
async fn show_state(
    State(gallery): GalleryState,
    Extension(connection): Extension<Arc<Connection>>,
    Path(secret): Path<String>,
) -> Outcome {
    let record = gallery.guard.records.read()?;
    let now = clock_ms();
    let mut state = json!({
        "invited": record.televisions.invited_at(now) == Some(connection.entrance.address),
        "digits": record.televisions.digits_of(&secret, now),
        "album": null,
    });
    let Some(tv) = television_with(&record, &secret, &connection) else {
        let (folder, record) = (gallery.guard.records.folder.clone(), record.clone());
        if let Some(origin) = run_blocking(move || folder.origin_of_moved_tv(&record, &secret)).await? {
            state["moved_to"] = json!(origin);
        }
        return Ok(plain_json(&state));
    };

    let question = CheckTvAlbum { album: tv.album, maker: tv.maker };
    match gallery.node.ask(question).await {
        Ok(album) => state["album"] = json!({"id": tv.id, "name": album.name, "mark": album.mark}),
        Err(failure) if failure.code == Code::Denied => {}
        Err(failure) => return Err(failure.into()),
    }
    Ok(plain_json(&state))
}

/// The timeline of a guest who was granted nothing.
fn outside_view() -> TimelineView {
    TimelineView::default().for_guest(Grant::default())
}

async fn count_months(State(gallery): GalleryState, tv: Admitted) -> Outcome {
    let counts = gallery.node.ask(Months { album: Some(tv.album), view: outside_view() }).await?;
    Ok(plain_json(&json!({"months": counts.months, "chapters": counts.chapters})))
}

#[derive(Deserialize)]
struct PhotosQuery {
    #[serde(default)]
    offset: usize,
}

async fn list_photos(
    State(gallery): GalleryState,
    tv: Admitted,
    Query(query): Query<PhotosQuery>,
) -> Outcome {
    let page = read_tiles(&gallery, tv.album, TilesFrom::Offset(query.offset), PAGE_PHOTOS).await?;
    Ok(plain_json(&json!({"photos": page.tiles.iter().map(photo_of).collect::<Vec<_>>()})))
}

async fn find_position(State(gallery): GalleryState, tv: Admitted) -> Outcome {
    let page = read_tiles(&gallery, tv.album, TilesFrom::File(tv.hash), 0).await?;
    Ok(plain_json(&json!({"offset": page.offset})))
}

async fn read_tiles(gallery: &Gallery, album: AlbumLabel, from: TilesFrom, limit: usize) -> Result<TilePage> {
    let question = Tiles { album: Some(album), view: outside_view(), from, limit };
    gallery.node.ask(question).await
}

/// What a TV learns of a photo. It names each key, so that one which is added to tiles stays with the members.
fn photo_of(tile: &Tile) -> Value {
    let edit = tile.shows.as_ref();
    json!({
        "hash": edit.map_or(&tile.hash, |edit| &edit.hash),
        "turn": edit.map_or(tile.turn, |edit| edit.turn),
        "film": tile.kind == TileKind::Film,
        "taken": tile.taken.as_deref().map(crdt::note::RoughDate::told),
        "caption": tile.caption,
    })
}

async fn send_small_picture(
    State(gallery): GalleryState,
    tv: Admitted,
    Query(query): Query<PictureQuery>,
    headers: HeaderMap,
) -> Outcome {
    send_still_picture(&gallery, &tv.album, tv.hash, Size::Small, query.turn, &headers).await
}

async fn send_large_picture(
    State(gallery): GalleryState,
    tv: Admitted,
    Query(query): Query<PictureQuery>,
    headers: HeaderMap,
) -> Outcome {
    send_still_picture(&gallery, &tv.album, tv.hash, Size::Television, query.turn, &headers).await
}

async fn send_film(State(gallery): GalleryState, tv: Admitted, request: Parts) -> Outcome {
    films::send_copy(&gallery, &tv.album, tv.hash, &request).await
}
