//! An album as it was. No *op* (signed edit) is ever forgotten, and an album depends only on which ops were received. So an
//! earlier album is the album of fewer ops, and a [`Point`] says of which. `difference` compares two points.

mod difference;

use std::collections::BTreeSet;

use crate::album::{Album, FactId, Trust};
use crate::change::Change;
use crate::graph::{OpNumber, Past};
use crate::id::{HeaderHash, UserId};
pub use difference::Difference;

/// Some ops, together with all that their authors had seen. An album passes over the heads that it has not received.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Point {
    /// The hashes of those ops.
    pub heads: Vec<HeaderHash>,
}

impl Album {
    /// The present: all received ops.
    pub fn point_now(&self) -> Point {
        self.point_of_ops(self.graph.tips.iter().copied())
    }

    /// The whole command to which an op belongs, with all that its author had seen. `None` if the op is not here.
    pub fn point_of_command(&self, op: &HeaderHash) -> Option<Point> {
        let ops = self.rest_of_command(self.graph.find(op)?);
        Some(self.point_of_ops(ops.last().copied()))
    }

    /// All that a user has written on any device, and all that they had seen by then.
    pub fn point_of_user(&self, user: &UserId) -> Point {
        let user = self.graph.user(user);
        let actors = (0..).zip(&self.graph.actors).filter(|(_, actor)| Some(actor.user) == user);
        self.point_of_ops(actors.flat_map(|(number, _)| self.graph.branch_tips(number)))
    }

    /// What this replica had when it had just received an op. `None` if the op is not here.
    pub fn point_of_arrival(&self, op: &HeaderHash) -> Option<Point> {
        let last = self.graph.find(op)?;

        // An op that had no child then has none now, or is a parent of a later one.
        let later_ops = last + 1..self.graph.numbers().end;
        let parents = later_ops.flat_map(|later| self.graph.node(later).parents());
        let candidates = parents.chain(self.graph.tips.iter().copied());
        Some(self.point_of_ops(candidates.filter(|candidate| *candidate <= last)))
    }

    /// The op that this replica has received last.
    pub fn last_arrival(&self) -> Option<HeaderHash> {
        self.graph.numbers().next_back().map(|op| self.graph.node(op).hash)
    }

    /// The point that has the ops of all these. Its heads are as few as possible, and the last received comes first.
    pub fn join(&self, points: &[Point]) -> Point {
        self.point_of_ops(points.iter().flat_map(|point| self.head_numbers(point)))
    }

    /// The album of a replica that has received only the ops of a point, but knows of today's purges: the photos that are
    /// purged now are in no earlier album either. This takes as long as receiving those ops.
    pub fn at(&self, point: &Point) -> Album {
        let mut earlier = self.replay(point);
        earlier.hide_words_purged_in(self);
        earlier.hide_purged_files();

        let false_claims: Vec<FactId> =
            self.carried.false_claims.iter().map(|fact| self.fact_id(*fact)).collect();
        earlier.set_false_claims(&false_claims);
        earlier
    }

    /// What each op that was received after this one has changed as it came. `None` if the op is not here.
    pub fn changes_after(&self, op: &HeaderHash) -> Option<Vec<(HeaderHash, Vec<Change>)>> {
        let last_known = self.graph.find(op)?;
        let mut album = self.replay(&self.point_of_arrival(op)?);

        let mut changes = Vec::new();
        for later in last_known + 1..self.graph.numbers().end {
            album.receive(self.graph.op(later), Trust::Stored);
            changes.push((self.graph.node(later).hash, album.drain_changes()));
        }
        Some(changes)
    }

    /// The ops between which these changes happened: one that was received before all of them, and the one that has caused the
    /// last of them. [`Album::changes_after`] the first repeats them all, and after the second none.
    pub fn arrivals_around(&self, changes: &[Change]) -> Option<(HeaderHash, HeaderHash)> {
        let judged_ops = changes.iter().filter_map(|change| match change {
            Change::Valid { header } | Change::Held { header } => self.graph.find(header),
            _ => None,
        });
        let judged_ops: BTreeSet<OpNumber> = judged_ops.collect();

        let before = judged_ops.first()?.saturating_sub(1);
        Some((self.graph.node(before).hash, self.graph.node(*judged_ops.last()?).hash))
    }

    /// Hands the ops of a point to an empty album.
    fn replay(&self, point: &Point) -> Album {
        let past = self.past_of(point);
        if self.graph.tips.iter().all(|tip| past.has(self.graph.node(*tip))) {
            let mut album = self.clone();
            album.changes.clear();
            return album;
        }

        let mut album = Album::empty(self.id);
        for op in self.graph.numbers().filter(|op| past.has(self.graph.node(*op))) {
            album.receive(self.graph.op(op), Trust::Stored);
            album.changes.clear();
        }
        album
    }

    fn head_numbers(&self, point: &Point) -> Vec<OpNumber> {
        point.heads.iter().filter_map(|head| self.graph.find(head)).collect()
    }

    /// A point as a vector clock.
    fn past_of(&self, point: &Point) -> Past {
        self.graph.past(None, &self.head_numbers(point))
    }

    /// The point of these ops. It names only those that none of the others has seen.
    fn point_of_ops(&self, ops: impl IntoIterator<Item = OpNumber>) -> Point {
        let ops: BTreeSet<OpNumber> = ops.into_iter().collect();

        let mut past = Past::default();
        let mut heads = Vec::new();
        for op in ops.into_iter().rev() {
            let node = self.graph.node(op);
            if !past.has(node) {
                past.add(node);
                heads.push(node.hash);
            }
        }
        Point { heads }
    }
}
