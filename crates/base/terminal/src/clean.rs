//! Cleans texts for the terminal. Texts from peers may be hostile, so control characters, escape sequences and
//! characters that change the writing direction must not reach it.

use std::borrow::Cow;

use messages::marks::MARK;
use platform::names::Style;
use unicode_width::UnicodeWidthChar;

const JOINER: char = '\u{200d}';
const NON_JOINER: char = '\u{200c}';

/// Whether a character is not shown, but changes how others are: controls, bidirectional marks and overrides, line
/// separators, tags, and invisible joiners, which make two names look alike. U+FE0F does not count, as it gives
/// emoji their colours.
pub fn is_control_or_invisible(c: char) -> bool {
    c.is_control()
        || matches!(c,
            '\u{61c}' | '\u{180e}' | '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}' | '\u{2060}'..='\u{206f}'
            | '\u{fe00}'..='\u{fe0e}' | '\u{feff}' | '\u{fff9}'..='\u{fffb}' | '\u{e0000}'..='\u{e0fff}')
}

/// Longest text of other people that is shown, in characters. Chat lines have no limit.
pub(crate) const TEXT_MAX: usize = 500;
/// Longest text in a cell of a table, in columns.
pub(crate) const CELL_MAX: usize = 250;

/// The text without control and invisible characters ([`is_control_or_invisible`]). Line ends and tabs become spaces. A
/// text longer than `TEXT_MAX` is cut. A joiner stays where it is part of an emoji, or of a word's spelling.
pub fn clean(text: &str) -> Cow<'_, str> {
    match text.char_indices().nth(TEXT_MAX) {
        Some((end, _)) => Cow::Owned(format!("{}…", clean_uncut(&text[..end]))),
        None => clean_uncut(text),
    }
}

/// Like [`clean`], but without a limit on the length: for chat lines.
pub fn clean_uncut(text: &str) -> Cow<'_, str> {
    if !text.contains(is_control_or_invisible) {
        return Cow::Borrowed(text);
    }
    let is_line_end_or_tab = |c: char| matches!(c, '\n' | '\r' | '\t' | '\u{2028}' | '\u{2029}');
    let mut characters = text.chars().map(|c| if is_line_end_or_tab(c) { ' ' } else { c }).peekable();

    let mut cleaned = String::with_capacity(text.len());
    while let Some(character) = characters.next() {
        let before = cleaned.chars().next_back();
        let after = characters.peek().copied();
        if !is_control_or_invisible(character) || is_needed_joiner(before, character, after) {
            cleaned.push(character);
        }
    }
    Cow::Owned(cleaned)
}

/// Like [`clean`], for a sentence of ours that may offer commands. It keeps their [marks](messages::marks), which `clean` removes.
pub fn clean_advice(text: &str) -> String {
    match text.char_indices().filter(|(_, c)| *c != MARK).nth(TEXT_MAX) {
        Some((end, _)) => clean_advice_uncut(&text[..end]) + "…",
        None => clean_advice_uncut(text),
    }
}

/// Like [`clean_advice`], but without a limit on the length.
pub fn clean_advice_uncut(text: &str) -> String {
    text.split(MARK).map(clean_uncut).collect::<Vec<_>>().join(&MARK.to_string())
}

/// Whether a character is a joiner without which its neighbours would read differently. A woman and a rocket make an astronaut,
/// and Persian and the scripts of South Asia spell with both joiners.
fn is_needed_joiner(before: Option<char>, character: char, after: Option<char>) -> bool {
    let is_in_emoji = |c: char| matches!(c, '\u{2190}'..='\u{2bff}' | '\u{fe0f}' | '\u{1f000}'..='\u{1faff}');
    // The blocks from Arabic to Sinhala, that of Myanmar, and those of Khmer and Mongolian.
    let is_of_joining_script =
        |c: char| matches!(c, '\u{600}'..='\u{dff}' | '\u{1000}'..='\u{109f}' | '\u{1780}'..='\u{18af}');

    match character {
        JOINER if before.is_some_and(is_in_emoji) => after.is_some_and(is_in_emoji),
        JOINER | NON_JOINER => before.is_some_and(is_of_joining_script),
        _ => false,
    }
}

