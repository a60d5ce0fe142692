//! One link with a peer. The two sides prove their keys and exchange hellos ([`greet_peer`], [`answer_peer`]). Then
//! [`run_link`] runs everything that goes over the link (heartbeats, gossip, requests) until one part of it ends.
//!
//! A link carries many streams. The first byte of each says what it is for.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use crdt::id::PublicKey;
use crdt::keys::Certificate;
use tokio::io::{AsyncReadExt as _, ReadHalf, WriteHalf};
use tokio::net::TcpStream;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{Instant, interval_at, sleep, timeout};

use crate::frame::{self, FrameError};
use crate::hello::{self, ControlMessage, FirstMessage, Hello};
use crate::relay::Route;
use crate::request::Responder;
use crate::state::{LinkDetails, Refusal, Registration, Shared};
use crate::transport::{self, Link, Meter, Stream, TransportError};
use crate::{Event, gossip, limits};

/// First byte of the control stream: hello, heartbeats, goodbye.
pub(crate) const STREAM_CONTROL: u8 = 0;
/// First byte of a gossip stream: ZMTP (ZeroMQ's protocol) between the SUB of the side that opened it and the PUB of the
/// other side.
pub(crate) const STREAM_GOSSIP: u8 = 1;
/// First byte of a stream for one request and its answer.
pub(crate) const STREAM_REQUEST: u8 = 2;

/// Why no link came about.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HelloError {
    #[error("{0}")]
    Transport(#[from] TransportError),
    #[error("{0}")]
    Refused(Refusal),
    #[error("the device may not be here")]
    Policy,
    #[error("the certificate is not one for the device")]
    Certificate,
    #[error("hello: {0}")]
    Frame(#[from] FrameError),
    #[error("not a hello")]
    Form,
    #[error("the peer said: {0}")]
    Bye(String),
    #[error("the link ended before hello")]
    Ended,
}

impl HelloError {
    /// The counter's name.
    pub(crate) fn kind(&self) -> &'static str {
        match self {
            HelloError::Transport(_) | HelloError::Ended => "handshake",
            HelloError::Refused(refusal) => refusal.kind(),
            HelloError::Policy => "unknown_key",
            HelloError::Certificate => "certificate",
            HelloError::Frame(_) | HelloError::Form => "hello",
            HelloError::Bye(_) => "refused_by_peer",
        }
    }
}

/// A link after the exchange of hellos, not yet running.
pub(crate) struct EstablishedLink {
    link: Link,
    control: Stream,
    peer: AcceptedPeer,
    route: Route,
    dialled: bool,
}

/// A peer whose hello was accepted.
struct AcceptedPeer {
    certificate: Certificate,
    /// The bytes of the peer's caller ([`crate::Config::hello`]).
    extra: Vec<u8>,
    registration: Registration,
}

/// Makes a link over a connection on which this side speaks first: proves both keys and exchanges hellos. The caller limits
/// how long that may take.
pub(crate) async fn greet_peer(
    shared: &Shared,
    tcp: TcpStream,
    peer: PublicKey,
    route: impl Into<Route>,
) -> Result<EstablishedLink, HelloError> {
    let dialled = true;
    let route = route.into().with_own_address(&tcp);
    let link = shared.tls.dial(tcp, peer, &shared.window_budget).await?;
    let mut control = link.opener.open().await.ok_or(HelloError::Ended)?;
    let own_hello = hello::encode(&own_hello(shared));
    frame::write_all(&mut control, &[STREAM_CONTROL], shared.times.handshake).await?;
    frame::write(&mut control, &own_hello, shared.times.handshake).await?;
    let accepted = match read_first_message(&mut control, shared).await? {
        FirstMessage::Hello(hello) => accept_peer(shared, &link, *hello, route, dialled),
        FirstMessage::Other(ControlMessage::Bye(reason)) => {
            return Err(HelloError::Bye(hello::clean_reason(&reason)));
        }
        FirstMessage::Other(ControlMessage::Beat(_)) => Err(HelloError::Form),
    };
    match accepted {
        Ok(peer) => Ok(EstablishedLink { link, control, peer, route, dialled }),
        Err(error) => Err(turn_away(shared, link, control, error).await),
    }
}

