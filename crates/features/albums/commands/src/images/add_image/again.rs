//! Adds an image once more that the album has already, because the user has named its file.
//!
//! The album is an OR-Set: a removal takes away only the entries that its author has seen. So an add wins over a concurrent removal
//! only if it writes an entry with a new dot, also where the image is there already. Folders and long lists write none, since importing
//! a folder again is no decision about each photo in it.
//!
//! The new entry replaces the user's own earlier one, so repeating the command does not make the album grow. Beside an entry of
//! another member it is a twin, and people see the two as one image.

use crdt::{Draft, ImageView};

use super::report::file_name;
use super::{AddedImages, ToldFile};
use commands_core::common::apart::others_can_edit;
use commands_core::prelude::*;

/// A longer list is most likely what the shell has made of a pattern, and counts as a folder.
const NAMED_MAX: usize = 20;

/// Whether these paths are a decision about each photo. An archive is like a folder.
pub(super) fn is_each_meant(paths: &[PathBuf]) -> bool {
    let is_archive =
        |path: &PathBuf| path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("zip"));
    paths.len() <= NAMED_MAX && paths.iter().all(|path| path.is_file() && !is_archive(path))
}

/// The edit that gives new dots to those of these files that the album has. Several get them only if others can remove them.
pub(super) fn draft_for_files(node: &Snapshot, album: &Album, files: &[ToldFile]) -> Draft {
    let mut renewals = Draft::default();
    if files.len() > NAMED_MAX || (files.len() > 1 && !others_can_edit(node, album)) {
        return renewals;
    }

    let mut seen = BTreeSet::new();
    for file in files.iter().filter(|file| seen.insert(file.hash)) {
        let path = file.path.to_string_lossy();
        let Some(entry) = entry_of_file(node, album, &file.hash, file_name(&path)) else { continue };

        let renewal = draft(node, album, &entry);
        renewals.facts.extend(renewal.facts);
        renewals.removes.extend(renewal.removes);
    }
    renewals
}

/// Gives new dots to the known files of a list that also has new ones, and returns the list.
///
/// This is a command of its own, so that the log and the undo of the next one name just the photos that are new.
pub(super) async fn renew_first(node: &Handle, id: AlbumId, files: Vec<ToldFile>) -> Result<Vec<ToldFile>> {
    // Usually all are new, and asking that is cheaper than planning an edit.
    let hashes: Vec<BlobHash> = files.iter().take(NAMED_MAX).map(|file| file.hash).collect();
    let is_any_known = move |node: &mut Node| {
        node.engine.album(&id).is_some_and(|album| hashes.iter().any(|hash| album.names_blob(hash)))
    };
    if !node.with(is_any_known).await? {
        return Ok(files);
    }

    let plan = move |node: &Snapshot| {
        let album = album_here(node, id)?;
        rights::refuse_if_deleted(node, album)?;

        let renewals = draft_for_files(node, album, &files);
        Ok((files, id, Wish::Draft(renewals)))
    };

    let (files, edit) = plan_edit(node, Origin::Person, plan).await?;
    edit.write(node).await?;
    Ok(files)
}

/// The entry to write again for a file. If the album has the file under several names, `name` is preferred.
fn entry_of_file(node: &Snapshot, album: &Album, file: &BlobHash, name: &str) -> Option<ImageView> {
    let mut entries = album.images_of_blob(file);

    // The user must not sign another member's claim that a recipe gives this file. And to an entry without a file they only bring
    // the bytes.
    entries.retain(|view| {
        view.image.shape.is_some() && (view.image.version.is_none() || Some(view.user) == node.user())
    });
    entries.into_iter().min_by_key(|view| view.image.name != name)
}

/// The edit that gives the image of this entry a new dot.
pub fn draft(node: &Snapshot, album: &Album, entry: &ImageView) -> Draft {
    let mut own_entries = album.images_of_blob(&entry.image.hash);
    own_entries.retain(|view| view.image.name == entry.image.name && Some(view.user) == node.user());

    // An entry that the user has copied here for somebody else stays, or the photo would lose its author.
    own_entries.retain(|view| view.added_by == view.user || album.carried_by(&view.id).is_none());

    // The entry is taken as it was written, because a later renaming refers to the name that it had then.
    let written = album.read_fact(&own_entries.first().unwrap_or(entry).id);
    Draft { facts: written.into_iter().collect(), removes: own_entries.iter().map(|view| view.id).collect() }
}

/// The name of the image, if the command has written an entry for one that people saw under this name before.
pub(super) async fn name_if_added_again(
    node: &Handle,
    report: &AddedImages,
    command: CommandId,
) -> Result<Option<String>> {
    if report.added.len() + report.already.len() != 1 {
        return Ok(None);
    }

    let was_known = report.added.is_empty();
    let find_name = move |node: &Snapshot| {
        let (album, op) = node.engine.albums().find_map(|album| Some((album, album.op(&command)?)))?;
        let Fact::Image(image) = &op.facts.first()?.fact else { return None };

        // With `--as` the image counts as added, and is known only by having a twin.
        let mut twins = album.images_of_blob(&image.hash);
        let name = twins.last()?.image.name.clone();
        twins.retain(|view| view.image.name == name);
        (was_known || twins.len() > 1).then(|| twins.swap_remove(0).name)
    };
    node.read_snapshot(find_name).await
}
