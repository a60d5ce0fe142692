//! Applies a *recipe*, a list of filters, to a *clip*: an animation or a video. One frame is read, filtered and written, then
//! the next.
//!
//! For an album, [`open`] starts to read the clip in a decoder process, and [`make`] turns it into a *version*, the filtered
//! file that the album keeps. The loop over the frames is [`filter_clip`]. It takes any source of frames and any writer, so
//! `calotype apply` uses it for files outside of albums too.

use std::io::{self, Cursor, Seek, SeekFrom, Write};
use std::ops::ControlFlow;

use codec::clip::{ClipInfo, ENCODER_CLIP, WebpWriter};
use codec::{ClipWriter, Media, Metadata};
use decoder::Decoder;
use filters::{ClipFilter, FilterError, Progress, Raster, Recipe};
use tokio::runtime::Handle;

use crate::{Version, VersionError};

/// Largest filtered clip that an album takes, in bytes.
pub const BYTES_MAX: usize = 256 << 20;

/// A clip of an album, opened for filtering.
pub struct OpenedClip {
    pub info: ClipInfo,
    pub metadata: Metadata,
    /// The ids of the decoder and of the filters, as in `gif-0.14.2+clip/calotype-2`.
    pub pixel_engine: String,
    /// When it was taken, as its file says.
    pub taken: Option<String>,
    /// Pixels of all frames together, before filtering.
    pub pixels: u64,
    pub frames: Box<dyn Frames + Send>,
}

/// Starts to read a clip in a decoder process. Returns `None` for a still picture. Reading is cancelled when `stopped` returns.
pub async fn open<S>(decoder: &Decoder, file: &[u8], stopped: S) -> Result<Option<OpenedClip>, VersionError>
where
    S: AsyncFn() + Send + 'static,
{
    if !may_be_clip(file) {
        return Ok(None);
    }
    let clip = tokio::select! {
        clip = decoder.open_clip(file) => clip?,
        () = stopped() => return Err(FilterError::Cancelled.into()),
    };
    if clip.info.frames < 2 {
        return Ok(None);
    }
    let pixels = u64::from(clip.probe.width) * u64::from(clip.probe.height) * clip.info.frames;
    Ok(Some(OpenedClip {
        info: clip.info,
        pixels,
        metadata: clip.metadata.clone(),
        pixel_engine: clip.probe.pixel_engine(),
        taken: clip.probe.taken.clone(),
        frames: Box::new(DecodedFrames { clip, runtime: Handle::current(), stopped }),
    }))
}

/// Filters a clip into a version, a lossless WebP. `progress` gets the progress (done, total) and may cancel the work. Fails
/// also if `self_test` found that this machine computes other results than the peers that will check the version.
pub fn make(
    self_test: &codec::SelfTest,
    clip: OpenedClip,
    recipe: &Recipe,
    progress: &mut dyn FnMut(u64, u64) -> ControlFlow<()>,
) -> Result<Version, VersionError> {
    let OpenedClip { info, metadata, pixel_engine, taken, mut frames, .. } = clip;
    self_test.check_recipe(&pixel_engine, recipe)?;
    self_test.check(ENCODER_CLIP)?;
    let mut file = BoundedFile::default();
    let icc = metadata.icc.clone();
    let mut writer = WebpWriter::new(&mut file, info.plays, metadata);
    // Each frame counts as 100, so that progress within a frame can be shown.
    let total = info.frames * 100;
    let mut report = |frames_done: u64, within_frame: Option<Progress>| {
        let percent = within_frame.map_or(0, |frame| frame.done * 100 / frame.total.max(1));
        progress((frames_done * 100 + percent).min(total), total)
    };
    let mut clip_filter = ClipFilter::new(recipe.clone());
    let filtered = filter_clip(&mut *frames, &mut clip_filter, &mut writer, &mut report)?;
    writer.finish()?;
    let first_frame = &filtered.first_frame;
    Ok(Version {
        bytes: file.into_bytes(),
        preview: codec::preview_with_profile(first_frame, codec::PREVIEW_SIDE_MAX, icc.as_deref())?,
        pixels: filtered.pixels,
        media: Media::Webp,
        width: filtered.width,
        height: filtered.height,
        pixel_engine,
        encoder: ENCODER_CLIP.into(),
        taken,
        damaged: frames.damaged().is_some(),
    })
}

/// Whether a file has a format whose animations the decoder process reads. Only that process can tell whether the file
/// holds one.
pub fn may_be_clip(file: &[u8]) -> bool {
    matches!(Media::sniff(file), Ok(Media::Gif | Media::Webp))
}

