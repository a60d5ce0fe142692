//! What a copy would let the other album see although an edit leaves it out, in the album that it comes from or in any other album
//! of the user. A link to chosen photos is asked the same about the other albums.

use node::find::photo::Photo;
use node::stacks::{self, Reach};

use super::transfer::Transfer;
use crate::common::transfers::has_other_members;
use crate::images::remove_image::uncovered_by_removal;
use crate::outsiders::chosen::ChosenPhotos;
use crate::outsiders::cuts::Edits;
use crate::prelude::*;
use crate::selection::all_albums::library_with;

/// Which of the copied files count as seen in the other album.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Seen {
    /// The pictures that it shows.
    Pictures,
    /// If it has other members, also the originals beneath these. The gallery shows nobody that they go along.
    OriginalsToo,
}

impl Transfer {
    pub(super) fn uncovered(&self, node: &Snapshot, seen: Seen) -> Result<Vec<UncoveredPhoto>> {
        let from = node.album(self.album.as_deref())?;
        let to = node.album(Some(&self.to))?;
        let views = self.which.find_stacked(node, from, Reach::Beneath)?;
        let copied: BTreeSet<BlobHash> = views.iter().map(|view| view.image.hash).collect();
        let stacks = stacks::current(node, from);
        let edits = Edits::of(from);

        // The other album shows a photo that comes without its edit, and a file that comes without its photo, as they are.
        let is_shown_itself = |file: &BlobHash| match stacks.top_above(file) {
            Some(photo) => !copied.contains(&photo),
            None => stacks.shown(from, file).is_none_or(|edit| !copied.contains(&edit.image.hash)),
        };
        let loses_its_edit = |file: &&BlobHash| {
            is_shown_itself(file) && (stacks.is_beneath(file) || stacks.shown(from, file).is_some())
        };
        let without_edit = copied.iter().filter(loses_its_edit);
        let mut uncovered: Vec<_> =
            without_edit.filter_map(|file| edits.uncovered_by_file(&stacks, *file)).collect();

        let is_shown_edit = |file: &BlobHash| {
            let edit = stacks.top_above(file).and_then(|photo| stacks.shown(from, &photo));
            edit.is_some_and(|edit| edit.image.hash == *file)
        };
        let are_all_seen = seen == Seen::OriginalsToo && has_other_members(node, to);
        let is_seen = |file: &BlobHash| are_all_seen || is_shown_itself(file) || is_shown_edit(file);

        let albums = library_with(node, from);
        for file in copied.iter().filter(|file| !to.has_file(file) && is_seen(file)) {
            uncovered.extend(hidden_in(node, &albums, &edits, *file));
        }

        // The sort is stable, so what the photo's own album says of it stays.
        uncovered.sort_by(|one, other| one.photo.cmp(&other.photo));
        uncovered.dedup_by(|later, first| later.photo == first.photo);

        if self.is_move {
            uncovered.extend(uncovered_by_removal(node, from, &self.which)?);
        }
        Ok(uncovered)
    }
}

/// What a link to these photos would show although another album hides it. The link's own album decides what else is left out.
pub(crate) fn uncovered_by_link(
    node: &Snapshot,
    album_label: Option<&str>,
    chosen: Option<&ChosenPhotos>,
) -> Result<Vec<UncoveredPhoto>> {
    let album = node.album(album_label)?;
    let stacks = stacks::current(node, album);
    let edits = Edits::of(album);

    let mut other_albums = library_with(node, album);
    other_albums.retain(|other| other.id() != album.id());

    let photos = chosen.into_iter().flat_map(ChosenPhotos::photos);
    let pictures = photos.map(|photo| stacks.shown(album, &photo).map_or(photo, |edit| edit.image.hash));
    Ok(pictures.filter_map(|picture| hidden_in(node, &other_albums, &edits, picture)).collect())
}

/// The first album that hides a part which this file shows. `origin` tells how the file was made. A crop does not count here,
/// since each album may frame a photo in its own way.
fn hidden_in(
    node: &Snapshot,
    albums: &[&Album],
    origin: &Edits<'_>,
    file: BlobHash,
) -> Option<UncoveredPhoto> {
    let picture = origin.lineage(file);
    let original = picture.as_ref().map_or(file, |picture| picture.original);

    Photo::among(albums, original).holders().find_map(|album| {
        let stacks = stacks::current(node, album);
        let edits = Edits::of(album);
        let photo = stacks.top_above(&original).unwrap_or(original);

        let uncovered = edits.uncovered_by(&stacks, photo, picture.as_ref())?;
        let hides = uncovered.hides || edits.lost_cut(&photo).is_some_and(|edit| edits.hides(edit));
        hides.then(|| UncoveredPhoto { hides, album: Some(album.name().to_owned()), ..uncovered })
    })
}
