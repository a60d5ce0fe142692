//! The size of the terminal on stdout, and whether a command can fill it.

use std::sync::atomic::{AtomicBool, Ordering};

/// The size of an imitated terminal, on which nothing is cut.
const IMITATED_SIZE: (usize, usize) = (1000, 1000);

static IMITATES_TERMINAL: AtomicBool = AtomicBool::new(false);

/// From now on, lists look as they do on a terminal, wherever stdout leads. A story compares them with lists that were pasted.
pub fn imitate_terminal() {
    IMITATES_TERMINAL.store(true, Ordering::Relaxed);
}

/// Whether a person reads stdout, and not a program that needs every row.
pub fn is_for_person() -> bool {
    IMITATES_TERMINAL.load(Ordering::Relaxed) || platform::surroundings::stdout().is_terminal()
}

/// Columns and rows of the terminal on stdout; `None` if stdout is no terminal, or the terminal does not say.
pub fn terminal_size() -> Option<(usize, usize)> {
    if IMITATES_TERMINAL.load(Ordering::Relaxed) {
        return Some(IMITATED_SIZE);
    }
    platform::tty::size(platform::surroundings::stdout()).filter(|(columns, rows)| *columns > 0 && *rows > 0)
}

/// Whether the terminal cannot move its cursor.
pub fn is_dumb() -> bool {
    platform::surroundings::variable("TERM").is_none_or(|term| term.is_empty() || term == "dumb")
}

/// Whether stdout is a terminal that tells its size and can move its cursor.
pub fn can_fill_screen() -> bool {
    !is_dumb() && terminal_size().is_some()
}
