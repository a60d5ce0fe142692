//! Asks the other homes of a household how their photos and jobs are doing, so that the first home can speak for all.

use futures_util::future::join_all;
use node::household::PersonsHome;

use super::{Health, HealthDetails, jobs};
use commands_core::common::covering;
use commands_core::common::persons_report::PersonsReport;
use commands_core::common::safety::SafetyCautionKind;
use commands_core::prelude::*;
use storage_commands::storage::unlisted_text;

/// How long a home has to answer. `doctor` takes ten seconds at most.
const ANSWER_WAIT: Duration = Duration::from_secs(9);

/// How long homes that have just been started get to connect with this one.
const LINK_WAIT: Duration = Duration::from_millis(1500);
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Waits a moment for the homes that were started for this command. Until they are connected, they seem to be offline.
pub(crate) async fn wait_for_links(node: &Handle) -> Result<()> {
    let is_any_awaited = |node: &mut Node| {
        let is_awaited = |user: UserId| {
            node::custody::is_housemate(node, &user) && node.engine.linked().all(|(_, linked)| linked != user)
        };
        let mut members = node.engine.albums().flat_map(Album::members);
        members.any(|member| member.is_listed() && is_awaited(member.user))
    };

    let deadline = tokio::time::Instant::now() + LINK_WAIT;
    while tokio::time::Instant::now() < deadline && node.with(is_any_awaited).await? {
        tokio::time::sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// One report for each person; none outside a first home. A home that does not answer is reported as that.
pub(crate) async fn reports(node: &Handle) -> Vec<PersonsReport> {
    match covering::people_of(node).await {
        Ok(people) => join_all(people.iter().map(report_of)).await,
        Err(failure) => {
            vec![PersonsReport {
                name: "household".to_owned(),
                error: Some(failure.message),
                ..Default::default()
            }]
        }
    }
}

async fn report_of(person: &PersonsHome) -> PersonsReport {
    let error = match tokio::time::timeout(ANSWER_WAIT, Box::pin(ask(person))).await {
        Ok(Ok(report)) => return report,
        Ok(Err(failure)) => failure.message,
        Err(_) => "the home does not answer".to_owned(),
    };
    PersonsReport { error: Some(error), ..PersonsReport::about(person) }
}

async fn ask(person: &PersonsHome) -> Result<PersonsReport> {
    // A node would start in an empty folder too, and report that no photo is at risk.
    let home = person.path.clone();
    if !blocking(move || node::has_account(&home)).await {
        return Err(Failure::new(Code::NotFound, "the home or its account.json is missing or damaged", ""));
    }

    // The receiver is kept, since a closed channel would stop the request.
    let (progress_sender, _progress) = tokio::sync::mpsc::channel(1);
    let health = covering::ask(person, Health {}, &progress_sender).await?;
    let HealthDetails { cautions, missing_albums, further_copies, unlisted_files, .. } = health.details;

    let mut problems: Vec<String> =
        jobs::needing_attention(&health.jobs).iter().map(jobs::JobGroup::line).collect();
    problems.extend(unlisted_files.map(unlisted_text));

    Ok(PersonsReport {
        safety: Some(health.safety),
        cautions,
        problems,
        missing_albums,
        further_copies,
        ..PersonsReport::about(person)
    })
}

impl HealthDetails {
    /// Adds those reports. A warning that the first home gives itself is not repeated for each person.
    pub async fn add_household(&mut self, node: &Handle) {
        self.household = reports(node).await;

        for person in &mut self.household {
            person.cautions.retain(|caution| {
                let is_told =
                    self.cautions.iter().any(|own| own.kind == caution.kind && own.name == caution.name);
                let is_personal = matches!(
                    caution.kind,
                    SafetyCautionKind::Removed | SafetyCautionKind::GoneOn | SafetyCautionKind::OldAlbum
                );
                !is_told || is_personal
            });
        }
    }
}
