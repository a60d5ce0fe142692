//! Serves the pages' own files, which are in the crate `page`.

use axum::body::Body;

use super::responses::{Answer, response};

/// The response with a file of the page, if there is one with this path.
pub(crate) fn page_file(path: &str) -> Option<Answer> {
    let file = gallery_page::file(path)?;

    Some(response(file.content_type, Body::from(file.content)))
}
