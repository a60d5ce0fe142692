//! Notices when `background` or `backdrop` has found nobody in a photo, and so has changed all of it.
//!
//! A recipe only gives pixels. So the person is looked for once more here, on a small copy: it is what `background:none` leaves.

use std::ops::ControlFlow;

use crdt::fact::Image;
use filters::{Raster, Recipe, Samples, Step};

use crate::extension::AddedKeys;
use crate::prelude::*;

/// The network sees 256 pixels a side, so a larger copy would tell no more.
const CUT_OUT: &str = "resize:512+background:none";
/// In landscapes the network often takes a few percent for a person. Less than one pixel in so many counts as nobody.
const PIXELS_PER_SPECK: usize = 20;

/// How many steps come before the first that looks for a person. `None` if none does.
fn steps_before_search(recipe: &Recipe) -> Option<usize> {
    recipe.steps().iter().position(|step| matches!(step, Step::Background(_) | Step::Backdrop(_)))
}

/// Whether the recipe looks for a person in this picture, and finds none.
#[doc(hidden)]
pub fn finds_nobody(recipe: &Recipe, picture: &Raster) -> bool {
    let Some(cut_out) = cut_out_person(recipe, picture) else { return false };

    let person_pixels = match &cut_out.samples {
        Samples::U8(samples) => count_opaque(samples, u8::MAX / 2),
        Samples::U16(samples) => count_opaque(samples, u16::MAX / 2),
    };
    person_pixels * PIXELS_PER_SPECK < cut_out.width as usize * cut_out.height as usize
}

fn cut_out_person(recipe: &Recipe, picture: &Raster) -> Option<Raster> {
    // An earlier step may have cropped the person away, or painted over them.
    let earlier_steps = &recipe.steps()[..steps_before_search(recipe)?];
    let mut steps: Vec<String> = earlier_steps.iter().map(Step::to_string).collect();
    steps.push(CUT_OUT.to_owned());

    let search: Recipe = steps.join("+").parse().ok()?;
    search.apply(picture, &mut |_| ControlFlow::Continue(())).ok()
}

fn count_opaque<T: PartialOrd + Copy>(rgba: &[T], half: T) -> usize {
    rgba.iter().skip(3).step_by(4).filter(|alpha| **alpha > half).count()
}

impl Reply {
    /// This reply, saying that nobody was found in these photos.
    #[doc(hidden)]
    pub fn with_nobody_found(self, nobody_found: Vec<String>) -> Reply {
        self.with_keys(AddedKeys { nobody_found, ..AddedKeys::default() })
    }
}

/// The names of the photos in which the recipes of these versions have found nobody.
pub(crate) async fn sources_without_person(
    node: &Handle,
    id: AlbumId,
    versions: &[ImageEntry],
) -> Vec<String> {
    let mut names = Vec::new();
    for version in versions {
        names.extend(source_without_person(node, id, version).await);
    }
    names
}

/// Also `None` if it cannot be told. The version is in the album by now, so nothing here may fail the command.
async fn source_without_person(node: &Handle, id: AlbumId, version: &ImageEntry) -> Option<String> {
    let recipe: Recipe = version.recipe.as_ref()?.parse().ok()?;
    let is_first_step = steps_before_search(&recipe)? == 0;

    let hash = BlobHash::from_hex(&version.hash)?;
    let find_source = move |node: &Snapshot| still_source(album_here(node, id).ok()?, hash);
    let source = node.read_snapshot(find_source).await.ok()??;

    // The preview is quick to decode, but an earlier step such as `crop` counts the pixels of the photo itself.
    let preview = source.preview.filter(|_| is_first_step).map(|preview| preview.hash);
    let mut files = preview.into_iter().chain([source.hash]);
    let blobs = node.blobs.clone();
    let file = blocking(move || files.find_map(|hash| blobs.read(&hash.0).ok())).await?;

    let picture = node.decoder.decode(&file).await.ok()?;
    blocking(move || finds_nobody(&recipe, &picture.decoded.raster)).await.then_some(source.name)
}

/// The photo that a version was made of, under the name that people see. `None` for a clip, where somebody may come in later.
fn still_source(album: &Album, version: BlobHash) -> Option<Image> {
    let version = album.images_of_blob(&version).into_iter().next()?.image.version?;
    if versions::clip::is_clip_engine(&version.pixel_engine) {
        return None;
    }

    let view = album.images_of_blob(&version.source).into_iter().next()?;
    Some(Image { name: view.name, ..view.image })
}
