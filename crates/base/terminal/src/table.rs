//! Tables whose columns line up, and shrink on a narrow screen.
//!
//! A caller makes cells with [`left`] and [`right`], and passes rows of them to [`lay_out_rows`]. The width of the screen is no
//! argument of that: whoever prints a whole answer (a page) sets it once, with [`with_screen_width`].

use std::cell;

use unicode_width::UnicodeWidthStr;

use crate::clean::CELL_MAX;

/// Least width to which a column of text is shrunk. Roles and IPv4 addresses are shorter, so they are never cut. Names
/// and IPv6 addresses can be longer.
const SHRUNK_MIN: usize = 24;
/// Greatest width of a sentence. Ours are shorter, but they may quote what another program has sent.
const SENTENCE_MAX: usize = 2_000;

thread_local! {
    /// Width in columns of the screen that the current page is for.
    #[allow(clippy::missing_const_for_thread_local, reason = "it is const; clippy errs for MinGW")]
    static SCREEN_WIDTH: cell::Cell<Option<usize>> = const { cell::Cell::new(None) };
}

/// Calls `make_page`, and shrinks the tables that it lays out to a screen of `columns` columns. With `None` there is no
/// screen, and no table is shrunk. If `make_page` panics, this thread keeps the width; that affects only the layout.
pub fn with_screen_width<T>(columns: Option<usize>, make_page: impl FnOnce() -> T) -> T {
    let previous = SCREEN_WIDTH.replace(columns);
    let page = make_page();
    SCREEN_WIDTH.set(previous);
    page
}

/// One cell: its plain text, by which it is measured, and the same text with colours.
pub struct Cell {
    pub plain: String,
    painted: String,
    is_right_aligned: bool,
    is_sentence: bool,
}

/// A left-aligned cell. Its text is cleaned, and cut to `CELL_MAX`.
pub fn left(text: impl AsRef<str>) -> Cell {
    let plain = crate::shorten(text.as_ref(), CELL_MAX);
    Cell { painted: plain.clone(), plain, is_right_aligned: false, is_sentence: false }
}

/// The last cell of a row, for a text whose end matters. It is cleaned, and never cut to fit the screen. Whoever prints the page
/// folds a line that is too wide. It may offer commands.
pub fn sentence(text: impl AsRef<str>) -> Cell {
    let plain = crate::shorten_advice(text.as_ref(), SENTENCE_MAX);
    Cell { painted: plain.clone(), plain, is_right_aligned: false, is_sentence: true }
}

/// A right-aligned cell, for numbers.
pub fn right(text: impl AsRef<str>) -> Cell {
    Cell { is_right_aligned: true, ..left(text) }
}

impl Cell {
    /// The cell cut to `width`, or `None` if it is not wider.
    fn cut_to(&self, width: usize) -> Option<Self> {
        if self.is_sentence || self.plain.width() <= width {
            return None;
        }
        let plain = crate::shorten(&self.plain, width);
        // Only texts wider than `SHRUNK_MIN` are cut, so the text is too long to be found inside a colour's escape sequence.
        let painted = self.painted.replacen(&self.plain, &plain, 1);
        Some(Cell { painted, plain, ..*self })
    }

    /// Colours the cell. `paint` must keep the text in one piece and only put colours around it, because `cut_to` looks for
    /// the plain text within the coloured one.
    pub fn paint(mut self, paint: impl Fn(&str) -> String) -> Self {
        self.painted = paint(&self.plain);
        self
    }
}

/// Lays out rows in columns, with two spaces between columns and none at the end of a line.
pub fn lay_out_rows(indent: &str, rows: &[Vec<Cell>]) -> String {
    let widths = column_widths(indent, rows);
    let mut out = String::new();
    for row in rows {
        out.push_str(indent);
        push_row(&mut out, row, &widths);
        out.push('\n');
    }
    out
}

