//! Adds an op (a signed edit) to the graph: a newly received one, or one that is read from a checkpoint, the saved copy
//! of an album's memory. Both ways end in `Graph::insert`.
//!
//! The op's *parents* must be in the graph already: `prev`, the op that the same *actor* (one device of a user) wrote
//! before, and `deps`, the newest ops of others that the actor had. An actor's first op has no `prev`, but an *intro*
//! that says who the actor is.

use std::sync::Arc;

use super::data::{Data, pack_data};
use super::find::hash_prefix;
use super::node::{Node, RareFields};
use super::past::Parents;
use super::{
    Actor, ActorNumber, BLOCK_NODES, Branch, BranchNumber, FactPosition, Graph, OpNumber, UserNumber,
};
use crate::admit::CheckedOp;
use crate::clock::Clock;
use crate::deps::Deps;
use crate::fact::Role;
use crate::header::Intro;
use crate::id::{ActorId, AlbumId, HeaderHash, UserId};
use crate::op::Op;
use crate::rights::Standing;
use crate::tree::bucket;

/// The parts of a new node that do not follow from its parents.
pub(crate) struct NewNode {
    pub(crate) hash: HeaderHash,
    pub(crate) first: u64,
    pub(crate) fact_count: u16,
    pub(crate) actor: ActorNumber,
    pub(crate) required_role: Role,
    pub(crate) valid: bool,
    pub(crate) standing: Standing,
    pub(crate) needed_count: u32,
    pub(crate) needed_successors: u32,
    pub(crate) rare: Option<RareFields>,
}

impl Graph {
    /// Adds a received op that has passed all checks, and returns its number.
    pub(crate) fn add_op(&mut self, op: &Op, checked: CheckedOp) -> OpNumber {
        let number = self.len;
        let CheckedOp { parents: Parents { prev, deps, past }, required_role, removed_facts } = checked;
        self.op_cache.clear();
        let is_genesis = number == 0;
        if is_genesis {
            self.album = Some(AlbumId(op.hash.0));
        }
        let actor = self.actor_of_new_op(op, prev);
        // The op's text is kept if it could not be written again from the graph. That is so if it is spelt otherwise
        // than this program writes (not *canonical*). It is also so if the actor has a second first op with another
        // intro, as the graph keeps only one intro for each actor.
        let intro_fits = prev.is_some() || op.header.intro == Some(self.actors[actor as usize].intro);
        if !(op.canonical && intro_fits) {
            self.uncanonical_texts.insert(number, op.bytes().into());
        }
        for parent in prev.iter().chain(&*deps) {
            self.tips.remove(parent);
        }
        self.tips.insert(number);
        let position = FactPosition { op: number, index: 0 };
        self.by_hash.insert(hash_prefix(&op.hash.0), position, |other| other.cmp(&position));
        // The op counts as not valid until the album has judged it.
        let new = NewNode {
            hash: op.hash,
            first: op.header.first,
            fact_count: op.header.count as u16,
            actor,
            required_role,
            valid: false,
            standing: Standing::Member,
            needed_count: 0,
            needed_successors: 0,
            rare: rare_fields(op, removed_facts),
        };
        self.insert(new, prev, deps, past.clock, Data::Own(pack_data(op)));
        number
    }

    /// Adds an op from a checkpoint. `data` says where its bytes are in `base`. The caller sets `by_hash` and `tips`.
    pub(crate) fn insert_from_checkpoint(
        &mut self,
        new: NewNode,
        prev: Option<OpNumber>,
        deps: Deps,
        data: std::ops::Range<u32>,
    ) {
        let clock = self.past(prev, &deps).clock;
        self.insert(new, prev, deps, clock, Data::Base { from: data.start, to: data.end });
    }

    /// Adds a node. Its branch, depth and Lamport clock follow from its parents. `past` is what its actor had seen.
    fn insert(&mut self, new: NewNode, prev: Option<OpNumber>, deps: Deps, mut past: Clock, data: Data) {
        let number = self.len;
        let depth = prev.map_or(1, |prev| self.node(prev).depth + 1);
        let parent_lamports = prev.iter().chain(&*deps).map(|parent| self.node(*parent).lamport);
        let lamport = 1 + parent_lamports.max().unwrap_or(0);
        let branch = self.add_to_branch(number, prev, &mut past);
        self.add_to_actor(number, &new, branch);
        self.push_node(Node {
            hash: new.hash,
            first: new.first,
            fact_count: new.fact_count,
            lamport,
            actor: new.actor,
            branch,
            depth,
            prev,
            deps,
            past,
            required_role: new.required_role,
            rare: new.rare.map(Arc::new),
            data,
            valid: new.valid,
            standing: new.standing,
            needed_count: new.needed_count,
            needed_successors: new.needed_successors,
        });
    }

