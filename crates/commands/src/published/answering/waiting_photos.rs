//! Counts the photos that visitors have sent and that no member has let out yet, for `status`.

use crate::entrances::announcements::Publication;
use crate::extension::links::WaitingPhotos;
use crate::outsiders::WAITING_TAG;
use crate::prelude::*;

/// The files of an album that wait.
pub(crate) fn waiting_files(album: &Album) -> BTreeSet<BlobHash> {
    let entries = album.entries_tagged(&|tag| tag.eq_ignore_ascii_case(WAITING_TAG));
    entries.into_iter().map(|entry| entry.file()).collect()
}

/// Adds to a reply how many photos wait in the albums in which the user may let them out.
pub(crate) async fn with_waiting_photos(reply: Reply, node: &Handle) -> Result<Reply> {
    let counts = node.read_snapshot(count_in_all_albums).await?;
    Ok(reply.change_keys(|keys| keys.waiting_photos = counts))
}

fn count_in_all_albums(node: &Snapshot) -> Vec<WaitingPhotos> {
    let mut counts = Vec::new();

    for album in node.engine.albums() {
        let may_let_out = rights::require_role(node, album, Role::Contributor).is_ok();
        if !may_let_out || node::albums::is_hidden(node, &album.id()) {
            continue;
        }

        // The search reads all tags, and without a link there is nothing to let photos out to.
        if Publication::all_of(album, |user| node.name_of(user)).is_empty() {
            continue;
        }
        let files = waiting_files(album);
        if files.is_empty() {
            continue;
        }

        // A Live Photo counts once, as in the gallery.
        let stacks = node::stacks::current(node, album);
        let tops: BTreeSet<BlobHash> =
            files.iter().map(|file| stacks.top_above(file).unwrap_or(*file)).collect();

        let has_namesake = node.engine.albums().filter(|other| other.name() == album.name()).count() > 1;
        counts.push(WaitingPhotos {
            album: album.name().to_owned(),
            album_id: album.id().hex(),
            has_namesake,
            photos: tops.len() as u64,
        });
    }
    counts
}
