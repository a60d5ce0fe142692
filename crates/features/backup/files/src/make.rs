//! Writes a backup while the node runs. The node's loop only lists the albums' images; all copying is done on other threads.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use crdt::id::BlobHash;
use messages::{Code, Failure, Progress};
use serde::{Deserialize, Serialize};
use store::backup::{BackupError, Flaw, NewBackup};
use store::{Blobs, Hash, Home};
use vault_sync::HasVaults as _;

use crate::giving_back::{NotGivenBack, give_back, missed_files};
use crate::other_files::OtherFiles;
use crate::{ACCOUNT, HISTORY, SETTINGS, central_files, disk, explain, lost_edits, people};
use node::common::blocking;
use node::custody::further::FurtherCopies;
use node::household::{CoveredPerson, FIRST_PASSWORD, Household, other_homes};
use node::run::{Handle, Node, Snapshot, clock_ms};
use node::storage::blobs::discard_if_damaged;
use node::{CentralChoice, ProgressSender};

/// Digits of the device's key by which a backup says whose it is.
const DEVICE_DIGITS: usize = 16;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct BackupReport {
    pub dir: String,
    /// How many files of images and previews were copied, and their bytes.
    pub copied: u64,
    pub copied_bytes: u64,
    /// How many of this machine's files the backup had already.
    pub already: u64,
    /// How many images only the backup has, from a time when this machine had them.
    pub kept: u64,
    /// The images whose originals are not in the backup, and other files of the home that it cannot take. Those have no hash.
    pub lacking: Vec<LackingImage>,
    /// How many files were found damaged in the backup. Only `--verify` reads them all.
    pub damaged: u64,
    pub has_settings: bool,
    /// Whether the accounts of the built-in central are in it; `null` if the home uses another central.
    pub has_central: Option<bool>,
    /// Whether the disk keeps other users out of the backup.
    pub private: bool,
    /// Whether the user stopped it. Then an earlier backup still counts.
    pub stopped: bool,
    /// The other people of the household. The numbers above count their homes too.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub household: Vec<CoveredPerson>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LackingImage {
    pub album: String,
    pub name: String,
    pub hash: String,
    pub why: String,
}

impl LackingImage {
    pub(super) fn new(album: &crdt::Album, view: crdt::ImageView, why: &str) -> Self {
        let hash = view.image.hash.hex();
        LackingImage { album: album.name().to_owned(), name: view.name, hash, why: why.to_owned() }
    }

    /// The same for a report that covers a household, in which each person may have an album of this name.
    #[must_use]
    pub fn of_person(self, name: &str) -> Self {
        LackingImage { album: format!("{name}: {}", self.album), ..self }
    }
}

/// An image of an album.
struct NamedImage {
    album: String,
    name: String,
    hash: Hash,
    /// Whether the first home of the household has the album too, and counts the image.
    is_counted_elsewhere: bool,
}

/// The files that the albums name.
#[derive(Default)]
struct Named {
    images: Vec<NamedImage>,
    /// Previews, and what is in the trash. Nobody is told if they are lacking.
    others: Vec<Hash>,
    /// Those that the home should get back if the backup has them.
    missed: BTreeSet<Hash>,
}

/// Whom a backup is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Purpose {
    /// Whoever administers this computer.
    Keeping,
    /// A person who leaves the household. The secrets of its vaults and of its central server stay behind.
    MovingOut,
}

/// What a backup has done because the home had lost something.
#[derive(Debug, Default)]
pub struct Recovered {
    /// The names of the images whose originals the home has got back.
    pub images: Vec<String>,
    /// How many edits it has got back.
    pub edits: u64,
    /// The folder of an earlier state that stays, because it may have more than the new one.
    pub kept_state: Option<PathBuf>,
}

/// A backup that is under way. Its methods block.
struct Run {
    backup: NewBackup,
    report: BackupReport,
    other_files: OtherFiles,
    home: Home,
    verify: bool,
    progress_sender: ProgressSender,
    /// Why some of the home's blobs were not copied.
    flaws: BTreeMap<Hash, Flaw>,
}

fn progress_of(doing: &'static str, sender: &ProgressSender) -> impl FnMut(u64, u64) -> bool {
    move |done, total| {
        let _ = sender.try_send(Progress::new(doing, done, total, "bytes"));
        !sender.is_closed()
    }
}

/// As [`make_and_recover`]. Of what the home has got back, it returns only the names of the images.
pub async fn make_for(
    purpose: Purpose,
    handle: &Handle,
    (dir, settings): (PathBuf, PathBuf),
    verify: bool,
    progress_sender: &ProgressSender,
) -> Result<(BackupReport, Vec<String>), Failure> {
    let made = Box::pin(make_and_recover(purpose, handle, (dir, settings), verify, progress_sender));
    made.await.map(|(report, recovered)| (report, recovered.images))
}

