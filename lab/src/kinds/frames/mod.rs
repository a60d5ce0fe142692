//! The kind of work on a film or a clip, whose frames many workers paint.
//!
//! | stage | jobs | what a job does |
//! |---|---|---|
//! | 0 | one | stores each frame, and groups the frames into *pieces*; finds the look with which each piece begins (`cut.rs`) |
//! | 1 | one for each piece | applies the recipe to its frames |
//! | 2 | one | writes the frames into a file, with the sound of the source (`join.rs`) |
//!
//! The frames are those that `calotype apply` makes, for any number of workers. They travel as PNG files, which are stored only
//! until the task has ended.

mod cut;
mod join;

use std::ops::ControlFlow;

use codec::{Media, Metadata};
use filters::{ClipFilter, Raster, Recipe};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;

pub(super) use self::cut::cut_clip;
use super::{JobContext, Kind, Motion, NextStage, PictureResult, PictureTask, filter, from_json, to_json};
use crate::error::{Result, explained, internal};
use crate::needs::FFMPEG;
use crate::state::blocking;

pub(crate) const KIND: Kind<PictureTask, Box<PictureResult>> = Kind {
    name: "frames",
    stages: 3,
    can_do: |task| task.motion != Motion::None,
    plan,
    run_job: |input, context| Box::pin(run_job(input, context)),
};

/// The type of the result of a film.
pub(crate) const MP4: &str = "video/mp4";
const CUT_STAGE: i64 = 0;
const PAINT_STAGE: i64 = 1;
/// Memory that ffmpeg is assumed to take before the size of the frames is known, in bytes.
const FFMPEG_MEMORY: u64 = 256 << 20;
/// Memory that painting a piece takes for each pixel of a frame, in bytes: the last frame, the next one, their results and files.
const PAINT_BYTES_PER_PIXEL: u64 = 32;
/// The same for writing a film. The encoder looks some 50 frames ahead.
const JOIN_BYTES_PER_PIXEL: u64 = 200;

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum JobInput {
    /// The output is a [`Cut`]. For a clip, a job of the kind `filter` does this.
    Cut { hash: String, recipe: String },
    /// The output is the piece with the painted frames.
    Paint { recipe: String, piece: Piece },
    /// `hash` is that of the source. The output is the result.
    Join { hash: String, source: Source, frames: Vec<Frame> },
}

/// The hash of a frame's PNG file, and how long the frame is shown in milliseconds.
#[derive(Clone, Serialize, Deserialize)]
struct Frame(String, u32);

/// Consecutive frames.
#[derive(Serialize, Deserialize)]
struct Piece {
    /// The number of the first one, from 0.
    first: i64,
    frames: Vec<Frame>,
    /// The hash of the looks of the first one as JSON, if the recipe paints.
    looks: Option<String>,
    /// Only the first piece carries it on to the last stage.
    source: Option<Source>,
}

