//! Remembers which versions were checked, so that none is checked twice.
//!
//! A *version* is an image that states from which source and by which recipe of filters it was made. A *finding* says whether
//! that turned out to be true. The node keeps all findings in [`Findings`], each under its [`Claim`]; lists of images show them.
//! The audit (`version_audit`) also stores each one in the database, from which a start loads them.

use std::collections::BTreeMap;

use crate::space::{IfUnreadable, Space};
use crdt::fact::Version;
use crdt::id::BlobHash;

use super::ENGINES;

/// By [`Claim`]: 1 if the version is as stated, and 0 if not.
pub(crate) const VERIFIED: Space<[u8; 32], u8> = Space::plain("verified", IfUnreadable::Remade);

/// Largest number of findings to keep. Of more, some are forgotten; they are found again when they are needed.
pub(crate) const FINDINGS_MAX: usize = 65_536;

/// Identifies what an author states of a version. It is a hash of all of that, and of whether this program has the pixel
/// engine (decoder and filters) and the encoder that the author used. So a finding stays valid after a restart, but not in a
/// program that has gained or lost one of the two.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Claim([u8; 32]);

impl Claim {
    pub fn of(version: &Version, file: &BlobHash) -> Self {
        let mut hasher = blake3::Hasher::new_derive_key("calotype 2026-11 what a version states");
        hasher.update(&file.0).update(&version.source.0).update(&version.pixels.0);
        for text in [&version.recipe, &version.pixel_engine, &version.encoder] {
            hasher.update(&(text.len() as u64).to_le_bytes()).update(text.as_bytes());
        }
        let can_check = [ENGINES.contains(&version.pixel_engine), is_encoder(&version.encoder)];
        hasher.update(&can_check.map(u8::from));
        Claim(hasher.finalize().into())
    }

    /// The key under which the home stores the finding.
    pub fn key(&self) -> &[u8; 32] {
        &self.0
    }
}

fn is_encoder(id: &str) -> bool {
    codec::ENCODERS.contains(&id) || id == codec::clip::ENCODER_CLIP
}

/// Which versions were as stated and which were not, also from earlier runs. Versions that cannot be checked here
/// (`CheckResult::Unknown`) are not among them; the audit remembers those until the program ends.
#[derive(Default, Clone)]
pub struct Findings(BTreeMap<Claim, bool>);

impl Findings {
    /// Whether the version was as stated; `None` if it was not checked or cannot be.
    pub fn get(&self, version: &Version, file: &BlobHash) -> Option<bool> {
        self.0.get(&Claim::of(version, file)).copied()
    }

    pub(crate) fn load(&mut self, db: &store::Db) -> Result<(), store::ReadError> {
        for (claim, is_as_stated) in VERIFIED.try_scan(db, &())? {
            self.note(Claim(claim), is_as_stated == 1);
        }
        Ok(())
    }

    /// Notes a finding. If there are too many, one is forgotten, and returned.
    pub fn note(&mut self, claim: Claim, is_as_stated: bool) -> Option<Claim> {
        self.0.insert(claim, is_as_stated);
        if self.0.len() <= FINDINGS_MAX {
            return None;
        }
        // Claims are hashes, so the first one is a random one.
        let other = *self.0.keys().find(|other| **other != claim)?;
        self.0.remove(&other);
        Some(other)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A member floods an album with versions. The number of findings that are kept has a limit, and the newest one is
    /// kept.
    #[test]
    fn findings_have_an_end() {
        let mut findings = Findings::default();
        let claim = |number: usize| Claim(*blake3::hash(&number.to_le_bytes()).as_bytes());
        for number in 0..FINDINGS_MAX {
            assert_eq!(findings.note(claim(number), true), None);
        }
        let gone = findings.note(claim(FINDINGS_MAX), false).unwrap();
        assert_ne!(gone, claim(FINDINGS_MAX));
        assert_eq!(findings.0.len(), FINDINGS_MAX);
        assert_eq!(findings.0.get(&claim(FINDINGS_MAX)), Some(&false));
    }
}
