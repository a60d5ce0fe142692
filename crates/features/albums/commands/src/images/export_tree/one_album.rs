//! Brings the folder of one album up to date. If neither the album nor a file has changed, and no original is lost, that takes only
//! a listing of the folder.

use super::album_text;
use super::folders::{AlbumFolder, Settled};
use super::listing::{Listing, is_temporary};
use super::report::AlbumReport;
use super::wanted::WantedAlbum;
use crate::images::export::{ExportLayout, ExportReport};
use crate::images::export_follow::bring_up_to_date;
use crate::images::writing::{FollowedFolder, ImageToWrite, images_to_write, lost_originals};
use commands_core::prelude::*;

const LAYOUT: ExportLayout = ExportLayout { sidecars: true, lightroom: false, by_date: true };

pub(super) async fn write(
    node: &Handle,
    album: &WantedAlbum,
    mut folder: AlbumFolder,
    progress_sender: &ProgressSender,
) -> Result<AlbumReport> {
    let mut report = AlbumReport { folder: Some(folder.name.clone()), ..AlbumReport::empty(album) };

    let (path, state) = (folder.path.clone(), album.state.clone());
    let fingerprint = blocking(move || Listing::tidy_and_read(&path).fingerprint(&state)).await;
    let lost = lost_originals(node, album.id).await?;
    if lost.is_empty()
        && let Some(settled) = folder.settled().filter(|settled| settled.fingerprint == fingerprint)
    {
        return Ok(AlbumReport { already: settled.images, edited: settled.edited.clone(), ..report });
    }

    // The album may be newer here than its `state`. Then the next export looks at it once more.
    let id = album.id;
    let (images, text) = node.read_snapshot(move |node| content_of(node, id)).await??;
    let paths: BTreeSet<String> = images.iter().map(|image| image.file.name.clone()).collect();

    let path = folder.path.clone();
    report.edited = blocking(move || album_text::write(&path, &text)).await?;

    let path = folder.path.clone();
    let followed = blocking(move || FollowedFolder::open_in_tree(path, id)).await?;
    let round =
        bring_up_to_date(node, id, followed, images, lost, ExportReport::default(), progress_sender).await?;
    report.add(round, &paths);

    if report.is_settled() && !progress_sender.is_closed() {
        let (state, edited) = (album.state.clone(), report.edited.clone());
        let settle = move || {
            // Somebody may have deleted a file while the later ones were written.
            let listing = Listing::tidy_and_read(&folder.path);
            if !paths.iter().all(|path| listing.has(path)) {
                return Ok(());
            }
            folder.settle(Settled {
                fingerprint: listing.fingerprint(&state),
                images: paths.len() as u64,
                edited,
            })
        };
        blocking(settle).await?;
    }
    Ok(report)
}

/// The images of an album by their paths, and its album.txt.
fn content_of(node: &Snapshot, id: AlbumId) -> Result<(Vec<ImageToWrite>, String)> {
    let album = album_here(node, id)?;
    let mut images = images_to_write(album, album.images().collect());
    for image in &mut images {
        // Under such a name the next export would tidy the file away.
        if is_temporary(image.file.name.as_ref()) {
            image.file.name.insert(0, '_');
        }
        image.lay_out(node, album, LAYOUT);
    }

    // Entries with the same name and bytes are one file.
    images.sort_by(|one, other| one.file.name.cmp(&other.file.name));
    images.dedup_by(|one, other| one.file.name == other.file.name);

    let text = album_text::compose(node, album, &images);
    Ok((images, text))
}
