//! Chooses the ops about members that this device passes on, to a peer and to the central server.

use std::collections::BTreeMap;
use std::sync::Arc;

use crdt::Album;
use crdt::id::{AlbumId, Digest, HeaderHash, PublicKey, UserId};
use crdt::member_ops::{MemberOp, member_op_id};

use super::{PauseCause, appointments_of, is_owner_or_appointed};
use crate::Engine;

/// Ops about members by their ids, each with its hash. [`Engine::member_ops`] gives their texts, which take longer to make.
pub type MemberOpIds = BTreeMap<Digest, HeaderHash>;

impl Engine {
    /// What the central is to have: all ops about an album's members, in the copy or detached. It reads the whole history.
    pub fn member_ops_for_central(&self, id: &AlbumId) -> MemberOpIds {
        let Some(album) = self.album(id) else { return MemberOpIds::new() };

        let in_copy = album.ops_about_members().filter(|(_, by)| is_owner_or_appointed(album, *by));
        ids_of(in_copy.chain(self.detached_ops(album)))
    }

    /// What a member's device is to hear when a link begins, and whenever there is more. The other ops of the copy reach it with
    /// the album.
    pub fn member_ops_for_peer(&self, id: &AlbumId, peer: &PublicKey, user: &UserId) -> MemberOpIds {
        let Some(album) = self.album(id) else { return MemberOpIds::new() };
        if !album.may(user, crdt::fact::Role::Viewer) || self.exclusions.covers(*id, *user, *peer) {
            return MemberOpIds::new();
        }

        // A removal that is on hold does not travel with the album.
        let mut ops: Vec<(HeaderHash, UserId)> = self.detached_ops(album).collect();
        let by_own_ops = self
            .pauses(id)
            .filter(|(_, pause)| !matches!(pause.cause, PauseCause::Successor | PauseCause::Forerunner));
        ops.extend(by_own_ops.map(|(_, pause)| (pause.op, pause.by)));

        // A peer that does not know this user as a member fetches nothing from here, until it has heard of their grant.
        let own_grants = self.me.iter().flat_map(|me| album.grants_to(me.author.user()));
        let newest_grant = own_grants.filter(|grant| album.is_valid(&grant.op) == Some(true)).last();
        let unseen_grant = newest_grant.filter(|grant| !album.devices_that_saw(&grant.op).contains(peer));
        ops.extend(unseen_grant.map(|grant| (grant.op, grant.by)));

        let appointments = ops.iter().flat_map(|(_, by)| appointments_of(album, *by));
        let appointments: Vec<_> = appointments.map(|grant| (grant.op, grant.by)).collect();
        ids_of(ops.into_iter().chain(appointments))
    }

    /// The ops with these ids, the owner's first, since they may appoint the signers of the others. One that is too long to travel
    /// alone is left out.
    pub fn member_ops(&self, id: &AlbumId, ids: &MemberOpIds) -> Vec<Arc<MemberOp>> {
        let Some(album) = self.album(id) else { return Vec::new() };
        let detached = self.member_news.get(id).map(|news| &news.detached);

        let find = |(op_id, hash)| {
            let as_detached = detached.and_then(|ops| ops.get(op_id)).cloned();
            as_detached.or_else(|| album.member_op(hash).map(Arc::new))
        };
        let mut ops: Vec<Arc<MemberOp>> = ids.iter().filter_map(find).collect();
        ops.sort_by_key(|op| Some(op.by) != album.owner());
        ops
    }

    /// Changes whenever [`Engine::member_ops_for_central`] may have, and takes no time to ask.
    pub fn member_ops_version(&self, id: &AlbumId) -> (usize, usize) {
        let detached_count = self.member_news.get(id).map_or(0, |news| news.detached.iter().len());
        (self.album(id).map_or(0, Album::op_count), detached_count)
    }

    /// The hash and the signer of each op that the copy lacks.
    fn detached_ops(&self, album: &Album) -> impl Iterator<Item = (HeaderHash, UserId)> {
        let kept = self.member_news.get(&album.id()).into_iter().flat_map(|news| news.detached.iter());
        kept.filter(|op| !album.knows(&op.hash)).map(|op| (op.hash, op.by))
    }
}

fn ids_of(ops: impl Iterator<Item = (HeaderHash, UserId)>) -> MemberOpIds {
    ops.map(|(hash, by)| (member_op_id(&hash, &by), hash)).collect()
}
