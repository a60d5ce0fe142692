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
//! 5. A photo that the user first added and has not given up is set aside first (`own_photos`). So may another user's be
//!    (`others_photos`).
//!
//! The shell calls [`Purger::step`] when it [is behind](Purger::is_behind) and now and then, and does what the [`Sweep`] says.
//! With large albums it first has another thread [rehearse](Purger::rehearse) the step.
//! Nothing but the [`Timers`] needs to be stored: after a crash the same blobs are due again.

mod deleting;
mod edits;
mod others_photos;
mod own_photos;
mod timers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, HeaderHash, PublicKey, UserId};
use crdt::purge::{Purge, PurgeMark, PurgedUnasked};
use serde::{Deserialize, Serialize};

use crate::{Engine, Shelf, Standing};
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
    /// It is over, but bytes stay because another image names them, or because they were set aside for their first adder.
    Kept,
    /// None of the bytes are there.
    Deleted,
}

/// What the shell has to do.
#[derive(Debug, Default, PartialEq, Eq, Clone)]
pub struct Sweep {
    /// Blobs to delete with their parts and copies, each followed by [`crate::Event::BlobGone`]. This must happen before an album
    /// changes; what is left is named again by the next step.
    pub blobs: Vec<BlobHash>,
    /// Whether a timer began or ended, so that [`Purger::timers`] should be stored now.
    pub has_new_timers: bool,
}

/// What an album says about purges. Each part is read again when an op has concerned it.
#[derive(Default, Clone)]
struct AlbumPurges {
    read_at: PurgeMark,
    by_op: BTreeMap<HeaderHash, Vec<Purge>>,
    /// If the trash expires: the op that says so, and after how many milliseconds.
    expiry: Option<(HeaderHash, u64)>,
    /// Then also each file in the trash, with its removals.
    trash: BTreeMap<BlobHash, Vec<HeaderHash>>,
    /// The expired files when the trash was last emptied. Some may have had to stay.
    expired: BTreeSet<BlobHash>,
    /// The files that do not expire because of overruled work. They are looked for again when the trash changes.
    with_work: BTreeSet<BlobHash>,
    /// The blobs of the entries that the due purges cover.
    purged: BTreeSet<BlobHash>,
    /// The user for whom `own_photos` was read.
    user: Option<UserId>,
    /// What others have purged of that user's photos.
    own_photos: BTreeMap<BlobHash, PurgedUnasked>,
    /// The same for all other users, in the order of the files.
    others_photos: Arc<[PurgedUnasked]>,
}

impl AlbumPurges {
    /// Returns whether purges or trash may have changed.
    fn read(&mut self, album: &Album, user: Option<UserId>) -> bool {
        if std::mem::replace(&mut self.user, user) != user || !self.read_at.has_same_purges(album) {
            let photos = album.purged_unasked_among(|_| true).into_iter();
            let (own, others): (Vec<_>, Vec<_>) = photos.partition(|photo| Some(photo.adder) == user);
            self.own_photos = own.into_iter().map(|photo| (photo.image.hash, photo)).collect();
            self.others_photos = others.into();
        }

        let mark = std::mem::replace(&mut self.read_at, PurgeMark::of(album));
        if !mark.is_past(album) {
            return false;
        }
        self.expired.clear();
        if !mark.has_same_purges(album) {
            self.by_op.clear();
            for purge in album.purges() {
                self.by_op.entry(purge.id.header).or_default().push(purge);
            }
            self.expiry = album.expiries().pop().map(|(id, after_ms)| (id.header, after_ms));
        } else if self.expiry.is_none()
            || mark.has_same_removals(album)
                && !mark.named_since(album).any(|it| self.trash.contains_key(&it))
        {
            return false;
        }
        self.trash.clear();
        self.with_work.clear();
        for gone in self.expiry.iter().flat_map(|_| album.gone()) {
            self.trash.entry(gone.image.hash).or_default().push(gone.removal);
        }
        true
    }
}

