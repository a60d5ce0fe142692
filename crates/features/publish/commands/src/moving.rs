//! Moves published links to a successor album, in the steps of `entrances/moving.rs`. Their keys, ledgers and files on the web
//! space name no album, so nothing is sent again, and answers that wait there arrive in the successor.

use crate::link::LinkFiles;
use commands_core::entrances::folder_of;
use commands_core::entrances::moving::Move;
use commands_core::prelude::*;

pub async fn move_links(node: &Handle, way: Move) -> Result<()> {
    for files in LinkFiles::all(&folder_of(node).await?).await {
        // A damaged link is reported as a job, and must not hold up the others.
        let Ok(Some(link)) = files.link().await else { continue };

        let is_behind = link.album == way.archive.into();
        if is_behind {
            way.announce(node, link.id.clone()).await?;
            files.change(move |link| link.album = way.followed.into()).await?;
        }
        if is_behind || link.album == way.followed.into() {
            way.retract(node, link.id).await?;
        }
    }
    Ok(())
}