/// Makes a link over a connection on which the peer speaks first: proves both keys, reads the peer's hello, and sends its
/// own only to a peer that may stay. `proved_key` gets the device's key as soon as that is proved, so that the caller knows
/// it if this fails later. The caller limits how long all of it may take.
pub(crate) async fn answer_peer(
    shared: &Shared,
    tcp: TcpStream,
    route: impl Into<Route>,
    proved_key: &mut Option<PublicKey>,
) -> Result<EstablishedLink, HelloError> {
    let dialled = false;
    let route = route.into().with_own_address(&tcp);
    // The callers of `greet_peer` do this right after connecting.
    transport::tune(&tcp, shared.times.tcp_user).map_err(TransportError::from)?;
    let mut link = shared.tls.accept(tcp, &shared.window_budget).await?;
    *proved_key = Some(link.remote);
    if let Some(refusal) = shared.peers.refusal(&link.remote) {
        return Err(HelloError::Refused(refusal));
    }
    let mut control = link.incoming.recv().await.ok_or(HelloError::Ended)?;
    if control.read_u8().await.map_err(FrameError::from)? != STREAM_CONTROL {
        return Err(HelloError::Form);
    }
    let accepted = match read_first_message(&mut control, shared).await? {
        FirstMessage::Hello(hello) => accept_peer(shared, &link, *hello, route, dialled),
        FirstMessage::Other(_) => Err(HelloError::Form),
    };
    match accepted {
        Ok(peer) => {
            frame::write(&mut control, &hello::encode(&own_hello(shared)), shared.times.handshake).await?;
            Ok(EstablishedLink { link, control, peer, route, dialled })
        }
        Err(error) => Err(turn_away(shared, link, control, error).await),
    }
}

fn own_hello(shared: &Shared) -> Hello {
    Hello::new(shared.certificate.clone(), &shared.hello, shared.run_id)
}

async fn read_first_message(control: &mut Stream, shared: &Shared) -> Result<FirstMessage, HelloError> {
    match frame::read(control, limits::CONTROL_FRAME_BYTES_MAX, shared.times.handshake).await? {
        frame::ReadItem::Frame(json) => serde_json::from_slice(&json).map_err(|_| HelloError::Form),
        frame::ReadItem::EndMark => Err(HelloError::Form),
    }
}

/// Checks a peer's hello, and registers the link if the peer may stay.
fn accept_peer(
    shared: &Shared,
    link: &Link,
    hello: Hello,
    route: Route,
    dialled: bool,
) -> Result<AcceptedPeer, HelloError> {
    let extra = hello.valid_extra().ok_or(HelloError::Form)?;
    let peer = link.remote;
    if hello.cert.device != peer || !hello.cert.is_valid() {
        return Err(HelloError::Certificate);
    }
    if !shared.policy.may_link(&peer, &hello.cert) {
        return Err(HelloError::Policy);
    }
    let details = LinkDetails {
        peer,
        route,
        dialled,
        run_id: hello.run_id,
        opener: link.opener.clone(),
        meter: link.meter.clone(),
    };
    let registration = shared.peers.register(details).map_err(HelloError::Refused)?;
    Ok(AcceptedPeer { certificate: hello.cert, extra, registration })
}

/// Says goodbye to a peer that may not stay, and ends the connection. Returns the error.
async fn turn_away(shared: &Shared, link: Link, mut control: Stream, error: HelloError) -> HelloError {
    let goodbye = hello::encode(&hello::goodbye(&error.to_string()));
    let _ = frame::write(&mut control, &goodbye, shared.times.goodbye).await;
    drop(control);
    link.close().await;
    error
}

