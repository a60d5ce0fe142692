//! The peers of `calotype demo`. Each is a child process that runs `calotype up` with a home (its data folder) inside the demo's
//! folder. [`Peer`] starts, stops and kills that process, and sends it requests through its control socket, as any command does.
//! Peers learn of each other's changes only after a moment, so the demo's steps wait for them with [`wait_until`].

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use serde::Deserialize;
use tokio::process::{Child, Command};

use commands::api::{
    AddImage, AddedImages, Code, Failure, GetImages, GetOrSet, ImageEntry, Images, NodeState, OrSet,
    PeerList, Reply, Request, Result,
};
use commands::control::Control;

/// How long the demo waits for something that should happen.
const WAIT_TIMEOUT: Duration = Duration::from_secs(20);
/// Pause between two checks of a condition that the demo waits for.
const POLL_INTERVAL: Duration = Duration::from_millis(10);
/// How long a peer may take to exit after SIGTERM: the time that the program promises, and some more for a busy machine.
const EXIT_TIMEOUT: Duration = Duration::from_secs(8);

/// Calls `check` again and again until it returns `Ok`. `what` names the condition. The last `Err` says what was seen instead;
/// both are in the failure if the condition does not become true in time.
pub async fn wait_until<T>(what: &str, mut check: impl AsyncFnMut() -> Result<T, String>) -> Result<T> {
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

/// What a peer writes into its ready file (`--ready-file`) once it has started.
#[derive(Debug, Deserialize)]
pub struct Ready {
    pub pid: u32,
    pub user: Option<String>,
    pub album: Option<String>,
}

pub struct Peer {
    /// Name of the account, and of the peer's folder and log.
    pub name: &'static str,
    /// The demo's folder.
    dir: PathBuf,
    child: Option<platform::process::Tied<Child>>,
    control: Control,
    /// Id of the process. 0 until it was started.
    pid: u32,
}

impl Peer {
    /// A peer of this name in the demo's folder `dir`. Its process is not started yet.
    pub fn new(name: &'static str, dir: &Path) -> Self {
        Peer { name, dir: dir.to_owned(), child: None, control: Control::for_home(&home(dir, name)), pid: 0 }
    }

    pub fn home(&self) -> PathBuf {
        home(&self.dir, self.name)
    }

    pub fn control(&self) -> &Control {
        &self.control
    }

    pub fn pid(&self) -> u32 {
        self.pid
    }

    /// Starts the process for the first time, with a new account, and waits until it is ready.
    pub async fn start_with_new_account(&mut self) -> Result<Ready> {
        self.start_with_new_account_and(&[]).await
    }

    /// The same with further flags of `calotype up`.
    pub async fn start_with_new_account_and(&mut self, more_flags: &[&str]) -> Result<Ready> {
        let password_file = self.dir.join("password");
        let flags = ["--register", "--user", self.name, "--password-file"].map(OsString::from);
        let more_flags = more_flags.iter().map(OsString::from);
        self.start(flags.into_iter().chain([password_file.into()]).chain(more_flags)).await
    }

    /// Starts the process again, and waits until it is ready. The home has the account, so this needs no password.
    pub async fn start_again(&mut self) -> Result<Ready> {
        self.start([]).await
    }

    async fn start(&mut self, flags: impl IntoIterator<Item = OsString>) -> Result<Ready> {
        let ready_file = self.dir.join(format!("{}.json", self.name));
        let _ = platform::scratch::remove_file(&ready_file);
        let mut command = command(&self.dir, &self.home(), self.name)?;
        command.arg("up").arg("--ready-file").arg(&ready_file).args(flags);
        let mut child = platform::process::start_tied_async(&mut command)
            .map_err(|e| io_failure(&format!("start {}", self.name), &e))?;
        let ready: Ready = wait_until(&format!("{} gets ready", self.name), async || {
            // `Err` would mean "try again". A process that has exited ends the wait, with a failure as its result.
            if let Ok(Some(status)) = child.try_wait() {
                return Ok(Err(self.start_failure(status)));
            }
            let text = std::fs::read(&ready_file).map_err(|_| "no ready file".to_owned())?;
            serde_json::from_slice(&text).map(Ok).map_err(|e| e.to_string())
        })
        .await??;
        self.pid = ready.pid;
        self.child = Some(child);
        Ok(ready)
    }

    /// The failure of a peer that exited while it was starting, with the last lines of its log.
    fn start_failure(&self, status: std::process::ExitStatus) -> Failure {
        let log = std::fs::read_to_string(self.dir.join(format!("{}.log", self.name))).unwrap_or_default();
        let lines: Vec<&str> = log.lines().collect();
        let last_lines = &lines[lines.len().saturating_sub(4)..];
        let why = format!("{} ended at its start ({status}): {}", self.name, last_lines.join(" / "));
        Failure::new(Code::Internal, why, "")
    }

    /// Kills the process without warning, like a power cut.
    pub async fn kill(&mut self) -> Result<()> {
        if let Some(mut child) = self.child.take() {
            child.kill().await.map_err(|e| io_failure(&format!("kill {}", self.name), &e))?;
        }
        Ok(())
    }

    /// Asks the process to exit, with SIGTERM, and kills it if it does not in time. Returns whether it exited with 0 in time.
    pub async fn stop(&mut self) -> bool {
        let Some(mut child) = self.child.take() else { return true };
        if let Some(id) = child.id() {
            let _ = platform::process::ask_to_end(id);
        }
        match tokio::time::timeout(EXIT_TIMEOUT, child.wait()).await {
            Ok(Ok(status)) => status.success(),
            _ => {
                let _ = child.kill().await;
                false
            }
        }
    }

    /// Removes the folder of the peer's sockets if that is outside the demo's folder.
    pub fn remove_sockets(&self) {
        let sockets = node::control_socket_path(&self.home());
        if let Some(folder) = sockets.parent().filter(|folder| !folder.starts_with(&self.dir)) {
            let _ = platform::scratch::remove_folder(folder);
        }
    }

    pub async fn ask(&self, request: impl Into<Request>) -> Result<Reply> {
        self.control.ask_at_once(request.into()).await.map_err(|mut failure| {
            failure.message = format!("{}: {}", self.name, failure.message);
            failure.reply = None;
            failure
        })
    }

    /// Like [`Peer::ask`], for a request whose reply has a known type.
    pub async fn get<T: TryFrom<Reply, Error = Failure>>(&self, request: impl Into<Request>) -> Result<T> {
        self.ask(request).await?.try_into()
    }

    /// The inner state of the album (an OR-set, a kind of CRDT), with its digest: a hash that is equal on peers that agree.
    pub async fn or_set(&self) -> Result<OrSet> {
        self.get(GetOrSet { limit: Some(0), ..GetOrSet::default() }).await
    }

    pub async fn images(&self) -> Result<Vec<ImageEntry>> {
        Ok(self.get::<Images>(GetImages::default()).await?.images)
    }

    pub async fn image(&self, name: &str) -> Result<Option<ImageEntry>> {
        Ok(self.images().await?.into_iter().find(|image| image.name == name))
    }

    pub async fn status(&self) -> Result<NodeState> {
        self.get(Request::Status).await
    }

    /// Names of the users whose peers are linked with this peer now.
    pub async fn linked_users(&self) -> Result<Vec<String>> {
        let peers = self.get::<PeerList>(Request::Peers).await?.peers.into_iter();
        Ok(peers.filter(|peer| peer.state == "linked").map(|peer| peer.user).collect())
    }

    /// Adds files to the album. Files that cannot be added are left out; it fails only if none can be added.
    pub async fn add_all(&self, paths: Vec<PathBuf>) -> Result<AddedImages> {
        match self.control.get(AddImage { paths, ..AddImage::default() }).await {
            Err(failure) => match Reply::from_failure(&failure) {
                Some(Reply::Added(images)) if !images.added.is_empty() => Ok(images),
                _ => Err(failure),
            },
            result => result,
        }
    }

    pub async fn add(&self, path: &Path, name: &str) -> Result<ImageEntry> {
        let (paths, name) = (vec![path.to_owned()], Some(name.to_owned()));
        let images: AddedImages = self.get(AddImage { paths, name, ..AddImage::default() }).await?;
        let not_added = || Failure::new(Code::Internal, format!("{} did not add the file", self.name), "");
        images.added.into_iter().next().ok_or_else(not_added)
    }
}

fn home(dir: &Path, name: &str) -> PathBuf {
    dir.join("homes").join(name)
}

/// A command that runs this program with a home in the demo's folder and none of the user's own settings or data.
fn command(dir: &Path, home: &Path, name: &str) -> Result<Command> {
    let program = std::env::current_exe().map_err(|e| io_failure("find this program", &e))?;
    let log = std::fs::OpenOptions::new()
        .create(true)
        .append(true)
        .open(dir.join(format!("{name}.log")))
        .map_err(|e| io_failure(&format!("write the log of {name}"), &e))?;
    let mut command = Command::new(program);
    command.envs(platform::dirs::environment_of_another_home(&dir.join("user"), &dir.join("run")));
    command.env(platform::desktop::OFF_VARIABLE, "1");
    command.env("CALOTYPE_NO_PORT_MAPPING", "1");
    command.env("CALOTYPE_CENTRAL_DIR", dir.join("central"));
    for variable in ["CALOTYPE_HOME", "CALOTYPE_CENTRAL"] {
        command.env_remove(variable);
    }
    command
        .arg("--home")
        .arg(home)
        .arg("--no-input")
        .current_dir(dir)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(log)
        // The peers must not outlive the demo, however it ends.
        .kill_on_drop(true);
    Ok(command)
}

/// `action` is what could not be done: "start bob".
fn io_failure(action: &str, error: &std::io::Error) -> Failure {
    Failure::new(Code::Internal, format!("cannot {action}: {error}"), "")
}
