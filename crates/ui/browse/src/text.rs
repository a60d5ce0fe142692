//! Lines of text for the screen. Every text passes through [`Line`], which takes out what could act on a terminal, and cuts it to its
//! room. So a name or a chat line of another member stays text wherever it is shown.

use terminal::clean::clean_uncut;
use terminal::shorten;
use unicode_width::UnicodeWidthChar as _;

/// How a piece of text looks. Colours are among the terminal's own eight, so they suit its background.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Style {
    Plain,
    Dim,
    Bold,
    /// Keys, and the cursor's frame.
    Accent,
    /// The name under the cursor.
    Cursor,
    Star,
    Selected,
    News,
    Error,
}

impl Style {
    /// The parameters of the sequence SGR.
    fn parameters(self, has_color: bool) -> &'static str {
        match (self, has_color) {
            (Style::Plain, _) | (Style::Star | Style::News, false) => "",
            (Style::Dim, _) => "2",
            (Style::Bold, _) | (Style::Accent | Style::Selected | Style::Error, false) => "1",
            (Style::Cursor, false) => "7",
            (Style::Cursor, true) => "7;36",
            (Style::Accent, true) => "36",
            (Style::Star | Style::News, true) => "33",
            (Style::Selected, true) => "1;32",
            (Style::Error, true) => "1;31",
        }
    }
}

/// Pieces of clean text, one after the other.
#[derive(Debug, Clone, Default)]
pub(crate) struct Line {
    pieces: Vec<(Style, String)>,
}

impl Line {
    pub(crate) fn of(style: Style, text: &str) -> Self {
        Line::default().with(style, text)
    }

    pub(crate) fn with(mut self, style: Style, text: &str) -> Self {
        self.push(style, text);
        self
    }

    pub(crate) fn push(&mut self, style: Style, text: &str) {
        self.pieces.push((style, clean_uncut(text).into_owned()));
    }

    pub(crate) fn append(&mut self, mut other: Line) {
        self.pieces.append(&mut other.pieces);
    }

    pub(crate) fn width(&self) -> usize {
        self.pieces.iter().map(|(_, text)| width_of(text)).sum()
    }

    /// The same text in one style.
    pub(crate) fn all_in(mut self, style: Style) -> Self {
        self.pieces.iter_mut().for_each(|piece| piece.0 = style);
        self
    }

    /// Cuts the line, or fills it with spaces, to exactly this width.
    pub(crate) fn fitted(self, columns: usize) -> Self {
        let mut pieces = Vec::new();
        let mut room = columns;
        for (style, text) in self.pieces {
            if room == 0 {
                break;
            }
            let text = shorten(&text, room);
            room = room.saturating_sub(width_of(&text));
            pieces.push((style, text));
        }
        pieces.push((Style::Plain, " ".repeat(room)));
        Line { pieces }
    }

    /// This line at the left and another at the right. If they do not fit, the left one is cut.
    pub(crate) fn beside(self, right: Line, columns: usize) -> Self {
        let mut line = self.fitted(columns.saturating_sub(right.width()));
        line.append(right);
        line
    }

    pub(crate) fn centered(self, columns: usize) -> Self {
        let mut line = Line::of(Style::Plain, &" ".repeat(columns.saturating_sub(self.width()) / 2));
        line.append(self);
        line
    }

    /// The line with the escape sequences of its styles.
    pub(crate) fn render(&self, has_color: bool) -> String {
        let mut out = String::new();
        for (style, text) in self.pieces.iter().filter(|(_, text)| !text.is_empty()) {
            match style.parameters(has_color) {
                "" => out.push_str(text),
                parameters => out.push_str(&format!("\x1b[{parameters}m{text}\x1b[0m")),
            }
        }
        out
    }
}

pub(crate) fn width_of(text: &str) -> usize {
    text.chars().map(|character| character.width().unwrap_or(0)).sum()
}

/// Cuts the middle out of a name that is too wide. The names of neighbours mostly differ near their ends, so these get more room.
pub(crate) fn shorten_name(name: &str, columns: usize) -> String {
    let name = clean_uncut(name);
    if width_of(&name) <= columns {
        return name.into_owned();
    }

    let end_columns = columns * 2 / 3;
    let mut end = "";
    for (offset, character) in name.char_indices().rev() {
        if width_of(&name[offset..]) > end_columns {
            break;
        }
        // An accent stays with its letter.
        if character.width() != Some(0) {
            end = &name[offset..];
        }
    }
    shorten(&name, columns - width_of(end)) + end
}

/// Breaks a text into lines at its spaces, and within a word that is longer than a line.
pub(crate) fn wrap(text: &str, columns: usize) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = String::new();
    let mut line_width = 0;
    for word in clean_uncut(text).split_whitespace() {
        if line_width > 0 && line_width + 1 + width_of(word) > columns {
            lines.push(std::mem::take(&mut line));
            line_width = 0;
        } else if line_width > 0 {
            line.push(' ');
            line_width += 1;
        }

        for character in word.chars() {
            let width = character.width().unwrap_or(0);
            if line_width > 0 && line_width + width > columns {
                lines.push(std::mem::take(&mut line));
                line_width = 0;
            }
            line.push(character);
            line_width += width;
        }
    }
    lines.push(line);
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_is_clean_and_has_exactly_its_width() {
        let render = |text: &str, columns| Line::of(Style::Plain, text).fitted(columns).render(true);
        assert_eq!(render("a\x1b[2J\u{9b}b\n", 8), "a[2Jb   ");
        assert_eq!(render("写真写真", 6), "写真… ");
        assert_eq!(render("anything", 0), "");
    }

    #[test]
    fn long_names_lose_their_middle() {
        assert_eq!(
            shorten_name("WhatsApp Image 2024-07-14 at 18.30.12.jpeg", 24),
            "WhatsAp…at 18.30.12.jpeg"
        );
        assert_eq!(shorten_name("IMG_0012.jpg", 12), "IMG_0012.jpg");
        assert_eq!(shorten_name("写真写真写真.jpg", 11), "写真…真.jpg");
        assert_eq!(shorten_name("cafe\u{301}.jpg", 6), "c….jpg");
    }

    #[test]
    fn long_words_are_broken_too() {
        assert_eq!(wrap("to the lighthouse", 6), ["to the", "lighth", "ouse"]);
    }
}
