//! A *rehearsal* reads a vault as a new computer would, to show that a restore works. The vault's visits go on meanwhile.
//!
//! It begins with an empty album, and uses nothing that this home has read earlier. `history` rebuilds the album from the log,
//! `photos` chooses and judges the packs, and `reading` asks the storage. Only the verdict compares the result with this home.
//! `monthly` decides when a running node rehearses, and `whole_library` judges what belongs to no single album.
//!
//! The damage that it finds is noted like that which a check finds, so the next visit repairs it.

mod history;
mod monthly;
mod photos;
mod reading;
mod whole_library;

use messages::{Code, Failure};
use serde::{Deserialize, Serialize};
use vault_format::Name;

pub use history::album_of;
pub(super) use monthly::keep_rehearsing;
pub use whole_library::{RehearsedFolder, rehearse_in_folder};

use crate::{Result, Vault};
use node::ProgressSender;
use photos::Share;
use reading::{Findings, Reader};

/// What a rehearsal has found out about one album.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Rehearsal {
    /// When it ended, in ms since 1970.
    pub at: u64,
    /// How many photos the album has, without its trash.
    pub photos: u64,
    /// How many of their originals were read, and were whole.
    pub photos_read: u64,
    /// How many of their originals were never stored in this copy.
    pub photos_not_stored: u64,
    /// Whether this home had changes that were not stored in the copy yet.
    pub lacks_new_changes: bool,
    pub bytes_read: u64,
    /// What the copy should have given, and did not. It follows the words "a restore would lack".
    pub fault: Option<String>,
    /// What the copy is meant to have, and has not got yet. It follows the same words.
    pub shortfall: Option<String>,
    /// Whether the copy had nothing of the album, so that no history was read.
    pub is_missing: bool,
    /// What the vault's library lacked besides its albums. Each follows the same words. Only one album of a library has it.
    pub library_lacks: Vec<String>,
}

impl Rehearsal {
    /// The failure of one that the user has stopped.
    pub fn stopped() -> Failure {
        Failure::new(Code::Partial, "the rehearsal was stopped", "type \0/rehearse again")
    }
}

/// What this home remembers of a vault's last rehearsal.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct LastRehearsal {
    result: Rehearsal,
    /// The vault's address. The result says nothing about a place to which the vault has moved since.
    place: String,
    /// How many files belonged into the vault.
    file_count: usize,
    /// The next share of the photos begins after this pack.
    last_pack: Option<Name>,
    /// The vault's [`Vault::count_repairs_due`] after the rehearsal.
    repairs_due: u64,
    /// Whether this home has known, since the rehearsal, of each file that the vault does not give.
    knows_all_losses: bool,
}

impl LastRehearsal {
    /// Such a result still holds when the vault's folder is gone, or has just been made again.
    pub(super) fn has_found_nothing(&self) -> bool {
        self.result.is_missing
    }
}

impl Vault {
    /// Rehearses a restore of all photos for a person who gets the progress, and remembers the result.
    /// An error says that the vault could not be judged, for example because it is away.
    pub async fn rehearse(&self, person: &ProgressSender) -> Result<Rehearsal> {
        Box::pin(self.rehearse_share(Share::All, Some(person))).await
    }