/// What the result needs of the source besides its frames.
#[derive(Clone, Serialize, Deserialize)]
struct Source {
    /// The type of the result.
    media: String,
    /// Pixels of a frame.
    pixels: u64,
    /// How often a clip plays; `None` is for ever.
    plays: Option<u32>,
    damaged: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Cut {
    pieces: Vec<Piece>,
}

/// What the output of a job says about the progress of its task.
pub(crate) enum FrameNews {
    /// The source has this many frames.
    Counted(i64),
    /// These frames are painted: the number and the hash of each.
    Painted(Vec<(i64, String)>),
}

pub(crate) fn news_in(stage: i64, output: &Value) -> Result<Option<FrameNews>> {
    Ok(match stage {
        CUT_STAGE if output.get("pieces").is_some() => {
            let Cut { pieces } = from_json(output)?;
            Some(FrameNews::Counted(pieces.iter().map(|piece| piece.frames.len() as i64).sum()))
        }
        PAINT_STAGE => {
            let Piece { first, frames, .. } = from_json(output)?;
            let numbered =
                (0..).zip(frames).map(|(index, Frame(hash, _))| (first.saturating_add(index), hash));
            Some(FrameNews::Painted(numbered.collect()))
        }
        _ => None,
    })
}

fn plan(task: &PictureTask, stage: i64, outputs: &[Value]) -> Result<NextStage<Box<PictureResult>>> {
    let (hash, recipe, is_film) = (task.hash.clone(), task.recipe.clone(), task.motion == Motion::Film);
    let job = |index, memory, needs_ffmpeg: bool, input: JobInput| {
        let mut job = task.new_job(KIND.name, stage, index, memory, &input);
        job.needs.tags.extend(needs_ffmpeg.then(|| FFMPEG.to_owned()));
        job
    };
    let source_of = |pieces: &[Piece]| {
        let source = pieces.first().and_then(|piece| piece.source.clone());
        let is_possible = |source: &Source| source.pixels <= codec::ClipLimits::default().frame_pixels_max;
        source.filter(is_possible).ok_or_else(|| internal("the first piece does not describe the source"))
    };
    let jobs = match (stage, outputs) {
        (0, _) if is_film => vec![job(0, task.memory + FFMPEG_MEMORY, true, JobInput::Cut { hash, recipe })],
        (0, _) => {
            let input = filter::JobInput { hash, recipe, is_for_album: false, cuts_clip: true };
            vec![task.new_job(filter::KIND.name, stage, 0, task.memory, &input)]
        }
        (1, [output]) if output.get("pieces").is_some() => {
            let Cut { pieces } = from_json(output)?;
            let memory = source_of(&pieces)?.pixels * PAINT_BYTES_PER_PIXEL;
            let paint =
                |(index, piece)| job(index, memory, false, JobInput::Paint { recipe: recipe.clone(), piece });
            pieces.into_iter().enumerate().map(paint).collect()
        }
        (2, pieces) => {
            let pieces: Vec<Piece> = pieces.iter().map(from_json).collect::<Result<_>>()?;
            let source = source_of(&pieces)?;
            let memory = task.memory + if is_film { source.pixels * JOIN_BYTES_PER_PIXEL } else { 0 };
            let frames = pieces.into_iter().flat_map(|piece| piece.frames).collect();
            vec![job(0, memory, is_film, JobInput::Join { hash, source, frames })]
        }
        // Already after stage 0 if the file has only one frame.
        (1 | 3, [result]) => return from_json(result).map(NextStage::Done),
        _ => return Err(internal(format!("stage {stage} of frames has {} outputs", outputs.len()))),
    };
    Ok(NextStage::Jobs(jobs))
}

async fn run_job(input: Value, context: JobContext) -> Result<Value> {
    match from_json(&input)? {
        JobInput::Cut { hash, recipe } => {
            cut::cut_film(&hash, context.load_recipe(&recipe).await?, &context).await
        }
        JobInput::Paint { recipe, piece } => {
            let recipe = context.load_recipe(&recipe).await?;
            on_thread(&context, move |store| paint(recipe, piece, store)).await.map(to_json)
        }
        JobInput::Join { hash, source, frames } => {
            join::join(&hash, source, frames, &context).await.map(to_json)
        }
    }
}

fn paint(recipe: Recipe, mut piece: Piece, store: &FrameStore) -> Result<Piece> {
    let looks = match piece.looks.take() {
        Some(hash) => {
            serde_json::from_slice(&store.load(&hash)?).map_err(|error| internal(error.to_string()))?
        }
        None => Vec::new(),
    };
    let mut filter = ClipFilter::resume(recipe, looks);
    for Frame(hash, _) in &mut piece.frames {
        let painted = filter.filter_frame(&store.load_frame(hash)?, &mut |_| store.go_on());
        *hash = store.store_frame(painted.map_err(|error| explained(&error))?)?;
    }
    Ok(piece)
}

/// The service's stored bytes, for a thread that may block. Each call fails once the job is stopped.
struct FrameStore {
    context: JobContext,
    runtime: Handle,
    stop: CancellationToken,
}

/// Runs `work` on a thread that may block. If this is dropped, that ends at its next call of the store.
async fn on_thread<T: Send + 'static>(
    context: &JobContext,
    work: impl FnOnce(&FrameStore) -> Result<T> + Send + 'static,
) -> Result<T> {
    let store =
        FrameStore { context: context.clone(), runtime: Handle::current(), stop: CancellationToken::new() };
    let _stop_on_drop = store.stop.clone().drop_guard();
    blocking(move || work(&store)).await?
}

impl FrameStore {
    fn go_on(&self) -> ControlFlow<()> {
        if self.stop.is_cancelled() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }

    fn wait_for<T>(&self, request: impl Future<Output = Result<T>>) -> Result<T> {
        self.runtime
            .block_on(self.stop.run_until_cancelled(request))
            .unwrap_or_else(|| Err(internal("the job was stopped")))
    }

    fn load(&self, hash: &str) -> Result<Vec<u8>> {
        self.wait_for(self.context.load(hash))
    }

    fn store(&self, bytes: &[u8]) -> Result<String> {
        self.wait_for(self.context.store_temporary(bytes))
    }

    /// A worker has written this file, so it needs no process of its own to be decoded.
    fn load_frame(&self, hash: &str) -> Result<Raster> {
        let decoded = codec::decode(&self.load(hash)?, &codec::Limits::default());
        Ok(decoded.map_err(|error| explained(&error))?.raster)
    }

    fn store_frame(&self, frame: &Raster) -> Result<String> {
        let encoded = codec::encode_file(Media::Png, frame, &Metadata::default());
        self.store(&encoded.map_err(|error| explained(&error))?.bytes)
    }
}

/// Fetches a film into a temporary file, which is removed when it is dropped. Also returns ffmpeg's name for its format.
async fn fetch_film(hash: &str, context: &JobContext) -> Result<(tempfile::TempPath, &'static str)> {
    let bytes = context.load(hash).await?;
    let format = video::video_format(&bytes).ok_or_else(|| internal("this is not a video"))?;
    let file = temporary_file()?;
    tokio::fs::write(&file, bytes).await?;
    Ok((file, format))
}

fn temporary_file() -> Result<tempfile::TempPath> {
    Ok(tempfile::Builder::new().prefix("calotype-lab-").tempfile()?.into_temp_path())
}
