//! Asks about the photos that an album has already, before somebody gets more of them. They have entered while it was private, or
//! before the setting `strip_gps` was on.

use super::doubts::NAMED_MAX;
use super::{covered, places};
use crate::arrivals::Arrival;
use crate::command::asking::require_yes_to;
use crate::prelude::*;
use crate::reveals::Doubt;
use crate::selection::finder::Finder;

/// For whoever is to get an album's originals. It asks if the user's photos there have places, although `strip_gps` is on.
pub async fn require_yes_to_places(
    node: &Handle,
    album_label: Option<AlbumLabel>,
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

    let have_positions = Finder::of(node).have_positions(node, id, &photos, progress_sender).await;
    let with_places = photos.into_iter().zip(have_positions).filter(|(_, has_position)| *has_position);
    let names: Vec<String> = with_places.map(|(photo, _)| photo.name).collect();
    if names.is_empty() {
        return Ok(());
    }

    let text = format!(
        "although strip_gps is on, the originals of {album} tell the location of {}\n\
         to leave it out, share a new album first, and then copy the photos there with \0/copyImage\n",
        clean(&human::list_names(&names, NAMED_MAX))
    );
    let doubts: Vec<Doubt> = names.into_iter().map(|photo| Doubt::Place { photo }).collect();
    require_yes_to(&(id, &doubts), text, "Share it?", &doubts)
}

/// For a new curator or owner, who can restore all that is in the trash. It asks about what the user would be asked about by `restore`.
pub async fn require_yes_to_trash(node: &Handle, album_label: Option<AlbumLabel>) -> Result<()> {
    let list_removed = move |node: &Snapshot| {
        let album = node.album(album_label.as_deref()).ok()?;
        let mut removed = album.gone();
        removed.retain(|view| Some(view.added_by) == node.user() && view.image.version.is_none());
        removed.retain(|view| !album.has_file(&view.image.hash));

        let arrivals: Vec<Arrival> = removed.iter().map(|view| Arrival::of(&view.image)).collect();
        Some((album.id(), shorten(album.name(), IMAGE_NAME_COLUMNS), arrivals))
    };
    let Some((id, album, arrivals)) = node.read_snapshot(list_removed).await? else { return Ok(()) };

    let mut doubts = Box::pin(covered::doubts(node, id, &arrivals)).await?;
    if node.strip_gps.is_on().await {
        doubts.extend(Box::pin(places::doubts(node, &arrivals)).await);
    }
    if doubts.is_empty() {
        return Ok(());
    }

    let text = format!(
        "a curator or owner can restore the photos in the trash of {album}, with their locations and hidden parts\n{}\
         \0/purge NAME deletes a photo permanently\n",
        super::doubts::lines_of(&doubts, &album)
    );
    require_yes_to(&(id, &doubts), text, "Share it?", &doubts)
}
