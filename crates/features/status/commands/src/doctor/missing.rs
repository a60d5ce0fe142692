//! What `doctor` finds out about missing albums: the user has entered them, but no member has sent enough of them yet.
//!
//! `doctor/mod.rs` lists them, and tries to connect to the members. Then it waits a moment for the albums to arrive, and reports
//! those that are still missing by name.

use node::health::diagnose::MissingAlbum;
use tokio::time::{Instant, timeout_at};

use super::members::MemberRoute;
use super::own_node::OwnNode;
use super::{NAMES_WAIT, POLL_INTERVAL};
use albums_commands::albums::entering::knows_own_role;
use commands_core::prelude::*;

/// How long to wait for the histories of missing albums, if anybody is connected.
const ARRIVE_WAIT: Duration = Duration::from_secs(1);

/// Albums that were entered, but whose history has not come far enough to give this user a role.
pub(super) fn missing_albums(node: &mut Node) -> Vec<AlbumId> {
    let node = &*node;
    let is_here = |id: &&AlbumId| node.engine.album(id).is_some_and(|album| knows_own_role(node, album));
    node.entered_albums.iter().filter(|id| !is_here(id) && node.engine.shelf(id).is_none()).copied().collect()
}

/// Albums that are still missing after a moment, in which somebody who has them may have sent them.
pub(super) async fn wait_for_albums(
    handle: &Handle,
    own_node: &OwnNode,
    deadline: Instant,
) -> Result<Vec<AlbumId>> {
    let deadline = deadline.min(Instant::now() + ARRIVE_WAIT);
    loop {
        let missing = handle.with(missing_albums).await?;
        let is_linked = own_node.net.as_ref().is_some_and(|net| !net.links().is_empty());
        if missing.is_empty() || !is_linked || Instant::now() >= deadline {
            return Ok(missing);
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Asks the central server for the names of missing albums: they are known only from the albums' lists there, which the node
/// may not have read yet.
pub(super) async fn learn_names(handle: &Handle, own_node: &OwnNode) -> Result<()> {
    let (Some(me), Ok(client)) = (own_node.user, central::wait_for_client(handle, Duration::ZERO).await)
    else {
        return Ok(());
    };
    match timeout_at(Instant::now() + NAMES_WAIT, central::fetch_listed_albums(&client, &me)).await {
        Ok(Ok((listed, _))) => handle.with(move |node| node.central.note_listed_albums(listed)).await,
        _ => Ok(()),
    }
}

/// The missing albums by name, each with the members who may have it.
pub(super) fn missing_by_name(
    node: &Node,
    missing: &[AlbumId],
    mut routes: Vec<MemberRoute>,
) -> Vec<MissingAlbum> {
    let name = |id: &AlbumId| {
        let listed = node.central.listed_albums.iter().find(|listed| listed.album == *id);
        listed.map_or_else(|| format!("the album {}", &id.hex()[..8]), |listed| listed.name.clone())
    };
    let with_names = missing.iter().map(|id| MissingAlbum {
        album: name(id),
        members: routes
            .extract_if(.., |route| route.missing_album == Some(*id))
            .map(|route| route.member)
            .collect(),
    });
    with_names.collect()
}
