//! Lets the fuzz target `proptests/fuzz/targets/src/hello.rs` run the readers of frames and of control messages, without sockets.
//!
//! Peers send each other *frames*: a length of four bytes, then that many bytes. [`frames`] cuts bytes into them. On the control
//! stream of a connection each frame holds JSON: first a *hello*, by which a device introduces itself, then heartbeats, and a
//! goodbye at the end. [`control`] reads one such message, and [`hello()`] writes a valid one, from which the fuzzer starts.

use super::{READ_TIMEOUT, run_without_sockets};
use crate::hello::{self, FirstMessage};
use crate::{frame, limits};

/// Reads frames of at most `max` bytes each, until one is not valid. Returns their bytes, and whether the *end mark* came:
/// the reserved length that follows the last frame of a reply.
pub fn frames(bytes: &[u8], max: usize) -> (Vec<Vec<u8>>, bool) {
    run_without_sockets(read_frames(&mut &bytes[..], max))
}

pub(super) async fn read_frames(
    io: &mut (impl tokio::io::AsyncRead + Unpin),
    max: usize,
) -> (Vec<Vec<u8>>, bool) {
    let mut frames = Vec::new();
    loop {
        match frame::read(io, max, READ_TIMEOUT).await {
            Ok(frame::ReadItem::Frame(frame)) => frames.push(frame),
            Ok(frame::ReadItem::EndMark) => return (frames, true),
            Err(_) => return (frames, false),
        }
    }
}

/// Reads one message of the control stream. If it is a hello in the right form, even one with an invalid certificate, returns its
/// extra bytes: those that the peer's program passed as [`crate::Config::hello`].
///
/// # Panics
/// If the frame changes when it is written and read again, or if the reason of a goodbye is not made safe to show.
pub fn control(json: &[u8]) -> Option<Vec<u8>> {
    // `FirstMessage` covers all three kinds of message, so it reads later ones too.
    let message: FirstMessage = serde_json::from_slice(json).ok()?;
    let read_again: Option<FirstMessage> = serde_json::from_slice(&hello::encode(&message)).ok();
    assert_eq!(read_again.as_ref(), Some(&message), "a control frame changed on its way");
    match message {
        FirstMessage::Hello(hello) => {
            // Either answer is right, but this must not panic.
            let _ = hello.cert.is_valid();
            hello.check_and_read_extra()
        }
        FirstMessage::Other(hello::ControlMessage::Bye(reason)) => {
            let shown = hello::clean_reason(&reason);
            assert!(shown.len() <= limits::BYE_REASON_BYTES_MAX && !shown.contains(char::is_control));
            None
        }
        FirstMessage::Other(hello::ControlMessage::Beat(_) | hello::ControlMessage::Got(..)) => None,
    }
}

/// A valid hello, as JSON. [`control`] returns `extra` for it. `run` is the random number that a program chooses at its start.
pub fn hello(cert: crdt::keys::Certificate, extra: &[u8], run: u32) -> Vec<u8> {
    hello::encode(&hello::Hello::new(cert, extra, run))
}
