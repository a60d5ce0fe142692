//! The inside of a [`super::Client`]: one connection to the central server, on which many requests can be under way at once.
//!
//! [`Inner::send_request`] gives a request an id, notes a channel for its answer under that id, and queues it. Three tasks do
//! the rest:
//!
//! - [`write_requests`] writes the queue to the connection.
//! - [`read_messages`] hands each answer to the request with its id. *Pushes*, which the central sends without being asked, go
//!   to a channel of their own.
//! - [`keep_alive`] notices a dead connection.
//!
//! When one of them fails, [`Shared::close`] notes the reason, and all waiting requests fail with it.

use std::collections::BTreeMap;
use std::mem::DropGuard;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncRead, AsyncWrite, ReadHalf, WriteHalf};
use tokio::sync::{RwLock, Semaphore, SetOnce, mpsc, oneshot};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::ClientError;
use crate::frame;
use crate::limits::{
    CLIENT_ANSWER_DEADLINE, CLIENT_KEEPALIVE, CLIENT_PUSHES_MAX, CLIENT_REQUESTS_MAX, FRAME_BYTES_MAX,
};
use crate::proto::{Answer, Ask, Failure, FromCentral, HelloOk, Nonce, Push, Request};

/// For each request without an answer yet, by its id: where to send the answer.
type AnswerSenders = BTreeMap<u64, oneshot::Sender<Answer>>;

/// What the clones of a client share. Dropping it closes the connection.
pub(super) struct Inner {
    pub(super) address: String,
    /// The central's program and version. This and the next three fields come from its answer to `hello`.
    pub(super) server: String,
    /// Whether the central can join the connections of two devices.
    pub(super) relays: bool,
    /// A device signs it to log in. The central answers each hello on this connection with the same one.
    pub(super) nonce: Nonce,
    /// How far the central's clock is ahead of ours.
    pub(super) clock_ahead_ms: Option<i64>,
    /// Limits the number of requests under way.
    request_permits: Semaphore,
    /// Taken for writing by a request of two parts, such as a login, and for reading by all others. The central accepts
    /// the second part only right after the first.
    pub(super) turn: RwLock<()>,
    next_request_id: AtomicU64,
    pub(super) shared: Arc<Shared>,
    /// Encoded requests on their way to the task that writes them.
    outgoing: mpsc::Sender<Vec<u8>>,
    /// The receiver of pushes, until the caller takes it.
    pub(super) pushes: Mutex<Option<mpsc::Receiver<Push>>>,
    /// The tasks that read and write. They end when this is dropped.
    _tasks: JoinSet<()>,
}

/// State that is shared by the connection's tasks and the callers.
pub(super) struct Shared {
    answer_senders: Mutex<AnswerSenders>,
    /// Number of pushes that were dropped because their channel was full.
    pub(super) pushes_missed: AtomicU64,
    /// Why the connection was lost. It is not set while the connection is open.
    pub(super) close_reason: SetOnce<String>,
}

impl Inner {
    /// Starts the tasks that read and write `stream`. The fields that the answer to `hello` brings are still empty.
    pub(super) fn start(address: &str, stream: impl AsyncRead + AsyncWrite + Send + 'static) -> Self {
        let (read, write) = tokio::io::split(stream);
        let (outgoing, encoded_requests) = mpsc::channel(CLIENT_REQUESTS_MAX);
        let (push_sender, pushes) = mpsc::channel(CLIENT_PUSHES_MAX);
        let shared = Arc::new(Shared {
            answer_senders: Mutex::default(),
            pushes_missed: AtomicU64::new(0),
            close_reason: SetOnce::new(),
        });
        let mut tasks = JoinSet::new();
        tasks.spawn(platform::tasks::boxed(read_messages(read, shared.clone(), push_sender)));
        tasks.spawn(platform::tasks::boxed(write_requests(write, shared.clone(), encoded_requests)));
        Self {
            address: address.to_owned(),
            server: String::new(),
            relays: false,
            nonce: Nonce([0; 32]),
            clock_ahead_ms: None,
            request_permits: Semaphore::new(CLIENT_REQUESTS_MAX),
            turn: RwLock::new(()),
            next_request_id: AtomicU64::new(1),
            shared,
            outgoing,
            pushes: Mutex::new(Some(pushes)),
            _tasks: tasks,
        }
    }

    /// Sends a request and waits for its answer. Waits first until no request of two parts is under way.
    pub(super) async fn send_request<T: DeserializeOwned>(&self, ask: Ask) -> Result<T, ClientError> {
        let _shared_turn = self.turn.read().await;
        self.send_request_in_turn(ask).await
    }

