//! Receives files from the browser. The page sends them in pieces, so that an upload can go on where it broke off (`in_pieces.rs`).

mod fingerprint;
mod in_pieces;
mod inbox;

use std::future::poll_fn;
use std::pin::Pin;

use axum::body::{Body, Bytes, HttpBody as _};
use platform::names::Style;
use tokio::time::timeout;

use super::limits::UPLOAD_PAUSE_MAX;
use cli::api::{Code, Failure, Result};

pub(crate) use in_pieces::routes;
pub(crate) use inbox::Inbox;

/// The next bytes of a piece; `None` after its end, or if it breaks off.
async fn next_data(body: &mut Body) -> Option<Bytes> {
    loop {
        let next_frame = poll_fn(|context| Pin::new(&mut *body).poll_frame(context));
        let frame = timeout(UPLOAD_PAUSE_MAX, next_frame).await.ok()??.ok()?;
        // A frame may also have trailers, which nobody needs here.
        if let Ok(data) = frame.into_data() {
            return Some(data);
        }
    }
}

/// The name under which a file is received.
fn check_name(name: &str) -> Result<String> {
    crdt::name::image_name(name).map(|name| Style::HERE.file_name(&name)).map_err(|error| {
        let why = format!("this cannot be an image's name: {error}");
        Failure::new(Code::Usage, why, "give the file another name")
    })
}

fn busy_failure(why: &str) -> Failure {
    Failure::new(Code::Busy, why, "try again when some are added")
}

fn write_failure(error: &std::io::Error) -> Failure {
    match error.kind() {
        std::io::ErrorKind::StorageFull | std::io::ErrorKind::QuotaExceeded => {
            Failure::new(Code::DiskFull, "disk full: it is not written", "free some space and try again")
        }
        _ => Failure::new(Code::Internal, format!("it cannot be written: {error}"), "send it again"),
    }
}

#[cfg(test)]
mod tests {
    use futures_util::{StreamExt as _, stream};
    use tokio::time::Instant;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_piece_that_stands_still_is_given_up() {
        let chunk = Bytes::from_static(b"the beginning");
        let sent = stream::iter([Ok::<_, std::io::Error>(chunk.clone())]);
        let mut body = Body::from_stream(sent.chain(stream::pending()));
        assert_eq!(next_data(&mut body).await, Some(chunk));

        let began = Instant::now();
        assert_eq!(next_data(&mut body).await, None);
        assert!(began.elapsed() >= UPLOAD_PAUSE_MAX);
    }
}
