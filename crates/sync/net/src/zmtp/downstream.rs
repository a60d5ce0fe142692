//! Checks and filters what a publishing ZeroMQ socket (PUB) sends, before a subscribing socket (SUB) gets it. This direction is
//! called *downstream*. The loops in `gossip` feed in the bytes, in pieces of any size.
//!
//! After its handshake a PUB may send only messages of exactly three parts. Each part is a frame with a head (flags and length):
//!
//! ```text
//! head with FLAG_MORE | topic (32 bytes)
//! head with FLAG_MORE | the publisher's key (32 bytes)
//! head                | payload
//! ```
//!
//! Topic and key are held back until the head of the payload has come. Then the caller judges the message by its topic, and the
//! payload is copied or skipped as it arrives; it is never collected here.
//!
//! A message on a reserved topic is a *probe*, by which the gossip loops test a subscription or measure progress. Its payload is
//! empty or a number of 8 bytes. Probes are reported to the caller, and never passed on.

use super::handshake::{Handshake, SocketKind};
use super::reading::{FrameHeadReader, fill_field};
use super::{FLAG_COMMAND, FLAG_LONG, FLAG_MORE, Violation, probe_number, put_message_head};
use crate::limits;

/// Whether a message is passed on.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Verdict {
    Pass,
    Drop,
}

/// A message on a probe topic.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Probe {
    /// The number in the topic.
    pub(crate) number: u64,
    /// The number in the payload, if the probe has a payload.
    pub(crate) value: Option<u64>,
    /// How long the output was when the probe came. The messages before this position were published before the probe.
    pub(crate) out_length: usize,
}

/// Reads what a PUB sends to a SUB: a peer's to ours, or ours to a peer's.
#[derive(Debug)]
pub(crate) struct Downstream {
    handshake: Handshake,
    /// The key of the only publisher that is allowed.
    from: [u8; 32],
    head: FrameHeadReader,
    state: ReadState,
    /// How many parts of the current message are complete.
    complete_parts: usize,
    /// The topic of the current message.
    topic: [u8; 32],
    /// What has arrived of a topic, a key, or the payload of a probe.
    field: Vec<u8>,
}

/// What the next bytes of a message belong to.
#[derive(Debug)]
enum ReadState {
    /// The head of a part.
    Head,
    Topic,
    Publisher,
    /// A payload of which `left` bytes are still to come.
    Payload {
        left: u64,
        verdict: Verdict,
    },
    ProbePayload {
        length: usize,
    },
}

impl Downstream {
    /// `from` is the only publisher allowed.
    pub(crate) fn new(from: [u8; 32]) -> Self {
        Self {
            handshake: Handshake::new(SocketKind::Pub),
            from,
            head: FrameHeadReader::default(),
            state: ReadState::Head,
            complete_parts: 0,
            topic: [0; 32],
            field: Vec::new(),
        }
    }

    /// Whether the handshake is complete.
    pub(crate) fn is_ready(&self) -> bool {
        self.handshake.is_done()
    }

    /// Takes bytes. `judge` is asked once per message, before its payload; messages to pass go to `out`, probes to
    /// `on_probe`.
    pub(crate) fn push(
        &mut self,
        mut bytes: &[u8],
        out: &mut Vec<u8>,
        judge: &mut dyn FnMut(&[u8; 32]) -> Verdict,
        on_probe: &mut dyn FnMut(Probe),
    ) -> Result<(), Violation> {
        self.handshake.push(&mut bytes, out)?;
        loop {
            match self.state {
                ReadState::Head => {
                    let Some((flags, length)) = self.head.push(&mut bytes) else { return Ok(()) };
                    self.on_part_head(flags, length, out, judge)?;
                }
                ReadState::Topic => {
                    let Some(topic) = self.read_key(&mut bytes) else { return Ok(()) };
                    self.topic = topic;
                    self.on_part_end();
                }
                ReadState::Publisher => {
                    let Some(publisher) = self.read_key(&mut bytes) else { return Ok(()) };
                    if publisher != self.from {
                        return Err(Violation::Forged);
                    }
                    self.on_part_end();
                }
                ReadState::Payload { left, verdict } => {
                    let n = usize::try_from(left).unwrap_or(usize::MAX).min(bytes.len());
                    if verdict == Verdict::Pass {
                        out.extend_from_slice(&bytes[..n]);
                    }
                    bytes = &bytes[n..];
                    let left = left - n as u64;
                    if left > 0 {
                        self.state = ReadState::Payload { left, verdict };
                        return Ok(());
                    }
                    self.on_message_end();
                }
                ReadState::ProbePayload { length } => {
                    if !fill_field(&mut self.field, length, &mut bytes) {
                        return Ok(());
                    }
                    let value = self.field[..].try_into().ok().map(u64::from_be_bytes);
                    self.field.clear();
                    if let Some(number) = probe_number(&self.topic) {
                        on_probe(Probe { number, value, out_length: out.len() });
                    }
                    self.on_message_end();
                }
            }
        }
    }

    /// Takes the 32 bytes of a topic or key. `None` as long as some of them are missing.
    fn read_key(&mut self, bytes: &mut &[u8]) -> Option<[u8; 32]> {
        if !fill_field(&mut self.field, 32, bytes) {
            return None;
        }
        let key = self.field[..].try_into().ok();
        self.field.clear();
        key
    }

    fn on_part_end(&mut self) {
        self.complete_parts += 1;
        self.state = ReadState::Head;
    }

    fn on_message_end(&mut self) {
        self.complete_parts = 0;
        self.state = ReadState::Head;
    }

    /// Checks the head of a part, and sets the state for reading its body.
    fn on_part_head(
        &mut self,
        flags: u8,
        length: u64,
        out: &mut Vec<u8>,
        judge: &mut dyn FnMut(&[u8; 32]) -> Verdict,
    ) -> Result<(), Violation> {
        if flags & FLAG_COMMAND != 0 {
            return Err(Violation::Command);
        }
        if flags & !(FLAG_MORE | FLAG_LONG) != 0 {
            return Err(Violation::Flags);
        }
        let is_last_part = flags & FLAG_MORE == 0;
        let is_payload = self.complete_parts >= 2;
        if is_last_part != is_payload {
            return Err(Violation::Parts);
        }
        if is_payload {
            return self.on_payload_head(length, out, judge);
        }
        if length != 32 {
            return Err(Violation::PartLength(length));
        }
        self.state = if self.complete_parts == 0 { ReadState::Topic } else { ReadState::Publisher };
        Ok(())
    }

    /// Decides what becomes of the message. If it passes, all of it but the payload is written now.
    fn on_payload_head(
        &mut self,
        length: u64,
        out: &mut Vec<u8>,
        judge: &mut dyn FnMut(&[u8; 32]) -> Verdict,
    ) -> Result<(), Violation> {
        if probe_number(&self.topic).is_some() {
            if length != 0 && length != 8 {
                return Err(Violation::PartLength(length));
            }
            self.state = ReadState::ProbePayload { length: length as usize };
            return Ok(());
        }
        if length > limits::GOSSIP_PAYLOAD_BYTES_MAX as u64 {
            return Err(Violation::PartLength(length));
        }
        let verdict = judge(&self.topic);
        if verdict == Verdict::Pass {
            put_message_head(out, &self.topic, &self.from, length);
        }
        self.state = ReadState::Payload { left: length, verdict };
        Ok(())
    }
}
