//! The result of a stage. On a stage, members look at one image together and vote on how to filter it (docs/internals/protocol.md §17). The
//! result is that image, filtered by the recipe that won. Members who share work make it together, and screens show its rows as they
//! arrive. It is in no album until somebody keeps it.
//!
//! `stage_results.rs` creates a [`StageResult`] and runs [`StageResult::run`] as a task. Screens and commands read the result's
//! progress and its strips meanwhile, or wait for the whole file (the *version*).

use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Arc;

use crdt::id::{AlbumId, BlobHash};
use filters::Recipe;
use messages::News;
use parking_lot::Mutex;
use tokio::sync::watch;
use versions::Version;

use super::asker::{Helper, MadePart, SharedWork};
use super::load_background;
use crate::common::blocking;
use crate::news;
use crate::run::Handle;

/// Longest side of a strip, in pixels.
const STRIP_SIDE_MAX: u32 = 1600;

/// The result of one stage: one image, filtered by one recipe.
pub struct StageResult {
    pub image: BlobHash,
    pub recipe: String,
    /// The rows that are here, by the first row of each strip.
    strips: Mutex<BTreeMap<u32, Strip>>,
    /// The whole result, once it is made.
    version: Mutex<Option<Arc<Version>>>,
    /// The devices that make it, and what each does.
    helpers: Mutex<Vec<Helper>>,
    progress: watch::Sender<ResultProgress>,
}

impl StageResult {
    /// A result of which nothing is made yet.
    pub(super) fn new(image: BlobHash, recipe: String) -> Self {
        StageResult {
            image,
            recipe,
            strips: Mutex::default(),
            version: Mutex::default(),
            helpers: Mutex::default(),
            progress: watch::Sender::new(ResultProgress::default()),
        }
    }

    /// Makes the result, and tells those who wait for it that the work has ended. `name` is the image's name in the album.
    pub(super) async fn run(&self, node: &Handle, album: AlbumId, name: &str) {
        let is_made = self.make(node, album, name).await.is_some();
        self.progress.send_modify(|progress| progress.end(is_made));
        self.report_progress(node, album);
    }

    /// Tells those who wait for the result that the work has ended, because its task is being dropped.
    pub(super) fn abandon(&self) {
        self.progress.send_modify(|progress| progress.has_ended = true);
    }

    pub fn progress(&self) -> ResultProgress {
        *self.progress.borrow()
    }

    /// The rows that are here, from the top.
    pub fn strips(&self) -> Vec<Strip> {
        self.strips.lock().values().cloned().collect()
    }

    pub fn helpers(&self) -> Vec<Helper> {
        self.helpers.lock().clone()
    }

    /// Waits until the result is made, and returns it; `None` if it cannot be made. `report_progress` is called each time more of it
    /// is made.
    pub async fn wait_for_version(&self, report_progress: impl Fn(ResultProgress)) -> Option<Arc<Version>> {
        let mut changes = self.progress.subscribe();
        loop {
            let progress = *changes.borrow_and_update();
            if progress.has_ended {
                return self.version.lock().clone();
            }
            report_progress(progress);
            changes.changed().await.ok()?;
        }
    }

    /// Makes the result. If that fails, the version stays `None`.
    async fn make(&self, node: &Handle, album: AlbumId, name: &str) -> Option<()> {
        let recipe: Recipe = self.recipe.parse().ok()?;
        let recipe = load_background(node, album, recipe).await.ok()?;
        let (blobs, image) = (node.blobs.clone(), self.image);
        let file = blocking(move || blobs.read(&image.0)).await.ok()?;
        let own_device = node.with(|node| node.device()).await.ok()??;
        let shared_work = SharedWork::begin_stage_result(node, album, recipe, own_device).await;
        let on_part = |part: &MadePart| {
            let rows_made = self.add_strip(part);
            *self.helpers.lock() = shared_work.helpers();
            self.progress.send_modify(|progress| {
                progress.rows_made = rows_made;
                progress.rows = part.picture_height;
            });
            self.report_progress(node, album);
        };
        let version = shared_work.make_version((self.image, name), file, on_part).await;
        let version = version.inspect_err(|error| tracing::info!("the stage's result: {error}")).ok()?;
        *self.version.lock() = Some(Arc::new(version));
        Some(())
    }

    /// Keeps a part that a device has made as a strip. Returns how many rows all strips have.
    fn add_strip(&self, part: &MadePart) -> u32 {
        // Encoding a strip takes only a few milliseconds, so it is done here.
        let icc = part.picture.description().metadata.icc.as_deref();
        let jpeg = codec::preview_with_profile(&part.pixels, STRIP_SIDE_MAX, icc);
        let jpeg = jpeg.unwrap_or_default();
        let strip = Strip { rows: part.rows.clone(), width: part.pixels.width, jpeg: Arc::new(jpeg) };
        let mut strips = self.strips.lock();
        strips.insert(part.rows.start, strip);
        strips.values().map(|strip| strip.rows.len() as u32).sum()
    }

    /// Tells the programs that are attached to this node, such as a prompt, how much of the result is made.
    fn report_progress(&self, node: &Handle, album: AlbumId) {
        let news = News::StageMade { recipe: self.recipe.clone(), percent: self.progress().percent() };
        node.enqueue(move |node| {
            let name = node.engine.album(&album).map(|album| album.name().to_owned());
            news::report(node, name, news);
        });
    }
}

/// Some rows of a result, as a screen shows them. Each part that a device makes becomes one strip.
#[derive(Debug, Clone)]
pub struct Strip {
    pub rows: Range<u32>,
    /// The result's width in pixels; the JPEG may be smaller.
    pub width: u32,
    /// These rows as a JPEG of at most 1,600 pixels a side.
    pub jpeg: Arc<Vec<u8>>,
}

/// How much of a result is made.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ResultProgress {
    /// Rows that are made.
    pub rows_made: u32,
    /// All rows of the result; 0 while that number is not known.
    pub rows: u32,
    /// Whether the work has ended, with a result or without.
    pub has_ended: bool,
}

impl ResultProgress {
    /// 100 only once the result can be kept.
    pub fn percent(self) -> u64 {
        let percent = u64::from(self.rows_made) * 100 / u64::from(self.rows.max(1));
        if self.has_ended { percent } else { percent.min(99) }
    }

    /// Whether the work has ended without a result.
    pub fn has_failed(self) -> bool {
        self.has_ended && self.percent() < 100
    }

    /// Notes that the work has ended. Without a result no row counts, as writing its file can fail after all rows are made.
    fn end(&mut self, is_made: bool) {
        self.has_ended = true;
        if !is_made {
            self.rows_made = 0;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_result_without_a_file_has_failed_even_if_all_rows_were_made() {
        let all_rows = ResultProgress { rows_made: 9, rows: 9, has_ended: false };
        assert_eq!(all_rows.percent(), 99);
        let end = |is_made| {
            let mut progress = all_rows;
            progress.end(is_made);
            (progress.percent(), progress.has_failed())
        };
        assert_eq!((end(true), end(false)), ((100, false), (0, true)));
    }
}
