//! The second half of Tab completion at the prompt: lists the texts that may be meant by the word that is typed so far.
//!
//! `complete.rs` has found out what kind of word is expected. Here is one function for each kind: names, commands, flags, recipes
//! and paths. A recipe is a chain of filters; each step is a filter's name and its parameters, as in `sepia+blur:2`.

use std::path::Path;

use cli::names;
use cli::ui::quote_if_needed;
use platform::names::Style;

/// A text that may be meant by what is typed.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Candidate {
    /// The text in the list of candidates.
    pub shown: String,
    /// What takes the place of the typed word.
    pub inserted: String,
}

/// The names that begin with what is typed. They are inserted in quotes if needed.
pub(crate) fn names_for(typed: &str, names: impl IntoIterator<Item = String>) -> Vec<Candidate> {
    let typed_lowercase = typed.to_lowercase();
    let mut candidates: Vec<_> = names
        .into_iter()
        .filter(|name| name.to_lowercase().starts_with(&typed_lowercase))
        .map(|name| Candidate {
            shown: cli::ui::clean(&name).into_owned(),
            inserted: format!("{} ", quote_if_needed(&name)),
        })
        .collect();
    // The node sends names in order, so equal ones stand side by side.
    candidates.dedup();
    candidates
}

/// The commands that begin with what is typed. After a bare slash, only the everyday ones.
pub(crate) fn commands_for(typed: &str) -> Vec<Candidate> {
    let mut candidates = command_names_for(typed, "/");

    if typed.is_empty() {
        let everyday = cli::ui::help::everyday_commands().chain(["members", "status", "help", "quit"]);
        let everyday: Vec<String> = everyday.map(|name| format!("/{}", names::to_camel_case(name))).collect();
        candidates.retain(|candidate| everyday.contains(&candidate.shown));
    }
    candidates
}

/// The commands, groups and topics that begin with what is typed after `/help`, where they have no slash.
pub(crate) fn topics_for(typed: &str) -> Vec<Candidate> {
    let mut candidates = names_for(typed, cli::ui::help::topics().map(str::to_owned));
    candidates.extend(command_names_for(typed, ""));
    candidates
}

/// The names of commands that begin with what is typed, in kebab-case or camelCase. Each gets this prefix.
fn command_names_for(typed: &str, prefix: &str) -> Vec<Candidate> {
    let typed_lowercase = typed.to_lowercase();
    let fits = |name: &String| {
        name.starts_with(&typed_lowercase)
            || names::to_camel_case(name).to_lowercase().starts_with(&typed_lowercase)
    };
    let candidate = |name: &String| {
        let shown = format!("{prefix}{}", names::to_camel_case(name));
        Candidate { inserted: format!("{shown} "), shown }
    };
    let mut fitting: Vec<String> =
        names::prompt_command_names().iter().filter(|name| fits(name)).cloned().collect();

    // An alias beside its own command would keep `/rat` from being completed.
    for (alias, command) in cli::aliases::ALIASES {
        if alias.starts_with(&typed_lowercase) && !fitting.iter().any(|name| name == command) {
            fitting.push(alias.to_owned());
        }
    }
    fitting.iter().map(candidate).collect()
}

/// The flags of a command that begin with what is typed. `--help` comes last.
pub(crate) fn flags_for(typed: &str, command: &str) -> Vec<Candidate> {
    let arguments = cli::prompt_command(command).map(clap::Command::get_arguments);
    arguments
        .into_iter()
        .flatten()
        .filter(|arg| !arg.is_hide_set())
        .filter_map(|arg| Some((format!("--{}", arg.get_long()?), arg)))
        .filter(|(flag, _)| flag.starts_with(typed))
        .map(|(flag, arg)| {
            let takes_value = arg.get_action().takes_values();
            let value_name = arg.get_value_names().filter(|_| takes_value).and_then(|names| names.first());
            let shown = value_name.map_or_else(|| flag.clone(), |value_name| format!("{flag} {value_name}"));
            Candidate { shown, inserted: format!("{flag} ") }
        })
        .collect()
}

/// Filters that fit the last step of a recipe; the steps before it stay as they are. Once a parameter is being typed, only the
/// words that the filter takes are suggested, if it takes words.
pub(crate) fn recipes_for(typed: &str) -> Vec<Candidate> {
    let (steps_before, step) = last_step(typed);
    if let Some(words) = parameter_words(typed, step) {
        return words;
    }
    // A filter is suggested as its example: both `blu` and `blur:` become `blur:2`.
    let fits = |filter: &&filters::FilterInfo| match step.split_once(':') {
        Some((name, parameters)) => {
            filter.name == name && parameters.is_empty() && filter.example.contains(':')
        }
        None => filter.name.starts_with(step),
    };
    let candidate = |filter: &filters::FilterInfo| Candidate {
        shown: format!("{}  {}", filter.example, filter.parameters).trim_end().to_owned(),
        inserted: format!("{steps_before}{}", filter.example),
    };
    filters::catalog().iter().filter(fits).map(candidate).collect()
}

