//! The service's side of the WebSocket to one worker. The route `/worker` calls [`serve`] for each.
//!
//! 1. The worker says `hello`. It gets a token with which it can fetch and store bytes.
//! 2. A loop reacts to three things: the worker's messages, a timer that ticks every second, and *bells*, which are notices
//!    from any service on the database. So the worker gets as many jobs as it can run at once, and its results are recorded
//!    (`queue_access.rs`).
//! 3. When the connection ends or the worker falls silent, its jobs are freed for others, and its token is revoked. That costs
//!    each job an attempt, unless the worker has said `bye` or the service itself is ending.
//!
//! The worker has a *lease* on each of its jobs, which runs out after a few seconds unless the loop renews it. The worker
//! shows that it is alive by sending a *beat* every second.

mod health;
mod queue_access;
mod usage;

use std::collections::HashMap;
use std::time::Duration;

use axum::extract::ws::{Message as WsMessage, WebSocket};
use jobs::DbError;
use jobs::queue::{self, Lease};
use messages::{Code, Secret};
use serde::Deserialize;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::{MissedTickBehavior, interval, timeout};

use self::health::Health;
use self::usage::Usage;
use crate::accounts::Purpose;
use crate::error::{self, Error, Result};
use crate::needs::{TAGS_MAX, is_label};
use crate::rpc::{BEAT_INTERVAL, BEATS_MISSED_MAX, ErrorData, Hello, MachineLoad, Message, Welcome};
use crate::state::{JOBS_CANCELLED, Lab, NEW_JOBS, new_id};
use crate::{songs, worker_list};

/// How long a new connection may take to send `hello`.
const HELLO_TIMEOUT: Duration = Duration::from_secs(10);
/// How long the token of a connection stays valid without being renewed, in milliseconds. The loop renews it every second.
/// So it also ends if the service crashes and cannot revoke it.
const TOKEN_VALIDITY_MS: i64 = 60_000;
/// Most jobs that a worker gets at once, whatever it claims. Each job costs writes to the database every second.
const JOBS_MAX: usize = 1_024;

/// The connection with one worker.
struct WorkerConnection {
    lab: Lab,
    socket: WebSocket,
    /// What the worker has said about itself.
    hello: Hello,
    usage: Usage,
    health: Health,
    /// Unique among all connections, also of workers with the same name. The queue accepts a result only from the id that
    /// has the lease.
    id: String,
    /// Lets the worker fetch and store bytes.
    token: Secret,
    /// The jobs that the worker has, by the id of their request.
    running: HashMap<String, Lease>,
    /// Ticks of the timer since the worker's last beat.
    missed_beats: u32,
    has_said_bye: bool,
}

/// Serves a worker until its connection ends or it falls silent. Then others get its jobs.
pub(crate) async fn serve(lab: Lab, mut socket: WebSocket) {
    let (request_id, hello) = match timeout(HELLO_TIMEOUT, receive_hello(&mut socket)).await {
        Ok(Ok(received)) => received,
        Ok(Err(error)) => return tracing::warn!("a worker was refused: {}", error.0),
        Err(_) => return tracing::warn!("a connection for workers sent no hello in time"),
    };
    let id = format!("{}#{}", hello.name, new_id());
    let token = match lab.new_token(&id, Purpose::Work, TOKEN_VALIDITY_MS).await {
        Ok(token) => token,
        Err(error) => return tracing::warn!("worker {} got no token: {}", hello.name, error.0),
    };
    let welcome = Welcome { bytes_path: "/bytes".into(), token: token.clone() };
    if socket.send(WsMessage::text(Message::result(request_id, welcome).to_json())).await.is_err() {
        return;
    }
    tracing::info!("worker {} has connected", hello.name);
    let (usage, running) = (Usage::new(hello.load.clone(), hello.memory), HashMap::new());
    let mut connection = WorkerConnection {
        lab,
        socket,
        hello,
        usage,
        health: Health::default(),
        id,
        token,
        running,
        missed_beats: 0,
        has_said_bye: false,
    };
    connection.run().await;
    let WorkerConnection { lab, hello, id, token, running, has_said_bye, .. } = connection;
    tracing::info!("worker {} has disconnected", hello.name);
    release_jobs(&lab, id, &hello.name, running, has_said_bye || lab.stopping.is_cancelled()).await;
    if let Err(error) = lab.logout(&token.0).await {
        tracing::warn!("{}", error.0);
    }
}

/// Waits for the worker's `hello`. Returns the id of that request, and what the worker says about itself.
async fn receive_hello(socket: &mut WebSocket) -> Result<(serde_json::Value, Hello)> {
    let refusal = |why: &str| error::new(Code::Usage, why, "use a worker of this version");
    let Some(Ok(WsMessage::Text(text))) = socket.recv().await else {
        return Err(refusal("it sent no text"));
    };
    let message: Message =
        serde_json::from_str(&text).map_err(|_| refusal("its first message is not JSON-RPC 2.0"))?;
    let (Some(request_id), Some("hello")) = (message.id, message.method.as_deref()) else {
        return Err(refusal("its first request is not hello"));
    };
    let hello = Hello::deserialize(message.params)
        .map_err(|error| refusal(&format!("its hello is wrong: {error}")))?;
    let lists = [&hello.tags, &hello.algorithms, &hello.abilities];
    if lists.iter().any(|list| list.len() > TAGS_MAX) {
        return Err(refusal(&format!("it has more than {TAGS_MAX} tags or algorithms")));
    }
    if !is_label(&hello.name) || !lists.into_iter().flatten().all(|tag| is_label(tag)) {
        return Err(refusal("names and tags must have 1 to 64 bytes"));
    }
    if !crate::needs::REQUIRED
        .iter()
        .all(|required| hello.abilities.iter().any(|ability| ability == required))
    {
        let why = format!("the worker {} is too old; upgrade its calotype-lab", hello.name);

        // To any answer but a welcome, such a worker tells its user to use the same version on both computers.
        let answer = Message::failure(
            request_id,
            why.clone(),
            crate::rpc::ErrorData { may_succeed_later: false, is_refusal: false },
        );
        let _ = socket.send(WsMessage::text(answer.to_json())).await;
        return Err(refusal(&why));
    }
    Ok((request_id, Hello { jobs_max: hello.jobs_max.clamp(1, JOBS_MAX), ..hello }))
}

