//! Decides whether somebody may try an invitation code at the central server.
//!
//! A code is the number of a *mailbox* and secret words. To use it, somebody *knocks* at the mailbox with a first message,
//! which is a *guess* at the words. Two limits keep strangers from trying codes out. The handler in `requests/mailboxes.rs`
//! applies them in this order, before `exchanges.rs` passes the message on:
//!
//! 1. [`Registry::count_knock`]: each address and each device may knock only so often.
//! 2. [`Registry::plan_knock`]: a code allows one guess for each person that it is for.
//!
//! The same message from the same device is the same guess, and counts against neither limit. So a client can knock again after
//! it has lost its connection.

use std::net::IpAddr;

use crdt::id::PublicKey;

use super::{Mailboxes, check_mail, no_code};
use crate::limits::OPAQUE_BYTES_MAX;
use crate::proto::{Bytes, Failure, MailboxKind};
use crate::registry::{Change, Guess, Registry, Result, SessionId, Taken, busy};

/// The address and the device that a knock is counted for.
#[derive(Debug, Clone, Copy)]
pub(super) struct Knocker {
    pub(super) address: IpAddr,
    pub(super) device: Option<PublicKey>,
}

impl Registry {
    /// What an open code is for. This counts as a knock from the address, so that nobody can try out all numbers.
    pub fn look(&mut self, address: IpAddr, number: u32, now_ms: u64) -> Result<MailboxKind> {
        self.count_address(address, now_ms)?;
        let unix_ms = self.mailboxes.unix_ms(now_ms);
        let live_row = self.mailboxes.rows.get(&number).filter(|row| row.is_live(unix_ms));
        live_row.map(|row| row.kind).ok_or_else(|| no_code(number))
    }

    /// Counts a knock against the limits, unless it repeats an earlier knock at the same mailbox.
    pub(crate) fn count_knock(
        &mut self,
        session: SessionId,
        address: IpAddr,
        (number, body): (u32, &Bytes),
        now_ms: u64,
    ) -> Result<()> {
        let guesser = self.identify_guesser(session, body);
        let row = self.mailboxes.rows.get(&number);
        if row.is_some_and(|row| row.guesses.iter().any(|guess| guess.by == guesser)) {
            return Ok(());
        }
        self.count_address(address, now_ms)?;
        match guesser.device {
            Some(device) => self.mailboxes.device_knocks.take(device, now_ms).map_err(too_many_knocks),
            None => Ok(()),
        }
    }

    fn count_address(&mut self, address: IpAddr, now_ms: u64) -> Result<()> {
        // All users of this machine have the same address, so it says nothing about them.
        if address.is_loopback() {
            return Ok(());
        }
        self.mailboxes.address_knocks.take(address, now_ms).map_err(too_many_knocks)
    }

    /// Checks whether a knock is let in. Returns the change to store if it is a new guess, `None` if it repeats an earlier knock.
    pub(crate) fn plan_knock(
        &self,
        session: SessionId,
        number: u32,
        body: &Bytes,
        now_ms: u64,
    ) -> Result<Option<Change>> {
        check_mail(body, OPAQUE_BYTES_MAX)?;
        let unix_ms = self.mailboxes.unix_ms(now_ms);
        let live_row = self.mailboxes.rows.get(&number).filter(|row| row.is_live(unix_ms));
        let Some(row) = live_row else { return Err(no_code(number)) };
        if row.kind == MailboxKind::Album {
            // Whoever joins an album must be logged in. A machine that joins an account cannot be yet.
            self.session_user(session)?;
        }
        let guesser = self.identify_guesser(session, body);
        match row.guesses.iter().find(|guess| guess.by == guesser) {
            // The same knock again, and its conversation has not ended.
            Some(Guess { end: None, .. }) => Ok(None),
            None if row.has_guesses_left() => Ok(Some(Change::MailboxTake { number, taken: guesser })),
            // The answer is the same as for a number that never existed.
            _ => Err(no_code(number)),
        }
    }

    pub(super) fn identify_guesser(&self, session: SessionId, body: &Bytes) -> Taken {
        Taken { device: self.device_of(session), body: *blake3::hash(&body.0).as_bytes() }
    }
}

impl Mailboxes {
    /// Takes back a counted knock, because the words were right and somebody was let in. Does nothing for addresses
    /// whose knocks are not counted.
    pub(super) fn uncount_knock(&mut self, knocker: Knocker, now_ms: u64) {
        self.address_knocks.give_back(&knocker.address, now_ms);
        if let Some(device) = knocker.device {
            self.device_knocks.give_back(&device, now_ms);
        }
    }
}

fn too_many_knocks(retry_after_ms: u64) -> Failure {
    busy("too many codes were tried from here", retry_after_ms)
}
