//! Makes a joiner a member of an album, after the joiner has proved that they know the code's words.
//!
//! [`let_in`] is for a joiner who came through the central server, which can confirm their name. A guest from across the internet
//! goes straight to [`grant_durably`]. The membership records which *seat* of the invite it uses; an invite has one seat for each
//! person. Two devices that answer without knowing of each other can give one seat away twice: [`warn_of_doubled_seats`]
//! reports that.

use central::Client;
use central::proto::Code as CentralCode;
use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, Digest, UserId};
use crdt::keys::Certificate;
use messages::Failure;

use crate::invitations::exchange::Claim;
use crate::invitations::invite::Invite;
use crate::invitations::seats;
use crate::run::{Durable, Handle, Node, Origin, clock_ms};
use crate::{access::reach, discovery::central as node_central, news};

/// Why a joiner is not let in: an error code and a message, for the fourth message.
pub type JoinRefusal = (&'static str, String);

/// Makes the joiner a member, durably, and returns the addresses of this node. `central` is the central's key, as the
/// joiner was told.
pub(super) async fn let_in(
    handle: &Handle,
    client: &Client,
    invite: Invite,
    inviter: Certificate,
    central: Digest,
    claim: Claim,
) -> Result<Vec<String>, JoinRefusal> {
    if claim.central != central {
        return Err((
            "auth",
            "the two of you see different central servers: somebody may be in between".to_owned(),
        ));
    }
    let Some(user) = claim.cert.map(|cert| cert.user()) else {
        return Err(("usage", "no certificate".to_owned()));
    };
    let (album, name) = (invite.album, claim.name);
    // All members will see the joiner by this name, and so far only the joiner claims it. So the central is asked.
    match client.lookup(&name).await {
        Ok(found) if found.user == user => {}
        Err(error) if !matches!(error.code(), Some(CentralCode::NotFound | CentralCode::Usage)) => {
            return Err(("unreachable", error.to_string()));
        }
        _ => {
            let why = "the central server has no account of yours with that name";
            return Err(("denied", why.to_owned()));
        }
    }
    grant_durably(handle, invite, inviter, user, name).await?;
    // So that the central tells the joiner the members' addresses.
    node_central::announce_members(handle, album).await;
    let addresses = handle.with(|node| {
        node.net.as_ref().map(net::Net::local_addr).map(reach::reachable_addresses).unwrap_or_default()
    });
    addresses.await.map_err(unreachable_refusal)
}

/// Makes a user a member, and waits until that is on disk.
pub async fn grant_durably(
    handle: &Handle,
    invite: Invite,
    inviter: Certificate,
    user: UserId,
    name: String,
) -> Result<(), JoinRefusal> {
    let grant = move |node: &mut Node| grant_membership(node, &invite, &inviter, user, name);
    if let Some(durable) = handle.with(grant).await.map_err(unreachable_refusal)?? {
        durable
            .await
            .map_err(|_| ("unreachable", "calotype is shutting down there".to_owned()))?
            .map_err(unreachable_refusal)?;
    }
    Ok(())
}

/// Makes a user a member, if the invite still holds. Returns what to await until that is on disk, or `None` if there is nothing to
/// write: the user has joined by this invite before, or has that role or a higher one.
pub fn grant_membership(
    node: &mut Node,
    invite: &Invite,
    inviter: &Certificate,
    user: UserId,
    name: String,
) -> Result<Option<Durable>, JoinRefusal> {
    let denied = |why: &str| Err(("denied", why.to_owned()));
    let Some(album) = node.engine.album(&invite.album) else {
        return denied("that device does not have the album yet");
    };
    if album.is_deleted() {
        return denied("its owner has deleted the album");
    }
    if node.followed(invite.album) != invite.album {
        return denied("the album has a new owner since this invitation was made; ask for a new one");
    }
    if let Err(why) = node.check_may_answer(invite, inviter, album) {
        return denied(&why.to_string());
    }
    if crdt::name::user_name(&name).ok().as_deref() != Some(&name) {
        return Err(("usage", "a name that no account can have".to_owned()));
    }
    let has_joined = seats::joined_users(album, &invite.id, invite.uses).contains(&user);
    let free_seat = seats::find_free_seat(album, invite, &user);
    if !has_joined && free_seat.is_none() {
        return denied("the code was used by another");
    }

    let role = node.engine.members(album).role_of(&user);
    if has_joined && role == Role::None {
        return denied("you were removed after you had joined with this code");
    }
    if has_joined || role >= invite.role {
        return Ok(None);
    }
    crate::swarm::require_room_for_member(album, Some((user, &name))).map_err(|it| ("denied", it.message))?;
    // If this node knows the name with another key, people have to decide who is meant. So this fails.
    node.claim_name(&name, user).map_err(|failure| ("denied", failure.message))?;
    let fact = Fact::Grant { user, role: invite.role, name, at: clock_ms(), invite: free_seat };
    let draft = crdt::Draft { facts: vec![fact], removes: Vec::new() };
    let token = node.write_draft(Origin::Background, invite.album, &draft).map(|written| written.token);
    Ok(Some(node.durable(token.map_err(|error| ("denied", error.to_string()))?)))
}

fn unreachable_refusal(failure: Failure) -> JoinRefusal {
    ("unreachable", failure.message)
}

/// Warns the owner of an album about each seat by which two users were let in. Warns once for each.
pub(crate) fn warn_of_doubled_seats(node: &mut Node, id: AlbumId) {
    let Some(album) = node.engine.album(&id).filter(|album| node.my_role(album) >= Role::Owner) else {
        return;
    };
    let (name, doubled_seats) = (album.name().to_owned(), album.invited_twice());
    for (seat, users) in doubled_seats {
        if node.codes.reported_doubles.insert(seat) {
            let users: Vec<String> = users.iter().map(|user| node.name_of(user)).collect();
            let users = users.join(" and ");
            news::warn(
                node,
                format!(
                    "one code let both {users} into {}: remove whoever was not meant with \0/removeUser",
                    name
                ),
            );
        }
    }
}
