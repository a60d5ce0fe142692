//! Limits the number of connections to the central server that have no *session*: on which no device is logged in. [`Gate`]
//! only keeps count, and names the connection to close; its caller, `hub/state.rs`, closes it.
//!
//! A connection is *half open* until it has said `hello`. Then it is a *guest* until somebody logs in on it, and again
//! after they log out.
//!
//! At a limit, the newest connection is let in and the oldest is closed. An honest client gets its session within
//! milliseconds, so connections that stay idle cannot keep others out.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use crate::limits::{GUESTS_MAX, HALF_OPEN_MAX, HALF_OPEN_PER_ADDRESS_MAX};
use crate::registry::SessionId;

/// Connections without a session. Later connections have higher numbers, so the lowest number is the oldest connection.
#[derive(Debug, Default)]
pub(crate) struct Gate {
    /// Connections that have not said hello yet.
    half_open: BTreeMap<SessionId, IpAddr>,
    /// Connections that have said hello and have no session.
    guests: BTreeSet<SessionId>,
}

impl Gate {
    /// Adds a new connection. Returns the connection that must be closed for it, if there are too many.
    pub(crate) fn add_half_open(&mut self, id: SessionId, address: IpAddr) -> Option<SessionId> {
        self.half_open.insert(id, address);
        let with_address = self.half_open.iter().filter(|(_, other)| **other == address);
        let same_address: Vec<SessionId> = with_address.map(|(id, _)| *id).collect();
        let evicted = if same_address.len() > HALF_OPEN_PER_ADDRESS_MAX {
            same_address.first().copied()
        } else if self.half_open.len() > HALF_OPEN_MAX {
            self.half_open.keys().next().copied()
        } else {
            None
        };
        if let Some(id) = evicted {
            self.half_open.remove(&id);
        }
        evicted
    }

    /// Notes that a connection said hello, or lost its session. If there are too many guests,
    /// returns the one that must be closed: the oldest, which after a logout may be this connection itself.
    pub(crate) fn move_to_guests(&mut self, id: SessionId) -> Option<SessionId> {
        self.half_open.remove(&id);
        self.guests.insert(id);
        if self.guests.len() > GUESTS_MAX { self.guests.pop_first() } else { None }
    }

    /// Forgets a connection, because it got a session or was closed.
    pub(crate) fn remove(&mut self, id: SessionId) {
        self.half_open.remove(&id);
        self.guests.remove(&id);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn address(last: u8) -> IpAddr {
        IpAddr::from([10, 0, 0, last])
    }

    #[test]
    fn the_oldest_half_open_connection_of_an_address_is_closed() {
        let mut gate = Gate::default();
        let max = HALF_OPEN_PER_ADDRESS_MAX as u64;
        for id in 0..max {
            assert_eq!(gate.add_half_open(id, address(1)), None);
        }
        assert_eq!(gate.add_half_open(max, address(2)), None);
        assert_eq!(gate.add_half_open(max + 1, address(1)), Some(0));
        assert_eq!(gate.add_half_open(max + 2, address(1)), Some(1));
        assert_eq!(gate.move_to_guests(2), None);
        assert_eq!(gate.add_half_open(max + 3, address(1)), None);
    }

    #[test]
    fn the_oldest_half_open_connection_of_all_is_closed() {
        let mut gate = Gate::default();
        for id in 0..HALF_OPEN_MAX as u64 {
            assert_eq!(gate.add_half_open(id, address((id % 8) as u8)), None);
        }
        assert_eq!(gate.add_half_open(1_000, address(99)), Some(0));
        gate.remove(1);
        assert_eq!(gate.add_half_open(1_001, address(98)), None);
    }

    #[test]
    fn the_oldest_guest_is_closed() {
        let mut gate = Gate::default();
        for id in 0..GUESTS_MAX as u64 {
            gate.add_half_open(id, address(1));
            assert_eq!(gate.move_to_guests(id), None);
        }
        assert_eq!(gate.move_to_guests(5_000), Some(0));
        gate.remove(1);
        assert_eq!(gate.move_to_guests(5_001), None);
    }
}
