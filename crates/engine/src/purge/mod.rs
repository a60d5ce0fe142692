//! Decides when the bytes of purged images are deleted, and when an album's trash expires (docs/internals/protocol.md §20).
//!
//! The album hides a purged image at once. But an op can be put on hold or called back later, and deleting is final. So:
//!
//! 1. The home that wrote a purge deletes as soon as the op is durable. Not if the trash has expired: nobody was asked then, and
//!    a restore may be on its way while this device has the last copy.
//! 2. Every other waits for the *purge delay*, from when it first saw the purge (`timers`). So does a restored backup of
//!    the first, although it has the same key: it may have been restored to undo this purge.
//! 3. Then it compares the album with the linked members, as it may have missed a call back. If it cannot, it waits for the delay
//!    once more, a day at most.
//! 4. A blob stays while any entry of any album here names it that is not due for deletion itself.
//!
//! The shell calls [`Purger::step`] when an album has changed and now and then, and does what the [`Sweep`] says. Nothing but the
//! [`Timers`] needs to be stored: after a crash the same blobs are due again.

mod deleting;
mod edits;
mod timers;

use std::collections::{BTreeMap, BTreeSet};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, Digest, HeaderHash, PublicKey};
use crdt::purge::Purge;
use serde::{Deserialize, Serialize};

use crate::{Engine, Standing};
pub use edits::{draft, plans_for_trash};
pub use timers::Timers;

/// Longest wait for a comparison with other members after the delay, in milliseconds.
const COMPARISON_WAIT_MAX_MS: u64 = 24 * 60 * 60 * 1000;

/// How far a device is with a purge. The order is that of progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Progress {
    /// The purge has not arrived there, or is not in force.
    Unknown,
    /// The images are hidden, and their bytes wait for the delay to end.
    Hidden,
    /// It is over, but bytes stay because another image names them.
    Kept,
    /// None of the bytes are there.
    Deleted,
}

/// What the shell has to do.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Sweep {
    /// Blobs to delete with their parts and copies, each followed by [`crate::Event::BlobGone`]. This must happen before an album
    /// changes; what is left is named again by the next step.
    pub blobs: Vec<BlobHash>,
    /// Whether a timer began or ended, so that [`Purger::timers`] should be stored now.
    pub has_new_timers: bool,
}

/// What an album says about purges. It is read again when the album has changed.
#[derive(Default)]
struct AlbumPurges {
    /// Number of ops and digest when it was read.
    read_at: Option<(usize, Digest)>,
    by_op: BTreeMap<HeaderHash, Vec<Purge>>,
    /// If the trash expires: the op that says so, and after how many milliseconds.
    expiry: Option<(HeaderHash, u64)>,
    /// Then also each file in the trash, with its removal.
    trash: Vec<(BlobHash, HeaderHash)>,
    /// The expired files when the trash was last emptied. Some may have had to stay.
    expired: BTreeSet<BlobHash>,
}

/// The purges of all albums on this device.
#[derive(Default)]
pub struct Purger {
    /// The purge delay in milliseconds. Until the shell has told it, no delay ends.
    delay_ms: Option<u64>,
    timers: Timers,
    /// The engine's time at the last step.
    stepped_at: u64,
    albums: BTreeMap<AlbumId, AlbumPurges>,
    /// For purges whose delay has passed: since when they wait for a comparison.
    overdue_since: BTreeMap<HeaderHash, u64>,
    /// What `doomed` and `blobs_by_op` were worked out from: each album's number of ops, and the purges that were due.
    planned_for: (Vec<(AlbumId, usize)>, BTreeSet<HeaderHash>),
    /// The blobs that must not be here.
    doomed: BTreeSet<BlobHash>,
    /// Those of them that the shell has deleted since the start.
    swept: BTreeSet<BlobHash>,
    /// For each purge that is due: the blobs of the entries that it covers.
    blobs_by_op: BTreeMap<HeaderHash, BTreeSet<BlobHash>>,
}

impl Purger {
    /// Goes on from stored timers. `now` is the engine's time.
    pub fn new(now: u64, timers: Timers) -> Purger {
        Purger { timers, stepped_at: now, ..Purger::default() }
    }

    /// Sets the purge delay.
    pub fn set_delay(&mut self, delay_ms: u64) {
        self.delay_ms = Some(delay_ms);
    }

    /// The purge delay, in milliseconds.
    pub fn delay(&self) -> Option<u64> {
        self.delay_ms
    }

    /// What is to be stored.
    pub fn timers(&self) -> &Timers {
        &self.timers
    }

