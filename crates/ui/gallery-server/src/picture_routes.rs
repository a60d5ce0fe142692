//! The handlers of the gallery's web server that send pictures. The address names an image of the album by its hash.
//!
//! | address | what is sent |
//! |---|---|
//! | `small/HASH` | a small JPEG, for a tile of the grid |
//! | `large/HASH` | a JPEG that fills the window, or a GIF if the image is a clip; with `?side=4096` a larger one |
//! | `filtered/HASH?recipe=…&side=…` | the image as it becomes if its edit gets these steps |
//! | `made/HASH/ROW` | a strip of the picture that has won a vote on the album's stage |
//!
//! The first three take `?turn=90` in place of the album's turn, since among all photos another album's may count.
//!
//! A browser shows what it has once loaded from an address without asking again. But what these addresses give depends on the album's
//! boxes and turns. So the page puts an `edition` into them, which it raises after such a change (`core/editions.js`). Only tiles have
//! none: with `?exact=true` and a turn, `small/` and `large/` send that very picture or nothing.
//!
//! `pictures/` makes the JPEGs, and `clips.rs` the GIFs.

use crate::stored_files::PathHash;
use axum::body::Body;
use axum::extract::rejection::QueryRejection;
use axum::extract::{Path, Query, State};
use axum::http::{HeaderMap, StatusCode, header};
use cli::api::Command as _;
use crdt::id::BlobHash;
use node::ids::Hex;
use serde::Deserialize;

use super::in_album::PageAlbum;
use super::limits::{FILTERED_SIDE_MIN, PICTURE_SIDE_MAX};
use super::pictures::{Jpeg, Size};
use super::responses::{Outcome, response, set_header, usage_failure};
use super::{Gallery, GalleryState};
use cli::api::{Code, Failure, Result, StageRows, StoredFile, TriedSteps};

/// Is part of each ETag. Raise it when the same image gives a better picture than before, so that browsers do not keep the old one.
const PICTURES_EDITION: u32 = 2;

/// The query of `filtered/…`: a recipe as the command `preview` takes it.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct FilteredQuery {
    recipe: String,
    /// Longest side of the picture, in pixels.
    side: Option<u32>,
    /// Whether a clip shall play. Otherwise only its first frame is sent.
    #[serde(default, rename = "moves")]
    plays_clip: bool,
    /// Whether the recipe's boxes replace those of the photo. Otherwise these stay.
    #[serde(default)]
    own_boxes: bool,
    turn: Option<u16>,
    /// It only makes the address another one.
    #[serde(rename = "edition")]
    _edition: Option<u32>,
}

pub(crate) async fn send_filtered_picture(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    PathHash(hash): PathHash,
    query: Result<Query<FilteredQuery>, QueryRejection>,
    headers: HeaderMap,
) -> Outcome {
    let Query(FilteredQuery { recipe, plays_clip, own_boxes, side, turn, .. }) =
        query.map_err(|_| usage_failure("there is no recipe, or side is no number"))?;
    if side.is_some_and(|side| !(FILTERED_SIDE_MIN..=PICTURE_SIDE_MAX).contains(&side)) {
        return Err(usage_failure(&format!("side is from {FILTERED_SIDE_MIN} to {PICTURE_SIDE_MAX}")).into());
    }
    let Gallery { node, pictures, clips, .. } = &*gallery;
    let steps = TriedSteps { recipe, own_boxes };
    let image = turned(pictures.find(node, &album, hash).await?, turn);
    if plays_clip
        && may_move(&image)
        && let Some(gif) = clips.stream_gif(node, &album, hash, Some(steps.clone()), image.turn).await
    {
        return Ok(response("image/gif", gif));
    }
    send_filtered(&gallery, &album, &image, steps, side, &headers).await
}

async fn send_filtered(
    gallery: &Gallery,
    album: &str,
    image: &StoredFile,
    steps: TriedSteps,
    side: Option<u32>,
    headers: &HeaderMap,
) -> Outcome {
    let Gallery { node, pictures, .. } = gallery;
    let (source, recipe) = Box::pin(pictures.as_edit(node, album, image, steps)).await?;

    let making = format!("{side:?} {recipe}");
    send_jpeg(headers, &source, &making, Box::pin(pictures.filtered(node, album, &source, recipe, side)))
        .await
}

/// Sends some rows of the picture that a stage has made, from the row `first` on. The running peer has encoded them as a JPEG.
pub(crate) async fn send_stage_rows(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    Path((hash, first)): Path<(Hex<BlobHash>, u32)>,
) -> Outcome {
    let strip = gallery.node.ask(StageRows { hash, first }.in_album(Some(album))).await?;
    let no_picture = || Failure::new(Code::Internal, "the rows are no picture", "please report this");
    Ok(response("image/jpeg", Body::from(strip.bytes().ok_or_else(no_picture)?)))
}

pub(crate) async fn send_small_picture(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    PathHash(hash): PathHash,
    query: Result<Query<PictureQuery>, QueryRejection>,
    headers: HeaderMap,
) -> Outcome {
    let Query(query) = query.unwrap_or_default();
    let covering = if query.exact { Covering::Refused } else { Covering::ByEdit };
    send_picture(&gallery, &album, hash, Size::Small, query.turn, covering, &headers).await
}

