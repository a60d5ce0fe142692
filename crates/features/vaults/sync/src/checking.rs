//! Reads a vault back: to find damage, and before an original is freed on its word.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use crate::HasVaults as _;
use engine::Freeing;
use messages::{Code, Progress};
use rand::seq::SliceRandom;
use vault_format::{Listing, Marker, Name, Pack, Piece};

use crate::schedule::Pace;
use crate::sending::read_piece;
use crate::visiting::Work;
use crate::{Result, Vault};
use node::ProgressSender;
use node::common::blocking;
use node::run::clock_ms;

/// Two reasons why a vault proves no copy. Each follows "the vault NAME".
const NOT_SEEN_BY_OTHERS: &str = "counts for photos that you added to somebody else's album only once another member has seen them in \
    it, which never happens in a private vault: if you had been removed meanwhile, it would not give them back";
const DAMAGED: &str = "has missing or damaged files, which \0/vaults --check repairs";

/// How many log files of a dormant vault the weekly check reads.
const SAMPLED_FILES: usize = 2;
/// A node looks this often whether that check is due, and not at its start.
const CHECK_PAUSE: Duration = Duration::from_secs(20 * 60);

impl Vault {
    /// Reads pieces back to prove them. `None` if that fails; a damaged pack is noted.
    async fn read_back<T: Send + 'static>(
        &self,
        pack: Arc<Pack>,
        pieces: BTreeSet<Piece>,
        take: impl FnOnce(Vec<(Piece, &[u8])>) -> T + Send + 'static,
    ) -> Result<Option<T>> {
        let is_folder = self.place().is_folder();
        let taken = match self.read_pieces(pack.clone(), pieces, take).await {
            // One file that is only in the cloud must not hold up the others.
            Err(failure) if is_folder && failure.code == Code::Unreachable => return Ok(None),
            other => other?,
        };

        if taken.is_none() {
            self.marked_store().await?;
            let found = self.find_pack(&pack).await?;
            let may_be_arriving =
                is_folder && found.damaged.is_none_or(|file| (file.len() as u64) < pack.file_bytes());
            if found.whole.is_none() && found.failure.is_none() && !may_be_arriving {
                self.note_damaged(pack.name, []);
            }
        }
        Ok(taken)
    }

    pub(super) async fn reads_back(&self, pack: Arc<Pack>) -> Result<bool> {
        let pieces = pack.pieces.iter().copied().collect();
        Ok(self.read_back(pack, pieces, |_| ()).await?.is_some())
    }

    pub(super) async fn keep_checking(&self) {
        loop {
            if tokio::time::timeout(CHECK_PAUSE, self.damage_nearby.notified()).await.is_ok() {
                self.handle.running_commands.wait_for_pause().await;
                self.ask_for_listing();
                if self.load().await.is_ok() {
                    self.list_packs_if_due().await;
                }
                continue;
            }

            let now = clock_ms();
            let checked_at = self.choices().checked;
            let (pace, is_away) = {
                let progress = &self.state().progress;
                (progress.pace, progress.is_away)
            };

            // Taking the turn is one step, as all vaults of a storage wake up together.
            let take_turn = |last: u64| (!is_away && pace.is_check_due(now, checked_at, last)).then_some(now);
            if self.storage.checked_at.try_update(Ordering::Relaxed, Ordering::Relaxed, take_turn).is_ok() {
                self.handle.running_commands.wait_for_pause().await;
                if let Err(failure) = self.check(None).await {
                    tracing::info!("a vault is checked later: {}", failure.message);
                }
            } else if !is_away && self.place().is_folder() {
                self.list_packs_if_due().await;
            }
        }
    }

    /// Looks for missing and damaged files, and repairs all that can be repaired from here. For a person, who gets the progress,
    /// it reads every file. Returns the number of bad files.
    pub fn check<'a>(&'a self, person: Option<&'a ProgressSender>) -> Work<'a, u64> {
        Box::pin(async move {
            let mut damaged = 0;

            if person.is_some() {
                self.load().await?;
                self.try_again();
                self.state().progress.folders = Some(crate::files::Folders::find(&self.store()?).await);
                damaged += u64::from(self.repair_marker().await?);
            }
            self.visit(false).await?;

            // An error in one step must not keep the others from repairing what they can. The first one is reported.
            let log_check = self.check_log(person.is_some()).await;
            let pack_check = self.check_packs(person).await;

            self.handle.vaults().change_in_memory(self.key(), |choices| choices.rescued.clear());
            let repair = self.repair(person.is_some()).await;

            damaged += log_check? + pack_check?;
            repair?;

            let has_damaged_log = self.damaged_log().is_some();
            self.remember(|choices| {
                choices.checked = Some(clock_ms());
                choices.listed = choices.checked;
                if has_damaged_log && person.is_some() {
                    choices.record.stop_waiting_for_arrival();
                }
            })
            .await;
            self.record_visit(false).await;

            Ok(damaged + self.state().damaged_log_paths().len() as u64)
        })
    }

    /// Writes the marker again if only that is damaged. Returns whether it was.
    async fn repair_marker(&self) -> Result<bool> {
        self.state().progress.has_seen_marker = false;
        if !self.marked_store().await.is_err_and(|failure| failure.code == Code::Damaged) {
            return Ok(false);
        }

        self.store()?.put(Marker::PATH, Marker::new(self.id, self.album).text().into()).await?;
        Ok(true)
    }

    /// Reads log files back. Returns the number of bad copies.
    async fn check_log(&self, reads_all: bool) -> Result<u64> {
        let _turn = self.turn.lock().await;
        let mut files = self.state().catalog.lasting();

        if !reads_all && self.state().progress.pace != Pace::Active {
            files.shuffle(&mut rand::rngs::OsRng);
            files.truncate(SAMPLED_FILES);
        }

        let mut damaged = 0;
        for file in files {
            damaged += self.check_copies(file.name, reads_all).await?;
        }
        Ok(damaged)
    }

    /// Reads the packs that the listing does not show whole, and for a person all of them. Returns the number of bad packs.
    async fn check_packs(&self, person: Option<&ProgressSender>) -> Result<u64> {
        let survey = self.survey();
        let packs: Vec<_> = survey.packs().filter(|pack| survey.is_sound(&pack.name)).cloned().collect();

        self.marked_store().await?;
        let listing = self.list_packs().await?;

        let total_bytes = packs.iter().map(|pack| pack.file_bytes()).sum();
        let mut done_bytes = 0;
        let mut damaged = 0;
        let mut first_failure = None;

        for pack in &packs {
            let looks_whole = listing.has(&pack.name.pack_path(), pack.file_bytes());
            if !looks_whole || person.is_some() {
                match self.check_pack(pack, &listing, person).await {
                    Ok(is_bad) => damaged += u64::from(is_bad),
                    Err(failure) => {
                        crate::files::require_reachable(&self.store()?).await?;
                        first_failure.get_or_insert(failure);
                    }
                }
            }

            done_bytes += pack.file_bytes();
            if let Some(person) = person {
                let _ = person.try_send(Progress::new("reading the vault", done_bytes, total_bytes, "bytes"));
            }
        }
        first_failure.map_or(Ok(damaged), Err)
    }

    /// Reads a pack. A renamed one is put back, and a damaged one is noted. Returns whether it was either.
    pub(super) async fn check_pack(
        &self,
        pack: &Pack,
        listing: &Listing,
        person: Option<&ProgressSender>,
    ) -> Result<bool> {
        let path = pack.name.pack_path();
        let found = self.find_pack(pack).await?;
        if found.bad_paths.is_empty() {
            return Ok(false);
        }

        // The stick may have been pulled, and then all packs are missing.
        let store = self.marked_store().await?;

        if let Some(file) = found.whole {
            store.put(&path, file.into()).await?;
            return Ok(true);
        }

        if let Some(failure) = found.failure {
            // An error is damage only if a person asks. Even then a file that is only in the cloud or in an archive is whole.
            let is_refused = !self.place().is_folder() && failure.code != Code::Unreachable;
            if person.is_none() || is_refused || listing.is_placeholder(&path) {
                return Err(failure);
            }
        }

        self.note_damaged(pack.name, []);
        Ok(true)
    }

    /// Sends what the checks have found lacking; with `fills_gaps` also what other computers are about to send.
    async fn repair(&self, fills_gaps: bool) -> Result<()> {
        self.state().progress.done = None;
        while self.visit(true).await? {}

        if fills_gaps {
            loop {
                let _turn = self.turn.lock().await;
                if !(self.write_log().await? && self.send_packs(true).await?) {
                    break;
                }
            }
            self.state().progress.done = None;
            self.visit(true).await?;
        }
        Ok(())
    }

    /// A folder on the home's own disk, or in the temporary folder, is no second copy, and proves no upload.
    pub async fn is_on_own_disk(&self) -> Result<bool> {
        let (store, home) = (self.store()?, self.handle.with(|node| node.home.path().to_owned()).await?);
        let compare = move || crate::is_no_second_disk(store.address(), &home);
        Ok(node::common::blocking(compare).await)
    }

    /// If the user trusts this vault: reads the marked files back, and notes those that are as they are here.
    /// Returns why it has not proved the others, in sentences for the user.
    pub(crate) async fn prove(&self, freeing: &mut Freeing) -> Vec<String> {
        let mut reasons = Vec::new();
        let failure = self.try_proving(freeing, &mut reasons).await.err().map(|failure| {
            tracing::info!("vault {} proves no copy: {}", self.name(), failure.message);
            format!("cannot be used now: {}", failure.message)
        });

        let reasons = reasons.into_iter().chain(failure.as_deref());
        reasons.map(|reason| format!("the vault {} {reason}", self.name())).collect()
    }

    async fn try_proving(&self, freeing: &mut Freeing, reasons: &mut Vec<&'static str>) -> Result<()> {
        let (mut blobs, is_trusted) = (freeing.unproven(&self.album), self.state().settings.is_trusted);
        if blobs.is_empty() {
            return Ok(());
        }
        if !is_trusted {
            reasons.push("counts only after \0/storage trust with its name");
            return Ok(());
        }

        // This comes first, since the folder of a disk that is away would be taken for one on the home's disk.
        self.visit(true).await?;
        if self.is_on_own_disk().await? {
            reasons.push("is on the same disk as this home, or in the temporary folder");
            return Ok(());
        }

        // Each step below may drop files, and then gives its reason.
        let mut count = blobs.len();
        let mut explain_dropped = |count_now: usize, reason: &'static str| {
            if std::mem::replace(&mut count, count_now) > count_now {
                reasons.push(reason);
            }
        };

        let user = self.me().await?.author.certificate.user();
        let accepted = self.with_album(move |album, state| {
            state.survey.retain_accepted(album, user, &mut blobs);
            blobs
        });
        let mut blobs = accepted.await?;
        explain_dropped(blobs.len(), NOT_SEEN_BY_OTHERS);

        // A device that has not heard that a purged file was added again would delete it from the vault.
        let album = self.with_album(|album, _| album.clone()).await?;
        let purged = blocking(move || album.purged_by(&album.purges())).await;
        let purged: BTreeSet<_> = purged.into_iter().map(|entry| entry.image.hash).collect();
        blobs.retain(|blob| !purged.contains(blob));
        explain_dropped(blobs.len(), "does not count for a photo that was purged and added again");

        let (survey, mut packs) = (self.survey(), BTreeMap::<Name, (Arc<Pack>, BTreeSet<Piece>)>::new());
        blobs.retain(|blob| {
            let Some(pieces) = survey.locate(*blob, &|pack| survey.is_sound(pack)) else { return false };
            for (piece, pack) in pieces {
                packs.entry(pack.name).or_insert((pack, BTreeSet::new())).1.insert(piece);
            }
            true
        });
        explain_dropped(blobs.len(), "does not have all of them");

        // A pack is worth nothing without the log file that has its key.
        let logs: Vec<Name> = {
            let state = self.state();
            let naming = state
                .catalog
                .present()
                .filter(|it| it.log.packs.added.iter().any(|pack| packs.contains_key(&pack.name)));
            naming.map(|file| file.name).collect()
        };
        for name in logs {
            if self.read_back_log_file(name).await?.is_none() {
                explain_dropped(0, DAMAGED);
                return Ok(());
            }
        }
        for (pack, pieces) in packs.into_values() {
            let here = self.handle.blobs.clone();
            let compare = move |pieces: Vec<(Piece, &[u8])>| {
                pieces.into_iter().filter(|(piece, _)| !piece.is_whole()).all(|(piece, bytes)| {
                    let mut own = Vec::new();
                    read_piece(&here, &piece, &mut own).is_some() && own == bytes
                })
            };
            if self.read_back(pack, pieces.clone(), compare).await? != Some(true) {
                blobs.retain(|blob| pieces.iter().all(|piece| piece.blob != *blob));
            }
        }
        explain_dropped(blobs.len(), DAMAGED);

        blobs.iter().for_each(|blob| freeing.note_read_back(&self.album, self.id, blob));
        Ok(())
    }
}
