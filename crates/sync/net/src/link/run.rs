//! Runs a link (an authenticated connection to a peer) from the end of its handshake to its own end, in one task.
//!
//! [`run_link`] runs all parts of the link at the same time: heartbeats, gossip in both directions, the peer's requests, and the
//! watches for silence and for changed rights. A part returns only to end the link, and its `String` is the reason. Then the task
//! says goodbye to the peer and closes the connection. Heartbeats and goodbyes travel on the link's *control stream*.
//!
//! The program that uses this crate gets [`Event::LinkUp`] once gossip works, and after that one [`Event::LinkDown`] at the end.

use std::sync::{Arc, OnceLock};

use crdt::id::PublicKey;
use crdt::keys::Certificate;
use platform::wakeups::Ticks;
use tokio::io::{ReadHalf, WriteHalf};
use tokio::sync::{mpsc, watch};
use tokio::time::{Instant, sleep_until, timeout};
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::farewell::{self, NO_LONGER_PERMITTED};
use super::streams::{accept_streams, follow_gossip, serve_gossip};
use super::{AcceptedPeer, EstablishedLink};
use crate::frame::{self, FrameError};
use crate::hello::{self, ControlMessage};
use crate::state::Shared;
use crate::transport::{Link, Meter, Stream};
use crate::{Event, limits};

/// Runs a link until one of its parts ends. Then it says goodbye and reports the end.
pub(crate) async fn run_link(shared: Arc<Shared>, established: EstablishedLink) {
    let span = tracing::info_span!(parent: None, "link", peer = &established.link.remote.hex()[..8]);
    run_parts(shared, established).instrument(span).await;
}

async fn run_parts(shared: Arc<Shared>, established: EstablishedLink) {
    let EstablishedLink { mut link, control, peer: accepted, route, dialled } = established;
    let AcceptedPeer { certificate, extra, topics_max, mut registration } = accepted;
    let peer = link.remote;
    let (mut control_read, mut control_write) = tokio::io::split(control);
    // Whether our subscriptions are active at the peer.
    let gossip_active = watch::Sender::new(false);
    // Whether `Event::LinkUp` has been sent.
    let link_up = watch::Sender::new(false);
    // The reason in the peer's goodbye, once that has come.
    let peers_goodbye = OnceLock::new();
    let mut own_farewell = None;
    let predecessor_ended = registration.predecessor_ended.take();
    // Takes the gossip stream that the peer opens from `accept_streams` to `serve_gossip`.
    let (gossip_stream_sender, gossip_streams) = mpsc::channel(1);
    let meter = link.meter.clone();
    let opener = link.opener.clone();
    // Within one machine there is no line to share.
    let is_paced = !route.address.ip().to_canonical().is_loopback() || route.relayed;
    let mut close_reason = registration.close_reason.clone();

    let up_event = Event::LinkUp {
        peer,
        certificate: certificate.clone(),
        address: route.address,
        dialled,
        hello: extra,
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
        reason = read_control_stream(&shared, &mut control_read, is_paced.then_some(&*meter), &peers_goodbye) => reason,
        reason = report_link_up(&shared, peer, up_event, &gossip_active, predecessor_ended, &link_up) => reason,
        reason = send_heartbeats(&shared, &mut control_write, &meter, is_paced) => reason,
        reason = watch_silence(&shared, &meter) => reason,
        reason = watch_policy(&shared, &peer, &certificate, &mut own_farewell) => reason,
        reason = follow_gossip(&shared, peer, &opener, topics_max, &gossip_active) => reason,
        reason = serve_gossip(&shared, peer, registration.id, topics_max, gossip_streams) => reason,
        reason = accept_streams(&shared, &mut link, gossip_stream_sender, link_up.subscribe()) => reason,
    };
    // The stop can come after its branch was polled, and then one of its effects is seen first.
    let reason = if shared.stop.is_cancelled() { "shutting down".to_owned() } else { reason };
    tracing::debug!(%peer, reason, "link ends");

    if peers_goodbye.get().is_some_and(|reason| reason == NO_LONGER_PERMITTED) {
        farewell::receive(&shared, peer, &mut control_read).await;
    }
    drop(control_read);

    let got_goodbye = peers_goodbye.get().is_some();
    say_goodbye(&shared, &mut link, &mut control_write, &reason, own_farewell, got_goodbye).await;
    drop(control_write);
    link.close().await;
    // From here on the peer can have a new link. Its `LinkUp` waits until `registration` is dropped.
    registration.make_room();
    if *link_up.borrow() {
        shared.send_event(Event::LinkDown { peer, reason }).await;
    }
    drop(registration);
}

/// Sends `up_event` once gossip is active, and sets `link_up`. Returns only if gossip does not start in time.
async fn report_link_up(
    shared: &Shared,
    peer: PublicKey,
    up_event: Event,
    gossip_active: &watch::Sender<bool>,
    predecessor_ended: Option<CancellationToken>,
    link_up: &watch::Sender<bool>,
) -> String {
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
    shared.send_event(up_event).await;
    // Nothing is awaited between the event and this line, so each `LinkUp` is followed by a `LinkDown`, unless the net stops.
    link_up.send_replace(true);
    std::future::pending().await
}