/// The width of each column: that of its widest cell, or less if the table must shrink to the screen.
fn column_widths(indent: &str, rows: &[Vec<Cell>]) -> Vec<usize> {
    let column_count = rows.iter().map(Vec::len).max().unwrap_or(0);
    let cells_of_column = |i: usize| rows.iter().filter_map(move |row| row.get(i));
    let mut widths: Vec<usize> = (0..column_count)
        .map(|i| cells_of_column(i).filter(|cell| !cell.is_sentence))
        .map(|cells| cells.map(|cell| cell.plain.width()).max().unwrap_or(0))
        .collect();
    if let Some(screen_width) = SCREEN_WIDTH.get() {
        // Columns of numbers are right-aligned, and are never cut.
        let text_columns: Vec<usize> =
            (0..column_count).filter(|i| cells_of_column(*i).all(|cell| !cell.is_right_aligned)).collect();
        shrink(&mut widths, &text_columns, screen_width.saturating_sub(indent.width()));
    }
    widths
}

/// Narrows the widest columns of text until the table is at most `width_max` wide. If that is not possible, `widths`
/// stays as it is: whoever prints the page then folds its lines (`fold.rs`), which is better than cutting names without need.
/// `text_columns` has the indices of the columns of text.
fn shrink(widths: &mut [usize], text_columns: &[usize], width_max: usize) {
    let table_width = |widths: &[usize]| widths.iter().sum::<usize>() + 2 * widths.len().saturating_sub(1);
    let mut shrunk = widths.to_vec();
    while table_width(&shrunk) > width_max {
        let widest = text_columns.iter().copied().max_by_key(|i| shrunk[*i]);
        let Some(widest) = widest.filter(|i| shrunk[*i] > SHRUNK_MIN) else {
            return;
        };
        shrunk[widest] -= 1;
    }
    widths.copy_from_slice(&shrunk);
}

/// Appends the cells of a row, each cut or padded to the width of its column. Empty cells at the end are left out.
fn push_row(out: &mut String, row: &[Cell], widths: &[usize]) {
    let cell_count = row.iter().rposition(|cell| !cell.plain.is_empty()).map_or(0, |i| i + 1);
    for (i, cell) in row.iter().take(cell_count).enumerate() {
        let shortened = cell.cut_to(widths[i]);
        let cell = shortened.as_ref().unwrap_or(cell);
        let space = " ".repeat(widths[i].saturating_sub(cell.plain.width()));
        let (before, after) = if cell.is_right_aligned { (space.as_str(), "") } else { ("", space.as_str()) };
        out.push_str(before);
        out.push_str(&cell.painted);
        if i + 1 < cell_count {
            out.push_str(after);
            out.push_str("  ");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_line_up_by_width_not_by_bytes() {
        let rows = vec![
            vec![left("写真.jpg"), right("4.50"), left("alice")],
            vec![left("a.jpg"), right("-"), left("")],
            vec![left("bad\u{202e}\x1b[2J"), right("10"), left("b")],
        ];
        assert_eq!(lay_out_rows("", &rows), "写真.jpg  4.50  alice\na.jpg        -\nbad[2J      10  b\n");
    }

    #[test]
    fn colours_do_not_move_columns() {
        let rows = vec![
            vec![left("ab").paint(|t| format!("\x1b[1m{t}\x1b[0m")), left("c")],
            vec![left("abc"), left("d")],
        ];
        assert_eq!(lay_out_rows(" ", &rows), " \x1b[1mab\x1b[0m   c\n abc  d\n");
    }

    #[test]
    fn on_a_narrow_screen_the_widest_column_of_text_shrinks() {
        let rows = vec![
            vec![
                left("a very long name of an image indeed.jpg").paint(|t| format!("\x1b[1m{t}\x1b[0m")),
                right("736 kB"),
                left("127.0.0.1:38865"),
            ],
            vec![left("写真の写真の写真の写真.jpg"), right("1 B"), left("bob")],
        ];
        let plain = |text: String| text.replace("\x1b[1m", "").replace("\x1b[0m", "");
        let at = |screen| with_screen_width(screen, || plain(lay_out_rows("", &rows)));
        let wide = "a very long name of an image indeed.jpg  736 kB  127.0.0.1:38865\n\
                    写真の写真の写真の写真.jpg                  1 B  bob\n";
        assert_eq!(at(None), wide);
        assert_eq!(at(Some(64)), wide);
        assert_eq!(
            at(Some(49)),
            "a very long name of an …  736 kB  127.0.0.1:38865\n\
             写真の写真の写真の写真.…     1 B  bob\n"
        );
        // On a screen this narrow, shrinking does not help, so the lines stay whole and are folded later.
        assert_eq!(at(Some(48)), wide);
        assert_eq!(at(None), wide);
    }
}
