//! Reads recipes as people first try them: `blur` is `blur:2`, the filter's example, and `blur 3` is `blur:3`.
//!
//! The typed words are rewritten before they are parsed, since the parser would take `3` for another argument and `-20` for flags.
//! So the node, the albums and other members only ever see the strict form.

use std::ffi::OsString;

use filters::{Draft, FilterInfo};

/// Their examples fit no particular photo, so they have no default.
const WITHOUT_DEFAULT: [&str; 5] = ["crop", "hide", "straighten", "transfer", "unskew"];

/// Rewrites the recipes among the words of a command. `parser` gives the parser of these words, which knows the flags.
pub(crate) fn spell_out(words: &mut Vec<OsString>, parser: impl FnOnce() -> &'static clap::Command) {
    let texts: Vec<String> = words.iter().map(|word| word.to_str().unwrap_or_default().to_owned()).collect();

    // Building the parser takes longer than most commands, so first see whether there can be anything to do.
    let has_short_form = texts.iter().any(|text| strict_form(text) != *text);
    if !has_short_form && !texts.windows(2).any(|pair| with_value(&pair[0], &pair[1]).is_some()) {
        return;
    }

    let positions = argument_positions(&texts, parser());
    let arguments: Vec<&str> = positions.iter().map(|position| texts[*position].as_str()).collect();
    let has_all_flag = texts.iter().any(|text| text == "--all");

    // From the end, so that removing words leaves the earlier positions right.
    for recipe in find_recipes(&arguments, has_all_flag).into_iter().rev() {
        for position in positions[recipe.start + 1..recipe.end].iter().rev() {
            words.remove(*position);
        }
        if !recipe.text.is_empty() {
            words[positions[recipe.start]] = strict_form(&recipe.text).into();
        }
    }
}

/// A recipe with a colon before each value, and defaults for filters without one. What is no recipe of filters stays as it is.
pub(crate) fn strict_form(recipe: &str) -> String {
    // The text for an algorithm may have a `+` too.
    if first_filter(recipe).is_none() && liked_name(recipe).is_none() {
        return recipe.to_owned();
    }

    without_plus_signs(recipe).split('+').map(strict_step).collect::<Vec<_>>().join("+")
}

/// Drops each `+` that is the sign of a number, as in `exposure:+1`. The others separate steps.
fn without_plus_signs(recipe: &str) -> String {
    let is_sign = |position: usize| {
        recipe[..position].ends_with([':', ','])
            && recipe[position + 1..].starts_with(|c: char| c.is_ascii_digit() || c == '.')
    };
    let kept = recipe.char_indices().filter(|(position, c)| *c != '+' || !is_sign(*position));
    kept.map(|(_, c)| c).collect()
}

/// The name in a step `like:NAME`, which is empty if it was left out. `None` for any other step.
pub(crate) fn liked_name(step: &str) -> Option<&str> {
    let (filter, name) = step.split_once(':').unwrap_or((step, ""));
    filter.trim().eq_ignore_ascii_case("like").then(|| name.trim())
}

/// Checks the form of a recipe without its album. Only the node knows the steps of `like:NAME`, so one that needs the whole picture
/// stands in for them.
pub(crate) fn outline(recipe: &str) -> Result<Draft, filters::RecipeError> {
    let steps = recipe.split('+').map(|step| if liked_name(step).is_some() { "blur:1" } else { step });
    steps.collect::<Vec<_>>().join("+").parse()
}

fn strict_step(step: &str) -> String {
    let filter = match first_filter(step) {
        Some(filter) if step.parse::<Draft>().is_err() => filter,
        _ => return step.to_owned(),
    };
    let rest = step.trim()[filter.name.len()..].trim_start();

    match rest.strip_prefix(':') {
        Some(inner_step) if filter.name == "backdrop" => format!("backdrop:{}", strict_step(inner_step)),
        Some(_) => step.to_owned(),
        None if !rest.is_empty() => strict_step(&format!("{}:{rest}", filter.name)),
        None if WITHOUT_DEFAULT.contains(&filter.name) => step.to_owned(),
        None => filter.example.to_owned(),
    }
}

fn filter_named(name: &str) -> Option<&'static FilterInfo> {
    filters::catalog().iter().find(|filter| filter.name.eq_ignore_ascii_case(name))
}

fn first_filter(recipe: &str) -> Option<&'static FilterInfo> {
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
}

