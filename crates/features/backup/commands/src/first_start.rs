//! What a start does if the home was restored from a backup, copied, or moved to another disk.
//!
//! The list of what a phone has sent may be out of date then, and a sync client would delete what the list lacks. So such a
//! connection ends, and `status` names it until the phone is connected again.

use node::loading::restored::RESTORED_RECORD;

use commands_core::entrances::{DavConnection, Ending, GalleryFolder, Record, folder_of};
use commands_core::prelude::*;

/// What fails is tried again at the next start.
pub(crate) async fn notice_new_place(node: Handle) {
    let notice = async {
        let folder = folder_of(&node).await?;
        if folder.path(RESTORED_RECORD).exists() {
            publish_commands::restored::mark_all(&folder).await?;

            let folder = folder.clone();
            blocking(move || take_over_record(&folder)).await?;
        }
        blocking(move || end_copied_connections(&folder)).await
    };

    if let Err(failure) = notice.await {
        tracing::info!("the connections were not checked: {}", failure.message);
    }
}

/// Nobody is let in by a restored record, since they may have been shut out after the backup was made.
fn take_over_record(folder: &GalleryFolder) -> Result<()> {
    let path = folder.path(RESTORED_RECORD);
    let mut restored: Record =
        folder.parse(&std::fs::read(&path).map_err(|error| folder.failure(&error))?)?;

    // Guest links and TVs stay known as ended ones, so that the members of their albums are told.
    restored.guests.iter_mut().for_each(|guest| guest.end(clock_ms()));
    restored.televisions.end(|_| true);
    restored.connections.retain(|connection| connection.album.is_some());
    restored.connections.iter_mut().for_each(|connection| connection.end(Ending::LedgerLost));

    folder.change(move |record| {
        restored.connections.retain(|old| record.connections.iter().all(|known| known.id != old.id));
        record.connections.extend(restored.connections);
        record.guests = restored.guests;
        record.televisions = restored.televisions;
        record.phone_albums = restored.phone_albums;
        record.local_name = restored.local_name;
        record.proxy = restored.proxy.filter(|proxy| !proxy.is_of_household);
        Ok(())
    })?;
    platform::scratch::remove_file(path).map_err(|error| folder.failure(&error))
}

fn end_copied_connections(folder: &GalleryFolder) -> Result<()> {
    let is_copied = |connection: &DavConnection| {
        connection.ended.is_none()
            && connection.album.is_some()
            && dav::TreeFolder(folder.connection(&connection.id)).is_copy()
    };
    if !folder.read()?.connections.iter().any(is_copied) {
        return Ok(());
    }

    folder.change(|record| {
        for connection in record.connections.iter_mut().filter(|connection| is_copied(connection)) {
            connection.end(Ending::LedgerLost);
        }
        Ok(())
    })
}
