//! Repeats in a successor what the user has purged in the old album after it was continued, and warns of the rest.
//!
//! Only the computer that wrote a purge repeats it. Another might have missed that it was called back, or take the word of a
//! stolen one, and would delete its own copy without the delay.

use albums_commands::albums::succession_notes::{late_purges, of_purges_behind};
use commands_core::prelude::*;

/// Writes an ordinary purge. So the members wait for their delay, and photos are set aside for those who first added them.
pub(super) async fn repeat(node: &Handle, archive: AlbumId, followed: AlbumId) -> Result<()> {
    let plan = move |node: &Snapshot| {
        let user = node.user().ok_or_else(|| edit_failure(EditError::NoUser))?;
        let album = album_here(node, followed)?;
        let files = files_to_purge(node, album_here(node, archive)?, album);

        let mut plans = if files.is_empty() { Vec::new() } else { album.plan_purges(&user, &files) };
        plans.retain(|plan| plan.is_allowed);

        let draft = engine::purge::draft(album, &user, &plans, clock_ms(), false);
        Ok(((album.name().to_owned(), plans.len() as u64), followed, Wish::Draft(draft)))
    };

    let ((album, count), edit) = plan_edit(node, Origin::Background, plan).await?;
    if Box::pin(edit.write(node)).await?.is_none() {
        return Ok(());
    }

    Box::pin(search_index::faces::tidy(node)).await;
    Box::pin(node::purge::sweep(node)).await;

    let photos = human::files(count);

    let text = format!("your purge of {photos} in the old album was repeated in {album}; \0/purges lists it");
    warn(node, album, text).await
}

fn files_to_purge(node: &Snapshot, archive: &Album, album: &Album) -> BTreeSet<BlobHash> {
    // Somebody who leaves an heir for a rival, or goes back, may have purged a photo only to take it away from that heir.
    let goes_onward = node.predecessors_of(album.id()).contains(&archive.id());
    if !goes_onward || node.my_role(album) < Role::Contributor {
        return BTreeSet::new();
    }

    let repeatable = late_purges(node, archive, album).repeatable.into_iter();
    repeatable.filter(|(_, device)| Some(*device) == node.device()).map(|(file, _)| file).collect()
}

/// A computer may follow without being asked, so its user has no reason to look at `status`.
pub(super) async fn warn_of_the_rest(node: &Handle, followed: AlbumId) -> Result<()> {
    let find = move |node: &Snapshot| of_purges_behind(node, node.engine.album(&followed)?);
    let Some(note) = node.read_snapshot(find).await? else { return Ok(()) };

    let text = format!("{}; {}", note.text, note.fix);
    warn(node, note.album, text).await
}

async fn warn(node: &Handle, album: String, text: String) -> Result<()> {
    node.with(move |node| node::news::report(node, Some(album), messages::News::Warning { text })).await
}
