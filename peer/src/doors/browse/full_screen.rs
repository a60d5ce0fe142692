//! Takes over the terminal, and gives it back however the program ends: by dropping, by a panic on any thread, or by a fatal signal.

use std::io::{self, Write as _};
use std::sync::Once;

use parking_lot::Mutex;
use platform::tty::screen::{CrashGuard, EscapeSequences};
use platform::tty::{RawMode, SavedModes, SingleKeys};

/// Switches to the alternate screen, hides the cursor, and stops lines from wrapping. Asks the terminal to mark pasted text, and to
/// tell when it gets or loses the focus.
const ENTER: &str = "\x1b[?1049h\x1b[?25l\x1b[?7l\x1b[?2004h\x1b[?1004h";
/// Ends a picture or a frame that was cut off, and takes back all of [`ENTER`].
const LEAVE: &str = "\x1b\\\x1b[?2026l\x1b[0m\x1b[?1004l\x1b[?2004l\x1b[?7h\x1b[?25h\x1b[?1049l";

/// The modes that the terminal had before; `None` once it has them again.
static FORMER_MODES: Mutex<Option<SavedModes>> = Mutex::new(None);

/// Whether this process has the terminal.
pub(crate) fn is_entered() -> bool {
    FORMER_MODES.lock().is_some()
}

/// The whole terminal, until this is dropped.
pub(crate) struct FullScreen {
    // Fields are dropped from the first to the last, and each restores the modes that the one below it has set.
    _escape_sequences: EscapeSequences,
    _single_keys: Option<SingleKeys>,
    _raw_mode: RawMode,
    _crash_guard: Option<CrashGuard>,
}

impl FullScreen {
    pub(crate) fn enter() -> io::Result<Self> {
        leave_before_panics();
        let crash_guard = CrashGuard::install(LEAVE);
        *FORMER_MODES.lock() = Some(SavedModes::save());

        let screen = FullScreen {
            _raw_mode: RawMode::begin(),
            _single_keys: SingleKeys::begin(),
            _escape_sequences: EscapeSequences::begin(),
            _crash_guard: crash_guard,
        };
        screen.write(ENTER)?;
        Ok(screen)
    }

    /// Fails if a panic has given the terminal back.
    pub(crate) fn write(&self, text: &str) -> io::Result<()> {
        if !is_entered() {
            return Err(io::Error::other("another part of calotype has failed"));
        }
        write_now(text)
    }
}

impl Drop for FullScreen {
    fn drop(&mut self) {
        // The fields restore the modes.
        let is_still_entered = FORMER_MODES.lock().take().is_some();
        if is_still_entered {
            let _ = write_now(LEAVE);
        }
    }
}

fn write_now(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes())?;
    out.flush()
}

/// The message of a panic would be printed on the alternate screen, and vanish with it.
fn leave_before_panics() {
    static INSTALL: Once = Once::new();
    INSTALL.call_once(|| {
        let print_message = std::panic::take_hook();
        std::panic::set_hook(Box::new(move |panic| {
            let modes = FORMER_MODES.lock().take();
            if let Some(modes) = modes {
                let _ = write_now(LEAVE);
                modes.restore();
            }
            print_message(panic);
        }));
    });
}
