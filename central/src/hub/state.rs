//! The open connections of the central server, together with its [`Registry`] (all that it knows of accounts, albums and
//! sessions). Both are behind one lock, so that they always agree. Connection tasks and request handlers call these methods.
//!
//! The life of a connection:
//!
//! 1. [`State::add_connection`]: it was accepted.
//! 2. [`State::mark_as_guest`]: it said `hello`. A *guest* is a connection on which no device is logged in.
//! 3. [`State::begin_session`]: a device logged in, so it has a *session*. A logout makes it a guest again.
//! 4. [`State::remove_connection`]: its task has ended.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::Arc;

use crdt::keys::{Certificate, Revocation};
use tokio::sync::{Notify, mpsc};

use super::outgoing::{ConnectionHandle, Outgoing, WaitingBytes};
use crate::allow::AllowList;
use crate::gate::Gate;
use crate::proto::{Code, Failure};
use crate::registry::{Delivery, Registry, SessionId, ShutOut};

/// The state that all connections share. It is behind one lock, which must not be held for long or across an await.
pub(crate) struct State {
    pub(crate) registry: Registry,
    /// Who may have an account. With `None` everybody may.
    allow_list: Option<AllowList>,
    /// Limits the connections that have no session, and names the one to close when there are too many.
    gate: Gate,
    connections: BTreeMap<SessionId, ConnectionHandle>,
    /// Shared with all frames in the queues.
    waiting_bytes: Arc<WaitingBytes>,
    /// The number of the newest connection.
    last_id: SessionId,
    /// Wakes the task in `timers.rs`, because one of the registry's deadlines may have come nearer.
    pub(super) timers_changed: Arc<Notify>,
}

impl State {
    pub(super) fn new(registry: Registry) -> Self {
        Self {
            registry,
            allow_list: None,
            gate: Gate::default(),
            connections: BTreeMap::new(),
            waiting_bytes: Arc::default(),
            last_id: 0,
            timers_changed: Arc::default(),
        }
    }

    /// Enters a new connection, and returns its number. If there are too many without a session, an older one is closed.
    pub(crate) fn add_connection(
        &mut self,
        address: IpAddr,
        outgoing: mpsc::Sender<Outgoing>,
        end: Arc<Notify>,
    ) -> SessionId {
        self.last_id += 1;
        let id = self.last_id;
        self.connections.insert(id, ConnectionHandle { outgoing, end });
        if let Some(evicted) = self.gate.add_half_open(id, address) {
            self.end_connection(evicted);
        }
        id
    }

    /// Notes that a connection has no session: it said hello, or logged out.
    pub(crate) fn mark_as_guest(&mut self, id: SessionId) {
        self.registry.end(id);
        if let Some(evicted) = self.gate.move_to_guests(id) {
            self.end_connection(evicted);
        }
    }

    /// Notes that a connection is one for the relay, which copies its bytes to another device. The relay has its own limits.
    pub(crate) fn mark_as_relayed(&mut self, id: SessionId) {
        self.gate.remove(id);
    }

    /// Fails if the allow list does not admit an account of this name.
    pub(crate) fn check_allowed(&self, name: &str) -> Result<(), Failure> {
        if self.allow_list.as_ref().is_none_or(|list| list.admits(name)) {
            return Ok(());
        }
        Err(Failure::new(
            Code::Denied,
            format!("{name} is not on this central server's list of allowed names"),
            "check the spelling, or ask the person who runs the server to add the name",
        ))
    }

    /// Replaces the allow list, and closes the sessions of the accounts that it does not admit.
    pub(super) fn set_allow_list(&mut self, list: AllowList) -> ShutOut {
        let shut_out = self.registry.shut_out_unless(|name| list.admits(name));
        self.allow_list = Some(list);

        for id in &shut_out.sessions {
            self.end_connection(*id);
        }
        shut_out
    }

    /// Makes a connection the session of a device, whose certificate was checked.
    pub(crate) fn begin_session(
        &mut self,
        id: SessionId,
        cert: Certificate,
        now_ms: u64,
    ) -> Result<(), Failure> {
        // Nothing changes then. Above all, `came_online` below must not send it again what it may be answering already.
        if self.registry.is_of(id, &cert) {
            return Ok(());
        }
        // The list may have changed while the request waited for the disk.
        let allowed = self.check_allowed(self.registry.claimed_name(&cert.user()).unwrap_or_default());
        let ended_sessions = match allowed.and_then(|()| self.registry.begin(id, cert)) {
            Ok(ended_sessions) => ended_sessions,
            Err(failure) => {
                self.mark_as_guest(id);
                return Err(failure);
            }
        };
        self.gate.remove(id);
        for ended in ended_sessions {
            self.end_connection(ended);
        }
        // People with an invitation code may be waiting for this device to answer them.
        let knocks = self.registry.came_online(id, now_ms);
        self.deliver_pushes(&knocks);
        self.timers_changed.notify_one();
        Ok(())
    }