/// Whether a version is a clip, judged by the pixel engine that it names.
pub fn is_clip_engine(pixel_engine: &str) -> bool {
    pixel_engine.split_once('/').is_some_and(|(decoder, _)| decoder.ends_with("+clip"))
}

/// A source of frames: a decoder process ([`DecodedFrames`]), or `ffmpeg` for the videos of `calotype apply`.
pub trait Frames {
    /// Reads the next frame. Returns it with the time that it is shown in milliseconds, or `None` after the last frame.
    ///
    /// # Errors
    /// The frame cannot be read.
    fn next(&mut self) -> Result<Option<(&Raster, u32)>, VersionError>;

    /// Why frames are missing, if some are. Known only after the last frame.
    fn damaged(&self) -> Option<String>;
}

/// What [`filter_clip`] made.
pub struct FilteredClip {
    /// How many frames it has.
    pub frames: u64,
    pub length_ms: u64,
    /// Pixels of all frames together, before filtering.
    pub source_pixels: u64,
    pub width: u32,
    pub height: u32,
    /// BLAKE3 hash over each frame's pixel hash and time.
    pub pixels: [u8; 32],
    /// The first filtered frame, for the preview.
    pub first_frame: Raster,
}

/// Filters all frames and hands them to `writer`. The caller must still call [`ClipWriter::finish`].
///
/// `progress` gets the number of finished frames and, within a frame, how far that one is. If it returns `Break`, the work ends
/// with [`FilterError::Cancelled`].
pub fn filter_clip(
    frames: &mut dyn Frames,
    clip_filter: &mut ClipFilter,
    writer: &mut dyn ClipWriter,
    progress: &mut dyn FnMut(u64, Option<Progress>) -> ControlFlow<()>,
) -> Result<FilteredClip, VersionError> {
    let mut hasher = blake3::Hasher::new();
    hasher.update(b"calotype clip 1\n");
    let (mut frames_done, mut length_ms, mut source_pixels) = (0, 0, 0);
    let mut first_frame: Option<Raster> = None;
    while let Some((frame, frame_ms)) = frames.next()? {
        source_pixels += u64::from(frame.width) * u64::from(frame.height);
        let filtered = clip_filter.filter_frame(frame, &mut |within| progress(frames_done, Some(within)))?;
        hasher.update(&filtered.pixel_hash()).update(&frame_ms.to_le_bytes());
        writer.add(filtered, frame_ms)?;
        first_frame.get_or_insert_with(|| filtered.clone());
        frames_done += 1;
        length_ms += u64::from(frame_ms);
        if progress(frames_done, None).is_break() {
            return Err(FilterError::Cancelled.into());
        }
    }
    let Some(first_frame) = first_frame else {
        let error = codec::CodecError::NotAnImage { found: "a clip without frames".into() };
        return Err(decoder::DecodeError::from(error).into());
    };
    Ok(FilteredClip {
        frames: frames_done,
        length_ms,
        source_pixels,
        width: first_frame.width,
        height: first_frame.height,
        pixels: hasher.finalize().into(),
        first_frame,
    })
}

/// The frames of a clip that a decoder process reads. Waits for them on the calling thread, which must not be one of the async
/// runtime.
pub struct DecodedFrames<S> {
    pub clip: decoder::Clip,
    pub runtime: Handle,
    /// An async function that returns when the work is cancelled.
    pub stopped: S,
}

impl<S: AsyncFn()> Frames for DecodedFrames<S> {
    fn next(&mut self) -> Result<Option<(&Raster, u32)>, VersionError> {
        let frame_ms = self.runtime.block_on(async {
            tokio::select! {
                next = self.clip.next() => next.map_err(VersionError::from),
                () = (self.stopped)() => Err(FilterError::Cancelled.into()),
            }
        })?;
        Ok(frame_ms.map(|frame_ms| (self.clip.frame(), frame_ms)))
    }

    fn damaged(&self) -> Option<String> {
        self.clip.damaged.clone()
    }
}

/// A file in memory that refuses to grow beyond [`BYTES_MAX`].
#[derive(Default)]
pub struct BoundedFile(Cursor<Vec<u8>>);

impl BoundedFile {
    pub fn into_bytes(self) -> Vec<u8> {
        self.0.into_inner()
    }
}

impl Write for BoundedFile {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.0.position() as usize + bytes.len() > BYTES_MAX {
            let why = format!("the clip would have more than {} MB", BYTES_MAX >> 20);
            return Err(io::Error::new(io::ErrorKind::FileTooLarge, why));
        }
        self.0.write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Seek for BoundedFile {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.0.seek(to)
    }
}
