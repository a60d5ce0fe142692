//! The messages that a worker gets from its child processes, which read songs and take them apart (`process.rs`). They come
//! through the child's standard output:
//!
//! ```text
//! kind (1 byte), length (8 bytes, little-endian), content
//! ```
//!
//! The child calls [`send_message`], and the worker [`receive_message`].

use std::fs::File;
use std::io::Write as _;

use messages::Failure;
use tokio::io::AsyncReadExt as _;
use tokio::process::ChildStdout;

use crate::error::{Error, Result, internal};

/// Longest message between the two processes, in bytes. The longest has the four separated voices of twelve seconds of a song.
pub(super) const MESSAGE_BYTES_MAX: u64 = 64 << 20;

// The kinds of messages.
/// Some samples of a song. More messages follow.
pub(super) const SAMPLES: u8 = 0;
/// The answer, or the end of one that began with samples.
pub(super) const ANSWER: u8 = 1;
/// A failure, as JSON, instead of an answer.
const FAILURE: u8 = 2;

pub(super) fn send_message(output: &mut File, kind: u8, bytes: &[u8]) -> std::io::Result<()> {
    output.write_all(&[kind])?;
    output.write_all(&(bytes.len() as u64).to_le_bytes())?;
    output.write_all(bytes)
}

pub(super) fn send_failure(output: &mut File, error: sound::Error) -> std::io::Result<()> {
    send_message(output, FAILURE, &serde_json::to_vec(&Error::from(error).0)?)
}

/// Reads a message. Appends its content to `bytes` and returns its kind. If the message is a failure, returns that as an
/// error.
pub(super) async fn receive_message(output: &mut ChildStdout, bytes: &mut Vec<u8>) -> Result<u8> {
    let process_stopped =
        |error: std::io::Error| internal(format!("the process that works on songs stopped: {error}"));
    let kind = output.read_u8().await.map_err(process_stopped)?;
    let length = output.read_u64_le().await.map_err(process_stopped)?;
    if length > MESSAGE_BYTES_MAX {
        return Err(internal("the process that works on songs sent a message that is too long"));
    }
    let old_length = bytes.len();
    output.take(length).read_to_end(bytes).await.map_err(process_stopped)?;
    if (bytes.len() - old_length) as u64 != length {
        return Err(internal("the process that works on songs stopped in the middle of a message"));
    }
    match kind {
        SAMPLES | ANSWER => Ok(kind),
        _ => {
            let failure = serde_json::from_slice::<Failure>(&bytes.split_off(old_length));
            Err(failure.map_or_else(|error| internal(error.to_string()), Error))
        }
    }
}
