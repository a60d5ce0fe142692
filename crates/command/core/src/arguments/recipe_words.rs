//! Finds the recipes among the words of a command, and rewrites them with `filters::vocabulary`: `blur 3` becomes `blur:3`.
//!
//! This happens before the words are parsed, since the parser would take `3` for another argument and `-20` for flags. Only the last
//! step and its values are found here, because an image may be called `sepia`. If the node then knows no such image, `resolver`
//! finds where the recipe begins.

use std::ffi::OsString;

use filters::vocabulary::{self, Lengths, Misread};
use filters::{Draft, FilterInfo, RecipeError};
use messages::{Code, Failure};

use super::spaced_names::{NAME_WORDS_MAX, file_extension};
use crate::selection::select::is_selecting_flag;

/// The commands that take recipes.
const COMMANDS: [&str; 4] = ["filter", "preview", "apply", "stage"];

/// Rewrites the recipes among the words of a command. `parser` gives the parser of these words, which knows the flags.
pub fn spell_out(words: &mut Vec<OsString>, parser: impl FnOnce() -> &'static clap::Command) {
    let texts: Vec<String> = words.iter().map(|word| word.to_str().unwrap_or_default().to_owned()).collect();
    let has_word = |wanted: &str| texts.iter().any(|text| text == wanted);
    if !COMMANDS.into_iter().any(has_word) {
        return;
    }

    let has_lab = texts.iter().any(|text| text == "--lab" || text.starts_with("--lab="));
    let lengths = if has_lab { Lengths::FixedInTypedLine } else { Lengths::Growing };

    // Building the parser takes longer than most commands, so first see whether there can be anything to do.
    let is_file_or_flag =
        |text: &str| text.starts_with("--") || (file_extension(text).is_some() && !text.contains([' ', '+']));
    let has_short_form = texts.iter().any(|text| !is_file_or_flag(text) && spelled(text, lengths) != *text);
    let has_value = texts.windows(2).any(|pair| with_value(&pair[0], &pair[1]).is_some());
    if !has_short_form && !has_value && !has_word("stage") {
        return;
    }

    let positions = argument_positions(&texts, parser());
    let arguments: Vec<&str> = positions.iter().map(|position| texts[*position].as_str()).collect();

    // From the end, so that removing words leaves the earlier positions right.
    for recipe in find_recipes(&arguments, texts.iter().any(|text| is_selecting_flag(text))).into_iter().rev()
    {
        for position in positions[recipe.start + 1..recipe.end].iter().rev() {
            words.remove(*position);
        }

        // A job service may have an algorithm that is called `sketch`, and only the node can ask it.
        let may_be_algorithm = (has_lab || arguments.starts_with(&["stage", "vote"]))
            && recipe.end == recipe.start + 1
            && first_filter(&recipe.text).is_none();
        if !recipe.text.is_empty() && !may_be_algorithm {
            let gentle = gentle_reading(&arguments[recipe.start..recipe.end], lengths);
            words[positions[recipe.start]] = gentle.unwrap_or_else(|| spelled(&recipe.text, lengths)).into();
        }
    }
}

/// `contrast 20` stands for a step that clips nothing. Joined as `contrast:20`, it would be the stored step that does.
fn gentle_reading(typed_words: &[&str], lengths: Lengths) -> Option<String> {
    let ends_with_clipping_filter = |word: &&str| {
        let last_name = word.rsplit(['+', ':']).next().and_then(filter_named);
        last_name.is_some_and(|filter| matches!(filter.name, "brightness" | "contrast"))
    };
    if !typed_words.iter().any(ends_with_clipping_filter) {
        return None;
    }

    vocabulary::read(typed_words).ok().map(|wording| wording.text(lengths))
}

/// What is no recipe stays as it is, for the command to refuse.
fn spelled(recipe: &str, lengths: Lengths) -> String {
    vocabulary::read(&[recipe]).map_or_else(|_| recipe.to_owned(), |wording| wording.text(lengths))
}

/// Whether one of the typed words asks for more or less than the picture has.
pub fn has_comparative<'a>(words: impl Iterator<Item = &'a str>) -> bool {
    words.flat_map(|word| word.split([' ', '+', ','])).any(vocabulary::is_comparative)
}

/// A typed recipe in the open form, in which only names of pictures and the size of the photo are left to look up.
pub fn open_form(recipe: &str) -> Result<String, Failure> {
    let wording = vocabulary::read(&[recipe]).map_err(|misread| failure_of(&misread))?;
    Ok(wording.text(Lengths::Fixed))
}

pub fn failure_of(misread: &Misread) -> Failure {
    let hint = match misread.error {
        RecipeError::UnknownFilter { .. } if !has_likely_correction(misread) => {
            "\0/filters lists the filters".to_owned()
        }
        _ => misread.hint(),
    };
    Failure::new(Code::Usage, misread.error.to_string(), hint)
}

/// Whether the known word that is nearest to a wrong one was probably meant. People rarely mistype the first letter: `border` is a
/// filter that calotype does not have, and no slip for `colder`.
pub fn has_likely_correction(misread: &Misread) -> bool {
    let initial = |word: &str| word.chars().next().map(|letter| letter.to_ascii_lowercase());

    match (&misread.error, misread.meant_word) {
        (RecipeError::UnknownFilter { name, .. }, Some(meant)) => initial(name) == initial(meant),
        (_, meant) => meant.is_some(),
    }
}

fn filter_named(name: &str) -> Option<&'static FilterInfo> {
    filters::catalog().iter().find(|filter| filter.name.eq_ignore_ascii_case(name))
}

/// The filter with whose own name a recipe begins.
pub fn first_filter(recipe: &str) -> Option<&'static FilterInfo> {
    filter_named(recipe.trim().split([':', '+', ' ']).next()?)
}

