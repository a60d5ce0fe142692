//! The messages between a client and the central server, as serde types: requests ([`Ask`]), their answers (the types `…Ok`, or
//! a [`Failure`]), and *pushes* ([`Push`]), which the central sends without being asked. docs/protocol.md describes them in §8,
//! those for mailboxes in §11.
//!
//! A request is `{"id":n,"do":…,…}`. Its answer is `{"id":n,"ok":{…}}` or `{"id":n,"error":{…}}`. A push has no id.
//! Binary values are unpadded base64url. Keys that this release does not know are skipped.
//!
//! The messages are about three things:
//!
//! - **Accounts.** An account belongs to a user's *root* key, which signs a certificate for each of their devices. A device
//!   signs the connection's random *nonce* to make the connection its *session*. Passwords travel as messages of OPAQUE, a
//!   protocol by which the central never learns them ([`crate::password`]).
//! - **Finding peers.** Devices announce their addresses, and the central keeps a signed *list* of each album's members.
//! - **Invitations.** A *code* is the number of a *mailbox* and secret words. Whoever has it *knocks* there with a *guess* at
//!   the words, and a device of the inviters answers. *Sealed* bytes are encrypted, so that the central cannot read them.

use crdt::id::{AlbumId, PublicKey, Signature, UserId};
use crdt::keys::{Certificate, Revocation};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;

mod values;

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

