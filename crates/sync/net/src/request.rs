//! Requests to a linked peer. Each has a stream of its own: one request frame goes there, any number of reply frames come
//! back, and an end mark follows.
//!
//! The side that asks calls [`send_request`] (through [`crate::Net::request`]), and reads the answer from [`Replies`]. The other
//! side gets a [`Responder`] in [`crate::Event::Request`], and writes the answer to it.
//!
//! If a stream ends without the mark, the request has failed: the multiplexer yamux does not tell a reset from an ordinary end.

use std::sync::Arc;
use std::time::Duration;

use tokio::io::AsyncWriteExt as _;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::{Instant, sleep_until, timeout};

use crate::frame::{self, FrameError};
use crate::link::STREAM_REQUEST;
use crate::peers::LinkHandle;
use crate::throttle::Throttle;
use crate::transport::{Meter, Stream};
use crate::{ReplyError, RequestError, limits};

/// Most bytes that are written at a time under a limit of the rate, so that all answers keep moving.
const LIMITED_PIECE_BYTES: usize = 8 * 1024;

/// Sends the answer to a request. If this is dropped unfinished, the asker gets [`RequestError::BrokenOff`].
#[derive(Debug)]
pub struct Responder {
    stream: Stream,
    /// How long the stream may stand still, see `Times::progress`.
    progress: Duration,
    /// Counts this request among those answered at the same time.
    _permit: OwnedSemaphorePermit,
    meter: Arc<Meter>,
    throttle: Arc<Throttle>,
}

impl Responder {
    pub(crate) fn new(
        stream: Stream,
        progress: Duration,
        permit: OwnedSemaphorePermit,
        meter: Arc<Meter>,
        throttle: Arc<Throttle>,
    ) -> Self {
        Self { stream, progress, _permit: permit, meter, throttle }
    }

    /// Lets the answer wait for the asker as long as the link lasts. An asker reports what it has read only every 128 KiB,
    /// so on a narrow line a long answer seems to stand still while its bytes move.
    #[must_use]
    pub fn patient(self) -> Self {
        Self { progress: Duration::MAX, ..self }
    }

    /// Sends one reply frame (at most [`limits::REQUEST_FRAME_BYTES_MAX`] bytes, may be empty); waits while
    /// the asker has too many unread bytes, at most 30 s for each piece.
    pub async fn send(&mut self, frame: &[u8]) -> Result<(), ReplyError> {
        let bytes = frame.len();
        if bytes > limits::REQUEST_FRAME_BYTES_MAX {
            return Err(ReplyError::TooLong { bytes });
        }
        if bytes <= limits::PROMPT_FRAME_BYTES_MAX {
            self.throttle.count(bytes);
            return Ok(frame::write(&mut self.stream, frame, self.progress).await?);
        }
        frame::write_all(&mut self.stream, &(bytes as u32).to_be_bytes(), self.progress).await?;
        let (mut rest, mut moved_at) = (frame, Instant::now());
        while !rest.is_empty() {
            let most = if self.throttle.is_set() { LIMITED_PIECE_BYTES } else { usize::MAX };
            let (piece, later) = rest.split_at(self.meter.admit(rest.len().min(most)).await);
            if piece.is_empty() && moved_at.elapsed() >= self.progress {
                return Err(ReplyError::Stalled);
            }
            if self.meter.has_ended() {
                return Err(ReplyError::Gone);
            }
            if !piece.is_empty() {
                frame::write_all(&mut self.stream, piece, self.progress).await?;
                self.throttle.pay(piece.len()).await;
                (rest, moved_at) = (later, Instant::now());
            }
        }
        Ok(())
    }

    /// Ends the answer. `Ok` means that all of it is on its way.
    pub async fn finish(mut self) -> Result<(), ReplyError> {
        frame::write_all(&mut self.stream, &frame::END_MARK.to_be_bytes(), self.progress).await?;
        let ended = timeout(self.progress, self.stream.shutdown()).await.map_err(|_| ReplyError::Stalled)?;
        ended.map_err(|_| ReplyError::Gone)
    }
}

impl From<FrameError> for ReplyError {
    fn from(error: FrameError) -> Self {
        match error {
            // `Oversized` cannot happen: `Responder::send` has checked the length.
            FrameError::Ended | FrameError::Oversized(_) => Self::Gone,
            FrameError::Stalled => Self::Stalled,
        }
    }
}

