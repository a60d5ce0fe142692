//! What the central server remembers of one *exchange*, and who may speak in it. An exchange is the conversation between somebody
//! who uses an invitation code (the *joiner*) and a device of the inviters (the *responder*). `exchanges.rs` runs it.
//!
//! The joiner begins with a *knock*, whose message is a *guess* at the code's words. The code's *mailbox* has a *box* for each
//! device that may answer. Guesses are stored, but exchanges are in memory only; so after a restart the unfinished ones are made
//! again from their guesses.

use std::collections::BTreeSet;
use std::net::Ipv4Addr;

use crdt::id::PublicKey;

use super::Mailboxes;
use super::knocks::Knocker;
use crate::limits::EXCHANGE_MS;
use crate::proto::{Bytes, Code, End, ExchangeId, Failure, NO_HINT};
use crate::registry::{GuessId, MailboxRow, NOBODY, Result, SessionId};

/// The state of one conversation between a joiner and the devices that may answer it.
#[derive(Debug)]
pub(super) struct Exchange {
    /// The guess that it is about.
    pub(super) guess_id: GuessId,
    /// The joiner's connection. `None` once it is closed.
    pub(super) joiner: Option<SessionId>,
    /// For whom the knock was counted against the rate limits. That is taken back if the joiner gets in.
    pub(super) knocker: Knocker,
    /// The joiner's first message.
    pub(super) body: Bytes,
    /// Devices that were asked, and so may answer.
    pub(super) asked_devices: BTreeSet<PublicKey>,
    /// Indexes of the boxes whose devices had their turn. If the responder leaves, all have another one.
    pub(super) asked_boxes: BTreeSet<usize>,
    /// The connection that answered first. No other one may answer.
    pub(super) responder: Option<SessionId>,
    /// The next deadline, in milliseconds since the central was started. If there is a responder, the guess is then *burnt*
    /// (used up without success); otherwise the next device is asked.
    pub(super) due_ms: Option<u64>,
    /// Number of messages after the first.
    pub(super) mails: u32,
}

impl Exchange {
    pub(super) fn new(guess_id: GuessId, knocker: Knocker, body: Bytes) -> Self {
        Self {
            guess_id,
            joiner: None,
            knocker,
            body,
            asked_devices: BTreeSet::new(),
            asked_boxes: BTreeSet::new(),
            responder: None,
            due_ms: None,
            mails: 0,
        }
    }

    /// An exchange that was answered before the central was restarted. Both sides are gone, but it still has its time
    /// to be taken up again by the same knock. It has a responder, so that after that time the guess is burnt and no
    /// further device is asked.
    fn restored(guess_id: GuessId) -> Self {
        let nobody = Knocker { address: Ipv4Addr::UNSPECIFIED.into(), device: None };
        let exchange = Self::new(guess_id, nobody, Bytes(Vec::new()));
        Self { responder: Some(NOBODY), due_ms: Some(EXCHANGE_MS), ..exchange }
    }

    /// Checks a message of the joiner, and returns the session that gets it.
    pub(super) fn check_joiner_message(&self, end: Option<End>) -> Result<SessionId> {
        if end.is_some() {
            return Err(Failure::usage("who answers says how an exchange ends"));
        }
        self.responder.ok_or_else(exchange_over)
    }

    /// Checks a message of a device that answers, and returns the joiner's session, if the joiner is still there. The
    /// first device to answer becomes the responder.
    pub(super) fn check_answer(
        &mut self,
        session: SessionId,
        device: Option<PublicKey>,
        end: Option<End>,
        now_ms: u64,
    ) -> Result<Option<SessionId>> {
        let was_asked = device.is_some_and(|device| self.asked_devices.contains(&device));
        let has_other_responder = self.responder.is_some_and(|responder| responder != session);
        // Once the joiner is gone, all that is left to say is how the exchange ended.
        let has_no_reader = self.joiner.is_none() && end.is_none();
        if !was_asked || has_other_responder || has_no_reader {
            return Err(exchange_over());
        }
        if self.responder.is_none() {
            self.responder = Some(session);
            self.due_ms = Some(now_ms + EXCHANGE_MS);
        }
        Ok(self.joiner)
    }
}

impl ExchangeId {
    /// An id for an exchange that the central restores after a restart. Nobody is told this id.
    fn of_restored(guess_id: GuessId) -> Self {
        let mut id = [0; 16];
        id[..4].copy_from_slice(&guess_id.number.to_be_bytes());
        id[4..12].copy_from_slice(&(guess_id.nth as u64).to_be_bytes());
        Self(id)
    }
}

impl Mailboxes {
    /// After a restart of the central, makes an exchange for each guess that was answered but has not ended.
    pub(super) fn restore_exchanges(&mut self, row: &MailboxRow) {
        if row.closed {
            return;
        }
        for (nth, guess) in row.guesses.iter().enumerate() {
            if guess.answered && guess.end.is_none() {
                let guess_id = GuessId { number: row.number, nth };
                self.exchanges.insert(ExchangeId::of_restored(guess_id), Exchange::restored(guess_id));
            }
        }
    }
}

pub(super) fn exchange_over() -> Failure {
    Failure::new(Code::NotFound, "this exchange is over, or another device has it", NO_HINT)
}
