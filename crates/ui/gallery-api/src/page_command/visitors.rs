//! Takes the paths of this computer out of the answers to a phone that is paired for a limited time, or that is away from home.
//! A path tells the user's login name, and where the backups are. Such a browser gets only the last name of a folder.

use std::path::Path;

use vault_sync::VaultStatus;

use commands_core::command::ReplyType;
use commands_core::common::further_copies::FurtherPlace;
use commands_core::prelude::*;
use history_commands::purge::purges::PurgeList;
use status_commands::health::LibraryHealth;
use storage_commands::storage::StorageUse;
use vaults_commands::list_vaults::VaultList;

/// It replaces advice, which often has a command with a path.
const ADVICE: &str = "the details are shown on the computer itself";

pub(super) fn withhold_paths(answer: Result<Reply>, home: &Path) -> Result<Reply> {
    let mut failure = match answer {
        Ok(reply) => return Ok(reply_without_paths(reply)),
        Err(failure) => failure,
    };

    if let Some(reply) = failure.any_reply().cloned() {
        failure = reply_without_paths(reply).attached_to(failure);
    }

    if let Some(Reason::MissingFolder { .. }) = failure.reason.as_deref() {
        failure.reason = None;
    }

    // An error of the disk names the file that it is about.
    let home = home.display().to_string();
    if Path::new(&home).is_absolute() {
        failure.message = failure.message.replace(&home, "…");
        failure.hint = failure.hint.replace(&home, "…");
    }
    Err(failure)
}

/// The replies that have a path in one of the keys that a visitor gets.
fn reply_without_paths(mut reply: Reply) -> Reply {
    edit(&mut reply, remove_from_health);
    edit(&mut reply, |list: &mut VaultList| list.vaults.iter_mut().for_each(remove_from_vault));
    edit(&mut reply, |used: &mut StorageUse| {
        used.set_aside.iter_mut().for_each(|folder| keep_last_name(&mut folder.path));
    });
    edit(&mut reply, |list: &mut PurgeList| {
        list.former_vaults.iter_mut().for_each(|vault| keep_last_name(&mut vault.place));
    });
    reply
}

/// Changes the reply's struct, if it is of this type.
fn edit<T: ReplyType + Show + Clone>(reply: &mut Reply, change: impl FnOnce(&mut T)) {
    let Some(mut content) = reply.get::<T>().cloned() else { return };
    change(&mut content);

    let warnings = reply.warnings.clone();
    *reply = Reply::new(content);
    reply.warnings = warnings;
}

fn remove_from_place(place: &mut FurtherPlace) {
    keep_last_name(&mut place.name);
    place.disk = None;
}

fn remove_from_health(health: &mut LibraryHealth) {
    for risk in &mut health.safety.risks {
        risk.fix = ADVICE.to_owned();
    }

    for job in &mut health.jobs {
        keep_last_name(&mut job.name);
        job.error.iter_mut().for_each(remove_from_error);
        job.fix = job.fix.as_ref().map(|_| ADVICE.to_owned());
    }

    let details = &mut health.details;
    for caution in &mut details.cautions {
        caution.fix = ADVICE.to_owned();
    }
    for absent in &mut details.missing_albums {
        absent.fix = ADVICE.to_owned();
    }

    details.further_copies.places.iter_mut().for_each(remove_from_place);
    for missing in &mut details.further_copies.missing {
        missing.place.iter_mut().for_each(remove_from_place);
        missing.fix = ADVICE.to_owned();
    }
}

fn remove_from_vault(vault: &mut VaultStatus) {
    vault.place.iter_mut().chain(&mut vault.library).for_each(keep_last_name);
    vault.error.iter_mut().for_each(remove_from_error);
}

/// The error of a job or a vault may name any folder.
fn remove_from_error(error: &mut Failure) {
    *error = Failure::new(error.code, "the last try has failed", ADVICE);
}

/// `photos` for `/home/alice/photos`. The address of a server stays as it is.
fn keep_last_name(place: &mut String) {
    let path = Path::new(place.as_str());

    if path.is_absolute() {
        *place = path.file_name().unwrap_or_default().to_string_lossy().into_owned();
    }
}
