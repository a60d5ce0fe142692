//! Applies the setting `strip_gps` to files that are stored already. A file without its place has another hash, and is called the
//! *twin* of the file that it was made of.

use node::images::import::StrippedFile;

use super::doubts::NAMED_MAX;
use crate::arrivals::Arrival;
use crate::command::asking::require_yes_to;
use crate::prelude::*;
use crate::reveals::Doubt;
use crate::selection::camera_facts;

/// A stored file without its place.
#[derive(Debug, Clone, Copy)]
pub struct Twin {
    pub hash: BlobHash,
    pub size: u64,
}

/// Stores a twin of each file that has a place.
/// Errors: `partial` if the place of one cannot be removed; `not_found` if one is not here; `disk_full`.
pub(super) async fn store_twins(node: &Handle, arrivals: &[Arrival]) -> Result<BTreeMap<BlobHash, Twin>> {
    let mut twins = BTreeMap::new();

    for Arrival { image, .. } in arrivals {
        let (handle, file) = (node.clone(), image.hash);
        let store_twin = move || {
            let stripped = StrippedFile::of_stored(&handle, file)?;
            stripped.map(|stripped| stripped.store(&handle)).transpose()
        };
        let stored = blocking(store_twin).await.map_err(|failure| with_name(&image.name, failure))?;
        twins.extend(stored.map(|blob| (file, Twin { hash: BlobHash(blob.hash), size: blob.size })));
    }

    let blobs = twins.values().map(|twin| twin.hash).collect();
    node.with(move |node| node.feed(engine::Event::BlobsHere { blobs })).await?;
    Ok(twins)
}

fn with_name(name: &str, failure: Failure) -> Failure {
    let message = format!("{}: {}; nothing was changed", shorten(name, IMAGE_NAME_COLUMNS), failure.message);
    let hint = match failure.code {
        Code::Partial => "leave it out, or turn the setting strip_gps off".to_owned(),
        _ => failure.hint,
    };
    Failure::new(failure.code, message, hint)
}

/// Names the user's own files that tell their place. One that cannot be checked may do so too.
pub(super) async fn doubts(node: &Handle, arrivals: &[Arrival]) -> Vec<Doubt> {
    let mut doubts = Vec::new();

    for Arrival { image, .. } in arrivals.iter().filter(|arrival| arrival.is_own_original) {
        let (handle, file) = (node.clone(), image.hash);
        let has_no_place = blocking(move || matches!(StrippedFile::of_stored(&handle, file), Ok(None))).await;
        if !has_no_place {
            doubts.push(Doubt::Place { photo: image.name.clone() });
        }
    }
    doubts
}

/// Asks before an album gets a new member, if the user's photos in it have places. They came before the setting, or were copied while
/// the album was private.
pub async fn require_yes_to_places(
    node: &Handle,
    album_label: Option<String>,
    progress_sender: &ProgressSender,
) -> Result<()> {
    if !node.strip_gps.is_on().await {
        return Ok(());
    }

    let list_own_photos = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref()).ok()?;
        let mut views: Vec<_> = album.images().collect();
        views.retain(|view| Some(view.added_by) == node.user() && view.image.version.is_none());
        Some((album.id(), shorten(album.name(), IMAGE_NAME_COLUMNS), node.image_entries(album, views)))
    };
    // The command itself reports a wrong album.
    let Some((id, album, photos)) = node.read_snapshot(list_own_photos).await? else { return Ok(()) };

    let facts = camera_facts::read(node, id, &photos, progress_sender).await;
    let with_places = photos.into_iter().zip(facts).filter(|(_, facts)| facts.position.is_some());
    let names: Vec<String> = with_places.map(|(photo, _)| photo.name).collect();
    if names.is_empty() {
        return Ok(());
    }

    let text = format!(
        "although strip_gps is on, a member of {album} would get the location of {}\n\
         to leave it out, share a new album first, and then copy the photos there with \0/copyImage\n",
        clean(&human::list_names(&names, NAMED_MAX))
    );
    let doubts: Vec<Doubt> = names.into_iter().map(|photo| Doubt::Place { photo }).collect();
    require_yes_to(&(id, &doubts), text, "Share it?", &doubts)
}
