//! Held commands, as people see them: who gave them, why they have no effect, and what would accept them.
//!
//! A *command* is what a person did at once. It consists of *ops*, signed edits that add and remove *facts* (an image,
//! a rating …). An op is *held*, kept but without effect, if its author lacked the right to write it. Mostly the author
//! had been removed, or given a lower role (a *limit*), and did not know yet. A curator or the owner may then write an
//! *accept*, a fact that lets these ops count after all.
//!
//! [`Album::held`] lists the held commands, and [`Album::accepts`] makes the facts that accept some. Nothing here
//! decides anything: an accept is judged like every op (docs/internals/protocol.md §3).
//!
//! No accept releases the ops of the owner's revoked device. She writes their facts again instead, and then names those ops in
//! an accept. They stay held, but nothing of them is missed any more, so they are left out of all lists and counts here.

use std::collections::{BTreeMap, BTreeSet};

use crate::album::{Album, FactId};
use crate::fact::{AcceptRun, Fact, Role};
use crate::graph::{FactPosition, OpNumber, UserNumber};
use crate::header::OpRef;
use crate::history::{FirstOps, HeldReason, author_clock, first_op_of};
use crate::id::{HeaderHash, PublicKey, UserId};
use crate::limits::{ACCEPT_ENTRIES_MAX, ACCEPT_RUN_MAX, HISTORY_NAMES_MAX};
use crate::packed::Class;

/// The held ops of one command.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HeldCommand {
    /// The command's first op, by which the command is known.
    pub id: HeaderHash,
    /// Who gave it.
    pub user: UserId,
    /// The device on which it was given.
    pub device: PublicKey,
    /// The author's clock, ms since 1970. `None` where the command said nothing new.
    pub at: Option<u64>,
    /// Why the first of them is held.
    pub reason: HeldReason,
    /// The role that is needed to accept it. `None` where no accept helps: the author never had the role, is the
    /// owner, or did what only the owner may do.
    pub accept: Option<Role>,
    /// How much it holds.
    pub sums: HeldSums,
    /// Names of its images, at most [`HISTORY_NAMES_MAX`].
    pub names: Vec<String>,
    /// Its held ops, in the order of receipt.
    ops: Vec<OpNumber>,
}

impl HeldCommand {
    /// Number of its ops that are held.
    pub fn op_count(&self) -> u64 {
        self.ops.len() as u64
    }
}

/// One fact that a held op adds or removes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct HeldChange {
    /// The held op.
    pub op: HeaderHash,
    /// The fact's identity.
    pub id: FactId,
    /// What the fact says.
    pub fact: Fact,
    /// Whether the op removes it.
    pub is_removal: bool,
}

/// How many things of each kind held ops would bring.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct HeldSums {
    /// Images and versions.
    pub images: u64,
    /// Ratings.
    pub ratings: u64,
    /// Chat lines.
    pub chat: u64,
    /// Facts that would be removed.
    pub removals: u64,
    /// Grants, changes of role, accepts.
    pub members: u64,
    /// Anything else.
    pub other: u64,
}

impl HeldSums {
    fn count(&mut self, class: Class) {
        let sum = match class {
            Class::Image => &mut self.images,
            Class::Rating => &mut self.ratings,
            Class::Chat => &mut self.chat,
            Class::Member => &mut self.members,
            Class::Album | Class::Note | Class::Other => &mut self.other,
        };
        *sum += 1;
    }
}

impl Album {
    /// The held commands, the newest first. Ops that neither add nor remove anything are left out.
    pub fn held(&self) -> Vec<HeldCommand> {
        if self.held_count() == 0 {
            return Vec::new();
        }
        self.held_commands(self.graph.numbers())
    }

    /// The commands of those of `ops` that are held, the newest first.
    pub fn held_among(&self, ops: &BTreeSet<HeaderHash>) -> Vec<HeldCommand> {
        let numbers: BTreeSet<OpNumber> = ops.iter().filter_map(|op| self.graph.find(op)).collect();
        self.held_commands(numbers)
    }

