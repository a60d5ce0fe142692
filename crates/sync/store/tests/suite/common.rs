//! What the tests share: homes that are deleted at the end, and processes that run one test of this binary as a
//! child.
#![allow(dead_code, clippy::unwrap_used, reason = "each test binary uses a part of it")]

use std::cell::Cell;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use platform::deleting::{Permit, Reason};
use store::{Hash, Home};

/// Tests delete only the blobs that they have made.
pub(crate) const PERMIT: Permit = Permit::because(Reason::Chosen);
/// How long to wait for the lock of a process that was just killed.
pub(crate) const LOCK_WAIT: Duration = Duration::from_secs(10);
/// Environment variable with the home that a child process works on. A test that is meant as a child returns at once
/// if it is not set.
const CHILD_HOME: &str = "STORE_TEST_CHILD_HOME";

/// Makes a temporary folder and a home in it.
pub(crate) fn new_home() -> (tempfile::TempDir, Home) {
    let dir = tempfile::tempdir().unwrap();
    let home = reopen(&dir.path().join("home"));
    (dir, home)
}

pub(crate) fn reopen(path: &Path) -> Home {
    Home::open(path, LOCK_WAIT).unwrap()
}

/// The rights to a file or folder. Windows has no such number.
#[cfg(unix)]
pub(crate) fn mode(path: &Path) -> u32 {
    std::os::unix::fs::PermissionsExt::mode(&path.metadata().unwrap().permissions()) & 0o777
}

#[cfg(unix)]
pub(crate) fn set_mode(path: &Path, mode: u32) {
    std::fs::set_permissions(path, std::os::unix::fs::PermissionsExt::from_mode(mode)).unwrap();
}

/// The hash of a number, used as an id in tests.
pub(crate) fn test_hash(n: u64) -> Hash {
    *blake3::hash(&n.to_le_bytes()).as_bytes()
}

/// Bytes that look random but are the same each time.
pub(crate) fn noise(seed: u64, len: usize) -> Vec<u8> {
    let mut bytes = vec![0; len];
    blake3::Hasher::new().update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
    bytes
}

/// The home to work on, if this process was started as a child.
pub(crate) fn child_home() -> Option<PathBuf> {
    std::env::var_os(CHILD_HOME).map(PathBuf::from)
}

/// A child process has the open files of all tests until it becomes its program, and deleted files take up space as long as anybody
/// has them open. So a test of a full disk holds this all the time, and other tests while they start a child.
pub(crate) fn run_alone() -> Option<Alone> {
    static ONE_AT_A_TIME: Mutex<()> = Mutex::new(());
    let has_it = IS_ALONE.replace(true);
    (!has_it).then(|| Alone { _lock: ONE_AT_A_TIME.lock() })
}

thread_local!(static IS_ALONE: Cell<bool> = const { Cell::new(false) });

pub(crate) struct Alone {
    _lock: MutexGuard<'static, ()>,
}

impl Drop for Alone {
    fn drop(&mut self) {
        IS_ALONE.set(false);
    }
}

/// A process running one test of this binary as a child.
pub(crate) struct ChildTest {
    pub child: Child,
    lines: BufReader<ChildStdout>,
}

impl ChildTest {
    /// Starts test `name` as a child process for a home. A `shell` that is not empty is run by a shell, which then becomes the child.
    pub(crate) fn start(name: &str, home: &Path, shell: &str) -> ChildTest {
        let _alone = run_alone();
        let program = std::env::current_exe().unwrap();
        let mut command = Command::new(if shell.is_empty() { program.as_path() } else { Path::new("sh") });
        if !shell.is_empty() {
            command.args(["-c", &format!("{shell} exec \"$0\" \"$@\"")]).arg(program);
        }
        let mut child = command
            .args(["--exact", name, "--nocapture", "--test-threads=1"])
            .env(CHILD_HOME, home)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn()
            .unwrap();
        let lines = BufReader::new(child.stdout.take().unwrap());
        ChildTest { child, lines }
    }

    /// The next line that the child prints for the test (`@word ...`). Lines of the test harness are skipped.
    pub(crate) fn next_line(&mut self) -> Option<String> {
        loop {
            let mut line = String::new();
            if self.lines.read_line(&mut line).unwrap() == 0 {
                return None;
            }
            // The harness prints "test name ... " without ending the line.
            if let Some(at) = line.find('@').filter(|_| line.ends_with('\n')) {
                return Some(line[at + 1..].trim_end().to_string());
            }
        }
    }

    /// Kills the child with SIGKILL, and returns once it is gone.
    pub(crate) fn kill(&mut self) {
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for ChildTest {
    fn drop(&mut self) {
        // A test that fails must not leave its child behind.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

impl ChildTest {
    /// Lets the child take `count` more steps.
    pub(crate) fn send_lines(&mut self, count: usize) {
        self.child.stdin.as_mut().unwrap().write_all("\n".repeat(count).as_bytes()).unwrap();
    }

    /// All further lines of the child, until it ends.
    pub(crate) fn remaining_lines(&mut self) -> Vec<String> {
        std::iter::from_fn(|| self.next_line()).collect()
    }
}