fn is_numbers(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit())
        && text.chars().all(|c| c.is_ascii_digit() || "-.,".contains(c))
}

/// The recipe with the next word as a value of its last filter. `None` if the word is something else.
fn with_value(recipe: &str, word: &str) -> Option<String> {
    first_filter(recipe)?;
    let last_step = recipe.rsplit('+').next()?;
    let last_step = last_step.strip_prefix("backdrop:").unwrap_or(last_step);
    let value = word.split('+').next()?;

    if let Some((_, earlier_values)) = last_step.split_once(':') {
        return (is_numbers(earlier_values) && is_numbers(value)).then(|| format!("{recipe},{word}"));
    }

    // A number out of range is taken too, so that the error names the range. A word with a colon is a recipe or an algorithm.
    let filter = filter_named(last_step)?;
    let is_plain_word = !value.contains(':') && first_filter(value).is_none();
    let fits = is_plain_word && format!("{}:{value}", filter.name).parse::<Draft>().is_ok();
    (is_numbers(value) || fits).then(|| format!("{recipe}:{word}"))
}

/// A recipe that was typed as the arguments `start..end`.
struct TypedRecipe {
    text: String,
    start: usize,
    end: usize,
}

impl TypedRecipe {
    /// Takes the argument at `start`, and the values that follow it.
    fn read(arguments: &[&str], start: usize) -> Option<TypedRecipe> {
        let mut text = (*arguments.get(start)?).to_owned();
        let mut end = start + 1;

        while let Some(longer) = arguments.get(end).and_then(|word| with_value(&text, word)) {
            text = longer;
            end += 1;
        }
        Some(TypedRecipe { text, start, end })
    }

    /// As [`TypedRecipe::read`], where further recipes may follow. Words such as `black and white` or `sepia + blur` are one recipe,
    /// and `sepia blur` are two.
    fn read_one_of_several(arguments: &[&str], start: usize) -> Option<TypedRecipe> {
        let short = TypedRecipe::read(arguments, start)?;

        let read_until = |end: usize| {
            let words = &arguments[start..end];
            let are_all_filters = words.iter().all(|word| first_filter(word).is_some());
            let wording =
                vocabulary::read(words).ok().filter(|wording| wording.is_joined() && !are_all_filters)?;

            // In `sepia more contrast`, the word `more` belongs to the next recipe.
            let next_word = arguments.get(end..=end).unwrap_or_default();
            let with_next = vocabulary::read(&[words, next_word].concat());
            let apart = vocabulary::read(&[words, &["+"], next_word].concat());
            if let (Ok(with_next), Ok(apart)) = (with_next, apart)
                && with_next.text(Lengths::LeftOut) != apart.text(Lengths::LeftOut)
            {
                return None;
            }
            Some(TypedRecipe { text: wording.text(Lengths::LeftOut), start, end })
        };
        let last_end = arguments.len().min(start + NAME_WORDS_MAX);

        (short.end + 1..=last_end).rev().find_map(read_until).or(Some(short))
    }
}

/// Whether [`spell_out`] takes all of these words as one recipe.
pub fn is_read_as_one(words: &[&str]) -> bool {
    TypedRecipe::read(words, 0).is_some_and(|recipe| recipe.end == words.len())
}

/// `arguments` begin with the command's name.
fn find_recipes(arguments: &[&str], needs_no_names: bool) -> Vec<TypedRecipe> {
    let earliest_start = match arguments {
        ["stage", "propose" | "vote", ..] => {
            let next = |before: &TypedRecipe| TypedRecipe::read_one_of_several(arguments, before.end);
            return std::iter::successors(TypedRecipe::read_one_of_several(arguments, 2), next).collect();
        }
        ["filter", ..] if needs_no_names => 1,
        ["filter" | "preview", ..] => 2,
        ["apply", ..] => 3,
        _ => return Vec::new(),
    };

    // These commands end with one recipe. An image before it may be called `blur`.
    let mut candidates = (earliest_start..).map_while(|start| TypedRecipe::read(arguments, start));
    candidates.find(|recipe| recipe.end == arguments.len()).into_iter().collect()
}

/// The positions of the words that are neither flags nor their values.
pub(super) fn argument_positions(words: &[String], mut command: &clap::Command) -> Vec<usize> {
    let mut positions = Vec::new();
    let mut rest = words.iter().enumerate();

    while let Some((position, word)) = rest.next() {
        let is_flag = word.starts_with('-') && !word.split('+').next().is_some_and(is_numbers);

        if word == "--" {
            positions.extend(position + 1..words.len());
            break;
        } else if !is_flag {
            command = command.find_subcommand(word).unwrap_or(command);
            positions.push(position);
        } else if is_followed_by_value(word, command) {
            rest.next();
        }
    }
    positions
}

pub(super) fn is_followed_by_value(word: &str, command: &clap::Command) -> bool {
    let is_meant = |flag: &clap::Arg| match word.strip_prefix("--") {
        Some(long) => flag.get_long() == Some(long),
        None => flag.get_short().is_some_and(|letter| word == format!("-{letter}")),
    };
    command.get_arguments().any(|flag| is_meant(flag) && flag.get_action().takes_values())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bare_name_gives_a_recipe() {
        // Their examples fit no particular photo.
        const WITHOUT_DEFAULT: [&str; 6] = ["crop", "hide", "look", "straighten", "transfer", "unskew"];

        for filter in filters::catalog() {
            let is_recipe = spelled(filter.name, Lengths::Fixed).parse::<filters::Recipe>().is_ok();
            assert_eq!(is_recipe, !WITHOUT_DEFAULT.contains(&filter.name), "{}", filter.name);
        }
    }
}
