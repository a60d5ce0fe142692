//! Reads what a decoder process writes to its standard output. [`crate::wire`] describes the protocol.
//!
//! A picture comes in this order, and [`read_content`] reads all of it:
//! 1. a summary in JSON, with the lengths of what follows;
//! 2. the blocks of metadata, and the preview;
//! 3. the samples, if they were asked for: either row by row from the top, or in chunks from the last to the first.
//!
//! A hostile file may have taken over the decoder, so each length is checked before memory is allocated for it. A check fails
//! with a text that says what the decoder sent; `?` and `into` turn that into an [`AnswerFailure`].

use codec::{Metadata, Probe};
use filters::{Raster, Samples};
use serde::de::DeserializeOwned;
use tokio::io::AsyncReadExt as _;
use tokio::process::ChildStdout;

use crate::error::AnswerFailure;
use crate::wire::{self, PictureSummary, Question, RowsEnd, SampleLayout};

/// What the decoder sends once it may take memory for a picture.
pub(crate) struct PictureContent {
    pub summary: PictureSummary,
    pub metadata: Metadata,
    /// Empty if there is none.
    pub preview: Vec<u8>,
    /// `None` if only a preview was asked for.
    pub raster: Option<Raster>,
    /// Whether the decoder found a fault in the file after it had begun to send rows. Then this content must be discarded: the
    /// decoder decodes the file as a whole and sends a second answer.
    pub is_void: bool,
}

/// Reads a picture or a preview, with its summary and metadata. `probe` is the header that the decoder sent before.
pub(crate) async fn read_content(
    stdout: &mut ChildStdout,
    probe: &Probe,
    question: Question,
) -> Result<PictureContent, AnswerFailure> {
    let (mut content, layout) = read_description(stdout, probe, question).await?;
    content.raster = match layout {
        Some(layout) if content.summary.row_by_row => {
            let mut samples = vec![0; layout.count];
            let samples_left = read_rows(stdout, &mut samples).await?;
            let end = read_answer::<RowsEnd>(stdout).await?;
            (content.is_void, content.summary.peak_bytes) = (!end.is_whole, end.peak_bytes);
            if end.is_whole && samples_left > 0 {
                return Err("fewer pixels than its header said".into());
            }
            let (width, height, samples) = (probe.width, probe.height, Samples::U8(samples));
            end.is_whole.then_some(Raster { width, height, channels: layout.channels, samples })
        }
        Some(layout) => Some(read_raster(stdout, probe, layout).await?),
        None => None,
    };
    Ok(content)
}

/// Reads all that comes before the samples of a picture. Also returns their form, if they were asked for.
pub(crate) async fn read_description(
    stdout: &mut ChildStdout,
    probe: &Probe,
    question: Question,
) -> Result<(PictureContent, Option<SampleLayout>), AnswerFailure> {
    let summary = read_answer::<PictureSummary>(stdout).await?.check(question)?;
    let layout = summary.layout(probe)?;
    let metadata = read_metadata(stdout, [summary.exif, summary.icc, summary.xmp, summary.iptc]).await?;
    let preview = read_block(stdout, summary.preview).await?.unwrap_or_default();
    Ok((PictureContent { summary, metadata, preview, raster: None, is_void: false }, layout))
}

/// Reads the decoder's next frame: a length, then JSON. Fails also if the frame reports an error in the file.
pub(crate) async fn read_answer<T: DeserializeOwned>(stdout: &mut ChildStdout) -> Result<T, AnswerFailure> {
    let mut head = [0; 4];
    stdout.read_exact(&mut head).await?;
    let mut json = vec![0; wire::frame_len(head)?];
    stdout.read_exact(&mut json).await?;
    let answer = wire::parse_answer::<T>(&json)?;
    answer.map_err(AnswerFailure::from)
}

/// Reads the blocks of metadata that have these lengths in bytes; `None` stands for a block that is not sent. The lengths must have
/// been checked.
pub(crate) async fn read_metadata(
    stdout: &mut ChildStdout,
    [exif, icc, xmp, iptc]: [Option<u64>; 4],
) -> Result<Metadata, AnswerFailure> {
    Ok(Metadata {
        exif: read_block(stdout, exif).await?,
        icc: read_block(stdout, icc).await?,
        xmp: read_block(stdout, xmp).await?,
        iptc: read_block(stdout, iptc).await?,
    })
}

/// Reads a block of `len` bytes, if there is one. The length must have been checked.
async fn read_block(stdout: &mut ChildStdout, len: Option<u64>) -> Result<Option<Vec<u8>>, AnswerFailure> {
    let Some(len) = len else { return Ok(None) };
    let mut block = vec![0; len as usize];
    stdout.read_exact(&mut block).await?;
    Ok(Some(block))
}

/// Fills `samples` with the pieces that the decoder sends while it is decoding. Each begins with its length, and an empty one is
/// the last. Returns how many samples are missing.
async fn read_rows(stdout: &mut ChildStdout, mut samples: &mut [u8]) -> Result<usize, AnswerFailure> {
    loop {
        let len = stdout.read_u32_le().await? as usize;
        if len == 0 {
            return Ok(samples.len());
        }
        let (piece, rest) = samples.split_at_mut_checked(len).ok_or("more pixels than its header said")?;
        stdout.read_exact(piece).await?;
        samples = rest;
    }
}

/// Reads samples that come in chunks, from the last to the first, directly into the memory of the picture.
pub(crate) async fn read_raster(
    stdout: &mut ChildStdout,
    probe: &Probe,
    layout: SampleLayout,
) -> Result<Raster, AnswerFailure> {
    let samples = if layout.has_16_bits {
        // The system gives this memory page by page, as it is filled.
        let mut samples = vec![0_u16; layout.count];
        let mut bytes = Vec::new();
        for range in wire::chunk_ranges(2 * layout.count) {
            bytes.resize(range.len(), 0);
            stdout.read_exact(&mut bytes).await?;
            let pairs = bytes.as_chunks::<2>().0;
            for (sample, pair) in samples[range.start / 2..range.end / 2].iter_mut().zip(pairs) {
                *sample = u16::from_ne_bytes(*pair);
            }
        }
        Samples::U16(samples)
    } else {
        let mut samples = vec![0; layout.count];
        for range in wire::chunk_ranges(layout.count) {
            stdout.read_exact(&mut samples[range]).await?;
        }
        Samples::U8(samples)
    };
    Ok(Raster { width: probe.width, height: probe.height, channels: layout.channels, samples })
}
