//! Tells an album's members of the TVs that see it, by the notes of a guest link (`announcements.rs`). A curator can end a TV as
//! any such link.

use super::televisions::{Television, Televisions};
use crate::entrances::announcements::{Announcement, Retraction, Terms, has_permit, retract};
use crate::entrances::change_record;
use crate::entrances::shared_album::shared_album;
use crate::prelude::*;

/// Tells the members of a new TV. If that fails, the TV ends.
pub async fn announce(node: &Handle, tv: &Television) -> Result<()> {
    let Television { id, album, made, until, .. } = tv.clone();
    let announcement = Announcement { album, id: id.clone(), made, terms: Terms::Tv { until } };

    if let Err(failure) = announcement.write(node).await {
        end(node, id).await?;
        return Err(failure);
    }
    change_televisions(node, move |televisions| televisions.note_announcement(id, album)).await
}

/// Ends each TV that has lost its permit, and tells the members of each that has ended. `televisions` are those of the record.
pub async fn catch_up(node: &Handle, televisions: &Televisions) -> Result<()> {
    for (id, album) in televisions.announced().clone() {
        let live_tv = televisions.live(clock_ms()).find(|tv| tv.id == id).cloned();
        if let Some(tv) = live_tv {
            if !node.with(move |node| has_lost_permit(node, &tv)).await? {
                continue;
            }
            end(node, id.clone()).await?;
        }

        // A user who is logged out, or has lost the role, may be able to tell the members later.
        let told = retract(node, album, id.clone(), Retraction::Confirmation).await;
        if told.err().is_none_or(|failure| failure.code == Code::NotFound) {
            change_televisions(node, move |televisions| televisions.forget_announcement(&id)).await?;
        }
    }
    Ok(())
}

fn has_lost_permit(node: &Node, tv: &Television) -> bool {
    shared_album(node, tv.album, tv.maker).is_ok_and(|album| !has_permit(album, &tv.id, tv.maker))
}

async fn end(node: &Handle, id: String) -> Result<()> {
    change_televisions(node, move |televisions| drop(televisions.end(|tv| tv.id == id))).await
}

async fn change_televisions(
    node: &Handle,
    change: impl FnOnce(&mut Televisions) + Send + 'static,
) -> Result<()> {
    change_record(node, move |_, record| {
        change(&mut record.televisions);
        Ok(())
    })
    .await
}
