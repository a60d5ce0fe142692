//! Asks a decoder process about a file, on behalf of the methods of [`Decoder`]. [`crate::wire`] describes the protocol.
//!
//! Some questions are answered by a single *frame*, a piece of JSON. For a picture or a preview this process
//! 1. sends the question and the file;
//! 2. reads and checks the header of the picture, which says how much memory it needs;
//! 3. waits until that memory is free, and reserves it;
//! 4. lets the decoder go on ([`GO`]), and reads the picture.
//!
//! Steps 1 and 2 together have a time limit (`within`), and so has step 4. The wait for memory has none.

use codec::{Decoded, Media, Probe};
use serde::de::DeserializeOwned;
use tokio::io::AsyncWriteExt as _;
use tokio::process::ChildStdin;
use tokio::sync::OwnedSemaphorePermit;

use crate::error::{AnswerFailure, DecodeError};
use crate::limits::{ADMITTED_TIMES, ADMITTED_TIMES_HEIC};
use crate::process::{DecoderProcess, within};
use crate::receive::{PictureContent, read_answer, read_content};
use crate::wire::{GO, PictureSummary, Question, SentHeader};
use crate::{CheckedPicture, Decoder, Picture};

/// Whether memory is reserved for a decoded picture.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum MemoryReservation {
    Made,
    /// The caller holds memory already. To wait for more could take for ever.
    Skipped,
}

/// The whole answer to a question for a picture or a preview.
pub(crate) struct PictureAnswer {
    pub probe: Probe,
    pub content: PictureContent,
    pub reserved_memory: OwnedSemaphorePermit,
}

impl Decoder {
    /// Sends a question and its file to a running decoder, and reads the first frame of its answer.
    pub(crate) async fn ask_for_frame<T: DeserializeOwned>(
        &self,
        file: &[u8],
        question: Question,
        process: &mut DecoderProcess,
    ) -> Result<T, AnswerFailure> {
        let answer = async {
            send_question(&mut process.stdin, question, file).await?;
            read_answer(&mut process.stdout).await
        };
        within(self.limits.patience, answer).await?
    }

    /// Asks a new decoder for a picture or a preview.
    pub(crate) async fn ask_for_picture(
        &self,
        file: &[u8],
        question: Question,
        reservation: MemoryReservation,
    ) -> Result<PictureAnswer, DecodeError> {
        let conversation = async |decoder: &mut DecoderProcess| {
            self.ask_process_for_picture(file, question, reservation, decoder).await
        };
        match reservation {
            MemoryReservation::Made => self.with_new_process(file, conversation).await,
            // All permits may belong to decoders that wait for the memory which the caller holds.
            MemoryReservation::Skipped => self.with_extra_process(file, conversation).await,
        }
    }

    /// Asks a running decoder for the picture or preview of one file, and reads its whole answer.
    pub(crate) async fn ask_process_for_picture(
        &self,
        file: &[u8],
        question: Question,
        reservation: MemoryReservation,
        process: &mut DecoderProcess,
    ) -> Result<PictureAnswer, AnswerFailure> {
        let (probe, reserved_memory) = self.ask_for_header(file, question, reservation, process).await?;
        let DecoderProcess { stdin, stdout, .. } = process;
        let content = async {
            stdin.write_all(&[GO]).await?;
            let mut content = read_content(stdout, &probe, question).await?;
            // The decoder sent rows, then found a fault in the file. It sends the picture once more, decoded as a whole.
            if content.is_void {
                content = read_content(stdout, &probe, question).await?;
            }
            if content.is_void {
                return Err("no picture in two answers".into());
            }
            Ok(PictureAnswer { probe, content, reserved_memory })
        };
        within(self.limits.patience, content).await?
    }

    /// Gives a file to a running decoder, reads the header of its picture, and reserves the memory for it.
    pub(crate) async fn ask_for_header(
        &self,
        file: &[u8],
        question: Question,
        reservation: MemoryReservation,
        process: &mut DecoderProcess,
    ) -> Result<(Probe, OwnedSemaphorePermit), AnswerFailure> {
        let header: SentHeader = self.ask_for_frame(file, question, process).await?;
        let probe = header.check(&self.limits, question)?;
        // The picture takes memory in the decoder and in this process, so wait until there is room for both.
        let times = if probe.media == Media::Heic { ADMITTED_TIMES_HEIC } else { ADMITTED_TIMES };
        let bytes = if reservation == MemoryReservation::Made { probe.decoded_bytes * times } else { 0 };
        Ok((probe, self.reserve_memory(bytes).await))
    }
}

/// Sends a question and its file to the decoder.
pub(crate) async fn send_question(
    stdin: &mut ChildStdin,
    question: Question,
    file: &[u8],
) -> std::io::Result<()> {
    let mut head = vec![question as u8];
    head.extend((file.len() as u64).to_le_bytes());
    stdin.write_all(&head).await?;
    stdin.write_all(file).await
}

impl PictureAnswer {
    pub(crate) fn into_picture(self) -> Result<Picture, DecodeError> {
        let PictureAnswer { probe, content, reserved_memory } = self;
        let PictureContent { summary, metadata, raster, .. } = content;
        let PictureSummary { damaged, notes, peak_bytes, .. } = summary;
        let raster = raster.ok_or(DecodeError::Disbelieved("no pixels"))?;
        let decoded = Decoded { raster, probe, damaged, notes, metadata };
        Ok(Picture { decoded, peak_bytes, _reserved_memory: Some(reserved_memory) })
    }
}

impl From<PictureAnswer> for CheckedPicture {
    fn from(answer: PictureAnswer) -> CheckedPicture {
        let PictureAnswer { probe, content: PictureContent { summary, preview, .. }, .. } = answer;
        let PictureSummary { damaged, notes, is_dated_by_last_change, .. } = summary;
        CheckedPicture {
            probe,
            damaged,
            notes,
            is_dated_by_last_change,
            preview: Some(preview).filter(|preview| !preview.is_empty()),
        }
    }
}
