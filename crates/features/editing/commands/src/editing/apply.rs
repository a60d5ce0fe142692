//! `apply`: filters an image file into another file, without an album. This file has the arguments and the reply;
//! `peer/src/doors/apply` does the work.
//!
//! Effects of `apply`: none.

use clap::value_parser;
use filters::vocabulary::{self, PhotoSize};
use filters::{PictureFeature, Recipe};

use crate::editing::generated_background::BackgroundWish;
use crate::editing::nobody::NobodyFound;
use crate::editing::versions::sizing::offer_stronger;
use commands_core::arguments::recipe_words::{failure_of, open_form};
use commands_core::prelude::*;
pub use versions::person_search::finds_nobody;

/// Largest number of threads that `--threads` takes.
pub const THREADS_MAX: u32 = 256;

/// Filter an image file or animation without an album or a network
///
/// The file extension of OUT chooses the format. A .png file keeps everything. A .webp file is lossless, with 8 bits. A
/// .jpg file has 8 bits, quality 92 and no transparency, so transparent areas become white. An existing OUT is replaced
/// only with --force. `calotype filters` lists the filters.
///
/// GIFs, animated WebPs and videos are filtered frame by frame if OUT ends in .gif (255 colours per frame), .webp
/// (lossless) or .mp4. Reading a video and writing an .mp4 file need ffmpeg. A .png or .jpg file gets only the first frame.
///
/// --threads and --tile affect only the time and the memory that are needed, and never the pixels.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype apply sunset.jpg old.jpg look:sepia
  calotype apply scan.tif small.webp 'grayscale+resize:1024' --json
  calotype apply sunset.jpg square.jpg 'black and white, crop square'
  calotype apply wide.png soft.png blur:20 --threads 1 --tile 64
  calotype apply dance.gif painted.gif style:starry
  calotype apply beach.mp4 small.webp resize:480+look:sepia")]
pub struct Apply {
    /// Image to read
    #[arg(value_name = "IN")]
    pub from: PathBuf,
    /// File to write: .png, .jpg, .webp, .gif or .mp4
    #[arg(value_name = "OUT")]
    pub to: PathBuf,
    /// Filters joined by +, as in grayscale+blur:2
    #[arg(value_name = "RECIPE")]
    pub recipe: String,
    /// Number of threads, from 1 to 256 (default: one for each processor)
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=i64::from(THREADS_MAX)))]
    pub threads: Option<u32>,
    /// Height of each tile, in rows of the result; tiles are as wide as the picture (default: chosen to suit the
    /// processor's caches)
    #[arg(long, value_name = "N", value_parser = value_parser!(u32).range(1..=i64::from(filters::limits::SIDE_MAX)))]
    pub tile: Option<u32>,
    /// Remove the GPS location from the result, as the setting strip_gps does
    #[arg(long)]
    pub strip_gps: bool,
    /// Replace OUT if it exists
    #[arg(long)]
    pub force: bool,
}

impl Apply {
    arguments_are!(pub [One(Path), One(Target), One(Recipe)]);
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ApplyReport {
    pub path: String,
    pub size: u64,
    pub recipe: String,
    pub width: u32,
    pub height: u32,
    /// Number of frames, if the result is a clip.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub frames: Option<u64>,
    /// How long the clip plays once.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub length_ms: Option<u64>,
    /// Millions of pixels of the source.
    pub megapixels: f64,
    /// BLAKE3 of the result's pixels before they were encoded, hex; of a clip, of its frames' hashes and times.
    pub pixel_hash: String,
    /// The decoder and the version of the filters that computed the pixels.
    pub pixel_engine: String,
    pub encoder: String,
    /// What is damaged in the source; `null` if nothing is.
    pub damaged: Option<String>,
    /// Always empty: a source whose place cannot be removed is refused.
    pub location_unsure: Vec<String>,
    /// Milliseconds of waiting for the decoder's process. It also works while earlier rows are filtered and encoded.
    pub decode_ms: f64,
    pub filter_ms: f64,
    pub encode_ms: f64,
    /// The most memory that this process and its decoder used at once, in bytes; `null` if the system does not tell. Where the two
    /// work side by side, the pages of the program that they share count twice.
    pub peak_bytes: Option<u64>,
    #[serde(flatten)]
    pub nobody: NobodyFound,
    /// Names the source if only the first of its frames or pages was used.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub first_frame_only: Vec<String>,
    /// Offers a better recipe, if this one hardly shows or clips.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hint: Option<String>,
}

impl Show for ApplyReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let seconds = (self.decode_ms + self.filter_ms + self.encode_ms) / 1e3;
        let mut notes = match &self.damaged {
            Some(reason) => format!("the source is damaged: {}\n", clean(reason)),
            None => String::new(),
        };
        let Self { width, height, .. } = self;
        let (path, recipe, size) =
            (clean(&self.path), shorten(&self.recipe, RECIPE_COLUMNS), human::bytes(self.size));
        let frames = match self.frames {
            Some(1) => ", 1 frame".to_owned(),
            Some(frames) => format!(", {frames} frames"),
            None => String::new(),
        };
        notes.extend(self.nobody.line());
        notes.extend(
            commands_core::printing::page::first_frame_note(&self.first_frame_only).map(|note| note + "\n"),
        );
        notes.extend(self.hint.iter().map(|hint| format!("{hint}\n")));

