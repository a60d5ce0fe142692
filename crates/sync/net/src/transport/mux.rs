//! The multiplexer: yamux over TLS puts many streams on one connection. One task per link owns the connection ([`Driver`]).
//! All others hold streams, and an [`Opener`] for new ones.
//!
//! `tls.rs` makes a [`Link`] of each connection whose peer has proved its key, and that starts the task. Streams that the peer
//! opens come out of [`Link::incoming`]. For a stream of our own, [`Opener::open`] sends the task a request, as only the task
//! may touch the connection. Each stream takes a share of the [`WindowBudget`], which limits the memory of all links together.

use std::future::poll_fn;
use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use crdt::id::PublicKey;
use tokio::io::{AsyncRead, AsyncWrite, BufWriter, ReadBuf};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc, oneshot};
use tokio_util::compat::{Compat, FuturesAsyncReadCompatExt as _, TokioAsyncReadCompatExt as _};
use tokio_util::sync::{CancellationToken, DropGuard};
use yamux::{Connection, Mode};

use super::meter::{Meter, Metered};
use crate::limits;

/// What carries a link, with its buffer and meter.
type Carrier<T> = Compat<BufWriter<Metered<T>>>;

/// Size of the buffer for writing. yamux writes the head and the body of a frame one after the other; the buffer joins them, so
/// that they take one call of the system.
const WRITE_BUFFER_BYTES: usize = 64 * 1024;
/// Longest body of a frame. With its head of 12 bytes it fits into the buffer. On a narrow line the pacer hands
/// over shorter pieces.
const FRAME_BODY_BYTES_MAX: usize = WRITE_BUFFER_BYTES - 16;
/// Most requests for new streams that wait for the link's task.
const OPEN_QUEUE_MAX: usize = 16;
/// How long a closing link may take to flush.
const CLOSE_TIMEOUT: Duration = Duration::from_millis(500);

/// How many streams all links together may have. Each stream has a receive window, for up to [`limits::WINDOW_BYTES`] unread
/// bytes, and all windows together may have [`limits::WINDOWS_BYTES_MAX`].
#[derive(Debug, Clone)]
pub(crate) struct WindowBudget(Arc<Semaphore>);

impl WindowBudget {
    pub(crate) fn new() -> Self {
        Self(Arc::new(Semaphore::new(limits::WINDOWS_BYTES_MAX / limits::WINDOW_BYTES)))
    }

    /// Takes one window, if one is left. Dropping the permit gives it back.
    fn take_window(&self) -> Option<OwnedSemaphorePermit> {
        self.0.clone().try_acquire_owned().ok()
    }
}

/// A byte pipe inside a link. Reading 0 bytes means that the peer has ended *or* reset it, so data that must arrive whole needs an
/// end mark of its own. If a stream is dropped without a shutdown, it is reset.
#[derive(Debug)]
pub(crate) struct Stream {
    io: Compat<yamux::Stream>,
    /// Its share of [`WindowBudget`].
    _window: OwnedSemaphorePermit,
    /// Counts a stream that the peer opened among [`limits::STREAMS_INCOMING_MAX`].
    _incoming_permit: Option<OwnedSemaphorePermit>,
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_read(cx, buf)
    }
}

impl AsyncWrite for Stream {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write(cx, buf)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}

/// An authenticated link; dropping it closes it.
pub(crate) struct Link {
    /// The device proved by TLS.
    pub(crate) remote: PublicKey,
    pub(crate) opener: Opener,
    /// Streams opened by the peer; `None` once the link is gone.
    pub(crate) incoming: mpsc::Receiver<Stream>,
    pub(crate) meter: Arc<Meter>,
    /// When dropped, it asks the link's task to close the connection.
    close_request: DropGuard,
    /// Cancelled when the link's task has ended.
    ended: CancellationToken,
}

/// Opens streams on a link. It may be used after the link has ended.
#[derive(Debug, Clone)]
pub(crate) struct Opener(mpsc::Sender<StreamRequest>);

/// Asks the link's task for a new stream, which is sent here.
type StreamRequest = oneshot::Sender<Stream>;

impl Opener {
    /// A new stream; `None` if the link has ended, or if all links together have used up their [`WindowBudget`].
    pub(crate) async fn open(&self) -> Option<Stream> {
        let (sender, stream) = oneshot::channel();
        self.0.send(sender).await.ok()?;
        stream.await.ok()
    }

    /// The opener of a link that has ended.
    #[cfg(test)]
    pub(crate) fn dead() -> Self {
        Self(mpsc::channel(1).0)
    }
}

impl Link {
    /// [`Link::new`] for the side that was dialled. It is visible in the whole crate for the fuzzer, which does without TLS.
    pub(crate) fn answering(
        io: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        remote: PublicKey,
        window_budget: &WindowBudget,
    ) -> Self {
        Self::new(io, Mode::Server, remote, window_budget)
    }