    /// Sends a request whose answer has no content.
    pub(super) async fn send_request_without_result(&self, ask: Ask) -> Result<(), ClientError> {
        self.send_request::<serde_json::Value>(ask).await.map(drop)
    }

    /// Like [`Inner::send_request`], for a caller that holds `turn`.
    pub(super) async fn send_request_in_turn<T: DeserializeOwned>(&self, ask: Ask) -> Result<T, ClientError> {
        let answer = timeout(CLIENT_ANSWER_DEADLINE, self.send_and_wait(ask))
            .await
            .map_err(|_| ClientError::Timeout { address: self.address.clone() })??;
        // The outer error is an unreadable answer, the inner one a refusal.
        answer
            .into_result()
            .map_err(|error| self.protocol_error(error.to_string()))?
            .map_err(ClientError::Refused)
    }

    async fn send_and_wait(&self, ask: Ask) -> Result<Answer, ClientError> {
        let _permit = self.request_permits.acquire().await.map_err(|_| self.connection_lost())?;
        let id = self.next_request_id.fetch_add(1, Ordering::Relaxed);
        let bytes = Request { id, ask }.encode();
        if bytes.len() > FRAME_BYTES_MAX {
            let message = format!("a request of {} bytes is too long for the central", bytes.len());
            return Err(Failure::usage(message).into());
        }
        let (sender, receiver) = oneshot::channel();
        self.shared.answer_senders.lock().insert(id, sender);
        // Removes the entry however this ends: by an answer, a lost connection, the deadline, or because the caller
        // dropped the future.
        let _remove_sender = DropGuard::new(id, |id| drop(self.shared.answer_senders.lock().remove(&id)));
        // Checked after the insert: if the connection is lost later, `Shared::close` finds the sender and drops it.
        if self.shared.close_reason.initialized() {
            return Err(self.connection_lost());
        }
        self.outgoing.send(bytes).await.map_err(|_| self.connection_lost())?;
        receiver.await.map_err(|_| self.connection_lost())
    }

    fn connection_lost(&self) -> ClientError {
        let reason = self.shared.close_reason.get().cloned();
        let reason = reason.unwrap_or_else(|| "the connection was lost".to_owned());
        ClientError::Unreachable { address: self.address.clone(), reason }
    }

    pub(super) fn protocol_error(&self, reason: String) -> ClientError {
        ClientError::Protocol { address: self.address.clone(), reason }
    }
}

impl Shared {
    /// Notes that the connection is lost, and ends all waiting requests. Only the first reason is kept.
    fn close(&self, reason: String) {
        let _ = self.close_reason.set(reason);
        self.answer_senders.lock().clear();
    }
}

async fn read_messages(
    mut stream: ReadHalf<impl AsyncRead>,
    shared: Arc<Shared>,
    pushes: mpsc::Sender<Push>,
) {
    loop {
        let message = match frame::read(&mut stream).await {
            Ok(bytes) => FromCentral::decode(&bytes),
            Err(error) => return shared.close(format!("the connection was lost: {error}")),
        };
        match message {
            Ok(FromCentral::Answer(answer)) => {
                // If there is no sender, the answer came after its deadline.
                if let Some(answer_sender) = shared.answer_senders.lock().remove(&answer.id) {
                    let _ = answer_sender.send(answer);
                }
            }
            Ok(FromCentral::Push(Some(push))) => {
                if pushes.try_send(push).is_err() {
                    shared.pushes_missed.fetch_add(1, Ordering::Relaxed);
                }
            }
            // A kind of push that only later releases know.
            Ok(FromCentral::Push(None)) => {}
            Err(error) => return shared.close(error.to_string()),
        }
    }
}

async fn write_requests(
    mut stream: WriteHalf<impl AsyncWrite>,
    shared: Arc<Shared>,
    mut encoded_requests: mpsc::Receiver<Vec<u8>>,
) {
    while let Some(bytes) = encoded_requests.recv().await {
        if let Err(error) = frame::write(&mut stream, &bytes).await {
            return shared.close(format!("the connection was lost: {error}"));
        }
    }
}

/// Says hello from time to time. If the central does not answer, the connection counts as lost.
pub(super) async fn keep_alive(inner: std::sync::Weak<Inner>) {
    loop {
        tokio::time::sleep(CLIENT_KEEPALIVE).await;
        let Some(inner) = inner.upgrade() else { return };
        if let Err(error) = inner.send_request::<HelloOk>(Ask::own_hello()).await {
            inner.shared.close(error.to_string());
        }
        if inner.shared.close_reason.initialized() {
            return;
        }
    }
}
