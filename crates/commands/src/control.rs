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

use std::path::{Path, PathBuf};

use messages::Cause;
use messages::{Answer, Code, Failure, Notice, Progress, RequestLine};
use node::control::NOT_UNDERSTOOD;
use node::{self, RunningNode, Sockets};
use platform::local;
use platform::private::UserId;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio_util::sync::CancellationToken;

use crate::command::Result;
use crate::extension::ParsedLine;
use crate::registry::{Reply, Request};
use crate::selection::at_place::AtPlace;

/// How much is read from the socket at once: about as much as the system keeps for it.
const READ_BYTES: usize = 128 << 10;

/// Reaches the node of a home. It looks for the socket anew each time, because the socket may have moved.
#[derive(Debug, Clone)]
pub struct Control {
    home: PathBuf,
    /// The sockets of this process's own node, if it has one. They are made anew if their files have disappeared.
    own_sockets: Option<Sockets>,
    /// The command that is being carried out. Its added flags go along with each request that they concern.
    parsed_line: ParsedLine,
    /// Whether replies may come with added keys.
    reads_keys: bool,
}

impl Control {
    /// Connects to the node of this home; `None` if none answers.
    pub async fn attach(home: &Path) -> Option<Self> {
        let control = Control::for_home(home);
        control.connect().await.ok().map(|_| control)
    }

    pub fn for_home(home: &Path) -> Self {
        Control {
            home: home.to_owned(),
            own_sockets: None,
            parsed_line: ParsedLine::default(),
            reads_keys: false,
        }
    }

    pub fn for_own_node(home: &Path, running: &RunningNode) -> Self {
        Control { own_sockets: Some(running.sockets()), ..Control::for_home(home) }
    }

    /// The same connection, for a command that was typed as this line.
    pub fn with_flags(&self, parsed_line: &ParsedLine) -> Self {
        Control { parsed_line: parsed_line.clone(), ..self.clone() }
    }

    /// The line that was given to [`Control::with_flags`].
    pub fn parsed_line(&self) -> &ParsedLine {
        &self.parsed_line
    }

    /// The same connection, for a caller that only prints the reply, or knows `Reply::Extended`.
    pub fn reading_keys(&self) -> Self {
        Control { reads_keys: true, ..self.clone() }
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
        mut request: Request,
        stop: &CancellationToken,
        mut progress: impl FnMut(&Progress),
    ) -> Result<T> {
        let (flags, may_be_left_out) = request.take_typed_flags(&self.parsed_line);

        if !flags.is_empty() || self.reads_keys {
            match Box::pin(self.exchange(request.clone().with_flags(flags), stop, &mut progress)).await {
                // An older node has no keys to add, so it is asked without the envelope. A flag that matters to it is never left out.
                Err(failure) if was_not_understood(&failure) && may_be_left_out => {}
                Err(failure) if was_not_understood(&failure) => {
                    let message = format!(
                        "the calotype that runs here {NOT_UNDERSTOOD}: it is too old for one of the flags"
                    );
                    return Err(Failure { message, ..failure });
                }
                result => return result,
            }
        }

        Box::pin(self.exchange(request, stop, &mut progress)).await
    }

    async fn exchange<T: ReadReply>(
        &self,
        request: Request,
        stop: &CancellationToken,
        mut progress: impl FnMut(&Progress),
    ) -> Result<T> {
        let mut answers = self.send(request).await?;
        let (mut stop_was_sent, mut is_accepted) = (false, false);
        loop {
            let answer = tokio::select! {
                answer = answers.next() => answer?,
                () = stop.cancelled(), if !stop_was_sent => {
                    stop_was_sent = true;
                    // An empty line asks the node to finish early.
                    let _ = answers.lines.get_mut().write_all(b"\n").await;
                    continue;
                }
            };
            match answer {
                Some(Answer::Reply(reply)) => return Ok(reply),
                Some(Answer::Failure(failure)) => return Err(failure),
                Some(Answer::Progress(report)) => progress(&report),
                Some(Answer::Accepted) => is_accepted = true,
                Some(Answer::Notice(_)) => {}
                None if is_accepted => return Err(ended_before_reply()),
                None => return Err(ended_before_request()),
            }
        }
    }

    /// Sends a request and waits for its answer, without showing progress. Most such requests are answered at once.
    pub async fn ask_at_once(&self, request: Request) -> Result<Reply> {
        self.ask(request, |_| {}).await
    }

