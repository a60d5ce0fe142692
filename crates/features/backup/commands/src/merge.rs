//! `restore-backup` in a home that has the backup's account already: adds the albums, edits and files that the home lacks.
//!
//! `backup_files::Merge` has the steps, and `people::held::revoked_work` repeats the work of a backup's computer that has been revoked.
//!
//! Effects of `MergeBackup`: part of `restore-backup`.

use backup_files::{Merge, RestoreReport};
use messages::Progress;
use node::household::CoveredPerson;
use vault_sync::{Effort, search_for_own_albums};

use crate::restore::{RestoredBackup, damage_failure, damage_notes, has_lost_history};
use commands_core::common::covering;
use commands_core::common::held_work::HeldWork;
use commands_core::common::holders::device_name;
use commands_core::prelude::*;
use commands_core::settings::restoring;
use members_commands::people::held::revoked_work;

/// How long the vaults for all albums may take to say which albums the user has quit since the backup.
const SEARCH_WAIT: Duration = Duration::from_secs(30);

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MergeBackup {
    pub dir: PathBuf,
    /// The file with this computer's settings; it need not exist.
    pub settings: PathBuf,
}

/// What a merge has done, beyond the counts of its report.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Merged {
    /// How many edits were new here.
    edits: u64,
    /// The albums that the user has quit, or was removed from.
    albums_left_out: Vec<String>,
    /// The albums in which work of a revoked computer is still on hold.
    on_hold_in: Vec<String>,
    /// How many photos of such a computer were added again.
    added_again: u64,
    /// How many photos that it had removed were moved to the trash again.
    trashed_again: u64,
    /// The members whom that computer had removed or given a lower role, which was repeated.
    removed_again: Vec<String>,
    /// The photos that it had purged, and that their albums still show.
    not_purged: Vec<String>,
    /// How many files that belong to no album stay in the backup.
    other_files: u64,
    /// The computer that has made the backup, if it is another one and has not been revoked.
    not_revoked: Option<String>,
    /// What could not be merged, in words.
    problems: Vec<String>,
}

impl Command for MergeBackup {
    const NAME: &str = "merge-backup";
    const ACCESS: Access = Access::Local;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const IS_AWAITED_AFTER_STOP: bool = true;

    type Scope = OfHome;
    type Reply = RestoredBackup;

    async fn run(mut self, call: Call<'_>) -> Result<Self::Reply> {
        let _ = call.progress.try_send(Progress::new("reading the backup", 0, 0, "nothing"));
        let chosen = self.dir.clone();
        self.dir = blocking(move || backup_files::find_backup(&chosen)).await?;

        call.node.load_whole_home().await?;
        let mut merge = Box::pin(Merge::begin(call.node, self.dir.clone())).await?;
        search_for_own_albums(call.node, Effort::Now, SEARCH_WAIT).await;

        let mut merged = Merged { other_files: merge.other_files, ..Merged::default() };
        merge.report.albums = Box::pin(merged.add_albums(call.node, merge.albums.clone())).await?;
        let copy_error = Box::pin(merge.add_files(call.node, call.progress)).await?;
        merged.problems.extend(copy_error.map(|why| format!("a file {why}")));

        let device = merge.device;
        let read_access = move |node: &Snapshot| {
            let is_revoked = node.user().is_some_and(|me| node.is_device_revoked(&me, &device));
            let is_other_in_use = node.device() != Some(device) && !is_revoked;
            (node.recipients_by_backup(), is_other_in_use.then(|| device_name(node, &device)))
        };
        let (recipients, not_revoked) = call.node.read_snapshot(read_access).await?;
        merged.not_revoked = not_revoked;

        let (earlier, file) = (merge.settings, self.settings.clone());
        let protections = blocking(move || restoring::take_over_protections(&earlier, &file)).await;
        let mut restored = RestoredBackup { recipients, protections, ..merge.report.into() };

        for name in merge.people {
            if !restored.report.stopped {
                let outcome = Box::pin(self.merge_person(call.node, &name, call.progress)).await;
                add_person(&mut restored, &mut merged, name, outcome);
            }
        }

        let shortfall = merged.shortfall(&restored.report);
        restored.merged = Some(merged);
        match shortfall {
            Some(failure) => Err(failure.with_reply(restored)),
            None => Ok(restored),
        }
    }
}

