//! Finds out under which of its two WebDAV addresses a server offers a public share of Nextcloud.
//!
//! ownCloud, and Nextcloud before version 29, have only `public.php/webdav`. Nextcloud plans to remove it (nextcloud/server#59377),
//! and to keep only `public.php/dav/files/TOKEN`. An [`crate::Address`] always has the old form, which does not show the token. If
//! the server has only the new one, each request is sent there instead.

use std::time::Duration;

use hyper::Request;
use hyper::http::request::Builder;
use tokio::sync::Mutex;
use tokio::time::Instant;
use url::Url;

use crate::Result;

const OLD_PATH: &str = "/public.php/webdav/";
/// How long an answer is relied on. The server may be upgraded while calotype runs.
const KNOWN_FOR: Duration = Duration::from_secs(600);

pub(crate) struct PublicShare {
    old_root: String,
    new_root: String,
    /// Whether only the new address works, and when that was found out.
    is_moved: Mutex<Option<(bool, Instant)>>,
}

impl PublicShare {
    /// `None` if the folder is not in a public share. The user of such a share is its `token`.
    pub(crate) fn of(folder: &Url, token: &str) -> Option<PublicShare> {
        let (server, _) = folder.as_str().split_once(OLD_PATH)?;
        let is_token = !token.is_empty() && token.chars().all(|sign| sign.is_ascii_alphanumeric());

        is_token.then(|| PublicShare {
            old_root: format!("{server}{OLD_PATH}"),
            new_root: format!("{server}/public.php/dav/files/{token}/"),
            is_moved: Mutex::default(),
        })
    }

    /// Points a request at the address that works. `is_there` asks the server about a folder.
    pub(crate) async fn direct<F: Future<Output = Result<bool>>>(
        &self,
        mut request: Builder,
        is_there: impl Fn(Builder) -> F,
    ) -> Result<Builder> {
        if !self.has_moved(is_there).await? {
            return Ok(request);
        }

        let moved = |url: &str| url.replacen(&self.old_root, &self.new_root, 1);
        if let Some(destination) = request.headers_mut().and_then(|headers| headers.remove("destination")) {
            request = request.header("destination", moved(destination.to_str().unwrap_or_default()));
        }

        let url = request.uri_ref().map(ToString::to_string).unwrap_or_default();
        Ok(request.uri(moved(&url)))
    }

    async fn has_moved<F: Future<Output = Result<bool>>>(
        &self,
        is_there: impl Fn(Builder) -> F,
    ) -> Result<bool> {
        let mut known = self.is_moved.lock().await;
        if let Some((is_moved, since)) = *known
            && since.elapsed() < KNOWN_FOR
        {
            return Ok(is_moved);
        }

        for (root, is_moved) in [(&self.old_root, false), (&self.new_root, true)] {
            if is_there(Request::builder().method("PROPFIND").uri(root).header("depth", 0)).await? {
                *known = Some((is_moved, Instant::now()));
                return Ok(is_moved);
            }
        }

        // Neither works now. The request itself will show why.
        Ok(known.is_some_and(|(is_moved, _)| is_moved))
    }
}
