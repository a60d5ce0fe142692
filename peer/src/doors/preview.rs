//! `preview`: shows what a recipe (a chain of filters) would make of an album's image, and adds nothing to the album.
//!
//! The caller has asked the node, the running peer, where the image's file is ([`ShownImage`]). This process then decodes and
//! filters it, and either writes the result to a file or returns a drawing of it for the terminal.

use std::ops::ControlFlow;

use codec::Media;
use filters::{Raster, Recipe};
use platform::disk::Destination;
use tokio_util::sync::CancellationToken;

use super::apply::filter_progress;
use super::image_file::media_for;
use super::new_file::{check_destination, write_failure};
use super::run_blocking;
use cli::NobodyFound;
use cli::api::{PreviewReport, Reply, Result, ShownImage};
use cli::apply::finds_nobody;
use cli::turned;
use cli::ui::{Meter, Ui, picture};
use decoder::explain::ExplainedError as _;
use decoder::{self, Decoder};
use versions::finishing::{LastTouches, SourceFacts};

/// A report, and a drawing for the terminal if there is one.
pub(crate) type ReportWithDrawing<T> = Result<(T, Option<String>)>;

/// Where and how a preview is shown.
#[derive(Clone)]
pub(crate) struct PreviewOptions {
    /// The file to write in full size. Without one the picture is drawn on the terminal.
    pub out: Option<Destination>,
    /// Columns of the drawing.
    pub width: Option<u16>,
    /// Whether to draw the source beside the result.
    pub beside: bool,
    /// The recipe as it was typed, for the hints.
    pub typed_recipe: Option<String>,
}

/// Filters a picture, and draws or writes the result. Errors: the bytes cannot be decoded; the recipe does not fit them; the file
/// cannot be written; or `usage` with the message `cancelled`, if `stop` was cancelled.
pub(crate) async fn preview(
    shown: ShownImage,
    recipe: Recipe,
    options: PreviewOptions,
    ui: Ui,
    stop: CancellationToken,
) -> ReportWithDrawing<Reply> {
    let media = options.out.as_ref().map(|out| media_for(&out.path)).transpose()?;
    options.out.iter().try_for_each(check_destination)?;
    let picture_in_memory = None;
    let source = picture::decode_file(&shown.image, &Decoder::own(), picture_in_memory).await?;
    run_blocking(move || filter_for_preview(&shown, source, &recipe, &options, media, &ui, &stop)).await?
}

/// The part of [`preview`] after decoding. `media` is the format of the file to write, if there is one.
fn filter_for_preview(
    shown: &ShownImage,
    source: decoder::Picture,
    recipe: &Recipe,
    options: &PreviewOptions,
    media: Option<Media>,
    ui: &Ui,
    stop: &CancellationToken,
) -> ReportWithDrawing<Reply> {
    let source = source.decoded;
    let mut meter = Meter::new(ui);
    let result = recipe.apply(&source.raster, &mut |progress| {
        meter.update(&filter_progress(progress));
        if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });
    drop(meter);
    // As for the version that `filter` adds: the recipe works on the file, and what comes out is turned.
    let filtered = result.map_err(|error| error.failure())?;
    let raster = turned(&filtered, shown.image.turn)?;

    // In a clip somebody may come in after the first frame.
    let found_nobody = !source.probe.frames_ignored && finds_nobody(recipe, &source.raster);
    let nobody_found = Vec::from_iter(found_nobody.then(|| shown.image.name.clone()));

    let lacks_frames = source.probe.frames_ignored && options.out.is_some();

    let mut report = PreviewReport {
        album: shown.album.clone(),
        source: shown.image.name.clone(),
        recipe: recipe.to_string(),
        typed_recipe: options.typed_recipe.clone().filter(|_| shown.image.turn != 0),
        width: raster.width,
        height: raster.height,
        // The node gives the image's small preview where that is enough for a drawing.
        small: shown.image.preview,
        path: None,
        size: None,
        damaged: source.damaged,
        nobody: NobodyFound { nobody_found },
        first_frame_only: Vec::from_iter(lacks_frames.then(|| shown.image.name.clone())),
    };
    if let (Some(out), Some(media)) = (&options.out, media) {
        let mut metadata = source.metadata.after_recipe(&source.probe, recipe).into_owned();
        if shown.image.turn != 0 {
            metadata = metadata.without_face_boxes();
        }
        let encoded = codec::encode_file(media, &raster, &metadata).map_err(|e| e.failure())?;
        let facts = std::fs::File::open(&shown.image.path).map(SourceFacts::read).unwrap_or_default();
        let bytes = LastTouches::after_recipe(facts, &source.probe, recipe).give_to(encoded.bytes);
        out.write(&bytes).map_err(|error| write_failure(&out.path, &error))?;
        report.path = Some(out.path.display().to_string());
        report.size = Some(bytes.len() as u64);
        return Ok((Reply::new(report), None));
    }
    if ui.json {
        return Ok((Reply::new(report), None));
    }
    let icc = source.metadata.icc.as_deref();
    let mut pictures = vec![for_display(&raster, icc)?];
    if options.beside {
        pictures.push(for_display(turned(&source.raster, shown.image.turn)?.as_ref(), icc)?);
    }
    // The drawing leaves room below it for the report, which is one line, and for a line that names the next command.
    let lines_below = 2;
    Ok((Reply::new(report), Some(picture::draw_rasters(&pictures, options.width, lines_below, ui))))
}

/// A picture as it is drawn: 8 bits each for the red, green and blue of sRGB, and white behind transparency. `icc` is its colour
/// profile.
pub(crate) fn for_display(raster: &Raster, icc: Option<&[u8]>) -> Result<Raster> {
    let shown = codec::shown(raster).map_err(|error| error.failure())?;
    Ok(terminal_images::to_srgb(shown, icc))
}
