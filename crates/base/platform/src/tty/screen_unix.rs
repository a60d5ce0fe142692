//! What a program needs on Unix to draw pictures in a terminal, or to fill all of it.

#![allow(unsafe_code)]

use std::io;
use std::mem::MaybeUninit;
use std::ptr::null_mut;
use std::sync::atomic::{AtomicPtr, Ordering};

use libc::c_int;

/// The signals that end a process at once, without unwinding.
const FATAL_SIGNALS: [c_int; 6] =
    [libc::SIGABRT, libc::SIGBUS, libc::SIGFPE, libc::SIGILL, libc::SIGQUIT, libc::SIGSEGV];

/// What the signal handler restores; null while there is no [`CrashGuard`].
static RESCUE: AtomicPtr<Rescue> = AtomicPtr::new(null_mut());

struct Rescue {
    text: &'static str,
    modes: libc::termios,
}

/// Width and height of one character in pixels, for the terminal on standard output. `None` if it does not tell.
pub fn cell_pixels() -> Option<(usize, usize)> {
    let size = rustix::termios::tcgetwinsize(io::stdout()).ok()?;
    let width = size.ws_xpixel.checked_div(size.ws_col)?;
    let height = size.ws_ypixel.checked_div(size.ws_row)?;
    (width > 0 && height > 0).then_some((width.into(), height.into()))
}

/// Whether this process may read the terminal on standard input. A job in the background would be stopped for trying.
pub fn is_in_foreground() -> bool {
    rustix::termios::tcgetpgrp(io::stdin()).is_ok_and(|group| group == rustix::process::getpgrp())
}

/// Until this is dropped, arrows and the terminal's answers arrive as escape sequences. On Unix they always do.
pub struct EscapeSequences(());

impl EscapeSequences {
    /// Does nothing here.
    pub fn begin() -> Self {
        EscapeSequences(())
    }
}

/// Until this is dropped, a signal that kills the process first restores the terminal.
pub struct CrashGuard {
    former_actions: Vec<(c_int, libc::sigaction)>,
}

impl CrashGuard {
    /// After a crash, `text` is written to standard output, and the terminal gets the modes that it has now. `None` if standard
    /// input is no terminal.
    pub fn install(text: &'static str) -> Option<Self> {
        let mut modes = MaybeUninit::<libc::termios>::zeroed();
        // SAFETY: there is room for the modes. They are plain numbers, so those that the call leaves at zero are valid too.
        let modes = unsafe {
            if libc::tcgetattr(libc::STDIN_FILENO, modes.as_mut_ptr()) != 0 {
                return None;
            }
            modes.assume_init()
        };

        // These few bytes are never freed, because a handler on another thread may be reading them.
        RESCUE.store(Box::leak(Box::new(Rescue { text, modes })), Ordering::SeqCst);

        let mut former_actions = Vec::new();
        for signal in FATAL_SIGNALS {
            // SAFETY: an action of zeros is valid, and the handler makes only calls that POSIX allows in one.
            unsafe {
                let mut action: libc::sigaction = std::mem::zeroed();
                action.sa_sigaction = restore_and_die as extern "C" fn(c_int) as libc::sighandler_t;
                // After a stack overflow the handler can only run on the spare stack that Rust gives each thread.
                action.sa_flags = libc::SA_RESETHAND | libc::SA_ONSTACK;

                let mut former_action: libc::sigaction = std::mem::zeroed();
                if libc::sigaction(signal, &action, &mut former_action) == 0 {
                    former_actions.push((signal, former_action));
                }
            }
        }
        Some(CrashGuard { former_actions })
    }
}

impl Drop for CrashGuard {
    fn drop(&mut self) {
        for (signal, action) in &self.former_actions {
            // SAFETY: the system itself has reported this action.
            unsafe { libc::sigaction(*signal, action, null_mut()) };
        }
        RESCUE.store(null_mut(), Ordering::SeqCst);
    }
}

extern "C" fn restore_and_die(signal: c_int) {
    // SAFETY: the pointer is null or leads to a value that is never freed. `write`, `tcsetattr` and `raise` are async-signal-safe.
    unsafe {
        if let Some(rescue) = RESCUE.load(Ordering::SeqCst).as_ref() {
            libc::write(libc::STDOUT_FILENO, rescue.text.as_ptr().cast(), rescue.text.len());
            libc::tcsetattr(libc::STDIN_FILENO, libc::TCSANOW, &rescue.modes);
        }
        // The signal has its default action again, so it now ends the process as it would have without this handler.
        libc::raise(signal);
    }
}
