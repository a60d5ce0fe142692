//! The text of an allow list: one name on each line, and comments that begin with `#`.
//!
//! People write such lists in any editor, or save a column of a spreadsheet. So line ends, byte order marks, quotes and empty
//! cells are accepted in all their usual forms. A line that might hold several names is a mistake, since guessing could admit
//! the wrong person.

use crdt::name::{NameError, user_name};

use crate::names::is_unseen;

/// Why a line is not a name.
#[derive(Debug, thiserror::Error)]
pub(super) enum LineMistake {
    #[error("it has more than one word; write one account name on each line, and # before a comment")]
    SeveralWords,
    #[error("it has an @; write the name of the account, not an e-mail address")]
    EmailAddress,
    #[error("it has a stray quotation mark")]
    StrayQuote,
    #[error("it is not UTF-8; save the file in that encoding")]
    Encoding,
    #[error(transparent)]
    Name(NameError),
}

/// The text of a file, with `\n` for each kind of line end. Bytes that cannot be decoded become U+FFFD.
pub(super) fn decode(bytes: &[u8]) -> String {
    // This follows a byte order mark: Windows PowerShell writes UTF-16 when its output is redirected into a file.
    let (text, ..) = encoding_rs::UTF_8.decode(bytes);
    text.replace("\r\n", "\n").replace('\r', "\n")
}

/// The name on a line, in normal form. `None` if the line is empty or a comment.
pub(super) fn read_line(line: &str) -> Result<Option<String>, LineMistake> {
    // Invisible characters come from byte order marks, and from text that was copied out of a web page.
    let visible: String = line.chars().filter(|c| !is_unseen(*c)).collect();

    // A spreadsheet writes a separator for each empty cell beside the name.
    let is_padding = |c: char| c.is_whitespace() || matches!(c, ',' | ';');
    let cell = without_comment(&visible).trim_matches(is_padding);
    if cell.is_empty() || is_markup(cell) {
        return Ok(None);
    }
    if cell.contains(char::REPLACEMENT_CHARACTER) {
        return Err(LineMistake::Encoding);
    }

    let unquoted = unquote(cell)?;
    match user_name(unquoted.trim()) {
        Ok(name) => Ok(Some(name)),
        Err(NameError::Empty) => Ok(None),
        Err(NameError::Character('@')) => Err(LineMistake::EmailAddress),
        Err(NameError::Character(c)) if is_padding(c) => Err(LineMistake::SeveralWords),
        Err(error) => Err(LineMistake::Name(error)),
    }
}

/// Whether a line was left by a program: Excel's note of its separator, or the fence of a code block in Markdown.
fn is_markup(cell: &str) -> bool {
    cell.starts_with("sep=") || cell.starts_with("```")
}

/// A `#` begins a comment only at the start of a word, because a name may contain one.
fn without_comment(line: &str) -> &str {
    let begins_word = |at: &usize| *at == 0 || line[..*at].ends_with(char::is_whitespace);
    let comment_start = line.match_indices('#').map(|(at, _)| at).find(begins_word);
    &line[..comment_start.unwrap_or(line.len())]
}

/// Removes the quotation marks around a cell. Inside them, two marks stand for one, as in CSV.
fn unquote(cell: &str) -> Result<String, LineMistake> {
    match cell.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
        Some(inner) if inner.replace("\"\"", "").contains('"') => Err(LineMistake::SeveralWords),
        Some(inner) => Ok(inner.replace("\"\"", "\"")),
        None if cell.contains(';') => Err(LineMistake::SeveralWords),
        None if cell.contains('"') => Err(LineMistake::StrayQuote),
        None => Ok(cell.to_owned()),
    }
}

/// The line that admits this name.
pub(crate) fn line_for_name(name: &str) -> String {
    if name.starts_with('#') || name.contains([';', '"']) || is_markup(name) {
        return format!("\"{}\"", name.replace('"', "\"\""));
    }
    name.to_owned()
}
