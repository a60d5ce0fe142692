//! What a script does while it waits for its next line, as when it is fed through a FIFO. Like the prompt, it keeps its peer online
//! and shows what the others do. The news goes to stderr, so that stdout has only the answers.

use std::ops::ControlFlow;
use std::time::Duration;

use cli::api::Command as _;
use tokio_util::task::AbortOnDropHandle;

use super::Script;
use crate::doors::lasting_news::LastingNews;
use crate::doors::recipe_names::with_image_names;
use crate::doors::repl::news_feed::{collect_notices, is_own_action};
use crate::doors::{CANCELLED, report_failure};
use cli::api::{PromptFacts, Result};
use cli::control::Control;
use cli::host::Host;
use cli::ui::{Ui, notice};

/// After this long without a line, a script that has no node starts one. A script from a file or from `printf` never waits so long.
const START_DELAY: Duration = Duration::from_millis(200);

impl Script<'_> {
    /// Waits for the next line; `None` after the last one. Breaks with an exit code at Ctrl-C, or if the script's node fails.
    pub(super) async fn next_line(&mut self, ui: &Ui) -> ControlFlow<u8, Option<Result<String>>> {
        let mut may_start_node = true;
        loop {
            if self.lines.is_waiting() {
                self.follow_news(ui);
            }

            let Script { lines, interrupt, host, news, .. } = self;
            let has_no_node = host.is_none();
            let is_attached = host.as_ref().is_some_and(|host| !host.is_own());
            let node_ended = async {
                match (host.as_ref(), news.as_mut()) {
                    // The news ends when the node of another process does.
                    (Some(_), Some(news)) if is_attached => {
                        let _ = news.await;
                        Ok(())
                    }
                    (Some(host), _) => host.ended().await,
                    (None, _) => std::future::pending().await,
                }
            };

            let node_result = tokio::select! {
                biased;
                () = interrupt.pressed() => return ControlFlow::Break(CANCELLED),
                line = lines.next() => return ControlFlow::Continue(line),
                result = node_ended => Some(result),
                () = tokio::time::sleep(START_DELAY), if has_no_node && may_start_node => None,
            };

            match node_result {
                Some(Err(failure)) => return ControlFlow::Break(report_failure(ui, &failure)),
                Some(Ok(())) => {
                    self.news = None;
                    if let Some(host) = self.host.take() {
                        host.close().await;
                    }

                    // Whoever has shut down the script's own node wants the home for something else.
                    may_start_node = is_attached;
                }
                None => {
                    may_start_node = false;

                    // If the node cannot start, the next command tries again and reports why.
                    let settings = &self.invocation.settings;
                    if node::has_account(&settings.home.value) {
                        self.host = Host::open(settings).await.ok();
                    }
                }
            }
        }
    }

    /// Starts to print the news of the script's node, unless that is done already.
    fn follow_news(&mut self, ui: &Ui) {
        let Some(host) = &self.host else { return };
        let is_stand_in = host.missing_home_note(&self.invocation.settings).is_some();
        if is_stand_in || self.news.as_ref().is_some_and(|news| !news.is_finished()) {
            return;
        }

        let task = platform::tasks::spawn(print_news(host.control.clone(), ui.clone()));
        self.news = Some(AbortOnDropHandle::new(task));
    }
}

/// Ends when the node does.
async fn print_news(control: Control, ui: Ui) {
    let Ok(stream) = control.watch().await else { return };
    let mut news = LastingNews::new(stream);

    while let Some(mut notices) = collect_notices(&mut news).await {
        let facts: PromptFacts =
            control.get(cli::api::Prompt::default().in_current_album()).await.unwrap_or_default();
        notices.retain(|notice| !is_own_action(notice, facts.user.as_deref()));

        let notices = with_image_names(notices, &control).await;
        for line in notice::summary_at_prompt(&notices, facts.album.as_deref()) {
            ui.print_message(&format!("{line}\n"));
        }
    }
}
