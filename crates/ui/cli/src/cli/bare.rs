//! Finds commands that were typed without their slash, such as `addImage a.jpg` instead of `/addImage a.jpg`. A line
//! without a slash is chat, which everybody in the album sees. So a script fails at a line that begins with the name of
//! a command. The failure shows two lines to choose from: the command with its slash, and a `/say` line that sends the
//! same words as chat.
//!
//! The prompt, where people write sentences, has a finer rule on top of this one (`peer/src/doors/repl/slips`).

use std::collections::HashMap;
use std::sync::OnceLock;

use terminal::clean;

use crate::api::{Code, Failure};
use crate::cli::{command_line, names};

/// A command that was typed without its slash.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BareCommand {
    /// The command's name in kebab-case.
    name: &'static str,
    /// The line as a command: `/addImage a.jpg`, or `calotype up` for a command that only the shell has.
    command_line: String,
    /// The line that sends these words as chat; `None` if they may contain a secret.
    chat_line: Option<String>,
}

/// Checks whether a line without a slash was meant as a command; `None`: it is chat.
///
/// If the first word is a command of the prompt, in any spelling, the line counts as a command. Commands that only the
/// shell has are words that begin ordinary sentences ("up for a swim?", "man, what a view"): there the whole line must
/// parse as a command.
pub fn recognise(line: &str) -> Option<BareCommand> {
    let (mut first_word, mut rest) = split_first_word(line);
    // People copy examples together with the shell's prompt: `$ calotype get-images`.
    if first_word == "$" {
        (first_word, rest) = split_first_word(rest);
    }
    if first_word == "calotype" {
        (first_word, rest) = split_first_word(rest);
    }
    let (name, of_prompt) = commands_by_folded_name().get(&fold_name(first_word))?;
    let with_rest = |command: String| format!("{command} {rest}").trim_end().to_owned();
    if !*of_prompt {
        let command_line = with_rest(format!("calotype {name}"));
        let parsed = crate::cli::parse::parse_shell(command_line::split(&command_line).ok()?);
        // To clap a request for help is an error too, but such a line is a command that parses.
        if parsed.is_err_and(|error| !crate::cli::usage::is_answer(&error)) {
            return None;
        }
        let chat_line = Some(format!("/say {line}"));
        return Some(BareCommand { name, command_line, chat_line });
    }
    let command = format!("/{}", names::to_camel_case(name));
    Some(if may_precede_password(name) {
        // The secret would stand after the user's name. It is left out, so that the line can be shown. A word that begins
        // with `-` is a flag and no user's name.
        let user = rest.split_whitespace().next().filter(|user| !user.starts_with('-'));
        BareCommand {
            name,
            command_line: format!("{command} {}", user.unwrap_or_default()).trim_end().to_owned(),
            chat_line: None,
        }
    } else {
        BareCommand { name, command_line: with_rest(command), chat_line: Some(format!("/say {line}")) }
    })
}

/// Whether people may have typed a password or recovery words after this command (in kebab-case) and a user's name. The
/// command takes none there, as it asks for them. But some people type them all the same.
///
/// Every command that takes a user's name and then asks for a secret belongs here. The code of `join` or `link` does not
/// count, as it soon expires.
pub fn may_precede_password(name: &str) -> bool {
    matches!(name, "register" | "login" | "recover")
}

/// The command that a word names in any spelling; returned in kebab-case.
pub fn command_named(word: &str) -> Option<&'static str> {
    commands_by_folded_name().get(&fold_name(word)).map(|(name, _)| name.as_str())
}

impl BareCommand {
    /// The command's name in kebab-case.
    pub fn name(&self) -> &'static str {
        self.name
    }

    /// The failure that says why the line was not sent, with both lines that may have been meant.
    pub fn failure(&self) -> Failure {
        let command_line = clean(&self.command_line);
        let message = match self.command_line.starts_with('/') {
            true => format!("commands begin with a slash: {command_line}"),
            false => format!("{} is a command of the shell: {command_line}", self.name),
        };
        let hint = match &self.chat_line {
            Some(chat_line) => format!("it was not sent as chat; to send it: {}", clean(chat_line)),
            None => "it was not sent as chat".to_owned(),
        };
        Failure::new(Code::Usage, message, hint)
    }

    /// The lines that may have been meant, for the prompt's history; a command that only the shell has is left out. The
    /// more likely line is last, since the up arrow brings the last line first.
    pub fn possible_lines(self) -> Vec<String> {
        let words = self.command_line.strip_prefix('/').map(command_line::split);
        // The line is more likely a command if it parses as one, or if the command's name has several words: nobody
        // begins a sentence with "getImages".
        let is_command = self.name.contains('-')
            || words
                .is_some_and(|words| words.is_ok_and(|words| crate::cli::parse::parse_line(words).is_ok()));
        let command_line = Some(self.command_line).filter(|line| line.starts_with('/'));
        let lines = if is_command { [self.chat_line, command_line] } else { [command_line, self.chat_line] };
        lines.into_iter().flatten().collect()
    }
}

