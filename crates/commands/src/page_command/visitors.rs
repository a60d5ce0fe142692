//! Takes the paths of this computer out of the answers to a phone that is paired for a limited time, or that is away from home.
//! A path tells the user's login name, and where the backups are. Such a browser gets only the last name of a folder.

use std::path::Path;

use node::vaults::VaultStatus;

use crate::common::absent_albums::AbsentAlbum;
use crate::common::further_copies::{FurtherPlace, FurtherReport};
use crate::common::safety::SafetyCaution;
use crate::prelude::*;
use crate::system::health::LibraryHealth;
use crate::vaults::continued::FormerVault;

/// The added keys that never have a path. A key that is neither here nor in [`PlaceKeys`] is withheld.
const HARMLESS_KEYS: &[&str] = &[
    "access", "added_again", "archived_from", "carried_by", "chosen_links", "comments_left",
    "counts_further_copies", "edit_of", "edited", "favourites", "gone_on", "hint", "inherited", "kept_edits",
    "later_work", "links_of_others", "nobody_found", "offline", "overruled", "public_links", "purged_edits",
    "same_file_as", "shows_the_same", "shut_out", "stars_left", "still_shown", "successions", "unchanged",
    "uncovered", "unlisted_files", "verdicts",
];

/// It replaces advice, which often has a command with a path.
const ADVICE: &str = "the details are shown on the computer itself";

/// The added keys that a visitor gets without their paths.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
struct PlaceKeys {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    cautions: Vec<SafetyCaution>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    missing_albums: Vec<AbsentAlbum>,
    #[serde(skip_serializing_if = "FurtherReport::is_empty")]
    further_copies: FurtherReport,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    former_vaults: Vec<FormerVault>,
}

impl ReplyKeys for PlaceKeys {}

pub(super) fn withhold_paths(answer: Result<Reply>, home: &Path) -> Result<Reply> {
    let mut failure = match answer {
        Ok(reply) => return reply_without_paths(reply),
        Err(failure) => failure,
    };

    if let Some(reply) = Reply::from_failure(&failure) {
        failure.reply = reply_without_paths(reply)?.for_failure();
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

fn reply_without_paths(reply: Reply) -> Result<Reply> {
    let mut places: PlaceKeys = reply.keys()?;
    places.remove_paths();

    let mut reply = reply.with_only_keys(HARMLESS_KEYS);
    let bare = match &mut reply {
        Reply::Extended(extended) => &mut *extended.reply,
        bare => bare,
    };
    match bare {
        Reply::Health(health) => remove_from_health(health),
        Reply::Vaults(list) => list.vaults.iter_mut().for_each(remove_from_vault),
        Reply::Storage(used) => used.set_aside.iter_mut().for_each(|folder| keep_last_name(&mut folder.path)),
        _ => {}
    }
    Ok(reply.with_keys(&places))
}

impl PlaceKeys {
    fn remove_paths(&mut self) {
        for caution in &mut self.cautions {
            caution.fix = ADVICE.to_owned();
        }
        for absent in &mut self.missing_albums {
            absent.fix = ADVICE.to_owned();
        }
        for vault in &mut self.former_vaults {
            keep_last_name(&mut vault.place);
        }

        self.further_copies.places.iter_mut().for_each(remove_from_place);
        for missing in &mut self.further_copies.missing {
            missing.place.iter_mut().for_each(remove_from_place);
            missing.fix = ADVICE.to_owned();
        }
    }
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
