//! Keeps the guest links of a home in step with what their albums say of them. It ends a link that has lost its permit, and tells
//! the members of each link that has ended (`announcements.rs`). It also answers the user's computers that wait to hear
//! who sees an album (`phone_notes.rs`).

use super::announcements::{Retraction, confirm_for_viewers, has_permit, retract};
use super::shared_album::shared_album;
use super::{GalleryFolder, Guest, change_record, tv_announcing};
use crate::prelude::*;

pub async fn catch_up(node: &Handle, folder: &GalleryFolder) -> Result<()> {
    let folder = folder.clone();
    let record = blocking(move || folder.read()).await?;
    tv_announcing::catch_up(node, &record.televisions).await?;

    // This comes after the TVs, because the answer says that the album tells of all who see it through this computer.
    super::phone_notes::answer_other_computers(node).await?;

    let confirm = |node: &mut Node| {
        let albums: Vec<AlbumId> = node.engine.albums().map(Album::id).collect();
        for album in albums {
            // An album that cannot be written must not keep the links below from ending.
            let _ = confirm_for_viewers(node, album);
        }
    };
    node.with(confirm).await?;

    let mut guests = record.guests;
    guests.retain(|guest| guest.announced_in.is_some());
    if guests.is_empty() {
        return Ok(());
    }

    let find_finished = move |node: &mut Node| {
        guests.retain(|guest| !guest.is_live(clock_ms()) || has_lost_permit(node, guest));
        guests
    };
    for guest in node.with(find_finished).await? {
        let Some(album) = guest.announced_in else { continue };

        // The link is closed before anybody is told so.
        if guest.album.is_some() {
            change_guest(node, guest.id.clone(), |guest| guest.end(clock_ms())).await?;
        }

        // A user who is logged out, or has lost the role, may be able to tell the members later.
        let told = retract(node, album, guest.id.clone(), Retraction::Confirmation).await;
        if told.err().is_none_or(|failure| failure.code == Code::NotFound) {
            change_guest(node, guest.id, |guest| guest.announced_in = None).await?;
        }
    }
    Ok(())
}

fn has_lost_permit(node: &Node, guest: &Guest) -> bool {
    let album = guest.album.and_then(|album| shared_album(node, album, guest.maker).ok());
    album.is_some_and(|album| !has_permit(album, &guest.id, guest.maker))
}

pub async fn change_guest(
    node: &Handle,
    id: String,
    change: impl FnOnce(&mut Guest) + Send + 'static,
) -> Result<()> {
    change_record(node, move |_, record| {
        if let Some(guest) = record.guests.iter_mut().find(|guest| guest.id == id) {
            change(guest);
        }
        Ok(())
    })
    .await
}
