//! Asks the other homes of a household how their photos and jobs are doing, so that the first home can speak for all.

use futures_util::future::join_all;
use node::household::PersonsHome;

use super::HealthKeys;
use super::{LibraryHealth, jobs};
use crate::common::covering;
use crate::common::persons_report::PersonsReport;
use crate::common::safety::SafetyCautionKind;
use crate::extension::AddedFlags;
use crate::keep::storage::unlisted_text;
use crate::prelude::*;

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
        members.any(|member| member.role > Role::None && is_awaited(member.user))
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
    let reply =
        covering::ask(person, Request::Health.with_flags(AddedFlags::default()), &progress_sender).await?;
    let HealthKeys { cautions, missing_albums, further_copies, unlisted_files, .. } =
        reply.keys::<HealthKeys>()?;
    let health = LibraryHealth::try_from(reply)?;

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

impl HealthKeys {
    /// Adds those reports. A warning that the first home gives itself is not repeated for each person.
    pub(crate) async fn add_household(&mut self, node: &Handle) {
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

impl PersonsReport {
    /// The command that tells more. The commands that fix something have to be typed in the person's home.
    pub(crate) fn advice(&self) -> String {
        if self.error.is_some() {
            return "`calotype household` shows more".to_owned();
        }
        let home = shorten(&self.home, 2 * REASON_COLUMNS);
        format!("`calotype --home {} status` says what to do", quote_if_needed(&home))
    }

    /// Whether all photos are safe, and nothing needs attention.
    pub(crate) fn is_well(&self) -> bool {
        let is_safe = self.safety.as_ref().is_some_and(|safety| safety.risks.is_empty());

        is_safe
            && self.error.is_none()
            && self.problems.is_empty()
            && self.cautions.is_empty()
            && self.missing_albums.is_empty()
    }

    /// The rows of `status`, each with its label.
    pub(super) fn rows(&self) -> Vec<(&'static str, String)> {
        let name = shorten(&self.name, USER_NAME_COLUMNS);
        let row = |label: &'static str, text: &str| {
            (label, format!("{name}: {}", shorten(text, 4 * REASON_COLUMNS)))
        };

        let mut rows = Vec::new();
        rows.extend(self.safety.iter().map(|safety| {
            row("household", &safety.line(&self.cautions, &self.missing_albums, &self.further_copies))
        }));
        rows.extend(
            self.error
                .iter()
                .map(|error| row("PROBLEM", &format!("nothing is known of the photos: {error}"))),
        );
        rows.extend(self.problems.iter().map(|problem| row("PROBLEM", problem)));
        rows.extend(self.cautions.iter().map(|caution| row("warning", &caution.text())));
        rows.extend(self.missing_albums.iter().map(|absent| row("warning", &absent.text)));

        if !self.is_well() {
            rows.push(("to fix", self.advice()));
        }
        rows
    }
}
