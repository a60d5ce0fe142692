//! `restore-backup`: fills an empty home from a backup. No node may run in it meanwhile, so `peer/src/doors/restore_backup.rs`
//! calls this directly. A home that has an account gets the request of `merge.rs` instead.
//!
//! Effects of `restore-backup`: adds a place, adds a file, moves a file, ends a right.

use std::ffi::OsString;
use std::fs;
use std::path::Path;

use backup_files::{RestoreReport, SETTINGS_IN_HOME};
use node::access::shut_out::Recipients;
use platform::disk::{self, Readers, Synced};
use store::backup::{DATABASE, SPARE_DATABASE};

use crate::merge::{MergeBackup, Merged};
use commands_core::common::covering;
use commands_core::prelude::*;
use commands_core::settings::{Settings, restoring};

/// Restore a backup, or merge it into this home (data directory)
///
/// An empty home becomes the device that made the backup, so do not use the old home any more. It receives all later
/// changes from the other members.
///
/// A home of the same account stays the device that it is, and gets the albums, edits and photos that it lacks. After a
/// theft, first recover the account, then restore the backup, and then revoke the stolen computer.
///
/// Every file is checked. Damaged files are skipped and listed in the output, and the exit code is then 7. If the command
/// is interrupted, run it again.
#[derive(Debug, Args)]
#[command(after_help = "Example:
  calotype restore-backup /media/usb/calotype
  calotype --home ~/attic restore-backup /media/usb/attic")]
pub struct RestoreBackup {
    /// Folder of the backup, or the drive that has it
    pub dir: OsString,
}

impl RestoreBackup {
    arguments_are!(pub [One(Path)]);

    /// The task that merges the backup into the home. `None` if the home has no account, and is to be filled. Blocks.
    pub fn merge_task(dir: &Path, settings: &Settings) -> Option<DoorTask> {
        let request = MergeBackup { dir: dir.to_owned(), settings: settings.file.clone() };

        backup_files::is_merge_due(&settings.home.value).then(|| DoorTask::Ask(request.into()))
    }

    /// `progress` is told the bytes that are done and those in all, and returns false to stop.
    pub fn restore(
        dir: &Path,
        settings: &Settings,
        progress: &mut dyn FnMut(u64, u64) -> bool,
    ) -> Result<RestoreReport> {
        let home = &settings.home.value;
        let mut report = backup_files::restore(dir, home, &settings.central_dir.value, progress)?;
        let restored = home.join(SETTINGS_IN_HOME);
        if !report.stopped && restored.exists() {
            let text = fs::read_to_string(&restored).unwrap_or_default();
            if restoring::for_any_computer(&text).is_some_and(|rest| put_in_place(&rest, &settings.file)) {
                report.settings = Some(settings.file.display().to_string());
            }

            // The whole file stays in the home if some of it is not in force.
            if fs::read_to_string(&settings.file).is_ok_and(|present| present == text) {
                let _ = platform::scratch::remove_file(&restored);
                report.settings = Some(settings.file.display().to_string());
            } else {
                report.unused_settings = Some(restored.display().to_string());
            }
        }
        Ok(report)
    }

