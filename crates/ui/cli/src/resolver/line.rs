//! Tells the command, the flags and the arguments of a typed line apart, also if the parser has refused the line. Writes the line
//! again with other arguments.

use super::readings::Reading;
use crate::cli::aliases;
use crate::cli::names::{Spelling, to_camel_case};
use crate::cli::parse::{parser_for, prompt_command};
use commands_core::arguments::offered_line::{flag_with_value, offered_line};
use commands_core::arguments::spaced_names::NAME_WORDS_MAX;

/// Most arguments of a line that is looked at. Longer lines come from a pattern that a shell has expanded, or are mostly text.
const ARGUMENTS_MAX: usize = 200;

#[derive(Clone)]
pub(super) struct Line {
    pub words: Vec<String>,
    /// The name of the command as the shell spells it, such as `rate-image` or `stage open`.
    pub name: String,
    /// The first word of the name as it was typed, which may be an alias.
    pub typed_name: String,
    pub parser: &'static clap::Command,
    /// The positions of the arguments in `words`.
    pub arguments: Vec<usize>,
    pub flags: Vec<Flag>,
    spelling: Spelling,
}

#[derive(Clone)]
pub(super) struct Flag {
    /// Its long name, without the hyphens.
    pub name: String,
    pub value: Option<String>,
    /// The positions of its one or two words.
    positions: std::ops::Range<usize>,
    /// Whether it belongs to this command, unlike `--json` or `--home`.
    is_own: bool,
}

impl Line {
    /// `None` if the command or one of the flags is unknown, if a flag lacks its value, or if the line has no arguments.
    pub(super) fn read(words: &[String], spelling: Spelling) -> Option<Self> {
        // A word that is not UTF-8 has lost bytes on its way here.
        if words.iter().any(|word| word.contains(char::REPLACEMENT_CHARACTER)) {
            return None;
        }

        let line = Line::split(words, spelling)?;
        (1..=ARGUMENTS_MAX).contains(&line.arguments.len()).then_some(line)
    }

    fn split(words: &[String], spelling: Spelling) -> Option<Self> {
        let mut line = Line {
            words: words.to_vec(),
            name: String::new(),
            typed_name: String::new(),
            parser: parser_for(spelling),
            arguments: Vec::new(),
            flags: Vec::new(),
            spelling,
        };

        let mut position = 0;
        while let Some(word) = words.get(position) {
            if word == "--" {
                line.arguments.extend(position + 1..words.len());
                break;
            }

            if is_flag(word) {
                let flag = line.read_flag(position)?;
                position = flag.positions.end;
                line.flags.push(flag);
            } else {
                line.read_plain_word(position)?;
                position += 1;
            }
        }

        (!line.name.is_empty()).then_some(line)
    }

    fn read_plain_word(&mut self, position: usize) -> Option<()> {
        if !self.parser.has_subcommands() {
            self.arguments.push(position);
            return Some(());
        }

        let word = &self.words[position];
        self.parser = self.parser.find_subcommand(aliases::resolve(word))?;
        if self.name.is_empty() {
            self.typed_name.clone_from(word);
        } else {
            self.name.push(' ');
        }
        self.name.push_str(self.parser.get_name());
        Some(())
    }

    fn read_flag(&self, position: usize) -> Option<Flag> {
        let word = &self.words[position];
        let (typed_name, attached_value) = match word.split_once('=') {
            Some((name, value)) => (name, Some(value.to_owned())),
            None => (word.as_str(), None),
        };

        let is_meant = |flag: &&clap::Arg| match typed_name.strip_prefix("--") {
            Some(long) => flag.get_long() == Some(long),
            None => flag.get_short().is_some_and(|letter| typed_name == format!("-{letter}")),
        };
        let definition = self.parser.get_arguments().find(is_meant)?;

        let (value, word_count) = match attached_value {
            None if definition.get_action().takes_values() => {
                let next_word = self.words.get(position + 1)?;

                // In `--web --album trip` the value is missing, and the parser's own message says so.
                if is_flag(next_word) && !definition.is_allow_hyphen_values_set() {
                    return None;
                }
                (Some(next_word.clone()), 2)
            }
            value => (value, 1),
        };
        Some(Flag {
            name: definition.get_long()?.to_owned(),
            value,
            positions: position..position + word_count,
            is_own: !self.name.is_empty() && !definition.is_global_set(),
        })
    }

    pub(super) fn is_command_of_prompt(&self) -> bool {
        self.name.split(' ').next().and_then(prompt_command).is_some()
    }

    /// Whether the command takes this flag.
    pub(super) fn takes_flag(&self, name: &str) -> bool {
        self.parser.get_arguments().any(|flag| flag.get_long() == Some(name))
    }

