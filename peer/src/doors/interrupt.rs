//! Waits for the signals that end work: Ctrl-C and SIGTERM.

use futures_util::FutureExt;
use platform::signals::{Signal, Signals};

use cli::api::{Code, Failure, Result};

/// Ctrl-C, for the prompt, scripts and single commands. It listens all the time, so that no key press is lost between two commands.
pub(crate) struct Interrupt(Signals);

impl Interrupt {
    pub(crate) fn listen() -> Result<Self> {
        listen(&[Signal::Interrupt]).map(Interrupt)
    }

    /// Waits for Ctrl-C. Returns at once if it was pressed already.
    pub(crate) async fn pressed(&mut self) {
        self.0.received().await;
    }

    /// Forgets a Ctrl-C that was pressed while no command ran.
    pub(crate) fn forget(&mut self) {
        self.0.received().now_or_never();
    }
}

/// SIGTERM, Ctrl-C or a closed terminal, for commands such as `up` and `gallery`, which run until they are told to end.
pub(crate) fn stop_signal() -> Result<Signals> {
    let mut signals = Signals::STOP.to_vec();
    if !platform::signals::outlasts_terminal() {
        signals.push(Signal::TerminalClosed);
    }
    listen(&signals)
}

pub(crate) fn listen(signals: &[Signal]) -> Result<Signals> {
    Signals::listen(signals)
        .map_err(|e| Failure::new(Code::Internal, format!("cannot listen for signals: {e}"), ""))
}