/// Reads words such as `sepia blur 3` as the steps `sepia` and `blur:3`. `None` if one of them belongs to no filter.
pub(crate) fn typed_steps(words: &[&str]) -> Option<Vec<String>> {
    let mut steps = Vec::new();
    let mut start = 0;

    while let Some(step) = TypedRecipe::read(words, start) {
        first_filter(&step.text)?;
        steps.push(strict_form(&step.text));
        start = step.end;
    }
    Some(steps)
}

/// `arguments` begin with the command's name.
fn find_recipes(arguments: &[&str], has_all_flag: bool) -> Vec<TypedRecipe> {
    let earliest_start = match arguments {
        ["stage", "propose" | "vote", ..] => {
            let next = |before: &TypedRecipe| TypedRecipe::read(arguments, before.end);
            return std::iter::successors(TypedRecipe::read(arguments, 2), next).collect();
        }
        ["filter", ..] if has_all_flag => 1,
        ["filter" | "preview", ..] => 2,
        ["apply", ..] => 3,
        _ => return Vec::new(),
    };

    // These commands end with one recipe. An image before it may be called `blur`.
    let mut candidates = (earliest_start..).map_while(|start| TypedRecipe::read(arguments, start));
    candidates.find(|recipe| recipe.end == arguments.len()).into_iter().collect()
}

/// The positions of the words that are neither flags nor their values.
fn argument_positions(words: &[String], mut command: &clap::Command) -> Vec<usize> {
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

fn is_followed_by_value(word: &str, command: &clap::Command) -> bool {
    let is_meant = |flag: &clap::Arg| match word.strip_prefix("--") {
        Some(long) => flag.get_long() == Some(long),
        None => flag.get_short().is_some_and(|letter| word == format!("-{letter}")),
    };
    command.get_arguments().any(|flag| is_meant(flag) && flag.get_action().takes_values())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::names::Spelling;
    use crate::cli::parse::parser_for;

    fn spelled_out(line: &str) -> String {
        let mut words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
        spell_out(&mut words, || parser_for(Spelling::Shell));
        words.iter().map(|word| word.to_str().unwrap()).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn values_are_joined_and_defaults_filled_in() {
        for (typed, strict) in [
            ("filter a.jpg exposure:+1+brightness:+20", "filter a.jpg exposure:1+brightness:20"),
            ("filter a.jpg Blur", "filter a.jpg blur:2"),
            ("filter a.jpg b.jpg blur 3", "filter a.jpg b.jpg blur:3"),
            ("--home blur filter a.jpg blur 3 --as oil", "--home blur filter a.jpg blur:3 --as oil"),
            ("filter --all brightness -20 --min-rating 4", "filter --all brightness:-20 --min-rating 4"),
            ("filter a.jpg oil+blur 3+flip v", "filter a.jpg oil:4+blur:3+flip:v"),
            ("filter a.jpg crop 1 2 30 40", "filter a.jpg crop:1,2,30,40"),
            ("filter a.jpg background sea.jpg", "filter a.jpg background:sea.jpg"),
            ("preview blur -o oil backdrop:blur 9", "preview blur -o oil backdrop:blur:9"),
            ("apply a.jpg b.jpg resize 80x60", "apply a.jpg b.jpg resize:80x60"),
            (
                "stage propose blur 3 style sepia style ink",
                "stage propose blur:3 style:starry sepia style:ink",
            ),
            ("stage vote sharpen 2", "stage vote sharpen:2"),
        ] {
            assert_eq!(spelled_out(typed), strict);
        }
        assert_eq!(strict_form("blur 3 + backdrop oil"), "blur:3+backdrop:oil:4");
    }

    #[test]
    fn names_algorithms_and_other_commands_are_left_alone() {
        for line in [
            "filter a.jpg blur 3 sepia",
            "filter a.jpg background sepia",
            "filter a.jpg sharpen+clahe",
            "filter a.jpg background dream:fog+blur --lab blur",
            "stage open blur",
            "get-images --filter blur",
            "say filter a.jpg blur 3",
        ] {
            assert_eq!(spelled_out(line), line);
        }
    }

    #[test]
    fn a_bare_name_gives_a_recipe() {
        for filter in filters::catalog() {
            let is_recipe = strict_form(filter.name).parse::<filters::Recipe>().is_ok();
            assert_eq!(is_recipe, !WITHOUT_DEFAULT.contains(&filter.name), "{}", filter.name);
        }
    }
}
