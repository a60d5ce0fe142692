//! What happened in an album, as people see it: its commands, the newest first, with what each took back and whether it
//! was taken back itself. [`Album::deeds`] says what a command did.
//!
//! An album keeps only *ops*, signed edits. A *command* is what a person did at once: one op, or several in a row if it
//! was too large for one (docs/internals/protocol.md §2). [`History`] walks the ops from the newest to the oldest. It puts the
//! later ops of each command aside, and returns the command when it meets its first op. Chat and empty ops are no
//! commands.
//!
//! All of this is read from the ops, so every device tells the same history. Nothing of it decides what the album
//! contains.

mod causes;
mod deeds;
mod first_op;
pub(crate) mod held;
mod held_reason;
mod mark;
mod newest_first;
pub(crate) mod since;

use std::collections::BTreeMap;

use crate::album::Album;
use crate::fact::Fact;
use crate::graph::OpNumber;
use crate::id::{ActorId, HeaderHash, PublicKey, UserId};
use crate::limits::HASH_DIGITS_MIN;
use crate::packed::Class;
use crate::view::late_previews;
pub use causes::Causes;
pub use deeds::{Deed, Entry};
pub(crate) use first_op::{FirstOps, first_op_of};
pub use held_reason::HeldReason;
pub use mark::Mark;
use newest_first::NewestFirst;

/// What a person did at once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Command {
    /// Its first op, by which the command is known.
    pub id: HeaderHash,
    /// Who gave it.
    pub user: UserId,
    /// The device on which it was given.
    pub device: PublicKey,
    /// The id under which that device wrote.
    pub actor: ActorId,
    /// Its first op's Lamport clock, which is higher than that of all ops on which it builds.
    pub lamport: u64,
    /// The author's clock, ms since 1970. `None` where nothing new was said: in removals, undos and restores.
    pub at: Option<u64>,
    /// The command of the same user that it takes back.
    pub undoes: Option<HeaderHash>,
    /// The command of the same user that takes it back and is not undone itself.
    pub undone_by: Option<HeaderHash>,
    /// Its *held* ops: those without effect, since the author lacked the right. `None` if it has none.
    pub held: Option<Held>,
    /// Its ops, in the order in which they were written.
    pub(crate) ops: Vec<OpNumber>,
    /// Whether it takes something back, so that images it adds were in the album before.
    takes_something_back: bool,
}

impl Command {
    /// Number of its ops.
    pub fn op_count(&self) -> usize {
        self.ops.len()
    }

    /// Whether none of it has any effect.
    pub fn is_held(&self) -> bool {
        self.held.is_some_and(|held| held.ops == self.ops.len())
    }
}

/// The held ops of a command.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Held {
    /// Number of held ops.
    pub ops: usize,
    /// Why the first of them is held.
    pub reason: HeldReason,
}

/// The commands of an album, the newest first. A command never comes after one on which it builds.
pub struct History<'a> {
    album: &'a Album,
    newest: NewestFirst<'a>,
    first_ops: FirstOps,
    /// For commands whose first op was not met yet: their later ops, the newest first.
    later_ops: BTreeMap<OpNumber, Vec<OpNumber>>,
    /// For undone commands, by their first op: the undo. An undo is newer than what it undoes, so it is met first.
    undone: BTreeMap<OpNumber, HeaderHash>,
}

impl Iterator for History<'_> {
    type Item = Command;

    fn next(&mut self) -> Option<Command> {
        loop {
            let ops = self.ops_of_next_command()?;
            let mark = self.album.mark(ops[0], &mut self.first_ops);
            if let Some(command) = self.album.command(ops, mark, &self.undone) {
                self.note_undo(&command);
                return Some(command);
            }
        }
    }
}

impl History<'_> {
    /// Walks on to the next op that begins a command, and returns all ops of that command, the oldest first.
    fn ops_of_next_command(&mut self) -> Option<Vec<OpNumber>> {
        loop {
            let op = self.newest.next()?;
            let first_op = first_op_of(&self.album.graph, op, &mut self.first_ops);
            if first_op != op {
                self.later_ops.entry(first_op).or_default().push(op);
                continue;
            }
            let mut ops = self.later_ops.remove(&first_op).unwrap_or_default();
            ops.push(first_op);
            ops.reverse();
            return Some(ops);
        }
    }

    /// If a command is an undo that is neither held nor undone itself, notes which command it undoes.
    fn note_undo(&mut self, command: &Command) {
        let graph = &self.album.graph;
        let is_in_effect = command.undone_by.is_none() && graph.node(command.ops[0]).valid;
        if is_in_effect && let Some(undone_op) = command.undoes.and_then(|id| graph.find(&id)) {
            self.undone.entry(undone_op).or_insert(command.id);
        }
    }
}

