//! What the system tells a process from outside: Ctrl-C, a request to end, changes of its terminal.

use std::io;

use tokio::signal::unix::{self, SignalKind};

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

/// Listens for some signals. From the start of that, they no longer end the process.
pub struct Signals(Vec<unix::Signal>);

impl Signals {
    /// What ends a server: Ctrl-C, or the request to end.
    pub const STOP: &[Signal] = &[Signal::Terminate, Signal::Interrupt];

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
