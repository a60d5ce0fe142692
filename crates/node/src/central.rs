//! The node's side of the central server: one task that connects, resumes the session, announces this node, keeps the
//! lists of albums up to date and fetches the members' addresses. Albums work without it.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use central::client::Fingerprint;
use central::embedded::{self, Embedded};
use central::proto::{AlbumList, Genesis, Member, PeerEntry};
use central::reach::Reach;
use central::{Client, ClientError, Pin, Push};
use crdt::Album;
use crdt::fact::Role;
use crdt::id::{AlbumId, Signature, UserId};
use crdt::keys::{Certificate, Domain, KeyPair, Revocation};
use tokio::sync::{Notify, watch};

use super::code::{answer, own_codes};
use super::lan::{self, CentralSearch};
use super::more_centrals::{MoreCentrals, NamedRelays};
use super::news::ToldMembership;
use super::relays::Relays;
use super::run::{Handle, Node};
use super::{CentralChoice, news, reach};
use messages::{Code, Failure, News};

/// How long to wait before connecting again, the first time. The wait doubles each time.
pub(super) const RECONNECT_WAIT_MIN: Duration = Duration::from_millis(200);
/// The longest wait before connecting again.
pub(super) const RECONNECT_WAIT_MAX: Duration = Duration::from_secs(15);
/// How often to ask for the lists even if the central has not reported a change.
pub(super) const UPDATE_INTERVAL: Duration = Duration::from_secs(20);
/// How long to wait after an update has failed on a connection that still works.
const UPDATE_RETRY_WAIT: Duration = Duration::from_secs(1);
/// Interval between two checks for a connection, while a command waits for one.
const CLIENT_CHECK_INTERVAL: Duration = Duration::from_millis(20);
/// The members' roles, as albums and as the central's protocol name them.
const ROLES: [(Role, central::proto::Role); 4] = [
    (Role::Viewer, central::proto::Role::Viewer),
    (Role::Contributor, central::proto::Role::Contributor),
    (Role::Curator, central::proto::Role::Curator),
    (Role::Owner, central::proto::Role::Owner),
];

/// What the node knows of its central, shared between the loop and the task that connects.
#[derive(Default)]
pub struct CentralState {
    /// The connection, while there is one.
    pub client: Option<Client>,
    /// The address of the central, or its last one.
    pub address: Option<String>,
    /// The central's key.
    pub key: Option<Fingerprint>,
    /// The centrals at which this node has a session and that relay.
    pub relays: Arc<Relays>,
    /// The state of the further centrals.
    pub more_centrals: MoreCentrals,
    pub named_relays: watch::Sender<NamedRelays>,
    /// By address, the connections with a session at further centrals and at relays that members have named. One that is
    /// lost stays until there is a new one.
    pub more_sessions: BTreeMap<String, Client>,
    /// Albums that this user may enter, from lists at the central whose signatures are valid.
    pub listed_albums: Vec<ListedAlbum>,
    /// Why the last attempt to connect failed.
    pub connect_error: Option<String>,
    /// Why there is a connection but no session.
    pub session_error: Option<String>,
    /// Albums from which this user was removed according to the central, with who did it. Nothing but the central's
    /// word confirms that: see [`Node::uninvited`].
    uninvited: BTreeMap<AlbumId, String>,
    /// Makes the task update the lists now.
    update_request: Arc<Notify>,
    /// Makes the task connect at once, without waiting any longer.
    connection_request: Arc<Notify>,
    /// Makes the task leave the present connection and connect anew.
    leave_request: Arc<Notify>,
    /// Counts how often this machine has moved to another network or slept. Connections to centrals on other machines are dead then.
    pub network_changes: watch::Sender<u64>,
}

/// An album as its signed list at the central describes it.
#[derive(Debug, Clone)]
pub struct ListedAlbum {
    pub album: AlbumId,
    pub name: String,
    pub owner: String,
    pub owner_id: UserId,
    pub role: String,
}

impl CentralState {
    /// Makes the task update the lists, because members, the account or the albums have changed.
    pub fn request_update(&self) {
        self.update_request.notify_one();
    }

