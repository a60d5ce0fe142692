//! Carries out the steps of a story, and checks their replies and their news.

use std::time::{Duration, Instant};

use node::run::GossipFaults;

use super::files::StoryFiles;
use super::format::{Action, Step, at_line};
use super::judging::{Expectation, Mismatch, NewsLine, Observed};
use super::news::{NewsCollector, StepNews};
use crate::doors::demo::cast::{Cast, not_running_failure};
use crate::doors::demo::peer::{Answer, Peer};
use crate::doors::demo::world::list;
use crate::doors::repl::prompt_text::format_prompt;
use cli::api::Command as _;
use cli::api::{Code, Failure, PromptFacts, Result};
use cli::bare;

/// Wide enough that no prompt is shortened.
const PROMPT_COLUMNS: usize = 200;
/// How long a story waits for news that it expects. A peer tells of a lost conflict only after a pause in the sync.
const NEWS_WAIT: Duration = Duration::from_secs(10);
/// The commands that only look, and whose reply is another one on a terminal.
const LISTS: [&str; 5] = ["get-images", "search", "timeline", "duplicates", "status"];

pub(crate) struct Player<'a> {
    pub cast: &'a mut Cast,
    pub files: StoryFiles,
    pub news: NewsCollector,
    /// What each peer has got since it last typed a line.
    unread_news: Vec<NewsLine>,
    /// All news about connections. A real prompt holds that back for some seconds, so it can stand below later lines.
    connections: Vec<NewsLine>,
}

/// What has come of a step.
pub(crate) struct Outcome {
    pub answer: Answer,
    /// The paths for which the step has painted pictures.
    pub made_up: Vec<String>,
}

/// What the peers have got after a step, and whether the step was as the story expects.
pub(crate) struct Verdict {
    pub news: Vec<NewsLine>,
    pub result: Result<()>,
}

impl<'a> Player<'a> {
    pub(crate) fn new(cast: &'a mut Cast, files: StoryFiles) -> Self {
        Player { cast, files, news: NewsCollector::new(), unread_news: Vec::new(), connections: Vec::new() }
    }

    /// The prompt that this peer would show now, or the demo's own.
    pub(crate) async fn prompt_of(&self, name: Option<&str>) -> Result<String> {
        let Some(name) = name else { return Ok("demo > ".to_owned()) };
        let peer = self.cast.peer(name)?;
        if !peer.process.is_running() {
            return Ok(format!("{} (killed) > ", peer.name));
        }

        let facts: PromptFacts = peer.get(cli::api::Prompt::default().in_current_album()).await?;
        let facts = PromptFacts { user: Some(peer.name.clone()), ..facts };
        Ok(format_prompt(&facts, PROMPT_COLUMNS))
    }

