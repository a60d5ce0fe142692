//! Decides when the result of a stage is made, and keeps one result for each album.
//!
//! On a *stage*, members look at one image together and vote on a recipe of filters for it. The result is that image, filtered by
//! the recipe that won (`stage_result.rs` makes it). Work begins when [`Node::stage_result`] is first called after a vote. It is
//! stopped by the first call after another recipe has won or the stage was closed.

use std::collections::BTreeMap;
use std::sync::Arc;

use crdt::id::AlbumId;
use tokio_util::task::AbortOnDropHandle;

use super::StageResult;
use crate::run::Node;

/// Media types that hold a single picture, which can be made in parts.
const STILL_MEDIA: [&str; 5] = ["image/jpeg", "image/png", "image/bmp", "image/tiff", "image/heic"];

/// The results of the stages, by album, each with the task that makes it. Dropping the task stops the work.
#[derive(Default)]
pub struct StageResults(BTreeMap<AlbumId, (Arc<StageResult>, AbortOnDropHandle<()>)>);

impl StageResults {
    /// How much of an album's result is made. `None` if nobody has asked for the result, or it could not be made.
    pub fn percent(&self, album: &AlbumId) -> Option<u64> {
        let (result, _) = self.0.get(album)?;
        let progress = result.progress();
        (!progress.has_failed()).then(|| progress.percent())
    }
}

impl Node {
    /// The result of an album's stage. The first call after a vote starts the work. `None` if no recipe has won, if the result was in
    /// the album before the work began, if no member shares work, or if the image on the stage is not here or not a single picture.
    pub fn stage_result(&mut self, id: AlbumId) -> Option<Arc<StageResult>> {
        // The show is the state of the open stage. Its style is the recipe that has won.
        let show = self.stages.of(&id).and_then(|stage| stage.show());
        let wanted = show.and_then(|show| Some((show.image, show.style.clone()?)));
        // Whether a member has added the result to the album.
        let is_kept = show.is_some_and(|show| show.kept.is_some());
        if let (Some((known, _)), Some((image, recipe))) = (self.stage_results.0.get(&id), &wanted)
            && (known.image, &known.recipe) == (*image, recipe)
        {
            return Some(known.clone());
        }
        // Another recipe has won, or the stage was closed. Dropping the old result stops the work on it, here and on other machines.
        if let Some((old, _)) = self.stage_results.0.remove(&id) {
            old.abandon();
            self.helper_service.clear_stage();
        }
        let (image, recipe) = wanted.filter(|_| !is_kept)?;
        let view = self.engine.album(&id)?.images_of_blob(&image).into_iter().next()?;
        let is_still = view.image.shape.is_some_and(|shape| STILL_MEDIA.contains(&shape.media.as_str()));
        let is_work_shared = self.config.share_work || !self.helpers(&id).is_empty();
        if !is_still || !is_work_shared || !self.engine.is_here(&image) {
            return None;
        }
        let result = Arc::new(StageResult::new(image, recipe));
        let (node, new_result) = (self.handle.clone(), result.clone());
        let task = platform::tasks::spawn(async move { new_result.run(&node, id, &view.name).await });
        self.stage_results.0.insert(id, (result.clone(), AbortOnDropHandle::new(task)));
        Some(result)
    }
}
