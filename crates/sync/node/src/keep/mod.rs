//! Keeps less than everything: the user's limit and policy, and the deleting of originals that others hold. The engine decides
//! (`engine::Policy`, `engine::Freeing`); this folder stores the choices, measures the disk and talks to the holders.
//!
//! `tending` is the task that watches the room, and `freeing` makes room. `proofs` has the request by which a holder shows its copy.
//! `deleting` deletes, also for purges and quits. `aside` looks after what may not be deleted, and `housemates` knows who proves nothing.
//! `awaited` remembers the freed originals that are to come back, and `fetched` those that have arrived.
//!
//! The trash is never freed, only purged. If the members have several values of `/storage copies`, the lowest decides in the end.

pub mod aside;
pub(crate) mod awaited;
mod deleting;
pub(crate) mod fetched;
mod freeing;
pub mod housemates;
pub mod later_albums;
pub(crate) mod proofs;
mod tending;

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::space::Single;
use crate::space::{IfUnreadable, Marks, Space};
use crdt::id::{AlbumId, BlobHash};
use decoder::explain::ExplainedError as _;
use engine::{Engine, Policy, ProofRule};
use messages::Failure;
use serde::{Deserialize, Serialize};
use store::{Blobs, Db, Write};
use tokio::sync::{Mutex, Semaphore};

use crate::common::blocking;
use crate::explain_read_error;
use crate::run::{Handle, Node, Snapshot, clock_ms};

#[doc(inline)]
pub use crate::custody::{is_holder_near, is_starting};
pub(crate) use deleting::delete;
pub(crate) use freeing::groups;
pub use freeing::{Freed, free_replaced_edits, free_with_reasons, left_to_one_person};
pub use tending::borrow;
pub(crate) use tending::{start, store_receipts_while_partial};

/// The three parts of the [`Policy`].
pub(crate) const PREVIEWS_ONLY: Marks<AlbumId> = Space::marks("keep", IfUnreadable::Absent).under(b"a");
pub(crate) const PINNED: Marks<BlobHash> = Space::marks("keep", IfUnreadable::Absent).under(b"p");
pub(crate) const FREED: Marks<(AlbumId, BlobHash)> = Space::marks("keep", IfUnreadable::Absent).under(b"f");
/// Who has which files. The engine has their format.
pub(crate) const RECEIPTS: Space<Vec<u8>, Vec<u8>> = Space::plain("receipts", IfUnreadable::Absent);
pub(crate) const LIMITS: Single<Limits> = Space::json("keep", IfUnreadable::Absent).under(b"limits");
/// Choices that are stored in one transaction. Edits wait for it.
pub(crate) const WRITES_AT_ONCE: usize = 8192;

/// What the user has set for the whole home.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Limits {
    /// Most bytes that the home is to take.
    pub bytes: Option<u64>,
    /// On how many other machines an original must stay when it is freed here.
    pub copies: u8,
    /// Whether the user has chosen that one other person's copy is enough for their own originals too.
    #[serde(default)]
    pub trusts_one_person: bool,
}

impl Limits {
    /// Which proofs are enough to free a file.
    pub fn proof_rule(self) -> ProofRule {
        ProofRule { copies: self.copies.into(), trusts_one_person: self.trusts_one_person }
    }
}

#[derive(Clone)]
pub(crate) struct Keep {
    limits: Limits,
    /// Whether the disk, and not the limit, decides what fits.
    is_disk_the_limit: bool,
    has_told_of_disk: bool,
    has_told_of_limit: bool,
    /// Whether this home is being removed from its household.
    is_being_removed: bool,
    /// Held while room is measured or made.
    tending: Arc<Mutex<tending::Tending>>,
    /// Held while the policy is changed.
    choosing: Arc<Mutex<()>>,
    /// Lets only few peers have files read for proofs at once.
    provers: Arc<Semaphore>,
    /// The keys of the stored receipts that the engine has got so far; `None` once it has all.
    receipts_read: Option<Arc<BTreeSet<Vec<u8>>>>,
}

impl Default for Keep {
    fn default() -> Self {
        Keep {
            limits: Limits { bytes: None, copies: 1, trusts_one_person: false },
            is_disk_the_limit: true,
            has_told_of_disk: false,
            has_told_of_limit: false,
            is_being_removed: false,
            tending: Arc::default(),
            choosing: Arc::default(),
            provers: Arc::new(Semaphore::new(proofs::AT_ONCE)),
            receipts_read: Some(Arc::default()),
        }
    }
}

