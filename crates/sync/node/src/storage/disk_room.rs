//! What the node does when its disk takes no more: it stops asking members for what it cannot store, tells the user, and goes on
//! when there is room again.
//!
//! Without a pause, every failed write of *ops* (edits) would make the engine read the album again, find the same ops missing, and
//! fetch them at once. So after a failure the node looks at the disk once a second, which costs no traffic.
//!
//! A quota is not known beforehand, so imports and downloads can use it up.

use std::time::Duration;

use crdt::Album;
use crdt::id::AlbumId;
use serde::{Deserialize, Serialize};
use store::{CommitError, FILM_BYTES_MAX, Room};

use crate::common::blocking;
use crate::news;
use crate::run::{Node, Snapshot};

/// Milliseconds between two looks at the disk while something waits for room.
const CHECK_INTERVAL_MS: u64 = 1_000;
/// Milliseconds for which a look that finds no room pauses downloads. The next look comes before that.
const DOWNLOAD_PAUSE_MS: u64 = 5 * CHECK_INTERVAL_MS;
/// Longest pause after a failed write of ops, in milliseconds, if the disk seems to have room. The pause doubles with each
/// failure: the ops may need more room than there is, or another program may hold the database.
const OPS_PAUSE_MAX_MS: u64 = 60_000;
/// A failure within this many milliseconds of the last one belongs to the same trouble. The user is not told again.
const SAME_TROUBLE_MS: u64 = 10 * 60_000;

/// What a full disk has no room for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum NoRoomFor {
    /// Images, or some of them. Edits are stored.
    Images,
    /// Edits and images.
    Changes,
}

impl NoRoomFor {
    /// For people: what does not work, and what to do.
    pub fn text(self) -> &'static str {
        match self {
            Self::Images => "no space for more images; free some space, and downloads go on automatically",
            Self::Changes => "no space for changes or images; free some space, and they arrive automatically",
        }
    }
}

/// What waits for the disk.
#[derive(Default, Clone)]
pub(crate) struct DiskRoom {
    /// While the engine takes no ops from members: the earliest time at which it does so again.
    ops_paused_until: Option<u64>,
    /// The length of the last such pause, in milliseconds, and when it began.
    last_ops_pause: Option<(u64, u64)>,
    ops: Shortage,
    downloads: Shortage,
    /// Whether a look at the disk is planned.
    is_watched: bool,
}

/// Tracks the lack of room for one kind of data.
#[derive(Default, Clone)]
struct Shortage {
    is_present: bool,
    last_failure_at: Option<u64>,
}

impl Shortage {
    /// Notes a failure. Returns whether it is news.
    fn note_failure(&mut self, now: u64) -> bool {
        let was_present = std::mem::replace(&mut self.is_present, true);
        let is_recent = self.last_failure_at.replace(now).is_some_and(|at| now < at + SAME_TROUBLE_MS);
        !was_present && !is_recent
    }
}

impl DiskRoom {
    fn pause_ops(&mut self, now: u64) {
        // The writes that waited behind a failed one fail too. They are one failure.
        if self.ops_paused_until.is_none() {
            let recent_pause = self.last_ops_pause.filter(|(_, began_at)| now < began_at + SAME_TROUBLE_MS);
            let pause_ms = recent_pause.map_or(CHECK_INTERVAL_MS, |(ms, _)| (2 * ms).min(OPS_PAUSE_MAX_MS));
            self.last_ops_pause = Some((pause_ms, now));
            self.ops_paused_until = Some(now + pause_ms);
        }
    }
}

/// What the disk has no room for, by the failures so far and by `room`, which the store has just measured.
pub fn no_room_for(node: &Node, room: Room) -> Option<NoRoomFor> {
    if node.disk_room.ops.is_present || room == Room::Nothing {
        Some(NoRoomFor::Changes)
    } else {
        let is_short = node.disk_room.downloads.is_present || node.keep.is_disk_tight(&node.engine);
        (is_short || room == Room::Edits).then_some(NoRoomFor::Images)
    }
}

