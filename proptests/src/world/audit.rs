//! Checks the albums of a world. Each replica is compared with the simple model at any time. When the world is quiet, more
//! sentences of docs/internals/protocol.md are checked that do not need the model.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::{Fact, Role};
use crdt::id::{AlbumId, HeaderHash, PublicKey, UserId};
use crdt::op::Op;
use crdt::{Album, FactId};

use super::{PeerIndex, World};
use crate::forks::Forks;
use crate::model::Model;

/// Albums with more ops are not compared with the model, as it is slow.
const MODEL_OPS_MAX: usize = 700;
/// At the end of a run replicas may have received different ops. At most this many different sets are compared with the model.
const MODELS_MAX: usize = 6;

impl World {
    /// Compares a peer's album with the simple model.
    pub fn judge(&self, at: PeerIndex, album: AlbumId) {
        if let Some(here) = self.engine(at).album(&album).filter(|here| here.has_genesis()) {
            compare(at, here, &Model::of(here.ops()));
        }
    }

    /// Checks everything that a run must not have broken. To be called after [`World::settle`].
    pub fn audit(&self, album: AlbumId) {
        let running = (0..self.peers.len()).filter(|at| self.peers[*at].is_honest());
        let here: Vec<(PeerIndex, &Album)> = running
            .filter_map(|at| Some((at, self.peers[at].engine.as_ref()?.album(&album)?)))
            .filter(|(_, here)| here.has_genesis())
            .collect();
        let mut judged: BTreeMap<Vec<HeaderHash>, Model> = BTreeMap::new();
        for (at, here) in &here {
            self.nothing_is_lost(*at, here);
            self.nothing_is_forged(*at, here);
            self.no_seq_is_used_twice(*at, here);
            within_bounds(*at, here);
            let mut received: Vec<HeaderHash> = here.ops().map(|op| op.hash).collect();
            received.sort_unstable();
            if received.len() > MODEL_OPS_MAX || judged.len() >= MODELS_MAX && !judged.contains_key(&received)
            {
                continue;
            }
            let model = judged.entry(received).or_insert_with(|| Model::of(here.ops()));
            compare(*at, here, model);
        }
        judged.values().for_each(removals_hold);
        judged.values().for_each(nobody_extends_his_own_rights);
        self.what_all_had_seen_stays(album, &here);
    }

    /// No peer has lost an op that it had acknowledged as durable.
    fn nothing_is_lost(&self, at: PeerIndex, here: &Album) {
        let told = self.peers[at].acknowledged.iter();
        let mut of_album = told.filter(|(album, _)| *album == here.id());
        assert!(of_album.all(|(_, hash)| here.knows(hash)), "peer {at} lost what it acknowledged");
    }

    /// Each op with an honest device as its author was really written by that device.
    fn nothing_is_forged(&self, at: PeerIndex, here: &Album) {
        let devices = actors(here);
        for op in here.ops() {
            let Some(author) = devices.get(&op.header.actor).and_then(|device| self.peer_by_key.get(device))
            else {
                continue;
            };
            assert!(
                here.user_of_actor(&op.header.actor) == Some(self.peers[*author].user),
                "peer {at} takes a device of peer {author} for another user's"
            );
            assert!(
                !self.peers[*author].is_honest() || self.authored.contains(&(here.id(), op.hash)),
                "peer {at} took in an op that bears the name of peer {author}, who did not write it"
            );
        }
    }

    /// No honest device has given the same sequence number to two ops, unless its disk was restored from a backup.
    fn no_seq_is_used_twice(&self, at: PeerIndex, here: &Album) {
        let devices = actors(here);
        for (one, _) in here.forks() {
            let Some(op) = here.op(&one) else { continue };
            let device = devices.get(&op.header.actor);
            let author = device.and_then(|device| self.peer_by_key.get(device));
            let excused = author.is_none_or(|author| !self.peers[*author].is_honest())
                || self.restored.contains(&op.header.actor);
            assert!(excused, "peer {at} sees that honest peer {author:?} used a seq twice");
        }
    }

