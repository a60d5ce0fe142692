//! The rules of docs/internals/protocol.md §3 and §4, implemented a second time in the simplest way. Everything is a plain set: there are
//! no branches, clocks, counters or indices, and no code of the crate `crdt` that judges ops. It is slow, and follows the text so
//! closely that both can be read side by side.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crdt::FactId;
use crdt::fact::{Fact, Role};
use crdt::header::{Intro, OpRef};
use crdt::id::{HeaderHash, UserId};
use crdt::op::Op;

/// The id of fact number `index` of an op, counted from 0.
pub fn fact_id(op: &Op, index: u64) -> FactId {
    FactId { actor: op.header.actor, seq: op.header.first + index, header: op.hash }
}

type Ops = BTreeSet<HeaderHash>;

/// What an album looks like after these ops were received, by docs/internals/protocol.md.
pub struct Model {
    ops: BTreeMap<HeaderHash, Arc<Op>>,
    /// For each op, all ops that its author had seen.
    past: BTreeMap<HeaderHash, Ops>,
    /// For each op, the introduction of the device that wrote it.
    intro: BTreeMap<HeaderHash, Intro>,
    owner: UserId,
    /// The facts of the owner's valid ops.
    by_owner: BTreeSet<FactId>,
    /// The same together with the facts of the curators' valid ops.
    in_force: BTreeSet<FactId>,
    /// The hashes of the ops that are valid.
    pub valid: Ops,
    /// The facts of valid ops that no valid op has removed.
    pub live: BTreeSet<FactId>,
}

