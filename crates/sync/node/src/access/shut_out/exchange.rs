//! Passes revocations and ops about members on to peers, and takes in theirs (docs/internals/protocol.md §12).
//!
//! Linked peers get the request `shut-out`, when the link begins and when there is something new. A device that is refused has no
//! link, so it gets its own proofs as the *farewell* of the connection. It keeps them and tells every member who still accepts it,
//! which is how a computer that was restored from an old backup can learn of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::Role;
use crdt::id::{AlbumId, Digest, PublicKey, UserId};
use crdt::keys::Certificate;
use crdt::member_ops::{MemberOp, member_op_id};
use net::{Net, Responder};
use tokio::sync::{mpsc, oneshot};

use super::Subject;
use super::proofs::{OPENING, PROOFS_MAX, Proof, Removal, Verdict, decode_proofs, encode_proofs};
use crate::access::gate::Gate;
use crate::common::too_old;
use crate::run::{Input, Node, Snapshot};

/// The linked devices.
#[derive(Default)]
pub(crate) struct Partners(BTreeMap<PublicKey, Partner>);

struct Partner {
    user: UserId,
    /// What it was told on this link.
    told: BTreeSet<Subject>,
    /// The ids of the ops about members that it was sent on this link.
    told_ops: BTreeSet<Digest>,
    /// Those of them that it could not use yet, each with its album.
    postponed: BTreeSet<(AlbumId, Digest)>,
    /// Each request that waits for its answer holds a clone.
    requests: Arc<()>,
}

impl Snapshot {
    fn proof_of(&self, subject: Subject) -> Option<Proof> {
        match subject {
            Subject::Device(user, device) => {
                self.shut_out.revocations.get(&user, &device).cloned().map(Proof::Revocation)
            }
            Subject::Member(album, user) => {
                let Some((_, pause)) = self.engine.pauses(&album).find(|(paused, _)| *paused == user) else {
                    return Removal::of(self.engine.album(&album)?, user).map(Proof::Removal);
                };

                let id = [(member_op_id(&pause.op, &pause.by), pause.op)].into();
                let op = self.engine.member_ops(&album, &id).pop()?;
                Removal::by_op(album, user, op.text.clone()).map(Proof::Removal)
            }
        }
    }

    /// The albums from which a user was removed, as far as this computer knows.
    fn removals_of(&self, user: UserId) -> impl Iterator<Item = Subject> {
        let is_out = move |album: &&crdt::Album| {
            let is_former = matches!(album.lowered(&user), Some((_, Role::None, _)));
            self.removal_to_tell(album.id(), user).is_some()
                || (is_former && !self.engine.is_awaited(&album.id(), &user))
        };
        self.engine.all_albums().filter(is_out).map(move |album| Subject::Member(album.id(), user))
    }

    /// What a linked device of this user is to hear. Members get the other removals with the album's ops.
    fn subjects_for(&self, user: UserId) -> BTreeSet<Subject> {
        let is_member_of = |id: &AlbumId| {
            self.engine.album(id).is_some_and(|album| self.engine.members(album).may(&user, Role::Viewer))
        };
        let shares_album_with = |other: &UserId| {
            self.engine.all_albums().any(|album| album.lists(other) && is_member_of(&album.id()))
        };

        let revoked = self.shut_out.revocations.devices().map(|(user, device)| Subject::Device(user, device));
        let paused = self.engine.exclusions().members.iter();
        let paused = paused.filter(|(album, user)| self.removal_to_tell(*album, *user).is_some());
        let paused = paused.map(|(album, user)| Subject::Member(*album, *user));
        let with_receipts = self.shut_out.receipts.keys().copied();

        // Nobody is told of people or albums that they do not know.
        let mut known_users = BTreeMap::new();
        let mut subjects: BTreeSet<Subject> = revoked.chain(paused).chain(with_receipts).collect();
        subjects.retain(|subject| match subject {
            Subject::Device(owner, _) => *known_users
                .entry(*owner)
                .or_insert_with(|| *owner == user || Some(*owner) == self.user() || shares_album_with(owner)),
            Subject::Member(album, _) => is_member_of(album),
        });

        subjects.extend(self.removals_of(user));
        subjects
    }

