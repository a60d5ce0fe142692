//! How a command has pictures worked on by the job service: it uploads one, waits for the end of the work, and fetches the result.
//! `filter --lab`, the stage and `equalize` all do that through a [`Session`].
//!
//! A session tells its caller why it waits ([`Wait`]). If the service goes away, it repeats its requests for a minute. That is safe,
//! since the service stores all that it has confirmed, and goes on with the work after a restart.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use hyper::StatusCode;
use messages::{Code, Failure};
use parking_lot::Mutex;
use serde::de::DeserializeOwned;
use tokio::time::{Instant, sleep};

use crate::api::{FileNews, FileStatus, WaitReason};
use crate::cleanup::{self, Cleanup};
use crate::{Answer, Client, File, Image, NO_BODY, NO_HEADERS, Result, Workload, sign_in};

/// How long the service may be away before a session gives up. A restart of the service or of its database takes less.
const RECONNECT_TIME: Duration = Duration::from_secs(60);
/// Pause before a request is repeated.
const RECONNECT_PAUSE: Duration = Duration::from_millis(500);
const FILE_TYPE: &str = "application/octet-stream";

/// What a command is waiting for. Its text is for the user, and may contain any text of the service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Wait {
    /// Nothing holds the work up.
    Work { percent: i64 },
    /// No connected worker can do the job. The text describes the missing one, such as `a worker with ffmpeg`.
    Worker(String),
    /// The job has failed with this error, and the service will try it again.
    Retry(String),
    /// The service does not answer.
    Service,
}

impl fmt::Display for Wait {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Wait::Work { percent } => write!(out, "{percent:3} %"),
            Wait::Worker(worker) => write!(out, "the job service is waiting for {worker}"),
            Wait::Retry(error) => write!(out, "will try again: {error}"),
            Wait::Service => write!(out, "the job service does not answer; trying again for a minute"),
        }
    }
}

/// Is called whenever there is news of the wait, and every few seconds without news.
pub type OnWait<'a> = &'a (dyn Fn(&Wait) + Sync);

/// Why one attempt at a request has failed.
enum Setback {
    /// The service or its database is away, so a later attempt may succeed.
    Away(Failure),
    /// The token is no longer valid. A login lasts for a day, and a command may wait longer.
    LoggedOut(Failure),
    Final(Failure),
}

impl Setback {
    /// For a failure to send a request, or to read its answer.
    fn of_connection(failure: Failure) -> Setback {
        match failure.code {
            Code::Unreachable => Setback::Away(failure),
            _ => Setback::Final(failure),
        }
    }
}

type Attempt<T> = std::result::Result<T, Setback>;

/// One command's use of a job service. Clones share it, so that several pictures can be worked on at once.
#[derive(Clone)]
pub struct Session {
    /// The user's own file if `None`.
    login_file: Option<PathBuf>,
    state: Arc<Mutex<State>>,
}

struct State {
    client: Client,
    /// Since when no request has succeeded. All requests share this, or each of a thousand pictures would wait for its own minute.
    away_since: Option<Instant>,
}

impl Session {
    /// Logs in, as [`sign_in`] does. This is tried only once, so that a mistyped address fails at once.
    pub async fn open(url: &str, login_file: Option<&Path>) -> Result<Session> {
        let client = sign_in(url, login_file).await?;
        Ok(Session::with_client(client, login_file))
    }

    fn with_client(client: Client, login_file: Option<&Path>) -> Session {
        let state = State { client, away_since: None };
        Session { login_file: login_file.map(Path::to_owned), state: Arc::new(Mutex::new(state)) }
    }

    pub(crate) fn client(&self) -> Client {
        self.state.lock().client.clone()
    }

    /// The service's address, as HOST:PORT.
    pub fn address(&self) -> String {
        self.state.lock().client.address().to_owned()
    }

