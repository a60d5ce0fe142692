//! Deletes in a vault: merged log files, packs with purged files, leftovers, or all of it. Nothing here deletes in the home.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Instant;

use crdt::id::{AlbumId, BlobHash};
use messages::{Code, Failure};
use platform::deleting::{Permit, Reason};
use rand::rngs::OsRng;
use terminal::human;
use vault_format::{Deleter, Marker, Name, Pack, Piece, PurgeStep, Unreadable};

use crate::files::{Folders, get, list};
use crate::sending::read_piece;
use crate::visiting::{ROUND, Work};
use crate::{Result, Vault};
use node::common::blocking;
use node::purge::for_adders;
use node::purge::own_photos::KeptPhoto;
use node::run::{Snapshot, clock_ms};

/// A pack that no log file names may be another member's upload whose log file is still on its way.
const UNNAMED_MS: u64 = 30 * vault_format::DAY_MS;
/// Most leftovers that are remembered at a time.
const UNNAMED_MAX: usize = 5_000;

/// A full vault cannot be written to, but it can be deleted from, and that is how it gets room again.
fn unless_full<T>(result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(failure) if failure.code == Code::DiskFull => Ok(None),
        other => other.map(Some),
    }
}

impl Vault {
    /// Works for one round. `is_synced` is the user's word that a folder's files have arrived. Returns whether a purge got on.
    pub(super) async fn delete_spent(&self, is_synced: bool) -> Result<bool> {
        let (device, survey) = (self.me().await?.author.certificate.device, self.survey());
        let deleter =
            Deleter { device, now: clock_ms(), sees_storage: is_synced || !self.place().is_folder() };
        for (merged, old) in survey.spent_logs(deleter) {
            let is_whole = self.check_copies(merged, true).await? == 0;
            if is_whole {
                for name in old {
                    self.delete_log_file(name).await?;
                }
            }
        }

        let (mut purged, owed) = self.read_purged().await?;
        let mut set_aside = Ok(());
        if !owed.is_empty() {
            // If this fails, the other files can still go.
            set_aside = Box::pin(self.set_aside(owed)).await;
            (purged, _) = self.read_purged().await?;
        }
        let (began, mut has_got_on) = (Instant::now(), false);

        // The steps that only delete come first, since a full vault has no room for a rewrite.
        let mut steps = survey.purge_steps(&purged, deleter);
        steps.retain(|(pack, _)| !self.state().unlogged.news.deleted.contains(&pack.name));
        steps.sort_by_key(|(_, step)| matches!(step, PurgeStep::Rewrite(_)));

        for (pack, step) in steps {
            let may_go = match step {
                _ if has_got_on && began.elapsed() >= ROUND => break,
                PurgeStep::Wait => false,
                PurgeStep::Delete(None) => true,
                PurgeStep::Delete(Some(rest)) => self.reads_back(rest).await?,
                PurgeStep::Rewrite(staying) => match self.rewrite(pack.clone(), staying.clone()).await {
                    Ok(true) => {
                        has_got_on = true;
                        false
                    }
                    // A lost pack goes once its other files have been sent again.
                    Ok(false) => {
                        !survey.is_sound(&pack.name) && staying.iter().all(|it| survey.holds(it.blob))
                    }
                    // A former vault takes no more files, so it would not get the rest again.
                    Err(failure) if self.is_shelved() => return Err(failure),
                    // There is no room for the rest beside the pack. If all of it is here, it can be sent afterwards.
                    Err(failure) if failure.code == Code::DiskFull && is_synced => {
                        self.has_intact(staying).await
                    }
                    Err(failure) => return Err(failure),
                },
            };
            // It may have been called back meanwhile.
            if may_go && self.read_purged().await?.0.is_superset(&purged) {
                self.marked_store()
                    .await?
                    .delete_with(Permit::because(Reason::Chosen), &pack.name.pack_path())
                    .await?;
                let state = &mut *self.state();
                state.unlogged.news.deleted.insert(pack.name);
                state.progress.deleted_files += 1;
                has_got_on = true;
            }
        }
        set_aside.map(|()| has_got_on)
    }

    /// The files whose purge in an album is due, and the photos that may leave the vault once they are set aside for their adders.
    pub(super) async fn read_purged_in(&self, id: AlbumId) -> Result<(BTreeSet<BlobHash>, Vec<KeptPhoto>)> {
        let survey = self.survey();

        let read = move |node: &Snapshot| {
            let Some(album) = node.engine.album(&id) else { return (BTreeSet::new(), Vec::new()) };
            let mut purged = vault_format::purged_blobs(album, &node::purge::purger(node).past_delay(album));

            let owed =
                for_adders::owed_by_vault(node, purged.iter().copied().filter(|file| survey.holds(*file)));
            for photo in KeptPhoto::own(node).iter().chain(&owed) {
                purged.remove(&photo.file());
            }
            (purged, owed)
        };
        self.handle.with(move |node| read(node)).await
    }