impl Album {
    /// The album's commands, the newest first. Each is put together only when the iterator gets there.
    pub fn history(&self) -> History<'_> {
        History {
            album: self,
            newest: NewestFirst::new(&self.graph),
            first_ops: FirstOps::new(),
            later_ops: BTreeMap::new(),
            undone: BTreeMap::new(),
        }
    }

    /// The command that consists of these ops. `mark` is what it takes back. `None` where it has nothing to show.
    fn command(
        &self,
        ops: Vec<OpNumber>,
        mark: Option<Mark>,
        undone: &BTreeMap<OpNumber, HeaderHash>,
    ) -> Option<Command> {
        let first_op = *ops.first()?;
        if mark.is_none() && !ops.iter().any(|op| self.changes_more_than_chat(*op)) {
            return None;
        }
        let node = self.graph.node(first_op);
        let held_ops: Vec<OpNumber> = ops.iter().copied().filter(|op| !self.graph.node(*op).valid).collect();
        let held = held_ops.first().map(|op| Held { ops: held_ops.len(), reason: self.held_reason(*op) });
        Some(Command {
            id: node.hash,
            user: self.graph.author(first_op),
            device: self.graph.intro(first_op).device,
            actor: self.graph.actor_id(first_op),
            lamport: node.lamport,
            // What an undo or a restore writes again has the time of the original.
            at: if mark.is_none() { self.first_clock_in(&ops) } else { None },
            undoes: match mark {
                Some(Mark::Undo(target)) => Some(target),
                _ => None,
            },
            undone_by: undone.get(&first_op).copied(),
            held,
            takes_something_back: mark.is_some(),
            ops,
        })
    }

    /// Whether an op adds or removes anything but lines of chat, and late previews, which devices write by themselves.
    fn changes_more_than_chat(&self, op: OpNumber) -> bool {
        let removed = self.taken_out_by(op);
        self.graph.facts_of(op).chain(removed).any(|fact| {
            self.graph.packed(fact).class() != Class::Chat && late_previews::read(&self.graph, fact).is_none()
        })
    }

    /// The author's clock in the first fact (an image, a rating …) of these ops that has one.
    fn first_clock_in(&self, ops: &[OpNumber]) -> Option<u64> {
        let mut facts = ops.iter().flat_map(|op| self.graph.facts_of(*op));
        facts.find_map(|fact| match self.graph.labels.get(&fact.op) {
            Some(label) => Some(label.at),
            None => author_clock(&self.graph.read_fact(fact)),
        })
    }

    /// Whether a received op is a later one of its command.
    pub fn continues_command(&self, op: &HeaderHash) -> bool {
        self.graph.find(op).is_some_and(|op| first_op_of(&self.graph, op, &mut FirstOps::new()) != op)
    }

    /// An op, and the later ops of its command.
    pub(crate) fn rest_of_command(&self, op: OpNumber) -> Vec<OpNumber> {
        let mut first_ops = FirstOps::new();
        let first_op = first_op_of(&self.graph, op, &mut first_ops);

        let onwards = std::iter::successors(Some(op), |op| self.graph.next_on_branch(*op));
        onwards.take_while(|op| first_op_of(&self.graph, *op, &mut first_ops) == first_op).collect()
    }

    /// The id of the command to which a received op belongs.
    pub fn command_of(&self, op: &HeaderHash) -> Option<HeaderHash> {
        let first_op = first_op_of(&self.graph, self.graph.find(op)?, &mut FirstOps::new());
        Some(self.graph.node(first_op).hash)
    }

    /// The ops whose hash begins with these hex digits, 6 or more. People name a command so.
    pub fn ops_named(&self, digits: &str) -> Vec<HeaderHash> {
        let digits = digits.to_ascii_lowercase();
        // The lowest hash that begins with these digits.
        let lowest = HeaderHash::from_hex(&format!("{digits:0<64}"));
        let Some(lowest) = lowest.filter(|_| digits.len() >= HASH_DIGITS_MIN) else { return Vec::new() };
        let hashes = self.graph.ops_from_hash(&lowest.0).map(|op| self.graph.node(op).hash);
        hashes.filter(|hash| hash.hex().starts_with(&digits)).collect()
    }
}

/// The author's clock in a fact, ms since 1970.
pub(crate) fn author_clock(fact: &Fact) -> Option<u64> {
    match fact {
        Fact::Genesis { at, .. }
        | Fact::Grant { at, .. }
        | Fact::Role { at, .. }
        | Fact::Accept { at, .. }
        | Fact::Revoke { at, .. }
        | Fact::Album { at, .. }
        | Fact::Preview { at, .. }
        | Fact::Rating { at, .. }
        | Fact::Purge { at, .. }
        | Fact::Expiry { at, .. }
        | Fact::Chat { at, .. } => Some(*at),
        Fact::Called(called) => Some(called.at),
        Fact::Image(image) => Some(image.at),
        Fact::Note(note) => Some(note.at),
        Fact::Vault(vault) => Some(vault.at),
        Fact::Invite(invite) => Some(invite.at),
        Fact::Opaque { .. } => None,
    }
}
