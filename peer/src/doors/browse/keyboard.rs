//! Reads keys on a thread of its own. It reads one key at a time, and only when it is asked to, so that what is typed after the last
//! key of the browser stays for the prompt or the shell.

use std::io::ErrorKind;
use std::sync::mpsc::{Receiver, Sender, TryRecvError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use platform::tty;
use terminal_images::input::{Input, Parser};
use tokio::sync::mpsc::{UnboundedReceiver, unbounded_channel};

use super::full_screen;

/// A read without a key takes a tenth of a second. If it returns sooner than this, the terminal is closed.
const CLOSED_READ_MAX: Duration = Duration::from_millis(20);

/// It has to be dropped before the terminal gets its modes back, in which a read would wait for a whole line.
pub(crate) struct Keyboard {
    /// Each message has the thread read one key. The thread ends when this is dropped.
    requests: Option<Sender<()>>,
    inputs: UnboundedReceiver<Input>,
    is_reading: bool,
    thread: Option<JoinHandle<()>>,
}

impl Keyboard {
    pub(crate) fn start() -> Self {
        let (requests, request_queue) = std::sync::mpsc::channel();
        let (input_sender, inputs) = unbounded_channel();
        let thread = std::thread::spawn(move || {
            let mut parser = Parser::default();
            while request_queue.recv().is_ok()
                && let Some(input) = read_input(&mut parser, &request_queue)
                && input_sender.send(input).is_ok()
            {}
        });
        Keyboard { requests: Some(requests), inputs, is_reading: false, thread: Some(thread) }
    }

    /// `None` once the terminal is closed. No key is lost if the future is dropped.
    pub(crate) async fn next(&mut self) -> Option<Input> {
        if !self.is_reading {
            self.requests.as_ref()?.send(()).ok()?;
            self.is_reading = true;
        }
        let input = self.inputs.recv().await;
        self.is_reading = false;
        input
    }
}

impl Drop for Keyboard {
    fn drop(&mut self) {
        self.requests = None;
        let _ = self.thread.take().map(JoinHandle::join);
    }
}

/// `None` if the terminal is closed, or the [`Keyboard`] was dropped.
fn read_input(parser: &mut Parser, request_queue: &Receiver<()>) -> Option<Input> {
    // After a panic the terminal has its usual modes again, in which a read would wait for a whole line.
    while full_screen::is_entered() && request_queue.try_recv() != Err(TryRecvError::Disconnected) {
        let mut byte = [0];
        let read_start = Instant::now();
        let input = match tty::read_unbuffered(&mut byte) {
            Ok(0) if read_start.elapsed() > CLOSED_READ_MAX => parser.pause(),
            Ok(1..) => parser.push(byte[0]),
            Err(error) if error.kind() == ErrorKind::Interrupted => None,
            _ => return None,
        };
        if input.is_some() {
            return input;
        }
    }
    None
}
