//! `GET api/events` of the gallery's web server: tells the page what happens in all albums, as a stream of server-sent events.
//!
//! Each open stream has a task that watches the node (the running peer), and passes on its news. If the
//! node ends, the task says `offline`, finds or starts another node, and says `online` again.

use std::time::Duration;

use axum::extract::State;
use axum::response::IntoResponse as _;
use axum::response::sse::{Event, KeepAlive, Sse};
use tokio::sync::mpsc;

use super::limits::NEWS_QUEUE_MAX;
use super::responses::{Answer, failure_response, stream_with_permit};
use super::{Gallery, GalleryState};
use cli::api::{Code, Failure, Result};
use cli::control::NewsStream;
use cli::ui::json;

/// Pause between two attempts to find a node.
const NODE_RETRY: Duration = Duration::from_secs(1);

/// Sends news as `watch --json` prints them, until the browser closes the stream. The events `online` and `offline` say whether
/// there is a node.
pub(crate) async fn stream_news(State(gallery): GalleryState) -> Answer {
    let Ok(permit) = gallery.news_permits.clone().try_acquire_owned() else {
        let why = "the gallery is open in too many windows";
        return failure_response(Failure::new(Code::Busy, why, "close some of them"));
    };
    let (event_sender, events) = mpsc::channel(NEWS_QUEUE_MAX);
    platform::tasks::spawn(async move {
        tokio::select! {
            () = send_news(&gallery, &event_sender) => {}
            // The browser has closed the stream.
            () = event_sender.closed() => {}
        }
    });
    Sse::new(stream_with_permit(events, permit)).keep_alive(KeepAlive::default()).into_response()
}

/// Sends the node's news to one browser. If that browser reads slowly, the others are not delayed.
async fn send_news(gallery: &Gallery, event_sender: &mpsc::Sender<Event>) {
    let send_state = |name: &str| event_sender.send(Event::default().event(name).data("{}"));
    loop {
        if let Ok(mut news) = start_watching(gallery).await {
            if send_state("online").await.is_err() {
                return;
            }
            while let Ok(Some(notice)) = news.next().await {
                let line = json::notice(&notice);
                if event_sender.send(Event::default().data(line.trim_end())).await.is_err() {
                    return;
                }
            }
        }
        if send_state("offline").await.is_err() {
            return;
        }
        if gallery.node.replace_lost_node().await.is_err() {
            tokio::time::sleep(NODE_RETRY).await;
        }
    }
}

async fn start_watching(gallery: &Gallery) -> Result<NewsStream> {
    let mut news = gallery.node.control().watch().await?;
    news.wait_until_accepted().await.map(|()| news)
}
