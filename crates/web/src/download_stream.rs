//! Turns code that writes to a blocking `Write`, such as a ZIP writer, into the body of an HTTP response, for the gallery's
//! downloads.
//!
//! The code runs on a thread of its own. What it writes goes in pieces through a short channel to the response. So the thread waits
//! for a browser that reads slowly, and a download of any size needs little memory.

use std::io::Write;
use std::pin::Pin;
use std::task::{Context, Poll};

use axum::body::{Body, Bytes};
use tokio::sync::mpsc;

/// Size of the pieces in which a download is sent to the browser, in bytes.
const PIECE_BYTES: usize = 256 * 1024;
/// How many pieces are kept for a browser that reads slowly.
const PIECES_QUEUED_MAX: usize = 4;

/// A response's body that `write` writes on a thread of its own. If `write` fails, the response breaks off, so that the browser
/// does not take the part it has for the whole file.
pub fn stream_body(write: impl FnOnce(&mut PieceWriter) -> std::io::Result<()> + Send + 'static) -> Body {
    let (piece_sender, pieces) = mpsc::channel(PIECES_QUEUED_MAX);
    tokio::task::spawn_blocking(move || {
        let mut writer = PieceWriter { piece_sender, piece: Vec::new() };
        if let Err(error) = write(&mut writer).and_then(|()| writer.send_piece()) {
            tracing::warn!("gallery: a download ended early: {error}");
            let _ = writer.piece_sender.blocking_send(Err(error));
        }
    });
    Body::from_stream(PieceStream(pieces))
}

/// Collects what is written into pieces of [`PIECE_BYTES`] and sends them to the response.
pub struct PieceWriter {
    piece_sender: mpsc::Sender<std::io::Result<Bytes>>,
    piece: Vec<u8>,
}

impl PieceWriter {
    fn send_piece(&mut self) -> std::io::Result<()> {
        let piece = std::mem::take(&mut self.piece);
        self.piece_sender.blocking_send(Ok(piece.into())).map_err(|_| std::io::ErrorKind::BrokenPipe.into())
    }
}

impl Write for PieceWriter {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.piece.extend_from_slice(bytes);
        if self.piece.len() >= PIECE_BYTES {
            self.send_piece()?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

struct PieceStream(mpsc::Receiver<std::io::Result<Bytes>>);

impl futures_core::Stream for PieceStream {
    type Item = std::io::Result<Bytes>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        self.get_mut().0.poll_recv(context)
    }
}
