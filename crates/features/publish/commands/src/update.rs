//! Brings one link up to date, or ends it if it has to go.

use std::collections::VecDeque;
use std::sync::Arc;

use publish_format::{CHECK_INTERVAL_MS, Ending, Made, Site, Source, Step, Upload, UploadEvent, UploadStep};
use tokio::task::JoinSet;

use crate::answering::intake;
use crate::keeper::report_health;
use crate::link::{Link, LinkFiles, Turn};
use crate::list_published::{LinkState, LinkStatus};
use crate::making::Maker;
use crate::selection::add_missing_keys;
use crate::space::WebSpace;
use crate::wanted::{Wanted, standing};
use commands_core::common::transfers::is_within_reach;
use commands_core::entrances::announcements::{Retraction, retract};
use commands_core::outsiders::left_out::LeftOut;
use commands_core::prelude::*;
use commands_core::progress::report_progress;

/// How many items are made at once: photos, and beside them films, which would hold the photos up.
const AT_ONCE: [usize; 2] = [3, 1];
const CHECK_INTERVAL: Duration = Duration::from_millis(CHECK_INTERVAL_MS);
pub(super) const LEFT_OUT_NAMED_MAX: usize = 100;

#[derive(Clone, Copy, PartialEq)]
pub(super) enum Care {
    /// Believes the ledger, and asks the web space nothing if nothing has changed.
    Changes,
    /// Also sends what the web space has lost, and tries again what could not be made.
    Everything,
    /// Also sends all to a place that no longer has the link's folder. Otherwise such a place counts as away.
    Resend,
}

/// Ends early when `progress_sender` is closed. A failure is also noted in the link's status.
pub(super) async fn update(
    node: &Handle,
    files: &LinkFiles,
    turn: &Turn,
    care: Care,
    progress_sender: &ProgressSender,
) -> Result<()> {
    node.load_whole_home().await?;

    let Some(mut link) = files.link().await? else { return files.remove(turn).await };
    add_missing_keys(node, files, &mut link).await?;
    let link = Arc::new(link);

    let attempt = async {
        let space = WebSpace::open(&link, files)?;
        let mut site = Site::new(space.clone(), link.keys.clone(), files.ledger().await?);
        match care {
            Care::Changes => {}
            Care::Everything => site.doubt(),
            Care::Resend => site.accept_loss(),
        }
        if let Some(wanted) = Wanted::read(node, &link, progress_sender).await?
            && Box::pin(crate::restored::goes_on(node, files, &link, care != Care::Changes)).await?
        {
            // A link that has to end is deleted even then, since people rely on that.
            node.require_online()?;

            let begun = BTreeSet::new();
            let mut update =
                Update { node, files, link: link.clone(), site: &mut site, wanted, begun, progress_sender };
            let ending = update.run(space.clone()).await?;

            let shown = update.wanted.link_changes;
            if ending == Ending::Done && shown > link.changes.shown {
                files.change(move |link| link.changes.shown = shown).await?;
            }
            if ending != Ending::LinkIsOver {
                return update.wanted.problem.map_or(Ok(()), Err);
            }
        }
        files.change(|link| link.is_ended = true).await?;
        let _ = report_progress(progress_sender, "deleting the published files", 0, 0, "nothing");
        site.end(link.page(), link.age_seconds()).await?;
        Box::pin(intake::close(node, files, &link, care != Care::Changes)).await?;
        space.remove_empty_folders().await;
        forget(node, &link, files, turn).await
    };
    let result = Box::pin(attempt).await;

    // An update also fails when its node ends, and that says nothing about the link.
    node.with(|_| ()).await?;

    if let Err(failure) = &result {
        let error = Some(failure.clone());
        files.keep_status(&LinkStatus { state: LinkState::Failed, error, ..files.status().await }).await?;
    }

    report_health(node, files).await;
    result
}

pub(super) async fn forget(node: &Handle, link: &Link, files: &LinkFiles, turn: &Turn) -> Result<()> {
    // Who has lost the album cannot tell its members any more.
    let _ = retract(node, link.album, link.id.clone(), Retraction::Confirmation).await;
    files.remove(turn).await
}

struct Job {
    name: String,
    steps: Vec<Step>,
}

type Queues = [VecDeque<Job>; 2];

/// The jobs of one upload.
struct JobPool {
    maker: Arc<Maker>,
    queues: Queues,
    /// How many jobs of each queue are running.
    busy: [usize; 2],
    running: JoinSet<FinishedJob>,
    done: u64,
}