    pub(super) fn new(
        io: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        mode: Mode,
        remote: PublicKey,
        window_budget: &WindowBudget,
    ) -> Self {
        let meter = Arc::new(Meter::default());
        let carrier = BufWriter::with_capacity(WRITE_BUFFER_BYTES, Metered::new(io, meter.clone()));
        let mut config = yamux::Config::default();
        // yamux gives each stream a fixed first window, which `WINDOW_BYTES` must equal, and lets windows grow into what the
        // total has beyond these. A total of exactly streams × window leaves nothing to grow into, so `WindowBudget` holds.
        config.set_split_send_size(FRAME_BODY_BYTES_MAX);
        config.set_max_num_streams(limits::STREAMS_MAX);
        config.set_max_connection_receive_window(Some(limits::STREAMS_MAX * limits::WINDOW_BYTES));

        let (requests, request_queue) = mpsc::channel(OPEN_QUEUE_MAX);
        let (incoming_sender, incoming) = mpsc::channel(limits::STREAMS_INCOMING_MAX);
        let (close_request, ended) = (CancellationToken::new(), CancellationToken::new());
        let driver = Driver {
            connection: Connection::new(carrier.compat(), config, mode),
            requests: request_queue,
            postponed_request: None,
            window_budget: window_budget.clone(),
            meter: meter.clone(),
        };
        platform::tasks::spawn(driver.run(incoming_sender, close_request.clone(), ended.clone()));
        Self {
            remote,
            opener: Opener(requests),
            incoming,
            meter,
            close_request: close_request.drop_guard(),
            ended,
        }
    }

    /// Sends what streams have queued, tells the peer that the connection ends, and ends it (500 ms at most).
    pub(crate) async fn close(self) {
        drop(self.close_request);
        self.ended.cancelled().await;
    }
}

/// The task that owns a link's connection.
struct Driver<T> {
    connection: Connection<Carrier<T>>,
    requests: mpsc::Receiver<StreamRequest>,
    /// A request for a stream that yamux could not open yet.
    postponed_request: Option<StreamRequest>,
    window_budget: WindowBudget,
    meter: Arc<Meter>,
}

impl<T: AsyncRead + AsyncWrite + Send + Unpin + 'static> Driver<T> {
    /// Runs the connection until it ends or `close_request` is cancelled. The streams that the peer opens go to `incoming`.
    async fn run(
        mut self,
        incoming: mpsc::Sender<Stream>,
        close_request: CancellationToken,
        ended: CancellationToken,
    ) {
        // This cancels `ended` also after a panic below, so that nobody waits for ever.
        let _ended_guard = ended.drop_guard();
        let incoming_permits = Arc::new(Semaphore::new(limits::STREAMS_INCOMING_MAX));
        loop {
            let stream = tokio::select! {
                () = close_request.cancelled() => break,
                stream = poll_fn(|cx| self.poll_open_and_accept(cx)) => stream,
            };
            let Some(stream) = stream else { return };
            // Where one of these three steps fails, the stream is dropped, which resets it.
            let Some(window) = self.window_budget.take_window() else { continue };
            let Ok(permit) = incoming_permits.clone().try_acquire_owned() else { continue };
            let stream = Stream { io: stream.compat(), _window: window, _incoming_permit: Some(permit) };
            let _ = incoming.try_send(stream);
        }
        let _ = tokio::time::timeout(CLOSE_TIMEOUT, poll_fn(|cx| self.connection.poll_close(cx))).await;
    }

    /// Opens the streams that were requested, and drives the connection. Returns the next stream that the peer has opened, or
    /// `None` if the connection has ended.
    fn poll_open_and_accept(&mut self, cx: &mut Context<'_>) -> Poll<Option<yamux::Stream>> {
        loop {
            let request = match self.postponed_request.take() {
                Some(request) => request,
                None => match self.requests.poll_recv(cx) {
                    Poll::Ready(Some(request)) => request,
                    Poll::Ready(None) | Poll::Pending => break,
                },
            };
            // Without a window the request is dropped, and `Opener::open` returns `None`.
            let Some(window) = self.window_budget.take_window() else { continue };
            match self.connection.poll_new_outbound(cx) {
                Poll::Ready(Ok(stream)) => {
                    // The meter checks incoming frames. It sees the peer's streams open there, but must be told of ours.
                    self.meter.on_stream_opened();
                    let stream = Stream { io: stream.compat(), _window: window, _incoming_permit: None };
                    let _ = request.send(stream);
                }
                // yamux has ended the connection. One stream too many would do that too. Nothing here counts our streams, but they
                // stay below their half of `STREAMS_MAX`: a control stream, a gossip stream and a few requests.
                Poll::Ready(Err(_)) => return Poll::Ready(None),
                Poll::Pending => {
                    self.postponed_request = Some(request);
                    break;
                }
            }
        }
        match self.connection.poll_next_inbound(cx) {
            Poll::Ready(Some(Ok(stream))) => Poll::Ready(Some(stream)),
            Poll::Ready(Some(Err(error))) => {
                tracing::debug!(%error, "link lost");
                Poll::Ready(None)
            }
            Poll::Ready(None) => Poll::Ready(None),
            Poll::Pending => Poll::Pending,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn windows_of_all_links_have_one_budget() {
        let budget = WindowBudget::new();
        let most = limits::WINDOWS_BYTES_MAX / limits::WINDOW_BYTES;
        let mut taken: Vec<_> = (0..most).map(|_| budget.take_window().unwrap()).collect();
        assert!(budget.clone().take_window().is_none());
        taken.pop();
        assert!(budget.take_window().is_some());
    }
}
