//! Keeps the signed ops about each album's members, and hands them to the users whom the album's list names.
//!
//! A computer that was off learns from them who was removed or let in, before it sends any photo. The central keeps all of them,
//! because a member's newest op may lose to a concurrent removal. It cannot judge them, and checks only who has signed them.

use std::collections::BTreeMap;
use std::sync::Arc;

use crdt::id::{AlbumId, Digest, PublicKey, UserId};
use crdt::member_ops::{MemberOp, MemberOps, digest_of_ids};

use crate::limits::{
    MEMBER_OPS_BYTES_MAX, MEMBER_OPS_BYTES_OF_CURATORS_MAX, MEMBER_OPS_BYTES_PER_DEVICE_MAX,
    MEMBER_OPS_BYTES_PER_USER_MAX, PUSHES_PER_REQUEST_MAX,
};
use crate::proto::{MemberOpsPage, MemberOpsSummary, Role, count_fitting};
use crate::registry::{Delivery, Registry, Result, SessionId};

/// In an album with more members, a grant causes no push. Each push makes its receiver read all lists again.
const PUSHED_GRANTS_MEMBERS_MAX: usize = 32;

/// The ops of all albums.
#[derive(Debug, Default)]
pub(in crate::registry) struct KeptOps {
    albums: BTreeMap<AlbumId, OpsOfAlbum>,
    bytes: usize,
    /// By the owner of their albums, and by the user and the device that have signed them.
    bytes_by_signer: BTreeMap<UserId, BTreeMap<(UserId, PublicKey), usize>>,
}

impl KeptOps {
    /// Whether the op's signer has room for so many more bytes in the albums of this owner.
    fn has_room(&self, owner: &UserId, op: &MemberOp, bytes: usize) -> bool {
        let (mut of_device, mut of_user, mut of_curators) = (bytes, bytes, bytes);
        for ((user, device), used) in self.bytes_by_signer.get(owner).into_iter().flatten() {
            if *user == op.by && *device == op.text.by.device {
                of_device += used;
            }
            if *user == op.by {
                of_user += used;
            }
            if user != owner {
                of_curators += used;
            }
        }

        of_device <= MEMBER_OPS_BYTES_PER_DEVICE_MAX
            && of_user <= MEMBER_OPS_BYTES_PER_USER_MAX
            && (op.by == *owner || of_curators <= MEMBER_OPS_BYTES_OF_CURATORS_MAX)
            && self.bytes + bytes <= MEMBER_OPS_BYTES_MAX
    }
}

#[derive(Debug, Default)]
struct OpsOfAlbum {
    set: MemberOps,
    in_order: Vec<Arc<MemberOp>>,
    summary: Option<MemberOpsSummary>,
}

impl Registry {
    /// `None` if it has no op of that album.
    pub(super) fn member_ops_summary(&self, album: &AlbumId) -> Option<MemberOpsSummary> {
        self.member_ops.albums.get(album)?.summary
    }

    pub(crate) fn has_member_op(&self, album: &AlbumId, op: &Digest) -> bool {
        self.member_ops.albums.get(album).is_some_and(|kept| kept.set.contains(op))
    }

    pub(crate) fn member_ops_page(
        &self,
        session: SessionId,
        album: &AlbumId,
        from: usize,
    ) -> Result<MemberOpsPage> {
        self.album_of_member(session, album)?;

        let kept = self.member_ops.albums.get(album);
        let rest = kept.and_then(|kept| kept.in_order.get(from..)).unwrap_or_default();
        let count = count_fitting(rest.iter().map(|op| &op.text));

        let ops = rest[..count].iter().map(|op| op.text.clone()).collect();
        Ok(MemberOpsPage { ops, more: count < rest.len() })
    }

    /// Returns those of the ops that are to be stored. Any member may bring them.
    pub(crate) fn plan_member_ops(
        &self,
        session: SessionId,
        id: &AlbumId,
        ops: Vec<MemberOp>,
    ) -> Result<Vec<Arc<MemberOp>>> {
        let album = self.album_of_member(session, id)?;
        let owner = album.entry.owner;

        // An op may appoint the signer of the next, and takes some of the room.
        let mut set = self.member_ops.albums.get(id).map(|kept| kept.set.clone()).unwrap_or_default();
        let mut new_bytes = 0;

        let mut new_ops = Vec::new();
        for op in ops {
            if set.contains(&op.id) {
                continue;
            }

            let is_entitled =
                album.members.get(&op.by) >= Some(&Role::Curator) || set.appoints(&op.by, &owner);
            let bytes = new_bytes + op.text.op.len();
            let has_room = set.has_room_for(&op, &owner) && self.member_ops.has_room(&owner, &op, bytes);

            if op.album == *id && is_entitled && has_room {
                let op = Arc::new(op);
                set.insert(op.clone());
                new_ops.push(op);
                new_bytes = bytes;
            }
        }
        Ok(new_ops)
    }

    /// Enters ops that were read from the database, or have just been written to it.
    pub(crate) fn insert_member_ops(&mut self, ops: &[Arc<MemberOp>]) {
        let kept = &mut self.member_ops;
        for op in ops {
            let Some(owner) = self.albums.get(&op.album).map(|album| album.entry.owner) else { continue };
            kept.bytes += op.text.op.len();
            let in_owners_albums = kept.bytes_by_signer.entry(owner).or_default();
            *in_owners_albums.entry((op.by, op.text.by.device)).or_default() += op.text.op.len();

            let of_album = kept.albums.entry(op.album).or_default();
            of_album.set.insert(op.clone());
            of_album.in_order.push(op.clone());
            of_album.summary = None;
        }

        for op in ops {
            if let Some(of_album) = kept.albums.get_mut(&op.album).filter(|it| it.summary.is_none()) {
                let digest = digest_of_ids(of_album.set.iter().map(|op| &op.id));
                of_album.summary = Some(MemberOpsSummary { count: of_album.in_order.len(), digest });
            }
        }
    }

    /// Enters the ops of one album that the session `by` has brought. Returns the pushes that make the members read them.
    pub(crate) fn apply_member_ops(&mut self, ops: &[Arc<MemberOp>], by: SessionId) -> Vec<Delivery> {
        self.insert_member_ops(ops);

        let Some((id, album)) = ops.first().and_then(|op| self.albums.get_key_value(&op.album)) else {
            return Vec::new();
        };
        let takes_rights =
            |op: &Arc<MemberOp>| op.revoked.is_some() || op.changes.iter().any(|it| it.is_limit);

        if album.members.len() <= PUSHED_GRANTS_MEMBERS_MAX || ops.iter().any(takes_rights) {
            self.pushes_to_read_lists([id], by, PUSHES_PER_REQUEST_MAX)
        } else {
            Vec::new()
        }
    }
}
