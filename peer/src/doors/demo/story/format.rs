//! Reads the text of a story into its steps. docs/reference/stories.md describes the format.
//!
//! ```text
//! # A comment.
//! alice > /why cat.jpg        a step: alice types a command
//! cat.jpg is in trip          text that its reply must contain
//! ! dog.jpg                   text that it must not contain
//! bob sees: alice added       news that a peer must get
//! demo > /kill alice          a step that the demo itself carries out
//! ```

use super::judging::{Expectation, NEXT_STEP};
use crate::doors::demo::cast::CENTRAL;
use crate::doors::encoding;
use crate::doors::prompted_line::{NOBODY, PromptedLine};
use cli::api::{Code, Failure, Result};
use cli::{bare, command_line};

/// The name in the prompt of a line that no peer types.
const NARRATOR: &str = "demo";
const STRATEGIES: [&str; 3] = ["op", "delta", "state"];
/// The longest `/delay`. After half a minute, anti-entropy would have brought the change anyway.
const DELAY_MAX_MS: u64 = 30_000;
/// How the lines begin with which a prompt ends a summary of news. They look like commands without a prompt.
const SUMMARY_ENDINGS: [&str; 2] = ["/log shows each change", "/chat shows the whole chat"];

#[derive(Debug, Default, PartialEq)]
pub(crate) struct Story {
    pub steps: Vec<Step>,
    /// The comments after the last step.
    pub closing_comments: Vec<String>,
    /// Whether some prompt has its state in brackets, as in a session that was pasted from terminals.
    is_pasted: bool,
    /// Whether the lines that are being read are what a terminal shows while a peer starts or registers.
    is_in_start: bool,
}

/// A line with a prompt, and what is expected of its reply.
#[derive(Debug, PartialEq)]
pub(crate) struct Step {
    /// Counted from 1.
    pub line_number: usize,
    /// The comments between the step before and this one, with their `#`. An empty line is an empty comment.
    pub comments: Vec<String>,
    /// The peer at the prompt. `None` for `demo >` and `central >`.
    pub peer: Option<String>,
    /// The album that the prompt names.
    pub album: Option<String>,
    /// What follows the prompt.
    pub typed: String,
    pub action: Action,
    /// The lines below the prompt, each with its number.
    pub expected: Vec<(usize, String)>,
    /// In a pasted session, the peers from whose terminals those lines can be, in lower case. Otherwise it is empty.
    pub terminals: Vec<String>,
}

#[derive(Debug, PartialEq)]
pub(crate) enum Action {
    /// The line only introduces its peer.
    Nothing,
    /// The peer of this name types the line, as an ordinary command or as chat.
    Type(String),
    /// Without groups, this is `/heal`.
    Split(Vec<Vec<String>>),
    /// This and the next two have the share of the gossip, in percent.
    Lose(u8),
    Repeat(u8),
    Reorder(u8),
    /// In milliseconds.
    Delay(u64),
    Seed(u64),
    /// The names of the peers.
    Burst(Vec<String>),
    Kill(String),
    Restart(String),
    Strategy {
        peer: String,
        strategy: &'static str,
    },
}

impl Story {
    /// Reads a story's file. `name` is what failures call it.
    pub(crate) fn read(bytes: &[u8], name: &str) -> Result<Story> {
        let text = encoding::decode(bytes, name)?;

        let mut story = Story::default();
        for (line_number, line) in (1..).zip(text.trim_end().replace("\r\n", "\n").split(['\n', '\r'])) {
            story.add_line(line_number, line).map_err(|failure| at_line(failure, name, line_number))?;
        }

        if story.peer_names().is_empty() {
            let hint = "begin with a line such as `alice > /createAlbum trip`";
            return Err(Failure::new(Code::Usage, format!("no peer types anything in {name}"), hint));
        }

        if story.is_pasted {
            story.note_terminals();
        }
        Ok(story)
    }

    /// A terminal shows news below its last reply, or above its next prompt.
    fn note_terminals(&mut self) {
        let mut next_peer = None;
        for step in self.steps.iter_mut().rev() {
            let peer = step.peer.as_deref().unwrap_or(NARRATOR).to_lowercase();
            step.terminals = [peer.clone()].into_iter().chain(next_peer.replace(peer)).collect();
        }
    }

    /// The names at the prompts, in their order. A name may be there several times.
    pub(crate) fn peer_names(&self) -> Vec<&str> {
        self.steps.iter().filter_map(|step| step.peer.as_deref()).collect()
    }

