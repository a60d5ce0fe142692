//! Finds secrets in a line that would go to the chat: recovery words, codes, invitation links, and addresses with a password.
//!
//! The prompt cannot compare a line with the account's own words, as only the password opens those. So it goes by the list from
//! which they are drawn. That list has many common words ("you", "will", "love", "this"), but words that were drawn by chance are
//! seldom the everyday ones that make a sentence.

use cli::bare;
use node::account::recovery;
use node::invitations::invite_words::{CodeError, SpokenCode};

use super::Slip;
use super::everyday_words::is_everyday;

/// So many words of the list in a row are recovery words, whichever they are.
const CERTAIN_RUN: usize = 12;
/// The shortest run that counts if words may be cut to four letters, which lets many more words in.
const SHORTENED_RUN_MIN: usize = 8;
/// The shortest run that counts among other words: one of the four lines in which they are shown.
const RUN_MIN: usize = 6;
/// The shortest run that counts if the line has nothing else.
const LONE_RUN_MIN: usize = 4;
/// The fewest words with rising numbers that count among other words, and in a line that has nothing else.
const NUMBERED_MIN: usize = 3;
const LONE_NUMBERED_MIN: usize = 2;

/// A word of a line in small letters, and the number that stands before it.
struct Word {
    text: String,
    number: Option<usize>,
}

/// The secret in a line without a slash.
pub(crate) fn in_chat(line: &str) -> Option<Slip> {
    if cli::has_link(line) {
        return Some(Slip::secret("this is an invitation link", "\0/join LINK enters its album"));
    }
    if has_login(line) {
        return Some(Slip::secret(
            "this address has a password in it",
            "\0/addVault ADDRESS makes it a vault",
        ));
    }
    if let Some(code) = code_in(line) {
        let hint =
            format!("\0/join {code} uses it (\0/link, if it is for a computer); \0/say TEXT sends any text");
        return Some(Slip::secret("this looks like a code", hint));
    }
    recovery_words_in(line)
}

/// The secret in a command that shows its text to all members. Since the person has asked for that, only a certain one counts.
pub(crate) fn in_command(line: &str) -> Option<Slip> {
    let name = bare::command_named(line.split_whitespace().next()?.trim_start_matches('/'))?;
    let is_public = matches!(name, "say" | "comment" | "caption");
    let has_words = || runs(&words_of(line), recovery::is_word).any(|run| run.len() >= CERTAIN_RUN);

    (is_public && has_words()).then(|| {
        Slip::secret("this has recovery words in it", "show them to nobody: whoever has them can act as you")
    })
}

/// Whether a line has an address with a user's name and a password, such as `s3://key:secret@photos`.
pub(crate) fn has_login(line: &str) -> bool {
    line.split_whitespace().any(|word| {
        let login = word.split_once("://").and_then(|(_, rest)| rest.rsplit_once('@'));
        login.and_then(|(login, _)| login.split_once(':')).is_some_and(|(user, _)| !user.contains('/'))
    })
}

/// The slip for a text with all or some recovery words in it.
pub(crate) fn recovery_words_in(text: &str) -> Option<Slip> {
    let words = words_of(text);
    let is_listed_or_shortened = |word: &str| recovery::is_word(word) || recovery::is_shortened_word(word);

    let is_exclamation = text.ends_with(['?', '!']);
    let is_long_enough = |run: &[Word]| {
        run.len() >= RUN_MIN || (run.len() >= LONE_RUN_MIN && run.len() == words.len() && !is_exclamation)
    };
    let has_whole_words = runs(&words, recovery::is_word)
        .any(|run| run.len() >= CERTAIN_RUN || (is_long_enough(run) && !reads_as_sentence(run)));
    let has_shortened_words = runs(&words, is_listed_or_shortened)
        .any(|run| run.len() >= SHORTENED_RUN_MIN && !reads_as_sentence(run));
    let has_numbered_words = runs(&words, is_listed_or_shortened).any(|run| {
        let numbered_min = if run.len() == words.len() { LONE_NUMBERED_MIN } else { NUMBERED_MIN };
        run.chunk_by(is_numbered_on).any(|numbered| numbered.len() >= numbered_min)
    });

    (has_whole_words || has_shortened_words || has_numbered_words).then(|| {
        Slip::secret(
            "this looks like recovery words",
            "\0/recover NAME asks for them; \0/say TEXT sends other words",
        )
    })
}

fn words_of(text: &str) -> Vec<Word> {
    let mut words = Vec::new();
    let mut number = None;
    for part in text.split(|c: char| !c.is_alphanumeric()) {
        let letters = part.trim_start_matches(|c: char| c.is_ascii_digit());
        let digits = &part[..part.len() - letters.len()];
        number = digits.parse().ok().or(number);

        if !letters.is_empty() {
            words.push(Word { text: letters.to_lowercase(), number: number.take() });
        }
    }
    words
}

/// The stretches of words that are all in the list.
fn runs(words: &[Word], is_listed: impl Fn(&str) -> bool) -> impl Iterator<Item = &[Word]> {
    words.split(move |word| !is_listed(&word.text))
}

/// Whether more than a third of the words are everyday ones.
fn reads_as_sentence(run: &[Word]) -> bool {
    run.iter().filter(|word| is_everyday(&word.text)).count() * 3 > run.len()
}

/// Whether two words have numbers that follow each other, as recovery words have when they are shown.
fn is_numbered_on(first: &Word, second: &Word) -> bool {
    first.number.is_some_and(|number| number < recovery::WORDS && second.number == Some(number + 1))
}

/// The code in a line, as it was typed.
fn code_in(line: &str) -> Option<&str> {
    // A code may be followed by the address of a central server.
    let parse = |text: &str| SpokenCode::parse(text.split('@').next().unwrap_or(text));

    // With a misspelt word, or with spaces for its hyphens, a code is known only if it stands alone.
    let is_code_alone = if line.contains(' ') {
        parse(line).is_ok() && !line.split(' ').any(is_everyday)
    } else {
        line.contains(char::is_alphabetic) && !matches!(parse(line), Err(CodeError::Malformed))
    };
    if is_code_alone {
        return Some(line);
    }

    let mut words = line.split_whitespace().map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()));
    words.find(|word| parse(word).is_ok())
}