    async fn rehearse_share(&self, share: Share, person: Option<&ProgressSender>) -> Result<Rehearsal> {
        self.load().await?;
        let place = self.place().address.to_string();
        let file_count = self.state().files.len();

        let previews_only = self.state().settings.previews_only;
        let reader = Reader::new(&self.handle, self.store()?, self.album, Some(self), person);
        let found = reader.rehearse(share, previews_only).await.map_err(|failure| {
            self.state().gone_failure().map_or(failure, |gone| Failure { code: Code::Partial, ..gone })
        })?;

        // No visit may repair anything before the repairs are counted.
        let _turn = self.turn.lock().await;
        self.note_findings(&found).await?;

        // This rehearsal has not looked at the rest of the library, so the last word on that still holds.
        let library_lacks = self.remembered_rehearsal().map(|last| last.result.library_lacks);

        let survey = self.survey();
        let last = LastRehearsal {
            result: Rehearsal { library_lacks: library_lacks.unwrap_or_default(), ..found.result.clone() },
            place,
            file_count,
            last_pack: found.last_pack,
            // No visit may have noticed yet that all is gone.
            repairs_due: self.count_repairs_due().max(u64::from(found.result.is_missing)),
            knows_all_losses: !found.has_lost_history
                && !found.lost_files.iter().any(|file| survey.holds(*file)),
        };
        self.remember(|choices| {
            if last.has_found_nothing() {
                choices.record.forget_success();
            }
            choices.rehearsal = Some(last);
        })
        .await;
        Ok(found.result)
    }

    /// Notes in its last rehearsal what its library lacks. That holds until this is called again.
    pub async fn note_library_lacks(&self, lacking: Vec<String>) {
        self.remember(|choices| {
            if let Some(last) = &mut choices.rehearsal {
                last.result.library_lacks = lacking;
            }
        })
        .await;
    }

    /// Leaves the damage to the next visit, also to one after a restart.
    async fn note_findings(&self, found: &Findings) -> Result<()> {
        let survey = self.survey();
        for pack in found.damaged_packs.iter().filter(|pack| survey.is_sound(pack)) {
            self.note_damaged(*pack, []);
        }

        if !found.damaged_logs.is_empty() {
            let state = &mut *self.state();
            state.unlogged.damaged_logs.extend(&found.damaged_logs);
            state.progress.done = None;
        }

        // Their packs may be on their way, so they are not called damaged. But they are no copies either.
        if found.result.shortfall.is_some() && found.result.photos_not_stored > 0 && self.place().is_folder()
        {
            return self.account_for_missing_photos().await;
        }

        self.store_unlogged().await;
        self.take_stock().await
    }

    /// How many files this home knows the vault to lack, or to have only damaged.
    fn count_repairs_due(&self) -> u64 {
        let state = self.state();
        state.lacking_count() + (state.unlogged.damaged_logs.len() + state.damaged_log_paths().len()) as u64
    }

    /// The last rehearsal, unless the vault has moved or was deleted since.
    fn remembered_rehearsal(&self) -> Option<LastRehearsal> {
        let last = self.choices().rehearsal?;
        let is_gone = self.state().progress.is_gone && !last.has_found_nothing();

        (!is_gone && last.place == self.place().address.to_string()).then_some(last)
    }

    /// The last rehearsal if it has found a fault, and nothing has been repaired since.
    fn unanswered_fault(&self) -> Option<LastRehearsal> {
        let failed = self.remembered_rehearsal().filter(|last| last.result.fault.is_some())?;
        let is_answered = if failed.has_found_nothing() {
            self.record().has_succeeded()
        } else {
            self.count_repairs_due() < failed.repairs_due
        };
        (!is_answered).then_some(failed)
    }

    /// The result of its last rehearsal. This asks no storage.
    pub fn last_rehearsal(&self) -> Option<Rehearsal> {
        self.remembered_rehearsal().map(|last| last.result)
    }

    /// Whether a restore would lack more than the log admits. The vault is then no copy of anything.
    pub(super) fn is_disproved_by_rehearsal(&self) -> bool {
        self.unanswered_fault().is_some_and(|failed| !failed.knows_all_losses)
    }

    /// If its last rehearsal has failed: when that was, and the failure.
    pub(super) fn failed_rehearsal(&self) -> Option<(u64, Failure)> {
        let Rehearsal { at, fault, .. } = self.unanswered_fault()?.result;
        let message = format!("a restore would lack {}", fault?);

        Some((at, Failure::new(Code::Damaged, message, "keep your other copies until \0/rehearse succeeds")))
    }
}
