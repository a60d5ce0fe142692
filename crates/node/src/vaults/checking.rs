//! Reads a vault back: to find damage, and before an original is freed on its word.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use engine::Freeing;
use messages::Progress;
use rand::seq::SliceRandom;
use vault::{Name, Pack, Piece, Unreadable};

use super::log::{get, list};
use super::sending::read_piece;
use super::visiting::Work;
use super::{Result, Vault};
use crate::ProgressSender;
use crate::blobs::blocking;
use crate::run::clock_ms;

/// So often all packs are listed, and a few are read.
const CHECK_MS: u64 = 7 * vault::DAY_MS;
const SAMPLED_PACKS: usize = 2;
/// A node looks this often whether that is due, and not at its start.
const CHECK_PAUSE: Duration = Duration::from_secs(20 * 60);

impl Vault {
    pub(super) async fn check_log_file(&self, name: Name) -> Result<bool> {
        let file = get(&self.store()?, &name.log_path(), vault::LOG_BYTES_MAX).await?;
        let is_whole = file.is_some_and(|file| Name::of(&file) == name);
        if !is_whole {
            let mut state = self.state();
            state.catalog.note_read(name, Err(Unreadable::Incomplete), 0);
            state.progress.done = None;
        }
        Ok(is_whole)
    }

    pub(super) async fn reads_back(&self, pack: Arc<Pack>) -> Result<bool> {
        let pieces = pack.pieces.iter().copied().collect();
        Ok(self.read_pieces(pack, pieces, |_| ()).await?.is_some())
    }

    /// Reads all log files back, and writes again what the damaged ones said. Returns their number.
    async fn check_log(&self) -> Result<u64> {
        let mut damaged = 0;
        let names: Vec<Name> = self.state().catalog.present().map(|file| file.name).collect();
        for name in names {
            damaged += u64::from(!self.check_log_file(name).await?);
        }
        self.visit(true).await?;
        Ok(damaged)
    }

    pub(super) async fn keep_checking(&self) {
        loop {
            tokio::time::sleep(CHECK_PAUSE).await;
            let checked = self.handle.vaults.choices((self.album, self.id)).checked;
            let is_well = self.state().progress.failure.is_none();
            if is_well && checked.is_none_or(|at| clock_ms().abs_diff(at) >= CHECK_MS) {
                self.handle.running_commands.wait_for_pause().await;
                if let Err(failure) = self.check(None).await {
                    tracing::info!("a vault is checked later: {}", failure.message);
                }
            }
        }
    }

    /// Looks for missing and damaged files, and sends all that the vault lacks and this machine has. For a person, who gets the
    /// progress, it reads every pack. Returns the number of bad files.
    pub fn check<'a>(&'a self, person: Option<&'a ProgressSender>) -> Work<'a, u64> {
        Box::pin(async move {
            self.visit(false).await?;
            let mut damaged = self.check_log().await?;
            let survey = self.survey();
            let mut packs: Vec<_> =
                survey.packs().filter(|pack| survey.is_sound(&pack.name)).cloned().collect();
            packs.shuffle(&mut rand::rngs::OsRng);
            let listing = list(&self.marked_store().await?, "packs").await?;
            let (mut done, total) = (0, packs.iter().map(|pack| pack.file_bytes()).sum());
            for (at, pack) in packs.into_iter().enumerate() {
                let (name, bytes) = (pack.name, pack.file_bytes());
                let looks_whole = listing.get(&name).is_some_and(|it| it.is_none_or(|it| it == bytes));
                if person.is_some() || at < SAMPLED_PACKS || !looks_whole {
                    let file = get(&self.marked_store().await?, &name.pack_path(), bytes).await?;
                    if crate::blobs::blocking(move || file.is_none_or(|file| Name::of(&file) != name)).await {
                        self.note_damaged(name);
                        damaged += 1;
                    }
                }
                done += bytes;
                if let Some(person) = person {
                    let _ = person.try_send(Progress::new("reading the vault", done, total, "bytes"));
                }
            }
            loop {
                let _turn = self.turn.lock().await;
                self.state().progress.done = None;
                if !(self.write_log().await? && self.send_packs(person.is_some()).await?) {
                    break;
                }
            }
            super::choose(&self.handle, (self.album, self.id), |it| it.checked = Some(clock_ms())).await?;
            self.visit(true).await?;
            Ok(damaged)
        })
    }

    /// A folder on the home's own disk is no second copy, and proves no upload.
    pub async fn is_on_own_disk(&self) -> Result<bool> {
        let (store, home) = (self.store()?, self.handle.with(|node| node.home.path().to_owned()).await?);
        Ok(crate::blobs::blocking(move || store.is_on_disk_of(&home)).await)
    }

    /// If the user trusts this vault: reads the marked files back, and notes those that are as they are here.
    pub(crate) async fn prove(&self, freeing: &mut Freeing) {
        if let Err(failure) = self.try_proving(freeing).await {
            tracing::info!("vault {} proves no copy: {}", self.name(), failure.message);
        }
    }

    async fn try_proving(&self, freeing: &mut Freeing) -> Result<()> {
        let (mut blobs, is_trusted) = (freeing.unproven(&self.album), self.state().settings.is_trusted);
        if blobs.is_empty() || !is_trusted || self.is_on_own_disk().await? {
            return Ok(());
        }
        self.visit(true).await?;
        let user = self.me().await?.author.certificate.user();
        let accepted = self.with_album(move |album, state| {
            state.survey.retain_accepted(album, user, &mut blobs);
            blobs
        });
        let mut blobs = accepted.await?;
        // A device that has not heard that a purged file was added again would delete it from the vault.
        let album = self.with_album(|album, _| album.clone()).await?;
        let purged = blocking(move || album.purged_by(&album.purges())).await;
        let purged: BTreeSet<_> = purged.into_iter().map(|entry| entry.image.hash).collect();
        blobs.retain(|blob| !purged.contains(blob));
        let (survey, mut packs) = (self.survey(), BTreeMap::<Name, (Arc<Pack>, BTreeSet<Piece>)>::new());
        blobs.retain(|blob| {
            let Some(pieces) = survey.locate(*blob, &|pack| survey.is_sound(pack)) else { return false };
            for (piece, pack) in pieces {
                packs.entry(pack.name).or_insert((pack, BTreeSet::new())).1.insert(piece);
            }
            true
        });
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
            if !self.check_log_file(name).await? {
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
            if self.read_pieces(pack, pieces.clone(), compare).await? != Some(true) {
                blobs.retain(|blob| pieces.iter().all(|piece| piece.blob != *blob));
            }
        }
        blobs.iter().for_each(|blob| freeing.note_read_back(&self.album, self.id, blob));
        Ok(())
    }
}
