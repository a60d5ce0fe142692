//! `calotype fsck`: checks the home (the folder with the user's account and albums) for damaged files, and repairs what it can.
//! If a node runs in the home, it does the work; else `node::integrity::fsck` does. This file shows the progress, and turns damage into a
//! failure. The homes of a household are checked one after the other.

use std::path::PathBuf;
use std::time::Duration;

use tokio_util::sync::CancellationToken;

use super::perform::ask_with_progress;
use super::{Invocation, block_on, exit_code_of_output, run_blocking};
use cli::PersonsReport;
use cli::api::{Code, Failure, Progress, Reply, Result};
use cli::control::Control;
use cli::fsck::{CheckHome, CheckedHome};
use cli::ui::{Meter, Ui};
use node::integrity::missing;

/// How long to wait for another process that is just leaving the home.
const LOCK_WAIT: Duration = Duration::from_secs(5);

pub(crate) fn run(invocation: &Invocation) -> Result<u8> {
    let (ui, home) = (invocation.ui(), invocation.settings.home.value.clone());
    block_on(async move {
        let (home_checked, mut failure) = check_home(home.clone(), &ui).await?;

        let mut household = Vec::new();
        for person in cli::fsck::homes_checked_with(&home)? {
            let mut entry = PersonsReport::about(&person);
            let found = match check_home(person.path, &ui).await {
                Ok((checked, damage)) => {
                    entry.missing_originals = checked.missing_originals;
                    entry.rescue = checked.rescue;
                    entry.checked = Some(checked.report);
                    damage
                }
                Err(error) => {
                    entry.error = Some(error.message);
                    Some(Failure::new(
                        Code::Partial,
                        "this home was not checked",
                        "`calotype household` shows more",
                    ))
                }
            };

            // Damage decides the exit code, whichever home has it.
            if let Some(found) = found
                && failure.as_ref().is_none_or(|earlier| earlier.code == Code::Partial)
            {
                failure = Some(Failure { message: format!("{}: {}", entry.name, found.message), ..found });
            }
            household.push(entry);
        }

        let reply = Reply::new(CheckedHome { household, ..home_checked });
        match failure {
            None => Ok(exit_code_of_output(ui.print_reply(&reply))),
            Some(failure) => Err(reply.attached_to(failure)),
        }
    })
}

/// Returns what was checked in one home, what it lacks, and the failure that tells of its damage.
async fn check_home(home: PathBuf, ui: &Ui) -> Result<(CheckedHome, Option<Failure>)> {
    let control = Control::for_home(&home);
    cli::host::wait_while_suspended(&control, ui).await?;

    let meter_ui = ui.clone();
    let check_here = move || -> Result<_> {
        let mut meter = Meter::new(&meter_ui);
        let (report, rescue) = node::integrity::fsck::check_and_rescue(
            &home,
            &cli::node_features(),
            LOCK_WAIT,
            &mut |so_far| {
                meter.update(&Progress::new("checking", so_far.checked, so_far.total, "files"));
                // The check goes on.
                true
            },
        )?;
        let missing_originals = missing::in_resting_home(&home, &cli::node_features(), LOCK_WAIT)?;
        Ok(CheckedHome { report, missing_originals, rescue, household: Vec::new() })
    };

    let answer = ask_with_progress(CheckHome {}.into(), &control, ui, &CancellationToken::new()).await;
    let (checked, healing_hint) = match answer {
        Ok(reply) => (
            reply.take()?,
            "calotype fetches it again from other members or a vault; \
             or run `calotype backup` with the folder of your last backup, which copies it back. \
             `calotype status` says which backup or export has it",
        ),
        // No node runs, or it has ended meanwhile.
        Err(failure) if matches!(failure.code, Code::Unreachable | Code::Denied) => (
            run_blocking(check_here).await??,
            "start calotype: it fetches what is missing from other members or a vault; \
             or run `calotype backup` with the folder of your last backup, which copies it back. \
             `calotype status` says which backup or export has it",
        ),
        Err(failure) => return Err(failure),
    };

    let damage = damage_in(&checked, healing_hint);
    Ok((checked, damage))
}

/// `healing_hint` says how what was set aside comes back.
fn damage_in(checked: &CheckedHome, healing_hint: &str) -> Option<Failure> {
    let report = &checked.report;
    let has_bad_rows = report.bad_ops > 0 || !report.bad_settings.is_empty() || !report.problems.is_empty();
    let (message, hint) = if has_bad_rows && !report.rebuilt {
        (
            "the database is damaged",
            "end the calotype that runs here, and run fsck again: then it can repair it",
        )
    } else if checked.rescue.has_losses() && checked.rescue.unlisted_files > 0 {
        (
            "the database may have lost edits",
            "end the calotype that runs here, and run fsck again: then it can set the files aside",
        )
    } else if checked.rescue.has_losses() {
        (
            "albums lack edits or photos that could not be repaired",
            "they come back from other members or a vault, or when you run `calotype backup` with the folder of your last backup; \
             otherwise `calotype storage` tells how to add the photos again",
        )
    } else if report.rebuilt || !report.bad_images.is_empty() {
        ("this home had damage; what was damaged is in bad/", healing_hint)
    } else if checked.missing_originals.iter().any(|original| original.vanished && !original.in_trash) {
        ("originals that this computer is to keep are gone from its disk", healing_hint)
    } else if checked.missing_originals.iter().any(|original| original.vanished) {
        (
            "originals of the trash are gone from this disk",
            "`calotype restore` has such a photo fetched again from other members or a vault; `calotype purge` gives it up",
        )
    } else if !report.unreadable.is_empty() {
        ("some files cannot be read", "check the disk, then try again")
    } else {
        return None;
    };
    Some(Failure::new(Code::Damaged, message, hint))
}
