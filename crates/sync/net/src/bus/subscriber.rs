//! The task that owns the subscribing ZeroMQ socket (SUB), through which all gossip of peers comes in. `Bus::start` starts it.
//! The links to peers have checked the messages already ([`crate::gossip`]); here each becomes an [`Event::Gossip`] for the
//! caller of this crate.

use bytes::Bytes;
use crdt::id::{AlbumId, PublicKey};
use tokio::sync::mpsc;
use tokio_util::sync::CancellationToken;
use zeromq::{Socket as _, SocketRecv as _, SubSocket, ZmqMessage};

use super::Topics;
use super::connector::Order;
use crate::Event;

/// Turns messages into events, until `stop`. `orders` come from the socket's connector.
pub(super) async fn receive_gossip(
    mut socket: SubSocket,
    mut orders: mpsc::Receiver<Order>,
    topics: Topics,
    events: mpsc::Sender<Event>,
    stop: CancellationToken,
) {
    'receiving: loop {
        // `recv` may be abandoned: what it has read so far stays with the socket (`fair_queue.rs` of `zeromq`).
        let received = tokio::select! {
            () = stop.cancelled() => break,
            received = socket.recv() => received,
            Some(order) = orders.recv() => {
                order.carry_out(&mut socket).await;
                continue;
            }
        };
        let message = match received {
            Ok(message) => message,
            Err(error) => {
                // A connection that ended inside a message; the others go on.
                tracing::debug!(%error, "sub");
                tokio::task::yield_now().await;
                continue;
            }
        };
        let Some((topic, event)) = gossip_event(message) else { continue };
        // The caller may have unsubscribed while the message was on its way.
        if !topics.borrow().contains(&topic) {
            continue;
        }
        // New links do not wait for a caller that is slow to take events.
        let mut sending = std::pin::pin!(events.send(event));
        loop {
            tokio::select! {
                () = stop.cancelled() => break 'receiving,
                sent = &mut sending => if sent.is_ok() { break } else { break 'receiving },
                Some(order) = orders.recv() => order.carry_out(&mut socket).await,
            }
        }
    }
    socket.close().await;
}

/// The album that a message is about, and its event. `None` if the message does not have the three parts of ours.
fn gossip_event(message: ZmqMessage) -> Option<(AlbumId, Event)> {
    let [topic, from, payload]: [Bytes; 3] = message.into_vec().try_into().ok()?;
    let topic = AlbumId(topic[..].try_into().ok()?);
    let from = PublicKey(from[..].try_into().ok()?);
    Some((topic, Event::Gossip { topic, from, payload: payload.into() }))
}