/// Backs the home up into `dir`. `settings` is the file with the settings. With `verify`, what the backup has is read again.
/// Also returns what the home had lost, and has got back from the backup.
pub async fn make_and_recover(
    purpose: Purpose,
    handle: &Handle,
    (dir, settings): (PathBuf, PathBuf),
    verify: bool,
    progress_sender: &ProgressSender,
) -> Result<(BackupReport, Recovered), Failure> {
    let read_home = |node: &mut Node| {
        let device = node.account.as_ref().map(|account| account.certificate.device.hex());
        (node.home.clone(), device, node.config.central.clone())
    };
    let (home, device, central) = handle.with(read_home).await?;
    let device = device.ok_or_else(|| {
        Failure::new(Code::Auth, "this home has no account, so there is nothing to back up", "check --home")
    })?;

    let folder = dir.clone();
    let backup_folder = dir.clone();
    handle.read_snapshot(move |node| disk::require_mounted(node, &folder)).await??;
    let _ = progress_sender.try_send(Progress::new("copying the database", 0, 0, "nothing"));

    let db = handle.with(|node| node.db().clone()).await?;
    let own_handle = handle.clone();
    let progress_sender = progress_sender.clone();
    let begin = move || {
        refuse_inside(&dir, &home)?;
        // The node has the account in its memory, so it would not notice that the file is damaged.
        node::account::Account::load(&home)?;

        let is_part = people::as_part(&home, &dir).is_some();
        let mut run =
            Run::begin(home, &dir, &device[..DEVICE_DIGITS], verify, progress_sender).map_err(explain)?;
        lost_edits::begin_lineage(&db);

        add_database(&mut run.backup, purpose, &own_handle)?;
        run.add_small_files(&settings).map_err(explain)?;

        // For a person's part, the first home's state has the central.
        if let CentralChoice::Embedded { dir } = &central
            && purpose == Purpose::Keeping
            && !is_part
        {
            run.report.has_central = Some(central_files::add(&mut run.backup, dir).map_err(explain)?);
        }

        Ok::<_, Failure>(Box::new(run))
    };
    let run = blocking(begin).await?;
    let (mut run, edits) = Box::pin(recover_edits(handle, run, purpose)).await?;

    // Listed after the database was copied, so that no image of that copy is overlooked.
    handle.vaults().loaded().await?;
    let named = handle.read_snapshot(named_files).await?;
    node::file_check::discard_vanished(handle).await?;

    let blobs = handle.blobs.clone();
    let here = blocking(move || blobs.list()).await.map_err(|error| {
        Failure::new(Code::Damaged, format!("cannot list the stored files: {error}"), "check the disk")
    })?;

    let find_unlisted = move |node: &Snapshot| {
        let files = here.iter().map(|(hash, _)| BlobHash(*hash));
        let unlisted = FurtherCopies::of(node).unlisted_in_backup(&backup_folder, files);
        (here, unlisted)
    };
    let (here, unlisted) = handle.read_snapshot(find_unlisted).await?;

    let copy = move || {
        run.report.stopped = !run.copy_files(&here, &unlisted, &named).map_err(explain)?;
        Ok::<_, Failure>((run, named))
    };
    let (run, mut named) = blocking(copy).await?;

    for (hash, flaw) in run.flaws.clone() {
        if flaw == Flaw::Damaged {
            // In a task of its own, since the command may be dropped between setting a file aside and telling the engine.
            let handle = handle.clone();
            let _ = platform::tasks::spawn(async move { discard_if_damaged(&handle, BlobHash(hash)).await })
                .await;
            named.missed.insert(hash);
        }
    }
    if run.report.stopped {
        return Ok((run.report, Recovered { edits, ..Recovered::default() }));
    }

    let handle = handle.clone();
    let finish = move || {
        let returned = run.give_files_back(&handle, &named.missed);
        run.finish(&handle.blobs, named, &returned).map_err(explain)
    };
    let (report, recovered) = blocking(finish).await?;
    Ok((report, Recovered { edits, ..recovered }))
}

/// Blocks.
fn add_database(backup: &mut NewBackup, purpose: Purpose, handle: &Handle) -> Result<(), Failure> {
    let added = match purpose {
        Purpose::Keeping => backup.add_home_database(),
        Purpose::MovingOut => backup.add_home_database_without(&handle.vaults().values_of_household()),
    };
    added.map_err(explain)
}

