//! `apply` for a still picture: decodes it in a child process, filters it, writes the new file, and reports on all that.
//!
//! It takes the quickest of three ways that the picture, the recipe and the new file allow:
//! 1. It filters and writes the rows while the decoder still sends them (`in_rows::filter_arriving`).
//! 2. It decodes the whole picture, and then filters and writes it piece by piece (`in_rows::filter_whole`).
//! 3. It decodes, filters and encodes the whole picture, one step after the other ([`filter_at_once`]). This always works.

use std::ops::ControlFlow;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Instant;

use cli::NobodyFound;
use codec::{Media, Probe, SelfTest};
use filters::Shape;
use platform::disk::OutputFile;
use versions::finishing::{LastTouches, SourceFacts, has_hide, without_people};

use super::clip_source::film_origin;
use super::in_rows::{self, Outcome};
use super::{Job, filter_progress, ms_since, round_ms};
use crate::doors::image_file::read_file;
use crate::doors::new_file::{finish_file, write_failure};
use crate::doors::run_blocking;
use cli::api::{ApplyReport, Result};
use cli::apply::finds_nobody;
use cli::ui::Meter;
use decoder::child::Memory;
use decoder::explain::{ExplainedError as _, read_head};
use decoder::{Decoder, Decoding, Picture};

impl Job {
    /// Runs the self-test of the decoder, the filters and the encoder that this job uses, so that a machine which computes wrongly
    /// writes no file. Fails if the decoder or a filter is wrong. The caller checks the encoder's result, once it knows its id.
    pub(crate) fn run_self_test(&self, source: &Probe) -> Result<SelfTest> {
        let self_test = SelfTest::of(&self.recipe, &[source.media, self.media]);
        self_test
            .check_recipe(&codec::pixel_engine(source.media), &self.recipe)
            .map_err(|error| error.failure())?;
        Ok(self_test)
    }
}

/// The new file, which does not have its name yet, and what is in it.
pub(crate) struct Written {
    pub file: OutputFile,
    pub shape: Shape,
    pub pixel_hash: [u8; 32],
    pub encoder: &'static str,
    pub filter_ms: f64,
    pub encode_ms: f64,
}

/// What the report says of the source and of decoding it.
struct SourceReport {
    probe: Probe,
    damaged: Option<String>,
    peak_bytes: Option<u64>,
    /// Whether the recipe has looked for a person in vain.
    found_nobody: bool,
}

/// Does the job. Returns `None` if it was cancelled.
pub(super) async fn apply(job: Arc<Job>, decoder: &Decoder) -> Result<Option<ApplyReport>> {
    let video_format = video::video_format(&read_head(&job.from).unwrap_or_default());
    let read = async {
        match video_format {
            Some(format) => first_frame_as_png(job.from.clone(), format, job.purpose.keeps_place()).await,
            None => read_file(decoder, &job.from, job.purpose).await,
        }
    };
    let Some(read) = job.stop.run_until_cancelled(read).await else { return Ok(None) };
    let mut bytes = read?;
    // The new file gets the metadata of its source, and must not name whom it hides.
    if has_hide(&job.recipe.to_string()) {
        bytes = without_people(bytes);
    }
    let mut facts = SourceFacts::of_bytes(&bytes);
    facts.place.take_if(|_| !job.purpose.keeps_place());

    let start = Instant::now();
    let Some((written, source)) = filter_file(&job, decoder, bytes).await? else { return Ok(None) };
    let Written { file, shape, pixel_hash, encoder, filter_ms, encode_ms } = written;
    let decode_ms = ms_since(start) - filter_ms - encode_ms;

    let touches = LastTouches::after_recipe(facts, &source.probe, &job.recipe);
    let finish = move || {
        let touched = file.as_file().try_clone().and_then(|handle| touches.give_to_file(handle));
        touched.map_err(|error| write_failure(file.path(), &error))?;
        finish_file(file)
    };
    let lacks_frames = source.probe.frames_ignored || video_format.is_some();
    Ok(Some(ApplyReport {
        path: job.to.path.display().to_string(),
        size: run_blocking(finish).await??,
        recipe: job.recipe.to_string(),
        width: shape.width,
        height: shape.height,
        frames: None,
        length_ms: None,
        megapixels: f64::from(source.probe.width) * f64::from(source.probe.height) / 1e6,
        pixel_hash: blake3::Hash::from_bytes(pixel_hash).to_hex().to_string(),
        pixel_engine: match video_format {
            Some(_) => format!("ffmpeg/{}", filters::PIXEL_ENGINE),
            None => codec::pixel_engine(source.probe.media),
        },
        encoder: encoder.to_owned(),
        damaged: source.damaged,
        location_unsure: Vec::new(),
        decode_ms: round_ms(decode_ms),
        filter_ms: round_ms(filter_ms),
        encode_ms: round_ms(encode_ms),
        peak_bytes: source.peak_bytes,
        nobody: NobodyFound {
            nobody_found: Vec::from_iter(source.found_nobody.then(|| job.typed_from.clone())),
        },
        first_frame_only: Vec::from_iter(lacks_frames.then(|| job.from.display().to_string())),
        hint: None,
    }))
}

