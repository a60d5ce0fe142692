//! Cuts a typed line into words as a shell does, with quotes and backslashes, and tells commands from chat.
//!
//! On Windows a backslash belongs to paths, and is a character like any other. There a quote is written twice to stand for itself.

use std::path::Path;

use messages::{Code, Failure};
use platform::names::Style;

use crate::api::Result;
use crate::cli::bare::{self, BareCommand};
use crate::cli::names::{Spelling, in_known_case};

/// What a line at the prompt or in a script is.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TypedLine {
    Empty,
    Chat(String),
    /// A command without its slash. It is not sent to anybody.
    BareCommand(BareCommand),
    /// A command: its name without the slash, and its words.
    Command(Vec<String>),
}

/// Finds out what a line is.
/// Errors: `usage` for a quote that is never closed and a slash alone.
pub fn read(line: &str) -> Result<TypedLine> {
    let line = without_comment(trim_invisible(line));
    let Some(command) = line.strip_prefix('/') else {
        return Ok(match bare::recognise(line) {
            _ if line.is_empty() => TypedLine::Empty,
            Some(command) => TypedLine::BareCommand(command),
            None => TypedLine::Chat(line.to_owned()),
        });
    };
    // The name comes first, because it decides how the rest is cut into words.
    let (name, rest) = command.split_at(command.find(char::is_whitespace).unwrap_or(command.len()));
    let command = format!("{}{rest}", in_known_case(name, Spelling::Slash));
    let command = command.as_str();

    if let Some(words) = with_album_text(command).or_else(|| search_words(command)) {
        return Ok(TypedLine::Command(words));
    }
    // `/say` takes the line as it is, since chat has apostrophes that are no quotes. Only if it begins with a flag, it is
    // cut into words.
    if let Some(text) = command.strip_prefix("say ").map(str::trim).filter(|text| !text.starts_with('-')) {
        return Ok(TypedLine::Command(vec!["say".to_owned(), "--".to_owned(), text.to_owned()]));
    }
    let words = match split_before_text(command) {
        Some(words) => words,
        // The apostrophe of `/addImage Anna's wedding` would begin a quote that never ends.
        None => split(command).or_else(|failure| words_without_quotes(command).ok_or(failure))?,
    };
    match words.first() {
        Some(name) if !name.is_empty() => Ok(TypedLine::Command(words)),
        _ => Err(Failure::new(Code::Usage, "a slash needs a command", "\0/help lists them")),
    }
}

/// A command without the comment at its end, which begins with a `#` between spaces. Chat, captions and quoted words keep theirs.
pub fn without_comment(line: &str) -> &str {
    let Some(command) = line.strip_prefix('/').filter(|command| command.contains('#')) else {
        return line;
    };
    let name = command.split_whitespace().next().and_then(bare::command_named);
    if matches!(name, Some("say" | "caption" | "comment" | "describe-album")) {
        return line;
    }

    for (position, _) in line.match_indices('#') {
        let (before, after) = (&line[..position], &line[position + 1..]);
        let stands_alone = before.ends_with(char::is_whitespace) && after.starts_with(char::is_whitespace);
        // The apostrophe of `/createAlbum Anna's wedding` begins no quote.
        let is_outside_quotes = split(before).is_ok() || words_without_quotes(before).is_some();
        if stands_alone && is_outside_quotes {
            return before.trim_end();
        }
    }
    line
}

/// `/caption NAME TEXT` and `/comment NAME TEXT` take their text as it is too, unless the line has flags, or ends in a quoted text
/// that follows nothing but names.
fn split_before_text(command: &str) -> Option<Vec<String>> {
    let is_for_text = matches!(command.split_whitespace().next()?, "caption" | "comment");
    let is_flag =
        |word: &str| word.strip_prefix("--").is_some_and(|name| name.starts_with(char::is_alphabetic));
    let has_dashed_name = command.split_whitespace().nth(1) == Some("--");
    if !is_for_text || has_dashed_name || command.split_whitespace().any(is_flag) {
        return None;
    }
    let is_name = |word: &String| word.contains(['.', '*', '?']) && !word.ends_with(['.', '?']);
    let mut words = match split(command).as_deref() {
        Ok([name, image, images @ .., text])
            if command.ends_with(['"', '\'']) && images.iter().all(is_name) =>
        {
            [name, image].into_iter().chain(images).chain([text]).cloned().collect()
        }
        _ => command.match_indices(' ').find_map(|(space, _)| {
            let (start, text) = command.split_at(space);
            let start = split(start).ok().filter(|words| words.len() == 2 && !start.ends_with('\\'))?;
            Some([start, vec![text.trim().to_owned()]].concat())
        })?,
    };
    words.insert(1, "--".to_owned());
    Some(words)
}

