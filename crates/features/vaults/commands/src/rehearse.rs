//! `rehearse`: reads the vaults or a backup as a new computer would. `vault_sync` and `backup_files` do the reading.
//!
//! Effects of `rehearse`: none.

use std::ffi::OsString;

use messages::Progress;
use vault_sync::{Effort, update_account_files};

pub use crate::rehearsed::RehearsedCopy;
use crate::rehearsed::vault_groups;
use commands_core::common::covering;
use commands_core::prelude::*;

/// Most albums and faults that a line names.
const NAMED_MAX: usize = 5;

/// Test that your vaults or a backup can be restored
///
/// The command reads the history and all photos of all your albums, as a new computer would. It also works on a read-only
/// disk. A vault in use is updated and repaired meanwhile, as during any command; a backup or a copy is only read. If anything
/// is still damaged or missing, the exit code is 7. /sync then sends it to a vault again.
///
/// A vault is opened with this computer's key, and only what is also encrypted for your recovery words counts. The words
/// themselves are tested by /confirmWords.
///
/// While calotype is running, it rehearses each vault once a month, with a changing share of the photos. /status shows the
/// result.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype rehearse /media/usb/calotype
  /rehearse")]
pub struct Arguments {
    /// Folder of a vault or a backup; without it, all your vaults are read
    pub dir: Option<OsString>,
}

impl Typed for Arguments {
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;
    arguments_are!([One(Path)]);

