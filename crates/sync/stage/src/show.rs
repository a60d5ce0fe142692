//! The show: the state of an album's live stage, where members look at one picture together and vote on a style for it.
//!
//! ```text
//! a member opens the stage with an image
//!   → members ask for a turn, and wait in a queue               apply_act
//!   → the first of them becomes the performer                   change_turn
//!   → the performer proposes recipes, which opens a round       apply_act
//!   → members vote                                              apply_act
//!   → the round ends, and its winner is the stage's style       end_vote
//!   → a member may keep the result; the next turn begins
//! ```
//!
//! `apply_act` takes the acts of members. The other steps are decisions of the coordinator, the one device that puts all of this in
//! order. Every device applies the same events by the rules in this file. So all have the same show, and each checks what the
//! coordinator decided.

use std::collections::BTreeMap;

use crdt::id::{BlobHash, PublicKey, UserId};
use serde::{Deserialize, Serialize};

use crate::act::{MemberAct, VerifiedAct};
use crate::limits::{BALLOTS_MAX, KEEPS_MAX, PROPOSALS_MAX, QUEUE_MAX};

/// Why an act does not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum Refusal {
    /// There is no stage, or another one.
    #[error("no stage is open")]
    NoStage,
    /// A stage is open already.
    #[error("a stage is open already")]
    Occupied,
    /// The member has the right to propose already, or waits for it.
    #[error("you have asked for the right to propose already")]
    Asked,
    /// The right to propose is somebody else's, or nobody's.
    #[error("you do not have the right to propose now")]
    Turn,
    /// No vote goes on, or it is another round's.
    #[error("the vote has ended")]
    Late,
    /// Nobody proposed that.
    #[error("nobody proposed that recipe")]
    NotProposed,
    /// All the recipes are in the vote already.
    #[error("that is proposed already")]
    Proposed,
    /// There is nothing to keep yet.
    #[error("no style has won yet")]
    NoResult,
    /// The stage has reached a limit, for example of proposals or ballots.
    #[error("the stage has reached a limit")]
    TooMany,
    /// The same act again, or an earlier one.
    #[error("this was counted already")]
    Repeated,
    /// The act is not validly signed, or past a limit.
    #[error("that is past a limit of the stage")]
    Form,
    /// No coordinator accepted the act in time.
    #[error("no coordinator answered")]
    NoCoordinator,
    /// A reason of a newer program.
    #[error("the coordinator refused it")]
    #[serde(other)]
    Other,
}

/// One vote: its proposals and ballots.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Round {
    /// From 1.
    pub number: u64,
    /// Who proposed.
    pub by: UserId,
    /// In the order of proposing.
    pub proposed: Vec<String>,
    /// Each member's last ballot.
    pub ballots: BTreeMap<UserId, String>,
    /// How long it is open, milliseconds.
    pub vote_ms: u64,
    /// Whether the vote has not ended yet. It stays `true` if the stage is closed during the vote.
    pub is_open: bool,
    /// The recipe with most ballots; of equal ones, the one proposed first. `None` before the end, or if nobody voted.
    pub winner: Option<String>,
    /// How many ballots each member has cast.
    cast_counts: BTreeMap<UserId, u32>,
    /// How often the stage's result was kept since this vote began.
    keep_count: u32,
}

impl Round {
    /// Ballots by recipe, in the order of proposing.
    pub fn counts(&self) -> Vec<(&str, usize)> {
        let count = |recipe: &String| self.ballots.values().filter(|ballot| *ballot == recipe).count();
        self.proposed.iter().map(|recipe| (recipe.as_str(), count(recipe))).collect()
    }

    /// The recipe with most ballots; of equal ones, the one proposed first. `None` if nobody voted.
    fn leading_recipe(&self) -> Option<String> {
        let (mut leading, mut most) = (None, 0);
        for (recipe, count) in self.counts() {
            if count > most {
                (leading, most) = (Some(recipe), count);
            }
        }
        leading.map(str::to_owned)
    }
}

/// The open stage, or the one that was closed last.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Show {
    /// Lamport time of its opening. Signed acts name the stage by this number.
    pub opened: u64,
    /// The image's bytes.
    pub image: BlobHash,
    /// The image's name.
    pub name: String,
    /// Who opened it.
    pub by: UserId,
    /// Who may propose.
    pub performer: Option<UserId>,
    /// Who waits for the right to propose, in the order of asking.
    pub queue: Vec<UserId>,
    /// The last vote.
    pub round: Option<Round>,
    /// The recipe that won last.
    pub style: Option<String>,
    /// The version that was kept of it: its bytes, and its name in the album.
    pub kept: Option<(BlobHash, String)>,
    /// Whether it still goes on.
    pub is_open: bool,
    /// The number of each device's last act.
    last_numbers: BTreeMap<PublicKey, u64>,
}

impl Show {
    /// The show that an act opens. `None` if the act is no opening.
    pub(crate) fn open(act: &VerifiedAct, lamport: u64) -> Option<Show> {
        let MemberAct::Open { image, name } = &act.act else { return None };
        Some(Show {
            opened: lamport,
            image: *image,
            name: name.clone(),
            by: act.user,
            performer: None,
            queue: Vec::new(),
            round: None,
            style: None,
            kept: None,
            is_open: true,
            last_numbers: BTreeMap::from([(act.device, act.number)]),
        })
    }

