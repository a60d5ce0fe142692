//! Opens the clip that `calotype apply` filters: a GIF, a WebP or a video. A child process decodes its frames one by one: ffmpeg for a
//! video, and otherwise calotype's own decoder.

use std::path::Path;

use codec::clip::ClipInfo;
use codec::{Media, Metadata};
use tokio::runtime::Handle;
use tokio_util::sync::CancellationToken;
use versions::clip::{DecodedFrames, Frames};
use video::{FilmOrigin, SoundSource};

use crate::doors::image_file::read_file;
use crate::doors::run_blocking;
use cli::api::{ExportPurpose, Result};
use decoder::Decoder;
use decoder::explain::{ExplainedError as _, read_head};

/// The opened source: its frames, and what its header says about them.
pub(crate) struct Source {
    pub frames: Box<dyn Frames + Send>,
    pub info: ClipInfo,
    pub metadata: Metadata,
    /// What decodes and filters the frames, for [`ApplyReport::pixel_engine`].
    pub engine: String,
    /// The image format, whose decoder the self-test must try; `None` for a video, which ffmpeg decodes.
    pub media: Option<Media>,
    /// The video whose sound is taken over into a new video.
    pub sound: Option<SoundSource>,
}

/// Opens the clip in the file `from`. `stop` ends the wait for a frame of a GIF or WebP.
pub(crate) async fn open_source(
    from: &Path,
    purpose: ExportPurpose,
    stop: &CancellationToken,
) -> Result<Source> {
    let head = read_head(from).unwrap_or_default();
    if let Some(format) = video::video_format(&head) {
        let path = from.to_owned();
        let (frames, info) = run_blocking(move || video::VideoReader::open(&path, format)).await??;
        return Ok(Source {
            frames: Box::new(frames),
            info,
            metadata: Metadata::default(),
            engine: format!("ffmpeg/{}", filters::PIXEL_ENGINE),
            media: None,
            sound: Some(SoundSource { video: from.to_owned(), format }),
        });
    }
    let decoder = Decoder::own();
    let bytes = read_file(&decoder, from, purpose).await?;
    let clip = decoder.open_clip(&bytes).await.map_err(|error| error.failure_of(from.display()))?;
    let (info, metadata) = (clip.info, clip.metadata.clone());
    let (engine, media) = (clip.probe.pixel_engine(), Some(clip.probe.media));
    let stop = stop.clone();
    let stopped = async move || stop.cancelled().await;
    let frames = Box::new(DecodedFrames { clip, runtime: Handle::current(), stopped });
    Ok(Source { frames, info, metadata, engine, media, sound: None })
}

/// The date and the place that a new file takes over from a video.
pub(crate) fn film_origin(video: &Path, adds_place: bool) -> FilmOrigin {
    let origin = FilmOrigin::read(video);
    if adds_place { origin } else { origin.without_place() }
}

/// Whether a file has a type that can hold a clip, by its first bytes. It may still be a still picture.
pub(crate) fn may_be_clip(path: &Path) -> bool {
    read_head(path).is_ok_and(|head| {
        video::video_format(&head).is_some() || matches!(Media::sniff(&head), Ok(Media::Gif | Media::Webp))
    })
}
