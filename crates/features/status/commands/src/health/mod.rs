//! Answers "are my photos safe?" for the whole library. `safety` counts where the photos are, and `jobs` says how the background
//! jobs are doing. `cautions` has the warnings, and `people` asks the household. `further` looks into backups and exported trees,
//! and `absent_disks` decides which disk may stay in its drawer. `access` says who is shut out.
//! `status` shows all of that; the gallery asks for them by [`Health`].
//!
//! Effects of `ReportJob`, `Health`: none.

mod absent_disks;
pub mod access;
pub mod cautions;
mod further;
pub mod jobs;
pub mod people;
pub mod safety;

use node::health::jobs::{Job, JobHealth};

use self::access::AccessReport;
pub use self::jobs::JobStatus;
use self::safety::safety_of;
use albums_commands::albums::succession_texts::SuccessionNote;
use commands_core::common::absent_albums::{self, AbsentAlbum};
use commands_core::common::further_copies::FurtherReport;
use commands_core::common::persons_report::PersonsReport;
use commands_core::common::safety::SafetyCaution;
pub use commands_core::common::safety::{Risk, RiskKind, Safety};
use commands_core::prelude::*;
use storage_commands::storage::unlisted_text;
use vaults_commands::rehearsed::{RehearsedCopy, last_rehearsals};

/// Asks for the part of `status` that says whether the photos are safe.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Health {}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct LibraryHealth {
    pub safety: Safety,
    pub jobs: Vec<JobStatus>,
    #[serde(flatten)]
    pub details: HealthDetails,
}

/// What `status` and [`LibraryHealth`] tell besides the counts of copies and the jobs.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct HealthDetails {
    /// What the counts of copies do not tell.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub cautions: Vec<SafetyCaution>,
    /// In the first home of a household: the other homes.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub household: Vec<PersonsReport>,
    /// Hand-overs and successors.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub successions: Vec<SuccessionNote>,
    /// The user's albums that this computer lacks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missing_albums: Vec<AbsentAlbum>,
    /// Backups, exported trees, and the vaults of the user's other computers.
    #[serde(skip_serializing_if = "FurtherReport::is_empty")]
    pub further_copies: FurtherReport,
    /// How many stored files no album lists, since the database may have lost edits.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unlisted_files: Option<u64>,
    /// Removals and revocations, and where they have not taken effect.
    #[serde(skip_serializing_if = "AccessReport::is_empty")]
    pub access: AccessReport,
    /// The last rehearsal of a restore from each vault.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rehearsals: Vec<RehearsedCopy>,
}

impl Command for Health {
    const NAME: &str = "health";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const ONLY_LOOKS: bool = true;
    const PAUSES_BACKGROUND_WORK: bool = false;

    const FROM_PAGE: &[PageRule] = &[PageRule::anywhere("health", |_| Ok(Health {}.into())).with_details()];

    type Scope = OfHome;
    type Reply = LibraryHealth;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        Box::pin(node::custody::further::refresh(call.node)).await;
        let jobs = jobs::statuses(call.node).await?;
        let whole_home = call.node.load_whole_home().await?;
        let ((safety, further_copies), cautions) =
            call.node.read_snapshot(move |node| (safety_of(node, whole_home), cautions::of(node))).await?;
        crate::notices::alarms::note_losses(call.node, safety.risk(RiskKind::Lost).is_some()).await;

        let missing_albums = call.node.read_snapshot(AbsentAlbum::all).await?;
        let unlisted_files =
            Some(node::storage::unlisted::count_after_loss(call.node).await?).filter(|count| *count > 0);
        let access = call.node.read_snapshot(AccessReport::of).await?;
        let details = HealthDetails {
            cautions,
            missing_albums,
            further_copies,
            unlisted_files,
            access,
            rehearsals: call.node.read_snapshot(last_rehearsals).await?,
            ..HealthDetails::default()
        };
        Ok(LibraryHealth { safety, jobs, details })
    }
}

impl LibraryHealth {
    /// The rows at the top of `status`, each with its label.
    pub(crate) fn rows(
        safety: &Safety,
        jobs: &[JobStatus],
        details: &HealthDetails,
    ) -> Vec<(&'static str, String)> {
        let mut rows = vec![(
            "photos",
            safety.line(&details.cautions, &details.missing_albums, &details.further_copies),
        )];
        rows.extend(safety.fix().map(|fix| ("to fix", fix)));
        rows.extend(details.unlisted_files.map(|count| ("PROBLEM", unlisted_text(count))));
        rows.extend(absent_albums::rows(&details.missing_albums));
        rows.extend(details.further_copies.rows());
        rows.extend(details.rehearsals.iter().map(RehearsedCopy::row));

        for group in jobs::needing_attention(jobs) {
            rows.push(("PROBLEM", group.line()));
            rows.push(("to fix", group.fix()));
        }

        rows.extend(details.access.rows());
        rows.extend(cautions::rows(&details.cautions));
        for note in &details.successions {
            rows.push(("heirs", shorten(&note.text, 2 * REASON_COLUMNS)));
            rows.push(("", shorten_advice(&note.fix, 2 * REASON_COLUMNS)));
        }
        for person in &details.household {
            rows.extend(person.rows());
        }
        rows
    }
}

impl Show for LibraryHealth {
    fn keys_for_browser(&self) -> Option<GivenKeys> {
        Some(
            GivenKeys::of_reply("safety jobs")
                .visitor_details("cautions successions missing_albums further_copies unlisted_files access")
                .full_details("household rehearsals"),
        )
    }

    fn page(&self, _paint: Paint, _columns: Option<usize>) -> Page {
        let rows = Self::rows(&self.safety, &self.jobs, &self.details);
        let rows: Vec<_> = rows.iter().map(|(label, text)| vec![left(label), sentence(text)]).collect();
        lay_out_rows("", &rows).into()
    }
}

/// What a job that runs outside the node tells it: a followed or a watched folder. The job sends this again and again, and leaves
/// the list when that stops ([`node::health::jobs::SILENCE_MAX`]).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReportJob {
    pub job: Job,
    pub news: JobNews,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JobNews {
    StillRuns,
    /// It has done some work, and has none left.
    Succeeded,
    Health(Box<JobHealth>),
    Ended,
}

impl Command for ReportJob {
    const NAME: &str = "report-job";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;
    const PAUSES_BACKGROUND_WORK: bool = false;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        match self.news {
            JobNews::StillRuns => call.node.jobs().still_runs(self.job),
            JobNews::Succeeded => call.node.jobs().succeeded(self.job),
            JobNews::Health(health) => call.node.jobs().report(self.job, *health),
            JobNews::Ended => call.node.jobs().end(&self.job),
        }
        reply_done("noted")
    }
}
