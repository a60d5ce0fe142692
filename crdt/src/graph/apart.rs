//! Finds the ops (signed edits) that were *made apart* from another one: neither author had received the other's op. Only these
//! can collide, and most albums have few.

use super::{Graph, OpNumber};

impl Graph {
    pub(crate) fn are_apart(&self, one: OpNumber, other: OpNumber) -> bool {
        one != other && !self.sees(one, other) && !self.sees(other, one)
    }

    /// Whether an op has seen all that the other devices have written. Then it was made apart from none.
    pub(crate) fn sees_all_others(&self, op: OpNumber) -> bool {
        let own_tip = self.branches[self.node(op).branch as usize].tip;
        self.branches.iter().all(|branch| branch.tip == own_tip || self.sees(op, branch.tip))
    }

    /// Whether an op has seen all that were received before it. Their count is its number.
    fn sees_all_earlier(&self, op: OpNumber) -> bool {
        let node = self.node(op);
        let mut seen_count = 0;

        for (number, branch) in (0..).zip(&self.branches) {
            let seen_depth = if number == node.branch { node.depth - 1 } else { node.past.get(number) };
            let origin_depth = branch.origin.map_or(0, |origin| origin.depth);
            seen_count += seen_depth.saturating_sub(origin_depth);
        }
        seen_count == op
    }

    /// For each op from `first` on, whether it was made apart from any other. This reads no facts.
    pub(crate) fn made_apart(&self, first: OpNumber) -> Vec<bool> {
        let mut is_apart = vec![false; self.len()];
        if self.branches.len() <= 1 {
            return is_apart;
        }

        // An op that has seen all earlier ones can stand for them. So a page of the log need not read the whole album.
        let start = if self.sees_all_earlier(first) { first } else { 0 };
        let ops = start..self.numbers().end;

        // An op has seen all that were received before it, if each of those has a child by then.
        let mut has_child = vec![false; self.len()];
        let mut childless_count = 0_usize;
        for op in ops.clone() {
            for parent in self.node(op).parents() {
                if parent >= start && !std::mem::replace(&mut has_child[parent as usize], true) {
                    childless_count -= 1;
                }
            }
            is_apart[op as usize] = childless_count > 0;
            childless_count += 1;
        }

        // All that were received after it have seen it, unless one of them has only parents from before it.
        let mut earliest_base = OpNumber::MAX;
        for op in ops.rev() {
            is_apart[op as usize] |= earliest_base < op;
            earliest_base = earliest_base.min(self.node(op).parents().max().unwrap_or(0));
        }
        is_apart
    }
}