    /// Remembers the valid ops that are on the disk of every honest peer that ever opened the album. Whoever removes their author
    /// later has seen them, so they must stay valid. To be called when the album is settled.
    ///
    /// That holds for peers that know of the same removals and revocations as the members do. A device that is shut out hears of no
    /// more, so it may go by an *earlier* removal, which is on hold for all others (`scenarios/revoked_removal.txt`).
    pub(crate) fn note_seen_by_all(&mut self, album: AlbumId) {
        let Some(reference) = self.reference(album) else {
            return;
        };
        let here = self.album(reference, album);
        let cheats: BTreeSet<UserId> = self.cheats().collect();
        let witnesses: Vec<PeerIndex> = (0..self.peers.len())
            .filter(|at| {
                let peer = &self.peers[*at];
                peer.is_honest() && !peer.has_left && peer.disk.entered.contains(&album)
            })
            .collect();
        let seen = here.ops().filter(|op| {
            here.is_valid(&op.hash) == Some(true)
                && here.author_of(&op.hash).is_some_and(|user| !cheats.contains(&user))
                && witnesses.iter().all(|at| self.peers[*at].disk.has(album, &op.hash))
        });
        let seen: BTreeSet<HeaderHash> = seen.map(|op| op.hash).collect();
        let changes = changes_of_rights(here);
        let knows_the_same = |at: &PeerIndex| {
            let peer = &self.peers[*at];
            match peer.engine.as_ref().and_then(|engine| engine.album(&album)) {
                Some(there) => changes_of_rights(there) == changes,
                None => changes.iter().all(|change| peer.disk.has(album, change)),
            }
        };
        for at in witnesses.into_iter().filter(knows_the_same).collect::<Vec<_>>() {
            self.seen_by_all.entry(album).or_default().entry(at).or_default().extend(&seen);
        }
    }

    fn cheats(&self) -> impl Iterator<Item = UserId> + '_ {
        let cheats = self.peers.iter().filter(|peer| !peer.is_honest());
        cheats.map(|peer| peer.user)
    }

    /// Ops that everybody had seen at some time are still valid.
    fn what_all_had_seen_stays(&self, album: AlbumId, replicas: &[(PeerIndex, &Album)]) {
        let cheats: BTreeSet<UserId> = self.cheats().collect();
        for (at, here) in replicas {
            // A cheating curator can hide a member's ops: they remove the member and pretend not to have seen the ops. This is a
            // known limit.
            let curators = named_curators(here.ops());
            if here.owner().is_none_or(|owner| cheats.contains(&owner)) || !curators.is_disjoint(&cheats) {
                continue;
            }
            for hash in self.seen_by_all.get(&album).and_then(|seen| seen.get(at)).into_iter().flatten() {
                assert_ne!(
                    here.is_valid(hash),
                    Some(false),
                    "peer {at} holds op {hash:?}, which all had seen"
                );
            }
        }
    }
}

/// The valid ops that can change the verdict on ops that do not build on them: limits, accepts and revocations.
fn changes_of_rights(here: &Album) -> BTreeSet<HeaderHash> {
    let is_change =
        |fact: &Fact| matches!(fact, Fact::Role { .. } | Fact::Accept { .. } | Fact::Revoke { .. });
    let changes = here.ops().filter(|op| op.facts.iter().any(|text| is_change(&text.fact)));
    changes.map(|op| op.hash).filter(|hash| here.is_valid(hash) == Some(true)).collect()
}

/// The device key of each actor, from the introduction in its first op.
fn actors(here: &Album) -> BTreeMap<crdt::id::ActorId, PublicKey> {
    let intros = here.ops().filter_map(|op| op.header.intro.map(|intro| (op, intro)));
    intros
        // Left out: a user's root key can be used on all their devices, so it does not show which one wrote the op.
        .filter(|(_, intro)| !intro.is_root())
        .map(|(op, intro)| (op.header.actor, intro.device))
        .collect()
}