/// Removes what is invisible at both ends of a line: white space, a byte-order mark, and other marks without width that
/// come along when text is copied.
pub fn trim_invisible(line: &str) -> &str {
    let is_invisible =
        |c: char| c.is_whitespace() || matches!(c, '\u{feff}' | '\u{200b}' | '\u{200e}' | '\u{2060}');
    line.trim_matches(is_invisible)
}

/// Commands that take only an album's name or description take it as it is, as in `/createAlbum Anna's wedding`, unless it is
/// quoted or the line has flags.
fn with_album_text(command: &str) -> Option<Vec<String>> {
    let (name, text) = command.split_once(' ')?;
    let verb = name.strip_suffix("Album").or(name.strip_suffix("-album"))?;
    let text = text.trim();
    let is_flag = |word: &str| word.starts_with('-') && word != "-";
    let is_plain = !text.starts_with(['\'', '"']) && !text.contains('\\') && !text.split(' ').any(is_flag);
    let takes_text = matches!(verb, "create" | "enter" | "rename" | "describe" | "quit" | "delete");
    (takes_text && is_plain && text.contains(['\'', '"'])).then(|| vec![name.to_owned(), text.to_owned()])
}

/// In `/search Anna's and Bob's dog` the apostrophes are no quotes, although they come as a pair.
fn search_words(command: &str) -> Option<Vec<String>> {
    words_without_quotes(command).filter(|words| words.first().is_some_and(|name| name == "search"))
}

/// The words of a line, with apostrophes as ordinary characters. `None` if a word begins with a quote, or has a backslash.
fn words_without_quotes(command: &str) -> Option<Vec<String>> {
    let is_quoted =
        |word: &str| word.contains('\\') || word.split('=').any(|part| part.starts_with(['\'', '"']));

    let words = command.split_whitespace();
    (!words.clone().any(is_quoted)).then(|| words.map(str::to_owned).collect())
}

/// Whether a line is a command, also one without its slash.
pub fn is_command(line: &str) -> bool {
    let line = trim_invisible(line);
    line.starts_with('/') || bare::recognise(line).is_some()
}

/// Cuts a text into words. '…' keeps everything as it is; "…" allows \" and \\; outside of quotes \ keeps the next
/// character.
/// Errors: `usage` for a quote that is never closed.
pub fn split(text: &str) -> Result<Vec<String>> {
    split_in(Style::HERE, text)
}

fn split_in(style: Style, text: &str) -> Result<Vec<String>> {
    let mut words = Vec::new();
    let mut word: Option<String> = None;
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        match c {
            c if c.is_whitespace() => words.extend(word.take()),
            c if opens_quote(style, c, word.as_deref().unwrap_or_default()) => {
                read_quoted(style, c, &mut chars, word.get_or_insert_default())?;
            }
            '\\' if style == Style::Unix => word.get_or_insert_default().push(chars.next().unwrap_or('\\')),
            c => word.get_or_insert_default().push(c),
        }
    }
    words.extend(word);
    Ok(words)
}

/// Whether a character begins a quoted text, after this much of its word. Windows puts no quotes around a dropped
/// `C:\Anna's\a.jpg`, so there an apostrophe after a letter or digit is none.
pub fn opens_quote(style: Style, c: char, word: &str) -> bool {
    c == '"' || c == '\'' && (style == Style::Unix || !word.ends_with(char::is_alphanumeric))
}

