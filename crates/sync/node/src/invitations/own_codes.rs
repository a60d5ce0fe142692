//! The invitation codes that this node made, such as `7-carpet-monkey-lamp`. They are stored in its database, so that the user
//! is told once how each one ended, even if the program did not run at that time.
//!
//! The command `invite` calls [`store()`]. At the central server each code has a *mailbox*, whose state says whether the code is
//! open, was used, or was *burnt* by a wrong guess. [`update_states`] asks for these states regularly. A guest from across the
//! internet bypasses the central, so `note_exchange_end` notes that result instead. News are told only while somebody
//! watches.

use crate::space::{IfUnreadable, Space};
use central::Client;
use central::proto::{MailboxEntry, MailboxKind, MailboxState};
use crdt::fact::Role;
use crdt::id::{AlbumId, InviteId, UserId};
use serde::{Deserialize, Serialize};

use super::invite::Invite;
use super::invite_words::SpokenCode;
use super::seats;
use crate::news;
use crate::run::{Handle, Node, clock_ms};
use messages::{Failure, News};

/// The part of the home's database that holds the codes.
pub(crate) const CODES: Space<InviteId, OwnCode> = Space::json("invites", IfUnreadable::Absent);
/// How long codes stay listed after they expire, in milliseconds: as long as the central lists them.
const LISTED_MS: u64 = central::limits::MAILBOX_REST_MS;

/// A code for an album that this home made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnCode {
    pub number: u32,
    /// The id of its invite.
    pub id: InviteId,
    pub album: AlbumId,
    pub role: Role,
    pub words: String,
    /// When it expires, in milliseconds since 1970.
    pub until: u64,
    /// The last state that the central reported.
    pub state: MailboxState,
    /// Whether the user was told how the code ended.
    #[serde(rename = "told")]
    pub is_end_reported: bool,
    /// How many people it is for.
    #[serde(default = "central::proto::one_person")]
    pub uses: u32,
    /// The users who joined by a code for several people, and about whom this home's user was told.
    #[serde(default, rename = "met")]
    pub reported_users: Vec<UserId>,
    /// How many wrong guesses at a code for several people the user was told about.
    #[serde(default, rename = "burnt")]
    pub reported_wrong_guesses: u32,
    /// Whether no central has the code, so that only this device answers it.
    #[serde(default, rename = "direct")]
    pub is_direct: bool,
    /// The member to whom the code gives their albums back. Such a code has neither an album nor a role.
    #[serde(default, rename = "back", skip_serializing_if = "Option::is_none")]
    pub returning_member: Option<UserId>,
}

impl OwnCode {
    pub fn code(&self) -> SpokenCode {
        SpokenCode::new(self.number, &self.words)
    }

    /// What a device needs to answer for it.
    pub fn invite(&self) -> Invite {
        Invite::new(self.id, (self.album, self.role), self.words.clone(), self.until).for_people(self.uses)
    }

    /// Whether somebody can join with it now.
    pub fn is_open(&self) -> bool {
        matches!(self.state_now(), MailboxState::Open | MailboxState::Taken)
    }

    pub fn state_now(&self) -> MailboxState {
        match self.state {
            MailboxState::Open | MailboxState::Taken if clock_ms() >= self.until => MailboxState::Expired,
            state => state,
        }
    }
}

/// Stores a code, durably.
pub async fn store(handle: &Handle, code: &OwnCode) -> Result<(), Failure> {
    handle.commit(CODES.put(&code.id, code)).await
}

/// All codes, in the order of their expiry. Those that are no longer listed are deleted.
pub fn all(node: &Node) -> Vec<OwnCode> {
    let mut codes = Vec::new();
    for (id, code) in CODES.scan(node.db(), &()) {
        if clock_ms() < code.until.saturating_add(LISTED_MS) {
            codes.push(code);
        } else {
            node.queue(CODES.delete(&id));
        }
    }
    codes.sort_by_key(|code| (code.until, code.number));
    codes
}

