//! Keeps this node logged in (in a *session*) at central servers besides its own. A *central* tells members each other's
//! addresses; one that is a *relay* also passes data on between devices that cannot reach each other. There are two kinds:
//!
//! * Further centrals that the settings name (`--central HOME,OTHER`). The node announces itself and looks for members there,
//!   as at its own central. If one cannot be reached, the others are enough.
//! * Relays that members' devices have named (`named_relays`). The node only logs in there, to call and be called.
//!
//! [`run`] starts one task for each: `keep_session` connects again and again, `serve_connection` serves one connection, and
//! `update_session` is its regular work.

mod named_relays;

use std::collections::BTreeMap;
use std::time::Duration;

use central::proto::Code;
use central::{Client, ClientError, Push};
use tokio::task::JoinSet;
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use crate::CentralChoice;
use crate::discovery::central::{
    AlbumUpdates, Identity, RECONNECT_WAIT_MAX, RECONNECT_WAIT_MIN, UPDATE_INTERVAL, announce_address,
    connect, handle_push,
};
use crate::run::{Handle, Node};

pub use named_relays::NamedRelays;

/// Largest number of further centrals.
pub const MORE_MAX: usize = 8;
/// How often to check whether somebody has logged in, and how long to wait after an update has failed.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);

/// The further centrals by address, each with the reason why it is not in use, or `None` if it is.
pub type MoreCentrals = BTreeMap<String, Option<String>>;

/// Who named a central.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum NamedBy {
    /// This home's settings. The user is told if it does not help.
    Settings,
    /// A member's device, as a relay. This device opens a session there, but does not tell it addresses or albums.
    Member,
}

/// Keeps a session at each further central and each named relay while the node runs.
pub async fn run(handle: Handle) {
    let read_node =
        |node: &mut Node| (node.config.more_centrals.clone(), node.central.named_relays.subscribe());
    let Ok((configured, mut named_relays)) = handle.with(read_node).await else { return };
    let mut sessions = JoinSet::new();
    for address in configured.into_iter().take(MORE_MAX) {
        sessions.spawn(keep_session(handle.clone(), address, NamedBy::Settings));
    }
    // Dropping an entry ends its session.
    let mut relay_sessions: BTreeMap<String, AbortOnDropHandle<()>> = BTreeMap::new();
    // The loop ends with the node, which holds the sending end.
    while named_relays.changed().await.is_ok() {
        let named: Vec<String> = named_relays.borrow_and_update().addresses();
        let forgotten: Vec<String> =
            relay_sessions.keys().filter(|address| !named.contains(address)).cloned().collect();
        for address in forgotten {
            relay_sessions.remove(&address);
            // Either of these would keep the connection open.
            handle.enqueue(move |node| {
                node.central.relays.remove(&address);
                node.central.more_sessions.remove(&address);
            });
        }
        for address in named {
            relay_sessions.entry(address).or_insert_with_key(|address| {
                tracing::info!(address, "a member is at this relay");
                let session = keep_session(handle.clone(), address.clone(), NamedBy::Member);
                AbortOnDropHandle::new(platform::tasks::spawn(session))
            });
        }
    }
}

/// Keeps a session at one central, and connects again when it ends.
async fn keep_session(handle: Handle, address: String, named_by: NamedBy) {
    let mut wait = RECONNECT_WAIT_MIN;
    loop {
        let choice = CentralChoice::Address(address.clone());
        // Only the built-in central is served by this process.
        let mut served_central = None;
        let reason = match connect(&handle, &choice, &mut served_central).await {
            Ok(connection) => {
                wait = RECONNECT_WAIT_MIN;
                serve_connection(&handle, &connection.client, named_by).await
            }
            Err(failure) => failure.reason,
        };
        if note_state(&handle, &address, named_by, Some(reason)).await.is_err() {
            return;
        }
        tokio::time::sleep(wait).await;
        wait = (wait * 2).min(RECONNECT_WAIT_MAX);
    }
}

/// Notes why a central is not in use, or that it is (`None`).
async fn note_state(
    handle: &Handle,
    address: &str,
    named_by: NamedBy,
    reason: Option<String>,
) -> Result<(), messages::Failure> {
    let address = address.to_owned();
    let note = move |node: &mut Node| match named_by {
        NamedBy::Settings => {
            node.central.more_centrals.insert(address, reason);
        }
        NamedBy::Member => {
            node.central.named_relays.send_if_modified(|named_relays| {
                named_relays.note_state(&address, reason.is_some());
                // `run` need not wake up: no relay has come or gone.
                false
            });
        }
    };
    handle.with(note).await
}

