//! Which album a request is about: the one in its address, as in `albums/ID/api/tiles`, or else the one that the link of the
//! browser or guest has named.

use std::sync::Arc;

use axum::extract::{FromRequestParts, Request};
use axum::http::request::Parts;
use node::ids::AlbumLabel;

use super::Gallery;
use super::responses::{Answer, failure_response};
use cli::api::{ALL_ALBUMS, Code, Failure};
use crdt::id::AlbumId;

/// The id of a request's album, in hex; for `albums/all/` the label of all albums.
#[derive(Debug, Clone)]
pub(crate) struct PageAlbum(pub AlbumLabel);

impl FromRequestParts<Arc<Gallery>> for PageAlbum {
    type Rejection = Answer;

    async fn from_request_parts(parts: &mut Parts, _gallery: &Arc<Gallery>) -> Result<Self, Answer> {
        let album = parts.extensions.get().cloned();
        let no_album = || Failure::new(Code::NotFound, "no album is chosen", "open one under Albums");
        album.ok_or_else(|| failure_response(no_album()))
    }
}

/// Takes `albums/ID/` out of a request's address, where it follows `prefix`, and notes the album in the request. So one table of
/// routes serves all albums.
pub(crate) fn take_from_address(request: &mut Request, prefix: &str) {
    let split = |address: &str| {
        let (id, rest) = address.strip_prefix(prefix)?.strip_prefix("albums/")?.split_once('/')?;
        let label = if id == "all" { ALL_ALBUMS.into() } else { AlbumId::from_hex(id)?.into() };
        Some((label, format!("{prefix}{rest}").parse().ok()?))
    };
    if let Some((label, uri)) = request.uri().path_and_query().and_then(|address| split(address.as_str())) {
        request.extensions_mut().insert(PageAlbum(label));
        *request.uri_mut() = uri;
    }
}
