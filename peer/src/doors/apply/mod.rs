//! `calotype apply`: applies a recipe to an image file, and writes the result to another file. It needs neither an album nor a
//! node. The file is decoded in a child process. Most pictures go through [`in_rows`]; clips are done by [`clip`].

mod in_rows;

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use codec::{Media, Probe, SelfTest};
use filters::{Draft, Progress, Recipe, RecipeError, Shape};
use tokio_util::sync::CancellationToken;

use self::in_rows::Outcome;
use super::clip::{self, ClipKind};
use super::interrupt::Interrupt;
use super::new_file::NewFile;
use super::{CANCELLED, Invocation, block_on, exit_code_of_output};
use commands::api::{self, ApplyReport, Code, Failure, Reply, Result};
use commands::apply::{Apply, explain_missing_style};
use commands::paths;
use commands::ui::{Meter, Ui};
use decoder::child::Memory;
use decoder::explain::{self, ExplainedError as _};
use decoder::{Decoder, Decoding, Picture};

/// The hint if the name of the new file has none of these endings.
const ENDINGS_HINT: &str = "use a name that ends in .png, .jpg, .webp, .gif or .mp4";

/// What to do with which files.
struct Options<'a> {
    from: PathBuf,
    /// Whether the new file leaves out the location where the photo was taken.
    strip_gps: bool,
    to: PathBuf,
    recipe: &'a str,
    /// Height of a band in rows; `None` leaves the choice to the filters.
    tile: Option<u32>,
}

pub fn run(invocation: &Invocation, flags: &Apply) -> Result<u8> {
    block_on(run_until_interrupt(invocation, flags, invocation.ui()))
}

async fn run_until_interrupt(invocation: &Invocation, flags: &Apply, ui: Ui) -> Result<u8> {
    let context = invocation.context(&invocation.flags);
    let [from, to] = [&flags.from, &flags.to].map(|path| paths::make_absolute(path, &context));
    let options = Options { from, strip_gps: flags.strip_gps, to, recipe: &flags.recipe, tile: flags.tile };
    // With 0 threads, rayon chooses as many as the processor has.
    let pool = rayon::ThreadPoolBuilder::new().num_threads(flags.threads.unwrap_or(0) as usize);
    let pool = pool.build().map_err(|error| {
        Failure::new(Code::Internal, format!("cannot start threads: {error}"), "try fewer --threads")
    })?;
    let mut interrupt = Interrupt::listen()?;
    let stop = CancellationToken::new();
    let work = apply(&options, pool, ui, &stop);
    tokio::pin!(work);
    let report = tokio::select! {
        report = &mut work => report?,
        () = interrupt.pressed() => {
            stop.cancel();
            // The work stops after the current band of the picture and writes no file.
            work.await?
        }
    };
    Ok(report.map_or(CANCELLED, |report| exit_code_of_output(ui.print_reply(&Reply::Applied(report)))))
}

