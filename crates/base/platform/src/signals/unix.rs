//! The signals of Unix.

use std::io;
use std::sync::Arc;

use tokio::signal::unix::{self, SignalKind};

use super::Signal;
use crate::surroundings::{self, Surroundings};

/// Listens for some signals. From the start of that, they no longer end the process.
pub struct Signals {
    of_system: Vec<unix::Signal>,
    /// Surroundings whose request to end counts as a signal.
    given: Option<Arc<Surroundings>>,
}

impl Signals {
    /// Needs a tokio runtime.
    pub fn listen(signals: &[Signal]) -> io::Result<Self> {
        if let Some(given) = surroundings::given() {
            let hears_request = signals.iter().any(|signal| matches!(signal, Signal::Terminate));
            return Ok(Signals { of_system: Vec::new(), given: hears_request.then_some(given) });
        }

        let listen = |signal: &Signal| {
            unix::signal(match signal {
                Signal::Interrupt => SignalKind::interrupt(),
                Signal::Terminate => SignalKind::terminate(),
                Signal::TerminalClosed => SignalKind::hangup(),
                Signal::TerminalResized => SignalKind::window_change(),
            })
        };
        let of_system = signals.iter().map(listen).collect::<io::Result<_>>()?;
        Ok(Signals { of_system, given: None })
    }

    /// Waits for any of them. Returns at once if one came since the last call. No signal is lost if the future is dropped.
    pub async fn received(&mut self) {
        use std::task::Poll;

        if let Some(given) = &self.given {
            return given.request_to_end.notified().await;
        }
        std::future::poll_fn(|context| {
            let has_come = self.of_system.iter_mut().any(|signal| signal.poll_recv(context).is_ready());
            if has_come { Poll::Ready(()) } else { Poll::Pending }
        })
        .await;
    }
}

/// Whether the process was started to outlast its terminal, as by `nohup`. Listening for SIGHUP would undo that.
#[allow(unsafe_code)]
pub fn outlasts_terminal() -> bool {
    // SAFETY: all zeros are a valid `sigaction`. Without a new action, the call only writes the present one into it.
    unsafe {
        let mut action: libc::sigaction = std::mem::zeroed();
        let failed = libc::sigaction(libc::SIGHUP, std::ptr::null(), &raw mut action);
        failed == 0 && action.sa_sigaction == libc::SIG_IGN
    }
}
