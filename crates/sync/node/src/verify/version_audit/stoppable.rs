//! Decoders for background work that nobody on this machine asked for: the audit of versions, and work for other members.
//!
//! That work runs on a plain thread, but decoding is async, as it happens in a child process. So each decoder here is a closure
//! that blocks its thread until the picture is there, or until a shared flag says stop. The async task that owns the thread holds
//! the flag as a [`StopOnDrop`], so the decoding ends with that task. Very large pictures are refused.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use decoder::Picture;
use tokio::runtime::Handle as Runtime;
use versions::VersionError;
use versions::clip::OpenedClip;

use crate::run::Handle;
use crate::verify::verify_clip::limit_clip;

/// How often a running decoder looks whether it has to stop.
const STOP_INTERVAL: Duration = Duration::from_millis(100);
/// Largest source to decode without being asked, in pixels.
const SOURCE_PIXELS_MAX: u64 = 50_000_000;
/// Largest clip to decode without being asked, in pixels of all its frames together: 500 frames of 1000×1000.
const CLIP_PIXELS_MAX: u64 = 500_000_000;

/// Sets its flag when it is dropped.
#[derive(Default)]
pub(crate) struct StopOnDrop(pub(crate) Arc<AtomicBool>);

impl Drop for StopOnDrop {
    fn drop(&mut self) {
        self.0.store(true, Ordering::Relaxed);
    }
}

/// Decodes a file into a picture.
pub(crate) type StoppableDecoder = Box<dyn Fn(&[u8]) -> Result<Picture, VersionError> + Send>;

/// Decodes in another process, which has the low priority of the thread that starts it, and ends with the node.
pub(crate) fn stoppable_decoder(handle: &Handle, stop: Arc<AtomicBool>) -> StoppableDecoder {
    let (decoder, runtime) = (handle.decoder.with_pixels_max(SOURCE_PIXELS_MAX), Runtime::current());
    Box::new(move |file| {
        runtime.block_on(async {
            tokio::select! {
                picture = decoder.decode(file) => Ok(picture?),
                () = wait_for_stop(&stop) => Err(filters::FilterError::Cancelled.into()),
            }
        })
    })
}

/// Opens a file as a clip; `None` if it is not animated.
pub(super) type StoppableClipOpener = Box<dyn Fn(&[u8]) -> Result<Option<OpenedClip>, VersionError> + Send>;

/// Like [`stoppable_decoder`], for clips.
pub(super) fn stoppable_clip_opener(handle: &Handle, stop: Arc<AtomicBool>) -> StoppableClipOpener {
    let (decoder, runtime) = (handle.decoder.with_pixels_max(SOURCE_PIXELS_MAX), Runtime::current());
    Box::new(move |file| {
        let stop = stop.clone();
        let stopped = async move || wait_for_stop(&stop).await;
        limit_clip(runtime.block_on(versions::clip::open(&decoder, file, stopped))?, CLIP_PIXELS_MAX)
    })
}

async fn wait_for_stop(stop: &AtomicBool) {
    while !stop.load(Ordering::Relaxed) {
        tokio::time::sleep(STOP_INTERVAL).await;
    }
}
