//! The jobs that a worker is running, each in a tokio task. The service's request `run` starts one, and its notification
//! `stop` aborts one. When a job ends, its output or its failure becomes the JSON-RPC answer to the `run`. The worker's
//! loop (`mod.rs`) receives and sends these messages.

use std::collections::HashMap;
use std::io::Write as _;
use std::sync::LazyLock;
use std::sync::mpsc::{SyncSender, sync_channel};

use messages::Code;
use serde::Deserialize as _;
use serde_json::Value;
use tokio::task::{AbortHandle, JoinSet};

use crate::error::{Error, Result, internal};
use crate::kinds::{self, JobContext};
use crate::rpc::{ErrorData, Message, RunParams};

/// Most lines about failed jobs that wait to be printed. Further ones are dropped.
const UNPRINTED_LINES_MAX: usize = 256;

/// The running jobs. They are stopped when this is dropped.
#[derive(Default)]
pub(super) struct RunningJobs {
    jobs: JoinSet<Result<Value>>,
    /// The request that started each job, by the id of the job's tokio task.
    requests: HashMap<tokio::task::Id, RunRequest>,
}

/// The service's request to run a job.
struct RunRequest {
    id: Value,
    job: AbortHandle,
}

impl RunningJobs {
    /// Handles a message of the service. Returns the answer, if there is one already.
    pub(crate) fn handle_message(&mut self, message: Message, context: &JobContext) -> Option<Message> {
        match (message.method.as_deref(), message.id) {
            (Some("run"), Some(id)) => {
                let params = RunParams::deserialize(message.params).ok();
                let Some((job_function, input)) =
                    params.and_then(|params| Some((kinds::find_job_function(&params.kind)?, params.input)))
                else {
                    let why = "this worker does not know this kind of job".into();
                    // Another worker may know it.
                    return Some(Message::failure(id, why, ErrorData::TEMPORARY));
                };
                // The id of the request begins with that of the job's task (the work on one picture or song), and a slash.
                let task = id.as_str().and_then(|id| id.split('/').next()).unwrap_or_default().to_owned();
                let job = self.jobs.spawn(job_function(input, JobContext { task, ..context.clone() }));
                self.requests.insert(job.id(), RunRequest { id, job });
                None
            }
            (Some("stop"), _) => {
                let stopped = self.requests.values().filter(|request| request.id == message.params);
                stopped.for_each(|request| request.job.abort());
                None
            }
            _ => None,
        }
    }

    /// Stops all jobs, and waits until their child processes are killed and their files removed.
    pub(crate) async fn stop_all(mut self) {
        self.jobs.shutdown().await;
    }

    /// Waits until a job ends, and returns the answer for it. A job that was stopped gets none. Without jobs it waits for ever.
    pub(crate) async fn next_answer(&mut self) -> Option<Message> {
        let Some(ended_job) = self.jobs.join_next_with_id().await else {
            return std::future::pending().await;
        };
        let (job_id, result) = match ended_job {
            Ok((job_id, result)) => (job_id, result),
            Err(error) if error.is_cancelled() => {
                self.requests.remove(&error.id());
                return None;
            }
            Err(error) => (error.id(), Err(internal("the job crashed"))),
        };
        let request = self.requests.remove(&job_id)?;
        Some(match result {
            Ok(output) => Message::result(request.id, output),
            Err(Error(failure)) => {
                print_failure(request.id.as_str().unwrap_or_default(), &failure.message);

                // If the file or the recipe is to blame, another attempt would fail too.
                let may_succeed_later =
                    ![Code::Usage, Code::NotAnImage, Code::TooLarge, Code::Damaged].contains(&failure.code);
                let is_refusal = failure.code == Code::Usage;
                Message::failure(request.id, failure.message, ErrorData { may_succeed_later, is_refusal })
            }
        })
    }
}

/// Prints on a thread of its own, as a paused terminal or a full pipe must not hold up the worker's beats.
fn print_failure(job: &str, why: &str) {
    static LINES: LazyLock<SyncSender<String>> = LazyLock::new(|| {
        let (sender, lines) = sync_channel::<String>(UNPRINTED_LINES_MAX);
        std::thread::spawn(move || {
            for line in lines {
                let _ = writeln!(std::io::stderr(), "{}", terminal::clean(&line));
            }
        });
        sender
    });

    let _ = LINES.try_send(format!("job {job} failed: {why}"));
}
