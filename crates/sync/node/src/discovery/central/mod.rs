//! The node's side of the *central*, a small server that has the accounts and tells members each other's addresses. Albums
//! work without it.
//!
//! One task ([`run`]) keeps the connection. This file has what that task shares with the rest of the node ([`CentralState`]).
//! Its work is in these modules, in the order in which it happens:
//!
//! * `reconnecting`: connects again after each loss; `connecting` opens one connection and checks the server's key
//! * `session`: logs in, and keeps the central and the node up to date with each other through the next five
//! * `own_devices`: the user's other devices
//! * `album_updates`: for which albums the next three are due
//! * `member_ops`: the signed ops about members
//! * `album_lists`: who gets an album's addresses; `list_to_send` decides what this device says about that
//! * `member_devices`: where the members are
//!
//! `uninvited` keeps the removals that the central reports, and `for_commands` lends the connection to commands. `machine`
//! names the machine on which the central runs. `joining` knows when a new membership is no news. `trouble` tells `status`
//! and `doctor` what is wrong.

mod album_lists;
mod album_updates;
pub(crate) mod connecting;
mod for_commands;
mod joining;
pub(crate) mod list_to_send;
mod machine;
mod member_devices;
mod member_ops;
mod own_devices;
mod reconnecting;
mod session;
mod trouble;
pub(crate) mod uninvited;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use central::Client;
use central::client::Fingerprint;
use crdt::id::{AlbumId, PublicKey};
use crdt::keys::{Certificate, KeyPair};
use tokio::sync::{Notify, watch};

use crate::CentralChoice;
use crate::discovery::more_centrals::{MoreCentrals, NamedRelays};
use crate::discovery::relays::Relays;
use crate::health::diagnose::{CentralCheck, NameOwner};
use crate::run::Node;

pub use crate::common::ListedAlbum;
#[cfg(test)]
pub(crate) use album_lists::sign_list;
pub use album_lists::{announce_members, fetch_listed_albums};
pub(crate) use album_updates::AlbumUpdates;
pub(crate) use connecting::connect;
pub use connecting::{pin_key, pinned_key};
pub use for_commands::{client_failure, wait_for_client};
pub use joining::{JoinUnderWay, Joins};
pub(crate) use list_to_send::UNANNOUNCED;
pub use machine::way_home_hint;
pub use machine::{central_machine, machine_off_message};
pub(crate) use member_devices::has_arrived;
pub use member_devices::{find_members, learn_members, members_of};
pub use own_devices::compare_devices;
pub use reconnecting::run;
pub(crate) use reconnecting::{RECONNECT_WAIT_MAX, RECONNECT_WAIT_MIN};
pub(crate) use session::{UPDATE_INTERVAL, announce_address, handle_push};
pub use trouble::{ask_name_owner, check_of_error};

/// What the node knows of its central, shared between the loop and the task that connects.
#[derive(Clone, Default)]
pub struct CentralState {
    /// The connection, while there is one.
    pub client: Option<Client>,
    /// The address of the central, or its last one.
    pub address: Option<String>,
    /// The central's key.
    pub key: Option<Fingerprint>,
    /// The connected centrals that are *relays*: they pass data on between devices that cannot reach each other.
    pub relays: Arc<Relays>,
    /// Whether each further central, which the settings name besides this one, is in use.
    pub more_centrals: MoreCentrals,
    /// The relays that members' devices have named.
    pub named_relays: watch::Sender<NamedRelays>,
    /// By address, the connections with a session at further centrals and at relays that members have named. One that is
    /// lost stays until there is a new one.
    pub more_sessions: BTreeMap<String, Client>,
    /// Albums that this user may enter, from lists at the central whose signatures are valid.
    pub listed_albums: Vec<ListedAlbum>,
    lists: list_to_send::MemberLists,
    /// What linked devices have listed in its place.
    pub(crate) offered_albums: crate::account::returning::offered::OfferedAlbums,
    /// The joins of this user that are under way.
    pub joins: Joins,
    /// Why the last attempt to connect failed.
    pub connect_error: Option<String>,
    /// What that failure says about the central.
    failed_check: CentralCheck,
    /// Why the central is connected, but does not let this device log in.
    pub session_error: Option<String>,
    /// Who has this user's name at the central.
    name_owner: NameOwner,
    /// Whether the connection is new and this device has still to log in on it.
    is_logging_in: bool,
    /// Whether the central has been asked for the members' addresses since the node started.
    has_asked_for_members: bool,
    /// The known devices that a central has called online since the node started.
    devices_called_online: BTreeSet<PublicKey>,
    /// Albums from which this user was removed according to the central, with who did it. Nothing but the central's
    /// word confirms that: see [`crate::run::Snapshot::uninvited`].
    uninvited: BTreeMap<AlbumId, String>,
    /// Makes the task (see [`run`]) exchange member lists and addresses with the central now.
    update_request: Arc<Notify>,
    /// Makes the task connect at once, without waiting any longer.
    connection_request: Arc<Notify>,
    /// Makes the task leave the present connection and connect anew.
    leave_request: Arc<Notify>,
    /// Counts how often this machine has moved to another network or slept. Connections to centrals on other machines are dead
    /// then.
    pub network_changes: watch::Sender<u64>,
}

impl CentralState {
    /// Makes the task update the lists, because members, the account or the albums have changed.
    pub fn request_update(&self) {
        self.update_request.notify_one();
    }

    /// Whether the central is connected, and has yet to say where the members are.
    pub fn is_about_to_name_members(&self) -> bool {
        self.client.is_some() && self.session_error.is_none() && !self.has_asked_for_members
    }

    /// Whether a central has called this device online since the node started.
    pub fn has_called_online(&self, device: &PublicKey) -> bool {
        self.devices_called_online.contains(device)
    }

    /// Takes the answer of [`fetch_listed_albums`].
    pub fn note_listed_albums(&mut self, albums: Vec<ListedAlbum>) {
        self.listed_albums = albums;
    }

    /// Makes the task connect at once, because the reason why it could not may be gone.
    pub fn request_connection(&self) {
        self.connection_request.notify_one();
    }

    /// Makes the task leave the present connection, because another central was chosen or the connection is dead.
    pub(crate) fn leave_central(&mut self) {
        self.client = None;
        self.connect_error = None;
        self.failed_check = CentralCheck::NotAsked;
        self.leave_request.notify_one();
    }

    /// Called when this machine has moved to another network or has slept.
    pub(crate) fn on_network_change(&mut self, choice: &CentralChoice) {
        self.network_changes.send_modify(|count| *count = count.wrapping_add(1));
        match choice.is_on_this_machine() {
            true => self.request_connection(),
            false => self.leave_central(),
        }
    }

    /// `connected`, `down` or `none` (nobody is logged in). A central that does not let this device in is of no use, and so is down.
    pub fn state_name(&self, signed_in: bool) -> &'static str {
        match (&self.client, signed_in) {
            (Some(client), true) if !client.is_closed() && self.session_error.is_none() => "connected",
            (_, false) => "none",
            _ => "down",
        }
    }
}

/// Who this node is at the central.
pub struct Identity {
    pub name: String,
    pub certificate: Certificate,
    pub device: KeyPair,
}

impl Node {
    pub fn identity(&self) -> Option<Identity> {
        let account = self.account.clone()?;
        Some(Identity { device: account.device(), name: account.name, certificate: account.certificate })
    }
}

#[cfg(test)]
mod tests;
