//! `calotype demo -i`: one prompt for all peers. A line that begins with a name and `>` is typed by that peer, and so are the
//! lines after it. Each line is a step of a story, and `/saveStory` writes them into a file.

use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

use super::format::{Action, Step, Story};
use super::player::Player;
use super::{print_news, print_outcome};
use crate::doors::demo::world::list;
use crate::doors::interrupt::Interrupt;
use crate::doors::prompted_line::PromptedLine;
use crate::doors::repl::completion_source::CompletionSource;
use crate::doors::repl::reader::{ReadResult, Reader};
use crate::doors::repl::slips::InputLine;
use crate::doors::{Invocation, report_failure};
use cli::api::{Code, Failure, Result};
use cli::names::Spelling;
use cli::ui::failure::ERROR_LABEL;
use cli::ui::{Ui, clean};
use cli::{bare, command_line};

/// The peers of a session that begins without a story.
const FIRST_PEERS: [&str; 3] = ["alice", "bob", "carol"];

const HELP: &str = "\
  bob > /list                 type as bob from now on; a new name starts a new peer
  /split alice bob | carol    let the peers reach only their own group, until /heal
  /lose 30%, /repeat 30%      drop or double that much gossip, until /heal
  /reorder 30%, /delay 2s     let gossip be overtaken, or be late, until /heal
  /seed 7                     choose which messages are hit
  /kill NAME, /restart NAME   crash a peer or the central, and start it again
  /strategy op|delta|state    set how this peer sends its changes
  /burst bob carol            show what rating all photos costs each of them
  /saveStory FILE             save this session; calotype demo FILE plays it again
";

struct Session<'a> {
    player: Player<'a>,
    /// The name of the peer whose prompt is shown.
    typist: String,
    /// The session so far, as the lines of a story.
    lines: Vec<String>,
    /// The file that this session has saved last. It may be written again.
    saved_file: Option<PathBuf>,
    cwd: PathBuf,
    ui: Ui,
}

/// Reads and plays lines until Ctrl-D. `story` has been played before, and becomes the beginning of the session.
pub(crate) async fn run(player: Player<'_>, story: &Story, invocation: &Invocation) -> Result<()> {
    if story.steps.is_empty() {
        player.cast.add_peers(&FIRST_PEERS).await?;
    }
    let names: Vec<String> = player.cast.peers().iter().map(|peer| peer.name.clone()).collect();

    let ui = Ui { spelling: Spelling::Slash, ..invocation.ui() };
    let typist = names.first().cloned().unwrap_or_default();
    let completion_source = CompletionSource::new(player.cast.peer(&typist)?.control().clone(), invocation);
    let (mut reader, _) = Reader::start(completion_source, &player.cast.dir().join("history"), ui.out)?;
    let mut interrupt = Interrupt::listen()?;

    let greeting = format!(
        "The peers are {}. Besides the usual commands, you can type these. Ctrl-D ends.",
        list(&names)
    );
    ui.print_message(&format!("{greeting}\n  {HELP}"));

    let lines = lines_of(story);
    let mut session = Session { player, typist, lines, saved_file: None, cwd: invocation.cwd.clone(), ui };
    let mut begun = String::new();
    loop {
        let prompt = session.player.prompt_of(Some(&session.typist)).await;
        reader.completion_source.follow(session.player.cast.peer(&session.typist)?.control().clone());
        reader.start_line(
            prompt.unwrap_or_else(|_| format!("{} > ", session.typist)),
            std::mem::take(&mut begun),
        );

        let input = match reader.next().await {
            ReadResult::Input(input) => input,
            ReadResult::End => return Ok(()),
            ReadResult::Interrupted { .. } | ReadResult::NotUtf8 { .. } => continue,
        };
        begun = input.begun;

        interrupt.forget();
        for line in &input.lines {
            let result = tokio::select! {
                result = Box::pin(session.run_line(line)) => result,
                () = interrupt.pressed() => Err(Failure::new(Code::Usage, "stopped; what was done by then stays", "")),
            };
            match result {
                Ok(ControlFlow::Continue(())) => {}
                Ok(ControlFlow::Break(())) => return Ok(()),
                // The rest of a paste may count on this line.
                Err(failure) => {
                    report_failure(&session.ui, &failure);
                    break;
                }
            }
        }
    }
}

