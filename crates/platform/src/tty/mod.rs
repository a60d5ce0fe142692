//! The terminal: its size, its keys, and its modes.

mod modes;

use std::fs::File;
use std::io;

pub use modes::{Question, RawMode, SavedModes, SingleKeys};
/// A stream that may lead to a terminal, such as standard output.
pub use std::os::fd::AsFd as Stream;

/// The byte that a terminal sends for Ctrl-C, where it makes no signal of it.
pub const CTRL_C: u8 = 3;

/// Columns and rows of the terminal behind a stream; 0 for what it does not tell. `None` if the stream is no terminal.
pub fn size(stream: impl Stream) -> Option<(usize, usize)> {
    let size = rustix::termios::tcgetwinsize(stream).ok()?;
    Some((size.ws_col.into(), size.ws_row.into()))
}

/// Opens this process's terminal, also if its standard streams lead elsewhere.
pub fn open() -> io::Result<File> {
    File::options().read(true).write(true).open("/dev/tty")
}

/// Reads from standard input without the buffer of `std`, which would keep keys from the next reader.
pub fn read_unbuffered(bytes: &mut [u8]) -> io::Result<usize> {
    Ok(rustix::io::read(io::stdin(), bytes)?)
}

/// Suspends this process and its group, as the terminal does for Ctrl-Z.
pub fn suspend() -> io::Result<()> {
    Ok(rustix::process::kill_current_process_group(rustix::process::Signal::TSTP)?)
}
