//! The usual kind of work on a picture: one job applies a *recipe* (a chain of filters, such as `blur:2+sepia`) to the
//! whole picture, or to each frame of a *clip* (an animated GIF or WebP) that is for an album or a preview. Other clips are shared
//! among workers (`frames`).
//!
//! The service calls [`plan`] twice: first without outputs, to get the job, and then with the job's output, to get the
//! result. A worker calls [`run_job`].

use std::ops::ControlFlow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use codec::clip::{GifWriter, WebpWriter};
use codec::{ClipWriter, Decoded, Media};
use deflicker::SteadyFrames;
use filters::{ClipFilter, Recipe};
use lab_client::Version;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio_util::sync::CancellationToken;
use versions::VersionError;
use versions::clip::{BoundedFile, Frames as _, OpenedClip};
use versions::finishing::{LastTouches, SourceFacts};
use versions::person_search::finds_nobody;

use super::{
    JobContext, Kind, NextStage, PictureResult, PictureTask, frames, from_json, result_media, to_json,
};
use crate::error::{Result, explained, internal};
use crate::state::blocking;

const NOBODY_NOTE: &str =
    "nobody was found, or only somebody very small: nearly all was treated as background";

pub(crate) const KIND: Kind<PictureTask, Box<PictureResult>> = Kind {
    name: "filter",
    stages: 1,
    can_do: |_| true,
    plan,
    run_job: |input, context| Box::pin(run_job(input, context)),
};

/// The input of the job.
#[derive(Serialize, Deserialize)]
pub(super) struct JobInput {
    pub hash: String,
    pub recipe: String,
    /// Make the result as the album program does, as it is for an album.
    #[serde(default, rename = "version")]
    pub is_for_album: bool,
    /// If it is a clip, only cut it into pieces.
    #[serde(default, rename = "cut")]
    pub cuts_clip: bool,
}

fn plan(task: &PictureTask, stage: i64, outputs: &[Value]) -> Result<NextStage<Box<PictureResult>>> {
    match outputs {
        [] => {
            let input = JobInput {
                hash: task.hash.clone(),
                recipe: task.recipe.clone(),
                is_for_album: task.is_for_album,
                cuts_clip: false,
            };

            Ok(NextStage::Jobs(vec![task.new_job(KIND.name, stage, 0, task.memory, &input)]))
        }
        [result] => from_json(result).map(NextStage::Done),
        _ => Err(internal("a filter has one job")),
    }
}

async fn run_job(input: Value, context: JobContext) -> Result<Value> {
    let JobInput { hash, recipe, is_for_album, cuts_clip } = from_json(&input)?;
    let recipe = context.load_recipe(&recipe).await?;
    let file = context.load(&hash).await?;
    let picture = context.decoder.decode(&file).await.map_err(|error| explained(&error))?;
    let (media, has_more_frames) = (picture.decoded.probe.media, picture.decoded.probe.frames_ignored);
    let facts = SourceFacts::of_bytes(&file);
    let make_result = move |source: &Decoded, recipe: &Recipe| match is_for_album {
        true => make_version(source, recipe),
        false => make_file(source, facts, recipe),
    };

    let result = if has_more_frames && versions::clip::may_be_clip(&file) {
        drop(picture);
        let stop = CancellationToken::new();
        let _stop_on_drop = stop.clone().drop_guard();
        let stop_reading = stop.clone();
        let clip =
            versions::clip::open(&context.decoder, &file, async move || stop_reading.cancelled().await);
        match clip.await.map_err(|error| explained(&error))? {
            Some(clip) if cuts_clip => return frames::cut_clip(clip, media, recipe, &context).await,
            Some(clip) => filter_clip(clip, media, recipe, is_for_album, stop).await?,
            None => {
                // It says that it is animated, and has one frame.
                let mut picture = context.decoder.decode(&file).await.map_err(|error| explained(&error))?;
                picture.decoded.probe.frames_ignored = false;
                blocking(move || make_result(&picture.decoded, &recipe)).await??
            }
        }
    } else {
        drop(file);
        blocking(move || make_result(&picture.decoded, &recipe)).await??
    };
    context.store_result(result).await
}

/// A file, and its description, whose `hash` is still empty.
pub(super) type ResultFile = (Vec<u8>, PictureResult);

pub(super) fn result_file(
    bytes: Vec<u8>,
    media: Media,
    (width, height): (u32, u32),
    note: Option<String>,
) -> ResultFile {
    let (size, media) = (bytes.len() as i64, media.mime().into());
    (bytes, PictureResult { hash: String::new(), size, media, width, height, note, version: None })
}

impl JobContext {
    /// Stores the file of a result, and returns its description as the output of a task's last job.
    pub(super) async fn store_result(&self, (bytes, result): ResultFile) -> Result<Value> {
        Ok(to_json(PictureResult { hash: self.store(&bytes).await?, ..result }))
    }
}

