//! The terminal: its size, its keys, and its modes.

#[cfg_attr(unix, path = "screen_unix.rs")]
#[cfg_attr(windows, path = "screen_windows.rs")]
pub mod screen;
#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

pub use system::*;

/// The byte that a terminal sends for Ctrl-C, where it makes no signal of it.
pub const CTRL_C: u8 = 3;
