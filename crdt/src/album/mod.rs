//! [`Album`], one device's copy of a shared album: its fields, and simple questions about them.
//!
//! An album is built from *ops*, the signed edits of its members. An op adds *facts* (an image, a rating, a member's
//! role …) and may remove earlier ones. An op is *valid* if its author had the right to write it; otherwise it is
//! *held*, kept but without effect. A fact is *live* if its op is valid and no valid op removes it. People see the live
//! facts.
//!
//! A new op passes through the three modules below: `receive` checks it and adds it, `judge` decides which ops are
//! valid now, and `effects` updates the live facts, the roles and the name. The result depends only on which ops were
//! received, never on their order.

mod effects;
mod judge;
mod receive;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::admit;
use crate::carry::Carried;
use crate::change::Change;
use crate::fact::Role;
use crate::graph::{FactPosition, Graph, OpNumber, UserNumber};
use crate::header::OpRef;
use crate::id::{ActorId, AlbumId, HeaderHash, PublicKey, UserId};
use crate::live::Live;
use crate::op::Op;
use crate::purge::Purges;
use crate::rights::Rights;
use crate::shared::SharedMap;
use crate::story::RemovedEntries;
use crate::tree::Tree;
use crate::view::late_previews::LatePreviews;
use crate::view::rare_files::RareFiles;
use crate::waiting::Waiting;
pub use receive::{Receipt, Trust};

/// One device's copy (*replica*) of an album. A clone shares the large tables with it ([`crate::shared`]).
#[derive(Debug, Clone)]
pub struct Album {
    pub(crate) id: AlbumId,
    /// The *genesis*: the op that began the album.
    pub(crate) genesis: Option<OpNumber>,
    /// All received ops, and which of them came after which.
    pub(crate) graph: Graph,
    /// Who may do what.
    pub(crate) rights: Rights,
    /// Ops that came before the ops on which they build.
    waiting: Waiting,
    /// For each user the received ops that grant this user a role, valid or held. An op is received only if its author
    /// is the owner or had seen such a grant.
    pub(crate) grants_received: BTreeMap<UserId, Vec<OpNumber>>,
    /// For each fact that valid ops remove: how many of them do.
    pub(crate) removal_counts: SharedMap<FactPosition, u32>,
    /// The images among these facts, by their text.
    pub(crate) removed_entries: RemovedEntries,
    /// Which images are deleted for good.
    pub(crate) purges: Purges,
    /// Which facts from other albums are withdrawn, or here twice.
    pub(crate) carried: Carried,
    pub(crate) late_previews: LatePreviews,
    pub(crate) rare_files: RareFiles,
    pub(crate) succession: crate::succession::Records,
    /// Lookup tables over the live facts.
    pub(crate) live: Live,
    /// The last ops of each author (see `is_head`), in the hash tree by which devices find out what the other lacks.
    pub(crate) heads: Tree<OpNumber, HEAD_ENTRY>,
    /// Number of held ops.
    pub(crate) held_ops: usize,
    /// Number of refused ops by [`Refusal::kind`](crate::op::Refusal::kind).
    refused: BTreeMap<&'static str, u64>,
    /// Changes since the last [`Album::drain_changes`].
    pub(crate) changes: Vec<Change>,
    /// Present roles, without the owner's. A former member has [`Role::None`] or is missing.
    pub(crate) roles: BTreeMap<UserNumber, Role>,
    /// The album's name, cleaned for display.
    shown_name: String,
}

/// Length in bytes of an entry in the tree of heads: actor ‖ last seq ‖ header hash.
pub(crate) const HEAD_ENTRY: usize = 16 + 8 + 32;

/// Identity of a fact on all devices: its *dot* (the actor that wrote it, and its number among that actor's facts) and
/// its op. The dot alone is not enough: two copies of one device's database may both write on, and so use a dot twice
/// (a *fork*).
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct FactId {
    /// The dot's actor.
    pub actor: ActorId,
    /// The dot's seq.
    pub seq: u64,
    /// The op that gave it.
    pub header: HeaderHash,
}

impl Album {
    /// A replica that has nothing yet and waits for its genesis.
    pub fn empty(id: AlbumId) -> Album {
        Album {
            id,
            genesis: None,
            graph: Graph::default(),
            rights: Rights::default(),
            waiting: Waiting::default(),
            grants_received: BTreeMap::new(),
            removal_counts: SharedMap::default(),
            removed_entries: RemovedEntries::default(),
            purges: Purges::default(),
            carried: Carried::default(),
            late_previews: LatePreviews::default(),
            rare_files: RareFiles::default(),
            succession: Default::default(),
            live: Live::default(),
            heads: Tree::default(),
            held_ops: 0,
            refused: BTreeMap::new(),
            changes: Vec::new(),
            roles: BTreeMap::new(),
            shown_name: String::new(),
        }
    }

    /// The album's id.
    pub fn id(&self) -> AlbumId {
        self.id
    }

    /// Whether the genesis is here. No other op is received before it.
    pub fn has_genesis(&self) -> bool {
        self.genesis.is_some()
    }

    /// The album's present name, cleaned for display. It is empty before the genesis.
    pub fn name(&self) -> &str {
        &self.shown_name
    }