    async fn rewrite(&self, pack: Arc<Pack>, staying: Vec<Piece>) -> Result<bool> {
        let name = pack.name;
        if self.pack_faults().concerns(&name) {
            return Ok(false);
        }
        let Some(file) = get(&self.store()?, &name.pack_path(), pack.file_bytes()).await? else {
            return Ok(false);
        };
        let Some((rest, file)) = blocking(move || pack.rewrite(file, staying, &mut OsRng)).await else {
            self.note_damaged(name, []);
            return Ok(false);
        };
        self.put_pack(rest, file).await.map(|()| true)
    }

    /// Whether this computer can read all of these pieces.
    async fn has_intact(&self, pieces: Vec<Piece>) -> bool {
        let blobs = self.handle.blobs.clone();
        blocking(move || pieces.iter().all(|piece| read_piece(&blobs, piece, &mut Vec::new()).is_some()))
            .await
    }

    /// Fails unless this computer has read all of the log. An unread file may have the only key of any pack, so whatever deletes
    /// without knowing what it deletes must ask this first.
    async fn require_all_read(&self) -> Result<()> {
        let (unread, closed_count, first_path) = self
            .with_album(|album, state| {
                let unread = state.catalog.unread(album);
                let closed = state.catalog.unreadable().filter(|(_, why)| *why == Unreadable::Closed);
                let listing = &state.progress.log_listing;
                let first_path = unread.first().and_then(|name| listing.all_paths(name).next().cloned());
                (unread.len(), closed.count(), first_path)
            })
            .await?;
        if unread == 0 {
            return Ok(());
        }

        let count = human::files(unread as u64);
        let (why, hint) = if closed_count > 0 {
            let hint = "type \0/addVault with its place again, which asks for your password and reads them with your main key";
            ("not written for this computer", hint.to_owned())
        } else {
            let hint = format!(
                "let a sync program finish, or type \0/vaults --check on a computer that has used the vault before; if \
                 there is none, move {} and its copy out of the vault",
                first_path.unwrap_or_default()
            );
            ("damaged or incomplete", hint)
        };

        let message = format!("nothing is deleted in the vault {}: its log has {count} {why}", self.name());
        Err(Failure::new(Code::Denied, message, hint))
    }

