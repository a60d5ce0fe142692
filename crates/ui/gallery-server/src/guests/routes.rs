//! All that a guest can ask for. The gate has checked the link, and that the link gives the image in the address.

use std::sync::Arc;

use crate::stored_files::PathHash;
use axum::body::{Body, to_bytes};
use axum::extract::{Query, Request, State};
use axum::http::header;
use axum::middleware::{Next, from_fn, from_fn_with_state};
use axum::response::{IntoResponse, Redirect};
use axum::routing::{get, post};
use axum::{Extension, Router};
use cli::api::Command as _;
use serde::Deserialize;
use serde_json::{Value, json};

use super::word_of;
use crate::dated_picture::with_date;
use crate::guard::single_value;
use crate::in_album::PageAlbum;
use crate::limits::GUEST_PIECE_BYTES_MIN;
use crate::page_files::page_file;
use crate::responses::{Answer, Outcome, failure_response, object_response, response, usage_failure};
use crate::{Gallery, GalleryState, downloads, films, picture_routes, timeline, uploads};
use cli::api::{Code, Details, Failure, ImageDetails, ImageEntry, MyStanding, Result, Standing};
use cli::sharing::Guest;
use node::run::rfc3339;

pub(crate) fn routes(gallery: &Arc<Gallery>) -> Router<Arc<Gallery>> {
    Router::new()
        .route("/api/me", get(show_link))
        .route("/api/months", get(timeline::count_months))
        .route("/api/tiles", get(timeline::list_tiles).layer(from_fn(without_members)))
        .route("/api/position/{hash}", get(timeline::find_position))
        .route("/api/image/{hash}", get(show_image))
        .route("/api/recipe-words", get(crate::recipe_words::list_words))
        .route("/api/talk/{hash}", post(super::talk::talk))
        .route("/small/{hash}", get(picture_routes::send_small_picture))
        .route("/large/{hash}", get(picture_routes::send_large_picture).layer(from_fn(with_date)))
        .route("/film/{hash}", get(films::send_film).layer(from_fn(with_copy_unless_given)))
        .route("/original/{hash}", get(downloads::send_original).layer(from_fn(only_if_given)))
        .merge(uploads::routes().all.route_layer(from_fn_with_state(gallery.clone(), only_within_allowance)))
        .fallback(send_page_file)
}

/// Whether this is only what a mail or a chat has copied along with the link, such as a closing bracket.
fn is_stray_punctuation(name: &str) -> bool {
    !name.is_empty() && name.chars().all(|sign| ")]>,.;:!'*".contains(sign))
}

async fn send_page_file(request: Request) -> Answer {
    let name = request.uri().path().trim_start_matches('/');
    if request.method().is_safe() && is_stray_punctuation(name) {
        return Redirect::temporary("./").into_response();
    }

    let name = match name {
        _ if !request.method().is_safe() => None,
        "index.html" => None,
        "" => Some("guest.html"),
        name => Some(name),
    };
    name.and_then(page_file).unwrap_or_else(|| {
        failure_response(Failure::new(
            Code::NotFound,
            "there is no such page",
            "the album begins at its link",
        ))
    })
}

async fn show_link(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    Extension(guest): Extension<Guest>,
) -> Outcome {
    let standing: MyStanding = gallery.node.ask(Standing {}.in_album(Some(album))).await?;
    let may_add = guest.bytes_left.is_some();
    let me = json!({
        "album": standing.album,
        "guest": true,
        "user": null,
        "role": if may_add { "contributor" } else { "viewer" },
        "may_add": may_add,
        "may_download": guest.may_download,
        "may_comment": guest.comments_left.is_some(),
        "until": rfc3339(guest.until),
        "word": word_of(&guest),
    });
    Ok(object_response(&me))
}

async fn show_image(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    Extension(guest): Extension<Guest>,
    PathHash(hash): PathHash,
) -> Outcome {
    let details: ImageDetails = gallery.node.ask(Details::for_guest(album, hash, guest.grant())).await?;
    let all = |entries: &[ImageEntry]| entries.iter().map(for_guests).collect::<Vec<_>>();
    let mut shown = json!({
        "album": details.album,
        "image": for_guests(&details.image),
        "versions": all(&details.versions),
        "others": all(&details.others),
        "ratings": [],
    });
    // The page takes `null` for an original that has left the album.
    if guest.may_download {
        shown["source"] = json!(details.source.as_ref().map(for_guests));
    }
    Ok(object_response(&shown))
}