/// Asks the central for the states of the codes, and tells the user what is new.
pub async fn update_states(handle: &Handle, client: &Client) -> Result<Vec<OwnCode>, Failure> {
    let codes = handle.with(|node| all(node)).await?;
    if codes.iter().all(|code| code.is_end_reported || code.is_direct) {
        return Ok(codes);
    }
    let mailboxes = client.mailboxes().await.map_err(crate::discovery::central::client_failure)?;
    let update = move |node: &mut Node| {
        for code in codes {
            let mailbox = mailboxes
                .iter()
                .find(|mailbox| mailbox.number == code.number && mailbox.kind == MailboxKind::Album)
                .filter(|mailbox| mailbox.album == Some(code.album));
            if let Some(mailbox) = mailbox {
                update_state(node, code, mailbox);
            }
        }
        all(node)
    };
    handle.with(update).await
}

/// Notes what the central says of a code, and tells the user what is new.
fn update_state(node: &Node, mut code: OwnCode, mailbox: &MailboxEntry) {
    let former_code = code.clone();
    let state = newest_state(code.state, mailbox.state);
    if !code.is_end_reported {
        code.is_end_reported = match code.uses {
            1 => report_end(node, &code, state),
            _ => seats::report_joined(node, &mut code, mailbox),
        };
    }
    code.state = state;
    if code != former_code {
        node.queue(CODES.put(&code.id, &code));
    }
}

/// The state of a code that had the state `noted` here, if the central reports another one. A code that ended across the
/// internet stays ended, also if the central could not be told to close it.
fn newest_state(noted: MailboxState, reported: MailboxState) -> MailboxState {
    let has_ended = |state: MailboxState| matches!(state, MailboxState::Used | MailboxState::Burnt);
    if has_ended(noted) && !has_ended(reported) { noted } else { reported }
}

/// Notes the end of an exchange across the internet, which the central does not know about. If the code has no place left
/// for another person, it ends, and the central is told to close it.
pub(crate) async fn note_exchange_end(handle: &Handle, code: &OwnCode, state: MailboxState) {
    let (mut code, number) = (code.clone(), code.number);
    let note_end = move |node: &mut Node| {
        if code.uses > 1 {
            let free_seats = seats::count_free(node, &code.id, code.uses);
            if state == MailboxState::Burnt {
                let album = node.engine.album(&code.album).map(|album| album.name().to_owned());
                news::report(node, album, News::CodeBurnt { number: code.number, left: free_seats });
            }
            if free_seats > 0 {
                return None;
            }
        }
        code.state = state;
        // For a code for several people, the user is told about each joiner by `seats::report_joined`.
        code.is_end_reported = code.uses == 1 && report_end(node, &code, state);
        node.queue(CODES.put(&code.id, &code));
        node.central.client.clone().filter(|_| !code.is_direct)
    };
    if let Ok(Some(client)) = handle.with(note_end).await {
        let _ = client.mailbox_close(number).await;
    }
}

/// Tells the user how a code for one person ended, if somebody watches and the result is complete. Returns whether
/// nothing is left to tell.
fn report_end(node: &Node, code: &OwnCode, state: MailboxState) -> bool {
    let album = node.engine.album(&code.album);
    let album_name = album.map(|album| album.name().to_owned());
    let news = match state {
        MailboxState::Open | MailboxState::Taken => return false,
        MailboxState::Closed | MailboxState::Expired => return true,
        // The member's new device shows as online.
        MailboxState::Used if code.returning_member.is_some() => return true,
        MailboxState::Used => {
            // The new membership comes from the device that answered, perhaps a moment later.
            let Some(user) = album.and_then(|album| album.invited(&code.id).into_iter().next()) else {
                return false;
            };
            News::CodeUsed { number: code.number, user: node.name_of(&user) }
        }
        MailboxState::Burnt => News::CodeBurnt { number: code.number, left: 0 },
    };
    if !node.handle.has_watchers() {
        return false;
    }
    news::report(node, album_name, news);
    true
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_code_that_ended_across_the_internet_does_not_open_again() {
        use MailboxState::{Burnt, Closed, Open, Taken, Used};
        for reported in [Open, Taken, Closed] {
            assert_eq!(newest_state(Used, reported), Used);
        }
        assert_eq!((newest_state(Open, Taken), newest_state(Taken, Open)), (Taken, Open));
        assert_eq!(newest_state(Burnt, Used), Used);
    }
}