    /// What to tell a device that the gate refuses.
    fn farewell_for(&self, certificate: &Certificate) -> Option<Vec<u8>> {
        let user = certificate.user();
        let subjects =
            std::iter::once(Subject::Device(user, certificate.device)).chain(self.removals_of(user));
        let proofs: Vec<Proof> =
            subjects.filter_map(|subject| self.proof_of(subject)).take(PROOFS_MAX).collect();

        (!proofs.is_empty()).then(|| encode_proofs(&proofs))
    }
}

impl Node {
    /// Whether a linked device has yet to answer what it was told. The answer may let the user back into an album.
    pub fn awaits_verdicts(&self) -> bool {
        self.shut_out_partners.0.values().any(|partner| Arc::strong_count(&partner.requests) > 1)
    }

    fn take_proofs(&mut self, sender: PublicKey, proofs: Vec<Proof>) -> Vec<Verdict> {
        // Revocations come first, since the verdict on an op depends on whether its device is revoked.
        let revocations = proofs.iter().filter_map(|proof| match proof {
            Proof::Revocation(revocation) => Some(revocation.clone()),
            _ => None,
        });
        self.take_revocations(revocations.collect());

        let checked: Vec<Option<Arc<MemberOp>>> =
            proofs.iter().map(|it| it.signed_op().map(Arc::new)).collect();
        let ops: Vec<Arc<MemberOp>> = checked.iter().flatten().cloned().collect();
        let mut are_here = self.take_member_ops(&ops).into_iter();

        let sending_user = self.known_devices.get(&sender).map(|known| known.certificate.user());
        let judge = |(proof, op): (Proof, Option<Arc<MemberOp>>)| {
            let is_here = op.and_then(|_| are_here.next());

            match (proof, is_here) {
                (Proof::Revocation(it), _) if self.is_device_revoked(&it.user(), &it.device) => {
                    Verdict::Taken
                }
                (Proof::MemberOp(_), Some(true)) => Verdict::Taken,
                (Proof::MemberOp(_), Some(false)) => Verdict::Later,
                (Proof::Removal(removal), Some(is_here)) => {
                    self.judge_removal(&removal, is_here, sending_user)
                }
                _ => Verdict::Ignored,
            }
        };
        proofs.into_iter().zip(checked).map(judge).collect()
    }

    /// Whether the subject of a signed removal gets anything from here, now that the engine has seen its op.
    fn judge_removal(&self, removal: &Removal, is_op_here: bool, sender: Option<UserId>) -> Verdict {
        let (id, user) = (removal.album, removal.user);
        if self.left_out.contains(&id) {
            return Verdict::Ignored;
        }

        // The answer is the same for an album that is not here, so that nobody can probe for ids.
        let knows_sender = |album: &&crdt::Album| sender.is_some_and(|sender| album.was_named(&sender));
        let Some(album) = self.engine.album(&id).filter(knows_sender) else { return Verdict::Taken };

        if !self.engine.members(album).may(&user, Role::Viewer) {
            Verdict::Taken
        } else if is_op_here {
            Verdict::Outdated
        } else {
            Verdict::Ignored
        }
    }

    fn take_verdict(&mut self, peer: PublicKey, topic: Topic, verdict: Verdict) {
        match (topic, verdict) {
            (Topic::Subject(subject), Verdict::Taken) => self.note_heard(subject, peer),
            (Topic::Op(album, op), Verdict::Later) => {
                if let Some(partner) = self.shut_out_partners.0.get_mut(&peer) {
                    partner.postponed.insert((album, op));
                }
            }
            _ => {}
        }
    }

    /// Lets the engine fetch from a peer although this user is said to be removed.
    fn go_on_fetching_from(&mut self, peer: PublicKey) {
        let now = self.now();
        self.engine.note_told_of_own_removals(now, peer);
    }
}

/// What a proof is about, for the verdict on it.
#[derive(Clone, Copy)]
enum Topic {
    Subject(Subject),
    /// An op about members, by its id.
    Op(AlbumId, Digest),
}

pub(crate) fn on_link_up(node: &mut Node, peer: PublicKey, user: UserId) {
    let partner = Partner {
        user,
        told: BTreeSet::new(),
        told_ops: BTreeSet::new(),
        postponed: BTreeSet::new(),
        requests: Arc::new(()),
    };
    node.shut_out_partners.0.insert(peer, partner);
    tell(node, peer);
}