/// The first frame of a video with the video's date and place, in a form that is read as any other picture.
async fn first_frame_as_png(video: PathBuf, format: &'static str, adds_place: bool) -> Result<Vec<u8>> {
    run_blocking(move || {
        let frame = video::first_frame(&video, format)?;
        let png = codec::encode_file(Media::Png, &frame, &film_origin(&video, adds_place).for_picture());
        png.map(|png| png.bytes).map_err(|error| error.failure())
    })
    .await?
}

/// Decodes, filters and writes a picture in the quickest way possible. Returns `None` if it was cancelled.
async fn filter_file(
    job: &Arc<Job>,
    decoder: &Decoder,
    bytes: Vec<u8>,
) -> Result<Option<(Written, SourceReport)>> {
    let decode_failed = |error: decoder::DecodeError| error.failure_of(job.from.display());
    let Some(decoding) = job.stop.run_until_cancelled(decoder.start_decoding(&bytes)).await else {
        return Ok(None);
    };
    let picture = match decoding.map_err(decode_failed)? {
        Decoding::Whole(picture) => picture,
        Decoding::InRows(rows) => {
            let probe = rows.probe.clone();
            let (outcome, decoder_peak) = in_rows::filter_arriving(job, rows).await?;
            match outcome {
                Outcome::Done(written) => {
                    // Both processes worked at the same time, so their memory adds up.
                    let peak_bytes = own_peak_bytes().zip(decoder_peak).map(|(own, decoder)| own + decoder);
                    // A recipe that looks for a person needs the whole picture, and never comes this way.
                    let source = SourceReport { probe, damaged: None, peak_bytes, found_nobody: false };
                    return Ok(Some((*written, source)));
                }
                Outcome::Stopped => return Ok(None),
                Outcome::NotPossible => {}
            }
            // The rows that came are gone, so the file is decoded again.
            let Some(picture) = job.stop.run_until_cancelled(decoder.decode(&bytes)).await else {
                return Ok(None);
            };
            picture.map_err(decode_failed)?
        }
    };
    drop(bytes);
    let job = job.clone();
    run_blocking(move || filter_decoded(&job, picture)).await?
}

/// Filters and writes a picture that was decoded whole. Returns `None` if it was cancelled.
fn filter_decoded(job: &Job, picture: Picture) -> Result<Option<(Written, SourceReport)>> {
    let written = match job.pool.install(|| in_rows::filter_whole(job, &picture))? {
        Outcome::Done(written) => Some(*written),
        Outcome::Stopped => None,
        Outcome::NotPossible => job.pool.install(|| filter_at_once(job, &picture))?,
    };
    let found_nobody =
        written.is_some() && job.pool.install(|| finds_nobody(&job.recipe, &picture.decoded.raster));

    // The pixels have moved from one process to the other, so the two did not have them at the same time.
    let peak_bytes = own_peak_bytes().max(picture.peak_bytes);
    let source = SourceReport {
        probe: picture.decoded.probe,
        damaged: picture.decoded.damaged,
        peak_bytes,
        found_nobody,
    };
    Ok(written.filter(|_| !job.stop.is_cancelled()).map(|written| (written, source)))
}

/// Filters a whole picture, and then encodes the whole result. Returns `None` if it was cancelled.
fn filter_at_once(job: &Job, picture: &Picture) -> Result<Option<Written>> {
    let source = &picture.decoded;
    let self_test = job.run_self_test(&source.probe)?;
    let filter_start = Instant::now();
    let mut meter = Meter::new(&job.ui);
    let mut on_progress = |progress| {
        meter.update(&filter_progress(progress));
        if job.stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    let result = match job.tile {
        Some(rows) => job.recipe.apply_in_bands(&source.raster, rows, &mut on_progress),
        None => job.recipe.apply(&source.raster, &mut on_progress),
    };
    drop(meter);
    let result = match result {
        Err(filters::FilterError::Cancelled) => return Ok(None),
        result => result.map_err(|error| error.failure())?,
    };
    let filter_ms = ms_since(filter_start);

    let encode_start = Instant::now();
    let metadata = source.metadata.after_recipe(&source.probe, &job.recipe);
    let (encoded, pixel_hash) =
        rayon::join(|| codec::encode_file(job.media, &result, &metadata), || result.pixel_hash());
    let codec::Encoded { bytes, encoder, .. } = encoded.map_err(|error| error.failure())?;
    self_test.check(encoder).map_err(|error| error.failure())?;
    let file = job.to.begin_with(&bytes).map_err(|error| write_failure(&job.to.path, &error))?;
    Ok(Some(Written {
        file,
        shape: result.shape(),
        pixel_hash,
        encoder,
        filter_ms,
        encode_ms: ms_since(encode_start),
    }))
}

/// The most memory that this process has had so far, if the system tells.
fn own_peak_bytes() -> Option<u64> {
    Memory::of_this_process().peak()
}
