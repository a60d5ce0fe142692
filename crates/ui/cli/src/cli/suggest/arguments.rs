//! Puts the words that followed an unknown command into the suggested commands, so that `/star a.jpg` leads to a whole line.

use crate::cli::parse::parse_line;
use crate::cli::properties::commands_asking_for_password;
use commands_core::arguments::offered_line::{flag_with_value, offered_line};
use commands_core::arguments::spaced_names::file_extension;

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

    // `/revert cat` names a photo, and `/undo` takes only the id of a command.
    if suggestions.len() > 1 && !arguments[0].chars().all(|letter| letter.is_ascii_hexdigit()) {
        suggestions.retain(|suggestion| suggestion != "undo");
    }

    suggestions
        .into_iter()
        .map(|suggestion| whole_line(&suggestion, arguments).unwrap_or(suggestion))
        .collect()
}

/// The suggestion with its arguments, of which the first ones may be an image's name that was typed without quotes.
fn whole_line(suggestion: &str, arguments: &[&str]) -> Option<String> {
    // A number before an image is more likely to be its stars, or a filter's strength.
    let is_number = arguments.first()?.parse::<f64>().is_ok();
    let name_end = arguments.iter().position(|word| is_image(word));
    let Some(name_end) = name_end.filter(|end| *end > 0 && !is_number) else {
        return fill_in(suggestion, arguments);
    };

    let name = arguments[..=name_end].join(" ");
    let later_words = &arguments[name_end + 1..];
    let mut joined_arguments = vec![name.as_str()];
    joined_arguments.extend_from_slice(later_words);

    if must_be_one_name(suggestion, later_words) {
        return fill_in(suggestion, &joined_arguments);
    }
    fill_in(suggestion, arguments).or_else(|| fill_in(suggestion, &joined_arguments))
}

/// Whether the words before the first image have no other place in this suggestion. `later_words` follow that image.
fn must_be_one_name(suggestion: &str, later_words: &[&str]) -> bool {
    let has_later_value = later_words.last().is_some_and(|word| !is_image(word));
    let is_placeholder = |word: &&str| word.chars().all(|letter| letter.is_ascii_uppercase());
    let words: Vec<&str> = suggestion.split(' ').collect();

    match &words[..] {
        ["save"] => true,
        ["tag" | "untag"] => has_later_value,
        [_, "NAME", rest @ ..] => has_later_value || !rest.iter().any(is_placeholder),
        _ => false,
    }
}

fn is_image(word: &str) -> bool {
    file_extension(word).is_some() || word.contains('*')
}

fn fill_in(suggestion: &str, arguments: &[&str]) -> Option<String> {
    let words: Vec<&str> = suggestion.split(' ').collect();
    let (names, others): (Vec<&str>, Vec<&str>) = arguments.iter().partition(|word| is_image(word));

    let filled: Vec<&str> = match (&words[..], &names[..], &others[..]) {
        (["enter-album"], [], [".."]) => return Some("leave-album".to_owned()),
        (["offline"], [], [member]) => return Some(offered_line("block", &[*member], &[])),
        (["online"], [], [member]) => return Some(offered_line("unblock", &[*member], &[])),
        (["copy-image" | "move-image"], [_, ..], [album]) => {
            return Some(offered_line(words[0], &names, &[flag_with_value("to", album)]));
        }
        (["copy-image" | "move-image"], [], [name, album]) => {
            return Some(offered_line(words[0], &[*name], &[flag_with_value("to", album)]));
        }
        // Its argument is the folder to write to.
        (["export"], [_, ..], _) => return None,
        (["export"], [], [first, _, ..]) if first.contains(std::path::is_separator) => {
            return Some(offered_line(words[0], &[others.join(" ").as_str()], &[]));
        }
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
