//! The quick way of `calotype apply`: each piece of the picture is filtered, encoded and written as soon as it is decoded. Its rows
//! are still in the processor's cache then, and the result is never whole in memory.
//!
//! ```text
//! decoder (a child process) ── channel ──► row filter ──► row encoder ──► temporary file
//!                                                     └─► hash of the pixels
//! ```
//!
//! [`filter_pieces`] is all to the right of the channel. [`filter_arriving`] feeds it from the decoder, [`filter_whole`] from
//! memory.
//!
//! This way takes only pictures with 8 bits that become a JPEG or a PNG, by a recipe in which no filter needs the whole picture at
//! once. For all others it returns [`Outcome::NotPossible`], and the caller (`still.rs`) takes a slower way.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Instant;

use codec::{Metadata, Probe, RowEncoder};
use filters::{FilterError, PixelHasher, Progress, Samples, Shape};
use tokio::sync::mpsc;

use super::still::Written;
use super::{Job, filter_progress, ms_since};
use crate::doors::new_file::write_failure;
use crate::doors::run_blocking;
use cli::api::Result;
use cli::ui::Meter;
use decoder::explain::ExplainedError as _;
use decoder::{Picture, PictureRows, RowsPiece};

/// Pieces that the decoder may be ahead of the filters. A piece has some hundred kilobytes.
const PIECES_AHEAD: usize = 32;
/// Bytes that the filters get at a time of a picture that was decoded whole.
const PIECE_BYTES: usize = 1 << 20;

pub(crate) enum Outcome {
    Done(Box<Written>),
    Stopped,
    /// This way is not open to the picture, the recipe or the new file.
    NotPossible,
}

/// What is known of a picture before its pixels.
struct Source<'a> {
    probe: &'a Probe,
    shape: Shape,
    metadata: &'a Metadata,
}

/// Filters a picture that was decoded whole.
pub(super) fn filter_whole(job: &Job, picture: &Picture) -> Result<Outcome> {
    let decoded = &picture.decoded;
    let Samples::U8(samples) = &decoded.raster.samples else { return Ok(Outcome::NotPossible) };
    let source = Source { probe: &decoded.probe, shape: decoded.raster.shape(), metadata: &decoded.metadata };
    filter_pieces(job, &source, samples.chunks(PIECE_BYTES))
}

/// Filters a picture while it is being decoded. Also returns the most memory that the decoder had, in bytes.
pub(super) async fn filter_arriving(job: &Arc<Job>, mut rows: PictureRows) -> Result<(Outcome, Option<u64>)> {
    let (sender, mut pieces) = mpsc::channel(PIECES_AHEAD);
    let (probe, metadata) = (rows.probe.clone(), std::mem::take(&mut rows.metadata));
    let shape = Shape { width: probe.width, height: probe.height, channels: rows.channels };
    let job_of_filters = job.clone();
    let filtering = run_blocking(move || {
        let source = Source { probe: &probe, shape, metadata: &metadata };
        let pieces = std::iter::from_fn(move || pieces.blocking_recv());
        job_of_filters.pool.install(|| filter_pieces(&job_of_filters, &source, pieces))
    });
    let (outcome, last_piece) = tokio::join!(filtering, forward_samples(job, rows, sender));
    let (outcome, last_piece) = (outcome?, last_piece?);
    if job.stop.is_cancelled() {
        return Ok((Outcome::Stopped, None));
    }
    Ok(match last_piece {
        Some(RowsPiece::End { peak_bytes }) => (outcome?, peak_bytes),
        // The filters have taken no more, perhaps because they failed.
        None => (outcome.map(|_| Outcome::NotPossible)?, None),
        // The rows did not come to their end, so the encoder may have refused to finish. Dropping `outcome` deletes the temporary
        // file, if one was written.
        Some(_) => (Outcome::NotPossible, None),
    })
}

/// Sends the decoder's samples to the filters. Returns the first piece that is no samples, which normally marks the end; `None` if
/// the job was cancelled or the filters take no more. It owns the sender, so the filters see the end of the pieces in any case.
async fn forward_samples(
    job: &Job,
    mut rows: PictureRows,
    sender: mpsc::Sender<Vec<u8>>,
) -> Result<Option<RowsPiece>> {
    loop {
        match job.stop.run_until_cancelled(rows.next()).await {
            Some(Ok(RowsPiece::Samples(samples))) => {
                if sender.send(samples).await.is_err() {
                    return Ok(None);
                }
            }
            other => return other.transpose().map_err(|error| error.failure_of(job.from.display())),
        }
    }
}

/// Filters, encodes and writes the samples that `pieces` brings. If they end early, the file is not complete.
fn filter_pieces(
    job: &Job,
    source: &Source<'_>,
    pieces: impl Iterator<Item: AsRef<[u8]>>,
) -> Result<Outcome> {
    let filter = job.recipe.for_rows(source.shape, job.tile).map_err(|error| error.failure())?;
    let Some(mut filter) = filter else { return Ok(Outcome::NotPossible) };
    let write_failed = |error| write_failure(&job.to.path, &error);
    let (shape, file) = (filter.result_shape(), job.to.begin().map_err(write_failed)?);
    let mut out = file.as_file().try_clone().map_err(write_failed)?;
    let metadata = source.metadata.after_recipe(source.probe, &job.recipe);
    let encoder = RowEncoder::new(job.media, shape, &metadata, &mut out).map_err(write_failed)?;
    let Some(mut encoder) = encoder else { return Ok(Outcome::NotPossible) };
    let id = encoder.id();
    // A machine on which the decoder, a filter or this encoder computes wrongly must not write a result.
    job.run_self_test(source.probe)?.check(id).map_err(|error| error.failure())?;

    let mut meter = Meter::new(&job.ui);
    let mut on_progress = |rows_done: u32| {
        meter.update(&filter_progress(Progress { done: rows_done.into(), total: shape.height.into() }));
        if job.stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    let bits_per_sample = 8;
    let mut hasher = PixelHasher::new(shape, bits_per_sample);
    let (mut filter_ms, mut encode_ms) = (0.0, 0.0);
    for piece in pieces {
        filter.add(piece.as_ref());
        // Takes all rows of the result that the filter can make of its input so far.
        loop {
            let filter_start = Instant::now();
            let rows = match filter.next_piece(&mut on_progress) {
                Ok(Some(rows)) => rows,
                Ok(None) => break,
                Err(FilterError::Cancelled) => return Ok(Outcome::Stopped),
                Err(error) => return Err(error.failure()),
            };
            filter_ms += ms_since(filter_start);
            let encode_start = Instant::now();
            let (encoded, ()) = rayon::join(|| encoder.add_rows(rows), || hasher.add(rows));
            encoded.map_err(write_failed)?;
            encode_ms += ms_since(encode_start);
        }
    }
    encoder.finish().map_err(write_failed)?;
    let pixel_hash = hasher.finish();
    Ok(Outcome::Done(Box::new(Written { file, shape, pixel_hash, encoder: id, filter_ms, encode_ms })))
}
