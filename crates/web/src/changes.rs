//! `POST api/act` of the gallery's web server: the changes that the page can make to the album, such as rating or removing images.
//! [`Change`] lists them all; any other request is refused before it reaches the node (the running peer).

use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::extract::State;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::Gallery;
use super::in_album::InAlbum;
use super::limits::{CHANGE_BYTES_MAX, CHANGE_WAIT};
use super::progress::{Reporter, answer_with_progress};
use super::responses::{Answer, json_response};
use commands::api::{Code, Failure, GalleryAct, GalleryChange, PageImage, Reply, Result, Stage, StageAct};

/// A change that the page asks for, as it sends it.
#[derive(Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case", deny_unknown_fields)]
enum Change {
    Rate {
        images: Vec<PageImage>,
        stars: Option<u8>,
    },
    Remove {
        images: Vec<PageImage>,
        #[serde(default)]
        stacks: bool,
    },
    Restore {
        images: Vec<PageImage>,
        #[serde(default)]
        stacks: bool,
    },
    Filter {
        images: Vec<PageImage>,
        recipe: String,
    },
    /// Adds files that were sent to `api/upload` before, by their numbers.
    Add {
        uploads: Vec<u64>,
        #[serde(default)]
        from_folder: bool,
    },
    Undo {
        commands: Vec<String>,
    },
    /// Takes part in a vote on filters for a picture, as the command `stage` does.
    Stage {
        act: StageAct,
    },
}

pub async fn handle_change(
    State(gallery): State<Arc<Gallery>>,
    InAlbum(album): InAlbum,
    body: Body,
) -> Answer {
    let Ok(permit) = gallery.change_permits.clone().try_acquire_owned() else {
        return json_response(Err(Failure::new(
            Code::Busy,
            "too much is being done already",
            "wait for some of it",
        )));
    };
    let change = match read_json(body).await {
        Ok(change) => change,
        Err(failure) => return json_response(Err(failure)),
    };
    let work = |reporter: Reporter| async move {
        let _permit = permit;
        make_change(&gallery, album, change, &reporter).await
    };
    answer_with_progress(work, Reply::json).await
}

/// Reads the JSON body of a request, within the limits on its size and time.
pub async fn read_json<T: DeserializeOwned>(body: Body) -> Result<T> {
    let invalid_request =
        |why: String| Failure::new(Code::Usage, why, "the page itself asks rightly; load it again");
    let bytes = match timeout(CHANGE_WAIT, to_bytes(body, CHANGE_BYTES_MAX)).await {
        Ok(Ok(bytes)) => bytes,
        Ok(Err(_)) => {
            let why = "this is too much at once";
            return Err(Failure::new(Code::TooLarge, why, "choose fewer images"));
        }
        Err(_) => return Err(invalid_request("the request did not come to its end".to_owned())),
    };
    serde_json::from_slice(&bytes).map_err(|error| invalid_request(error.to_string()))
}

async fn make_change(gallery: &Gallery, album: String, change: Change, reporter: &Reporter) -> Result<Reply> {
    let mut uploaded_files = Vec::new();
    let deed = match change {
        Change::Rate { images, stars } => GalleryChange::Rate { images, stars },
        Change::Remove { images, stacks } => GalleryChange::Remove { images, stacks },
        Change::Restore { images, stacks } => GalleryChange::Restore { images, stacks },
        Change::Filter { images, recipe } => GalleryChange::Filter { images, recipe },
        Change::Undo { commands } => GalleryChange::Undo { commands },
        Change::Stage { act } => {
            let request = Stage { album: Some(album), act };
            return gallery.node.ask_with_progress(request.into(), &CancellationToken::new(), |_| {}).await;
        }
        Change::Add { uploads, from_folder } => {
            uploaded_files = gallery.uploads.take(&uploads)?;
            let paths = uploaded_files.iter().map(|file| file.path.clone()).collect();
            GalleryChange::Add { paths, strip_gps: gallery.strip_gps, from_folder }
        }
    };
    let answer = reporter.ask(&gallery.node, GalleryAct { album: Some(album), deed }.into()).await;
    // The node has read the uploaded files, so they can be deleted.
    drop(uploaded_files);
    answer
}