    /// Makes the task connect at once, because the reason why it could not may be gone.
    pub fn request_connection(&self) {
        self.connection_request.notify_one();
    }

    /// Makes the task leave the present connection, because another central was chosen or the connection is dead.
    pub fn leave_central(&mut self) {
        self.client = None;
        self.connect_error = None;
        self.leave_request.notify_one();
    }

    /// Called when this machine has moved to another network or has slept.
    pub fn on_network_change(&mut self, choice: &CentralChoice) {
        self.network_changes.send_modify(|count| *count = count.wrapping_add(1));
        match choice.is_on_this_machine() {
            true => self.request_connection(),
            false => self.leave_central(),
        }
    }

    /// `connected`, `down` or `none` (nobody is logged in).
    pub fn state_name(&self, signed_in: bool) -> &'static str {
        match (&self.client, signed_in) {
            (Some(client), true) if !client.is_closed() => "connected",
            (_, false) => "none",
            _ => "down",
        }
    }
}

/// The part of the home's database that holds removals which only the central has reported.
const UNINVITED: &str = "uninvited";

impl Node {
    /// Who removed this user from an album, according to the central. The op that did it may never arrive, since
    /// members no longer send anything to a removed one. But the central may lie: so a connected member who still
    /// answers about the album counts more, and the central's word never changes the user's role here.
    pub fn uninvited(&self, album: &Album) -> Option<&str> {
        let id = album.id();
        let by = self.central.uninvited.get(&id)?;
        (!self.engine.is_answered(&id)).then_some(by)
    }

    /// Notes that the central reports a removal, and tells the user once.
    fn note_uninvited(&mut self, album: AlbumId, name: String, by: String) {
        let album_here = self.engine.album(&album).filter(|album| album.has_genesis());
        // The ops have said it already.
        let is_known = album_here.is_some_and(|album| self.my_role(album) == Role::None);
        if is_known || self.central.uninvited.contains_key(&album) {
            return;
        }
        self.put(UNINVITED, &album.0, by.clone().into_bytes());
        self.central.uninvited.insert(album, by.clone());
        self.told_membership.insert(album, ToldMembership::Removed);
        news::report(self, Some(name), News::Uninvited { by });
    }

    /// Forgets what the central reported, because it is not true, or because an op says it now. Returns whether the
    /// user had been told.
    pub fn forget_uninvited(&mut self, album: &AlbumId) -> bool {
        let was_told = self.central.uninvited.remove(album).is_some();
        if was_told {
            self.delete(UNINVITED, &album.0);
        }
        was_told
    }