    fn add_line(&mut self, line_number: usize, line: &str) -> Result<()> {
        let is_indented = line.starts_with(char::is_whitespace);
        let line = command_line::trim_invisible(line);

        // Here all peers are running already.
        if starts_program(line) {
            self.is_in_start = true;
            return Ok(());
        }
        if line.is_empty() || line.starts_with('#') {
            self.closing_comments.push(line.to_owned());
            return Ok(());
        }

        if let Some(prompted) = PromptedLine::read(line) {
            let step = Step::new(&prompted)?;
            self.is_pasted |= prompted.has_state;
            self.is_in_start = prompted.user == NOBODY;
            self.steps.push(Step {
                line_number,
                comments: std::mem::take(&mut self.closing_comments),
                ..step
            });
            return Ok(());
        }

        if let Some(PromptedLine { user, typed, .. }) = PromptedLine::read_loosely(line) {
            let hint = format!("commands begin with a slash. To chat, write `{user} > /say {typed}`");
            return Err(Failure::new(Code::Usage, format!("{typed:?} is no command"), hint));
        }
        if self.is_in_start && !line.starts_with('/') {
            return Ok(());
        }
        if self.is_pasted && SUMMARY_ENDINGS.iter().any(|ending| line.starts_with(ending)) {
            return Ok(());
        }
        if let Expectation::NotInReply(text) = Expectation::read(line)
            && matches!(Expectation::read(text), Expectation::News { .. })
        {
            let why = "a story cannot demand that news stays away, because it might still come";
            return Err(Failure::new(
                Code::Usage,
                why,
                "let that peer type /getImages or /log, and put ! below it",
            ));
        }

        // A terminal folds a long line into indented ones, and gives a command that it offers a line of its own.
        let is_folded = is_indented && self.is_pasted;
        let Some(step) = self.steps.last_mut().filter(|_| is_folded || !line.starts_with('/')) else {
            let hint = "begin a command with who types it, as in `alice > /list`, and a comment with #";
            return Err(Failure::new(Code::Usage, format!("{line:?} has no prompt"), hint));
        };

        match step.expected.last_mut() {
            Some((_, advice)) if is_indented && advice.starts_with(NEXT_STEP) => {
                *advice += &format!(" {line}")
            }
            _ => step.expected.push((line_number, line.to_owned())),
        }
        Ok(())
    }
}

impl Step {
    /// A step without a line number, comments or expected texts.
    pub(crate) fn new(line: &PromptedLine<'_>) -> Result<Step> {
        let typed = command_line::without_comment(line.typed);
        let mut words = typed.split_whitespace();
        let command = words.next().unwrap_or_default().to_lowercase();
        let arguments: Vec<&str> = words.collect();

        let is_reserved = [NARRATOR, CENTRAL, NOBODY].iter().any(|name| line.user.eq_ignore_ascii_case(name));
        let mut peer = (!is_reserved).then(|| line.user.to_owned());

        let action = match (command.as_str(), &arguments[..], peer.clone()) {
            ("", _, _) => Action::Nothing,
            ("/register", [name], None) if line.user == NOBODY => {
                peer = Some(new_peer_name(name)?);
                Action::Nothing
            }
            ("/join", _, None) => {
                return Err(usage(
                    "a story cannot have an invitation code, so add the member by name",
                    "alice > /addUser bob",
                ));
            }
            ("/split", _, _) => Action::Split(read_groups(&arguments.join(" "))?),
            ("/heal", [], _) => Action::Split(Vec::new()),
            ("/heal", _, _) => return Err(usage("/heal takes no names", "demo > /heal")),
            ("/lose", _, _) => Action::Lose(read_percent(&command, &arguments.concat())?),
            ("/repeat", _, _) => Action::Repeat(read_percent(&command, &arguments.concat())?),
            ("/reorder", _, _) => Action::Reorder(read_percent(&command, &arguments.concat())?),
            ("/delay", _, _) => Action::Delay(read_delay_ms(&arguments.concat())?),
            ("/seed", _, _) => {
                let seed = arguments.join(" ").parse::<u64>();
                Action::Seed(seed.map_err(|_| usage("/seed takes a whole number", "demo > /seed 7"))?)
            }
            ("/burst", [], _) => {
                return Err(usage("/burst takes the names of peers", "demo > /burst bob carol"));
            }
            ("/burst", names, _) => Action::Burst(names.iter().map(|name| (*name).to_owned()).collect()),
            ("/kill", _, _) => Action::Kill(read_target(line, &command, &arguments)?),
            ("/restart", _, _) => Action::Restart(read_target(line, &command, &arguments)?),
            ("/strategy", _, peer) => read_strategy(peer, &arguments)?,
            (_, _, None) if command.strip_prefix('/').and_then(bare::command_named).is_some() => {
                return Err(usage(&format!("only a peer can type {command}"), &format!("alice > {typed}")));
            }
            (_, _, None) => {
                let hint = "it has /split, /lose, /repeat, /reorder, /delay, /seed, /heal, /kill, /restart and /burst";
                return Err(Failure::new(Code::Usage, format!("the demo has no command {command}"), hint));
            }
            (_, _, Some(peer)) => {
                refuse_unplayable(&command, &arguments)?;
                Action::Type(peer)
            }
        };

        Ok(Step {
            line_number: 0,
            comments: Vec::new(),
            peer,
            album: line.album.map(str::to_owned),
            typed: typed.to_owned(),
            action,
            expected: Vec::new(),
            terminals: Vec::new(),
        })
    }

