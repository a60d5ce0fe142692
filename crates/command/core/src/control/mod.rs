//! The client of a node's control socket: how the doors (the shell, the prompt, scripts) send requests to the node, which
//! keeps the albums. One node runs for each home, which is calotype's data folder; it may be in this process or in another
//! one.
//!
//! Each request has a connection of its own, with one JSON object on each line:
//!
//! ```text
//! door → node   the request; later perhaps an empty line, which asks the node to finish early
//! node → door   `Accepted`, any number of `Progress`, then a `Reply` or a `Failure`; for `watch`, a `Notice` for each piece of news
//! ```
//!
//! Hanging up cancels the request.
//!
//! Effects of `Watch`: none.
//! Effects of `FollowMessages`: none.

pub mod lines;

use std::path::{Path, PathBuf};

use crate::command::Asking;
use crate::command::{Call, OfHome};
use messages::{Cause, Code, Failure, MessageLine, Notice, Progress};
use node::{self, RunningNode, Sockets};
use platform::local;
use platform::private::UserId;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio_util::sync::CancellationToken;

use self::lines::{AnswerReader, Event, request_line};
pub use self::lines::{ReadReply, WrittenReply};
use crate::command::{Access, Command, Reply, Request, Result};
use crate::printing::done::DoneMessage;
use crate::reveals::Reveals;

/// How much is read from the socket at once: about as much as the system keeps for it.
const READ_BYTES: usize = 128 << 10;

/// Reaches the node of a home. It looks for the socket anew each time, because the socket may have moved.
#[derive(Debug, Clone)]
pub struct Control {
    home: PathBuf,
    /// The sockets of this process's own node, if it has one. They are made anew if their files have disappeared.
    own_sockets: Option<Sockets>,
}

impl Control {
    /// Connects to the node of this home; `None` if none answers.
    pub async fn attach(home: &Path) -> Option<Self> {
        let control = Control::for_home(home);
        control.connect().await.ok().map(|_| control)
    }

    pub fn for_home(home: &Path) -> Self {
        Control { home: home.to_owned(), own_sockets: None }
    }

    pub fn for_own_node(home: &Path, running: &RunningNode) -> Self {
        Control { own_sockets: Some(running.sockets()), ..Control::for_home(home) }
    }

    pub async fn is_reachable(&self) -> bool {
        self.connect().await.is_ok()
    }

    /// The id of the node's process, if that is suspended. The system still takes connections for it, but nothing answers them.
    pub async fn suspended_process(&self) -> Option<u32> {
        let stream = self.connect().await.ok()?;
        local::other_process(&stream).filter(|process_id| platform::process::is_suspended(*process_id))
    }

    /// Sends a request, reports progress, and returns the reply. Dropping the future cancels the request.
    /// Errors: the node's failure; `unreachable` if the node ended before it answered.
    pub async fn ask(&self, request: Request, progress: impl FnMut(&Progress)) -> Result<Reply> {
        self.ask_until(request, &CancellationToken::new(), progress).await
    }

    /// As `ask`. Once `stop` is cancelled, the node finishes early and answers with what was done by then.
    pub async fn ask_until<T: ReadReply>(
        &self,
        request: Request,
        stop: &CancellationToken,
        mut progress: impl FnMut(&Progress),
    ) -> Result<T> {
        let mut answers = self.send(&request).await?;
        let mut stop_was_sent = false;
        loop {
            let event = tokio::select! {
                event = answers.next() => event?,
                () = stop.cancelled(), if !stop_was_sent => {
                    stop_was_sent = true;
                    // An empty line asks the node to finish early.
                    let _ = answers.lines.get_mut().write_all(b"\n").await;
                    continue;
                }
            };
            match event {
                Some(Event::Reply(reply)) => return Ok(reply),
                Some(Event::Progress(report)) => progress(&report),
                Some(Event::Accepted | Event::Notice(_) | Event::Message(_)) => {}
                None => return Err(ended_before_reply()),
            }
        }
    }

