//! Tells the user of ops that are *on hold*. An *op* is one signed change to an album. It is on hold, and so does not count, if
//! its author was not allowed to make it. That happens to honest members too: bob adds images while he is offline, and meanwhile
//! alice removes him, "without having seen" them.

use std::collections::{BTreeMap, BTreeSet};

use crdt::fact::Role;
use crdt::history::HeldReason;
use crdt::id::{HeaderHash, UserId};
use crdt::{Album, Change};
use messages::News;

use crate::run::Snapshot;

/// The news of what is on hold now and was not before, by member and reason.
pub(super) fn news_of_held(node: &Snapshot, album: &Album, changes: &[Change]) -> Vec<News> {
    let newly_held = changes.iter().filter_map(|change| match change {
        Change::Held { header } => Some(*header),
        _ => None,
    });
    let newly_held: BTreeSet<HeaderHash> = newly_held.collect();
    let mut held_by_reason: BTreeMap<(UserId, String), HeldCount> = BTreeMap::new();
    for held in album.held_among(&newly_held) {
        let reason = why_held(node, &held.user, held.reason);
        let count = held_by_reason.entry((held.user, reason)).or_default();
        count.ops += held.op_count();
        count.images += held.sums.images;
    }
    let news = |((user, why), HeldCount { ops, images })| News::Held {
        user: node.name_of(&user),
        count: ops,
        images,
        why,
    };
    held_by_reason.into_iter().map(news).collect()
}

/// Ops that are on hold for the same reason.
#[derive(Default)]
struct HeldCount {
    ops: u64,
    images: u64,
}

/// Says why an op of this user is on hold.
pub fn why_held(node: &Snapshot, user: &UserId, reason: HeldReason) -> String {
    let author = node.name_of(user);
    match reason {
        HeldReason::Revoked => format!("{author} revoked the device without having seen it"),
        HeldReason::Role { limit: Some((by, role)), .. } => {
            let by = node.name_of(&by);
            match role {
                Role::None => format!("{by} removed {author} without having seen it"),
                role => format!("{by} made {author} {role} without having seen it"),
            }
        }
        HeldReason::Role { need, have: Role::None, .. } => {
            format!("it needs {need}, and {author} was no member")
        }
        HeldReason::Role { need, have, .. } => format!("it needs {need}, and {author} was {have}"),
    }
}
