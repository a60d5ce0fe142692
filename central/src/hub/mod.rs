//! The *hub* is what all connections of the central server share. `server.rs` makes one by `Hub::start` (in `writer`), and
//! the task of each connection holds a clone. Through it a request reaches:
//!
//! - `state`: the [`Registry`] (all that the central knows) and the open connections, behind [`Core::lock`];
//! - `outgoing`: the queue of frames to each connection;
//! - `writer`: the thread that writes the database, by [`Hub::make_change`].
//!
//! `timers` has what the central does by the clock, such as the deadlines of *mailboxes*, through which somebody with an invitation
//! code reaches the inviter. `admission` follows the changes of the allow list. [`Core::stop`] tells all tasks when to stop.

mod admission;
mod outgoing;
mod state;
mod timers;
mod writer;

use std::sync::Arc;

use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{SetOnce, mpsc};
use tokio::time::Instant;

use self::state::State;
use self::writer::PlannedChange;
use crate::account_log::AccountLog;
use crate::password::Setup;
use crate::registry::Registry;
use crate::relay::Relay;

pub(crate) use admission::follow_allow_list;
pub(crate) use outgoing::Outgoing;
pub(crate) use timers::run_mailbox_timers;

/// What the task of each connection holds.
#[derive(Clone)]
pub(crate) struct Hub {
    pub(crate) core: Arc<Core>,
    /// The central's secret for checking passwords.
    pub(crate) setup: Arc<Setup>,
    /// Joins the connections of devices that cannot reach each other, if this central offers that.
    pub(crate) relay: Option<Arc<Relay>>,
    /// The queue to the writer thread.
    planned_changes: mpsc::Sender<PlannedChange>,
}

/// The shared state, and the switch that stops the central. The writer thread holds this and not a [`Hub`]: the thread
/// ends when the last `Hub` is dropped, so with a `Hub` of its own it would never end.
pub(crate) struct Core {
    state: Mutex<State>,
    started_at: Instant,
    pub(crate) account_log: AccountLog,
    /// Setting this stops the central. Only the first reason is kept.
    pub(crate) stop: Arc<SetOnce<StopReason>>,
}

impl Core {
    pub(crate) fn new(registry: Registry) -> Arc<Self> {
        Arc::new(Self {
            state: Mutex::new(State::new(registry)),
            started_at: Instant::now(),
            account_log: AccountLog::new(),
            stop: Arc::default(),
        })
    }

    pub(crate) fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// The registry's time: milliseconds since the central was started.
    pub(crate) fn now_ms(&self) -> u64 {
        self.started_at.elapsed().as_millis() as u64
    }
}

/// Why the central stops.
#[derive(Debug, Clone)]
pub(crate) enum StopReason {
    Shutdown,
    /// Its disk failed, for this reason.
    Broken(String),
}
