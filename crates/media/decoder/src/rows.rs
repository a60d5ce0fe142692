//! Hands on the pixels of a picture while the decoder process is still at work, so that the picture is never whole in memory.
//! Decoders send ordinary JPEGs and PNGs, and the HEICs of phones, in this way; all other pictures come whole.
//!
//! [`Decoder::start_decoding`] reads the decoder's answer up to the first pixel. The caller then takes the pixels with
//! [`PictureRows::next`].

use codec::{Metadata, Probe};
use filters::Channels;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::sync::OwnedSemaphorePermit;

use crate::ask::{MemoryReservation, PictureAnswer};
use crate::error::{AnswerFailure, DecodeError};
use crate::process::{DecoderProcess, Lifetime, within};
use crate::receive::{read_answer, read_description, read_raster};
use crate::wire::{GO, Question, RowsEnd, SampleLayout};
use crate::{Decoder, Picture};

/// A picture that is decoded, or is being decoded.
#[allow(clippy::large_enum_variant, reason = "one at a time, and moved once")]
pub enum Decoding {
    Whole(Picture),
    InRows(PictureRows),
}

/// A picture with 8 bits whose samples come from the top. Dropping it ends the decoder.
pub struct PictureRows {
    pub probe: Probe,
    pub channels: Channels,
    pub metadata: Metadata,
    samples_left: usize,
    /// How long to wait for a piece.
    patience: std::time::Duration,
    process: DecoderProcess,
    /// The permit for a decoder, and the memory for the picture, which the decoder may take.
    _permits: [OwnedSemaphorePermit; 2],
}

/// What [`PictureRows::next`] brings.
pub enum RowsPiece {
    /// The next samples. They may end within a row.
    Samples(Vec<u8>),
    /// All samples have come. `peak_bytes` is as in [`Picture`].
    End { peak_bytes: Option<u64> },
    /// The decoder found a fault in the file. The caller must discard the samples so far, and use [`Decoder::decode`] instead.
    Void,
}

impl Decoder {
    /// As [`Decoder::decode`], but returns before the pixels if the decoder sends them row by row.
    pub async fn start_decoding(&self, file: &[u8]) -> Result<Decoding, DecodeError> {
        self.check_file_size(file)?;
        let permit = self.process_permits.clone().acquire_owned().await.expect("never closed");
        let mut process = self.start(Lifetime::OneFile)?;
        let (answer, layout) = match self.read_until_rows(file, &mut process).await {
            Ok(found) => found,
            Err(failure) => return Err(process.end_after(failure).await),
        };
        if answer.content.raster.is_some() {
            return answer.into_picture().map(Decoding::Whole);
        }
        Ok(Decoding::InRows(PictureRows {
            probe: answer.probe,
            channels: layout.channels,
            metadata: answer.content.metadata,
            samples_left: layout.count,
            patience: self.limits.patience,
            process,
            _permits: [permit, answer.reserved_memory],
        }))
    }

    /// Asks for the pixels, and reads the answer up to the first of them if they come row by row; otherwise all of it.
    async fn read_until_rows(
        &self,
        file: &[u8],
        process: &mut DecoderProcess,
    ) -> Result<(PictureAnswer, SampleLayout), AnswerFailure> {
        let question = Question::Pixels;
        let (probe, reserved_memory) =
            self.ask_for_header(file, question, MemoryReservation::Made, process).await?;
        let rest = async {
            // Memory is reserved, so the decoder may go on.
            process.stdin.write_all(&[GO]).await?;
            let (mut content, layout) = read_description(&mut process.stdout, &probe, question).await?;
            let layout = layout.ok_or("no pixels")?;
            if !content.summary.row_by_row {
                content.raster = Some(read_raster(&mut process.stdout, &probe, layout).await?);
            }
            Ok((PictureAnswer { probe, content, reserved_memory }, layout))
        };
        within(self.limits.patience, rest).await?
    }
}

impl PictureRows {
    /// Reads the next piece. Only the time within this call counts against the decoder, so the caller may be slow.
    pub async fn next(&mut self) -> Result<RowsPiece, DecodeError> {
        match within(self.patience, self.read_piece()).await.flatten() {
            Ok(piece) => Ok(piece),
            Err(failure) => Err(self.process.end_after(failure).await),
        }
    }

    /// Each piece begins with its length. After the length 0 the decoder says whether the file had a fault. A text as error says
    /// what the decoder sent that cannot be true.
    async fn read_piece(&mut self) -> Result<RowsPiece, AnswerFailure> {
        let stdout = &mut self.process.stdout;
        let len = stdout.read_u32_le().await? as usize;
        if len > 0 {
            self.samples_left =
                self.samples_left.checked_sub(len).ok_or("more pixels than its header said")?;
            // Unlike `read_exact`, this needs no zeros to overwrite.
            let (mut samples, mut piece) = (Vec::with_capacity(len), stdout.take(len as u64));
            while samples.len() < len {
                if piece.read_buf(&mut samples).await? == 0 {
                    return Err(std::io::Error::from(std::io::ErrorKind::UnexpectedEof).into());
                }
            }
            return Ok(RowsPiece::Samples(samples));
        }
        match read_answer::<RowsEnd>(stdout).await? {
            RowsEnd { is_whole: false, .. } => Ok(RowsPiece::Void),
            _ if self.samples_left > 0 => Err("fewer pixels than its header said".into()),
            RowsEnd { peak_bytes, .. } => Ok(RowsPiece::End { peak_bytes }),
        }
    }
}
