//! Decodes files of strangers in a process of their own: photos that a user imports, pictures that came from other members. The
//! decoder is this program started once more, with limits on itself and without anything worth stealing. Whatever a hostile file
//! does to the decoder, the result is only an error.
//!
//! Callers use the methods of [`Decoder`], in this file. Each starts a decoder process, sends it the file with a question, reads
//! and checks the answer, and ends the process.
//!
//! | module | what it has |
//! |---|---|
//! | `process` | starts and ends decoder processes |
//! | `ask`, `receive` | send a question, and read the answer |
//! | `clip` | reads pictures that move, frame by frame |
//! | `described` | reads what a picture is like now, and its pixels later |
//! | `rows` | hands on pixels while later ones are still being decoded |
//! | `series` | decoders that stay for many small pictures |
//! | `shot` | reads position and camera from pieces of a file |
//! | `child` | the code that runs in the decoder process |
//! | `wire` | the protocol between the decoder and the process that started it |
//! | `limits` | how much memory and time a decoder may take |
//! | `error`, `explain` | errors, and their codes and hints |
//! | `read_file` | reads a file from the disk, up to a limit |

#![allow(missing_docs, reason = "only our programs use it; a clear name needs no comment")]

mod ask;
pub mod child;
mod clip;
mod described;
mod error;
pub mod explain;
mod limits;
mod process;
mod read_file;
mod receive;
mod rows;
mod series;
mod shot;
mod wire;

use std::path::PathBuf;
use std::sync::Arc;

use codec::{Decoded, Probe, UndecodedHeader};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use ask::MemoryReservation;
pub use clip::Clip;
pub use described::DescribedFile;
pub use error::DecodeError;
pub(crate) use limits::ADMITTED_BYTES;
pub use limits::{AT_ONCE_MAX, Limits};
use process::DecoderProcess;
pub use rows::{Decoding, PictureRows, RowsPiece};
pub use series::Series;
use wire::{Question, SentUndecodedFile};

/// The unit in which memory is reserved, in bytes.
const MEMORY_UNIT: u64 = 1 << 20;

/// Starts decoder processes. It limits how many run at once, and how much memory their pictures take together. Clones are cheap
/// and share these limits.
#[derive(Clone, Debug)]
pub struct Decoder {
    program: PathBuf,
    limits: Limits,
    /// Permits for decoders that work at the same time.
    process_permits: Arc<Semaphore>,
    /// The memory for decoded pictures, in units of `MEMORY_UNIT` bytes.
    memory: Arc<Semaphore>,
    /// Permits for clips that are open at the same time.
    clip_permits: Arc<Semaphore>,
}

/// A decoded picture. Its memory stays reserved until it is dropped.
#[derive(Debug)]
pub struct Picture {
    pub decoded: Decoded,
    /// The most memory that the decoder had at one time, in bytes; `None` if the system does not tell.
    pub peak_bytes: Option<u64>,
    _reserved_memory: Option<OwnedSemaphorePermit>,
}

/// A picture that was decoded without a decoder process. No memory is reserved for it.
impl From<Decoded> for Picture {
    fn from(decoded: Decoded) -> Self {
        Picture { decoded, peak_bytes: None, _reserved_memory: None }
    }
}

/// What is known about a file after a successful check.
#[derive(Debug)]
pub struct CheckedPicture {
    pub probe: Probe,
    /// Why some of the pixels may be wrong, if so.
    pub damaged: Option<String>,
    /// What people should know, in whole sentences without a full stop.
    pub notes: Vec<String>,
    /// Whether the date in `probe` is only that of the file's last change.
    pub is_dated_by_last_change: bool,
    /// A small JPEG. [`Decoder::check`] makes none if the file is so small that it serves as its own preview.
    pub preview: Option<Vec<u8>>,
}

impl Decoder {
    /// A `Decoder` whose processes run the program that is running now.
    pub fn own() -> Decoder {
        let program = platform::process::own_program();
        Decoder::new(program.unwrap_or_else(|_| "calotype".into()), Limits::default())
    }

    /// A `Decoder` whose processes run `program`. It must be a `calotype` of this version.
    pub fn new(program: PathBuf, limits: Limits) -> Decoder {
        let processors = std::thread::available_parallelism().map_or(1, usize::from);
        Decoder {
            program,
            limits,
            process_permits: Arc::new(Semaphore::new(processors.clamp(2, AT_ONCE_MAX))),
            memory: Arc::new(Semaphore::new((ADMITTED_BYTES / MEMORY_UNIT) as usize)),
            clip_permits: Arc::new(Semaphore::new(limits::CLIPS_AT_ONCE)),
        }
    }