/// What a client may ask.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case")]
pub enum Ask {
    /// The first request of each connection. It may be repeated to keep the connection alive; the nonce stays the same.
    Hello {
        /// [`VERSION`].
        v: u64,
    },
    /// First half of creating an account.
    RegisterStart {
        /// The account's name.
        name: String,
        /// OPAQUE registration request.
        request: Bytes,
    },
    /// Second half of creating an account. The connection then is the device's session.
    RegisterFinish {
        /// The same name as in `register-start`.
        name: String,
        /// OPAQUE registration upload.
        upload: Bytes,
        /// The device's certificate, signed by the account's root.
        cert: Certificate,
        /// The device's signature over nonce ‖ device.
        sig: Signature,
    },
    /// First half of logging in with the password.
    LoginStart {
        /// The account's name.
        name: String,
        /// OPAQUE credential request.
        request: Bytes,
    },
    /// Second half of logging in. The connection then is the device's session.
    LoginFinish {
        /// OPAQUE credential finalization.
        finalization: Bytes,
        /// The device's certificate, signed by the account's root.
        cert: Certificate,
        /// The device's signature over nonce ‖ device.
        sig: Signature,
    },
    /// Opens a session by the device key alone, without a password.
    Resume {
        /// The device's certificate, signed by the account's root.
        cert: Certificate,
        /// The device's signature over nonce ‖ device.
        sig: Signature,
        /// If the central has lost its database, and knows neither this name nor the root: the name for a new account.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        name: Option<String>,
    },
    /// Ends the session. The connection stays open.
    Logout,
    /// Asks who has a name.
    Lookup {
        /// The account's name.
        name: String,
    },
    /// Says where this device can be reached. Must be repeated before it expires.
    Announce {
        /// `IP:PORT`, the best first.
        addresses: Vec<String>,
        /// The device's name, which its user chose.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        label: Option<String>,
    },
    /// Sends the list of an album's members.
    AlbumPut {
        /// The list's text, as signed.
        list: String,
        /// The signature of the device that signed it.
        sig: Signature,
        /// The signing device's certificate.
        cert: Certificate,
        /// Proves who owns the album. Needed if the central does not know the album yet.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        genesis: Option<Genesis>,
    },
    /// Asks for the lists that name this session's user.
    Albums {
        /// For the next page: the last album of the page before.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        after: Option<AlbumId>,
    },
    /// Asks for the certificates and addresses of an album's members.
    AlbumPeers {
        /// The album. Its list must name this session's user.
        album: AlbumId,
        /// For the next page: the last device of the page before.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        after: Option<PublicKey>,
    },
    /// Asks for the devices of this session's user.
    Devices,
    /// Revokes a device of this session's user, for good.
    DeviceRevoke {
        /// The revocation, signed by the root.
        revocation: Revocation,
    },
    /// First half of setting a new password by the root key. Needs neither the old password nor a session. The root
    /// must prove itself already here, because the answer would help somebody who guesses passwords.
    PasswordStart {
        /// The account's name.
        name: String,
        /// OPAQUE registration request.
        request: Bytes,
        /// The root's certificate for itself.
        cert: Certificate,
        /// The root's signature over nonce ‖ root.
        sig: Signature,
    },
    /// Second half of setting a new password.
    PasswordFinish {
        /// OPAQUE registration upload.
        upload: Bytes,
    },
    /// Puts the sealed root key of this session's user in escrow, or deletes it there. The central keeps it for a
    /// machine that has nothing but the password.
    EscrowPut {
        /// The key, sealed by the user under the password. If absent, the stored one is deleted.
        #[serde(rename = "box", default, skip_serializing_if = "Option::is_none")]
        sealed: Option<Bytes>,
    },
    /// Asks for the key in escrow, by the password alone. Comes right after `login-start`.
    EscrowOpen {
        /// OPAQUE credential finalization.
        finalization: Bytes,
    },
    /// Opens a mailbox for a code. Through it, somebody who has the code reaches a device that may answer.
    MailboxOpen {
        /// What the code is for.
        kind: MailboxKind,
        /// The album, for [`MailboxKind::Album`]. Its list must call this user owner or curator.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        album: Option<AlbumId>,
        /// The devices that may answer, in the order in which they are asked.
        boxes: Vec<SealedBox>,
        /// How long the code is valid, in milliseconds.
        ttl_ms: u64,
        /// How many people the code is for. Each has one guess.
        #[serde(default = "one_person", skip_serializing_if = "is_one_person")]
        uses: u32,
        /// The number that the mailbox should have, if that is free.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        number: Option<u32>,
    },
    /// Closes a mailbox that this user opened.
    MailboxClose {
        /// Its number.
        number: u32,
    },
    /// Asks for the mailboxes that this user opened.
    Mailboxes,
    /// Asks what the code with this number is for. So a client can find the central that has the code, and the right
    /// way to use it, before it uses the code up. Needs no session.
    MailboxLook {
        /// The code's number.
        number: u32,
    },
    /// Knocks at a mailbox, with the first message of an *exchange*: all messages between whoever knocks and the device
    /// that answers. This uses one of the code's guesses.
    Knock {
        /// The code's number.
        number: u32,
        /// The first message.
        body: Bytes,
    },
    /// Sends a further message of an exchange.
    Mail {
        /// The exchange.
        exchange: ExchangeId,
        /// The message.
        #[serde(deserialize_with = "values::read_mail")]
        body: Bytes,
        /// How the exchange ended, if this is its last message. Only the side that answers says this.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        end: Option<End>,
    },
    /// Asks for a connection through this central to a device that has a session here.
    Relay {
        /// The device.
        device: PublicKey,
    },
}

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

/// What a device needs to answer a knock, sealed so that only this device can read it (docs/protocol.md §11).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedBox {
    /// The device.
    pub device: PublicKey,
    /// The sealed content.
    #[serde(rename = "box")]
    pub sealed: Bytes,
}

/// The first signed change of an album, as the central sees it: only the header, without the content. It says who owns the
/// album, not what is in it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Genesis {
    /// The header's text, as signed.
    pub header: String,
    /// The signature over it.
    pub sig: Signature,
}

/// The text of an album list, signed by a device under [`crdt::keys::Domain::AlbumList`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AlbumList {
    /// [`VERSION`].
    pub v: u64,
    /// The album.
    pub album: AlbumId,
    /// Its name now.
    pub name: String,
    /// Largest lamport (logical time) of the ops, the album's signed changes, from which the list was made. The list
    /// with the highest one wins.
    pub lamport: u64,
    /// All members, the owner included.
    pub members: Vec<Member>,
}

