//! Finds lines that were meant as commands: one without its slash, a habit from the shell, or a line that was copied with the
//! prompt before it.
//!
//! Many commands are also words that begin a sentence. So the first word alone decides only if nothing follows it, or if it is no
//! ordinary word (`getImages`). Otherwise what follows must look like arguments: `rate sunset.jpg 5` is held back, and "rate this
//! one please" is chat.

use cli::api::{Code, Failure};
use cli::{bare, command_line};

use super::everyday_words::is_everyday;
use super::{IsName, Slip};
use crate::doors::prompted_line::{PromptedLine, copied_prompt_failure};

/// What to tell somebody who has typed a word of another program.
#[derive(Clone, Copy)]
enum Advice {
    /// This command does it, with the same arguments.
    Command(&'static str),
    /// This command does it, but takes other arguments.
    CommandAlone(&'static str),
    Text(&'static str),
}

const NO_SHELL: Advice = Advice::Text("this is calotype's prompt, not a shell: /help lists its commands");

/// Names of programs, with which no sentence begins unless it is about them.
const PROGRAMS: [(&str, Advice); 11] = [
    ("ls ll", Advice::CommandAlone("/getImages")),
    ("cd", Advice::Command("/enterAlbum")),
    ("rm", Advice::Command("/removeImage")),
    ("cp", Advice::CommandAlone("/help copyImage")),
    ("mv", Advice::CommandAlone("/help moveImage")),
    ("mkdir", Advice::Command("/createAlbum")),
    ("rmdir", Advice::Command("/deleteAlbum")),
    ("grep", Advice::Command("/search")),
    ("pwd whoami", Advice::CommandAlone("/status")),
    (":q :q! :wq :x", Advice::CommandAlone("/quit")),
    ("sudo git ssh scp vim nvim emacs chmod curl wget htop tmux apt cargo npm xdg-open", NO_SHELL),
];

/// Ordinary words that are commands elsewhere, or short names of ours.
const VERBS: [(&str, Advice); 14] = [
    ("add import upload", Advice::Command("/addImage")),
    ("remove delete del", Advice::Command("/removeImage")),
    ("rate", Advice::Command("/rateImage")),
    ("rotate", Advice::Command("/turn")),
    ("rename", Advice::Command("/renameImage")),
    ("download", Advice::Command("/save")),
    ("enter", Advice::Command("/enterAlbum")),
    ("find", Advice::Command("/search")),
    ("albums", Advice::CommandAlone("/list")),
    ("dir images", Advice::CommandAlone("/getImages")),
    ("history", Advice::CommandAlone("/log")),
    ("q", Advice::CommandAlone("/quit")),
    ("? h", Advice::CommandAlone("/help")),
    ("clear cls reset", Advice::Text("Ctrl-L clears the screen")),
];

/// Programs whose names are whole remarks too. They count only with arguments.
const PROGRAMS_WITH_ARGUMENTS: &str = "cat less tail head touch nano vi du df ps";
/// Commands whose names are whole remarks too.
const REMARKS: &str = "why man up similar";

/// The slip, if a line without a slash was meant as a command.
pub(crate) fn find(line: &str, is_name: IsName<'_>) -> Option<Slip> {
    if let Some(typed) = after_own_prompt(line) {
        return Some(find(typed, is_name).unwrap_or_else(|| copied_with_prompt(typed)));
    }

    let line = after_shell_prompt(line).unwrap_or(line);
    let (word, rest) = split_first_word(line);
    if word.rsplit('/').next() == Some("calotype") {
        return after_program_name(line, rest);
    }
    if word.starts_with("./") || word.starts_with("~/") {
        return Some(advise(line, Advice::Text("this is a path: /addImage PATH adds its pictures"), ""));
    }

    let arguments =
        command_line::split(rest).unwrap_or_else(|_| rest.split_whitespace().map(str::to_owned).collect());
    let typed = Typed { word, arguments: &arguments, is_name };
    let small_word = word.to_lowercase();

    if let Some(advice) = advice_for(&PROGRAMS, &small_word) {
        let is_meant = typed.has_arguments() || (word == small_word && !typed.reads_as_sentence());
        return (rest.is_empty() || is_meant).then(|| advise(line, advice, rest));
    }
    if let Some(advice) = advice_for(&VERBS, &small_word) {
        let is_meant = rest.is_empty() || typed.has_arguments() || typed.is_rating();
        return is_meant.then(|| advise(line, advice, rest));
    }
    if has_word(PROGRAMS_WITH_ARGUMENTS, word) {
        return typed.has_arguments().then(|| advise(line, NO_SHELL, rest));
    }

    let command = bare::recognise(line)?;
    typed.is_command(command.name()).then(|| without_slash(command))
}

/// A line that begins with the name of some command.
struct Typed<'a> {
    word: &'a str,
    arguments: &'a [String],
    is_name: IsName<'a>,
}

impl Typed<'_> {
    /// Whether the line is meant as our command of this name.
    fn is_command(&self, name: &str) -> bool {
        let is_ordinary_word = self.word.chars().all(char::is_alphabetic) && !name.contains('-');
        if !is_ordinary_word {
            return true;
        }
        let Some(first) = self.arguments.first() else { return !has_word(REMARKS, name) };

        let is_meant = match name {
            // Whatever follows the user's name may be a password.
            // That name may be an everyday word, such as "will".
            _ if bare::may_precede_password(name) => {
                let has_odd_second = self.arguments.get(1).is_some_and(|second| !is_everyday(second));
                !is_everyday(first) || (self.word == name && has_odd_second)
            }
            // Their last argument is a sentence.
            "caption" | "comment" => is_file(first),
            "help" => self.arguments.len() == 1 && !self.reads_as_sentence(),
            "search" => self.word == name && !self.reads_as_sentence(),
            // Only the shell has these, so `bare` has found that the line parses, and they take only fixed words.
            "service" | "completions" => true,
            _ => is_keyword_of(name, first) && !self.arguments[1..].iter().any(|word| is_everyday(word)),
        };
        is_meant || self.has_arguments()
    }

    /// Whether the words after the first look like a command's arguments.
    fn has_arguments(&self) -> bool {
        let Some(first) = self.arguments.first() else { return false };
        if is_path(first) || self.arguments.iter().any(|word| is_flag(word)) {
            return true;
        }

        !self.reads_as_sentence()
            && (self.arguments.iter().any(|word| is_file(word) || is_id(word)) || (self.is_name)(first))
    }

    /// `rate sunset 5`, also if there is no such image.
    fn is_rating(&self) -> bool {
        let ends_in_stars = matches!(self.arguments, [_, stars] if has_word("0 1 2 3 4 5", stars));
        self.word == "rate" && ends_in_stars && !self.reads_as_sentence()
    }

    fn reads_as_sentence(&self) -> bool {
        let is_exclamation = self.arguments.last().is_some_and(|last| last.ends_with(['?', '!']));
        is_exclamation || self.arguments.iter().any(|word| is_everyday(word))
    }
}

/// Whether a word is one of the fixed words that a command takes first, as in `config show` and `storage limit`.
fn is_keyword_of(name: &str, word: &str) -> bool {
    let Some(command) = cli::prompt_command(name) else { return false };
    let values = command.get_positionals().next().map(clap::Arg::get_possible_values).unwrap_or_default();
    command.find_subcommand(word).is_some() || values.iter().any(|value| value.get_name() == word)
}

fn is_flag(word: &str) -> bool {
    let name = word.strip_prefix("--").or_else(|| word.strip_prefix('-'));
    name.is_some_and(|name| name.starts_with(|c: char| c.is_ascii_lowercase()))
}

fn is_path(word: &str) -> bool {
    let has_drive = word.get(1..3) == Some(":\\");
    has_drive
        || has_word(". .. ~", word)
        || ["/", "~/", "./", "../"].iter().any(|start| word.starts_with(start))
}

/// Whether a word is a path, a pattern, or a name with an ending such as `.jpg`.
fn is_file(word: &str) -> bool {
    let has_ending = word.rsplit_once('.').is_some_and(|(stem, ending)| {
        let is_ending = (3..=4).contains(&ending.len()) && ending.starts_with(char::is_alphabetic);
        is_ending && ending.chars().all(char::is_alphanumeric) && !stem.ends_with('.')
    });
    !word.contains("://") && (has_ending || is_path(word) || word.contains('*') || word.ends_with('/'))
}

/// Whether a word is the first digits of a hash or an id.
fn is_id(word: &str) -> bool {
    word.len() >= 6
        && word.chars().all(|c| c.is_ascii_hexdigit())
        && word.contains(|c: char| c.is_ascii_digit())
}

fn has_word(words: &str, word: &str) -> bool {
    words.split(' ').any(|other| other == word)
}

fn advice_for(table: &[(&str, Advice)], word: &str) -> Option<Advice> {
    table.iter().find(|(words, _)| has_word(words, word)).map(|(_, advice)| *advice)
}

fn split_first_word(line: &str) -> (&str, &str) {
    let (word, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    (word, rest.trim_start())
}

/// What follows our own prompt, such as `alice@trip (1 peer) > `, if the line begins with one.
fn after_own_prompt(line: &str) -> Option<&str> {
    // The last one counts, as a prompt may have been copied more than once.
    let prompt_ends = line.rmatch_indices("> ").map(|(at, _)| (&line[..at], line[at + 2..].trim_start()));
    let mut prompts = prompt_ends.filter(|(prompt, typed)| {
        let first_word = split_first_word(prompt).0;
        let has_album = first_word.split_once('@').is_some_and(|(user, _)| !user.is_empty());
        // `cats > dogs` is chat, so a prompt without an album counts only before a command.
        let is_short = prompt.split(" (").next().is_some_and(|name| !name.trim_end().contains(' '));
        *prompt == "calotype " || (has_album && prompt.ends_with(' ')) || (is_short && typed.starts_with('/'))
    });
    let after_last_prompt = prompts.next().map(|(_, typed)| typed);
    after_last_prompt.or_else(|| PromptedLine::read(line).map(|prompted| prompted.typed))
}

/// What follows a shell's prompt, such as `$ ` or `anna@laptop:~$ `, if the line begins with one.
fn after_shell_prompt(line: &str) -> Option<&str> {
    let (prompt, rest) = split_first_word(line);
    let is_prompt = has_word("$ % ❯", prompt) || (prompt.contains('@') && prompt.ends_with(['$', '#', '%']));
    is_prompt.then_some(rest)
}

/// The slip for a line that begins with `calotype`, unless it is a sentence about it.
fn after_program_name(line: &str, rest: &str) -> Option<Slip> {
    if let Some(command) = bare::recognise(rest) {
        return Some(without_slash(command));
    }

    let (word, arguments) = split_first_word(rest);
    if let Some(advice) = advice_for(&PROGRAMS, word).or_else(|| advice_for(&VERBS, word)) {
        return Some(advise(line, advice, arguments));
    }
    (rest.is_empty() || is_flag(word)).then(|| advise(line, NO_SHELL, ""))
}

fn without_slash(command: bare::BareCommand) -> Slip {
    Slip { failure: command.failure(), possible_lines: command.possible_lines(), is_secret: false }
}

fn copied_with_prompt(typed: &str) -> Slip {
    Slip { failure: copied_prompt_failure(typed), possible_lines: vec![typed.to_owned()], is_secret: false }
}

/// The slip for a line with a word of another program. `arguments` is what follows that word.
fn advise(line: &str, advice: Advice, arguments: &str) -> Slip {
    let chat_line = format!("/say {line}");
    let hint = format!("it was not sent as chat; to send it: {chat_line}");
    let mut possible_lines = vec![chat_line];

    let mut suggest = |command: &str| {
        possible_lines.push(command.to_owned());
        format!("commands begin with a slash: {command}")
    };
    let message = match advice {
        Advice::Command(command) => suggest(format!("{command} {arguments}").trim_end()),
        Advice::CommandAlone(command) => suggest(command),
        Advice::Text(text) => text.to_owned(),
    };
    Slip { failure: Failure::new(Code::Usage, message, hint), possible_lines, is_secret: false }
}
