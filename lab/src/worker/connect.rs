//! Connects a worker to the service, in three steps: a TCP connection, the WebSocket on it, and the request `hello`, in
//! which the worker describes itself.
//!
//! The code of an error tells the caller what to do. After [`Code::Unreachable`] it tries again; after any other code the
//! worker ends.

use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use lab_client::Client;
use messages::Code;
use serde::Deserialize as _;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_tungstenite::client_async_with_config;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::tungstenite::handshake::client::Request;
use tokio_tungstenite::tungstenite::protocol::WebSocketConfig;
use tokio_tungstenite::tungstenite::{Error as WsError, Message as WsMessage};

use super::machine::{self, LoadMeter};
use super::{Socket, TOKEN_VARIABLE, Worker};
use crate::error::{self, Error, Result};
use crate::rpc::{Hello, MESSAGE_BYTES_MAX, Message, Welcome};
use crate::studio::Studio;

/// How long the service may take to accept a connection, to open the WebSocket, and to answer `hello`.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

impl Worker {
    /// Connects to the service at `self.controller`. Returns the socket and the service's answer to `hello`.
    pub(super) async fn connect_to_service(&self, studio: &Studio) -> Result<(Socket, Welcome)> {
        // The client only parses the address here.
        let client = Client::new(&self.controller)?;
        let stream = self.open_tcp(client.address()).await?;
        let request = self.websocket_request(client.address())?;
        let mut socket = self.open_websocket(request, stream).await?;
        let hello = self.describe_worker(studio).await;
        let welcome = self.say_hello(&mut socket, hello).await?;
        Ok((socket, welcome))
    }

    async fn open_tcp(&self, address: &str) -> Result<TcpStream> {
        let stream = timeout(CONNECT_TIMEOUT, TcpStream::connect(address))
            .await
            .map_err(|_| self.unreachable("it did not accept the connection in time"))?
            .map_err(|error| self.unreachable(error))?;
        stream.set_nodelay(true)?;
        Ok(stream)
    }

    /// The HTTP request that opens the WebSocket. It carries the token from `--token-file` or from the environment, if
    /// there is one.
    fn websocket_request(&self, address: &str) -> Result<Request> {
        let request = format!("ws://{address}/worker").into_client_request();
        let mut request = request.map_err(|error| {
            error::new(Code::Usage, error.to_string(), "write it as --controller HOST:PORT")
        })?;
        if let Some(file) = &self.token_file {
            let token = std::fs::read_to_string(file)?;
            let authorization = format!("Bearer {}", token.trim())
                .parse()
                .map_err(|_| error::new(Code::Usage, format!("{} contains no token", file.display()), ""))?;
            request.headers_mut().insert("Authorization", authorization);
        } else if let Ok(token) = std::env::var(TOKEN_VARIABLE)
            && let Ok(authorization) = format!("Bearer {token}").parse()
        {
            request.headers_mut().insert("Authorization", authorization);
        }
        Ok(request)
    }

    async fn open_websocket(&self, request: Request, stream: TcpStream) -> Result<Socket> {
        let config = WebSocketConfig::default().max_message_size(Some(MESSAGE_BYTES_MAX));
        let handshake = client_async_with_config(request, stream, Some(config));
        match timeout(CONNECT_TIMEOUT, handshake).await.map_err(|_| self.said_nothing())? {
            Ok((socket, _)) => Ok(socket),
            Err(WsError::Http(answer)) if answer.status().is_client_error() => {
                let why = format!("{} refuses this worker ({})", self.controller, answer.status());
                let hint = "make a token on the service's machine: calotype-lab user worker-token";
                Err(error::new(Code::Auth, why, hint))
            }
            Err(error) => Err(self.unreachable(error)),
        }
    }

    async fn describe_worker(&self, studio: &Studio) -> Hello {
        let load = LoadMeter::new().measure().await;
        // A worker with neural networks of its own for songs has a tag for them, so that it gets the jobs that need them.
        let tags = self.tags.iter().map(String::as_str).chain(studio.models_tag()).map(str::to_owned);
        Hello {
            name: self.worker_name.clone().unwrap_or_else(machine::host_name),
            tags: tags.collect(),
            jobs_max: self.jobs.map_or(load.cores, usize::from),
            memory: machine::memory_for_jobs(&load),
            load,
            machine_name: machine::host_name(),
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
            error::new(Code::Internal, why, "use the same version on both machines")
        })
    }

    fn unreachable(&self, why: impl std::fmt::Display) -> Error {
        error::new(Code::Unreachable, format!("{} does not answer: {why}", self.controller), "")
    }

    fn said_nothing(&self) -> Error {
        self.unreachable("it accepted the connection and said nothing")
    }
}