/// A job's queue, and what it has made.
type FinishedJob = (usize, Result<Vec<(Source, Made)>>);

impl JobPool {
    fn new(maker: Maker, queues: Queues) -> Self {
        JobPool { maker: Arc::new(maker), queues, busy: [0; 2], running: JoinSet::new(), done: 0 }
    }

    /// Starts as many jobs as there is room for, and adds their steps to `begun`.
    fn start_jobs(&mut self, begun: &mut BTreeSet<Step>) {
        for (lane, queue) in self.queues.iter_mut().enumerate() {
            let room = AT_ONCE[lane] - self.busy[lane];

            for Job { name, steps } in queue.drain(..queue.len().min(room)) {
                self.busy[lane] += 1;
                begun.extend(&steps);
                let maker = self.maker.clone();
                self.running.spawn(async move { (lane, maker.make(&name, &steps).await) });
            }
        }
    }

    /// What the next job to end has made. Empty if none ends within [`CHECK_INTERVAL`]. The inner failure is the job's own.
    async fn wait_for_job(&mut self) -> Result<Result<Vec<(Source, Made)>>> {
        let Ok(Some(joined)) = tokio::time::timeout(CHECK_INTERVAL, self.running.join_next()).await else {
            return Ok(Ok(Vec::new()));
        };
        let (lane, made) =
            joined.map_err(|error| Failure::new(Code::Internal, error.to_string(), "please report this"))?;

        self.busy[lane] -= 1;
        self.done += 1;
        Ok(made)
    }

    fn jobs_left(&self) -> u64 {
        (self.running.len() + self.queues[0].len() + self.queues[1].len()) as u64
    }
}

struct Update<'a> {
    node: &'a Handle,
    files: &'a LinkFiles,
    link: Arc<Link>,
    site: &'a mut Site<WebSpace>,
    wanted: Wanted,
    /// An update tries no step twice.
    begun: BTreeSet<Step>,
    progress_sender: &'a ProgressSender,
}

