//! `household remove`. Nothing here deletes an original:
//!
//! 1. The person's node passes on what other members lack, and writes the backup if they take one along.
//! 2. It empties its store as a quit does. What another device proves is deleted, and the rest is set aside.
//! 3. Each remaining home stops counting its copies, and stores the files that an album there shows.
//! 4. What is still set aside moves into the first home, with the files that phones have sent and no album has taken.
//! 5. Only then is the folder deleted.
//!
//! Only here may another home of the household prove a copy. That home stays, so the photo is on as many computers afterwards as
//! before. If this is cut short, the same command finishes it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use cli::api::Command as _;
use cli::api::{
    Backup, Browsers, ClearHome, Code, Connections, Failure, GetMetadata, HomeContents, Progress,
    Publications, RecoveryWords, RemovedPerson, Result, SelectFlags, SetAsideFolder, Sync, TakeOverHome,
    TakenOver,
};
use cli::backup::MadeBackup;
use cli::host::run_blocking;
use cli::settings::Settings;
use cli::sharing::GalleryFolder;
use node::household::{Household, PersonsHome};
use node::keep::aside;
use platform::deleting::{Permit, Reason};
use platform::disk;

use crate::process::PersonsNode;
use crate::{FirstPassword, file_failure, find, locks, require_account};

/// How long the members of each album get to fetch what they lack, in milliseconds.
const SYNC_MS: u64 = 10_000;
/// How long the node may take to close its home.
const CLOSE_WAIT: Duration = Duration::from_secs(30);
const CLOSE_RETRY: Duration = Duration::from_millis(25);

/// A removal that has changed nothing yet.
pub struct Removal {
    settings: Settings,
    household: Household,
    person: PersonsHome,
    node: PersonsNode,
    _lock: File,
}

impl Removal {
    /// Finds the person, and has their node pass on what the other members lack. The first home's node should be running.
    pub async fn begin(settings: &Settings, typed_name: &str) -> Result<Self> {
        let person = find(settings, typed_name)?;
        let household = Household::of(&person.path);
        let lock = locks::lock_home(&household, &person.name).await?;

        require_account(&person)?;
        let node = PersonsNode::reach(settings, &person.path).await.map_err(|failure| {
            let message =
                format!("the home of {} does not open, so it is kept: {}", person.name, failure.message);
            let hint = format!(
                "repair it with `calotype --home {} fsck`, or move that folder away",
                person.path.display()
            );
            Failure::new(failure.code, message, hint)
        })?;

        let albums = node.control.get(cli::api::List::default().in_current_album()).await?.albums;
        for album in albums.into_iter().filter(|album| album.here) {
            // In a private album, the wait for another member's copy would only run out.
            let no_images = SelectFlags { limit: Some(0), ..SelectFlags::default() };
            let about = GetMetadata { select: no_images, ..GetMetadata::default() }
                .in_album(Some(album.album_id.into()));
            let is_private = node.control.get(about).await.is_ok_and(|about| about.members.len() == 1);

            let sync = Sync { timeout_ms: SYNC_MS, one_copy: !is_private, quiet: false }
                .in_album(Some(album.album_id.into()));
            // It fails if nobody is online. What does not get out is set aside.
            let _ = node.control.ask_at_once(sync.into()).await;
        }
        Ok(Removal { settings: settings.clone(), household, person, node, _lock: lock })
    }

    /// The name of the person's account.
    pub fn name(&self) -> &str {
        &self.person.name
    }

    /// What is in the home, for the question whether to go on.
    pub async fn contents(&self) -> Result<HomeContents> {
        self.node.control.get(ClearHome { is_confirmed: false }).await
    }

