//! Lets televisions in, on a port of their own and by plain HTTP. Only private addresses get this far (`entrances/serve.rs`).
//!
//! Anybody there gets the page, and digits while the user has invited a TV. All that tells of an album is at `album/SECRET/…`
//! (`routes.rs`), and needs an [`Admitted`]. That asks the node what a guest without any grant would be asked.

mod routes;

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::stored_files::not_in_album;
use axum::extract::{FromRequestParts, Path, Request};
use axum::http::StatusCode;
use axum::http::request::Parts;
use axum::middleware::{Next, from_fn};
use axum::{Extension, Router};
use crdt::id::BlobHash;
use node::ids::AlbumLabel;
use node::ids::Hex;

use crate::Gallery;
use crate::entrances::Connection;
use crate::guard::{self, Site, not_for_other_pages, text_response};
use crate::responses::{Answer, failure_response};
use cli::api::{AdmitGuest, Code, Failure, Result};
use cli::sharing::{Record, Television};
use node::run::clock_ms;

/// A TV's routes, behind their gate.
pub(crate) fn router(gallery: &Arc<Gallery>) -> Router {
    let routes = routes::routes().with_state(gallery.clone());
    Router::new().fallback_service(routes).layer(from_fn(check_request))
}

async fn check_request(
    Extension(connection): Extension<Arc<Connection>>,
    request: Request,
    next: Next,
) -> Answer {
    let origin = connection.entrance.origin();
    let refusal = Site::at(&origin).refuse_foreign(&request);

    let mut answer = match refusal {
        Some(refusal) => refusal,
        None => without_details(next.run(request).await),
    };
    guard::add_headers(&mut answer);

    // Browsers ignore this header over plain HTTP, and report that as an error.
    answer.headers_mut().remove("cross-origin-opener-policy");
    answer
}

/// A failure or a report of progress may name members, or paths of this machine. A TV gets only its status.
fn without_details(answer: Answer) -> Answer {
    let status = answer.status();
    let text = match status {
        StatusCode::RANGE_NOT_SATISFIABLE | StatusCode::TOO_MANY_REQUESTS => return answer,
        StatusCode::ACCEPTED => "This is being prepared.\n",
        StatusCode::NOT_FOUND => "There is no such page.\n",
        _ if status.is_client_error() || status.is_server_error() => "This cannot be shown now.\n",
        _ => return answer,
    };
    text_response(status, text.to_owned())
}

/// The TV with this secret, if it was let in at the address of this connection.
fn television_with<'a>(record: &'a Record, secret: &str, connection: &Connection) -> Option<&'a Television> {
    let tv = record.televisions.with_secret(secret, clock_ms())?;
    (tv.address == connection.entrance.address).then_some(tv)
}

/// Proves that a request is from a TV that may see an album, and the image that the address names in its part `{hash}`.
struct Admitted {
    /// Id of the album.
    album: AlbumLabel,
    /// Empty if the address names no image.
    hash: Hex<BlobHash>,
}

impl FromRequestParts<Arc<Gallery>> for Admitted {
    type Rejection = Answer;

    async fn from_request_parts(parts: &mut Parts, gallery: &Arc<Gallery>) -> Result<Self, Answer> {
        let path = Path::<BTreeMap<String, String>>::from_request_parts(parts, gallery).await;
        let (Ok(Path(mut names)), Some(connection)) = (path, parts.extensions.get::<Arc<Connection>>())
        else {
            return Err(not_for_other_pages());
        };

        let secret = names.remove("secret").unwrap_or_default();
        let admitted = admit(gallery, connection, &secret, names.remove("hash")).await;
        admitted.map_err(failure_response)
    }
}

async fn admit(
    gallery: &Gallery,
    connection: &Connection,
    secret: &str,
    hash: Option<String>,
) -> Result<Admitted> {
    let record = gallery.guard.records.read()?;
    let tv = television_with(&record, secret, connection)
        .ok_or_else(|| Failure::new(Code::Denied, "this TV was not let in", "calotype tv lets it in"))?;

    let hash = hash.map(|text| text.parse()).transpose().map_err(|_| not_in_album())?;
    let announced_as = record.televisions.announced().contains_key(&tv.id).then(|| tv.id.clone());
    let question =
        AdmitGuest { album: tv.album, maker: tv.maker, announced_as, hash, ..AdmitGuest::default() };
    gallery.node.ask(question).await?;

    connection.set_visitor(Some(&tv.id));
    Ok(Admitted { album: tv.album.into(), hash: hash.unwrap_or_default() })
}
