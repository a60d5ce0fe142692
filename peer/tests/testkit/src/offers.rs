//! Checks the commands that a text offers. [`Home::run`](crate::Home::run) has the program's own parser read each hint that any test
//! provokes, and runs those that only read. `tidy/wording.rs` parses each marked command in the sources. `contract/offers.rs` runs
//! the recorded offers, and provokes and runs those that change something.
//!
//! Nothing marks where a command ends and its sentence goes on. So after the last flag, any ordinary word may begin the prose.

use clap::error::ErrorKind;

/// Stands for a value that is only known when the program runs.
pub const UNKNOWN: &str = "…";

/// No offered command goes on after one of these.
const CLAUSE_ENDS: [&str; 17] = [
    ", ", "; ", ": ", ". ", " (", ")", "`", "?", "\n", "\\", " <", " >", " [", " |", " with ", " and ",
    " or ",
];

/// These only read, and ask no other computer. So a test does not notice that one has run.
const READING: [&str; 13] = [
    "get-images", "get-metadata", "info", "list", "log", "members", "people", "places", "tags", "timeline",
    "trash", "why", "filters",
];

/// The text from each command on, in the hints of a command's standard error.
fn offers_of_hints(printed: &str) -> impl Iterator<Item = &str> {
    let hints = printed.lines().filter(|line| line.starts_with("hint: ") && !line.contains("usage: "));
    let offers = hints.flat_map(|hint| hint.split("calotype ").skip(1));

    // The program's name also stands in sentences.
    offers.filter(|offer| offer.split(' ').next().and_then(cli::prompt_command).is_some())
}

/// What is wrong with the commands in the hints of a command's standard error.
pub(crate) fn faults_of_hints(printed: &str) -> Vec<String> {
    offers_of_hints(printed).filter_map(fault_of).collect()
}

/// The words of those commands in the hints that only read, and have no placeholder.
pub(crate) fn reading_offers(printed: &str) -> Vec<Vec<String>> {
    let shortest_command = |offer: &str| {
        let words = words_of_clause(offer);
        let end = possible_ends(&words).into_iter().find(|end| cli::parse_line(&words[..*end]).is_ok())?;
        Some(words[..end].to_vec())
    };

    let mut commands: Vec<Vec<String>> = offers_of_hints(printed).filter_map(shortest_command).collect();
    commands.retain(|words| READING.contains(&words[0].as_str()));
    commands.retain(|words| !words.iter().any(|word| is_placeholder(word)));
    commands
}

/// Why the parser refuses the command with whose name a text begins. `None` if it is understood.
pub fn fault_of(text: &str) -> Option<String> {
    let words = words_of_clause(text);

    let mut fault = None;
    for end in possible_ends(&words) {
        let refusal = refusal_of(&words[..end])?;
        fault = Some(format!("{words:?}: {}", refusal.kind()));
    }
    fault
}

/// How many of these words the command may have, the fewest first.
fn possible_ends(words: &[String]) -> Vec<usize> {
    let last_flag = words.iter().rposition(|word| word.starts_with("--")).unwrap_or(0);
    let ends = last_flag + 1..=words.len();
    ends.filter(|end| words.get(*end).is_none_or(|word| may_begin_prose(word))).collect()
}

fn words_of_clause(text: &str) -> Vec<String> {
    let end = CLAUSE_ENDS.iter().filter_map(|end| text.find(end)).min().unwrap_or(text.len());
    let clause = text[..end].trim_end_matches([' ', '.', ',', ';', ':']);

    // A quote without its partner is an apostrophe, or the clause has ended inside a name.
    cli::command_line::split(clause).unwrap_or_else(|_| {
        let words = clause.split_whitespace().take_while(|word| !word.contains(['\'', '"']));
        words.map(str::to_owned).collect()
    })
}

fn may_begin_prose(word: &str) -> bool {
    word == UNKNOWN || word.chars().all(|c| c.is_ascii_lowercase())
}

fn is_placeholder(word: &str) -> bool {
    let is_in_capitals = word.starts_with(char::is_uppercase) && !word.contains(char::is_lowercase);
    is_in_capitals || word.contains(UNKNOWN)
}

/// A sentence may name a command or a flag without its arguments, and a placeholder need not be a valid value.
fn refusal_of(words: &[String]) -> Option<clap::Error> {
    let is_excused = |error: &clap::Error| match error.kind() {
        ErrorKind::MissingRequiredArgument
        | ErrorKind::MissingSubcommand
        | ErrorKind::DisplayHelp
        | ErrorKind::DisplayHelpOnMissingArgumentOrSubcommand => true,
        ErrorKind::InvalidValue | ErrorKind::ValueValidation => {
            let ends_with_flag = words.last().is_some_and(|word| word.starts_with("--"));
            ends_with_flag || words.iter().any(|word| is_placeholder(word))
        }
        _ => false,
    };
    cli::parse_line(words).err().filter(|error| !is_excused(error))?;

    // Some flags exist only in the shell.
    let in_shell = ["calotype"].into_iter().chain(words.iter().map(String::as_str));
    cli::parse_shell(in_shell).err().filter(|error| !is_excused(error))
}