/// The purges of all albums on this device.
#[derive(Default, Clone)]
pub struct Purger {
    /// The purge delay in milliseconds. Until the shell has told it, no delay ends.
    delay_ms: Option<u64>,
    timers: Timers,
    /// The engine's time at the last step.
    stepped_at: u64,
    albums: BTreeMap<AlbumId, AlbumPurges>,
    /// Whether `albums` has purges or removals that `timers` may not know yet.
    are_timers_behind: bool,
    /// For purges whose delay has passed: since when they wait for a comparison.
    overdue_since: BTreeMap<HeaderHash, u64>,
    /// The moment of each album for which `doomed` and `blobs_by_op` hold.
    planned_at: Vec<PurgeMark>,
    /// The albums that were hidden then.
    planned_shelves: Vec<(AlbumId, Shelf)>,
    /// The blobs that must not be here.
    doomed: BTreeSet<BlobHash>,
    /// Those of them that the shell has deleted since the start.
    swept: BTreeSet<BlobHash>,
    /// For each purge that is due: the blobs of the entries that it covers, once somebody has asked.
    blobs_by_op: BTreeMap<HeaderHash, OnceLock<BTreeSet<BlobHash>>>,
    user: Option<UserId>,
    /// The files of which the shell has set a copy aside, each with the purges for which it did.
    set_aside: BTreeMap<BlobHash, BTreeSet<HeaderHash>>,
}

