//! The process in which a person's node runs: `calotype household run`.
//!
//! It ends when its standard input does. Only its parent has the other end of that pipe, and the system closes that however the
//! parent ends. So no home outlives the first one, also after `kill -9`.

use std::io;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use cli::api::{Code, Failure, Result};
use cli::control::Control;
use cli::service::Launch;
use cli::settings::{Origin, Settings};
use serde::Deserialize;
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, BufReader};
use tokio::process::{Child, ChildStderr, ChildStdin, Command};
use tokio::time::{sleep, timeout};

/// How long a node may take to open its home. That is longer after a power cut, or on a busy computer.
const START_WAIT: Duration = Duration::from_secs(120);
const START_RETRY: Duration = Duration::from_millis(25);
/// How long it has to end by itself. `up` takes less.
const END_WAIT: Duration = Duration::from_secs(8);

/// A node that this process has started. Dropping this tells it to end.
pub(crate) struct HomeProcess {
    child: Child,
    /// It is kept apart from `child`, which would close it when it is waited for.
    input: Option<ChildStdin>,
}

/// What the process prints if it fails.
#[derive(Deserialize)]
struct Printed {
    error: Failure,
}

impl HomeProcess {
    /// Starts a node in `home`, with the settings of the first home, and waits until it answers.
    /// Errors: the node's own failure, if it ends at its start.
    pub(crate) async fn start(settings: &Settings, home: &Path) -> Result<Self> {
        let mut process = Self::spawn(settings, home).map_err(|error| {
            let message = format!("no process can be started: {error}");
            Failure::new(Code::Internal, message, "end other programs and try again")
        })?;

        let control = Control::for_home(home);
        let deadline = Instant::now() + START_WAIT;
        while !control.is_reachable().await {
            if !matches!(process.child.try_wait(), Ok(None)) {
                return Err(process.wait_for_end().await);
            }
            if Instant::now() > deadline {
                process.stop().await;
                return Err(Failure::new(Code::Internal, "it hangs at its start", "check the disk"));
            }
            sleep(START_RETRY).await;
        }
        Ok(process)
    }

    fn spawn(settings: &Settings, home: &Path) -> io::Result<Self> {
        let mut command = Command::from(platform::process::own_child(&platform::process::own_program()?));
        // Only the first home may tell systemd that the service is ready.
        command.envs(std::env::vars_os()).env_remove("NOTIFY_SOCKET");
        command.args(inherited_flags(settings, home)).arg("--home").arg(home);
        command.args(["--json", "household", "run"]);

        let mut child =
            command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        if let Some(log) = child.stderr.take() {
            let name = home.file_name().unwrap_or_default().to_string_lossy().into_owned();
            platform::tasks::spawn(pass_log_on(name, log));
        }
        Ok(HomeProcess { input: child.stdin.take(), child })
    }

    /// Waits until the node has ended by itself, and says why it has.
    pub(crate) async fn wait_for_end(&mut self) -> Failure {
        let mut printed = Vec::new();
        if let Some(output) = &mut self.child.stdout {
            // Without its output, the exit status still tells something.
            let _ = output.read_to_end(&mut printed).await;
        }
        let status = self.child.wait().await;

        if let Ok(Printed { error }) = serde_json::from_slice(&printed) {
            return error;
        }
        let how = status.map_or_else(|error| error.to_string(), |status| status.to_string());
        Failure::new(Code::Internal, format!("its process has ended ({how})"), "")
    }

    /// Ends the node, and waits for that.
    pub(crate) async fn stop(mut self) {
        drop(self.input.take());
        if timeout(END_WAIT, self.child.wait()).await.is_err() {
            let _ = self.child.kill().await;
        }
    }
}

/// The flags of this process that hold for a person's node too. It reads the environment and config.toml by itself.
fn inherited_flags(settings: &Settings, home: &Path) -> Vec<String> {
    let no_album = None;
    let mut flags = Launch::new(String::new(), settings, no_album).flags;
    flags.retain(|flag| !flag.starts_with("--listen"));

    // A new account has to be made where that of the first home is, or the two could not share an album.
    if settings.central.origin == Origin::Default
        && !node::has_account(home)
        && let Some(central) = node::account_central(&settings.home.value)
    {
        flags.push(format!("--central={central}"));
    }
    flags
}

async fn pass_log_on(name: String, log: ChildStderr) {
    let mut lines = BufReader::new(log).split(b'\n');
    while let Ok(Some(line)) = lines.next_segment().await {
        tracing::warn!("{name}: {}", String::from_utf8_lossy(&line));
    }
}

/// The node of a person's home, for the time of one command.
pub(crate) struct PersonsNode {
    pub(crate) control: Control,
    /// `None` if it was running already.
    process: Option<HomeProcess>,
}

impl PersonsNode {
    /// Connects to the node if it is running. That needs no lock.
    pub(crate) async fn running(home: &Path) -> Result<Option<Self>> {
        let control = Control::for_home(home);
        if let Some(process_id) = control.suspended_process().await {
            return Err(cli::control::suspended_failure(process_id));
        }
        Ok(control.is_reachable().await.then_some(PersonsNode { control, process: None }))
    }

    /// Connects to the node, or starts it. The caller holds the home's lock.
    pub(crate) async fn reach(settings: &Settings, home: &Path) -> Result<Self> {
        if let Some(node) = Self::running(home).await? {
            return Ok(node);
        }

        let process = HomeProcess::start(settings, home).await?;
        Ok(PersonsNode { control: Control::for_home(home), process: Some(process) })
    }

    pub(crate) fn was_running(&self) -> bool {
        self.process.is_none()
    }

    /// Ends the node, unless it was running already.
    pub(crate) async fn leave(self) {
        if let Some(process) = self.process {
            process.stop().await;
        }
    }
}

/// For `household run`: has this process end, as after SIGTERM, when its standard input does.
pub fn end_with_standard_input() {
    std::thread::spawn(|| {
        // An error means that the pipe is gone too.
        let _ = io::copy(&mut io::stdin(), &mut io::sink());

        if platform::process::ask_to_end(std::process::id()).is_ok() {
            std::thread::sleep(END_WAIT);
        }
        std::process::exit(1);
    });
}
