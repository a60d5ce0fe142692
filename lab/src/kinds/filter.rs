//! The usual kind of work on a picture: one job applies a *recipe* (a chain of filters, such as `blur:2+sepia`) to the
//! whole picture.
//!
//! The service calls [`plan`] twice: first without outputs, to get the job, and then with the job's output, to get the
//! result. A worker calls [`run_job`].

use std::ops::ControlFlow;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use codec::Decoded;
use filters::Recipe;
use lab_client::Version;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{
    JobContext, JobPosition, Kind, NextStage, PictureResult, PictureTask, from_json, result_media, to_json,
};
use crate::error::{Result, explained, internal};
use crate::state::blocking;

pub const KIND: Kind<PictureTask, Box<PictureResult>> = Kind {
    name: "filter",
    stages: 1,
    can_do: |_| true,
    plan,
    run_job: |input, context| Box::pin(run_job(input, context)),
};

/// The input of the job.
#[derive(Serialize, Deserialize)]
struct JobInput {
    hash: String,
    recipe: String,
    /// Make the result as the album program does, as it is for an album.
    #[serde(default, rename = "version")]
    is_for_album: bool,
}

fn plan(task: &PictureTask, stage: i64, outputs: &[Value]) -> Result<NextStage<Box<PictureResult>>> {
    match outputs {
        [] => {
            let input = JobInput {
                hash: task.hash.clone(),
                recipe: task.recipe.clone(),
                is_for_album: task.is_for_album,
            };
            let only_job = JobPosition { stage, index: 0 };
            Ok(NextStage::Jobs(vec![task.new_job(KIND.name, only_job, task.memory, &input)]))
        }
        [result] => from_json(result).map(NextStage::Done),
        _ => Err(internal("a filter has one job")),
    }
}

async fn run_job(input: Value, context: JobContext) -> Result<Value> {
    let JobInput { hash, recipe, is_for_album } = from_json(&input)?;
    let recipe: Recipe = recipe.parse().map_err(|error| explained(&error))?;
    let file = context.load(&hash).await?;
    let picture = context.decoder.decode(&file).await.map_err(|error| explained(&error))?;
    drop(file);
    let make_result = if is_for_album { make_version } else { make_file };
    let (bytes, result) = blocking(move || make_result(&picture.decoded, &recipe)).await??;
    let hash = context.store(&bytes).await?;
    Ok(to_json(PictureResult { hash, ..result }))
}

fn damage_note(source: &Decoded) -> Option<String> {
    source.damaged.as_ref().map(|why| format!("the source is damaged: {why}"))
}

/// Applies the recipe and encodes the result. Returns the file and its description, whose `hash` is still empty.
fn make_file(source: &Decoded, recipe: &Recipe) -> Result<(Vec<u8>, PictureResult)> {
    let raster = recipe.apply(&source.raster, &mut |_| ControlFlow::Continue(()));
    let raster = raster.map_err(|error| explained(&error))?;
    let media = result_media(source.probe.media, &raster);
    let encoded = codec::encode_file(media, &raster, &source.metadata).map_err(|error| explained(&error))?;
    let result = PictureResult {
        hash: String::new(),
        size: encoded.bytes.len() as i64,
        media: media.mime().into(),
        width: raster.width,
        height: raster.height,
        note: damage_note(source),
        version: None,
    };
    Ok((encoded.bytes, result))
}

/// As [`make_file`], for an album, where a filtered picture is called a *version*. This also makes the preview, and what
/// other members of the album need to verify the result.
fn make_version(source: &Decoded, recipe: &Recipe) -> Result<(Vec<u8>, PictureResult)> {
    let newest_encoder = None;
    let never_cancel = &mut |_, _| ControlFlow::Continue(());
    let album_version = versions::make(codec::selftest::here(), source, recipe, newest_encoder, never_cancel)
        .map_err(|error| explained(&error))?;
    let (media, width, height) =
        (album_version.media.mime().to_owned(), album_version.width, album_version.height);
    let version = Version {
        pixels: store::hex(&album_version.pixels),
        pixel_engine: album_version.pixel_engine,
        encoder: album_version.encoder,
        media: media.clone(),
        width,
        height,
        taken: album_version.taken,
        preview: STANDARD.encode(album_version.preview),
    };
    let size = album_version.bytes.len() as i64;
    let result = PictureResult {
        hash: String::new(),
        size,
        media,
        width,
        height,
        note: damage_note(source),
        version: Some(version),
    };
    Ok((album_version.bytes, result))
}