impl MergeBackup {
    /// Has a person's node merge their part of the backup.
    async fn merge_person(
        &self,
        node: &Handle,
        name: &str,
        progress_sender: &ProgressSender,
    ) -> Result<RestoredBackup> {
        let people = covering::people_of(node).await?;
        let Some(person) = people.iter().find(|person| person.name == name) else {
            return Err(Failure::new(Code::NotFound, "has no home on this computer", ""));
        };

        let dir = store::backup::folder_of_person(&self.dir, name);
        let request = MergeBackup { dir, settings: self.settings.clone() };
        covering::ask(person, request, progress_sender).await
    }
}

/// Adds what has come of a person's part to the household's reply.
fn add_person(
    restored: &mut RestoredBackup,
    merged: &mut Merged,
    name: String,
    outcome: Result<RestoredBackup>,
) {
    let (part, error) = match outcome {
        Ok(part) => (Some(part), None),
        Err(failure) => (failure.reply::<RestoredBackup>(), Some(failure.message)),
    };
    let report = &mut restored.report;

    if let Some(part) = part {
        for (member, albums) in part.recipients.members {
            restored.recipients.members.entry(member).or_default().extend(albums);
        }

        let theirs = part.merged.unwrap_or_default();
        let of_person = |text: String| format!("{name}: {text}");
        merged.edits += theirs.edits;
        merged.added_again += theirs.added_again;
        merged.trashed_again += theirs.trashed_again;
        merged.other_files += theirs.other_files;
        merged.albums_left_out.extend(theirs.albums_left_out.into_iter().map(of_person));
        merged.on_hold_in.extend(theirs.on_hold_in.into_iter().map(of_person));
        merged.removed_again.extend(theirs.removed_again.into_iter().map(of_person));
        merged.not_purged.extend(theirs.not_purged.into_iter().map(of_person));

        report.files += part.report.files;
        report.stopped = part.report.stopped;
        report.lacking.extend(part.report.lacking.into_iter().map(|image| image.of_person(&name)));
    }
    report.household.push(CoveredPerson { name, error });
}

fn name_of(album: &Album) -> String {
    if album.has_genesis() { album.name().to_owned() } else { human::short_id(&album.id().hex()) }
}

impl Merged {
    /// Returns how many albums were merged. One that fails does not keep the others from it.
    async fn add_albums(&mut self, node: &Handle, albums: Vec<Album>) -> Result<u64> {
        let turn = node.successions().turn().await;
        let mut taken = Vec::new();
        let mut new_ids = Vec::new();

        for album in albums {
            let theirs = album.clone();
            let look = move |node: &Snapshot| {
                let is_here = node.engine.album(&theirs.id()).is_some_and(Album::has_genesis);
                (is_here, Merge::is_given_up(node, &theirs))
            };
            let (is_here, is_given_up) = node.read_snapshot(look).await?;

            if is_given_up {
                self.albums_left_out.push(name_of(&album));
            } else if !is_here && !album.has_genesis() {
                self.problems.push(format!("{}: the backup lacks the album's beginning", name_of(&album)));
            } else {
                new_ids.extend((!is_here).then_some(album.id()));
                match Box::pin(Merge::add_ops(node, album.clone())).await {
                    Ok(count) => {
                        self.edits += count;
                        taken.push(album);
                    }
                    Err(failure) => self.problems.push(format!("{}: {}", name_of(&album), failure.message)),
                }
            }
        }
        Box::pin(node::succession::sort_recovered(node, new_ids.clone(), turn)).await?;

        let choose_current = move |node: &mut Node| {
            if let Some(id) = new_ids.first().filter(|_| node.current_album.is_none()) {
                let id = node.followed(*id);
                node.set_current(Some(id));
            }
        };
        node.with(choose_current).await?;

        let count = taken.len() as u64;
        for album in taken {
            let name = name_of(&album);
            if let Err(failure) = Box::pin(self.add_held_work(node, album)).await {
                self.problems.push(format!("{name}: {}", failure.message));
            }
        }
        Ok(count)
    }

