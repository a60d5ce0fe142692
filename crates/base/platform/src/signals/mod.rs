//! What the system tells a process from outside: Ctrl-C, a request to end, changes of its terminal.

#[cfg_attr(unix, path = "unix.rs")]
#[cfg_attr(windows, path = "windows.rs")]
mod system;

#[cfg(windows)]
pub(crate) use system::ask_to_end;
pub use system::{Signals, outlasts_terminal};

/// Something that a process can wait for.
#[derive(Debug, Clone, Copy)]
pub enum Signal {
    /// Ctrl-C was pressed (SIGINT).
    Interrupt,
    /// The process is asked to end (SIGTERM).
    Terminate,
    /// Its terminal was closed (SIGHUP).
    TerminalClosed,
    /// Its terminal has another size (SIGWINCH).
    TerminalResized,
}

impl Signals {
    /// What ends a server: Ctrl-C, or the request to end.
    pub const STOP: &[Signal] = &[Signal::Terminate, Signal::Interrupt];
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_request_to_end_is_kept_until_somebody_waits() {
        let mut signals = Signals::listen(Signals::STOP).unwrap();
        tokio::select! {
            biased;
            () = signals.received() => panic!("nobody has asked yet"),
            () = std::future::ready(()) => {}
        }
        crate::process::ask_to_end(std::process::id()).unwrap();
        tokio::time::timeout(std::time::Duration::from_secs(60), signals.received()).await.unwrap();
    }
}
