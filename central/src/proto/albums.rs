//! What clients and the central server tell each other about albums, so that members find each other's devices.
//!
//! The central never sees an album's content. It keeps a signed *list* of each album's members ([`AlbumList`]), and the addresses
//! that their devices announce. Each type `…Ok` is what an answer has under the key `ok`; `ask.rs` has the requests.

use std::collections::BTreeMap;

use crdt::id::{AlbumId, Signature, UserId};
use crdt::keys::{Certificate, Revocation};
use serde::{Deserialize, Serialize};

use super::MemberOpsSummary;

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
    /// [`VERSION`](super::VERSION).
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

/// The whole `ok` of `albums`: a page of lists, the revocations of the users whom these name, and a summary for each of these albums
/// that has ops about members here.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct AlbumsPage {
    #[serde(flatten)]
    pub(crate) lists: AlbumsOk,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) revocations: Vec<Revocation>,
    /// It is sent even if it is empty: by this key a client of 0.1.3 knows that the central keeps such ops.
    #[serde(default)]
    pub(crate) member_ops: BTreeMap<AlbumId, MemberOpsSummary>,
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
