//! Checks the frames of a peer before yamux gets them. yamux is the multiplexer that puts many streams on one connection.
//! `meter.rs` shows [`FrameCheck::push`] all bytes that it reads; an error ends the connection.
//!
//! ```text
//! header: version (1 byte) | type (1) | flags (2) | stream (4) | length (4)      only a data frame has a body after it
//! ```
//!
//! yamux 0.13 limits the memory of each stream by its *window*, the number of bytes that may wait unread. Three things escape
//! this limit (yamux's `connection.rs` and `frame/io.rs`):
//!
//! - Data frames without a body cost memory, but no window. They end the link, unless they open, end or reset a stream.
//! - The first frame of a stream (flag SYN) may announce a window of nearly 2³² bytes. Then a sum overflows, which is a panic
//!   in debug builds. Such a frame ends the link.
//! - With one byte per frame, 256 KiB of window cost 16 MiB of memory. So small frames are counted, and `meter.rs` slows them
//!   down.

use crate::limits;

/// Length of the header of a yamux frame.
const HEADER_BYTES: usize = 12;
// Two of the types that a frame can have.
const TYPE_DATA: u8 = 0;
const TYPE_WINDOW: u8 = 1;
// Flags of a frame: the stream begins, it ends, it is reset.
const SYN: u16 = 1;
const FIN: u16 = 4;
const RST: u16 = 8;
/// Most ends of streams (frames with the flag FIN) that a peer may still send. An honest peer sends one for each open stream.
const FINS_LEFT_MAX: u32 = 1024;

/// Checks the peer's yamux frames.
#[derive(Debug, Default)]
pub(super) struct FrameCheck {
    header: [u8; HEADER_BYTES],
    /// How many bytes of `header` have arrived.
    header_len: usize,
    /// How many bytes of the current frame's body are still to come.
    body_left: usize,
    /// How many streams the peer may still end.
    fins_left: u32,
    /// Number of small frames since the caller last reset this. Frames without data count too.
    pub(super) small_frames: u32,
}

impl FrameCheck {
    /// Notes that streams were opened, by either side. The peer may end each of them once.
    pub(super) fn on_streams_opened(&mut self, count: u32) {
        self.fins_left = self.fins_left.saturating_add(count).min(FINS_LEFT_MAX);
    }

