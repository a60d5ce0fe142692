//! The kinds of work: `filter`, `equalize`, `frames`, `algorithm` and `separate`. Each says into which jobs the work on a picture or a song is
//! divided, what a worker does for a job, and how the outputs become the result.
//!
//! The work on one picture or one song is a *task*. It has *stages*, one after the other. The *jobs* of a stage can run at the same
//! time, on different workers. What they return is the input of the next stage.
//!
//! The service calls a kind's `plan` to get the jobs of each stage. A worker calls its `run_job` for each job that it gets.
//! To add a kind, write its file with a `KIND`, and put that into [`PICTURE_KINDS`].

mod algorithm;
mod bands;
mod context;
mod cut_song;
mod equalize;
mod filter;
pub(crate) mod frames;
pub(crate) mod separate;

use std::pin::Pin;

use codec::Media;
use jobs::queue::{Job, Needs};
use lab_client::{AlgorithmCall, Version};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::error::{Result, internal};
use crate::needs::tag_for_recipe;
use crate::separator_choice::SeparatorChoice;

pub(crate) use context::JobContext;

/// The kinds of work on pictures. The first one that can do a task is used.
const PICTURE_KINDS: [&Kind<PictureTask, Box<PictureResult>>; 4] =
    [&algorithm::KIND, &frames::KIND, &equalize::KIND, &filter::KIND];

type JobFuture = Pin<Box<dyn Future<Output = Result<Value>> + Send>>;
/// Runs one job, on a worker.
type JobFunction = fn(input: Value, JobContext) -> JobFuture;

/// A kind of work on a `Task` (a [`PictureTask`] or a [`SongTask`]), with an `Outcome`.
pub(crate) struct Kind<Task, Outcome> {
    pub name: &'static str,
    /// How many stages the work has.
    pub stages: i64,
    /// Whether this kind can do the task.
    can_do: fn(&Task) -> bool,
    /// Returns the jobs of a stage, from the outputs of the stage before. After the last stage, returns the outcome. It runs in a
    /// database transaction, so it only arranges work and does none itself.
    pub plan: fn(&Task, stage: i64, outputs: &[Value]) -> Result<NextStage<Outcome>>,
    /// What a worker does for a job.
    run_job: JobFunction,
}

/// The work on a picture.
#[derive(Clone, Debug)]
pub(crate) struct PictureTask {
    pub id: String,
    /// The hash of the picture's file.
    pub hash: String,
    /// The filters to apply, such as `blur:2+sepia`.
    pub recipe: String,
    /// The result is for an album, so its file must be the one that the album program would write.
    pub is_for_album: bool,
    /// Into how many bands of rows to cut the picture, if its kind of work can do that.
    pub bands: i64,
    /// Memory that the work on the whole picture takes, in bytes.
    pub memory: u64,
    /// Memory that the picture for the background takes in each job besides, in bytes.
    pub background_memory: u64,
    /// The tags that its workload asks for.
    pub tags: Vec<String>,
    pub motion: Motion,
}

/// Whether the frames of a file are shared among workers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Motion {
    /// It is a still picture, or one job does all its frames.
    None,
    Clip,
    Film,
}

/// The work on a song.
#[derive(Clone, Debug)]
pub(crate) struct SongTask {
    /// Each attempt at a song has its own id.
    pub id: String,
    /// The hashes of the pieces in which the song's file is stored.
    pub pieces: Vec<String>,
    /// What takes its blocks apart. It is known only when the song has been cut.
    pub separator: Option<SeparatorChoice>,
}

/// What follows when a stage is done.
pub(crate) enum NextStage<Outcome> {
    Jobs(Vec<Job>),
    Done(Outcome),
}

/// The result of the work on a picture: the output of the last job.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct PictureResult {
    /// The hash of the result's file.
    pub hash: String,
    pub size: i64,
    pub media: String,
    pub width: u32,
    pub height: u32,
    /// A remark for the user: that the source is damaged, for example.
    pub note: Option<String>,
    /// Only for results that go into an album.
    #[serde(default)]
    pub version: Option<Version>,
}

/// The kind of work that does this task.
pub(crate) fn kind_for_task(task: &PictureTask) -> &'static Kind<PictureTask, Box<PictureResult>> {
    // `filter` can do every task, so one is always found.
    PICTURE_KINDS.into_iter().find(|kind| (kind.can_do)(task)).unwrap_or(&filter::KIND)
}

/// The kind of work with which a task was begun.
pub(crate) fn kind_named(name: &str) -> &'static Kind<PictureTask, Box<PictureResult>> {
    PICTURE_KINDS.into_iter().find(|kind| kind.name == name).unwrap_or(&filter::KIND)
}

/// Finds what a worker does for jobs of this kind.
pub(crate) fn find_job_function(name: &str) -> Option<JobFunction> {
    let picture_jobs = PICTURE_KINDS.into_iter().map(|kind| (kind.name, kind.run_job));
    let song_jobs = [(separate::KIND.name, separate::KIND.run_job)];
    picture_jobs.chain(song_jobs).find_map(|(kind, run_job)| (kind == name).then_some(run_job))
}