    /// Sends a request and waits for its answer, without showing progress. Most such requests are answered at once.
    pub async fn ask_at_once(&self, request: Request) -> Result<Reply> {
        Box::pin(self.ask(request, |_| {})).await
    }

    /// As `ask_at_once`, for the reply's own struct. Its warnings are dropped.
    pub async fn get<C: Asking>(&self, command: C) -> Result<C::Reply> {
        self.ask_at_once(command.into()).await?.take()
    }

    /// Asks for news of what happens in the node.
    pub async fn watch(&self) -> Result<NewsStream> {
        Ok(NewsStream { answers: self.send(&Watch {}.into()).await? })
    }

    /// Asks for the messages between the node and its peers. None is missed once this has returned.
    pub async fn follow_messages(&self) -> Result<NewsStream> {
        let mut stream = NewsStream { answers: self.send(&FollowMessages {}.into()).await? };
        stream.wait_until_accepted().await?;
        Ok(stream)
    }

    async fn send(&self, request: &Request) -> Result<AnswerStream> {
        let mut stream = self.connect().await?;
        let line = request_line(request)?;
        stream.write_all(line.0.as_bytes()).await.map_err(|_| ended_before_request())?;

        let lines = BufReader::with_capacity(READ_BYTES, stream);
        Ok(AnswerStream { lines, line: Vec::new(), reader: AnswerReader::for_request(request) })
    }

    async fn connect(&self) -> Result<local::Stream> {
        let stream = self.connect_to_any().await;
        match &self.own_sockets {
            Some(sockets) if stream.is_err() && sockets.recreate_missing().is_ok() => {
                self.connect_to_any().await
            }
            _ => stream,
        }
    }

    /// Connects through the first of the folders in which the node's socket may be.
    async fn connect_to_any(&self) -> Result<local::Stream> {
        let owner = node::home_owner(&self.home).ok_or_else(ended_before_request)?;
        let mut untrusted = None;
        for folder in node::folders_to_search(&self.home) {
            match connect_in(&folder, owner).await {
                Ok(stream) => return Ok(stream),
                Err(NoConnection::Untrusted) => {
                    untrusted = untrusted.or_else(|| Some(untrusted_folder(&folder)))
                }
                Err(NoConnection::NotRunning) => {}
            }
        }
        Err(untrusted.unwrap_or_else(ended_before_request))
    }
}

/// Why no node was reached through a folder.
enum NoConnection {
    /// No node listens there.
    NotRunning,
    /// The folder or the socket does not belong to the home's owner alone, so anybody may have put it there.
    Untrusted,
}

/// Connects to the node that listens in this folder, if folder and node belong to the home's owner alone.
async fn connect_in(folder: &Path, owner: UserId) -> Result<local::Stream, NoConnection> {
    match node::is_private_folder(folder, owner) {
        Ok(true) => {}
        Ok(false) => return Err(NoConnection::Untrusted),
        Err(_) => return Err(NoConnection::NotRunning),
    }
    let stream =
        local::connect(&node::control_socket_in(folder)).await.map_err(|_| NoConnection::NotRunning)?;
    match local::other_user(&stream) {
        Some(user) if user == owner => Ok(stream),
        _ => Err(NoConnection::Untrusted),
    }
}

/// Asks for the stream of news. The control socket handles it itself.
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct Watch {}

impl Command for Watch {
    const NAME: &str = "watch";
    const ACCESS: Access = Access::PairedTemporarily;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, _call: Call<'_>) -> Result<DoneMessage> {
        Err(Failure::new(Code::Internal, "watch is a stream, not a request", ""))
    }
}

/// Asks for the stream of messages between peers. The control socket handles this one too.
#[derive(Debug, Clone, PartialEq, serde::Serialize, serde::Deserialize)]
pub struct FollowMessages {}

impl Command for FollowMessages {
    const NAME: &str = "follow-messages";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = DoneMessage;