/// The query of `small/…` and `large/…`.
#[derive(Default, Deserialize)]
pub(crate) struct PictureQuery {
    pub turn: Option<u16>,
    /// Whether the page takes it for the picture that the album shows, and no other may ever come from this address.
    #[serde(default)]
    exact: bool,
    #[serde(default)]
    side: u32,
    /// Whether it is only a sharper small picture, as for a face. Otherwise the user has asked for this very file.
    #[serde(default)]
    covered: bool,
    /// Whether the page needs this very picture although the user has not asked for it, as beside a version.
    #[serde(default)]
    with_boxes: bool,
}

/// What is sent for an original of which a box covers a part.
#[derive(Clone, Copy, PartialEq)]
enum Covering {
    /// The edit that has the box.
    ByEdit,
    /// The original with its boxes, and no other step.
    ByBoxes,
    /// The original as it is.
    None,
    /// Nothing, because the page's list is outdated.
    Refused,
}

pub(crate) async fn send_large_picture(
    State(gallery): GalleryState,
    PageAlbum(album): PageAlbum,
    PathHash(hash): PathHash,
    query: Result<Query<PictureQuery>, QueryRejection>,
    headers: HeaderMap,
) -> Outcome {
    let Query(query) = query.unwrap_or_default();
    let covering = match query {
        PictureQuery { exact: true, .. } => Covering::Refused,
        PictureQuery { covered: true, .. } => Covering::ByEdit,
        PictureQuery { with_boxes: true, .. } => Covering::ByBoxes,
        _ => Covering::None,
    };
    let size = if query.side > PICTURE_SIDE_MAX { Size::Zoomed } else { Size::Large };
    send_picture(&gallery, &album, hash, size, query.turn, covering, &headers).await
}

async fn send_picture(
    gallery: &Gallery,
    album: &str,
    hash: Hex<BlobHash>,
    size: Size,
    turn: Option<u16>,
    covering: Covering,
    headers: &HeaderMap,
) -> Outcome {
    let Gallery { node, pictures, clips, .. } = gallery;
    let image = match covering {
        Covering::ByEdit => pictures.find_with_boxes(node, album, hash).await?,
        Covering::ByBoxes | Covering::None | Covering::Refused => pictures.find(node, album, hash).await?,
    };
    let image = turned(image, turn);

    if image.lacks_box && covering == Covering::Refused {
        let why = "a part of this picture is hidden by now";
        return Err(Failure::new(Code::NotFound, why, "look at the album again").into());
    }

    // Only an original is sent uncovered. A version from before a box is made again, with that box.
    if image.lacks_box && (image.is_version || covering == Covering::ByBoxes) {
        let steps = TriedSteps { recipe: "rotate:0".to_owned(), own_boxes: false };
        return Box::pin(send_filtered(gallery, album, &image, steps, Some(PICTURE_SIDE_MAX), headers)).await;
    }
    if size != Size::Small
        && may_move(&image)
        && let Some(gif) = clips.stream_gif(node, album, image.hash, None, image.turn).await
    {
        return Ok(response("image/gif", gif));
    }
    send_jpeg(headers, &image, &format!("{size:?}"), Box::pin(pictures.get(node, album, &image, size))).await
}

/// Sends a JPEG, also of a clip.
pub(crate) async fn send_still_picture(
    gallery: &Gallery,
    album: &str,
    hash: Hex<BlobHash>,
    size: Size,
    turn: Option<u16>,
    headers: &HeaderMap,
) -> Outcome {
    let Gallery { node, pictures, .. } = gallery;
    let image = turned(pictures.find(node, album, hash).await?, turn);

    send_jpeg(headers, &image, &format!("{size:?}"), Box::pin(pictures.get(node, album, &image, size))).await
}

fn turned(mut image: StoredFile, turn_in_address: Option<u16>) -> StoredFile {
    if let Some(turn @ (0 | 90 | 180 | 270)) = turn_in_address {
        image.turn = turn;
    }
    image
}

fn may_move(image: &StoredFile) -> bool {
    matches!(image.media.as_deref(), None | Some("image/gif" | "image/webp"))
}

/// Sends the picture that `make` makes of an image, unless the browser has it. `making` tells it from the image's other pictures.
///
/// A browser may keep it, but asks before each use. So it shows no picture that it may not see any more.
async fn send_jpeg(
    headers: &HeaderMap,
    image: &StoredFile,
    making: &str,
    make: impl Future<Output = Result<Jpeg>>,
) -> Outcome {
    let renewed = if image.is_preview_renewed { " renewed" } else { "" };
    let name = blake3::hash(
        format!("{PICTURES_EDITION} {} {} {making}{renewed}", image.hash, image.turn).as_bytes(),
    );
    // Weak, as the same picture may be made of the preview or of the original.
    let tag = format!("W/\"{}\"", name.to_hex());
    let known_tags = headers.get(header::IF_NONE_MATCH).and_then(|tags| tags.to_str().ok());
    let mut answer = response("image/jpeg", Body::empty());
    if known_tags.is_some_and(|tags| tags.contains(&tag[2..])) {
        *answer.status_mut() = StatusCode::NOT_MODIFIED;
    } else {
        let Jpeg { bytes, is_stand_in } = make.await?;
        *answer.body_mut() = Body::from(bytes);
        if is_stand_in {
            return Ok(answer);
        }
    }
    set_header(&mut answer, header::ETAG, &tag);
    set_header(&mut answer, header::CACHE_CONTROL, "private, no-cache");
    Ok(answer)
}
