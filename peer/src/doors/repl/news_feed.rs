//! Gets news for the prompt from the node (the running peer), and decides which lines the person sees. `news.rs` prints them.
//!
//! News is collected in a [`Burst`], so that an import of many images by another member becomes one line. What the user did
//! themselves is left out. When a vote ends on an album's stage, where members vote on filters for a picture, the winner is drawn
//! too.
//!
//! Some commands bring a part of the past here and report on it themselves, such as `/enterAlbum`. The feed is *held* while they run,
//! and then drops the news of that part.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio::time::{Instant, sleep_until};

use super::burst::{Burst, SHORT_PAUSE};
use super::news::Output;
use super::result;
use crate::doors::lasting_news::{LastingNews, acting_user};
use crate::doors::recipe_names::with_image_names;
use cli::api;
use cli::api::Notice;
use cli::control::Control;
use cli::ui::{Ui, notice};

/// The longest that the prompt waits for the rest of the news which it is going to drop.
const DRAIN_TIME_MAX: Duration = Duration::from_secs(3);

/// The news that is not shown yet.
pub(crate) struct PendingNews {
    pub burst: Burst,
    pub is_held: bool,
}

#[derive(Clone)]
pub(crate) struct NewsFeed {
    /// To the thread that prints.
    pub outputs: mpsc::Sender<Output>,
    /// The name of the user who is logged in.
    pub own_user: Arc<Mutex<Option<String>>>,
    /// The name of the prompt's album.
    pub own_album: Arc<Mutex<Option<String>>>,
    /// Wakes the prompt, which then checks whether its text is still right.
    pub news_arrived: Arc<Notify>,
    pub pending: Arc<Mutex<PendingNews>>,
    /// Wakes the feed when it is no longer held.
    pub released: Arc<Notify>,
    pub ui: Ui,
}

impl NewsFeed {
    /// Passes on the news of a node until that node ends.
    pub(crate) async fn run(self, control: Control) {
        // If the node cannot be reached, the prompt finds that out when it next checks the state, as it does regularly.
        let Ok(stream) = control.watch().await else { return };
        let mut news = LastingNews::new(stream).waking(self.news_arrived.clone());
        while let Some(mut notices) = self.next_burst(&mut news).await {
            let user = self.own_user.lock().clone();
            notices.retain(|notice| !is_own_action(notice, user.as_deref()));
            let album = self.own_album.lock().clone();
            let readable = with_image_names(notices.clone(), &control).await;
            for line in notice::summary_at_prompt(&readable, album.as_deref()) {
                if self.outputs.send(Output::News(line)).is_err() {
                    return;
                }
            }
            self.draw_last_winner(&notices, &control);
            self.news_arrived.notify_one();
        }
        // The node has ended. Wake up the prompt, so that it notices.
        self.news_arrived.notify_one();
    }

    /// `None` when the node has ended.
    async fn next_burst(&self, news: &mut LastingNews) -> Option<Vec<Notice>> {
        loop {
            let due = {
                let mut pending = self.pending.lock();
                let due = pending.burst.due().filter(|_| !pending.is_held);
                if due.is_some_and(|due| due <= Instant::now()) {
                    return Some(std::mem::take(&mut pending.burst).notices);
                }
                due
            };

            tokio::select! {
                notice = news.next() => match notice {
                    // The prompt's own text may show what is left out here.
                    Ok(Some(notice)) if is_left_out(&notice) => self.news_arrived.notify_one(),
                    Ok(Some(notice)) => self.pending.lock().burst.push(notice),
                    Ok(None) | Err(_) => {
                        let rest = std::mem::take(&mut self.pending.lock().burst).notices;
                        return (!rest.is_empty()).then_some(rest);
                    }
                },
                () = sleep_until(due.unwrap_or_else(Instant::now)), if due.is_some() => {}
                () = self.released.notified() => {}
            }
        }
    }

    pub(crate) fn hold_back(&self) {
        self.pending.lock().is_held = true;
    }

    pub(crate) fn release(&self) {
        self.pending.lock().is_held = false;
        self.released.notify_one();
    }

    /// Drops the held news that the person has been told in another way. Returns whether there was any.
    pub(crate) async fn drop_held(&self, is_told: impl Fn(&Notice) -> bool) -> bool {
        // News comes by another connection than the reply of a command, so some of it may still be on its way.
        let deadline = Instant::now() + DRAIN_TIME_MAX;
        loop {
            let end_of_pause =
                self.pending.lock().burst.last_arrival().map(|last| (last + SHORT_PAUSE).min(deadline));
            match end_of_pause {
                Some(end) if end > Instant::now() => sleep_until(end).await,
                _ => break,
            }
        }

        let notices = &mut self.pending.lock().burst.notices;
        let count_before = notices.len();
        notices.retain(|notice| !is_told(notice));
        notices.len() < count_before
    }

    /// If the notices tell of votes that have a winner, starts a task that draws the last one.
    fn draw_last_winner(&self, notices: &[Notice], control: &Control) {
        let last_winner = notices.iter().rev().find_map(|notice| match &notice.news {
            api::News::StageDecided { winner: Some(recipe), .. } => {
                Some((notice.album.as_deref().map(Into::into), recipe.clone()))
            }
            _ => None,
        });
        let Some((album, recipe)) = last_winner else { return };
        let (control, outputs, ui) = (control.clone(), self.outputs.clone(), self.ui.clone());
        platform::tasks::spawn(async move {
            // If the picture cannot be drawn, the news line has at least told which recipe has won.
            if let Ok(Some(drawing)) = result::draw_winner(&control, album, &recipe, ui).await {
                let _ = outputs.send(Output::Drawing(drawing.trim_end_matches('\n').to_owned()));
            }
        });
    }
}

/// The next notice that people are told, with those that follow without a pause. `None` when the node has ended.
pub(crate) async fn collect_notices(news: &mut LastingNews) -> Option<Vec<Notice>> {
    let mut burst = Burst::default();
    loop {
        let notice = match burst.due() {
            Some(due) => tokio::time::timeout_at(due, news.next()).await.unwrap_or(Ok(None)),
            None => news.next().await,
        };

        match notice {
            Ok(Some(notice)) if is_left_out(&notice) => {}
            Ok(Some(notice)) => burst.push(notice),
            Ok(None) | Err(_) => return (!burst.notices.is_empty()).then_some(burst.notices),
        }
    }
}

/// Whether people are not told this: that the file of an image has followed its entry, how much of the stage's result is made, as the
/// prompt shows that, and which device coordinates the stage.
pub(crate) fn is_left_out(notice: &Notice) -> bool {
    use api::News::{BytesReady, StageCoordinator, StageMade};

    matches!(notice.news, BytesReady { .. } | StageMade { percent: ..100, .. } | StageCoordinator { .. })
}

/// Whether this is about something that the user did themselves. The answer to their command has told them. Names are enough
/// to tell, because the node shows another user of the same name with digits behind it.
pub(crate) fn is_own_action(notice: &Notice, own_user: Option<&str>) -> bool {
    let Some(own_user) = own_user.filter(|_| !notice::is_merge(notice)) else { return false };
    match &notice.news {
        api::News::AlbumDeleted { by: user }
        | api::News::AlbumRestored { by: user }
        | api::News::MemberNamed { user, .. }
        | api::News::StageAsked { user }
        | api::News::StageProposed { user, .. }
        | api::News::StageVoted { user, .. }
        | api::News::StageKept { user, .. }
        | api::News::StageClosed { user: Some(user) } => user == own_user,
        news => acting_user(news) == Some(own_user),
    }
}