/// Runs a link until one of its parts ends. Then it says goodbye and reports the end.
pub(crate) async fn run_link(shared: Arc<Shared>, established: EstablishedLink) {
    let EstablishedLink { mut link, control, peer: accepted, route, dialled } = established;
    let AcceptedPeer { certificate, extra, mut registration } = accepted;
    let peer = link.remote;
    let (control_read, mut control_write) = tokio::io::split(control);
    // Whether our subscriptions are active in the peer's PUB.
    let gossip_active = watch::Sender::new(false);
    // Whether the caller was told of this link.
    let link_up = watch::Sender::new(false);
    let got_goodbye = AtomicBool::new(false);
    let predecessor_ended = registration.predecessor_ended.take();
    let (gossip_stream_sender, gossip_streams) = mpsc::channel(1);
    let meter = link.meter.clone();
    let opener = link.opener.clone();
    let mut close_reason = registration.close_reason.clone();

    let report_link_up = async {
        let mut gossip_active = gossip_active.subscribe();
        let activation = gossip_active.wait_for(|is_active| *is_active);
        if timeout(shared.times.gossip_setup, activation).await.is_err() {
            return "gossip did not start".to_owned();
        }
        // The link that this one replaces must report its end first.
        if let Some(predecessor_ended) = predecessor_ended {
            predecessor_ended.cancelled().await;
        }
        shared.peers.on_link_up(&peer);
        let (certificate, address) = (certificate.clone(), route.address);
        shared.send_event(Event::LinkUp { peer, certificate, address, dialled, hello: extra }).await;
        // Nothing is awaited between the event and this line, so each `LinkUp` is followed by a `LinkDown`, unless the net
        // stops.
        link_up.send_replace(true);
        std::future::pending().await
    };

    // Each part runs until it has a reason to end the link.
    let reason = tokio::select! {
        // The causes come first, so that the reason names them and not their effects.
        biased;
        () = shared.stop.cancelled() => "shutting down".to_owned(),
        reason = close_reason.wait_for(Option::is_some) => match reason {
            Ok(reason) => reason.clone().unwrap_or_default(),
            Err(_) => "closed".to_owned(),
        },
        reason = read_control_stream(&shared, control_read, &got_goodbye) => reason,
        reason = report_link_up => reason,
        reason = send_heartbeats(&shared, &mut control_write) => reason,
        reason = watch_silence(&shared, &meter) => reason,
        reason = watch_policy(&shared, &peer, &certificate) => reason,
        reason = follow_gossip(&shared, peer, &opener, &gossip_active) => reason,
        reason = serve_gossip(&shared, peer, registration.id, gossip_streams) => reason,
        reason = accept_streams(&shared, &mut link, gossip_stream_sender, link_up.subscribe()) => reason,
    };
    tracing::debug!(%peer, reason, "link ends");
    // If a heartbeat was cut off half-way, the peer cannot read this goodbye. Then it only sees the link end.
    let goodbye = hello::encode(&hello::goodbye(&reason));
    let sent = frame::write(&mut control_write, &goodbye, shared.times.goodbye).await;
    if sent.is_ok() && !got_goodbye.load(Ordering::Relaxed) {
        // The peer gets a moment to hang up first. If this side closed the connection while bytes of the peer are unread,
        // TCP would send a reset, which can overtake the goodbye.
        let peer_hangs_up = async { while link.incoming.recv().await.is_some() {} };
        let _ = timeout(shared.times.goodbye, peer_hangs_up).await;
    }
    drop(control_write);
    link.close().await;
    // From here on the peer can have a new link. Its `LinkUp` waits until `registration` is dropped.
    registration.make_room();
    if *link_up.borrow() {
        shared.send_event(Event::LinkDown { peer, reason }).await;
    }
    drop(registration);
}

