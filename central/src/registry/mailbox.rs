//! The stored data of one invitation code at the central server, and the state that follows from it. `mailboxes.rs` keeps these
//! rows.
//!
//! A code is the number of a *mailbox* and secret words. Whoever has it *knocks* at the mailbox with a *guess* at the words,
//! and a device of the inviters answers. Their conversation, an *exchange*, ends as *used* if the guesser got in, else as
//! *burnt*.
//!
//! ```text
//! Open --all guesses made--> Taken --all exchanges ended--> Used (somebody got in) or Burnt (nobody did)
//! Open or Taken --> Closed (by its opener) or Expired
//! ```

use crdt::id::{AlbumId, PublicKey, UserId};

use super::Result;
use crate::limits::MAILBOX_USES_MAX;
use crate::proto::{End, Failure, MailboxKind, MailboxState, Places, SealedBox};

/// One mailbox as stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MailboxRow {
    /// Its number.
    pub number: u32,
    /// The user who opened it.
    pub opener: UserId,
    /// What it is for.
    pub kind: MailboxKind,
    /// The album, if it is for one.
    pub album: Option<AlbumId>,
    /// The devices that may answer, each with its *box*: what it needs for that, encrypted for it alone.
    pub boxes: Vec<SealedBox>,
    /// When it expires, in milliseconds since 1970.
    pub until_ms: u64,
    /// How many people it is for. Each has one guess.
    pub uses: u32,
    /// The guesses so far, in the order in which they came.
    pub guesses: Vec<Guess>,
    /// Whether its opener closed it.
    pub closed: bool,
}

/// One guess at a code, made by the first message of somebody who knocked. It counts for good.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Guess {
    /// Who made it, and by which message.
    pub by: Taken,
    /// Whether it was answered. By the answer, the one who knocked learns whether the words were right.
    pub answered: bool,
    /// How its exchange ended. `None` while it has not.
    pub end: Option<End>,
}

/// Who made a guess. The same device may knock again with the same message, which is the same guess.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Taken {
    /// The device that knocked. `None` if it had no session.
    pub device: Option<PublicKey>,
    /// BLAKE3 hash of its message.
    pub body: [u8; 32],
}

/// Names one guess at one mailbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct GuessId {
    /// The mailbox.
    pub number: u32,
    /// The guess's number, from 0, in the order in which they came.
    pub nth: usize,
}

impl Guess {
    /// A guess that nobody has answered yet.
    pub fn new(by: Taken) -> Self {
        Self { by, answered: false, end: None }
    }
}

impl MailboxRow {
    /// Sets the number of people that the mailbox is for.
    pub fn for_people(&mut self, uses: u32) -> Result<()> {
        let uses_max = if self.kind == MailboxKind::Album { MAILBOX_USES_MAX } else { 1 };
        if uses == 0 || uses > uses_max {
            let message = format!("such a code is for 1 to {uses_max} people");
            return Err(Failure::usage(message));
        }
        self.uses = uses;
        Ok(())
    }

    /// Its state at a time, in milliseconds since 1970.
    pub(super) fn state_at(&self, unix_ms: u64) -> MailboxState {
        match self.state() {
            MailboxState::Open | MailboxState::Taken if unix_ms >= self.until_ms => MailboxState::Expired,
            state => state,
        }
    }

    /// Its state, without regard to its expiry.
    pub(super) fn state(&self) -> MailboxState {
        let mut ends = self.guesses.iter().map(|guess| guess.end);
        if self.closed {
            MailboxState::Closed
        } else if self.has_guesses_left() {
            MailboxState::Open
        } else if ends.clone().any(|end| end.is_none()) {
            MailboxState::Taken
        } else if ends.any(|end| end == Some(End::Used)) {
            MailboxState::Used
        } else {
            MailboxState::Burnt
        }
    }

    /// Whether it has neither ended nor expired.
    pub(super) fn is_live(&self, unix_ms: u64) -> bool {
        matches!(self.state_at(unix_ms), MailboxState::Open | MailboxState::Taken)
    }

    /// Whether somebody else may still knock.
    pub(super) fn has_guesses_left(&self) -> bool {
        self.guesses.len() < self.uses as usize
    }

    /// What became of its guesses, if it is for several people.
    pub(super) fn places(&self) -> Option<Places> {
        let count = |end| self.guesses.iter().filter(|guess| guess.end == Some(end)).count() as u32;
        (self.uses > 1).then(|| Places { of: self.uses, used: count(End::Used), burnt: count(End::Burnt) })
    }

    /// Length of its boxes, in bytes.
    pub(super) fn boxes_bytes(&self) -> usize {
        self.boxes.iter().map(|sealed| sealed.sealed.0.len()).sum()
    }
}
