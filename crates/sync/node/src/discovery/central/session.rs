//! What the node does on one connection with its central, the server at which members find each other.
//!
//! [`serve_connection`] runs an *update* ([`update_session`]) at once, then regularly, on request, and after messages of the
//! central that call for one. An update logs this device in if needed (that begins a *session*) and tells the central this node's
//! addresses. As far as [`AlbumUpdates`] finds it due, it also sends the members of albums, and asks where they are and which
//! albums the user may enter.

use std::time::Duration;

use central::limits::CLIENT_PUSHES_MAX;
use central::proto::PeerEntry;
use central::{Client, ClientError, Push};
use crdt::Album;
use messages::News;
use tokio::time::Instant;

use super::album_updates::AlbumUpdates;
use super::connecting::note_central_fault;
use super::member_devices::learn_members;
use super::own_devices::compare_devices;
use super::{Identity, ask_name_owner};
use crate::health::diagnose::NameOwner;
use crate::invitations::{answer, own_codes};
use crate::run::{Awaited, Handle, Node, rest};
use crate::{access::reach, news};

/// Time between two regular updates. The central forgets an address after three times as long.
pub(crate) const UPDATE_INTERVAL: Duration = Duration::from_secs(20);
/// The same while the process rests. It is a multiple of [`rest::STEP`].
const RESTING_INTERVAL: Duration = Duration::from_secs(18);
/// A resting process only renews its address so many times between two regular updates. News come as pushes.
const RENEWALS_AT_REST: u32 = 3;
/// How long to wait after an update has failed on a connection that still works.
const UPDATE_RETRY_WAIT: Duration = Duration::from_secs(1);

/// Serves one connection until it is lost; returns why it was lost.
pub(super) async fn serve_connection(handle: &Handle, client: &Client) -> String {
    let Some(mut pushes) = client.pushes() else {
        return "no pushes".into();
    };
    let Ok(update_request) = handle.with(|node| node.central.update_request.clone()).await else {
        return "calotype is shutting down here".into();
    };
    let (mut next_update, mut next_regular_update) = (Instant::now(), Instant::now());
    let mut in_session = false;
    let mut albums = AlbumUpdates::default();
    let mut renewals_left = 0;
    loop {
        let is_resting = in_session && next_update == next_regular_update && rest::is_resting();
        let (first_push, mut is_due) = tokio::select! {
            reason = client.closed() => return reason,
            () = tokio::time::sleep_until(next_update), if !is_resting => (None, true),
            () = rest::sleep_in_step(RESTING_INTERVAL), if is_resting => {
                // If the renewal fails, the update deals with the cause.
                if renewals_left > 0 && rest::is_resting() && announce_address(handle, client).await.is_ok() {
                    renewals_left -= 1;
                    continue;
                }
                next_regular_update = Instant::now();
                (None, true)
            }
            () = update_request.notified() => (None, true),
            Some(push) = pushes.recv() => (Some(push), false),
        };
        // All pushes that wait share one update.
        let waiting_pushes = std::iter::from_fn(|| pushes.try_recv().ok()).take(CLIENT_PUSHES_MAX);
        for push in first_push.into_iter().chain(waiting_pushes) {
            is_due |= albums.note_push(&push);
            handle_push(handle, client, push).await;
        }
        if !is_due {
            continue;
        }
        let is_regular = Instant::now() >= next_regular_update;
        if is_regular {
            next_regular_update = Instant::now() + UPDATE_INTERVAL;
        }
        let updated = update_session(handle, client, &mut in_session, &mut albums, is_regular).await;
        renewals_left = if updated.is_ok() { RENEWALS_AT_REST } else { 0 };
        match updated {
            Ok(is_complete) => next_update = if is_complete { next_regular_update } else { Instant::now() },
            Err(ClientError::Refused(failure)) => {
                tracing::warn!("central: {failure}");
                if let Some(revocation) = failure.revocation {
                    // It can fail only if the node is ending.
                    let _ = handle.with(move |node| node.learn_own_revocation(&revocation)).await;
                }
                next_update = next_regular_update;
            }
            Err(error) => {
                note_central_fault(handle, &error).await;
                if client.is_closed() {
                    return error.to_string();
                }
                tracing::debug!("central: {error}");
                next_update = Instant::now() + UPDATE_RETRY_WAIT;
            }
        }
    }
}

