//! The handlers of the gallery's web server that send pictures. The address names an image of the album by its hash.
//!
//! | address | what is sent |
//! |---|---|
//! | `small/HASH` | a small JPEG, for a tile of the grid |
//! | `large/HASH` | a JPEG that fills the window, or a GIF if the image is a clip |
//! | `filtered/HASH?recipe=…` | the image with a chain of filters applied |
//! | `made/HASH/ROW` | a strip of the picture that has won a vote on the album's stage |
//!
//! `pictures.rs` makes the JPEGs, and `clips.rs` the GIFs.

use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query, State};
use serde::Deserialize;

use super::in_album::InAlbum;
use super::pictures::Size;
use super::responses::{Answer, json_response, refuse_query, response};
use super::{Gallery, GalleryState};
use commands::api::{Code, Failure, StageRows, StageStrip};

/// The query of `filtered/…`: a recipe as the command `preview` takes it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FilteredQuery {
    recipe: String,
    /// Whether a clip shall play. Otherwise only its first frame is sent.
    #[serde(default, rename = "moves")]
    plays_clip: bool,
    /// Only makes the browser ask again after a turn; the album says how the picture is turned.
    #[serde(rename = "turn")]
    _turn: Option<u16>,
}

pub async fn send_filtered_picture(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
    Path(hash): Path<String>,
    query: Result<Query<FilteredQuery>, QueryRejection>,
) -> Answer {
    let Ok(Query(FilteredQuery { recipe, plays_clip, .. })) = query else {
        return refuse_query("there is no recipe");
    };
    if plays_clip {
        let clip_recipe = Some(recipe.clone());
        let gif = gallery.clips.stream_gif(&gallery.node, &album, &hash, clip_recipe).await;
        if let Some(gif) = gif {
            return response("image/gif", gif);
        }
    }
    match gallery.pictures.filtered(&gallery.node, &album, &hash, recipe).await {
        Ok(picture) => response("image/jpeg", Body::from(picture)),
        Err(failure) => json_response(Err(failure)),
    }
}

/// Sends some rows of the picture that a stage has made, from the row `first` on. The running peer has encoded them as a JPEG.
pub async fn send_stage_rows(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
    Path((hash, first)): Path<(String, u32)>,
) -> Answer {
    let request = StageRows { album: Some(album), hash, first };
    let strip = gallery.node.ask(request.into()).await.and_then(StageStrip::try_from);
    match strip.map(|strip| strip.bytes()) {
        Ok(Some(jpeg)) => response("image/jpeg", Body::from(jpeg)),
        Ok(None) => {
            json_response(Err(Failure::new(Code::Internal, "the rows are no picture", "please report this")))
        }
        Err(failure) => json_response(Err(failure)),
    }
}

pub async fn send_small_picture(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
    Path(hash): Path<String>,
) -> Answer {
    send_picture(&gallery, &album, &hash, Size::Small).await
}

pub async fn send_large_picture(
    State(gallery): GalleryState,
    InAlbum(album): InAlbum,
    Path(hash): Path<String>,
) -> Answer {
    let no_recipe = None;
    if let Some(gif) = gallery.clips.stream_gif(&gallery.node, &album, &hash, no_recipe).await {
        return response("image/gif", gif);
    }
    send_picture(&gallery, &album, &hash, Size::Large).await
}

async fn send_picture(gallery: &Gallery, album: &str, hash: &str, size: Size) -> Answer {
    match gallery.pictures.get(&gallery.node, album, hash, size).await {
        Ok(picture) => response("image/jpeg", Body::from(picture)),
        Err(failure) => json_response(Err(failure)),
    }
}