    /// Puts a new op at the end of a *branch*, an unbroken chain of ops along `prev`, and returns that branch. An
    /// actor's first op begins a new branch, and so does an op whose `prev` has a successor already (a *fork*).
    fn add_to_branch(&mut self, op: OpNumber, prev: Option<OpNumber>, past: &mut Clock) -> BranchNumber {
        let origin = prev.map(|prev| self.position(prev));
        if let Some(origin) = origin {
            let branch_of_prev = &mut self.branches[origin.branch as usize];
            if Some(branch_of_prev.tip) == prev {
                branch_of_prev.tip = op;
                return origin.branch;
            }
            // A past may leave out the op's own branch only. After a fork, `prev` is on another one.
            past.raise(origin.branch, origin.depth);
        }
        self.branches.push(Branch { origin, tip: op });
        (self.branches.len() - 1) as u32
    }

    /// Notes a new op and its branch in the lists of its actor.
    fn add_to_actor(&mut self, op: OpNumber, new: &NewNode, branch: BranchNumber) {
        // The actor's ops stay sorted by their first sequence number. Only after a fork does a new op not come last.
        let ops = &self.actors[new.actor as usize].ops;
        let index = match ops.last() {
            Some(last) if self.node(*last).first > new.first => {
                ops.partition_point(|other| self.node(*other).first <= new.first)
            }
            _ => ops.len(),
        };
        let actor = &mut self.actors[new.actor as usize];
        actor.ops.insert(index, op);
        if actor.branches.last() != Some(&branch) && !actor.branches.contains(&branch) {
            actor.branches.push(branch);
        }
    }

    fn push_node(&mut self, node: Node) {
        if self.nodes.last().is_none_or(|block| block.len() == BLOCK_NODES) {
            self.nodes.push(Default::default());
        }
        let block = &mut **self.nodes.last_mut().expect("a block with space is there");
        block.reserve_exact(BLOCK_NODES - block.len());
        self.fact_count += usize::from(node.fact_count);
        block.push(node);
        self.len += 1;
    }

    /// The actor of an op that is being added. The actor's first op says who it is, any other op has the actor of its
    /// `prev`.
    fn actor_of_new_op(&mut self, op: &Op, prev: Option<OpNumber>) -> ActorNumber {
        if let Some(prev) = prev {
            return self.node(prev).actor;
        }
        let intro = op.header.intro.expect("an op without prev has an intro, Header::read checked it");
        let user = self.intern_user(&intro.user());
        self.intern_actor(op.header.actor, user, intro)
    }

    /// The number of an actor, which is added if not known yet.
    pub(crate) fn intern_actor(&mut self, id: ActorId, user: UserNumber, intro: Intro) -> ActorNumber {
        *self.by_actor.entry(id).or_insert_with(|| {
            self.actors.push(Actor {
                id,
                user,
                bucket: bucket(&id.0),
                intro,
                branches: Vec::new(),
                ops: Vec::new(),
            });
            (self.actors.len() - 1) as u32
        })
    }

    /// The number of a user, who is added if not known yet.
    pub(crate) fn intern_user(&mut self, id: &UserId) -> UserNumber {
        *self.by_user.entry(*id).or_insert_with(|| {
            self.users.push(*id);
            (self.users.len() - 1) as u32
        })
    }

    pub(crate) fn set_rare_fields(&mut self, op: OpNumber, rare: RareFields) {
        self.node_mut(op).rare = Some(Arc::new(rare));
    }
}

/// The fields that few ops have. `None` if this op has none of them.
fn rare_fields(op: &Op, removed_facts: Box<[FactPosition]>) -> Option<RareFields> {
    let member_facts = op.facts.iter().zip(0..).filter(|(text, _)| text.fact.is_member());
    let has_rare_fields =
        !op.header.removes.is_empty() || op.header.batch.is_some() || member_facts.clone().next().is_some();
    has_rare_fields.then(|| RareFields {
        removed_facts,
        removes: op.header.removes.as_slice().into(),
        batch: op.header.batch,
        member_facts: member_facts.map(|(text, index)| (index, text.fact.clone())).collect(),
    })
}
