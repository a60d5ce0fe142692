//! The part of an album's self-check that concerns rights: was each op (a signed edit) judged rightly, and has each
//! member the right role?
//!
//! An album judges each op when it arrives, and judges older ones again when a late change of roles concerns them. Here
//! all ops are judged once, from scratch, with the same rules (`rights`). The results must be equal.

use std::collections::BTreeMap;

use super::check_equal;
use crate::album::Album;
use crate::fact::Fact;
use crate::graph::{Graph, OpNumber};
use crate::rights::{Rights, Standing};

/// The result of judging all ops of an album from scratch.
pub(super) struct JudgedOps {
    verdicts: BTreeMap<OpNumber, Verdict>,
    /// Who may do what after all of them.
    rights: Rights,
}

struct Verdict {
    /// Whether the author wrote the op as the owner, as a curator or as a plain member.
    standing: Standing,
    /// Whether the author had the right to write it.
    is_valid: bool,
}

impl JudgedOps {
    pub(super) fn valid_ops(&self) -> Vec<OpNumber> {
        self.verdicts.iter().filter(|(_, verdict)| verdict.is_valid).map(|(op, _)| *op).collect()
    }
}

/// Judges all ops without a look at the verdicts that the album keeps.
///
/// Ops that give or take roles need rights themselves. So the order is that of docs/internals/protocol.md §3, in which each stage
/// depends on earlier ones only: revoked devices, the owner's ops, the curators' ops, the ops of all others.
pub(super) fn judge_all_ops(album: &Album) -> JudgedOps {
    // A copy, since `put_in_force` may add a user to the graph. New users get the next numbers, so the users of the original
    // have the same numbers in both, and `check_roles` can use these rights with the original.
    let mut graph = album.graph.clone();
    let mut rights = Rights::default();
    rights.owner = album.rights.owner;
    add_revocations(&graph, &mut rights);
    let mut verdicts = BTreeMap::new();
    for stage in [Standing::Owner, Standing::Curator, Standing::Member] {
        // No op slips back into a stage that has passed: only the owner makes curators, so standings are final after the first.
        let mut valid_ops_of_stage = Vec::new();
        for op in graph.numbers() {
            if verdicts.contains_key(&op) || rights.standing(&graph, op) != stage {
                continue;
            }
            let is_valid = rights.is_valid(&graph, op, stage);
            verdicts.insert(op, Verdict { standing: stage, is_valid });
            if is_valid {
                valid_ops_of_stage.push(op);
            }
        }
        // The roles that these ops give or take count from the next stage on. Plain members cannot change roles.
        if stage != Standing::Member {
            for op in valid_ops_of_stage {
                rights.put_in_force(&mut graph, op);
            }
        }
    }
    JudgedOps { verdicts, rights }
}

/// Tells `rights` of every device that its user has revoked. A revocation needs no role, so it is valid once it is received.
fn add_revocations(graph: &Graph, rights: &mut Rights) {
    for op in graph.numbers() {
        for (_, fact) in graph.node(op).member_facts() {
            if let Fact::Revoke { device, .. } = fact {
                rights.add_revoke(graph.user_of(op), *device, op);
            }
        }
    }
}

impl Album {
    /// Compares the verdicts that the album keeps with those made from scratch.
    pub(super) fn check_verdicts(&self, judged: &JudgedOps) -> Result<(), String> {
        for (op, verdict) in &judged.verdicts {
            let node = self.graph.node(*op);
            check_equal(&format!("standing of op {op}"), &node.standing, &verdict.standing)?;
            check_equal(&format!("validity of op {op}"), &node.valid, &verdict.is_valid)?;
        }
        Ok(())
    }

    /// Compares the role that the album keeps for each user with the one that follows from `judged`.
    pub(super) fn check_roles(&self, judged: &JudgedOps) -> Result<(), String> {
        for (number, user) in (0..).zip(&self.graph.users) {
            let expected = judged.rights.present_role(&self.graph, number);
            check_equal("present role", &self.role_of(user), &expected)?;
        }
        Ok(())
    }
}
