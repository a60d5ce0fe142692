//! The routes for workers. A worker opens a WebSocket at `/worker` to get jobs. The jobs name pictures and songs only by
//! the hash of their bytes, which the worker fetches and stores at `/bytes/HASH`.

use axum::extract::{Path, Query, Request, State, WebSocketUpgrade};
use axum::http::header::{self, HeaderMap};
use axum::http::{Extensions, StatusCode};
use axum::response::Response;
use messages::Code;
use serde::Deserialize;

use super::upload::read_body;
use super::{BODY_BYTES_MAX, bearer, is_trusted};
use crate::accounts::Purpose;
use crate::error::{self, Error, Result};
use crate::records;
use crate::rpc::MESSAGE_BYTES_MAX;
use crate::state::Lab;
use crate::worker_connection;

/// Accepts the token that this service gives to the workers that it starts itself, and the tokens for workers in the
/// database.
async fn check_worker_token(lab: &Lab, headers: &HeaderMap) -> Result<()> {
    let token = bearer(headers).unwrap_or_default();
    // Compare hashes, as the time to compare the tokens themselves would tell how much of a guess is right.
    if blake3::hash(token.as_bytes()) == blake3::hash(lab.own_workers_token.0.as_bytes()) {
        return Ok(());
    }
    lab.account_of(token, Purpose::Work).await.map(drop)
}

/// `GET /bytes/HASH`.
pub(crate) async fn load(
    State(lab): State<Lab>,
    Path(hash): Path<String>,
    headers: HeaderMap,
) -> Result<Vec<u8>> {
    check_worker_token(&lab, &headers).await?;
    lab.load(&hash).await
}

#[derive(Deserialize)]
pub(crate) struct StoreQuery {
    /// The task (the work on one picture or song) that needs these bytes. They are kept at least until it ends.
    task: String,
    /// The bytes are not needed any more when the task ends.
    #[serde(default, rename = "passing")]
    is_temporary: bool,
}

/// `PUT /bytes/HASH`.
pub(crate) async fn store(
    State(lab): State<Lab>,
    Path(hash): Path<String>,
    Query(StoreQuery { task, is_temporary }): Query<StoreQuery>,
    request: Request,
) -> Result<StatusCode> {
    check_worker_token(&lab, request.headers()).await?;
    let bytes = read_body(request.into_body(), BODY_BYTES_MAX).await?;
    let stored_hash = if is_temporary { lab.store_temporary(bytes).await? } else { lab.store(bytes).await? };
    if stored_hash != hash {
        return Err(error::new(
            Code::Damaged,
            format!("the bytes have the hash {stored_hash}, not {hash}"),
            "send them again",
        ));
    }
    lab.run(move |sql| records::keep_bytes_for_task(sql, &task, &hash)).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Opens a worker's connection. A worker that is trusted as local needs no token. Web pages are refused, as browsers let any
/// page open a WebSocket to this machine.
pub(crate) async fn worker(
    State(lab): State<Lab>,
    extensions: Extensions,
    headers: HeaderMap,
    connection: WebSocketUpgrade,
) -> Result<Response> {
    if headers.contains_key(header::ORIGIN) {
        return Err(error::new(Code::Denied, "a web page cannot be a worker", ""));
    }
    if bearer(&headers).is_some() || !is_trusted(&extensions, &headers) {
        check_worker_token(&lab, &headers).await.map_err(explain_refusal)?;
    }
    let connection = connection.max_message_size(MESSAGE_BYTES_MAX).max_frame_size(MESSAGE_BYTES_MAX);
    Ok(connection.on_upgrade(move |socket| worker_connection::serve(lab, socket)))
}

/// Tells a worker without a valid token how to get one. Other errors stay as they are: if the database is away, for
/// example, the worker must try again, and not end as one that is refused.
fn explain_refusal(error: Error) -> Error {
    if error.0.code != Code::Auth {
        return error;
    }
    let hint = "make one on the service's computer: calotype-lab user worker-token";
    error::new(Code::Auth, "this worker needs a token", hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_wrong_token_refuses_a_worker() {
        let code = |code| explain_refusal(error::new(code, "why", "")).0.code;
        assert_eq!(code(Code::Auth), Code::Auth);
        assert_eq!(code(Code::Busy), Code::Busy);
    }
}
