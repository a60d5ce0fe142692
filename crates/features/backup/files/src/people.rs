//! The people of a household in a backup. Each of their homes is a *part* of the first home's backup, with a state of its own.
//!
//! The first home's state lists who lived there at that time. The part of somebody who has moved out stays in the folder, since a
//! backup deletes nothing, but is not restored with the others.

use std::fs;
use std::path::Path;

use messages::{Code, Failure};
use store::Home;
use store::backup::{Backup, BackupError, FileState, NewBackup, OnProgress, folder_of_person, is_backup};

use crate::explain;
use crate::restore::{RestoreReport, finish, is_restored, restore_part};
use node::albums::Inventory;
use node::household::{CoveredPerson, Household};

/// The file in the first home's state with one name a line.
pub(super) const LIST: &str = "household.txt";

/// If `dir` is the place of this person's home in a household's backup, returns the top of that backup and their name.
pub(super) fn as_part<'a>(home: &Home, dir: &'a Path) -> Option<(&'a Path, String)> {
    let name = Household::person_of(home.path())?;
    let top = dir.parent()?.parent()?;

    let is_part = dir == folder_of_person(top, &name) && is_backup(top);
    is_part.then_some((top, name))
}

/// Adds the list of people to the first home's state, if it has any.
pub(super) fn add_list(backup: &mut NewBackup, home: &Home) -> Result<(), BackupError> {
    // Of those whose homes have vanished, a restore brings what an earlier backup has, or names them.
    let people = Inventory::people(home.path())
        .map_err(|source| BackupError::Io { path: Household::of(home.path()).folder(), source })?;
    if people.is_empty() {
        return Ok(());
    }

    let lines: String = people.into_iter().map(|person| person.name + "\n").collect();
    backup.add_text(LIST, &lines)
}

/// The people who lived in the household when the backup was made. If their list is damaged, all who have a part.
pub(super) fn listed_names(backup: &Backup, damaged: &mut Vec<String>) -> Vec<String> {
    let list = match backup.check_file(LIST) {
        FileState::Absent => Some(Vec::new()),
        FileState::Good => fs::read(backup.state_folder().join(LIST)).ok(),
        FileState::Damaged => None,
    };
    if list.is_none() {
        damaged.push(LIST.to_owned());
    }

    let text = list.and_then(|bytes| String::from_utf8(bytes).ok());
    let mut names = text.map_or_else(|| backup.people(), |text| text.lines().map(str::to_owned).collect());
    // Each name becomes a folder, and must not lead out of the household's.
    names.retain(|name| !name.starts_with('.') && Path::new(name).file_name() == Some(name.as_ref()));
    names
}

/// Restores the people's homes into the first one, and adds what has come of that to its report.
pub(super) fn restore_all(
    backup: &Backup,
    dir: &Path,
    home: &Home,
    report: &mut RestoreReport,
    progress: OnProgress<'_>,
) -> Result<(), Failure> {
    let household = Household::of(home.path());

    // All stay marked until the last is done. So a run that follows a stop looks at each again, and names all damage.
    let mut filled_homes = Vec::new();
    for name in listed_names(backup, &mut report.damaged) {
        let folder_error = |source| explain(BackupError::Io { path: household.folder(), source });
        household.create_folder().map_err(folder_error)?;

        // An earlier run may have been cut short while it took the marks away.
        let persons_home = household.folder().join(&name);
        if is_restored(&persons_home) {
            report.household.push(CoveredPerson { name, error: None });
            continue;
        }

        let part_dir = folder_of_person(dir, &name);
        let restore = Backup::open(&part_dir).map_err(explain).and_then(|part| {
            let is_outdated = part.seconds() < backup.seconds();
            Ok((restore_part(&part, &part_dir, &persons_home, progress)?, is_outdated))
        });

        match restore {
            Ok(((filled_home, part), is_outdated)) => {
                filled_homes.push(filled_home);
                add_to_report(report, name, part, is_outdated);
            }
            // These end with the next run. If the disk was pulled out, the part only seems gone.
            Err(failure) if matches!(failure.code, Code::Busy | Code::DiskFull) || !is_backup(dir) => {
                return Err(failure);
            }
            Err(failure) => report.household.push(CoveredPerson { name, error: Some(failure.message) }),
        }
        if report.stopped {
            return Ok(());
        }
    }
    filled_homes.iter().try_for_each(finish)
}

/// A part `is_outdated` if the first home's last backup has failed for it.
fn add_to_report(report: &mut RestoreReport, name: String, part: RestoreReport, is_outdated: bool) {
    report.stopped = part.stopped;
    report.damaged.extend(part.damaged.iter().map(|file| format!("{name}: {file}")));
    report.lacking.extend(part.lacking.into_iter().map(|image| image.of_person(&name)));
    if part.stopped {
        return;
    }

    let error = if part.user.is_none() {
        Some("the albums are restored, but the keys are damaged".to_owned())
    } else if is_outdated {
        Some(format!(
            "restored as of {}, as later backups lack it",
            terminal::time::date_and_time(&part.made)
        ))
    } else {
        None
    };
    report.household.push(CoveredPerson { name, error });
}
