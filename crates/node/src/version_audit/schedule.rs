//! Chooses the version that the audit works on next. A *version* is an album's entry that a member made from another image
//! with filters; the audit checks it, or makes its missing file, in spare time. The audit asks [`Node::next_audit_work`] before
//! each step.
//!
//! Versions that have just arrived come first, the newest first. All others are found in *rounds*: a round walks through all
//! entries of all albums, in the order of their files' hashes. This runs on the node's loop, so each call looks at a few entries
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
use crate::verify_version::Claim;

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
    /// Versions that could not be checked or made since the start, so that they are not tried again.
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

/// What the audit does next.
pub enum NextWork {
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
        let mut new_versions = std::mem::take(&mut self.audit.new_versions);
        for index in (0..new_versions.len()).rev() {
            let (album, entry) = new_versions[index];
            match self.need_of_fact(&album, &entry) {
                Need::Nothing => {
                    new_versions.remove(index);
                }
                Need::Wait => self.audit.has_waiting = true,
                Need::Task(task) => {
                    self.audit.new_versions = new_versions;
                    return NextWork::Task(task);
                }
            }
        }
        self.audit.new_versions = new_versions;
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

    /// Begins a round over all entries of all albums. Each album begins at a random hash, so that nobody can choose
    /// when an entry is looked at.
    fn begin_round(&mut self) {
        let start = BlobHash(crate::random_bytes());
        let ranges = |album: &Album| {
            let before_start = EntryRange { album: album.id(), from: BlobHash([0; 32]), until: Some(start) };
            let from_start = EntryRange { album: album.id(), from: start, until: None };
            [before_start, from_start]
        };
        self.audit.unvisited = self.engine.albums().flat_map(ranges).collect();
        self.audit.has_waiting = false;
    }

    /// Looks at the first entries of a range, up to one that needs work, and puts the rest of the range back.
    fn visit_entries(&mut self, range: EntryRange) -> NextWork {
        let Some(album) = self.engine.album(&range.album) else {
            return NextWork::LookFurther;
        };
        let is_in_range =
            |(_, image, _): &(FactId, Image, UserId)| range.until.is_none_or(|until| image.hash < until);
        let entries = album.entries_from(&range.from).take_while(is_in_range).take(ENTRIES_PER_TURN);
        let (mut visited, mut last_hash, mut has_waiting) = (0, range.from, false);
        for (entry, image, user) in entries {
            (visited, last_hash) = (visited + 1, image.hash);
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
            // The next turn begins at the last file again, as it may have more entries. But if all these entries had that
            // file, the round would never get past it, so the rest of its entries are skipped.
            let next = if last_hash == range.from { next_hash(last_hash) } else { Some(last_hash) };
            self.audit.unvisited.extend(next.map(|from| EntryRange { from, ..range }));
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
pub fn note_new_versions(node: &mut Node, id: AlbumId, changes: &[Change]) {
    let audit = &mut node.audit;
    let Some(album) = node.engine.album(&id) else {
        return;
    };
    if changes.len() > CHANGES_MAX {
        audit.is_round_due = true;
        return audit.wake_up.notify_one();
    }
    for change in changes {
        if let Change::Live { id: entry } = change
            && let Some(Fact::Image(image)) = album.fact(entry).map(|element| element.fact)
            && image.version.is_some()
        {
            audit.new_versions.push_back((id, *entry));
            if audit.new_versions.len() > NEW_VERSIONS_MAX {
                audit.new_versions.pop_front();
                audit.is_round_due = true;
            }
            audit.wake_up.notify_one();
        }
    }
}

/// Called when bytes have arrived or a peer has left, since versions may have waited for that.
pub fn retry_waiting_versions(node: &mut Node) {
    if node.audit.has_waiting {
        (node.audit.is_round_due, node.audit.round_pause) = (true, ROUND_PAUSE_MIN);
        node.audit.wake_up.notify_one();
    }
}
