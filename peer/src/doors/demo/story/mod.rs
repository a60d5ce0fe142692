//! Stories: `calotype demo FILE` plays a text in which several peers type commands, and `demo -i` lets a person type them.
//!
//! [`format`](mod@format) reads the text into steps, and [`player`] carries each out. After each step the peers settle. In the end
//! they are all connected again, and their albums are compared. This file runs that, and prints it as a session at a terminal.

pub(crate) mod built_in;
mod bursts;
pub(crate) mod files;
pub(crate) mod format;
mod interactive;
mod judging;
mod matching;
mod news;
pub(crate) mod player;

use std::io::{IsTerminal as _, Read as _};
use std::path::{Path, PathBuf};
use std::time::Instant;

use serde::Serialize;

use self::files::StoryFiles;
use self::format::{Action, Step, Story, at_line};
use self::judging::{NewsLine, SEES};
use self::player::{Outcome, Player};
use super::cast::Cast;
use super::comparing::compare_albums;
use super::report::print;
use crate::doors::Invocation;
use cli::api::{Code, Failure, Result};
use cli::demo::Demo;
use cli::ui::{Ui, bytes, fold_for_terminal};
use terminal::clean::clean_uncut;

/// Longest story, in bytes.
const STORY_BYTES_MAX: u64 = 1 << 20;

/// A story that was read, and what is to be done with it.
pub(crate) struct Performance {
    /// What failures call the story.
    name: String,
    story: Story,
    /// Where the user's own photos are looked for.
    own_dirs: Vec<PathBuf>,
    is_interactive: bool,
    shows_messages: bool,
}

/// What `--json` prints for a story that has passed.
#[derive(Serialize)]
struct Transcript {
    steps: Vec<PlayedStep>,
    /// A sentence about each album that was compared in the end.
    albums: Vec<String>,
    seconds: f64,
}

#[derive(Serialize)]
struct PlayedStep {
    line: usize,
    typed: String,
    reply: String,
    /// Whether the reply is an error, which the story has expected.
    failed: bool,
    /// What the peers have got until they had settled.
    news: Vec<NewsLine>,
}

impl Performance {
    /// Reads the story, before any process is started. `None` if the flags ask for the built-in demo or the gallery.
    pub(crate) fn prepare(invocation: &Invocation, flags: &Demo) -> Result<Option<Self>> {
        if flags.interactive && (invocation.flags.json || !std::io::stdin().is_terminal()) {
            let hint = "write the lines into a file, and play that with `calotype demo FILE`";
            let cause =
                if invocation.flags.json { "`demo -i` has no JSON" } else { "`demo -i` needs a terminal" };
            return Err(Failure::new(Code::Usage, cause, hint));
        }

        let mut own_dirs = vec![invocation.cwd.clone()];
        let (name, story) = match &flags.story {
            Some(typed_path) => {
                let path = invocation.absolute(typed_path);
                let name = typed_path.display().to_string();
                let story = match built_in::named(&name).filter(|_| !path.is_file()) {
                    Some(story) => {
                        // A built-in story plays alike in every folder.
                        own_dirs.clear();
                        story?
                    }
                    None => {
                        own_dirs.splice(0..0, path.parent().map(Path::to_owned));
                        Story::read(&read_file(&path, &name)?, &name)?
                    }
                };
                (name, story)
            }
            None if flags.interactive => (String::new(), Story::default()),
            None => return Ok(None),
        };
        Ok(Some(Performance {
            name,
            story,
            own_dirs,
            is_interactive: flags.interactive,
            shows_messages: flags.messages,
        }))
    }

    pub(crate) fn is_interactive(&self) -> bool {
        self.is_interactive
    }

