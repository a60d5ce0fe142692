//! Decides whether the peers of a demo have *settled*: whether those that can reach each other are connected, and have exchanged
//! all changes and files. A story goes on to its next line only then, so it plays alike on a quick and on a slow computer.

use std::collections::BTreeSet;

use futures_util::future::try_join_all;

use super::peer::Peer;
use cli::api::{Replica, Replicas, Result};

/// Who has been connected with whom, as pairs of user ids. These find each other also while the central is down.
pub(crate) type Meetings = BTreeSet<(String, String)>;

/// What a running peer has said of itself.
pub(crate) struct PeerState<'a> {
    pub name: &'a str,
    pub replicas: Replicas,
}

#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Unsettled {
    /// Something is still to happen.
    NotYet(String),
    /// Two peers have received the same changes, and made different albums of them. No wait can help.
    Diverged(String),
}

/// Asks the peers that are running and logged in.
pub(crate) async fn read_states(peers: &[Peer]) -> Result<Vec<PeerState<'_>>> {
    let running: Vec<&Peer> = peers.iter().filter(|peer| peer.process.is_running()).collect();
    let answers = try_join_all(running.iter().map(|peer| peer.replicas())).await?;

    let states =
        running.into_iter().zip(answers).map(|(peer, replicas)| PeerState { name: &peer.name, replicas });
    Ok(states.filter(|state| !state.replicas.user.is_empty()).collect())
}

/// Checks that nothing is left to happen between these peers, and notes which of them are connected.
pub(crate) fn check(
    states: &[PeerState<'_>],
    has_central: bool,
    meetings: &mut Meetings,
) -> Result<(), Unsettled> {
    for PeerState { replicas, .. } in states {
        meetings.extend(replicas.linked.iter().map(|other| (replicas.user.clone(), other.clone())));
    }

    for one in states {
        if one.replicas.has_central != has_central {
            let state = if has_central { "is not" } else { "is still" };
            return Err(Unsettled::NotYet(format!("{} {state} connected with the central", one.name)));
        }

        if one.replicas.albums.values().any(|album| album.is_merging) {
            return Err(Unsettled::NotYet(format!("{} is still merging edits", one.name)));
        }

        for other in states.iter().filter(|other| other.name != one.name) {
            let have_met = meetings.contains(&(one.replicas.user.clone(), other.replicas.user.clone()));
            check_pair(one, other, has_central, have_met)?;
        }
        if has_central {
            check_removals_are_known(one, states)?;
            check_returns_are_known(one, states)?;
        }
    }
    Ok(())
}

/// Checks that `one` has got from `other` whatever it can.
fn check_pair(
    one: &PeerState<'_>,
    other: &PeerState<'_>,
    has_central: bool,
    have_met: bool,
) -> Result<(), Unsettled> {
    let (name, other_name) = (one.name, other.name);
    let (one, other) = (&one.replicas, &other.replicas);

    let is_linked = one.linked.contains(&other.user);
    let is_cut_off = refuses(one, other) || refuses(other, one);
    if is_cut_off && is_linked {
        return Err(Unsettled::NotYet(format!("{name} is still connected with {other_name}")));
    }

    for (id, own) in &one.albums {
        let Some(theirs) = other.albums.get(id) else { continue };
        let album = &own.name;

        let are_members =
            [own, theirs].iter().all(|copy| admits(copy, &one.user) && admits(copy, &other.user));
        if is_cut_off || !are_members || !(has_central || have_met) {
            continue;
        }

        if !is_linked {
            return Err(Unsettled::NotYet(format!("{name} is not connected with {other_name}")));
        }
        // Whoever has not got the other's last message cannot know of it. The story goes on, since that is what it wants to show.
        let is_unaware =
            own.lost_heads.contains(&theirs.heads_root) || theirs.lost_heads.contains(&own.heads_root);
        if own.heads != theirs.heads && is_unaware {
            continue;
        }
        if own.heads != theirs.heads {
            return Err(Unsettled::NotYet(format!(
                "{name} and {other_name} have different changes of {album}"
            )));
        }
        if own.digest != theirs.digest {
            let why =
                format!("{name} and {other_name} have the same changes of {album}, but different digests");
            return Err(Unsettled::Diverged(why));
        }
        if !own.wanted.is_disjoint(&theirs.files) {
            return Err(Unsettled::NotYet(format!("{name} lacks a file of {album} that {other_name} has")));
        }
    }
    Ok(())
}

/// Members send nothing to somebody who was removed. The central tells them, once the album's owner has told it.
fn check_removals_are_known(peer: &PeerState<'_>, states: &[PeerState<'_>]) -> Result<(), Unsettled> {
    let user = &peer.replicas.user;

    for (id, own) in peer.replicas.albums.iter().filter(|(_, own)| !own.removed.contains(user)) {
        let mut is_told = false;
        let mut is_contradicted = false;
        for PeerState { replicas: other, .. } in states {
            let Some(theirs) = other.albums.get(id) else { continue };
            let is_owner = theirs.owner.as_ref() == Some(&other.user);
            is_told |= is_owner && !other.is_offline && theirs.removed.contains(user);

            // A peer does not believe the central as long as a member still syncs with it.
            is_contradicted |= other.linked.contains(user) && admits(theirs, user);
        }

        if is_told && !is_contradicted {
            return Err(Unsettled::NotYet(format!(
                "{} has not heard of being removed from {}",
                peer.name, own.name
            )));
        }
    }
    Ok(())
}