    /// Takes the peer's next bytes, which may be cut anywhere: checks the headers and skips the bodies.
    pub(super) fn push(&mut self, mut bytes: &[u8]) -> Result<(), &'static str> {
        while !bytes.is_empty() {
            if self.body_left > 0 {
                let n = self.body_left.min(bytes.len());
                self.body_left -= n;
                bytes = &bytes[n..];
                continue;
            }
            let n = (HEADER_BYTES - self.header_len).min(bytes.len());
            self.header[self.header_len..self.header_len + n].copy_from_slice(&bytes[..n]);
            self.header_len += n;
            bytes = &bytes[n..];
            if self.header_len == HEADER_BYTES {
                self.header_len = 0;
                self.check_header()?;
            }
        }
        Ok(())
    }

    fn check_header(&mut self) -> Result<(), &'static str> {
        let [_version, kind, f0, f1, s0, s1, s2, s3, l0, l1, l2, l3] = self.header;
        let flags = u16::from_be_bytes([f0, f1]);
        let stream = u32::from_be_bytes([s0, s1, s2, s3]);
        // The length of a data frame's body, or the size of the window that a window frame announces.
        let length = u32::from_be_bytes([l0, l1, l2, l3]);
        let is_about_stream = kind == TYPE_DATA || kind == TYPE_WINDOW;
        if is_about_stream && stream == 0 {
            return Err("a frame for stream 0");
        }
        if is_about_stream && flags & SYN != 0 {
            self.on_streams_opened(1);
            if kind == TYPE_WINDOW && length > u32::MAX / 2 {
                return Err("a window too wide");
            }
        }
        if kind == TYPE_DATA {
            self.body_left = usize::try_from(length).map_err(|_| "a frame too long")?;
            if self.body_left > limits::WINDOW_BYTES {
                return Err("a frame longer than a window");
            }
        }
        // A frame that ends a stream may be empty, so the ends are counted: the peer has one for each stream.
        if flags & FIN != 0 && flags & RST == 0 {
            self.fins_left = self.fins_left.checked_sub(1).ok_or("more ends than streams")?;
        } else if kind == TYPE_DATA && length == 0 && flags & (SYN | RST) == 0 {
            return Err("an empty frame");
        }
        if kind != TYPE_DATA || self.body_left < limits::SMALL_FRAME_BYTES {
            self.small_frames += 1;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn frame(kind: u8, flags: u16, stream: u32, length: u32, body: usize) -> Vec<u8> {
        let mut out = vec![0, kind];
        out.extend(flags.to_be_bytes());
        out.extend(stream.to_be_bytes());
        out.extend(length.to_be_bytes());
        out.resize(out.len() + body, 7);
        out
    }

    fn check(frames: &[Vec<u8>], expect: Result<(), &'static str>) {
        let bytes = frames.concat();
        assert_eq!(FrameCheck::default().push(&bytes), expect);
        let mut single = FrameCheck::default();
        let got = bytes.iter().try_for_each(|byte| single.push(&[*byte]));
        assert_eq!(got, expect, "byte by byte");
    }

    #[test]
    fn frames_that_cost_no_window_are_refused() {
        let open = || frame(TYPE_WINDOW, SYN, 1, 0, 0);
        let window = limits::WINDOW_BYTES;
        check(&[open(), frame(TYPE_DATA, 0, 1, 5, 5), frame(TYPE_DATA, FIN, 1, 0, 0)], Ok(()));
        check(&[frame(TYPE_DATA, SYN, 1, window as u32, window)], Ok(()));
        check(&[frame(TYPE_DATA, SYN, 1, window as u32 + 1, window)], Err("a frame longer than a window"));
        check(&[open(), frame(TYPE_DATA, 0, 1, 0, 0)], Err("an empty frame"));
        let end = || frame(TYPE_DATA, FIN, 1, 0, 0);
        check(&[open(), end(), end()], Err("more ends than streams"));
        check(&[open(), frame(TYPE_DATA, RST, 1, 0, 0)], Ok(()));
        check(&[frame(TYPE_WINDOW, SYN, 1, u32::MAX, 0)], Err("a window too wide"));
        check(&[frame(TYPE_DATA, SYN, 0, 1, 1)], Err("a frame for stream 0"));
        check(&[frame(2, 0, 0, 77, 0), frame(3, 0, 0, 1, 0)], Ok(()));
    }

    #[test]
    fn a_frame_of_256_bytes_is_not_small() {
        let least = limits::SMALL_FRAME_BYTES;
        for (bytes, small) in [(least, 0), (least - 1, 1), (1, 1)] {
            let mut frames = FrameCheck::default();
            frames.push(&frame(TYPE_DATA, 0, 1, bytes as u32, bytes)).unwrap();
            assert_eq!(frames.small_frames, small, "{bytes} bytes");
        }
        // Those that carry nothing are.
        let mut frames = FrameCheck::default();
        frames.push(&frame(TYPE_WINDOW, SYN, 1, u32::MAX / 2, 0)).unwrap();
        frames.push(&frame(2, 0, 0, 77, 0)).unwrap();
        assert_eq!(frames.small_frames, 2);
    }

    #[test]
    fn a_peer_may_end_our_own_streams_too() {
        let mut frames = FrameCheck::default();
        frames.on_streams_opened(1);
        assert_eq!(frames.push(&frame(TYPE_DATA, FIN, 2, 0, 0)), Ok(()));
        assert!(frames.push(&frame(TYPE_DATA, FIN, 2, 0, 0)).is_err());
        frames.on_streams_opened(u32::MAX);
        assert_eq!(frames.fins_left, FINS_LEFT_MAX);
    }
}
