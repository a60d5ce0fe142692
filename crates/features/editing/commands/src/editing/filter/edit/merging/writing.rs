//! Adds the pictures of merged edits to the album, with their notes, as one command that no person has asked for.

use crdt::fact::Image;
use crdt::note::{Field, Note};
use crdt::overruled::mark_as_merge;
use filters::edit::rotates;
use node::overruled::Merging;
use node::stacks::Stacks;

use super::super::adding::entry_to_show;
use super::DueMerge;
use albums_commands::images::adding::{note_stored, read_stacks, stored_files};
use albums_commands::images::replaced_edits::dispensable_entries;
use commands_core::outsiders::cuts::{Edits, Lineage};
use commands_core::prelude::*;

/// Returns the photos that have got their picture.
pub(super) async fn write(
    node: &Handle,
    id: AlbumId,
    pictures: Vec<(DueMerge, Image)>,
) -> Result<Vec<BlobHash>> {
    let stacks = read_stacks(node, id).await?;

    let start_writing = move |node: &mut Node| {
        let album = album_here(node, id)?;
        rights::require_role(node, album, Role::Contributor)?;

        // The new notes replace all choices that are here by now, so none may have come while the pictures were made.
        let current = pictures.into_iter().filter(|(due, _)| is_still_due(album, due));
        let (mut accepted, refused): (Vec<_>, Vec<_>) =
            current.partition(|(due, picture)| can_be_shown(album, &stacks, due, picture));

        // An edit that only lacked its file has that again, unless this release writes another one.
        let files = stored_files(accepted.iter().map(|(_, picture)| picture));
        accepted.retain(|(due, picture)| due.rival_pictures.iter().any(|rival| rival.hash != picture.hash));

        let mut replaced = Vec::new();
        for (due, picture) in &accepted {
            let mut rivals: BTreeSet<BlobHash> = due.rival_pictures.iter().map(|rival| rival.hash).collect();
            rivals.remove(&picture.hash);
            replaced.extend(rivals.into_iter().map(|rival| (due.photo, rival)));
        }
        let removes = dispensable_entries(node, album, &replaced, &[]);

        let facts = facts_for(album, &accepted);
        for (due, _) in refused {
            Merging::of(node).note_failed(due.rival_ids);
        }

        note_stored(node, files)?;
        let photos: Vec<BlobHash> = accepted.iter().map(|(due, _)| due.photo).collect();
        Ok::<_, Failure>((photos, edit_by(node, Origin::Background, id, facts, removes)?))
    };
    let (photos, durable) = node.with(start_writing).await??;

    wait_until_stored(durable).await?;
    Ok(photos)
}

fn is_still_due(album: &Album, due: &DueMerge) -> bool {
    let mut files = due.rival_pictures.iter().map(|rival| rival.hash).chain([due.photo]);
    album.rival_ids(&due.photo) == due.rival_ids && files.all(|file| !album.images_of_blob(&file).is_empty())
}

/// The album may have the same file already, and then goes by the recipe that it knows. That one must have all cuts too, which it has
/// not if one member's box lies outside the other's crop.
fn can_be_shown(album: &Album, stacks: &Stacks, due: &DueMerge, picture: &Image) -> bool {
    if album.images_of_blob(&picture.hash).is_empty() {
        return true;
    }

    let edits = Edits::of(album);
    let is_of_this_photo = stacks.top_above(&picture.hash) == Some(due.photo);
    let wanted = Lineage::new(due.photo, &due.recipe.to_string());
    is_of_this_photo && edits.has_cuts_of(edits.lineage(picture.hash).as_ref(), &wanted)
}

fn facts_for(album: &Album, merges: &[(DueMerge, Image)]) -> Vec<Fact> {
    let now = clock_ms();
    let mut entries = Vec::new();
    let mut notes = Vec::new();

    for (due, picture) in merges {
        entries.push(entry_to_show(album, picture, now));
        notes.push(Note::of_file(due.photo, Field::Top, Some(picture.hash.hex()), now));

        let turn = album.noted(&turned_like(due), Field::Turn);
        if turn != album.noted(&picture.hash, Field::Turn) {
            notes.push(Note::of_file(picture.hash, Field::Turn, turn.map(str::to_owned), now));
        }
    }

    let mut facts: Vec<Fact> = entries.into_iter().chain(notes.into_iter().map(Fact::from)).collect();
    if let Some((_, picture)) = merges.first() {
        mark_as_merge(&mut facts, picture.hash, now);
    }
    facts
}

/// The file whose turn the merged edit gets. That is the photo, unless a rival rotates it: its author has set it upright already.
fn turned_like(due: &DueMerge) -> BlobHash {
    let is_rotated = |rival: &&Image| rival.version.as_ref().is_some_and(|version| rotates(&version.recipe));

    let rotated_rival =
        due.rival_pictures.iter().find(is_rotated).filter(|_| rotates(&due.recipe.to_string()));
    rotated_rival.map_or(due.photo, |rival| rival.hash)
}