/// One member in an [`AlbumList`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// The member.
    pub user: UserId,
    /// Their name in the album. It is only a label.
    pub name: String,
    /// What they may do.
    pub role: Role,
}

/// A member's role, lowest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Role {
    /// May look at images, rate and chat.
    Viewer,
    /// May also add images.
    Contributor,
    /// May also remove other people's images, change roles, and sign lists.
    Curator,
    /// Made the album.
    Owner,
}

/// `ok` of `hello`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HelloOk {
    /// [`VERSION`].
    pub v: u64,
    /// Name and release of the central's program, for people.
    pub server: String,
    /// Session signatures on this connection must cover this nonce.
    pub nonce: Nonce,
    /// The central's wall clock, in milliseconds since 1970. It only serves to warn people whose clock differs.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now_ms: Option<u64>,
    /// Whether the central is a relay.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub relay: bool,
}

/// `ok` of `register-start` and `login-start`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartOk {
    /// OPAQUE registration or credential response.
    pub response: Bytes,
}

/// `ok` of `register-finish`, `login-finish` and `resume`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SessionOk {
    /// The account's name.
    pub name: String,
}

/// `ok` of `lookup`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LookupOk {
    /// The account's name.
    pub name: String,
    /// Its root key.
    pub root: PublicKey,
    /// The user id of this root.
    pub user: UserId,
}

/// `ok` of `announce`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AnnounceOk {
    /// How long the announcement counts, in milliseconds.
    pub expires_ms: u64,
}

/// `ok` of `album-put`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlbumPutOk {
    /// False if the central has a newer list.
    pub stored: bool,
}

/// `ok` of `albums`: one page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlbumsOk {
    /// The lists, in the order of their album ids.
    pub albums: Vec<AlbumEntry>,
    /// Whether there is another page, after the last album of this one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
}

/// An album list as the central has it. Check it with [`crate::lists::verify`] before use.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlbumEntry {
    /// The album.
    pub album: AlbumId,
    /// Its name in the list.
    pub name: String,
    /// The album's owner.
    pub owner: UserId,
    /// The list's text, as signed.
    pub list: String,
    /// The signature of the device that signed it.
    pub sig: Signature,
    /// The signing device's certificate.
    pub cert: Certificate,
}

/// `ok` of `album-peers`: one page.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlbumPeersOk {
    /// The devices, in the order of their keys.
    pub peers: Vec<PeerEntry>,
    /// Whether there is another page, after the last device of this one.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub more: bool,
}

/// `ok` of `devices`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DevicesOk {
    /// The devices: those in use first, then the revoked ones, each in the order of their keys.
    pub devices: Vec<DeviceEntry>,
    /// Whether a sealed root key is in escrow at the central.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub escrow: bool,
}

/// One device of the session's user, in the answer to `devices`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeviceEntry {
    /// Its certificate, signed by the root.
    pub cert: Certificate,
    /// Its name, as it last announced it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub label: Option<String>,
    /// If it was revoked: the root's signature of the revocation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revoked: Option<Signature>,
    /// Milliseconds since it last announced itself. Absent if it cannot be reached.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_ms: Option<u64>,
    /// Where it can be reached. Empty if it cannot.
    pub addresses: Vec<String>,
}

/// `ok` of `escrow-open`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EscrowOk {
    /// The sealed key, as it was put there.
    #[serde(rename = "box")]
    pub sealed: Bytes,
}

/// One device of an album's member, in the answer to `album-peers`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerEntry {
    /// The account's name.
    pub name: String,
    /// The member.
    pub user: UserId,
    /// The device's certificate.
    pub cert: Certificate,
    /// Where it can be reached. Empty if it cannot.
    pub addresses: Vec<String>,
    /// Milliseconds since it last announced itself. Absent if it cannot be reached.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub seen_ms: Option<u64>,
}

/// `ok` of `mailbox-open`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MailboxOpenOk {
    /// The mailbox's number, which is the first part of the code.
    pub number: u32,
    /// How many people the code is for. Old centrals do not know codes for several people, and always make them for
    /// one.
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

