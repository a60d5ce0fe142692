//! Reads and drops what a route has left of a request's body.
//!
//! Classic clients send a body with every request, also with GET, and an upload may be refused before it was read. hyper closes
//! such a connection after the answer. Closing a socket with unread bytes resets it, and the client then loses what it has not
//! received yet (RFC 9112, 9.6).

use std::sync::Arc;
use std::time::Duration;

use axum::body::{Body, HttpBody as _};
use axum::extract::Request;
use axum::middleware::Next;
use axum::response::Response;
use futures_util::{StreamExt as _, stream};
use parking_lot::Mutex;

use super::BODY_BYTES_MAX;

/// How long the rest of a body may take to arrive after the answer has begun.
const DISCARD_TIMEOUT: Duration = Duration::from_secs(30);

/// Runs the route, and discards the rest of the body while the answer is sent. A body that announces more than
/// [`BODY_BYTES_MAX`] is not waited for.
pub(crate) async fn discard_after_route(request: Request, next: Next) -> Response {
    if request.body().is_end_stream() || request.body().size_hint().lower() > BODY_BYTES_MAX {
        return next.run(request).await;
    }
    let (parts, body) = request.into_parts();
    let body = Arc::new(Mutex::new(body.into_data_stream()));
    let read_body = || {
        let body = Arc::clone(&body);
        stream::poll_fn(move |context| body.lock().poll_next_unpin(context))
    };
    let answer = next.run(Request::from_parts(parts, Body::from_stream(read_body()))).await;
    // Only now: the first read tells a client that sent `Expect: 100-continue` to upload, unless it has its answer already.
    let mut rest = read_body();
    tokio::spawn(tokio::time::timeout(DISCARD_TIMEOUT, async move {
        while let Some(Ok(_)) = rest.next().await {}
    }));
    answer
}