    /// Repeats what counts in the backup's album, and is on hold here. So a thief's later changes have no part in it.
    async fn add_held_work(&mut self, node: &Handle, theirs: Album) -> Result<()> {
        let (id, name) = (theirs.id(), name_of(&theirs));

        let choose = move |node: &Snapshot| {
            let ours = album_here(node, id)?;
            let is_in_use = node.engine.shelf(&id).is_none() && !ours.is_deleted();
            let counts_in_backup = |command: &crdt::HeldCommand| {
                ours.held_changes(command).iter().all(|change| theirs.is_valid(&change.op) == Some(true))
            };

            let mut commands = ours.held();
            commands.retain(|command| is_in_use && counts_in_backup(command));

            // A thief may have made the backup too, so nothing is named, and nobody is let in.
            let work = revoked_work::choose(node, ours, &commands, &BTreeSet::new());
            let still_shown = work.purged_files.iter().flat_map(|file| ours.images_of_blob(file));
            let still_shown: Vec<String> = still_shown.map(|view| view.name).collect();
            Ok::<_, Failure>((work, still_shown))
        };
        let (work, still_shown) = node.read_snapshot(choose).await??;
        self.not_purged.extend(still_shown);

        let repeated = revoked_work::repeat(node, id, work).await?;
        self.added_again += repeated.added;
        self.trashed_again += repeated.trashed;
        self.removed_again.extend(repeated.lowered.iter().map(|member| format!("{member} in {name}")));

        let is_any_left =
            move |node: &Snapshot| node.engine.album(&id).and_then(|ours| HeldWork::of(node, ours));
        self.on_hold_in.extend(node.read_snapshot(is_any_left).await?.map(|_| name));
        Ok(())
    }

    fn shortfall(&self, report: &RestoreReport) -> Option<Failure> {
        if !self.problems.is_empty() {
            let hint = "keep this backup, and run the command again when the cause is gone";
            return Some(Failure::new(
                Code::Partial,
                format!("not merged: {}", self.problems.join("; ")),
                hint,
            ));
        }

        if let Some(failure) = covering::shortfall(&report.household, "not all was merged for") {
            let hint = "once they have a home, run `calotype restore-backup DIR/household/NAME` in it";
            return Some(Failure { hint: hint.to_owned(), ..failure });
        }

        let hint = if has_lost_history(&report.damaged) {
            "edits and photos may be missing: keep this backup, and try an older one too"
        } else {
            "all else is merged"
        };
        damage_failure(report, hint)
    }

    pub(super) fn page(&self, report: &RestoreReport) -> Page {
        let files = human::files(report.files);
        if report.stopped {
            let notes = "run it again to finish\n".to_owned();
            return Page { out: format!("stopped after copying {files}\n"), notes, next: None };
        }

        let made = shorten(&terminal::time::date_and_time(&report.made), USER_NAME_COLUMNS);
        let albums = human::count(report.albums, "album", "albums");
        let edits = human::count(self.edits, "edit", "edits");
        let mut out =
            format!("merged the backup of {made} into this home: {albums}; new here: {edits}, {files}\n");
        out.extend(covering::covered_line(&report.household));

        let mut notes = self.revocation_notes() + &damage_notes(report);
        if !self.albums_left_out.is_empty() {
            let names = human::list_names(&self.albums_left_out, 10);
            notes += &format!("left out, because you have quit them or were removed: {names}\n");
        }
        if self.other_files > 0 {
            let files = human::files(self.other_files);
            notes +=
                &format!("keep this backup: it has {files} outside albums, set aside or sent by a phone\n");
        }
        notes += "vaults, published links, phones and most settings are not taken from the backup\n";
        if let Some(computer) = &self.not_revoked {
            let computer = shorten(computer, REASON_COLUMNS);
            notes += &format!(
                "{computer} made this backup; if that computer is lost, \0/revokeDevice ends its access\n"
            );
        }
        Page { out, notes, next: Some("\0/status".to_owned()) }
    }

    fn revocation_notes(&self) -> String {
        let mut notes = String::new();

        if self.added_again + self.trashed_again > 0 {
            let (added, trashed) = (human::files(self.added_again), self.trashed_again);
            notes += &format!(
                "the last edits of a revoked computer were repeated: {added} added, {trashed} moved to the trash\n"
            );
        }
        if !self.on_hold_in.is_empty() {
            let albums = human::list_names(&self.on_hold_in, 10);
            notes += &format!("edits of a revoked computer are on hold in {albums}; \0/held lists them\n");
        }
        if !self.removed_again.is_empty() {
            let members = human::list_names(&self.removed_again, 20);
            notes += &format!("removed or given a lower role again, as on that computer: {members}\n");
        }
        if !self.not_purged.is_empty() {
            let names = human::list_names(&self.not_purged, 20);
            notes += &format!("purged on that computer, but still shown: {names}; \0/purge deletes them\n");
        }
        notes
    }
}