/// Reads the control stream: heartbeats until a goodbye.
async fn read_control_stream(
    shared: &Shared,
    mut control: ReadHalf<Stream>,
    got_goodbye: &AtomicBool,
) -> String {
    // Silence is noticed by `watch_silence`, which counts any byte. So a pause on this stream is no fault, and the wait for
    // it is practically without end.
    let patience = shared.times.dead.saturating_mul(1000);
    loop {
        let json = match frame::read(&mut control, limits::CONTROL_FRAME_BYTES_MAX, patience).await {
            Ok(frame::ReadItem::Frame(json)) => json,
            Ok(frame::ReadItem::EndMark) => return "the peer broke the control stream's form".to_owned(),
            Err(FrameError::Ended) => return "the connection was lost".to_owned(),
            Err(error) => return format!("control stream: {error}"),
        };
        match serde_json::from_slice(&json) {
            Ok(ControlMessage::Beat(_)) => {}
            Ok(ControlMessage::Bye(reason)) => {
                got_goodbye.store(true, Ordering::Relaxed);
                return format!("the peer said: {}", hello::clean_reason(&reason));
            }
            // A later version may say more.
            Err(_) => shared.counters.add("control_unknown"),
        }
    }
}

async fn send_heartbeats(shared: &Shared, control: &mut WriteHalf<Stream>) -> String {
    let mut ticks = interval_at(Instant::now() + shared.times.heartbeat, shared.times.heartbeat);
    let mut number = 0;
    loop {
        ticks.tick().await;
        number += 1;
        let json = hello::encode(&ControlMessage::Beat(number));
        if let Err(error) = frame::write(control, &json, shared.times.dead).await {
            return format!("heartbeat: {error}");
        }
    }
}

/// Notices a peer from which nothing comes: its process may be stopped while its kernel still answers.
async fn watch_silence(shared: &Shared, meter: &Meter) -> String {
    let mut last_bytes_in = meter.bytes_in();
    let mut last_change = Instant::now();
    loop {
        sleep(shared.times.dead / 10).await;
        let bytes_in = meter.bytes_in();
        if bytes_in != last_bytes_in {
            last_bytes_in = bytes_in;
            last_change = Instant::now();
        } else if last_change.elapsed() >= shared.times.dead {
            return "the peer fell silent".to_owned();
        }
    }
}

/// Asks the policy again whenever it may have changed its mind.
async fn watch_policy(shared: &Shared, peer: &PublicKey, certificate: &Certificate) -> String {
    let mut rights_changes = shared.rights_changes.subscribe();
    loop {
        if !shared.policy.may_link(peer, certificate) {
            return "no longer permitted".to_owned();
        }
        if rights_changes.changed().await.is_err() {
            return "stopped".to_owned();
        }
    }
}

/// Carries gossip from the peer's PUB to our SUB.
async fn follow_gossip(
    shared: &Shared,
    peer: PublicKey,
    opener: &transport::Opener,
    gossip_active: &watch::Sender<bool>,
) -> String {
    let Some(mut stream) = opener.open().await else { return "the connection was lost".to_owned() };
    if let Err(error) = frame::write_all(&mut stream, &[STREAM_GOSSIP], shared.times.progress).await {
        return format!("gossip: {error}");
    }
    let Err(end) = gossip::follow(shared, peer, stream, gossip_active).await;
    on_gossip_end(shared, peer, end).await
}

/// Carries gossip from our PUB to the peer's SUB.
async fn serve_gossip(
    shared: &Shared,
    peer: PublicKey,
    link_id: u64,
    mut gossip_streams: mpsc::Receiver<Stream>,
) -> String {
    match timeout(shared.times.gossip_setup, gossip_streams.recv()).await {
        Ok(Some(stream)) => {
            // One per link: from now on the channel takes no other.
            gossip_streams.close();
            let Err(end) = gossip::serve(shared, peer, link_id, stream).await;
            on_gossip_end(shared, peer, end).await
        }
        _ => "the peer did not ask for gossip".to_owned(),
    }
}

