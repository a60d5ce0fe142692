//! The way of an act of this device's own user, such as a vote, from the call to the answer.
//!
//! An act counts only once the coordinator, the device that puts all acts in order, has appended it to the list of events.
//! 1. [`Stage::act`] signs the act and queues it.
//! 2. `send_pending_acts` sends the oldest act of the queue to the coordinator, and repeats that until an answer comes. If this
//!    device is the coordinator, it judges the act itself.
//! 3. `finish_act` tells the caller the outcome: the act came back as an event, it was refused, or nobody answered in time.

use crate::act::{MemberAct, SignedAct};
use crate::limits::{GIVE_UP_MS, NUMBER_MAX, PENDING_MAX, RESEND_MS};
use crate::role::Role;
use crate::show::Refusal;
use crate::wire::Message;
use crate::{Action, Stage};

/// An act of this device's user that does not count yet.
pub(crate) struct PendingAct {
    pub number: u64,
    pub act: MemberAct,
    signed: SignedAct,
    /// When the user acted.
    pub begun_at: u64,
    /// When it was last sent to the coordinator.
    pub sent_at: Option<u64>,
}

impl Stage {
    /// Signs an act of this device's user and has it sent. Returns the act's number, which comes back with
    /// [`Action::ActCounted`] or [`Action::ActRefused`].
    ///
    /// # Errors
    /// No stage is open here, too many acts are under way, or the act is past a limit.
    pub fn act(&mut self, now: u64, wall_ms: u64, act: MemberAct) -> Result<u64, Refusal> {
        self.note_time(now, wall_ms);
        // An act names its stage by the Lamport time of the opening, which the opening itself cannot know yet.
        let opened = match act {
            MemberAct::Open { .. } => 0,
            _ => self.show().ok_or(Refusal::NoStage)?.opened,
        };
        if self.pending_acts.len() >= PENDING_MAX {
            return Err(Refusal::TooMany);
        }
        // The numbers of a device must grow, also after a restart. So they begin with the wall clock, which is capped to
        // leave them room to grow.
        let device = self.my_device();
        let used_number = self.log.show.as_ref().map_or(0, |show| show.last_number_of(&device));
        let number = wall_ms.min(NUMBER_MAX / 2).max(self.last_number + 1).max(used_number + 1);
        self.last_number = number;
        let signed = SignedAct::new(&self.author, self.album, opened, number, act.clone());
        if signed.verify(self.album).is_none() {
            return Err(Refusal::Form);
        }
        self.pending_acts.push_back(PendingAct { number, act, signed, begun_at: now, sent_at: None });
        self.do_what_is_due(now);
        Ok(number)
    }

    /// Sends the oldest act to the coordinator until it counts or is refused. Acts go one at a time, so that they keep their
    /// order.
    pub(crate) fn send_pending_acts(&mut self, now: u64) {
        while let Some(oldest) = self.pending_acts.front_mut() {
            let number = oldest.number;
            if now >= oldest.begun_at + GIVE_UP_MS {
                self.finish_act(number, Err(Refusal::NoCoordinator));
                continue;
            }
            let is_due = oldest.sent_at.is_none_or(|sent_at| now >= sent_at + RESEND_MS);
            match self.role {
                Role::Coordinator { yields_until } if now >= yields_until => {
                    let signed = oldest.signed.clone();
                    match self.judge_act(now, signed) {
                        // The act became an event, and `report_event` has taken it out of the queue.
                        Ok(()) => {}
                        Err(Refusal::Repeated) => self.finish_act(number, Ok(())),
                        Err(why) => self.finish_act(number, Err(why)),
                    }
                }
                Role::Follower if is_due => {
                    oldest.sent_at = Some(now);
                    let signed = oldest.signed.clone();
                    return self.send(&Message::Do(signed));
                }
                _ => return,
            }
        }
    }

    /// Tells the caller whether the oldest pending act counts, if it is the one with this number.
    pub(crate) fn finish_act(&mut self, number: u64, outcome: Result<(), Refusal>) {
        if self.pending_acts.front().is_none_or(|oldest| oldest.number != number) {
            return;
        }
        self.pending_acts.pop_front();
        self.actions.push_back(match outcome {
            Ok(()) => Action::ActCounted { number },
            Err(why) => Action::ActRefused { number, why },
        });
    }
}
