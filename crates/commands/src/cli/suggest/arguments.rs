//! Puts the words that followed an unknown command into the suggested commands, so that `/star a.jpg` leads to a whole line.

use crate::arguments::offered_line::{flag_with_value, offered_line};
use crate::arguments::spaced_names::file_extension;
use crate::cli::parse::parse_line;
use crate::cli::properties::commands_asking_for_password;

/// Most arguments that are repeated in a hint.
const ARGUMENTS_MAX: usize = 6;

/// A suggestion stays as it is if the arguments do not fit it.
pub(crate) fn with_arguments(mut suggestions: Vec<String>, arguments: &[&str]) -> Vec<String> {
    // What follows such a command may be a password.
    let asking = commands_asking_for_password();
    let may_be_secret =
        suggestions.iter().any(|suggestion| asking.iter().any(|name| suggestion.starts_with(name)));
    if may_be_secret || !(1..=ARGUMENTS_MAX).contains(&arguments.len()) {
        return suggestions;
    }

    let is_for_album = |suggestion: &String| suggestion.ends_with("-album");
    if is_image(arguments[0]) && !suggestions.iter().all(is_for_album) {
        suggestions.retain(|suggestion| !is_for_album(suggestion));
    }

    suggestions.into_iter().map(|suggestion| fill_in(&suggestion, arguments).unwrap_or(suggestion)).collect()
}

fn is_image(word: &str) -> bool {
    file_extension(word).is_some() || word.contains('*')
}

fn fill_in(suggestion: &str, arguments: &[&str]) -> Option<String> {
    let words: Vec<&str> = suggestion.split(' ').collect();
    let (names, others): (Vec<&str>, Vec<&str>) = arguments.iter().partition(|word| is_image(word));

    let filled: Vec<&str> = match (&words[..], &names[..], &others[..]) {
        (["enter-album"], [], [".."]) => return Some("leave-album".to_owned()),
        (["copy-image" | "move-image"], [_, ..], [album]) => {
            return Some(offered_line(words[0], &names, &[flag_with_value("to", album)]));
        }
        (["get-images"], [name], []) => {
            return Some(offered_line(words[0], &[], &[flag_with_value("name", name)]));
        }
        // Its argument is the folder to write to.
        (["export"], [_, ..], _) => return None,
        (["save"], [_], []) => vec![names[0], "PATH"],
        (["tag" | "untag"], ..) => [others, names].concat(),
        ([_] | [_, "WORDS"] | [_, "USER", "ROLE"], ..) => arguments.to_vec(),
        // The typed command was the name of this filter.
        (["filter", "NAME", recipe], [_, ..], _) if *recipe != "RECIPE" => [names, vec![*recipe]].concat(),
        ([_, "NAME", rest @ ..], [_, ..], []) => [&names[..], rest].concat(),
        ([_, "NAME", ..], [_, ..], _) => [names, others].concat(),
        _ => return None,
    };

    parse_line(words[..1].iter().chain(&filled).copied()).ok()?;
    Some(offered_line(words[0], &filled, &[]))
}
