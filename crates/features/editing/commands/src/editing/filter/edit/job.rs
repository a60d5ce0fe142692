//! Makes and stores the picture of one photo of an edit.

use std::ops::ControlFlow;

use crdt::fact::{Image, Version};
use filters::Recipe;
use metadata::rewrite::{with_image_id, without_people};
use node::together::load_background;
use parking_lot::Mutex;
use versions::finishing::{LastTouches, Resolution};

use super::Attention;
use crate::editing::filter::EditKind;
use crate::editing::versions::unchanged::{Made, make_version_if_changed};
use crate::editing::versions::{
    apply_with_progress, make_version, read_image_bytes, store_version, unless_stopped,
};
use albums_commands::images::finished::{SourceFiles, find_source_facts};
use commands_core::outsiders::cuts::{Lineage, has_hide};
use commands_core::prelude::*;

/// Digits of a hash that make the id in a separate photo.
const ID_DIGITS: usize = 32;

#[derive(Clone)]
pub(super) struct Job {
    /// The name and the file of the top of the stack.
    pub name: String,
    pub photo: BlobHash,
    /// The picture to which steps are added.
    pub base: BlobHash,
    /// The picture that the photo showed when `recipe` was written, and the choices that it then had.
    pub began_from: BlobHash,
    pub known_choices: Vec<BlobHash>,
    /// What `recipe` runs on.
    pub source: Image,
    pub recipe: Recipe,
    /// That of the result.
    pub lineage: Option<Lineage>,
    /// The hash of the pixels of `base`, if that is not the source itself.
    pub base_pixels: Option<[u8; 32]>,
    /// Whether the new steps hide something. The album must record that, even where the box has the colour of the photo.
    pub hides: bool,
    /// Whether no step is left, so that no picture has to be made.
    pub shows_original: bool,
}

/// The jobs of one command. No two have the same source.
pub(crate) struct Jobs {
    pub(super) album: AlbumId,
    pub(super) kind: EditKind,
    pub(super) by_source: BTreeMap<BlobHash, Job>,
    attention: Attention,
    /// A version that is stored already. A job with the same source and recipe takes it.
    made_before: Option<Image>,
    /// The names of the photos that were skipped because their steps change nothing.
    unchanged: Mutex<Vec<String>>,
}

impl Jobs {
    pub(super) fn new(
        album: AlbumId,
        kind: EditKind,
        attention: Attention,
        jobs: Vec<Job>,
        made_before: Option<Image>,
    ) -> Self {
        let by_source = jobs.into_iter().map(|job| (job.source.hash, job)).collect();
        Jobs { album, kind, by_source, attention, made_before, unchanged: Mutex::default() }
    }

    pub(super) fn unchanged_names(&self) -> Vec<String> {
        self.unchanged.lock().clone()
    }

    /// Returns the entry of a version, also for a separate photo. `None` if the work was stopped, or the photo needs no change.
    pub(crate) async fn make(
        &self,
        node: &Handle,
        source: &Image,
        progress_sender: &ProgressSender,
        on_progress: impl FnMut(u64, u64) -> ControlFlow<()> + Send + 'static,
    ) -> Result<Option<Image>> {
        let job = &self.by_source[&source.hash];
        let is_wanted =
            |version: &Version| version.source == source.hash && version.recipe == job.recipe.to_string();
        if let Some(picture) =
            self.made_before.as_ref().filter(|picture| picture.version.as_deref().is_some_and(is_wanted))
        {
            return Ok(Some(picture.clone()));
        }

        let recipe = load_background(node, self.album, job.recipe.clone()).await?;
        if self.kind == EditKind::Show && self.attention == Attention::Many && !job.hides {
            let made =
                make_version_if_changed(node, source, recipe, job.base_pixels, progress_sender, on_progress);
            return match Box::pin(made).await? {
                Made::Version(image) => Ok(Some(*image)),
                Made::Stopped => Ok(None),
                Made::Unchanged => {
                    self.unchanged.lock().push(job.name.clone());
                    Ok(None)
                }
            };
        }
        if self.kind == EditKind::Show {
            return make_version(node, source, recipe, progress_sender, on_progress).await;
        }

        let bytes = read_image_bytes(node, source.hash).await?;
        let made = apply_with_progress(node, &bytes, recipe.clone(), progress_sender, on_progress).await;
        let Some(mut version) = unless_stopped(made)? else { return Ok(None) };

        let original = job.lineage.as_ref().map_or(source.hash, |lineage| lineage.original);
        let files = SourceFiles { picture: source.hash, original, needs_original: false };
        let facts = find_source_facts(node, files, &job.name, progress_sender).await?;
        let file = std::mem::take(&mut version.bytes);
        let is_covered = job.lineage.as_ref().is_none_or(|lineage| has_hide(&lineage.steps.join("+")));
        version.bytes = blocking(move || as_own_photo(file, facts.resolution, is_covered)).await;

        store_version(node, source, recipe.to_string(), version).await.map(Some)
    }
}

/// Nothing will say that this file is an edit, so it is cleaned now and not on its way out.
fn as_own_photo(file: Vec<u8>, resolution: Option<Resolution>, is_covered: bool) -> Vec<u8> {
    let id = blake3::hash(&file).to_hex();
    let file = if is_covered { without_people(file) } else { file };
    let file =
        LastTouches { resolution, wipes_second_pictures: true, ..LastTouches::default() }.give_to(file);

    // Albums know files by their bytes. Without an id this one would be the version that the same recipe makes.
    with_image_id(&file, &id[..ID_DIGITS]).unwrap_or(file)
}
