//! The one thread that writes the central server's database. A request that changes something for good calls [`Hub::make_change`]
//! with a [`Plan`], and waits. The thread takes one plan at a time:
//!
//! 1. It runs the plan on the [`Registry`], the central's knowledge in memory. The plan refuses, or returns a [`Change`].
//! 2. It commits the change to the database. The registry is not locked meanwhile, so requests that only read go on.
//! 3. It applies the change to the registry, and queues the *pushes* that tell other clients of it.
//!
//! So no other durable change comes between a plan and its effect, and no client hears of a change before it is on the disk.

use std::sync::Arc;
use std::thread::JoinHandle;

use tokio::sync::{mpsc, oneshot};

use super::{Core, Hub, StopReason};
use crate::limits::CHANGES_WAITING_MAX;
use crate::password::Setup;
use crate::proto::{Code, Failure};
use crate::registry::{Change, Registry, SessionId};
use crate::store::{Store, StoreError};

/// If another program has locked the database, after how many milliseconds a client should try its change again.
const BUSY_RETRY_MS: u64 = 5_000;

/// Decides by the current registry what to write, if anything.
type Plan = Box<dyn FnOnce(&Registry) -> Result<Option<Change>, Failure> + Send>;

/// A change on its way to the writer thread.
pub(super) struct PlannedChange {
    /// The connection that asked for it.
    by: SessionId,
    plan: Plan,
    /// Gets the number of pushes that the change caused.
    reply: oneshot::Sender<Result<usize, Failure>>,
}

impl Hub {
    /// Starts the writer thread. It closes the database and ends when the last clone of the hub is dropped.
    pub(crate) fn start(
        core: Arc<Core>,
        setup: Setup,
        store: Store,
    ) -> std::io::Result<(Self, JoinHandle<()>)> {
        let (planned_changes, queue) = mpsc::channel(CHANGES_WAITING_MAX);
        let writer_core = core.clone();
        let writer = std::thread::Builder::new()
            .name("central-writer".to_owned())
            .spawn(move || write_changes(&writer_core, store, queue))?;
        Ok((Self { core, setup: Arc::new(setup), relay: None, planned_changes }, writer))
    }

    /// Makes a durable change: plans it on the writer thread against the current registry, writes it to the database,
    /// applies it to the registry, and sends the pushes that follow from it. Returns the number of these pushes.
    pub(crate) async fn make_change(
        &self,
        by: SessionId,
        plan: impl FnOnce(&Registry) -> Result<Option<Change>, Failure> + Send + 'static,
    ) -> Result<usize, Failure> {
        let (reply, reply_receiver) = oneshot::channel();
        let planned_change = PlannedChange { by, plan: Box::new(plan), reply };
        self.planned_changes
            .try_send(planned_change)
            .map_err(|_| Failure::busy("too many changes wait for the disk", "try again in 1 s", 1_000))?;
        reply_receiver
            .await
            .map_err(|_| Failure::new(Code::Internal, "the central stops", "try again later"))?
    }
}

/// The writer thread: makes one change after the other.
fn write_changes(core: &Core, mut store: Store, mut queue: mpsc::Receiver<PlannedChange>) {
    while let Some(PlannedChange { by, plan, reply }) = queue.blocking_recv() {
        let result = write_change(core, &mut store, by, plan);
        // The caller may be gone.
        let _ = reply.send(result);
        if matches!(core.stop.get(), Some(StopReason::Broken(_))) {
            return;
        }
    }
}

/// Plans, commits and applies one change. Returns the number of pushes that it caused.
fn write_change(core: &Core, store: &mut Store, by: SessionId, plan: Plan) -> Result<usize, Failure> {
    let planned = plan(&core.lock().registry)?;
    let Some(change) = planned else { return Ok(0) };

    store.commit(&change).map_err(|error| write_failure(core, &error))?;

    let mut state = core.lock();
    let deliveries = state.registry.apply(change, by, core.now_ms());
    Ok(state.deliver_pushes(&deliveries))
}

/// The answer to a change that could not be written. If it is unknown whether a part of it was written, the central
/// stops.
fn write_failure(core: &Core, error: &StoreError) -> Failure {
    tracing::error!(%error, "a change was not written");
    if let StoreError::Busy { .. } = error {
        let message = "another program works on the central's database";
        return Failure::busy(message, "nothing was changed: try again in 5 s", BUSY_RETRY_MS);
    }
    if !matches!(error, StoreError::Full { .. }) {
        let _ = core.stop.set(StopReason::Broken(error.to_string()));
    }
    Failure::new(Code::Internal, "the central cannot write", "tell the person who runs this central server")
}

#[cfg(test)]
mod tests {
    use crdt::keys::{Certificate, KeyPair};

    use super::*;

    fn account(n: u8) -> Change {
        let (root, device) = (KeyPair::from_seed(&[n; 32]), KeyPair::from_seed(&[n + 100; 32]));
        Change::Account {
            name: format!("u{n}"),
            // More than one page of the database.
            password: Some(vec![n; 8_000]),
            cert: Certificate::issue(&root, &device.public()),
        }
    }

