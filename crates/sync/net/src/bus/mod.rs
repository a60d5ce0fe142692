//! The bus: ZeroMQ's publishing socket (PUB) and subscribing socket (SUB), one of each per process. All gossip that this
//! process sends goes out through the PUB, and all that it gets comes in through the SUB.
//!
//! Each socket is owned by one task (`publisher`, `subscriber`), and listens on a Unix socket in a private folder
//! (`socket_files`). Each link to a peer connects to both, and filters what passes ([`crate::gossip`]). [`Bus`] is the handle by
//! which the rest of the crate publishes and connects. On Windows the sockets do not listen, and links reach them through a
//! `gate`. `connector` hides the difference.
//!
//! The SUB is set up in an unusual way, because of `zeromq` 0.7.0 (its `sub.rs`, `sub_backend.rs`, `reconnect.rs`):
//!
//! - *SUB listens, and each link connects to it.* If SUB connected itself, `zeromq` would start a task for each connection
//!   that tries to make it again, until the socket is dropped. A listening SUB starts none, and forgets a connection when it
//!   closes. So a thousand links leave nothing behind.
//! - *SUB subscribes to everything, once.* If it subscribed while a connection is being set up, that connection would not learn
//!   of it (`peer_connected` sends a snapshot before it registers the peer). What a peer's PUB is asked for is written by
//!   [`crate::gossip`], which also knows when rights change.

mod connector;
mod gate;
mod publisher;
mod socket_files;
mod subscriber;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use crdt::id::{AlbumId, PublicKey};
use parking_lot::Mutex;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use zeromq::{Socket as _, SubSocket};

use self::connector::{Connection, Connector, bind};
use self::publisher::{Command, start_publisher};
use self::socket_files::prepare_folder;
use self::subscriber::receive_gossip;
use crate::pace::Pace;
use crate::zmtp::SocketKind;
use crate::{Event, PublishError, StartError, limits};

/// The topics we subscribe to.
pub(crate) type Topics = watch::Receiver<Arc<BTreeSet<AlbumId>>>;

/// The two sockets, through their tasks.
pub(crate) struct Bus {
    pub_connector: Connector,
    sub_connector: Connector,
    commands: mpsc::Sender<Command>,
    /// How many more bytes of messages may wait in the queue for the PUB's task.
    queue_bytes: Arc<Semaphore>,
    /// Keeps the PUB from sending faster than the links carry.
    pub(crate) pace: Arc<Pace>,
    /// Two tasks that end when the PUB and the SUB have ended.
    tasks: Mutex<Vec<JoinHandle<()>>>,
    /// Where the PUB's tasks run.
    #[cfg(test)]
    pub(crate) publisher: tokio::runtime::Handle,
}

impl Bus {
    /// Makes both sockets listen, and starts their tasks, which `stop` ends. `publisher_key` is the key under which the PUB
    /// publishes. `pace_timeout` is how long the PUB waits for a link that does not keep up. Without a `folder` for their
    /// files, the sockets get gates.
    pub(crate) async fn start(
        folder: Option<&Path>,
        publisher_key: PublicKey,
        topics: Topics,
        events: mpsc::Sender<Event>,
        pace_timeout: Duration,
        stop: CancellationToken,
    ) -> Result<Self, StartError> {
        if let Some(folder) = folder {
            prepare_folder(folder).map_err(|why| StartError::Folder { path: folder.to_owned(), why })?;
        }
        let (sub_connector, sub_setup) = Connector::open(folder, SocketKind::Sub)?;
        let mut subscriber = SubSocket::with_options(sub_setup.options);
        subscriber.subscribe("").await.map_err(bus_error)?;
        bind(&mut subscriber, sub_setup.listener).await.map_err(bus_error)?;

        let (pub_connector, pub_setup) = Connector::open(folder, SocketKind::Pub)?;
        let pace = Arc::new(Pace::default());
        let (commands, queue) = mpsc::channel(limits::PUBLISH_QUEUE_MAX);

        let publisher_thread =
            start_publisher(pub_setup, queue, publisher_key, pace.clone(), pace_timeout, stop.clone())
                .await?;
        let publisher_ended = publisher_thread.ended;
        let tasks = vec![
            platform::tasks::spawn(async move { drop(publisher_ended.await) }),
            platform::tasks::spawn(receive_gossip(subscriber, sub_setup.orders, topics, events, stop)),
        ];
        Ok(Self {
            pub_connector,
            sub_connector,
            commands,
            queue_bytes: Arc::new(Semaphore::new(limits::PUBLISH_QUEUE_BYTES_MAX)),
            pace,
            tasks: Mutex::new(tasks),
            #[cfg(test)]
            publisher: publisher_thread.runtime,
        })
    }

    pub(crate) async fn connect_pub(&self) -> std::io::Result<Connection> {
        self.pub_connector.connect().await
    }

    pub(crate) async fn connect_sub(&self) -> std::io::Result<Connection> {
        self.sub_connector.connect().await
    }

    /// Hands a message to the PUB's task. While too many messages or bytes are queued there, this waits.
    pub(crate) async fn publish(&self, topic: AlbumId, payload: Vec<u8>) -> Result<(), PublishError> {
        let bytes = payload.len();
        if bytes > limits::GOSSIP_PAYLOAD_BYTES_MAX {
            return Err(PublishError::TooLong { bytes });
        }
        let permits = u32::try_from(bytes).map_err(|_| PublishError::TooLong { bytes })?;
        let queue_bytes = self.queue_bytes.clone().acquire_many_owned(permits).await;
        let queue_bytes = queue_bytes.map_err(|_| PublishError::Closed)?;
        let command = Command::Publish { topic, payload, _queue_bytes: queue_bytes };
        self.commands.send(command).await.map_err(|_| PublishError::Closed)
    }

    /// Asks the PUB's task to publish a *probe*, an empty message on a reserved topic, by which a link tests its
    /// subscriptions. Nothing is sent if the queue is full or nobody is subscribed yet, so the caller repeats this until the
    /// message arrives.
    pub(crate) fn publish_probe(&self, number: u64) {
        let _ = self.commands.try_send(Command::Probe(number));
    }

    /// Waits until both tasks have ended and the files of the sockets are gone. The token `stop` of `start` ends the tasks.
    pub(crate) async fn wait_until_stopped(&self) {
        let tasks = std::mem::take(&mut *self.tasks.lock());
        for task in tasks {
            let _ = task.await;
        }
        self.pub_connector.clean_up().await;
        self.sub_connector.clean_up().await;
    }
}

fn bus_error(error: impl std::fmt::Display) -> StartError {
    StartError::Bus(error.to_string())
}

#[cfg(test)]
mod tests;
