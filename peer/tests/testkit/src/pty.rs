//! Opens a pseudo-terminal and starts a program on it, with calls that Linux and macOS both have.

use std::fs::File;
use std::os::fd::BorrowedFd;
use std::os::unix::process::CommandExt as _;
use std::process::{Child, Command};

use rustix::fs::{Mode, OFlags};
use rustix::process::{ioctl_tiocsctty, setsid};
use rustix::pty::{grantpt, ptsname, unlockpt};

/// Returns the two sides of a new pseudo-terminal: first the test's, then the program's.
pub(crate) fn open() -> (File, File) {
    let flags = OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC;

    // `openpt` opens this device too, but rustix offers no `CLOEXEC` for it on macOS. Without that flag, the processes of other
    // tests would inherit the terminal and keep it open.
    let test_side = rustix::fs::open("/dev/ptmx", flags, Mode::empty()).unwrap();
    grantpt(&test_side).unwrap();
    unlockpt(&test_side).unwrap();

    let name = ptsname(&test_side, Vec::new()).unwrap();
    let program_side = rustix::fs::open(name, flags, Mode::empty()).unwrap();

    (test_side.into(), program_side.into())
}

/// Starts a program in a new session, with `terminal` as its standard streams and its controlling terminal. Only a controlling
/// terminal turns Ctrl-C into a signal.
#[allow(unsafe_code, reason = "std has no safe way to start a session, and macOS has no program `setsid`")]
pub(crate) fn spawn_in_session(mut command: Command, terminal: File) -> Child {
    command.stdin(terminal.try_clone().unwrap());
    command.stdout(terminal.try_clone().unwrap());
    command.stderr(terminal);

    // SAFETY: between fork and exec the closure only makes two system calls; it allocates nothing and takes no lock. By then
    // descriptor 0 is open, and is the terminal.
    unsafe {
        command.pre_exec(|| {
            setsid()?;
            ioctl_tiocsctty(BorrowedFd::borrow_raw(0))?;
            Ok(())
        });
    }

    command.spawn().unwrap()
}