/// The answer to a request, frame by frame. Dropping it tells the peer to stop.
#[derive(Debug)]
pub struct Replies {
    /// The stream, and the permit that counts this request among our open ones. `None` once the answer has ended.
    stream: Option<(Stream, OwnedSemaphorePermit)>,
    /// How long the stream may stand still, see `Times::progress`.
    progress: Duration,
    /// Counts the bytes of the whole link.
    meter: Arc<Meter>,
    throttle: Arc<Throttle>,
    /// When the last long frame is paid for. The next one is not read before.
    paid_at: Option<Instant>,
    /// A frame that was given back.
    spare: Vec<u8>,
}

impl Replies {
    /// Gives a frame back, so that the next one needs no new memory.
    pub fn reuse(&mut self, frame: Vec<u8>) {
        self.spare = frame;
    }

    /// The next reply frame; `None` after the peer's end mark. After an error there is nothing more. If you stop reading, 256 KiB
    /// wait in our memory, and then the peer waits too, for at most 30 s. If the peer sends nothing for 30 s, the answer ends
    /// with [`RequestError::Stalled`], unless other bytes of the link arrive meanwhile: on a narrow line it waits behind those.
    ///
    /// Not cancel-safe: a frame given up half-way spoils the rest.
    pub async fn next(&mut self) -> Option<Result<Vec<u8>, RequestError>> {
        let (stream, _) = self.stream.as_mut()?;
        if let Some(paid_at) = self.paid_at.take().filter(|at| *at > Instant::now()) {
            sleep_until(paid_at).await;
        }
        let meter = &self.meter;
        let first_count = meter.bytes_in();
        let mut last_count = first_count;
        let is_behind_others = || {
            let count = meter.bytes_in();
            let is_busy = count - std::mem::replace(&mut last_count, count) >= limits::BUSY_LINK_BYTES;
            is_busy && count - first_count <= limits::AHEAD_BYTES_MAX
        };
        let spare = std::mem::take(&mut self.spare);
        match frame::read_while(
            stream,
            limits::REQUEST_FRAME_BYTES_MAX,
            self.progress,
            spare,
            is_behind_others,
        )
        .await
        {
            Ok(frame::ReadItem::Frame(frame)) => {
                let paid_at = self.throttle.count(frame.len());
                self.paid_at = paid_at.filter(|_| frame.len() > limits::PROMPT_FRAME_BYTES_MAX);
                Some(Ok(frame))
            }
            Ok(frame::ReadItem::EndMark) => {
                let (mut stream, _) = self.stream.take()?;
                // The peer has sent everything. This ends our direction of the stream.
                let _ = timeout(self.progress, stream.shutdown()).await;
                None
            }
            Err(error) => {
                self.stream = None;
                Some(Err(error.into()))
            }
        }
    }
}

impl From<FrameError> for RequestError {
    fn from(error: FrameError) -> Self {
        match error {
            FrameError::Ended => Self::BrokenOff,
            FrameError::Oversized(bytes) => Self::Oversized { bytes },
            FrameError::Stalled => Self::Stalled,
        }
    }
}

pub(crate) async fn send_request(
    link: LinkHandle,
    body: &[u8],
    progress: Duration,
    throttle: Arc<Throttle>,
) -> Result<Replies, RequestError> {
    let bytes = body.len();
    if bytes > limits::REQUEST_FRAME_BYTES_MAX {
        return Err(RequestError::TooLong { bytes });
    }
    let permits = link.request_permits.clone();
    let permit = permits.acquire_owned().await.map_err(|_| RequestError::NotLinked)?;
    let stream = timeout(progress, link.details.opener.open()).await.map_err(|_| RequestError::Stalled)?;
    let mut stream = stream.ok_or(RequestError::NotLinked)?;
    frame::write_all(&mut stream, &[STREAM_REQUEST], progress).await?;
    frame::write(&mut stream, body, progress).await?;
    Ok(Replies {
        stream: Some((stream, permit)),
        progress,
        meter: link.details.meter.clone(),
        throttle,
        paid_at: None,
        spare: Vec::new(),
    })
}
