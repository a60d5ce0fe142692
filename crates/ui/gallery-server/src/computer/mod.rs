//! The routes that only a browser on this machine has: backups and the service. They name its folders and need this process's
//! settings, so they are no commands of the page.

mod backups;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::{Request, State};
use axum::middleware::{Next, from_fn};
use axum::routing::{get, post};
use axum::{Extension, Router};
use serde::Deserialize;

pub(crate) use self::backups::Chosen;
use crate::json_body::read_json;
use crate::responses::{Outcome, object_response};
use crate::{Gallery, GalleryState};
use cli::api::{Access, Result};
use cli::host::run_blocking;
use cli::service::{HomeService, ServiceReport, switch_on};
use cli::sharing::Browser;

pub(crate) fn routes() -> Router<Arc<Gallery>> {
    Router::new()
        .route("/api/computer/words-kept", post(note_words_kept))
        .route("/api/computer/service", get(show_service).post(switch_service))
        .route("/api/computer/folders", post(backups::list_folders))
        .route("/api/computer/last-backup", get(backups::show_last))
        .route("/api/computer/backup", post(backups::make))
        .route("/api/computer/restore", post(backups::restore))
        .route_layer(from_fn(only_on_this_computer))
}

pub(crate) async fn only_on_this_computer(
    Extension(browser): Extension<Browser>,
    request: Request,
    next: Next,
) -> Outcome {
    browser.access().require(Access::Local)?;
    Ok(next.run(request).await)
}

async fn note_words_kept(State(gallery): GalleryState) -> Outcome {
    run_blocking(move || gallery.guard.records.folder.note_words_kept()).await??;
    Ok(object_response(&serde_json::Map::new()))
}

async fn show_service(State(gallery): GalleryState) -> Outcome {
    Ok(object_response(&service(gallery, None).await?))
}

async fn switch_service(State(gallery): GalleryState, body: Body) -> Outcome {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Switch {
        on: bool,
    }
    let Switch { on } = read_json(body).await?;
    Ok(object_response(&service(gallery, Some(on)).await?))
}

/// On a thread of its own: it waits for the system's programs, and must not stop halfway if the browser goes.
async fn service(gallery: Arc<Gallery>, on: Option<bool>) -> Result<ServiceReport> {
    run_blocking(move || {
        let (settings, runtime) = (gallery.node.settings(), tokio::runtime::Handle::current());
        match on {
            Some(true) => runtime.block_on(switch_on(settings)),
            Some(false) => runtime.block_on(HomeService::of(settings).remove()),
            None => runtime.block_on(HomeService::of(settings).status()),
        }
    })
    .await?
}
