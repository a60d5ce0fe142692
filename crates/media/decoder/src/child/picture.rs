//! Runs in the decoder process: answers a question for the pixels of a picture or their description, for a check, or for a preview. The answer goes
//! to the *parent*, the process that started the decoder.
//!
//! 1. The decoder sends the header of the picture.
//! 2. It waits until the parent has reserved memory, and lowers its own memory limit to what this picture needs.
//! 3. It decodes the file, and sends a summary, followed by the preview or by the metadata and the pixels.
//!
//! Header and summary are *frames*, pieces of JSON ([`crate::wire`]). An error in the file is sent in place of one of them; the
//! functions here fail only if the decoder itself cannot go on.

use std::borrow::Cow;
use std::io::{self, Read, Write};

use codec::{Decoded, Description, Metadata, PictureRows};
use filters::{Raster, Samples};

use super::confine::limit_memory;
use super::{Memory, wait_for_go};
use crate::limits::{Limits, METADATA_BYTES_MAX, is_its_own_preview};
use crate::wire::{self, PictureSummary, Question, RowsEnd, SentHeader, send_error, send_frame};

/// Answers `question` about the picture in `file`. `later_memory` is the address space in bytes that later pictures may need;
/// `None` if this decoder ends after this file.
pub(super) fn send_picture(
    question: Question,
    file: Vec<u8>,
    limits: &Limits,
    memory: &Memory,
    stdin: &mut impl Read,
    stdout: &mut (impl Write + Send),
    later_memory: Option<u64>,
) -> io::Result<()> {
    let file_bytes = file.len() as u64;
    // A decoder for many files refuses pictures that are too large for it, instead of decoding them at a smaller size.
    let must_be_whole = question.is_for_filters() || later_memory.is_some();
    let probe = if must_be_whole { codec::probe } else { codec::probe_for_preview };
    let header = match probe(&file, &limits.codec) {
        Ok(header) => header,
        Err(error) => return send_error(stdout, error),
    };
    send_frame(stdout, Ok(SentHeader::new(&header)))?;

    wait_for_go(stdin)?;
    // From here on the process may only take the memory that a picture of this size needs.
    let picture_memory = limits.after_header(file_bytes, &header);
    limit_memory(picture_memory, later_memory.unwrap_or(picture_memory))?;

    if question == Question::Preview {
        return match codec::decode_small(&file, &limits.codec) {
            // This preview is for the search index, which reads no colour profiles.
            Ok(raster) => send_preview(&raster, None, PictureSummary::default(), memory, stdout),
            Err(error) => send_error(stdout, error),
        };
    }
    if question == Question::Description {
        return match codec::describe(&file, &limits.codec) {
            Ok(description) => send_description(description, stdout),
            Err(error) => send_error(stdout, error),
        };
    }
    // Ordinary files are sent while they are decoded. If one turns out to have a fault, it is decoded as a whole below.
    if question == Question::Pixels
        && let Some(rows) = codec::open_rows(&file, &limits.codec)
        && send_rows(rows, memory, stdout)?
    {
        return Ok(());
    }
    let decode = if must_be_whole { codec::decode } else { codec::check_for_preview };
    let decoded = match decode(&file, &limits.codec) {
        Ok(decoded) => decoded,
        Err(error) => return send_error(stdout, error),
    };
    let is_dated_by_last_change = codec::is_dated_by_last_change(&file, &decoded);
    drop(file);
    if question == Question::Pixels {
        return send_pixels(decoded, memory, stdout);
    }
    let Decoded { raster, damaged, notes, metadata, .. } = decoded;
    let summary = PictureSummary { damaged, notes, is_dated_by_last_change, ..PictureSummary::default() };
    if question == Question::Check && summary.damaged.is_none() && is_its_own_preview(&header, file_bytes) {
        // An empty preview: the file serves as its own.
        return send_frame(stdout, Ok(PictureSummary { preview: Some(0), ..summary }));
    }
    send_preview(&raster, metadata.icc.as_deref(), summary, memory, stdout)
}

/// Makes a preview, and sends it behind its summary.
fn send_preview(
    raster: &Raster,
    icc: Option<&[u8]>,
    summary: PictureSummary,
    memory: &Memory,
    stdout: &mut impl Write,
) -> io::Result<()> {
    let preview = codec::preview_with_profile(raster, codec::PREVIEW_SIDE_MAX, icc);
    let preview = preview.map_err(io::Error::other)?;
    let preview_len = Some(preview.len() as u64);
    let summary = PictureSummary { preview: preview_len, peak_bytes: memory.peak(), ..summary };
    send_frame(stdout, Ok(summary))?;
    stdout.write_all(&preview)
}

