//! The room that a page has, and the screen on which a repeated command's pages replace each other (`/watch 2s /status`).

use std::io::{self, Write};
use std::time::Duration;

use unicode_width::UnicodeWidthChar as _;

use super::{Paint, Ui, human};
use crate::api::Reply;
use commands_core::printing::page::render_reply;
use commands_core::printing::terminal_size::{can_fill_screen, terminal_size};

/// Columns of the terminal on stdout; `None` if a page may have any width.
pub fn screen_columns() -> Option<usize> {
    terminal_size().map(|(columns, _)| columns)
}

/// Lines that a list may show at once: the rows of the terminal on stdout, less some for the prompt and a remark.
/// `None` if stdout is no terminal.
pub fn lines_per_page() -> Option<usize> {
    let rows = terminal_size().map_or(USUAL_ROWS, |(_, rows)| rows);
    platform::surroundings::stdout().is_terminal().then(|| page_lines(rows))
}

/// Size to assume if the terminal does not say it.
const USUAL_COLUMNS: usize = 80;
const USUAL_ROWS: usize = 24;

/// Rows that a list leaves free for the prompt and a remark.
const ROWS_LEFT_FREE: usize = 4;
/// Fewest lines of a list, however small the terminal is.
const LINES_MIN: usize = 4;

/// Lines for a list on a terminal with this many rows.
fn page_lines(rows: usize) -> usize {
    rows.saturating_sub(ROWS_LEFT_FREE).max(LINES_MIN)
}

/// The terminal's alternate screen. It is left when this is dropped.
pub struct Screen {
    paint: Paint,
}

impl Screen {
    /// Whether this is a terminal on which pages can replace each other.
    pub fn fits(ui: &Ui) -> bool {
        !ui.json && can_fill_screen()
    }

    /// Switches to the alternate screen, if there is one.
    pub fn open(ui: &Ui) -> Option<Self> {
        // Switches to the alternate screen, hides the cursor, and clears the screen.
        let is_open = Self::fits(ui) && write_now("\x1b[?1049h\x1b[?25l\x1b[2J").is_ok();
        is_open.then(|| Screen { paint: ui.out })
    }

    /// Shows a reply, below a line with the command and how often it is repeated.
    pub fn show(&self, command_line: &str, interval: Duration, reply: &Reply) -> io::Result<()> {
        let (columns, rows) = terminal_size().unwrap_or((USUAL_COLUMNS, USUAL_ROWS));
        let page = render_reply(reply, self.paint, Some(columns));
        let interval = match interval.as_millis() {
            ms if ms % 1000 == 0 => human::duration((ms / 1000) as u64),
            ms => format!("{ms} ms"),
        };
        let heading = format!("{}  every {interval}, q ends", terminal::clean(command_line));
        let heading = self.paint.dim(&terminal::shorten(&heading, columns));
        let text = messages::marks::without_marks(&(page.out + &page.notes));
        write_now(&screen_text(&heading, &text, columns, rows))
    }
}

impl Drop for Screen {
    fn drop(&mut self) {
        // Shows the cursor, and goes back to the usual screen.
        let _ = write_now("\x1b[?25h\x1b[?1049l");
    }
}

fn write_now(text: &str) -> io::Result<()> {
    let mut out = platform::surroundings::stdout().lock();
    out.write_all(text.as_bytes()).and_then(|()| out.flush())
}

/// The heading and the page, cut to the terminal's size. They are drawn over the old ones without blanking them first, so
/// that nothing flickers.
fn screen_text(heading: &str, page: &str, columns: usize, rows: usize) -> String {
    let mut lines: Vec<String> =
        std::iter::once(heading).chain(page.lines()).map(|line| cut_line(line, columns)).collect();
    if lines.len() > rows {
        // The last row tells how many lines are missing.
        let hidden_count = lines.len() - rows + 1;
        lines.truncate(rows - 1);
        lines.push(cut_line(&format!("… {hidden_count} more lines"), columns));
    }
    // `[H` goes to the top left corner, `[K` clears the rest of the line, `[J` the rest of the screen.
    let mut out = "\x1b[H".to_owned();
    out.push_str(&lines.join("\x1b[K\r\n"));
    out.push_str("\x1b[K\x1b[J");
    out
}

/// Cuts a line with colour codes to this many columns. A colour code begins with an escape character, ends with a letter,
/// and takes no column.
fn cut_line(line: &str, columns: usize) -> String {
    let mut out = String::new();
    let mut columns_used = 0;
    let mut is_in_code = false;
    for c in line.chars() {
        let width = if is_in_code || c == '\x1b' { 0 } else { c.width().unwrap_or(0) };
        is_in_code = if is_in_code { !c.is_ascii_alphabetic() } else { c == '\x1b' };
        if columns_used + width > columns {
            // Ends the colours.
            out.push_str("\x1b[0m");
            break;
        }
        columns_used += width;
        out.push(c);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_leaves_room_for_the_prompt() {
        let check = |rows, lines| assert_eq!(page_lines(rows), lines, "{rows} rows");
        check(24, 20);
        check(50, 46);
        check(3, 4);
    }

    #[test]
    fn a_page_is_cut_to_the_terminal() {
        let page = "one\ntwo and more\n写真写真\nfour\n";
        assert_eq!(
            screen_text("head", page, 7, 5),
            "\x1b[Hhead\x1b[K\r\none\x1b[K\r\ntwo and\x1b[0m\x1b[K\r\n写真写\x1b[0m\x1b[K\r\nfour\x1b[K\x1b[J"
        );
        assert_eq!(
            screen_text("head", page, 20, 3),
            "\x1b[Hhead\x1b[K\r\none\x1b[K\r\n… 3 more lines\x1b[K\x1b[J"
        );
        assert_eq!(screen_text("head", page, 2, 1), "\x1b[H… \x1b[0m\x1b[K\x1b[J");
        assert_eq!(cut_line("\x1b[1mbold\x1b[0m rest", 6), "\x1b[1mbold\x1b[0m r\x1b[0m");
    }
}