    /// Removes the home. With `backup`, a folder, the account and all photos are put there first.
    pub async fn finish(
        self,
        backup: Option<PathBuf>,
        mut progress: impl FnMut(&Progress),
    ) -> Result<RemovedPerson> {
        let control = &self.node.control;
        let recovery_words = self.unkept_words().await?;

        // Only this home has the keys of the answers that wait at its links. A backup takes the links along.
        if backup.is_none() {
            self.end_links(&mut progress).await?;
        }

        // The phones stay connected until the backup has worked. A second, short one adds what they have sent meanwhile.
        if let Some(folder) = &backup {
            self.back_up(folder, &mut progress).await?;
        }
        control.ask_at_once(Connections { end: Some("all".to_owned()), agree: None }.into()).await?;
        control.ask_at_once(Browsers { end: Some("all".to_owned()) }.into()).await?;
        if let Some(folder) = &backup {
            self.back_up(folder, &mut progress).await?;
        }

        let cleared = control.ask(ClearHome { is_confirmed: true }.into(), &mut progress).await;
        // Also after a failure: the node fetches nothing more until it is started again.
        let _ = control.ask_at_once(cli::api::Shutdown {}.into()).await;
        self.node.leave().await;
        cleared?;

        let home = self.person.path.clone();
        run_blocking(move || wait_until_closed(&home).map_err(|error| file_failure(&home, &error))).await??;
        let taken_over = Box::pin(hand_over(&self.settings, &self.household, &self.person)).await?;

        let name = self.person.name.clone();
        let household = self.household;
        let person = self.person;
        let delete = move || {
            delete_home(&household, &person, &taken_over).map_err(|error| file_failure(&person.path, &error))
        };
        let set_aside = run_blocking(delete).await??;

        let backup = backup.map(|folder| folder.display().to_string());
        Ok(RemovedPerson { name, backup, set_aside, recovery_words })
    }

    async fn end_links(&self, progress: &mut impl FnMut(&Progress)) -> Result<()> {
        let end = Publications { update: false, resend: None, end: Some("all".to_owned()), forget: false }
            .in_current_album();

        self.node.control.ask(end.into(), progress).await.map(drop).map_err(|failure| {
            let message = format!("a link of {} cannot be ended, so the home is kept: {}", self.name(), failure.message);
            let hint = format!(
                "try again, or give up the link and what waits there: `calotype --home {} published --end all --forget`",
                self.person.path.display()
            );
            Failure::new(failure.code, message, hint)
        })
    }

