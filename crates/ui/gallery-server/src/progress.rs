//! Answers a request whose work may take long.
//!
//! A task does the work, and sends its progress, and at last the answer, through a channel. What comes first decides the form of the
//! response: an answer alone is plain JSON with a fitting HTTP status. Progress begins a stream of JSON lines, of which the answer
//! is the last.

use std::convert::Infallible;

use axum::body::{Body, Bytes};
use cli::api::Asking;
use futures_util::{StreamExt as _, stream};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;

use super::node_connection::NodeConnection;
use super::responses::{Answer, failure_line, failure_response, line_response, reply_line, response};
use cli::api::{Code, Detail, Failure, Progress, Reply, ReplyType, Result};
use cli::ui::json;

/// How many lines of progress are kept for a browser that reads slowly.
const PROGRESS_QUEUE_MAX: usize = 8;

/// A part of the response.
enum ResponsePart {
    Progress(Bytes),
    /// A reply as JSON, or a failure.
    Answer(Box<Result<String>>),
}

impl ResponsePart {
    fn into_line(self) -> Bytes {
        match self {
            ResponsePart::Progress(line) => line,
            ResponsePart::Answer(answer) => answer.unwrap_or_else(|failure| failure_line(&failure)).into(),
        }
    }
}

/// Passes the node's progress on to the browser.
pub(crate) struct Reporter(mpsc::Sender<ResponsePart>);

impl Reporter {
    /// If the browser reads too slowly, this line is left out. A later one tells more.
    pub(crate) fn report(&self, progress: &Progress) {
        let _ = self.0.try_send(ResponsePart::Progress(json::to_line(progress).into()));
    }

    /// Asks the node. If the browser goes away, the node stops as it does after Ctrl-C, and what is done by then stays.
    pub(crate) async fn ask<C: Asking>(&self, node: &NodeConnection, command: C) -> Result<C::Reply> {
        let stop = CancellationToken::new();
        let work = node.ask_with_progress(command, &stop, |progress| self.report(progress));
        tokio::pin!(work);
        tokio::select! {
            answer = &mut work => answer,
            () = self.0.closed() => {
                stop.cancel();
                work.await
            }
        }
    }
}

/// Starts `work`, and responds with its progress and its answer.
pub(crate) async fn answer_with_progress<F, R: ReplyType>(work: impl FnOnce(Reporter) -> F) -> Answer
where
    F: Future<Output = Result<R>> + Send + 'static,
{
    let (part_sender, mut parts) = mpsc::channel(PROGRESS_QUEUE_MAX);
    let work = Box::pin(work(Reporter(part_sender.clone())));
    platform::tasks::spawn(async move {
        let answer = work.await.and_then(|reply| reply_line(Reply::new(reply), Detail::Basic));
        let _ = part_sender.send(ResponsePart::Answer(Box::new(answer))).await;
    });
    match parts.recv().await {
        Some(first @ ResponsePart::Progress(_)) => {
            let rest = stream::poll_fn(move |context| parts.poll_recv(context));
            let lines = stream::iter([first]).chain(rest).map(|part| Ok::<_, Infallible>(part.into_line()));
            response("application/x-ndjson", Body::from_stream(lines))
        }
        Some(ResponsePart::Answer(answer)) => line_response(*answer),
        None => failure_response(Failure::new(Code::Internal, "it was not done", "please report this")),
    }
}
