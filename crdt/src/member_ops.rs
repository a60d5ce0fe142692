//! Ops about members, as they travel without their album (docs/internals/protocol.md §12).
//!
//! Such an op gives, changes or ends roles, or revokes a device. It comes with the certificate of its signer, so its signature can
//! be checked without the ops on which it builds. Whether the signer had the right to write it is for the receiver to judge.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::fact::{Fact, Role};
use crate::header::OpRef;
use crate::id::{AlbumId, Digest, HeaderHash, PublicKey, UserId};
use crate::keys::{Certificate, Domain, verify};
use crate::op::Op;

/// Longest op that travels alone. It has room for about a hundred removals.
pub const MEMBER_OP_BYTES_MAX: usize = 16 * 1024;
/// Most bytes of ops that a [`MemberOps`] keeps of one device. An ordinary op has about 600.
pub const DEVICE_BYTES_MAX: usize = 1024 * 1024;
/// The same for all devices of one user. It is more, so that a stolen computer cannot use up its owner's room.
pub const USER_BYTES_MAX: usize = 4 * DEVICE_BYTES_MAX;
/// The same for all users but the album's owner.
pub const CURATORS_BYTES_MAX: usize = 4 * USER_BYTES_MAX;
/// Most ops that one fact overrules. Their hashes have to fit into the fact.
pub(crate) const OVERRULED_MAX: usize = 64;

/// An op's text and its signer's certificate, as they were received. Nothing of it is checked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UncheckedOp {
    /// The op's text.
    pub op: String,
    /// The certificate of the device that has signed it.
    pub by: Certificate,
}

/// An op that is only about members, and whose signature is checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberOp {
    /// Tells it from other ops. Two users can certify one device key, so it covers the signer as well as the op's hash.
    pub id: Digest,
    /// The album that it belongs to.
    pub album: AlbumId,
    /// The hash of its header.
    pub hash: HeaderHash,
    /// How a peer is asked for it.
    pub reference: OpRef,
    /// The user who has signed it.
    pub by: UserId,
    /// The roles that it gives, changes or ends.
    pub changes: Vec<RoleChange>,
    /// The device of its signer that it revokes.
    pub revoked: Option<PublicKey>,
    /// The ops that its facts name under the key `over`.
    pub overruled: Vec<HeaderHash>,
    /// The form in which it is stored and passed on.
    pub text: UncheckedOp,
}

/// One grant or limit, with the op that has it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RoleChange {
    /// The op.
    pub op: HeaderHash,
    /// The op's Lamport time.
    pub lamport: u64,
    /// The user who has signed the op.
    pub by: UserId,
    /// The device on which they did.
    pub device: PublicKey,
    /// The user whose role it is about.
    pub user: UserId,
    /// That user's new role. [`Role::None`] makes it a removal.
    pub role: Role,
    /// Whether it also takes a higher role away.
    pub is_limit: bool,
}

impl RoleChange {
    /// `None` for a fact of another kind. `op` is the hash and the Lamport time of the fact's op.
    pub(crate) fn of(fact: &Fact, op: (HeaderHash, u64), by: UserId, device: PublicKey) -> Option<Self> {
        let (Fact::Grant { user, role, .. } | Fact::Role { user, role, .. }) = fact else { return None };

        let (op, lamport) = op;
        let is_limit = matches!(fact, Fact::Role { .. });
        Some(RoleChange { op, lamport, by, device, user: *user, role: *role, is_limit })
    }

    /// Whether it ends the membership.
    pub fn is_removal(&self) -> bool {
        self.role == Role::None
    }
}

impl UncheckedOp {
    /// `None` unless the op is short enough, says nothing but who is a member, and is signed by the certified device.
    pub fn check(self) -> Option<MemberOp> {
        let (op, member_op) = self.read()?;

        let by = &member_op.text.by;
        let is_signed = by.is_valid() && verify(&by.device, Domain::Op, op.header_text().as_bytes(), &op.sig);
        is_signed.then_some(member_op)
    }

    /// As [`UncheckedOp::check`], for an op from the caller's own store, whose signatures were checked before it was written.
    pub fn trust(self) -> Option<MemberOp> {
        self.read().map(|(_, member_op)| member_op)
    }

    fn read(self) -> Option<(Op, MemberOp)> {
        if self.op.len() > MEMBER_OP_BYTES_MAX {
            return None;
        }
        let op = Op::decode(&self.op).ok()?;
        let (by, device) = (self.by.user(), self.by.device);

        let change_of = |fact| RoleChange::of(fact, (op.hash, op.header.lamport), by, device);
        let changes: Vec<RoleChange> = op.facts.iter().filter_map(|text| change_of(&text.fact)).collect();
        let revoked = op.facts.iter().find_map(|text| match text.fact {
            Fact::Revoke { device, .. } => Some(device),
            _ => None,
        });

        // The root key revokes devices and does nothing else. An op with any other fact must not reach the central server.
        let is_well_formed = if device == self.by.root {
            revoked.is_some()
        } else {
            !changes.is_empty() && changes.len() == op.facts.len()
        };
        if !is_well_formed {
            return None;
        }

        let member_op = MemberOp {
            id: member_op_id(&op.hash, &by),
            album: op.header.album?,
            hash: op.hash,
            reference: op.reference(),
            by,
            overruled: (0..op.facts.len()).flat_map(|index| overruled_by(&op, index)).collect(),
            changes,
            revoked,
            text: self,
        };
        Some((op, member_op))
    }
}

