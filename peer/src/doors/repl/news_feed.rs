//! Gets news for the prompt from the node (the running peer), and decides which lines the person sees. `news.rs` prints them.
//!
//! News is collected for a moment, so that an import of many images by another member becomes one line. What the user did
//! themselves is left out. When a vote ends on an album's stage, where members vote on filters for a picture, the winner is drawn
//! too.

use std::sync::{Arc, Mutex, PoisonError, mpsc};
use std::time::Duration;

use tokio::sync::Notify;

use super::news::Output;
use super::result;
use crate::doors::lasting_news::LastingNews;
use crate::doors::recipe_names::with_image_names;
use commands::api::{self, Notice};
use commands::control::Control;
use commands::ui::{Ui, notice};

/// How long news is collected before it is shown.
const COLLECT_TIME: Duration = Duration::from_millis(100);

#[derive(Clone)]
pub struct NewsFeed {
    /// To the thread that prints.
    pub outputs: mpsc::Sender<Output>,
    /// The name of the user who is logged in.
    pub own_user: Arc<Mutex<Option<String>>>,
    /// The name of the prompt's album.
    pub own_album: Arc<Mutex<Option<String>>>,
    /// Wakes the prompt, which then checks whether its text is still right.
    pub news_arrived: Arc<Notify>,
    pub ui: Ui,
}

impl NewsFeed {
    /// Passes on the news of a node until that node ends.
    pub async fn run(self, control: Control) {
        // If the node cannot be reached, the prompt finds that out when it next checks the state, as it does regularly.
        let Ok(stream) = control.watch().await else { return };
        let mut news = LastingNews::new(stream).waking(self.news_arrived.clone());
        while let Some(mut notices) = collect_notices(&mut news).await {
            let user = self.own_user.lock().unwrap_or_else(PoisonError::into_inner).clone();
            notices.retain(|notice| !is_own_action(notice, user.as_deref()) && !is_left_out(notice));
            let album = self.own_album.lock().unwrap_or_else(PoisonError::into_inner).clone();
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

    /// If the notices tell of votes that have a winner, starts a task that draws the last one.
    fn draw_last_winner(&self, notices: &[Notice], control: &Control) {
        let last_winner = notices.iter().rev().find_map(|notice| match &notice.news {
            api::News::StageDecided { winner: Some(recipe), .. } => {
                Some((notice.album.clone(), recipe.clone()))
            }
            _ => None,
        });
        let Some((album, recipe)) = last_winner else { return };
        let (control, outputs, ui) = (control.clone(), self.outputs.clone(), self.ui);
        platform::tasks::spawn(async move {
            // If the picture cannot be drawn, the news line has at least told which recipe has won.
            if let Ok(Some(drawing)) = result::draw_winner(&control, album, &recipe, ui).await {
                let _ = outputs.send(Output::Drawing(drawing.trim_end_matches('\n').to_owned()));
            }
        });
    }
}

/// The next notice, with those that follow within a moment. `None` when the node has ended.
pub async fn collect_notices(news: &mut LastingNews) -> Option<Vec<Notice>> {
    let mut notices = vec![news.next().await.ok()??];

    let deadline = tokio::time::Instant::now() + COLLECT_TIME;
    while let Ok(Ok(Some(notice))) = tokio::time::timeout_at(deadline, news.next()).await {
        notices.push(notice);
    }
    Some(notices)
}

/// Whether people at a prompt are not told this: how much of the stage's result is made, as the prompt shows that, and which device
/// coordinates the stage.
pub fn is_left_out(notice: &Notice) -> bool {
    matches!(notice.news, api::News::StageMade { percent: ..100, .. } | api::News::StageCoordinator { .. })
}

/// Whether this is about something that the user did themselves. The answer to their command has told them. Names are enough
/// to tell, because the node shows another user of the same name with digits behind it.
pub fn is_own_action(notice: &Notice, own_user: Option<&str>) -> bool {
    let Some(own_user) = own_user else { return false };
    match &notice.news {
        api::News::ImageAdded { author, .. } | api::News::BytesReady { author, .. } => author == own_user,
        api::News::ImageRemoved { by, .. } | api::News::Rated { by, .. } => by == own_user,
        api::News::MemberAdded { by, .. }
        | api::News::Noted { by, .. }
        | api::News::MemberRemoved { by, .. }
        | api::News::RoleChanged { by, .. }
        | api::News::AlbumRenamed { by, .. }
        | api::News::AlbumDeleted { by }
        | api::News::AlbumRestored { by }
        | api::News::MoreChanges { by, .. } => by == own_user,
        api::News::Chat { user, .. }
        | api::News::MemberNamed { user, .. }
        | api::News::StageOpened { user, .. }
        | api::News::StageAsked { user }
        | api::News::StageProposed { user, .. }
        | api::News::StageVoted { user, .. }
        | api::News::StageKept { user, .. }
        | api::News::StageClosed { user: Some(user) } => user == own_user,
        _ => false,
    }
}