/// Called when ops could not be written, before the engine hears of it.
pub(crate) fn on_failed_write(node: &mut Node, error: &CommitError) {
    let now = node.now();
    node.disk_room.pause_ops(now);
    node.engine.pause_receiving(true);
    if matches!(error, CommitError::DiskFull { .. }) && node.disk_room.ops.note_failure(now) {
        tell_user(node, NoRoomFor::Changes);
    }
    watch(node);
}

/// Called when a download found no room.
pub(crate) fn on_failed_download(node: &mut Node) {
    let now = node.now();
    if node.disk_room.downloads.note_failure(now) {
        tell_user(node, NoRoomFor::Images);
    }
    watch(node);
}

/// Called when originals begin to be left out, because they would take the last of the disk.
pub(crate) fn on_originals_left_out(node: &mut Node) {
    let now = node.now();
    if node.disk_room.downloads.note_failure(now) {
        let what = "no space for more originals, so calotype goes on with previews; they come when you free some space";
        news::warn(node, format!("the disk of {} is nearly full: {what}", node.home.path().display()));
    }
    watch(node);
}

fn tell_user(node: &Node, lacking: NoRoomFor) {
    news::warn(node, format!("the disk of {} is full: {}", node.home.path().display(), lacking.text()));
}

/// Plans the next look at the disk.
fn watch(node: &mut Node) {
    if std::mem::replace(&mut node.disk_room.is_watched, true) {
        return;
    }
    let handle = node.handle.clone();
    platform::tasks::spawn(async move {
        tokio::time::sleep(Duration::from_millis(CHECK_INTERVAL_MS)).await;
        let blobs = handle.blobs.clone();
        let room = blocking(move || blobs.try_room()).await;
        handle.enqueue(move |node| on_room(node, room));
    });
}

/// Resumes what fits into `room`, and keeps the rest paused.
fn on_room(node: &mut Node, room: Room) {
    let now = node.now();
    let Snapshot { disk_room: state, engine, .. } = &mut node.readable;
    state.is_watched = false;
    let mut has_resumed = false;
    if room != Room::Nothing && state.ops_paused_until.take_if(|until| now >= *until).is_some() {
        state.ops.is_present = false;
        engine.pause_receiving(false);
        has_resumed = true;
    }
    if state.downloads.is_present {
        // If only a large file does not fit, the others go on.
        let (_, pending_bytes) = engine.pending();
        match room {
            Room::Nothing | Room::Edits => engine.pause_fetches_until(now + DOWNLOAD_PAUSE_MS),
            Room::Images(bytes) if bytes < pending_bytes.min(FILM_BYTES_MAX) => {}
            Room::Images(_) => {
                state.downloads.is_present = false;
                engine.pause_fetches_until(now);
                has_resumed = true;
            }
        }
    }
    if has_resumed {
        let albums: Vec<AlbumId> = engine.all_albums().map(Album::id).collect();
        albums.into_iter().for_each(|album| engine.compare(now, album));
    }
    if state.ops_paused_until.is_some() || state.downloads.is_present {
        watch(node);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pause_doubles_while_writes_keep_failing() {
        let mut state = DiskRoom::default();
        let mut pause_at = |now: u64| {
            state.pause_ops(now);
            state.pause_ops(now + 1);
            state.ops_paused_until.take().unwrap() - now
        };
        let pauses: Vec<u64> = (0..8).map(|minute| pause_at(minute * 60_000) / 1_000).collect();
        assert_eq!(pauses, [1, 2, 4, 8, 16, 32, 60, 60]);
        assert_eq!(pause_at(7 * 60_000 + SAME_TROUBLE_MS), 1_000);
    }

    #[test]
    fn the_same_trouble_is_news_once() {
        let mut shortage = Shortage::default();
        assert!(shortage.note_failure(0));
        assert!(!shortage.note_failure(SAME_TROUBLE_MS), "it has not ended");
        shortage.is_present = false;
        assert!(!shortage.note_failure(2 * SAME_TROUBLE_MS - 1), "it ended for a moment only");
        shortage.is_present = false;
        assert!(shortage.note_failure(3 * SAME_TROUBLE_MS));
    }
}