    /// Does what a step says. It does not wait for the peers to settle. If a peer refuses a command, that is an answer too.
    pub(crate) async fn perform(&mut self, step: &Step) -> Result<Outcome> {
        self.news.begin_step(self.cast).await?;

        let faults = self.cast.faults().unwrap_or_default();
        let text = match &step.action {
            Action::Type(name) => return self.type_line(name, step).await,
            Action::Nothing => String::new(),
            Action::Split(groups) => self.split(groups).await?,
            Action::Lose(percent) => {
                self.cast.disturb(Some(GossipFaults { lost_percent: *percent, ..faults })).await?;
                format!("each peer loses {percent}% of the gossip that it gets\n")
            }
            Action::Repeat(percent) => {
                self.cast.disturb(Some(GossipFaults { repeated_percent: *percent, ..faults })).await?;
                format!("{percent}% of the gossip arrives twice\n")
            }
            Action::Reorder(percent) => {
                self.cast.disturb(Some(GossipFaults { reordered_percent: *percent, ..faults })).await?;
                format!("{percent}% of the gossip waits until its sender's next message has overtaken it\n")
            }
            Action::Delay(delay_ms) => {
                self.cast.disturb(Some(GossipFaults { delay_ms: *delay_ms, ..faults })).await?;
                format!("all gossip arrives {delay_ms} ms late, and the story does not wait for it\n")
            }
            Action::Seed(seed) => {
                self.cast.set_seed(*seed).await?;
                format!("the seed {seed} decides which gossip is lost, repeated or reordered\n")
            }
            Action::Burst(names) => super::bursts::play(self.cast, names).await?,
            Action::Kill(name) => {
                self.cast.kill(name).await?;
                format!("{name} was killed\n")
            }
            Action::Restart(name) => {
                self.cast.restart(name).await?;
                format!("{name} is running again\n")
            }
            Action::Strategy { peer: name, strategy } => {
                // A peer takes its strategy when it starts.
                let peer = self.cast.peer_mut(name)?;
                let has_changed = std::mem::replace(&mut peer.strategy, strategy) != *strategy;
                if has_changed && peer.process.is_running() {
                    self.cast.restart(name).await?;
                }
                format!("{name} sends changes with the strategy {strategy}\n")
            }
        };
        Ok(Outcome { answer: Answer { text, is_error: false }, made_up: Vec::new() })
    }

    /// Lets the peers settle after [`Self::perform`], and judges the step.
    pub(crate) async fn finish(&mut self, step: &Step, answer: &Answer, story_name: &str) -> Result<Verdict> {
        self.cast.settle().await?;

        let typist = match &step.action {
            Action::Type(name) => Some(self.cast.peer(name)?),
            _ => None,
        };
        let typist_name = typist.map(|peer| peer.name.as_str());
        self.unread_news.retain(|news| Some(news.peer.as_str()) != typist_name);

        let first_word = step.typed.split_whitespace().next().unwrap_or_default();
        let command = first_word.strip_prefix('/').and_then(bare::command_named).unwrap_or_default();
        let told_peer = typist_name.filter(|_| matches!(command, "online" | "enter-album"));

        // A list may have been pasted from a terminal, or from what a story prints.
        let mut other_look = None;
        if let Some(peer) = typist.filter(|_| !step.terminals.is_empty() && LISTS.contains(&command)) {
            other_look = Some(peer.type_at_terminal(&step.typed, &self.files.typing_dir).await?);
        }

        let delay = Duration::from_millis(self.cast.faults().map_or(0, |faults| faults.delay_ms));
        let deadline = Instant::now() + delay + NEWS_WAIT;
        loop {
            let news = self.news.read(self.cast, told_peer).await?;

            let mut judged = self.judge(step, other_look.as_ref().unwrap_or(answer), &news);
            if judged.is_err() && self.judge(step, answer, &news).is_ok() {
                judged = Ok(());
            }

            let may_be_late = matches!(judged, Err(Mismatch::Line(position)) if may_be_news(step, position));
            if may_be_late && Instant::now() < deadline {
                continue;
            }

            self.unread_news.extend(news.lines.iter().cloned());
            self.connections.extend(news.connections);

            let result = judged.map_err(|mismatch| mismatch_failure(step, answer, &mismatch, story_name));
            return Ok(Verdict { news: news.lines, result });
        }
    }

    fn judge(&self, step: &Step, answer: &Answer, news: &StepNews) -> Result<(), Mismatch> {
        let step_news = [&news.lines[..], &news.connections].concat();

        let mut pasted_news = [&self.unread_news[..], &self.connections, &step_news].concat();
        pasted_news.retain(|news| step.terminals.contains(&news.peer.to_lowercase()));

        let observed = Observed {
            typed: &step.typed,
            reply: &answer.text,
            has_failed: answer.is_error,
            news: &step_news,
            pasted_news: (!step.terminals.is_empty()).then_some(&pasted_news[..]),
        };
        observed.judge(&Vec::from_iter(step.expected.iter().map(|(_, text)| text.as_str())))
    }