    /// Deletes what is replaced, and what an earlier call found of no use 30 days ago. Returns the number of files.
    /// Errors: `denied` while a log file is unread.
    pub fn tidy(&self) -> Work<'_, u64> {
        Box::pin(async move {
            self.try_again();
            self.visit(false).await?;
            self.require_all_read().await?;

            let deleted_before = self.state().progress.deleted_files;
            unless_full(self.exchange().await)?;
            let deleting = self.delete_all_spent().await;
            self.store_unlogged().await;
            deleting?;

            // This logs the deletions, and uses the room.
            unless_full(self.exchange().await)?;
            Ok(self.state().progress.deleted_files - deleted_before)
        })
    }

    async fn delete_all_spent(&self) -> Result<()> {
        // An original that stays only here for a moment must not be freed on the vault's word.
        let _paused = node::keep::pause_freeing(&self.handle).await?;
        let _turn = self.turn.lock().await;
        self.require_all_read().await?;
        if !self.is_member().await? {
            return Ok(());
        }

        self.delete_leftovers().await?;
        while self.delete_spent(true).await? {
            if unless_full(self.write_log().await)?.is_none() && !self.state().unlogged.news.added.is_empty()
            {
                // A rewritten pack that cannot be logged would be rewritten again and again.
                break;
            }
        }
        Ok(())
    }

    /// Deletes the packs that no log file names now, and that none named 30 days ago.
    async fn delete_leftovers(&self) -> Result<()> {
        let store = self.marked_store().await?;
        let now = clock_ms();

        let mut named: BTreeSet<Name> = self.survey().packs().map(|pack| pack.name).collect();
        {
            let unlogged = &self.state().unlogged;
            named.extend(unlogged.news.added.iter().chain(&unlogged.doubtful_packs).map(|pack| pack.name));
        }

        let listing = list(&store, &Folders::default().packs).await?;
        let unnamed_paths = listing.names().filter(|name| !named.contains(name)).map(|name| name.pack_path());

        let known = self.choices().unnamed;
        let mut unnamed = BTreeMap::new();
        for path in unnamed_paths.take(UNNAMED_MAX) {
            let since = known.get(&path).copied().unwrap_or(now);
            if now.saturating_sub(since) < UNNAMED_MS {
                unnamed.insert(path, since);
            } else {
                // Only a log file has the key of a pack, so nobody can ever open this one.
                store.delete_with(Permit::because(Reason::NoOriginal), &path).await?;
                self.state().progress.deleted_files += 1;
            }
        }
        crate::choose(&self.handle, self.key(), |choices| choices.unnamed = unnamed).await
    }

    /// Reads the log, and fails unless all that the vault has is on this computer too. Purged photos that their
    /// adders have not given up are set aside for that.
    /// Errors: `denied`.
    pub async fn require_nothing_only_there(&self) -> Result<()> {
        self.try_again();
        self.visit(false).await?;
        self.require_all_read().await?;
        let read_back = self.check_continued_vault().await?;

        Box::pin(self.set_all_purged_aside()).await?;

        let originals = self.originals_not_continued(Some(read_back)).await?;
        let on_hold = self.files_on_hold().await?;
        let all_files = [&originals[..], &on_hold[..]].concat();
        let count_absent = self.handle.read_snapshot(move |node| {
            let count =
                |blobs: &[BlobHash]| blobs.iter().filter(|blob| !node.engine.is_here(blob)).count() as u64;
            (count(&originals), count(&on_hold))
        });

        let (what, hint) = match count_absent.await? {
            (0, 0) => return self.require_whole_here(all_files).await,
            (0, on_hold) => (
                format!("{} on hold", human::files(on_hold)),
                "\0/held lists them, and \0/held accept and \0/sync bring them here",
            ),
            (originals, _) => (
                human::count(originals, "original", "originals"),
                "\0/storage keep all and \0/sync fetch them; \0/restore or \0/purge those in the trash",
            ),
        };

        let message = format!("the vault is not deleted: it has {what} that this computer does not have");
        Err(Failure::new(Code::Denied, message, hint))
    }

    /// Reads this computer's copies, since one may have been damaged without anybody noticing.
    async fn require_whole_here(&self, files: Vec<BlobHash>) -> Result<()> {
        let store = self.handle.blobs.clone();
        let is_unproved = move |file: &BlobHash| !matches!(store.set_aside(&file.0), Ok(false));
        let unproved: Vec<BlobHash> = blocking(move || files.into_iter().filter(is_unproved).collect()).await;
        if unproved.is_empty() {
            return Ok(());
        }

        // This has them fetched again.
        for file in &unproved {
            node::storage::blobs::discard_if_damaged(&self.handle, *file).await;
        }

        let count = human::count(unproved.len() as u64, "original", "originals");
        let message =
            format!("the vault is not deleted: this computer's copy of {count} is damaged or cannot be read");
        Err(Failure::new(Code::Denied, message, "\0/sync fetches damaged files again"))
    }

    /// The album's originals that it may have, even if it takes only previews by now. A former vault leaves out those
    /// that its continued vault has, and those that the successor has purged.
    pub async fn originals_in_it(&self) -> Result<Vec<BlobHash>> {
        self.originals_not_continued(None).await
    }

    /// With `read_back`, only these packs of the continued vault count.
    async fn originals_not_continued(&self, read_back: Option<BTreeSet<Name>>) -> Result<Vec<BlobHash>> {
        let album = self.with_album(|album, _| album.clone()).await?;
        let survey = self.survey();
        let continued = self.continued_vault().map(|vault| vault.survey()).unwrap_or_default();

        let mut albums = vec![album];
        let mut purged = BTreeSet::new();
        if let Some(followed) = self.followed_album() {
            albums.extend(self.handle.with(move |node| node.engine.album(&followed).cloned()).await?);
            (purged, _) = self.read_purged_in(followed).await?;
        }

        Ok(blocking(move || {
            let originals = albums.iter().flat_map(vault_format::album_files).filter(|file| !file.is_preview);
            let mut blobs: BTreeSet<BlobHash> = originals.map(|file| file.blob).collect();

            let counts = |pack: &Name| {
                continued.is_sound(pack) && read_back.as_ref().is_none_or(|packs| packs.contains(pack))
            };
            blobs.retain(|blob| continued.locate(*blob, &counts).is_none() && !purged.contains(blob));
            blobs.into_iter().filter(|blob| survey.may_have(*blob)).collect()
        })
        .await)
    }

    /// The files of the images that are on hold in the album, as far as the vault has them.
    async fn files_on_hold(&self) -> Result<Vec<BlobHash>> {
        let album = self.with_album(|album, _| album.clone()).await?;
        let survey = self.survey();

        Ok(blocking(move || {
            let facts = album.held().into_iter().flat_map(|command| album.held_content(&command));
            let files = facts.filter_map(|fact| match fact {
                crdt::fact::Fact::Image(image) => Some(image.hash),
                _ => None,
            });
            files.filter(|blob| survey.may_have(*blob)).collect()
        })
        .await)
    }

    /// Deletes all of the vault's own files. The marker goes first, so that no member fills it again.
    pub fn erase(&self) -> Work<'_> {
        Box::pin(async move {
            let _turn = self.turn.lock().await;
            let store = self.marked_store().await?;
            store.delete_scratch(Marker::PATH).await?;
            self.state().progress.has_seen_marker = false;

            let mut known: BTreeSet<Name> = self.survey().packs().map(|pack| pack.name).collect();
            known.extend(self.state().catalog.files().keys());

            let folders = Folders::find(&store).await;
            let listing = list(&store, &[folders.log, folders.packs].concat()).await?;
            for name in listing.names() {
                // A file with an odd path may be somebody's own, unless its name is one of the vault's.
                let is_proper = |path: &str| Name::from_path(path).is_some() || path == name.copy_path();
                for path in listing.all_paths(&name).filter(|path| known.contains(&name) || is_proper(path)) {
                    store.delete_with(Permit::because(Reason::Chosen), path).await?;
                }
            }
            Ok(())
        })
    }
}