/// See [`MemberOp::id`].
pub fn member_op_id(op: &HeaderHash, by: &UserId) -> Digest {
    Digest(blake3::derive_key("calotype 1 member op id", &[op.0, by.0].concat()))
}

/// A hash of sorted ids. Two sides that have the same one need not exchange their ops.
pub fn digest_of_ids<'a>(sorted_ids: impl Iterator<Item = &'a Digest>) -> Digest {
    let mut hasher = blake3::Hasher::new();
    for id in sorted_ids {
        hasher.update(&id.0);
    }
    Digest(*hasher.finalize().as_bytes())
}

/// The ops that a fact lists under its key `over`. A value of another form lists none, since older programs accept any.
pub(crate) fn overruled_by(op: &Op, fact_index: usize) -> Vec<HeaderHash> {
    #[derive(Deserialize)]
    struct Overruling {
        over: Vec<HeaderHash>,
    }

    let overruling = op.fact_text(fact_index).and_then(|text| serde_json::from_str::<Overruling>(text).ok());
    overruling.map(|it| it.over).unwrap_or_default()
}

/// Adds the key `over` to the text of a fact.
pub(crate) fn with_overruled(mut fact_text: String, overruled: &[HeaderHash]) -> String {
    let hashes: Vec<String> =
        overruled.iter().take(OVERRULED_MAX).map(|hash| format!("\"{hash}\"")).collect();

    // The text ends with the brace that closes the fact.
    fact_text.pop();
    format!(r#"{fact_text},"over":[{}]}}"#, hashes.join(","))
}

/// The ops about one album's members that a peer or the central server keeps, within the limits for each signer.
#[derive(Debug, Clone, Default)]
pub struct MemberOps {
    by_id: BTreeMap<Digest, Arc<MemberOp>>,
    bytes_by_signer: BTreeMap<(UserId, PublicKey), usize>,
}

impl MemberOps {
    /// Whether the op's signer has room for it, in an album of this owner.
    pub fn has_room_for(&self, op: &MemberOp, owner: &UserId) -> bool {
        let fits = |limit: usize, counts: &dyn Fn(&UserId, &PublicKey) -> bool| {
            let counted = self.bytes_by_signer.iter().filter(|((user, device), _)| counts(user, device));
            counted.map(|(_, bytes)| bytes).sum::<usize>() + op.text.op.len() <= limit
        };

        fits(DEVICE_BYTES_MAX, &|user, device| *user == op.by && *device == op.text.by.device)
            && fits(USER_BYTES_MAX, &|user, _| *user == op.by)
            && (op.by == *owner || fits(CURATORS_BYTES_MAX, &|user, _| user != owner))
    }

    /// Adds an op, unless it is here. The caller has asked [`MemberOps::has_room_for`].
    pub fn insert(&mut self, op: Arc<MemberOp>) {
        if !self.contains(&op.id) {
            *self.bytes_by_signer.entry((op.by, op.text.by.device)).or_default() += op.text.op.len();
            self.by_id.insert(op.id, op);
        }
    }

    /// Removes an op, if it is here.
    pub fn remove(&mut self, id: &Digest) {
        let Some(op) = self.by_id.remove(id) else { return };

        if let Some(bytes) = self.bytes_by_signer.get_mut(&(op.by, op.text.by.device)) {
            *bytes -= op.text.op.len();
        }
        self.bytes_by_signer.retain(|_, bytes| *bytes > 0);
    }

    /// Whether the op with this [id](MemberOp::id) is here.
    pub fn contains(&self, id: &Digest) -> bool {
        self.by_id.contains_key(id)
    }

    /// The op with this [id](MemberOp::id).
    pub fn get(&self, id: &Digest) -> Option<&Arc<MemberOp>> {
        self.by_id.get(id)
    }

    /// Whether one of the ops is by the owner, and makes this user a curator.
    pub fn appoints(&self, user: &UserId, owner: &UserId) -> bool {
        let mut by_owner = self.iter().filter(|op| op.by == *owner).flat_map(|op| &op.changes);
        by_owner.any(|change| change.user == *user && change.role == Role::Curator)
    }

    /// All ops, in the order of their ids.
    pub fn iter(&self) -> impl ExactSizeIterator<Item = &Arc<MemberOp>> {
        self.by_id.values()
    }
}