    async fn type_line(&self, name: &str, step: &Step) -> Result<Outcome> {
        let peer = self.cast.peer(name)?;
        if !peer.process.is_running() {
            return Err(not_running_failure(name));
        }
        if let Some(album) = &step.album {
            check_album(peer, album).await?;
        }

        let line = self.files.prepare(&step.typed)?;
        let answer = peer.type_line(&line.text, &self.files.typing_dir).await?;
        Ok(Outcome { answer, made_up: line.made_up })
    }

    async fn split(&mut self, groups: &[Vec<String>]) -> Result<String> {
        self.cast.split(groups).await?;
        if groups.is_empty() && self.cast.faults().is_some() {
            self.cast.disturb(None).await?;
            return Ok("all peers reach each other, and their gossip is no longer disturbed\n".to_owned());
        }
        if groups.is_empty() {
            return Ok("the peers are no longer split\n".to_owned());
        }

        let groups: Vec<String> = self.cast.groups().iter().map(|names| list(names)).collect();
        if groups.len() < 2 {
            let hint = "put | between the groups, as in `demo > /split alice bob | carol`";
            return Err(Failure::new(Code::Usage, "this puts all peers into one group", hint));
        }
        Ok(format!("split into {} groups: {}\n", groups.len(), groups.join(" | ")))
    }
}

/// Checks that a peer is in the album that its prompt names, since the command would otherwise act on another one.
async fn check_album(peer: &Peer, named_album: &str) -> Result<()> {
    let facts: PromptFacts = peer.get(cli::api::Prompt::default().in_current_album()).await?;

    // A real prompt shortens a long name with an ellipsis, and the name itself may end in brackets.
    let is_named = |album: &String| match named_album.strip_suffix('…') {
        Some(beginning) => album.starts_with(beginning),
        None => album == named_album || album.starts_with(&format!("{named_album} (")),
    };
    if facts.album.as_ref().is_some_and(is_named) {
        return Ok(());
    }

    let album = facts.album.unwrap_or_else(|| "no album".to_owned());
    let why = format!("the prompt names {named_album}, but {} is in {album}", peer.name);
    Err(Failure::new(Code::Usage, why, format!("type `{} > /enterAlbum {named_album}` first", peer.name)))
}

/// Whether news that is still to come could make this expected line true.
fn may_be_news(step: &Step, position: usize) -> bool {
    match Expectation::read(&step.expected[position].1) {
        Expectation::InReply(_) => !step.terminals.is_empty(),
        Expectation::NotInReply(_) => false,
        Expectation::News { .. } => true,
    }
}

fn mismatch_failure(step: &Step, answer: &Answer, mismatch: &Mismatch, story_name: &str) -> Failure {
    let line = step.line();
    let reply = answer.text.lines().map(str::trim).collect::<Vec<_>>().join(" / ");

    let Mismatch::Line(position) = mismatch else {
        let why = format!("expected `{line}` to succeed, but the reply was: {reply}");
        let hint = "if the story expects this error, write `error:` and a part of it in the next line";
        return at_line(Failure::new(Code::Internal, why, hint), story_name, step.line_number);
    };

    let (line_number, expected) = &step.expected[*position];
    let (why, hint) = match Expectation::read(expected) {
        Expectation::InReply(text) => (
            format!("expected {text:?} after `{line}`, but the reply was: {reply}"),
            "a line without a prompt is text that the reply must contain, in whole words; a comment begins with #",
        ),
        Expectation::NotInReply(text) => {
            (format!("expected no {text:?} after `{line}`, but the reply was: {reply}"), "")
        }
        Expectation::News { peer, text } => (
            format!("expected {peer} to see {text:?} after `{line}`, but no such news came"),
            "expect news below the line that lets it arrive, such as /heal",
        ),
    };
    at_line(Failure::new(Code::Internal, why, hint), story_name, *line_number)
}