    fn into_task(self, context: &Context<'_>) -> Result<DoorTask> {
        let dir = self.dir.map(|dir| paths::resolve_path(&dir, context)).transpose()?;
        Ok(DoorTask::Ask(Rehearse { dir }.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Rehearse {
    pub dir: Option<PathBuf>,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RehearsalReport {
    pub copies: Vec<RehearsedCopy>,
    /// The albums that are in none of these vaults.
    pub albums_without_vault: Vec<String>,
    /// The other people of the household, whose own homes rehearse their vaults.
    pub people_left_out: Vec<String>,
}

impl Command for Rehearse {
    const NAME: &str = "rehearse";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = RehearsalReport;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        if let Some(dir) = self.dir.clone() {
            let folder = dir.clone();
            if blocking(move || store::backup::is_backup(&folder)).await {
                return rehearse_backup(dir, call.progress.clone()).await;
            }
        }
        Box::pin(rehearse_vaults(call.node, self.dir, call.progress)).await
    }
}

async fn rehearse_backup(dir: PathBuf, progress_sender: ProgressSender) -> Result<RehearsalReport> {
    let mut copy = RehearsedCopy::new("backup", dir.display().to_string());
    let hint = format!("`calotype backup {} --verify` copies it again", quote_if_needed(&copy.name));

    let mut report_progress = move |done, total| {
        let _ = progress_sender.try_send(Progress::new("reading the backup", done, total, "files"));
        !progress_sender.is_closed()
    };
    let found = blocking(move || backup_files::rehearse(&dir, &mut report_progress)).await?;

    for (album, result) in found.albums {
        copy.add(&album, Some(result));
    }
    copy.made = Some(rfc3339(found.made));
    copy.bytes_read = found.bytes_read;
    if !found.damaged.is_empty() {
        copy.faults.push(format!("damaged or missing: {}", human::list_names(&found.damaged, NAMED_MAX)));
    }

    RehearsalReport { copies: vec![copy], ..RehearsalReport::default() }.into_reply(&hint, None)
}

async fn rehearse_vaults(
    node: &Handle,
    dir: Option<PathBuf>,
    progress_sender: &ProgressSender,
) -> Result<RehearsalReport> {
    node.load_whole_home().await?;
    vault_sync::refresh(node).await?;

    let read_albums = |node: &Snapshot| {
        let named = |album: &Album| (album.id(), album.name().to_owned());
        let names: BTreeMap<AlbumId, String> =
            node::albums::Inventory::of(node).albums().map(named).collect();
        (names, vault_groups(node))
    };
    let (mut albums_left, mut groups) = node.read_snapshot(read_albums).await?;

    if let Some(folder) = dir.clone().map(remote::Address::Folder) {
        for group in &mut groups {
            group.retain(|(_, vault)| folder.contains(&vault.place().address));
        }
        groups.retain(|group| !group.is_empty());
    }

    // Settings may have changed while no node ran, so the vaults get them as they get everything else.
    crate::account_files::read_settings(node).await;
    if !groups.is_empty() {
        update_account_files(node, Effort::IfDue, crate::waiting::ACCOUNT_FILE_WAIT).await;
    }

    let mut report = RehearsalReport::default();
    let mut first_failure = None;
    let mut hint = "\0/sync sends what this computer has, and \0/vaults --all-albums shows the rest; then type \0/rehearse again";
    for group in groups {
        let mut copy = RehearsedCopy::new("vault", group[0].1.name());
        group.iter().for_each(|(_, vault)| vault.forget_refusal());

        // One album's folder is not meant to have what belongs to the whole library.
        let library = group[0].1.library().filter(|library| {
            dir.clone().is_none_or(|dir| remote::Address::Folder(dir).contains(&library.place.address))
        });

        // A server that does not answer would make each further album in its library wait as long.
        let mut is_server_away = false;
        let mut judged_vaults = Vec::new();
        let mut lacking = Vec::new();
        for (album, vault) in group {
            albums_left.remove(&vault.album());
            if is_server_away {
                copy.add(&album, None);
                continue;
            }

            let result = vault.rehearse(progress_sender).await;
            let is_away = result.as_ref().is_err_and(|failure| failure.code == Code::Unreachable);
            is_server_away = is_away && vault.library().is_some() && !vault.place().is_folder();

            // If another album can be read there, the disk is not away.
            if result.is_err() && vault.place().is_folder() {
                lacking.push(format!("the album {album}, which could not be read"));
            }

            first_failure = first_failure.or(result.as_ref().err().cloned());
            judged_vaults.extend(result.is_ok().then_some(vault));
            copy.add(&album, result.ok());
        }

        if let Some((library, (last_vault, other_vaults))) = library.zip(judged_vaults.split_last()) {
            match Box::pin(library.rehearse_rest(node, std::slice::from_ref(&library.place))).await {
                Ok(rest) => lacking.extend(rest),
                Err(failure) => first_failure = first_failure.or(Some(failure)),
            }

            last_vault.note_library_lacks(lacking.clone()).await;
            for vault in other_vaults {
                vault.note_library_lacks(Vec::new()).await;
            }
            copy.add_lacking(lacking);
        }
        report.copies.push(copy);
    }

    // It may be a copy of a vault, or a disk that is mounted somewhere else than usual.
    if let Some(dir) = dir.clone().filter(|_| report.copies.is_empty()) {
        hint = "keep your other copies; this computer repairs only the vaults that it uses";
        let mut copy = RehearsedCopy::new("vault", dir.display().to_string());
        let names = albums_left.clone();
        let found = Box::pin(vault_sync::rehearse_in_folder(node, dir, &names, progress_sender)).await?;

        copy.add_lacking(found.lacking);
        for (album, result) in found.albums {
            albums_left.remove(&album);
            first_failure = first_failure.or(result.as_ref().err().cloned());
            copy.add(&names[&album], result.ok());
        }
        if albums_left.len() < names.len() {
            report.copies.push(copy);
        }
    }

    if report.copies.is_empty() {
        return Err(nothing_to_rehearse(dir));
    }

    report.albums_without_vault = albums_left.into_values().collect();
    report.albums_without_vault.sort();
    report.people_left_out = covering::people_of(node).await?.into_iter().map(|person| person.name).collect();
    report.into_reply(hint, first_failure)
}

fn nothing_to_rehearse(dir: Option<PathBuf>) -> Failure {
    let Some(dir) = dir else {
        return Failure::new(Code::NotFound, "no album has a vault", "\0/addVault PLACE --all-albums");
    };

    let message = format!("{} has no backup, and no vault of your albums", dir.display());
    Failure::new(Code::NotFound, message, "check the path, and that the disk is plugged in")
}

impl RehearsalReport {
    /// A fault matters more than the `failure` of a vault that could not be judged.
    fn into_reply(self, hint_for_faults: &str, failure: Option<Failure>) -> Result<RehearsalReport> {
        let faults: Vec<String> = self.copies.iter().flat_map(|copy| copy.faults.clone()).collect();

        let failure = if faults.is_empty() {
            failure
        } else {
            let mut message = faults[..faults.len().min(NAMED_MAX)].join("; ");
            if faults.len() > NAMED_MAX {
                message += &format!("; and {} more", faults.len() - NAMED_MAX);
            }
            Some(Failure::new(Code::Partial, message, hint_for_faults))
        };

        match failure {
            Some(failure) => Err(failure.with_reply(self)),
            None => Ok(self),
        }
    }
}

impl Show for RehearsalReport {
    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let mut page = Page::default();

        for copy in &self.copies {
            let made = copy.made.as_deref().map(terminal::time::date_and_time);
            let made =
                made.map(|made| format!(" of {}", shorten(&made, USER_NAME_COLUMNS))).unwrap_or_default();
            let is_unread = copy.albums == 0 && copy.albums_not_rehearsed > 0;
            let result = if is_unread { "not read".to_owned() } else { copy.what_was_read() };

            page.out += &format!("{}{made}: {result}\n", copy.title());
        }

        if !self.albums_without_vault.is_empty() {
            let albums = human::list_names(&self.albums_without_vault, NAMED_MAX);
            page.notes += &format!("not rehearsed, because no vault was found for them: {albums}\n");
        }
        if !self.people_left_out.is_empty() {
            let people = human::list_names(&self.people_left_out, NAMED_MAX);
            page.notes += &format!(
                "left out: the vaults of {people}; give this command in their homes too, with --home\n"
            );
        }
        if self.copies.iter().any(|copy| copy.made.is_none() && copy.albums > 0) {
            page.notes += "this used the key of this computer; \0/confirmWords tests your recovery words\n";
        }
        page
    }
}