    /// Whether an op is held, and its facts have not been written again.
    pub(crate) fn awaits_accept(&self, op: OpNumber) -> bool {
        !self.graph.node(op).valid && !self.rights.is_repeated_by_owner(&self.graph, op)
    }

    /// Groups held ops by command, the newest first. `ops` must ascend; valid ones are left out.
    fn held_commands(&self, ops: impl IntoIterator<Item = OpNumber>) -> Vec<HeldCommand> {
        let mut first_ops = FirstOps::new();
        // The held ops of each command, by the command's first op.
        let mut held_ops: BTreeMap<OpNumber, Vec<OpNumber>> = BTreeMap::new();
        for op in ops.into_iter().filter(|op| self.awaits_accept(*op)) {
            let first_op = first_op_of(&self.graph, op, &mut first_ops);
            held_ops.entry(first_op).or_default().push(op);
        }
        let mut commands: Vec<_> = held_ops
            .into_iter()
            .filter_map(|(first_op, ops)| {
                let command = self.held_command(first_op, ops)?;
                Some((self.graph.op_order(first_op), command))
            })
            .collect();
        commands.sort_unstable_by(|(order, _), (other, _)| other.cmp(order));
        commands.into_iter().map(|(_, command)| command).collect()
    }

    /// The command with these held ops. `None` where they say nothing.
    fn held_command(&self, first_op: OpNumber, ops: Vec<OpNumber>) -> Option<HeldCommand> {
        let (mut sums, mut names, mut clock) = (HeldSums::default(), Vec::new(), None);
        for op in &ops {
            sums.removals += self.graph.node(*op).removed_facts().len() as u64;
            for fact in self.graph.facts_of(*op) {
                sums.count(self.graph.packed(fact).class());
                if names.len() < HISTORY_NAMES_MAX {
                    names.extend(self.entry(fact).map(|entry| entry.name));
                }
                clock = clock.or_else(|| self.clock_of(fact));
            }
        }
        if sums == HeldSums::default() {
            return None;
        }
        let reason = self.held_reason(*ops.first()?);
        let accept = self.role_to_accept(self.graph.user_of(first_op), &ops, reason);
        Some(HeldCommand {
            id: self.graph.node(first_op).hash,
            user: self.graph.author(first_op),
            device: self.graph.intro(first_op).device,
            at: clock,
            reason,
            accept,
            sums,
            names,
            ops,
        })
    }

    /// The role that it takes to accept these ops of `author`; `None` if no accept helps.
    fn role_to_accept(&self, author: UserNumber, ops: &[OpNumber], reason: HeldReason) -> Option<Role> {
        match reason {
            HeldReason::Revoked if self.rights.owner == Some(author) => None,
            HeldReason::Revoked => Some(Role::Owner),
            // An accept only lifts limits. It gives no role that the author never had.
            HeldReason::Role { limit: None, .. } => None,
            // A curator may accept only what a contributor may do. For what takes a curator, the owner has to.
            HeldReason::Role { .. } => match ops.iter().map(|op| self.graph.node(*op).required_role).max() {
                Some(Role::Owner) => None,
                Some(Role::Curator) => Some(Role::Owner),
                _ => Some(Role::Curator),
            },
        }
    }

    /// The author's clock in a fact. `None` in an undo or a restore, whose facts are written again as they were.
    fn clock_of(&self, fact: FactPosition) -> Option<u64> {
        author_clock(&self.graph.read_fact(fact)).filter(|_| !self.is_undo_or_restore(fact.op))
    }