    pub fn load_uninvited(&mut self) -> Result<(), store::ReadError> {
        for (key, by) in self.db().scan(UNINVITED, b"")? {
            if let (Ok(album), Ok(by)) = (key.try_into(), String::from_utf8(by)) {
                self.central.uninvited.insert(AlbumId(album), by);
            }
        }
        Ok(())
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

/// Connects to the central, and again after each loss, until the node ends.
pub async fn run(handle: Handle) {
    // Held as long as this node serves the built-in central for this machine's user.
    let mut served_central = None;
    let mut wait = RECONNECT_WAIT_MIN;
    // Looks for a central that has moved, as long as it cannot be reached.
    let mut search = None;
    let Ok(connection_request) = handle.with(|node| node.central.connection_request.clone()).await else {
        return;
    };
    loop {
        let choice = handle.with(|node| (node.config.central.clone(), node.central.leave_request.clone()));
        let Ok((choice, leave_request)) = choice.await else { break };
        match connect(&handle, &choice, &mut served_central).await {
            Ok(connection) => {
                (wait, search) = (RECONNECT_WAIT_MIN, None);
                let client = connection.client.clone();
                let is_taken = handle.with(move |node| take_connection(node, connection, &choice)).await;
                let reason = match is_taken {
                    Ok(true) => tokio::select! {
                        reason = serve_connection(&handle, &client) => reason,
                        () = leave_request.notified() => continue,
                    },
                    // Another central was chosen meanwhile.
                    Ok(false) => continue,
                    Err(_) => break,
                };
                if handle.with(move |node| note_lost_connection(node, reason)).await.is_err() {
                    break;
                }
            }
            Err(reason) => {
                let note_error = move |node: &mut Node| {
                    node.central.connect_error = Some(reason);
                    node.key_to_search(&choice)
                };
                let Ok(key) = handle.with(note_error).await else { break };
                search = search.or_else(|| key.map(CentralSearch::start));
            }
        }
        tokio::select! {
            () = tokio::time::sleep(wait) => wait = (wait * 2).min(RECONNECT_WAIT_MAX),
            () = connection_request.notified() => wait = RECONNECT_WAIT_MIN,
            () = leave_request.notified() => (wait, search) = (RECONNECT_WAIT_MIN, None),
            address = lan::wait_until_found(&mut search) => {
                wait = RECONNECT_WAIT_MIN;
                if handle.with(move |node| node.note_central_address(address)).await.is_err() {
                    break;
                }
            }
        }
    }
}

/// Uses a new connection from now on. Returns `false` if another central was chosen meanwhile.
fn take_connection(node: &mut Node, connection: CentralConnection, choice: &CentralChoice) -> bool {
    if node.config.central != *choice {
        return false;
    }
    let CentralConnection { client, address, key } = connection;
    let had_failed = node.central.connect_error.take().is_some();
    node.central.client = Some(client);
    node.central.address = Some(address.clone());
    node.central.key = Some(key);
    if had_failed && node.signed_in {
        news::report(node, None, News::CentralUp { address });
    }
    true
}

fn note_lost_connection(node: &mut Node, reason: String) {
    node.central.client = None;
    node.central.connect_error = Some(reason.clone());
    if node.signed_in {
        news::report(node, None, News::CentralDown { reason });
    }
}

/// A connection with a central that has proved its key.
pub(super) struct CentralConnection {
    pub(super) client: Client,
    address: String,
    key: Fingerprint,
}

/// Connects to a central. The built-in central is started if nobody runs it; `served_central` then holds it.
pub(super) async fn connect(
    handle: &Handle,
    choice: &CentralChoice,
    served_central: &mut Option<Embedded>,
) -> Result<CentralConnection, String> {
    let (address, pin) = match choice {
        CentralChoice::Embedded { dir } => {
            let read_reach =
                |node: &mut Node| Reach { lan: node.lan_address_if_allowed(), mdns: node.config.mdns };
            let reach = handle.with(read_reach).await.map_err(|failure| failure.message)?;
            join_embedded_central(dir, served_central, reach).await?
        }
        CentralChoice::Address(address) => {
            let asked_address = address.clone();
            let pinned = handle.with(move |node| pinned_key(node, &asked_address)).await;
            let pinned = pinned.map_err(|failure| failure.message)?;
            (address.clone(), pinned.map_or(Pin::FirstUse, Pin::Key))
        }
    };
    let (client, key) = match Client::connect(&address, pin).await {
        Ok(connected) => connected,
        Err(error) => {
            note_central_fault(handle, &error).await;
            return Err(error.to_string());
        }
    };
    if pin == Pin::FirstUse {
        let pinned_address = address.clone();
        // A person may have confirmed the key meanwhile.
        let pin_first_key = move |node: &mut Node| match pinned_key(node, &pinned_address) {
            Some(pinned) => pinned == key,
            None => {
                pin_key(node, &pinned_address, key);
                true
            }
        };
        let is_trusted = handle.with(pin_first_key).await.map_err(|failure| failure.message)?;
        if !is_trusted {
            return Err(format!("the central server at {address} has another key than the trusted one"));
        }
    }
    Ok(CentralConnection { client, address, key })
}

/// Counts what only a broken or a false central does. If it shows another key than before, the user is told, because
/// only a person can decide about that.
async fn note_central_fault(handle: &Handle, error: &ClientError) {
    let kind = match error {
        ClientError::KeyChanged { .. } => "central_key",
        ClientError::Protocol { .. } => "central_protocol",
        ClientError::Unreachable { .. } | ClientError::Timeout { .. } | ClientError::Refused(_) => return,
    };
    let (detail, has_other_key) = (error.to_string(), kind == "central_key");
    let count_fault = move |node: &mut Node| {
        // The same error comes with each attempt to connect.
        let is_new = node.central.connect_error.as_ref() != Some(&detail);
        if has_other_key && is_new {
            let text = format!(
                "{detail}, so it is not used; your albums work without it. If it was set up anew, ask whoever runs it \
                 for the six words of its key and type /central trust WORDS"
            );
            news::warn(node, text);
        }
        node.note_refusal(kind, None, 1, &detail);
    };
    // It can fail only if the node is ending.
    let _ = handle.with(count_fault).await;
}

/// The key that the central at this address has to show.
pub fn pinned_key(node: &Node, address: &str) -> Option<Fingerprint> {
    node.db().get("central-keys", address.as_bytes()).ok().flatten()?.try_into().ok()
}

/// Notes the key that the central at this address has to show from now on.
pub fn pin_key(node: &Node, address: &str, key: Fingerprint) {
    node.put("central-keys", address.as_bytes(), key.to_vec());
}

/// The address and key of this machine's own central, which is started if nobody runs it.
async fn join_embedded_central(
    dir: &Path,
    served_central: &mut Option<Embedded>,
    reach: Reach,
) -> Result<(String, Pin), String> {
    let address_and_key = |central: &Embedded| (central.address().to_string(), Pin::Key(central.key()));
    if let Some(central) = served_central {
        return Ok(address_and_key(central));
    }
    let central = embedded::join_with_reach(dir, reach).await.map_err(|error| error.to_string())?;
    let found = address_and_key(&central);
    if let Embedded::Serving(_) = central {
        *served_central = Some(central);
    }
    Ok(found)
}

/// Serves one connection until it is lost; returns why it was lost.
async fn serve_connection(handle: &Handle, client: &Client) -> String {
    let Some(mut pushes) = client.pushes() else {
        return "no pushes".into();
    };
    let Ok(update_request) = handle.with(|node| node.central.update_request.clone()).await else {
        return "calotype is shutting down here".into();
    };
    let mut until_update = Duration::ZERO;
    let mut in_session = false;
    loop {
        tokio::select! {
            reason = client.closed() => return reason,
            () = tokio::time::sleep(until_update) => {}
            () = update_request.notified() => {}
            Some(push) = pushes.recv() => handle_push(handle, client, push).await,
        }
        let updated = update_session(handle, client, &mut in_session).await;
        let session_error = match &updated {
            Err(ClientError::Refused(failure)) if !in_session => Some(failure.message.clone()),
            _ => None,
        };
        // It can fail only if the node is ending.
        let _ = handle.with(move |node| node.central.session_error = session_error).await;
        match updated {
            Ok(()) => until_update = UPDATE_INTERVAL,
            Err(ClientError::Refused(failure)) => {
                tracing::warn!("central: {failure}");
                if let Some(revocation) = failure.revocation {
                    // It can fail only if the node is ending.
                    let _ = handle.with(move |node| node.learn_own_revocation(&revocation)).await;
                }
                until_update = UPDATE_INTERVAL;
            }
            Err(error) => {
                note_central_fault(handle, &error).await;
                if client.is_closed() {
                    return error.to_string();
                }
                tracing::debug!("central: {error}");
                until_update = UPDATE_RETRY_WAIT;
            }
        }
    }
}

/// Handles a message that a central sends without being asked (a *push*).
pub(super) async fn handle_push(handle: &Handle, client: &Client, push: Push) {
    let Some(push) = answer::handle_code_push(handle, client, push).await else {
        return;
    };
    let client = client.clone();
    let apply_push = move |node: &mut Node| match push {
        Push::Relay { cert, ticket } => node.answer_relay_call(&client, &cert, ticket),
        Push::Album { album, name, by, removed } => {
            let is_here = node.engine.album(&album).is_some_and(Album::has_genesis);
            if removed {
                node.central.listed_albums.retain(|listed| listed.album != album);
                node.note_uninvited(album, name, by);
            } else if !is_here {
                news::report(node, Some(name), News::Invited { owner: by.clone(), by });
            }
        }
        Push::Peer { album, cert, addresses } => {
            let entry = PeerEntry { name: String::new(), user: cert.user(), cert, addresses, seen_ms: None };
            learn_members(node, album, vec![entry]);
        }
        // These are about codes, and were handled above.
        Push::Knock { .. } | Push::Mail { .. } | Push::Mailbox { .. } => {}
    };
    let _ = handle.with(apply_push).await;
}

/// Updates whatever is out of date: the session, the announced addresses, the lists, the members' addresses.
async fn update_session(handle: &Handle, client: &Client, in_session: &mut bool) -> Result<(), ClientError> {
    let identity = handle.with(|node| if node.signed_in { node.identity() } else { None }).await;
    let Ok(Some(identity)) = identity else {
        *in_session = false;
        return Ok(());
    };
    let is_new_session = !*in_session;
    if is_new_session {
        // If the central has lost its database, it accepts the name again from a device that proves its key.
        client.resume_or_reclaim(&identity.name, &identity.certificate, &identity.device).await?;
        *in_session = true;
        let possible_relay = client.clone();
        let noted = handle.with(|node| {
            answer::forget_expired_seats(node);
            node.use_if_relay(possible_relay);
        });
        let _ = noted.await;
    }
    // If this fails, only news of codes are missing.
    let _ = own_codes::update_states(handle, client).await;
    announce_address(handle, client).await?;
    if is_new_session {
        compare_devices(handle, client).await?;
    }
    send_member_lists(handle, client, &identity).await?;
    let (listed_albums, unsigned_count) = fetch_listed_albums(client, &identity.certificate.user()).await?;
    let entered_albums = handle.with(move |node| {
        for listed in &listed_albums {
            if node.forget_uninvited(&listed.album) {
                node.told_membership.insert(listed.album, ToldMembership::Welcomed);
                let (by, owner) = (listed.owner.clone(), listed.owner.clone());
                news::report(node, Some(listed.name.clone()), News::Invited { by, owner });
            }
        }
        node.central.listed_albums = listed_albums;
        if unsigned_count > 0 {
            node.note_refusal("central_list", None, unsigned_count, "an album's list that nobody signed");
        }
        node.entered_albums.iter().copied().collect::<Vec<_>>()
    });
    for album in entered_albums.await.unwrap_or_default() {
        find_members(handle, client, album).await?;
    }
    Ok(())
}

/// Tells the central at which addresses this device can be reached, and what it calls itself.
pub(super) async fn announce_address(handle: &Handle, client: &Client) -> Result<(), ClientError> {
    let own_device =
        handle.with(|node| Some((node.net.as_ref()?.local_addr(), node.config.device_name.clone())));
    if let Some((address, label)) = own_device.await.ok().flatten() {
        client.announce_as(&reach::reachable_addresses(address), &label).await?;
    }
    Ok(())
}

/// Reads the lists of the albums that this user may enter; also returns how many lists had no valid signature.
pub async fn fetch_listed_albums(
    client: &Client,
    user: &UserId,
) -> Result<(Vec<ListedAlbum>, u64), ClientError> {
    let entries = client.albums().await?;
    let mut unsigned_count = 0;
    let listed_albums = entries.iter().filter_map(|entry| {
        let verified = central::lists::verify(&entry.list, &entry.sig, &entry.cert).ok();
        let Some(list) = verified.filter(|list| list.album == entry.album) else {
            unsigned_count += 1;
            return None;
        };
        let own_entry = list.members.iter().find(|member| member.user == *user)?;
        let owner = list.members.iter().find(|member| member.role == central::proto::Role::Owner)?;
        let (role, _) = ROLES.into_iter().find(|(_, central_role)| *central_role == own_entry.role)?;
        Some(ListedAlbum {
            album: list.album,
            name: list.name.clone(),
            owner: owner.name.clone(),
            owner_id: owner.user,
            role: role.to_string(),
        })
    });
    Ok((listed_albums.collect(), unsigned_count))
}

/// Exchanges with the central what each knows of this user's devices: names and addresses of the others come here, and
/// revocations go both ways, since the central may have lost them. Only what the root key has signed is believed.
pub async fn compare_devices(handle: &Handle, client: &Client) -> Result<(), ClientError> {
    let central_list = client.devices().await?;
    let compare = move |node: &mut Node| {
        let root = node.account.as_ref()?.certificate.root;
        let mut revoked_at_central = Vec::new();
        for entry in central_list.devices {
            let certificate = entry.cert;
            let device = certificate.device;
            if certificate.root != root || !certificate.is_valid() {
                node.note_refusal("central_peer", None, 1, "a device that its user did not certify");
                continue;
            }
            if let Some(sig) = entry.revoked {
                let revocation = Revocation { root, device, sig };
                if node.learn_revocation(&revocation) {
                    let name = entry.label.as_deref().unwrap_or("a device of yours");
                    news::warn(node, format!("{name} was revoked; it is no longer your device"));
                }
                match node.revocations.contains_key(&device) {
                    true => revoked_at_central.push(device),
                    false => node.note_refusal("central_peer", None, 1, "a revocation that no root signed"),
                }
            }
            if Some(device) != node.device() {
                let addresses = entry.addresses.iter().filter_map(|text| text.parse().ok());
                node.learn_device(device, certificate, None, addresses.collect());
                if let Some(label) = entry.label {
                    node.learn_label(device, &label);
                }
            }
        }
        node.dial_known_devices();
        let own_revocations = node.revocations.values().filter(|revocation| revocation.root == root);
        let missing_at_central =
            own_revocations.filter(|revocation| !revoked_at_central.contains(&revocation.device));
        Some(missing_at_central.cloned().collect::<Vec<_>>())
    };
    for revocation in handle.with(compare).await.ok().flatten().unwrap_or_default() {
        client.revoke_device(&revocation).await?;
    }
    Ok(())
}

/// Asks the central where the members of an album are, and dials them.
pub async fn find_members(handle: &Handle, client: &Client, album: AlbumId) -> Result<(), ClientError> {
    match client.album_peers(&album).await {
        Ok(peers) => drop(handle.with(move |node| learn_members(node, album, peers)).await),
        // The central's list may not have this user yet. Then it gives no addresses, and that is no error.
        Err(ClientError::Refused(refusal)) => tracing::debug!("members of {}: {refusal}", album.hex()),
        Err(error) => return Err(error),
    }
    Ok(())
}

/// Remembers devices of members and dials those that may connect. The central may lie here. What it says lets a device
/// connect only for an album that has not arrived yet. Such a device can bring the album's signed history, and read nothing.
pub fn learn_members(node: &mut Node, album: AlbumId, peers: Vec<PeerEntry>) {
    let has_arrived = has_arrived(node.engine.album(&album), node.user().as_ref());
    let is_awaited = node.entered_albums.contains(&album) && !has_arrived;
    for peer in peers {
        if !peer.cert.is_valid() || peer.cert.user() != peer.user {
            node.note_refusal("central_peer", None, 1, "a device that its user did not certify");
            continue;
        }
        if Some(peer.cert.device) == node.device() {
            continue;
        }
        // Devices that may not connect are not remembered, as a central that lies could name them without end.
        let is_expected = is_awaited && node.gate.expect_device(peer.cert.device, album);
        if !is_expected && !node.gate.admits(&peer.cert) {
            continue;
        }
        let addresses = peer.addresses.iter().filter_map(|address| address.parse().ok()).collect();
        let name = Some(peer.name).filter(|name| !name.is_empty());
        node.learn_device(peer.cert.device, peer.cert, name, addresses);
    }
    node.dial_known_devices();
}

/// Whether enough ops have arrived to tell this user's role in the album. The first op alone names only the owner. If
/// that were enough, only the owner's devices would be let in, and those may be offline for good.
fn has_arrived(album: Option<&Album>, me: Option<&UserId>) -> bool {
    album.zip(me).is_some_and(|(album, me)| album.role_of(me) > Role::None)
}

/// An album's member list as text, with this device's signature, and the album's first op if it is here.
struct SignedList {
    text: String,
    signature: Signature,
    genesis: Option<Genesis>,
}

/// Sends the central the member lists of all albums for which this user may sign one.
pub(super) async fn send_member_lists(
    handle: &Handle,
    client: &Client,
    identity: &Identity,
) -> Result<(), ClientError> {
    let device = identity.device.clone();
    let lists = handle.with(move |node| {
        let albums = node.engine.albums().filter(|album| node.my_role(album) >= Role::Curator);
        albums.map(|album| sign_list(album, &device)).collect::<Vec<_>>()
    });
    for list in lists.await.unwrap_or_default() {
        send_list(client, &list, identity).await?;
    }
    Ok(())
}

/// Sends the central an album's member list now. Returns whether the central has it.
pub async fn announce_members(handle: &Handle, album: AlbumId) -> bool {
    let parts = handle.with(move |node| {
        let identity = node.identity()?;
        let list = sign_list(node.engine.album(&album)?, &identity.device);
        Some((node.central.client.clone()?, identity, list))
    });
    match parts.await {
        Ok(Some((client, identity, list))) => send_list(&client, &list, &identity).await.unwrap_or(false),
        _ => false,
    }
}

/// Sends one list. Returns whether the central has it: `false` if it refuses the list, or has a newer one.
async fn send_list(client: &Client, list: &SignedList, identity: &Identity) -> Result<bool, ClientError> {
    match client.album_put(&list.text, &list.signature, &identity.certificate, list.genesis.as_ref()).await {
        Err(ClientError::Refused(refusal)) => {
            tracing::warn!("the central refused an album's list: {refusal}");
            Ok(false)
        }
        result => result,
    }
}

fn sign_list(album: &Album, device: &KeyPair) -> SignedList {
    let members = album.members().filter_map(|member| {
        let (_, role) = ROLES.into_iter().find(|(role, _)| *role == member.role)?;
        Some(Member { user: member.user, name: member.name, role })
    });
    let list = AlbumList {
        v: central::proto::VERSION,
        album: album.id(),
        name: album.name().to_owned(),
        lamport: album.lamport(),
        members: members.collect(),
    };
    let text = serde_json::to_string(&list).expect("plain data has a JSON text");
    let signature = device.sign(Domain::AlbumList, text.as_bytes());
    let genesis = album.genesis_op().map(|op| Genesis { header: op.header_text().to_owned(), sig: op.sig });
    SignedList { text, signature, genesis }
}

/// Waits for a connection with the central, for at most `timeout`.
/// Fails: `unreachable`, with the reason why the last attempt failed.
pub async fn wait_for_client(handle: &Handle, timeout: Duration) -> Result<Client, Failure> {
    let deadline = tokio::time::Instant::now() + timeout;
    loop {
        match handle.with(|node| (node.central.client.clone(), node.central.connect_error.clone())).await? {
            (Some(client), _) if !client.is_closed() => return Ok(client),
            (_, error) if tokio::time::Instant::now() >= deadline => {
                let message = error.unwrap_or_else(|| "the central server has not answered yet".into());
                let hint =
                    "is the central server running? /status shows its address; your albums work without it";
                return Err(Failure::new(Code::Unreachable, message, hint));
            }
            _ => tokio::time::sleep(CLIENT_CHECK_INTERVAL).await,
        }
    }
}

/// The failure to show to the user if the central has refused something, or cannot be reached.
pub fn client_failure(error: ClientError) -> Failure {
    let ClientError::Refused(refusal) = error else {
        return Failure::new(Code::Unreachable, error.to_string(), "try again; your albums work without it");
    };
    let code = match refusal.code {
        central::proto::Code::Auth => Code::Auth,
        central::proto::Code::NotFound => Code::NotFound,
        central::proto::Code::Denied | central::proto::Code::Revoked => Code::Denied,
        central::proto::Code::Exists => Code::Exists,
        central::proto::Code::Usage => Code::Usage,
        central::proto::Code::Busy => Code::Busy,
        central::proto::Code::Internal => Code::Internal,
    };
    Failure { retry_after_ms: refusal.retry_after_ms, ..Failure::new(code, refusal.message, refusal.hint) }
}

#[cfg(test)]
mod tests;
