//! Connects a worker to the service, in two steps: the WebSocket, and the request `hello`, in which the worker describes itself.
//!
//! The code of an error tells the caller what to do. After [`Code::Unreachable`] it tries again; after any other code the
//! worker ends.

use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use lab_client::Client;
use messages::{Code, Secret};
use serde::Deserialize as _;
use tokio::time::timeout;
use tokio_tungstenite::tungstenite::Message as WsMessage;
use tokio_tungstenite::tungstenite::handshake::client::generate_key;
use tokio_tungstenite::tungstenite::protocol::{Role, WebSocketConfig};

use super::{Socket, TOKEN_VARIABLE, Worker, machine};
use crate::error::{self, Error, Result};
use crate::kinds::JobContext;
use crate::needs;
use crate::rpc::{Hello, MESSAGE_BYTES_MAX, MachineLoad, Message, Welcome};

/// How long the service may take to open the WebSocket, and to answer `hello`.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

impl Worker {
    /// Connects to the service. Returns the socket and the service's answer to `hello`.
    pub(super) async fn connect_to_service(
        &self,
        context: &JobContext,
        load: MachineLoad,
    ) -> Result<(Socket, Welcome)> {
        let client = match self.read_token()? {
            Some(token) => context.client.clone().with_token(token),
            None => context.client.clone(),
        };
        let mut socket = self.open_websocket(&client).await?;
        let hello = self.describe_worker(context, load);
        let welcome = self.say_hello(&mut socket, hello).await?;
        Ok((socket, welcome))
    }

    /// The token from `--token-file` or from the environment, if there is one.
    fn read_token(&self) -> Result<Option<Secret>> {
        let Some(file) = &self.token_file else {
            return Ok(std::env::var(TOKEN_VARIABLE).ok().map(Secret));
        };
        let text = lab_client::read_text_file(file).map_err(|error| {
            let hint = "`calotype-lab user worker-token > FILE` writes one on the service's computer";
            error::new(Code::Internal, format!("cannot read {}: {error}", file.display()), hint)
        })?;
        Ok(Some(Secret(text.trim().to_owned())))
    }

    async fn open_websocket(&self, client: &Client) -> Result<Socket> {
        let key = generate_key();
        // RFC 6455, 4.1.
        let headers = [
            ("Connection", "Upgrade"),
            ("Upgrade", "websocket"),
            ("Sec-WebSocket-Version", "13"),
            ("Sec-WebSocket-Key", &key),
        ];
        match timeout(CONNECT_TIMEOUT, client.upgrade("/worker", &headers))
            .await
            .map_err(|_| self.said_nothing())?
        {
            Ok(connection) => {
                let config = WebSocketConfig::default().max_message_size(Some(MESSAGE_BYTES_MAX));
                Ok(Socket::from_raw_socket(connection, Role::Client, Some(config)).await)
            }
            Err(refusal) if refusal.code == Code::Auth => {
                let why = format!("{} refuses this worker: {}", self.controller, refusal.message);
                Err(error::new(Code::Auth, why, refusal.hint))
            }
            Err(failure) => Err(failure.into()),
        }
    }

    fn describe_worker(&self, context: &JobContext, load: MachineLoad) -> Hello {
        // A worker with neural networks of its own for songs has a tag for them, so that it gets the jobs that need them.
        let tags = self.tags.iter().map(|tag| tag.trim()).chain(context.studio.models_tag());
        let ffmpeg = video::is_installed().then_some(needs::FFMPEG);
        let separator = context.separator.as_ref().map(|separator| needs::separator_tag(separator.name()));
        Hello {
            name: self.worker_name.clone().unwrap_or_else(machine::host_name),
            tags: tags.filter(|tag| !tag.is_empty()).map(str::to_owned).collect(),
            jobs_max: self.jobs.map_or(load.cores, usize::from),
            memory: machine::memory_for_jobs(&load),
            load,
            machine_name: machine::host_name(),
            algorithms: context.algorithms.names(),
            abilities: needs::REQUIRED
                .into_iter()
                .chain(ffmpeg)
                .map(str::to_owned)
                .chain(separator)
                .collect(),
        }
    }

    async fn say_hello(&self, socket: &mut Socket, hello: Hello) -> Result<Welcome> {
        let request = Message::request(0, "hello", hello);
        socket.send(WsMessage::text(request.to_json())).await.map_err(|error| self.unreachable(error))?;
        let Ok(Some(Ok(WsMessage::Text(text)))) = timeout(CONNECT_TIMEOUT, socket.next()).await else {
            return Err(self.said_nothing());
        };
        let answer: Option<Message> = serde_json::from_str(&text).ok();
        let welcome = answer.and_then(|answer| Welcome::deserialize(answer.result?).ok());
        welcome.ok_or_else(|| {
            let why = format!("{} is not a calotype-lab service of this version", self.controller);
            error::new(Code::Internal, why, "use the same version on both computers")
        })
    }

    fn unreachable(&self, why: impl std::fmt::Display) -> Error {
        error::new(Code::Unreachable, format!("{} does not answer: {why}", self.controller), "")
    }

    fn said_nothing(&self) -> Error {
        self.unreachable("it said nothing in time")
    }
}
