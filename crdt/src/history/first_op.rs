//! Finds the command to which an op (a signed edit) belongs. A command is known by its first op.
//!
//! A command that is too large for one op becomes several. Each names the one before it as `prev`, and all later ones
//! name the first one, by its short hash, as `batch`:
//!
//! ```text
//! A  <-prev-  B (batch: A)  <-prev-  C (batch: A)        the first op of A, B and C is A
//! ```
//!
//! Peers may write any value into `batch`, and an undo puts its mark there. So a `batch` counts only if going back
//! along `prev`, past ops with the same `batch`, leads to the op that it names. Otherwise the op is the first of its
//! own command.

use std::collections::BTreeMap;

use crate::graph::{Graph, OpNumber};
use crate::id::HeaderRef;

/// The answers of [`first_op_of`] so far, so that no chain is walked twice: for an op the first op of its command.
pub(crate) type FirstOps = BTreeMap<OpNumber, OpNumber>;

/// The first op of the command to which `op` belongs.
pub(crate) fn first_op_of(graph: &Graph, op: OpNumber, known: &mut FirstOps) -> OpNumber {
    let mut earliest = op;
    let mut later_ops = Vec::new();
    // The op that a `batch` names may have a `batch` itself. Then the search goes on from there.
    let first_op = loop {
        if let Some(first_op) = known.get(&earliest) {
            break *first_op;
        }
        let Some(batch) = graph.node(earliest).batch() else { break earliest };
        let Walk { passed_ops, named_op } = walk_back(graph, earliest, batch, known);
        let Some(named_op) = named_op else {
            // This `batch` leads nowhere, so each op that has it is a command of its own.
            known.extend(passed_ops.into_iter().map(|alone| (alone, alone)));
            break earliest;
        };
        later_ops.extend(passed_ops);
        earliest = named_op;
    };
    known.extend(later_ops.into_iter().map(|later| (later, first_op)));
    first_op
}

/// The result of [`walk_back`].
struct Walk {
    /// The ops with the same `batch` that the walk has passed, its start included.
    passed_ops: Vec<OpNumber>,
    /// The op that `batch` names, if the walk got there.
    named_op: Option<OpNumber>,
}

/// Goes back from `start` along `prev`, past ops with this `batch`, to the op that `batch` names.
fn walk_back(graph: &Graph, start: OpNumber, batch: HeaderRef, known: &FirstOps) -> Walk {
    let mut passed_ops = vec![start];
    let mut prev = graph.node(start).prev;
    while let Some(earlier) = prev {
        let node = graph.node(earlier);
        if node.hash.short() == batch {
            return Walk { passed_ops, named_op: Some(earlier) };
        }
        // An op with this `batch` that is a command of its own shows that an earlier walk from there led nowhere.
        if node.batch() != Some(batch) || known.get(&earlier) == Some(&earlier) {
            break;
        }
        passed_ops.push(earlier);
        prev = node.prev;
    }
    Walk { passed_ops, named_op: None }
}