    /// Creates a workload from a form. Returns its id, and what removes it from the service however the command ends.
    pub async fn create_workload(&self, content_type: &str, form: &[u8]) -> Result<(String, Cleanup)> {
        let answer = self.client().post("/workloads", content_type, form).await?;
        let id = answer.json::<Workload>().await?.workload_id;

        let cleanup = Cleanup::new(self.clone(), format!("/workloads/{id}?forget=true"));
        Ok((id, cleanup))
    }

    /// Adds a picture to a workload, and returns the picture's id.
    pub async fn upload(&self, workload_id: &str, picture: &[u8], on_wait: OnWait<'_>) -> Result<String> {
        let path = format!("/images?workload_id={workload_id}");
        Ok(self.post_picture::<Image>(&path, picture, on_wait).await?.image_id)
    }

    /// Uploads a picture to have it equalised, and returns its id. `query` has the fields of `POST /equalize`.
    pub async fn equalize(&self, query: &str, picture: &[u8], on_wait: OnWait<'_>) -> Result<String> {
        let path = format!("/equalize?{query}");
        Ok(self.post_picture::<File>(&path, picture, on_wait).await?.file_id)
    }

    async fn post_picture<T: DeserializeOwned>(
        &self,
        path: &str,
        picture: &[u8],
        on_wait: OnWait<'_>,
    ) -> Result<T> {
        // The service may store the picture and go away before it answers. By the key it recognises the repeated request.
        let key = format!("{:032x}", rand::random::<u128>());
        let headers = [("Content-Type", FILE_TYPE), ("Idempotency-Key", key.as_str())];

        let attempt = || async {
            let answer = self.send("POST", path, &headers, picture).await?;
            answer.json().await.map_err(Setback::of_connection)
        };
        self.keep_trying(attempt, on_wait).await
    }

    /// Waits until the work on a picture has ended, with or without a result.
    pub async fn wait_for_end(&self, picture_id: &str, on_wait: OnWait<'_>) -> Result<File> {
        let path = format!("/files/{picture_id}/events");
        self.keep_trying(|| self.follow_events(&path, on_wait), on_wait).await
    }

    async fn follow_events(&self, path: &str, on_wait: OnWait<'_>) -> Attempt<File> {
        let mut events = self.send("GET", path, NO_HEADERS, NO_BODY).await?;

        while let Some(event) = events.next_event().await.map_err(Setback::of_connection)? {
            let Ok(FileNews { file, reason }) = serde_json::from_str(&event.data) else { continue };
            self.state.lock().away_since = None;

            if !matches!(file.status, FileStatus::Queued | FileStatus::Running) {
                return Ok(file);
            }
            on_wait(&match reason {
                WaitReason { waiting_for: Some(worker), .. } => Wait::Worker(worker),
                WaitReason { retrying_after: Some(error), .. } => Wait::Retry(error),
                _ => Wait::Work { percent: file.progress },
            });
        }

        let message = "the job service ended the connection before the result came";
        Err(Setback::Away(Failure::new(Code::Unreachable, message, "try again when it is back")))
    }

    /// Downloads the result of a picture.
    pub async fn fetch_result(&self, picture_id: &str, on_wait: OnWait<'_>) -> Result<Vec<u8>> {
        let path = format!("/files/{picture_id}/content");
        let attempt = || async {
            let answer = self.send("GET", &path, NO_HEADERS, NO_BODY).await?;
            answer.bytes().await.map_err(Setback::of_connection)
        };
        self.keep_trying(attempt, on_wait).await
    }

    /// Cancels the work on one picture, and removes it from the service. This is tried only once, and not for long.
    pub async fn forget_picture(&self, picture_id: &str) -> Result<()> {
        cleanup::delete(&self.client(), &format!("/files/{picture_id}?forget=true")).await
    }

