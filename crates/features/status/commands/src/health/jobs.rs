//! Collects the reports of all background jobs, and puts them into words. `node::health::jobs` keeps them, and has the rule.

use node::health::jobs::{Job, JobHealth, JobKind, JobState};

use super::absent_disks;
use commands_core::common::holders::{LOST_HINT, lost_hint_in};
use commands_core::prelude::*;

/// Most lost originals of a job that a line names.
const LOST_NAMED: usize = 5;

/// How a background job is doing.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct JobStatus {
    pub kind: JobKind,
    pub name: String,
    pub album: Option<String>,
    pub state: JobState,
    /// When it last finished its work.
    pub last_success: Option<String>,
    /// Number of files that it has yet to send, write or add. A link that is out of date lacks at least 1.
    pub lacking: u64,
    pub lacking_since: Option<String>,
    /// Number of originals that it has lost and cannot replace, and the names of some.
    pub lost: u64,
    pub lost_names: Vec<String>,
    /// Why its last try failed.
    pub error: Option<Failure>,
    pub failing_since: Option<String>,
    /// What to do, if it needs attention.
    pub fix: Option<String>,
}

/// Asks the features that store the state of their jobs themselves, and drops the jobs that have ended. It asks no storage.
pub(crate) async fn refresh(node: &Handle) -> Result<()> {
    node.load_whole_home().await?;
    let features: Vec<_> = node.features.iter().collect();
    for feature in features {
        feature.report_health(node).await?;
    }

    let drop_ended_jobs = |node: &mut Node| {
        let is_here =
            |album: AlbumId| node.engine.album(&album).is_some() && !node::albums::has_quit(node, &album);

        let jobs = node.handle.jobs();
        // A watched folder goes on when its album has gone, and has to report that it adds nothing.
        jobs.retain(|job| job.kind == JobKind::Watch || job.album.is_none_or(is_here));

        let homes = node::household::Household::of(node.home.path()).folder();
        jobs.retain(|job| job.kind != JobKind::Home || homes.join(&job.id).is_dir());
    };
    node.with(drop_ended_jobs).await?;

    Box::pin(absent_disks::excuse_export_folder(node)).await
}

/// How all jobs of all albums are doing now.
pub(crate) async fn statuses(node: &Handle) -> Result<Vec<JobStatus>> {
    refresh(node).await?;
    describe(node, node.jobs().list()).await
}

/// One status for each report, in the same order.
pub async fn describe(node: &Handle, reports: Vec<(Job, JobHealth)>) -> Result<Vec<JobStatus>> {
    let describe_all = move |node: &mut Node| {
        let describe_one = |(job, health): (Job, JobHealth)| {
            let album = job.album.and_then(|id| node.engine.album(&id));
            let mut status = JobStatus::new(job, health, album.map(|album| album.name().into()), clock_ms());

            // Neither kind of job can try again while this peer is offline.
            let needs_sync = matches!(status.kind, JobKind::Vault | JobKind::Link) && status.lost == 0;
            if needs_sync && node.handle.is_offline() {
                status.fix = status.fix.map(|fix| format!("type \0/online first; {fix}"));
            }
            status
        };
        reports.into_iter().map(describe_one).collect()
    };
    node.with(describe_all).await
}

impl JobStatus {
    pub fn new(job: Job, health: JobHealth, album: Option<String>, now: u64) -> Self {
        let state = health.state(now);
        let fix = (state == JobState::Attention).then(|| fix_for(&job, &health, album.as_deref()));
        JobStatus {
            kind: job.kind,
            name: job.name,
            album,
            state,
            last_success: health.last_success.map(rfc3339),
            lacking: health.lacking,
            lacking_since: health.lacking_since.map(rfc3339),
            lost: health.lost,
            lost_names: health.lost_names,
            error: health.error,
            failing_since: health.failing_since.map(rfc3339),
            fix,
        }
    }

    pub(crate) fn needs_attention(&self) -> bool {
        self.state == JobState::Attention
    }

    /// Why a watched folder adds nothing although it needs no attention: it is missing, and may be on a memory card.
    pub(crate) fn reason_for_waiting(&self) -> Option<&Failure> {
        let is_watching = self.kind == JobKind::Watch && self.album.is_some();
        self.error.as_ref().filter(|_| is_watching && self.state == JobState::Fine)
    }
}

/// What the error advises, and then the command that tries again or ends the job.
fn fix_for(job: &Job, health: &JobHealth, album: Option<&str>) -> String {
    if health.lost > 0 {
        return album.map_or_else(|| LOST_HINT.to_owned(), lost_hint_in);
    }

    let in_album = album.map(album_flag).unwrap_or_default();
    let is_damaged = health.error.as_ref().is_some_and(|error| error.code == Code::Damaged);
    let lacks_consent = health.error.as_ref().is_some_and(|error| error.code == Code::Usage);
    let command = match job.kind {
        JobKind::Vault if is_damaged => format!("\0/vaults --check{in_album} repairs what it can"),
        JobKind::Vault => format!("\0/sync{in_album} tries again"),
        JobKind::Link => {
            format!(
                "\0/published --update tries again; \0/published --end {} --forget gives it up, with any answers that cannot be fetched",
                job.id
            )
        }
        JobKind::Phone if lacks_consent => {
            "\0/connections shows who would see them, and where they wait".to_owned()
        }
        JobKind::Phone => {
            // The job of a warning has the warning's topic behind the id of its connection.
            let id = job.id.split('/').next().unwrap_or_default();
            format!("\0/connections shows more; \0/connections --end {id} ends it")
        }
        JobKind::Export if job.id == node::health::jobs::EXPORT_FOLDER_JOB => {
            "calotype tries again automatically".to_owned()
        }
        JobKind::Export => "\0/export --follow continues automatically".to_owned(),
        JobKind::Watch => "calotype tries again automatically".to_owned(),
        JobKind::Index if job.album.is_some() => format!("\0/index --faces{in_album} tries again"),
        JobKind::Index => "\0/index tries again".to_owned(),
        JobKind::Home => "it is restarted automatically; `calotype household` shows more".to_owned(),
    };

    match health.error.as_ref().filter(|error| !error.hint.is_empty()) {
        Some(error) => format!("{}; {command}", error.hint),
        None => command,
    }
}

