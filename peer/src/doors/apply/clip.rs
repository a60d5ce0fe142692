//! `calotype apply` for clips: applies a recipe to each frame of a GIF, a WebP or a video, and writes a new clip.
//!
//! [`apply`] opens the source (`clip_source.rs`). On a blocking thread, [`filter`] then runs a self-test, opens a writer for the new
//! file, and passes the frames one by one through the filters into it. The new file gets its name only when it is complete.

use std::io::BufWriter;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use codec::clip::{GifWriter, WebpWriter};
use codec::{ClipWriter, Media};
use filters::{ClipFilter, FilterError, Recipe};
use versions::VersionError;

use super::clip_source::{Source, film_origin, open_source};
use super::{Job, ms_since};
use crate::doors::new_file::{finish_file, write_failure};
use crate::doors::run_blocking;
use cli::api::{ApplyReport, Progress, Result};
use cli::ui::Meter;
use decoder::child::Memory;
use decoder::explain::ExplainedError as _;

/// A file type that can hold more than one frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ClipKind {
    Gif,
    Webp,
    Mp4,
}

impl ClipKind {
    /// The file type for the ending of a file's name; `None` for other endings.
    pub(crate) fn of(path: &Path) -> Option<ClipKind> {
        match path.extension()?.to_str()?.to_ascii_lowercase().as_str() {
            "gif" => Some(ClipKind::Gif),
            "webp" => Some(ClipKind::Webp),
            "mp4" => Some(ClipKind::Mp4),
            _ => None,
        }
    }

    /// The name of the encoder that writes this type.
    fn encoder(self) -> &'static str {
        match self {
            ClipKind::Gif => codec::clip::ENCODER_GIF,
            ClipKind::Webp => codec::clip::ENCODER_CLIP,
            ClipKind::Mp4 => "ffmpeg",
        }
    }
}

/// How [`apply`] ended.
pub(crate) enum Outcome {
    Done(Box<ApplyReport>),
    Stopped,
    /// Nothing was written: the source is a still picture and the new file a WebP, so the caller filters it as a picture.
    StillPicture,
}

/// Filters a clip and writes the new one.
pub(super) async fn apply(job: Arc<Job>, kind: ClipKind) -> Result<Outcome> {
    let start = Instant::now();
    let opening = open_source(&job.from, job.purpose, &job.stop);
    let Some(source) = job.stop.run_until_cancelled(opening).await else { return Ok(Outcome::Stopped) };
    let source = source?;
    // A video whose length is not known says that it has one frame, but it is no still picture.
    let is_video = source.media.is_none();
    if kind == ClipKind::Webp && source.info.frames == 1 && !is_video {
        return Ok(Outcome::StillPicture);
    }
    let decode_ms = ms_since(start);
    run_blocking(move || filter(&job, kind, source, decode_ms)).await?
}

/// Filters all frames and writes the file. `decode_ms` is how long it took to open the source, for the report.
fn filter(job: &Job, kind: ClipKind, source: Source, decode_ms: f64) -> Result<Outcome> {
    let Job { from, to, recipe, stop, .. } = job;
    let Source { mut frames, info, metadata, engine, media, sound } = source;
    let is_video = media.is_none();
    let origin = is_video.then(|| film_origin(from, job.purpose.keeps_place()));
    let self_test = run_self_test(recipe, &engine, media, kind)?;
    // This temporary file is deleted if the function returns before `finish`.
    let file = to.begin().map_err(|error| write_failure(&to.path, &error))?;
    let buffered_file =
        || file.as_file().try_clone().map(BufWriter::new).map_err(|e| write_failure(&to.path, &e));
    let mut writer: Box<dyn ClipWriter + Send> = match kind {
        ClipKind::Gif => Box::new(GifWriter::new(buffered_file()?, info.plays)),
        ClipKind::Webp => {
            let metadata = origin.map_or(metadata, |origin| origin.for_picture());
            Box::new(WebpWriter::new(buffered_file()?, info.plays, metadata))
        }
        ClipKind::Mp4 => {
            Box::new(video::VideoWriter::with_origin(file.temp.path(), sound, &origin.unwrap_or_default())?)
        }
    };
    if kind == ClipKind::Webp {
        // Of the three encoders, the self-test covers only this one.
        self_test.check(kind.encoder()).map_err(|error| error.failure())?;
    }

    let filter_start = Instant::now();
    let mut clip_filter = match job.tile {
        Some(rows) => ClipFilter::in_bands(recipe.clone(), rows),
        None => ClipFilter::new(recipe.clone()),
    };
    let mut meter = Meter::new(&job.ui);
    meter.update(&frame_progress(0, info.frames));
    let mut on_progress = |frames_done, progress_in_frame: Option<filters::Progress>| {
        match progress_in_frame {
            // A single frame can take long; meanwhile the progress line goes on counting the time.
            Some(_) => meter.tick(),
            None => meter.update(&frame_progress(frames_done, info.frames)),
        }
        if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    };
    let result = job.pool.install(|| {
        deflicker::write_filtered(&mut *frames, recipe, &mut clip_filter, &mut *writer, &mut on_progress)
    });
    drop(meter);
    let clip = match result {
        _ if stop.is_cancelled() => return Ok(Outcome::Stopped),
        Err(VersionError::Filter(FilterError::Cancelled)) => return Ok(Outcome::Stopped),
        Err(VersionError::WriteClip(codec::ClipError::Io(error))) => {
            return Err(write_failure(&to.path, &error));
        }
        result => result.map_err(|error| error.failure_of(from.display()))?,
    };
    let written_frames = clip.frames - writer.dropped_frames();
    drop(writer);
    let size = finish_file(file)?;
    Ok(Outcome::Done(Box::new(ApplyReport {
        path: to.path.display().to_string(),
        size,
        recipe: recipe.to_string(),
        width: clip.width,
        height: clip.height,
        frames: Some(written_frames),
        length_ms: Some(clip.length_ms),
        megapixels: clip.source_pixels as f64 / 1e6,
        pixel_hash: blake3::Hash::from_bytes(clip.pixels).to_hex().to_string(),
        pixel_engine: engine,
        encoder: kind.encoder().to_owned(),
        damaged: frames.damaged(),
        location_unsure: Vec::new(),
        decode_ms,
        // The frames are encoded meanwhile, so this has the time for that too.
        filter_ms: ms_since(filter_start),
        encode_ms: 0.0,
        peak_bytes: Memory::of_this_process().peak(),
        nobody: Default::default(),
        first_frame_only: Vec::new(),
        hint: None,
    })))
}

/// Tries the decoder of `media`, the filters and, for a WebP, the encoder on known pictures, so that a machine that computes
/// wrongly writes no file. Fails if the decoder or a filter is wrong; the caller asks the result about the encoder.
fn run_self_test(
    recipe: &Recipe,
    engine: &str,
    media: Option<Media>,
    kind: ClipKind,
) -> Result<codec::SelfTest> {
    let written_media = (kind == ClipKind::Webp).then_some(Media::Webp);
    let tested_media: Vec<Media> = media.into_iter().chain(written_media).collect();
    let self_test = codec::SelfTest::of(recipe, &tested_media);
    self_test.check_recipe(engine, recipe).map_err(|error| error.failure())?;
    Ok(self_test)
}

/// `total` is what the file's header says. There may be more frames.
fn frame_progress(done: u64, total: u64) -> Progress {
    Progress::new("filtering", done, total.max(done), "frames")
}