/// Sends all that would come before the samples of a picture.
fn send_description(description: Description, stdout: &mut impl Write) -> io::Result<()> {
    let pixels = Some((description.channels.count() as u8, description.bits));
    let summary = PictureSummary { pixels, ..PictureSummary::default() };
    send_summary_and_metadata(summary, description.metadata, stdout)
}

/// Sends a picture while it is being decoded. Returns `false` if the file has a fault; then the parent discards the rows and
/// waits for another answer.
fn send_rows(mut rows: PictureRows, memory: &Memory, stdout: &mut (impl Write + Send)) -> io::Result<bool> {
    let summary = PictureSummary {
        notes: std::mem::take(&mut rows.notes),
        pixels: Some((rows.channels.count() as u8, 8)),
        row_by_row: true,
        ..PictureSummary::default()
    };
    send_summary_and_metadata(summary, std::mem::take(&mut rows.metadata), stdout)?;
    let is_whole = rows.decode(|samples| {
        stdout.write_all(&(samples.len() as u32).to_le_bytes())?;
        stdout.write_all(samples)
    })?;
    stdout.write_all(&wire::NO_MORE_ROWS)?;
    send_frame(stdout, Ok(RowsEnd { is_whole, peak_bytes: memory.peak() }))?;
    Ok(is_whole)
}

/// Sends a decoded picture with its metadata.
fn send_pixels(decoded: Decoded, memory: &Memory, stdout: &mut impl Write) -> io::Result<()> {
    let Decoded { raster, damaged, notes, metadata, .. } = decoded;
    let summary = PictureSummary {
        damaged,
        notes,
        pixels: Some((raster.channels.count() as u8, raster.samples.bits())),
        peak_bytes: memory.peak(),
        ..PictureSummary::default()
    };
    send_summary_and_metadata(summary, metadata, stdout)?;
    match raster.samples {
        Samples::U8(samples) => send_samples(samples, stdout, |chunk| Cow::Borrowed(chunk)),
        Samples::U16(samples) => send_samples(samples, stdout, |chunk| {
            chunk.iter().flat_map(|sample| sample.to_ne_bytes()).collect()
        }),
    }
}

/// Sends the summary of a picture, then the blocks of its metadata that are not too large.
fn send_summary_and_metadata(
    mut summary: PictureSummary,
    metadata: Metadata,
    stdout: &mut impl Write,
) -> io::Result<()> {
    let Metadata { exif, icc, xmp, iptc } = metadata;
    let mut unless_too_large = |name: &str, block: Option<Vec<u8>>| {
        let fits = block.as_ref().is_none_or(|block| block.len() as u64 <= METADATA_BYTES_MAX);
        if !fits {
            summary.notes.push(format!("its {name} is too large and was left out"));
        }
        block.filter(|_| fits)
    };
    let exif = unless_too_large("EXIF block", exif);
    let icc = unless_too_large("colour profile", icc);
    let xmp = unless_too_large("XMP", xmp);
    let iptc = unless_too_large("IPTC", iptc);
    let len = |block: &Option<Vec<u8>>| block.as_ref().map(|block| block.len() as u64);
    summary =
        PictureSummary { exif: len(&exif), icc: len(&icc), xmp: len(&xmp), iptc: len(&iptc), ..summary };
    send_frame(stdout, Ok(summary))?;
    for block in [exif, icc, xmp, iptc].into_iter().flatten() {
        stdout.write_all(&block)?;
    }
    Ok(())
}

/// Sends the samples from the last to the first, and frees the memory of each chunk once it is sent. So the two processes
/// together never hold much more than one copy of the picture.
fn send_samples<T>(
    mut samples: Vec<T>,
    stdout: &mut impl Write,
    to_bytes: impl Fn(&[T]) -> Cow<'_, [u8]>,
) -> io::Result<()> {
    for range in wire::chunk_ranges(samples.len() * size_of::<T>()) {
        let start = range.start / size_of::<T>();
        stdout.write_all(&to_bytes(&samples[start..]))?;
        samples.truncate(start);
        samples.shrink_to_fit();
    }
    Ok(())
}