/// Tells the peer why the link ends.
async fn say_goodbye(
    shared: &Shared,
    link: &mut Link,
    control: &mut WriteHalf<Stream>,
    reason: &str,
    own_farewell: Option<Vec<u8>>,
    got_goodbye: bool,
) {
    // If a heartbeat was cut off half-way, the peer cannot read this goodbye. Then it only sees the link end.
    let goodbye = hello::encode(&hello::goodbye(reason));
    let sent = frame::write(control, &goodbye, shared.times.goodbye).await;
    if sent.is_ok() && !got_goodbye {
        farewell::send(shared, control, own_farewell).await;

        // The peer gets a moment to hang up first. If this side closed the connection while bytes of the peer are unread,
        // TCP would send a reset, which can overtake the goodbye.
        let peer_hangs_up = async { while link.incoming.recv().await.is_some() {} };
        let _ = timeout(shared.times.goodbye, peer_hangs_up).await;
    }
}

/// Reads the control stream: heartbeats and reports until a goodbye. `meter` is `None` if the link is not paced here. Behind a
/// forwarded port the peer may take it for paced, but it stops reporting to a side that does not.
async fn read_control_stream(
    shared: &Shared,
    control: &mut ReadHalf<Stream>,
    meter: Option<&Meter>,
    peers_goodbye: &OnceLock<String>,
) -> String {
    // Silence is noticed by `watch_silence`, which counts any byte. So a pause on this stream is no fault, and the wait for
    // it is practically without end.
    let patience = shared.times.dead.saturating_mul(1000);
    loop {
        let json = match frame::read(control, limits::CONTROL_FRAME_BYTES_MAX, patience).await {
            Ok(frame::ReadItem::Frame(json)) => json,
            Ok(frame::ReadItem::EndMark) => return "the peer broke the control stream's form".to_owned(),
            Err(FrameError::Ended) => return "the connection was lost".to_owned(),
            Err(error) => return format!("control stream: {error}"),
        };
        match serde_json::from_slice(&json) {
            Ok(ControlMessage::Beat(_)) => {}
            Ok(ControlMessage::Got(bytes, at)) => {
                meter.into_iter().for_each(|meter| meter.on_report(bytes, at))
            }
            Ok(ControlMessage::Bye(reason)) => {
                let reason = peers_goodbye.get_or_init(|| hello::clean_reason(&reason));
                return format!("the peer said: {reason}");
            }
            // A later version may say more.
            Err(_) => shared.counters.add("control_unknown"),
        }
    }
}

/// Sends heartbeats, and if the link `is_paced` reports of what has come. A first report at once says that this side knows them.
async fn send_heartbeats(
    shared: &Shared,
    control: &mut WriteHalf<Stream>,
    meter: &Meter,
    is_paced: bool,
) -> String {
    let mut ticks = Ticks::every(shared.times.heartbeat);
    let (mut number, mut last_report) = (0, None);
    loop {
        let report = async {
            let Some((bytes, sent_at)) = last_report else { return (0, 0) };
            sleep_until(sent_at + limits::REPORT_INTERVAL).await;
            meter.next_report(bytes).await
        };
        let message = tokio::select! {
            () = ticks.tick() => ControlMessage::Beat(number + 1),
            (bytes, at) = report, if is_paced => ControlMessage::Got(bytes, at),
        };
        match message {
            ControlMessage::Got(bytes, _) => last_report = Some((bytes, Instant::now())),
            _ => number += 1,
        }
        let json = hello::encode(&message);
        if let Err(error) = frame::write(control, &json, shared.times.dead).await {
            return format!("heartbeat: {error}");
        }
    }
}

/// Notices a peer from which nothing comes: its process may be stopped while its kernel still answers.
async fn watch_silence(shared: &Shared, meter: &Meter) -> String {
    let mut last_bytes_in = meter.bytes_in();
    let mut last_change = Instant::now();
    let mut ticks = Ticks::every(shared.times.dead / 10);
    loop {
        ticks.tick().await;
        let bytes_in = meter.bytes_in();
        if bytes_in != last_bytes_in {
            last_bytes_in = bytes_in;
            last_change = Instant::now();
        } else if last_change.elapsed() >= shared.times.dead {
            return "the peer fell silent".to_owned();
        }
    }
}

/// Asks the policy again whenever it may have changed its mind. If it refuses the peer, `own_farewell` gets what to tell it.
async fn watch_policy(
    shared: &Shared,
    peer: &PublicKey,
    certificate: &Certificate,
    own_farewell: &mut Option<Vec<u8>>,
) -> String {
    let mut rights_changes = shared.rights_changes.subscribe();
    loop {
        if !shared.policy.may_link(peer, certificate) {
            *own_farewell = farewell::prepare(shared, certificate).await;
            return NO_LONGER_PERMITTED.to_owned();
        }
        if rights_changes.changed().await.is_err() {
            return "stopped".to_owned();
        }
    }
}
