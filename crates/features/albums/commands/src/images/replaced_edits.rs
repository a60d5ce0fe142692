//! Moves an edit to the trash when a new edit of its photo is shown, so that members do not download every try.
//!
//! The removal is a part of the command that adds the new edit, so one `undo` brings the earlier edit back. No file is deleted.
//! If a member's rating or comment arrives only afterwards, `node::overruled` restores the edit.
//!
//! Only a version that was made to be shown goes this way. It is known by its time: its entry carries the same millisecond as the note
//! that shows it. A version that somebody made first and chose later has two different times.

use std::cell::LazyCell;

use crdt::fact::Image;
use crdt::note::Field;
use crdt::{FactId, ImageView};
use node::stacks::Stacks;
use node::verify::verify_version::checkable_recipe;

use super::remove_image::require_right_to_remove;
use commands_core::prelude::*;

/// Gives each new picture the time of the note that shows it.
pub fn mark_as_made_to_show(album: &Album, pictures: &mut [(String, Image)], notes: &[Fact]) {
    let times: BTreeMap<BlobHash, u64> =
        choices_in(notes).map(|choice| (choice.picture, choice.at)).collect();

    for (_, picture) in pictures {
        let is_new = album.images_of_blob(&picture.hash).is_empty();
        if is_new && let Some(at) = times.get(&picture.hash) {
            picture.at = *at;
        }
    }
}

/// Makes sure that no new picture has the time of the note that shows it, as one may that took less than a millisecond to store.
pub fn mark_as_made_to_keep(pictures: &mut [(String, Image)], notes: &[Fact]) {
    for (_, picture) in pictures {
        if choices_in(notes).any(|choice| choice.picture == picture.hash && choice.at == picture.at) {
            picture.at = picture.at.saturating_sub(1);
        }
    }
}

/// The entries of the edits that these notes replace, and that nobody will miss. `pictures` are about to be added.
pub fn find_replaced(
    node: &Snapshot,
    album: &Album,
    stacks: &Stacks,
    pictures: &[(String, Image)],
    notes: &[Fact],
) -> Vec<FactId> {
    let mut edits = Vec::new();
    for choice in choices_in(notes) {
        let Some(edit) = stacks.shown(album, &choice.photo) else { continue };
        let file = edit.image.hash;

        // An edit that somebody has chosen again later is one that they wanted.
        let shown_at = album.noted_at(&choice.photo, Field::Top);
        let is_shown_as_made =
            album.images_of_blob(&file).iter().any(|entry| Some(entry.image.at) == shown_at);

        if file != choice.picture && is_shown_as_made {
            edits.push((choice.photo, file));
        }
    }
    dispensable_entries(node, album, &edits, pictures)
}

/// The entries of those replaced edits that go to the trash. Each edit is given by its photo and its file. What `pictures` are made
/// of stays.
pub fn dispensable_entries(
    node: &Snapshot,
    album: &Album,
    edits: &[(BlobHash, BlobHash)],
    pictures: &[(String, Image)],
) -> Vec<FactId> {
    // This takes a pass over all versions, which the first edit of a photo does not need.
    let ingredients = LazyCell::new(|| {
        let of_album =
            album.versions_from(BlobHash([0; 32])).flat_map(|(_, image, _)| ingredients_of(&image));
        let of_new = pictures.iter().flat_map(|(_, image)| ingredients_of(image));
        of_album.chain(of_new).collect::<BTreeSet<BlobHash>>()
    });

    let mut replaced = Vec::new();
    for (photo, file) in edits {
        let entries = album.images_of_blob(file);
        let is_dispensable = |entry: &ImageView| {
            album.was_made_to_show(photo, &entry.image)
                && !is_cherished(album, entry)
                && can_be_rebuilt(album, &entry.image)
        };

        if entries.iter().all(is_dispensable)
            && require_right_to_remove(node, album, &entries).is_ok()
            && !ingredients.contains(file)
        {
            replaced.extend(entries.iter().map(|entry| entry.id));
        }
    }
    replaced
}

/// A note that says which picture a photo shows.
pub struct Choice {
    photo: BlobHash,
    pub picture: BlobHash,
    pub at: u64,
}

pub fn choices_in(notes: &[Fact]) -> impl Iterator<Item = Choice> {
    notes.iter().filter_map(|fact| match fact {
        Fact::Note(note) if note.field == Field::Top => {
            let photo = note.image?;
            let picture = note.value.as_deref().map_or(Some(photo), BlobHash::from_hex)?;
            Some(Choice { photo, picture, at: note.at })
        }
        _ => None,
    })
}

/// Whether somebody has rated, described or renamed the version itself, or made it the album's cover.
fn is_cherished(album: &Album, entry: &ImageView) -> bool {
    let file = &entry.image.hash;
    let is_renamed =
        !matches!(album.read_fact(&entry.id), Some(Fact::Image(added)) if added.name == entry.image.name);

    is_renamed
        || album.ratings(file).next().is_some()
        || !album.comments(file).is_empty()
        || album.caption(file).is_some()
        || album.tags(file).next().is_some()
        || !album.presences(file).is_empty()
        || album.cover() == Some(*file)
}

fn can_be_rebuilt(album: &Album, edit: &Image) -> bool {
    let is_known_here = edit.version.as_ref().is_some_and(|version| checkable_recipe(version).is_ok());
    is_known_here && ingredients_of(edit).iter().all(|file| !album.images_of_blob(file).is_empty())
}

/// The files of which a version is made: its source, and perhaps the picture of its background.
fn ingredients_of(image: &Image) -> Vec<BlobHash> {
    let Some(version) = &image.version else { return Vec::new() };

    let background =
        version.recipe.parse::<filters::Recipe>().ok().and_then(|recipe| recipe.background_file());
    background.map(BlobHash).into_iter().chain([version.source]).collect()
}