impl Keep {
    /// Reads the choices. It comes before the albums, so that nothing is wanted that is not kept.
    pub(crate) fn load(
        &mut self,
        db: &Db,
        blobs: &Blobs,
        engine: &mut Engine,
        now: u64,
    ) -> Result<(), Failure> {
        let (policy, limits) = read_choices(db)?;
        self.limits = limits.unwrap_or(self.limits);
        engine.set_policy(now, policy);
        awaited::forget_arrived(db, blobs);
        self.measure_at_start(blobs, engine, now);
        Ok(())
    }

    pub(crate) fn is_disk_tight(&self, engine: &Engine) -> bool {
        self.is_disk_the_limit && engine.lacks_room_for_any()
    }

    /// Waits until nothing is being freed. Nothing is freed until the result is dropped.
    pub(crate) fn pause(&self) -> impl Future<Output = impl Send + use<>> + use<> {
        self.tending.clone().lock_owned()
    }
}

impl Node {
    /// Reads the devices that have given receipts, and the receipts of these files. The others grow with the albums that are left out.
    pub(crate) fn read_receipts_of(&mut self, files: &[BlobHash]) -> Result<(), Failure> {
        let db = self.db().clone();
        let Snapshot { keep, engine, .. } = &mut self.readable;
        let Some(keys_read) = &mut keep.receipts_read else { return Ok(()) };

        for key in Engine::receipt_keys(files) {
            if !keys_read.contains(&key) {
                if let Some(value) = RECEIPTS.try_get(&db, &key).map_err(explain_read_error)? {
                    engine.load_receipts(&key, &value);
                }
                Arc::make_mut(keys_read).insert(key);
            }
        }
        Ok(())
    }

    /// Reads the remaining receipts. That has to come before any link, since a peer can change those of any file.
    pub(crate) fn read_all_receipts(&mut self) -> Result<(), Failure> {
        let Some(keys_read) = self.keep.receipts_read.clone() else { return Ok(()) };

        for (key, value) in RECEIPTS.try_scan(self.db(), &()).map_err(explain_read_error)? {
            // What was read earlier may have changed in the engine since.
            if !keys_read.contains(&key) {
                self.engine.load_receipts(&key, &value);
            }
        }
        self.keep.receipts_read = None;
        Ok(())
    }
}

/// What the user has chosen to keep, and the limits if any were set.
pub(crate) fn read_choices(db: &Db) -> Result<(Policy, Option<Limits>), Failure> {
    let mut policy = Policy::default();
    policy.previews_only.extend(PREVIEWS_ONLY.try_keys(db).map_err(explain_read_error)?);
    policy.pinned.extend(PINNED.try_keys(db).map_err(explain_read_error)?);
    policy.freed.extend(FREED.try_keys(db).map_err(explain_read_error)?);

    let limits = LIMITS.try_value(db).map_err(explain_read_error)?;
    Ok((policy, limits))
}

/// Returns a test for files: whether another device has said that it has one. For code that has no node.
pub(crate) fn stored_receipts(db: &Db) -> Result<impl Fn(&BlobHash) -> bool + use<>, Failure> {
    // This engine only reads the receipts, so its settings do not matter.
    let mut engine =
        Engine::new(engine::Config { strategy: engine::Strategy::Op, anti_entropy: false }, [0; 32]);
    for (key, value) in RECEIPTS.try_scan(db, &()).map_err(explain_read_error)? {
        engine.load_receipts(&key, &value);
    }
    Ok(move |file: &BlobHash| engine.has_any_receipt(file))
}

pub fn limits(node: &Snapshot) -> Limits {
    node.keep.limits
}

/// Whether a file is left out only because the disk is nearly full.
pub fn waits_for_disk(node: &Snapshot, blob: &BlobHash) -> bool {
    node.keep.is_disk_the_limit && node.engine.lacks_room(blob)
}

fn writes_between(before: &Policy, after: &Policy) -> Vec<Write> {
    let mut writes = PREVIEWS_ONLY.changes(before.previews_only.iter(), after.previews_only.iter());
    writes.extend(PINNED.changes(before.pinned.iter(), after.pinned.iter()));
    writes.extend(FREED.changes(before.freed.iter(), after.freed.iter()));
    writes
}

