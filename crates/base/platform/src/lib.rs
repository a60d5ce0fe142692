//! Everything that the album program needs from the operating system beyond the portable part of `std` and `tokio`.
//!
//! Functions are named for what the caller wants, so that another system can do it in its own way. They are tested on Linux
//! and in Wine. `peer/tests/tidy` keeps such calls out of the other crates.

#![cfg_attr(test, allow(clippy::unwrap_used))]

pub mod deleting;
pub mod desktop;
pub mod dirs;
pub mod disk;
pub mod local;
pub mod lock;
pub mod machine;
pub mod names;
pub mod private;
pub mod process;
pub mod sandbox;
pub mod scratch;
pub mod service;
pub mod signals;
pub mod surroundings;
pub mod tasks;
pub mod tcp;
pub mod tty;
pub mod wakeups;
#[cfg(windows)]
mod windows;
