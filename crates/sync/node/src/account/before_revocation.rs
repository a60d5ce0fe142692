//! Finds the part of an album's history that a `revoke` op may see, if it is written later than the revocation.
//!
//! All that the op sees stays valid. An album that arrives after the revocation may contain what a thief has done meanwhile. So the
//! op is signed on a copy of the album without that, and the usual rules put it on hold. Only the times that the ops state tell the
//! two parts apart, and a thief can state false ones.

use std::collections::BTreeSet;

use crdt::fact::Fact;
use crdt::id::{HeaderRef, PublicKey};
use crdt::op::Op;
use crdt::{Album, Trust};

/// A copy of the album without the device's late ops, and without all that builds on them. `None` if it has no late ops.
pub(super) fn album_before(album: &Album, device: PublicKey, revoked_ms: u64) -> Option<Album> {
    let mut left_out = late_ops(album, device, revoked_ms);
    if left_out.is_empty() {
        return None;
    }

    let mut earlier = Album::empty(album.id());
    for op in album.ops_after(0) {
        if parents_of(&op).any(|parent| left_out.contains(&parent)) {
            left_out.insert(op.hash.short());
        }
        if !left_out.contains(&op.hash.short()) {
            earlier.receive(op, Trust::Stored);
        }
    }
    Some(earlier)
}

/// The ops with which the device has begun a command, or written a line of chat, that is not known to be older than the revocation.
fn late_ops(album: &Album, device: PublicKey, revoked_ms: u64) -> BTreeSet<HeaderRef> {
    let (mut late, mut early, mut undated) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
    for command in album.history() {
        let id = command.id.short();
        match command.at {
            Some(at) if at <= revoked_ms => early.insert(id),
            _ if command.device != device => continue,
            Some(_) => late.insert(id),
            None => undated.insert(id),
        };
    }

    let actors = album.actor_views().into_iter().filter(|view| view.device == device);
    let actors: BTreeSet<_> = actors.map(|view| view.actor).collect();
    let is_late_chat = |fact: &Fact| matches!(fact, Fact::Chat { at, .. } if *at > revoked_ms);

    let mut parents = Vec::new();
    for op in album.ops_after(0) {
        if actors.contains(&op.header.actor) && op.facts.iter().any(|text| is_late_chat(&text.fact)) {
            late.insert(op.hash.short());
        }
        parents.push((op.hash.short(), parents_of(&op).collect::<Vec<_>>()));
    }

    // Removals, undos and restores state no time. They are early only if an early command builds on them.
    for (op, its_parents) in parents.into_iter().rev() {
        if early.contains(&op) {
            early.extend(its_parents);
        }
    }
    late.extend(undated.difference(&early));

    // Nothing can be written without the album's first op, even if the thief has made the album.
    if let Some(genesis) = album.genesis_op() {
        late.remove(&genesis.hash.short());
    }
    late
}

fn parents_of(op: &Op) -> impl Iterator<Item = HeaderRef> {
    let prev = op.header.prev.map(|prev| prev.short());
    prev.into_iter().chain(op.header.deps.iter().map(|dep| dep.header))
}