    async fn run(self, call: Call<'_>) -> Result<DoneMessage> {
        Watch {}.run(call).await
    }
}

/// The news that a node reports, one after the other.
pub struct NewsStream {
    answers: AnswerStream,
}

impl NewsStream {
    /// Waits until the node has begun to report, so that nothing that happens from then on is missed.
    pub async fn wait_until_accepted(&mut self) -> Result<()> {
        while !self.answers.reader.is_accepted() {
            self.answers.next::<Reply>().await?;
        }
        Ok(())
    }

    /// The next message of a stream from [`Control::follow_messages`]; `None` when the node has ended.
    pub async fn next_message(&mut self) -> Result<Option<MessageLine>> {
        match self.answers.next::<Reply>().await? {
            Some(Event::Message(message)) => Ok(Some(*message)),
            Some(_) => Err(unexpected_reply()),
            None => Ok(None),
        }
    }

    /// The next piece of news; `None` when the node has ended.
    pub async fn next(&mut self) -> Result<Option<Notice>> {
        loop {
            match self.answers.next::<Reply>().await? {
                Some(Event::Notice(notice)) => return Ok(Some(notice)),
                Some(Event::Accepted | Event::Reply(_) | Event::Progress(_) | Event::Message(_)) => {}
                None => return Ok(None),
            }
        }
    }
}

/// The lines that the node sends for one request.
struct AnswerStream {
    lines: BufReader<local::Stream>,
    /// The part of a line that has arrived so far. It survives a cancelled `next`.
    line: Vec<u8>,
    reader: AnswerReader,
}

impl AnswerStream {
    /// `None` if the node has ended after it took the request.
    async fn next<T: ReadReply>(&mut self) -> Result<Option<Event<T>>> {
        loop {
            let read = self.lines.read_until(b'\n', &mut self.line).await;
            if read.is_err() || self.line.last() != Some(&b'\n') {
                return if self.reader.is_accepted() { Ok(None) } else { Err(ended_before_request()) };
            }

            if let Some(event) = self.reader.read_line(std::mem::take(&mut self.line))? {
                return Ok(Some(event));
            }
        }
    }
}

/// The node ended before it took the request, or none is running. Nothing was done, and another node may take the
/// request.
fn ended_before_request() -> Failure {
    Failure::new(
        Code::Unreachable,
        "calotype was just shutting down here",
        "try again; it starts automatically",
    )
    .caused_by(Cause::EndedBeforeRequest)
}

/// Whether a request failed because its node was just ending, so that it can be sent again.
pub fn was_ending(failure: &Failure) -> bool {
    failure.cause() == Some(&Cause::EndedBeforeRequest)
}

/// The hint if it is not known how much of a request was done.
pub const MAYBE_DONE_HINT: &str = "check whether it was done before you try again";

/// The node ended after it took the request. How much of it was done is not known.
pub fn ended_before_reply() -> Failure {
    Failure::new(Code::Unreachable, "the calotype that runs here ended before it answered", MAYBE_DONE_HINT)
        .caused_by(Cause::EndedBeforeReply)
}

pub(crate) fn unexpected_reply() -> Failure {
    let why = "the calotype that runs here gave an answer that does not fit the question";
    Failure::new(Code::Internal, why, "please report this")
}

/// The node's process is suspended, so no request can be answered.
pub fn suspended_failure(process_id: u32) -> Failure {
    let message = format!("the calotype that runs here, process {process_id}, is suspended");
    let hint = format!("type fg in the terminal where Ctrl-Z was pressed, or kill -CONT {process_id}");
    Failure::new(Code::Busy, message, hint)
}

fn untrusted_folder(path: &Path) -> Failure {
    let why = format!("other users of this computer can write to {}, so it is not used", path.display());
    let hint = format!("remove it, or set {} to a folder that only you can write to", local::FOLDER_VARIABLE);
    Failure::new(Code::Denied, why, hint)
}
