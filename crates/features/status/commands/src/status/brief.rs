//! The page of `status` on a terminal, without `-v`. It leaves out what is as it should be, so that a problem stands out.
//!
//! Only what is named here is left out. A new row of the whole page therefore shows in this one too.

use node::custody::further::CopyKind;
use node::health::jobs::{JobKind, JobState};
use vault_sync::{VaultState, VaultStatus};

use super::NodeState;
use crate::health::safety::ADD_VAULT;
use crate::health::{JobStatus, Safety, jobs};
use commands_core::common::persons_report::PersonsReport;
use commands_core::prelude::*;

/// Most people of a household that a line names.
const PEOPLE_NAMED: usize = 6;
/// Whoever has fewer photos is still trying the program.
const PHOTOS_WORTH_A_VAULT: u64 = 20;

pub(super) fn page(mut state: NodeState, paint: Paint) -> Page {
    let is_all_safe = state.safety.risks.is_empty();

    let household_row = take_well_people(&mut state.health.household);
    state.vaults.retain(is_worth_a_row);

    // Of each kind, the best place stays. The line of the photos says enough about the vaults of other computers.
    let mut kinds = BTreeSet::from([CopyKind::Vault]);
    state.health.further_copies.places.retain(|place| kinds.insert(place.kind));

    let has_nothing_to_send =
        state.to_send.is_some_and(|unsent| unsent.bytes == 0) || state.is_unsent_declined;
    let is_detail = |label: &str| match label {
        "peers" | "on disk" | "address" | "replication" | "process" | "access" => true,
        "home" => state.user.is_some(),
        "central" => state.central != "down",
        "to download" => state.pending_images == 0 && state.pending_bytes == 0,
        "to send" => is_all_safe && has_nothing_to_send,
        "versions" => state.versions.not_as_stated == 0,
        _ => false,
    };

    let mut rows = state.rows();
    rows.retain(|(label, _)| !is_detail(label));
    drop_early_advice(&mut rows, &state.safety);
    if state.user.is_some()
        && let Some((_, user)) = rows.iter_mut().find(|(label, _)| *label == "user")
    {
        user.push_str(&format!(", {} linked", human::count(state.peers, "peer", "peers")));
    }
    calm_absent_storage(&mut rows, &state.jobs);
    rows.extend(household_row);
    rows.push(("more", "\0/status -v".to_owned()));

    state.page_of(rows, paint)
}

/// Leaves out the advice to set up a first vault, while the whole library is small. The row that says where the photos are stays.
fn drop_early_advice(rows: &mut Vec<(&'static str, String)>, safety: &Safety) {
    if safety.photos < PHOTOS_WORTH_A_VAULT {
        rows.retain(|(label, text)| *label != "to fix" || text != ADD_VAULT);
    }
}

/// Takes out the people with whom nothing is wrong, and returns one row for all of them.
fn take_well_people(household: &mut Vec<PersonsReport>) -> Option<(&'static str, String)> {
    let well = household.extract_if(.., |person| person.is_well());
    let names: Vec<String> = well.map(|person| person.name).collect();
    if names.is_empty() {
        return None;
    }

    Some(("household", format!("the photos of {} are safe", human::list_names(&names, PEOPLE_NAMED))))
}

fn is_out_of_reach(error: Option<&Failure>) -> bool {
    error.is_some_and(|error| error.code == Code::Unreachable)
}

/// A vault that is out of reach and lacks something has the row of its job.
fn is_worth_a_row(vault: &VaultStatus) -> bool {
    vault.state != VaultState::Ok && !is_out_of_reach(vault.error.as_ref())
}

fn is_only_absent(job: &JobStatus) -> bool {
    matches!(job.kind, JobKind::Vault | JobKind::Export)
        && job.state == JobState::Working
        && is_out_of_reach(job.error.as_ref())
}

/// Shortens the row of each job that only waits for its storage. The whole row has dates and an error, and would alarm people.
fn calm_absent_storage(rows: &mut [(&'static str, String)], all_jobs: &[JobStatus]) {
    for group in jobs::group(all_jobs).iter().filter(|group| is_only_absent(group.first)) {
        let whole_text = group.line();

        if let Some((_, text)) = rows.iter_mut().find(|(_, text)| *text == whole_text) {
            *text = format!("the {} catches up when it can be reached", group.title());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_library_keeps_its_warning_and_loses_only_the_advice_of_a_vault() {
        let labels_left = |photos: u64, fix: &str| {
            let mut rows = vec![("photos", "exist only here".to_owned()), ("to fix", fix.to_owned())];
            drop_early_advice(&mut rows, &Safety { photos, ..Safety::default() });
            rows.into_iter().map(|(label, _)| label).collect::<Vec<_>>()
        };

        assert_eq!(labels_left(19, ADD_VAULT), ["photos"]);
        assert_eq!(labels_left(20, ADD_VAULT), ["photos", "to fix"]);
        assert_eq!(labels_left(1, "\0/sync"), ["photos", "to fix"]);
    }
}