pub(crate) fn on_link_down(node: &mut Node, peer: &PublicKey) {
    node.shut_out_partners.0.remove(peer);
}

/// Called for each request of a peer. One about an album shows that the peer has it, and takes this user for a member.
pub(crate) fn on_request(node: &mut Node, peer: PublicKey, body: &[u8]) {
    let has_postponed = node.shut_out_partners.0.get(&peer).is_some_and(|it| !it.postponed.is_empty());
    if !has_postponed && node.engine.exclusions().members.is_empty() {
        return;
    }
    let Ok(album) = engine::wire::decode_call(body).map(|call| call.album()) else { return };
    let is_out = node.engine.is_excluded_from(album);

    let Some(partner) = node.shut_out_partners.0.get_mut(&peer) else { return };

    let due: Vec<_> = partner.postponed.extract_if(.., |(of_album, _)| *of_album == album).collect();
    partner.told_ops.retain(|op| !due.contains(&(album, *op)));
    if is_out || !due.is_empty() {
        tell(node, peer);
    }
}

/// Tells each linked device what it has not been told yet.
pub(super) fn tell_linked_peers(node: &mut Node) {
    for peer in node.shut_out_partners.0.keys().copied().collect::<Vec<_>>() {
        tell(node, peer);
    }
}

/// Has the linked devices answer about a subject, even if they were told of it before.
pub(super) fn tell_again(node: &mut Node, subject: Subject) {
    for partner in node.shut_out_partners.0.values_mut() {
        partner.told.remove(&subject);
    }
    tell_linked_peers(node);
}

fn tell(node: &mut Node, peer: PublicKey) {
    let (Some(net), Some(partner)) = (node.net.clone(), node.shut_out_partners.0.get_mut(&peer)) else {
        return;
    };

    let mut untold = partner.take_untold(&node.readable, &peer);
    if untold.is_empty() {
        if Arc::strong_count(&partner.requests) == 1 {
            node.go_on_fetching_from(peer);
        }
        return;
    }

    let (handle, under_way) = (node.readable.handle.clone(), partner.requests.clone());
    platform::tasks::spawn(async move {
        while !untold.is_empty() {
            let (topics, proofs): (Vec<Topic>, Vec<Proof>) =
                take_one_message(&mut untold).into_iter().unzip();

            let Some(verdicts) = ask(&net, peer, &proofs).await else {
                return handle.enqueue(move |node| node.shut_out_partners.forget_what_was_told(&peer));
            };
            let take_verdicts = move |node: &mut Node| {
                for (topic, verdict) in topics.into_iter().zip(verdicts) {
                    node.take_verdict(peer, topic, verdict);
                }
            };
            let _ = handle.with(take_verdicts).await;
        }

        // Now the peer has heard everything, and the engine may start a round with it.
        handle.enqueue(move |node| {
            drop(under_way);
            tell(node, peer);
        });
    });
}

impl Partners {
    /// After a request that has failed, everything is told again at the next occasion.
    fn forget_what_was_told(&mut self, peer: &PublicKey) {
        if let Some(partner) = self.0.get_mut(peer) {
            partner.told.clear();
            partner.told_ops.clear();
        }
    }
}

impl Partner {
    /// The proofs that it has not been told yet. From now on they count as told.
    fn take_untold(&mut self, node: &Snapshot, peer: &PublicKey) -> Vec<(Topic, Proof)> {
        // The ops come first, since they may appoint whoever has signed a removal.
        let mut untold = Vec::new();
        for album in node.engine.all_albums().map(crdt::Album::id) {
            let mut ids = node.engine.member_ops_for_peer(&album, peer, &self.user);
            ids.retain(|id, _| self.told_ops.insert(*id));

            let ops = node.engine.member_ops(&album, &ids).into_iter();
            untold.extend(ops.map(|op| (Topic::Op(album, op.id), Proof::MemberOp(op.text.clone()))));
        }

        // A member who was let in again is no subject any more, so a second removal is told as news.
        let subjects = node.subjects_for(self.user);
        self.told.retain(|subject| subjects.contains(subject));
        for subject in subjects {
            if !self.told.contains(&subject)
                && let Some(proof) = node.proof_of(subject)
            {
                self.told.insert(subject);
                untold.push((Topic::Subject(subject), proof));
            }
        }
        untold
    }
}

