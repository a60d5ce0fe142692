//! Follows the work on one picture until it ends. [`events`] is the route `GET /files/ID/events`, which reports the
//! progress as server-sent events. [`wait_for_end`] only waits.
//!
//! Both read the picture's record from the database again and again. In between they wait for a *bell*: a notice that goes
//! to all services, and whose topic is the picture's id when its work has ended. A bell can get lost, so they never wait
//! long.

use std::convert::Infallible;
use std::sync::Arc;
use std::time::{Duration, Instant};

use axum::extract::{Path, State};
use axum::response::sse::{Event, Sse};
use axum::response::{IntoResponse as _, Response};
use futures_util::{StreamExt, stream};
use lab_client::{File, FileNews, FileStatus, WaitReason};
use tokio::sync::{broadcast, mpsc};

use super::Account;
use crate::error::Result;
use crate::records;
use crate::state::Lab;

/// Longest time without an event in a stream of progress.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(5);
/// How often a stream looks for what holds the work up. Most pictures are done before the first look.
const REASON_INTERVAL: Duration = Duration::from_secs(1);

/// Sends events: `progress` when something has changed, `heartbeat` while nothing does, and `done` or `failed` at the end.
pub(crate) async fn events(
    State(lab): State<Lab>,
    Account(account): Account,
    Path(id): Path<String>,
) -> Result<Response> {
    // For a wrong id, answer with an error instead of a stream.
    lab.file(&account, &id).await?;
    let (events, mut received_events) = mpsc::channel(4);
    tokio::spawn(async move {
        let client = events.clone();
        tokio::select! {
            sent = send_progress(&lab, &account, &id, &events) => if let Err(error) = sent {
                tracing::warn!("{}", error.0);
            },
            // The client has closed the connection.
            () = client.closed() => {}
        }
    });
    let stream = stream::poll_fn(move |context| received_events.poll_recv(context)).map(Ok::<_, Infallible>);
    // Without this header nginx holds events back until its buffer is full.
    Ok(([("x-accel-buffering", "no")], Sse::new(stream)).into_response())
}

async fn send_progress(lab: &Lab, account: &str, id: &str, events: &mpsc::Sender<Event>) -> Result<()> {
    let mut bells = lab.listen_to_bells();
    // The status, the progress and the reason that the client was last told.
    let mut last_state = None;
    let mut last_event_at = Instant::now();
    let mut reason = WaitReason::default();
    let mut reason_read_at = Instant::now();
    loop {
        let file = lab.file(account, id).await?;

        if !matches!(file.status, FileStatus::Queued | FileStatus::Running) {
            reason = WaitReason::default();
        } else if reason_read_at.elapsed() >= REASON_INTERVAL {
            let (owner, picture_id) = (account.to_owned(), id.to_owned());
            reason = lab.run(move |sql| records::why_file_waits(sql, &owner, &picture_id)).await?;
            reason_read_at = Instant::now();
        }

        let state = Some((file.status, file.progress, reason.clone()));
        let event_name = match file.status {
            FileStatus::Done => Some("done"),
            FileStatus::Failed | FileStatus::Cancelled => Some("failed"),
            _ if last_state != state => Some("progress"),
            _ if last_event_at.elapsed() >= HEARTBEAT_INTERVAL => Some("heartbeat"),
            _ => None,
        };
        if let Some(event_name) = event_name {
            let json = serde_json::to_string(&FileNews { file, reason: reason.clone() }).unwrap_or_default();
            let has_client_left = events.send(Event::default().event(event_name).data(json)).await.is_err();
            if has_client_left || ["done", "failed"].contains(&event_name) {
                return Ok(());
            }
            last_state = state;
            last_event_at = Instant::now();
        }
        // No bell rings here when only a stage of the work has ended, so ask every quarter of a second too.
        let _ = tokio::time::timeout(Duration::from_millis(250), wait_for_bell(&mut bells, id)).await;
    }
}

/// Waits until the work on a picture has ended, with or without a result.
pub(crate) async fn wait_for_end(lab: &Lab, account: &str, id: &str) -> Result<File> {
    let mut bells = lab.listen_to_bells();
    loop {
        let file = lab.file(account, id).await?;
        if !matches!(file.status, FileStatus::Queued | FileStatus::Running) {
            return Ok(file);
        }
        let _ = tokio::time::timeout(Duration::from_secs(1), wait_for_bell(&mut bells, &file.file_id)).await;
    }
}

/// Returns when a bell rings for this picture, or when bells were missed. An error of the channel says so, and so does an
/// empty topic.
async fn wait_for_bell(bells: &mut broadcast::Receiver<Arc<str>>, picture: &str) {
    while let Ok(topic) = bells.recv().await {
        if topic.is_empty() || &*topic == picture {
            return;
        }
    }
}