    /// As `ask_at_once`, for a reply whose type is known.
    pub async fn get<T: TryFrom<Reply, Error = Failure>>(&self, request: impl Into<Request>) -> Result<T> {
        self.ask_at_once(request.into()).await?.try_into()
    }

    /// Asks for news of what happens in the node.
    pub async fn watch(&self) -> Result<NewsStream> {
        Ok(NewsStream { answers: self.send(Request::Watch).await?, is_accepted: false })
    }

    async fn send(&self, request: Request) -> Result<AnswerStream> {
        let mut stream = self.connect().await?;
        let request = AtPlace::around(request);
        let mut line = serde_json::to_string(&RequestLine { request }).map_err(|e| {
            let hint = "use names that are plain text";
            Failure::new(
                Code::Usage,
                format!("this cannot be sent to the calotype that runs here: {e}"),
                hint,
            )
        })?;
        line.push('\n');
        let sent = stream.write_all(line.as_bytes()).await;
        // The line may contain a password.
        zeroize::Zeroize::zeroize(&mut line);
        sent.map_err(|_| ended_before_request())?;
        Ok(AnswerStream { lines: BufReader::with_capacity(READ_BYTES, stream), line: Vec::new() })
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

/// The news that a node reports, one after the other.
pub struct NewsStream {
    answers: AnswerStream,
    /// Whether the node has begun to report.
    is_accepted: bool,
}

impl NewsStream {
    /// Waits until the node has begun to report, so that nothing that happens from then on is missed.
    pub async fn wait_until_accepted(&mut self) -> Result<()> {
        while !self.is_accepted {
            match self.answers.next::<Reply>().await? {
                Some(Answer::Failure(failure)) => return Err(failure),
                Some(answer) => self.is_accepted = matches!(answer, Answer::Accepted),
                None => return Err(ended_before_request()),
            }
        }
        Ok(())
    }

    /// The next piece of news; `None` when the node has ended.
    pub async fn next(&mut self) -> Result<Option<Notice>> {
        loop {
            match self.answers.next::<Reply>().await? {
                Some(Answer::Notice(notice)) => return Ok(Some(notice)),
                Some(Answer::Failure(failure)) => return Err(failure),
                Some(Answer::Accepted) => self.is_accepted = true,
                Some(Answer::Reply(_) | Answer::Progress(_)) => {}
                None if self.is_accepted => return Ok(None),
                None => return Err(ended_before_request()),
            }
        }
    }
}

/// A form in which a door takes the node's reply: parsed into a [`Reply`], or left as JSON text for `--json`.
pub trait ReadReply: Sized {
    /// Reads a whole line of the node.
    fn read_answer(line: Vec<u8>) -> serde_json::Result<Answer<Self>>;
}

impl ReadReply for Reply {
    fn read_answer(line: Vec<u8>) -> serde_json::Result<Answer<Reply>> {
        serde_json::from_slice(&line)
    }
}

/// The lines that the node sends for one request.
struct AnswerStream {
    lines: BufReader<local::Stream>,
    /// The part of a line that has arrived so far. It survives a cancelled `next`.
    line: Vec<u8>,
}

impl AnswerStream {
    async fn next<T: ReadReply>(&mut self) -> Result<Option<Answer<T>>> {
        let read = self.lines.read_until(b'\n', &mut self.line).await;
        if read.is_err() || self.line.last() != Some(&b'\n') {
            return Ok(None);
        }
        let answer = T::read_answer(std::mem::take(&mut self.line));
        answer.map(Some).map_err(|e| {
            let message = format!(
                "the calotype that runs here answered in a way that this one does not understand: {e}"
            );
            Failure::new(Code::Internal, message, node::other_version_hint())
        })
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

/// Whether a request failed because the node does not know its kind, so that nothing was done. All releases say it in these words.
pub fn was_not_understood(failure: &Failure) -> bool {
    failure.code == Code::Usage && failure.message.contains(NOT_UNDERSTOOD)
}

/// The hint if it is not known how much of a request was done.
pub const MAYBE_DONE_HINT: &str = "check whether it was done before you try again";

/// The node ended after it took the request. How much of it was done is not known.
pub fn ended_before_reply() -> Failure {
    Failure::new(Code::Unreachable, "the calotype that runs here ended before it answered", MAYBE_DONE_HINT)
        .caused_by(Cause::EndedBeforeReply)
}

pub fn unexpected_reply() -> Failure {
    let why = "the calotype that runs here gave an answer that does not fit the question";
    Failure::new(Code::Internal, why, node::other_version_hint())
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