    /// Whether this flag was typed.
    pub(super) fn has_flag(&self, name: &str) -> bool {
        self.flags.iter().any(|flag| flag.name == name)
    }

    pub(super) fn flag_value(&self, name: &str) -> Option<&str> {
        self.flags.iter().find(|flag| flag.name == name)?.value.as_deref()
    }

    pub(super) fn general_flags(&self) -> Vec<String> {
        let flags = self.flags.iter().filter(|flag| !flag.is_own);
        flags.flat_map(|flag| self.words[flag.positions.clone()].to_vec()).collect()
    }

    /// The words at these positions.
    pub(super) fn words_at(&self, positions: &[usize]) -> Vec<&str> {
        positions.iter().map(|position| self.words[*position].as_str()).collect()
    }

    /// The words at these positions as one name. `None` if a flag stands between them, or if they are too many for a name.
    pub(super) fn joined(&self, positions: &[usize]) -> Option<String> {
        let are_neighbours = positions.windows(2).all(|pair| pair[0] + 1 == pair[1]);
        (are_neighbours && positions.len() <= NAME_WORDS_MAX).then(|| self.words_at(positions).join(" "))
    }

    /// Every run of neighbouring arguments, the longest first, with its text.
    pub(super) fn runs(&self) -> Vec<(&[usize], String)> {
        let runs = (1..=NAME_WORDS_MAX).rev().flat_map(|count| self.arguments.windows(count));
        runs.filter_map(|run| Some((run, self.joined(run)?))).collect()
    }

    /// The values that a flag would have if the arguments right after it belonged to it, the longest first. Each comes with the
    /// position after its last word.
    pub(super) fn longer_values(&self, flag: &Flag) -> Vec<(String, usize)> {
        let Some(mut value) = flag.value.clone() else { return Vec::new() };
        let following = (flag.positions.end..self.words.len()).take(NAME_WORDS_MAX - 1);

        let mut values = Vec::new();
        for position in following.take_while(|position| self.arguments.contains(position)) {
            value = format!("{value} {}", self.words[position]);
            values.push((value.clone(), position + 1));
        }
        values.reverse();
        values
    }

    /// The line in which a flag has the longest of those values that is a name.
    pub(super) fn with_longer_value(&self, flag: &Flag, is_name: impl Fn(&str) -> bool) -> Option<Line> {
        let (value, end) = self.longer_values(flag).into_iter().find(|(value, _)| is_name(value))?;

        let mut words = self.words.clone();
        words.splice(flag.positions.start..end, [format!("--{}={value}", flag.name)]);
        Line::split(&words, self.spelling)
    }

    /// The line in which the first words of the last argument are arguments of their own.
    pub(super) fn with_split_text(&self) -> Line {
        let [_, .., last] = self.arguments[..] else { return self.clone() };

        let mut words = self.words.clone();
        words.splice(last..=last, self.words[last].splitn(NAME_WORDS_MAX, ' ').map(str::to_owned));
        Line::split(&words, self.spelling).unwrap_or_else(|| self.clone())
    }

    /// The words of the line, with one word for each argument of the reading.
    pub(super) fn with_reading(&self, reading: &Reading) -> Vec<String> {
        let mut words = Vec::new();

        for (position, word) in self.words.iter().enumerate() {
            match reading.groups.iter().find(|group| group.positions.contains(&position)) {
                Some(group) if group.positions.first() == Some(&position) => words.push(group.value.clone()),
                Some(_) => {}
                None => words.push(word.clone()),
            }
        }
        words
    }

    /// The same command with other arguments and further flags, for a hint.
    pub(super) fn offer(&self, arguments: &[&str], more_flags: &[String]) -> String {
        let command = match self.is_command_of_prompt() {
            true => format!("\0/{}", to_camel_case(&self.name)),
            false => format!("calotype {}", self.name),
        };

        let typed_flags = self.flags.iter().filter(|flag| flag.is_own || flag.name == "album");
        let write_flag = |flag: &Flag| match &flag.value {
            Some(value) => flag_with_value(&flag.name, value),
            None => format!("--{}", flag.name),
        };
        let flags: Vec<String> = typed_flags.map(write_flag).chain(more_flags.iter().cloned()).collect();

        offered_line(&command, arguments, &flags)
    }

    pub(super) fn offer_as_it_is(&self) -> String {
        self.offer(&self.words_at(&self.arguments), &[])
    }
}

/// A hyphen alone and a negative number are arguments.
fn is_flag(word: &str) -> bool {
    word.strip_prefix('-').is_some_and(|rest| rest.starts_with(|c: char| !c.is_ascii_digit()))
}
