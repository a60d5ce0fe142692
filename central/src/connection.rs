//! The task that serves one connection to the central server. `server.rs` starts [`run_connection`] for each.
//!
//! 1. The connection is entered in the [`Hub`], the state that all connections share. The hub can end it at any time.
//! 2. [`do_handshake`] does TLS and answers `hello`. The connection is then a *guest*, until a device logs in on it. Or it
//!    shows a ticket instead: then the relay joins it to the connection of another device, and nothing below applies.
//! 3. Two loops run at the same time. [`answer_requests`] reads requests and queues their answers. [`write_frames`] writes that
//!    queue, into which the hub also puts *pushes*, messages that no request has asked for.
//!
//! [`EndReason`] lists the ways in which this ends.

use std::mem::DropGuard;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use tokio::io::{AsyncRead, AsyncWrite, AsyncWriteExt as _, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::{Notify, mpsc, oneshot};
use tokio::time::timeout;
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;

use crate::frame;
use crate::hub::{Hub, Outgoing};
use crate::limits::{
    HANDSHAKE_DEADLINE, IDLE_DEADLINE, OUTGOING_FRAMES_MAX, REQUESTS_BURST, REQUESTS_INTERVAL_MS,
    WRITE_DEADLINE,
};
use crate::proto::{Answer, Ask, Nonce, Request, Ticket};
use crate::registry::SessionId;
use crate::relay::{self, Relay};
use crate::requests::{RequestHandler, answer_hello};

/// How long closing the TLS connection may take.
const CLOSE_DEADLINE: Duration = Duration::from_secs(1);

/// Why a connection ended, for the log.
#[derive(Debug, thiserror::Error)]
enum EndReason {
    #[error("the handshake took too long")]
    HandshakeDeadline,
    #[error("the handshake failed: {0}")]
    Handshake(std::io::Error),
    #[error("the first request was not hello, or one of another version")]
    NotHello,
    #[error("idle")]
    Idle,
    #[error("not a request")]
    Garbage,
    #[error("the other end does not read")]
    Slow,
    #[error(transparent)]
    Frame(#[from] frame::FrameError),
    /// There were too many connections, this one read too slowly, its device was revoked, or its account is no longer allowed.
    #[error("ended by the central")]
    EndedByHub,
    #[error("the central stops")]
    Stopping,
    #[error("a relayed pair ended")]
    Relayed,
}

/// Serves a new connection until it ends.
pub(crate) async fn run_connection(tcp: TcpStream, address: IpAddr, acceptor: TlsAcceptor, hub: Hub) {
    let end = Arc::new(Notify::new());
    let (outgoing, queue) = mpsc::channel(OUTGOING_FRAMES_MAX);
    let id = hub.core.lock().add_connection(address, outgoing.clone(), end.clone());
    // The hub has to forget the connection, however this task ends.
    let _hub_entry = DropGuard::new(id, |id| hub.core.lock().remove_connection(id));
    let end_reason = tokio::select! {
        () = end.notified() => EndReason::EndedByHub,
        end_reason = serve_connection(tcp, address, acceptor, &hub, id, (outgoing, queue)) => end_reason,
    };
    tracing::debug!(id, %address, reason = %end_reason, "connection ended");
}

async fn serve_connection(
    tcp: TcpStream,
    address: IpAddr,
    acceptor: TlsAcceptor,
    hub: &Hub,
    id: SessionId,
    (outgoing, queue): (mpsc::Sender<Outgoing>, mpsc::Receiver<Outgoing>),
) -> EndReason {
    let nonce = Nonce(rand::random());

    let handshake = tokio::select! {
        _ = hub.core.stop.wait() => return EndReason::Stopping,
        handshake = timeout(HANDSHAKE_DEADLINE, do_handshake(tcp, acceptor, nonce, hub)) => handshake,
    };
    let (mut read, mut write) = match handshake {
        Ok(Ok(NewConnection::Guest(halves))) => halves,
        Ok(Ok(NewConnection::Relayed(relay, ticket, tcp))) => {
            hub.core.lock().mark_as_relayed(id);
            tokio::select! {
                _ = hub.core.stop.wait() => return EndReason::Stopping,
                () = relay.join(ticket, tcp) => return EndReason::Relayed,
            }
        }
        Ok(Err(end_reason)) => return end_reason,
        Err(_) => return EndReason::HandshakeDeadline,
    };
    hub.core.lock().mark_as_guest(id);
    let mut handler = RequestHandler::new(hub.clone(), id, address, nonce);
    // If the writer ends first, or the hub ends the connection, a request is dropped where it waits. A change that it
    // has handed to the hub is still made, but not what the request would do after that.
    let end_reason = tokio::select! {
        end_reason = answer_requests(&mut read, &mut handler, hub, outgoing) => end_reason,
        end_reason = write_frames(&mut write, queue) => end_reason,
    };
    let _ = timeout(CLOSE_DEADLINE, write.shutdown()).await;
    end_reason
}

/// The two directions of a TLS connection.
type Halves = (ReadHalf<TlsStream<TcpStream>>, WriteHalf<TlsStream<TcpStream>>);

/// What a new connection is for.
enum NewConnection {
    /// It speaks TLS and has said hello.
    Guest(Halves),
    /// It showed a ticket of the relay.
    Relayed(Arc<Relay>, Ticket, TcpStream),
}

/// Does the TLS handshake and answers `hello`, or reads a ticket of the relay.
async fn do_handshake(
    mut tcp: TcpStream,
    acceptor: TlsAcceptor,
    nonce: Nonce,
    hub: &Hub,
) -> Result<NewConnection, EndReason> {
    tcp.set_nodelay(true).map_err(EndReason::Handshake)?;
    if let Some(relay) = &hub.relay
        && let Some(ticket) = relay::read_ticket(&mut tcp).await.map_err(EndReason::Handshake)?
    {
        return Ok(NewConnection::Relayed(relay.clone(), ticket, tcp));
    }
    let tls = acceptor.accept(tcp).await.map_err(EndReason::Handshake)?;
    let (mut read, mut write) = tokio::io::split(tls);
    let first_frame = frame::read(&mut read).await?;
    let Ok(Request { id, ask: Ask::Hello { v, .. } }) = Request::decode(&first_frame) else {
        return Err(EndReason::NotHello);
    };
    let answer = Answer::new(id, answer_hello(v, nonce, hub.relay.is_some()));
    frame::write(&mut write, &answer.encode()).await?;
    match answer.error {
        None => Ok(NewConnection::Guest((read, write))),
        Some(_) => Err(EndReason::NotHello),
    }
}

/// Handles one request after the other. The next is read only when the answer to the last one is written.
async fn answer_requests(
    stream: &mut (impl AsyncRead + Unpin),
    handler: &mut RequestHandler,
    hub: &Hub,
    outgoing: mpsc::Sender<Outgoing>,
) -> EndReason {
    let mut request_rate = RequestRate::default();
    loop {
        let frame = tokio::select! {
            biased;
            _ = hub.core.stop.wait() => return EndReason::Stopping,
            frame = timeout(IDLE_DEADLINE, frame::read(stream)) => frame,
        };
        let bytes = match frame {
            Ok(Ok(bytes)) => bytes,
            Ok(Err(error)) => return error.into(),
            Err(_) => return EndReason::Idle,
        };
        let Some((answer, cost)) = handler.on_frame(&bytes).await else { return EndReason::Garbage };
        drop(bytes);
        let (written_sender, written_receiver) = oneshot::channel();
        let answer = Outgoing::answer(answer.encode(), written_sender);
        if outgoing.send(answer).await.is_err() || written_receiver.await.is_err() {
            return EndReason::Slow;
        }
        let pause_ms = request_rate.pause_ms_after(cost, hub.core.now_ms());
        if pause_ms > 0 {
            tokio::select! {
                biased;
                _ = hub.core.stop.wait() => return EndReason::Stopping,
                () = tokio::time::sleep(Duration::from_millis(pause_ms)) => {}
            }
        }
    }
}

/// Limits how fast a connection's requests are read: [`REQUESTS_BURST`] at once, then one after each [`REQUESTS_INTERVAL_MS`].
///
/// Each request adds one interval to a debt, which passing time pays off. The connection pauses while the debt is more than a
/// burst.
#[derive(Default)]
struct RequestRate {
    /// When the debt will be paid.
    paid_at_ms: u64,
}

impl RequestRate {
    /// Counts a request as `cost` ordinary ones. Returns how long to wait before the next is read.
    fn pause_ms_after(&mut self, cost: u64, now_ms: u64) -> u64 {
        self.paid_at_ms = now_ms.max(self.paid_at_ms) + cost * REQUESTS_INTERVAL_MS;
        let debt_ms = self.paid_at_ms - now_ms;
        debt_ms.saturating_sub(REQUESTS_BURST * REQUESTS_INTERVAL_MS)
    }
}

/// Writes the queued frames to the connection, answers and pushes alike.
async fn write_frames(
    stream: &mut (impl AsyncWrite + Unpin),
    mut queue: mpsc::Receiver<Outgoing>,
) -> EndReason {
    // `..` is the frame's share of the bytes that may wait in all queues. It is given back at the end of each round.
    while let Some(Outgoing { bytes, written, .. }) = queue.recv().await {
        match timeout(WRITE_DEADLINE, frame::write(stream, &bytes)).await {
            Ok(Ok(())) => {}
            Ok(Err(error)) => return error.into(),
            Err(_) => return EndReason::Slow,
        }
        if let Some(written) = written {
            let _ = written.send(());
        }
    }
    // Not reached while the connection is served: the hub and `answer_requests` can still send.
    EndReason::Stopping
}

#[cfg(test)]
mod tests {
    use tokio::io::{DuplexStream, duplex};
    use tokio::time::Instant;

    use super::*;
    use crate::hub::Core;
    use crate::registry::Registry;
    use crate::store::Store;

    /// A connection after hello, in virtual time, and the central behind it.
    struct Guest {
        handler: RequestHandler,
        hub: Hub,
        near: DuplexStream,
        far: DuplexStream,
        outgoing: mpsc::Sender<Outgoing>,
        queue: mpsc::Receiver<Outgoing>,
    }

    fn guest(folder: &tempfile::TempDir) -> Guest {
        let (store, setup, rows) = Store::open(&folder.path().join("central.db")).unwrap();
        let (hub, _) = Hub::start(Core::new(Registry::load(rows).0), setup, store).unwrap();
        let (outgoing, queue) = mpsc::channel(OUTGOING_FRAMES_MAX);
        let (near, far) = duplex(1024 * 1024);
        Guest {
            handler: RequestHandler::new(hub.clone(), 1, IpAddr::from([127, 0, 0, 1]), Nonce([0; 32])),
            hub,
            near,
            far,
            outgoing,
            queue,
        }
    }

    fn logout(id: u64) -> Vec<u8> {
        Request { id, ask: Ask::Logout }.encode()
    }

    /// Confirms each frame as written, and returns the times at which the frames came, in milliseconds.
    async fn written(mut queue: mpsc::Receiver<Outgoing>) -> Vec<u64> {
        let (start, mut at) = (Instant::now(), Vec::new());
        while let Some(frame) = queue.recv().await {
            at.push(start.elapsed().as_millis() as u64);
            let _ = frame.written.unwrap().send(());
        }
        at
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_connection_is_dropped_and_one_that_speaks_in_time_is_not() {
        let folder = tempfile::tempdir().unwrap();
        let Guest { mut handler, hub, mut near, mut far, outgoing, queue } = guest(&folder);
        let start = Instant::now();
        let speak = async {
            tokio::time::sleep(IDLE_DEADLINE - Duration::from_millis(1)).await;
            frame::write(&mut far, &logout(1)).await.unwrap();
            // Half a frame does not count.
            tokio::time::sleep(IDLE_DEADLINE / 2).await;
            far.write_all(&[0, 0, 0, 9, b'{']).await.unwrap();
        };
        let (end_reason, (), answers) =
            tokio::join!(answer_requests(&mut near, &mut handler, &hub, outgoing), speak, written(queue));
        assert!(matches!(end_reason, EndReason::Idle), "{end_reason}");
        assert_eq!(answers.len(), 1);
        let both = 2 * IDLE_DEADLINE - Duration::from_millis(1);
        assert_eq!(start.elapsed().as_secs(), both.as_secs());
    }

    /// A burst of requests is answered at once. Further requests are not refused, but answered at the allowed rate.
    #[tokio::test(start_paused = true)]
    async fn requests_beyond_the_burst_are_read_more_slowly() {
        const MORE: u64 = 10;
        let folder = tempfile::tempdir().unwrap();
        let Guest { mut handler, hub, mut near, mut far, outgoing, queue } = guest(&folder);
        for id in 0..REQUESTS_BURST + MORE {
            frame::write(&mut far, &logout(id)).await.unwrap();
        }
        drop(far);
        let (end_reason, at) =
            tokio::join!(answer_requests(&mut near, &mut handler, &hub, outgoing), written(queue));
        assert!(matches!(end_reason, EndReason::Frame(_)), "{end_reason}");
        // The first request beyond the burst is still answered at once. Those after it wait.
        let at_once = REQUESTS_BURST as usize + 1;
        assert!(at[..at_once].iter().all(|ms| *ms == 0));
        assert_eq!(at.len() - at_once, MORE as usize - 1);
        for (ms, n) in at[at_once..].iter().zip(1..) {
            // Timers are exact to a millisecond only.
            let due = n * REQUESTS_INTERVAL_MS;
            assert!((due..=due + 2).contains(ms), "{at:?}");
        }
    }

    /// The central acts by its own clock. If a device does not answer, the next one is asked. If an exchange was
    /// answered but never ended, the code is burnt, durably.
    #[tokio::test(start_paused = true)]
    async fn a_mailbox_asks_the_next_device_and_burns_the_code_in_time() {
        use crate::limits::{ANSWER_WAIT_MS, EXCHANGE_MS};
        use crate::proto::{Bytes, ExchangeId, MailboxKind, SealedBox};
        use crate::registry::{Change, MailboxRow, NOBODY, Taken};
        use crdt::keys::{Certificate, KeyPair};
        let folder = tempfile::tempdir().unwrap();
        let Guest { hub, .. } = guest(&folder);
        let cert = |n: u8| {
            let root = KeyPair::from_seed(&[n; 32]);
            Certificate::issue(&root, &KeyPair::from_seed(&[n + 100; 32]).public())
        };
        let boxes = [1, 2].map(|n| SealedBox { device: cert(n).device, sealed: Bytes(vec![n]) });
        let row = MailboxRow {
            number: 7,
            opener: cert(1).user(),
            kind: MailboxKind::Album,
            album: None,
            boxes: boxes.to_vec(),
            until_ms: 1_000_000,
            uses: 1,
            guesses: Vec::new(),
            closed: false,
        };
        let body = Bytes(b"a".to_vec());
        // A guess is stored before any device is asked to answer it.
        let taken = Taken { device: Some(cert(3).device), body: *blake3::hash(&body.0).as_bytes() };
        for change in [Change::MailboxOpen(Box::new(row)), Change::MailboxTake { number: 7, taken }] {
            hub.make_change(NOBODY, move |_| Ok(Some(change))).await.unwrap();
        }
        let mut queues = Vec::new();
        for n in 1..=3 {
            let (outgoing, queue) = mpsc::channel(OUTGOING_FRAMES_MAX);
            let mut state = hub.core.lock();
            let id = state.add_connection(IpAddr::from([127, 0, 0, 1]), outgoing, Arc::new(Notify::new()));
            state.begin_session(id, cert(n), 0).unwrap();
            queues.push((id, queue));
        }
        tokio::spawn(crate::hub::run_mailbox_timers(hub.clone()));
        let id = ExchangeId([9; 16]);
        {
            let mut state = hub.core.lock();
            let now = hub.core.now_ms();
            let loopback = IpAddr::from([127, 0, 0, 1]);
            let knock = state.registry.knock(queues[2].0, loopback, (7, body), id, now);
            state.deliver_pushes(&knock.unwrap().1);
            state.wake_timers();
        }
        let start = Instant::now();
        assert!(queues[0].1.recv().await.is_some());
        assert!(queues[1].1.recv().await.is_some());
        let took = |wanted: u64| {
            let ms = start.elapsed().as_millis() as u64;
            // Timers are exact to a millisecond only.
            assert!((wanted..=wanted + 2).contains(&ms), "{ms}, not {wanted}");
        };
        took(ANSWER_WAIT_MS);
        {
            let mut state = hub.core.lock();
            let now = hub.core.now_ms();
            let answer = Bytes(b"b".to_vec());
            state.registry.mail(queues[1].0, id, answer, None, now).unwrap();
            state.wake_timers();
        }
        let burnt = queues[0].1.recv().await.unwrap();
        let text = String::from_utf8(burnt.bytes.to_vec()).unwrap();
        assert_eq!(text, r#"{"push":"mailbox","number":7,"state":"burnt"}"#);
        took(ANSWER_WAIT_MS + EXCHANGE_MS);
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_that_does_not_read_is_closed() {
        let (mut near, mut far) = duplex(16);
        let (outgoing, queue) = mpsc::channel(OUTGOING_FRAMES_MAX);
        let start = Instant::now();
        let (taken, _is_taken) = oneshot::channel();
        let _ = outgoing.send(Outgoing::answer(vec![7; 100], taken)).await;
        // The other end reads the first half of the frame in time, but never the rest.
        let take = async {
            let mut some = [0; 50];
            tokio::io::AsyncReadExt::read_exact(&mut far, &mut some).await.unwrap();
        };
        let (end_reason, ()) = tokio::join!(write_frames(&mut near, queue), take);
        assert!(matches!(end_reason, EndReason::Slow), "{end_reason}");
        assert_eq!(start.elapsed().as_secs(), WRITE_DEADLINE.as_secs());
    }
}
