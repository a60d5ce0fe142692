//! One peer of `calotype demo`: a child process that runs `calotype up` with a home (its data folder) inside the demo's folder.
//! The demo sends it requests through its control socket, as any command does, or has a script type a line for it.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::Duration;

use cli::api::Command as _;
use serde::de::IgnoredAny;
use tokio::process::Command;

use super::process::{Process, io_failure, own_command};
use crate::doors::script::{AS_ON_TERMINAL, STORY_VARIABLE, failed_line_note};
use cli::api::{
    AddImage, AddedImages, Code, Failure, GetImages, GetOrSet, ImageEntry, NodeState, OrSet, PartlyDone as _,
    ReadReplicas, Replicas, Reply, Request, Result,
};
use cli::control::Control;

/// How long one typed line may take.
const LINE_TIMEOUT: Duration = Duration::from_secs(300);
/// With these flags a peer keeps to this computer, whatever is typed.
const LOOPBACK_FLAGS: [&str; 3] = ["--no-lan", "--no-mdns", "--no-internet"];
/// The gallery translates this name of a computer (`crates/ui/gallery-page/assets/core/people.js`).
const DEVICE_NAME: &str = "folder on this computer";

pub(crate) struct Peer {
    /// Name of the account, and of the peer's folder and log.
    pub name: String,
    /// The id of the account. Empty until the peer has started.
    pub user_id: String,
    pub process: Process,
    /// The value of `--replication` from the next start on.
    pub strategy: &'static str,
    /// The ids of the users whom the peer has blocked because a story has split the peers.
    pub cut_off_from: BTreeSet<String>,
    /// The demo's folder.
    dir: PathBuf,
    /// The value of `--central`.
    central: String,
    control: Control,
}

/// What a peer has answered to a typed line.
pub(crate) struct Answer {
    /// All that was printed, errors included.
    pub text: String,
    pub is_error: bool,
}

impl Peer {
    /// A peer of this name in the demo's folder `dir`. Its process is not started yet.
    pub(crate) fn new(name: &str, dir: &Path, central: &str) -> Self {
        Peer {
            name: name.to_owned(),
            user_id: String::new(),
            process: Process::new(name, dir),
            strategy: "op",
            cut_off_from: BTreeSet::new(),
            dir: dir.to_owned(),
            central: central.to_owned(),
            control: Control::for_home(&home(dir, name)),
        }
    }

    pub(crate) fn home(&self) -> PathBuf {
        home(&self.dir, &self.name)
    }

    pub(crate) fn control(&self) -> &Control {
        &self.control
    }

    /// Starts the process, and waits until it is ready. The first start makes the account.
    pub(crate) async fn start(&mut self) -> Result<()> {
        let is_first_start = self.user_id.is_empty();

        let mut command = self.command()?;
        command.args(["up", "--replication", self.strategy]).args(LOOPBACK_FLAGS);
        command.env(cli::api::DEMO_PEER_VARIABLE, "1");
        if is_first_start {
            command.args(["--register", "--user", &self.name]);
            command.arg("--password-file").arg(self.dir.join("password"));
        }
        self.process.start::<IgnoredAny>(command).await?;

        if is_first_start {
            self.user_id = self.replicas().await?.user;
        }
        Ok(())
    }

    /// Carries out a line as the prompt of this peer would. Relative paths in it start at `folder`.
    pub(crate) async fn type_line(&self, line: &str, folder: &Path) -> Result<Answer> {
        self.run_line(line, folder, "plain").await
    }

    /// As [`Self::type_line`], but a list has its heading, and shows a photo with its versions in one row.
    pub(crate) async fn type_at_terminal(&self, line: &str, folder: &Path) -> Result<Answer> {
        self.run_line(line, folder, AS_ON_TERMINAL).await
    }

