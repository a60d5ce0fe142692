//! `/watch 2s /status`: runs a command that changes nothing, again and again. On a terminal each answer replaces the one before, on
//! a separate screen, until q or Ctrl-C is pressed. Elsewhere the answers are printed one after the other.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use platform::signals::{Signal, Signals};
use platform::tty::{self, CTRL_C, SingleKeys};
use tokio::sync::mpsc;
use tokio::time::{MissedTickBehavior, interval};

use super::perform::CommandError;
use cli::api::{Failure, Request};
use cli::control::Control;
use cli::ui::{Screen, Ui};

/// The end of input, for a terminal.
const CTRL_D: u8 = 4;
/// A read without a key normally takes a tenth of a second. If it returns sooner than this, the terminal is closed.
const CLOSED_READ_MAX: Duration = Duration::from_millis(20);

/// Sends `request` to the running peer at intervals of `every`, which must not be zero, and shows each reply. `line` is the command
/// as it was typed, for the heading. On a terminal the key q ends it. At Ctrl-C the caller drops the future.
pub(crate) async fn run(
    every: Duration,
    line: &str,
    request: &Request,
    control: &Control,
    ui: &Ui,
) -> Result<(), CommandError> {
    let mut ticks = interval(every);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut next_reply = async || {
        ticks.tick().await;
        match control.ask_at_once(request.clone()).await {
            Ok(reply) if !ui.json => Ok(super::recipe_names::with_image_names_in_reply(reply, control).await),
            answer => answer,
        }
    };
    let Some(screen) = Screen::open(ui) else {
        loop {
            ui.print_reply(&next_reply().await?)?;
        }
    };
    let mut keys = Keys::listen();
    let mut window_changes = Signals::listen(&[Signal::TerminalResized]).map_err(|e| terminal_failure(&e))?;
    let mut reply = None;
    loop {
        tokio::select! {
            // A key is heard even while the node is slow to answer.
            new_reply = next_reply() => reply = Some(new_reply?),
            () = window_changes.received() => {}
            () = keys.wait_for_quit() => return Ok(()),
        }
        if let Some(reply) = &reply {
            screen.show(line, every, reply)?;
        }
    }
}

fn terminal_failure(error: &std::io::Error) -> Failure {
    Failure::new(cli::api::Code::Internal, format!("the terminal cannot be watched: {error}"), "")
}

/// Reads single keys from the terminal, on a thread of its own.
struct Keys {
    keys: mpsc::UnboundedReceiver<u8>,
    /// Tells the thread to end.
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
    /// Restores the terminal when the thread has ended. `None` if standard input is no terminal.
    _mode: Option<SingleKeys>,
}

impl Keys {
    fn listen() -> Self {
        let (key_sender, keys) = mpsc::unbounded_channel();
        let stop = Arc::new(AtomicBool::new(false));
        let mode = SingleKeys::begin();
        let thread = mode.is_some().then(|| {
            let stop = stop.clone();
            std::thread::spawn(move || read_keys(&key_sender, &stop))
        });
        Keys { keys, stop, thread, _mode: mode }
    }

    /// Waits for a key that ends the command, or until the terminal is closed. Without a terminal this waits for ever.
    async fn wait_for_quit(&mut self) {
        if self.thread.is_none() {
            return std::future::pending().await;
        }
        while !matches!(self.keys.recv().await, Some(b'q' | b'Q' | CTRL_C | CTRL_D) | None) {}
    }
}

/// Passes on each key, until `stop` is set or the terminal is closed.
fn read_keys(key_sender: &mpsc::UnboundedSender<u8>, stop: &AtomicBool) {
    let mut key = [0];
    while !stop.load(Ordering::Relaxed) {
        let read_start = Instant::now();
        match tty::read_unbuffered(&mut key) {
            // No key came in time. A closed terminal reads as 0 bytes too, but at once.
            Ok(0) if read_start.elapsed() > CLOSED_READ_MAX => {}
            Ok(1..) if key_sender.send(key[0]).is_ok() => {}
            Err(error) if error.kind() == std::io::ErrorKind::Interrupted => {}
            _ => return,
        }
    }
}

impl Drop for Keys {
    fn drop(&mut self) {
        // End the thread first, or it would take the next line from the prompt.
        self.stop.store(true, Ordering::Relaxed);
        let _ = self.thread.take().map(JoinHandle::join);
    }
}
