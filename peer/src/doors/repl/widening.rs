//! Keeps what stands above a wrapped line when the window is made wider.
//!
//! Readline then erases as many rows as the line had. But most terminals have joined the line into fewer rows by then, so the rows
//! above it would go too. The prompt leaves readline before that (see `live_prompt.rs`), and erases only the rows that the line has
//! at the new width. In a terminal that does not join rows, such as xterm, the line's old first row stays as a harmless copy.

use unicode_width::UnicodeWidthChar as _;

/// How the line was wrapped when it was last drawn.
#[derive(Debug, Default)]
pub(crate) struct Wrapping {
    /// The width of the window, if the line took more than one row there.
    wrapped_at: Option<usize>,
    /// How many rows the line takes beyond its first.
    pub further_rows: usize,
    /// Whether the text ends exactly with a row.
    fills_row: bool,
    needs_redrawing: bool,
}

impl Wrapping {
    /// Notes that readline is about to draw this text: prompt, line and hint. Returns whether the window has grown since it drew
    /// one that took more than a row.
    pub(crate) fn has_widened(&mut self, text: &str, columns: usize) -> bool {
        let has_widened = self.wrapped_at.is_some_and(|old_columns| columns > old_columns);

        let (row, column) = position_after(text, columns);
        self.wrapped_at = (row > 0).then_some(columns);
        self.further_rows = row;
        self.needs_redrawing = self.fills_row;
        self.fills_row = row > 0 && column == 0;
        has_widened
    }

    /// Whether the whole line should be drawn anew. After a full row readline prints a newline, at which no terminal would join
    /// the rows. Drawing the line again with the next key takes that away.
    pub(crate) fn needs_redrawing(&mut self) -> bool {
        std::mem::take(&mut self.needs_redrawing)
    }
}

/// The control sequences that erase the prompt and its line. `before_cursor` is what stands before the cursor.
pub(crate) fn eraser(before_cursor: &str, columns: usize) -> String {
    // At the end of a full row the terminal may keep the cursor in that row, so one character less is counted.
    let mut counted = before_cursor.chars();
    if !before_cursor.ends_with('\n') {
        counted.next_back();
    }
    let (rows_up, _) = position_after(counted.as_str(), columns);
    format!("{}\r\x1b[J", "\x1b[A".repeat(rows_up))
}

/// The row and column of the cursor after a text, counted from 0.
fn position_after(text: &str, columns: usize) -> (usize, usize) {
    let mut row = 0;
    let mut column = 0;
    for character in text.chars() {
        let width = character.width().unwrap_or(0);
        if character == '\n' || column + width > columns {
            row += 1;
            column = 0;
        }
        column += width;
    }
    if column == columns { (row + 1, 0) } else { (row, column) }
}
