//! The size of the terminal on stdout, and whether a command can fill it.

use std::io;

/// Columns and rows of the terminal on stdout; `None` if stdout is no terminal, or the terminal does not say.
pub fn terminal_size() -> Option<(usize, usize)> {
    platform::tty::size(io::stdout()).filter(|(columns, rows)| *columns > 0 && *rows > 0)
}

/// Whether the terminal cannot move its cursor.
pub fn is_dumb() -> bool {
    std::env::var_os("TERM").is_none_or(|term| term.is_empty() || term == "dumb")
}

/// Whether stdout is a terminal that tells its size and can move its cursor.
pub fn can_fill_screen() -> bool {
    !is_dumb() && terminal_size().is_some()
}
