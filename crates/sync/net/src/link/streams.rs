//! The gossip streams and request streams of a running link (a connection to a peer, which carries many streams).
//!
//! [`super::run_link`] runs three functions of this file at the same time. Each returns only to end the link, with the reason.
//!
//! - [`accept_streams`] reads the first byte of each stream that the peer opens. A request becomes an [`Event::Request`] for the
//!   program that uses this crate. The peer's one gossip stream goes through a channel to `serve_gossip`.
//! - [`serve_gossip`] sends our gossip on that stream.
//! - [`follow_gossip`] opens a gossip stream of our own, on which the peer's gossip comes.

use std::sync::Arc;

use crdt::id::PublicKey;
use tokio::io::AsyncReadExt as _;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::{STREAM_GOSSIP, STREAM_REQUEST};
use crate::frame::{self, FrameError};
use crate::request::Responder;
use crate::state::Shared;
use crate::transport::{self, Link, Meter, Stream};
use crate::{Event, gossip, limits};

/// Handles each stream that the peer opens in a task of its own.
pub(super) async fn accept_streams(
    shared: &Arc<Shared>,
    link: &mut Link,
    gossip_stream_sender: mpsc::Sender<Stream>,
    link_up: watch::Receiver<bool>,
) -> String {
    let handler = StreamHandler {
        shared: shared.clone(),
        peer: link.remote,
        meter: link.meter.clone(),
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
    meter: Arc<Meter>,
    gossip_stream_sender: mpsc::Sender<Stream>,
    /// Permits for requests that are answered at the same time.
    request_permits: Arc<Semaphore>,
    /// Whether [`Event::LinkUp`] has been sent for this link.
    link_up: watch::Receiver<bool>,
}

impl StreamHandler {
    async fn handle_stream(self, mut stream: Stream) {
        let kind = match timeout(self.shared.times.stream_kind, stream.read_u8()).await {
            Ok(Ok(kind)) => kind,
            // The link has ended, or the request was given up before it began.
            Ok(Err(_)) => return,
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
        // The `LinkUp` event must come before that of the first request.
        if self.link_up.wait_for(|is_up| *is_up).await.is_err() {
            return;
        }
        let reply = Responder::new(stream, progress, permit, self.meter, self.shared.upload.clone());
        self.shared.send_event(Event::Request { peer: self.peer, body, reply }).await;
    }
}

/// Receives the peer's gossip. `gossip_active` becomes `true` once our subscriptions are active at the peer.
pub(super) async fn follow_gossip(
    shared: &Shared,
    peer: PublicKey,
    opener: &transport::Opener,
    topics_max: usize,
    gossip_active: &watch::Sender<bool>,
) -> String {
    let Some(mut stream) = opener.open().await else { return "the connection was lost".to_owned() };
    if let Err(error) = frame::write_all(&mut stream, &[STREAM_GOSSIP], shared.times.progress).await {
        return format!("gossip: {error}");
    }
    let Err(end) = gossip::follow(shared, peer, stream, topics_max, gossip_active).await;
    on_gossip_end(shared, peer, end).await
}

/// Waits for the peer's gossip stream, and sends our gossip on it.
pub(super) async fn serve_gossip(
    shared: &Shared,
    peer: PublicKey,
    link_id: u64,
    topics_max: usize,
    mut gossip_streams: mpsc::Receiver<Stream>,
) -> String {
    match timeout(shared.times.gossip_setup, gossip_streams.recv()).await {
        Ok(Some(stream)) => {
            // One per link: from now on the channel takes no other.
            gossip_streams.close();
            let Err(end) = gossip::serve(shared, peer, link_id, topics_max, stream).await;
            on_gossip_end(shared, peer, end).await
        }
        _ => "the peer did not ask for gossip".to_owned(),
    }
}

/// Reports a peer that broke a rule or read too slowly. Returns the reason for ending the link.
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
