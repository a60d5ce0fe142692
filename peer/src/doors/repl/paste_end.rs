//! Finds the end of a paste in a terminal that does not mark pastes ("bracketed paste").
//!
//! There a paste looks like lines that are typed very fast, and readline returns the first and keeps the rest in a buffer that
//! nobody else can see. So after each line the reader starts readline once more, without a prompt, and a thread of this file has it
//! draw its line again and again. Readline does that only when no keys wait. If none has come for a moment either, the helper leaves
//! readline (see `live_prompt.rs`), and all that was read counts as one paste.

use std::sync::{Arc, mpsc};
use std::time::Duration;

use super::live_prompt::{LivePrompt, REDRAW};
use super::reader::Printer;

/// The pause that ends the input after a single line. Each typed line waits so long.
const PAUSE_AFTER_LINE: Duration = Duration::from_millis(20);
/// The pause that ends it once it is known to be a paste, which may come through a network in pieces.
const PAUSE_AFTER_PASTE: Duration = Duration::from_millis(200);
/// Time between two drawings.
const REDRAW_INTERVAL: Duration = Duration::from_millis(12);

pub(crate) struct PasteEnd {
    live_prompt: Arc<LivePrompt>,
    /// Wakes the thread.
    wake: mpsc::Sender<()>,
}

impl PasteEnd {
    pub(crate) fn start(live_prompt: Arc<LivePrompt>, mut printer: Printer) -> Self {
        let (wake, wakes) = mpsc::channel();
        let live_prompt_of_thread = live_prompt.clone();
        std::thread::spawn(move || {
            while wakes.recv().is_ok() {
                // Each line of a paste has sent one.
                wakes.try_iter().for_each(drop);
                std::thread::sleep(REDRAW_INTERVAL);
                while live_prompt_of_thread.awaits_pause() {
                    let _ = printer.print(REDRAW.to_owned());
                    std::thread::sleep(REDRAW_INTERVAL);
                }
            }
        });
        PasteEnd { live_prompt, wake }
    }

    /// Calls `read_line`, and has readline left if the keys pause. `lines_read` is the number of lines that have come so far.
    pub(crate) fn until_pause<T>(&self, lines_read: usize, read_line: impl FnOnce() -> T) -> T {
        let pause = if lines_read > 1 { PAUSE_AFTER_PASTE } else { PAUSE_AFTER_LINE };
        self.live_prompt.await_pause(Some(pause));
        let _ = self.wake.send(());

        let result = read_line();
        self.live_prompt.await_pause(None);
        result
    }
}
