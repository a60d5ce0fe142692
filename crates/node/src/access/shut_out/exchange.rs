//! Passes revocations and removals on to peers, and takes in theirs (docs/internals/protocol.md §12).
//!
//! Linked peers get the request `shut-out`, when the link begins and when there is something new. A device that is refused has no
//! link, so it gets its own proofs as the *farewell* of the connection. It keeps them and tells every member who still accepts it,
//! which is how a computer that was restored from an old backup can learn of them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::fact::Role;
use crdt::id::{AlbumId, PublicKey, UserId};
use crdt::keys::Certificate;
use net::{Net, Responder};
use tokio::sync::{mpsc, oneshot};

use super::Subject;
use super::proofs::{OPENING, PROOFS_MAX, Proof, Removal, Verdict, decode_proofs, encode_proofs};
use crate::access::gate::Gate;
use crate::run::{Input, Node, Snapshot};

/// The linked devices that know the request.
#[derive(Default)]
pub(crate) struct Partners(BTreeMap<PublicKey, Partner>);

struct Partner {
    user: UserId,
    /// What it was told on this link.
    told: BTreeSet<Subject>,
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
                let of_album = || Removal::of(self.engine.album(&album)?, user);
                self.shut_out.pauses.removal(album, user).cloned().or_else(of_album).map(Proof::Removal)
            }
        }
    }

    /// The albums from which a user was removed, as far as this computer knows.
    fn removals_of(&self, user: UserId) -> impl Iterator<Item = Subject> {
        let is_out = move |album: &&crdt::Album| {
            self.is_paused(album.id(), user) || matches!(album.lowered(&user), Some((_, Role::None, _)))
        };
        self.engine.all_albums().filter(is_out).map(move |album| Subject::Member(album.id(), user))
    }

    /// What to tell a user who is paused by member lists alone, of which no op is here.
    fn unlistings_of(&self, user: UserId) -> impl Iterator<Item = Proof> {
        let paused = self.paused_members().into_iter().filter(move |paused| paused.user == user);
        let by_list = paused.filter(move |paused| self.shut_out.pauses.removal(paused.album, user).is_none());

        by_list.map(|paused| Proof::Unlisted { album: paused.album, by: paused.by })
    }

    /// What a linked device of this user is to hear. Members get the other removals with the album's ops.
    fn subjects_for(&self, user: UserId) -> BTreeSet<Subject> {
        let is_member_of = |album: &AlbumId| {
            let has_role = self.engine.album(album).is_some_and(|album| album.role_of(&user) > Role::None);
            has_role && !self.is_paused(*album, user)
        };
        let shares_album_with = |other: &UserId| {
            self.engine
                .all_albums()
                .any(|album| album.role_of(other) > Role::None && is_member_of(&album.id()))
        };

        let revoked = self.shut_out.revocations.devices().map(|(user, device)| Subject::Device(user, device));
        let paused =
            self.shut_out.pauses.removals().map(|removal| Subject::Member(removal.album, removal.user));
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
        let proofs = subjects.filter_map(|subject| self.proof_of(subject)).chain(self.unlistings_of(user));
        let proofs: Vec<Proof> = proofs.take(PROOFS_MAX).collect();

        (!proofs.is_empty()).then(|| encode_proofs(&proofs))
    }
}

impl Node {
    /// Whether a linked device has yet to answer what it was told. The answer may let the user back into an album.
    #[doc(hidden)]
    pub fn awaits_verdicts(&self) -> bool {
        self.shut_out_partners.0.values().any(|partner| Arc::strong_count(&partner.requests) > 1)
    }

    fn take_proofs(&mut self, sender: PublicKey, proofs: Vec<Proof>) -> Vec<Verdict> {
        // Revocations come first, since a revoked device's word removes nobody.
        let revocations = proofs.iter().filter_map(|proof| match proof {
            Proof::Revocation(revocation) => Some(revocation.clone()),
            _ => None,
        });
        self.take_revocations(revocations.collect());

        let sending_user = self.known_devices.get(&sender).map(|known| known.certificate.user());
        let mut has_new_removal = false;
        let mut verdicts = Vec::new();
        for proof in proofs {
            verdicts.push(match proof {
                Proof::Revocation(it) if self.is_device_revoked(&it.user(), &it.device) => Verdict::Taken,
                Proof::Revocation(_) => Verdict::Ignored,
                Proof::Removal(removal) => {
                    let (verdict, is_new) = self.take_removal(removal, sending_user);
                    has_new_removal |= is_new;
                    verdict
                }
                Proof::Unlisted { album, by } => {
                    self.take_unlisting(album, by, sending_user);
                    Verdict::Ignored
                }
            });
        }

        if has_new_removal {
            self.access_changed();
        }
        verdicts
    }

