//! The requests by which the apps show pictures and play films, and the one by which they log out.

use serde_json::json;

use crate::Answer;

/// What a path asks for, besides a [`Route`](super::Route).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ViewerRoute<'a> {
    /// OPTIONS or SEARCH.
    Search,
    /// A picture of the file `fileId`, of about `x` by `y` pixels. All three are in the query. Older apps give its path as `file`.
    Preview,
    /// A picture of the file at a path.
    Thumbnail {
        /// The longer of the sides that are asked for, in pixels.
        side: u32,
        /// From the top of the connection's files.
        path: &'a [String],
    },
    /// Asks for an address under which a player, which has no password, gets the file `fileId`.
    NewStream,
    /// That address, with its token.
    Stream(&'a str),
    /// The account is removed from the app.
    LogOut,
}

impl<'a> ViewerRoute<'a> {
    /// `path` is without what a proxy puts before it.
    pub fn of(path: &'a [String]) -> Option<Self> {
        Some(match path.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["remote.php", "dav"] => ViewerRoute::Search,
            ["index.php", "core", "preview" | "preview.png"] => ViewerRoute::Preview,
            ["index.php", "apps", "files", "api", "v1", "thumbnail", width, height, ref rest @ ..] => {
                let side = u32::max(width.parse().ok()?, height.parse().ok()?);
                ViewerRoute::Thumbnail { side, path: &path[path.len() - rest.len()..] }
            }
            ["ocs", "v2.php", "apps", "dav", "api", "v1", "direct"] => ViewerRoute::NewStream,
            ["remote.php", "direct", token] => ViewerRoute::Stream(token),
            ["ocs", "v2.php", "core", "apppassword"] => ViewerRoute::LogOut,
            _ => return None,
        })
    }
}

/// The answer to [`ViewerRoute::NewStream`].
pub fn new_stream(server: &str, token: &str) -> Answer {
    super::ocs("v2.php", &json!({"url": format!("{server}/remote.php/direct/{token}")}))
}

/// The answer to [`ViewerRoute::LogOut`].
pub fn logged_out() -> Answer {
    super::ocs("v2.php", &json!([]))
}
