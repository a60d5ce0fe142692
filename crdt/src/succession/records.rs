//! The facts about succession, and the table in which an album keeps them.
//!
//! They have the kind `chat`, which every member may write, and no key `text`, so that older programs show nothing.

use serde::{Deserialize, Serialize};

use crate::album::{Album, FactId};
use crate::fact::Fact;
use crate::graph::{FactPosition, Graph, OpNumber};
use crate::id::{AlbumId, PublicKey, Signature, UserId};
use crate::keys::{self, Domain};
use crate::op::Op;
use crate::packed::Class;
use crate::shared::Shared;
use crate::text;

/// How each such fact begins. Only this spelling counts, so that the lines of a long chat need not be parsed.
const BEGINNING: &str = r#"{"kind":"chat","succession":"#;
/// The number of an album's first op.
pub(super) const GENESIS: OpNumber = 0;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Record {
    /// The owner names an heir. Her root key signs [`hand_over_bytes`].
    HandOver {
        heir: UserId,
        sig: Signature,
        at: u64,
    },
    /// Its author has continued this album as `next`.
    Offer {
        next: AlbumId,
        without: Vec<UserId>,
        at: u64,
    },
    Choice(Choice),
    /// Whether the device that wrote it uses this successor, for which its user has left no album.
    Newcomer {
        in_use: bool,
        at: u64,
    },
    /// An op of an earlier album, by which this root key has revoked this device.
    Revoked {
        root: PublicKey,
        device: PublicKey,
        op: String,
    },
}

/// Its author uses one album instead of others.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Choice {
    pub(super) follows: AlbumId,
    /// The albums that become archives, the last one first.
    pub(super) left: Vec<AlbumId>,
    /// When the user last typed a choice among these albums, or 0.
    pub(super) typed: u64,
    /// When their devices have followed a hand-over since, the oldest first.
    pub(super) steps: Vec<u64>,
    /// The values of `typed` that the typed choice has replaced. So a wrong clock cannot make a choice final.
    pub(super) over: Vec<u64>,
}

#[derive(Serialize, Deserialize)]
struct RecordJson {
    kind: String,
    succession: Record,
}

impl Record {
    pub(super) fn to_text(&self) -> String {
        text::write(&RecordJson { kind: "chat".to_owned(), succession: self.clone() })
    }
}

/// A command about succession, ready for [`Album::author_statement`].
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Statement {
    pub(crate) facts: Vec<Fact>,
    /// The texts of records.
    pub(crate) records: Vec<String>,
    pub(crate) removes: Vec<FactId>,
}

impl Statement {
    pub(super) fn of(record: &Record) -> Self {
        Statement { records: vec![record.to_text()], ..Statement::default() }
    }

    /// Whether there is nothing to write.
    pub fn is_empty(&self) -> bool {
        self.facts.is_empty() && self.records.is_empty() && self.removes.is_empty()
    }
}

/// What an album has received about succession, live or not.
#[derive(Debug, Clone, Default)]
pub(crate) struct Records {
    pub(super) continues: Option<AlbumId>,
    /// In the order of receipt. Their signatures are checked.
    pub(super) all: Shared<Vec<(FactPosition, Record)>>,
}

impl Records {
    pub(crate) fn receive(&mut self, graph: &Graph, fact: FactPosition) {
        let packed = graph.packed(fact);
        if fact.op == GENESIS {
            self.continues = continued_album(&packed.text());
        }
        if packed.class() != Class::Chat {
            return;
        }

        let json = packed.text();
        if json.starts_with(BEGINNING)
            && let Ok(RecordJson { succession: record, .. }) = text::read(&json)
            && is_genuine(graph, fact.op, &record)
        {
            self.all.push((fact, record));
        }
    }
}

/// The album that the text of a genesis fact claims to continue.
pub(super) fn continued_album(genesis_text: &str) -> Option<AlbumId> {
    #[derive(Deserialize)]
    struct GenesisKeys {
        continues: AlbumId,
    }

    text::read(genesis_text).ok().map(|keys: GenesisKeys| keys.continues)
}

fn is_genuine(graph: &Graph, op: OpNumber, record: &Record) -> bool {
    let is_by_owner = graph.user_of(op) == graph.user_of(GENESIS);

    match record {
        Record::Offer { .. } | Record::Choice(_) | Record::Newcomer { .. } => true,
        Record::HandOver { heir, sig, at } => {
            let signed = hand_over_bytes(AlbumId(graph.node(GENESIS).hash.0), heir, *at);
            is_by_owner && keys::verify(&graph.intro(GENESIS).root, Domain::HandOver, &signed, sig)
        }
        Record::Revoked { root, device, op } => is_by_owner && proves_revocation(root, device, op),
    }
}

fn proves_revocation(root: &PublicKey, device: &PublicKey, envelope: &str) -> bool {
    let Ok(op) = Op::decode(envelope) else { return false };
    let revokes_it = |fact: &Fact| matches!(fact, Fact::Revoke { device: revoked, .. } if revoked == device);

    op.facts.iter().any(|text| revokes_it(&text.fact))
        && keys::verify(root, Domain::Op, op.header_text().as_bytes(), &op.sig)
}

/// What the owner's root key signs.
pub(super) fn hand_over_bytes(album: AlbumId, heir: &UserId, at: u64) -> Vec<u8> {
    [album.0.as_slice(), &heir.0, &at.to_be_bytes()].concat()
}

impl Album {
    /// The album that this one claims to continue. Anybody can claim that; see [`Album::check_successor`].
    pub fn continues(&self) -> Option<AlbumId> {
        self.succession.continues
    }

    /// Whether the album is a successor or has a fact about succession. This takes no time.
    pub fn knows_succession(&self) -> bool {
        self.continues().is_some() || !self.succession.all.is_empty()
    }

    /// Whether a received fact is about succession, or is the readable line beside such a fact.
    pub fn is_about_succession(&self, id: &FactId) -> bool {
        self.find_fact(id).is_some_and(|fact| self.is_succession_op(fact.op))
    }

    pub(crate) fn is_succession_op(&self, op: OpNumber) -> bool {
        self.succession.all.binary_search_by_key(&op, |(fact, _)| fact.op).is_ok()
    }

    /// The devices that their users had revoked in an earlier album. Peers refuse them, but no verdict depends on that.
    pub fn inherited_revocations(&self) -> impl Iterator<Item = (UserId, PublicKey)> + '_ {
        self.succession.all.iter().filter_map(|(_, record)| match record {
            Record::Revoked { root, device, .. } => Some((keys::user_id(root), *device)),
            _ => None,
        })
    }
}
