//! Checks what a peer's subscribing ZeroMQ socket (SUB) sends, before our publishing socket (PUB) hears of it. This direction is
//! called *upstream*, as it runs against the flow of messages. `gossip/serve.rs` feeds in the bytes, in pieces of any size.
//!
//! After its handshake a SUB may send only subscriptions, each in one frame:
//!
//! ```text
//! head: flags, length 33 | 1 (subscribe) or 0 (unsubscribe) | topic (32 bytes)
//! ```

use super::handshake::{Handshake, SocketKind};
use super::reading::{FrameHeadReader, fill_field};
use super::{FLAG_COMMAND, FLAG_LONG, Violation};

/// Length of a subscription without the head of its frame.
const SUBSCRIPTION_BYTES: usize = 33;

/// A subscription of a peer's SUB to a topic, or the end of one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SubscriptionChange {
    Subscribe([u8; 32]),
    Unsubscribe([u8; 32]),
}

/// Reads what a peer's SUB sends to our PUB. The handshake is passed on. Subscriptions are not, but returned: the caller
/// decides what the PUB is told, by what the peer may read now.
#[derive(Debug)]
pub(crate) struct Upstream {
    handshake: Handshake,
    head: FrameHeadReader,
    /// Whether the head of a subscription has arrived, and its 33 bytes not all yet.
    is_in_frame: bool,
    /// What has arrived of these 33 bytes.
    field: Vec<u8>,
}

impl Upstream {
    pub(crate) fn new() -> Self {
        Self {
            handshake: Handshake::new(SocketKind::Sub),
            head: FrameHeadReader::default(),
            is_in_frame: false,
            field: Vec::new(),
        }
    }

    /// Takes bytes; the handshake goes to `out`, subscriptions to `changes`.
    pub(crate) fn push(
        &mut self,
        mut bytes: &[u8],
        out: &mut Vec<u8>,
        changes: &mut Vec<SubscriptionChange>,
    ) -> Result<(), Violation> {
        self.handshake.push(&mut bytes, out)?;
        while !bytes.is_empty() {
            if !self.is_in_frame {
                match self.head.push(&mut bytes) {
                    Some((flags, _)) if flags & FLAG_COMMAND != 0 => return Err(Violation::Command),
                    Some((flags, _)) if flags & !FLAG_LONG != 0 => return Err(Violation::Subscription),
                    Some((_, length)) if length == SUBSCRIPTION_BYTES as u64 => self.is_in_frame = true,
                    Some(_) => return Err(Violation::Subscription),
                    None => return Ok(()),
                }
            }
            if fill_field(&mut self.field, SUBSCRIPTION_BYTES, &mut bytes) {
                let (kind, topic) = self.field.split_at(1);
                let topic: [u8; 32] = topic.try_into().map_err(|_| Violation::Subscription)?;
                changes.push(match kind {
                    [1] => SubscriptionChange::Subscribe(topic),
                    [0] => SubscriptionChange::Unsubscribe(topic),
                    _ => return Err(Violation::Subscription),
                });
                self.field.clear();
                self.is_in_frame = false;
            }
        }
        Ok(())
    }

    /// Whether the handshake is complete.
    pub(crate) fn is_ready(&self) -> bool {
        self.handshake.is_done()
    }
}