    /// The step as a line of a story.
    pub(crate) fn line(&self) -> String {
        let typed = match &self.action {
            Action::Nothing => String::new(),
            Action::Kill(name) if self.peer.is_none() => format!("/kill {name}"),
            Action::Restart(name) if self.peer.is_none() => format!("/restart {name}"),
            _ => self.typed.clone(),
        };

        // Without an album in the prompt, a line of chat would not be read as a step.
        let say = if typed.is_empty() || typed.starts_with('/') { "" } else { "/say " };
        format!("{} > {say}{typed}", self.peer.as_deref().unwrap_or(NARRATOR)).trim_end().to_owned()
    }
}

/// Whether a line has the prompt of a shell, such as `$ cargo run`, or is the greeting of calotype's own.
fn starts_program(line: &str) -> bool {
    let has_shell_prompt = line.split_once(' ').is_some_and(|(first_word, _)| {
        first_word == "$" || first_word.contains('@') && first_word.ends_with('$')
    });
    let is_greeting = line
        .strip_prefix("calotype ")
        .is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()) && rest.contains(", home"));

    has_shell_prompt || is_greeting
}

/// The name in `calotype > /register NAME`. It becomes the name of a folder, so it has to be one that a prompt could have.
fn new_peer_name(name: &str) -> Result<String> {
    let prompt = format!("{name} >");
    let step = PromptedLine::read(&prompt).map(|line| Step::new(&line)).transpose()?;
    step.and_then(|step| step.peer)
        .ok_or_else(|| usage(&format!("no peer can be called {name:?}"), "alice >"))
}

/// Reads `alice bob | carol`.
fn read_groups(text: &str) -> Result<Vec<Vec<String>>> {
    let example = "demo > /split alice bob | carol";
    if text.contains(',') {
        return Err(usage("/split takes spaces between names, and | between groups", example));
    }

    let names_in = |group: &str| group.split_whitespace().map(str::to_owned).collect::<Vec<String>>();
    let groups: Vec<Vec<String>> = text.split('|').map(names_in).collect();
    if groups.iter().any(Vec::is_empty) {
        return Err(usage("/split needs a name in each group", example));
    }

    let mut names: Vec<String> = groups.iter().flatten().map(|name| name.to_lowercase()).collect();
    names.sort();
    match names.windows(2).find(|pair| pair[0] == pair[1]) {
        Some(pair) => Err(usage(&format!("/split names {} twice", pair[0]), example)),
        None => Ok(groups),
    }
}

/// Reads `30%`.
fn read_percent(command: &str, text: &str) -> Result<u8> {
    let percent =
        text.strip_suffix('%').and_then(|number| number.parse().ok()).filter(|percent| *percent <= 100);
    percent.ok_or_else(|| {
        usage(&format!("{command} takes a share from 0% to 100%"), &format!("demo > {command} 30%"))
    })
}

/// Reads `2s` or `500ms`.
fn read_delay_ms(text: &str) -> Result<u64> {
    let (number, unit_ms) = match text.strip_suffix("ms") {
        Some(number) => (Some(number), 1),
        None => (text.strip_suffix('s'), 1_000),
    };
    let delay_ms = number.and_then(|number| number.parse::<u64>().ok()?.checked_mul(unit_ms));
    delay_ms
        .filter(|delay_ms| *delay_ms <= DELAY_MAX_MS)
        .ok_or_else(|| usage("/delay takes a time from 0s to 30s, in whole s or ms", "demo > /delay 500ms"))
}

/// Whom `/kill` or `/restart` means: the name that follows it, or else the one at the prompt.
fn read_target(line: &PromptedLine<'_>, command: &str, arguments: &[&str]) -> Result<String> {
    match arguments {
        [name] => Ok((*name).to_owned()),
        [] if !line.user.eq_ignore_ascii_case(NARRATOR) => Ok(line.user.to_owned()),
        _ => Err(usage(&format!("{command} takes one name"), &format!("demo > {command} bob"))),
    }
}

