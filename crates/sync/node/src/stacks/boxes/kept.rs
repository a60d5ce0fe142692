//! Keeps the boxes of an album in the database when the user quits it, since its history is then deleted.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::space::{IfUnreadable, Space};
use crdt::id::{AlbumId, BlobHash};
use decoder::explain::ExplainedError as _;
use messages::Failure;

use super::{BoxIndex, BoxedEdit, StackFile};
use crate::common::has_quit;
use crate::run::{Handle, Node, Snapshot};

/// The database's space with each [`BoxedEdit`] as JSON. A key is the id of its album, its photo and its file.
pub const KEPT_BOXES: Space<Vec<u8>, Option<BoxedEdit>> =
    Space::json("kept-boxes", IfUnreadable::Means(|| None));

fn key_of(edit: &BoxedEdit) -> Vec<u8> {
    [edit.album.0, edit.photo.0, edit.edit.0].concat()
}

/// Stands for a value that cannot be read. It hides all of the photo that its key names.
fn unreadable(key: &[u8]) -> Option<BoxedEdit> {
    let ([album, photo, edit], _) = key.as_chunks::<32>() else { return None };
    Some(BoxedEdit {
        album: AlbumId(*album),
        album_name: "that you have quit".to_owned(),
        photo: BlobHash(*photo),
        photo_name: "a photo".to_owned(),
        edit: BlobHash(*edit),
        edit_name: None,
        chosen_at: 0,
        size: None,
        recipe: None,
        files: vec![StackFile { hash: BlobHash(*photo), likeness: None, recipe: None }],
    })
}

pub(crate) fn load(node: &mut Node) -> Result<(), store::ReadError> {
    let rows = KEPT_BOXES.try_scan(node.db(), &())?;
    let edits = rows.into_iter().filter_map(|(key, edit)| edit.or_else(|| unreadable(&key)));

    node.boxes.kept = Arc::new(BoxIndex::new(edits.collect()));
    Ok(())
}

/// The boxes that would be lost if the user quit this album. Its archives go with it.
pub(crate) fn ending_with(node: &Snapshot, id: AlbumId) -> Vec<BoxedEdit> {
    // Those of such an archive were kept with the album, which could still tell which of them are lifted.
    if node.followed(id) != id && has_quit(node, &node.followed(id)) {
        return Vec::new();
    }

    let ids = node.archives_of(id).into_iter().chain([id]);
    let edits =
        ids.filter_map(|id| node.engine.album(&id)).flat_map(|album| BoxIndex::of(node, album).edits.clone());
    let standing = edits.filter(|edit| !edit.is_superseded(node));
    standing.map(|edit| BoxedEdit { edit_name: None, ..edit }).collect()
}

/// Stores these boxes durably. That may use the store's reserve, since people quit albums on a full disk.
pub async fn keep(handle: &Handle, edits: Vec<BoxedEdit>) -> Result<(), Failure> {
    if edits.is_empty() {
        return Ok(());
    }

    let write_of = |edit: &BoxedEdit| {
        // What is too large is stored as a value that cannot be read.
        let key = key_of(edit);
        KEPT_BOXES.put_if_it_fits(&key, &Some(edit.clone())).unwrap_or_else(|| KEPT_BOXES.put(&key, &None))
    };
    let writes = edits.iter().map(write_of).collect();

    let (sender, stored) = tokio::sync::oneshot::channel();
    let start = move |node: &mut Node| {
        let all = node.boxes.kept.edits.iter().cloned().chain(edits);
        let by_key: BTreeMap<_, _> = all.map(|edit| (key_of(&edit), edit)).collect();
        node.boxes.kept = Arc::new(BoxIndex::new(by_key.into_values().collect()));

        let is_urgent = true;
        node.db().commit_large(writes, is_urgent, Box::new(move |outcome| _ = sender.send(outcome)));
    };
    handle.with(start).await?;

    let outcome = stored.await.map_err(|_| Failure::shutting_down("type the command again"))?;
    outcome.map_err(|error| error.failure())
}
