//! Collects the news that the peers of a story get, and words it as their prompts would.

use std::collections::BTreeMap;
use std::time::Duration;

use cli::api::Command as _;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio_util::task::AbortOnDropHandle;

use super::judging::NewsLine;
use crate::doors::demo::cast::Cast;
use crate::doors::demo::peer::Peer;
use crate::doors::recipe_names::with_image_names;
use crate::doors::repl::news_feed::{is_left_out, is_own_action};
use cli::api::{MessageLine, News, Notice, PromptFacts, Result};
use cli::ui::{message_line, notice};

/// News comes by a connection of its own, so some may still be on its way when the peers have settled.
const QUIET_TIME: Duration = Duration::from_millis(15);

/// The news of one step.
#[derive(Default)]
pub(crate) struct StepNews {
    pub lines: Vec<NewsLine>,
    /// Who has come online or gone. The prompts show that too, so it is not printed.
    pub connections: Vec<NewsLine>,
}

/// What a peer reports.
enum Report {
    Notice(Notice),
    Message(MessageLine),
}

pub(crate) struct NewsCollector {
    /// Whether all messages between the peers count as news. Otherwise only those do that arrive while the gossip has faults.
    pub shows_messages: bool,
    /// For each peer, the id of its process and the tasks that listen to it.
    listeners: BTreeMap<String, (u32, [AbortOnDropHandle<()>; 2])>,
    sender: UnboundedSender<(String, Report)>,
    receiver: UnboundedReceiver<(String, Report)>,
    /// Whether the gossip had faults when this step began.
    has_faults: bool,
    /// The messages of this step that are shown.
    messages: Vec<NewsLine>,
    /// What has come in this step, each with the name of its peer.
    notices: Vec<(String, Notice)>,
}

impl NewsCollector {
    pub(crate) fn new() -> Self {
        let (sender, receiver) = unbounded_channel();
        NewsCollector {
            shows_messages: false,
            listeners: BTreeMap::new(),
            sender,
            receiver,
            has_faults: false,
            messages: Vec::new(),
            notices: Vec::new(),
        }
    }

    /// Begins a step, and listens to the peers that have started since the last one. What a peer gets while it starts is no news.
    pub(crate) async fn begin_step(&mut self, cast: &Cast) -> Result<()> {
        self.notices.clear();
        self.messages.clear();
        self.has_faults = cast.faults().is_some();

        for peer in cast.peers().iter().filter(|peer| peer.process.is_running()) {
            let pid = peer.process.pid();
            if self.listeners.get(&peer.name).is_some_and(|(known_pid, _)| *known_pid == pid) {
                continue;
            }

            let mut stream = peer.control().watch().await?;
            stream.wait_until_accepted().await?;

            let (name, sender) = (peer.name.clone(), self.sender.clone());
            let news_task = platform::tasks::spawn(async move {
                while let Ok(Some(notice)) = stream.next().await {
                    let _ = sender.send((name.clone(), Report::Notice(notice)));
                }
            });

            let mut stream = peer.control().follow_messages().await?;
            let (name, sender) = (peer.name.clone(), self.sender.clone());
            let messages_task = platform::tasks::spawn(async move {
                while let Ok(Some(message)) = stream.next_message().await {
                    let _ = sender.send((name.clone(), Report::Message(message)));
                }
            });
            self.listeners
                .insert(peer.name.clone(), (pid, [news_task, messages_task].map(AbortOnDropHandle::new)));
        }
        Ok(())
    }

    /// All news of this step so far. `told_peer` has got a reply that tells what has happened in the album.
    pub(crate) async fn read(&mut self, cast: &Cast, told_peer: Option<&str>) -> Result<StepNews> {
        while let Ok(Some((name, report))) = tokio::time::timeout(QUIET_TIME, self.receiver.recv()).await {
            match report {
                Report::Notice(notice) if !is_left_out(&notice) => self.notices.push((name, notice)),
                Report::Message(message)
                    if self.shows_messages || (self.has_faults && message.direction == MessageLine::IN) =>
                {
                    self.messages.push(NewsLine { peer: name, text: message_line::text(&message) });
                }
                Report::Notice(_) | Report::Message(_) => {}
            }
        }

        let mut news = StepNews { lines: self.messages.clone(), ..StepNews::default() };
        for peer in cast.peers().iter().filter(|peer| peer.process.is_running()) {
            let is_told = told_peer == Some(&peer.name);
            let mut changes = Vec::new();

            for (_, notice) in self.notices.iter().filter(|(name, _)| *name == peer.name) {
                match notice.news {
                    News::PeerJoined { .. }
                    | News::PeerLeft { .. }
                    | News::CentralUp { .. }
                    | News::CentralDown { .. } => {
                        news.connections
                            .push(NewsLine { peer: peer.name.clone(), text: notice::text(notice) });
                    }
                    // Such a reply only counts the lines of the chat.
                    News::Chat { .. } => changes.push(notice.clone()),
                    _ if is_told && notice::is_in_history(notice) => {}
                    _ => changes.push(notice.clone()),
                }
            }
            news.lines.extend(summarise(peer, changes).await?);
        }
        Ok(news)
    }
}

async fn summarise(peer: &Peer, mut notices: Vec<Notice>) -> Result<Vec<NewsLine>> {
    if notices.is_empty() {
        return Ok(Vec::new());
    }

    let facts: PromptFacts = peer.get(cli::api::Prompt::default().in_current_album()).await?;
    notices.retain(|notice| !is_own_action(notice, facts.user.as_deref()));
    let notices = with_image_names(notices, peer.control()).await;

    let lines = notice::summary_at_prompt(&notices, facts.album.as_deref());
    Ok(lines.into_iter().map(|text| NewsLine { peer: peer.name.clone(), text }).collect())
}
