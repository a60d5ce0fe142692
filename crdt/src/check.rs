//! Self-checks of an album, for debug builds, tests and the simulation. An album *keeps* its state up to date op by op. Here it is
//! computed *anew*, from the owner and all received ops at once. After every op the two must be equal.
//!
//! | term | meaning |
//! |---|---|
//! | valid | an op whose author had the right to write it; the others are *held* |
//! | needed | a valid op, or one in the past of a valid op |
//! | head | a needed op that no later needed op of its author follows |
//! | live | a fact of a valid op that no valid op removes |
//! | standing | whether an op's author counts as owner, curator or anybody else; ops are judged in this order |
//! | in force | a fact about a member's role by which the ops of later standings are judged |
//! | text | the bytes of an op as it travels; an album keeps only its values, and writes the text again from them |

use std::collections::{BTreeMap, BTreeSet};

use crate::album::Album;
use crate::fact::{Fact, Role};
use crate::graph::{FactPosition, OpNumber, UserNumber};
use crate::op::Op;
use crate::rights::{Rights, Standing};
use crate::tree::BUCKETS;

/// What was found out about an op when it was judged anew.
struct Judgement {
    standing: Standing,
    is_valid: bool,
}

impl Album {
    /// Computes validity, needed ops, heads, live facts, indices and roles anew, O(n log n), and compares.
    /// Names the first thing that differs.
    pub fn check_invariants(&self) -> Result<(), String> {
        let (rights, judgements) = self.judge_all_anew();
        for (op, judgement) in &judgements {
            let node = self.graph.node(*op);
            check_equal(&format!("standing of op {op}"), &node.standing, &judgement.standing)?;
            check_equal(&format!("validity of op {op}"), &node.valid, &judgement.is_valid)?;
        }
        let is_valid = |op: OpNumber| judgements.get(&op).is_some_and(|judgement| judgement.is_valid);
        let held_ops = self.graph.numbers().filter(|op| !is_valid(*op)).count();
        check_equal("held ops", &self.held_count(), &held_ops)?;
        // Only the newest op's text is checked: the others were checked when they were the newest.
        self.check_text(self.graph.numbers().next_back())?;
        self.check_needed(is_valid)?;
        self.check_live(is_valid)?;
        for user in 0..self.graph.users.len() as UserNumber {
            let present = rights.present_role(&self.graph, user);
            check_equal("present role", &self.role_of(&self.graph.users[user as usize]), &present)?;
        }
        Ok(())
    }

    /// Judges all ops at once by docs/protocol.md §3, in its order: revocations, owner, curators, the others.
    fn judge_all_anew(&self) -> (Rights, BTreeMap<OpNumber, Judgement>) {
        // A copy, since `put_in_force` may give a number to a user whom a fact names. The verdicts kept in it are not read.
        let mut graph = self.graph.clone();
        let mut rights = Rights::default();
        rights.owner = self.rights.owner;
        for op in graph.numbers() {
            let user = graph.user_of(op);
            for (_, fact) in graph.node(op).member_facts() {
                if let Fact::Revoke { device, .. } = fact {
                    rights.add_revoke(user, *device, op);
                }
            }
        }
        let mut judgements = BTreeMap::new();
        // These are all standings. Only the owner's facts decide an op's standing, so each op is judged in one of the stages.
        for stage in [Standing::Owner, Standing::Curator, Standing::Member] {
            // The facts of one stage come into force together, after all ops of the stage are judged.
            let mut comes_into_force = Vec::new();
            for op in graph.numbers().filter(|op| !judgements.contains_key(op)).collect::<Vec<_>>() {
                let standing = rights.standing(&graph, op);
                if standing == stage {
                    let is_valid = rights.is_valid(&graph, op, standing);
                    judgements.insert(op, Judgement { standing, is_valid });
                    comes_into_force.extend((is_valid && standing > Standing::Member).then_some(op));
                }
            }
            for op in comes_into_force {
                rights.put_in_force(&mut graph, op);
            }
        }
        (rights, judgements)
    }

    fn check_needed(&self, is_valid: impl Fn(OpNumber) -> bool) -> Result<(), String> {
        let mut needed = BTreeSet::new();
        let mut to_visit: Vec<OpNumber> = self.graph.numbers().filter(|op| is_valid(*op)).collect();
        while let Some(op) = to_visit.pop() {
            if needed.insert(op) {
                let node = self.graph.node(op);
                to_visit.extend(node.prev.iter().chain(&*node.deps));
            }
        }
        let kept: BTreeSet<OpNumber> =
            self.graph.numbers().filter(|op| self.graph.node(*op).is_needed()).collect();
        check_equal("needed ops", &kept, &needed)?;
        let followed: BTreeSet<OpNumber> = needed.iter().filter_map(|op| self.graph.node(*op).prev).collect();
        let heads: BTreeSet<OpNumber> = needed.difference(&followed).copied().collect();
        check_equal("heads", &self.heads.all().collect(), &heads)
    }

    fn check_live(&self, is_valid: impl Fn(OpNumber) -> bool) -> Result<(), String> {
        let valid_ops = self.graph.numbers().filter(|op| is_valid(*op));
        let removed_facts = valid_ops.clone().flat_map(|op| self.graph.node(op).removed_facts());
        let removed_facts: BTreeSet<FactPosition> = removed_facts.copied().collect();
        let facts = valid_ops.flat_map(|op| self.graph.facts_of(op));
        let live: BTreeSet<FactPosition> = facts.filter(|fact| !removed_facts.contains(fact)).collect();
        check_equal("live facts", &self.live.all(), &live)?;
        self.check_indices(&live)
    }