    /// The recovery words, if the person has neither kept them nor set a password with them.
    async fn unkept_words(&self) -> Result<Option<String>> {
        let Some(password) = FirstPassword::of(&self.person.path).read() else { return Ok(None) };

        match self.node.control.get(RecoveryWords { password }).await {
            Ok(words) => Ok(Some(words.recovery_words)),
            Err(failure) if failure.code == Code::Auth => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    async fn back_up(&self, folder: &Path, progress: &mut impl FnMut(&Progress)) -> Result<()> {
        // The settings are the first home's, so the backup is given a file that does not exist.
        let settings = self.person.path.join("config.toml");
        let request = Backup { dir: folder.to_owned(), settings, verify: false, moving_out: true };

        // It may lack originals, but only those that come from other computers anyway.
        let reply = self.node.control.ask(request.into(), progress).await?;
        if reply.take::<MadeBackup>()?.report.stopped {
            return Err(Failure::new(
                Code::Partial,
                "the backup was not finished",
                "give the same command again",
            ));
        }
        Ok(())
    }
}

/// Has all other homes take over from one that is emptied and closed. Returns its set-aside files that are in their stores now.
async fn hand_over(
    settings: &Settings,
    household: &Household,
    leaving: &PersonsHome,
) -> Result<BTreeSet<PathBuf>> {
    let mut results = vec![ask_to_take_over(settings, household.first_home(), leaving).await];
    for person in household.people().map_err(|error| file_failure(&household.folder(), &error))? {
        if person.name != leaving.name
            && let Ok(_lock) = locks::lock_home(household, &person.name).await
        {
            results.push(ask_to_take_over(settings, &person.path, leaving).await);
        }
    }

    // A home that does not open, or has no room, later finds its files among those that are set aside in the first home.
    Ok(results.into_iter().flatten().flat_map(|taken| taken.files).collect())
}

async fn ask_to_take_over(settings: &Settings, home: &Path, leaving: &PersonsHome) -> Result<TakenOver> {
    let node = PersonsNode::reach(settings, home).await?;
    let taken = node.control.get(TakeOverHome { home: leaving.path.clone() }).await;
    node.leave().await;
    taken
}

/// Deletes a home whose store is empty. Returns the number of files that were set aside in the first home. Blocks.
fn delete_home(
    household: &Household,
    person: &PersonsHome,
    taken_over: &BTreeSet<PathBuf>,
) -> io::Result<u64> {
    // Each file of the home was proved by another, or is moved out before the home goes.
    let permit = Permit::because(Reason::Proved);
    taken_over.iter().try_for_each(|file| permit.remove_file(file))?;

    let target =
        |what: &str| household.first_home().join(aside::FOLDER).join(format!("{} {what}", person.name));
    let mut count = 0;
    for folder in entries_of(&person.path.join(aside::FOLDER))? {
        let album = folder.file_name().unwrap_or_default().to_string_lossy();
        count += move_files(&folder, &target(&album))?;
    }

    let gallery = GalleryFolder::of_home(&person.path);
    for connection in entries_of(&gallery.path("connections"))? {
        let id = connection.file_name().unwrap_or_default().to_string_lossy();
        count += move_files(&dav::TreeFolder(gallery.connection(&id)).files(), &target("from phones"))?;
    }

    // A home that is half deleted must not be started, so it loses its name first.
    let hidden = household.folder().join(format!(".{}.removed", person.name));
    if hidden.exists() {
        permit.remove_folder(&hidden)?;
    }
    disk::rename(&person.path, &hidden)?;
    household.note_left(&person.name)?;
    disk::sync_folder(&household.folder())?;
    permit.remove_folder(&hidden)?;
    Ok(count)
}

/// A node holds the lock of its home until it has written its last byte.
fn wait_until_closed(home: &Path) -> io::Result<()> {
    let lock = File::options().write(true).open(home.join("lock"))?;
    let deadline = Instant::now() + CLOSE_WAIT;

    while platform::lock::try_lock(&lock).is_err() {
        if Instant::now() > deadline {
            return Err(io::Error::other("another calotype has it open"));
        }
        std::thread::sleep(CLOSE_RETRY);
    }
    Ok(())
}

/// Moves the files of a folder into another, durably and without replacing any. Returns their number.
fn move_files(from: &Path, to: &Path) -> io::Result<u64> {
    let files = entries_of(from)?;
    if files.is_empty() {
        return Ok(0);
    }

    // A folder of its own, so that no file is replaced.
    let mut folder = to.to_owned();
    let mut number = 1;
    while folder.exists() {
        number += 1;
        folder =
            to.with_file_name(format!("{} {number}", to.file_name().unwrap_or_default().to_string_lossy()));
    }

    platform::private::folder().recursive(true).create(&folder)?;
    platform::private::file().create_new(true).open(folder.join(SetAsideFolder::MARK_OF_PERSON))?;
    for file in &files {
        disk::rename(file, folder.join(file.file_name().unwrap_or_default()))?;
    }
    folder.ancestors().take(3).try_for_each(disk::sync_folder)?;
    Ok(files.len() as u64)
}

/// What is in a folder, without hidden files. A folder that does not exist has nothing.
fn entries_of(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = match fs::read_dir(folder) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        entries => entries?,
    };

    let mut paths = Vec::new();
    for entry in entries {
        let entry = entry?;
        if !entry.file_name().as_encoded_bytes().starts_with(b".") {
            paths.push(entry.path());
        }
    }
    Ok(paths)
}
