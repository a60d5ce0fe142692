//! Saves, changes and restores the modes of the terminal on standard input, for the prompt.

use std::io;

use rustix::termios::{self, InputModes, LocalModes, OptionalActions, Termios};

/// The terminal's modes at some time, to restore them later. Without a terminal this does nothing.
pub struct SavedModes(Option<Termios>);

impl SavedModes {
    pub fn save() -> Self {
        SavedModes(termios::tcgetattr(io::stdin()).ok())
    }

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
