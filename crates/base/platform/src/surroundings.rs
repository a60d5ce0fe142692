//! What the program gets from its process: variables, a folder, two output streams, the clock, and the request to end.
//!
//! The program asks for these here, and gets those of the process. A test runs the programs of several people in its own process, so it
//! gives each its own [`Surroundings`]. They belong to a thread, and the threads of a runtime get those of the thread that starts it.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::{self, IsTerminal as _, Write};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use tokio::sync::Notify;

thread_local! {
    static GIVEN: RefCell<Option<Arc<Surroundings>>> = const { RefCell::new(None) };
}

/// Stands in for a process.
#[derive(Debug)]
pub struct Surroundings {
    /// All variables of the environment.
    pub variables: BTreeMap<String, OsString>,
    /// Where relative paths start.
    pub folder: PathBuf,
    /// Standard output.
    pub out: Arc<File>,
    /// Standard error.
    pub err: Arc<File>,
    /// How far the clock is ahead of the system's.
    pub clock_ahead: Duration,
    /// Notifying this does what SIGTERM does. No other signal reaches the program.
    pub request_to_end: Notify,
}

/// The surroundings that this thread was given, if any.
pub fn given() -> Option<Arc<Surroundings>> {
    GIVEN.with_borrow(Option::clone)
}

/// Gives this thread its surroundings. With `None` it has those of the process.
pub fn give(surroundings: Option<Arc<Surroundings>>) {
    GIVEN.set(surroundings);
}

/// A variable of the environment.
pub fn variable(name: &str) -> Option<OsString> {
    match given() {
        Some(surroundings) => surroundings.variables.get(name).cloned(),
        None => std::env::var_os(name),
    }
}

/// A variable of the environment that is set, and is text.
pub fn text_variable(name: &str) -> Option<String> {
    variable(name)?.into_string().ok()
}

/// The folder in which relative paths start.
pub fn current_folder() -> io::Result<PathBuf> {
    match given() {
        Some(surroundings) => Ok(surroundings.folder.clone()),
        None => std::env::current_dir(),
    }
}

/// The time by the wall clock.
pub fn now() -> SystemTime {
    let ahead = given().map(|surroundings| surroundings.clock_ahead);
    SystemTime::now() + ahead.unwrap_or_default()
}

/// Standard output.
pub fn stdout() -> Output {
    match given() {
        Some(surroundings) => Output::File(surroundings.out.clone()),
        None => Output::Stdout(io::stdout()),
    }
}

/// Standard error.
pub fn stderr() -> Output {
    match given() {
        Some(surroundings) => Output::File(surroundings.err.clone()),
        None => Output::Stderr(io::stderr()),
    }
}

/// One of the two output streams.
#[derive(Debug)]
pub enum Output {
    /// The standard output of the process.
    Stdout(io::Stdout),
    /// The standard error of the process.
    Stderr(io::Stderr),
    /// A file of given [`Surroundings`].
    File(Arc<File>),
}

impl Output {
    /// Returns the writer. No other thread writes to a stream of the process until it is dropped.
    pub fn lock(&self) -> Box<dyn Write> {
        match self {
            Output::Stdout(stream) => Box::new(stream.lock()),
            Output::Stderr(stream) => Box::new(stream.lock()),
            Output::File(file) => Box::new(file.clone()),
        }
    }

    /// Whether it leads to a terminal.
    pub fn is_terminal(&self) -> bool {
        match self {
            Output::Stdout(stream) => stream.is_terminal(),
            Output::Stderr(stream) => stream.is_terminal(),
            Output::File(_) => false,
        }
    }
}

#[cfg(unix)]
impl std::os::fd::AsFd for Output {
    fn as_fd(&self) -> std::os::fd::BorrowedFd<'_> {
        match self {
            Output::Stdout(stream) => stream.as_fd(),
            Output::Stderr(stream) => stream.as_fd(),
            Output::File(file) => file.as_fd(),
        }
    }
}

#[cfg(windows)]
impl std::os::windows::io::AsHandle for Output {
    fn as_handle(&self) -> std::os::windows::io::BorrowedHandle<'_> {
        match self {
            Output::Stdout(stream) => stream.as_handle(),
            Output::Stderr(stream) => stream.as_handle(),
            Output::File(file) => file.as_handle(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn given_surroundings_replace_those_of_the_process_on_one_thread() {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str| Arc::new(File::create(folder.path().join(name)).unwrap());
        let day = Duration::from_hours(24);
        give(Some(Arc::new(Surroundings {
            variables: BTreeMap::from([("COLOUR".to_owned(), "red".into())]),
            folder: folder.path().to_owned(),
            out: file("out"),
            err: file("err"),
            clock_ahead: 2 * day,
            request_to_end: Notify::new(),
        })));

        assert_eq!(text_variable("COLOUR").as_deref(), Some("red"));
        assert_eq!(variable("PATH"), None);
        assert_eq!(current_folder().unwrap(), folder.path());
        assert!(now() > SystemTime::now() + day);
        stderr().lock().write_all(b"a message").unwrap();
        assert_eq!(std::fs::read(folder.path().join("err")).unwrap(), b"a message");

        let path_elsewhere = std::thread::spawn(|| variable("PATH")).join().unwrap();
        assert_eq!(path_elsewhere, std::env::var_os("PATH"));
    }
}
