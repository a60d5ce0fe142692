//! Splits a line that is still being typed into words, for Tab completion. Quotes and backslashes work as in a shell, but the last
//! word may be unfinished, and its quote may be open:
//!
//! ```text
//! /save 'a b.jpg' "my fo      complete words: /save, a b.jpg      last word: my fo      open quote: "
//! ```

use cli::command_line::opens_quote;
use platform::names::Style;

/// A line divided into words.
pub(crate) struct SplitLine {
    pub complete_words: Vec<String>,
    /// The word at the end of the line, without quotes. Empty if the line ends with a space.
    pub last_word: String,
    /// Where the last word starts in the line.
    pub last_start: usize,
    /// The quote in which the last word stands, if it is not closed yet.
    pub open_quote: Option<char>,
}

/// Divides the line into words, from the byte `from` on.
pub(crate) fn split_words(style: Style, line: &str, from: usize) -> SplitLine {
    let mut complete_words = Vec::new();
    // The word that is being read; `None` between words.
    let mut word: Option<String> = None;
    let mut word_start = line.len();
    let mut quote = None;
    let mut chars = line[from..].char_indices();
    while let Some((i, c)) = chars.next() {
        if quote.is_none() && c.is_whitespace() {
            complete_words.extend(word.take());
            continue;
        }
        if word.is_none() {
            word_start = from + i;
        }
        let text = word.get_or_insert_default();
        match (quote, c) {
            (Some(open), c) if c == open && style == Style::Windows && chars.as_str().starts_with(open) => {
                text.extend(chars.next().map(|(_, c)| c));
            }
            (Some(open), c) if c == open => quote = None,
            (None, c) if opens_quote(style, c, text) => quote = Some(c),
            // A backslash takes away the meaning of the next character, except in single quotes.
            (None | Some('"'), '\\') if style == Style::Unix => text.extend(chars.next().map(|(_, c)| c)),
            (_, c) => text.push(c),
        }
    }
    let last_start = if word.is_some() { word_start } else { line.len() };
    SplitLine { complete_words, last_word: word.unwrap_or_default(), last_start, open_quote: quote }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_of_windows_keeps_its_backslashes() {
        let line = split_words(Style::Windows, r#"/addImage C:\Anna's\ 'it''s' "\\nas\my fo"#, 0);
        assert_eq!(line.complete_words, ["/addImage", r"C:\Anna's\", "it's"]);
        assert_eq!((line.last_word.as_str(), line.open_quote), (r"\\nas\my fo", Some('"')));
    }
}