/// Applies the recipe and writes the file. Returns `None` if it was cancelled.
async fn apply(
    options: &Options<'_>,
    pool: rayon::ThreadPool,
    ui: Ui,
    stop: &CancellationToken,
) -> Result<Option<ApplyReport>> {
    let Options { from, to, strip_gps, recipe, tile } = options;
    let (strip_gps, tile) = (*strip_gps, *tile);
    let draft: Draft = recipe.parse().map_err(|error: RecipeError| error.failure())?;
    let clip_kind = ClipKind::of(to);
    let media = match clip_kind {
        Some(ClipKind::Gif | ClipKind::Mp4) => None,
        _ => Some(media_for(to).map_err(|failure| Failure { hint: ENDINGS_HINT.into(), ..failure })?),
    };
    // Released programs refused these names with the same code, whatever the source was.
    if media.is_none() && from.is_file() && !clip::may_be_clip(from) {
        let why = format!("cannot write {}: {} is not a clip", to.display(), from.display());
        return Err(Failure::new(Code::Usage, why, "use a name that ends in .png, .jpg or .webp"));
    }
    let decoder = Decoder::own();
    // A step such as `transfer:sunset.jpg` names another picture. Its final form has only what it takes from that one.
    let mut steps = Vec::new();
    for (feature, path) in draft.pictures() {
        let named_picture = tokio::select! {
            picture = decode_file(&decoder, Path::new(path)) => picture,
            () = stop.cancelled() => return Ok(None),
        };
        let named_picture = named_picture.map_err(|error| explain_missing_style(error, feature, path));
        let raster = named_picture?.decoded.raster;
        let step = run_blocking(move || feature.step_from(&raster)).await?;
        steps.push(step.map_err(|error| error.failure_of(path))?);
    }
    let mut steps = steps.into_iter();
    // There is one step for each picture, in the same order.
    let recipe = draft.complete(|_, _| steps.next().ok_or(RecipeError::Empty));
    let recipe = recipe.map_err(|error| error.failure())?;
    let pool = Arc::new(pool);
    // A WebP can hold a still picture or a clip, so there the source decides.
    if let Some(kind) = clip_kind.filter(|kind| *kind != ClipKind::Webp || clip::may_be_clip(from)) {
        let (from, to, recipe) = (from.clone(), to.clone(), recipe.clone());
        let options = clip::ClipOptions { from, strip_gps, to, kind, recipe, pool: pool.clone(), tile };
        match clip::apply(options, ui, stop).await? {
            clip::Outcome::Done(report) => return Ok(Some(*report)),
            clip::Outcome::Stopped => return Ok(None),
            clip::Outcome::StillPicture => {}
        }
    }
    // Without one the new file is a GIF or a video, and such a clip is done by now.
    let media = media.unwrap_or(Media::Webp);
    let Some(read) = stop.run_until_cancelled(read_file(&decoder, from, strip_gps)).await else {
        return Ok(None);
    };
    let (bytes, location_unsure) = read?;
    let (from, to, stop) = (from.clone(), to.clone(), stop.clone());
    let job = Arc::new(Job { from, to, media, recipe, tile, pool, ui, stop });
    let start = Instant::now();
    let Some((written, source)) = filter_file(&job, &decoder, bytes).await? else { return Ok(None) };
    let Written { file, shape, pixel_hash, encoder, filter_ms, encode_ms } = written;
    let decode_ms = ms_since(start) - filter_ms - encode_ms;
    Ok(Some(ApplyReport {
        path: job.to.display().to_string(),
        size: run_blocking(move || file.finish()).await??,
        recipe: job.recipe.to_string(),
        width: shape.width,
        height: shape.height,
        frames: None,
        length_ms: None,
        megapixels: f64::from(source.probe.width) * f64::from(source.probe.height) / 1e6,
        pixel_hash: blake3::Hash::from_bytes(pixel_hash).to_hex().to_string(),
        pixel_engine: codec::pixel_engine(source.probe.media),
        encoder: encoder.to_owned(),
        damaged: source.damaged,
        location_unsure,
        decode_ms: round_ms(decode_ms),
        filter_ms: round_ms(filter_ms),
        encode_ms: round_ms(encode_ms),
        peak_bytes: source.peak_bytes,
    }))
}

/// What is to be made of a still picture.
struct Job {
    from: PathBuf,
    to: PathBuf,
    /// The type of the new file.
    media: Media,
    recipe: Recipe,
    /// See [`Options::tile`].
    tile: Option<u32>,
    pool: Arc<rayon::ThreadPool>,
    ui: Ui,
    stop: CancellationToken,
}

impl Job {
    /// Tries the decoder, the filters and the encoder that are used here, since a wrong result should not be written. The caller checks
    /// the encoder, once it knows its id.
    fn run_self_test(&self, source: &Probe) -> Result<SelfTest> {
        let self_test = SelfTest::of(&self.recipe, &[source.media, self.media]);
        self_test
            .check_recipe(&codec::pixel_engine(source.media), &self.recipe)
            .map_err(|error| error.failure())?;
        Ok(self_test)
    }
}

/// The new file, which does not have its name yet, and what is in it.
struct Written {
    file: NewFile,
    shape: Shape,
    pixel_hash: [u8; 32],
    encoder: &'static str,
    filter_ms: f64,
    encode_ms: f64,
}

/// What the report says of the source and of decoding it.
struct SourceReport {
    probe: Probe,
    damaged: Option<String>,
    peak_bytes: Option<u64>,
}