/// Changes the policy, and returns when that is on the disk and the downloads follow it.
/// Fails: `disk_full`; the change then holds until the node ends.
pub async fn change_policy(
    handle: &Handle,
    change: impl FnOnce(&mut Policy) + Send + 'static,
) -> Result<(), Failure> {
    let _turn = handle.with(|node| node.keep.choosing.clone()).await?.lock_owned().await;
    let plan = move |node: &Snapshot| {
        let mut policy = node.engine.policy().clone();
        change(&mut policy);

        let mut writes = awaited::awaited_under(node, &policy);
        writes.extend(writes_between(node.engine.policy(), &policy));
        (writes, policy)
    };
    let (writes, policy) = handle.read_snapshot(plan).await?;
    let apply = move |node: &mut Node| {
        let now = node.now();
        node.engine.set_policy(now, policy);
        node.db().clone()
    };
    let db = handle.with(apply).await?;
    let store = move || writes.chunks(WRITES_AT_ONCE).try_for_each(|batch| db.commit_wait(batch.to_vec()));
    let stored = blocking(store).await.map_err(|error| error.failure());
    wait_for_selection(handle).await.and(stored)
}

/// Waits until a new policy or a quit has reached all downloads.
pub(crate) async fn wait_for_selection(handle: &Handle) -> Result<(), Failure> {
    while handle.with(|node| node.engine.is_selecting()).await? {
        tokio::time::sleep(freeing::POLL_INTERVAL).await;
    }
    Ok(())
}

/// As [`change_policy`], for the limits.
pub async fn change_limits(
    handle: &Handle,
    change: impl FnOnce(&mut Limits) + Send + 'static,
) -> Result<(), Failure> {
    let apply = move |node: &mut Node| {
        let had_limit = node.keep.limits.bytes.is_some();
        change(&mut node.keep.limits);
        (had_limit, node.keep.limits)
    };
    let (had_limit, limits) = handle.with(apply).await?;
    tending::measure_now(handle).await?;

    if had_limit && limits.bytes.is_none() {
        awaited::note_awaited(handle).await?;
    }
    handle.commit(LIMITS.set(&limits)).await
}

/// Stores the receipts that have changed, and returns the number of values. `is_last` says that the node is ending.
pub(crate) fn store_receipts(node: &mut Node, is_last: bool) -> usize {
    let values = node.engine.take_receipts(clock_ms(), is_last).into_iter();
    let writes: Vec<Write> = values.map(|(key, value)| RECEIPTS.put(&key, &value)).collect();
    let count = writes.len();
    if count == 0 {
        return 0;
    }
    let handle = node.handle.clone();
    let on_written = move |result: Result<(), store::CommitError>| {
        if let Err(error) = result {
            tracing::info!("cannot store receipts: {error}");
            handle.enqueue(|node| node.engine.store_receipts_again());
        }
    };
    node.db().commit(writes, Box::new(on_written));
    count
}

/// Waits until nothing is being freed. Nothing is freed until the result is dropped.
pub async fn pause_freeing(handle: &crate::run::Handle) -> Result<impl Send + use<>, messages::Failure> {
    Ok(handle.with(|node| node.keep.pause()).await?.await)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::Input;
    use crate::run::disk_failure_tests::start;

    #[tokio::test(flavor = "multi_thread")]
    async fn more_pins_than_one_transaction_takes_are_there_after_a_restart() {
        let dir = tempfile::tempdir().unwrap();
        let (handle, running) = start(dir.path());
        let pin = |number: usize| {
            let mut blob = BlobHash([0; 32]);
            blob.0[..8].copy_from_slice(&(number as u64).to_be_bytes());
            blob
        };
        change_policy(&handle, move |it| it.pinned.extend((0..=store::BATCH_WRITES_MAX).map(pin)))
            .await
            .unwrap();
        handle.send(Input::Stop);
        running.await.unwrap().unwrap();
        drop(handle);
        let count = start(dir.path()).0.with(|node| node.engine.policy().pinned.len()).await.unwrap();
        assert_eq!(count, store::BATCH_WRITES_MAX + 1);
    }
}