/// What [`Purger::rehearse`] has read and planned.
pub struct Rehearsal(Purger);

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
        let purges = self.albums.get(album).and_then(|it| it.by_op.get(op));
        let Some((purges, album)) = purges.zip(engine.album(album)) else { return Progress::Unknown };
        let Some(blobs) = self.blobs_by_op.get(op) else { return Progress::Hidden };
        let blobs = blobs.get_or_init(|| album.blobs_purged_by(purges));
        let is_pending = |blob| self.doomed.contains(blob) && !self.is_swept(engine, blob);
        let is_set_aside = |blob: &BlobHash| self.anybodys_photo(blob).any(|photo| self.has_set_aside(photo));
        if blobs.iter().any(is_pending) {
            Progress::Hidden
        } else if blobs.iter().any(|blob| engine.is_here(blob) || is_set_aside(blob)) {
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

    /// Whether the changes of an album call for a step now. For others the next of the regular steps is soon enough.
    pub fn is_behind(&self, album: &Album) -> bool {
        self.albums.get(&album.id()).map_or(album.knows_purges(), |known| match known.expiry {
            Some(_) => !known.read_at.has_same_removals(album),
            None => !known.read_at.has_same_purges(album),
        })
    }

    /// Takes in the albums as they are now. It may leave actions in the engine. `device` is this device's key, and `at_ms` the
    /// wall clock, for people to read in the purges of an expired trash.
    pub fn step(&mut self, engine: &mut Engine, now: u64, device: Option<PublicKey>, at_ms: u64) -> Sweep {
        self.advance(now);
        // An album that is being read again may name any blob, and a purge that is not durable may be lost.
        let is_unsure = |album: &Album| album.knows_purges() && engine.outbox.is_writing(album.id());
        if !engine.failed_albums.is_empty() || engine.all_albums().any(is_unsure) {
            return Sweep::default();
        }
        self.are_timers_behind |= self.read_albums(engine);
        let may_be_adopted = self.are_timers_behind;
        let has_new_timers = self.update_timers(engine) | self.end_delays(engine, now);
        if self.plan(engine, device) || may_be_adopted {
            self.swept.retain(|blob| self.doomed.contains(blob));
            engine.keep_from_archives(now, &self.doomed);
        }
        self.expire_trash(engine, now, at_ms);
        let blobs = self.doomed.iter().filter(|blob| !self.is_swept(engine, blob)).copied().collect();
        Sweep { blobs, has_new_timers }
    }

    /// Reads and plans as a step would, on a snapshot. `None` if that step has nothing new to read or plan.
    pub fn rehearse(&self, snapshot: &Engine, now: u64, device: Option<PublicKey>) -> Option<Rehearsal> {
        let (mut purger, engine) = (self.clone(), &mut snapshot.snapshot());
        purger.advance(now.max(self.stepped_at));
        let has_read = purger.read_albums(engine);
        purger.are_timers_behind |= has_read;
        purger.update_timers(engine);
        purger.end_delays(engine, now.max(self.stepped_at));
        (purger.plan(engine, device) || has_read).then_some(Rehearsal(purger))
    }

    /// Spares the next step that work. It decides nothing: the step holds all of it against the albums and its own timers, and
    /// until then no permit is given.
    pub fn adopt(&mut self, Rehearsal(rehearsed): Rehearsal) {
        let Purger { albums, planned_at, planned_shelves, doomed, blobs_by_op, .. } = rehearsed;
        self.planned_shelves = planned_shelves;
        (self.albums, self.planned_at, self.doomed, self.blobs_by_op) =
            (albums, planned_at, doomed, blobs_by_op);
        self.are_timers_behind = true;
    }

    /// For tests, right after a step: panics if what was kept from earlier steps is not what follows from the albums.
    pub fn check_plan(&self, engine: &Engine, device: Option<PublicKey>) {
        if !self.is_current(engine) {
            return;
        }
        let mut anew = Purger::new(0, self.timers.clone());
        anew.read_albums(engine);
        anew.plan(engine, device);
        assert_eq!((&self.doomed, self.albums.len()), (&anew.doomed, anew.albums.len()));
        for (kept, read) in self.albums.values().zip(anew.albums.values()) {
            assert_eq!((&kept.by_op, kept.expiry, &kept.trash), (&read.by_op, read.expiry, &read.trash));
        }
    }

    /// Whether no album has changed since the last step.
    pub fn is_current(&self, engine: &Engine) -> bool {
        !self.are_timers_behind && self.all_marks(engine, |mark, album| !mark.is_past(album))
    }

    /// A download that was under way may bring a blob again.
    fn is_swept(&self, engine: &Engine, blob: &BlobHash) -> bool {
        self.swept.contains(blob) && !engine.is_here(blob)
    }

    fn advance(&mut self, now: u64) {
        self.timers.advance(now.saturating_sub(std::mem::replace(&mut self.stepped_at, now)));
    }

    /// Returns whether purges or an expiring trash may have changed.
    fn read_albums(&mut self, engine: &Engine) -> bool {
        self.user = self.user(engine);
        let count_before = self.albums.len();
        self.albums.retain(|id, _| engine.album(id).is_some_and(Album::knows_purges));
        let mut has_changed = self.albums.len() != count_before;
        for album in engine.all_albums().filter(|album| album.knows_purges()) {
            has_changed |= self.albums.entry(album.id()).or_default().read(album, self.user);
        }
        has_changed
    }

    fn update_timers(&mut self, engine: &Engine) -> bool {
        if !std::mem::take(&mut self.are_timers_behind) {
            return false;
        }
        // A restored home writes as a new actor. This is judged once, as the actor also changes for other reasons.
        let mut has_changed = false;
        for (op, purges) in self.albums.values().flat_map(|it| &it.by_op) {
            if purges.first().is_some_and(|purge| !engine.is_own_actor(&purge.id.actor)) {
                has_changed |= self.timers.start_received(*op);
            }
        }
        let purges = self.albums.values().flat_map(|it| it.by_op.keys().copied()).collect();
        let removals = self.albums.values().flat_map(|it| it.trash.values().flatten().copied());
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

    /// Steps 1 and 4. Returns whether the plan is a new one.
    fn plan(&mut self, engine: &Engine, device: Option<PublicKey>) -> bool {
        let ops = self.albums.values().flat_map(|it| &it.by_op);
        let is_own =
            |purges: &[Purge]| purges.iter().any(|purge| Some(purge.device) == device && !purge.is_expiry);
        let due_ops = ops
            .filter(|(op, purges)| {
                self.timers.is_over(op) || (is_own(purges) && !self.timers.is_received(op))
            })
            .map(|(op, _)| *op);
        let due_ops: BTreeSet<HeaderHash> = due_ops.collect();
        let holds = self.blobs_by_op.keys().eq(&due_ops) && self.does_plan_hold(engine);
        self.planned_at = engine.all_albums().map(PurgeMark::of).collect();
        self.planned_shelves = engine.shelves().collect();
        if holds {
            return false;
        }
        self.blobs_by_op = due_ops.iter().map(|op| (*op, OnceLock::new())).collect();
        let mut due_by_album = Vec::new();
        for album in engine.all_albums() {
            let mut due: Vec<Purge> = Vec::new();
            if let Some(known) = self.albums.get_mut(&album.id()) {
                due.extend(
                    known.by_op.iter().filter(|(op, _)| due_ops.contains(op)).flat_map(|(_, it)| it).cloned(),
                );
                // In the album's own order it can tell that they are all.
                due.sort_by_key(|purge| purge.file);
                known.purged = album.blobs_purged_by(&due);
            }
            due_by_album.push((album, due));
        }
        self.doomed = self.albums.values().flat_map(|it| &it.purged).copied().collect();
        for (album, due) in due_by_album {
            // An archive names all that was carried on from it. If it held those files, no purge would delete any.
            let later_albums = engine.albums_after(album.id());
            let later_purges = later_albums.iter().filter_map(|id| self.albums.get(id));
            let given_up: Vec<BlobHash> =
                later_purges.flat_map(|it| it.purged.intersection(&self.doomed)).copied().collect();

            album.keep_named(&mut self.doomed, &due);
            self.doomed.extend(given_up);
        }
        true
    }

    /// Whether no op since the last step has concerned a purge, or named a purged blob.
    fn does_plan_hold(&self, engine: &Engine) -> bool {
        let is_purged = |blob| self.albums.values().any(|it| it.purged.contains(&blob));
        self.all_marks(engine, |mark, album| {
            mark.has_same_purges(album) && !mark.named_since(album).any(is_purged)
        })
    }

    fn all_marks(&self, engine: &Engine, holds: impl Fn(&PurgeMark, &Album) -> bool) -> bool {
        self.planned_at.len() == engine.all_albums().count()
            && engine.shelves().eq(self.planned_shelves.iter().copied())
            && self.planned_at.iter().zip(engine.all_albums()).all(|(mark, album)| holds(mark, album))
    }

    /// As the owner, purges what has been in the trash for longer than its expiry, and since the expiry was set.
    fn expire_trash(&mut self, engine: &mut Engine, now: u64, at_ms: u64) {
        let Some(user) = engine.me().map(|me| me.author.user()) else { return };
        for (id, known) in &mut self.albums {
            if engine.shelf(id).is_some() {
                continue;
            }
            // In a deleted album nobody could call the purge back.
            let is_tended = |album: &&Album| album.owner() == Some(user) && !album.is_deleted();
            let Some(album) = engine.album(id).filter(is_tended) else { continue };
            let Some((op, after_ms)) = known.expiry else { continue };
            let is_old = |op: &HeaderHash| self.timers.trash_age(op) >= after_ms;
            let expired = known.trash.iter().filter(|(_, removals)| removals.iter().all(is_old));
            let expired: BTreeSet<BlobHash> = expired.map(|(file, _)| *file).collect();
            if !is_old(&op) || expired == known.expired || expired.is_subset(&known.with_work) {
                continue;
            }
            known.with_work = edits::files_with_overruled_work(album);
            known.with_work.extend(edits::inherited_trash(album));

            // A removal that was carried here late comes after the work that it had not seen. Only the archive still tells that.
            let archives = engine.shelves().filter(|(_, shelf)| *shelf == Shelf::Archive { followed: *id });
            for archive in archives.filter_map(|(archive, _)| engine.album(&archive)) {
                known.with_work.extend(edits::files_with_overruled_work(archive));
            }

            let plans = plans_for_trash(album, &user, &(&expired - &known.with_work));
            known.expired = expired;
            if !plans.is_empty() {
                let draft = draft(album, &user, &plans, at_ms, true);
                // Only a revoked device is refused, and that stays so.
                let _ = engine.write(now, *id, &draft);
            }
        }
    }
}
