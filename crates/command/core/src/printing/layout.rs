//! The layout of the pages of `net` and `get-or-set`. On a wide screen they have tables; on a narrow one the cells of a
//! row stand below each other.

use terminal::table::Cell;

use crate::prelude::*;

/// Columns that a screen needs for tables.
const TABLE_COLUMNS_MIN: usize = 60;
/// Width of the names of those who write into an album (`alice/9f86`), in columns.
pub const WRITER_NAME_COLUMNS: usize = 24;
/// Width of the labels before values on a wide screen, in columns.
const LABEL_COLUMNS: usize = 9;
/// Width to which a value is cut, in columns, however wide the screen is.
const VALUE_COLUMNS_MAX: usize = 400;

#[derive(Clone, Copy)]
pub struct Layout {
    pub paint: Paint,
    /// Width of the screen; `None`: lines may have any width.
    pub columns: Option<usize>,
}

impl Layout {
    pub fn is_wide(self) -> bool {
        self.columns.is_none_or(|columns| columns >= TABLE_COLUMNS_MIN)
    }

    /// One line, cut to the width of the screen.
    pub fn line(self, text: &str) -> String {
        match self.columns {
            Some(columns) => shorten(text, columns) + "\n",
            None => clean(text).into_owned() + "\n",
        }
    }

    /// A sentence, on as many lines as the screen needs. Only a word that is wider than the screen is cut.
    pub fn sentence(self, text: &str) -> String {
        let Some(columns) = self.columns else { return self.line(text) };
        terminal::fold::fold(&clean(text), columns).lines().map(|line| self.line(line)).collect()
    }

    pub fn heading(self, text: &str) -> String {
        format!("\n{}", self.paint.bold(self.sentence(text).trim_end()) + "\n")
    }

    /// A label and its values, on as many lines as needed. On a wide screen the label stands before the first line, on a
    /// narrow one above it.
    pub fn labelled_values(self, label: &str, values: &[String]) -> String {
        let indent = if self.is_wide() { LABEL_COLUMNS } else { 1 };
        let line_width = self.columns.map_or(usize::MAX, |columns| columns.saturating_sub(indent));
        let mut lines: Vec<String> = Vec::new();
        for value in values {
            let value = shorten(value, line_width.min(VALUE_COLUMNS_MAX));
            match lines.last_mut() {
                Some(line) if width(line) + 2 + width(&value) <= line_width => *line += &format!("  {value}"),
                _ => lines.push(value),
            }
        }
        let mut out = String::new();
        if !self.is_wide() {
            out.push_str(&format!("{}\n", self.paint.dim(label)));
        }
        for (index, line) in lines.iter().enumerate() {
            let line_start = match index {
                0 if self.is_wide() => self.paint.dim(&format!("{label:<LABEL_COLUMNS$}")),
                _ => " ".repeat(indent),
            };
            out.push_str(&format!("{line_start}{line}\n"));
        }
        out
    }

    /// Rows of cells as a table, or on a narrow screen each row's cells below each other.
    pub fn table(self, rows: Vec<Vec<Cell>>) -> String {
        if self.is_wide() {
            return lay_out_rows("", &rows);
        }
        let stacked_lines = rows.into_iter().flat_map(|row| {
            let mut cells = row.into_iter();
            let first_line = cells.next().map(|cell| self.line(cell.plain.trim_end()));
            let other_cells = cells.filter(|cell| !cell.plain.trim().is_empty());
            let indented_lines =
                other_cells.map(move |cell| self.line(&format!(" {}", cell.plain.trim_end())));
            first_line.into_iter().chain(indented_lines)
        });
        stacked_lines.collect()
    }
}

/// The number of columns that a text takes on a screen.
pub fn width(text: &str) -> usize {
    unicode_width::UnicodeWidthStr::width(text)
}
