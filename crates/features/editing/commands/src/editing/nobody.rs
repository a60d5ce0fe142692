//! Notices when `background` or `backdrop` has found nobody in a photo, and so has changed all of it; and when a filter has used
//! only the first frame or page of a file.

use crdt::fact::Image;
use filters::Recipe;
use versions::person_search::{finds_nobody, steps_before_search};

use commands_core::prelude::*;

/// A part of the replies of `filter`, `preview`, `apply` and `stage keep`.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct NobodyFound {
    /// The photos in which `background` or `backdrop` has found no person.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub nobody_found: Vec<String>,
}

impl NobodyFound {
    /// What people read. `None` if somebody was found in each photo.
    pub(crate) fn note(&self) -> Option<String> {
        if self.nobody_found.is_empty() {
            return None;
        }

        let photos = human::list_names(&self.nobody_found, 5);
        Some(format!(
            "nobody was found in {photos}, or only somebody very small: nearly all was treated as background"
        ))
    }

    pub(crate) fn line(&self) -> Option<String> {
        self.note().map(|note| note + "\n")
    }
}

/// The names of the photos in which the recipes of these versions have found nobody.
pub(crate) async fn sources_without_person(
    node: &Handle,
    id: AlbumId,
    versions: &[ImageEntry],
    progress_sender: &ProgressSender,
) -> NobodyFound {
    let mut nobody_found = Vec::new();
    for version in images_of(node, id, versions).await {
        tokio::select! {
            name = source_without_person(node, id, version) => nobody_found.extend(name),
            () = progress_sender.closed() => return NobodyFound::default(),
        }
    }
    NobodyFound { nobody_found }
}

/// The names of the animated PNGs and the TIFFs of several pages of which these versions were made. Of other animations all frames
/// are filtered.
pub(crate) async fn sources_with_more_frames(
    node: &Handle,
    id: AlbumId,
    versions: &[ImageEntry],
) -> Vec<String> {
    let made = images_of(node, id, versions).await;
    let find_sources = move |node: &Snapshot| {
        let Ok(album) = album_here(node, id) else { return Vec::new() };
        made.iter().filter_map(|made| still_source(album, made)).collect::<Vec<Image>>()
    };
    names_with_more_frames(node, node.read_snapshot(find_sources).await.unwrap_or_default()).await
}

/// The names of the animated PNGs and the TIFFs of several pages among these images.
pub(crate) async fn names_with_more_frames(node: &Handle, mut sources: Vec<Image>) -> Vec<String> {
    sources.retain(|source| {
        source.shape.as_ref().is_some_and(|shape| matches!(&shape.media[..], "image/png" | "image/tiff"))
    });

    let mut names = Vec::new();
    for source in sources {
        let (blobs, hash) = (node.blobs.clone(), source.hash);
        let Ok(file) = blocking(move || blobs.read(&hash.0)).await else { continue };
        if node.decoder.describe(file).await.is_ok_and(|file| file.description.probe.frames_ignored) {
            names.push(source.name);
        }
    }
    names
}

async fn images_of(node: &Handle, id: AlbumId, versions: &[ImageEntry]) -> Vec<Image> {
    let hashes: Vec<BlobHash> = versions.iter().map(|version| version.hash.0).collect();
    let find_versions = move |node: &Snapshot| {
        let Ok(album) = album_here(node, id) else { return Vec::new() };
        let views = hashes.iter().filter_map(|hash| album.images_of_blob(hash).into_iter().next());
        views.map(|view| view.image).collect::<Vec<Image>>()
    };
    node.read_snapshot(find_versions).await.unwrap_or_default()
}

/// Also `None` if it cannot be told. The version is in the album by now, so nothing here may fail the command.
pub(crate) async fn source_without_person(node: &Handle, id: AlbumId, made: Image) -> Option<String> {
    let recipe: Recipe = made.version.as_ref()?.recipe.parse().ok()?;
    let is_first_step = steps_before_search(&recipe)? == 0;

    let find_source = move |node: &Snapshot| still_source(album_here(node, id).ok()?, &made);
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
fn still_source(album: &Album, made: &Image) -> Option<Image> {
    let version = made.version.as_ref()?;
    if versions::clip::is_clip_engine(&version.pixel_engine) {
        return None;
    }

    let view = album.images_of_blob(&version.source).into_iter().next()?;
    Some(Image { name: view.name, ..view.image })
}
