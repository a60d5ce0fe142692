//! Refuses a line with ImageMagick's options, such as `filter a.jpg -resize 50% out.jpg`, and offers the line that does the same here.
//!
//! This happens before the words are parsed, since the parser would take the letters of an option for short flags. The line is only
//! offered, because the filters here give similar pictures and not the same ones.

use std::ffi::OsStr;

use filters::vocabulary::{self, Lengths};
use messages::{Code, Failure};
use terminal::{clean, quote_if_needed};

use super::offered_line::{flag_with_value, offered_line};
use super::recipe_words::{argument_positions, failure_of, is_followed_by_value};
use super::spaced_names::file_extension;

/// The commands that end with one recipe. Each has its marked name, and the flag that names its result.
const COMMANDS: [(&str, &str, Option<&str>); 3] = [
    ("filter", "\0/filter", Some("as")),
    ("preview", "\0/preview", Some("output")),
    ("apply", "\0calotype apply", None),
];
/// What these do happens here in any case.
const NEEDLESS: [&str; 2] = ["-auto-orient", "+repage"];
/// The options whose value is a word. That of the others is a number, if they have one.
const WITH_WORD: [&str; 3] = ["-colorspace", "-type", "-grayscale"];

/// The words after the command's name, sorted by what they are.
#[derive(Default)]
struct SortedWords<'a> {
    names: Vec<&'a str>,
    /// How many names stand before the recipe.
    first_names_count: usize,
    recipe: Vec<String>,
    /// The command's own flags and their values, with quotes where they need them.
    flags: Vec<String>,
}

/// As [`failure`], for the parser.
pub fn refuse(
    words: &[impl AsRef<OsStr>],
    parser: impl FnOnce() -> &'static clap::Command,
) -> Result<(), clap::Error> {
    let texts: Vec<String> = words.iter().map(|word| word.as_ref().to_string_lossy().into_owned()).collect();

    match failure(&texts, parser) {
        Some(refusal) => Err(clap::Error::raw(clap::error::ErrorKind::ValueValidation, refusal.message)),
        None => Ok(()),
    }
}

/// `None` if the words have no such option. `parser` gives the parser of these words, which knows the flags.
pub fn failure(words: &[String], parser: impl FnOnce() -> &'static clap::Command) -> Option<Failure> {
    let command_named = |word: &str| COMMANDS.into_iter().find(|(name, ..)| name.eq_ignore_ascii_case(word));

    // Building the parser takes longer than most commands, so first see whether there can be anything to do.
    let has_dashed_name = words.iter().any(|word| dashed_name(word).is_some());
    if !has_dashed_name || !words.iter().any(|word| command_named(word).is_some()) {
        return None;
    }

    let parser = parser();
    let position = *argument_positions(words, parser).first()?;
    let (name, marked_name, result_flag) = command_named(&words[position])?;
    let command = parser.find_subcommand(name)?;

    let words = &words[position + 1..];
    let items = with_values(words, command);
    let (option, _) = items.iter().find(|(word, _)| is_option(word, command))?;

    let line = sort_words(&items, command).and_then(|sorted| sorted.offer(marked_name, result_flag));
    Some(match line {
        Ok(line) => {
            let message = format!("a filter is written without a dash, unlike {option}");
            Failure::new(Code::Usage, message, format!("type {line}"))
                .caused_by(messages::Cause::Correction { line })
        }
        Err(refusal) => refusal,
    })
}

/// `resize` for `-resize`. A shorter word is likely to be short flags.
fn dashed_name(word: &str) -> Option<&str> {
    let name = word.strip_prefix('-').filter(|name| name.len() > 3 && !name.starts_with('-'))?;
    name.chars().all(|c| c.is_ascii_alphabetic() || c == '-').then_some(name)
}

/// `-atrip` is `--album trip`, and `-show` is a flag that lacks a dash.
fn is_option(word: &str, command: &clap::Command) -> bool {
    let Some(name) = dashed_name(word) else { return false };
    let may_be_meant = |flag: &clap::Arg| {
        flag.get_long() == Some(name) || flag.get_short().is_some_and(|letter| name.starts_with(letter))
    };
    vocabulary::names_filter(name) || NEEDLESS.contains(&word) || !command.get_arguments().any(may_be_meant)
}

/// Pairs each flag and option with its value, which is empty if it has none. What follows `--` is left out.
fn with_values<'a>(words: &'a [String], command: &clap::Command) -> Vec<(&'a str, &'a str)> {
    let is_number = |word: &str| {
        let digits = word.trim_start_matches(['+', '-', 'x']);
        digits.starts_with(|c: char| c.is_ascii_digit()) && file_extension(word).is_none()
    };

    let mut items = Vec::new();
    let mut rest = words.iter().map(String::as_str).take_while(|word| *word != "--").peekable();
    while let Some(word) = rest.next() {
        let takes_any_word = is_followed_by_value(word, command) || WITH_WORD.contains(&word);
        let value = rest.next_if(|next| takes_any_word || (is_option(word, command) && is_number(next)));
        items.push((word, value.unwrap_or_default()));
    }
    items
}

