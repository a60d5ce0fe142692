//! Children that end when this process ends, also when it is killed.
//!
//! Windows does that by a job object. On Unix such children share a process group with a *watcher*: a shell that reads a pipe from
//! this process, and kills its group when the pipe is closed. Linux's signal at a parent's death would not do: it is sent when the
//! starting thread ends, it misses a child's own children, and macOS does not have it.

use std::io;
use std::ops::{Deref, DerefMut};
use std::process::{Child, Command};
use std::sync::{Arc, Weak};

use parking_lot::{Mutex, RwLock};

/// Is read-locked while a child is being started.
static STARTING: RwLock<()> = RwLock::new(());

/// A child that does not outlive this process. On Unix, Ctrl-C and Ctrl-Z at the terminal do not reach it.
#[derive(Debug)]
pub struct Tied<C> {
    child: C,
    _watcher: Option<Arc<Watcher>>,
}

/// Starts a child that does not outlive this process.
pub fn start_tied(command: &mut Command) -> io::Result<Tied<Child>> {
    let _starting = STARTING.read();

    let watcher = Watcher::watch(command);
    let child = command.spawn()?;
    super::end_with_this_process(Some(child.id()));

    Ok(Tied { child, _watcher: watcher })
}

/// Like [`start_tied`], for tokio.
pub fn start_tied_async(command: &mut tokio::process::Command) -> io::Result<Tied<tokio::process::Child>> {
    let _starting = STARTING.read();

    let watcher = Watcher::watch(command.as_std_mut());
    let child = command.spawn()?;
    super::end_with_this_process(child.id());

    Ok(Tied { child, _watcher: watcher })
}

/// Does `work` at a moment in which no tied child is half started, and so still in the group of this process.
#[cfg(unix)]
pub(crate) fn between_starts<T>(work: impl FnOnce() -> T) -> T {
    let _no_starts = STARTING.write();
    work()
}

impl<C> Deref for Tied<C> {
    type Target = C;

    fn deref(&self) -> &C {
        &self.child
    }
}

impl<C> DerefMut for Tied<C> {
    fn deref_mut(&mut self) -> &mut C {
        &mut self.child
    }
}

/// All tied children share one, which runs only as long as there is such a child.
#[derive(Debug)]
struct Watcher(Child);

impl Watcher {
    /// Has the command start in the watcher's group. Returns `None` on a system without a shell, where a child still ends when it
    /// finds its pipes closed.
    fn watch(command: &mut Command) -> Option<Arc<Watcher>> {
        static RUNNING: Mutex<Weak<Watcher>> = Mutex::new(Weak::new());

        if cfg!(windows) {
            return None;
        }
        super::shield_from_terminal(command);

        let mut running = RUNNING.lock();
        let watcher = running.upgrade().or_else(|| Watcher::start().ok().map(Arc::new))?;
        *running = Arc::downgrade(&watcher);

        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(command, watcher.0.id().cast_signed());
        Some(watcher)
    }

    fn start() -> io::Result<Watcher> {
        use std::process::Stdio;

        // If a child is stopped when this process dies, the system sends the whole group a hangup, which the watcher must survive.
        let mut shell = Command::new("/bin/sh");
        shell.args(["-c", "trap '' HUP; read -r line; kill -s KILL 0"]);
        shell.env_clear().current_dir("/");
        shell.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());

        // This gives it the group of its own that it will kill.
        super::shield_from_terminal(&mut shell);
        shell.spawn().map(Watcher)
    }
}

impl Drop for Watcher {
    fn drop(&mut self) {
        // The group keeps its id until the watcher has been waited for. It may still hold what a child has started.
        #[cfg(unix)]
        let _ = rustix::process::kill_process_group(
            rustix::process::Pid::from_child(&self.0),
            rustix::process::Signal::KILL,
        );
        let _ = self.0.wait();
    }
}