/// Takes as many proofs from the front as one message has room for.
fn take_one_message(untold: &mut Vec<(Topic, Proof)>) -> Vec<(Topic, Proof)> {
    let mut places = 0;
    let fits = |(_, proof): &&(Topic, Proof)| {
        places += proof.places().unwrap_or(1);
        places <= PROOFS_MAX
    };

    let count = untold.iter().take_while(fits).count();
    untold.drain(..count).collect()
}

async fn ask(net: &Net, peer: PublicKey, proofs: &[Proof]) -> Option<Vec<Verdict>> {
    let mut replies = net.request(peer, encode_proofs(proofs)).await.ok()?;
    serde_json::from_slice(&replies.next().await?.ok()?).ok()
}

pub(crate) fn is_request(body: &[u8]) -> bool {
    body.starts_with(OPENING.as_bytes())
}

/// Takes in the request of a linked device, and answers once the news is on the disk.
pub(crate) fn answer(node: &mut Node, peer: PublicKey, body: &[u8], mut responder: Responder) {
    let Some(proofs) = decode_proofs(body) else {
        return node.note_refusal("request_form", Some(peer), 1, "proofs that cannot be read");
    };
    let verdicts = node.take_proofs(peer, proofs);
    let verdicts = serde_json::to_vec(&verdicts).expect("plain data has a JSON text");

    let written = node.queued_writes();
    platform::tasks::spawn(async move {
        if written.await.is_ok() && responder.send(&verdicts).await.is_ok() {
            let _ = responder.finish().await;
        }
    });
}

/// The gate as the network layer gets it: it also tells a refused device why, and takes in what this one is told.
///
/// It has no `Handle`, because a handle keeps the home locked, and the network layer can outlive the node.
pub(crate) struct GateWithFarewells {
    gate: Arc<Gate>,
    peer_inputs: mpsc::Sender<Input>,
}

impl GateWithFarewells {
    pub(crate) fn of(node: &Node) -> Arc<Self> {
        Arc::new(GateWithFarewells { gate: node.gate.clone(), peer_inputs: node.peer_inputs.clone() })
    }
}

impl net::Policy for GateWithFarewells {
    fn may_link(&self, device: &PublicKey, certificate: &Certificate) -> bool {
        self.gate.may_link(device, certificate)
    }

    fn refuse_program(&self, certificate: &Certificate, hello: &[u8]) -> Option<String> {
        if !too_old::is_too_old(hello) {
            return None;
        }

        // If the queue is full, the device's next attempt is noted.
        let (certificate, hello) = (certificate.clone(), hello.to_vec());
        let note = move |node: &mut Node| node.note_too_old(certificate, &hello);
        let _ = self.peer_inputs.try_send(Input::Closure(Box::new(note)));

        Some(too_old::GOODBYE.to_owned())
    }

    fn may_read(&self, device: &PublicKey, topic: &AlbumId) -> bool {
        self.gate.may_read(device, topic)
    }

    fn farewell(&self, certificate: &Certificate) -> net::Farewell {
        // Strangers can connect as often as they like, and must not keep the node's loop busy.
        if !self.gate.has_shut_out(certificate) {
            return Box::pin(std::future::ready(None));
        }

        let (peer_inputs, certificate) = (self.peer_inputs.clone(), certificate.clone());
        let (answer, answered) = oneshot::channel();
        let ask = move |node: &mut Node| drop(answer.send(node.farewell_for(&certificate)));

        Box::pin(async move {
            peer_inputs.send(Input::Closure(Box::new(ask))).await.ok()?;
            answered.await.ok()?
        })
    }

    fn take_farewell(&self, peer: PublicKey, farewell: Vec<u8>) {
        let Some(proofs) = decode_proofs(&farewell) else { return };
        let take = move |node: &mut Node| drop(node.take_proofs(peer, proofs));

        // If the queue is full, the next attempt to connect brings the farewell again.
        let _ = self.peer_inputs.try_send(Input::Closure(Box::new(take)));
    }
}
