//! Waits for the signals that end work: Ctrl-C and SIGTERM.

use tokio::signal::unix::{Signal, SignalKind, signal};

use commands::api::{Code, Failure, Result};

/// Ctrl-C, for the prompt, scripts and single commands. It listens all the time, so that no key press is lost between two commands.
pub struct Interrupt(Signal);

impl Interrupt {
    pub fn listen() -> Result<Self> {
        listen(SignalKind::interrupt()).map(Interrupt)
    }

    /// Waits for Ctrl-C. Returns at once if it was pressed already.
    pub async fn pressed(&mut self) {
        self.0.recv().await;
    }

    /// Forgets a Ctrl-C that was pressed while no command ran.
    pub async fn forget(&mut self) {
        tokio::select! {
            biased;
            _ = self.0.recv() => {}
            () = std::future::ready(()) => {}
        }
    }
}

/// SIGTERM or Ctrl-C, for commands such as `up` and `gallery`, which run until they are told to end.
pub struct StopSignal {
    terminate: Signal,
    interrupt: Signal,
}

impl StopSignal {
    pub fn listen() -> Result<Self> {
        Ok(StopSignal {
            terminate: listen(SignalKind::terminate())?,
            interrupt: listen(SignalKind::interrupt())?,
        })
    }

    pub async fn received(&mut self) {
        tokio::select! {
            _ = self.terminate.recv() => {}
            _ = self.interrupt.recv() => {}
        }
    }
}

fn listen(kind: SignalKind) -> Result<Signal> {
    signal(kind).map_err(|e| Failure::new(Code::Internal, format!("cannot listen for signals: {e}"), ""))
}
