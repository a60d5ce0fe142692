//! Sample replies about the safety of the photos and the health of background jobs.

use node::health::jobs::{DAY_MS, Job, JobHealth, JobKind};

use super::HOSTILE_TEXT;
use super::types::*;
use commands_core::common::persons_report::PersonsReport;
use commands_core::common::safety::{SafetyCaution, SafetyCautionKind};

/// 2026-11-21 08:30 UTC.
const NOW: u64 = 1_795_249_800_000;

fn job(kind: JobKind, name: &str, album: Option<&str>, health: JobHealth) -> JobStatus {
    JobStatus::new(Job::new(kind, name), health, album.map(str::to_owned), NOW)
}

/// One place that refuses the vaults of two albums, a loss, and a link that is on its way.
pub(super) fn jobs() -> Vec<JobStatus> {
    let refused = JobHealth {
        last_success: Some(NOW - 3 * DAY_MS),
        lacking: 6,
        lacking_since: Some(NOW - DAY_MS),
        failing_since: Some(NOW - 2 * DAY_MS),
        ..JobHealth::failed(Failure::new(Code::Denied, "the bucket refuses the key", "check the key"))
    };
    let loss = JobHealth { lost: 1, lost_names: vec!["lake.jpg".into()], ..JobHealth::default() };
    let sending = JobHealth { lacking: 2, lacking_since: Some(NOW), ..JobHealth::default() };
    vec![
        job(JobKind::Vault, "attic", Some("trip"), refused.clone()),
        job(JobKind::Vault, "attic", Some("camera"), refused),
        job(JobKind::Vault, "stick", Some(HOSTILE_TEXT), loss),
        job(JobKind::Link, "3f2a9c1b", None, sending),
    ]
}

pub(super) fn at_risk() -> Safety {
    let only_here = Risk {
        kind: RiskKind::OnlyHere,
        photos: 312,
        albums: vec!["camera".into()],
        in_several_homes: 0,
        in_vault_on_own_disk: 0,
        fix: "\0/addVault PLACE --all-albums".into(),
    };
    Safety { photos: 41_200, safe: 40_888, computers: 1, in_vault: 0, risks: vec![only_here] }
}

pub(super) fn replies() -> Vec<(&'static str, Reply)> {
    let safe = Safety { photos: 41_200, safe: 41_200, computers: 2, in_vault: 41_200, risks: Vec::new() };
    let health = LibraryHealth { safety: safe, ..LibraryHealth::default() };

    let silent = SafetyCaution {
        kind: SafetyCautionKind::SilentComputer,
        name: HOSTILE_TEXT.into(),
        date: Some(node::run::rfc3339(NOW - 200 * DAY_MS)),
        fix: "it counts again when it connects".into(),
    };
    let anna = PersonsReport {
        name: "anna".into(),
        home: "/data/household/anna".into(),
        safety: Some(at_risk()),
        ..PersonsReport::default()
    };
    let ben =
        PersonsReport { name: "ben".into(), error: Some(HOSTILE_TEXT.into()), ..PersonsReport::default() };
    let details =
        HealthDetails { cautions: vec![silent], household: vec![anna, ben], ..HealthDetails::default() };
    let of_household = LibraryHealth { details, ..health.clone() };

    vec![("health", Reply::new(health)), ("health of a household", Reply::new(of_household))]
}
