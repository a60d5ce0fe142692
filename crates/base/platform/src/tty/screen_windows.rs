//! What a program needs on Windows to draw pictures in a terminal, or to fill all of it.

#![allow(unsafe_code)]

use std::io;
use std::os::windows::io::AsRawHandle as _;

use windows_sys::Win32::System::Console::{ENABLE_VIRTUAL_TERMINAL_INPUT, GetConsoleMode, SetConsoleMode};

use super::SavedModes;

/// The console does not know the size of a character in pixels; the terminal has to be asked.
pub fn cell_pixels() -> Option<(usize, usize)> {
    None
}

/// Windows has no jobs in the background.
pub fn is_in_foreground() -> bool {
    true
}

/// Until this is dropped, arrows and the terminal's answers arrive as escape sequences.
pub struct EscapeSequences(SavedModes);

impl EscapeSequences {
    /// Does nothing if standard input is no console.
    pub fn begin() -> Self {
        let saved = SavedModes::save();
        let input = io::stdin().as_raw_handle();
        let mut mode = 0;
        // SAFETY: the handle is open.
        unsafe {
            if GetConsoleMode(input, &mut mode) != 0 {
                SetConsoleMode(input, mode | ENABLE_VIRTUAL_TERMINAL_INPUT);
            }
        }
        EscapeSequences(saved)
    }
}

impl Drop for EscapeSequences {
    fn drop(&mut self) {
        self.0.restore();
    }
}

/// On Unix this restores the terminal after a fatal signal. Windows has no such signals.
pub struct CrashGuard(());

impl CrashGuard {
    /// Always `None`.
    pub fn install(_text: &'static str) -> Option<Self> {
        None
    }
}