    /// Takes over the backup's protections of privacy, and makes the reply. That also names who will get the new photos. Blocks.
    pub fn finish(report: RestoreReport, settings: &Settings) -> RestoredBackup {
        let home = Path::new(&report.home);
        let recipients =
            if report.stopped { Recipients::default() } else { backup_files::recipients_of(home) };

        let mut restored = RestoredBackup { recipients, ..report.into() };
        if let Some(unused) = &restored.report.unused_settings {
            let earlier = fs::read_to_string(unused).unwrap_or_default();
            restored.protections = restoring::take_over_protections(&earlier, &settings.file);

            let present = fs::read_to_string(&settings.file).unwrap_or_default();
            restored.settings_left_out = restoring::keys_missing_in(&earlier, &present);
        }
        restored
    }
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct RestoredBackup {
    #[serde(flatten)]
    pub report: RestoreReport,
    /// The members and computers that the backup names.
    #[serde(default, skip_serializing_if = "Recipients::is_empty")]
    pub recipients: Recipients,
    /// The keys of the backup's settings that this computer's file does not have.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub settings_left_out: Vec<String>,
    #[serde(flatten)]
    pub protections: restoring::Protections,
    /// Present if the backup was merged into a home that had its account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub merged: Option<Merged>,
}

impl From<RestoreReport> for RestoredBackup {
    fn from(report: RestoreReport) -> Self {
        RestoredBackup { report, ..RestoredBackup::default() }
    }
}

/// `new photos go to bob (trip and family), and to your computer laptop`
pub fn recipients_text(recipients: &Recipients) -> String {
    /// How many members, and how many albums of each, are named. `--json` has all.
    const MEMBERS_NAMED: usize = 20;
    const ALBUMS_NAMED: usize = 3;

    let describe = |(name, albums): (&String, &BTreeSet<String>)| {
        let albums = Vec::from_iter(albums.iter().cloned());
        format!("{} ({})", shorten(name, USER_NAME_COLUMNS), human::list_names(&albums, ALBUMS_NAMED))
    };
    let mut parts: Vec<String> = recipients.members.iter().take(MEMBERS_NAMED).map(describe).collect();
    if recipients.members.len() > MEMBERS_NAMED {
        parts.push(format!("{} more members", recipients.members.len() - MEMBERS_NAMED));
    }

    let computers = recipients.computers.iter();
    parts.extend(computers.map(|name| format!("your computer {}", shorten(name, DEVICE_NAME_COLUMNS))));
    format!("new photos go to {}", parts.join(", "))
}

/// Returns whether it has written the settings. All homes of this user read the file, so an existing one stays.
fn put_in_place(text: &str, file: &Path) -> bool {
    let write = || {
        file.parent().map_or(Ok(()), fs::create_dir_all)?;

        // The settings may have the secret address of a service for notifications.
        disk::write_whole(file, text.as_bytes(), Readers::Owner, Synced::Content)
    };
    file.symlink_metadata().is_err() && write().is_ok()
}

const DAMAGED_LIST_HINT: &str =
    "keep this backup: published links are not restored, and files that were in no album may be missing";

/// Whether the list of the files outside albums is among the damaged files of a backup.
fn has_damaged_list(damaged: &[String]) -> bool {
    damaged.iter().any(|name| name.ends_with("files.json"))
}

/// Whether both copies of a home's database are among them. In a household, the person's name stands before each.
pub(super) fn has_lost_history(damaged: &[String]) -> bool {
    let mut owners = damaged.iter().filter_map(|name| name.strip_suffix(DATABASE));
    owners.any(|owner| damaged.contains(&format!("{owner}{SPARE_DATABASE}")))
}

/// The lines that name damaged files, and the originals that have not come.
pub(super) fn damage_notes(report: &RestoreReport) -> String {
    let mut notes = String::new();

    if !report.damaged.is_empty() {
        notes += &format!("damaged in the backup: {}\n", human::list_names(&report.damaged, 10));
    }
    let is_database = |name: &String| name.ends_with(DATABASE) || name.ends_with(SPARE_DATABASE);
    if report.damaged.iter().any(is_database) && !has_lost_history(&report.damaged) {
        notes += "the backup has its database twice, and the other copy is sound\n";
    }

    if !report.lacking.is_empty() {
        let count = human::count(report.lacking.len() as u64, "original is", "originals are");
        notes += &crate::lacking_lines(&report.lacking);
        notes += &format!("{count} not restored; \0/holders tells whether other computers have a copy\n");
    }
    notes
}

/// The failure if files of the backup are damaged.
pub(super) fn damage_failure(report: &RestoreReport, hint: &str) -> Option<Failure> {
    if report.stopped || report.damaged.is_empty() {
        return None;
    }

    let damaged =
        human::count(report.damaged.len() as u64, "file of the backup is", "files of the backup are");
    Some(Failure::new(Code::Partial, format!("{damaged} damaged"), hint))
}

/// The page about an empty home that was filled.
fn filling_page(report: &RestoreReport) -> Page {
    let path = |path: &str| shorten(path, REASON_COLUMNS);
    let (home, files) = (path(&report.home), human::count(report.files, "file", "files"));
    if report.stopped {
        let notes = "run it again to finish; calotype does not start there until then\n".into();
        return Page { out: format!("stopped with {files} in {home}\n"), notes, next: None };
    }
    let whose =
        report.user.as_ref().map_or("the".into(), |user| format!("{}'s", shorten(user, USER_NAME_COLUMNS)));
    let made = shorten(&terminal::time::date_and_time(&report.made), USER_NAME_COLUMNS);
    let albums = human::count(report.albums, "album", "albums");
    let mut out = format!("restored {whose} backup of {made} into {home}: {albums}, {files}\n");
    for (what, place) in
        [("the built-in central server", &report.central), ("the settings", &report.settings)]
    {
        out.extend(place.as_ref().map(|place| format!("also {what}: {}\n", path(place))));
    }
    let mut notes = String::new();
    if let Some(line) = covering::covered_line(&report.household) {
        out += &line;
        notes += "each of their phones needs a new code: calotype household code NAME\n";
    }
    if report.user.is_some() {
        if !has_damaged_list(&report.damaged) {
            notes += "published links in the backup go on; ";
        }
        notes += "phones, browsers, TVs and guest links have to be connected again\n";
    }
    if let Some(folder) = &report.other_central {
        notes += &format!(
            "the built-in central server was not restored, as {} holds another one that is in use\n",
            path(folder)
        );
    }
    if let Some(file) = &report.unused_settings {
        let state = if report.settings.is_some() {
            "not all settings fit this computer"
        } else {
            "this computer's other settings stay"
        };
        notes += &format!("{state}; take what you need from {}\n", path(file));
    }
    notes += &damage_notes(report);
    if let Some(user) = &report.user {
        notes += "this is the same device as the old home: do not run both\n";
        notes += &format!(
            "if the old computer was stolen, it gets your new photos, and this home cannot revoke it; use a new home \
                 instead: `calotype --home NEW recover {}`, then `calotype --home NEW restore-backup DIR`, then \
                 `calotype --home NEW revoke-device COMPUTER`\n",
            quote_if_needed(user)
        );
    }
    Page { out, notes, next: Some("calotype".into()) }
}

impl Show for RestoredBackup {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(GivenKeys::of_reply(
            "home user made albums files damaged lacking central other_central settings unused_settings \
         stopped household",
        ))
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let RestoredBackup { report, recipients, settings_left_out, protections, merged } = self;
        let mut page = match merged {
            Some(merged) => merged.page(report),
            None => filling_page(report),
        };

