//! Carries out the steps of a story, and checks their replies.

use super::files::StoryFiles;
use super::format::{Action, Step, at_line};
use super::matching::reply_contains;
use crate::doors::demo::cast::{Cast, not_running_failure};
use crate::doors::demo::peer::{Answer, Peer};
use crate::doors::demo::world::list;
use crate::doors::repl::prompt_text::format_prompt;
use commands::api::{Code, Failure, PromptFacts, Request, Result};

/// Wide enough that no prompt is shortened.
const PROMPT_COLUMNS: usize = 200;

pub struct Player<'a> {
    pub cast: &'a mut Cast,
    pub files: StoryFiles,
}

/// What has come of a step.
pub struct Outcome {
    pub answer: Answer,
    /// The paths for which the step has painted pictures.
    pub made_up: Vec<String>,
}

impl Player<'_> {
    /// The prompt that this peer would show now, or the demo's own.
    pub async fn prompt_of(&self, name: Option<&str>) -> Result<String> {
        let Some(name) = name else { return Ok("demo > ".to_owned()) };
        let peer = self.cast.peer(name)?;
        if !peer.process.is_running() {
            return Ok(format!("{} (killed) > ", peer.name));
        }

        let facts: PromptFacts = peer.get(Request::Prompt).await?;
        let facts = PromptFacts { user: Some(peer.name.clone()), ..facts };
        Ok(format_prompt(&facts, peer.replicas().await?.is_offline, PROMPT_COLUMNS))
    }

    /// Does what a step says. It does not wait for the peers to settle. If a peer refuses a command, that is an answer too.
    pub async fn perform(&mut self, step: &Step) -> Result<Outcome> {
        let text = match &step.action {
            Action::Type(name) => return self.type_line(name, step).await,
            Action::Nothing => String::new(),
            Action::Split(groups) => self.split(groups).await?,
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
    let facts: PromptFacts = peer.get(Request::Prompt).await?;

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

/// Checks that an answer is as its step expects. An error is expected only if the step says what the reply contains.
pub fn check_answer(step: &Step, answer: &Answer, story_name: &str) -> Result<()> {
    let line = step.line();
    let came = answer.text.lines().map(str::trim).collect::<Vec<_>>().join(" / ");

    if answer.is_error && step.expected.is_empty() {
        let why = format!("expected `{line}` to succeed, but the reply was: {came}");
        let hint = "if the story expects this error, write a part of it in the next line";
        return Err(at_line(Failure::new(Code::Internal, why, hint), story_name, step.line_number));
    }

    match step.expected.iter().find(|(_, text)| !reply_contains(&answer.text, text)) {
        Some((line_number, text)) => {
            let why = format!("expected {text:?} after `{line}`, but the reply was: {came}");
            let hint = "a line without a prompt is text that the reply must contain; a comment begins with #";
            Err(at_line(Failure::new(Code::Internal, why, hint), story_name, *line_number))
        }
        None => Ok(()),
    }
}