    /// Closes the connections of a revoked device.
    pub(crate) fn end_device(&mut self, revocation: &Revocation) {
        for id in self.registry.end_device(revocation) {
            self.end_connection(id);
        }
    }

    /// To be called after a request that may have set a deadline in the registry.
    pub(crate) fn wake_timers(&self) {
        self.timers_changed.notify_one();
    }

    /// Forgets a connection whose task has ended.
    pub(crate) fn remove_connection(&mut self, id: SessionId) {
        self.registry.end(id);
        self.gate.remove(id);
        self.connections.remove(&id);
        self.timers_changed.notify_one();
    }

    /// Asks the task of a connection to end.
    fn end_connection(&self, id: SessionId) {
        if let Some(connection) = self.connections.get(&id) {
            connection.end.notify_one();
        }
    }

    /// Queues pushes (messages that no request has asked for), and returns their number. Connections that read too slowly are
    /// closed.
    pub(crate) fn deliver_pushes(&self, deliveries: &[Delivery]) -> usize {
        let mut pushes = 0;
        for Delivery { to, push } in deliveries {
            let bytes: Arc<[u8]> = push.encode().into();
            for connection in to.iter().filter_map(|id| self.connections.get(id)) {
                pushes += 1;
                if !connection.queue_push(&bytes, &self.waiting_bytes) {
                    connection.end.notify_one();
                }
            }
        }
        pushes
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::Ordering;

    use super::*;
    use crate::limits::{OUTGOING_BYTES_MAX, OUTGOING_FRAMES_FAIR, OUTGOING_FRAMES_MAX};
    use crate::proto::Push;
    use crate::registry::Rows;

    struct Wire {
        id: SessionId,
        queue: mpsc::Receiver<Outgoing>,
        end: Arc<Notify>,
    }

    fn wire(state: &mut State) -> Wire {
        let (outgoing, queue) = mpsc::channel(OUTGOING_FRAMES_MAX);
        let end = Arc::new(Notify::new());
        let id = state.add_connection(IpAddr::from([127, 0, 0, 1]), outgoing, end.clone());
        Wire { id, queue, end }
    }

    impl Wire {
        async fn was_ended(&self) -> bool {
            tokio::select! {
                biased;
                () = self.end.notified() => true,
                () = std::future::ready(()) => false,
            }
        }
    }

    fn push(to: &[&Wire], name_bytes: usize) -> Delivery {
        let name = "x".repeat(name_bytes);
        let push = Push::Album { album: crdt::id::AlbumId([1; 32]), name, by: String::new(), removed: false };
        Delivery { to: to.iter().map(|wire| wire.id).collect(), push }
    }

    #[tokio::test]
    async fn a_full_queue_closes_only_its_own_connection() {
        let mut state = State::new(Registry::load(Rows::default()).0);
        let (slow, mut quick) = (wire(&mut state), wire(&mut state));
        for _ in 0..OUTGOING_FRAMES_MAX {
            assert_eq!(state.deliver_pushes(&[push(&[&slow, &quick], 1)]), 2);
            assert!(quick.queue.try_recv().is_ok());
        }
        assert!(!slow.was_ended().await);
        state.deliver_pushes(&[push(&[&slow, &quick], 1)]);
        assert!(slow.was_ended().await);
        assert!(!quick.was_ended().await);
        state.remove_connection(slow.id);
        assert_eq!(state.deliver_pushes(&[push(&[&slow], 1)]), 0);
    }

    #[tokio::test]
    async fn when_too_many_bytes_wait_long_queues_are_closed() {
        const FRAME: usize = 64 * 1024;
        let mut state = State::new(Registry::load(Rows::default()).0);
        let (slow, quick) = (wire(&mut state), wire(&mut state));
        let one = push(&[&slow], FRAME);
        // Each frame is a little more than FRAME.
        for _ in 0..OUTGOING_BYTES_MAX / FRAME {
            state.deliver_pushes(std::slice::from_ref(&one));
        }
        assert!(!slow.was_ended().await);
        state.deliver_pushes(&[one]);
        assert!(slow.was_ended().await, "its queue is long, and too many bytes wait");
        for _ in 0..=OUTGOING_FRAMES_FAIR {
            state.deliver_pushes(&[push(&[&quick], 1)]);
        }
        assert!(!quick.was_ended().await, "a short queue is always allowed");
        state.deliver_pushes(&[push(&[&quick], 1)]);
        assert!(quick.was_ended().await);
        drop((slow, quick));
        assert_eq!(state.waiting_bytes.0.load(Ordering::Relaxed), 0, "dropped frames do not wait");
    }
}
