//! Checks the handshake with which a ZeroMQ socket begins a connection (ZMTP 3, RFC 23), before the socket at the other end gets
//! it. The sender is a publishing socket (PUB) or a subscribing one (SUB), and it may be a hostile peer's.
//!
//! The handshake has two parts: a *greeting* of 64 bytes, and a frame with the command *READY*, which names the type of the
//! socket. [`Handshake::push`] takes bytes in pieces of any size, and passes each part on once it is complete and valid.

use super::reading::{FrameHeadReader, fill_field};
use super::{FLAG_COMMAND, Violation};
use crate::limits;

const GREETING_BYTES: usize = 64;

/// The socket at the sending end.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum SocketKind {
    Pub,
    Sub,
}

/// A name and a value in the command READY.
type Property<'a> = (&'static str, &'a [u8]);

impl SocketKind {
    /// The socket at the other end.
    pub(crate) fn counterpart(self) -> Self {
        match self {
            SocketKind::Pub => SocketKind::Sub,
            SocketKind::Sub => SocketKind::Pub,
        }
    }

    /// How a socket of this kind names itself.
    pub(crate) fn property(self) -> Property<'static> {
        match self {
            SocketKind::Pub => ("Socket-Type", b"PUB"),
            SocketKind::Sub => ("Socket-Type", b"SUB"),
        }
    }
}

/// The greeting that `zeromq` sends. [`check_greeting`] explains it.
pub(crate) fn greeting() -> [u8; GREETING_BYTES] {
    let mut greeting = [0; GREETING_BYTES];
    (greeting[0], greeting[9], greeting[10]) = (0xff, 0x7f, 3);
    greeting[12..16].copy_from_slice(b"NULL");
    greeting
}

/// The frame of a command READY, whose body must be shorter than 256 bytes.
pub(crate) fn ready(properties: &[Property<'_>]) -> Vec<u8> {
    let mut body = b"\x05READY".to_vec();
    for (name, value) in properties {
        body.push(name.len() as u8);
        body.extend(name.as_bytes());
        body.extend((value.len() as u32).to_be_bytes());
        body.extend(*value);
    }
    [vec![FLAG_COMMAND, body.len() as u8], body].concat()
}

/// Reads the beginning of what a socket sends, its greeting and its command READY. Each is passed on once it is complete.
#[derive(Debug)]
pub(crate) struct Handshake {
    /// The socket at the sending end.
    sender: SocketKind,
    /// What has arrived of the greeting, and later of READY.
    field: Vec<u8>,
    head: FrameHeadReader,
    /// The length of READY, once its head has arrived.
    ready_bytes: Option<usize>,
    has_greeting: bool,
    is_done: bool,
}

impl Handshake {
    pub(crate) fn new(sender: SocketKind) -> Self {
        Self {
            sender,
            field: Vec::new(),
            head: FrameHeadReader::default(),
            ready_bytes: None,
            has_greeting: false,
            is_done: false,
        }
    }

    /// Whether READY has been passed on.
    pub(crate) fn is_done(&self) -> bool {
        self.is_done
    }

    /// Takes what belongs to the handshake off the front of `bytes`. The checked parts go to `out`.
    pub(crate) fn push(&mut self, bytes: &mut &[u8], out: &mut Vec<u8>) -> Result<(), Violation> {
        while !self.is_done && !bytes.is_empty() {
            match self.ready_bytes {
                _ if !self.has_greeting => self.read_greeting(bytes, out)?,
                None => self.read_ready_head(bytes)?,
                Some(ready_bytes) => self.read_ready_body(ready_bytes, bytes, out)?,
            }
        }
        Ok(())
    }

    fn read_greeting(&mut self, bytes: &mut &[u8], out: &mut Vec<u8>) -> Result<(), Violation> {
        // Whoever speaks another protocol is noticed by the first byte.
        if self.field.is_empty() && bytes[0] != 0xff {
            return Err(Violation::Greeting);
        }
        if fill_field(&mut self.field, GREETING_BYTES, bytes) {
            check_greeting(&self.field)?;
            out.append(&mut self.field);
            self.has_greeting = true;
        }
        Ok(())
    }

    fn read_ready_head(&mut self, bytes: &mut &[u8]) -> Result<(), Violation> {
        if let Some((flags, length)) = self.head.push(bytes) {
            if flags != FLAG_COMMAND || length == 0 || length > limits::READY_BYTES_MAX as u64 {
                return Err(Violation::Ready);
            }
            self.ready_bytes = Some(length as usize);
        }
        Ok(())
    }

    fn read_ready_body(
        &mut self,
        ready_bytes: usize,
        bytes: &mut &[u8],
        out: &mut Vec<u8>,
    ) -> Result<(), Violation> {
        if fill_field(&mut self.field, ready_bytes, bytes) {
            check_ready(&self.field, self.sender).ok_or(Violation::Ready)?;
            out.extend([FLAG_COMMAND, ready_bytes as u8]);
            out.append(&mut self.field);
            self.is_done = true;
        }
        Ok(())
    }
}

/// Checks these bytes of a greeting, and ignores the others:
///
/// ```text
/// 0, 9     0xff and 0x7f, the signature of ZMTP
/// 10       3, the major version
/// 12..32   "NULL" and zeros: no security mechanism
/// 32       0: not the server of a mechanism
/// ```
fn check_greeting(greeting: &[u8]) -> Result<(), Violation> {
    let mut mechanism = [0; 20];
    mechanism[..4].copy_from_slice(b"NULL");
    let is_valid = greeting[0] == 0xff
        && greeting[9] == 0x7f
        && greeting[10] == 3
        && greeting[12..32] == mechanism
        && greeting[32] == 0;
    if is_valid { Ok(()) } else { Err(Violation::Greeting) }
}

/// Checks the properties in a READY command: one `Socket-Type` of the right kind, and at most an empty `Identity`. With an
/// identity of its choice, a peer could take the place of another one in the PUB's table.
fn check_ready(body: &[u8], sender: SocketKind) -> Option<()> {
    let (_, socket_type) = sender.property();
    // The name of the command comes first, after its length.
    let mut rest = body.strip_prefix(b"\x05READY")?;
    let mut has_type = false;
    while !rest.is_empty() {
        // A property: the length of its name in one byte, the name, the length of its value in four bytes, the value.
        let (name_length, after) = rest.split_first()?;
        let (name, after) = after.split_at_checked(usize::from(*name_length))?;
        let (value_length, after) = after.split_first_chunk::<4>()?;
        let value_length = usize::try_from(u32::from_be_bytes(*value_length)).ok()?;
        let (value, after) = after.split_at_checked(value_length)?;
        rest = after;
        match name {
            b"Socket-Type" if value == socket_type && !has_type => has_type = true,
            b"Identity" if value.is_empty() => {}
            _ => return None,
        }
    }
    has_type.then_some(())
}