/// Gives the home the edits back that only the backup has, and then copies its database again. Returns their number.
/// Fails: `damaged` if the new state would still lack some.
async fn recover_edits(
    handle: &Handle,
    mut run: Box<Run>,
    purpose: Purpose,
) -> Result<(Box<Run>, u64), Failure> {
    let dir = run.report.dir.clone();
    let (mut backup, incomplete) = lost_edits::find(handle, run.backup, &dir).await?;
    if incomplete.is_empty() {
        run.backup = backup;
        return Ok((run, 0));
    }

    let mut edits = 0;
    for album in incomplete {
        let count;
        (backup, count) = lost_edits::give_back(handle, backup, album).await?;
        edits += count;
    }

    // `fsck` may have set the files of these edits aside. Any that stay there are copied back from the backup.
    if let Err(failure) = Box::pin(node::keep::aside::take_back(handle)).await {
        tracing::info!("{}", failure.message);
    }

    let own_handle = handle.clone();
    let add_again = move || add_database(&mut backup, purpose, &own_handle).map(|()| backup);
    let (backup, incomplete) = lost_edits::find(handle, blocking(add_again).await?, &dir).await?;
    if !incomplete.is_empty() {
        return Err(lost_edits::refusal(&dir, "edits"));
    }

    run.backup = backup;
    Ok((run, edits))
}

fn refuse_inside(dir: &Path, home: &Home) -> Result<(), Failure> {
    let existing = dir.ancestors().find_map(|folder| platform::dirs::canonical(folder).ok());
    if existing.is_some_and(|folder| folder.starts_with(home.path())) {
        let message = format!("{} is inside the home, and would be lost with it", dir.display());
        return Err(Failure::new(Code::Usage, message, "name a folder on another disk"));
    }
    Ok(())
}

fn named_files(node: &Snapshot) -> Named {
    let first_account = node::account::Account::read_confirmed(Household::of(node.home.path()).first_home());
    let first_user =
        first_account.map(|account| account.certificate.user()).filter(|user| Some(*user) != node.user());

    let mut named = Named { missed: missed_files(node), ..Named::default() };
    for album in node::albums::Inventory::of(node).albums() {
        let is_counted_elsewhere = first_user.is_some_and(|user| album.lists(&user));
        for view in album.images() {
            named.others.extend(view.image.preview.map(|preview| preview.hash.0));
            named.images.push(NamedImage {
                album: album.name().to_owned(),
                hash: view.image.hash.0,
                name: view.name,
                is_counted_elsewhere,
            });
        }
        named.others.extend(album.late_previews().map(|preview| preview.hash.0));
        for gone in album.gone() {
            named.others.extend(
                gone.image.preview.map(|preview| preview.hash.0).into_iter().chain([gone.image.hash.0]),
            );
        }
        named.others.extend(files_only_in_archives(node, album).into_iter().map(|file| file.0));
    }
    named
}

/// What members who stayed behind have added. Files that the album itself has purged are not among them.
fn files_only_in_archives(node: &Snapshot, album: &crdt::Album) -> BTreeSet<BlobHash> {
    let mut files = BTreeSet::new();
    for archive in node.archives_of(album.id()).iter().filter_map(|id| node.engine.album(id)) {
        for entry in archive.entry_refs().map(|entry| entry.outline()) {
            files.extend(entry.preview.map(|preview| preview.hash).into_iter().chain([entry.file]));
        }
    }
    album.keep_named(&mut files, &[]);
    files
}

/// For each file that was to be given back, whether that has worked.
type Returned = BTreeMap<Hash, Result<(), NotGivenBack>>;

impl Run {
    /// Claims the folder, and copies what has to come before the database.
    fn begin(
        home: Home,
        dir: &Path,
        device: &str,
        verify: bool,
        progress_sender: ProgressSender,
    ) -> Result<Run, BackupError> {
        let mut backup = match people::as_part(&home, dir) {
            Some((top, name)) => NewBackup::begin_person(&home, top, &name, device)?,
            None => NewBackup::begin(&home, dir, device)?,
        };

        let mut other_files = OtherFiles::new(&backup, &home, verify);
        other_files.add_gallery(&mut backup, &mut progress_of("copying", &progress_sender))?;

        let report = BackupReport {
            dir: dir.display().to_string(),
            private: backup.is_private(),
            ..BackupReport::default()
        };
        Ok(Run { backup, report, other_files, home, verify, progress_sender, flaws: BTreeMap::new() })
    }

    fn add_small_files(&mut self, settings: &Path) -> Result<(), BackupError> {
        let account = self.home.path().join(ACCOUNT);
        if !self.backup.add_file(ACCOUNT, &account)? {
            return Err(BackupError::Io { path: account, source: std::io::ErrorKind::NotFound.into() });
        }

        for name in [HISTORY, FIRST_PASSWORD] {
            self.backup.add_file(name, &self.home.path().join(name))?;
        }
        self.report.has_settings = self.backup.add_file(SETTINGS, settings)?;
        people::add_list(&mut self.backup, &self.home)
    }

