//! The page's own files (HTML, CSS, JavaScript). `build.rs` puts all of `assets/` into the program.

use axum::body::Body;

use super::responses::{Answer, response};

/// Each file's path within `assets/` and its content, sorted by path.
const FILES: &[(&str, &[u8])] = include!(concat!(env!("OUT_DIR"), "/page_files.rs"));

/// The response with a file of the page, if there is one with this path.
pub fn page_file(path: &str) -> Option<Answer> {
    let (_, content) = FILES[FILES.binary_search_by_key(&path, |(path, _)| path).ok()?];
    let content_type = match path.rsplit_once('.')?.1 {
        "html" => "text/html; charset=utf-8",
        "css" => "text/css; charset=utf-8",
        "js" => "text/javascript; charset=utf-8",
        "svg" => "image/svg+xml",
        _ => return None,
    };
    Some(response(content_type, Body::from(content)))
}
