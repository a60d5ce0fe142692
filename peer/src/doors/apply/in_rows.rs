//! The quick way of `apply`: each piece of the picture is filtered, encoded and written as soon as it is decoded. Its rows are still
//! in the processor's cache then, and the result is never whole in memory.
//!
//! It takes pictures with 8 bits that become a JPEG or a PNG, by a recipe that needs no step's whole source.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Instant;

use codec::{Metadata, Probe, RowEncoder};
use filters::{FilterError, PixelHasher, Progress, Samples, Shape};
use tokio::sync::mpsc;

use super::{Job, Written, filter_progress, ms_since, run_blocking};
use crate::doors::new_file::{NewFile, write_failure};
use commands::api::Result;
use commands::ui::Meter;
use decoder::explain::ExplainedError as _;
use decoder::{Picture, PictureRows, RowsPiece};

/// Pieces that the decoder may be ahead of the filters. A piece has some hundred kilobytes.
const PIECES_AHEAD: usize = 32;
/// Bytes that the filters get at a time of a picture that was decoded whole.
const PIECE_BYTES: usize = 1 << 20;

pub enum Outcome {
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
pub fn filter_whole(job: &Job, picture: &Picture) -> Result<Outcome> {
    let decoded = &picture.decoded;
    let Samples::U8(samples) = &decoded.raster.samples else { return Ok(Outcome::NotPossible) };
    let source = Source { probe: &decoded.probe, shape: decoded.raster.shape(), metadata: &decoded.metadata };
    filter_pieces(job, &source, samples.chunks(PIECE_BYTES))
}

/// Filters a picture while it is being decoded. Also returns the most memory that the decoder had, in bytes.
pub async fn filter_arriving(job: &Arc<Job>, mut rows: PictureRows) -> Result<(Outcome, Option<u64>)> {
    let (sender, mut pieces) = mpsc::channel(PIECES_AHEAD);
    let (probe, metadata, job_of_filters) =
        (rows.probe.clone(), std::mem::take(&mut rows.metadata), job.clone());
    let shape = Shape { width: probe.width, height: probe.height, channels: rows.channels };
    let filtering = run_blocking(move || {
        let (job, source) = (&job_of_filters, Source { probe: &probe, shape, metadata: &metadata });
        job.pool.install(|| filter_pieces(job, &source, std::iter::from_fn(move || pieces.blocking_recv())))
    });
    // Owns the sender, so that the filters see the end of the pieces however this ends.
    let decoding = async move {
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
    };
    let (outcome, last_piece) = tokio::join!(filtering, decoding);
    Ok(match (outcome??, last_piece?) {
        _ if job.stop.is_cancelled() => (Outcome::Stopped, None),
        (outcome, Some(RowsPiece::End { peak_bytes })) => (outcome, peak_bytes),
        // The file that may have been written goes with its temporary name.
        _ => (Outcome::NotPossible, None),
    })
}

/// Filters, encodes and writes the samples that `pieces` brings. If they end early, the file is not complete.
fn filter_pieces(
    job: &Job,
    source: &Source<'_>,
    pieces: impl Iterator<Item: AsRef<[u8]>>,
) -> Result<Outcome> {
    let filter = job.recipe.for_rows(source.shape, job.tile).map_err(|error| error.failure())?;
    let Some(mut filter) = filter else { return Ok(Outcome::NotPossible) };
    let (shape, file) = (filter.result_shape(), NewFile::beside(&job.to)?);
    let write_failed = |error| write_failure(&job.to, &error);
    let mut out = file.second_handle().map_err(write_failed)?;
    let encoder = RowEncoder::new(job.media, shape, source.metadata, &mut out).map_err(write_failed)?;
    let Some(mut encoder) = encoder else { return Ok(Outcome::NotPossible) };
    let id = encoder.id();
    job.run_self_test(source.probe)?.check(id).map_err(|error| error.failure())?;

    let mut meter = Meter::new(&job.ui);
    let mut on_progress = |rows_done: u32| {
        meter.update(&filter_progress(Progress { done: rows_done.into(), total: shape.height.into() }));
        if job.stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    let (mut hasher, mut filter_ms, mut encode_ms) = (PixelHasher::new(shape, 8), 0.0, 0.0);
    for piece in pieces {
        filter.add(piece.as_ref());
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
            rayon::join(|| encoder.add_rows(rows), || hasher.add(rows)).0.map_err(write_failed)?;
            encode_ms += ms_since(encode_start);
        }
    }
    encoder.finish().map_err(write_failed)?;
    let pixel_hash = hasher.finish();
    Ok(Outcome::Done(Box::new(Written { file, shape, pixel_hash, encoder: id, filter_ms, encode_ms })))
}