/// `ok` of `relay`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RelayOk {
    /// The ticket that the new connection must show.
    pub ticket: Ticket,
}

/// A message that the central sends without being asked. Pushes are only hints: everything in them can be asked for
/// too.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "push", rename_all = "kebab-case")]
pub enum Push {
    /// An album's list now names this user, or no longer does.
    Album {
        /// The album.
        album: AlbumId,
        /// Its name in the list.
        name: String,
        /// Name of the account whose device signed the list.
        by: String,
        /// Whether the user is no longer in the list.
        #[serde(default, skip_serializing_if = "std::ops::Not::not")]
        removed: bool,
    },
    /// A device of an album's member can now be reached.
    Peer {
        /// The album.
        album: AlbumId,
        /// The device's certificate.
        cert: Certificate,
        /// Where it can be reached.
        addresses: Vec<String>,
    },
    /// Somebody knocked at a mailbox that this device may answer for.
    Knock {
        /// The exchange. The answer must name it.
        exchange: ExchangeId,
        /// The mailbox.
        number: u32,
        /// What it is for.
        kind: MailboxKind,
        /// The album, if it is for one.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        album: Option<AlbumId>,
        /// The box for this device.
        #[serde(rename = "box")]
        sealed: Bytes,
        /// The first message.
        body: Bytes,
    },
    /// A message of an exchange.
    Mail {
        /// The exchange.
        exchange: ExchangeId,
        /// The message.
        #[serde(deserialize_with = "values::read_mail")]
        body: Bytes,
        /// How the exchange ended, if this is its last message.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        end: Option<End>,
    },
    /// Another device asks for a connection through this central.
    Relay {
        /// The certificate of that device.
        cert: Certificate,
        /// The ticket that the connection must show.
        ticket: Ticket,
    },
    /// A mailbox that this user opened may have a new state.
    Mailbox {
        /// Its number.
        number: u32,
        /// Its state now.
        state: MailboxState,
    },
}

/// The hint of a [`Failure`] if nobody can do anything about it.
pub const NO_HINT: &str = "";

/// Why a request was refused, as a code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Code {
    /// The client has not proved who it is.
    Auth,
    /// There is nothing with that name or id, or the user may not see it.
    NotFound,
    /// The user may not do this.
    Denied,
    /// This device was revoked by its user's root key.
    Revoked,
    /// Something with that name or id exists already.
    Exists,
    /// The request is wrong.
    Usage,
    /// Try again later: see `retry_after_ms`.
    Busy,
    /// The central itself failed, or sent a code that only later releases know.
    #[serde(other)]
    Internal,
}

/// Why a request was refused, and what to do about it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[error("{message}")]
pub struct Failure {
    /// The reason as a code.
    pub code: Code,
    /// What and why, for people.
    pub message: String,
    /// What to do next, for people.
    #[serde(default)]
    pub hint: String,
    /// How long to wait before trying again, in milliseconds, if trying again can help.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub retry_after_ms: Option<u64>,
    /// For [`Code::Revoked`]: the revocation, signed by the root. It is the proof, because a central cannot revoke a
    /// device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub revocation: Option<Box<Revocation>>,
}

impl Failure {
    /// A refusal without a time to wait.
    pub fn new(code: Code, message: impl Into<String>, hint: impl Into<String>) -> Self {
        Self { code, message: message.into(), hint: hint.into(), retry_after_ms: None, revocation: None }
    }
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

impl Push {
    /// As JSON.
    pub fn encode(&self) -> Vec<u8> {
        to_json(self)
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

fn one_person() -> u32 {
    1
}

#[allow(clippy::trivially_copy_pass_by_ref, reason = "serde passes references")]
fn is_one_person(uses: &u32) -> bool {
    *uses == 1
}

fn to_json<T: Serialize>(value: &T) -> Vec<u8> {
    serde_json::to_vec(value).expect("our types always serialise")
}