        Page {
            out: format!("wrote {path} ({width}×{height}{frames}, {size}), {recipe} in {seconds:.1} s\n"),
            notes,
            next: None,
        }
    }
}

impl Apply {
    /// The `hint` for the report of this line.
    pub fn hint_for(&self, report: &ApplyReport) -> Option<String> {
        let (from, to) = (self.from.display().to_string(), self.to.display().to_string());
        let size = PhotoSize::new(report.width, report.height);

        // The offered line writes the same file again, so it must not bring the location back.
        let mut flags = Vec::from_iter(self.strip_gps.then(|| "--strip-gps".to_owned()));
        flags.push("--force".to_owned());
        offer_stronger(&self.recipe, size, "calotype apply", &[from.as_str(), to.as_str()], &flags)
    }
}

/// Checks the form of a recipe for an album, which the node reads in full.
pub fn check_recipe_form(recipe: &str) -> Result<()> {
    open_form(recipe).map(drop)
}

/// A typed recipe in the open form of `filters::vocabulary`.
pub fn spell_recipe(recipe: &str) -> Result<String> {
    open_form(recipe)
}

/// The steps that a text stands for in the gallery's editor, where lengths grow with the photo.
pub fn recipe_for_editor(recipe: &str, photo: PhotoSize) -> Result<String> {
    vocabulary::read_for_editor(recipe, photo).map_err(|misread| failure_of(&misread))
}

/// Refuses `like:NAME`, which means nothing without an album.
pub fn refuse_looks(recipe: &str) -> Result<()> {
    if vocabulary::has_like(recipe) {
        let why = "like:NAME takes the look of a photo in an album, and apply works without one";
        return Err(Failure::new(Code::Usage, why, "type the steps themselves; \0/info NAME shows them"));
    }
    Ok(())
}

/// Changes the failure for a recipe that names an image which does not exist. After `style:` the name is probably that of a
/// mistyped style, so the failure says that there is neither.
pub fn explain_missing_style(failure: Failure, feature: PictureFeature, name: &str) -> Failure {
    let Err(unknown) = format!("style:{name}").parse::<Recipe>() else { return failure };
    if failure.code != Code::NotFound || feature != PictureFeature::Style {
        return failure;
    }
    let message = format!("there is no style and no image {}", quote_if_needed(name));
    Failure::new(Code::NotFound, message, unknown.hint())
}

/// The same for `background:`, where the name may be that of a mistyped colour.
pub fn explain_missing_background(failure: Failure, name: &str) -> Failure {
    let step = format!("background:{name}");

    // `C:\beach.jpg` has the form NAME:TEXT too.
    if failure.code == Code::NotFound && !name.contains(['\\', '/']) && BackgroundWish::parse(&step).is_some()
    {
        let hint = "a job service generates a background from a text: give --lab URL to \0/filter or \0/stage propose";
        return Failure { hint: hint.to_owned(), ..failure };
    }

    let Err(unknown) = step.parse::<Recipe>() else { return failure };
    if failure.code != Code::NotFound || name.contains('.') {
        return failure;
    }
    let message = format!("there is no colour and no image {}", quote_if_needed(name));
    // The cause stays, since a job service may know the name as that of an algorithm.
    let cause = failure.cause;
    Failure { cause, ..Failure::new(Code::NotFound, message, unknown.hint()) }
}