/// Errors: an option has no filter here.
fn sort_words<'a>(items: &[(&'a str, &'a str)], command: &clap::Command) -> Result<SortedWords<'a>, Failure> {
    let mut sorted = SortedWords::default();

    for &(word, value) in items {
        // The door adds the home to each line that is offered.
        if NEEDLESS.contains(&word) || word.starts_with("--home") {
            continue;
        }

        if is_option(word, command) {
            let Some(step) = step_for(&word[1..], value) else {
                let message = format!("no filter here does {word} {}", clean(value));
                return Err(Failure::new(Code::Usage, message.trim_end(), "\0/filters lists the filters"));
            };
            sorted.recipe.push(step);
        } else if word.starts_with('-') {
            let typed = [word, value].into_iter().filter(|text| !text.is_empty());
            sorted.flags.extend(typed.map(quote_if_needed));
        } else if file_extension(word).is_none() && vocabulary::read(&[word]).is_ok() {
            sorted.recipe.push(word.to_owned());
        } else {
            sorted.first_names_count += usize::from(sorted.recipe.is_empty());
            sorted.names.push(word);
        }
    }
    Ok(sorted)
}

impl SortedWords<'_> {
    /// Errors: the recipe is wrong.
    fn offer(self, marked_name: &str, result_flag: Option<&str>) -> Result<String, Failure> {
        let wording = vocabulary::read(&[&self.recipe.join("+")]).map_err(|misread| failure_of(&misread))?;
        let recipe = wording.text(Lengths::LeftOut);

        // ImageMagick has the file to read before its options, and the one to write after them.
        let mut flags = self.flags;
        let names = match (&self.names[..], result_flag) {
            ([source, result], Some(flag)) if self.first_names_count == 1 => {
                flags.push(flag_with_value(flag, result));
                vec![*source]
            }
            (names, _) => names.to_vec(),
        };

        let arguments: Vec<&str> = names.into_iter().chain([recipe.as_str()]).collect();
        Ok(offered_line(marked_name, &arguments, &flags))
    }
}

/// The words here for one of ImageMagick's options. `None` if there are none.
fn step_for(option: &str, value: &str) -> Option<String> {
    // `800x600>` only shrinks, which is what nearly all photos need.
    let value = value.trim_end_matches('>');
    let numbers: Vec<&str> = value.split(['x', '+', ',']).collect();

    let is_resize = matches!(option, "resize" | "scale" | "sample" | "thumbnail");
    let change = |percent: &str| percent.parse::<u16>().ok().map(|percent| i32::from(percent) - 100);
    let level = |share: &str| Some(u32::from(share.strip_suffix('%')?.parse::<u8>().ok()?) * 255 / 100);

    let words = match (option, &numbers[..]) {
        (_, [width] | [width, ""]) if is_resize && !width.ends_with('%') => format!("resize width {width}"),
        (_, ["", height]) if is_resize => format!("resize height {height}"),
        _ if is_resize => format!("resize {value}"),
        ("crop", [width, height, x, y]) => format!("crop:{x},{y},{width},{height}"),
        // Here `flip` alone swaps left and right.
        ("flip", _) => "flip v".to_owned(),

        ("colorspace" | "type", _) if value.to_ascii_lowercase().starts_with("gray") => {
            "grayscale".to_owned()
        }
        ("contrast", [""]) => "more contrast".to_owned(),
        ("brightness-contrast", [light, contrast]) => format!("lightness:{light}+curve:{contrast}"),
        ("modulate", [light]) => format!("lightness:{}", change(light)?),
        ("modulate", [light, colour] | [light, colour, "100"]) => {
            format!("lightness:{}+saturation:{}", change(light)?, change(colour)?)
        }
        ("level", [black, white]) => format!("levels:{},{}", level(black)?, level(white)?),

        // The first number is a radius, which is chosen automatically here.
        ("blur" | "gaussian-blur", [_, sigma]) => format!("blur:{sigma}"),
        ("sharpen" | "unsharp", [_, sigma]) => format!("sharpen:1,{sigma}"),
        ("unsharp", [_, sigma, amount, ..]) => format!("sharpen:{amount},{sigma}"),

        // Their values have no counterpart here.
        ("grayscale" | "vignette" | "edge" | "sketch", _) => option.to_owned(),
        ("sepia-tone", _) => "sepia".to_owned(),
        ("charcoal", _) => "pencil".to_owned(),

        // These are names of other filters here.
        ("background" | "size" | "trim", _) => return None,
        _ if vocabulary::names_filter(option) => format!("{option} {value}"),
        _ => return None,
    };
    Some(words)
}
