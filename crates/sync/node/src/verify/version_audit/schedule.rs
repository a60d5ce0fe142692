//! Chooses the version that the audit works on next. A *version* is an album's entry that a member made from another image
//! with filters; the audit checks it, or makes its missing file, in spare time. The audit asks [`Node::next_audit_work`] before
//! each step.
//!
//! Versions that have just arrived come first, the newest first. All others are found in *rounds*: a round walks through all
//! versions of all albums, in the order of their files' hashes. This runs on the node's loop, so each call looks at a few entries
//! only. If a version has to wait for bytes from other members, further rounds follow, with growing pauses.

use std::collections::{BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use crdt::fact::{Fact, Image};
use crdt::id::{AlbumId, BlobHash, UserId};
use crdt::{Album, Change, FactId};
use tokio::sync::Notify;

use super::need::Need;
use super::task::AuditTask;
use crate::run::Node;
use crate::verify::verify_version::Claim;

/// Largest number of entries to look at in one turn of the node's loop.
pub(super) const ENTRIES_PER_TURN: usize = 128;
/// First pause between two rounds over all albums while versions wait for bytes from other members. It doubles each
/// time.
const ROUND_PAUSE_MIN: Duration = Duration::from_secs(1);
/// Longest pause between two rounds.
const ROUND_PAUSE_MAX: Duration = Duration::from_secs(60);
/// How many new versions to remember, to look at them before all others. Older ones are found in the rounds.
pub(super) const NEW_VERSIONS_MAX: usize = 256;
/// If more changes than this arrive at once, new versions are not searched among them but found in the next round.
const CHANGES_MAX: usize = 2000;

/// What the audit remembers between two tasks.
#[derive(Default)]
pub struct Audit {
    /// Wakes the audit when there may be new work.
    pub(super) wake_up: Arc<Notify>,
    /// Versions that arrived since the start, the newest last.
    new_versions: VecDeque<(AlbumId, FactId)>,
    /// The entries that the present round has not looked at yet. The last range is looked at first.
    unvisited: Vec<EntryRange>,
    /// Whether another round has to be made.
    pub(super) is_round_due: bool,
    /// Whether a version waits for bytes, or for a peer to say which images it has.
    has_waiting: bool,
    /// How long to wait before looking at those again.
    round_pause: Duration,
    /// Versions that could not be checked or made since the start, so that they are not tried again. A claim says that a certain
    /// file is the result of a certain source and recipe.
    pub(super) uncheckable: BTreeSet<Claim>,
    /// How many versions were made here instead of downloaded.
    pub(super) remade_count: u64,
}

/// The entries of an album whose files have a hash of at least `from` and less than `until`.
struct EntryRange {
    album: AlbumId,
    from: BlobHash,
    /// `None`: up to the last hash.
    until: Option<BlobHash>,
}

impl EntryRange {
    /// What is left of the range after a turn has looked at [`ENTRIES_PER_TURN`] entries, the last with the file `last_hash`.
    ///
    /// Several entries can have the same file, so the rest begins at that file again. But if all entries of the turn had the range's
    /// first file, the round would never get past it. Then its remaining entries are skipped.
    fn rest_after_full_turn(self, last_hash: BlobHash) -> Option<EntryRange> {
        let from = if last_hash == self.from { next_hash(last_hash)? } else { last_hash };
        Some(EntryRange { from, ..self })
    }
}

/// What the audit does next.
pub(crate) enum NextWork {
    Task(Box<AuditTask>),
    /// There are more entries to look at.
    LookFurther,
    /// Only waiting versions are left: begin another round after this time.
    Pause(Duration),
    Nothing,
}

impl Node {
    /// The next thing to do: the newest of the new versions first, then the next entries of the round.
    pub(super) fn next_audit_work(&mut self) -> NextWork {
        if let Some(task) = self.task_of_new_versions() {
            return NextWork::Task(task);
        }
        if let Some(range) = self.audit.unvisited.pop() {
            return self.visit_entries(range);
        }
        if std::mem::take(&mut self.audit.is_round_due) {
            self.begin_round();
            return NextWork::LookFurther;
        }
        if !self.audit.has_waiting {
            return NextWork::Nothing;
        }
        let round_pause = self.audit.round_pause.clamp(ROUND_PAUSE_MIN, ROUND_PAUSE_MAX);
        self.audit.round_pause = round_pause * 2;
        NextWork::Pause(round_pause)
    }

    /// The task of the newest new version that has one. Newer ones that need nothing are forgotten. The version of the task stays in
    /// the list until it needs nothing either.
    fn task_of_new_versions(&mut self) -> Option<Box<AuditTask>> {
        for index in (0..self.audit.new_versions.len()).rev() {
            let (album, entry) = self.audit.new_versions[index];
            match self.need_of_fact(&album, &entry) {
                Need::Nothing => {
                    self.audit.new_versions.remove(index);
                }
                Need::Wait => self.audit.has_waiting = true,
                Need::Task(task) => return Some(task),
            }
        }
        None
    }

    /// Begins a round over all versions of all albums. Each album begins at a random hash, so that nobody can choose
    /// when an entry is looked at.
    fn begin_round(&mut self) {
        let start = BlobHash(crate::random_bytes());
        let ranges = |album: &Album| {
            let before_start = EntryRange { album: album.id(), from: BlobHash([0; 32]), until: Some(start) };
            let from_start = EntryRange { album: album.id(), from: start, until: None };
            [before_start, from_start]
        };
        // The last range is taken first. So each album is walked from `start` to its end, and then from its beginning to `start`.
        let has_versions = |album: &&Album| album.versions_from(BlobHash([0; 32])).next().is_some();
        self.audit.unvisited = self.engine.albums().filter(has_versions).flat_map(ranges).collect();
        self.audit.has_waiting = false;
    }

    /// Looks at the first entries of a range, up to one that needs work, and puts the rest of the range back.
    fn visit_entries(&mut self, range: EntryRange) -> NextWork {
        let Some(album) = self.readable.engine.album(&range.album) else {
            return NextWork::LookFurther;
        };
        let is_in_range =
            |(_, image, _): &(FactId, Image, UserId)| range.until.is_none_or(|until| image.hash < until);
        let entries = album.versions_from(range.from).take_while(is_in_range).take(ENTRIES_PER_TURN);
        let mut visited = 0;
        let mut last_hash = range.from;
        let mut has_waiting = false;
        for (entry, image, user) in entries {
            visited += 1;
            last_hash = image.hash;
            match self.need_of_entry(album, entry, &image, user) {
                Need::Nothing => {}
                Need::Wait => has_waiting = true,
                Need::Task(task) => {
                    // The entry stays in the range, in case its task is postponed.
                    self.audit.unvisited.push(EntryRange { from: last_hash, ..range });
                    return NextWork::Task(task);
                }
            }
        }
        self.audit.has_waiting |= has_waiting;
        if visited == ENTRIES_PER_TURN {
            // The range may have more entries.
            self.audit.unvisited.extend(range.rest_after_full_turn(last_hash));
        }
        NextWork::LookFurther
    }
}

/// The hash that follows this one, counted as a big-endian number; `None` after the last.
pub(super) fn next_hash(hash: BlobHash) -> Option<BlobHash> {
    let mut bytes = hash.0;
    for byte in bytes.iter_mut().rev() {
        *byte = byte.wrapping_add(1);
        if *byte > 0 {
            return Some(BlobHash(bytes));
        }
    }
    None
}

/// Called when an album has changed. Versions among its new entries are looked at soon.
pub(crate) fn note_new_versions(node: &mut Node, id: AlbumId, changes: &[Change]) {
    let audit = &mut node.audit;
    let Some(album) = node.readable.engine.album(&id) else {
        return;
    };
    if changes.len() > CHANGES_MAX {
        audit.is_round_due = true;
        return audit.wake_up.notify_one();
    }
    for change in changes {
        // `Live`: a fact has begun to count in the album. Only facts that add an image with a recipe matter here.
        if let Change::Live { id: entry } = change
            && let Some(Fact::Image(image)) = album.fact(entry).map(|element| element.fact)
            && image.version.is_some()
        {
            audit.new_versions.push_back((id, *entry));
            // The oldest one is left to the next round.
            if audit.new_versions.len() > NEW_VERSIONS_MAX {
                audit.new_versions.pop_front();
                audit.is_round_due = true;
            }
            audit.wake_up.notify_one();
        }
    }
}

/// Called when bytes have arrived or a peer has left, since versions may have waited for that.
pub(crate) fn retry_waiting_versions(node: &mut Node) {
    if node.audit.has_waiting {
        (node.audit.is_round_due, node.audit.round_pause) = (true, ROUND_PAUSE_MIN);
        node.audit.wake_up.notify_one();
    }
}
