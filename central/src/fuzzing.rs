//! An entry point for fuzzing (`proptests/fuzz/`): a whole central server without sockets, and with its database in memory.
//!
//! The fuzz target makes a [`Desk`], opens connections to it, and sends them frames ([`Connection::say`]). These reach the same
//! handler as the frames of a real client.

use std::net::IpAddr;
use std::sync::Arc;
use std::thread::JoinHandle;

use tokio::runtime::Runtime;
use tokio::sync::{Notify, mpsc};

use crate::hub::{Core, Hub, Outgoing};
use crate::limits::OUTGOING_FRAMES_MAX;
use crate::proto::Nonce;
use crate::registry::{Registry, SessionId};
use crate::requests::RequestHandler;
use crate::store::Store;

/// A central that runs in this process. It has no accounts at first.
pub struct Desk {
    runtime: Runtime,
    /// The state that all connections share. `drop` takes it, since the writer thread ends only with its last clone.
    hub: Option<Hub>,
    /// The thread that writes the database.
    writer: Option<JoinHandle<()>>,
}

/// One connection after TLS and `hello`.
pub struct Connection<'a> {
    desk: &'a Desk,
    id: SessionId,
    handler: RequestHandler,
    queue: mpsc::Receiver<Outgoing>,
}

impl Desk {
    /// Starts a central with an empty database.
    #[allow(clippy::new_without_default, reason = "it starts a thread")]
    pub fn new() -> Desk {
        let (store, setup, rows) = Store::in_memory().expect("SQLite has memory");
        let core = Core::new(Registry::load(rows).0);
        let (hub, writer) = Hub::start(core, setup, store).expect("a thread can be started");
        let runtime = tokio::runtime::Builder::new_current_thread().build();
        Desk { runtime: runtime.expect("a runtime without sockets"), hub: Some(hub), writer: Some(writer) }
    }

    /// Opens a connection from `address`. A device that logs in on it must sign `nonce`.
    pub fn connect(&self, address: IpAddr, nonce: Nonce) -> Connection<'_> {
        let hub = self.hub.clone().expect("there until it is dropped");
        let (outgoing, queue) = mpsc::channel(OUTGOING_FRAMES_MAX);
        let id = {
            let mut state = hub.core.lock();
            let id = state.add_connection(address, outgoing, Arc::new(Notify::new()));
            state.mark_as_guest(id);
            id
        };
        Connection { desk: self, id, handler: RequestHandler::new(hub, id, address, nonce), queue }
    }
}

impl Drop for Desk {
    fn drop(&mut self) {
        self.hub = None;
        if let Some(writer) = self.writer.take() {
            assert!(writer.join().is_ok(), "the writer's thread panicked");
        }
    }
}

impl Connection<'_> {
    /// Sends one frame. Returns the answer, or `None` if the central would close the connection.
    pub fn say(&mut self, frame: &[u8]) -> Option<Vec<u8>> {
        let answer = self.desk.runtime.block_on(self.handler.on_frame(frame));
        answer.map(|(answer, _)| answer.encode())
    }

    /// The pushes since the last call: what the central has sent without being asked.
    pub fn pushes(&mut self) -> Vec<Vec<u8>> {
        std::iter::from_fn(|| self.queue.try_recv().ok()).map(|outgoing| outgoing.bytes.to_vec()).collect()
    }
}

impl Drop for Connection<'_> {
    fn drop(&mut self) {
        if let Some(hub) = &self.desk.hub {
            hub.core.lock().remove_connection(self.id);
        }
    }
}