    /// Notes what another member's wall clock and this machine's show now, in milliseconds since 1970.
    pub fn meet(&mut self, now: u64, witness: PublicKey, own_ms: u64, their_ms: u64) {
        self.advance(now);
        self.timers.meet(witness, own_ms, their_ms);
    }

    /// Milliseconds until the delay of the purge in this op has passed here.
    pub fn time_left(&self, op: &HeaderHash) -> u64 {
        let left = self.delay_ms.unwrap_or(u64::MAX).saturating_sub(self.timers.purge_age(op));
        if self.timers.is_over(op) { 0 } else { left }
    }

    /// The ops with purges in force in an album, as of the last step.
    pub fn ops_of(&self, album: &AlbumId) -> impl Iterator<Item = HeaderHash> {
        self.albums.get(album).into_iter().flat_map(|it| it.by_op.keys().copied())
    }

    /// How far this device is with the purge in an op.
    pub fn progress(&self, engine: &Engine, album: &AlbumId, op: &HeaderHash) -> Progress {
        if !self.albums.get(album).is_some_and(|it| it.by_op.contains_key(op)) {
            return Progress::Unknown;
        }
        let Some(blobs) = self.blobs_by_op.get(op) else { return Progress::Hidden };
        let is_pending = |blob| self.doomed.contains(blob) && !self.is_swept(engine, blob);
        if blobs.iter().any(is_pending) {
            Progress::Hidden
        } else if blobs.iter().any(|blob| engine.is_here(blob)) {
            Progress::Kept
        } else {
            Progress::Deleted
        }
    }

    /// Notes that the shell has deleted a blob.
    pub fn note_deleted(&mut self, blob: BlobHash) {
        self.swept.insert(blob);
    }

    /// Whether a blob was deleted for a purge since the start, and nothing names it again.
    pub fn has_deleted(&self, blob: &BlobHash) -> bool {
        self.swept.contains(blob)
    }

    /// Takes in the albums as they are now. It may leave actions in the engine. `device` is this device's key, and `at_ms` the
    /// wall clock, for people to read in the purges of an expired trash.
    pub fn step(&mut self, engine: &mut Engine, now: u64, device: Option<PublicKey>, at_ms: u64) -> Sweep {
        self.advance(now);
        // An album that is being read again may name any blob, and a purge that is not durable may be lost.
        let is_unsure = |album: &Album| album.knows_purges() && engine.outbox.is_writing(album.id());
        if !engine.failed_albums.is_empty() || engine.albums().any(is_unsure) {
            return Sweep::default();
        }
        let has_changed = self.read_albums(engine);
        let has_new_timers = (has_changed && self.update_timers(engine)) | self.end_delays(engine, now);
        self.plan(engine, device, has_changed);
        self.expire_trash(engine, now, at_ms);
        let blobs = self.doomed.iter().filter(|blob| !self.is_swept(engine, blob)).copied().collect();
        Sweep { blobs, has_new_timers }
    }

    /// A download that was under way may bring a blob again.
    fn is_swept(&self, engine: &Engine, blob: &BlobHash) -> bool {
        self.swept.contains(blob) && !engine.is_here(blob)
    }

    fn advance(&mut self, now: u64) {
        self.timers.advance(now.saturating_sub(std::mem::replace(&mut self.stepped_at, now)));
    }

    /// Returns whether an album with purges has changed.
    fn read_albums(&mut self, engine: &Engine) -> bool {
        let count_before = self.albums.len();
        self.albums.retain(|id, _| engine.album(id).is_some_and(Album::knows_purges));
        let mut has_changed = self.albums.len() != count_before;
        for album in engine.albums().filter(|album| album.knows_purges()) {
            let known = self.albums.entry(album.id()).or_default();
            let read_at = Some((album.op_count(), album.digest()));
            if known.read_at == read_at {
                continue;
            }
            has_changed = true;
            *known = AlbumPurges { read_at, ..AlbumPurges::default() };
            for purge in album.purges() {
                known.by_op.entry(purge.id.header).or_default().push(purge);
            }
            known.expiry = album.expiries().pop().map(|(id, after_ms)| (id.header, after_ms));
            if known.expiry.is_some() {
                known.trash = album.gone().into_iter().map(|gone| (gone.image.hash, gone.removal)).collect();
            }
        }
        has_changed
    }

