//! Finds out who caused a change to an album. One batch of changes may come from the signed edits (*ops*) of several members, and
//! the album does not say who removed a fact or changed a role.
//!
//! The order of the batch tells it. For each op that it receives, the album first lists the ops that have become valid by it, and
//! then what follows from those. So the cause of a change is among the ops that were listed last. Usually that is a single op.

use crdt::fact::Fact;
use crdt::id::{HeaderHash, UserId};
use crdt::op::Op;
use crdt::{Album, Change};

/// For each change, the member who caused it. That is `None` for the changes that only list an op.
pub(super) fn causes_of(album: &Album, changes: &[Change]) -> Vec<Option<UserId>> {
    let mut candidates = Candidates::default();
    let mut is_listing_ops = false;
    let mut causes = Vec::with_capacity(changes.len());

    for change in changes {
        let lists_op = matches!(change, Change::Valid { .. } | Change::Held { .. });
        if lists_op && !is_listing_ops {
            candidates = Candidates::default();
        }
        is_listing_ops = lists_op;

        causes.push(match change {
            Change::Valid { header } => {
                candidates.add(album, *header);
                None
            }
            Change::Held { .. } => None,
            Change::Live { id } => album.user_of_actor(&id.actor),
            Change::Dead { .. } | Change::Role { .. } | Change::Renamed { .. } => {
                candidates.cause_of(album, change)
            }
        });
    }
    causes
}

/// The ops that have become valid one after the other, with their authors. There are several if some of them changed nothing, or
/// if one gave the others their effect.
#[derive(Default)]
struct Candidates {
    ops: Vec<(HeaderHash, UserId)>,
    has_several_authors: bool,
}

impl Candidates {
    /// How many ops are read for one change. A member can send any number that change nothing.
    const READ_MAX: usize = 64;

    fn add(&mut self, album: &Album, header: HeaderHash) {
        let Some(author) = album.author_of(&header) else { return };
        self.has_several_authors |= self.ops.first().is_some_and(|(_, first_author)| *first_author != author);
        self.ops.push((header, author));
    }

    fn cause_of(&self, album: &Album, change: &Change) -> Option<UserId> {
        let (_, last_author) = self.ops.last()?;
        if !self.has_several_authors {
            return Some(*last_author);
        }

        let last_author_where = |fits: &dyn Fn(&Op) -> bool| {
            let mut ops = self.ops.iter().rev().take(Self::READ_MAX);
            ops.find(|(header, _)| album.op(header).is_some_and(|op| fits(op))).map(|(_, author)| *author)
        };
        // If no op states the change, it follows from a change of rights, which has taken the effect from other ops.
        last_author_where(&|op| states(op, change))
            .or_else(|| last_author_where(&|op| op.facts.iter().any(|text| text.fact.is_member())))
            .or(Some(*last_author))
    }
}

/// Whether an op itself removes that fact, or sets that member's role.
fn states(op: &Op, change: &Change) -> bool {
    match change {
        Change::Dead { id } => op.header.removes.iter().any(|run| {
            run.actor == id.actor && id.seq.checked_sub(run.first).is_some_and(|offset| offset < run.count)
        }),
        Change::Role { user: member, .. } => op.facts.iter().any(
            |text| matches!(&text.fact, Fact::Grant { user, .. } | Fact::Role { user, .. } if user == member),
        ),
        _ => false,
    }
}