    /// Makes one attempt at a request.
    async fn send(&self, method: &str, path: &str, headers: &[(&str, &str)], body: &[u8]) -> Attempt<Answer> {
        let response = self.client().request(method, path, headers, body).await;
        let response = response.map_err(Setback::of_connection)?;

        let status = response.status();
        let answer = Answer::new(response);
        if status.is_success() {
            return Ok(answer);
        }

        let failure = answer.read_refusal().await;
        Err(match status {
            // A proxy answers like this for a service that it cannot reach, and the service for its database.
            StatusCode::BAD_GATEWAY | StatusCode::SERVICE_UNAVAILABLE | StatusCode::GATEWAY_TIMEOUT => {
                Setback::Away(failure)
            }
            StatusCode::UNAUTHORIZED => Setback::LoggedOut(failure),
            _ => Setback::Final(failure),
        })
    }

    /// Repeats `attempt` until it succeeds, fails for good, or the service has been away for [`RECONNECT_TIME`].
    async fn keep_trying<T, F>(&self, attempt: impl Fn() -> F, on_wait: OnWait<'_>) -> Result<T>
    where
        F: Future<Output = Attempt<T>>,
    {
        let mut has_logged_in_again = false;
        loop {
            let failure = match attempt().await {
                Ok(value) => {
                    self.state.lock().away_since = None;
                    return Ok(value);
                }
                Err(Setback::LoggedOut(_)) if !has_logged_in_again => {
                    has_logged_in_again = true;
                    self.log_in_again().await?;
                    continue;
                }
                Err(Setback::LoggedOut(failure) | Setback::Final(failure)) => return Err(failure),
                Err(Setback::Away(failure)) => failure,
            };

            let away_since = *self.state.lock().away_since.get_or_insert_with(Instant::now);
            if away_since.elapsed() >= RECONNECT_TIME {
                let message = format!("the job service has been away for a minute: {}", failure.message);
                return Err(Failure::new(failure.code, message, "try again when it is back"));
            }

            on_wait(&Wait::Service);
            sleep(RECONNECT_PAUSE).await;
        }
    }

    async fn log_in_again(&self) -> Result<()> {
        let url = self.client().base_url;
        let client = sign_in(&url, self.login_file.as_deref()).await?;
        self.state.lock().client = client;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use super::*;

    /// No test here sends a request.
    fn session() -> Session {
        Session::with_client(Client::new("127.0.0.1:1").unwrap(), None)
    }

    fn away() -> Setback {
        Setback::Away(Failure::new(Code::Unreachable, "away", ""))
    }

    /// Runs a request for which the service is away for so long. Returns whether it succeeded, and how long that took.
    async fn request_during_outage(session: &Session, outage: Duration) -> (bool, Duration) {
        let began = Instant::now();
        let attempt = || ready(if began.elapsed() < outage { Err(away()) } else { Ok(()) });
        let outcome = session.keep_trying(attempt, &|wait| assert_eq!(*wait, Wait::Service)).await;
        (outcome.is_ok(), began.elapsed())
    }

    #[tokio::test(start_paused = true)]
    async fn each_outage_may_last_a_minute() {
        let session = session();
        for _ in 0..2 {
            assert_eq!(request_during_outage(&session, RECONNECT_TIME).await, (true, RECONNECT_TIME));
        }
    }

    #[tokio::test(start_paused = true)]
    async fn only_the_first_picture_waits_for_a_service_that_stays_away() {
        let session = session();
        let outage = RECONNECT_TIME + RECONNECT_PAUSE;

        assert_eq!(request_during_outage(&session, outage).await, (false, RECONNECT_TIME));
        assert_eq!(request_during_outage(&session.clone(), outage).await, (false, Duration::ZERO));
    }

    #[tokio::test(start_paused = true)]
    async fn a_refusal_is_not_repeated() {
        let refusal = || ready(Attempt::<()>::Err(Setback::Final(Failure::new(Code::Usage, "no", ""))));
        let outcome = session().keep_trying(refusal, &|wait| unreachable!("{wait}")).await;
        assert_eq!(outcome.unwrap_err().code, Code::Usage);
    }
}