    /// Copies the blobs that are `here`, and all other files. Of the `unlisted` blobs, a copy that the backup has already is not
    /// trusted until it has been read. Returns false if it was stopped.
    fn copy_files(
        &mut self,
        here: &[(Hash, u64)],
        unlisted: &[BlobHash],
        named: &Named,
    ) -> Result<bool, BackupError> {
        let hashes_here: BTreeSet<Hash> = here.iter().map(|(hash, _)| *hash).collect();
        let hashes_named: BTreeSet<Hash> =
            named.images.iter().map(|image| image.hash).chain(named.others.iter().copied()).collect();

        let to_verify: Vec<Hash> = if self.verify {
            hashes_here.union(&hashes_named).copied().collect()
        } else {
            unlisted.iter().map(|file| file.0).collect()
        };
        match self.backup.verify_blobs(&to_verify, &mut progress_of("verifying", &self.progress_sender))? {
            Some(damaged) => self.report.damaged = damaged,
            None => return Ok(false),
        }

        let progress = &mut progress_of("copying", &self.progress_sender);
        let copied = self.backup.add_blobs(here, progress)?;
        self.report.copied = copied.files;
        self.report.copied_bytes = copied.bytes;
        self.report.already = copied.already;
        self.flaws = copied.flawed.into_iter().collect();
        if copied.stopped {
            return Ok(false);
        }

        // What another home of the household has is on this computer too.
        let absent: Vec<Hash> =
            hashes_named.difference(&hashes_here).chain(self.flaws.keys()).copied().collect();
        for home in other_homes(self.home.path()) {
            let copied = self.backup.add_blobs_of_sibling(&home, &absent, progress)?;
            self.report.copied += copied.files;
            self.report.copied_bytes += copied.bytes;
            if copied.stopped {
                return Ok(false);
            }
        }

        self.other_files.add_rest(&mut self.backup, progress)?;
        Ok(!self.other_files.is_stopped)
    }

    fn give_files_back(&self, handle: &Handle, missed: &BTreeSet<Hash>) -> Returned {
        let mut returned = Returned::new();

        for hash in missed.iter().take_while(|_| !self.progress_sender.is_closed()) {
            let path = self.backup.path_of_blob(hash);
            if handle.blobs.has(hash) || !path.is_file() {
                continue;
            }

            let _ = self.progress_sender.try_send(Progress::new("copying lost files back", 0, 0, "nothing"));
            returned.insert(*hash, give_back(handle, &path, hash));
        }
        returned
    }

    /// Ends the backup. Also returns the images that were given back, and the state that is kept.
    fn finish(
        self,
        blobs: &Blobs,
        named: Named,
        returned: &Returned,
    ) -> Result<(BackupReport, Recovered), BackupError> {
        let Run { mut backup, mut report, other_files, flaws, home, .. } = self;

        // A file that was found damaged gets another name. Otherwise it would count as a copy, and no later backup would replace it.
        let is_damaged = |result: &Result<(), NotGivenBack>| matches!(result, Err(NotGivenBack::Damaged));
        let damaged: Vec<Hash> =
            returned.iter().filter(|(_, result)| is_damaged(result)).map(|(hash, _)| *hash).collect();
        backup.verify_blobs(&damaged, &mut |_, _| true)?;

        for hash in &named.others {
            backup.keep_blob(hash);
        }

        let siblings = node::household::siblings_of(home.path());
        let mut kept = BTreeSet::new();
        let mut given_back = Vec::new();
        for NamedImage { album, name, hash, is_counted_elsewhere } in named.images {
            let is_in_backup = backup.keep_blob(&hash);

            let why = match (returned.get(&hash), flaws.get(&hash)) {
                (Some(Ok(())), _) => {
                    given_back.push(name);
                    continue;
                }
                (Some(Err(why)), _) => why.to_string(),
                _ if is_in_backup => {
                    if !is_counted_elsewhere && !blobs.has(&hash) && siblings.files_of(&hash).is_empty() {
                        kept.insert(hash);
                    }
                    continue;
                }
                (None, None | Some(Flaw::Gone)) => "not on this computer".to_owned(),
                (None, Some(Flaw::Damaged)) => "damaged on this computer".to_owned(),
                (None, Some(Flaw::Other(why))) => why.clone(),
            };
            report.lacking.push(LackingImage { album, name, hash: store::hex(&hash), why });
        }

        report.kept = kept.len() as u64;
        report.damaged += other_files.damaged;
        report.lacking.extend(other_files.not_taken);
        let kept_state = backup.finish(clock_ms() / 1000)?;
        Ok((report, Recovered { images: given_back, edits: 0, kept_state }))
    }
}
