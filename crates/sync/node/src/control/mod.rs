//! Serves the control socket, by which the prompt, commands and the gallery (the *doors*) ask the node.
//!
//! `serve` accepts connections on each socket that `sockets` makes. The socket's folder belongs to this user alone, and the
//! other end's user id is checked as well. Each request has a connection of its own, with JSON Lines:
//!
//! 1. The door sends a [`RequestLine`], and the node answers `Accepted`, unless the door is of another version.
//! 2. The node sends any number of progress reports, then the reply or a failure (all are an [`Answer`]). A request that
//!    *watches* gets news instead, until the door hangs up.
//!
//! If a door hangs up, its request is cancelled. If it sends another byte, the request stops early and answers with what was done.

pub(crate) mod socket_folders;
mod sockets;

use std::io;
use std::time::Duration;

use messages::{Answer, Code, Failure, News, Notice, Progress, RequestLine, VERSION};
use platform::{local, private};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::sync::{broadcast, mpsc};
use tokio::task::JoinSet;
use tokio_util::task::TaskTracker;
use tokio_util::task::task_tracker::TaskTrackerToken;

use crate::health::traffic_counters::MessageWatcher;
use crate::loading::Need;
use crate::run::Handle;
use crate::run::rest::{Lookout, stay_busy};
use sockets::Listener;
pub(crate) use sockets::NewListeners;

pub use crate::common::ProgressSender;
pub use sockets::Sockets;

/// The requests that doors may send. The commands are defined in a crate above this one, so whoever starts a node
/// passes their type.
pub trait Requests: DeserializeOwned + Send + 'static {
    type Reply: Send + 'static;

    /// The lines that end a request with this result.
    fn last_lines(result: Result<Self::Reply, Failure>) -> Vec<u8>;

    /// Whether the request asks for news until the door hangs up.
    fn watches(&self) -> bool;

    /// Whether it asks in the same way for the messages between this node and its peers.
    fn follows_messages(&self) -> bool;

    /// Whether background work has to wait for this request. It does not for what the prompt asks by itself.
    fn is_work(&self) -> bool;

    /// What the node has to load first, if it was started with one album.
    fn need(&self) -> Need {
        Need::WholeHome
    }

    /// Carries the request out. Dropping the future cancels it where it waits.
    fn carry_out(
        self,
        node: Handle,
        progress_sender: ProgressSender,
    ) -> impl Future<Output = Result<Self::Reply, Failure>> + Send;
}

/// Longest line from a door, in bytes: enough for a thousand long paths.
const LINE_BYTES_MAX: u64 = 4 * 1024 * 1024;
/// How many progress reports may wait for a slow door. Further ones are dropped.
const PROGRESS_QUEUE: usize = 16;
/// After a longer answer, the memory that it took is given back to the system.
const LARGE_ANSWER_BYTES: usize = 4 << 20;
/// How often a node checks that its sockets still exist.
const SOCKETS_CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// How long to wait before the next connection is accepted, if accepting one has failed.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Serves doors until the task is aborted, and checks the sockets. `requests` counts those that are being carried out.
pub(super) async fn serve<R: Requests>(
    sockets: Sockets,
    mut new_listeners: NewListeners,
    handle: Handle,
    requests: TaskTracker,
) {
    let mut accepting = JoinSet::new();
    let mut checking = std::pin::pin!(keep_sockets(sockets));
    loop {
        tokio::select! {
            Some(Listener { socket, until }) = new_listeners.recv() => {
                let (handle, requests) = (handle.clone(), requests.clone());
                accepting.spawn(until.run_until_cancelled_owned(accept_doors::<R>(socket, handle, requests)));
            }
            Some(_) = accepting.join_next() => {}
            never = &mut checking => match never {},
        }
    }
}

/// Makes the sockets anew whenever somebody has deleted them.
async fn keep_sockets(sockets: Sockets) -> std::convert::Infallible {
    let mut lookout = Lookout::default();
    let mut was_failing = false;
    loop {
        let result = sockets.recreate_missing();
        if let (Err(error), false) = (&result, was_failing) {
            tracing::warn!(
                "no command finds this node, as its control socket cannot be created again: {error}"
            );
        }
        was_failing = result.is_err();

        lookout.sleep_or_rest(SOCKETS_CHECK_INTERVAL, || sockets.watch()).await;
    }
}

