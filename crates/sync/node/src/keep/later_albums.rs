//! What is kept of an album that is new on this computer: all, unless `storage keep previews --all-albums` was typed.

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::AlbumId;
use messages::Failure;

use super::{PREVIEWS_ONLY, change_policy};
use crate::run::{Handle, Node, Snapshot};

pub(crate) const KEEP_PREVIEWS: Single<bool> =
    Space::json("keep", IfUnreadable::Absent).under(b"later-albums-keep-previews");

/// Stores the choice. It changes no album that is here.
pub async fn choose(handle: &Handle, previews_only: bool) -> Result<(), Failure> {
    handle.commit(KEEP_PREVIEWS.set(&previews_only)).await
}

pub(crate) fn keep_previews(node: &Snapshot) -> bool {
    KEEP_PREVIEWS.value(node.db()) == Some(true)
}

/// Call it before the album is noted as entered.
pub(crate) fn on_entering(node: &mut Node, album: AlbumId) {
    if node.entered_albums.contains(&album) || !keep_previews(node) {
        return;
    }

    // The choice holds before the album can want a file, and is on the disk before the album is.
    let mut policy = node.engine.policy().clone();
    policy.previews_only.insert(album);
    let now = node.now();
    node.engine.set_policy(now, policy);
    node.queue(PREVIEWS_ONLY.mark(&album));

    // A change that is under way has read the policy before, and will put that back.
    if node.keep.choosing.try_lock().is_err() {
        let handle = node.handle.clone();
        platform::tasks::spawn(async move {
            change_policy(&handle, move |policy| _ = policy.previews_only.insert(album)).await
        });
    }
}
