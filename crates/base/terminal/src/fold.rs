//! Folds lines that are wider than the terminal, between words.

use unicode_width::UnicodeWidthStr;

/// Width of the terminal behind a stream, in columns. `None` if the stream is not a terminal, or the terminal does not tell.
pub fn terminal_width(stream: impl platform::tty::Stream) -> Option<usize> {
    platform::tty::size(stream).map(|(columns, _)| columns).filter(|columns| *columns > 0)
}

/// Folds each line to at most `columns` columns. Only a single word may be wider. Continuation lines are indented. The
/// program's own colours count as having no width.
pub fn fold(text: &str, columns: usize) -> String {
    let mut out = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        let (line, line_end) = line.strip_suffix('\n').map_or((line, ""), |line| (line, "\n"));
        if width(line) <= columns {
            out.push_str(line);
        } else {
            out.push_str(&fold_line(line, columns));
        }
        out.push_str(line_end);
    }
    out
}

/// Folds one line. Its continuation lines are indented by two columns more than it is. With 20 columns:
///
/// ```text
/// one word more than twenty   →   one word more than
///                                   twenty
/// ```
fn fold_line(line: &str, columns: usize) -> String {
    let indent = line.len() - line.trim_start_matches(' ').len();
    // An indent of more than half the width would leave too little room, so it is dropped.
    let first_indent = if indent * 2 > columns { 0 } else { indent };
    let next_indent = if (first_indent + 2) * 2 > columns { 0 } else { first_indent + 2 };
    let mut out = " ".repeat(first_indent);
    let mut line_width = first_indent;
    let mut is_first_word = true;
    // Spaces since the last word. Of the wide gaps between columns of a table, two spaces are kept.
    let mut gap = 0;
    for word in line[indent..].split(' ') {
        gap += 1;
        // Two spaces side by side have an empty word between them.
        if word.is_empty() {
            continue;
        }
        let word_width = width(word);
        let space = if is_first_word { 0 } else { gap.min(2) };
        if !is_first_word && line_width + space + word_width > columns {
            out.push('\n');
            out.push_str(&" ".repeat(next_indent));
            line_width = next_indent + word_width;
        } else {
            out.push_str(&" ".repeat(space));
            line_width += space + word_width;
        }
        out.push_str(word);
        is_first_word = false;
        gap = 0;
    }
    out
}

/// The width of a text in columns. Colours (`ESC [ … m`) have no width.
fn width(text: &str) -> usize {
    let mut parts = text.split("\x1b[");
    let width_before_colors = parts.next().unwrap_or_default().width();
    // Each other part begins with the rest of a colour: numbers, then the letter `m`.
    let width_after_color = |part: &str| {
        part.trim_start_matches(|c: char| !c.is_ascii_alphabetic()).get(1..).map_or(0, str::width)
    };
    width_before_colors + parts.map(width_after_color).sum::<usize>()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_folded_between_words() {
        let check = |text: &str, columns, expect: &str| assert_eq!(fold(text, columns), expect, "{text:?}");
        check("short\n", 20, "short\n");
        check("exactly twenty here.\n", 20, "exactly twenty here.\n");
        check("one word more than twenty\n", 20, "one word more than\n  twenty\n");
        check("no line end at all here", 20, "no line end at all\n  here");
        check("  a.jpg       4.50 (2)     12 kB  alice\n", 20, "  a.jpg  4.50 (2)\n    12 kB  alice\n");
        check(
            "blake3 9f86d081884c7d659a2feaa0c55ad015 x\n",
            20,
            "blake3\n  9f86d081884c7d659a2feaa0c55ad015\n  x\n",
        );
        check("写真写真写真 写真写真\n", 20, "写真写真写真\n  写真写真\n");
        check("                    deep inside\n", 20, "deep inside\n");
        check("a b\n\nc d\n", 1, "a\nb\n\nc\nd\n");
        check("a b\n", 0, "a\nb\n");
        check("", 20, "");
    }

    #[test]
    fn colours_take_no_room() {
        let text = "\x1b[1mexactly\x1b[0m twenty \x1b[31mhere.\x1b[0m\n";
        assert_eq!(fold(text, 20), text);
        assert_eq!(fold("\x1b[1mab\x1b[0m cd", 4), "\x1b[1mab\x1b[0m\n  cd");
    }
}
