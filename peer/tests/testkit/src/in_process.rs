//! Runs the program on a thread of the test's process. It reads its command line, starts its node and prints as it always does, but
//! in [`Surroundings`] of its own.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::fs::File;
use std::io::{Read as _, Seek as _};
use std::os::fd::AsRawFd as _;
use std::path::PathBuf;
use std::sync::{Arc, Once};
use std::thread::JoinHandle;
use std::time::Duration;

use node::Periods;
use platform::surroundings::{self, Surroundings};

use crate::Run;

/// What the main thread of a process has.
const STACK_BYTES: usize = 8 << 20;

/// How the program is started.
pub(crate) struct Start {
    pub(crate) arguments: Vec<OsString>,
    pub(crate) variables: BTreeMap<String, OsString>,
    pub(crate) folder: PathBuf,
    pub(crate) periods: Periods,
    pub(crate) clock_ahead: Duration,
}

/// The program while it runs.
pub(crate) struct ProgramThread {
    thread: JoinHandle<u8>,
    surroundings: Arc<Surroundings>,
}

impl ProgramThread {
    pub(crate) fn start(start: Start) -> Self {
        static PREPARED: Once = Once::new();
        PREPARED.call_once(prepare_process);

        let surroundings = Arc::new(Surroundings {
            variables: start.variables,
            folder: start.folder,
            out: Arc::new(tempfile::tempfile().unwrap()),
            err: Arc::new(tempfile::tempfile().unwrap()),
            clock_ahead: start.clock_ahead,
            request_to_end: Default::default(),
        });
        let words = [vec!["calotype".into()], start.arguments].concat();

        let given = surroundings.clone();
        let run = move || {
            surroundings::give(Some(given));
            peer::doors::run(words, start.periods)
        };
        let thread = std::thread::Builder::new().stack_size(STACK_BYTES).spawn(run).unwrap();
        ProgramThread { thread, surroundings }
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.thread.is_finished()
    }

    /// Does what SIGTERM does to a process.
    pub(crate) fn ask_to_end(&self) {
        self.surroundings.request_to_end.notify_one();
    }

    /// Waits for the end. After a panic the code is that of a process which has panicked.
    pub(crate) fn wait(self) -> Run {
        let code = self.thread.join().map_or(101, i32::from);
        Run { code, out: read_all(&self.surroundings.out), err: read_all(&self.surroundings.err) }
    }
}

/// Sets up the two things that all programs in this process share.
#[allow(unsafe_code, reason = "std cannot replace a standard stream")]
fn prepare_process() {
    // A command that finds the developer's terminal on its standard input would put questions there.
    let nothing = File::open("/dev/null").unwrap();
    // SAFETY: both descriptors are open, and stay so.
    assert_ne!(unsafe { libc::dup2(nothing.as_raw_fd(), libc::STDIN_FILENO) }, -1);

    // There is only one log. It goes to the output of the tests, and `CALOTYPE_LOG` says what is in it.
    let filter = std::env::var("CALOTYPE_LOG").unwrap_or_else(|_| "warn,zeromq=error".to_owned());
    let _ = tracing_subscriber::fmt().with_env_filter(filter).with_test_writer().try_init();
}

fn read_all(mut file: &File) -> String {
    let mut text = String::new();
    file.rewind().unwrap();
    file.read_to_string(&mut text).unwrap();
    text
}
