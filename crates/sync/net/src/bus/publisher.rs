//! The task that owns the publishing ZeroMQ socket (PUB), through which all gossip of this process goes out. `Bus::start` starts
//! it, and `Bus::publish` sends it a [`Command`] for each message. The links to peers are the PUB's subscribers.
//!
//! Two things work around `zeromq` 0.7.0 (its `pub.rs`):
//!
//! - *The task waits for the links.* The PUB drops messages silently once 100,000 of them wait. So after every few hundred
//!   messages the task publishes a *marker*, a message with a number, and waits until all links have carried it ([`Pace`]).
//! - *The task has a thread to itself* ([`run_on_own_thread`]). `send` only queues; a task of the socket hands the messages to
//!   the subscribers. Before that task sleeps it notes "wake me" and then checks once more whether the queue is empty, without
//!   a fence between the two. A `send` on another core at that moment still reads the old note and wakes nobody: its message
//!   stays until the next one comes. On one thread the two never run at once.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use crdt::id::{AlbumId, PublicKey};
use tokio::sync::{OwnedSemaphorePermit, mpsc, oneshot};
use tokio_util::sync::CancellationToken;
use zeromq::{PubSocket, Socket as _, SocketSend as _, ZmqMessage};

use super::bus_error;
use super::connector::{Order, SocketSetup, bind};
use crate::pace::{PACE_PROBE, Pace};
use crate::zmtp::probe_topic;
use crate::{StartError, limits};

/// What the PUB's task is asked to do.
pub(super) enum Command {
    /// `_queue_bytes` holds the message's share of the bytes that may wait in the queue.
    Publish { topic: AlbumId, payload: Vec<u8>, _queue_bytes: OwnedSemaphorePermit },
    /// Publish a *probe*: an empty message on the reserved topic with this number. It shows a link that its subscriptions are
    /// active.
    Probe(u64),
}

/// Starts the PUB's task on its own thread, and waits until the PUB listens.
/// `key` is our device's, which each message names as its publisher. `pace_timeout` is how long to wait for a link that does not
/// keep up.
pub(super) async fn start_publisher(
    SocketSetup { options, listener, mut orders }: SocketSetup,
    queue: mpsc::Receiver<Command>,
    key: PublicKey,
    pace: Arc<Pace>,
    pace_timeout: Duration,
    stop: CancellationToken,
) -> Result<OwnThread, StartError> {
    let (bind_result_sender, bind_result) = oneshot::channel();
    let thread = run_on_own_thread(async move {
        // The socket is made on this thread, so that its own tasks run here too.
        let mut socket = PubSocket::with_options(options);
        let result = bind(&mut socket, listener).await;
        let has_failed = result.is_err();
        if bind_result_sender.send(result).is_err() || has_failed {
            return;
        }
        let publisher = Publisher { socket, key: Bytes::copy_from_slice(&key.0), pace, pace_timeout };
        publisher.run(queue, &mut orders, stop).await;
    });
    let thread = thread.map_err(bus_error)?;
    match bind_result.await {
        Ok(Ok(())) => Ok(thread),
        Ok(Err(error)) => Err(bus_error(error)),
        Err(_) => Err(bus_error("the PUB's thread ended")),
    }
}

/// The PUB's task while it runs.
struct Publisher {
    socket: PubSocket,
    key: Bytes,
    pace: Arc<Pace>,
    pace_timeout: Duration,
}

impl Publisher {
    /// Publishes what comes from `queue`, until `stop`.
    async fn run(
        mut self,
        mut queue: mpsc::Receiver<Command>,
        orders: &mut mpsc::Receiver<Order>,
        stop: CancellationToken,
    ) {
        // Messages and bytes since the last marker.
        let (mut messages, mut bytes) = (0, 0);
        loop {
            let command = tokio::select! {
                () = stop.cancelled() => break,
                command = queue.recv() => command,
                Some(order) = orders.recv() => {
                    order.carry_out(&mut self.socket).await;
                    continue;
                }
            };
            match command {
                Some(Command::Publish { topic, payload, .. }) => {
                    messages += 1;
                    bytes += payload.len();
                    self.send(topic.0, Bytes::from(payload)).await;
                }
                Some(Command::Probe(number)) => self.send(probe_topic(number), Bytes::new()).await,
                None => break,
            }
            if messages >= limits::PACE_MESSAGES_MAX || bytes >= limits::PACE_BYTES_MAX {
                (messages, bytes) = (0, 0);
                self.wait_for_links().await;
            }
        }
        self.socket.close().await;
    }

    /// Publishes a marker, and waits until the links have carried it.
    async fn wait_for_links(&mut self) {
        if let Some(marker) = self.pace.next_marker() {
            self.send(probe_topic(PACE_PROBE), Bytes::copy_from_slice(&marker.to_be_bytes())).await;
            self.pace.wait_for_marker(marker, self.pace_timeout).await;
        }
    }

    async fn send(&mut self, topic: [u8; 32], payload: Bytes) {
        let parts = vec![Bytes::copy_from_slice(&topic), self.key.clone(), payload];
        let Ok(message) = ZmqMessage::try_from(parts) else { return };
        // `send` only queues the message. It does not wait for subscribers, so none of them can make it fail.
        if let Err(error) = self.socket.send(message).await {
            tracing::warn!(%error, "pub did not take a message");
        }
    }
}

/// Runs `work` on a new thread. The tasks that it starts run there too, one at a time.
pub(super) fn run_on_own_thread(
    work: impl Future<Output = ()> + Send + 'static,
) -> std::io::Result<OwnThread> {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    #[cfg(test)]
    let handle = runtime.handle().clone();
    let (end_sender, ended) = oneshot::channel();
    std::thread::Builder::new().name("zeromq-pub".to_owned()).spawn(move || {
        runtime.block_on(work);
        drop(runtime);
        // Dropping this end of the channel wakes the other one.
        drop(end_sender);
    })?;
    Ok(OwnThread {
        ended,
        #[cfg(test)]
        runtime: handle,
    })
}

/// A task that has its own thread and runtime.
pub(super) struct OwnThread {
    /// Ends when the work and all tasks that it started have ended.
    pub(super) ended: oneshot::Receiver<()>,
    #[cfg(test)]
    pub(super) runtime: tokio::runtime::Handle,
}