    /// A clone that refuses pictures of more than `pixels_max` pixels.
    pub fn with_pixels_max(&self, pixels_max: u64) -> Decoder {
        let mut decoder = self.clone();
        decoder.limits.codec.pixels_max = pixels_max.min(self.limits.codec.pixels_max);
        decoder
    }

    pub fn limits(&self) -> &Limits {
        &self.limits
    }

    /// Reserves all memory for decoded pictures until the result is dropped. Decoders that have read a header wait meanwhile.
    pub async fn reserve_all_memory(&self) -> impl Drop + use<> {
        self.reserve_memory(ADMITTED_BYTES).await
    }

    /// Decodes a file and turns the picture upright. Dropping the future ends the decoder.
    ///
    /// Do not call this while you hold another [`Picture`]: it could wait for ever for the memory that you hold. Use
    /// [`Decoder::decode_second`] then.
    pub async fn decode(&self, file: &[u8]) -> Result<Picture, DecodeError> {
        self.ask_for_picture(file, Question::Pixels, MemoryReservation::Made).await?.into_picture()
    }

    /// Decodes a second picture while the first one is kept. No further memory is reserved for it.
    pub async fn decode_second(&self, _first: &Picture, file: &[u8]) -> Result<Picture, DecodeError> {
        self.ask_for_picture(file, Question::Pixels, MemoryReservation::Skipped).await?.into_picture()
    }

    /// Decodes a file to check it, and makes a preview. The pixels stay in the decoder. Dropping the future ends the decoder.
    pub async fn check_with_preview(&self, file: &[u8]) -> Result<CheckedPicture, DecodeError> {
        Ok(self.ask_for_picture(file, Question::CheckAndPreview, MemoryReservation::Made).await?.into())
    }

    /// The same, but makes no preview of a file that is small enough to serve as its own.
    pub async fn check(&self, file: &[u8]) -> Result<CheckedPicture, DecodeError> {
        Ok(self.ask_for_picture(file, Question::Check, MemoryReservation::Made).await?.into())
    }

    /// Makes a small JPEG of a file. Only the beginning of the file may be read, so this does not check that all of it can be
    /// decoded. Dropping the future ends the decoder.
    pub async fn preview(&self, file: &[u8]) -> Result<Vec<u8>, DecodeError> {
        Ok(self.ask_for_picture(file, Question::Preview, MemoryReservation::Made).await?.content.preview)
    }

    /// Reads size and date of a file that albums store without decoding it, such as a film. Dropping the future ends the
    /// decoder.
    pub async fn probe_undecoded(&self, file: &[u8]) -> Result<UndecodedHeader, DecodeError> {
        let conversation = async |process: &mut DecoderProcess| {
            self.ask_for_frame(file, Question::UndecodedFile, process).await
        };
        let answer: SentUndecodedFile = self.with_new_process(file, conversation).await?;
        answer.check().map_err(DecodeError::Disbelieved)
    }

    /// Waits until this much memory for decoded pictures is free, and reserves it.
    async fn reserve_memory(&self, bytes: u64) -> OwnedSemaphorePermit {
        let units = bytes.min(ADMITTED_BYTES).div_ceil(MEMORY_UNIT) as u32;
        self.memory.clone().acquire_many_owned(units).await.expect("never closed")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Memory is reserved by size, in whole units. The largest picture takes all of it.
    #[tokio::test]
    async fn memory_is_reserved_by_size() {
        let decoder = Decoder::own();
        let free_units = || decoder.memory.available_permits() as u64;
        let all = ADMITTED_BYTES / MEMORY_UNIT;
        let one = decoder.reserve_memory(1).await;
        assert_eq!(free_units(), all - 1);
        let two = decoder.reserve_memory(MEMORY_UNIT + 1).await;
        assert_eq!(free_units(), all - 3);
        drop((one, two));
        let largest = Limits::default().codec.decoded_bytes_max * limits::ADMITTED_TIMES;
        let largest = decoder.reserve_memory(largest).await;
        assert_eq!(free_units(), 0);
        drop(largest);
        drop(decoder.reserve_memory(u64::MAX).await);
        assert_eq!(free_units(), all);
    }
}