/// Whether `typed` is `name` as a person may have copied it from a list. Lists show names cleaned, and end long names with `…`.
/// Joiners do not count, as they may get lost in copying.
pub fn reads_as(name: &str, typed: &str) -> bool {
    let name = clean_uncut(name).replace([JOINER, NON_JOINER], "");
    let typed = clean_uncut(typed).replace([JOINER, NON_JOINER], "");
    match typed.strip_suffix('…') {
        Some(beginning) if !beginning.is_empty() => name.starts_with(beginning),
        _ => name == typed,
    }
}

/// The clean text, cut to a width of `columns`. A text that was cut ends with `…`.
pub fn shorten(text: &str, columns: usize) -> String {
    cut_to_columns(&clean(text), columns)
}

/// Like [`shorten`], but it keeps the marks of commands, as [`clean_advice`] does. They have no width.
pub fn shorten_advice(text: &str, columns: usize) -> String {
    cut_to_columns(&clean_advice(text), columns)
}

fn cut_to_columns(text: &str, columns: usize) -> String {
    let width = |c: char| c.width().unwrap_or(0);
    let mut out = String::new();
    let mut out_width = 0;
    for c in text.chars() {
        // Characters without a width, such as accents, do not count in `out_width`, so the bytes are limited too.
        if out_width + width(c) > columns || out.len() > columns * 8 {
            // Makes room for the `…`, which is one column wide.
            while out_width + 1 > columns
                && let Some(last) = out.pop()
            {
                out_width -= width(last);
            }
            out.truncate(out.trim_end_matches(JOINER).len());
            out.push('…');
            return out;
        }
        out_width += width(c);
        out.push(c);
    }
    out
}

/// A name as it must be typed at the prompt or in a shell: in quotes if it needs them. Quotes do not help a name that
/// begins with `-`: see [`as_argument`].
pub fn quote_if_needed(name: &str) -> String {
    match Style::HERE {
        Style::Unix => quote_for_unix(clean(name)),
        Style::Windows => quote_for_windows(clean(name)),
    }
}

/// Double quotes, which cmd knows too. But in those PowerShell would run a command, as in `$(…)`. It also takes typographic quotes
/// for plain ones.
fn quote_for_windows(name: Cow<'_, str>) -> String {
    let needs_no_quotes = |c: char| c.is_alphanumeric() || "._-~+:/\\".contains(c);
    if !name.is_empty() && name.chars().all(needs_no_quotes) {
        return name.into_owned();
    }
    if !name.contains(['$', '`', '"', '“', '”', '„']) {
        return format!("\"{name}\"");
    }
    let doubled = |c: char| std::iter::repeat_n(c, if "'‘’‚‛".contains(c) { 2 } else { 1 });
    format!("'{}'", name.chars().flat_map(doubled).collect::<String>())
}

fn quote_for_unix(name: Cow<'_, str>) -> String {
    let needs_no_quotes = |c: char| c.is_alphanumeric() || "._-~+,:@%/".contains(c);
    // A shell replaces a `~` at the beginning by the user's home folder.
    if !name.is_empty() && name.chars().all(needs_no_quotes) && !name.starts_with('~') {
        return name.into_owned();
    }
    // A name may come from somebody else, and in double quotes a shell would run a command in it, as in `$(…)`. So a name with
    // one of these characters gets single quotes, which are interrupted wherever it has a single quote itself.
    let has_shell_syntax = name.contains(['$', '`', '!', '\\', '"']);
    if name.contains('\'') && !has_shell_syntax {
        format!("\"{name}\"")
    } else {
        format!("'{}'", name.replace('\'', r"'\''"))
    }
}

