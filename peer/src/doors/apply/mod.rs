//! `calotype apply IN OUT RECIPE`: applies a recipe (a chain of filters, such as `sepia+blur:2`) to an image file, and writes the
//! result to another file. It needs neither an album nor a running peer.
//!
//! This file reads the arguments, listens for Ctrl-C, and completes the recipe. Then [`clip`] does the work if source and result
//! have several frames (a GIF, an animated WebP, a video), and [`still`] does it for all other pictures.

mod clip;
mod clip_source;
mod in_rows;
mod sizing;
mod still;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use codec::Media;
use filters::{Draft, Progress, Recipe, RecipeError};
use platform::disk::Destination;
use tokio_util::sync::CancellationToken;

use self::clip::ClipKind;
use super::image_file::{decode_file, media_for, read_file};
use super::interrupt::Interrupt;
use super::new_file::check_destination;
use super::{CANCELLED, Invocation, block_on, exit_code_of_output, run_blocking};
use cli::api;
use cli::api::{ApplyReport, Code, ExportPurpose, Failure, Reply, Result};
use cli::apply::{Apply, explain_missing_background, explain_missing_style};
use cli::paths;
use cli::ui::Ui;
use decoder::Decoder;
use decoder::explain::ExplainedError as _;

/// The hint if the name of the new file has none of these endings.
const ENDINGS_HINT: &str = "use a name that ends in .png, .jpg, .webp, .gif or .mp4";

/// What to do with which files.
struct Job {
    from: PathBuf,
    /// That path as it was typed.
    typed_from: String,
    purpose: ExportPurpose,
    to: Destination,
    /// The type of the new file, if it becomes a still picture.
    media: Media,
    recipe: Recipe,
    /// How many rows the filters work on at a time; `None` leaves the choice to them.
    tile: Option<u32>,
    pool: rayon::ThreadPool,
    ui: Ui,
    stop: CancellationToken,
}

pub(crate) fn run(invocation: &Invocation, flags: &Apply) -> Result<u8> {
    block_on(run_until_interrupt(invocation, flags, invocation.ui()))
}

async fn run_until_interrupt(invocation: &Invocation, flags: &Apply, ui: Ui) -> Result<u8> {
    let mut interrupt = Interrupt::listen()?;
    let stop = CancellationToken::new();
    let work = apply(invocation, flags, &stop);
    tokio::pin!(work);
    let applied = tokio::select! {
        applied = &mut work => applied?,
        () = interrupt.pressed() => {
            stop.cancel();
            // The work stops after the rows that it is filtering, and writes no file.
            work.await?
        }
    };
    let Some(mut report) = applied else { return Ok(CANCELLED) };

    if !ui.json
        && let Ok(draft) = filters::vocabulary::outline(&flags.recipe)
        && let Some(path) = draft.background_name()
    {
        report.recipe = api::with_background_name(&report.recipe, path);
    }

    report.hint = flags.hint_for(&report);
    Ok(exit_code_of_output(ui.print_reply(&Reply::new(report))))
}