/// Decodes, filters and writes a picture: row by row as far as that is possible. Returns `None` if it was cancelled.
async fn filter_file(
    job: &Arc<Job>,
    decoder: &Decoder,
    bytes: Vec<u8>,
) -> Result<Option<(Written, SourceReport)>> {
    let decode_failed = |error: decoder::DecodeError| error.failure_of(job.from.display());
    let own_peak = || Memory::of_this_process().peak();
    let Some(decoding) = job.stop.run_until_cancelled(decoder.start_decoding(&bytes)).await else {
        return Ok(None);
    };
    let picture = match decoding.map_err(decode_failed)? {
        Decoding::Whole(picture) => picture,
        Decoding::InRows(rows) => {
            let probe = rows.probe.clone();
            match in_rows::filter_arriving(job, rows).await? {
                (Outcome::Done(written), decoder_peak) => {
                    let peak_bytes = own_peak().zip(decoder_peak).map(|(own, decoder)| own + decoder);
                    return Ok(Some((*written, SourceReport { probe, damaged: None, peak_bytes })));
                }
                (Outcome::Stopped, _) => return Ok(None),
                (Outcome::NotPossible, _) => match job.stop.run_until_cancelled(decoder.decode(&bytes)).await
                {
                    Some(picture) => picture.map_err(decode_failed)?,
                    None => return Ok(None),
                },
            }
        }
    };
    drop(bytes);
    let job = job.clone();
    run_blocking(move || {
        let written = match job.pool.install(|| in_rows::filter_whole(&job, &picture))? {
            Outcome::Done(written) => Some(*written),
            Outcome::Stopped => None,
            Outcome::NotPossible => job.pool.install(|| filter_at_once(&job, &picture))?,
        };
        // The pixels have moved from one process to the other, so the two did not have them at the same time.
        let peak_bytes = own_peak().max(picture.peak_bytes);
        let source =
            SourceReport { probe: picture.decoded.probe, damaged: picture.decoded.damaged, peak_bytes };
        Ok(written.filter(|_| !job.stop.is_cancelled()).map(|written| (written, source)))
    })
    .await?
}

async fn decode_file(decoder: &Decoder, from: &Path) -> Result<Picture> {
    let strip_gps = false;
    let (bytes, _) = read_file(decoder, from, strip_gps).await?;
    decoder.decode(&bytes).await.map_err(|error| error.failure_of(from.display()))
}

/// Reads a file, and removes the location if `strip_gps`. Also returns the names of the parts that may still tell the location.
pub(super) async fn read_file(
    decoder: &Decoder,
    from: &Path,
    strip_gps: bool,
) -> Result<(Vec<u8>, Vec<String>)> {
    let (path, bytes_max) = (from.to_path_buf(), decoder.limits().codec.file_bytes_max);
    let with_path =
        |failure: Failure| Failure { message: format!("{}: {failure}", from.display()), ..failure };
    let bytes = run_blocking(move || explain::read_file(&path, bytes_max)).await?.map_err(with_path)?;
    if strip_gps {
        let limits = decoder.limits().codec;
        let found =
            codec::strip_location(&bytes, &limits).map_err(|error| error.failure_of(from.display()))?;
        Ok((found.bytes.unwrap_or(bytes), [found.unread, found.texts].concat()))
    } else {
        Ok((bytes, Vec::new()))
    }
}

/// Runs slow work on a thread of its own, so that it does not hold up the async runtime.
pub(super) async fn run_blocking<T: Send + 'static>(work: impl FnOnce() -> T + Send + 'static) -> Result<T> {
    // This happens only if the work has panicked.
    let failure = |_| Failure::new(Code::Internal, "the work failed", "please report this");
    tokio::task::spawn_blocking(work).await.map_err(failure)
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
    let (encoded, pixel_hash) =
        rayon::join(|| codec::encode_file(job.media, &result, &source.metadata), || result.pixel_hash());
    let codec::Encoded { bytes, encoder, .. } = encoded.map_err(|error| error.failure())?;
    self_test.check(encoder).map_err(|error| error.failure())?;
    let file = NewFile::with_bytes(&job.to, &bytes)?;
    Ok(Some(Written {
        file,
        shape: result.shape(),
        pixel_hash,
        encoder,
        filter_ms,
        encode_ms: ms_since(encode_start),
    }))
}

/// Milliseconds since a moment, to three decimal places.
pub(super) fn ms_since(start: Instant) -> f64 {
    round_ms(start.elapsed().as_secs_f64() * 1e3)
}

fn round_ms(ms: f64) -> f64 {
    (ms * 1e3).round() / 1e3
}

pub(super) fn filter_progress(progress: Progress) -> api::Progress {
    api::Progress::new("filtering", progress.done, progress.total, "rows")
}

/// The image format for the ending of a file's name.
pub(super) fn media_for(to: &Path) -> Result<Media> {
    let ending = to.extension().and_then(|ending| ending.to_str());
    match ending.map(str::to_ascii_lowercase).as_deref() {
        Some("png") => Ok(Media::Png),
        Some("jpg" | "jpeg") => Ok(Media::Jpeg),
        Some("webp") => Ok(Media::Webp),
        _ => {
            let message = format!("cannot write {}: unknown file type", to.display());
            Err(Failure::new(Code::Usage, message, "use a name that ends in .png, .jpg or .webp"))
        }
    }
}