pub(super) fn damage_note(why: &str) -> String {
    format!("the source is damaged: {why}")
}

/// What the user should know about the result of a still picture.
pub(super) fn still_note(source: &Decoded) -> Option<String> {
    let only_first = "the source has several frames or pages; only the first was filtered";
    let only_first = source.probe.frames_ignored.then(|| only_first.to_owned());
    join_notes([source.damaged.as_deref().map(damage_note), only_first])
}

/// Makes one note of those that there are, so that none of them hides another.
pub(super) fn join_notes(notes: [Option<String>; 2]) -> Option<String> {
    notes.into_iter().flatten().reduce(|first, second| format!("{first}; {second}"))
}

/// Applies the recipe and encodes and finishes the result.
fn make_file(source: &Decoded, facts: SourceFacts, recipe: &Recipe) -> Result<ResultFile> {
    let raster = recipe.apply(&source.raster, &mut |_| ControlFlow::Continue(()));
    let raster = raster.map_err(|error| explained(&error))?;
    let media = result_media(source.probe.media, &raster);
    let metadata = source.metadata.after_recipe(&source.probe, recipe);
    let encoded = codec::encode_file(media, &raster, &metadata).map_err(|error| explained(&error))?;
    let size = (raster.width, raster.height);
    drop(raster);
    let bytes = LastTouches::after_recipe(facts, &source.probe, recipe).give_to(encoded.bytes);

    let nobody_note = finds_nobody(recipe, &source.raster).then(|| NOBODY_NOTE.to_owned());
    let note = join_notes([still_note(source), nobody_note]);
    Ok(result_file(bytes, media, size, note))
}

/// As [`make_file`], for an album, where a filtered picture is called a *version*.
fn make_version(source: &Decoded, recipe: &Recipe) -> Result<ResultFile> {
    let newest_encoder = None;
    let never_cancel = &mut |_, _| ControlFlow::Continue(());
    let album_version = versions::make(codec::selftest::here(), source, recipe, newest_encoder, never_cancel)
        .map_err(|error| explained(&error))?;
    Ok(version_file(album_version, still_note(source)))
}

/// The result for an album: with the preview, and what other members of the album need to verify it.
fn version_file(album_version: versions::Version, note: Option<String>) -> ResultFile {
    let (media, width, height) = (album_version.media, album_version.width, album_version.height);
    let version = Version {
        pixels: store::hex(&album_version.pixels),
        pixel_engine: album_version.pixel_engine,
        encoder: album_version.encoder,
        media: media.mime().into(),
        width,
        height,
        taken: album_version.taken,
        preview: STANDARD.encode(album_version.preview),
    };
    let (bytes, result) = result_file(album_version.bytes, media, (width, height), note);
    (bytes, PictureResult { version: Some(version), ..result })
}

/// Filters all frames of a GIF or WebP. That can take minutes, so `stop` ends it.
async fn filter_clip(
    clip: OpenedClip,
    media: Media,
    recipe: Recipe,
    is_for_album: bool,
    stop: CancellationToken,
) -> Result<ResultFile> {
    let go_on = move || if stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) };
    let made = blocking(move || match is_for_album {
        true => make_clip_version(clip, &recipe, go_on),
        false => make_clip_file(clip, media, recipe, go_on),
    });
    made.await?.map_err(|error| explained(&error))
}

/// A GIF stays a GIF, and a WebP a WebP.
fn make_clip_file(
    clip: OpenedClip,
    media: Media,
    recipe: Recipe,
    go_on: impl Fn() -> ControlFlow<()>,
) -> Result<ResultFile, VersionError> {
    let OpenedClip { info, metadata, mut frames, .. } = clip;
    let mut file = BoundedFile::default();
    let mut writer: Box<dyn ClipWriter> = match media {
        Media::Gif => Box::new(GifWriter::new(&mut file, info.plays)),
        _ => Box::new(WebpWriter::new(&mut file, info.plays, metadata)),
    };
    let mut frames = SteadyFrames::new(&mut *frames, &recipe);
    let mut filter = ClipFilter::new(recipe);
    let filtered = versions::clip::filter_clip(&mut frames, &mut filter, &mut *writer, &mut |_, _| go_on())?;
    writer.finish()?;
    drop(writer);
    let note = frames.damaged().as_deref().map(damage_note);
    Ok(result_file(file.into_bytes(), media, (filtered.width, filtered.height), note))
}

fn make_clip_version(
    clip: OpenedClip,
    recipe: &Recipe,
    go_on: impl Fn() -> ControlFlow<()>,
) -> Result<ResultFile, VersionError> {
    let version = versions::clip::make(codec::selftest::here(), clip, recipe, &mut |_, _| go_on())?;
    let note = version.damaged.then(|| damage_note("frames are missing"));
    Ok(version_file(version, note))
}
