//! The kind of work that a program of a worker's owner does (`worker::algorithms`): one job, for a worker that offers it.

use codec::{Media, Metadata};
use lab_client::AlgorithmCall;
use messages::Code;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use versions::finishing::{LastTouches, SourceFacts};

use super::filter::{join_notes, result_file, still_note};
use super::{JobContext, Kind, NextStage, PictureResult, PictureTask, from_json, result_media};
use crate::error::{self, Result, explained};
use crate::state::blocking;

pub(crate) const KIND: Kind<PictureTask, Box<PictureResult>> = Kind {
    name: "algorithm",
    stages: 1,
    can_do: |task| AlgorithmCall::is_in(&task.recipe),
    plan,
    run_job: |input, context| Box::pin(run_job(input, context)),
};

#[derive(Serialize, Deserialize)]
struct JobInput {
    hash: String,
    recipe: String,
    /// Whether the result gets its last touches. An album gives those to its versions when they leave it.
    #[serde(default)]
    finishes: bool,
}

fn plan(task: &PictureTask, stage: i64, outputs: &[Value]) -> Result<NextStage<Box<PictureResult>>> {
    if let [result] = outputs {
        return from_json(result).map(NextStage::Done);
    }
    let input =
        JobInput { hash: task.hash.clone(), recipe: task.recipe.clone(), finishes: !task.is_for_album };
    Ok(NextStage::Jobs(vec![task.new_job(KIND.name, stage, 0, task.memory, &input)]))
}

/// The program gets only pixels, never the user's file. What it writes is decoded as carefully as an upload.
async fn run_job(input: Value, context: JobContext) -> Result<Value> {
    let JobInput { hash, recipe, finishes } = from_json(&input)?;
    let call = AlgorithmCall::parse(&recipe)?;
    let file = context.load(&hash).await?;
    let picture = context.decoder.decode(&file).await.map_err(|error| explained(&error))?;
    let source = &picture.decoded;
    let touches = match finishes {
        true => LastTouches::like_source(SourceFacts::of_bytes(&file), &source.probe),
        false => LastTouches::default(),
    };
    drop(file);

    let (media, metadata, note) = (source.probe.media, source.metadata.clone(), still_note(source));
    let png = blocking(move || codec::encode_file(Media::Png, &picture.decoded.raster, &Metadata::default()));
    let png = png.await?.map_err(|error| explained(&error))?.bytes;
    let written = context.algorithms.run(&call, &png, context.program_time_limit).await?;
    drop(png);
    let no_picture =
        |why: String| error::new(Code::Damaged, format!("{} wrote no whole picture: {why}", call.name), "");
    let made = context.decoder.decode(&written).await.map_err(|error| no_picture(error.to_string()))?;
    if let Some(why) = &made.decoded.damaged {
        return Err(no_picture(why.clone()));
    }

    let has_written_clip = made.decoded.probe.frames_ignored;
    let clip_note = has_written_clip
        .then(|| format!("{} wrote several frames or pages; only the first was kept", call.name));
    let note = join_notes([note, clip_note]);

    let encode = blocking(move || {
        let raster = &made.decoded.raster;
        let media = result_media(media, raster);
        let encoded = codec::encode_file(media, raster, &metadata).map_err(|error| explained(&error));
        let size = (raster.width, raster.height);
        encoded.map(|encoded| result_file(touches.give_to(encoded.bytes), media, size, note))
    });
    context.store_result(encode.await??).await
}