    async fn run_line(&self, line: &str, folder: &Path, look: &str) -> Result<Answer> {
        let failure = |error| io_failure(&format!("type a line for {}", self.name), &error);
        let input_path = self.dir.join(format!("{}.typed", self.name));
        let output_path = self.dir.join(format!("{}.answer", self.name));
        std::fs::write(&input_path, format!("{line}\n")).map_err(failure)?;

        // Both streams share one file, so that replies and errors keep the order in which a terminal would show them.
        let output = std::fs::File::create(&output_path).map_err(failure)?;
        let mut command = self.command()?;
        command.stdin(std::fs::File::open(&input_path).map_err(failure)?);
        command.stdout(output.try_clone().map_err(failure)?).stderr(output);

        command.args(LOOPBACK_FLAGS).args(["--no-sync", "--color", "never"]);
        command.arg("--password-file").arg(self.dir.join("password"));
        command.current_dir(folder).env(STORY_VARIABLE, look).env_remove("CALOTYPE_LOG");

        let mut script = platform::process::start_tied_async(&mut command).map_err(failure)?;
        let Ok(status) = tokio::time::timeout(LINE_TIMEOUT, script.wait()).await else {
            let why = format!("{} has not answered within {} s", self.name, LINE_TIMEOUT.as_secs());
            return Err(Failure::new(
                Code::Internal,
                why,
                "a story cannot have a command that runs until Ctrl-C",
            ));
        };

        let output = std::fs::read(&output_path).map_err(failure)?;
        let output = String::from_utf8_lossy(&output);
        let is_error = !status.map_err(failure)?.success();

        // The script has only this one line, so its number would mislead.
        let text = match output.rsplit_once(&failed_line_note(1)) {
            Some((before_note, _)) if is_error => before_note,
            _ => &*output,
        };
        Ok(Answer { text: text.to_owned(), is_error })
    }

    /// A command that runs this program in the peer's home.
    fn command(&self) -> Result<Command> {
        let mut command = own_command(&self.dir)?;
        command.arg("--home").arg(self.home());
        command.args(["--central", &self.central, "--device-name", DEVICE_NAME, "--no-input"]);
        Ok(command)
    }

    /// Removes the folder of the peer's sockets if that is outside the demo's folder.
    pub(crate) fn remove_sockets(&self) {
        let sockets = node::control_socket_path(&self.home());
        if let Some(folder) = sockets.parent().filter(|folder| !folder.starts_with(&self.dir)) {
            let _ = platform::scratch::remove_folder(folder);
        }
    }

    pub(crate) async fn ask(&self, request: impl Into<Request>) -> Result<Reply> {
        self.control.ask_at_once(request.into()).await.map_err(|mut failure| {
            failure.message = format!("{}: {}", self.name, failure.message);
            failure.reply = None;
            failure
        })
    }

    /// Like [`Peer::ask`], for a request whose reply has a known type.
    pub(crate) async fn get<C: cli::api::Asking>(&self, request: C) -> Result<C::Reply> {
        self.ask(request).await?.take()
    }

    /// The inner state of the album (an OR-set, a kind of CRDT), with its digest: a hash that is equal on peers that agree.
    pub(crate) async fn or_set(&self) -> Result<OrSet> {
        self.get(GetOrSet { limit: Some(0), ..GetOrSet::default() }.in_current_album()).await
    }

    pub(crate) async fn images(&self) -> Result<Vec<ImageEntry>> {
        Ok(self.get(GetImages::default().in_current_album()).await?.images)
    }

    pub(crate) async fn image(&self, name: &str) -> Result<Option<ImageEntry>> {
        Ok(self.images().await?.into_iter().find(|image| image.name == name))
    }

    pub(crate) async fn status(&self) -> Result<NodeState> {
        self.get(cli::api::Status::default().in_current_album()).await
    }

    pub(crate) async fn replicas(&self) -> Result<Replicas> {
        self.get(ReadReplicas {}).await
    }

    /// Adds files to the album. Files that cannot be added are left out; it fails only if none can be added.
    pub(crate) async fn add_all(&self, paths: Vec<PathBuf>) -> Result<AddedImages> {
        match self
            .control
            .ask_at_once(AddImage { paths, ..AddImage::default() }.in_current_album().into())
            .await
        {
            Err(failure) => match failure.reply::<AddedImages>() {
                Some(images) if !images.added.is_empty() => Ok(images),
                _ => Err(failure),
            },
            Ok(reply) => reply.take(),
        }
    }

    pub(crate) async fn add(&self, path: &Path, name: &str) -> Result<ImageEntry> {
        let (paths, name) = (vec![path.to_owned()], Some(name.to_owned()));
        let images: AddedImages =
            self.ask(AddImage { paths, name, ..AddImage::default() }.in_current_album()).await?.take()?;
        let not_added = || Failure::new(Code::Internal, format!("{} did not add the file", self.name), "");
        images.added.into_iter().next().ok_or_else(not_added)
    }
}

fn home(dir: &Path, name: &str) -> PathBuf {
    dir.join("homes").join(name)
}