/// The command that syncs an album. While this peer is offline, `sync` alone would only fail.
pub(super) fn sync_command(is_offline: bool, album: &str) -> String {
    if is_offline { "\0/online".to_owned() } else { format!("\0/sync{}", album_flag(album)) }
}

/// ` --album trip`, to follow a command.
pub(super) fn album_flag(album: &str) -> String {
    let separator = if album.starts_with('-') { '=' } else { ' ' };
    format!(" --album{separator}{}", quote_if_needed(album))
}

/// Jobs that are told of in one line. One place may hold the vaults of hundreds of albums, which all fail together.
pub struct JobGroup<'a> {
    pub first: &'a JobStatus,
    /// The positions of all of them in the list that was grouped.
    pub positions: Vec<usize>,
    lacking: u64,
}

/// Puts jobs together that differ only in their album. Each loss stays by itself, so that its photos are named.
pub fn group(jobs: &[JobStatus]) -> Vec<JobGroup<'_>> {
    let is_alike = |one: &JobStatus, other: &JobStatus| {
        let code = |job: &JobStatus| job.error.as_ref().map(|error| error.code);
        let is_same_job = one.kind == other.kind && one.name == other.name && one.album.is_some();
        is_same_job
            && one.state == other.state
            && code(one) == code(other)
            && one.lost == 0
            && other.lost == 0
    };

    let mut groups: Vec<JobGroup<'_>> = Vec::new();
    for (position, job) in jobs.iter().enumerate() {
        match groups.iter_mut().find(|group| is_alike(group.first, job)) {
            Some(group) => {
                group.positions.push(position);
                group.lacking = group.lacking.saturating_add(job.lacking);
            }
            None => groups.push(JobGroup { first: job, positions: vec![position], lacking: job.lacking }),
        }
    }
    groups
}

pub(crate) fn needing_attention(jobs: &[JobStatus]) -> Vec<JobGroup<'_>> {
    let mut groups = group(jobs);
    groups.retain(|group| group.first.needs_attention());
    groups
}

impl JobGroup<'_> {
    /// `vault attic of trip and 2 more albums`
    pub fn title(&self) -> String {
        let kind = match self.first.kind {
            JobKind::Vault => "vault",
            JobKind::Link => "published link",
            JobKind::Phone => "connection",
            JobKind::Export => "followed folder",
            JobKind::Watch => "watched folder",
            JobKind::Index => "index of",
            JobKind::Home => "home of",
        };
        let mut title = format!("{kind} {}", shorten(&self.first.name, REASON_COLUMNS));

        if let Some(album) = &self.first.album {
            title += &format!(" of {}", shorten(album, IMAGE_NAME_COLUMNS));
        }
        let others = self.positions.len() as u64 - 1;
        if others > 0 {
            title += &format!(" and {}", human::count(others, "more album", "more albums"));
        }
        title
    }

    /// What is lost, failing and lacking.
    pub(crate) fn trouble(&self) -> String {
        let job = self.first;
        let since = |time: &Option<String>| match time {
            Some(time) => {
                format!(" since {}", shorten(&terminal::time::date_and_time(time), USER_NAME_COLUMNS))
            }
            None => String::new(),
        };

        let mut parts = Vec::new();
        if job.lost > 0 {
            let originals = human::count(job.lost, "original", "originals");
            parts.push(format!("has lost {originals}: {}", human::list_names(&job.lost_names, LOST_NAMED)));
        }

        // A failing link always counts as lacking something, even if it shows all photos and only takes no answers.
        let is_failing_link = job.kind == JobKind::Link && job.error.is_some();
        if self.lacking > 0 && !is_failing_link {
            let what = match job.kind {
                JobKind::Link => "out of date".to_owned(),
                _ => format!("lacks {}", human::count(self.lacking, "file", "files")),
            };
            parts.push(what + &since(&job.lacking_since));
        }
        if let Some(error) = &job.error {
            parts.push(format!(
                "failing{}: {}",
                since(&job.failing_since),
                shorten(&error.message, REASON_COLUMNS)
            ));
        }
        parts.join("; ")
    }

    pub fn line(&self) -> String {
        format!("{}: {}", self.title(), self.trouble())
    }

    pub fn fix(&self) -> String {
        shorten_advice(self.first.fix.as_deref().unwrap_or_default(), 2 * REASON_COLUMNS)
    }
}
