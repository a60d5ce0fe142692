//! Makes previews of films, AVIF and JPEG XL with the program `ffmpeg`, if that is installed: calotype decodes none of them.
//! `late` makes those that an album lacks, `renewing` those that are outdated, and `clip` the clips of films for the stage.
//! `still` decodes AVIF and JPEG XL, also for their large pictures.

mod clip;
pub mod late;
pub(crate) mod renewing;
mod running;
mod still;

use std::path::Path;

use codec::{JpegXlPreview, UndecodedMedia};
use decoder::Decoder;
use decoder::explain::ExplainedError as _;
use messages::{Code, Failure};
use platform::tasks::boxed;
use video::{RawPreview, Track};

use node::feature::{Feature, Task};

pub use self::clip::make_clip;
pub use self::running::Turn;
pub use self::still::decode_still;

/// Processor time that ffmpeg may take for a preview, in seconds.
const CPU_SECONDS_MAX: &str = "60";
/// Of the first 25 frames this filter takes the one that is most like the others, as many films begin in black. It keeps all 25 in
/// memory, so they are made as small as a preview before.
const FRAME_CHOICE: &str = "thumbnail=25";

/// What ffmpeg tells of a file.
pub(crate) struct Poster {
    /// The small JPEG that stands for the file.
    pub preview: Option<Vec<u8>>,
    /// Why there is none.
    pub failure: Option<Failure>,
    /// Width and height of the pictures of a film.
    pub size: Option<(u32, u32)>,
}

/// Makes missing and outdated previews in spare time.
pub struct Previews;

impl Feature for Previews {
    fn name(&self) -> &'static str {
        "previews"
    }

    fn tasks(&self) -> Vec<Task> {
        vec![
            Task::Service(|node| boxed(async move { Ok(boxed(late::run(node))) })),
            Task::Service(|node| boxed(async move { Ok(boxed(renewing::run(node))) })),
        ]
    }
}

pub(crate) async fn make_poster(decoder: &Decoder, path: &Path, kind: UndecodedMedia) -> Poster {
    if !kind.is_film() {
        return match Box::pin(still::preview_of_still(decoder, path, kind)).await {
            Ok(preview) => Poster { preview: Some(preview), failure: None, size: None },
            Err(failure) => Poster { preview: None, failure: Some(failure), size: None },
        };
    }

    let turn = Turn::wait().await;
    let format = video::format_name(kind);
    let track = turn.probe(path, format).await;
    let frame = frame_of(&turn, path, format, &track, "null").await;
    drop(turn);
    let preview = async { preview_of_frame(decoder, &frame?).await }.await;
    let (preview, failure) = preview.map_or_else(|failure| (None, Some(failure)), |preview| (preview, None));
    Poster { preview, failure, size: track.size() }
}

/// Makes the preview of a RAW whose picture is in JPEG XL.
pub(crate) async fn preview_of_raw(
    decoder: &Decoder,
    raw: &[u8],
    found: &JpegXlPreview,
) -> Result<Option<Vec<u8>>, Failure> {
    let file = RawPreview::write(raw, found).map_err(|error| {
        Failure::new(Code::Internal, format!("cannot write a temporary file for ffmpeg: {error}"), "")
    })?;

    let turn = Turn::wait().await;
    let format = video::format_name(UndecodedMedia::JpegXl);
    let track = turn.probe(file.path(), format).await;
    let frame = frame_of(&turn, file.path(), format, &track, file.filter()).await?;
    drop(turn);

    preview_of_frame(decoder, &frame).await
}

/// Makes a preview of a picture from ffmpeg or a browser, which is not trusted more than any other file.
pub(crate) async fn preview_of_frame(decoder: &Decoder, frame: &[u8]) -> Result<Option<Vec<u8>>, Failure> {
    let checked = decoder.check_with_preview(frame).await.map_err(|error| error.failure())?;
    Ok(checked.preview.map(renewing::marked_as_current))
}

/// A PNG of a frame. The filter `first` is applied before the frames are made small.
async fn frame_of(
    turn: &Turn,
    path: &Path,
    format: &str,
    track: &Track,
    first: &str,
) -> Result<Vec<u8>, Failure> {
    let filters = format!("{},{FRAME_CHOICE}", track.filters(first, Some(codec::PREVIEW_SIDE_MAX)));
    let mut ffmpeg = running::ffmpeg_reading(path, format);
    ffmpeg.args(["-timelimit", CPU_SECONDS_MAX, "-frames:v", "1", "-vf", &filters]);
    ffmpeg.args(["-f", "image2pipe", "-c:v", "png", "-"]);
    match turn.output_of(&mut ffmpeg).await? {
        Some(frame) if !frame.is_empty() => Ok(frame),
        _ => Err(turn.explain(track, "ffmpeg gets no picture out of it").await),
    }
}