/// What a guest learns of an image. It names each key, so that one which is added to entries stays with the members.
fn for_guests(entry: &ImageEntry) -> Value {
    let mut told = json!({
        "hash": entry.hash,
        "name": entry.name,
        "size": entry.size,
        "width": entry.width,
        "height": entry.height,
        "turn": entry.turn,
        "media": entry.media,
        "taken": entry.taken,
        "rating": {"mean": entry.rating.mean, "count": entry.rating.count},
        "stack": entry.stack.as_ref().map(|stack| json!({"part": stack.part})),
        "recipe": entry.recipe,
        "verified": entry.verified,
        "local": entry.local,
        "caption": entry.caption,
        "people": entry.people,
    });
    if let Some(tags) = &entry.tags {
        told["tags"] = json!(tags);
    }
    told
}

/// Takes out of a list of tiles what tells about the members.
async fn without_members(request: Request, next: Next) -> Answer {
    let answer = next.run(request).await;
    if !answer.status().is_success() {
        return answer;
    }
    let text = to_bytes(answer.into_body(), usize::MAX).await.unwrap_or_default();
    let mut list: Value = serde_json::from_slice(&text).unwrap_or_default();
    let tiles = list.get_mut("tiles").and_then(Value::as_array_mut).into_iter().flatten();
    for tile in tiles.filter_map(Value::as_object_mut) {
        tile.retain(|key, _| !["author", "comments", "copies"].contains(&key.as_str()));
    }
    response("application/json", Body::from(list.to_string()))
}

/// A film is an original, and may tell where it was taken. Its copy for playing has no metadata.
async fn with_copy_unless_given(
    Extension(guest): Extension<Guest>,
    mut request: Request,
    next: Next,
) -> Answer {
    if !guest.may_download {
        let Ok(uri) = format!("{}?copy=true", request.uri().path()).parse() else {
            return not_given("play this");
        };
        *request.uri_mut() = uri;
    }
    next.run(request).await
}

async fn only_if_given(Extension(guest): Extension<Guest>, request: Request, next: Next) -> Answer {
    if guest.may_download { next.run(request).await } else { not_given("download originals") }
}

fn not_given(what: &str) -> Answer {
    failure_response(Failure::new(
        Code::Denied,
        format!("this link does not let you {what}"),
        "ask whoever sent it",
    ))
}

/// Lets uploads pass if the link allows them, and takes the bytes of each piece from what the link may still send.
async fn only_within_allowance(
    State(gallery): GalleryState,
    Extension(guest): Extension<Guest>,
    request: Request,
    next: Next,
) -> Outcome {
    if guest.bytes_left.is_none() {
        return Ok(not_given("add photos"));
    }
    if request.uri().path().ends_with("/send") {
        let cost = cost_of_piece(&request)?;
        charge(&gallery, guest.id, cost).await?;
    }
    Ok(next.run(request).await)
}

struct Cost {
    bytes: u64,
    /// What is still to come of the file, with this piece.
    rest_of_file: u64,
}

fn cost_of_piece(request: &Request) -> Result<Cost> {
    #[derive(Deserialize)]
    struct Piece {
        name: String,
        size: u64,
        offset: u64,
    }
    let headers = request.headers();
    let length = single_value(headers, &header::CONTENT_LENGTH).and_then(|text| text.parse::<u64>().ok());
    let length = length.filter(|_| !headers.contains_key(header::TRANSFER_ENCODING));
    let (Some(length), Ok(Query(piece))) = (length, Query::<Piece>::try_from_uri(request.uri())) else {
        return Err(usage_failure("a piece has a length, a name, a size and an offset"));
    };
    // An archive may unpack to far more than was sent.
    if crdt::name::image_name(&piece.name).is_ok_and(|name| name.to_lowercase().ends_with(".zip")) {
        return Err(Failure::new(
            Code::NotAnImage,
            "guests cannot add archives",
            "choose the photos themselves",
        ));
    }
    Ok(Cost {
        bytes: length.max(GUEST_PIECE_BYTES_MIN),
        rest_of_file: piece.size.saturating_sub(piece.offset),
    })
}

async fn charge(gallery: &Gallery, id: String, cost: Cost) -> Result<()> {
    let charged = gallery.guard.records.change(move |record| {
        let left =
            record.guests.iter_mut().find(|guest| guest.id == id).and_then(|guest| guest.bytes_left.as_mut());
        let left = left.filter(|left| **left >= cost.bytes.max(cost.rest_of_file));
        Ok(left.map(|left| *left -= cost.bytes).is_some())
    });
    match charged.await {
        Ok(true) => Ok(()),
        Ok(false) => Err(Failure::new(
            Code::TooLarge,
            "this link has no space left for this file",
            "ask whoever sent it for a new one",
        )),
        Err(failure) => {
            Err(Failure::new(failure.code, "the album's computer cannot store this now", "try again later"))
        }
    }
}