    /// The word counts as the central's own would, if it comes from a member and the central does not list the album for this user.
    fn take_unlisting(&mut self, id: AlbumId, by: UserId, sender: Option<UserId>) {
        let Some(album) = self.engine.album(&id) else { return };
        let is_from_member = sender.is_some_and(|sender| album.role_of(&sender) > Role::None);
        let is_listed = self.central.listed_albums.iter().any(|listed| listed.album == id);

        if is_from_member && !is_listed && album.may(&by, Role::Curator) {
            let (name, by) = (album.name().to_owned(), self.name_of(&by));
            self.note_uninvited(id, name, by);
        }
    }

    fn take_verdict(&mut self, peer: PublicKey, subject: Subject, verdict: Verdict) {
        match (verdict, subject) {
            (Verdict::Taken, _) => self.note_heard(subject, peer),
            // Only this computer's own fetching goes by a member's word. Others stay paused until the later grant is here.
            (Verdict::Outdated, Subject::Member(album, user)) if Some(user) == self.user() => {
                self.forget_own_removal(album);
            }
            _ => {}
        }
    }
}

/// Called for a device whose program knows the request.
pub(crate) fn on_link_up(node: &mut Node, peer: PublicKey, user: UserId) {
    node.shut_out_partners.0.insert(peer, Partner { user, told: BTreeSet::new(), requests: Arc::new(()) });
    tell(node, peer);
}

pub(crate) fn on_link_down(node: &mut Node, peer: &PublicKey) {
    node.shut_out_partners.0.remove(peer);
}

/// Called for each request of a peer. One about an album that the user was removed from shows that the peer takes them for a member.
pub(crate) fn on_request(node: &mut Node, peer: PublicKey, body: &[u8]) {
    if node.engine.exclusions().members.is_empty() {
        return;
    }
    let (Some(me), Ok(call)) = (node.user(), engine::wire::decode_call(body)) else { return };
    let album = call.album();
    if !node.is_paused(album, me) {
        return;
    }

    match node.shut_out_partners.0.get_mut(&peer) {
        // Its answer says whether it had only not heard, or has a later grant.
        Some(partner) if Arc::strong_count(&partner.requests) == 1 => {
            partner.told.remove(&Subject::Member(album, me));
            tell(node, peer);
        }
        Some(_) => {}
        // An older program cannot be asked, so the member list decides.
        None if node.readable.shut_out.pauses.is_listed_again(album, me) => node.forget_own_removal(album),
        None => {}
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

    // A member who was let in again is no subject any more, so a second removal is told as news.
    let subjects = node.readable.subjects_for(partner.user);
    let untold = subjects.difference(&partner.told);
    let mut proofs: Vec<Proof> = untold.filter_map(|subject| node.readable.proof_of(*subject)).collect();
    partner.told.retain(|subject| subjects.contains(subject));
    partner.told.extend(proofs.iter().filter_map(Proof::subject));

    // These do not count as told, so that the op follows once it is here.
    proofs.extend(node.readable.unlistings_of(partner.user));
    if proofs.is_empty() {
        return;
    }

    let (handle, under_way) = (node.readable.handle.clone(), partner.requests.clone());
    platform::tasks::spawn(async move {
        for proofs in proofs.chunks(PROOFS_MAX) {
            // If the link has broken, the next one tells all again.
            let Some(verdicts) = ask(&net, peer, proofs).await else { break };

            let subjects: Vec<Subject> = proofs.iter().map_while(Proof::subject).collect();
            let take_verdicts = move |node: &mut Node| {
                for (subject, verdict) in subjects.into_iter().zip(verdicts) {
                    node.take_verdict(peer, subject, verdict);
                }
            };
            let _ = handle.with(take_verdicts).await;
        }
        drop(under_way);
    });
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
