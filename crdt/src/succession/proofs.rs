//! Proves that an album continues another by the will of that one's owner, to a device that has missed the hand-over.
//!
//! Such a device will follow as soon as it meets somebody who has. Until then it needs the proof in order to believe what the
//! successor's owner says about members. So the heir's first grant carries the proof, and reaches it through the central server.

use serde::{Deserialize, Serialize};

use super::records::{GENESIS, Record, Statement, continued_album, hand_over_bytes};
use crate::album::Album;
use crate::fact::{Fact, Role};
use crate::id::{AlbumId, Signature, UserId};
use crate::keys::{Domain, user_id, verify};
use crate::limits::FACT_BYTES_MAX;
use crate::member_ops::MemberOp;
use crate::op::Op;
use crate::text;

/// Most hand-overs in a row that are proved. Their proofs have to fit into a fact.
pub const HAND_OVERS_MAX: usize = 3;

/// The owner's signature for her heir, and the op by which the heir began the successor. Nothing of it is checked.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandOverProof {
    genesis: String,
    sig: Signature,
    at: u64,
}

/// A hand-over whose proof was checked.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct HandOver {
    /// The album that was handed over.
    pub album: AlbumId,
    /// The owner of its successor.
    pub heir: UserId,
    at: u64,
}

impl HandOverProof {
    /// The album that it claims to be about.
    pub fn album(&self) -> Option<AlbumId> {
        continued_album(Op::decode(&self.genesis).ok()?.fact_text(0)?)
    }
}

/// The optional key of a grant.
#[derive(Serialize, Deserialize)]
struct ProofsKey {
    hand_overs: Vec<HandOverProof>,
}

impl MemberOp {
    /// The proofs that the op's last fact carries, the oldest first.
    pub fn hand_over_proofs(&self) -> Vec<HandOverProof> {
        let read = || {
            let op = Op::decode(&self.text.op).ok()?;
            let last_fact = op.fact_text(op.facts.len().checked_sub(1)?)?;
            serde_json::from_str::<ProofsKey>(last_fact).ok()
        };
        read().map(|key| key.hand_overs).unwrap_or_default()
    }
}

/// The text of a grant with these proofs. `None` if they do not fit.
fn with_proofs(grant: &Fact, proofs: &[HandOverProof]) -> Option<String> {
    let (grant, key) = (grant.to_text(), text::write(&ProofsKey { hand_overs: proofs.to_vec() }));

    let joined = format!("{},{}", grant.strip_suffix('}')?, key.strip_prefix('{')?);
    (joined.len() <= FACT_BYTES_MAX).then_some(joined)
}

impl Statement {
    /// Takes out of [`Album::inherit_members`] what a device needs in order to judge the successor's removals: the curators, with
    /// the proofs. That is an op of its own, so that it is short enough to travel alone. It is empty without proofs.
    pub fn take_curators(&mut self, proofs: &[HandOverProof]) -> Statement {
        let grants = self.facts.iter().filter(|fact| matches!(fact, Fact::Grant { .. })).cloned();
        let (mut facts, mut others): (Vec<Fact>, Vec<Fact>) =
            grants.partition(|fact| matches!(fact, Fact::Grant { role: Role::Curator, .. }));

        // The oldest proofs are left out if there is not room for all.
        let Some(last) = facts.pop().or_else(|| others.pop()) else { return Statement::default() };
        let Some(proved) = (0..proofs.len()).find_map(|first| with_proofs(&last, &proofs[first..])) else {
            return Statement::default();
        };

        self.facts.retain(|fact| *fact != last && !facts.contains(fact));
        Statement { facts, records: vec![proved], removes: Vec::new() }
    }
}

impl Album {
    /// `None` unless the owner's word stands that the owner of `successor` shall continue this album.
    pub fn prove_hand_over(&self, successor: &Album) -> Option<HandOverProof> {
        let heir = self.heir().filter(|heir| successor.owner() == Some(*heir))?;
        let genesis = successor.genesis_op()?.bytes().to_owned();

        let mut live = self.succession.all.iter().filter(|(fact, _)| self.is_live(*fact));
        live.find_map(|(_, record)| match *record {
            Record::HandOver { heir: named, sig, at } if named == heir => {
                Some(HandOverProof { genesis: genesis.clone(), sig, at })
            }
            _ => None,
        })
    }

    /// Checks proofs that lead from this album to `successor`, the oldest first.
    pub fn check_hand_overs(&self, proofs: &[HandOverProof], successor: AlbumId) -> Option<Vec<HandOver>> {
        if !self.has_genesis() || !(1..=HAND_OVERS_MAX).contains(&proofs.len()) {
            return None;
        }
        let mut album = self.id();
        let mut owners_key = self.graph.intro(GENESIS).root;

        // The signature of a genesis needs no check. It counts only through ops that its owner has signed for an album of that id.
        let mut hand_overs = Vec::new();
        for proof in proofs {
            let genesis = Op::decode(&proof.genesis).ok()?;
            let heirs_key = genesis.header.intro.as_ref()?.root;
            let heir = user_id(&heirs_key);

            let is_signed =
                verify(&owners_key, Domain::HandOver, &hand_over_bytes(album, &heir, proof.at), &proof.sig);
            if !is_signed || continued_album(genesis.fact_text(0)?) != Some(album) {
                return None;
            }

            hand_overs.push(HandOver { album, heir, at: proof.at });
            album = AlbumId(genesis.hash.0);
            owners_key = heirs_key;
        }
        (album == successor).then_some(hand_overs)
    }

    /// Whether this copy knows that a hand-over no longer stands, because the owner has taken it back or the heir was removed.
    pub fn has_ended(&self, hand_over: &HandOver) -> bool {
        let is_that = |record: &Record| match *record {
            Record::HandOver { heir, at, .. } => heir == hand_over.heir && at == hand_over.at,
            _ => false,
        };

        if self.succession.all.iter().any(|(_, record)| is_that(record)) {
            self.heir() != Some(hand_over.heir)
        } else {
            self.was_named(&hand_over.heir) && !self.may(&hand_over.heir, Role::Viewer)
        }
    }
}
