//! The terminal of Unix: its size, its keys and its modes.

use std::fs::File;
use std::io;
/// A stream that may lead to a terminal, such as standard output.
pub use std::os::fd::AsFd as Stream;

use rustix::termios::{self, InputModes, LocalModes, OptionalActions, SpecialCodeIndex, Termios};

/// Whether Ctrl-Z can suspend a process.
pub const CAN_SUSPEND: bool = true;

/// This process's terminal.
pub type Terminal = File;

/// Columns and rows of the terminal behind a stream; 0 for what it does not tell. `None` if the stream is no terminal.
pub fn size(stream: impl Stream) -> Option<(usize, usize)> {
    let size = rustix::termios::tcgetwinsize(stream).ok()?;
    Some((size.ws_col.into(), size.ws_row.into()))
}

/// Opens this process's terminal, also if its standard streams lead elsewhere.
pub fn open() -> io::Result<Terminal> {
    File::options().read(true).write(true).open("/dev/tty")
}

/// Reads from standard input without the buffer of `std`, which would keep keys from the next reader.
pub fn read_unbuffered(bytes: &mut [u8]) -> io::Result<usize> {
    Ok(rustix::io::read(io::stdin(), bytes)?)
}

/// Whether something was typed at standard input that nobody has read yet.
pub fn has_unread_keys() -> bool {
    rustix::io::ioctl_fionread(io::stdin()).is_ok_and(|bytes| bytes > 0)
}

/// Suspends this process and its group, as the terminal does for Ctrl-Z.
pub fn suspend() -> io::Result<()> {
    // A half-started child would be stopped too. The thread that starts it waits for it and cannot be stopped meanwhile, so the
    // shell would never get the terminal back.
    crate::process::between_starts(|| {
        Ok(rustix::process::kill_current_process_group(rustix::process::Signal::TSTP)?)
    })
}

/// The terminal's modes at some time, to restore them later. Without a terminal this does nothing.
pub struct SavedModes(Option<Termios>);

impl SavedModes {
    /// Those of the terminal on standard input.
    pub fn save() -> Self {
        SavedModes(termios::tcgetattr(io::stdin()).ok())
    }

    /// Sets the saved modes again.
    pub fn restore(&self) {
        if let Some(modes) = &self.0 {
            let _ = termios::tcsetattr(io::stdin(), OptionalActions::Now, modes);
        }
    }
}

/// Raw mode: the terminal gives single keys instead of lines, until this is dropped.
pub struct RawMode(SavedModes);

impl RawMode {
    /// Starts raw mode, with the same settings as readline.
    pub fn begin() -> Self {
        let saved = SavedModes::save();
        if let Some(mut modes) = saved.0.clone() {
            // The terminal passes all bytes on as they are, including those of Enter, Ctrl-S and Ctrl-Q.
            modes.input_modes -= InputModes::BRKINT
                | InputModes::ICRNL
                | InputModes::INPCK
                | InputModes::ISTRIP
                | InputModes::IXON;
            // It does not show keys, does not wait for Enter, and makes no signals of Ctrl-C and Ctrl-Z.
            modes.local_modes -=
                LocalModes::ECHO | LocalModes::ICANON | LocalModes::IEXTEN | LocalModes::ISIG;
            let _ = termios::tcsetattr(io::stdin(), OptionalActions::Now, &modes);
        }
        RawMode(saved)
    }
}

impl Drop for RawMode {
    fn drop(&mut self) {
        self.0.restore();
    }
}

/// Until this is dropped, keys are not shown, and arrive at once instead of with the next Enter. A read waits for a tenth of a
/// second at most.
pub struct SingleKeys(SavedModes);

impl SingleKeys {
    /// `None` if standard input is no terminal.
    pub fn begin() -> Option<Self> {
        let saved = SavedModes::save();
        let mut modes = saved.0.clone()?;
        modes.local_modes -= LocalModes::ECHO | LocalModes::ICANON;
        modes.special_codes[SpecialCodeIndex::VMIN] = 0;
        modes.special_codes[SpecialCodeIndex::VTIME] = 1;
        termios::tcsetattr(io::stdin(), OptionalActions::Now, &modes).ok()?;
        Some(SingleKeys(saved))
    }
}

impl Drop for SingleKeys {
    fn drop(&mut self) {
        self.0.restore();
    }
}

/// Until this is dropped, Ctrl-C is a key at a terminal and no signal: a signal would end the program and leave the terminal
/// without echo. What was typed before is thrown away.
pub struct Question<'a> {
    tty: &'a File,
    saved: Termios,
}

impl<'a> Question<'a> {
    /// With `echo` the terminal shows what is typed and gives whole lines; without, it shows nothing and gives single keys.
    pub fn begin(tty: &'a File, echo: bool) -> io::Result<Self> {
        let saved = termios::tcgetattr(tty)?;
        let mut modes = saved.clone();
        // ISIG makes signals of keys, ECHO shows them, and ICANON collects them into lines.
        modes.local_modes -= LocalModes::ISIG;
        modes.local_modes.set(LocalModes::ECHO | LocalModes::ICANON, echo);
        if echo {
            // The terminal gives the line to this program only at its end, so let Ctrl-C end it as Enter does.
            modes.special_codes[SpecialCodeIndex::VEOL] = super::CTRL_C;
        }
        termios::tcsetattr(tty, OptionalActions::Flush, &modes)?;
        Ok(Question { tty, saved })
    }
}

impl Drop for Question<'_> {
    fn drop(&mut self) {
        let _ = termios::tcsetattr(self.tty, OptionalActions::Flush, &self.saved);
    }
}