    fn update_timers(&mut self, engine: &Engine) -> bool {
        // A restored home writes as a new actor. This is judged once, as the actor also changes for other reasons.
        let actor = engine.me().map(|me| me.author.actor());
        let mut has_changed = false;
        for (op, purges) in self.albums.values().flat_map(|it| &it.by_op) {
            if purges.iter().all(|purge| Some(purge.id.actor) != actor) {
                has_changed |= self.timers.start_received(*op);
            }
        }
        let purges = self.albums.values().flat_map(|it| it.by_op.keys().copied()).collect();
        let removals = self.albums.values().flat_map(|it| it.trash.iter().map(|(_, removal)| *removal));
        let expiries = self.albums.values().filter_map(|it| Some(it.expiry?.0));
        has_changed |= self.timers.keep(&purges, &removals.chain(expiries).collect());
        self.overdue_since.retain(|op, _| purges.contains(op));
        has_changed
    }

    /// Step 3. Returns whether a delay has ended.
    fn end_delays(&mut self, engine: &mut Engine, now: u64) -> bool {
        let Some(delay_ms) = self.delay_ms else { return false };
        let mut has_ended = false;
        for (id, album) in &self.albums {
            for op in album.by_op.keys() {
                if self.timers.is_over(op) || self.timers.purge_age(op) < delay_ms {
                    continue;
                }
                let since = *self.overdue_since.entry(*op).or_insert_with(|| {
                    engine.compare(now, *id);
                    now
                });
                let standing = engine.standing(id);
                let is_equal = !standing.is_empty() && standing.iter().all(|(_, it)| *it == Standing::Equal);
                if is_equal || now - since >= delay_ms.min(COMPARISON_WAIT_MAX_MS) {
                    self.timers.end(op);
                    has_ended = true;
                }
            }
        }
        has_ended
    }

    /// Steps 1 and 4.
    fn plan(&mut self, engine: &Engine, device: Option<PublicKey>, has_changed: bool) {
        let ops = self.albums.values().flat_map(|it| &it.by_op);
        let is_own =
            |purges: &[Purge]| purges.iter().any(|purge| Some(purge.device) == device && !purge.is_expiry);
        let due_ops = ops
            .filter(|(op, purges)| {
                self.timers.is_over(op) || (is_own(purges) && !self.timers.is_received(op))
            })
            .map(|(op, _)| *op);
        let op_counts = engine.albums().map(|album| (album.id(), album.op_count()));
        let state = (op_counts.collect(), due_ops.collect());
        if !has_changed && state == self.planned_for {
            return;
        }
        let blobs_of = |album: &Album, purges: &[Purge]| -> BTreeSet<BlobHash> {
            let images = album.purged_by(purges).into_iter().map(|entry| entry.image);
            let blobs = images.flat_map(|image| {
                let previews = album.late_previews_of(&image.hash).chain(image.preview);
                previews.map(|preview| preview.hash).chain([image.hash])
            });
            blobs.collect()
        };
        (self.planned_for, self.doomed, self.blobs_by_op) = (state, BTreeSet::new(), BTreeMap::new());
        let mut due_by_album = Vec::new();
        for album in engine.albums() {
            let mut due: Vec<Purge> = Vec::new();
            let ops = self.albums.get(&album.id()).into_iter().flat_map(|it| &it.by_op);
            for (op, purges) in ops.filter(|(op, _)| self.planned_for.1.contains(op)) {
                self.blobs_by_op.insert(*op, blobs_of(album, purges));
                due.extend(purges.iter().cloned());
            }
            self.doomed.extend(blobs_of(album, &due));
            due_by_album.push((album, due));
        }
        for (album, due) in due_by_album {
            album.keep_named(&mut self.doomed, &due);
        }
        self.swept.retain(|blob| self.doomed.contains(blob));
    }

    /// As the owner, purges what has been in the trash for longer than its expiry, and since the expiry was set.
    fn expire_trash(&mut self, engine: &mut Engine, now: u64, at_ms: u64) {
        let Some(user) = engine.me().map(|me| me.author.user()) else { return };
        for (id, known) in &mut self.albums {
            // In a deleted album nobody could call the purge back.
            let is_tended = |album: &&Album| album.owner() == Some(user) && !album.is_deleted();
            let Some(album) = engine.album(id).filter(is_tended) else { continue };
            let Some((op, after_ms)) = known.expiry else { continue };
            let is_old = |op: &HeaderHash| self.timers.trash_age(op) >= after_ms;
            let mut expired: BTreeSet<BlobHash> = known.trash.iter().map(|(file, _)| *file).collect();
            for (file, _) in known.trash.iter().filter(|(_, removal)| !is_old(removal)) {
                expired.remove(file);
            }
            if !is_old(&op) || expired == known.expired {
                continue;
            }
            let plans = plans_for_trash(album, &user, &expired);
            known.expired = expired;
            if !plans.is_empty() {
                let draft = draft(album, &user, &plans, at_ms, true);
                // Only a revoked device is refused, and that stays so.
                let _ = engine.write(now, *id, &draft);
            }
        }
    }
}
