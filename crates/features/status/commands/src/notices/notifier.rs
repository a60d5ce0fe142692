//! The task that looks at the albums and sends notices. It does not watch the node's news, since the node would take that for a
//! person who has seen its warnings.

use node::RunningNode;
use node::account::called::NamesToShow;
use platform::desktop;
use remote::ntfy::Topic;
use tokio::sync::mpsc::{self, Receiver};
use tokio::time::sleep;
use tokio_util::task::AbortOnDropHandle;

use super::alarms::LossSchedule;
use super::bursts::Bursts;
use super::job_notices::JobNotices;
use super::wording::{Arrivals, Subject};
use commands_core::prelude::*;
use commands_core::settings::Settings;

/// How many notices wait for a desktop or a server that is slow. Further ones are dropped.
const WAITING_MAX: usize = 32;
/// The pause before each try to post a notice, in intervals.
const POST_PAUSES: [u32; 3] = [0, 30, 300];
/// The pause between two looks at the background jobs, in intervals.
const JOBS_PAUSE: u32 = 60;
/// The same for lost photos and new computers.
const ALARMS_PAUSE: u32 = 20;

/// Sends notices until the handle is dropped. `None` if they have nowhere to go.
#[must_use]
pub fn start_notifier(node: &RunningNode, settings: &Settings) -> Option<AbortOnDropHandle<()>> {
    let topic = settings.notify_url.value.clone();
    if topic.is_none() && desktop::is_off() {
        return None;
    }
    let interval = node.handle().periods.notices;
    let albums = node.stored_op_counts().iter().map(|(id, op_count)| (*id, Followed::new(*op_count, 0)));
    let mut notifier = Notifier { node: node.handle().clone(), albums: albums.collect() };
    let (to_desktop, for_desktop) = mpsc::channel(WAITING_MAX);
    let (to_topic, for_topic) = mpsc::channel(WAITING_MAX);
    let is_persons_home = node::household::Household::person_of(&settings.home.value).is_some();
    let follow = async move {
        // The desktop and the topic belong to the user of the first home, who is told only of jobs that fail here.
        if is_persons_home {
            return;
        }
        while let Ok(texts) = notifier.due_texts().await {
            for text in texts {
                let _ = to_desktop.try_send(text.clone());
                let _ = to_topic.try_send(text);
            }
            node::run::rest::sleep_or_rest_if(notifier.is_settled(), interval).await;
        }
    };
    let job_notices = JobNotices::new(node.handle(), settings);
    let follow_jobs = async move {
        loop {
            node::run::rest::sleep_in_step(interval * JOBS_PAUSE).await;
            if let Err(failure) = job_notices.look().await {
                tracing::debug!("the jobs were not looked at: {failure}");
            }
        }
    };
    let alarm_notices = JobNotices::new(node.handle(), settings);
    let follow_alarms = async move {
        let mut schedule = LossSchedule::default();
        loop {
            node::run::rest::sleep_in_step(interval * ALARMS_PAUSE).await;
            if let Err(failure) = alarm_notices.look_for_alarms(&mut schedule).await {
                tracing::debug!("the alarms were not looked at: {failure}");
            }
        }
    };
    Some(AbortOnDropHandle::new(platform::tasks::spawn(async move {
        tokio::join!(
            follow,
            follow_jobs,
            follow_alarms,
            show_all(for_desktop),
            post_all(for_topic, topic, interval)
        );
    })))
}

async fn show_all(mut texts: Receiver<String>) {
    while let Some(text) = texts.recv().await {
        // A machine without a desktop is no fault.
        if let Err(error) = desktop::show_notice(&text).await {
            tracing::debug!("a notice was not shown: {error}");
        }
    }
}

async fn post_all(mut texts: Receiver<String>, topic: Option<Topic>, interval: Duration) {
    let Some(topic) = topic else { return };
    while let Some(text) = texts.recv().await {
        for pause in POST_PAUSES {
            sleep(interval * pause).await;
            let Err(why) = topic.post(&text).await else { break };
            tracing::warn!("{topic} of notify_url has not taken a notice: {why}");
        }
    }
}

struct Notifier {
    node: Handle,
    albums: BTreeMap<AlbumId, Followed>,
}

struct Followed {
    subjects: [(Subject, Bursts); 2],
    /// When the album came to this machine, until its past has arrived, which is no news. Then 0.
    came_ms: u64,
}

impl Followed {
    fn new(op_count: u64, came_ms: u64) -> Self {
        Followed {
            subjects: [Subject::Photos, Subject::Comments].map(|it| (it, Bursts::after(op_count))),
            came_ms,
        }
    }
}

impl Notifier {
    fn is_settled(&self) -> bool {
        self.albums.values().flat_map(|album| &album.subjects).all(|(_, bursts)| bursts.is_settled())
    }

    /// Looks at each album once. Fails when the node has ended.
    async fn due_texts(&mut self) -> Result<Vec<String>> {
        let mut albums = std::mem::take(&mut self.albums);
        let look = move |node: &mut Node| {
            let mut due = Vec::new();
            let Some(me) = node.user() else { return (albums, due) };
            albums.retain(|id, _| node.engine.album(id).is_some());
            for album in node.engine.albums() {
                let followed = albums.entry(album.id()).or_insert_with(|| Followed::new(0, clock_ms()));
                let since_ms = followed.came_ms;
                for (subject, bursts) in &mut followed.subjects {
                    let Some(op_count_before) = bursts.look(album.received()) else { continue };
                    followed.came_ms = 0;
                    if super::are_on(node, album.id()) {
                        due.push(Due {
                            album: album.clone(),
                            subject: *subject,
                            op_count_before,
                            since_ms,
                            me,
                        });
                    }
                }
            }
            (albums, due)
        };
        let ((albums, due), mut texts) =
            self.node.with(move |node| (look(node), overruled_texts(node))).await?;
        self.albums = albums;
        for due in due {
            let (album, subject) = (due.album.id(), due.subject);
            let Some(text) = self.node.read_snapshot(move |node| due.text(node)).await? else { continue };
            texts.push(text);
            let subjects = self.albums.get_mut(&album).into_iter().flat_map(|it| &mut it.subjects);
            subjects.filter(|it| it.0 == subject).for_each(|(_, bursts)| bursts.note_notice());
        }
        Ok(texts)
    }
}

/// One notice for each album in which a sync has overruled changes of this user.
fn overruled_texts(node: &mut Node) -> Vec<String> {
    let albums: Vec<AlbumId> = node.engine.albums().map(Album::id).collect();
    let text_for = |album| {
        let work = node::overruled::take_untold(node, album, node::overruled::Channel::Notice)?;
        super::are_on(node, album).then(|| work.text("calotype "))
    };
    albums.into_iter().filter_map(text_for).collect()
}

/// A burst that has ended, with the album as it was then. It may have any size, so it is read beside the node's loop.
struct Due {
    album: Album,
    subject: Subject,
    op_count_before: u64,
    since_ms: u64,
    me: UserId,
}

impl Due {
    fn text(self, node: &Snapshot) -> Option<String> {
        let Due { album, subject, op_count_before, since_ms, me } = self;
        let names = NamesToShow::of(node.engine.albums(), |user| node.name_of(user));
        let name_of = &|user: &UserId| names.get(&node.name_of(user)).to_owned();
        Arrivals { album: &album, op_count_before, since_ms, me, name_of }.text(subject)
    }
}