    /// The number of a device's last act, or 0.
    pub(crate) fn last_number_of(&self, device: &PublicKey) -> u64 {
        self.last_numbers.get(device).copied().unwrap_or(0)
    }

    /// Whether this very act, or a later one of its device, counts already.
    pub(crate) fn has_counted(&self, act: &VerifiedAct) -> bool {
        // The act that opens a stage cannot name it yet.
        let is_of_this_stage = act.stage == self.opened || matches!(act.act, MemberAct::Open { .. });
        is_of_this_stage && act.number <= self.last_number_of(&act.device)
    }

    /// Applies a member's act. Nothing changes if it is refused. Any member may close the stage, or say that they kept its result:
    /// the album judges by itself whether they may add it.
    pub(crate) fn apply_act(&mut self, act: &VerifiedAct) -> Result<(), Refusal> {
        if !self.is_open || act.stage != self.opened {
            let is_second_opening = self.is_open && matches!(act.act, MemberAct::Open { .. });
            return Err(if is_second_opening { Refusal::Occupied } else { Refusal::NoStage });
        }
        if self.has_counted(act) {
            return Err(Refusal::Repeated);
        }
        let user = act.user;
        match &act.act {
            MemberAct::Open { .. } => return Err(Refusal::Occupied),
            MemberAct::Ask {} => {
                if self.performer == Some(user) || self.queue.contains(&user) {
                    return Err(Refusal::Asked);
                }
                if self.queue.len() >= QUEUE_MAX {
                    return Err(Refusal::TooMany);
                }
                self.queue.push(user);
            }
            MemberAct::Propose { recipes, vote_ms } => self.propose(user, recipes, *vote_ms)?,
            MemberAct::Vote { round, recipe } => self.vote(user, *round, recipe)?,
            MemberAct::Keep { image, name } => {
                let round = self.round.as_mut().filter(|_| self.style.is_some());
                let round = round.ok_or(Refusal::NoResult)?;
                if round.keep_count >= KEEPS_MAX {
                    return Err(Refusal::TooMany);
                }
                round.keep_count += 1;
                self.kept = Some((*image, name.clone()));
            }
            MemberAct::Close {} => self.is_open = false,
        }
        self.last_numbers.insert(act.device, act.number);
        Ok(())
    }

    /// Adds recipes to the open vote, which keeps its deadline; or opens one with them, for `vote_ms`. There is at least one
    /// recipe.
    fn propose(&mut self, user: UserId, recipes: &[String], vote_ms: u64) -> Result<(), Refusal> {
        if self.performer != Some(user) {
            return Err(Refusal::Turn);
        }
        let current = self.round.as_ref().filter(|round| round.is_open);
        let mut proposed = current.map(|round| round.proposed.clone()).unwrap_or_default();
        for recipe in recipes {
            if !proposed.contains(recipe) {
                proposed.push(recipe.clone());
            }
        }
        if current.is_some_and(|round| round.proposed == proposed) {
            return Err(Refusal::Proposed);
        }
        if proposed.len() > PROPOSALS_MAX {
            return Err(Refusal::TooMany);
        }
        match &mut self.round {
            Some(round) if round.is_open => round.proposed = proposed,
            last => {
                let number = last.as_ref().map_or(0, |round| round.number) + 1;
                self.round = Some(Round {
                    number,
                    by: user,
                    proposed,
                    ballots: BTreeMap::new(),
                    vote_ms,
                    is_open: true,
                    winner: None,
                    cast_counts: BTreeMap::new(),
                    keep_count: 0,
                });
            }
        }
        Ok(())
    }

    /// Casts a ballot in the round with this number.
    fn vote(&mut self, user: UserId, number: u64, recipe: &str) -> Result<(), Refusal> {
        let round = self.round.as_mut().filter(|round| round.is_open && round.number == number);
        let round = round.ok_or(Refusal::Late)?;
        if !round.proposed.iter().any(|proposed| proposed == recipe) {
            return Err(Refusal::NotProposed);
        }
        let cast_count = round.cast_counts.entry(user).or_default();
        if *cast_count >= BALLOTS_MAX {
            return Err(Refusal::TooMany);
        }
        *cast_count += 1;
        round.ballots.insert(user, recipe.to_owned());
        Ok(())
    }

    /// Gives the right to propose to `user`, or to nobody. Returns whether the rules allow that now.
    pub(crate) fn change_turn(&mut self, user: Option<UserId>) -> bool {
        let is_voting = self.round.as_ref().is_some_and(|round| round.is_open);
        // The right goes to nobody only if nobody waits for it.
        let is_next_in_queue = user == self.queue.first().copied();
        let is_change = user != self.performer;
        if !self.is_open || is_voting || !is_next_in_queue || !is_change {
            return false;
        }
        self.performer = user;
        if user.is_some() {
            self.queue.remove(0);
        }
        true
    }

    /// Ends the vote; `false` if none goes on.
    pub(crate) fn end_vote(&mut self) -> bool {
        let round = self.round.as_mut().filter(|round| self.is_open && round.is_open);
        let Some(round) = round else { return false };
        round.is_open = false;
        round.winner = round.leading_recipe();
        if let Some(winner) = &round.winner {
            self.style = Some(winner.clone());
            self.kept = None;
        }
        self.performer = None;
        true
    }

    /// Closes the stage because nobody did anything for an hour; `false` if it was closed already.
    pub(crate) fn close(&mut self) -> bool {
        std::mem::replace(&mut self.is_open, false)
    }
}
