//! Compares the graphs of two albums that have received the same ops (signed edits) in the same order. Tests use it,
//! through `Album::check_same`, to show that saving an album as a checkpoint and reading it back loses nothing.

use super::{Graph, OpNumber};

impl Graph {
    /// Names the first thing in which two graphs differ; `None` if they are equal.
    pub(crate) fn find_difference(&self, other: &Graph) -> Option<String> {
        if self.len != other.len {
            return Some(format!("{} and {} ops", self.len, other.len));
        }
        let branch_count = self.branches.len().max(other.branches.len()) as u32;
        for op in self.numbers() {
            let (ours, theirs) = (self.describe(op, branch_count), other.describe(op, branch_count));
            if ours != theirs {
                return Some(format!("op {op}: {ours} and {theirs}"));
            }
        }
        let parts = [
            ("album", self.album == other.album),
            ("order of hashes", self.by_hash.slots().eq(other.by_hash.slots())),
            ("odd texts", self.uncanonical_texts == other.uncanonical_texts),
            ("actors", self.actors == other.actors && self.by_actor == other.by_actor),
            ("branches", self.branches == other.branches),
            ("users", self.users == other.users && self.by_user == other.by_user),
            ("tips", self.tips == other.tips),
        ];
        parts.iter().find(|(_, is_equal)| !is_equal).map(|(name, _)| (*name).to_owned())
    }

    /// All values of a node as a text. Nodes cannot be compared with `==`: they may store the same past in differently
    /// shaped trees, and the same bytes in an allocation of their own or in a checkpoint.
    fn describe(&self, op: OpNumber, branch_count: u32) -> String {
        let node = self.node(op);
        let past: Vec<u32> = (0..branch_count).map(|branch| node.past.get(branch)).collect();
        let judgement =
            (node.required_role, node.valid, node.standing, node.needed_count, node.needed_successors);
        let numbers = (node.first, node.fact_count, node.lamport, node.actor, node.branch, node.depth);
        let parents = (node.prev, &*node.deps, past);
        format!(
            "{:?} {numbers:?} {parents:?} {judgement:?} {:?} {:?}",
            node.hash.hex(),
            node.rare,
            self.data(op)
        )
    }
}