    /// The disk is full. A change that does not fit is refused and has no effect, but requests are still answered. When
    /// there is room again, the same change succeeds.
    #[tokio::test]
    async fn a_full_disk_refuses_changes_and_answers_the_rest() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("central.db");
        let (store, setup, rows) = Store::open(&path).unwrap();
        store.limit_to(40);
        let (hub, _writer) = Hub::start(Core::new(Registry::load(rows).0), setup, store).unwrap();
        let add = async |n: u8| hub.make_change(1, move |_| Ok(Some(account(n)))).await.map(drop);
        let mut fitted = 0;
        let failure = loop {
            match add(fitted).await {
                Ok(()) => fitted += 1,
                Err(failure) => break failure,
            }
        };
        assert_eq!((failure.code, &*failure.message), (Code::Internal, "the central cannot write"));
        assert!(fitted > 0);
        assert!(!hub.core.stop.initialized());
        let known = |n: u8| hub.core.lock().registry.lookup(&format!("u{n}")).is_ok();
        assert!((0..fitted).all(known) && !known(fitted));
        // Makes room.
        let other = rusqlite::Connection::open(&path).unwrap();
        other.execute("UPDATE account SET password = NULL", []).unwrap();
        add(fitted).await.unwrap();
        assert!(known(fitted));
    }

    /// Somebody runs a long `VACUUM` on the central's database. Changes are refused with a time to try again, but
    /// requests are still answered. Afterwards the same change succeeds.
    #[tokio::test]
    async fn a_database_that_another_program_holds_refuses_changes_for_a_while() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("central.db");
        let (store, setup, rows) = Store::open(&path).unwrap();
        let (hub, _writer) = Hub::start(Core::new(Registry::load(rows).0), setup, store).unwrap();
        let add = async |n: u8| hub.make_change(1, move |_| Ok(Some(account(n)))).await.map(drop);
        add(1).await.unwrap();
        let other = rusqlite::Connection::open(&path).unwrap();
        other.execute_batch("BEGIN IMMEDIATE").unwrap();
        for _ in 0..2 {
            let failure = add(2).await.unwrap_err();
            assert_eq!(
                (failure.code, failure.retry_after_ms),
                (Code::Busy, Some(BUSY_RETRY_MS)),
                "{failure}"
            );
        }
        assert!(!hub.core.stop.initialized());
        assert!(hub.core.lock().registry.lookup("u1").is_ok());
        // A central that starts meanwhile can read the database.
        assert_eq!(Store::open(&path).unwrap().2.accounts.len(), 1);
        other.execute_batch("ROLLBACK").unwrap();
        add(2).await.unwrap();
        assert!(hub.core.lock().registry.lookup("u2").is_ok());
    }

    /// Writing fails for another reason. Here a table is missing, which is treated like an I/O error. It is then
    /// unknown whether a part of the change was written, so the central stops, gives the reason, and accepts no further
    /// change.
    #[tokio::test]
    async fn a_failing_disk_stops_the_central() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("central.db");
        let (store, setup, rows) = Store::open(&path).unwrap();
        let (hub, writer) = Hub::start(Core::new(Registry::load(rows).0), setup, store).unwrap();
        rusqlite::Connection::open(&path).unwrap().execute("DROP TABLE device", []).unwrap();
        let failed = hub.make_change(1, |_| Ok(Some(account(1)))).await.map(drop);
        assert_eq!(failed.unwrap_err().message, "the central cannot write");
        let StopReason::Broken(reason) = hub.core.stop.wait().await.clone() else { panic!() };
        assert!(reason.contains("central.db could not be written"), "{reason}");
        writer.join().unwrap();
        let after = hub.make_change(1, |_| Ok(Some(account(2)))).await.map(drop);
        assert!(after.is_err());
        assert!(hub.core.lock().registry.lookup("u1").is_err());
    }

    #[tokio::test]
    async fn changes_beyond_the_queue_limit_are_refused_as_busy() {
        let folder = tempfile::tempdir().unwrap();
        let (store, setup, rows) = Store::open(&folder.path().join("central.db")).unwrap();
        let (hub, _writer) = Hub::start(Core::new(Registry::load(rows).0), setup, store).unwrap();
        // The first change blocks the writer thread until it is told to go on.
        let (go, may_go) = std::sync::mpsc::channel::<()>();
        let (began, has_begun) = oneshot::channel();
        let mut waiting = tokio::task::JoinSet::new();
        let slow = hub.clone();
        waiting.spawn(async move {
            let plan = move |_: &Registry| {
                let _ = began.send(());
                let _ = may_go.recv();
                Ok(None)
            };
            slow.make_change(1, plan).await.map(drop)
        });
        has_begun.await.unwrap();
        for _ in 0..CHANGES_WAITING_MAX {
            let hub = hub.clone();
            waiting.spawn(async move { hub.make_change(1, |_| Ok(None)).await.map(drop) });
        }
        while hub.planned_changes.capacity() > 0 {
            tokio::task::yield_now().await;
        }
        let Err(past) = hub.make_change(1, |_| Ok(None)).await else { panic!("taken") };
        assert_eq!((past.code, past.retry_after_ms), (Code::Busy, Some(1_000)));
        go.send(()).unwrap();
        while let Some(done) = waiting.join_next().await {
            assert!(done.unwrap().is_ok());
        }
    }
}