    /// The facts that accept these commands. An accept names ops in *runs*: an op, and a number of those that the same
    /// device wrote just before it. The runs are made as long as possible.
    pub fn accepts<'a>(&self, commands: impl IntoIterator<Item = &'a HeldCommand>, at_ms: u64) -> Vec<Fact> {
        let commands = commands.into_iter();
        let ops: BTreeSet<OpNumber> = commands.flat_map(|command| command.ops.iter().copied()).collect();
        // The op that the same device wrote before, if it is to be accepted too.
        let prev_of = |op: OpNumber| self.graph.node(op).prev.filter(|prev| ops.contains(prev));
        let followed_ops: BTreeSet<OpNumber> = ops.iter().filter_map(|op| prev_of(*op)).collect();
        let mut runs = Vec::new();
        for newest in ops.difference(&followed_ops) {
            let chain: Vec<OpNumber> = std::iter::successors(Some(*newest), |op| prev_of(*op)).collect();
            for run in chain.chunks(ACCEPT_RUN_MAX as usize) {
                runs.push(self.accept_run(run[0], run.len() as u64));
            }
        }
        let facts =
            runs.chunks(ACCEPT_ENTRIES_MAX).map(|runs| Fact::Accept { ops: runs.to_vec(), at: at_ms });
        facts.collect()
    }

    fn accept_run(&self, newest: OpNumber, count: u64) -> AcceptRun {
        let OpRef { actor, seq, header } = self.graph.reference(newest);
        AcceptRun { actor, seq, header, count }
    }

    /// All that a held command adds and removes, in the order of its ops.
    pub fn held_changes(&self, command: &HeldCommand) -> Vec<HeldChange> {
        let mut changes = Vec::new();
        for op in &command.ops {
            let node = self.graph.node(*op);
            let change = |fact: FactPosition, is_removal: bool| HeldChange {
                op: node.hash,
                id: self.fact_id(fact),
                fact: self.graph.read_fact(fact),
                is_removal,
            };

            changes.extend(node.removed_facts().iter().map(|fact| change(*fact, true)));
            changes.extend(self.graph.facts_of(*op).map(|fact| change(fact, false)));
        }
        changes
    }

    /// The images that a held command adds, with its previews, notes and ratings.
    pub fn held_content(&self, command: &HeldCommand) -> Vec<Fact> {
        let positions = command.ops.iter().flat_map(|op| self.graph.facts_of(*op));
        let facts = positions.map(|position| self.graph.read_fact(position));

        facts
            .filter(|fact| {
                matches!(fact, Fact::Image(_) | Fact::Preview { .. } | Fact::Note(_) | Fact::Rating { .. })
            })
            .collect()
    }

    /// Number of images that the album does not show because their ops are held.
    pub fn held_images(&self) -> u64 {
        if self.held_count() == 0 {
            return 0;
        }
        let held_ops = self.graph.numbers().filter(|op| self.awaits_accept(*op));
        let facts = held_ops.flat_map(|op| self.graph.facts_of(op));
        let images = facts.filter_map(|fact| Some((fact.op, self.graph.packed(fact).image_keys()?.hash)));
        let mut absent: Vec<_> = images.filter(|(_, file)| !self.has_file(file)).collect();

        // A photo in the trash is missing because somebody has removed it, unless the held op restores it.
        if !absent.is_empty() {
            let trash: BTreeSet<_> = self.gone().into_iter().map(|view| view.image.hash).collect();
            absent.retain(|(op, file)| !trash.contains(file) || self.is_undo_or_restore(*op));
        }
        absent.len() as u64
    }

    /// The ids of those of `commands` that are no longer held, or were written again.
    pub fn freed<'a>(&self, commands: impl IntoIterator<Item = &'a HeldCommand>) -> Vec<HeaderHash> {
        let is_settled = |command: &&HeldCommand| !command.ops.iter().any(|op| self.awaits_accept(*op));
        commands.into_iter().filter(is_settled).map(|command| command.id).collect()
    }

    /// Who lowered a user's role last, to what, and when by that person's clock (ms since 1970). A limit after
    /// which the user was given a role again does not count.
    pub fn lowered(&self, user: &UserId) -> Option<(UserId, Role, u64)> {
        let number = self.graph.user(user)?;
        let limit = self.rights.last_limit(&self.graph, number)?;
        match self.graph.read_fact(limit) {
            Fact::Role { role, at, .. } => Some((self.graph.author(limit.op), role, at)),
            _ => None,
        }
    }
}
