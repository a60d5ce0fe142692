//! Decides which ops (signed edits) to judge when a new one arrives, and in which order. The verdict itself comes from
//! `rights`: an op is *valid* if its author had the right to write it, and otherwise *held*, kept but without effect.
//!
//! Mostly only the new op is judged. But an op with *member facts*, which give or take roles or revoke a device, can
//! change the verdict on older ops. For example, the owner removes Ben while Ben, offline, adds an image. If Ben's op
//! arrives here first, it is valid, and it becomes held when the removal arrives.
//!
//! Member facts need rights themselves. To avoid a circle, ops are judged in four stages, each of which depends on the
//! earlier ones only (docs/internals/protocol.md §3): revocations, the owner's ops, the curators' ops, the ops of plain members.
//! The member facts of the owner's and the curators' valid ops are *in force*: later stages are judged by them.
//! An op's *standing* says as which of the three its author wrote it.
//!
//! In the example, stage 2 finds the removal valid, puts it in force, and notes that Ben is concerned. Stage 3 looks at all
//! of Ben's ops, finds that he wrote none as a curator, and passes them on. Stage 4 judges them, and the image becomes held.

use std::collections::BTreeSet;

use super::Album;
use super::effects::Effects;
use crate::fact::Fact;
use crate::graph::{OpNumber, UserNumber};
use crate::rights::Standing;

/// What the stages hand on to each other while one new op is judged.
#[derive(Default)]
struct Judging {
    new_op: OpNumber,
    /// Users whose ops are all judged again, since a revocation or a fact of the owner concerns them.
    users_to_rejudge: BTreeSet<UserNumber>,
    /// Users whom a curator's fact concerns. Curators cannot make or unmake curators, so only the ops that these users
    /// wrote as plain members are judged again.
    members_to_rejudge: BTreeSet<UserNumber>,
    /// The ops whose verdict has flipped and the users whose role may have changed, for the update after the last stage.
    effects: Effects,
}

impl Album {
    /// Judges a new op and the older ops that it concerns, then updates all that depends on the verdicts.
    pub(super) fn judge_ops(&mut self, new_op: OpNumber) {
        let mut judging = Judging { new_op, ..Judging::default() };
        self.note_revocations(&mut judging);
        self.judge_ops_of_owner(&mut judging);
        let ops_of_members = self.judge_ops_of_curators(&mut judging);
        self.judge_ops_of_members(ops_of_members, &mut judging);
        self.apply_effects(new_op, judging.effects);
    }

    /// Stage 1. A user revokes only their own devices, so a revocation concerns the ops of its author.
    fn note_revocations(&mut self, judging: &mut Judging) {
        let author = self.graph.user_of(judging.new_op);
        for (_, fact) in self.graph.node(judging.new_op).member_facts() {
            if let Fact::Revoke { device, .. } = fact {
                self.rights.add_revoke(author, *device, judging.new_op);
                judging.users_to_rejudge.insert(author);
            }
        }
    }

    /// Stage 2. Judges the owner's ops. A new op starts as held, so it too has flipped if it is valid.
    fn judge_ops_of_owner(&mut self, judging: &mut Judging) {
        let owner = self.rights.owner;
        for op in self.ops_to_judge(judging, |user| owner == Some(user)) {
            self.graph.node_mut(op).standing = Standing::Owner;
            let is_valid = self.rights.is_valid(&self.graph, op, Standing::Owner);
            let has_flipped = self.set_valid(op, is_valid, judging);
            if has_flipped {
                let concerned_users = self.set_in_force(op, is_valid, judging);
                judging.users_to_rejudge.extend(concerned_users);
            }
        }
    }

    /// Stage 3. Sets the standing of the other users' ops anew, as stage 2 may have made or unmade curators. Judges the ops of
    /// curators, and returns those of plain members.
    fn judge_ops_of_curators(&mut self, judging: &mut Judging) -> Vec<OpNumber> {
        let owner = self.rights.owner;
        let mut ops_of_members = Vec::new();
        for op in self.ops_to_judge(judging, |user| owner != Some(user)) {
            let node = self.graph.node(op);
            let was_in_force = node.valid && node.standing == Standing::Curator;
            let standing = self.rights.standing(&self.graph, op);
            self.graph.node_mut(op).standing = standing;
            let is_in_force = if standing == Standing::Curator {
                let is_valid = self.rights.is_valid(&self.graph, op, standing);
                self.set_valid(op, is_valid, judging);
                is_valid
            } else {
                ops_of_members.push(op);
                false
            };
            // An op also goes out of force if it turns out that its author was no curator.
            if is_in_force != was_in_force {
                let concerned_users = self.set_in_force(op, is_in_force, judging);
                judging.members_to_rejudge.extend(concerned_users);
            }
        }
        ops_of_members
    }

    /// Stage 4. Judges the `ops` that stage 3 left over, and those that the curators' facts concern.
    fn judge_ops_of_members(&mut self, mut ops: Vec<OpNumber>, judging: &mut Judging) {
        let more_ops = judging.members_to_rejudge.iter().flat_map(|user| self.rights.ops_of(*user)).copied();
        ops.extend(more_ops.filter(|op| self.graph.node(*op).standing == Standing::Member));
        for op in ops {
            let is_valid = self.rights.is_valid(&self.graph, op, Standing::Member);
            self.set_valid(op, is_valid, judging);
        }
    }

    /// The ops for a stage, in the order of receipt: the new op and all ops of `users_to_rejudge`, but only those whose author
    /// passes `includes_user`.
    fn ops_to_judge(&self, judging: &Judging, includes_user: impl Fn(UserNumber) -> bool) -> Vec<OpNumber> {
        let included_users = judging.users_to_rejudge.iter().filter(|user| includes_user(**user));
        let old_ops = included_users.flat_map(|user| self.rights.ops_of(*user)).copied();
        let new_op = includes_user(self.graph.user_of(judging.new_op)).then_some(judging.new_op);
        let mut ops: Vec<OpNumber> = old_ops.chain(new_op).collect();
        ops.sort_unstable();
        ops.dedup();
        ops
    }

    /// Records the verdict on an op. Returns whether it has flipped, from held to valid or back.
    fn set_valid(&mut self, op: OpNumber, is_valid: bool, judging: &mut Judging) -> bool {
        let node = self.graph.node_mut(op);
        let has_flipped = node.valid != is_valid;
        if has_flipped {
            node.valid = is_valid;
            judging.effects.flipped_ops.push(op);
        }
        has_flipped
    }

    /// Puts an op's member facts in force or out of force. Returns the users whose ops are to be judged again.
    fn set_in_force(
        &mut self,
        op: OpNumber,
        is_in_force: bool,
        judging: &mut Judging,
    ) -> BTreeSet<UserNumber> {
        let is_new = op == judging.new_op;
        let affected = self.rights.set_in_force(&mut self.graph, op, is_in_force, is_new);
        judging.effects.users.extend(affected.role_changes);
        affected.to_judge
    }
}
