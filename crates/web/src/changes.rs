//! `POST api/act` of the gallery's web server: the changes that the page can make to the album, such as rating or removing images.
//! [`Change`] lists them all; any other request is refused before it reaches the node (the running peer).
//!
//! [`handle_change`] starts a task that has the node make the change. That task sends its progress, and at last the answer, through
//! a channel. What comes first decides the form of the response: an answer alone is plain JSON with a fitting HTTP status. Progress
//! begins a stream of JSON lines, of which the answer is the last.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes, to_bytes};
use axum::extract::State;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use tokio::sync::mpsc;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::Gallery;
use super::in_album::InAlbum;
use super::limits::{CHANGE_BYTES_MAX, CHANGE_WAIT};
use super::responses::{Answer, json_response, json_text, response};
use commands::api::{
    Code, Failure, GalleryAct, GalleryChange, PageImage, Progress, Reply, Result, Stage, StageAct,
};
use commands::ui::json;

/// How many lines of progress are kept for a browser that reads slowly.
const PROGRESS_QUEUE_MAX: usize = 8;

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
    let (part_sender, mut parts) = mpsc::channel(PROGRESS_QUEUE_MAX);
    tokio::spawn(async move {
        let answer = make_change(&gallery, album, change, &part_sender).await;
        let _ = part_sender.send(ResponsePart::Answer(Box::new(answer))).await;
        drop(permit);
    });
    match parts.recv().await {
        Some(ResponsePart::Progress(first_line)) => {
            let lines = ResponseLines { first_line: Some(first_line), parts };
            response("application/x-ndjson", Body::from_stream(lines))
        }
        Some(ResponsePart::Answer(answer)) => json_response(*answer),
        None => json_response(Err(Failure::new(Code::Internal, "it was not done", "please report this"))),
    }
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

/// A part of the response.
enum ResponsePart {
    Progress(Bytes),
    Answer(Box<Result<Reply>>),
}

/// Has the node make the change. If the browser goes away, the node stops as it does after Ctrl-C, and what is done by then
/// stays.
async fn make_change(
    gallery: &Gallery,
    album: String,
    change: Change,
    part_sender: &mpsc::Sender<ResponsePart>,
) -> Result<Reply> {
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
    let stop = CancellationToken::new();
    let report = |progress: &Progress| {
        // If the browser reads too slowly, this line is left out. A later one tells more.
        let _ = part_sender.try_send(ResponsePart::Progress(json::to_line(progress).into()));
    };
    let request = GalleryAct { album: Some(album), deed };
    let work = gallery.node.ask_with_progress(request.into(), &stop, report);
    tokio::pin!(work);
    let answer = tokio::select! {
        answer = &mut work => answer,
        () = part_sender.closed() => {
            stop.cancel();
            work.await
        }
    };
    // The node has read the uploaded files, so they can be deleted.
    drop(uploaded_files);
    answer
}

/// The lines of a response with progress.
struct ResponseLines {
    /// The first line, which was received already.
    first_line: Option<Bytes>,
    /// The parts after it.
    parts: mpsc::Receiver<ResponsePart>,
}

impl futures_core::Stream for ResponseLines {
    type Item = Result<Bytes, Infallible>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        if let Some(line) = self.first_line.take() {
            return Poll::Ready(Some(Ok(line)));
        }
        self.parts.poll_recv(context).map(|part| {
            Some(Ok(match part? {
                ResponsePart::Progress(line) => line,
                ResponsePart::Answer(answer) => json_text(&answer).into(),
            }))
        })
    }
}
