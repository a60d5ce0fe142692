//! Keeps what the audit has found out about versions, and tells the user.
//!
//! A *version* is an image that states from which source and by which filters it was made. A *finding* says whether that is
//! true; it is stored in the database under the version's [`Claim`], a hash of all that it states. That a version cannot be
//! checked here is remembered only until the node ends.

use crate::verify::verify_version::findings::VERIFIED;
use crdt::fact::Version;
use crdt::id::BlobHash;
use messages::News;
use serde::{Deserialize, Serialize};

use super::task::{AuditTask, TaskResult};
use crate::news;
use crate::news::BytesOrigin;
use crate::run::Node;
use crate::verify::verify_version::{Claim, Mismatch, checkable_recipe};

/// How many versions that could not be judged to remember, so that they are not tried again before a restart.
pub(super) const UNCHECKABLE_MAX: usize = 65_536;

impl Node {
    /// Notes the result of a task, and tells the user.
    pub(super) fn note_result(&mut self, task: AuditTask, result: TaskResult) {
        let (version, hash) = (&task.version, task.image.hash);
        match result {
            TaskResult::AsStated => {
                let is_as_stated = true;
                self.note_finding(version, &hash, is_as_stated);
            }
            TaskResult::Remade { blobs, pixels_as_stated } => {
                self.audit.remade_count += 1;
                if pixels_as_stated {
                    self.note_finding(version, &hash, pixels_as_stated);
                } else {
                    // The bytes are here, so the next round checks them.
                    self.audit.is_round_due = true;
                }
                tracing::info!(blob = hash.hex(), "rebuilt from {}", version.source.hex());
                self.feed(engine::Event::BlobsHere { blobs });
                news::report_bytes_ready(self, task.album, hash, BytesOrigin::MadeHere);
            }
            TaskResult::NotAsStated(mismatch) => {
                let is_as_stated = false;
                self.note_finding(version, &hash, is_as_stated);
                // If other members' machines computed parts of it, the fault may be theirs.
                self.blame_helpers(&hash, &version.recipe);
                self.report_mismatch(&task, mismatch);
            }
            TaskResult::Uncheckable(why) => {
                tracing::info!(blob = hash.hex(), "not verifiable here: {why}");
                self.note_uncheckable(Claim::of(version, &hash));
            }
            TaskResult::Postponed => {}
        }
    }

    /// Remembers, also after a restart, whether a version is as stated.
    pub fn note_finding(&mut self, version: &Version, file: &BlobHash, is_as_stated: bool) {
        let claim = Claim::of(version, file);
        let forgotten = self.findings.note(claim, is_as_stated);
        self.queue(VERIFIED.put(claim.key(), &u8::from(is_as_stated)));
        if let Some(other) = forgotten {
            self.queue(VERIFIED.delete(other.key()));
        }
    }

    pub(super) fn note_uncheckable(&mut self, claim: Claim) {
        self.audit.uncheckable.insert(claim);
        if self.audit.uncheckable.len() > UNCHECKABLE_MAX {
            self.audit.uncheckable.pop_first();
        }
    }

    fn report_mismatch(&self, task: &AuditTask, mismatch: Mismatch) {
        let Some(album) = self.engine.album(&task.album) else {
            return;
        };
        let Some(view) = album.image(&task.id) else { return };
        let source = album.images_of_blob(&task.version.source).into_iter().next();
        let news = News::VersionFalse {
            name: view.name,
            hash: task.image.hash.hex(),
            author: self.name_of(&view.added_by),
            version_of: task.version.source.hex(),
            source: source.map(|source| source.name),
            recipe: task.version.recipe.clone(),
            differs: mismatch.differs,
            step: mismatch.step,
            why: mismatch.why,
        };
        news::report(self, Some(album.name().to_owned()), news);
    }

    pub fn version_counts(&self) -> VersionCounts {
        let mut counts = VersionCounts { rebuilt: self.audit.remade_count, ..VersionCounts::default() };
        for (_, image, _) in self.engine.albums().flat_map(|album| album.versions_from(BlobHash([0; 32]))) {
            let Some(version) = image.version else { continue };
            let cannot_be_checked = || {
                checkable_recipe(&version).is_err()
                    || self.audit.uncheckable.contains(&Claim::of(&version, &image.hash))
            };
            match self.findings.get(&version, &image.hash) {
                Some(true) => counts.verified += 1,
                Some(false) => counts.not_as_stated += 1,
                None if cannot_be_checked() => counts.not_verifiable += 1,
                None => counts.unverified += 1,
            }
        }
        counts
    }
}

/// How many versions of all albums are in each state.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct VersionCounts {
    /// They were made again here, and are as stated.
    pub verified: u64,
    /// They were made again here, and are not as stated.
    #[serde(rename = "false")]
    pub not_as_stated: u64,
    pub unverified: u64,
    /// Cannot be checked here: this program does not have the filters or the decoder, or the source is too large.
    pub not_verifiable: u64,
    /// How many versions were made here instead of downloaded, since the node started.
    pub rebuilt: u64,
}
