//! Keeps the guest links of a home in step with what their albums say of them. It ends a link that has lost its permit, and tells
//! the members of each link that has ended (`announcements.rs`).

use super::announcements::{Announcement, Extent, Retraction, Terms, has_permit, retract};
use super::shared_album::shared_album;
use super::{GalleryFolder, Guest, change_record, tv_announcing};
use crate::prelude::*;

/// The command that makes a link has announced it long before this time is over.
const ANNOUNCING_MS: u64 = 10 * 60_000;

/// It does not wake the node unless there is a guest link or a TV.
pub(crate) async fn catch_up(node: &Handle, folder: &GalleryFolder) -> Result<()> {
    let folder = folder.clone();
    let record = blocking(move || folder.read()).await?;
    tv_announcing::catch_up(node, &record.televisions).await?;

    let mut guests = record.guests;
    for guest in guests.extract_if(.., |guest| guest.announced_in.is_none()).collect::<Vec<_>>() {
        announce_late(node, guest).await?;
    }
    if guests.is_empty() {
        return Ok(());
    }

    let find_finished = move |node: &mut Node| {
        guests.retain(|guest| !guest.is_live(clock_ms()) || has_lost_permit(node, guest));
        guests
    };
    for guest in node.with(find_finished).await? {
        let Some(album) = guest.announced_in.clone() else { continue };

        // The link is closed before anybody is told so.
        if !guest.album.is_empty() {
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

/// Tells the members of an open link of which they know nothing: an early release has made it, or its command was killed.
async fn announce_late(node: &Handle, guest: Guest) -> Result<()> {
    let now = clock_ms();
    if !guest.is_live(now) || now.saturating_sub(guest.made) < ANNOUNCING_MS {
        return Ok(());
    }

    let Guest { id, album, maker, made, until, chosen, .. } = guest;
    let (of_link, link_id) = (album.clone(), id.clone());
    let look = move |node: &mut Node| {
        shared_album(node, &of_link, &maker).ok().map(|album| has_permit(album, &link_id, &maker))
    };

    // A link whose maker has lost the album shows nothing.
    let Some(is_known) = node.with(look).await? else { return Ok(()) };
    if !is_known {
        let extent = if chosen.is_some() { Extent::ChosenPhotos } else { Extent::WholeAlbum };
        let terms = Terms::Guests { until, extent };
        let announcement = Announcement { album: album.clone(), id: id.clone(), made, terms };

        // It is tried again at the next look, and must not keep other links from ending.
        if announcement.write_by(node, Origin::Background).await.is_err() {
            return Ok(());
        }
    }
    change_guest(node, id, move |guest| guest.announced_in = Some(album)).await
}

fn has_lost_permit(node: &Node, guest: &Guest) -> bool {
    let album = shared_album(node, &guest.album, &guest.maker);
    album.is_ok_and(|album| !has_permit(album, &guest.id, &guest.maker))
}

pub(crate) async fn change_guest(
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
