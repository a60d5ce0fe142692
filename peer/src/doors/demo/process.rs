//! The child processes of `calotype demo`: its peers, its central, and the programs that carry out a story's lines. Each is this
//! program once more, with its data in the demo's folder. The demo learns what they have done by polling, with [`wait_until`].

use std::path::{Path, PathBuf};
use std::process::{ExitStatus, Stdio};
use std::time::{Duration, Instant};

use platform::process::Tied;
use serde::de::DeserializeOwned;
use tokio::process::{Child, Command};

use cli::api::{Code, Failure, Result};

/// How long the demo waits for something that should happen.
const WAIT_TIMEOUT: Duration = Duration::from_secs(60);
/// Pause between two checks of a condition that the demo waits for.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How long a process may take to exit after SIGTERM: the time that the program promises, and some more for a busy machine.
const EXIT_TIMEOUT: Duration = Duration::from_secs(8);

/// Calls `check` again and again until it returns `Ok`. `what` names the condition. The last `Err` says what was seen instead;
/// both are in the failure if the condition does not become true in time.
pub(crate) async fn wait_until<T>(
    what: &str,
    mut check: impl AsyncFnMut() -> Result<T, String>,
) -> Result<T> {
    let deadline = Instant::now() + WAIT_TIMEOUT;
    loop {
        let last_seen = match check().await {
            Ok(value) => return Ok(value),
            Err(last_seen) => last_seen,
        };
        if Instant::now() >= deadline {
            let why = format!("{what}: not within {} s; last seen: {last_seen}", WAIT_TIMEOUT.as_secs());
            return Err(Failure::new(Code::Internal, why, ""));
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// A command that runs this program with none of the user's own settings or data. `dir` is the demo's folder.
pub(crate) fn own_command(dir: &Path) -> Result<Command> {
    let program = std::env::current_exe().map_err(|e| io_failure("find this program", &e))?;

    let mut command = Command::new(program);
    command.envs(platform::dirs::environment_of_another_home(&dir.join("user"), &dir.join("run")));
    command.env(platform::desktop::OFF_VARIABLE, "1");
    command.env("CALOTYPE_NO_PORT_MAPPING", "1");
    command.env("CALOTYPE_CENTRAL_DIR", dir.join("central"));
    command.env_remove("CALOTYPE_HOME").env_remove("CALOTYPE_CENTRAL");
    command.current_dir(dir).kill_on_drop(true);
    Ok(command)
}

/// A process that runs until the demo ends it, and can be started again.
pub(crate) struct Process {
    name: String,
    log: PathBuf,
    ready_file: PathBuf,
    child: Option<Tied<Child>>,
}

impl Process {
    /// Starts nothing yet. `dir` is the demo's folder.
    pub(crate) fn new(name: &str, dir: &Path) -> Self {
        let log = dir.join(format!("{name}.log"));
        let ready_file = dir.join(format!("{name}.json"));
        Process { name: name.to_owned(), log, ready_file, child: None }
    }

    pub(crate) fn is_running(&self) -> bool {
        self.child.is_some()
    }

    /// 0 while the process does not run.
    pub(crate) fn pid(&self) -> u32 {
        self.child.as_ref().and_then(|child| child.id()).unwrap_or(0)
    }

    /// Starts `up` or `central`, and waits until it is ready. Returns what it has written into its ready file.
    pub(crate) async fn start<T: DeserializeOwned>(&mut self, mut command: Command) -> Result<T> {
        let start_failure = |error| io_failure(&format!("start {}", self.name), &error);
        let log = std::fs::OpenOptions::new().create(true).append(true).open(&self.log);

        let _ = platform::scratch::remove_file(&self.ready_file);
        command.arg("--ready-file").arg(&self.ready_file);
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(log.map_err(start_failure)?);

        // The child is kept at once, so that the demo can wait for its end also if it is interrupted here.
        let child =
            self.child.insert(platform::process::start_tied_async(&mut command).map_err(start_failure)?);
        let ready_file = &self.ready_file;
        let condition = format!("{} gets ready", self.name);
        let outcome = wait_until(&condition, async || {
            // `Err` would mean "try again". A process that has exited ends the wait.
            if let Ok(Some(status)) = child.try_wait() {
                return Ok(Err(status));
            }
            let text = std::fs::read(ready_file).map_err(|_| "no ready file".to_owned())?;
            serde_json::from_slice::<T>(&text).map(Ok).map_err(|e| e.to_string())
        });

        outcome.await?.map_err(|status| self.note_exit(status))
    }

    /// Fails if the process has ended although the demo has not ended it.
    pub(crate) fn check_alive(&mut self) -> Result<()> {
        match self.child.as_mut().map(|child| child.try_wait()) {
            Some(Ok(Some(status))) => Err(self.note_exit(status)),
            _ => Ok(()),
        }
    }

    /// The failure for a process that has ended by itself, with the last lines of its log.
    fn note_exit(&mut self, status: ExitStatus) -> Failure {
        self.child = None;

        let log = std::fs::read_to_string(&self.log).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        let last_lines = &lines[lines.len().saturating_sub(4)..];
        let why = format!("{} has ended unexpectedly ({status}): {}", self.name, last_lines.join(" / "));
        Failure::new(Code::Internal, why, "")
    }

    /// Kills the process without warning, like a power cut, and waits until it is gone.
    pub(crate) async fn kill(&mut self) {
        if let Some(mut child) = self.child.take() {
            // This fails only if the process has ended already.
            let _ = child.kill().await;
        }
    }

    /// Asks the process to exit, with SIGTERM, and kills it if it does not in time. Returns whether it exited with 0 in time.
    pub(crate) async fn stop(&mut self) -> bool {
        let Some(child) = &mut self.child else { return true };
        if let Some(id) = child.id() {
            let _ = platform::process::ask_to_end(id);
        }

        let exit = tokio::time::timeout(EXIT_TIMEOUT, child.wait()).await;
        self.kill().await;
        matches!(exit, Ok(Ok(status)) if status.success())
    }
}

/// `action` is what could not be done: "start bob".
pub(crate) fn io_failure(action: &str, error: &std::io::Error) -> Failure {
    Failure::new(Code::Internal, format!("cannot {action}: {error}"), "")
}
