//! Starts a process of the model when it is needed, asks it, and ends it when it is idle. What it does is in [`crate::child`].

use std::io;
use std::process::Stdio;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};

use messages::{Code, Failure};
use platform::process::Killed;
use serde::de::DeserializeOwned;
use tokio::io::{AsyncBufReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use crate::Setup;

/// Waiting time is counted in ticks, so that the time does not count in which this process is stopped (Ctrl-Z).
const TICK: Duration = Duration::from_millis(500);

/// Has one process answer questions, one after the other.
pub struct Worker {
    setup: Setup,
    arguments: Vec<&'static str>,
    process: Arc<Mutex<Option<Process>>>,
}

/// Dropping it kills the process.
struct Process {
    child: platform::process::Tied<Child>,
    stdin: ChildStdin,
    stdout: BufReader<ChildStdout>,
    last_answer: Instant,
}

impl Worker {
    /// Starts nothing yet. The process gets these arguments, and then the folder of the models.
    pub fn new(setup: &Setup, arguments: &[&'static str]) -> Worker {
        Worker { setup: setup.clone(), arguments: arguments.to_vec(), process: Arc::default() }
    }

    /// Asks a question that [`crate::wire`] has encoded.
    pub async fn ask<T: DeserializeOwned + Send + 'static>(&self, question: Vec<u8>) -> Result<T, Failure> {
        let setup = &self.setup;
        let mut slot = self.process.clone().lock_owned().await;
        // The system may have ended an idle one, to get memory.
        let running = slot.take().and_then(|mut process| process.is_running().then_some(process));
        let mut process = running.map_or_else(|| Process::start(setup, &self.arguments), Ok)?;
        let (patience, idle_time) = (setup.patience, setup.idle_time);
        let idle_slot = Arc::downgrade(&self.process);
        // A task reads the answer also if the caller gives up, so that the next question finds the model loaded.
        let conversation = tokio::spawn(async move {
            let answer = process.ask(&question, patience).await?;
            *slot = Some(process);
            tokio::spawn(end_if_idle(idle_slot, idle_time));
            Ok(answer)
        });
        conversation.await.unwrap_or_else(|_| Err(failure("was stopped")))
    }
}

async fn end_if_idle(slot: Weak<Mutex<Option<Process>>>, idle_time: Duration) {
    sleep(idle_time).await;
    if let Some(slot) = slot.upgrade() {
        let idle = slot.lock().await.take_if(|process| process.last_answer.elapsed() >= idle_time);
        if let Some(mut process) = idle {
            let _ = process.child.kill().await;
        }
    }
}

impl Process {
    fn start(setup: &Setup, arguments: &[&str]) -> Result<Process, Failure> {
        let mut command = Command::from(platform::process::own_child(&setup.program));
        command
            .args(arguments)
            .arg(&setup.cache)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .kill_on_drop(true);
        let mut child = platform::process::start_tied_async(&mut command)
            .map_err(|error| failure(&format!("cannot be started: {error}")))?;
        let (stdin, stdout) = child.stdin.take().zip(child.stdout.take()).expect("both are pipes");
        Ok(Process { child, stdin, stdout: BufReader::new(stdout), last_answer: Instant::now() })
    }

    fn is_running(&mut self) -> bool {
        matches!(self.child.try_wait(), Ok(None))
    }

    /// After a failure the process is of no more use.
    async fn ask<T: DeserializeOwned>(&mut self, question: &[u8], patience: Duration) -> Result<T, Failure> {
        match within(patience, self.exchange(question)).await {
            Some(Ok(answer)) => {
                self.last_answer = Instant::now();
                answer
            }
            Some(Err(_)) => Err(self.cause_of_end().await),
            None => Err(failure(&format!("has not answered for {} s", patience.as_secs()))),
        }
    }

    async fn exchange<T: DeserializeOwned>(&mut self, question: &[u8]) -> io::Result<Result<T, Failure>> {
        self.stdin.write_all(question).await?;
        let mut line = String::new();
        self.stdout.read_line(&mut line).await?;
        Ok(serde_json::from_str(&line)?)
    }

    async fn cause_of_end(&mut self) -> Failure {
        let status = timeout(TICK, self.child.wait()).await.ok().and_then(Result::ok);
        match status.and_then(platform::process::why_killed) {
            Some(Killed::Memory) => failure("has run out of memory"),
            Some(Killed::Otherwise(how)) => failure(&format!("was ended by {how}")),
            Some(Killed::Time) | None => failure("has ended without an answer"),
        }
    }
}

async fn within<T>(patience: Duration, work: impl Future<Output = T>) -> Option<T> {
    tokio::pin!(work);
    for _ in 0..patience.as_millis().div_ceil(TICK.as_millis()) {
        if let Ok(result) = timeout(TICK, &mut work).await {
            return Some(result);
        }
    }
    None
}

fn failure(what_happened: &str) -> Failure {
    let hint = "try again; the model needs about 400 MB of free memory";
    Failure::new(Code::Internal, format!("the model's process {what_happened}"), hint)
}