/// The words that a filter takes as its parameter, if it takes words. The filter may itself be a parameter of another one:
/// `backdrop:style:woodcut`.
fn parameter_words(typed: &str, step: &str) -> Option<Vec<Candidate>> {
    let (filter_typed, word_typed) = step.rsplit_once(':')?;
    let name = filter_typed.rsplit(':').next()?;
    let words = filters::catalog().iter().find(|filter| filter.name == name)?.choices();
    if words.is_empty() {
        return None;
    }
    let text_before = &typed[..typed.len() - word_typed.len()];
    let fitting_words = words.iter().filter(|word| word.name.starts_with(word_typed));
    let candidates = fitting_words.map(|word| Candidate {
        shown: format!("{}  {}", word.name, word.looks),
        inserted: format!("{text_before}{}", word.name),
    });
    Some(candidates.collect())
}

/// The parameters that the last filter of a recipe takes, for a hint. `None` once one is being typed.
pub(crate) fn parameter_hint(typed: &str) -> Option<String> {
    let (_, step) = last_step(typed);
    let name = step.strip_suffix(':').unwrap_or(step);
    let filter = filters::catalog().iter().find(|filter| filter.name == name)?;
    let colon = if name.len() == step.len() { ":" } else { "" };
    (!filter.parameters.is_empty()).then(|| format!("{colon}{}", filter.parameters))
}

/// Divides a recipe into the steps before the last one, with their `+`, and the last one.
fn last_step(typed: &str) -> (&str, &str) {
    match typed.rfind('+') {
        Some(at) => typed.split_at(at + 1),
        None => ("", typed),
    }
}

/// Files and folders that begin with what is typed; hidden ones only if its last part begins with a dot. `quote` is the quote that
/// the word has opened. Relative paths start at `cwd`, and `~/` stands for `user_home`.
pub(crate) fn paths_for(
    typed: &str,
    quote: Option<char>,
    cwd: &Path,
    user_home: Option<&Path>,
) -> Vec<Candidate> {
    paths_in(Style::HERE, typed, quote, cwd, user_home)
}

fn paths_in(
    style: Style,
    typed: &str,
    quote: Option<char>,
    cwd: &Path,
    home: Option<&Path>,
) -> Vec<Candidate> {
    let separators = style.separators();
    let (folder, name_typed) = typed.rfind(separators).map_or(("", typed), |at| typed.split_at(at + 1));
    let separator = folder.chars().last().unwrap_or(separators[0]).to_string();
    let begins_as_typed = |name: &str| match style {
        Style::Unix => name.starts_with(name_typed),
        Style::Windows => name.to_lowercase().starts_with(&name_typed.to_lowercase()),
    };
    let dir = match (folder.strip_prefix('~').and_then(|rest| rest.strip_prefix(separators)), home) {
        (Some(rest), Some(home)) => home.join(rest),
        _ => cwd.join(folder),
    };
    let Ok(entries) = std::fs::read_dir(dir) else { return Vec::new() };
    let mut candidates: Vec<Candidate> = entries
        .filter_map(Result::ok)
        .filter_map(|entry| Some((entry.file_name().into_string().ok()?, entry.path().is_dir())))
        .filter(|(name, _)| begins_as_typed(name) && (name_typed.starts_with('.') || !name.starts_with('.')))
        .map(|(name, is_dir)| {
            let end = if is_dir { &separator } else { "" };
            let path = format!("{folder}{name}{end}");
            Candidate {
                shown: cli::ui::clean(&format!("{name}{end}")).into_owned(),
                inserted: match style {
                    Style::Unix => escape_path(&path, quote, is_dir),
                    Style::Windows => quote_path(&path, quote, is_dir),
                },
            }
        })
        .collect();
    candidates.sort();
    candidates
}