/// Somebody who was removed and is added again must have heard of that, if they can reach the album's owner.
fn check_returns_are_known(peer: &PeerState<'_>, states: &[PeerState<'_>]) -> Result<(), Unsettled> {
    let user = &peer.replicas.user;

    for (id, own) in peer.replicas.albums.iter().filter(|(_, own)| own.removed.contains(user)) {
        let mut others = states.iter().map(|state| &state.replicas);
        let Some(owner) = others.find(|other| own.owner.as_ref() == Some(&other.user)) else { continue };

        let is_cut_off = refuses(owner, &peer.replicas) || refuses(&peer.replicas, owner);
        if !is_cut_off && owner.albums.get(id).is_some_and(|theirs| admits(theirs, user)) {
            return Err(Unsettled::NotYet(format!(
                "{} has not heard of being added to {} again",
                peer.name, own.name
            )));
        }
    }
    Ok(())
}

fn refuses(one: &Replicas, other: &Replicas) -> bool {
    one.is_offline || one.blocked.contains(&other.user)
}

/// Whether this copy of an album takes a user for a member. A copy that is still empty takes anybody.
fn admits(copy: &Replica, user: &str) -> bool {
    !copy.removed.contains(user) && (copy.members.contains(user) || copy.owner.is_none())
}

#[cfg(test)]
mod tests {
    use crdt::id::BlobHash;
    use node::ids::Hex;

    use super::*;

    /// Alice and bob, connected and with the same album. Their names serve as their ids.
    fn settled_pair() -> [PeerState<'static>; 2] {
        [("alice", "bob"), ("bob", "alice")].map(|(name, other)| {
            let album = Replica {
                name: "trip".to_owned(),
                owner: Some("alice".to_owned()),
                members: [name.to_owned(), other.to_owned()].into(),
                files: [Hex(BlobHash([1; 32]))].into(),
                ..Replica::default()
            };
            let replicas = Replicas {
                user: name.to_owned(),
                has_central: true,
                linked: [other.to_owned()].into(),
                albums: [("trip".to_owned(), album)].into(),
                ..Replicas::default()
            };
            PeerState { name, replicas }
        })
    }

    fn verdict_after(change_bobs_album: impl FnOnce(&mut Replica)) -> Result<(), Unsettled> {
        let mut states = settled_pair();
        change_bobs_album(states[1].replicas.albums.get_mut("trip").unwrap());
        check(&states, true, &mut Meetings::new())
    }

    #[test]
    fn a_missing_change_or_file_is_waited_for_but_another_digest_is_not() {
        assert_eq!(verdict_after(|_| {}), Ok(()));
        assert!(matches!(
            verdict_after(|album| album.heads.push("new".to_owned())),
            Err(Unsettled::NotYet(_))
        ));
        assert!(matches!(
            verdict_after(|album| album.wanted = [Hex(BlobHash([1; 32]))].into()),
            Err(Unsettled::NotYet(_))
        ));
        assert!(matches!(verdict_after(|album| album.digest.push('x')), Err(Unsettled::Diverged(_))));
    }

    #[test]
    fn a_file_that_nobody_has_is_not_waited_for() {
        assert_eq!(verdict_after(|album| album.wanted = [Hex(BlobHash([2; 32]))].into()), Ok(()));
    }
}
