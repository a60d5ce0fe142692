//! Acts on a stored file that the check has found damaged or gone, and tells the user. If nobody watches the news, the warning
//! is stored for the next prompt or `watch`.

use std::collections::BTreeSet;

use crate::space::{IfUnreadable, Single, Space};
use crdt::id::BlobHash;
use engine::Event;
use messages::{Failure, News};
use serde::{Deserialize, Serialize};
use store::BlobError;

use crate::news;
use crate::run::{Handle, Node, Snapshot};
use crate::storage::blobs::discard_if_damaged;

pub(crate) const UNTOLD: Single<Untold> = Space::json("file-check", IfUnreadable::Absent).under(b"untold");

/// The warnings that nobody has seen.
#[derive(Default, Serialize, Deserialize)]
pub(crate) struct Untold {
    count: u64,
    last: String,
}

/// Sets a file aside, if a second reading finds it damaged too.
pub(super) async fn discard(handle: &Handle, blob: BlobHash) {
    if discard_if_damaged(handle, blob).await {
        handle.enqueue(move |node| warn(node, blob, "was damaged on this disk", FETCHED_AGAIN));
    }
}

const FETCHED_AGAIN: &str = "it is fetched again from a member who has it";

pub(super) fn report_unreadable(handle: &Handle, blob: BlobHash, error: BlobError) {
    handle.enqueue(move |node| warn(node, blob, &format!("cannot be read ({error})"), "check the disk"));
}

/// Gives up the files of albums that count as here, although something has deleted them. Returns those files.
pub async fn discard_vanished(handle: &Handle) -> Result<BTreeSet<BlobHash>, Failure> {
    let vanished = |node: &Snapshot| {
        Vec::from_iter(node.engine.blobs_here().filter(|blob| !node.handle.blobs.has(&blob.0)))
    };

    let mut given_up = BTreeSet::new();
    for blob in handle.read_snapshot(vanished).await? {
        let give_up = move |node: &mut Node| {
            // It may have been freed, or have come again, meanwhile.
            let has_vanished = node.engine.is_here(&blob)
                && node.engine.albums_and_archives().any(|album| album.names_blob(&blob))
                && !node.engine.is_being_freed(&blob)
                && !node.handle.blobs.has(&blob.0);
            if has_vanished {
                node.feed(Event::BlobGone { blob });
                warn(node, blob, "has vanished from this disk", FETCHED_AGAIN);
            }
            has_vanished.then_some(blob)
        };
        given_up.extend(handle.with(give_up).await?);
    }
    Ok(given_up)
}

fn warn(node: &Node, blob: BlobHash, what: &str, next: &str) {
    let text = format!("{} {what}; {next}", describe(node, blob));
    if !node.handle.has_watchers() {
        let count = UNTOLD.value(node.db()).unwrap_or_default().count + 1;
        node.queue(UNTOLD.set(&Untold { count, last: text.clone() }));
    }
    news::warn(node, text);
}

fn describe(node: &Snapshot, blob: BlobHash) -> String {
    let Some(album) = node.engine.albums_and_archives().find(|album| album.names_blob(&blob)) else {
        return format!("the stored file {}", terminal::human::short_id(&blob.hex()));
    };
    match album.images_of_blob(&blob).first() {
        Some(image) => format!("{} in {}", image.name, album.name()),
        None => format!("a preview in {}", album.name()),
    }
}

/// Called when somebody begins to watch the news.
pub(crate) fn tell_untold(node: &Node) {
    let Untold { count, last } = UNTOLD.value(node.db()).unwrap_or_default();
    let text = match count {
        0 => return,
        1 => format!("while you were away: {last}"),
        _ => format!("while you were away: {last}. Other files were affected too, so check the disk"),
    };
    node.queue(UNTOLD.unset());
    news::report(node, None, News::Warning { text });
}
