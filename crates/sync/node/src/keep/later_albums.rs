//! What is kept of an album that is new on this computer: all, unless `storage keep previews --all-albums` was typed.

use crdt::id::AlbumId;
use messages::Failure;

use super::{CHOICES, album_key, change_policy};
use crate::run::{Handle, Node, Snapshot};

const KEY: &[u8] = b"later-albums-keep-previews";

/// Stores the choice. It changes no album that is here.
pub async fn choose(handle: &Handle, previews_only: bool) -> Result<(), Failure> {
    handle.keep_json(CHOICES, KEY, &previews_only).await
}

pub(crate) fn keep_previews(node: &Snapshot) -> bool {
    node.db().get(CHOICES, KEY).ok().flatten().is_some_and(|json| json == b"true")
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
    node.put(CHOICES, &album_key(&album), Vec::new());

    // A change that is under way has read the policy before, and will put that back.
    if node.keep.choosing.try_lock().is_err() {
        let handle = node.handle.clone();
        platform::tasks::spawn(async move {
            change_policy(&handle, move |policy| _ = policy.previews_only.insert(album)).await
        });
    }
}