async fn accept_doors<R: Requests>(socket: local::Listener, handle: Handle, requests: TaskTracker) {
    let listener = match local::start_accepting(socket) {
        Ok(listener) => listener,
        Err(error) => return tracing::warn!("control socket: {error}"),
    };
    loop {
        match listener.accept().await {
            Ok((stream, _)) => {
                if local::other_user(&stream)
                    .is_some_and(|user| socket_folders::may_ask(user, private::own_user()))
                {
                    // When a node is told to end, it lets running requests finish.
                    platform::tasks::spawn(serve_door::<R>(stream, handle.clone(), requests.token()));
                }
            }
            Err(error) => {
                tracing::warn!("control socket: {error}");
                // Probably there are too many open files: wait until some are closed.
                tokio::time::sleep(ACCEPT_PAUSE).await;
            }
        }
    }
}

/// Carries out the one request of a connection. The end of the node waits for it while `running_request` exists.
async fn serve_door<R: Requests>(stream: local::Stream, handle: Handle, running_request: TaskTrackerToken) {
    let (read_half, mut write_half) = stream.into_split();
    let mut reader = BufReader::new(read_half);
    let mut line = String::new();
    let mut limited_reader = (&mut reader).take(LINE_BYTES_MAX);
    if matches!(limited_reader.read_line(&mut line).await, Ok(0) | Err(_)) {
        return;
    }
    let request: R = match read_request(&line) {
        Ok(request) => request,
        Err(failure) => return drop(send_answer(&mut write_half, &Answer::Failure(failure)).await),
    };
    // This comes before `Accepted`. If the node ends meanwhile, the door knows that nothing was done, and asks the next node.
    if handle.is_partly_loaded() {
        let need = request.need();
        if handle.load_for(need).await.is_err() {
            return;
        }
    }

    if request.follows_messages() {
        drop(running_request);
        return send_messages(handle.blob_traffic.feed.watch(), handle, &mut write_half, &mut reader).await;
    }

    // Subscribed before the door hears that it watches, so that it misses nothing.
    let notices = request.watches().then(|| handle.notices());
    if send_answer(&mut write_half, &Answer::Accepted).await.is_err() {
        return;
    }
    if let Some(notices) = notices {
        // A door that watches does not hold up the end of the node.
        drop(running_request);
        // The update asks the central who has used invitation codes. That is told only while a door watches.
        let _ = handle.with(|node| node.central.request_update()).await;
        handle.enqueue(|node| crate::file_check::tell_untold(node));
        handle.enqueue(|node| node.tell_features(crate::feature::NodeEvent::WatcherCame));
        // It holds the home's lock, and would keep the news open after the node has ended.
        drop(handle);
        return send_notices(notices, &mut write_half, &mut reader).await;
    }
    carry_out(request, handle, &mut write_half, &mut reader).await;
}

/// Errors: `usage` for a door of another version; `internal` for a line that cannot be read.
fn read_request<R: Requests>(line: &str) -> Result<R, Failure> {
    #[derive(Deserialize)]
    struct Head {
        version: Option<String>,
    }

    let unreadable = |error: serde_json::Error| {
        let message = format!("the calotype that runs here cannot read this request: {error}");
        Failure::new(Code::Internal, message, "name fewer files at once, or report this")
    };

    // The version is read by itself, because the rest of the line may have any form in another one.
    let head: Head = serde_json::from_str(line).map_err(unreadable)?;
    if head.version.as_deref() != Some(VERSION) {
        let message = format!("the calotype that runs here is version {VERSION}, and this one is not");
        return Err(Failure::new(Code::Usage, message, crate::common::RESTART_ADVICE));
    }

    let line: RequestLine<R> = serde_json::from_str(line).map_err(unreadable)?;
    Ok(line.call)
}

