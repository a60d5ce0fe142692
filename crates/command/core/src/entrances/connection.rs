//! What the record keeps of a *connection*: a phone's app or a file manager that comes in by WebDAV. Its files are in a folder of
//! their own (the crate `dav`).

use std::net::SocketAddr;

use super::{Entrance, Feed, PortKind, Record};
use crate::prelude::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ConnectionKind {
    /// An app that uploads photos and videos, with a user name and a password
    Phone,
    /// A file manager on this computer, which shows the albums as folders
    Folder,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Ending {
    ByUser,
    /// Its ledger may lack files that were sent, and a sync client would delete those. It stays listed until the user ends it too.
    LedgerLost,
}

impl ConnectionKind {
    pub fn feed(self) -> Feed {
        match self {
            ConnectionKind::Phone => Feed::Automatic,
            ConnectionKind::Folder => Feed::ByHand,
        }
    }

    pub fn noun(self) -> &'static str {
        match self {
            ConnectionKind::Phone => "phone",
            ConnectionKind::Folder => "folder",
        }
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DavConnection {
    pub id: String,
    pub kind: ConnectionKind,
    /// Of a phone's password, or of the token in a folder's address.
    pub secret_hash: String,
    pub address: SocketAddr,
    /// Whether that is the port behind the proxy of guests.
    pub is_proxied: bool,
    /// Id of the album that gets its files; `None` if it only reads.
    pub album: Option<Hex<AlbumId>>,
    /// Ids of the albums of earlier phones, if `album` has taken their place. What was removed from them stays out.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_albums: Vec<Hex<AlbumId>>,
    /// Id of the user who made it.
    pub maker: Hex<UserId>,
    pub label: Option<String>,
    pub may_see: bool,
    /// Its files wait while anybody else would get them.
    #[serde(default)]
    pub agreement: super::Agreement,
    pub made: u64,
    pub last_seen: Option<u64>,
    /// One that has ended is remembered while its folder has files.
    pub ended: Option<Ending>,
}

impl DavConnection {
    pub fn entrance(&self) -> Entrance {
        let audience = if self.is_proxied { PortKind::Guests } else { PortKind::Connections };
        Entrance { audience, address: self.address }
    }

    /// Each has its own, because a client would take a new connection under an old name for an emptied server.
    pub fn user(&self) -> String {
        format!("phone-{}", self.id)
    }

    pub fn name(&self) -> &str {
        self.label.as_deref().unwrap_or(&self.id)
    }

    /// The server's address, without a slash at its end.
    pub fn url(&self, record: &Record) -> String {
        if self.is_proxied { record.public_url(self.entrance()) } else { self.entrance().origin() }
    }

    pub fn end(&mut self, ending: Ending) {
        self.secret_hash.clear();
        self.ended = self.ended.filter(|before| *before == Ending::ByUser).or(Some(ending));
    }
}
