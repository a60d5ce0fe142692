//! What clients and the central server tell each other about invitation codes (docs/internals/protocol.md §11).
//!
//! A *code* is the number of a *mailbox* at the central, and secret words. Whoever has it *knocks* there with a *guess* at the
//! words, and a device of the inviters answers. Their messages are an *exchange*. A code allows one guess for each person that it
//! is for. Each type `…Ok` is what an answer has under the key `ok`; `ask.rs` has the requests.

use crdt::id::{AlbumId, PublicKey};
use serde::{Deserialize, Serialize};

use super::{Bytes, ExchangeId};

/// What a code is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailboxKind {
    /// A person joins an album. They need a session to knock.
    Album,
    /// A machine joins an account. It has no session yet when it knocks.
    Device,
}

/// How an exchange ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum End {
    /// Whoever knocked got in.
    Used,
    /// Nobody got in: the words were wrong, the request was refused, or it took too long.
    Burnt,
}

/// The state of a mailbox.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum MailboxState {
    /// There are guesses left, so somebody else may knock.
    Open,
    /// All guesses are taken, and at least one exchange has not ended.
    Taken,
    /// All exchanges have ended, and at least one person got in.
    Used,
    /// All exchanges have ended, and nobody got in.
    Burnt,
    /// The user who opened it closed it.
    Closed,
    /// Its time is over.
    Expired,
}

/// What a device needs to answer a knock, sealed so that only this device can read it (docs/internals/protocol.md §11).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedBox {
    /// The device.
    pub device: PublicKey,
    /// The sealed content.
    #[serde(rename = "box")]
    pub sealed: Bytes,
}

/// `ok` of `mailbox-open`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailboxOpenOk {
    /// The mailbox's number, which is the first part of the code.
    pub number: u32,
    /// How many people the code is for.
    #[serde(default = "one_person", skip_serializing_if = "is_one_person")]
    pub uses: u32,
}

/// `ok` of `mailboxes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailboxesOk {
    /// The mailboxes, in the order of their numbers.
    pub mailboxes: Vec<MailboxEntry>,
}

/// A mailbox as its opener sees it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailboxEntry {
    /// Its number.
    pub number: u32,
    /// What it is for.
    pub kind: MailboxKind,
    /// The album, if it is for one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub album: Option<AlbumId>,
    /// Its state.
    pub state: MailboxState,
    /// Milliseconds until it expires.
    pub left_ms: u64,
    /// If it is for several people: what became of its guesses.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub places: Option<Places>,
}

/// What became of the places in a mailbox for several people. Each guess takes a place.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Places {
    /// How many people it is for.
    pub of: u32,
    /// How many people got in.
    pub used: u32,
    /// How many places were lost: see [`End::Burnt`].
    pub burnt: u32,
}

/// `ok` of `mailbox-look`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailboxLookOk {
    /// What the code is for.
    pub kind: MailboxKind,
}

/// `ok` of `knock`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnockOk {
    /// The exchange. Its further messages must name it.
    pub exchange: ExchangeId,
    /// What the code is for.
    pub kind: MailboxKind,
    /// How many of the devices that may answer are online.
    pub online: u32,
}

/// The default of `uses`, which is left out of the JSON.
pub fn one_person() -> u32 {
    1
}

/// Whether `uses` has its default.
#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
pub fn is_one_person(uses: &u32) -> bool {
    *uses == 1
}
