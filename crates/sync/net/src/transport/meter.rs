//! Wraps the connection to a peer, between TLS and yamux (the multiplexer that puts many streams on one connection).
//!
//! [`Metered`] passes all bytes through unchanged. On the way it counts them in a [`Meter`], which other tasks read, and has
//! [`FrameCheck`] check the peer's yamux frames. Small frames cost yamux far more memory than they carry, so reading pauses while
//! they come too fast. The meter also has the link's [`Pacer`], which goes by these counts.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, AtomicU64, Ordering};
use std::task::{Context, Poll, ready};
use std::time::{Duration, SystemTime};

use parking_lot::Mutex;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::Notify;
use tokio::time::{Instant, Sleep, timeout};

use super::frame_check::FrameCheck;
use super::pacer::{Pacer, REPORT_BYTES};
use crate::limits;
use crate::rate::Bucket;

/// After this long without a report, a sender looks again whether it may go on.
const REPORT_WAIT: Duration = Duration::from_millis(500);
/// At the start of each minute, all links of all devices let their queues run empty for this many milliseconds.
const DRAIN_MS: u128 = 600;

/// How many bytes a link has carried.
#[derive(Debug)]
pub(crate) struct Meter {
    bytes_in: AtomicU64,
    bytes_out: AtomicU64,
    /// Streams that we have opened since the last read. [`FrameCheck`] must learn of them, as the peer may end each once.
    opened_streams: AtomicU32,
    start: Instant,
    /// When the last bytes came, in milliseconds since `start`.
    last_read_ms: AtomicU64,
    bytes_came: Notify,
    /// `None` until the peer's first report.
    pacer: Mutex<Option<Pacer>>,
    report_came: Notify,
    has_ended: AtomicBool,
    had_bad_frame: AtomicBool,
}

impl Default for Meter {
    fn default() -> Self {
        Meter {
            bytes_in: AtomicU64::default(),
            bytes_out: AtomicU64::default(),
            opened_streams: AtomicU32::default(),
            start: Instant::now(),
            last_read_ms: AtomicU64::default(),
            bytes_came: Notify::new(),
            pacer: Mutex::default(),
            report_came: Notify::new(),
            has_ended: AtomicBool::default(),
            had_bad_frame: AtomicBool::default(),
        }
    }
}

impl Meter {
    fn now(&self) -> u64 {
        self.start.elapsed().as_millis() as u64
    }

    /// Waits until there is something to report after `reported` bytes to a peer that reports too. Returns the bytes that have
    /// come, and when.
    pub(crate) async fn next_report(&self, reported: u64) -> (u64, u64) {
        while self.bytes_in() < reported + REPORT_BYTES || self.pacer.lock().is_none() {
            self.bytes_came.notified().await;
        }
        (self.bytes_in(), self.last_read_ms.load(Ordering::Relaxed))
    }

    /// Takes in the peer's report.
    pub(crate) fn on_report(&self, got: u64, at: u64) {
        self.pacer.lock().get_or_insert_with(Pacer::new).on_report(self.now(), self.bytes_out(), got, at);
        self.report_came.notify_waiters();
        self.bytes_came.notify_one();
    }

    /// How many of `length` bytes of a long answer may be written now. After a wait in vain that is 0.
    pub(crate) async fn admit(&self, length: usize) -> usize {
        let report_came = self.report_came.notified();
        let is_draining =
            SystemTime::UNIX_EPOCH.elapsed().is_ok_and(|time| time.as_millis() % 60_000 < DRAIN_MS);
        let piece = match self.pacer.lock().as_mut() {
            Some(pacer) => pacer.admit(self.now(), self.bytes_out(), length, is_draining),
            None => Some(length),
        };
        if piece.is_none() && timeout(REPORT_WAIT, report_came).await.is_err() {
            self.pacer.lock().iter_mut().for_each(|pacer| pacer.on_silence(self.bytes_out()));
        }
        piece.unwrap_or(0)
    }

    /// Whether the connection is gone, so that no report will come.
    pub(crate) fn has_ended(&self) -> bool {
        self.has_ended.load(Ordering::Relaxed)
    }

    /// Whether the connection has ended because [`FrameCheck`] refused a frame.
    pub(crate) fn had_bad_frame(&self) -> bool {
        self.had_bad_frame.load(Ordering::Relaxed)
    }

