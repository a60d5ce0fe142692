//! Checks what passes between a local ZeroMQ socket and a peer. Both speak ZMTP 3 (RFC 23), ZeroMQ's protocol. After a handshake
//! it consists of *frames*: a byte of flags, a length, and that many bytes.
//!
//! `zeromq` 0.7.0 believes what it reads: it reserves as much memory as a frame's length announces, an unknown command ends the
//! connection, and the numbers of parts and subscriptions are unlimited. So [`crate::gossip`] sends all bytes through a filter
//! first. The filters keep at most a few hundred bytes, and write only what they have checked, always in the same form.
//!
//! - [`Upstream`] reads what a subscribing socket (SUB) sends: subscriptions to topics.
//! - [`Downstream`] reads what a publishing socket (PUB) sends: messages.
//! - [`Handshake`] reads what either sends first.
//!
//! This file has what they share: the rules that a sender can break, the flags, and the functions that write frames.
//!
//! A topic is the id of an album, a BLAKE3 hash. Topics whose first 24 bytes are zero are reserved for *probes*: test messages
//! which show that a subscription is active, or how far a connection has carried what our PUB sent.

mod downstream;
mod handshake;
mod reading;
mod upstream;

pub(crate) use downstream::{Downstream, Probe, Verdict};
pub(crate) use handshake::{Handshake, SocketKind, greeting, ready};
pub(crate) use upstream::{SubscriptionChange, Upstream};

/// Which rule the sender has broken. This ends the link.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub(crate) enum Violation {
    #[error("not a ZMTP 3 greeting with mechanism NULL")]
    Greeting,
    #[error("not one READY of the right socket type")]
    Ready,
    #[error("a command after READY")]
    Command,
    #[error("reserved flags set")]
    Flags,
    #[error("a subscription that is not one frame of 33 bytes beginning 0 or 1")]
    Subscription,
    #[error("a part of {0} bytes where it may not be")]
    PartLength(u64),
    #[error("not three parts")]
    Parts,
    #[error("published under another's name")]
    Forged,
}

/// Flag of a frame: more parts of the message follow.
const FLAG_MORE: u8 = 1;
/// Flag of a frame: its length is written in 8 bytes instead of 1.
const FLAG_LONG: u8 = 2;
/// Flag of a frame: it is a command.
const FLAG_COMMAND: u8 = 4;

/// First bytes of the topics of probes. The other 8 bytes are the probe's number.
const PROBE_PREFIX: [u8; 24] = [0; 24];

/// The topic of the probes with this number.
pub(crate) fn probe_topic(number: u64) -> [u8; 32] {
    let mut topic = [0; 32];
    topic[24..].copy_from_slice(&number.to_be_bytes());
    topic
}

/// The number in a probe's topic; `None` for the topic of an album.
pub(crate) fn probe_number(topic: &[u8; 32]) -> Option<u64> {
    let rest = topic.strip_prefix(&PROBE_PREFIX[..])?;
    Some(u64::from_be_bytes(rest.try_into().ok()?))
}

/// Writes a subscription as a frame: no flags, the length 33, a 1 and the topic.
pub(crate) fn put_subscribe(out: &mut Vec<u8>, topic: &[u8; 32]) {
    out.extend([0, 33, 1]);
    out.extend(topic);
}

/// Writes the end of a subscription: the same frame with a 0 before the topic.
pub(crate) fn put_unsubscribe(out: &mut Vec<u8>, topic: &[u8; 32]) {
    out.extend([0, 33, 0]);
    out.extend(topic);
}

/// Writes a message, which is three frames: the topic, the publisher's key `from`, and the payload.
pub(crate) fn put_message(out: &mut Vec<u8>, topic: &[u8; 32], from: &[u8; 32], payload: &[u8]) {
    put_message_head(out, topic, from, payload.len() as u64);
    out.extend(payload);
}

/// Writes all of a message but its payload.
fn put_message_head(out: &mut Vec<u8>, topic: &[u8; 32], from: &[u8; 32], payload_bytes: u64) {
    out.extend([FLAG_MORE, 32]);
    out.extend(topic);
    out.extend([FLAG_MORE, 32]);
    out.extend(from);
    match u8::try_from(payload_bytes) {
        Ok(length) => out.extend([0, length]),
        Err(_) => {
            out.push(FLAG_LONG);
            out.extend(payload_bytes.to_be_bytes());
        }
    }
}