impl Update<'_> {
    async fn run(&mut self, space: WebSpace) -> Result<Ending> {
        // After a failure the link is current only once its web space has answered again.
        let has_failed = self.files.status().await.state == LinkState::Failed;
        let has_jobs = !self.jobs().await?.iter().all(VecDeque::is_empty);
        if !has_failed && !has_jobs && self.site.shows(&self.wanted.contents) {
            return self.keep_status(LinkState::Current).await.map(|()| Ending::Done);
        }
        self.site.open(self.link.page(), self.link.age_seconds()).await?;
        self.keep_status(LinkState::Sending).await?;

        let (sender, go_on) = tokio::sync::mpsc::channel(1);
        let maker = Maker::new(self.node, space, self.link.keys.clone(), sender);
        let mut pool = JobPool::new(maker, self.jobs().await?);
        let sent = self.send(&mut pool).await;

        // No piece may arrive after the turn has passed on.
        drop(go_on);
        while pool.running.join_next().await.is_some() {}

        let ending = sent?;
        if ending == Ending::Done {
            self.site.close().await?;
            self.keep_status(LinkState::Current).await?;
        }
        Ok(ending)
    }

    /// Takes the steps that [`Upload`] names, until it says that the upload is over.
    async fn send(&mut self, pool: &mut JobPool) -> Result<Ending> {
        let mut upload = Upload::new(clock_ms(), self.wanted.ops);
        let mut step = UploadStep::Work;

        loop {
            let event = match step {
                UploadStep::Work => self.work(pool).await?,
                UploadStep::CheckLink => self.check_link().await?,
                UploadStep::ReadAlbum => self.read_album(pool).await?,
                UploadStep::Show => self.show().await?,
                UploadStep::End(result) => return result,
            };
            step = upload.next_step(clock_ms(), event);
        }
    }

    async fn work(&mut self, pool: &mut JobPool) -> Result<UploadEvent> {
        pool.start_jobs(&mut self.begun);

        let mut failure = None;
        match pool.wait_for_job().await? {
            Ok(made) => made.into_iter().for_each(|(source, made)| self.site.note(source, made)),
            Err(error) => failure = Some(error),
        }

        let jobs_left = pool.jobs_left();
        let total = pool.done + jobs_left;
        let is_stopped =
            report_progress(self.progress_sender, "publishing", pool.done, total, "files").is_break();

        Ok(UploadEvent::Worked { jobs_left, failure, is_stopped })
    }

    async fn check_link(&mut self) -> Result<UploadEvent> {
        // The link is read anew, because another command may have ended or changed it.
        let Some(link) = self.files.link().await? else { return Ok(UploadEvent::LinkIsOver) };
        if link.answers.is_some() != self.link.answers.is_some() {
            self.site.put_page(link.page()).await?;
        }
        self.link = Arc::new(link);

        match standing(self.node, &self.link).await? {
            Some((_, ops)) => Ok(UploadEvent::LinkStands { ops }),
            None => Ok(UploadEvent::LinkIsOver),
        }
    }

    async fn read_album(&mut self, pool: &mut JobPool) -> Result<UploadEvent> {
        let Some(wanted) = Wanted::read(self.node, &self.link, self.progress_sender).await? else {
            return Ok(UploadEvent::LinkIsOver);
        };
        self.node.require_online()?;

        self.wanted = wanted;
        pool.queues = self.jobs().await?;

        Ok(UploadEvent::AlbumRead { ops: self.wanted.ops, jobs_left: pool.jobs_left() })
    }

    async fn show(&mut self) -> Result<UploadEvent> {
        self.site.show(&self.wanted.contents).await?;
        self.keep_status(LinkState::Sending).await?;

        Ok(UploadEvent::Shown)
    }

    /// What is lacking and can be had now. Items that visitors see already come first, then the newest.
    async fn jobs(&self) -> Result<Queues> {
        let mut queues = Queues::default();
        for (wish, steps) in self.wanted.contents.wishes.iter().zip(&self.wanted.steps) {
            let mut steps = self.site.lacking(steps);
            steps.retain(|step| !self.begun.contains(step));
            let queue = &mut queues[usize::from(wish.about.kind == "film")];
            match (Job { name: wish.about.name.clone(), steps }) {
                job if job.steps.is_empty() => {}
                job if self.site.has_item(&wish.about.id) => queue.push_front(job),
                job => queue.push_back(job),
            }
        }
        let within_reach = move |node: &mut Node| {
            let can_be_taken = |step: &Step| {
                matches!(step, Step::RenewedPreview { .. }) || is_within_reach(node, &step.file())
            };
            for queue in &mut queues {
                queue.retain(|job| job.steps.iter().any(&can_be_taken));
            }
            queues
        };
        self.node.with(within_reach).await
    }

    async fn keep_status(&self, state: LinkState) -> Result<()> {
        let (before, (images, bytes)) = (self.files.status().await, self.site.items_and_bytes());
        let mut status =
            LinkStatus { state, images, bytes, files: self.site.file_count(), ..LinkStatus::default() };
        status.left_out.extend(self.wanted.withheld.iter().take(LEFT_OUT_NAMED_MAX).cloned());
        for (wish, steps) in self.wanted.contents.wishes.iter().zip(&self.wanted.steps) {
            let is_lacking = !self.site.lacking(steps).is_empty();

            // A photo that is too large or cannot be decoded is not left out if visitors see its preview.
            let is_shown_anyway = self.site.has_item(&wish.about.id);
            let needed_steps =
                steps.iter().filter(|step| !(is_shown_anyway && matches!(step, Step::Pictures { .. })));
            let mut sources = needed_steps.flat_map(|step| step.sources());
            let unfit = sources.find_map(|(_, source)| match self.site.made(&source)? {
                Made::Unfit(why) => Some(why.as_str()),
                Made::Sent { .. } => None,
            });
            let is_blank = state == LinkState::Current && !is_lacking && !self.site.has_item(&wish.about.id);
            let why = unfit.or(is_blank.then_some("calotype does not decode this type of file"));
            status
                .left_out
                .extend(why.map(|why| LeftOut { name: wish.about.name.clone(), why: why.to_owned() }));
            status.lacking += u64::from(is_lacking);
        }
        status.left_out.truncate(LEFT_OUT_NAMED_MAX);
        if state == LinkState::Current && status.lacking > 0 {
            status.state = LinkState::Waiting;
        }
        self.tell_of_boxes(&before);
        if status == before { Ok(()) } else { self.files.keep_status(&status).await }
    }

    /// Says once which photos the link does not show for a box in another album. Nobody may have thought of this link there.
    fn tell_of_boxes(&self, before: &LinkStatus) {
        let is_new = |name: &&String| before.left_out.iter().all(|known| known.name != **name);
        let names: Vec<String> = self.wanted.hidden_elsewhere.iter().filter(is_new).cloned().collect();
        if !names.is_empty() {
            let (link, names) = (&self.link.id, human::list_names(&names, 5));
            let text =
                format!("the published link {link} withholds what another album hides a part of: {names}");
            self.node.enqueue(move |node| node::news::warn(node, text));
        }
    }
}
