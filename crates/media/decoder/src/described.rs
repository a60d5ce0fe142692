//! Reads what a picture is like now, and its pixels only later, if they are needed at all. Who has other machines filter a picture
//! needs its size and its metadata, but seldom its pixels.

use codec::Description;
use tokio::io::AsyncWriteExt as _;
use tokio::sync::OwnedSemaphorePermit;

use crate::ask::MemoryReservation;
use crate::error::{AnswerFailure, DecodeError};
use crate::process::{DecoderProcess, within};
use crate::receive::read_description;
use crate::wire::{GO, Question};
use crate::{Decoder, Picture};

/// A file whose pixels are not decoded yet. The memory for them, and for a filtered result, is reserved until it is dropped.
pub struct DescribedFile {
    pub description: Description,
    file: Vec<u8>,
    decoder: Decoder,
    _reserved_memory: OwnedSemaphorePermit,
}

impl Decoder {
    /// Reads the header and the metadata of a file. Like [`Decoder::decode`] it may wait for memory.
    pub async fn describe(&self, file: Vec<u8>) -> Result<DescribedFile, DecodeError> {
        let conversation =
            async |process: &mut DecoderProcess| self.ask_for_description(&file, process).await;
        let (description, memory) = self.with_new_process(&file, conversation).await?;
        Ok(DescribedFile { description, file, decoder: self.clone(), _reserved_memory: memory })
    }

    async fn ask_for_description(
        &self,
        file: &[u8],
        process: &mut DecoderProcess,
    ) -> Result<(Description, OwnedSemaphorePermit), AnswerFailure> {
        let question = Question::Description;
        let (probe, memory) = self.ask_for_header(file, question, MemoryReservation::Made, process).await?;
        let rest = async {
            process.stdin.write_all(&[GO]).await?;
            let (content, layout) = read_description(&mut process.stdout, &probe, question).await?;
            let layout = layout.ok_or("no pixels")?;
            let bits = if layout.has_16_bits { 16 } else { 8 };
            Ok((Description { probe, channels: layout.channels, bits, metadata: content.metadata }, memory))
        };
        within(self.limits.patience, rest).await?
    }
}

impl DescribedFile {
    /// Decodes the pixels into the memory that is reserved for them. They have the described shape and bits.
    pub async fn decode(&self) -> Result<Picture, DecodeError> {
        let answer = self.decoder.ask_for_picture(&self.file, Question::Pixels, MemoryReservation::Skipped);
        let picture = answer.await?.into_picture()?;
        let raster = &picture.decoded.raster;
        if (raster.shape(), raster.samples.bits()) != (self.description.shape(), self.description.bits) {
            return Err(DecodeError::Disbelieved("other pixels than it had described"));
        }
        Ok(picture)
    }
}
