//! Lays out the parts of a page of the help: paragraphs, and lists of names with their explanations.

use unicode_width::UnicodeWidthStr as _;

use crate::cli::names::{self, Spelling};
use crate::ui::Paint;
use crate::ui::offers::Scope;

/// What stands before each name of a list, and between it and its explanation.
pub(super) const GAP: &str = "  ";
/// A wider name has its explanation on the next line, so that it does not push all the others aside.
const NAME_COLUMNS_MAX: usize = 24;
/// With less room than this, explanations stand below their names.
const EXPLANATION_COLUMNS_MIN: usize = 24;

/// A name and its explanation.
pub(super) type Row = (String, String);

#[derive(Clone, Copy)]
pub(super) struct Layout {
    pub(super) spelling: Spelling,
    pub(super) paint: Paint,
    pub(super) columns: usize,
}

impl Layout {
    /// A command as a list shows it: `/addImage`, or `add-image`.
    pub(super) fn command_name(self, name: &str) -> String {
        match self.spelling {
            Spelling::Slash => format!("/{}", names::to_camel_case(name)),
            Spelling::Shell => name.to_owned(),
        }
    }

    pub(super) fn heading(self, text: &str) -> String {
        format!("{}\n", self.paint.bold(text))
    }

    /// Breaks each line of a text to the page's width. Commands in it are written in the prompt's spelling.
    pub(super) fn paragraphs(self, text: &str) -> String {
        self.indented("", text)
    }

    pub(super) fn indented(self, indent: &str, text: &str) -> String {
        let mut out = String::new();
        for line in self.wrap(text, self.columns.saturating_sub(indent.len())) {
            out.push_str(format!("{indent}{line}").trim_end());
            out.push('\n');
        }
        out
    }

    /// A list in two columns. An explanation that is too long goes on in its own column.
    pub(super) fn rows(self, rows: &[Row]) -> String {
        let widths = rows.iter().map(|(name, _)| name.width());
        let name_columns = widths.filter(|width| *width <= NAME_COLUMNS_MAX).max().unwrap_or(0);

        let mut indent = GAP.len() + name_columns + GAP.len();
        if self.columns.saturating_sub(indent) < EXPLANATION_COLUMNS_MIN {
            indent = 2 * GAP.len();
        }

        let mut out = String::new();
        for (name, explanation) in rows {
            let explanation = self.indented(&" ".repeat(indent), explanation);
            let name_end = GAP.len() + name.width();

            out.push_str(GAP);
            out.push_str(&self.paint.bold(name));
            if name_end + GAP.len() <= indent && explanation.len() > indent {
                // The name takes the place of the first spaces of the explanation.
                out.push_str(&explanation[name_end..]);
            } else {
                out.push('\n');
                out.push_str(&explanation);
            }
        }
        out
    }

    /// The help comes from doc comments, which cannot have marks. It has nobody's own text, so each word that reads as a command is one.
    pub(super) fn spell_commands(self, text: &str) -> String {
        let mut marked = String::new();
        for (position, character) in text.char_indices() {
            // A slash within a path, as in `a/list`, does not begin a command.
            let begins_word = || marked.is_empty() || marked.ends_with([' ', '\n', '`', '(']);
            if character == '/' && begins_word() && names::command_at_start(&text[position + 1..]).is_some() {
                marked.push(messages::marks::MARK);
            }
            marked.push(character);
        }
        Scope::default().spell(&marked, self.spelling)
    }

    /// Breaks a text between words. Its own line ends stay.
    fn wrap(self, text: &str, columns: usize) -> Vec<String> {
        let mut lines = Vec::new();

        for paragraph in self.spell_commands(text).lines() {
            let mut line = String::new();
            for word in paragraph.split_whitespace() {
                if !line.is_empty() && line.width() + 1 + word.width() > columns {
                    lines.push(std::mem::take(&mut line));
                }
                if !line.is_empty() {
                    line.push(' ');
                }
                line.push_str(word);
            }
            lines.push(line);
        }
        lines
    }
}
