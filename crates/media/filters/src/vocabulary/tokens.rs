//! Cuts a typed recipe into words, numbers and the signs between steps.

use super::gentle::must_stay_whole;
use super::open::is_open;
use super::words::{Meaning, Name, meaning_of};
use crate::error::RecipeError;

/// The filters whose parameter may be the name of a picture.
pub(super) const NAMING_FILTERS: [&str; 4] = ["transfer", "style", "background", "like"];

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Token {
    /// A word, a number, or the name of a picture.
    Word(String),
    /// A step that must not be cut up, such as `transfer:my sunset.jpg` or `crop:16:9`.
    Step(String),
    Comma,
    Plus,
}

pub(super) fn split(typed_words: &[&str]) -> Vec<Token> {
    let mut tokens = Vec::new();

    for word in typed_words {
        for (index, piece) in without_signs_of_numbers(word).split('+').enumerate() {
            if index > 0 {
                tokens.push(Token::Plus);
            }

            let mut rest = piece.trim();
            while !rest.is_empty() {
                rest = take_from(rest, &mut tokens).trim_start();
            }
        }
    }
    tokens
}

/// Fails if a `+` has nothing before or after it.
pub(super) fn check_plus_signs(tokens: &[Token]) -> Result<(), RecipeError> {
    if tokens.is_empty() {
        return Err(RecipeError::Empty);
    }

    match tokens.split(|token| *token == Token::Plus).position(<[Token]>::is_empty) {
        Some(index) => Err(RecipeError::EmptyStep { step: index + 1 }),
        None => Ok(()),
    }
}

/// Whether a word ends like the name of a file.
pub(super) fn has_extension(word: &str) -> bool {
    word.rsplit_once('.').is_some_and(|(_, extension)| {
        extension.starts_with(|c: char| c.is_ascii_alphabetic())
            && extension.bytes().all(|byte| byte.is_ascii_alphanumeric())
    })
}

/// Drops each `+` that is the sign of a number, as in `exposure:+1`. The others separate steps.
fn without_signs_of_numbers(word: &str) -> String {
    let mut kept = String::new();

    for (position, c) in word.char_indices() {
        let is_sign = c == '+' && word[position + 1..].starts_with(|c: char| c.is_ascii_digit() || c == '.');
        if !is_sign {
            kept.push(c);
        } else if !kept.ends_with([':', ',']) {
            kept.push(' ');
        }
    }
    kept
}

/// Makes tokens of the beginning of `text`, and returns the rest.
fn take_from<'a>(text: &'a str, tokens: &mut Vec<Token>) -> &'a str {
    // A picture may be called `a.png and b.png` or `red hide`, so its name takes all of the text.
    if let Some((filters, name)) = naming_step(text) {
        tokens.push(Token::Step(format!("{filters}:{}", usual_spelling(&filters, name))));
        return "";
    }

    let (chunk, rest) = text.split_once(char::is_whitespace).unwrap_or((text, ""));
    let word = chunk.trim_end_matches(',');

    if is_open(word) || must_stay_whole(word) {
        tokens.push(Token::Step(word.to_ascii_lowercase()));
    } else if !word.is_empty() && (has_extension(word) || follows_naming_filter(tokens)) {
        tokens.push(Token::Word(word.to_owned()));
    } else {
        split_chunk(word, tokens);
    }

    if word.len() < chunk.len() {
        tokens.push(Token::Comma);
    }
    rest
}

/// For `backdrop:style:my photo.jpg`, the filters before the name and all that follows them.
fn naming_step(text: &str) -> Option<(String, &str)> {
    let (first, after_first) = text.split_once(':')?;
    let (prefix, (filter, name)) = match first.trim().eq_ignore_ascii_case("backdrop") {
        true => ("backdrop:", after_first.split_once(':')?),
        false => ("", (first, after_first)),
    };

    let (filter, name) = (filter.trim().to_ascii_lowercase(), name.trim());
    (NAMING_FILTERS.contains(&filter.as_str()) && !name.is_empty())
        .then(|| (format!("{prefix}{filter}"), name))
}

/// `gray` for `background:grey`. The name of a picture stays as it is.
fn usual_spelling<'a>(filters: &str, name: &'a str) -> &'a str {
    match meaning_of(name) {
        Some(Meaning::Color(color)) if filters.ends_with("background") => color,
        Some(Meaning::Name(Name::Style(style))) if filters.ends_with("style") => style,
        _ => name,
    }
}

fn follows_naming_filter(tokens: &[Token]) -> bool {
    matches!(tokens.last(), Some(Token::Word(word)) if NAMING_FILTERS.contains(&word.to_ascii_lowercase().as_str()))
}

/// Cuts up text without spaces, such as `blur=3`, `b&w`, `rotate-left` or `crop:1,2,30,40`.
fn split_chunk(chunk: &str, tokens: &mut Vec<Token>) {
    let chars: Vec<char> = chunk.replace('×', "x").replace('−', "-").chars().collect();
    let mut word = String::new();

    for (position, &c) in chars.iter().enumerate() {
        let next = chars.get(position + 1).copied().unwrap_or(' ');
        let is_in_ratio = c == ':' && word.ends_with(|c: char| c.is_ascii_digit()) && next.is_ascii_digit();
        let is_hyphen = c == '-' && !word.is_empty() && next.is_ascii_alphabetic();

        if (":=()_,;&".contains(c) && !is_in_ratio) || is_hyphen {
            end_word(&mut word, tokens);
            match c {
                ',' | ';' => tokens.push(Token::Comma),
                '&' => tokens.push(Token::Word("and".to_owned())),
                _ => {}
            }
            continue;
        }

        // `blur3` and `brightness-20`
        if (c.is_ascii_digit() || c == '-') && matches!(meaning_of(&word), Some(Meaning::Name(_))) {
            end_word(&mut word, tokens);
        }
        word.push(c);
    }
    end_word(&mut word, tokens);
}

fn end_word(word: &mut String, tokens: &mut Vec<Token>) {
    let word = std::mem::take(word);

    // Without this word, `blur the background` is the same phrase as `blur background`.
    if !word.is_empty() && !word.eq_ignore_ascii_case("the") {
        tokens.push(Token::Word(word));
    }
}
