//! What the node keeps in memory about invitation codes ([`Codes`]), between the messages of an exchange.
//!
//! An *exchange* is the four messages by which a joiner, who typed a code, and a device that answers prove to each other that they
//! have the same code. The central server passes them on as *mail*. The node may be on either side: it answers in `answer.rs` and
//! `device.rs`, and its commands `join` and `link` are joiners.

use std::collections::{BTreeMap, BTreeSet};

use central::proto::{End, ExchangeId};
use crdt::id::{Digest, InviteId};
use crdt::keys::Certificate;
use tokio::sync::{broadcast, oneshot};

use super::seat_notes::SeatNote;
use crate::invitations::device::{ApprovalOutcome, DeviceApproval};
use crate::invitations::exchange::Responder;
use crate::invitations::invite::Invite;
use crate::invitations::nearby::CodeHost;

/// Largest number of exchanges that one node answers at the same time; a new one replaces the oldest.
const EXCHANGES_MAX: usize = 64;
/// Number of messages that are kept for a joining command that is slow to read them.
const MAIL_KEPT: usize = 64;

/// What the node remembers of codes: as the side that answers, and as the side that joins.
pub struct Codes {
    /// The exchanges that this node answers, the oldest first.
    exchanges: Vec<(ExchangeId, AnsweredExchange)>,
    /// Passes messages to the commands that join.
    pub mail: broadcast::Sender<Mail>,
    /// Notes on guesses at a code that have just come, until they are on disk.
    pub(crate) unsaved_notes: BTreeMap<InviteId, SeatNote>,
    /// Seats (the places of a code, one for each person) by which two people were let in, and that the user was told about.
    pub reported_doubles: BTreeSet<InviteId>,
    /// The invite at which somebody last knocked after it had expired.
    late_invite: Option<InviteId>,
    /// The number of a code that was just found, and its host. Without a host it is open at the central in use.
    located: Option<(u32, Option<CodeHost>)>,
    /// The number of a code for which an account was just made, and the central that the home used before.
    pub(crate) central_before_account: Option<(u32, crate::CentralChoice)>,
    /// The code by which another machine becomes a device of this account.
    pub device_approval: Option<DeviceApproval>,
    /// Brings the outcome of `device_approval` to the command that waits for it.
    pub approval_outcome: Option<oneshot::Receiver<ApprovalOutcome>>,
}

impl Default for Codes {
    fn default() -> Self {
        Self {
            exchanges: Vec::new(),
            mail: broadcast::channel(MAIL_KEPT).0,
            unsaved_notes: BTreeMap::new(),
            reported_doubles: BTreeSet::new(),
            late_invite: None,
            located: None,
            central_before_account: None,
            device_approval: None,
            approval_outcome: None,
        }
    }
}

impl Codes {
    /// Notes where a code was found, for the join that follows. `None` means at the central in use.
    pub fn note_located(&mut self, number: u32, host: Option<CodeHost>) {
        self.located = Some((number, host));
    }

    /// Takes what [`Codes::note_located`] was given last.
    pub fn take_located(&mut self) -> (Option<u32>, Option<CodeHost>) {
        let (number, host) = self.located.take().unzip();
        (number, host.flatten())
    }

    /// Opens the code for another machine. Its outcome waits for [`Codes::take_approval_outcome`].
    pub fn begin_approval(&mut self, approval: DeviceApproval, outcome: oneshot::Receiver<ApprovalOutcome>) {
        (self.device_approval, self.approval_outcome) = (Some(approval), Some(outcome));
    }

    /// Only one command can wait for the outcome.
    pub fn take_approval_outcome(&mut self) -> Option<oneshot::Receiver<ApprovalOutcome>> {
        self.approval_outcome.take()
    }

    /// Ends the code for another machine if it has this number. Returns whether it had.
    pub fn end_approval(&mut self, number: u32) -> bool {
        self.device_approval.take_if(|approval| approval.number() == number).is_some()
    }

    /// Notes a knock at an invite that has expired. Returns whether that is news: the central repeats a knock.
    pub(super) fn note_late_knock(&mut self, invite: InviteId) -> bool {
        self.late_invite.replace(invite) != Some(invite)
    }

    pub(super) fn add_exchange(&mut self, id: ExchangeId, exchange: AnsweredExchange) {
        self.take_exchange(&id);
        if self.exchanges.len() >= EXCHANGES_MAX {
            self.exchanges.remove(0);
        }
        self.exchanges.push((id, exchange));
    }

    pub fn take_exchange(&mut self, id: &ExchangeId) -> Option<AnsweredExchange> {
        let index = self.exchanges.iter().position(|(other, _)| other == id)?;
        Some(self.exchanges.remove(index).1)
    }

    /// Whether this node answers in an exchange.
    pub fn is_answering(&self, id: &ExchangeId) -> bool {
        self.exchanges.iter().any(|(other, _)| other == id)
            || self.device_approval.as_ref().is_some_and(|approval| approval.is_answering(id))
    }

    /// Returns `true` if this node has to answer the message. If not, passes it to the commands that join.
    pub(super) fn route_mail(&self, mail: Mail) -> bool {
        let is_answering = self.is_answering(&mail.exchange);
        if !is_answering {
            // Fails only when no command joins.
            let _ = self.mail.send(mail);
        }
        is_answering
    }
}

/// An exchange that this node answers, between its second and its third message.
pub struct AnsweredExchange {
    pub responder: Responder,
    pub invite: Invite,
    /// The place in the invite that this joiner takes.
    pub(super) seat: InviteId,
    /// The device that signed the invite.
    pub inviter: Certificate,
    /// The central's key, as the joiner was told.
    pub(super) central: Digest,
}

/// A message of an exchange, for the command that joins.
#[derive(Debug, Clone)]
pub struct Mail {
    pub exchange: ExchangeId,
    pub body: Vec<u8>,
    pub end: Option<End>,
}
