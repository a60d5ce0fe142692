//! On these systems nothing is watched, and callers use tokio's timers.

use std::io::{self, ErrorKind};
use std::path::PathBuf;
use std::time::Duration;

pub(super) enum Events {}

impl Events {
    pub(super) async fn next(&self) -> io::Result<()> {
        match *self {}
    }
}

pub(super) fn timer(_period: Duration) -> io::Result<Events> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) fn folder_changes(_folders: &[PathBuf]) -> io::Result<Events> {
    Err(ErrorKind::Unsupported.into())
}

pub(super) fn network_changes() -> io::Result<Events> {
    Err(ErrorKind::Unsupported.into())
}