    /// Each index holds the live facts of its kind, in its order.
    fn check_indices(&self, live: &BTreeSet<FactPosition>) -> Result<(), String> {
        let (mut names, mut files, mut previews) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        let (mut ratings, mut chat, mut settings) = (BTreeSet::new(), BTreeSet::new(), BTreeSet::new());
        for fact in live {
            // Sorts by the key, then by the total order.
            let entry = |key: &[u8]| (key.to_vec(), self.graph.order(*fact), *fact);
            match self.graph.read_fact(*fact) {
                Fact::Image(image) => {
                    previews.extend(image.preview.map(|preview| entry(&preview.hash.0)));
                    files.insert(entry(&image.hash.0));
                    names.insert(entry(image.name.as_bytes()));
                }
                Fact::Rating { image, .. } => {
                    let user = self.graph.user_of(fact.op).to_be_bytes();
                    ratings.insert(entry(&[&image.0[..], &user].concat()));
                }
                Fact::Chat { .. } => drop(chat.insert(entry(b""))),
                Fact::Album { .. } => drop(settings.insert(entry(b""))),
                _ => {}
            }
        }
        let anew = [names, files, previews, ratings, chat, settings];
        let anew = anew.map(|set| set.into_iter().map(|(_, _, fact)| fact).collect::<Vec<FactPosition>>());
        let kept_ratings = self.live.ratings.values().flat_map(BTreeMap::values).flatten();
        let kept = [
            self.live.names.iter().collect(),
            self.live.images.iter().collect(),
            self.live.previews.iter().collect(),
            kept_ratings.copied().collect(),
            self.live.chat.clone(),
            self.live.settings.clone(),
        ];
        check_equal("indices", &kept, &anew)
    }

    /// Compares this replica with one that has received the same ops in the same order. Waiting ops, counts of refusals
    /// and pending changes are not compared. Names the first thing that differs.
    pub fn check_same(&self, other: &Album) -> Result<(), String> {
        if let Some(difference) = self.graph.find_difference(&other.graph) {
            return Err(difference);
        }
        let roles = |album: &Album| {
            let present_roles = album.roles.iter().filter(|(_, role)| **role > Role::None);
            present_roles.map(|(user, role)| (*user, *role)).collect::<Vec<_>>()
        };
        // Even the inner layout must be equal: the entries of the indices (slots), and the positions of facts and ops in each
        // bucket of the digest (handles).
        let lists = |album: &Album| {
            let live = &album.live;
            let indices = [&live.names, &live.images, &live.previews];
            let indices = indices.map(|index| index.slots().collect::<Vec<_>>());
            (indices, live.ratings.clone(), live.chat.clone(), live.settings.clone())
        };
        let buckets = || 0..BUCKETS as u16;
        let facts = |album: &Album| {
            buckets().map(|bucket| album.live.tree.handles(bucket).to_vec()).collect::<Vec<_>>()
        };
        let heads =
            |album: &Album| buckets().map(|bucket| album.heads.handles(bucket).to_vec()).collect::<Vec<_>>();
        check_equal("genesis", &self.genesis, &other.genesis)?;
        if !self.rights.has_same_facts(&other.rights) {
            return Err("rights: other facts are in force".to_owned());
        }
        check_equal("grants", &self.grants_received, &other.grants_received)?;
        check_equal("removal counts", &self.removal_counts, &other.removal_counts)?;
        check_equal("lists", &lists(self), &lists(other))?;
        check_equal("buckets of facts", &facts(self), &facts(other))?;
        check_equal("buckets of heads", &heads(self), &heads(other))?;
        check_equal(
            "numbers of facts and heads",
            &(self.live.tree.len(), self.heads.len()),
            &(other.live.tree.len(), other.heads.len()),
        )?;
        check_equal("held ops", &self.held_ops, &other.held_ops)?;
        check_equal("roles", &roles(self), &roles(other))?;
        check_equal("name", &self.name(), &other.name())?;
        check_equal("digest", &self.digest(), &other.digest())
    }

    /// Checks that reading each op's text gives the op again, and that its hash is right: O(n), with hashing.
    pub fn check_texts(&self) -> Result<(), String> {
        self.check_text(self.graph.numbers())
    }

    fn check_text(&self, numbers: impl IntoIterator<Item = OpNumber>) -> Result<(), String> {
        for number in numbers {
            let op = self.graph.op(number);
            check_equal(&format!("op {number}"), &Op::decode(op.bytes()).as_ref(), &Ok(&*op))?;
            check_equal(&format!("hash of op {number}"), &op.hash, &self.graph.node(number).hash)?;
        }
        Ok(())
    }

    /// The role of every present member, for comparing replicas.
    pub fn roles(&self) -> BTreeMap<crate::id::UserId, Role> {
        self.members()
            .filter(|member| member.role > Role::None)
            .map(|member| (member.user, member.role))
            .collect()
    }
}

/// `found` is what this album keeps; `expected` was computed anew, or is another replica's.
fn check_equal<T: PartialEq + std::fmt::Debug>(name: &str, found: &T, expected: &T) -> Result<(), String> {
    if found == expected { Ok(()) } else { Err(format!("{name}: found {found:?}, expected {expected:?}")) }
}
