//! Decides which files a sidecar `a.xmp` is about. `a.nef` and `a.jpg` may be one shot, or two photos that are years apart.
//!
//! Its *owners* are the files with the ending that it names. If it names none, they are those that have its date, or else the RAW
//! files, or else all. It counts for its owners, and for the files of the same shot. That takes the dates of all, so it is settled
//! at the end of an import.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crdt::fact::Image;
use crdt::note::Source;

use super::{FileWords, FoundWords};
use node::stacks::{is_raw, may_be_one_shot};

/// So many owners are compared with a file. An archive may have any number of files with one stem.
const OWNERS_MAX: usize = 16;

/// A file that has the name of such a sidecar. Until it is settled, the sidecar counts unless it names another ending.
pub(super) struct Claim {
    pub(super) sidecar: PathBuf,
    /// Whether the sidecar names this file's ending; `None` if it names none.
    pub(super) is_named: Option<bool>,
    /// The file's words if it is settled the other way.
    pub(super) otherwise: FileWords,
}

/// Whether the name or ending that a sidecar states fits this file. Only endings count, since people rename both files.
pub(super) fn names_ending(about: &str, file: &Path) -> Option<bool> {
    let usual = |ending: &str| match &ending.to_ascii_lowercase()[..] {
        "jpeg" | "jpe" => "jpg".to_owned(),
        "tiff" => "tif".to_owned(),
        "heif" | "hif" => "heic".to_owned(),
        other => other.to_owned(),
    };
    let stated = about.rsplit('.').next().filter(|ending| (2..=4).contains(&ending.len()))?;
    Some(usual(stated) == usual(file.extension()?.to_str()?))
}

struct Claimant<'a> {
    path: PathBuf,
    claim: Claim,
    entry: &'a Image,
    has_its_date: bool,
}

impl FoundWords {
    /// Whether [`FoundWords::settle`] needs the entry of this file.
    pub fn is_unsettled(&self, file: &Path) -> bool {
        self.claims.contains_key(file)
    }

    /// `entries` have the dates with which the files were added.
    pub fn settle(&mut self, entries: &BTreeMap<PathBuf, Image>) {
        let mut by_sidecar = BTreeMap::<_, Vec<_>>::new();
        for (path, claim) in std::mem::take(&mut self.claims) {
            let Some(entry) = entries.get(&path) else { continue };
            let so_far = self.files.entry(path.clone()).or_default();
            let with = if claim.is_named == Some(false) { &claim.otherwise } else { &*so_far };
            let has_its_date = so_far.dated_by != Source::Sidecar
                && with.words.taken.is_some()
                && with.mended_date(entry.taken.as_deref()).is_none();
            by_sidecar.entry(claim.sidecar.clone()).or_default().push(Claimant {
                path,
                claim,
                entry,
                has_its_date,
            });
        }
        for (sidecar, claimants) in by_sidecar {
            let owners = owners(&claimants);
            for Claimant { path, claim, entry, has_its_date } in claimants {
                let so_far = self.files.entry(path).or_default();
                let is_of_owners_shot = owners.iter().any(|owner| may_be_one_shot(owner, entry));
                let counts = has_its_date
                    || match claim.is_named {
                        Some(is_named) => is_named || entry.taken.is_some() && is_of_owners_shot,
                        None => so_far.dated_by == Source::Sidecar || is_of_owners_shot,
                    };
                if counts == (claim.is_named == Some(false)) {
                    let dated_by = so_far.dated_by;
                    *so_far = claim.otherwise;
                    so_far.dated_by = dated_by;
                }
                if !counts {
                    let ending = entry.name.rsplit('.').next().unwrap_or_default();
                    let why = format!("it is about another photo than the .{ending} of its name");
                    self.unreadable.entry(sidecar.clone()).or_insert(why);
                }
            }
        }
    }
}

fn owners<'a>(claimants: &[Claimant<'a>]) -> Vec<&'a Image> {
    let rank = |it: &Claimant<'_>| (it.has_its_date, is_raw(it.entry));
    let possible = || claimants.iter().filter(|it| it.claim.is_named != Some(false));
    let best = possible().map(rank).max();
    possible().filter(|it| Some(rank(it)) == best).map(|it| it.entry).take(OWNERS_MAX).collect()
}