/// Writes a path as it must be typed: in quotes if one is open, otherwise with backslashes. A folder stays open, so that the
/// person can type on.
fn escape_path(path: &str, quote: Option<char>, is_dir: bool) -> String {
    // A path with the quote in it would end too early, so it gets backslashes in place of the quotes.
    match quote.filter(|quote| !path.contains([*quote, '\\'])) {
        Some(quote) if is_dir => format!("{quote}{path}"),
        Some(quote) => format!("{quote}{path}{quote} "),
        None => {
            let mut out = String::new();
            for c in path.chars() {
                if c.is_whitespace() || "'\"\\".contains(c) {
                    out.push('\\');
                }
                out.push(c);
            }
            if !is_dir {
                out.push(' ');
            }
            out
        }
    }
}

/// The same on Windows, where no name has a double quote, and a backslash cannot keep a space.
fn quote_path(path: &str, quote: Option<char>, is_dir: bool) -> String {
    let needs_quotes = quote.is_some() || path.contains(|c: char| c.is_whitespace() || c == '\'');
    let quote = if needs_quotes { "\"" } else { "" };
    if is_dir { format!("{quote}{path}") } else { format!("{quote}{path}{quote} ") }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn candidates_fit_and_can_be_typed() {
        let inserted = |candidates: Vec<Candidate>| {
            candidates.into_iter().map(|candidate| candidate.inserted).collect::<Vec<_>>()
        };
        let names = ["Sunset.jpg", "sun set.jpg", "moon.jpg"].map(String::from);
        assert_eq!(inserted(names_for("sun", names)), ["Sunset.jpg ", "'sun set.jpg' "]);
        assert_eq!(inserted(commands_for("getM")), ["/getMetadata "]);
        assert_eq!(inserted(commands_for("rot")), ["/rotate "]);
        assert_eq!(inserted(commands_for("rat")), ["/rateImage "]);
        assert_eq!(inserted(topics_for("shar")), ["sharing "]);
        assert_eq!(inserted(commands_for("add-")), ["/addImage ", "/addVault ", "/addUser "]);
        assert_eq!(inserted(recipes_for("blur:2+gray")), ["blur:2+grayscale"]);
        assert_eq!(inserted(recipes_for("sepia+blur:")), ["sepia+blur:2"]);
        assert_eq!(inserted(recipes_for("blur:3")), [""; 0]);
        assert_eq!(inserted(recipes_for("sepia:")), [""; 0]);
        assert_eq!(inserted(recipes_for("sepia+style:st")), ["sepia+style:starry"]);
        assert_eq!(inserted(recipes_for("backdrop:style:wo")), ["backdrop:style:woodcut"]);
        assert_eq!(recipes_for("style:").len(), 26);
        assert_eq!(recipes_for("blu")[0].shown, "blur:2  SIGMA (0.1-250)");
        assert_eq!(parameter_hint("sepia+blur:").as_deref(), Some("SIGMA (0.1-250)"));
        assert_eq!(parameter_hint("blur").as_deref(), Some(":SIGMA (0.1-250)"));
        assert_eq!(parameter_hint("blur:3").or(parameter_hint("sepia")), None);
        assert!(inserted(flags_for("--f", "save")).contains(&"--force ".to_owned()));
        let dir = tempfile::tempdir().unwrap();
        std::fs::write(dir.path().join("a b.jpg"), b"").unwrap();
        std::fs::write(dir.path().join("it's b.jpg"), b"").unwrap();
        std::fs::write(dir.path().join(".hidden"), b"").unwrap();
        std::fs::create_dir(dir.path().join("album")).unwrap();
        let found =
            |typed: &str, quote| inserted(paths_in(Style::Unix, typed, quote, dir.path(), Some(dir.path())));
        assert_eq!(found("a", None), ["a\\ b.jpg ", "album/"]);
        assert_eq!(found("a b", Some('\'')), ["'a b.jpg' "]);
        assert_eq!(found("it", Some('\'')), ["it\\'s\\ b.jpg "]);
        assert_eq!(found("it", Some('"')), ["\"it's b.jpg\" "]);
        assert_eq!(found("~/al", None), ["~/album/"]);
        assert_eq!(found("", None).len(), 3);
        assert_eq!(found("no/", None).len(), 0);
        let found = |typed: &str, quote| {
            inserted(paths_in(Style::Windows, typed, quote, dir.path(), Some(dir.path())))
        };
        assert_eq!(found("A", None), ["\"a b.jpg\" ", "album\\"]);
        assert_eq!(found("it", Some('\'')), ["\"it's b.jpg\" "]);
        assert_eq!(found("~\\al", Some('"')), ["\"~\\album\\"]);
        assert_eq!(found("~/al", None), ["~/album/"]);

        let in_own_style = inserted(paths_for("al", None, dir.path(), None));
        assert_eq!(in_own_style, [format!("album{}", std::path::MAIN_SEPARATOR)]);
    }
}