/// Applies the recipe and writes the file. Returns `None` if it was cancelled.
async fn apply(
    invocation: &Invocation,
    flags: &Apply,
    stop: &CancellationToken,
) -> Result<Option<ApplyReport>> {
    let context = invocation.context(&invocation.flags);
    let from = paths::resolve_one_file(&flags.from, &context)?;
    let to = Destination::new(paths::make_absolute(&flags.to, &context), flags.force);
    let purpose =
        ExportPurpose::OwnPicture { strips_place: flags.strip_gps || context.settings.strip_gps.value };
    // With 0 threads, rayon chooses as many as the processor has.
    let pool = rayon::ThreadPoolBuilder::new().num_threads(flags.threads.unwrap_or(0) as usize);
    let pool = pool.build().map_err(|error| {
        Failure::new(Code::Internal, format!("cannot start threads: {error}"), "try fewer --threads")
    })?;
    let recipe = cli::apply::spell_recipe(&flags.recipe)?;
    cli::apply::refuse_looks(&recipe)?;
    let clip_kind = ClipKind::of(&to.path);
    let still_media = still_format(&from, &to.path, clip_kind)?;
    let decoder = Decoder::own();
    let recipe = Box::pin(sizing::fit_to_file(recipe, &from, &decoder, stop)).await?;
    let draft: Draft = recipe.parse().map_err(|error: RecipeError| error.failure())?;
    check_destination(&to)?;
    let Some(recipe) = complete_recipe(draft, &decoder, stop).await? else { return Ok(None) };
    // The default is never used: a GIF or an MP4, which have no still format, is written as a clip.
    let media = still_media.unwrap_or(Media::Webp);
    let (typed_from, ui, stop) = (flags.from.display().to_string(), invocation.ui(), stop.clone());
    let tile = flags.tile;
    let job = Arc::new(Job { from, typed_from, purpose, to, media, recipe, tile, pool, ui, stop });
    // A WebP can hold a still picture or a clip, so there the source decides.
    if let Some(kind) =
        clip_kind.filter(|kind| *kind != ClipKind::Webp || clip_source::may_be_clip(&job.from))
    {
        match clip::apply(job.clone(), kind).await? {
            clip::Outcome::Done(report) => return Ok(Some(*report)),
            clip::Outcome::Stopped => return Ok(None),
            clip::Outcome::StillPicture => {}
        }
    }
    still::apply(job, &decoder).await
}

/// The format of the new file if it becomes a still picture. `None` for a GIF or an MP4, which are always written as clips.
/// Fails if the name of the new file has an unknown ending, or asks for a clip although the source cannot be one.
fn still_format(from: &Path, to: &Path, clip_kind: Option<ClipKind>) -> Result<Option<Media>> {
    if !matches!(clip_kind, Some(ClipKind::Gif | ClipKind::Mp4)) {
        return media_for(to).map(Some).map_err(|failure| Failure { hint: ENDINGS_HINT.into(), ..failure });
    }
    if from.is_file() && !clip_source::may_be_clip(from) {
        let why = format!("cannot write {}: {} is not a clip", to.display(), from.display());
        return Err(Failure::new(Code::Usage, why, "use a name that ends in .png, .jpg or .webp"));
    }
    Ok(None)
}

/// Makes the final recipe of the typed one. A step such as `transfer:sunset.jpg` names another picture: that one is decoded, and
/// the final step has only what the filter takes from it. Returns `None` if it was cancelled.
async fn complete_recipe(
    mut draft: Draft,
    decoder: &Decoder,
    stop: &CancellationToken,
) -> Result<Option<Recipe>> {
    if let Some(path) = draft.background_name() {
        let file = read_file(decoder, Path::new(path), ExportPurpose::OWN_PICTURE).await;
        let file = file.map_err(|failure| explain_missing_background(failure, path))?;
        let Some(background) = stop.run_until_cancelled(decoder.decode(&file)).await else {
            return Ok(None);
        };
        let background = background.map_err(|error| error.failure_of(path))?;
        draft.set_background(blake3::hash(&file).into(), Some(background.decoded.raster));
    }
    let mut steps = Vec::new();
    for (feature, path) in draft.pictures() {
        let decoding = decode_file(decoder, Path::new(path));
        let Some(named_picture) = stop.run_until_cancelled(decoding).await else { return Ok(None) };
        let named_picture = named_picture.map_err(|error| explain_missing_style(error, feature, path));
        let raster = named_picture?.decoded.raster;
        let step = run_blocking(move || feature.step_from(&raster)).await?;
        steps.push(step.map_err(|error| error.failure_of(path))?);
    }
    let mut steps = steps.into_iter();
    // `complete` asks for one step for each picture, in the same order, so the error does not occur.
    let recipe = draft.complete(|_, _| steps.next().ok_or(RecipeError::Empty));
    recipe.map(Some).map_err(|error| error.failure())
}

/// Milliseconds since a moment, to three decimal places.
fn ms_since(start: Instant) -> f64 {
    round_ms(start.elapsed().as_secs_f64() * 1e3)
}

fn round_ms(ms: f64) -> f64 {
    (ms * 1e3).round() / 1e3
}

pub(super) fn filter_progress(progress: Progress) -> api::Progress {
    api::Progress::new("filtering", progress.done, progress.total, "rows")
}