/// Brings the central and this node up to date with each other. `in_session` says whether this device is logged in on this
/// connection; if not, it logs in first. Does nothing while the user is logged out. Returns `false` if albums are left for a
/// further update.
async fn update_session(
    handle: &Handle,
    client: &Client,
    in_session: &mut bool,
    albums: &mut AlbumUpdates,
    is_regular: bool,
) -> Result<bool, ClientError> {
    let read_identity = |node: &mut Node| {
        let identity = if node.signed_in { node.identity() } else { None };
        if identity.is_none() {
            node.central.is_logging_in = false;
            node.central.session_error = None;
        }
        identity
    };
    let Ok(Some(identity)) = handle.with(read_identity).await else {
        *in_session = false;
        return Ok(true);
    };
    let is_new_session = !*in_session;
    if is_new_session {
        log_in(handle, client, &identity).await?;
        *in_session = true;
        *albums = AlbumUpdates::default();
        let possible_relay = client.clone();
        let noted = handle.with(|node| {
            answer::forget_expired_seats(node);
            node.use_if_relay(possible_relay);
        });
        let _ = noted.await;
    }

    // The lists come first: peers wait for them (`holding_back`), and a curator has to read them before sending one.
    let user = identity.certificate.user();
    let is_awaited =
        handle.with(|node| node.holding_back.awaited() == Awaited::Central).await.unwrap_or(false);
    albums.update_listing(handle, client, &user, is_regular, is_new_session || is_awaited).await?;

    // Asks who has used this home's invitation codes. If that fails, only news are missing.
    if !handle.is_partly_loaded() {
        let _ = own_codes::update_states(handle, client).await;
    }
    announce_address(handle, client).await?;
    if is_new_session {
        compare_devices(handle, client).await?;
    }
    let is_complete = albums.exchange(handle, client, &identity, is_regular).await?;
    handle.enqueue(move |node| node.central.has_asked_for_members |= is_complete);
    albums.complete_listing(handle, client, &user).await?;
    Ok(is_complete)
}

/// Begins a session, and notes in the node what came of that.
async fn log_in(handle: &Handle, client: &Client, identity: &Identity) -> Result<(), ClientError> {
    // If the central has lost its database, it accepts the name again from a device that proves its key.
    let resumed = client.resume_or_reclaim(&identity.name, &identity.certificate, &identity.device).await;

    let mut session_error = None;
    let mut name_owner = NameOwner::ThisUser;
    match &resumed {
        Ok(name_there) if *name_there != identity.name => {
            let asked = ask_name_owner(client, &identity.name, identity.certificate.user()).await;
            name_owner = asked.unwrap_or_default();
        }
        Err(ClientError::Refused(failure)) => session_error = Some(failure.message.clone()),
        _ => {}
    }

    // All of this changes at once, so that whoever has waited for the login also sees its result.
    handle.enqueue(move |node| {
        node.central.is_logging_in = false;
        node.central.session_error = session_error;
        node.central.name_owner = name_owner;
    });
    resumed.map(drop)
}

/// Tells the central at which addresses this device can be reached, and what it calls itself.
pub(crate) async fn announce_address(handle: &Handle, client: &Client) -> Result<(), ClientError> {
    let own_device =
        handle.with(|node| Some((node.net.as_ref()?.local_addr(), node.config.device_name.clone())));
    if let Some((address, label)) = own_device.await.ok().flatten() {
        client.announce_as(&reach::reachable_addresses(address), &label).await?;
    }
    Ok(())
}

/// Handles a message that a central sends without being asked (a *push*).
pub(crate) async fn handle_push(handle: &Handle, client: &Client, push: Push) {
    let is_about_albums = !matches!(push, Push::Peer { .. } | Push::Relay { .. });
    if is_about_albums && handle.load_whole_home().await.is_err() {
        return;
    }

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
            } else if is_here {
                // The user may have been let in again, by members who refused this device until now.
                node.redial_now();
            } else if !node.central.joins.is_any_under_way() {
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