/// Takes a worker that is gone off the list of workers, and frees the jobs that it was running.
async fn release_jobs(
    lab: &Lab,
    id: String,
    name: &str,
    running: HashMap<String, Lease>,
    is_orderly_end: bool,
) {
    let error = format!("worker {name} ended or fell silent while it had the job");
    let has_freed_jobs = lab.run(move |sql| {
        worker_list::remove(sql, &id)?;
        // A job that kills its workers gets only a few attempts. But the jobs that take a song apart into its voices run in a
        // child process, and so cannot have killed this worker. They are given back, and the attempt does not count.
        let mut blameless =
            running.values().filter(|lease| is_orderly_end || songs::song_of_task(&lease.task).is_some());
        blameless.try_for_each(|lease| queue::give_back_job(sql, lease))?;
        queue::release_lost_worker(sql, &id, &error)?;
        Ok::<_, DbError>(!running.is_empty())
    });
    match has_freed_jobs.await {
        Ok(false) => {}
        Ok(true) => lab.ring_bell(NEW_JOBS),
        // The leases expire by themselves a little later.
        Err(error) => tracing::warn!("{}", error.0),
    }
}

impl WorkerConnection {
    async fn run(&mut self) {
        let mut bells = self.lab.listen_to_bells();
        let mut timer = interval(BEAT_INTERVAL);
        timer.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let stopping = self.lab.stopping.clone();
        while !self.has_said_bye && !stopping.is_cancelled() {
            let handled = tokio::select! {
                () = stopping.cancelled() => return,
                received = self.socket.recv() => match received {
                    Some(Ok(WsMessage::Text(text))) => self.handle_message(&text).await,
                    Some(Ok(WsMessage::Ping(_) | WsMessage::Pong(_))) => Ok(()),
                    _ => return,
                },
                bell = bells.recv() => match bell {
                    Ok(topic) if &*topic == NEW_JOBS => self.give_jobs().await,
                    // An empty topic says that bells may have been missed, as `Lagged` does. Renewing shows which jobs are gone.
                    Ok(topic) if &*topic == JOBS_CANCELLED || topic.is_empty() => self.renew_leases().await,
                    Err(RecvError::Lagged(_)) => self.renew_leases().await,
                    // Any other topic is the id of a task that has ended, which is no news for a worker.
                    Ok(_) => Ok(()),
                    Err(RecvError::Closed) => return,
                },
                _ = timer.tick() => {
                    self.missed_beats += 1;
                    if self.missed_beats > BEATS_MISSED_MAX {
                        return tracing::warn!("worker {} stopped responding", self.hello.name);
                    }
                    self.renew_leases().await
                }
            };
            match handled {
                // Go on after an error of the database: it may be back at the next tick, and the leases last longer than that.
                Err(Error(failure)) if failure.code != Code::Unreachable => {
                    tracing::warn!("worker {}: {failure}", self.hello.name);
                }
                // `Unreachable`: the connection is broken, or the worker sends nonsense.
                Err(Error(failure)) => {
                    return tracing::warn!("worker {} is dropped: {failure}", self.hello.name);
                }
                Ok(()) => {}
            }
        }
    }

    async fn send_message(&mut self, message: &Message) -> Result<()> {
        let sent = self.socket.send(WsMessage::text(message.to_json())).await;
        sent.map_err(|error| {
            error::new(Code::Unreachable, format!("the connection to the worker ended: {error}"), "")
        })
    }

    /// Handles a message of the worker: a beat, its `bye`, or the answer to a job.
    async fn handle_message(&mut self, text: &str) -> Result<()> {
        let message: Message = serde_json::from_str(text).map_err(|error| {
            error::new(
                Code::Unreachable,
                format!("the worker sent something that is not JSON-RPC: {error}"),
                "",
            )
        })?;
        self.usage.count_time(!self.running.is_empty());
        if message.method.as_deref() == Some("beat") {
            self.missed_beats = 0;
            let is_news = MachineLoad::deserialize(message.params).is_ok_and(|load| self.usage.report(load));
            return if is_news { self.renew_leases().await } else { Ok(()) };
        }
        if message.method.as_deref() == Some("bye") {
            self.has_said_bye = true;
            return Ok(());
        }
        // An answer that comes twice, or to a job that this worker does not have, finds no lease and is ignored.
        let lease = message.id.as_ref().and_then(|id| id.as_str()).and_then(|id| self.running.remove(id));
        let Some(lease) = lease else { return Ok(()) };
        if let Some(output) = message.result {
            // This also gives the worker new jobs.
            return self.record_output(lease, output).await;
        }
        if self.lab.stopping.is_cancelled() {
            // It may have failed only because this service takes no more requests. Its lease runs out, which costs no attempt.
            return Ok(());
        }
        let (why, data) = match message.error {
            Some(error) => (error.message, error.data),
            None => ("the worker sent neither a result nor an error".to_owned(), ErrorData::TEMPORARY),
        };
        self.record_failure(&lease, why, data).await?;
        self.give_jobs().await
    }
}
