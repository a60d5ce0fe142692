//! The steps by which a running node takes edits (*ops*) and files from a backup of the same account.
//!
//! The home stays the device that it is: it takes no key, no link and no setting. The backup is only read. Each step only adds what the
//! home lacks, so a merge that was cut short is finished by running it again.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crdt::Album;
use crdt::id::{AlbumId, BlobHash, PublicKey};
use messages::{Code, Failure, Progress};
use store::Hash;
use store::backup::{Backup, FileState};
use vault_sync::HasVaults as _;

use crate::giving_back::{NotGivenBack, give_back, missed_files};
use crate::restore::{RestoreReport, not_empty, open_backup};
use crate::{ACCOUNT, LackingImage, SETTINGS, history, lost_edits, other_files, people};
use node::ProgressSender;
use node::access::shut_out::OWN_REVOCATIONS;
use node::account::Account;
use node::albums::own;
use node::albums::own::Note;
use node::common::{blocking, quitters};
use node::custody::further::remember_merged_backup;
use node::run::{Handle, Node, Snapshot, rfc3339};
use node::stacks::boxes::kept;

/// A backup of this home's account, opened for a merge.
pub struct Merge {
    backup: Arc<Backup>,
    dir: PathBuf,
    /// The device that has made the backup.
    pub device: PublicKey,
    /// The albums as that device had them.
    pub albums: Vec<Album>,
    /// The text of its settings.
    pub settings: String,
    /// The other people of its household.
    pub people: Vec<String>,
    /// How many files it has that belong to no album, and that this home lacks.
    pub other_files: u64,
    pub report: RestoreReport,
}

impl Merge {
    /// Reads the backup, and takes over its revocations and the boxes of albums that were quit.
    /// Errors: `exists` if it is of another account.
    pub async fn begin(handle: &Handle, dir: PathBuf) -> Result<Self, Failure> {
        let read_home = |node: &mut Node| (node.home.clone(), node.account.clone(), node.is_revoked());
        let (home, account, is_revoked) = handle.with(read_home).await?;
        let account = account.ok_or_else(|| not_empty(home.path()))?;
        if is_revoked {
            let hint = "recover the account in a new home, and restore the backup there";
            return Err(Failure::new(Code::Denied, "this computer was revoked", hint));
        }

        let read = move || {
            let backup = open_backup(&dir)?;
            let theirs = account_in(&backup, &dir)?;
            if theirs.certificate.root != account.certificate.root {
                return Err(not_empty(home.path()));
            }

            let (albums, state) = history::read_albums(&backup);
            let mut damaged = Vec::from_iter(backup.damaged_checksums().map(str::to_owned));
            damaged.extend(state.damaged.into_iter().map(str::to_owned));

            let settings = std::fs::read_to_string(backup.state_folder().join(SETTINGS)).unwrap_or_default();
            if backup.check_file(SETTINGS) == FileState::Damaged {
                damaged.push(SETTINGS.to_owned());
            }

            let revocations = OWN_REVOCATIONS.values_in(&backup);

            let boxes = kept::KEPT_BOXES.values_in(&backup).into_iter().flatten().collect();

            let merge = Merge {
                device: theirs.certificate.device,
                albums,
                settings,
                people: people::listed_names(&backup, &mut damaged),
                other_files: other_files::count_lacking(&backup, &home),
                report: RestoreReport {
                    home: home.path().display().to_string(),
                    user: Some(account.name),
                    made: rfc3339(backup.seconds().saturating_mul(1000)),
                    damaged,
                    ..RestoreReport::default()
                },
                backup: Arc::new(backup),
                dir,
            };
            Ok((merge, revocations, boxes))
        };
        let (merge, revocations, boxes) = blocking(read).await?;

        // These come first, since the backup's albums may still name such a device. Their signatures are checked.
        handle.with(move |node| node.take_revocations(revocations)).await?;
        kept::keep(handle, boxes).await?;
        Ok(merge)
    }

    /// Whether the user has quit an album of the backup, or has been removed from it, as far as the home or the backup knows.
    pub fn is_given_up(node: &Snapshot, theirs: &Album) -> bool {
        let Some(me) = node.user() else { return true };
        let given_up: BTreeSet<AlbumId> = own::given_up(node).collect();
        if given_up.contains(&theirs.id()) {
            return true;
        }

        if let Some(ours) = node.engine.album(&theirs.id()).filter(|ours| ours.has_genesis()) {
            return quitters(ours).contains(&me);
        }

        // Quitting an album also ends the albums that it continues.
        let mut successors = theirs.offers().into_iter().map(|offer| offer.next);
        successors.any(|next| given_up.contains(&next))
            || Note::of(theirs, me, std::iter::empty()) == Some(Note::Ended)
    }

