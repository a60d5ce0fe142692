//! Checks or decodes many small pictures quickly, with decoder processes that stay for the next picture. To start a process takes several
//! times as long as to decode a small picture.
//!
//! The answer of such a shared decoder counts only if it could decode the picture. After any other answer, or none, the file goes
//! to a fresh decoder of its own, whose answer is final. So a picture that kills or hangs a decoder costs one error and does not
//! affect the others.

use std::io;
use std::path::Path;

use codec::{Shot, ShotDetails};
use parking_lot::Mutex;

use crate::ask::{MemoryReservation, PictureAnswer};
use crate::error::{AnswerFailure, DecodeError};
use crate::limits::{IMPORT_TIMES_HEIC, Limits};
use crate::process::{DecoderProcess, Lifetime, end_process};
use crate::shot::ShotFile;
use crate::wire::Question;
use crate::{CheckedPicture, Decoder, Picture};

/// The decoders of one import, or of one album's tiles in the gallery. They are not shared with others: a hostile picture that
/// takes over a decoder can falsify the answers about later pictures, but only about those of the same album.
pub struct Series {
    /// Starts a process for one file: for large files, and for those that a shared process could not decode.
    for_one_file: Decoder,
    /// Starts the shared processes, which decode many small files.
    for_small_files: Decoder,
    /// Shared processes that have no picture at the moment.
    idle_processes: Mutex<Vec<DecoderProcess>>,
}

impl Decoder {
    /// Decoders for the files of one import.
    pub fn series(&self) -> Series {
        let mut for_small_files = self.clone();
        for_small_files.limits = Limits::for_small_pictures(&self.limits);
        Series { for_one_file: self.clone(), for_small_files, idle_processes: Mutex::default() }
    }
}

impl Series {
    /// Decodes a file to check it, and makes a preview, as [`Decoder::check`] does.
    pub async fn check(&self, file: &[u8]) -> Result<CheckedPicture, DecodeError> {
        match self.ask_shared_process(file, Question::Check).await {
            Some(answer) => Ok(answer.into()),
            None if codec::Media::sniff(file) == Ok(codec::Media::Heic) => {
                let mut decoder = self.for_one_file.clone();
                decoder.limits.cpu_seconds *= u64::from(IMPORT_TIMES_HEIC);
                decoder.limits.patience *= IMPORT_TIMES_HEIC;
                decoder.check(file).await
            }
            None => self.for_one_file.check(file).await,
        }
    }

    /// Decodes a file and turns the picture upright, as [`Decoder::decode`] does.
    pub async fn decode(&self, file: &[u8]) -> Result<Picture, DecodeError> {
        match self.ask_shared_process(file, Question::Pixels).await {
            Some(answer) => answer.into_picture(),
            None => self.for_one_file.decode(file).await,
        }
    }

    /// Reads where and with which camera a photo or film was taken. Only pieces of the file are read. The outer error is
    /// the disk's.
    pub async fn shot(&self, path: &Path) -> io::Result<Result<Shot, DecodeError>> {
        Ok(self.shot_details(path).await?.map(|details| details.shot))
    }

    /// As [`Series::shot`], with the lens.
    pub async fn shot_details(&self, path: &Path) -> io::Result<Result<ShotDetails, DecodeError>> {
        let file = ShotFile::open(path).await?;
        let shared =
            async |process: &mut DecoderProcess| file.ask(process, self.for_small_files.limits).await;
        let answer = match self.with_shared_process(shared).await {
            Some(answer) => Ok(answer),
            None => {
                let alone =
                    async |process: &mut DecoderProcess| file.ask(process, self.for_one_file.limits).await;
                self.for_one_file.with_new_process(&[], alone).await
            }
        };
        answer.map_or_else(|error| Ok(Err(error)), |read| read.map(Ok))
    }

    /// `None` if the file is too large for a shared process, or if such a process could not decode it.
    async fn ask_shared_process(&self, file: &[u8], question: Question) -> Option<PictureAnswer> {
        let decoder = &self.for_small_files;
        if file.len() as u64 > decoder.limits.codec.file_bytes_max {
            return None;
        }
        let conversation = async |process: &mut DecoderProcess| {
            decoder.ask_process_for_picture(file, question, MemoryReservation::Made, process).await
        };
        self.with_shared_process(conversation).await
    }

    /// Has a conversation with a shared process; `None` if it fails.
    async fn with_shared_process<T>(
        &self,
        conversation: impl AsyncFnOnce(&mut DecoderProcess) -> Result<T, AnswerFailure>,
    ) -> Option<T> {
        let decoder = &self.for_small_files;
        let _permit = decoder.process_permits.acquire().await.expect("never closed");
        let idle_process = self.idle_processes.lock().pop();
        let mut process = match idle_process {
            Some(process) => process,
            None => decoder.start(Lifetime::ManyFiles).ok()?,
        };
        // If this future is dropped here, `process` is dropped too, which ends the process.
        let answer = conversation(&mut process).await;
        // A process that kept to the protocol can take the next picture.
        let kept_to_protocol = matches!(&answer, Ok(_) | Err(AnswerFailure::Error(DecodeError::File(_))));
        if kept_to_protocol {
            self.idle_processes.lock().push(process);
        } else {
            end_process(&mut process.child).await;
        }
        answer.ok()
    }
}
