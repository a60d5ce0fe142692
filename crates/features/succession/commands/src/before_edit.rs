//! Follows a hand-over before a request changes an album.
//!
//! The heir may have removed members from the successor. They are still members of the old album, and every follower's computer
//! goes on serving that. So whatever a request wrote there would reach them.
//!
//! A single command has heard from the members and has read the vaults before it gets here (`system/first_sync`).

use crate::exchange;
use albums_commands::albums::succession_notes::leaves_me_out;
use commands_core::prelude::*;
use vaults_commands::shared_vaults;

/// How long an edit waits for an album's vaults to be read.
const VAULT_WAIT: Duration = Duration::from_secs(2);

/// Waits while this computer is about to follow an heir. The caller must not have the turn of successions.
pub async fn follow_hand_overs(node: &Handle, request: &Request) -> Result<()> {
    if !request.changes() || node.is_offline() {
        return Ok(());
    }

    // A watched folder or a phone has files ready as soon as the node starts, which is before any member could tell of a hand-over.
    let is_unattended = request.is_unattended();
    let find = move |node: &mut Node| -> Vec<AlbumId> {
        let has_not_heard = is_unattended && node::keep::is_starting(node);
        let may_be_due = |album: &&Album| {
            is_about_to_follow(node, album) || (has_not_heard && album.listed_users().len() > 1)
        };

        node.engine.albums().filter(may_be_due).map(Album::id).collect()
    };

    let albums = node.with(find).await?;
    if albums.is_empty() {
        return Ok(());
    }

    let read_vaults = async {
        for album in albums.clone() {
            shared_vaults::read(node, album).await?;
        }
        Ok::<_, Failure>(())
    };
    tokio::time::timeout(VAULT_WAIT, read_vaults).await.unwrap_or(Ok(()))?;
    exchange::hear_about(node, albums).await
}

/// Whether the album's heir has continued it, and this computer only lacks the successor.
fn is_about_to_follow(node: &Snapshot, album: &Album) -> bool {
    let Some(heir) = album.heir() else { return false };
    let Some(offer) = album.offers().into_iter().find(|offer| offer.by == heir) else { return false };

    let has_come_back = node.followed(offer.next) != offer.next;
    !has_come_back && !leaves_me_out(node, &offer) && !node::albums::has_quit(node, &album.id())
}