async fn on_gossip_end(shared: &Shared, peer: PublicKey, end: gossip::GossipEnd) -> String {
    if matches!(end, gossip::GossipEnd::Peer) {
        // A closing link's streams end a moment before its goodbye, which says more.
        sleep(shared.times.goodbye).await;
    }
    let reason = format!("gossip: {end}");
    if let Some(kind) = end.cut_kind() {
        shared.report_rule_break(peer, kind, &reason);
    } else if matches!(end, gossip::GossipEnd::Slow(_) | gossip::GossipEnd::Stalled) {
        shared.report_refusal("slow_peer", Some(peer), &reason);
    }
    reason
}

/// Handles each stream that the peer opens in a task of its own.
async fn accept_streams(
    shared: &Arc<Shared>,
    link: &mut Link,
    gossip_stream_sender: mpsc::Sender<Stream>,
    link_up: watch::Receiver<bool>,
) -> String {
    let handler = StreamHandler {
        shared: shared.clone(),
        peer: link.remote,
        gossip_stream_sender,
        request_permits: Arc::new(Semaphore::new(limits::REQUESTS_AT_ONCE_MAX)),
        link_up,
    };
    // These tasks are aborted when the link ends. There are at most as many as a link has streams.
    let mut tasks = JoinSet::new();
    loop {
        tokio::select! {
            stream = link.incoming.recv() => match stream {
                Some(stream) => { tasks.spawn(handler.clone().handle_stream(stream)); }
                None => return "the connection was lost".to_owned(),
            },
            Some(_) = tasks.join_next() => {}
        }
    }
}

/// Handles the streams that the peer opens.
#[derive(Clone)]
struct StreamHandler {
    shared: Arc<Shared>,
    peer: PublicKey,
    gossip_stream_sender: mpsc::Sender<Stream>,
    /// Permits for requests that are answered at the same time.
    request_permits: Arc<Semaphore>,
    link_up: watch::Receiver<bool>,
}

impl StreamHandler {
    async fn handle_stream(self, mut stream: Stream) {
        let kind = match timeout(self.shared.times.stream_kind, stream.read_u8()).await {
            Ok(Ok(kind)) => kind,
            _ => {
                return self.shared.report_refusal("stream_kind", Some(self.peer), "a stream without a kind");
            }
        };
        match kind {
            STREAM_GOSSIP => {
                if self.gossip_stream_sender.try_send(stream).is_err() {
                    self.shared.report_refusal("stream_kind", Some(self.peer), "a second gossip stream");
                }
            }
            STREAM_REQUEST => self.handle_request(stream).await,
            _ => {
                self.shared.report_refusal("stream_kind", Some(self.peer), format!("a stream of kind {kind}"))
            }
        }
    }

    async fn handle_request(mut self, mut stream: Stream) {
        let progress = self.shared.times.progress;
        // An honest peer has no more requests open at once than there are permits.
        let Ok(Ok(permit)) = timeout(progress, self.request_permits.acquire_owned()).await else {
            return self.shared.report_refusal(
                "request_waited",
                Some(self.peer),
                "no place for a request in time",
            );
        };
        let body = match frame::read(&mut stream, limits::REQUEST_FRAME_BYTES_MAX, progress).await {
            Ok(frame::ReadItem::Frame(body)) => body,
            Ok(frame::ReadItem::EndMark) => {
                return self.shared.report_refusal("request_frame", Some(self.peer), "no request");
            }
            Err(FrameError::Ended) => return,
            Err(error) => {
                return self.shared.report_refusal("request_frame", Some(self.peer), error.to_string());
            }
        };
        // The caller must get the `LinkUp` before the first request.
        if self.link_up.wait_for(|is_up| *is_up).await.is_err() {
            return;
        }
        let reply = Responder::new(stream, progress, permit);
        self.shared.send_event(Event::Request { peer: self.peer, body, reply }).await;
    }
}