/// A name as the first argument of a command that people can paste. One that begins with `-` would count as an option, so it comes
/// after `--`. Only further arguments may follow it, no options.
pub fn as_argument(name: &str) -> String {
    let quoted = quote_if_needed(name);
    if clean(name).starts_with('-') { format!("-- {quoted}") } else { quoted }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn control_characters_are_removed() {
        let check = |text: &str, expect: &str| assert_eq!(clean(text), expect, "{}", text.escape_debug());
        check("sunset.jpg", "sunset.jpg");
        check("Grüße 写真 🌅", "Grüße 写真 🌅");
        check("a\x1b[31mred\x1b[0m", "a[31mred[0m");
        check("a\x1b]0;title\x07b", "a]0;titleb");
        check("two\nlines\r\tand", "two lines  and");
        check("gpj.\u{202e}txt", "gpj.txt");
        check("\u{2066}x\u{2069}\u{200e}\u{200f}\u{61c}", "x");
        check("zero\u{200b}width\u{feff}", "zerowidth");
        check("c1\u{9b}31m", "c131m");
        check("nul\0del\u{7f}", "nuldel");
        check("tag\u{e0041}", "tag");
        check("sep\u{2028}ar", "sep ar");
    }

    #[test]
    fn joiners_stay_only_where_they_join() {
        for text in [
            "we 👨\u{200d}👩\u{200d}👧",
            "👩🏽\u{200d}🚀",
            "❤\u{fe0f}\u{200d}🔥",
            "می\u{200c}خواهم",
            "ශ්\u{200d}රී",
        ] {
            assert_eq!(clean(text), text);
            assert!(reads_as(text, &text.replace([JOINER, NON_JOINER], "")));
        }

        assert_eq!(clean("\u{200d}al\u{200d}ic\u{200c}e 👩\u{200d}"), "alice 👩");
        assert_eq!(clean("می\u{200c}\u{200c}\u{200d}"), "می\u{200c}");
        assert_eq!(shorten("👩\u{200d}🚀", 3), "👩…");
    }

    #[test]
    fn long_texts_are_cut_but_chat_lines_are_not() {
        let (fits, long) = ("é".repeat(TEXT_MAX), "é".repeat(TEXT_MAX + 1));
        assert_eq!(clean(&fits), fits);
        assert_eq!(clean(&long), format!("{fits}…"));
        assert_eq!(clean_uncut(&long), long);
    }

    #[test]
    fn long_names_are_cut_by_columns() {
        let check = |text: &str, columns: usize, expect: &str| assert_eq!(shorten(text, columns), expect);
        check("short", 10, "short");
        check("exactly 10", 10, "exactly 10");
        check("eleven long", 10, "eleven lo…");
        check("写真写真", 5, "写真…");
        check("写真写真", 4, "写…");
        let zalgo = format!("e{}", "\u{301}".repeat(10_000));
        assert!(shorten(&zalgo, 20).len() < 200);
        assert!(shorten(&"x".repeat(10_000), 80).chars().count() == 80);
    }

    #[test]
    fn only_advice_keeps_its_marks_and_they_take_no_room() {
        assert_eq!(clean("see\x1b \0/log"), "see /log");
        assert_eq!(clean_advice("see\x1b \0/log"), "see \0/log");
        assert_eq!(shorten_advice("see \0/log", 8), "see \0/log");
        assert_eq!(shorten_advice("\0/log or \0/chat", 8), "\0/log or…");

        let longest = format!("\0{}", "/".repeat(TEXT_MAX));
        assert_eq!(clean_advice(&longest), longest);
    }

    #[test]
    fn a_name_copied_from_a_list_is_recognised() {
        for name in ["👨\u{200d}👩\u{200d}👧.jpg", "می\u{200c}خواهم.jpg", "a\u{fe0e}.jpg", "plain.jpg"]
        {
            assert!(reads_as(name, name) && reads_as(name, &clean(name)), "{}", name.escape_unicode());
            assert!(!reads_as(name, "other.jpg"));
        }
        let long = "a rather long name ".repeat(10);
        assert!(reads_as(&long, &shorten(&long, 48)));
        assert!(!reads_as(&long, "…"));
    }

    #[test]
    fn on_windows_names_are_quoted_for_its_shells() {
        let check = |name: &str, expect: &str| assert_eq!(quote_for_windows(name.into()), expect);
        check(r"C:\pics\a.jpg", r"C:\pics\a.jpg");
        check("it's a & b.jpg", "\"it's a & b.jpg\"");
        check("it's $(rm)", "'it''s $(rm)'");
    }

    #[test]
    fn names_with_spaces_or_signs_are_quoted() {
        let check = |name: &str, expect: &str| assert_eq!(quote_if_needed(name), expect);
        check("a.jpg", "a.jpg");
        check("a b.jpg", "'a b.jpg'");
        check("it's.jpg", "\"it's.jpg\"");
        check("写真.jpg", "写真.jpg");
        check("", "''");

        check("/storage/photos", "/storage/photos");
        check("$(rm)", "'$(rm)'");
        check("it's $(rm)", r"'it'\''s $(rm)'");
        assert_eq!(as_argument("a b.jpg"), "'a b.jpg'");
        assert_eq!(as_argument("-x.jpg"), "-- -x.jpg");
        assert_eq!(as_argument("-x y.jpg"), "-- '-x y.jpg'");
    }
}
