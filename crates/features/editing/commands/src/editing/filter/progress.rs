//! Tells the user how far the command `filter` is. Several images are filtered at the same time: each has an [`ImageProgress`], and
//! all of them add to one [`RunProgress`]. Each report also finds out whether the user has stopped the work, which closes the channel.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use crdt::fact::Image;
use messages::Progress;
use node::together::SharedWork;

use super::making::VersionMaker;
use crate::editing::together;
use commands_core::prelude::*;

/// Pixels that an image counts for in the progress if its entry does not state its size.
const PIXELS_USUAL: u64 = 1_000_000;

/// How far the whole command is, in pixels, so that large images count for more.
#[derive(Clone)]
pub(super) struct RunProgress {
    pub sender: ProgressSender,
    /// If members help, each report has a line about each of their devices.
    shared_work: Option<SharedWork>,
    pixel_count: u64,
    image_count: u64,
    pixels_done: Arc<AtomicU64>,
    images_done: Arc<AtomicU64>,
}

/// The number of pixels that an image counts for.
fn pixel_count(image: &Image) -> u64 {
    let pixels =
        image.shape.as_ref().map_or(PIXELS_USUAL, |shape| u64::from(shape.width) * u64::from(shape.height));
    // The entry comes from a member and may state any size.
    pixels.clamp(1, filters::limits::PIXELS_MAX)
}

impl RunProgress {
    pub(super) fn new(
        images: &[(String, Image)],
        progress_sender: &ProgressSender,
        maker: &VersionMaker,
    ) -> Self {
        RunProgress {
            sender: progress_sender.clone(),
            shared_work: match maker {
                VersionMaker::Together(shared_work) => Some(SharedWork::clone(shared_work)),
                _ => None,
            },
            pixel_count: images.iter().map(|(_, image)| pixel_count(image)).sum(),
            image_count: images.len() as u64,
            pixels_done: Arc::default(),
            images_done: Arc::default(),
        }
    }

    pub(super) fn begin_image(&self, image: &Image) -> ImageProgress {
        let _ = self.report();
        ImageProgress { run: self.clone(), pixel_count: pixel_count(image), pixels_reported: Arc::default() }
    }

    /// Tells the user how far the command is. Returns `Break` if they stopped it.
    pub(super) fn report(&self) -> ControlFlow<()> {
        let images_done = self.images_done.load(Ordering::Relaxed);
        let doing = format!("filtering {images_done} of {} files", self.image_count);
        let pixels_done = self.pixels_done.load(Ordering::Relaxed);
        let helpers =
            self.shared_work.as_ref().map(|it| together::helper_lines(&it.helpers())).unwrap_or_default();
        let progress = Progress { helpers, ..Progress::new(doing, pixels_done, self.pixel_count, "share") };
        // If the receiver is busy, it misses this report and gets the next one.
        let _ = self.sender.try_send(progress);
        if self.sender.is_closed() { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    }
}

/// How far one image is.
#[derive(Clone)]
pub(super) struct ImageProgress {
    pub run: RunProgress,
    pixel_count: u64,
    /// How many of its pixels were reported as done.
    pixels_reported: Arc<AtomicU64>,
}

impl ImageProgress {
    /// Reports how far the filters are. They count for half of the image, since decoding and encoding take about as long.
    pub(super) fn report_filtered(&self, done: u64, total: u64) -> ControlFlow<()> {
        self.report_pixels(self.pixel_count * done.min(total) / total.max(1) / 2)
    }

    pub(super) fn report_finished(&self) {
        self.run.images_done.fetch_add(1, Ordering::Relaxed);
        let _ = self.report_pixels(self.pixel_count);
    }

    /// Reports that `pixels` of this image are done in all. Only those that were not reported before are added to the run.
    fn report_pixels(&self, pixels: u64) -> ControlFlow<()> {
        let new_pixels = pixels.saturating_sub(self.pixels_reported.fetch_max(pixels, Ordering::Relaxed));
        self.run.pixels_done.fetch_add(new_pixels, Ordering::Relaxed);
        self.run.report()
    }
}
