//! The last steps in reading a checkpoint, the saved copy of an album's memory: computes what is cheap to compute and
//! so is not saved. That is which facts are removed, who has which role, the lists of chat and settings, and
//! the album's name.
//!
//! An *op* is a signed edit that adds and removes *facts* (an image, a rating …). It is *valid* if its author had the
//! right to write it. The checkpoint has saved these verdicts, so no op is judged again. A fact is *live* if its op is
//! valid and no valid op removes it.

use std::sync::Arc;

use super::CheckpointError::Form;
use super::Read;
use crate::album::Album;
use crate::fact::{Fact, Role};
use crate::fail_if;
use crate::graph::{FactPosition, OpNumber};
use crate::rights::Standing;

/// What a checkpoint says of the live facts, and what it takes to check that.
pub(super) struct LiveFacts {
    /// For each op whether it is valid.
    pub(super) is_op_valid: Vec<bool>,
    /// Number of facts of valid ops, live or not.
    pub(super) count_in_valid_ops: usize,
    /// Chat and settings that are live.
    pub(super) listed: Vec<FactPosition>,
}

impl Album {
    /// Finds which facts are removed, and who has which role. Only ops that remove something or have *member facts*
    /// (those that decide who may do what) matter for this, and they are all among the `rare_ops`.
    pub(super) fn derive_rights(&mut self, rare_ops: &[OpNumber]) -> Read<()> {
        // The author of the first op owns the album.
        let genesis = 0;
        self.genesis = Some(genesis);
        self.rights.owner = Some(self.graph.user_of(genesis));
        for op in rare_ops.iter().copied() {
            self.read_member_facts(op)?;
            let node = self.graph.node(op);
            if node.valid {
                for removed_fact in node.removed_facts() {
                    *self.removal_counts.get_or_default(*removed_fact) += 1;
                    let is_removed = true;
                    self.removed_entries.set(&self.graph, *removed_fact, is_removed);
                }
            }
            self.apply_member_facts(op)?;
        }
        for user in self.rights.named_users().collect::<Vec<_>>() {
            let role = self.rights.present_role(&self.graph, user);
            if role > Role::None {
                self.roles.insert(user, role);
            }
        }
        Ok(())
    }

    /// Reads the member facts of an op from their JSON, and keeps them in its node.
    fn read_member_facts(&mut self, op: OpNumber) -> Read<()> {
        let positions = self.graph.facts_of(op).filter(|fact| self.graph.packed(*fact).is_member());
        let member_facts = positions.map(|position| {
            let text = self.graph.packed(position).text();
            match Fact::read(&text) {
                Ok(fact) if fact.is_member() => Ok((position.index, fact)),
                _ => Err(Form("a member fact")),
            }
        });
        let member_facts = member_facts.collect::<Read<Arc<[_]>>>()?;
        let mut rare = self.graph.node(op).rare().cloned().unwrap_or_default();
        rare.member_facts = member_facts;
        self.graph.set_rare_fields(op, rare);
        Ok(())
    }

    /// Tells `rights` of the member facts of an op, as the receipt of that op had done.
    fn apply_member_facts(&mut self, op: OpNumber) -> Read<()> {
        let (user, node) = (self.graph.user_of(op), self.graph.node(op));
        // Only valid ops of the owner and of curators give and take roles.
        let is_in_force = node.valid && node.standing > Standing::Member;
        let member_facts = node.shared_member_facts();
        self.rights.note_stated_roles(&self.graph, op);
        for (_, fact) in &*member_facts {
            self.note_grant(op, fact);
            if let Fact::Revoke { device, .. } = fact {
                self.rights.add_revoke(user, *device, op);
            }
        }
        if is_in_force {
            let user_count = self.graph.users.len();
            self.rights.put_in_force(&mut self.graph, op);
            // That call adds users who are unknown. A sound checkpoint has listed them all.
            fail_if(self.graph.users.len() != user_count, Form("users"))?;
        }
        Ok(())
    }

    /// Fills the lists of chat and settings, and finds the album's name.
    pub(super) fn fill_lists(&mut self, facts: &LiveFacts) -> Read<()> {
        fail_if(!self.tables_fit(facts), Form("live facts"))?;
        for fact in &facts.listed {
            self.live.insert_listed(&self.graph, *fact);
        }
        self.update_name();
        Ok(())
    }

    /// Whether the saved hash tree holds as many facts as are live, and only live ones, and the saved indices and lists
    /// fit it.
    fn tables_fit(&self, facts: &LiveFacts) -> bool {
        let removed = &self.removal_counts;
        let is_op_valid =
            |fact: FactPosition| facts.is_op_valid.get(fact.op as usize).copied().unwrap_or(false);
        let is_fact_live = |fact: FactPosition| is_op_valid(fact) && !removed.contains_key(&fact);
        let removed_count = removed.keys().filter(|fact| is_op_valid(**fact)).count();
        let (tree, images) = (&self.live.tree, &self.live.images);
        let image_count = images.by_name.len();
        tree.len() == facts.count_in_valid_ops - removed_count
            && tree.all().all(is_fact_live)
            && images.by_file.len() == image_count
            && images.by_age.len() == image_count
            && images.by_preview.len() <= image_count
            && image_count + self.live.notes.index.len() + self.live.ratings.index.len() + facts.listed.len()
                <= tree.len()
            && facts.listed.iter().copied().all(is_fact_live)
    }
}
