//! Plays clips (animated images) in the gallery's page, perhaps with a recipe of filters applied.
//!
//! The browser never gets a byte of a member's file, which may be hostile: a decoder process reads the frames, and the gallery
//! writes them into a new GIF. Each frame is sent as soon as it is ready, so a clip plays while the rest is still being filtered:
//!
//! ```text
//! decoder process ──► filters ──► StreamedGif ── channel ──► the body of the response ──► browser
//!                     (send_gif, on a blocking thread)
//! ```

use std::io::{self, Write};
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;

use axum::body::{Body, Bytes};
use cli::api::Command as _;
use codec::clip::GifWriter;
use codec::{ClipError, ClipWriter};
use crdt::id::BlobHash;
use deflicker::SteadyFrames;
use filters::{ClipFilter, Raster, Recipe};
use node::ids::Hex;
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc};

use super::limits::{CLIPS_MAX, PICTURE_SIDE_MAX};
use super::node_connection::NodeConnection;
use super::pictures::final_recipe;
use super::responses::stream_with_permit;
use cli::api::{PictureOf, ShownImage, TriedSteps};
use cli::host::run_blocking;
use decoder::{Decoder, explain};
use versions::VersionError;
use versions::clip::{Frames, OpenedClip, filter_clip};

/// How many frames are kept for a browser that reads slowly.
const FRAMES_QUEUED_MAX: usize = 4;

pub(crate) struct Clips {
    decoder: Decoder,
    /// One permit for each clip that may play at the same time.
    permits: Arc<Semaphore>,
}

impl Clips {
    pub(crate) fn new() -> Self {
        Clips { decoder: Decoder::own(), permits: Arc::new(Semaphore::new(CLIPS_MAX)) }
    }

    /// A clip of the album as a GIF that plays while it is made, with `recipe` applied. `None` if the image is not a clip, if too
    /// many clips play already, or if something went wrong. The caller then shows the still picture, or the error that comes with
    /// it.
    pub(crate) async fn stream_gif(
        &self,
        node: &NodeConnection,
        album: &str,
        hash: Hex<BlobHash>,
        steps: Option<TriedSteps>,
        turn: u16,
    ) -> Option<Body> {
        let permit = self.permits.clone().try_acquire_owned().ok()?;
        let has_recipe = steps.is_some();
        // The node (the running peer) says where the image's file is.
        let request = PictureOf { hash, whole: true, steps }.in_album(Some(album.into()));
        let shown: ShownImage = node.ask(request).await.ok()?;
        // The clip itself is not here, only its preview, which is a still picture.
        if shown.image.preview {
            return None;
        }
        // A typed recipe may name other images of the album. The node returns the final recipe.
        let recipe = match has_recipe {
            true => Some(final_recipe(node, &shown, &self.decoder).await.ok()?),
            false => None,
        };
        let (path, bytes_max) = (shown.image.path, self.decoder.limits().codec.file_bytes_max);
        let file =
            run_blocking(move || explain::read_picture_file(Path::new(&path), bytes_max)).await.ok()?.ok()?;
        let (gif_sender, gif_parts) = mpsc::channel(FRAMES_QUEUED_MAX);
        let response_end = gif_sender.clone();
        // When the browser goes away, `open` stops reading the clip.
        let response_ended = async move || response_end.closed().await;
        // `open` returns `None` for a still picture.
        let clip = versions::clip::open(&self.decoder, &file, response_ended).await.ok()??;
        tokio::task::spawn_blocking(move || send_gif(clip, recipe, turn, gif_sender));
        Some(Body::from_stream(stream_with_permit(gif_parts, permit)))
    }
}

/// Sends all frames of a clip. After an error the GIF just ends early: the browser cannot be told the reason.
fn send_gif(clip: OpenedClip, recipe: Option<Recipe>, turn: u16, gif_sender: mpsc::Sender<Bytes>) {
    let OpenedClip { info, mut frames, .. } = clip;
    let unsent = UnsentBytes::default();
    let gif_writer = GifWriter::new(unsent.clone(), info.plays);
    let mut gif = StreamedGif { gif_writer, unsent, gif_sender: gif_sender.clone(), turn };
    let result = match recipe {
        Some(recipe) => {
            let mut on_progress = |_, _| {
                if gif_sender.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
            };
            // Only the stage plays a filtered clip, and what it keeps is steadied too.
            let mut frames = SteadyFrames::new(&mut *frames, &recipe);
            filter_clip(&mut frames, &mut ClipFilter::new(recipe), &mut gif, &mut on_progress).map(drop)
        }
        None => copy_frames(&mut *frames, &mut gif),
    };
    if let Err(error) = result.and_then(|()| Ok(gif.finish()?)) {
        tracing::debug!("a clip ended early: {error}");
    }
}

fn copy_frames(frames: &mut dyn Frames, gif: &mut StreamedGif) -> Result<(), VersionError> {
    while let Some((frame, frame_ms)) = frames.next()? {
        gif.add(frame, frame_ms)?;
    }
    Ok(())
}

/// Bytes of the GIF that were written and not sent yet. The GIF writer owns its output, so this buffer is shared with it.
#[derive(Clone, Default)]
struct UnsentBytes(Arc<Mutex<Vec<u8>>>);

impl Write for UnsentBytes {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.lock().extend(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Writes a GIF and sends each frame at once. Larger frames are scaled down to [`PICTURE_SIDE_MAX`].
struct StreamedGif {
    /// Writes into `unsent`.
    gif_writer: GifWriter<UnsentBytes>,
    unsent: UnsentBytes,
    gif_sender: mpsc::Sender<Bytes>,
    /// Degrees by which each frame is turned.
    turn: u16,
}

impl StreamedGif {
    /// Sends what was written. Waits while the browser is [`FRAMES_QUEUED_MAX`] frames behind.
    fn send_written(&self) -> Result<(), ClipError> {
        let bytes = std::mem::take(&mut *self.unsent.0.lock());
        if bytes.is_empty() {
            return Ok(());
        }
        let no_reader = |_| io::Error::from(io::ErrorKind::BrokenPipe);
        Ok(self.gif_sender.blocking_send(bytes.into()).map_err(no_reader)?)
    }
}

impl ClipWriter for StreamedGif {
    fn add(&mut self, frame: &Raster, ms: u32) -> Result<(), ClipError> {
        let turned = cli::turned(frame, self.turn).map_err(|failure| io::Error::other(failure.message))?;
        let frame = turned.as_ref();
        if frame.width.max(frame.height) > PICTURE_SIDE_MAX {
            let resize: Recipe = format!("resize:{PICTURE_SIDE_MAX}").parse().map_err(io::Error::other)?;
            let small_frame =
                resize.apply(frame, &mut |_| ControlFlow::Continue(())).map_err(io::Error::other)?;
            self.gif_writer.add(&small_frame, ms)?;
        } else {
            self.gif_writer.add(frame, ms)?;
        }
        self.send_written()
    }

    fn finish(&mut self) -> Result<(), ClipError> {
        self.gif_writer.finish()?;
        self.send_written()
    }
}