/// The users that any of these ops makes a curator.
fn named_curators<'a>(ops: impl Iterator<Item = &'a Arc<Op>>) -> BTreeSet<UserId> {
    let facts = ops.flat_map(|op| &op.facts);
    let curators = facts.filter_map(|text| match &text.fact {
        Fact::Grant { user, role, .. } | Fact::Role { user, role, .. } if *role == Role::Curator => {
            Some(*user)
        }
        _ => None,
    });
    curators.collect()
}

/// Checks that an album and the model agree about valid ops, visible facts, needed ops and roles.
fn compare(at: PeerIndex, here: &Album, model: &Model) {
    let valid: BTreeSet<HeaderHash> =
        here.ops().map(|op| op.hash).filter(|hash| here.is_valid(hash) == Some(true)).collect();
    assert!(valid == model.valid, "peer {at} holds other ops valid than the model");
    let live: BTreeSet<FactId> = here.elements().map(|element| element.id).collect();
    assert!(live == model.live, "peer {at} shows other facts than the model");
    let needed: BTreeSet<HeaderHash> = here.needed_ops().map(|op| op.hash).collect();
    assert!(needed == model.needed(), "peer {at} needs other ops than the model");
    for member in here.members() {
        let expected = model.role_of(&member.user);
        assert!(
            member.role == expected,
            "peer {at} calls {:?} {}, the model {expected}",
            member.user,
            member.role
        );
    }
}

/// If a member was removed, their ops that the remover had not seen are not valid, unless somebody has accepted them. Ops that
/// knew of the removal are another case.
fn removals_hold(model: &Model) {
    let accepted = model.accepted();
    for removal in
        model.ops().filter(|op| model.valid.contains(&op.hash) && model.user(&op.hash) == model.owner())
    {
        let gone = removal.facts.iter().filter_map(|text| match &text.fact {
            Fact::Role { user, role: Role::None, .. } if *user != model.owner() => Some(*user),
            _ => None,
        });
        for user in gone {
            for op in model.ops().filter(|op| model.user(&op.hash) == user) {
                let apart = !model.sees(&op.hash, &removal.hash) && !model.sees(&removal.hash, &op.hash);
                let is_revoke = op.facts.iter().any(|text| matches!(text.fact, Fact::Revoke { .. }));
                let shows = model.valid.contains(&op.hash);
                assert!(
                    !(apart && shows) || is_revoke || accepted.contains(&op.hash),
                    "an op of a removed member shows that the remover had not seen"
                );
            }
        }
    }
}

/// Only the owner has made curators, and nobody has a higher role than somebody else gave them.
fn nobody_extends_his_own_rights(model: &Model) {
    let mut named: BTreeMap<UserId, Role> = BTreeMap::new();
    for op in model.ops().filter(|op| model.valid.contains(&op.hash)) {
        let author = model.user(&op.hash);
        for text in &op.facts {
            let (Fact::Grant { user, role, .. } | Fact::Role { user, role, .. }) = &text.fact else {
                continue;
            };
            assert!(
                *role < Role::Curator || author == model.owner(),
                "somebody but the owner made a curator"
            );
            if author != *user {
                let highest = named.entry(*user).or_insert(Role::None);
                *highest = (*highest).max(*role);
            }
        }
    }
    let users: BTreeSet<UserId> = model.ops().map(|op| model.user(&op.hash)).collect();
    for user in users.iter().filter(|user| **user != model.owner()) {
        let most = named.get(user).copied().unwrap_or(Role::None);
        assert!(model.role_of(user) <= most, "{user:?} has a role that nobody gave");
    }
}

/// The buffer for ops that came before their past keeps to its limits.
fn within_bounds(at: PeerIndex, here: &Album) {
    use crdt::limits::{WAITING_BYTES_MAX, WAITING_OPS_MAX};
    let (ops, bytes) = (here.waiting_count(), here.waiting_bytes());
    assert!(
        ops <= WAITING_OPS_MAX && bytes <= WAITING_BYTES_MAX,
        "peer {at} keeps {ops} early ops of {bytes} bytes"
    );
}