/// Reads the rest of a quoted text into `word`, up to the closing quote.
fn read_quoted(style: Style, quote: char, chars: &mut std::str::Chars<'_>, word: &mut String) -> Result<()> {
    loop {
        match chars.next() {
            Some(c) if c == quote && style == Style::Windows && chars.as_str().starts_with(quote) => {
                word.extend(chars.next());
            }
            Some(c) if c == quote => return Ok(()),
            Some('\\') if quote == '"' && style == Style::Unix => match chars.next() {
                Some(c @ ('"' | '\\')) => word.push(c),
                Some(c) => word.extend(['\\', c]),
                None => word.push('\\'),
            },
            Some(c) => word.push(c),
            None => {
                let what = if quote == '"' { "double quote" } else { "single quote" };
                let itself = match style {
                    Style::Unix => format!("\\{quote}"),
                    Style::Windows => format!("{quote}{quote} within quotes"),
                };
                let hint = format!("close it with {quote}, or write {itself} for the character itself");
                return Err(Failure::new(Code::Usage, format!("a {what} is never closed"), hint));
            }
        }
    }
}

/// If files were dropped on the prompt, the terminal has typed their paths. Returns the command that adds them.
pub fn command_for_dropped_files(line: &str) -> Option<String> {
    let line = line.trim();
    if !Style::HERE.is_absolute(line) && !line.starts_with(['\'', '"']) && !line.starts_with("file://") {
        return None;
    }
    let words = split(line).ok()?;
    let is_file = |word: &String| {
        word.starts_with("file://") || (Style::HERE.is_absolute(word) && Path::new(word).exists())
    };
    (!words.is_empty() && words.iter().all(is_file)).then(|| format!("/addImage {line}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_caption_keeps_its_apostrophes_and_quotes() {
        let check = |line: &str, words: &[&str]| {
            assert_eq!(read(line), Ok(TypedLine::Command(words.iter().map(ToString::to_string).collect())));
        };
        check("/caption a.jpg Anna's and Bob's", &["caption", "--", "a.jpg", "Anna's and Bob's"]);
        check("/comment 'a b.jpg' he said \"hi\"", &["comment", "--", "a b.jpg", "he said \"hi\""]);
        check("/caption a\\ b.jpg -5 degrees -- cold", &["caption", "--", "a b.jpg", "-5 degrees -- cold"]);
        check("/caption a.jpg b.jpg \"two of them\"", &["caption", "--", "a.jpg", "b.jpg", "two of them"]);
        check("/caption a.jpg --clear", &["caption", "a.jpg", "--clear"]);
        check("/caption a.jpg", &["caption", "a.jpg"]);
    }

    #[test]
    fn a_comment_is_no_part_of_a_command() {
        let check = |line: &str, words: &[&str]| {
            assert_eq!(read(line), Ok(TypedLine::Command(words.iter().map(ToString::to_string).collect())));
        };
        check("/createAlbum trip # for the holiday", &["createAlbum", "trip"]);
        check("/renameAlbum Anna's trip # it's hers", &["renameAlbum", "Anna's trip"]);
        check("/createAlbum #summer", &["createAlbum", "#summer"]);
        check("/createAlbum 'trip # 2' # again", &["createAlbum", "trip # 2"]);
        check("/say we are # 1", &["say", "--", "we are # 1"]);
    }

    #[test]
    fn words_are_cut_as_in_a_shell() {
        let check = |text: &str, expect: &[&str]| assert_eq!(split(text).unwrap(), expect, "{text}");
        check("", &[]);
        check("  a  b\tc ", &["a", "b", "c"]);
        check("'a b' \"c d\"", &["a b", "c d"]);
        check(r"a\ b", &["a b"]);
        check(r#""a\"b\\c\d""#, &[r#"a"b\c\d"#]);
        check(r"'a\b'", &[r"a\b"]);
        check("pre'mid dle'post", &["premid dlepost"]);
        check("''", &[""]);
        check("\"\" x", &["", "x"]);
        check(r"trailing\", &[r"trailing\"]);
        check("Grüße\u{a0}写真", &["Grüße", "写真"]);
        check("~/a*.jpg", &["~/a*.jpg"]);
    }

    #[test]
    fn on_windows_a_backslash_belongs_to_the_path() {
        let check = |text: &str, expect: &[&str]| assert_eq!(split_in(Style::Windows, text).unwrap(), expect);
        check(r"C:\pics\a.jpg ~\*.jpg", &[r"C:\pics\a.jpg", r"~\*.jpg"]);
        check(r"a.jpg out\ --force", &["a.jpg", r"out\", "--force"]);
        check(r#""\\nas\my photos\" 'D:\b c'"#, &[r"\\nas\my photos\", r"D:\b c"]);
        check(r"C:\Anna's\a.jpg --album='a b'", &[r"C:\Anna's\a.jpg", "--album=a b"]);
        check(r#""a ""b"" c" 'it''s' "" """""#, &[r#"a "b" c"#, "it's", "", "\""]);
        let failure = split_in(Style::Windows, r#""C:\my photos"#).unwrap_err();
        assert_eq!(failure.hint, r#"close it with ", or write "" within quotes for the character itself"#);
    }

    #[test]
    fn an_open_quote_is_an_error() {
        for text in ["'abc", "\"abc", "a 'b\" c", "\"\\\""] {
            let failure = split(text).unwrap_err();
            assert_eq!(failure.code, Code::Usage);
            assert!(
                failure.message.ends_with("is never closed") && failure.hint.starts_with("close it with")
            );
        }
    }

    #[test]
    fn a_slash_makes_a_command() {
        let command = |words: &[&str]| TypedLine::Command(words.iter().map(|w| (*w).to_owned()).collect());
        let check = |line: &str, expect: TypedLine| assert_eq!(read(line).unwrap(), expect, "{line}");
        check("  ", TypedLine::Empty);
        check("hello there", TypedLine::Chat("hello there".into()));
        check("it's fine", TypedLine::Chat("it's fine".into()));
        check(" /list ", command(&["list"]));
        check("/addImage 'a b.jpg'", command(&["addImage", "a b.jpg"]));
        check("/say it's fine", command(&["say", "--", "it's fine"]));
        check("/say --album trip hi", command(&["say", "--album", "trip", "hi"]));
        check("\u{feff}/list", command(&["list"]));
        check("\u{200b} /list\u{feff}", command(&["list"]));
        check("\u{feff}", TypedLine::Empty);
        check("\u{feff}hello", TypedLine::Chat("hello".into()));
        assert!(read("help me").is_ok_and(|typed| matches!(typed, TypedLine::BareCommand(_))));
        check("/say help", command(&["say", "--", "help"]));
        assert!(read("/").is_err());
        assert!(read("/ list").is_ok_and(|t| t == command(&["list"])));
        check("/addImage Anna's wedding", command(&["addImage", "Anna's", "wedding"]));
        assert!(read("/addImage 'it is").is_err());
    }

    #[test]
    fn a_command_ignores_case_and_chat_stays_chat() {
        for (typed, meant) in [
            ("/addimage Cat.JPG", "/addImage Cat.JPG"),
            ("/GET-IMAGES", "/get-images"),
            ("/RM a.jpg", "/rm a.jpg"),
            ("/Exit", "/exit"),
            ("/Say It's Bob's", "/say It's Bob's"),
            ("/createalbum Anna's and Bob's", "/createAlbum Anna's and Bob's"),
        ] {
            assert_eq!(read(typed), read(meant), "{typed}");
        }
        assert_eq!(read("Add me too"), Ok(TypedLine::Chat("Add me too".into())));
    }

    #[test]
    fn dropped_files_are_recognised() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("a b.jpg");
        std::fs::write(&path, b"x").unwrap();
        let quoted = format!("'{}'", path.display());
        assert_eq!(command_for_dropped_files(&quoted), Some(format!("/addImage {quoted}")));
        assert_eq!(
            command_for_dropped_files("file:///x%20y.jpg"),
            Some("/addImage file:///x%20y.jpg".to_owned())
        );
        assert_eq!(command_for_dropped_files("/list"), None);
        assert_eq!(command_for_dropped_files("'hello'"), None);
        assert_eq!(command_for_dropped_files("hello"), None);
    }
}
