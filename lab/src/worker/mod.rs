//! The command `calotype-lab worker`. It connects to a service (`connect.rs`), runs the jobs that it gets
//! (`running_jobs.rs`), and reports every second how busy the machine is (the *beat*). When the connection ends, it
//! connects again.
//!
//! Pictures and songs are read in child processes, so that a broken file cannot crash the worker. [`Decoder`] starts those
//! for pictures, and [`Studio`] those for songs.

mod connect;
pub mod local;
mod machine;
mod running_jobs;

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use decoder::Decoder;
use futures_util::{SinkExt as _, StreamExt as _};
use lab_client::Client;
use messages::Code;
use tokio::net::TcpStream;
use tokio_tungstenite::WebSocketStream;
use tokio_tungstenite::tungstenite::Message as WsMessage;

use crate::error::{Result, internal};
use crate::kinds::JobContext;
use crate::rpc::{BEAT_INTERVAL, Message, Welcome};
use crate::studio::Studio;
use machine::LoadMeter;
use running_jobs::RunningJobs;

/// The environment variable in which `serve` gives its own workers their token.
const TOKEN_VARIABLE: &str = "CALOTYPE_LAB_WORKER_TOKEN";
/// Pause between two attempts to reach the service.
const RETRY_PAUSE: Duration = Duration::from_millis(300);

/// Run jobs for a service, on this or another machine
///
/// You can start and stop workers at any time. If one stops, others take over its jobs.
#[derive(Args)]
#[command(after_help = "Example:
  calotype-lab worker --controller 192.168.1.5:8480 --token-file token
  calotype-lab worker --controller 127.0.0.1:8480 --worker-name studio --tags gpu,big")]
pub struct Worker {
    /// Address of the service
    #[arg(long, value_name = "HOST:PORT", default_value = "127.0.0.1:8480")]
    controller: String,
    /// Name to show in the service's status (default: this machine's name)
    #[arg(long, value_name = "NAME")]
    worker_name: Option<String>,
    /// Labels to show in the service's status
    #[arg(long, value_name = "TAG,TAG", value_delimiter = ',')]
    tags: Vec<String>,
    /// How many jobs to run at once (default: one for each processor)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..))]
    jobs: Option<u16>,
    /// File with a token. A service on another machine, or with --trust-local=no, asks for it; `calotype-lab user worker-token` makes one there
    #[arg(long, value_name = "FILE")]
    token_file: Option<PathBuf>,
    /// Folder with your own models for taking songs apart (docs/sound.md). Give all workers the same ones
    #[arg(long, value_name = "FOLDER")]
    models: Option<PathBuf>,
    /// Crash on purpose after this time, to see how other workers take over its jobs
    #[arg(long, value_name = "TIME", value_parser = humantime::parse_duration)]
    crash_after: Option<Duration>,
    /// End when standard input closes. `serve` starts its workers like this
    #[arg(long, hide = true)]
    until_stdin_ends: bool,
}

type Socket = WebSocketStream<TcpStream>;

impl Worker {
    pub async fn run(self) -> Result<()> {
        if let Some(after) = self.crash_after {
            tokio::spawn(async move {
                tokio::time::sleep(after).await;
                std::process::abort();
            });
        }
        if self.until_stdin_ends {
            // Not a task: when the program ends, the runtime would wait for the read to return.
            std::thread::spawn(|| {
                let _ = std::io::copy(&mut std::io::stdin(), &mut std::io::sink());
                std::process::exit(0);
            });
        }
        let studio = Studio::new(self.models.as_deref()).await?;
        self.work_until_refused(&studio).await
    }

    /// Works for the service until the service refuses this worker. If the service cannot be reached, tries again for ever.
    async fn work_until_refused(&self, studio: &Studio) -> Result<()> {
        let mut has_warned = false;
        loop {
            match self.connect_to_service(studio).await {
                Ok((socket, welcome)) => {
                    println!("working for {}", self.controller);
                    has_warned = false;
                    if let Err(error) = self.run_jobs(socket, welcome, studio).await {
                        tracing::warn!("{}", error.0);
                    }
                }
                Err(error) if error.0.code != Code::Unreachable => return Err(error),
                Err(error) if !has_warned => {
                    eprintln!("{}; trying again until it does", error.0);
                    has_warned = true;
                }
                Err(_) => {}
            }
            tokio::time::sleep(RETRY_PAUSE).await;
        }
    }

    /// Runs jobs and sends beats until the connection ends. Jobs that are still running then are stopped.
    async fn run_jobs(&self, mut socket: Socket, welcome: Welcome, studio: &Studio) -> Result<()> {
        let context = JobContext {
            decoder: Decoder::own(),
            studio: studio.clone(),
            client: Client::new(&self.controller)?.with_token(welcome.token),
            bytes_path: welcome.bytes_path,
            // `handle_message` sets it for each job.
            task: String::new(),
        };
        let mut running = RunningJobs::default();
        let mut load_meter = LoadMeter::new();
        let mut beat = tokio::time::interval(BEAT_INTERVAL);
        loop {
            let outgoing = tokio::select! {
                received = socket.next() => match received {
                    Some(Ok(WsMessage::Text(text))) => {
                        let message: Message = serde_json::from_str(&text)
                            .map_err(|error| internal(format!("the service sent something that is not JSON-RPC: {error}")))?;
                        running.handle_message(message, &context)
                    }
                    Some(Ok(WsMessage::Ping(_) | WsMessage::Pong(_))) => None,
                    Some(Err(error)) => return Err(internal(format!("the connection to the service ended: {error}"))),
                    _ => return Ok(()),
                },
                answer = running.next_answer() => answer,
                _ = beat.tick() => Some(Message::notification("beat", load_meter.measure().await)),
            };
            if let Some(message) = outgoing {
                let sent = socket.send(WsMessage::text(message.to_json())).await;
                sent.map_err(|error| internal(format!("the connection to the service ended: {error}")))?;
            }
        }
    }
}
