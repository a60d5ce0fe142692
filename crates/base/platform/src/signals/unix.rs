//! The signals of Unix.

use std::io;

use tokio::signal::unix::{self, SignalKind};

use super::Signal;

/// Listens for some signals. From the start of that, they no longer end the process.
pub struct Signals(Vec<unix::Signal>);

impl Signals {
    /// Needs a tokio runtime.
    pub fn listen(signals: &[Signal]) -> io::Result<Self> {
        let listen = |signal: &Signal| {
            unix::signal(match signal {
                Signal::Interrupt => SignalKind::interrupt(),
                Signal::Terminate => SignalKind::terminate(),
                Signal::TerminalClosed => SignalKind::hangup(),
                Signal::TerminalResized => SignalKind::window_change(),
            })
        };
        signals.iter().map(listen).collect::<io::Result<_>>().map(Signals)
    }

    /// Waits for any of them. Returns at once if one came since the last call. No signal is lost if the future is dropped.
    pub async fn received(&mut self) {
        use std::task::Poll;
        std::future::poll_fn(|context| {
            let has_come = self.0.iter_mut().any(|signal| signal.poll_recv(context).is_ready());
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