fn read_strategy(peer: Option<String>, arguments: &[&str]) -> Result<Action> {
    let typed = arguments.join(" ");
    let strategy = STRATEGIES.into_iter().find(|strategy| strategy.eq_ignore_ascii_case(&typed));

    match (peer, strategy) {
        (Some(peer), Some(strategy)) => Ok(Action::Strategy { peer, strategy }),
        _ => {
            Err(usage("/strategy takes op, delta or state, at the prompt of a peer", "bob > /strategy delta"))
        }
    }
}

/// Refuses the commands that would not return, or would not do what they do at a real prompt.
fn refuse_unplayable(command: &str, arguments: &[&str]) -> Result<()> {
    let (why, hint) = match command.strip_prefix('/').and_then(bare::command_named) {
        Some("watch" | "watch-folder") => ("runs until Ctrl-C, so a story cannot have it", "leave it out"),
        Some("net") if arguments.contains(&"--follow") => (
            "--follow runs until Ctrl-C, so a story cannot have it",
            "`calotype demo --messages` shows the same lines",
        ),
        Some("quit") => ("does not end a peer of a story", "`demo > /kill NAME` does"),
        Some("register") => ("is not needed, because every peer has an account already", "leave it out"),
        _ => return Ok(()),
    };
    Err(Failure::new(Code::Usage, format!("{command} {why}"), hint))
}

fn usage(message: &str, example: &str) -> Failure {
    Failure::new(Code::Usage, message, format!("for example: `{example}`"))
}

/// The failure, with the place in the story where it has happened.
pub(crate) fn at_line(failure: Failure, story_name: &str, line_number: usize) -> Failure {
    Failure { message: format!("{story_name}, line {line_number}: {}", failure.message), ..failure }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Story> {
        Story::read(text.as_bytes(), "my.story")
    }

    #[test]
    fn line_ends_and_a_byte_order_mark_change_nothing() {
        let text = "# Hello\nalice > /why cat.jpg\n  cat.jpg is in trip\n";
        let story = read(text).unwrap();
        assert_eq!(story.steps[0].comments, ["# Hello"]);
        assert_eq!(story.steps[0].expected, [(3, "cat.jpg is in trip".to_owned())]);

        for other in [text.replace('\n', "\r\n"), text.replace('\n', "\r"), format!("\u{feff}{text}")] {
            assert_eq!(read(&other).unwrap(), story);
        }
    }

    #[test]
    fn a_pasted_summary_of_news_may_end_with_a_command() {
        let pasted = "ann@trip (2 peers) > /sync\nbob added 12 images\n/log shows each change\n";
        assert_eq!(read(pasted).unwrap().steps[0].expected, [(2, "bob added 12 images".to_owned())]);
    }

    #[test]
    fn a_step_is_written_as_a_line_that_means_the_same() {
        for (line, written) in [
            ("bob@trip (1 peer) > hello # there", "bob > /say hello # there"),
            ("bob > /offline  # he leaves", "bob > /offline"),
            ("bob > /tag 'no # 1' a.jpg # first", "bob > /tag 'no # 1' a.jpg"),
            ("bob > /caption a.jpg room # 4", "bob > /caption a.jpg room # 4"),
            ("central > /kill", "demo > /kill central"),
            ("calotype > /register carol", "carol >"),
        ] {
            assert_eq!(read(&format!("{line}\nalice >")).unwrap().steps[0].line(), written);
        }
    }

    #[test]
    fn a_wrong_line_is_named_before_anything_is_played() {
        for (line, cause) in [
            ("bob > offline", "is no command"),
            ("/offline", "has no prompt"),
            ("demo > /offline", "only a peer can type"),
            ("demo > /kill", "takes one name"),
            ("demo > /split alice,bob carol", "| between groups"),
            ("demo > /split alice | Alice", "names alice twice"),
            ("demo > /lose 101%", "from 0% to 100%"),
            ("demo > /lose 0.3", "from 0% to 100%"),
            ("demo > /reorder", "/reorder takes a share"),
            ("demo > /delay 2", "from 0s to 30s"),
            ("demo > /delay 31s", "from 0s to 30s"),
            ("demo > /seed 1 2", "a whole number"),
            ("demo > /jitter 2s", "the demo has no command /jitter"),
            ("demo > /burst", "names of peers"),
            ("bob > /net --follow", "until Ctrl-C"),
            ("bob > /strategy fast", "op, delta or state"),
            ("! bob sees: cat.jpg", "might still come"),
            ("bob > /watch", "until Ctrl-C"),
            ("calotype > /register ../bob", "no peer can be called"),
        ] {
            let message = read(&format!("alice >\n{line}")).unwrap_err().message;
            assert!(message.starts_with("my.story, line 2: ") && message.contains(cause), "{message}");
        }
    }
}