        if !settings_left_out.is_empty() {
            page.notes +=
                &format!("settings that are not restored: {}\n", human::list_names(settings_left_out, 30));
        }
        if !protections.protections_added.is_empty() {
            page.notes += &format!(
                "set as in the backup, to protect your privacy: {}; a calotype that runs needs a restart for those about the network\n",
                human::list_names(&protections.protections_added, 30)
            );
        }
        for setting in &protections.protections_off {
            let setting = clean(setting);
            page.notes += &format!(
                "warning: a setting that protected your privacy is off; \0/config set {setting} turns it on\n"
            );
        }

        if !recipients.is_empty() {
            page.notes += &format!(
                "as on the day of the backup, {}; if you have removed or revoked one of them since, do that again before you add photos\n",
                recipients_text(recipients)
            );
        }
        page
    }

    fn shortfall(&self) -> Option<Failure> {
        let report = &self.report;
        if let Some(failure) = covering::shortfall(&report.household, "the backup has no whole home of") {
            let hint = if has_damaged_list(&report.damaged) {
                DAMAGED_LIST_HINT
            } else {
                "all else is restored; their recovery words bring back what a vault or other members have"
            };
            return Some(Failure { hint: hint.to_owned(), ..failure });
        }

        let hint = match report.user {
            Some(_) if has_damaged_list(&report.damaged) => DAMAGED_LIST_HINT,
            Some(_) if has_lost_history(&report.damaged) => {
                "edits and photos may be missing from the albums: keep this backup, and run `calotype fsck`"
            }
            Some(_) => "all else is restored; start calotype: it fetches what is missing from other members",
            None if report.albums == 0 => {
                "neither albums nor keys are restored: try another backup, or `calotype recover NAME` with your 24 words"
            }
            None => "the albums are restored, but not the keys: `calotype recover NAME` with your 24 words",
        };
        damage_failure(report, hint)
    }
}