/// Whether one worker may succeed at a job of this kind that another cannot do at all. Each has its own outside programs,
/// and only some have ffmpeg for songs.
pub(crate) fn depends_on_worker(kind: &str) -> bool {
    [algorithm::KIND.name, separate::KIND.name].contains(&kind)
}

impl PictureTask {
    /// Makes a job of this task, for a worker that has its tags, knows its recipe, and has this much memory free.
    fn new_job(&self, kind: &str, stage: i64, index: usize, memory: u64, input: &impl Serialize) -> Job {
        let tags = self.tags.iter().cloned().chain(tag_for_recipe(&self.recipe)).collect();
        let needs = Needs { memory: memory + self.background_memory, tags };
        new_job(&self.id, kind, stage, index, needs, input)
    }
}

/// `index` is the number of the job among those of its stage.
fn new_job(task: &str, kind: &str, stage: i64, index: usize, needs: Needs, input: &impl Serialize) -> Job {
    Job {
        id: format!("{task}/{stage}/{index}"),
        kind: kind.to_owned(),
        // Our own types can always be written as JSON.
        input: serde_json::to_string(input).unwrap_or_default(),
        needs,
    }
}

fn from_json<T: for<'a> Deserialize<'a>>(value: &Value) -> Result<T> {
    T::deserialize(value).map_err(|error| {
        internal(format!("this version of the program does not understand the data: {error}"))
    })
}

fn to_json(value: impl Serialize) -> Value {
    serde_json::to_value(value).unwrap_or_default()
}

/// The file format of a still result: JPEG where an album would write one, and otherwise PNG. A JPEG also stays one if an
/// algorithm has answered with 16 bits.
fn result_media(source: Media, raster: &filters::Raster) -> Media {
    let has_8_bits = matches!(raster.samples, filters::Samples::U8(_));
    let is_photo = match source {
        Media::Jpeg => true,
        Media::Png | Media::Gif | Media::Webp | Media::Bmp | Media::Tiff => false,
        // HEIC and camera RAW.
        _ => has_8_bits,
    };
    let fits_jpeg = !raster.channels.has_alpha() && u16::try_from(raster.width.max(raster.height)).is_ok();

    if is_photo && fits_jpeg { Media::Jpeg } else { Media::Png }
}

/// The name of a result's file: `scan.jpg` becomes `scan-EQUALIZED.jpg` or `scan-blur-2.jpg`.
pub(crate) fn result_name(recipe: &str, name: &str, result: &PictureResult) -> String {
    let stem = name.rsplit_once('.').map_or(name, |(stem, _)| stem);
    let suffix = if recipe == "equalize" {
        "EQUALIZED".to_owned()
    } else {
        recipe_for_file_name(short_recipe(recipe).as_str())
    };
    format!("{stem}-{suffix}.{}", ending_for(&result.media))
}

/// The ending for the name of a result's file.
pub(crate) fn ending_for(media: &str) -> &'static str {
    if media == frames::MP4 { "mp4" } else { Media::from_mime(media).map_or("png", Media::extension) }
}

/// A recipe for use in names: of an algorithm only the name.
pub(crate) fn short_recipe(recipe: &str) -> String {
    match AlgorithmCall::parse(recipe) {
        Ok(call) if AlgorithmCall::is_in(recipe) => call.name,
        _ => recipe.to_owned(),
    }
}

fn recipe_for_file_name(recipe: &str) -> String {
    let allowed_char = |c: char| if c.is_ascii_alphanumeric() || c == '.' { c } else { '-' };
    recipe.chars().map(allowed_char).take(40).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_is_a_jpeg_where_an_album_writes_one() {
        use filters::{Channels, Raster, Samples};

        for source in [Media::Jpeg, Media::Heic, Media::Dng, Media::Cr3, Media::Png, Media::Webp, Media::Tiff]
        {
            for channels in [Channels::Rgb, Channels::Rgba] {
                let raster = Raster::new(1, 1, channels, Samples::U8(vec![9; channels.count()])).unwrap();
                let version = codec::encode_version(&raster, source, &codec::Metadata::default()).unwrap();

                let expected = if version.media == Media::Jpeg { Media::Jpeg } else { Media::Png };
                assert_eq!(result_media(source, &raster), expected, "{source:?}");
            }
        }
    }

    #[test]
    fn names_of_results_are_valid_on_every_disk() {
        let result = |media: &str| PictureResult {
            hash: String::new(),
            size: 0,
            media: media.into(),
            width: 1,
            height: 1,
            note: None,
            version: None,
        };
        assert_eq!(result_name("equalize", "a.b.jpeg", &result("image/jpeg")), "a.b-EQUALIZED.jpg");
        assert_eq!(result_name("blur:2+sepia", "scan", &result("image/png")), "scan-blur-2-sepia.png");
    }
}