    /// Bytes received inside TLS.
    pub(crate) fn bytes_in(&self) -> u64 {
        self.bytes_in.load(Ordering::Relaxed)
    }

    /// Bytes sent inside TLS.
    pub(crate) fn bytes_out(&self) -> u64 {
        self.bytes_out.load(Ordering::Relaxed)
    }

    /// Notes that we have opened a stream, which the peer may end.
    pub(super) fn on_stream_opened(&self) {
        self.opened_streams.fetch_add(1, Ordering::Relaxed);
    }
}

/// A byte stream whose traffic is counted, and whose incoming frames are checked. When too many small frames come, it pauses
/// reading.
pub(super) struct Metered<T> {
    io: T,
    meter: Arc<Meter>,
    frame_check: FrameCheck,
    /// How fast small frames may come.
    small_frame_rate: Bucket,
    /// While this lasts, nothing is read.
    pause: Option<Pin<Box<Sleep>>>,
}

impl<T> Metered<T> {
    pub(super) fn new(io: T, meter: Arc<Meter>) -> Self {
        Self {
            io,
            meter,
            frame_check: FrameCheck::default(),
            small_frame_rate: Bucket::new(limits::SMALL_FRAMES_BURST, limits::SMALL_FRAMES_PER_S),
            pause: None,
        }
    }

    /// Counts and checks bytes that were read.
    fn on_read(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.meter.bytes_in.fetch_add(bytes.len() as u64, Ordering::Relaxed);
        self.meter.last_read_ms.store(self.meter.now(), Ordering::Relaxed);
        self.meter.bytes_came.notify_one();
        self.frame_check.on_streams_opened(self.meter.opened_streams.swap(0, Ordering::Relaxed));
        if let Err(why) = self.frame_check.push(bytes) {
            self.meter.had_bad_frame.store(true, Ordering::Relaxed);
            return Err(io::Error::new(io::ErrorKind::InvalidData, why));
        }
        let small_frames = std::mem::take(&mut self.frame_check.small_frames);
        if small_frames > 0 {
            // The frames are read already, so the bucket may go into debt. Reading pauses until the debt is paid.
            let paid_at = self.small_frame_rate.take_on_credit(small_frames);
            self.pause = paid_at.map(|moment| Box::pin(tokio::time::sleep_until(moment)));
        }
        Ok(())
    }
}

impl<T> Drop for Metered<T> {
    fn drop(&mut self) {
        self.meter.has_ended.store(true, Ordering::Relaxed);
    }
}

impl<T: AsyncRead + Unpin> AsyncRead for Metered<T> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        if let Some(pause) = &mut self.pause {
            ready!(pause.as_mut().poll(cx));
            self.pause = None;
        }
        let before = buf.filled().len();
        ready!(Pin::new(&mut self.io).poll_read(cx, buf))?;
        Poll::Ready(self.on_read(&buf.filled()[before..]))
    }
}

impl<T: AsyncWrite + Unpin> AsyncWrite for Metered<T> {
    fn poll_write(mut self: Pin<&mut Self>, cx: &mut Context<'_>, buf: &[u8]) -> Poll<io::Result<usize>> {
        let n = ready!(Pin::new(&mut self.io).poll_write(cx, buf))?;
        self.meter.bytes_out.fetch_add(n as u64, Ordering::Relaxed);
        Poll::Ready(Ok(n))
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn small_frames_beyond_the_burst_are_slowed_down() {
        use tokio::io::AsyncReadExt as _;
        // A data frame that opens stream 1, with a body of one byte.
        let one: [u8; 13] = [0, 0, 0, 1, 0, 0, 0, 1, 0, 0, 0, 1, 7];
        let burst = one.repeat(limits::SMALL_FRAMES_BURST as usize);
        let mut at = Metered::new(&burst[..], Arc::default());
        let start = Instant::now();
        at.read_to_end(&mut Vec::new()).await.unwrap();
        assert_eq!(start.elapsed().as_millis(), 0, "at the limit");
        let more = one.repeat((limits::SMALL_FRAMES_BURST + limits::SMALL_FRAMES_PER_S) as usize);
        let mut past = Metered::new(&more[..], Arc::default());
        let start = Instant::now();
        past.read_to_end(&mut Vec::new()).await.unwrap();
        let ms = start.elapsed().as_millis();
        assert!((900..=1100).contains(&ms), "{ms} ms");
    }
}
