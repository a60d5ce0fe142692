//! Copies the bytes of one TCP connection to another at a limited rate. The relay (`relay.rs`), which joins two devices that
//! cannot reach each other, runs [`relay_direction`] once for each direction of such a pair. Each buffer waits for two
//! [`RateLimit`]s: that of its pair, and that of all pairs together.

use std::io;
use std::time::Duration;

use platform::tcp::Pipe;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::time::{Instant, sleep_until, timeout};

use crate::limits::{RELAY_BUFFER_BYTES, RELAY_IDLE};

/// How far a transfer may run ahead of its rate. Timers are exact to a millisecond only.
const RUN_AHEAD_MAX: Duration = Duration::from_millis(10);

/// Relays one direction of two TCP connections until its end, in the way that takes the least processor time. It fails
/// if nothing comes for [`RELAY_IDLE`]; the heartbeats of the devices come far more often.
pub(super) async fn relay_direction(
    from: ReadHalf<'_>,
    to: WriteHalf<'_>,
    limits: [&RateLimit; 2],
) -> io::Result<()> {
    // Without a pipe, for example because there are too many open files, the bytes are copied as on other systems.
    if let Ok(pipe) = Pipe::new() {
        return splice_direction(&pipe, from, to, limits).await;
    }
    copy_direction(from, to, limits).await
}

/// Like [`copy_direction`], but the bytes go through a pipe instead of this process's memory.
async fn splice_direction(
    pipe: &Pipe,
    from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    limits: [&RateLimit; 2],
) -> io::Result<()> {
    loop {
        let length = timeout(RELAY_IDLE, pipe.fill(from.as_ref(), RELAY_BUFFER_BYTES)).await??;
        if length == 0 {
            return to.shutdown().await;
        }
        for limit in limits {
            limit.wait_for_turn(length).await;
        }
        timeout(RELAY_IDLE, pipe.drain(to.as_ref(), length)).await??;
    }
}

/// Copies one direction until its end, and then closes that direction on the other side too. Each buffer is sent before
/// more is read. So a slow reader slows down the sender, and memory does not grow.
pub(super) async fn copy_direction(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    limits: [&RateLimit; 2],
) -> io::Result<()> {
    let mut buffer = vec![0; RELAY_BUFFER_BYTES];
    loop {
        let length = timeout(RELAY_IDLE, from.read(&mut buffer)).await??;
        if length == 0 {
            return to.shutdown().await;
        }
        for limit in limits {
            limit.wait_for_turn(length).await;
        }
        timeout(RELAY_IDLE, to.write_all(&buffer[..length])).await??;
    }
}

/// Limits the rate to `bytes_per_s`. Those who wait are served in the order in which they asked, with one buffer each
/// time. So several busy pairs get equal shares.
pub(super) struct RateLimit {
    bytes_per_s: u64,
    /// The time at which all bytes that were let through so far are sent, if they go at exactly this rate.
    all_sent_at: tokio::sync::Mutex<Instant>,
}

impl RateLimit {
    pub(super) fn new(bytes_per_s: u64) -> Self {
        Self { bytes_per_s: bytes_per_s.max(1), all_sent_at: tokio::sync::Mutex::new(Instant::now()) }
    }

    /// Waits until this many bytes may be sent.
    async fn wait_for_turn(&self, bytes: usize) {
        // The lock is held during the sleep, so that others wait in line.
        let mut all_sent_at = self.all_sent_at.lock().await;
        let now = Instant::now();
        let sending_time = Duration::from_nanos(bytes as u64 * 1_000_000_000 / self.bytes_per_s);
        *all_sent_at = now.max(*all_sent_at) + sending_time;
        if *all_sent_at > now + RUN_AHEAD_MAX {
            sleep_until(*all_sent_at - RUN_AHEAD_MAX).await;
        }
    }
}