    /// The owner, once the genesis is here.
    pub fn owner(&self) -> Option<UserId> {
        self.rights.owner.map(|user| self.graph.users[user as usize])
    }

    /// What changed since the last call.
    pub fn drain_changes(&mut self) -> Vec<Change> {
        std::mem::take(&mut self.changes)
    }

    /// Number of ops received.
    pub fn op_count(&self) -> usize {
        self.graph.len()
    }

    /// Number of ops and facts received. Memory, and the time to read the album from its ops, grow with it.
    pub fn history_size(&self) -> usize {
        self.graph.len() + self.graph.fact_count
    }

    /// Number of received ops whose JSON is spelt otherwise than this program would write it. Their text is kept whole.
    pub fn odd_count(&self) -> usize {
        self.graph.uncanonical_texts.len()
    }

    /// Number of ops received and held.
    pub fn held_count(&self) -> usize {
        self.held_ops
    }

    /// Number of ops that wait for their *past*: for ops on which they build and that are not here yet.
    pub fn waiting_count(&self) -> usize {
        self.waiting.len()
    }

    /// Bytes of the ops that wait for their past.
    pub fn waiting_bytes(&self) -> usize {
        self.waiting.bytes()
    }

    /// The ops that wait for their past.
    pub fn waiting_ops(&self) -> impl Iterator<Item = &Arc<Op>> {
        self.waiting.ops()
    }

    /// The ops on which waiting ops build directly, and that are neither here nor waiting themselves.
    pub fn missing(&self) -> BTreeSet<OpRef> {
        let waiting_ops: BTreeSet<OpRef> = self.waiting.ops().map(|op| op.reference()).collect();
        let missing = self.waiting.ops().flat_map(|op| admit::missing_parents(&self.graph, op));
        missing.filter(|parent| !waiting_ops.contains(parent)).collect()
    }

    /// How many ops were refused since this replica was opened, by
    /// [`Refusal::kind`](crate::op::Refusal::kind).
    pub fn refused(&self) -> &BTreeMap<&'static str, u64> {
        &self.refused
    }

    /// A user's present role.
    pub fn role_of(&self, user: &UserId) -> Role {
        match self.graph.user(user) {
            Some(user) if self.rights.owner == Some(user) => Role::Owner,
            Some(user) => self.roles.get(&user).copied().unwrap_or(Role::None),
            None => Role::None,
        }
    }

    /// Whether a user's present role is at least `need`.
    pub fn may(&self, user: &UserId, need: Role) -> bool {
        self.role_of(user) >= need
    }

    /// Whether a received op names this user a member, or the user is the owner.
    pub fn was_named(&self, user: &UserId) -> bool {
        self.grants_received.contains_key(user) || self.owner() == Some(*user)
    }

    /// Whether a user has revoked this device, with the user's root key.
    pub fn device_revoked(&self, user: &UserId, device: &PublicKey) -> bool {
        self.graph.user(user).is_some_and(|user| self.rights.is_revoked(user, device))
    }

    /// The role that `user` needs to remove a fact; `None` if the fact was not received.
    pub fn remove_need(&self, id: &FactId, user: &UserId) -> Option<Role> {
        let fact = self.find_fact(id)?;
        let is_own = self.graph.author(fact.op) == *user || self.is_carried_for(id, user);
        Some(self.graph.packed(fact).remove_need(is_own))
    }

    pub(crate) fn is_live(&self, fact: FactPosition) -> bool {
        self.is_in_digest(fact) && !self.carried.hidden.contains(&fact)
    }

    /// Whether a fact is live for programs that know nothing of carried facts.
    pub(crate) fn is_in_digest(&self, fact: FactPosition) -> bool {
        self.graph.node(fact.op).valid && !self.removal_counts.contains_key(&fact)
    }

    /// How many valid ops remove a fact.
    pub(crate) fn removal_count(&self, fact: FactPosition) -> u32 {
        match self.graph.label_of(fact) {
            Some(_) => self.takers_of(fact).count() as u32,
            None => self.removal_counts.get(&fact).copied().unwrap_or_default(),
        }
    }

    /// Whether an op is a *head*: the last *needed* op of its author. Needed are the valid ops and all on which they
    /// build.
    pub(crate) fn is_head(&self, op: OpNumber) -> bool {
        let node = self.graph.node(op);
        node.is_needed() && node.needed_successors == 0
    }

    pub(crate) fn fact_id(&self, fact: FactPosition) -> FactId {
        FactId {
            actor: self.graph.actor_id(fact.op),
            seq: self.graph.seq(fact),
            header: self.graph.node(fact.op).hash,
        }
    }

    /// The received fact with this identity.
    pub(crate) fn find_fact(&self, id: &FactId) -> Option<FactPosition> {
        let op = self.graph.find(&id.header)?;
        let node = self.graph.node(op);
        let index = id.seq.checked_sub(node.first)?;
        let is_here = self.graph.actor_id(op) == id.actor && index < u64::from(node.fact_count);
        is_here.then_some(FactPosition { op, index: index as u16 })
    }

    /// The genesis fact, which names the album and its owner. It is the only fact of its op.
    pub(crate) fn genesis_fact(&self) -> Option<FactPosition> {
        self.genesis.map(|op| FactPosition { op, index: 0 })
    }
}