/// Splits a text into its first word and what follows it.
fn split_first_word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    let (word, rest) = text.split_at(text.find(char::is_whitespace).unwrap_or(text.len()));
    (word, rest.trim_start())
}

/// All commands by their folded names (see [`fold_name`]). The value has the name in kebab-case, and whether the prompt
/// has the command.
fn commands_by_folded_name() -> &'static HashMap<String, (String, bool)> {
    static COMMANDS: OnceLock<HashMap<String, (String, bool)>> = OnceLock::new();
    COMMANDS.get_or_init(|| {
        let mut by_name = HashMap::new();
        // The prompt comes last: of a command that both have, its entry stays.
        for (parser, of_prompt) in
            [(crate::cli::parse::shell_parser(), false), (crate::cli::parse::prompt_parser(), true)]
        {
            for command in parser.get_subcommands() {
                let name = command.get_name();
                // Short aliases such as `add` are left out, so that "add me too" is chat in a script.
                let aliases = command.get_all_aliases().filter(|alias| *alias == "exit");
                for spelling in std::iter::once(name).chain(aliases) {
                    by_name.insert(fold_name(spelling), (name.to_owned(), of_prompt));
                }
            }
        }
        by_name
    })
}

/// Brings a word into the form in which commands are compared. `getImages`, `get-images`, `Get_Images` and
/// `getimages()` become the same; so do words with what other programs or keyboards use for the slash: `\help`,
/// `:quit`, `.exit`, `!list`, `--help`, `／help`.
fn fold_name(word: &str) -> String {
    let word = word.strip_prefix(['\\', ':', '.', '!', '／']).unwrap_or(word);
    let word = word.trim_end_matches([';', '(', ')']);
    word.chars().filter(|c| !matches!(c, '-' | '_')).flat_map(char::to_lowercase).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_word_is_a_command_in_any_spelling() {
        let check = |line: &str, command: &str| {
            let bare = recognise(line).unwrap_or_else(|| panic!("{line} is chat"));
            assert_eq!(bare.command_line, command, "{line}");
            assert_eq!(bare.chat_line, Some(format!("/say {line}")), "{line}");
        };
        check("help", "/help");
        check("exit", "/quit");
        check("quit", "/quit");
        for line in [
            "getImages", "get-images", "GETIMAGES", "get_images", "Get-Images", "getimages()",
            "$ calotype get-images", "calotype getImages", "--get-images",
        ] {
            check(line, "/getImages");
        }
        for line in ["\\help", ":help", ".help", "!help", "--help", "／help", "help;", "calotype --help"] {
            check(line, "/help");
        }
        check("addImage ~/my trip/*.jpg", "/addImage ~/my trip/*.jpg");
        check("save the date", "/save the date");
        check("Open the door", "/open the door");
        check("say hello", "/say hello");
        check("gallery --port 8080", "/gallery --port 8080");
        check("fsck --help", "calotype fsck --help");
        check("up", "calotype up");
    }

    #[test]
    fn every_command_is_known() {
        for (parser, begin) in
            [(crate::cli::parse::shell_parser(), "calotype "), (crate::cli::parse::prompt_parser(), "/")]
        {
            for command in parser.get_subcommands() {
                let name = command.get_name();
                assert_eq!(command_named(name), Some(name));
                assert_eq!(command_named(&names::to_camel_case(name)), Some(name));
                if begin == "/" {
                    assert_eq!(
                        recognise(name).unwrap().command_line,
                        format!("/{}", names::to_camel_case(name))
                    );
                }
            }
        }
    }

    #[test]
    fn all_other_lines_are_chat() {
        for line in [
            "hello",
            "who took this?",
            "helpful, thanks",
            "why?",
            "more!",
            "...more tomorrow",
            "list: milk, eggs",
            "it is open",
            "add image 4 please",
            "getImage",
            "calotype is nice",
            "calotype",
            "$ 50 for dinner",
            "up for a swim?",
            "man, what a view",
            "man that was great",
            "apply for the job before Friday",
            "写真",
            "'help'",
            "- help",
        ] {
            assert_eq!(recognise(line), None, "{line}");
        }
    }

    #[test]
    fn a_refusal_names_both_lines() {
        let show = |line: &str| {
            let bare = recognise(line).unwrap();
            let failure = bare.failure();
            assert_eq!(failure.code, Code::Usage);
            format!("{}\n  {}\n  {:?}\n", failure.message, failure.hint, bare.possible_lines())
        };
        let all = [
            "addImage ~/x.jpg",
            "addImage",
            "save the date",
            "list of things",
            "undo that please",
            "exit",
            "fsck",
            "login alice hunter2",
            "Register --password-file pw alice",
        ];
        insta::assert_snapshot!(all.map(show).concat());
    }
}
