//! An *answer* is a photo, film, comment or heart that the visitor of a published link sends back, while the publisher's computer may
//! be off (docs/internals/protocol.md §27). The visitor's browser seals it to the publisher's key, in *pieces* of two fixed sizes,
//! and writes each into an empty *slot* of the link's storage.
//!
//! Whoever has the link can write any bytes into the slots, and a badly set up storage lets them do much more. So:
//! - A [`Mailbox`] opens only after a probe has tried what a visitor must not be able to do.
//! - No size that a piece states is allocated, and nothing is downloaded to the disk before all pieces of a file are there.
//! - A piece is deleted only after the [`Ledger`] says durably what became of its answer, and that only after the [`Recipient`] has it.
//!   A complete file that the album does not take is set aside, and one beyond the allowance waits.
//!
//! This crate knows nothing of albums, and decodes no picture.

#![cfg_attr(test, allow(clippy::unwrap_used))]

mod anonymous;
mod ledger;
mod mailbox;
mod piece;
mod retries;
mod schedule;
mod slots;
mod waiting;

use std::path::PathBuf;

use data_encoding::HEXLOWER;
use futures_util::future::BoxFuture;
use messages::Failure;
use serde::{Deserialize, Serialize};

pub use ledger::{Counts, Ledger, Refusal};
pub use mailbox::{Mailbox, Setup};
pub use piece::{CONTENT_BYTES, Deed, FILE_PIECE_BYTES, HEAD_BYTES, Head, Lock, Secrets, Sender, Words};
pub use schedule::Schedule;
pub use waiting::{Stored, Waiting, WaitingFile};

type Result<T> = std::result::Result<T, Failure>;

/// The largest file. It has to fit the slots of a bucket all at once, and leave some of them free.
pub const FILE_BYTES_MAX: u64 = 8_000_000_000;
/// The least that a file counts against a link, as for guests. It limits the number of files.
pub const FILE_COST_MIN: u64 = 256 << 10;

/// What the visitors of a link may send altogether. The default is nothing.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Allowance {
    /// Bytes of photos and films.
    pub bytes: u64,
    /// Number of comments and hearts.
    pub comments: u64,
}

/// What became of an answer. Its sender reads this in a receipt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outcome {
    /// The album has it.
    Arrived,
    /// The link does not take this kind of answer.
    NotAllowed,
    /// It is more than the link or the album takes.
    TooLarge,
    /// The file is no photo or film.
    NoPicture,
    /// A member has removed this file before, or the link no longer shows the photo that the words are about.
    Removed,
    /// The sender's name or the comment is empty or too long, or has control characters.
    BadText,
    /// Its other pieces did not come in time.
    Incomplete,
}

/// The album and the home into which answers are taken.
///
/// A failure means that the answer is tried again at the next visit. After a crash an answer may also be given once more, so adding
/// it twice must have the effect of adding it once.
pub trait Recipient: Sync {
    /// Replaces the stored [`Ledger`], durably.
    fn keep_ledger(&self, json: Vec<u8>) -> BoxFuture<'_, Result<()>>;

    /// Where files are put together. Whatever a crash leaves there has to be deleted at the next start.
    fn temp_folder(&self) -> PathBuf;

    /// Adds files of one sender, durably. Returns one result for each path, in their order.
    fn add_files(&self, sender: Sender, paths: Vec<PathBuf>) -> BoxFuture<'_, Result<Vec<Result<Outcome>>>>;

    /// Is told before [`Recipient::add_files`] when a file was last changed, in seconds since 1970, if its sender has said so.
    fn note_modified_time(&self, _path: PathBuf, _seconds: u64) {}

    /// Keeps a complete file that the album does not take, durably. It may move the file. Its sender has read "Stored", so without
    /// this the pieces stay in the storage.
    fn set_aside(&self, _sender: Sender, _path: PathBuf) -> BoxFuture<'_, Result<()>> {
        let failure =
            Failure::new(messages::Code::Denied, "a file cannot be set aside", "it waits on the web space");
        Box::pin(std::future::ready(Err(failure)))
    }

    /// Adds a comment or a heart, or takes one back, durably. `stored_ms` is when the storage got it, if it tells.
    fn add_words(
        &self,
        sender: Sender,
        words: Words,
        stored_ms: Option<u64>,
    ) -> BoxFuture<'_, Result<Outcome>>;
}

fn is_hex(text: &str, digits: usize) -> bool {
    text.len() == digits && text.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
}

/// 128 random bits in hex.
fn random_name() -> String {
    HEXLOWER.encode(&rand::random::<[u8; 16]>())
}

fn to_json(value: &impl Serialize) -> Vec<u8> {
    serde_json::to_vec(value).expect("plain data has a JSON text")
}