impl Model {
    /// Judges these ops. The past of each must be among them.
    pub fn of<'a>(ops: impl IntoIterator<Item = &'a Arc<Op>>) -> Model {
        let ops: BTreeMap<HeaderHash, Arc<Op>> = ops.into_iter().map(|op| (op.hash, op.clone())).collect();
        let genesis = ops.values().find(|op| op.is_genesis()).unwrap();
        let owner = genesis.header.intro.unwrap().user();
        let (past, intro, by_owner, in_force, valid, live) = Default::default();
        let mut model = Model { ops, past, intro, owner, by_owner, in_force, valid, live };
        let mut order: Vec<Arc<Op>> = model.ops.values().cloned().collect();
        order.sort_by_key(|op| op.order());
        for op in &order {
            let prev = op.header.prev.into_iter();
            let parents: Ops =
                prev.chain(op.header.deps.iter().filter_map(|dep| model.resolve(dep))).collect();
            let mut past = parents.clone();
            parents.iter().for_each(|parent| past.extend(&model.past[parent]));
            model.past.insert(op.hash, past);
            let intro = op.header.intro.unwrap_or_else(|| model.intro[&op.header.prev.unwrap()]);
            model.intro.insert(op.hash, intro);
        }
        model.judge(&order);
        model
    }

    fn resolve(&self, reference: &OpRef) -> Option<HeaderHash> {
        self.ops.values().map(|op| op.hash).find(|hash| hash.short() == reference.header)
    }

    /// All ops. Their order has no meaning.
    pub fn ops(&self) -> impl Iterator<Item = &Arc<Op>> {
        self.ops.values()
    }

    /// The user who created the album.
    pub fn owner(&self) -> UserId {
        self.owner
    }

    /// The present role of a user. It is the role that the user's next op would have, if its author had seen everything.
    pub fn role_of(&self, user: &UserId) -> Role {
        if *user == self.owner {
            return Role::Owner;
        }
        match self.present_role(user, &self.by_owner) {
            Role::Curator => Role::Curator,
            _ => self.present_role(user, &self.in_force).min(Role::Contributor),
        }
    }

    fn present_role(&self, user: &UserId, in_force: &BTreeSet<FactId>) -> Role {
        let (limits, grants) =
            (self.role_facts_about(in_force, user, true), self.role_facts_about(in_force, user, false));
        let limited_roles = grants.iter().map(|(grant, role)| {
            let stands = |limit: &FactId| limit != grant && !self.sees(&grant.header, &limit.header);
            let standing = limits.iter().filter(|(limit, _)| stands(limit));
            standing.map(|(_, role)| *role).min().unwrap_or(Role::Owner).min(*role)
        });
        limited_roles.max().unwrap_or(Role::None)
    }

    /// The hashes of all valid ops and of their past.
    pub fn needed(&self) -> BTreeSet<HeaderHash> {
        let pasts = self.valid.iter().flat_map(|hash| &self.past[hash]);
        pasts.chain(&self.valid).copied().collect()
    }

    /// The hashes of ops that a valid accept names.
    pub fn accepted(&self) -> BTreeSet<HeaderHash> {
        let accepts = self.accepts(&self.in_force).into_iter();
        accepts.flat_map(|(_, named)| named).collect()
    }

    /// Whether the author of op `later` had seen op `earlier`.
    pub fn sees(&self, later: &HeaderHash, earlier: &HeaderHash) -> bool {
        self.past[later].contains(earlier)
    }

    /// The user who wrote an op.
    pub fn user(&self, op: &HeaderHash) -> UserId {
        self.intro[op].user()
    }

    fn judge(&mut self, order: &[Arc<Op>]) {
        let owners =
            |model: &Model| order.iter().filter(|op| model.user(&op.hash) == model.owner).cloned().collect();
        let owners: Vec<Arc<Op>> = owners(self);
        // Rule 1.
        let valid: Ops = owners.iter().map(|op| op.hash).filter(|x| !self.owner_is_revoked(x)).collect();
        let by_owner = self.facts_of(&valid);
        // Pass 1.
        let others = order.iter().filter(|op| self.user(&op.hash) != self.owner);
        let (curators, members): (Vec<_>, Vec<_>) =
            others.partition(|op| self.role_of_op(&op.hash, &by_owner) == Role::Curator);
        let good_curators: Ops = curators
            .iter()
            .filter(|op| {
                self.is_revoke(op)
                    || !self.is_revoked(&op.hash, &by_owner) && self.highest_need(op) <= Role::Curator
            })
            .map(|op| op.hash)
            .collect();
        // Pass 2.
        let mut in_force = by_owner.clone();
        in_force.extend(self.facts_of(&good_curators));
        let good_members: Ops = members
            .iter()
            .filter(|op| {
                let role = self.role_of_op(&op.hash, &in_force).min(Role::Contributor);
                self.is_revoke(op) || !self.is_revoked(&op.hash, &by_owner) && role >= self.highest_need(op)
            })
            .map(|op| op.hash)
            .collect();
        self.valid = valid.into_iter().chain(good_curators).chain(good_members).collect();
        (self.by_owner, self.in_force) = (by_owner, in_force);
        self.live = self.live_facts();
    }

    fn is_revoke(&self, op: &Op) -> bool {
        op.facts.iter().any(|text| matches!(text.fact, Fact::Revoke { .. }))
    }

    /// The ops in which the user's root revokes the device that wrote `x`.
    fn revokes_of_device(&self, x: &HeaderHash) -> Vec<HeaderHash> {
        let intro = self.intro[x];
        let is_revoke_of_device = |op: &&Arc<Op>| {
            self.intro[&op.hash].root == intro.root
                && op
                    .facts
                    .iter()
                    .any(|text| matches!(text.fact, Fact::Revoke { device, .. } if device == intro.device))
        };
        if intro.is_root() {
            return vec![];
        }
        self.ops.values().filter(is_revoke_of_device).map(|op| op.hash).collect()
    }

    fn owner_is_revoked(&self, x: &HeaderHash) -> bool {
        self.revokes_of_device(x).iter().any(|revoke| !self.sees(revoke, x))
    }

    /// Rule 2.
    fn is_revoked(&self, x: &HeaderHash, by_owner: &BTreeSet<FactId>) -> bool {
        let user = self.user(x);
        if self.accepts(by_owner).iter().any(|(_, named)| named.contains(x)) {
            return false;
        }
        let limits: Ops =
            self.role_facts_about(by_owner, &user, true).into_iter().map(|(l, _)| l.header).collect();
        let seeing_limits: Ops = limits.into_iter().filter(|l| self.sees(l, x)).collect();
        let revokes = self.revokes_of_device(x);
        let unseen = |revoke: &&HeaderHash| !self.sees(revoke, x);
        if seeing_limits.is_empty() {
            return revokes.iter().any(|revoke| unseen(&revoke));
        }
        seeing_limits
            .iter()
            .all(|l| revokes.iter().filter(|revoke| self.sees(l, revoke)).any(|revoke| unseen(&revoke)))
    }

    /// Rule 3.
    fn role_of_op(&self, x: &HeaderHash, in_force: &BTreeSet<FactId>) -> Role {
        let user = self.user(x);
        if user == self.owner {
            return Role::Owner;
        }
        let accepts = self.accepts(in_force);
        let limits = self.role_facts_about(in_force, &user, true);
        let grants = self.role_facts_about(in_force, &user, false);
        let seen_grants = grants.iter().filter(|(g, _)| self.sees(x, &g.header));
        let limited_roles = seen_grants.map(|(g, role)| {
            let standing = limits.iter().filter(|(l, _)| {
                let left_out = self.sees(&g.header, &l.header)
                    || self.sees(&l.header, x)
                    || accepts.iter().any(|(a, named)| self.sees(a, &l.header) && named.contains(x));
                !left_out
            });
            standing.map(|(_, role)| *role).min().unwrap_or(Role::Owner).min(*role)
        });
        limited_roles.max().unwrap_or(Role::None)
    }

    fn facts_of(&self, ops: &Ops) -> BTreeSet<FactId> {
        let fact_ids =
            |op: &Arc<Op>| (0..op.header.count).map(|index| fact_id(op, index)).collect::<Vec<_>>();
        ops.iter().flat_map(|hash| fact_ids(&self.ops[hash])).collect()
    }

    fn fact(&self, id: &FactId) -> &Fact {
        let op = &self.ops[&id.header];
        &op.facts[(id.seq - op.header.first) as usize].fact
    }

    /// The facts among these that limit the user's role (`limits`) or grant them one, each with the role.
    fn role_facts_about(
        &self,
        facts: &BTreeSet<FactId>,
        person: &UserId,
        wants_limits: bool,
    ) -> Vec<(FactId, Role)> {
        let role = |id: &FactId| match self.fact(id) {
            Fact::Role { user, role, .. } if user == person && (wants_limits || *role > Role::None) => {
                Some((*id, *role))
            }
            Fact::Grant { user, role, .. } if user == person && !wants_limits => Some((*id, *role)),
            _ => None,
        };
        facts.iter().filter_map(role).collect()
    }

    /// The accepts among these facts, each with the ops that it names.
    fn accepts(&self, facts: &BTreeSet<FactId>) -> Vec<(HeaderHash, Ops)> {
        let named = |id: &FactId| {
            let Fact::Accept { ops, .. } = self.fact(id) else {
                return None;
            };
            let mut named = Ops::new();
            for run in ops {
                let mut next = self.ops.values().map(|op| op.hash).find(|hash| hash.short() == run.header);
                for _ in 0..run.count {
                    named.extend(next);
                    next = next.and_then(|hash| self.ops[&hash].header.prev);
                }
            }
            Some((id.header, named))
        };
        facts.iter().filter_map(named).collect()
    }

    /// The facts that an op removes. Only content can be removed, so member facts are left out.
    fn removed_facts(&self, op: &Op) -> Vec<FactId> {
        let mut removed = Vec::new();
        for run in &op.header.removes {
            for seq in run.first..run.first + run.count {
                let past = self.past[&op.hash].iter().map(|hash| &self.ops[hash]);
                let facts = past.flat_map(|op| (0..op.header.count).map(|index| fact_id(op, index)));
                let named = facts.filter(|id| id.actor == run.actor && id.seq == seq);
                removed.extend(named.filter(|id| !self.fact(id).is_member()));
            }
        }
        removed
    }

    /// The lowest role that may write this op.
    fn highest_need(&self, op: &Op) -> Role {
        let facts = op.facts.iter().map(|text| match &text.fact {
            Fact::Grant { role: Role::Curator, .. } | Fact::Role { role: Role::Curator, .. } => Role::Owner,
            Fact::Grant { .. } | Fact::Role { .. } | Fact::Accept { .. } => Role::Curator,
            Fact::Genesis { .. } | Fact::Album { .. } => Role::Owner,
            Fact::Rating { .. } | Fact::Chat { .. } | Fact::Called(_) | Fact::Revoke { .. } => Role::Viewer,
            Fact::Note(note) if note.field == crdt::note::Field::Comment => Role::Viewer,
            Fact::Opaque { kind } if kind == "rating" || kind == "chat" => Role::Viewer,
            Fact::Opaque { kind } if kind == "album" => Role::Owner,
            Fact::Image(_)
            | Fact::Preview { .. }
            | Fact::Note(_)
            | Fact::Purge { .. }
            | Fact::Expiry { .. }
            | Fact::Vault(_)
            | Fact::Invite(_)
            | Fact::Opaque { .. } => Role::Contributor,
        });
        let removes = self.removed_facts(op).into_iter().map(|id| match self.fact(&id).kind() {
            "album" => Role::Owner,
            _ if self.user(&id.header) != self.user(&op.hash) => Role::Curator,
            "rating" | "chat" => Role::Viewer,
            _ => Role::Contributor,
        });
        facts.chain(removes).max().unwrap_or(Role::Viewer)
    }

    fn live_facts(&self) -> BTreeSet<FactId> {
        let removed: BTreeSet<FactId> =
            self.valid.iter().flat_map(|hash| self.removed_facts(&self.ops[hash])).collect();
        self.facts_of(&self.valid).difference(&removed).copied().collect()
    }
}
