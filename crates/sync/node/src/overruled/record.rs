//! What this home remembers of its user's overruled work in one album, so that each piece is told once.

use std::collections::BTreeSet;

use crdt::id::{BlobHash, UserId};
use crdt::overruled::Cause;
use crdt::{Album, FactId};
use serde::{Deserialize, Serialize};
use terminal::{human, shorten};

/// How long `status` mentions work that nobody settles.
const MENTIONED_MS: u64 = 14 * 24 * 3600 * 1000;
/// Most photos that a notice names.
const NAMED_MAX: usize = 3;
/// A longer name would fill the notice, and a shortened one could not be typed.
const NAME_CHARS_MAX: usize = 60;

/// A way to tell the user.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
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
pub struct NotShown {
    pub album: String,
    /// What `--album` takes for it.
    pub label: String,
    pub count: u64,
    /// How many of them are on hold.
    pub on_hold: u64,
    /// The names of the photos that they are about, if those are few and all in the album.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub images: Vec<String>,
}

impl NotShown {
    /// One line, in which `prefix` stands before the command. The gallery knows this news by its first words.
    pub fn text(&self, prefix: &str) -> String {
        let (verb, them) = if self.count == 1 { ("does", "it") } else { ("do", "them") };
        let fate = if self.on_hold == 0 { "lost a conflict".to_owned() } else { format!("{verb} not show") };
        let album_flag = format!("--album={}", terminal::quote_if_needed(&self.label));

        let advice = if self.count == self.on_hold {
            format!("{prefix}held {album_flag} lists {them}")
        } else if self.images.is_empty() {
            format!("{prefix}conflicts {album_flag} lists {them}")
        } else {
            let offer = |name: &String| format!("{prefix}info {album_flag} {}", terminal::as_argument(name));
            let offers: Vec<String> = self.images.iter().map(offer).collect();
            format!("see {}", offers.join(" and "))
        };

        let count = human::group_digits(self.count);
        format!("{count} of your changes in {} {fate}; {advice}", shorten(&self.album, 60))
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
    /// The hashes of their files in hex. It is empty if there are too many to name, or if a fact is about no file.
    #[serde(default)]
    files: BTreeSet<String>,
}

impl Findings {
    pub(super) fn of(album: &Album, user: &UserId) -> Self {
        let fingerprint =
            |id: &FactId| u64::from_le_bytes(std::array::from_fn(|index| id.header.0[index])) ^ id.seq;
        let mut overruled = album.overruled_of(user);
        overruled.retain(|work| !work.only_lacks_original());

        let files: Option<BTreeSet<BlobHash>> = overruled.iter().map(|work| work.file).collect();
        let files = files.filter(|files| files.len() <= NAMED_MAX).unwrap_or_default();

        Findings {
            files: files.iter().map(|file| file.hex()).collect(),
            op_count: album.received(),
            facts: overruled.iter().map(|work| fingerprint(&work.id)).collect(),
            on_hold: overruled.iter().filter(|work| work.cause == Cause::Held).count() as u64,
        }
    }
}

#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Record {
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

    pub(super) fn summary(&self, album: &Album, label: String) -> Option<NotShown> {
        let count = self.findings.facts.len() as u64;
        if count == 0 {
            return None;
        }

        let name_of = |hash: &String| {
            let view = album.images_of_blob(&BlobHash::from_hex(hash)?).into_iter().next()?;
            (view.name.chars().count() <= NAME_CHARS_MAX).then_some(view.name)
        };
        let names: Option<Vec<String>> = self.findings.files.iter().map(name_of).collect();
        let mut images = names.unwrap_or_default();
        images.sort();

        Some(NotShown {
            album: album.name().to_owned(),
            label,
            count,
            on_hold: self.findings.on_hold,
            images,
        })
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
