//! `POST api/act`: another spelling of seven commands, which pages of released programs use. It is translated into `api/command`,
//! and gets no new ones.

use std::sync::Arc;

use axum::Extension;
use axum::body::{Body, to_bytes};
use axum::extract::State;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use tokio::time::timeout;

use super::Gallery;
use super::command::SentCommand;
use super::in_album::InAlbum;
use super::limits::{CHANGE_BYTES_MAX, CHANGE_WAIT};
use super::progress::{Reporter, answer_with_progress};
use super::responses::{Answer, json_response};
use commands::api::{Code, Failure, PageImage, Reply, Result, StageAct};
use commands::sharing::Browser;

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
    Extension(browser): Extension<Browser>,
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
    let change: Change = match read_json(body).await {
        Ok(change) => change,
        Err(failure) => return json_response(Err(failure)),
    };
    let work = |reporter: Reporter| async move {
        let _permit = permit;
        SentCommand::from(change).run(&gallery, &browser, Some(album), &reporter).await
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

impl From<Change> for SentCommand {
    fn from(change: Change) -> Self {
        let (command, fields, images, uploads) = match change {
            Change::Rate { images, stars } => ("rate", json!({"stars": stars}), Some(images), None),
            Change::Remove { images, stacks } => ("remove", json!({"stacks": stacks}), Some(images), None),
            Change::Restore { images, stacks } => ("restore", json!({"stacks": stacks}), Some(images), None),
            Change::Filter { images, recipe } => ("filter", json!({"recipe": recipe}), Some(images), None),
            Change::Add { uploads, from_folder } => {
                ("add", json!({"from_folder": from_folder}), None, Some(uploads))
            }
            Change::Undo { commands } => ("undo", json!({"commands": commands}), None, None),
            Change::Stage { act } => ("stage", json!({"act": act}), None, None),
        };
        SentCommand {
            command: command.to_owned(),
            fields: serde_json::from_value(fields).ok(),
            images,
            uploads,
        }
    }
}