impl Session<'_> {
    async fn run_line(&mut self, line: &InputLine) -> Result<ControlFlow<()>> {
        if line.text.starts_with('#') {
            self.lines.push(line.text.clone());
            return Ok(ControlFlow::Continue(()));
        }

        // `bob>` and `bob > hello` are meant as prompts too if there is such a peer.
        let typist = self.typist.clone();
        let spaced = line.text.replacen('>', " >", 1);
        let is_known = |prompted: &PromptedLine<'_>| self.player.cast.peer(prompted.user).is_ok();
        let prompted =
            PromptedLine::read(&line.text).or_else(|| PromptedLine::read_loosely(&spaced).filter(is_known));
        let prompted = match (prompted, &line.slip) {
            (Some(prompted), _) => prompted,
            (None, Some(slip)) => return Err(slip.failure.clone()),
            (None, None) => PromptedLine { user: &typist, album: None, has_state: false, typed: &line.text },
        };

        let (command, rest) = prompted.typed.split_once(' ').unwrap_or((prompted.typed, ""));
        let known_command = command.strip_prefix('/').and_then(bare::command_named);
        if known_command == Some("quit") {
            return Ok(ControlFlow::Break(()));
        }
        if ["/savestory", "/save-story"].contains(&command.to_lowercase().as_str()) {
            self.save(rest)?;
            return Ok(ControlFlow::Continue(()));
        }

        self.play(&Step::new(&prompted)?).await?;
        if known_command == Some("help") && rest.is_empty() {
            self.ui.print_message(&format!("\nIn this demo you can also type:\n  {HELP}"));
        }
        Ok(ControlFlow::Continue(()))
    }

    async fn play(&mut self, step: &Step) -> Result<()> {
        if let Some(name) = &step.peer {
            self.player.cast.add_peers(&[name.as_str()]).await?;
            self.typist.clone_from(name);
        }

        let outcome = self.player.perform(step).await?;
        print_outcome(&outcome, &self.ui);

        // Other replies have random digits or times, so only the fact of an error is expected when the story is played.
        if step.action != Action::Nothing {
            self.lines.push(step.line());
        }
        if outcome.answer.is_error {
            self.lines
                .push(if outcome.answer.text.contains(ERROR_LABEL) { ERROR_LABEL } else { "..." }.to_owned());
        }

        // A typed line expects nothing, and its error has been shown.
        let verdict = self.player.finish(step, &outcome.answer, "").await?;
        print_news(&verdict.news, &self.ui);
        Ok(())
    }

    fn save(&mut self, arguments: &str) -> Result<()> {
        let words = command_line::split(arguments)?;
        let [name] = &words[..] else {
            return Err(Failure::new(
                Code::Usage,
                "/saveStory takes one file",
                "for example: /saveStory my.story",
            ));
        };
        let path = match (Path::new(name).strip_prefix("~"), &self.player.files.user_home) {
            (Ok(in_home), Some(home)) => home.join(in_home),
            _ => self.cwd.join(name),
        };

        // A peer that has typed nothing may still have been added to an album, so all are introduced.
        let introductions = self.player.cast.peers().iter().map(|peer| format!("{} >", peer.name));
        let text: String = introductions.chain(self.lines.iter().cloned()).map(|line| line + "\n").collect();

        let is_own_file = self.saved_file.as_ref() == Some(&path);
        platform::disk::Destination::new(&path, is_own_file).write(text.as_bytes()).map_err(|error| {
            Failure::new(
                Code::Denied,
                format!("cannot write {name}: {error}"),
                "name a file that does not exist yet",
            )
        })?;

        self.saved_file = Some(path);
        self.ui.print_message(&format!("saved; to play it: calotype demo {}\n", clean(arguments.trim())));
        Ok(())
    }
}

/// The lines of a story that has been played, without those that only introduce a peer.
fn lines_of(story: &Story) -> Vec<String> {
    let mut lines = Vec::new();
    for step in &story.steps {
        lines.extend(step.comments.iter().cloned());
        if step.action != Action::Nothing {
            lines.push(step.line());
        }

        // The saved prompts are no longer those of a terminal, and without them pasted lines would be judged more strictly.
        if !step.terminals.is_empty() {
            lines.extend(step.expected.first().map(|_| "...".to_owned()));
            continue;
        }
        lines.extend(step.expected.iter().map(|(_, text)| text.clone()));
    }
    lines.extend(story.closing_comments.iter().cloned());
    lines
}
