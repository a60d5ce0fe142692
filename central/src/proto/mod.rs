//! The messages between a client and the central server, as serde types: requests ([`Ask`]), their answers (the types `…Ok`, or
//! a [`Failure`]), and *pushes* ([`Push`]), which the central sends without being asked. docs/internals/protocol.md describes them in §8,
//! those for mailboxes in §11.
//!
//! A request is `{"id":n,"do":…,…}`. Its answer is `{"id":n,"ok":{…}}` or `{"id":n,"error":{…}}`. A push has no id.
//! Binary values are unpadded base64url. Keys that this release does not know are skipped.
//!
//! This file has the envelopes ([`Request`], [`Answer`], [`FromCentral`]) and their JSON. `ask.rs`, `push.rs` and `failure.rs` have
//! what travels in them. The types `…Ok` are in `accounts.rs`, `albums.rs` and `mailboxes.rs`, by topic.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

mod accounts;
mod albums;
mod ask;
mod failure;
mod mailboxes;
mod member_ops;
mod push;
mod values;

pub use accounts::{
    AnnounceOk, DeviceEntry, DevicesOk, EscrowOk, HelloOk, LookupOk, RelayOk, SessionOk, StartOk,
};
pub(crate) use albums::AlbumsPage;
pub use albums::{
    AlbumEntry, AlbumList, AlbumPeersOk, AlbumPutOk, AlbumsOk, Genesis, Member, PeerEntry, Role,
};
pub use ask::Ask;
pub(crate) use failure::NO_HINT;
pub use failure::{Code, Failure, SIMILAR_NAME_HINT};
pub use mailboxes::{
    End, KnockOk, MailboxEntry, MailboxKind, MailboxLookOk, MailboxOpenOk, MailboxState, MailboxesOk, Places,
    SealedBox, is_one_person, one_person,
};
pub use member_ops::MemberOpsSummary;
pub(crate) use member_ops::{MemberOpsPage, MemberOpsPutOk, count_fitting};
pub use push::Push;
pub use values::{Bytes, ExchangeId, Nonce, Ticket};

/// Version of this protocol.
pub const VERSION: u64 = 1;

/// One request, with its id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    /// Chosen by the client. The answer repeats it.
    pub id: u64,
    /// What is asked.
    #[serde(flatten)]
    pub ask: Ask,
}

/// An answer as it travels: exactly one of `ok` and `error`.
#[derive(Debug, Serialize, Deserialize)]
pub struct Answer {
    /// The request's id.
    pub id: u64,
    /// The result, if the request succeeded.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ok: Option<Box<RawValue>>,
    /// Why the request was refused, if it was.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub error: Option<Failure>,
}

/// What a client receives.
#[derive(Debug)]
pub enum FromCentral {
    /// The answer to a request.
    Answer(Answer),
    /// A push. `None` for a kind of push that only later releases know.
    Push(Option<Push>),
}

/// The bytes are not a message of this protocol.
#[derive(Debug, thiserror::Error)]
#[error("not a message of protocol version 1: {0}")]
pub struct ProtoError(String);

impl From<serde_json::Error> for ProtoError {
    fn from(error: serde_json::Error) -> Self {
        Self(error.to_string())
    }
}

impl Request {
    /// As JSON.
    pub fn encode(&self) -> Vec<u8> {
        to_json(self)
    }

    /// From JSON. The error has the request's id if at least that can be read, so that the refusal can name it.
    pub fn decode(bytes: &[u8]) -> Result<Self, (Option<u64>, ProtoError)> {
        #[derive(Deserialize)]
        struct Head {
            id: u64,
        }
        serde_json::from_slice(bytes).map_err(|error| {
            let id = serde_json::from_slice::<Head>(bytes).ok().map(|head| head.id);
            (id, error.into())
        })
    }
}

impl Answer {
    /// The answer to request `id`.
    pub fn new<T: Serialize>(id: u64, result: Result<T, Failure>) -> Self {
        match result {
            Ok(value) => Self {
                id,
                ok: Some(serde_json::value::to_raw_value(&value).expect("our types always serialise")),
                error: None,
            },
            Err(failure) => Self { id, ok: None, error: Some(failure) },
        }
    }

    /// As JSON.
    pub fn encode(&self) -> Vec<u8> {
        to_json(self)
    }

    /// The content of `ok`, as the type that belongs to the request, or the refusal.
    pub fn into_result<T: DeserializeOwned>(self) -> Result<Result<T, Failure>, ProtoError> {
        match (self.ok, self.error) {
            (Some(ok), None) => Ok(Ok(serde_json::from_str(ok.get())?)),
            (None, Some(failure)) => Ok(Err(failure)),
            _ => Err(ProtoError("an answer has either `ok` or `error`".to_owned())),
        }
    }
}

impl FromCentral {
    /// From JSON.
    pub fn decode(bytes: &[u8]) -> Result<Self, ProtoError> {
        #[derive(Deserialize)]
        struct Head {
            push: Option<String>,
        }
        match serde_json::from_slice::<Head>(bytes)?.push.as_deref() {
            Some("album" | "peer" | "knock" | "mail" | "mailbox" | "relay") => {
                Ok(Self::Push(Some(serde_json::from_slice(bytes)?)))
            }
            Some(_) => Ok(Self::Push(None)),
            None => Ok(Self::Answer(serde_json::from_slice(bytes)?)),
        }
    }
}

pub(crate) fn to_json<T: Serialize>(value: &T) -> Vec<u8> {
    serde_json::to_vec(value).expect("our types always serialise")
}