    /// Enters an album if need be, and stores the ops that it lacks. Returns their number.
    pub async fn add_ops(handle: &Handle, theirs: Album) -> Result<u64, Failure> {
        let id = theirs.id();

        let find_lacking = move |node: &Snapshot| {
            let ours = node.engine.album(&id);
            let ops = theirs.ops_after(0).chain(theirs.waiting_ops().cloned());
            let lacking = ops.filter(|op| !ours.is_some_and(|ours| ours.knows(&op.hash)));
            lacking.map(|op| (op.hash, op.bytes().to_owned())).unzip()
        };
        let (hashes, texts): (Vec<_>, Vec<String>) = handle.read_snapshot(find_lacking).await?;
        if texts.is_empty() {
            return Ok(0);
        }

        let enter = move |node: &mut Node| {
            if node.engine.album(&id).is_none() {
                node::swarm::require_room_for_album(node, Some(id))?;
                node::keep_album(node, id);
                node.access_changed();
            }
            node.note_merged_album(id);
            Ok::<_, Failure>(())
        };
        handle.with(enter).await??;
        lost_edits::store_ops(handle, id, &texts).await?;

        // The engine takes no ops while the disk is full, and lets an op wait if its past is missing.
        let count_missing = move |node: &Snapshot| {
            let ours = node.engine.album(&id);
            hashes.iter().filter(|hash| !ours.is_some_and(|ours| ours.knows(hash))).count() as u64
        };
        match handle.read_snapshot(count_missing).await? {
            0 => Ok(texts.len() as u64),
            count => {
                let message =
                    format!("{} not stored", terminal::human::count(count, "edit was", "edits were"));
                Err(Failure::new(Code::Partial, message, "check that the disk has enough space"))
            }
        }
    }

    /// Copies the files that the home's albums miss. No album misses a purged file, so such a file stays in the backup.
    /// Returns the first error that was not the backup's fault.
    pub async fn add_files(
        &mut self,
        handle: &Handle,
        progress_sender: &ProgressSender,
    ) -> Result<Option<String>, Failure> {
        // `fsck` may have set aside the files of edits that are back now.
        if let Err(failure) = Box::pin(node::keep::aside::take_back(handle)).await {
            tracing::info!("{}", failure.message);
        }
        handle.vaults().loaded().await?;
        node::file_check::discard_vanished(handle).await?;
        let missed = handle.read_snapshot(missed_files).await?;

        let backup = self.backup.clone();
        let own_handle = handle.clone();
        let sender = progress_sender.clone();
        let (copied, errors) = blocking(move || copy_files(&backup, &own_handle, &missed, &sender)).await;
        self.report.files = copied;
        self.report.stopped = progress_sender.is_closed();

        let (damaged, failed): (Vec<_>, Vec<_>) =
            errors.iter().partition(|(_, why)| matches!(why, NotGivenBack::Damaged));
        self.report.damaged.extend(damaged.into_iter().map(|(hash, _)| store::hex(hash)));
        let first_error = failed.first().map(|(_, why)| why.to_string());

        let ids: Vec<AlbumId> = self.albums.iter().map(Album::id).collect();
        self.report.lacking = handle.read_snapshot(move |node| lacking_images(node, &ids, &errors)).await?;

        // The home knows its own backups already, with more exact lists.
        if handle.with(|node| node.device()).await? != Some(self.device) {
            remember_merged_backup(handle, &self.dir, self.backup.seconds().saturating_mul(1000)).await;
        }
        Ok(first_error)
    }
}

/// Blocks.
fn account_in(backup: &Backup, dir: &Path) -> Result<Account, Failure> {
    let is_sound = backup.check_file(ACCOUNT) == FileState::Good;
    let account = Account::read_confirmed(&backup.state_folder()).filter(|_| is_sound);

    account.ok_or_else(|| {
        let message =
            format!("{ACCOUNT} in {} is damaged, so it is not known whose backup that is", dir.display());
        Failure::new(Code::Damaged, message, "restore it into a new home, which you name with --home")
    })
}

/// Returns how many files were copied, and why others that the backup should have were not. Blocks.
fn copy_files(
    backup: &Backup,
    handle: &Handle,
    missed: &BTreeSet<Hash>,
    progress_sender: &ProgressSender,
) -> (u64, BTreeMap<Hash, NotGivenBack>) {
    let listed = BTreeSet::from_iter(backup.blobs().unwrap_or_default());
    let mut copied = 0;
    let mut errors = BTreeMap::new();

    for (done, hash) in (0..).zip(missed).take_while(|_| !progress_sender.is_closed()) {
        let _ = progress_sender.try_send(Progress::new("restoring", done, missed.len() as u64, "files"));

        // The folder also has files that only earlier states listed, such as one whose purge has been cancelled since.
        let path = backup.path_of_blob(hash);
        if handle.blobs.has(hash) || !(listed.contains(hash) || path.is_file()) {
            continue;
        }

        match give_back(handle, &path, hash) {
            Ok(()) => copied += 1,
            Err(why) => drop(errors.insert(*hash, why)),
        }
    }
    (copied, errors)
}

/// The images of these albums whose originals the home still misses.
fn lacking_images(
    node: &Snapshot,
    ids: &[AlbumId],
    errors: &BTreeMap<Hash, NotGivenBack>,
) -> Vec<LackingImage> {
    let missed = missed_files(node);
    let is_lacking = |file: &BlobHash| missed.contains(&file.0) && !node.handle.blobs.has(&file.0);

    let mut lacking = Vec::new();
    for album in node::albums::Inventory::of(node).albums().filter(|album| ids.contains(&album.id())) {
        for view in album.images().filter(|view| is_lacking(&view.image.hash)) {
            let why = errors
                .get(&view.image.hash.0)
                .map_or_else(|| "not in the backup".to_owned(), NotGivenBack::to_string);
            lacking.push(LackingImage::new(album, view, &why));
        }
    }
    lacking
}
