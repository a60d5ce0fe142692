//! What this home remembers of its user's overruled work in one album, so that each piece is told once.

use std::collections::BTreeSet;

use crdt::id::UserId;
use crdt::overruled::Cause;
use crdt::{Album, FactId};
use serde::{Deserialize, Serialize};
use terminal::{human, shorten};

/// How long `status` mentions work that nobody settles.
const MENTIONED_MS: u64 = 14 * 24 * 3600 * 1000;

/// A way to tell the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Channel {
    /// Open prompts and galleries. The other ways follow this one.
    News,
    /// The next prompt that enters the album.
    NextPrompt,
    /// The desktop and the phone.
    Notice,
}

/// How many of the user's changes in an album are overruled.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct NotShown {
    pub album: String,
    /// What `--album` takes for it.
    pub label: String,
    pub count: u64,
    /// How many of them are on hold.
    pub on_hold: u64,
}

impl NotShown {
    /// One line, in which `prefix` stands before the command. The gallery knows this news by its first words.
    pub fn text(&self, prefix: &str) -> String {
        let (verb, them) = if self.count == 1 { ("does", "it") } else { ("do", "them") };
        let command = if self.count == self.on_hold { "held" } else { "log" };
        format!(
            "{} of your changes in {} {verb} not show; {prefix}{command} --album={} lists {them}",
            human::group_digits(self.count),
            shorten(&self.album, 60),
            terminal::quote_if_needed(&self.label)
        )
    }
}

/// The result of reading an album.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Findings {
    /// How many ops it had then.
    pub(super) op_count: u64,
    /// A fingerprint of each overruled fact.
    facts: BTreeSet<u64>,
    on_hold: u64,
}

impl Findings {
    pub(super) fn of(album: &Album, user: &UserId) -> Self {
        let fingerprint =
            |id: &FactId| u64::from_le_bytes(std::array::from_fn(|index| id.header.0[index])) ^ id.seq;
        let overruled = album.overruled_of(user);

        Findings {
            op_count: album.received(),
            facts: overruled.iter().map(|work| fingerprint(&work.id)).collect(),
            on_hold: overruled.iter().filter(|work| work.cause == Cause::Held).count() as u64,
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Record {
    /// So many of the album's ops are known to have overruled nothing but `findings`.
    pub(super) tested_ops: u64,
    findings: Findings,
    /// When something new was last found, by this computer's clock.
    found_ms: u64,
    due: BTreeSet<Channel>,
}

impl Record {
    pub(super) fn update(&mut self, findings: Findings, now_ms: u64) {
        if !findings.facts.is_subset(&self.findings.facts) {
            self.found_ms = now_ms;
            self.due.insert(Channel::News);
        }

        self.tested_ops = findings.op_count;
        self.findings = findings;
    }

    /// Whether these findings have work on hold, and something that was not known.
    pub(super) fn lacks_held_work_of(&self, findings: &Findings) -> bool {
        findings.on_hold > 0 && !findings.facts.is_subset(&self.findings.facts)
    }

    pub(super) fn is_due(&self, channel: Channel) -> bool {
        self.due.contains(&channel)
    }

    pub(super) fn take_due(&mut self, channel: Channel) -> bool {
        let was_due = self.due.remove(&channel);
        if was_due && channel == Channel::News {
            self.due.extend([Channel::NextPrompt, Channel::Notice]);
        }
        was_due
    }

    pub(super) fn is_recent(&self, now_ms: u64) -> bool {
        now_ms.abs_diff(self.found_ms) < MENTIONED_MS
    }

    /// Whether a count that is still to be shown may have changed, now that the album has so many ops.
    pub(super) fn may_be_settled(&self, op_count: u64, now_ms: u64) -> bool {
        let is_shown = self.is_recent(now_ms) || self.is_due(Channel::NextPrompt);
        is_shown && !self.findings.facts.is_empty() && op_count != self.findings.op_count
    }

    pub(super) fn summary(&self, album: String, label: String) -> Option<NotShown> {
        let count = self.findings.facts.len() as u64;
        (count > 0).then_some(NotShown { album, label, count, on_hold: self.findings.on_hold })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_new_work_is_told_and_status_mentions_it_for_two_weeks() {
        let findings =
            |facts: &[u64]| Findings { facts: facts.iter().copied().collect(), ..Findings::default() };
        let mut record = Record::default();

        record.update(findings(&[1, 2]), 0);
        assert!(record.take_due(Channel::News));

        record.update(findings(&[2]), 5);
        assert!(!record.take_due(Channel::News));
        assert!(record.is_recent(MENTIONED_MS - 1));
        assert!(!record.is_recent(MENTIONED_MS));

        record.update(findings(&[3]), MENTIONED_MS);
        assert!(record.take_due(Channel::News));
        assert!(record.is_recent(MENTIONED_MS));
    }
}
