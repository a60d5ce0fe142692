//! The relay joins the connections of two devices that cannot reach each other (docs/internals/protocol.md §15).
//!
//! The relay is a part of the central server.
//!
//! 1. A device that is logged in there asks for a *meeting* with another device. `Relay::open` makes a *ticket*, which both get.
//! 2. Both open a second connection to the central's port, and show the ticket (`read_ticket`, `Relay::join`).
//! 3. From then on the relay copies the bytes of each to the other (`copy`). The devices speak TLS with each other, and the relay
//!    does not have their keys.

mod copy;

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::mem::DropGuard;
use std::sync::Arc;

use crdt::id::PublicKey;
use parking_lot::Mutex;
use tokio::io::AsyncReadExt as _;
use tokio::net::TcpStream;
use tokio::sync::{Notify, oneshot};
use tokio::time::{Instant, timeout};

use self::copy::{RateLimit, relay_direction};
use crate::limits::{
    RELAY_BYTES_PER_S, RELAY_GONE_MS, RELAY_PAIRS_MAX, RELAY_PAIRS_PER_DEVICE_MAX, RELAY_WAIT,
};
use crate::proto::{Failure, Ticket};

/// The first bytes of a connection for the relay; other connections begin with TLS. The ticket follows.
pub const GREETING: &[u8; 17] = b"calotype relay 1\n";
/// A single pair may use at most 1/`PAIR_RATE_DIVISOR` of the rate for all pairs, so that it never fills the whole
/// line.
const PAIR_RATE_DIVISOR: u64 = 2;

/// How fast a relay may copy bytes.
#[derive(Debug, Clone, Copy)]
pub struct RelayRate {
    /// Bytes a second for all pairs together, in both directions.
    pub bytes_per_s: u64,
}

impl Default for RelayRate {
    fn default() -> Self {
        Self { bytes_per_s: RELAY_BYTES_PER_S }
    }
}

/// The meetings of a central, and its rate limit.
pub(crate) struct Relay {
    /// The key is the device that asked and the device that was asked. So two devices can have a meeting in each
    /// direction.
    meetings: Mutex<BTreeMap<(PublicKey, PublicKey), Meeting>>,
    /// The rate limit for all pairs together.
    total_limit: RateLimit,
    bytes_per_s: u64,
}

struct Meeting {
    ticket: Ticket,
    opened_at: Instant,
    state: MeetingState,
    /// Notified when the meeting must end, because its device asked for a new one or is no longer allowed.
    end: Arc<Notify>,
}

enum MeetingState {
    /// Nobody has shown the ticket yet.
    Unused,
    /// One device has shown the ticket. Its task waits for the connection of the other, which is sent to it here, and
    /// then copies the bytes of both.
    OneWaiting(oneshot::Sender<TcpStream>),
    /// Both devices are connected.
    Joined,
}

impl Relay {
    pub(crate) fn new(RelayRate { bytes_per_s }: RelayRate) -> Self {
        Self { meetings: Mutex::default(), total_limit: RateLimit::new(bytes_per_s), bytes_per_s }
    }

    /// Opens a meeting of two devices, and returns its ticket. An earlier meeting that `from` asked for with `to` ends,
    /// because the device would not ask again if that still worked.
    pub(crate) fn open(&self, from: PublicKey, to: PublicKey) -> Result<Ticket, Failure> {
        let now = Instant::now();
        let mut meetings = self.meetings.lock();
        meetings.retain(|_, meeting| {
            let is_joined = matches!(meeting.state, MeetingState::Joined);
            is_joined || now - meeting.opened_at < RELAY_WAIT
        });
        if let Some(old) = meetings.remove(&(from, to)) {
            old.end.notify_one();
        }
        let retry_after_ms = RELAY_WAIT.as_millis() as u64;
        let busy = |message| Failure::busy(message, "try again later, or use another relay", retry_after_ms);
        if meetings.len() >= RELAY_PAIRS_MAX {
            return Err(busy("this relay carries all the pairs that it can"));
        }
        if meetings.keys().filter(|(asker, _)| *asker == from).count() >= RELAY_PAIRS_PER_DEVICE_MAX {
            return Err(busy("this relay carries too many pairs for one device"));
        }
        let ticket = Ticket(rand::random());
        let meeting = Meeting { ticket, opened_at: now, state: MeetingState::Unused, end: Arc::default() };
        meetings.insert((from, to), meeting);
        Ok(ticket)
    }

