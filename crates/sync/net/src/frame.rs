//! Reads and writes frames, the units in which hellos, requests and replies are sent: the length as a big-endian u32, then that
//! many bytes. Memory is reserved as bytes arrive, not for the length that the other side claims.

use std::io;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _};
use tokio::time::timeout;

/// The end mark follows the last frame of a reply (`Responder::finish`), where the length of a further frame would be.
/// No frame can have this length.
pub(crate) const END_MARK: u32 = u32::MAX;
/// Memory that is reserved before the first bytes of a frame arrive, in bytes.
const FIRST_RESERVE_BYTES: usize = 16 * 1024;
/// Longest frame that is written together with its length, in bytes.
const JOINED_WRITE_BYTES_MAX: usize = 16 * 1024;

/// Why a frame was not read or written.
#[derive(Debug, thiserror::Error)]
pub(crate) enum FrameError {
    #[error("the stream ended")]
    Ended,
    #[error("a frame of {0} bytes")]
    Oversized(u32),
    #[error("no progress")]
    Stalled,
}

impl From<io::Error> for FrameError {
    fn from(_: io::Error) -> Self {
        Self::Ended
    }
}

/// What was read from a stream.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ReadItem {
    Frame(Vec<u8>),
    EndMark,
}

/// Reads a frame of at most `max` bytes, or the end mark; `progress` limits the wait for each piece.
pub(crate) async fn read(
    io: &mut (impl AsyncRead + Unpin),
    max: usize,
    progress: Duration,
) -> Result<ReadItem, FrameError> {
    read_while(io, max, progress, Vec::new(), || false).await
}

/// As [`read`], but each time that no piece has come for `progress`, `may_wait` says whether to wait that long again. A
/// frame that is no longer than `spare` is read into that.
pub(crate) async fn read_while(
    io: &mut (impl AsyncRead + Unpin),
    max: usize,
    progress: Duration,
    mut spare: Vec<u8>,
    mut may_wait: impl FnMut() -> bool,
) -> Result<ReadItem, FrameError> {
    let mut length_bytes = [0; 4];
    let mut length_bytes_read = 0;
    while length_bytes_read < length_bytes.len() {
        let read = io.read(&mut length_bytes[length_bytes_read..]);
        length_bytes_read += next_piece(read, progress, &mut may_wait).await?;
    }
    let claimed_length = u32::from_be_bytes(length_bytes);
    if claimed_length == END_MARK {
        return Ok(ReadItem::EndMark);
    }
    let length = usize::try_from(claimed_length).unwrap_or(usize::MAX);
    if length > max {
        return Err(FrameError::Oversized(claimed_length));
    }
    if length <= spare.len() {
        spare.truncate(length);
        let mut filled = 0;
        while filled < length {
            filled += next_piece(io.read(&mut spare[filled..]), progress, &mut may_wait).await?;
        }
        return Ok(ReadItem::Frame(spare));
    }
    let mut frame = Vec::new();
    while frame.len() < length {
        let left = length - frame.len();
        if frame.capacity() == frame.len() {
            // Reserves at most as much again as has arrived, so that a false length alone costs only `FIRST_RESERVE_BYTES`.
            frame.reserve_exact(left.min(FIRST_RESERVE_BYTES.max(frame.len())));
        }
        let mut rest_of_frame = (&mut *io).take(left as u64);
        next_piece(rest_of_frame.read_buf(&mut frame), progress, &mut may_wait).await?;
    }
    Ok(ReadItem::Frame(frame))
}

/// Waits for one read, and returns the number of its bytes.
async fn next_piece(
    read: impl Future<Output = io::Result<usize>>,
    progress: Duration,
    may_wait: &mut impl FnMut() -> bool,
) -> Result<usize, FrameError> {
    tokio::pin!(read);
    loop {
        match timeout(progress, &mut read).await {
            Ok(Ok(0) | Err(_)) => return Err(FrameError::Ended),
            Ok(Ok(n)) => return Ok(n),
            Err(_) if may_wait() => {}
            Err(_) => return Err(FrameError::Stalled),
        }
    }
}

/// Writes all bytes; `progress` limits the wait for each piece.
pub(crate) async fn write_all(
    io: &mut (impl AsyncWrite + Unpin),
    mut bytes: &[u8],
    progress: Duration,
) -> Result<(), FrameError> {
    while !bytes.is_empty() {
        let n = timeout(progress, io.write(bytes)).await.map_err(|_| FrameError::Stalled)??;
        if n == 0 {
            return Err(FrameError::Ended);
        }
        bytes = &bytes[n..];
    }
    timeout(progress, io.flush()).await.map_err(|_| FrameError::Stalled)??;
    Ok(())
}

/// Writes a frame; the caller has checked its length.
pub(crate) async fn write(
    io: &mut (impl AsyncWrite + Unpin),
    frame: &[u8],
    progress: Duration,
) -> Result<(), FrameError> {
    let length = u32::try_from(frame.len()).map_err(|_| FrameError::Oversized(u32::MAX))?.to_be_bytes();
    if frame.len() <= JOINED_WRITE_BYTES_MAX {
        // Written in one piece, a short frame goes out in one packet.
        return write_all(io, &[&length[..], frame].concat(), progress).await;
    }
    write_all(io, &length, progress).await?;
    write_all(io, frame, progress).await
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOON: Duration = Duration::from_secs(5);

    #[tokio::test]
    async fn frames_at_the_limit_pass_and_one_byte_more_does_not() {
        for (length, fits) in [(0, true), (1, true), (99_999, true), (100_000, true), (100_001, false)] {
            let mut wire = Vec::new();
            write(&mut wire, &vec![5; length], SOON).await.unwrap();
            let got = read(&mut &wire[..], 100_000, SOON).await;
            match got {
                Ok(ReadItem::Frame(frame)) => assert!(fits && frame == vec![5; length]),
                Err(FrameError::Oversized(n)) => assert!(!fits && n == 100_001),
                other => panic!("{other:?}"),
            }
        }
        assert!(matches!(read(&mut &END_MARK.to_be_bytes()[..], 10, SOON).await, Ok(ReadItem::EndMark)));
        assert!(matches!(read(&mut &[0, 0, 0, 2, 1][..], 10, SOON).await, Err(FrameError::Ended)));
        assert!(matches!(read(&mut &[0, 0][..], 10, SOON).await, Err(FrameError::Ended)));
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_side_is_noticed() {
        let (mut near, mut far) = tokio::io::duplex(8);
        far.write_all(&[0, 0, 1, 0, 9]).await.unwrap();
        assert!(matches!(read(&mut near, 1000, SOON).await, Err(FrameError::Stalled)));
        assert!(matches!(write(&mut near, &[1; 9], SOON).await, Err(FrameError::Stalled)));
    }
}