/// Carries a request out, and sends the door its progress and then its result.
async fn carry_out<R: Requests>(
    request: R,
    handle: Handle,
    write_half: &mut local::WriteHalf,
    reader: &mut BufReader<local::ReadHalf>,
) {
    let _running_command = request.is_work().then(|| handle.running_commands.begin_command());
    let _busy = request.is_work().then(stay_busy);
    let (progress_sender, mut progress_receiver) = mpsc::channel::<Progress>(PROGRESS_QUEUE);
    let work = request.carry_out(handle, progress_sender);
    tokio::pin!(work);
    let mut next_byte = [0; 1];
    loop {
        tokio::select! {
            result = &mut work => {
                // A list of all images takes long to write, and the loop may be waiting for this very thread.
                let line = crate::common::blocking(move || R::last_lines(result)).await;
                let _ = write_half.write_all(&line).await;
                if line.len() > LARGE_ANSWER_BYTES {
                    tokio::task::spawn_blocking(platform::process::release_free_memory);
                }
                return;
            }
            Some(progress) = progress_receiver.recv() => {
                if send_answer(write_half, &Answer::Progress(progress)).await.is_err() {
                    return;
                }
            }
            received = reader.read(&mut next_byte) => match received {
                // A byte after the request asks to stop early: whoever reports progress sees that nobody listens any
                // more.
                Ok(1..) => progress_receiver.close(),
                // The door hung up. Dropping `work` cancels it where it waits.
                _ => return,
            }
        }
    }
}

/// Sends all notices to a door until it hangs up.
async fn send_notices(
    mut notices: broadcast::Receiver<Notice>,
    write_half: &mut local::WriteHalf,
    reader: &mut BufReader<local::ReadHalf>,
) {
    let mut next_byte = [0; 1];
    loop {
        let received = tokio::select! {
            received = notices.recv() => received,
            _ = reader.read(&mut next_byte) => return,
        };
        let notice = match received {
            Ok(notice) => notice,
            Err(broadcast::error::RecvError::Lagged(count)) => {
                crate::news::notice_of(None, News::MoreChanges { count, by: String::new() })
            }
            Err(broadcast::error::RecvError::Closed) => return,
        };
        if send_answer(write_half, &Answer::Notice(notice)).await.is_err() {
            return;
        }
    }
}

/// Sends a line for each message between the node and its peers, until the door hangs up or the node ends.
async fn send_messages(
    mut watcher: MessageWatcher,
    handle: Handle,
    write_half: &mut local::WriteHalf,
    reader: &mut BufReader<local::ReadHalf>,
) {
    let sending = async {
        // In this turn the engine learns that it is watched. So the door misses nothing once it has been accepted.
        handle.with(|node| node.carry_out()).await.ok()?;
        send_answer(write_half, &Answer::Accepted).await.ok()?;

        while let Some(lines) = watcher.next_lines(&handle).await {
            for line in lines {
                send_answer(write_half, &Answer::Message(Box::new(line))).await.ok()?;
            }
        }
        Some(())
    };

    let mut next_byte = [0; 1];
    tokio::select! {
        _ = sending => {}
        _ = reader.read(&mut next_byte) => {}
        () = handle.ended() => {}
    }
}

async fn send_answer(write_half: &mut local::WriteHalf, answer: &Answer) -> io::Result<()> {
    write_half.write_all(&line_of(answer)).await
}

/// An answer as one line, with its end.
pub fn line_of(answer: &Answer<impl Serialize, impl Serialize>) -> Vec<u8> {
    let mut line = json_text(answer).expect("plain data has a JSON text");
    line.push('\n');
    line.into_bytes()
}

/// Does what `serde_json::to_string` does. Whoever writes a reply uses this function, because the code that writes a reply
/// is compiled once for each type of writer.
pub fn json_text(value: &impl Serialize) -> serde_json::Result<String> {
    let mut line = Line(Vec::new());
    serde_json::to_writer(&mut line, value)?;
    Ok(String::from_utf8(line.0).expect("JSON is UTF-8"))
}

/// Collects JSON. Most writes are a single quote, colon or comma, for which a `Vec` that is optimised for size would call `memcpy`.
struct Line(Vec<u8>);

impl io::Write for Line {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.write_all(bytes).map(|()| bytes.len())
    }

    #[inline(always)]
    fn write_all(&mut self, bytes: &[u8]) -> io::Result<()> {
        match bytes {
            [byte] => self.0.push(*byte),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
