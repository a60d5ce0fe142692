//! The grey hint that the prompt shows after the cursor: the rest of a command's name, and the arguments that are still missing.
//!
//! ```text
//! typed                      hint
//! /rat                       eImage NAME… STARS
//! /rateImage a.jpg           STARS
//! /filter a.jpg blur         :SIGMA (0.1-250)
//! ```

use rustyline::hint::Hint;

use super::candidates;
use super::complete::{self, CurrentWord, Expected};
use cli::names;

/// A command and its arguments, as hints show them.
pub(crate) struct Usage {
    /// In camelCase.
    name: String,
    arguments: Vec<String>,
}

/// The usage of each command of the prompt.
pub(crate) fn usages() -> Vec<Usage> {
    let usage = |command: &clap::Command| Usage {
        name: names::to_camel_case(command.get_name()),
        arguments: cli::usage::arguments(command).split_whitespace().map(str::to_owned).collect(),
    };
    cli::prompt_parser().get_subcommands().map(usage).collect()
}

/// A hint that is shown in grey after the cursor.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct GreyHint {
    shown: String,
    /// The part of it that is inserted if the person accepts the hint.
    inserted: Option<String>,
}

impl Hint for GreyHint {
    fn display(&self) -> &str {
        &self.shown
    }

    fn completion(&self) -> Option<&str> {
        self.inserted.as_deref()
    }
}

/// The hint for a line whose cursor is at its end.
pub(crate) fn hint(usages: &[Usage], line: &str) -> Option<GreyHint> {
    let current_word = complete::current_word(line, line.len())?;
    if current_word.command.is_empty() {
        return command_hint(usages, &current_word.typed);
    }
    if current_word.expected == Expected::Recipe
        && let Some(text) = candidates::parameter_hint(&current_word.typed)
    {
        return Some(GreyHint { shown: text, inserted: None });
    }
    arguments_hint(usages, &current_word)
}

/// The rest of a command's name, and its arguments. There is no hint as long as several commands may be meant.
fn command_hint(usages: &[Usage], typed: &str) -> Option<GreyHint> {
    if typed.is_empty() {
        return None;
    }
    let mut matches = usages.iter().filter(|usage| usage.name.starts_with(typed));
    let first = matches.next()?;
    let is_whole_name = first.name == typed;
    if matches.next().is_some() && !is_whole_name {
        return None;
    }
    let rest = &first.name[typed.len()..];
    let text = format!("{rest} {}", first.arguments.join(" ")).trim_end().to_owned();
    let inserted = (!rest.is_empty()).then(|| format!("{rest} "));
    (!text.is_empty()).then_some(GreyHint { shown: text, inserted })
}

/// The arguments that are still missing.
fn arguments_hint(usages: &[Usage], current_word: &CurrentWord) -> Option<GreyHint> {
    let command_name = names::to_camel_case(&current_word.command);
    let usage = usages.iter().find(|usage| usage.name == command_name)?;
    // The argument that is being typed needs no hint any more.
    let is_argument_begun = !current_word.typed.is_empty();
    let hinted_from = current_word.arguments_before + usize::from(is_argument_begun);
    let rest = usage.arguments.get(hinted_from..)?.join(" ");
    let space = if is_argument_begun { " " } else { "" };
    (!rest.is_empty()).then(|| GreyHint { shown: format!("{space}{rest}"), inserted: None })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hints_show_what_is_to_come() {
        let usages = usages();
        let check = |line: &str, expect: Option<&str>| {
            assert_eq!(hint(&usages, line).map(|h| h.shown).as_deref(), expect, "{line}");
        };
        check("", None);
        check("hello", None);
        check("/", None);
        check("/rat", Some("eImage NAME… STARS"));
        check("/rateImage", Some(" NAME… STARS"));
        check("/rateImage ", Some("NAME… STARS"));
        check("/rate ", Some("NAME… STARS"));
        check("/rateImage a.jpg", Some(" STARS"));
        check("/rateImage a.jpg ", Some("STARS"));
        check("/rateImage a.jpg 5", None);
        check("/addImage ", Some("PATH…"));
        check("/add", None);
        check("/filter", Some(" NAME… RECIPE"));
        check("/filter --all ", Some("RECIPE"));
        check("/filter a.jpg sepia+blur", Some(":SIGMA (0.1-250)"));
        check("/filter a.jpg sepia+blur:", Some("SIGMA (0.1-250)"));
        check("/filter a.jpg sepia+blur:2", None);
        check("/rateImage --album trip ", Some("NAME… STARS"));
        check("/watch 2s /rateImage ", Some("NAME… STARS"));
        check("/logout", None);
        check("/nonsense ", None);
    }
}