    /// Ends every meeting in which one of these devices takes part. Its ticket is no longer valid.
    pub(crate) fn end_meetings_of(&self, devices: &BTreeSet<PublicKey>) {
        self.meetings.lock().retain(|(from, to), meeting| {
            let must_end = devices.contains(from) || devices.contains(to);
            if must_end {
                meeting.end.notify_one();
            }
            !must_end
        });
    }

    /// Handles a connection that showed a ticket. The first connection of a meeting waits for the second, and this call
    /// then copies the bytes of both until one ends. A third connection is closed, and so is one whose ticket belongs
    /// to no meeting. Who shows the ticket is not checked here: the devices check each other, by TLS.
    pub(crate) async fn join(&self, ticket: Ticket, tcp: TcpStream) {
        let (other_receiver, end) = {
            let mut meetings = self.meetings.lock();
            let Some(meeting) = meetings.values_mut().find(|meeting| meeting.ticket == ticket) else {
                return;
            };
            match std::mem::replace(&mut meeting.state, MeetingState::Joined) {
                MeetingState::Unused => {
                    let (other_sender, other_receiver) = oneshot::channel();
                    meeting.state = MeetingState::OneWaiting(other_sender);
                    (other_receiver, meeting.end.clone())
                }
                MeetingState::OneWaiting(first_device) => {
                    // This fails only if the first connection has just been closed.
                    let _ = first_device.send(tcp);
                    return;
                }
                MeetingState::Joined => return,
            }
        };
        // The meeting is removed, however it ends.
        let _remove_meeting = DropGuard::new(ticket, |ticket| {
            self.meetings.lock().retain(|_, meeting| meeting.ticket != ticket)
        });
        let copy_bytes = async {
            if let Ok(Ok(other)) = timeout(RELAY_WAIT, other_receiver).await {
                let result = self.copy_both_directions(tcp, other).await;
                tracing::debug!(?result, "a relayed pair ended");
            }
        };
        tokio::select! {
            () = end.notified() => {}
            () = copy_bytes => {}
        }
    }

    async fn copy_both_directions(&self, mut one: TcpStream, mut other: TcpStream) -> io::Result<()> {
        for tcp in [&one, &other] {
            tcp.set_nodelay(true)?;
            // By this timeout the relay notices that a side has vanished. The other side is then closed too, and looks
            // for another way.
            platform::tcp::give_up_after(tcp, std::time::Duration::from_millis(RELAY_GONE_MS.into()))?;
        }
        let pair_limit = RateLimit::new(self.bytes_per_s / PAIR_RATE_DIVISOR);
        let ((from_one, to_one), (from_other, to_other)) = (one.split(), other.split());
        let limits = [&pair_limit, &self.total_limit];
        tokio::try_join!(
            relay_direction(from_one, to_other, limits),
            relay_direction(from_other, to_one, limits)
        )
        .map(drop)
    }
}

/// Reads the ticket that a connection shows. `None` if the connection does not begin like one for the relay; then
/// nothing is read from it. The caller limits the time.
pub(crate) async fn read_ticket(tcp: &mut TcpStream) -> io::Result<Option<Ticket>> {
    let mut first_byte = [0];
    if tcp.peek(&mut first_byte).await? == 0 || first_byte[0] != GREETING[0] {
        return Ok(None);
    }
    let (mut greeting, mut ticket) = ([0; GREETING.len()], [0; 32]);
    tcp.read_exact(&mut greeting).await?;
    tcp.read_exact(&mut ticket).await?;
    match greeting == *GREETING {
        true => Ok(Some(Ticket(ticket))),
        false => Err(io::ErrorKind::InvalidData.into()),
    }
}

#[cfg(test)]
mod tests;
