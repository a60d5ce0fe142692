//! The service's HTTP routes: which function answers which path. `page/openapi.json` describes each of them for clients.
//!
//! A *workload* is a filter recipe and the pictures that it is applied to. `/images` has the bytes of pictures, and
//! `/files` how far the work on them is. `/music`, `/job` and `/reset` are for songs, and `/worker` and `/bytes` for
//! workers.

mod answer;
mod auth;
mod background;
mod bytes;
mod download;
mod events;
mod files;
mod images;
mod missing;
mod music;
mod page;
mod preview;
mod status;
mod unread_body;
mod upload;
mod users;
mod workloads;
mod zip_file;

use axum::extract::DefaultBodyLimit;
use axum::http::{Method, StatusCode};
use axum::middleware::{from_fn, map_response};
use axum::routing::{delete, get, post};
use axum::{Extension, Router};
use messages::Code;

use crate::error::{self, Error};
use crate::state::Lab;
use auth::{Account, AccountOrLocal, bearer, is_trusted};

pub(crate) use auth::TrustLocal;
pub(crate) use download::percent_encode;

/// Longest request, in bytes: the largest picture file that is accepted, and 1 MiB for the form around it.
pub(crate) const BODY_BYTES_MAX: u64 = store::BLOB_BYTES_MAX + (1 << 20);

pub(crate) fn router(lab: Lab, trust_local: TrustLocal) -> Router {
    Router::new()
        .route("/login", get(users::login).post(users::login))
        .route("/logout", delete(users::logout))
        .route("/user", get(users::show))
        .route("/status", get(status::status))
        .route("/metrics", get(status::metrics))
        .route("/healthz", get(status::healthz))
        .route("/filters", get(status::filters))
        .route("/workloads", get(workloads::list).post(workloads::create))
        .route("/workloads/{id}", get(workloads::show).delete(workloads::cancel))
        .route("/workloads/{id}/files", get(workloads::files))
        .route("/workloads/{id}/missing", get(missing::list))
        .route("/workloads/{id}/missing/{number}", post(missing::upload))
        .route("/workloads/{id}/retry", post(workloads::retry))
        .route("/workloads/{id}/zip", get(zip_file::zip))
        .route("/images", post(images::upload))
        .route("/images/{id}", get(images::bytes))
        .route("/preview", post(preview::preview))
        .route("/equalize", post(files::equalize))
        .route("/files", get(files::list_named))
        .route("/files/{id}", get(files::show).delete(files::cancel))
        .route("/files/{id}/events", get(events::events))
        .route("/files/{id}/content", get(files::content))
        .route("/files/{id}/retry", post(files::retry))
        .route("/files/{id}/frames", get(files::frames))
        .route("/files/{id}/frames/{number}", get(files::frame))
        // Songs may be larger than other requests, as none is ever whole in memory. `music::upload` has the limit.
        .route("/music", get(music::list).post(music::upload).layer(DefaultBodyLimit::disable()))
        .route("/music/{id}", get(music::show).post(music::start).delete(music::cancel))
        .route("/music/{id}/{file}", get(music::listen))
        .route("/job", get(music::jobs))
        .route("/job/{id}", get(music::job))
        .route("/reset", post(music::reset))
        .route("/bytes/{hash}", get(bytes::load).put(bytes::store))
        .route("/worker", get(bytes::worker))
        .merge(page::router(trust_local))
        .fallback(not_found)
        .method_not_allowed_fallback(method_not_allowed)
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX as usize))
        .layer(map_response(answer::refusal_as_json))
        .layer(from_fn(unread_body::discard_after_route))
        .layer(Extension(trust_local))
        .with_state(lab)
}

async fn not_found() -> Error {
    error::new(Code::NotFound, "there is nothing at this path", "/openapi.json describes all requests")
}

async fn method_not_allowed(method: Method) -> (StatusCode, Error) {
    let error = error::new(
        Code::Usage,
        format!("{method} is not supported at this path"),
        "/openapi.json describes all requests",
    );
    (StatusCode::METHOD_NOT_ALLOWED, error)
}