    /// Starts the peers and plays the story. The caller ends them.
    pub(crate) async fn run(self, cast: &mut Cast, invocation: &Invocation) -> Result<()> {
        let start = Instant::now();
        let ui = invocation.ui();

        // All peers start together, so that a line can add a member whose own first line comes later.
        cast.start_central().await?;
        cast.add_peers(&self.story.peer_names()).await?;

        let user_home = invocation.user_home.clone();
        let files = StoryFiles { typing_dir: cast.files_dir(), own_dirs: self.own_dirs.clone(), user_home };
        let mut player = Player::new(cast, files);
        player.news.shows_messages = self.shows_messages;

        let mut steps = Vec::new();
        for step in &self.story.steps {
            steps.push(self.play_step(&mut player, step, &ui).await?);
        }
        print_comments(&self.story.closing_comments, &ui);

        if self.is_interactive {
            return Box::pin(interactive::run(player, &self.story, invocation)).await;
        }

        let at_end = |failure: Failure| Failure {
            message: format!("{}, at the end: {}", self.name, failure.message),
            ..failure
        };
        cast.reunite().await.map_err(at_end)?;
        let albums = compare_albums(cast, |_| true).await.map_err(at_end)?;

        let seconds = start.elapsed().as_millis() as f64 / 1000.0;
        print_transcript(&Transcript { steps, albums, seconds }, &ui);
        Ok(())
    }

    async fn play_step(&self, player: &mut Player<'_>, step: &Step, ui: &Ui) -> Result<PlayedStep> {
        let at_step = |failure| at_line(failure, &self.name, step.line_number);

        print_comments(&step.comments, ui);
        if step.action != Action::Nothing {
            let prompt = player.prompt_of(step.peer.as_deref()).await.map_err(at_step)?;
            print(&format!("{}{}\n", ui.out.bold(&prompt), clean_uncut(&step.typed)), ui);
        }

        let outcome = player.perform(step).await.map_err(at_step)?;
        print_outcome(&outcome, ui);

        let verdict = player.finish(step, &outcome.answer, &self.name).await.map_err(at_step)?;
        print_news(&verdict.news, ui);
        verdict.result?;

        let answer = outcome.answer;
        Ok(PlayedStep {
            line: step.line_number,
            typed: step.line(),
            reply: answer.text,
            failed: answer.is_error,
            news: verdict.news,
        })
    }
}

fn read_file(path: &Path, name: &str) -> Result<Vec<u8>> {
    let mut text = Vec::new();
    let read =
        std::fs::File::open(path).and_then(|file| file.take(STORY_BYTES_MAX + 1).read_to_end(&mut text));

    if let Err(error) = read {
        let hint = format!("name a text file, or a built-in story: {}", built_in::names().join(", "));
        return Err(Failure::new(Code::NotFound, format!("cannot read the story {name}: {error}"), hint));
    }
    if text.len() as u64 > STORY_BYTES_MAX {
        let why = format!("{name} is longer than {}, the limit for a story", bytes(STORY_BYTES_MAX));
        return Err(Failure::new(Code::TooLarge, why, "check that it is the right file"));
    }
    Ok(text)
}

fn print_comments(comments: &[String], ui: &Ui) {
    for comment in comments {
        let text = if comment.is_empty() { String::new() } else { ui.out.dim(&clean_uncut(comment)) };
        print(&format!("{text}\n"), ui);
    }
}

fn print_outcome(outcome: &Outcome, ui: &Ui) {
    for path in &outcome.made_up {
        let note = format!("(there is no file {}, so a picture was made up)", clean_uncut(path));
        print(&format!("{}\n", ui.out.dim(&note)), ui);
    }

    // The peer has printed into a file, so its reply is folded only now.
    print(&fold_for_terminal(&outcome.answer.text, &std::io::stdout()), ui);
}

fn print_news(news: &[NewsLine], ui: &Ui) {
    for NewsLine { peer, text } in news {
        print(&format!("{}\n", ui.out.warn(&clean_uncut(&format!("{peer}{SEES} {}", text.trim())))), ui);
    }
}

fn print_transcript(transcript: &Transcript, ui: &Ui) {
    if ui.json {
        let _ = ui.print_text(&cli::ui::json::to_line(transcript));
        return;
    }

    print("\n", ui);
    for sentence in &transcript.albums {
        print(&format!("{} {}\n", ui.out.good("✓"), clean_uncut(sentence)), ui);
    }
    print(&format!("{}\n", ui.out.good(&format!("the story held, in {:.1} s", transcript.seconds))), ui);
}