/// Serves one connection until it is lost; returns why it was lost.
async fn serve_connection(handle: &Handle, client: &Client, named_by: NamedBy) -> String {
    let Some(mut pushes) = client.pushes() else { return "no pushes".into() };
    let address = client.address().to_owned();
    let begin = move |node: &mut Node| {
        // The session on an earlier connection is no longer of use.
        node.central.more_sessions.remove(&address);
        node.central.network_changes.subscribe()
    };
    let Ok(mut network_changes) = handle.with(begin).await else {
        return "calotype is shutting down here".into();
    };
    // A moment and not a wait, so that pushes do not put the update off.
    let mut next_update = Instant::now();
    let mut albums = AlbumUpdates::default();
    loop {
        tokio::select! {
            reason = client.closed() => return reason,
            _ = network_changes.changed() => return "this computer is in another network".into(),
            Some(push) = pushes.recv() => {
                albums.note_push(&push);
                // Of what a central sends by itself, only calls through the relay and members' addresses count here. Invitation
                // codes are open only at the node's own central.
                if matches!(push, Push::Relay { .. } | Push::Peer { .. }) {
                    handle_push(handle, client, push).await;
                }
                continue;
            }
            () = tokio::time::sleep_until(next_update) => {}
        }
        let address = client.address().to_owned();
        let read_state = move |node: &mut Node| {
            let identity = if node.signed_in { node.identity() } else { None };
            (identity, node.central.more_sessions.contains_key(&address))
        };
        let Ok((identity, in_session)) = handle.with(read_state).await else {
            return "calotype is shutting down here".into();
        };
        let Some(identity) = identity else {
            next_update = Instant::now() + RETRY_INTERVAL;
            continue;
        };
        let updated = update_session(handle, client, &identity, in_session, named_by, &mut albums).await;
        next_update = Instant::now() + if updated.is_ok() { UPDATE_INTERVAL } else { RETRY_INTERVAL };
        let is_no_relay = named_by == NamedBy::Member && !client.relays();
        let reason = match updated {
            Ok(()) => is_no_relay.then(|| "it does not relay".to_owned()),
            Err(error) => Some(error.to_string()),
        };
        if note_state(handle, client.address(), named_by, reason).await.is_err() {
            return "calotype is shutting down here".into();
        }
    }
}

/// Tells the central where this node is, and asks where the members are. At a relay that only members named, it does no
/// more than open a session.
async fn update_session(
    handle: &Handle,
    client: &Client,
    identity: &Identity,
    in_session: bool,
    named_by: NamedBy,
    albums: &mut AlbumUpdates,
) -> Result<(), ClientError> {
    if !in_session {
        *albums = AlbumUpdates::default();
        open_session(client, identity).await?;
        let session = client.clone();
        let note_session = move |node: &mut Node| {
            if node.signed_in {
                node.central.more_sessions.insert(session.address().to_owned(), session.clone());
                node.use_if_relay(session);
            }
            node.signed_in
        };
        // If the user has logged out meanwhile, the command `logout` did not know of this session.
        if !handle.with(note_session).await.unwrap_or_default() {
            return client.logout().await;
        }
    }
    if named_by == NamedBy::Member {
        return Ok(());
    }
    announce_address(handle, client).await?;
    let mut is_regular = true;
    while !albums.exchange(handle, client, identity, is_regular).await? {
        is_regular = false;
    }
    Ok(())
}

/// Opens a session for this device, and makes its account there the first time. If somebody else has the name, the
/// account gets a name with the first digits of the user's id: members know each other by their keys.
async fn open_session(client: &Client, identity: &Identity) -> Result<(), ClientError> {
    let Identity { name, certificate, device } = identity;
    match client.resume_or_reclaim(name, certificate, device).await {
        Err(ClientError::Refused(refusal)) if refusal.code == Code::Exists => {
            let short_name: String = name.chars().take(12).collect();
            let other_name = format!("{short_name}-{}", &certificate.user().hex()[..8]);
            client.resume_or_reclaim(&other_name, certificate, device).await.map(drop)
        }
        result => result.map(drop),
    }
}

#[cfg(test)]
mod tests {
    use central::Pin;
    use central::relay::RelayRate;
    use central::server::Listen;
    use crdt::keys::{Certificate, KeyPair};

    use super::*;
    use crate::run::Input;
    use crate::run::disk_failure_tests::start;

    /// Bob's device calls this one at a relay again and again. Each call is a push.
    #[tokio::test(flavor = "multi_thread")]
    async fn pushes_do_not_put_an_update_off() {
        let dir = tempfile::tempdir().unwrap();
        let listen = Listen::At(([127, 0, 0, 1], 0).into());
        let relay_rate = Some(RelayRate::default());
        let server = central::server::start(dir.path().join("central"), listen, relay_rate).await.unwrap();
        let address = server.local_addr().to_string();
        let (root, device) = (KeyPair::from_seed(&[1; 32]), KeyPair::from_seed(&[2; 32]));
        let certificate = Certificate::issue(&root, &device.public());
        let (bobs_client, _) = Client::connect(&address, Pin::FirstUse).await.unwrap();
        open_session(&bobs_client, &Identity { name: "bob".into(), certificate, device }).await.unwrap();

        let (handle, running) = start(dir.path());
        let identity = handle.with(|node| node.identity()).await.unwrap().unwrap();
        let (client, _) = Client::connect(&address, Pin::FirstUse).await.unwrap();
        open_session(&client, &identity).await.unwrap();
        let node = handle.clone();
        tokio::spawn(async move { serve_connection(&node, &client, NamedBy::Settings).await });
        let mut calls = 0;
        while handle.with(|node| node.central.more_centrals.is_empty()).await.unwrap() {
            assert!(calls < 50, "there was no update in 5 s");
            bobs_client.relay(&identity.device.public()).await.unwrap();
            calls += 1;
            tokio::time::sleep(RETRY_INTERVAL / 10).await;
            // By now the node has seen that nobody is logged in, and waits before it looks again.
            if calls == 5 {
                handle.with(|node| node.signed_in = true).await.unwrap();
            }
        }
        handle.send(Input::Stop);
        running.await.unwrap().unwrap();
        server.shutdown().await;
    }
}
