//! What the command `doctor` has observed about this machine, the central server and the other members. The command fills in
//! [`Facts`], and `diagnose` draws the conclusions. This file has data only.
//!
//! The *central* is the server that has the accounts and tells members each other's addresses. A *link* is a connection with
//! a member's device, and to *dial* is to try to open one. The *home* is the folder in which this node runs. A *code* is a
//! number and some words that let a guest into an album; it is *open* while it can still be used.

use std::collections::BTreeMap;
use std::net::SocketAddr;

use net::DialError;

use super::InternetCheck;
use crate::common::too_old::TooOldComputer;
use crate::firewall::Firewall;

/// What `doctor` has found out.
#[derive(Debug, Default)]
pub struct Facts {
    pub account: AccountState,
    /// `None` if the system does not say.
    pub disk: Option<DiskSpace>,
    /// Whether other users of the machine can read the home, although it was closed to them at the start.
    pub is_home_open: bool,
    /// The file system of the home, such as `nfs4`, unless it is known to be on a disk of this computer.
    pub network_disk: Option<String>,
    /// How many files this process may have open.
    pub open_files_max: Option<u64>,
    pub films: super::FilmCheck,
    /// The address on which this node accepts connections.
    pub listen_address: Option<SocketAddr>,
    /// The addresses that others are given for this node, each with the result of dialling it from this machine.
    pub own_addresses: Vec<(SocketAddr, Result<(), DialError>)>,
    pub central: CentralCheck,
    /// Other addresses at which this same device is, according to the central: there, a copy of this home is running.
    pub copy_addresses: Vec<String>,
    /// How many lists and addresses from the central had no valid signature.
    pub unsigned_count: u64,
    pub members: Vec<Member>,
    /// The computers, also of this user, that were refused before `doctor` began.
    pub too_old: Vec<TooOldComputer>,
    pub missing_albums: Vec<MissingAlbum>,
    /// Whether people with a valid code can connect; `None` if no code is open, or if the central is on another machine.
    pub guest_check: Option<GuestCheck>,
    /// `None` if relays were not checked.
    pub relays: Option<RelayCheck>,
    /// What a home without an account hears in the local network; `None` if it does not listen.
    pub local_centrals: Option<LocalCentrals>,
    pub internet: InternetCheck,
    /// Whether the system asks the user before a program may use the local network, and no link there shows that this one may.
    pub may_lack_lan_permission: bool,
}

#[derive(Debug, Default)]
pub enum AccountState {
    #[default]
    NoAccount,
    /// With the account's name.
    LoggedOut(String),
    /// With the account's name.
    LoggedIn(String),
}

#[derive(Debug)]
pub struct DiskSpace {
    /// Free bytes on the home's disk.
    pub free_bytes: u64,
    /// Bytes of images that are still to be downloaded.
    pub wanted_bytes: u64,
}

#[derive(Debug, Clone, Default)]
pub enum CentralCheck {
    #[default]
    NotAsked,
    Connected {
        address: String,
        /// The server's program and release.
        server: String,
        /// How far the central's clock is ahead of this machine's, in milliseconds.
        ahead_ms: Option<i64>,
        /// Why the central does not let this device log in; `None` if it does.
        session_error: Option<String>,
        /// Who has the name of this home's account there.
        name_owner: NameOwner,
    },
    /// Nobody answers.
    Unreachable { address: String, why: String },
    /// The central has another key than before.
    KeyChanged { address: String },
    /// The central's program is refused. `server` is its name and version.
    TooOld { address: String, server: String },
    /// The central's messages are not understood.
    NotUnderstood { address: String, why: String },
}

/// Who has the name of this home's account at the central.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum NameOwner {
    /// This user, as far as is known.
    #[default]
    ThisUser,
    SomebodyElse,
    Nobody,
}

/// Another member of this user's albums.
#[derive(Debug)]
pub struct Member {
    pub name: String,
    pub contact: Contact,
    /// When there was last a link, in milliseconds since 1970.
    pub last_linked_ms: Option<u64>,
    /// Whether the central has an address of the member now; `None` if it was not asked.
    pub has_address_at_central: Option<bool>,
    /// How many messages of the member's devices were refused, by kind of refusal.
    pub refusals: BTreeMap<String, u64>,
}

/// Whether this node is linked with a member, and if not, why.
#[derive(Debug)]
pub enum Contact {
    Linked,
    /// This node blocks the member, or all of their devices.
    Blocked,
    /// No device of the member is known.
    NoDevice,
    /// A device is known, but no address.
    NoAddress,
    /// No address led to the member. Each that was tried has its error.
    ///
    /// An empty list means that none was tried, because `doctor` tries only a limited number for all members together. The
    /// diagnosis then says nothing of the member.
    DialsFailed(Vec<(SocketAddr, DialError)>),
}

/// An album that this user has joined, but of which no data has arrived.
#[derive(Debug)]
pub struct MissingAlbum {
    pub album: String,
    /// Members who may have it.
    pub members: Vec<Member>,
}

/// Whether a guest can connect to this machine: somebody on another machine who was given a code.
#[derive(Debug)]
pub struct GuestCheck {
    /// The code's number.
    pub code: u32,
    /// Why nobody in the local network can connect, if so.
    pub closed_because: Option<String>,
    /// Whether this machine is in a network.
    pub has_network: bool,
    /// The firewall of this machine, unless somebody has already come through it.
    pub firewall: Option<Firewall>,
    /// The TCP ports that have to be open.
    pub ports: Vec<u16>,
}

/// The relays, through which this node reaches members who cannot be reached directly.
#[derive(Debug, Default)]
pub struct RelayCheck {
    pub in_use: Vec<String>,
    /// The further centrals that the settings name and that cannot be used now: each one's address, and the reason.
    pub unavailable: Vec<(String, String)>,
}

/// The centrals that announce themselves in the local network.
#[derive(Debug, Default)]
pub struct LocalCentrals {
    pub answering: Vec<SocketAddr>,
    /// Those that accept no connection.
    pub silent: Vec<SocketAddr>,
}
